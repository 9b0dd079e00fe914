/**
 * Contents that leave memory and have no place in a segment: those of transient messages, and those that a segment of an old format holds
 * in another form. They go into files that a start gives back, whatever is in them. Only live entries are written, one behind the other;
 * a file goes when nothing in it is needed any more.
 */
import { DiskFullError } from '@warren/kernel'
import type { BlockOwner } from '../../block.ts'
import { ENTRY_KIND, KIND_MESSAGE, sealEntry } from '../entries/entry.ts'
import type { Page } from './page.ts'
import { PageLocation } from './page-location.ts'
import type { PassingSegment, SegmentFile, SegmentFiles } from './segment-files.ts'

interface PassingFilesOptions {
  readonly files: SegmentFiles
  /** The chunk may leave memory from now on, unless it has become useless. */
  written(page: Page): void
  onFailure(error: Error): void
}

export class PassingFile {
  readonly file: SegmentFile
  readonly owner: BlockOwner
  /** Chunks in it that are needed. */
  pages = 0
  isFull = false
  readonly #remove: (file: PassingFile) => void

  constructor({ file, owner }: PassingSegment, remove: (file: PassingFile) => void) {
    this.file = file
    this.owner = owner
    this.#remove = remove
  }

  /** A chunk in it is not needed any more. */
  release(): void {
    this.pages -= 1
    this.removeIfDone()
  }

  removeIfDone(): void {
    if (this.isFull && this.pages === 0) this.#remove(this)
  }
}

export class PassingFiles {
  readonly #options: PassingFilesOptions
  readonly #open = new Set<PassingFile>()
  #current: PassingFile | undefined = undefined
  #nextId = 1
  #writing: Promise<void> | undefined = undefined
  readonly #removing = new Set<Promise<void>>()
  #isClosed = false

  constructor(options: PassingFilesOptions) {
    this.#options = options
  }

  /** One write at a time: those of the log come first. */
  get isBusy(): boolean {
    return this.#writing !== undefined || this.#isClosed
  }

  /** They may leave memory once `written` says so. They must be sealed, and not wait for a write. */
  write(pages: readonly Page[]): void {
    for (const page of pages) page.unsyncedExtents += 1
    this.#writing = this.#write(pages).finally(() => {
      this.#writing = undefined
      for (const page of pages) this.#options.written(page)
    })
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#writing
    await Promise.all(this.#removing)
    // What a failing disk does not give back now, the next start does.
    for (const { file } of this.#open) await this.#options.files.remove(file).catch(() => undefined)
  }

  async #write(pages: readonly Page[]): Promise<void> {
    const { files, onFailure } = this.#options
    try {
      const target = await this.#target()
      let offset = target.file.bytes
      const parts: Buffer[] = []
      const places = pages.map((page) => {
        const place = new PageLocation()
        forEachLiveRun(page, target.owner.seed, (start, end) => {
          place.add(start, offset)
          parts.push(page.buffer.subarray(start, end))
          offset += end - start
        })
        return place
      })
      await new Promise<void>((resolve, reject) => {
        const done = (error: Error | undefined): void => (error === undefined ? resolve() : reject(error))
        if (parts.length === 0) resolve()
        else target.file.handle?.write(parts, target.file.bytes, done)
      })
      files.grown(target.file, offset)
      for (const [i, page] of pages.entries()) {
        page.place = places[i] as PageLocation // There is one for each.
        page.passing = target
        target.pages += 1
      }
      if (target.file.bytes >= files.segmentBytes) this.#fill(target)
    } catch (error) {
      if (error instanceof DiskFullError) await files.roomLater(error)
      else onFailure(new Error('contents cannot leave memory', { cause: error }))
    }
  }

  async #target(): Promise<PassingFile> {
    if (this.#current !== undefined) return this.#current
    const made = await this.#options.files.createPassing(this.#nextId)
    this.#nextId += 1
    const file = new PassingFile(made, (done) => this.#remove(done))
    this.#open.add(file)
    this.#current = file
    return file
  }

  #fill(file: PassingFile): void {
    file.isFull = true
    this.#current = undefined
    file.removeIfDone()
  }

  #remove(file: PassingFile): void {
    if (this.#isClosed) return
    this.#open.delete(file)
    const { files, onFailure } = this.#options
    const removing = files
      .remove(file.file)
      .catch((error: unknown) => onFailure(new Error('a file of the log cannot be removed', { cause: error })))
      .finally(() => this.#removing.delete(removing))
    this.#removing.add(removing)
  }
}

/** Seals the live entries, and tells of each stretch of them. */
function forEachLiveRun(page: Page, seed: number, take: (start: number, end: number) => void): void {
  const { view } = page
  let start = -1
  let at = 0
  for (let left = page.liveMessages; left > 0; ) {
    const end = at + view.getUint32(at)
    if (view.getUint8(at + ENTRY_KIND) === KIND_MESSAGE && page.isLive(at)) {
      sealEntry(view, at, end, seed)
      if (start < 0) start = at
      left -= 1
    } else if (start >= 0) {
      take(start, at)
      start = -1
    }
    at = end
  }
  if (start >= 0) take(start, at)
}
