/**
 * Creates, recycles and removes segment files. Retired files are kept as spares, so that the next segment needs no new
 * file system blocks and fdatasync has no metadata to write.
 *
 * Life cycle: zero-filled -> header written and synced -> blocks -> header zeroed and synced (retired) -> spare or
 * removed. After any crash, a header therefore belongs to a segment in use or is zero. Segments are retired one at a
 * time, oldest first, so the ids in use have no gap.
 */
import { type Disk, type DiskFile, DiskFullError, type Log, UnreadableError } from '@warren/kernel'
import type { Crc32 } from '../../block.ts'
import { encodeFileHeader, FILE_HEADER_BYTES, ownerOf } from '../../file-header.ts'
import { NO_PAUSE, type Pause } from '../../pause.ts'
import { SegmentRange } from '../range/segment-range.ts'
import { type Segment, type SegmentFile, segmentOf } from './segment.ts'
import { type ReadSummary, readSummary, SegmentSummary } from './segment-summary.ts'
import type { SpillSegment } from './spill-file.ts'

const FILE_NAME = /^messages-(\d{1,15})\.segment$/
const SUMMARY_NAME = /^messages-(\d{1,15})\.summary$/
/** Enough for one segment to fill while the previous one is being retired. */
const SPARES_MAX = 2
/** Spares are removed after this many calls of `maintain` without a new segment. */
const IDLE_CALLS = 5

interface SegmentFilesOptions {
  readonly disk: Disk
  readonly crc32: Crc32
  readonly log: Log
  readonly nodeId: string
  readonly salt: number
  readonly segmentBytes: number
  /** Whether summaries are written and read. Messages recovered from a summary start paged out. */
  readonly hasSummaries: boolean
  readonly pause?: Pause | undefined
  /** Whether the range of the segments is recorded. Default: never. */
  readonly recordsRange?: (() => boolean) | undefined
}

export class SegmentFiles {
  readonly #disk: Disk
  readonly #crc32: Crc32
  readonly #nodeId: string
  readonly #salt: number
  readonly #log: Log
  readonly #hasSummaries: boolean
  readonly #spares: SegmentFile[] = []
  /** The names of the summary files found at startup. */
  #summaries: ReadonlySet<string> = new Set()
  /** The names of all files found at startup. */
  listed: readonly string[] = []
  /** The repair of their header has found the disk full, so the header may be correct only in the OS page cache. */
  readonly #unrepaired = new WeakSet<SegmentFile>()
  #idleCalls = 0
  #removing: Promise<void> | undefined = undefined
  #nextFileNumber = 1
  #bytes = 0
  readonly range: SegmentRange
  readonly segmentBytes: number
  /** For the checksums of huge entries that are written to these files or read from them. */
  readonly pause: Pause

  constructor(options: SegmentFilesOptions) {
    this.#disk = options.disk
    this.range = new SegmentRange(options.disk, options.recordsRange ?? (() => false))
    this.#crc32 = options.crc32
    this.#nodeId = options.nodeId
    this.#salt = options.salt
    this.#log = options.log
    this.segmentBytes = options.segmentBytes
    this.#hasSummaries = options.hasSummaries
    this.pause = options.pause ?? NO_PAUSE
  }

  /** The size of all files, including spares. */
  get bytes(): number {
    return this.#bytes
  }

  /** Whether a change of the directory, such as the creation of a segment, waits for disk space. */
  get isWaitingForSpace(): boolean {
    return this.#disk.isWaitingForSpace === true
  }

  get hasSpare(): boolean {
    return this.#spares.length > 0
  }

  /** Lists the segment files. Also records the summary files and the next free file number. */
  async list(): Promise<readonly string[]> {
    const all = await this.#disk.list()
    this.listed = all
    this.range.found(all)
    this.#summaries = new Set(all.filter((name) => SUMMARY_NAME.test(name)))
    const names = all.filter((name) => FILE_NAME.test(name))
    for (const name of names) {
      const number = Number(FILE_NAME.exec(name)?.[1])
      this.#nextFileNumber = Math.max(this.#nextFileNumber, number + 1)
    }
    return names
  }

