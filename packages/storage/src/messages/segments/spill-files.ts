/**
 * Spill files hold paged-out contents that no segment stores in the current format: transient messages and messages
 * recovered from format 1. Recovery discards these files. Only live entries are written, consecutively, and a full file
 * is removed when none of its pages is needed.
 */
import { DiskFullError } from '@warren/kernel'
import { ENTRY_KIND, KIND_MESSAGE, sealEntry, sealHugeEntry } from '../entries/entry.ts'
import { PageLocation } from './addresses/page-location.ts'
import type { Page } from './page.ts'
import type { SegmentFiles } from './segment-files.ts'
import { SpillFile } from './spill-file.ts'

interface SpillFilesOptions {
  readonly files: SegmentFiles
  /** Called when the write of a page has ended. After a successful write, the page may be evicted. */
  written(page: Page): void
  onFailure(error: Error): void
}

export class SpillFiles {
  readonly #options: SpillFilesOptions
  readonly #open = new Set<SpillFile>()
  #current: SpillFile | undefined = undefined
  #nextId = 1
  #writing: Promise<void> | undefined = undefined
  readonly #removing = new Set<Promise<void>>()
  #isClosed = false

  constructor(options: SpillFilesOptions) {
    this.#options = options
  }

  /** Only one write runs at a time, so that spilling does not delay the log's own writes. */
  get isBusy(): boolean {
    return this.#writing !== undefined || this.#isClosed
  }

  /** The pages must be sealed and have no pending write. */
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
    // If the removal fails, the next start discards the file.
    for (const { file } of this.#open) await this.#options.files.remove(file).catch(() => undefined)
  }

  async #write(pages: readonly Page[]): Promise<void> {
    const { files, onFailure } = this.#options
    try {
      const target = await this.#target()
      for (const page of pages) if (page.isHuge) await sealHugeEntry(page.view, target.owner.seed, files.pause)
      let offset = target.file.bytes
      const parts: Buffer[] = []
      const locations = pages.map((page) => {
        const location = new PageLocation()
        forEachLiveRun(page, target.owner.seed, (start, end) => {
          location.add(start, offset)
          parts.push(page.buffer.subarray(start, end))
          offset += end - start
        })
        return location
      })
      await new Promise<void>((resolve, reject) => {
        const done = (error: Error | undefined): void => (error === undefined ? resolve() : reject(error))
        if (parts.length === 0) resolve()
        else target.file.handle?.write(parts, target.file.bytes, done)
      })
      files.grown(target.file, offset)
      for (const [i, page] of pages.entries()) {
        page.location = locations[i] as PageLocation // There is one location per page.
        page.spill = target
        target.pages += 1
      }
      if (target.file.bytes >= files.segmentBytes) this.#fill(target)
    } catch (error) {
      if (error instanceof DiskFullError) await files.waitForSpace(error)
      else onFailure(new Error('writing paged-out messages to a spill file failed', { cause: error }))
    }
  }

  async #target(): Promise<SpillFile> {
    if (this.#current !== undefined) return this.#current
    const made = await this.#options.files.createSpill(this.#nextId)
    this.#nextId += 1
    const file = new SpillFile(made, (done) => this.#remove(done))
    this.#open.add(file)
    this.#current = file
    return file
  }

  #fill(file: SpillFile): void {
    file.isFull = true
    this.#current = undefined
    file.removeIfDone()
  }

  #remove(file: SpillFile): void {
    if (this.#isClosed) return
    this.#open.delete(file)
    const { files, onFailure } = this.#options
    const removing = files
      .remove(file.file)
      .catch((error: unknown) => onFailure(new Error('removing a message log file failed', { cause: error })))
      .finally(() => this.#removing.delete(removing))
    this.#removing.add(removing)
  }
}

/** Sets the checksums of the live entries and calls `take` for each contiguous run of them. */
function forEachLiveRun(page: Page, seed: number, take: (start: number, end: number) => void): void {
  const { view } = page
  let start = -1
  let at = 0
  for (let left = page.liveMessages; left > 0;) {
    const end = at + view.getUint32(at)
    if (view.getUint8(at + ENTRY_KIND) === KIND_MESSAGE && page.isLive(at)) {
      if (!page.isHuge) sealEntry(view, at, end, seed)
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
