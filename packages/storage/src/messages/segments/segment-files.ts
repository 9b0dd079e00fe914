/**
 * The files that segments live in. A file outlasts its segment: emptied ones are kept as spares, so that the next
 * segment needs no new blocks of the file system and fdatasync has no metadata to write.
 *
 * A file's life: zero-filled -> header of a segment written and synced -> blocks -> header zeroed and synced (retired)
 * -> spare, or removed. So after any crash a header is that of a segment in use, or zero; and as segments are retired
 * from the oldest on, one after the other, the ids in use have no gap.
 */
import { type Disk, type DiskFile, DiskFullError, type Log, UnreadableError } from '@warren/kernel'
import type { BlockOwner, Crc32 } from '../../block.ts'
import { encodeFileHeader, FILE_HEADER_BYTES, ownerOf } from '../../file-header.ts'
import { type Segment, segmentOf } from './segment.ts'
import { type ReadSummary, readSummary, SegmentSummary } from './segment-summary.ts'

const FILE_NAME = /^messages-(\d{1,15})\.segment$/
const SUMMARY_NAME = /^messages-(\d{1,15})\.summary$/
/** Enough for a segment to fill while the one before it is being retired. */
const SPARES_MAX = 2
/** Calls of `maintain` without a new segment, after which nobody needs spares. */
const CALM_CALLS = 5

export interface SegmentFile {
  readonly name: string
  bytes: number
  /** Open while blocks are written to it. */
  handle: DiskFile | undefined
}

export interface PassingSegment {
  readonly file: SegmentFile
  readonly owner: BlockOwner
}

interface SegmentFilesOptions {
  readonly disk: Disk
  readonly crc32: Crc32
  readonly log: Log
  readonly nodeId: string
  readonly salt: number
  readonly segmentBytes: number
  /** A start may read summaries in place of segments: then contents stay on disk. */
  readonly hasSummaries: boolean
}

export class SegmentFiles {
  readonly #disk: Disk
  readonly #crc32: Crc32
  readonly #nodeId: string
  readonly #salt: number
  readonly #log: Log
  readonly #hasSummaries: boolean
  readonly #spares: SegmentFile[] = []
  /** Found at the start. */
  #summaries: ReadonlySet<string> = new Set()
  #calmCalls = 0
  #removing: Promise<void> | undefined = undefined
  #nextFileNumber = 1
  #bytes = 0
  readonly segmentBytes: number

  constructor(options: SegmentFilesOptions) {
    this.#disk = options.disk
    this.#crc32 = options.crc32
    this.#nodeId = options.nodeId
    this.#salt = options.salt
    this.#log = options.log
    this.segmentBytes = options.segmentBytes
    this.#hasSummaries = options.hasSummaries
  }

  /** Bytes of all files, spare ones included. */
  get bytes(): number {
    return this.#bytes
  }

  /** Names of the files that are segments' by their name. */
  async list(): Promise<readonly string[]> {
    const all = await this.#disk.list()
    this.#summaries = new Set(all.filter((name) => SUMMARY_NAME.test(name)))
    const names = all.filter((name) => FILE_NAME.test(name))
    for (const name of names) {
      const number = Number(FILE_NAME.exec(name)?.[1])
      this.#nextFileNumber = Math.max(this.#nextFileNumber, number + 1)
    }
    return names
  }

