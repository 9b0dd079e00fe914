/**
 * Records which segments the log must have. The loss of its oldest or newest files leaves no gap in the ids, and would
 * otherwise go unnoticed. The record is the name of an empty file, so that it needs no disk space.
 *
 * SEGMENTRANGE-1 The recorded range has only segments that exist. It grows after a segment is created, and shrinks durably
 * before one is retired.
 * SEGMENTRANGE-2 The record also has a size that all these files had at a sync. No file shrinks, so a shorter one was truncated.
 */
import { type Disk, DiskFullError } from '@warren/kernel'

const FILE_NAME = /^segments-(\d{1,15})-(\d{1,15})(?:-(\d{1,15}))?\.range$/

export class SegmentRange {
  readonly #disk: Disk
  readonly #isWanted: () => boolean
  /** The files on disk. There are several only if an operator has copied one data directory over another. */
  #names: readonly string[] = []
  /** False while a power loss could bring back an earlier record. */
  #isSynced = true
  #oldest = 1
  #newest = 0
  #bytesMin: number | undefined = undefined
  #writing: Promise<void> = Promise.resolve()

  constructor(disk: Disk, isWanted: () => boolean) {
    this.#disk = disk
    this.#isWanted = isWanted
  }

  /** Takes the names of all files that were found at startup. */
  found(names: readonly string[]): void {
    this.#names = names.filter((name) => FILE_NAME.test(name))
    this.#isSynced = this.#names.length === 0
  }

  /** Whether the record says that the log has no segment, as while recovery replaces one that was never written. */
  get isEmpty(): boolean {
    return this.#names.length > 0 && !this.exceeds(1, 0)
  }

  /** Whether a recorded segment lies outside of these ids. */
  exceeds(oldest: number, newest: number): boolean {
    return this.#names.some((name) => {
      const [, first, last] = FILE_NAME.exec(name) ?? []
      return Number(first) < oldest || Number(last) > newest
    })
  }

  /** No file shrinks, so one that is shorter than recorded was truncated. */
  isTruncated(id: number, fileBytes: number): boolean {
    return this.#names.some((name) => {
      const [, first, last, bytesMin = 0] = FILE_NAME.exec(name) ?? []
      return Number(first) <= id && id <= Number(last) && fileBytes < Number(bytesMin)
    })
  }

  /** The segment's header and size are durable. The next `store` records them. */
  created(id: number, fileBytes: number): void {
    this.#bytesMin = Math.min(this.#bytesMin ?? fileBytes, fileBytes)
    this.#newest = Math.max(this.#newest, id)
  }

  /** SEGMENTRANGE-1. The other segments may be retired once this has resolved. */
  limitTo(oldest: number, newest = this.#newest): Promise<void> {
    this.#oldest = oldest
    this.#newest = newest
    return this.store()
  }

  /** Does no I/O if the record is up to date. */
  store(): Promise<void> {
    const write = (): Promise<void> => this.#write()
    this.#writing = this.#writing.then(write, write)
    return this.#writing
  }

  /** Resolves when no write is in progress. The caller of `store` handles a failure. */
  async idle(): Promise<void> {
    await Promise.allSettled([this.#writing])
  }

  async #write(): Promise<void> {
    const names = this.#isWanted() ? [`segments-${this.#oldest}-${this.#newest}-${this.#bytesMin ?? 0}.range`] : []
    if (names.join() !== this.#names.join()) await this.#replace(names)
    if (!this.#isSynced) await this.#disk.syncDirectory()
    this.#isSynced = true
  }

  async #replace(names: readonly string[]): Promise<void> {
    this.found(await this.#disk.list()) // An operator may have deleted the file.
    this.#isSynced = false
    for (const name of this.#names) await this.#disk.remove(name)
    this.#names = []
    try {
      for (const name of names) await (await this.#disk.open(name, 'create')).close()
      this.#names = names
    } catch (error) {
      if (!(error instanceof DiskFullError)) throw error // A full disk must not prevent the retirement that relieves it.
    }
  }
}