  /** Returns a segment large enough for a first block of `blockBytes`. It has no file yet. */
  newSegment(id: number, blockBytes: number): Segment {
    const capacity = Math.max(this.segmentBytes, FILE_HEADER_BYTES + blockBytes)
    const segment = segmentOf({ id, nodeId: this.#nodeId, salt: this.#salt }, capacity, this.#crc32)
    if (this.#hasSummaries) segment.summary = new SegmentSummary()
    return segment
  }

  /** Atomically replaces any previous summary of the file. */
  writeSummary(file: SegmentFile, parts: readonly Uint8Array[]): Promise<void> {
    return this.#disk.replaceFile(summaryName(file), ...parts)
  }

  /** Returns undefined if the segment has no valid summary. `bufferFor` supplies a buffer of the given size. */
  async readSummary({ file, owner }: Segment, bufferFor: (bytes: number) => Buffer): Promise<ReadSummary | undefined> {
    if (!this.#hasSummaries || file === undefined || !this.#summaries.has(summaryName(file))) return undefined
    let handle: DiskFile | undefined
    try {
      handle = await this.#disk.open(summaryName(file), 'existing')
      const buffer = bufferFor(await handle.size())
      const bytes = buffer.subarray(0, await handle.read(buffer, 0))
      const blocks = readSummary(bytes, owner)
      return blocks === undefined ? undefined : { bytes, blocks }
    } catch (error) {
      if (error instanceof UnreadableError) return undefined
      throw error
    } finally {
      await handle?.close()
    }
  }

  async removeSummary(file: SegmentFile): Promise<void> {
    await this.#disk.remove(summaryName(file))
    await this.#disk.syncDirectory()
  }

  /** Whether the file had a summary at startup. */
  hasSummary(file: SegmentFile): boolean {
    return this.#summaries.has(summaryName(file))
  }

  /** The names of the other segment files that had a summary at startup. Retirement removes the summary first. */
  summarizedExcept(files: readonly SegmentFile[]): readonly string[] {
    const known = new Set(files.map(summaryName))
    return [...this.#summaries].filter((name) => !known.has(name)).map((name) => name.replace(/summary$/, 'segment'))
  }

  /** Removes the summaries found at startup that belong to none of these files. */
  async removeOtherSummaries(files: readonly SegmentFile[]): Promise<void> {
    const needed = new Set(this.#hasSummaries ? files.map(summaryName) : [])
    for (const name of this.#summaries) if (!needed.has(name)) await this.#disk.remove(name)
  }

  async openFile(name: string): Promise<SegmentFile> {
    const handle = await this.#disk.open(name, 'existing')
    return { name, bytes: await handle.size(), handle }
  }

  /** Accounts for a file found during recovery. */
  adopt(file: SegmentFile): void {
    this.#bytes += file.bytes
  }

  /** Retires an unused file again: its zeroed header may be only in the OS page cache, with an old one on disk. */
  async adoptUnused(file: SegmentFile): Promise<void> {
    this.adopt(file)
    if (file.bytes === this.segmentBytes) await this.retire(file)
    else await this.remove(file)
  }

  /** Returns an unused name for a file that recovery cannot read. Recovery ignores files with such names. */
  damagedName(file: SegmentFile): string {
    let name = `${file.name}.damaged`
    for (let copy = 2; this.listed.includes(name); copy += 1) name = `${file.name}.damaged-${copy}`
    return name
  }

  /** Closes and durably renames a file that has not been adopted. */
  async rename(file: SegmentFile, name: string): Promise<void> {
    await this.closeFile(file)
    await this.#disk.rename(file.name, name)
    await this.#disk.syncDirectory()
  }

  /** Returns a file of at least `capacity` bytes with a durable header for segment `id`. */
  async create(id: number, capacity: number): Promise<SegmentFile> {
    this.#idleCalls = 0
    const file = this.#spares.pop() ?? (await this.#createFile())
    await this.#growOrRemove(file, capacity)
    try {
      const handle = file.handle ?? (await this.#disk.open(file.name, 'existing'))
      file.handle = handle
      const header = { id, nodeId: this.#nodeId, salt: this.#salt }
      await write(handle, [encodeFileHeader('segment', header, this.#crc32)], 0)
      await sync(handle)
      await this.#disk.syncDirectory()
      this.range.created(id, file.bytes)
    } catch (error) {
      // The header may be on disk. The retry must use the same file, because two files must not hold one segment.
      if (error instanceof DiskFullError) this.#spares.push(file)
      throw error
    }
    return file
  }

  /** Creates a spill file, which grows as it is written. */
  async createSpill(id: number): Promise<SpillSegment> {
    const file = await this.#createFile()
    const header = { id, nodeId: this.#nodeId, salt: this.#salt, isSpill: true }
    try {
      // The file has just been opened.
      await write(file.handle as DiskFile, [encodeFileHeader('segment', header, this.#crc32)], 0)
    } catch (error) {
      if (error instanceof DiskFullError) await this.remove(file)
      throw error
    }
    this.grown(file, FILE_HEADER_BYTES)
    return { file, owner: ownerOf('segment', header, this.#crc32) }
  }

  /** Accounts for a write that extended the file to `bytes` without preallocation. */
  grown(file: SegmentFile, bytes: number): void {
    this.#bytes += bytes - file.bytes
    file.bytes = bytes
  }

  /** Opens a separate handle for reading. */
  openAgain(file: SegmentFile): Promise<DiskFile> {
    return this.#disk.open(file.name, 'existing')
  }

  /** Writes the header again if it has changed on disk. The file must not be retired meanwhile. */
  async repairHeader({ file, header }: Segment): Promise<void> {
    if (file === undefined) return
    const expected = encodeFileHeader('segment', header, this.#crc32)
    const stored = Buffer.alloc(FILE_HEADER_BYTES)
    const handle = await this.openAgain(file)
    try {
      await handle.read(stored, 0)
      if (stored.equals(expected) && !this.#unrepaired.has(file)) return

      this.#log.error('message log segment has a damaged header: writing it again', { file: file.name })
      this.#unrepaired.add(file)
      await write(handle, [expected], 0)
      await sync(handle)
      this.#unrepaired.delete(file)
    } finally {
      await handle.close()
    }
  }

  /** Like `create`, but on a full disk allocates only `neededBytes`. The file then grows with each block. */
  async createWithin(id: number, neededBytes: number, capacity: number): Promise<SegmentFile> {
    try {
      return await this.create(id, capacity)
    } catch (error) {
      if (!(error instanceof DiskFullError)) throw error
      return this.create(id, neededBytes)
    }
  }

  /** Resolves when it is worth retrying after a `DiskFullError`. */
  waitForSpace(missing: DiskFullError): Promise<void> {
    return this.#disk.waitForSpace(missing)
  }

  async grow(file: SegmentFile, capacity: number): Promise<void> {
    if (file.bytes >= capacity) return
    const handle = file.handle ?? (await this.#disk.open(file.name, 'existing'))
    file.handle = handle
    await handle.preallocate(capacity)
    this.#bytes += capacity - file.bytes
    file.bytes = capacity
  }

  async closeFile(file: SegmentFile): Promise<void> {
    const handle = file.handle
    file.handle = undefined
    await handle?.close()
  }

  /** Durably zeroes the header, then keeps the file as a spare or removes it. */
  async retire(file: SegmentFile): Promise<void> {
    const handle = file.handle ?? (await this.#disk.open(file.name, 'existing'))
    file.handle = handle
    await write(handle, [Buffer.alloc(FILE_HEADER_BYTES)], 0)
    await sync(handle)
    await this.#keepOrRemove(file)
  }

  /** Call about once a second. Records new segments, and removes spare files when none has been created for a while. */
  maintain(onFailure: (error: Error) => void): void {
    this.range.store().catch((cause: unknown) => {
      if (!(cause instanceof DiskFullError))
        onFailure(new Error('recording the message log segments failed', { cause }))
    })

    this.#idleCalls += 1
    const file = this.#idleCalls > IDLE_CALLS && this.#removing === undefined ? this.#spares.pop() : undefined
    if (file === undefined) return
    this.#removing = this.remove(file)
      .catch((error: unknown) => onFailure(new Error('removing a message log file failed', { cause: error })))
      .finally(() => {
        this.#removing = undefined
      })
  }

  async removeSpares(): Promise<void> {
    for (const file of this.#spares.splice(0)) await this.remove(file)
  }

  async close(): Promise<void> {
    await this.#removing
    await this.range.idle()
    for (const file of this.#spares) await this.closeFile(file)
  }

  async #createFile(): Promise<SegmentFile> {
    const name = `messages-${String(this.#nextFileNumber).padStart(6, '0')}.segment`
    this.#nextFileNumber += 1
    this.#log.debug('log file created', { file: name })
    return { name, bytes: 0, handle: await this.#disk.open(name, 'create') }
  }

  async #growOrRemove(file: SegmentFile, capacity: number): Promise<void> {
    try {
      await this.grow(file, capacity)
    } catch (error) {
      if (error instanceof DiskFullError) await this.remove(file)
      throw error
    }
  }

  async #keepOrRemove(file: SegmentFile): Promise<void> {
    if (file.bytes === this.segmentBytes && this.#spares.length < SPARES_MAX) {
      this.#spares.push(file)
      return
    }
    await this.remove(file)
  }

  async remove(file: SegmentFile): Promise<void> {
    await this.closeFile(file)
    await this.#disk.remove(file.name)
    await this.#disk.syncDirectory()
    this.#bytes -= file.bytes
  }
}

function summaryName({ name }: SegmentFile): string {
  return name.replace(/segment$/, 'summary')
}

/** Promise wrappers for `write` and `sync`, for use outside the hot path. */
export function write(file: DiskFile, buffers: readonly Uint8Array[], offset: number): Promise<void> {
  return new Promise((resolve, reject) => {
    file.write(buffers, offset, (error) => (error === undefined ? resolve() : reject(error)))
  })
}

export function sync(file: DiskFile): Promise<void> {
  return new Promise((resolve, reject) => {
    file.sync((error) => (error === undefined ? resolve() : reject(error)))
  })
}