  /** A segment that has room for a first block of `blockBytes`; without a file as yet. */
  newSegment(id: number, blockBytes: number): Segment {
    const capacity = Math.max(this.segmentBytes, FILE_HEADER_BYTES + blockBytes)
    const segment = segmentOf({ id, nodeId: this.#nodeId, salt: this.#salt }, capacity, this.#crc32)
    if (this.#hasSummaries) segment.summary = new SegmentSummary()
    return segment
  }

  /** In place of any that the file had. */
  writeSummary(file: SegmentFile, parts: readonly Uint8Array[]): Promise<void> {
    return this.#disk.replaceFile(summaryName(file), ...parts)
  }

  /** Undefined when there is none of this segment. `roomFor`: so many octets, to read it into. */
  async readSummary({ file, owner }: Segment, roomFor: (bytes: number) => Buffer): Promise<ReadSummary | undefined> {
    if (!this.#hasSummaries || file === undefined || !this.#summaries.has(summaryName(file))) return undefined
    let handle: DiskFile | undefined
    try {
      handle = await this.#disk.open(summaryName(file), 'existing')
      const room = roomFor(await handle.size())
      const bytes = room.subarray(0, await handle.read(room, 0))
      const blocks = readSummary(bytes, owner)
      return blocks === undefined ? undefined : { bytes, blocks }
    } catch (error) {
      if (error instanceof UnreadableError) return undefined
      throw error
    } finally {
      await handle?.close()
    }
  }

  /** Durably. */
  async removeSummary(file: SegmentFile): Promise<void> {
    await this.#disk.remove(summaryName(file))
    await this.#disk.syncDirectory()
  }

  /** Whether the start has found one beside the file. */
  hasSummary(file: SegmentFile): boolean {
    return this.#summaries.has(summaryName(file))
  }

  /** The names of all other files of which the start has found a summary. A segment that is given up loses its summary first. */
  summarizedBut(files: readonly SegmentFile[]): readonly string[] {
    const known = new Set(files.map(summaryName))
    return [...this.#summaries].filter((name) => !known.has(name)).map((name) => name.replace(/summary$/, 'segment'))
  }

  /** Those found that belong to none of these files. */
  async removeOtherSummaries(files: readonly SegmentFile[]): Promise<void> {
    const needed = new Set(this.#hasSummaries ? files.map(summaryName) : [])
    for (const name of this.#summaries) if (!needed.has(name)) await this.#disk.remove(name)
  }

  async openFile(name: string): Promise<SegmentFile> {
    const handle = await this.#disk.open(name, 'existing')
    return { name, bytes: await handle.size(), handle }
  }

  /** A file found at recovery that holds a segment. */
  adopt(file: SegmentFile): void {
    this.#bytes += file.bytes
  }

  /** A file found at recovery that holds none. That it is empty may be in the page cache only, and an old segment on the disk. */
  async adoptUnused(file: SegmentFile): Promise<void> {
    this.adopt(file)
    if (file.bytes === this.segmentBytes) await this.retire(file)
    else await this.remove(file)
  }

  /** A file with this id in its header and `capacity` bytes, all durable. */
  async create(id: number, capacity: number): Promise<SegmentFile> {
    this.#calmCalls = 0
    const file = this.#spares.pop() ?? (await this.#createFile())
    await this.#growOrRemove(file, capacity)
    try {
      const handle = file.handle ?? (await this.#disk.open(file.name, 'existing'))
      file.handle = handle
      const header = { id, nodeId: this.#nodeId, salt: this.#salt }
      await write(handle, [encodeFileHeader('segment', header, this.#crc32)], 0)
      await sync(handle)
      await this.#disk.syncDirectory()
    } catch (error) {
      // Its header may be there: the next attempt takes the same file, for two must not hold one segment.
      if (error instanceof DiskFullError) this.#spares.push(file)
      throw error
    }
    return file
  }

  /** A file that no start looks into; it grows as it is written to. */
  async createPassing(id: number): Promise<PassingSegment> {
    const file = await this.#createFile()
    const header = { id, nodeId: this.#nodeId, salt: this.#salt, isPassing: true }
    try {
      await write(file.handle as DiskFile, [encodeFileHeader('segment', header, this.#crc32)], 0) // It has just been opened.
    } catch (error) {
      if (error instanceof DiskFullError) await this.remove(file)
      throw error
    }
    this.grown(file, FILE_HEADER_BYTES)
    return { file, owner: ownerOf('segment', header, this.#crc32) }
  }

  /** So much of the file has been written, without room made for it before. */
  grown(file: SegmentFile, bytes: number): void {
    this.#bytes += bytes - file.bytes
    file.bytes = bytes
  }

  /** For reading, beside whoever writes to it. */
  openAgain(file: SegmentFile): Promise<DiskFile> {
    return this.#disk.open(file.name, 'existing')
  }

  /** Where there is no room for `capacity` bytes, one that has those needed now, and grows with each block. */
  async createWithin(id: number, neededBytes: number, capacity: number): Promise<SegmentFile> {
    try {
      return await this.create(id, capacity)
    } catch (error) {
      if (!(error instanceof DiskFullError)) throw error
      return this.create(id, neededBytes)
    }
  }

  /** After a `DiskFullError`: until it is worth another try. */
  roomLater(missing: DiskFullError): Promise<void> {
    return this.#disk.roomLater(missing)
  }

  async grow(file: SegmentFile, capacity: number): Promise<void> {
    if (file.bytes >= capacity) return
    const handle = file.handle ?? (await this.#disk.open(file.name, 'existing'))
    file.handle = handle
    await handle.preallocate(capacity)
    this.#bytes += capacity - file.bytes
    file.bytes = capacity
  }

  /** Its segment is full and durable: it needs no handle. */
  async closeFile(file: SegmentFile): Promise<void> {
    const handle = file.handle
    file.handle = undefined
    await handle?.close()
  }

  /** Nothing in the file is needed any more. */
  async retire(file: SegmentFile): Promise<void> {
    const handle = file.handle ?? (await this.#disk.open(file.name, 'existing'))
    file.handle = handle
    await write(handle, [Buffer.alloc(FILE_HEADER_BYTES)], 0)
    await sync(handle)
    await this.#keepOrRemove(file)
  }

  /** To be called each second or so: gives spare files back when nothing has been written for a while. */
  maintain(onFailure: (error: Error) => void): void {
    this.#calmCalls += 1
    const file = this.#calmCalls > CALM_CALLS && this.#removing === undefined ? this.#spares.pop() : undefined
    if (file === undefined) return
    this.#removing = this.remove(file)
      .catch((error: unknown) => onFailure(new Error('a file of the log cannot be removed', { cause: error })))
      .finally(() => {
        this.#removing = undefined
      })
  }

  async close(): Promise<void> {
    await this.#removing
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

  /** For good, whatever is in it. */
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

/** For the paths that are not hot: a write and a sync as promises. */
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
