import { type Disk, type DiskFile, present } from '@warren/kernel'
import type { SharedResources } from '../shared/shared-resources.ts'
import { firstPast, type IsPast } from './seek-point.ts'
import { StreamSegment, segmentHeader } from './segment.ts'
import { encodeSeekPoints, SEEK_POINT_BYTES, SegmentIndex } from './segment-index.ts'
import { StreamState } from './stream-state.ts'

const NO_BYTES = Buffer.alloc(0)
/**
 * The files that mark a log as unverified (STREAMLOG-5). They are empty, so that they need no data block on a full
 * disk.
 */
export const UNVERIFIED_FILES = ['unverified', 'cut'] as const
/** `cut`: the log may have lost the chunks that its index did not cover yet. `unverified`: it may have lost any. */
type UnverifiedFile = (typeof UNVERIFIED_FILES)[number]

/** The files of one stream. The directory is created with its first file. */
export class LogDirectory {
  readonly name: string
  readonly shared: SharedResources
  /** Oldest first. Each starts where the previous one ends. */
  readonly segments: StreamSegment[] = []
  /** Increases when chunks are removed from the end, which invalidates every position that a reader remembers. */
  truncations = 0
  /** Those of `UNVERIFIED_FILES` that exist. */
  unverifiedFiles = new Set<UnverifiedFile>()
  /** Increases each time the log is marked as unverified. */
  unverifiedCount = 0
  #disk: Disk | undefined = undefined

  constructor(name: string, shared: SharedResources) {
    this.name = name
    this.shared = shared
  }

  get disk(): Disk {
    return present(this.#disk, 'the directory of a stream with segments')
  }

  get bytes(): number {
    return this.segments.reduce((bytes, segment) => bytes + segment.end.position, 0)
  }

  async open(): Promise<void> {
    this.#disk ??= await this.shared.disk.subdirectory(this.name)
  }

  async markUnverified(file: UnverifiedFile = 'unverified'): Promise<void> {
    this.unverifiedCount += 1
    await this.open()
    await this.disk.replaceFile(file)
    this.unverifiedFiles.add(file)
  }

  /** The first segment whose end is past. */
  segmentFor(isPast: IsPast): StreamSegment | undefined {
    const { segments } = this
    return segments[firstPast(0, segments.length, (n) => isPast((segments[n] as StreamSegment).end))]
  }

  use<T>(segment: StreamSegment, action: (file: DiskFile) => Promise<T>): Promise<T> {
    return this.shared.files.use(segment, () => this.disk.open(segment.fileName('segment'), 'existing'), action)
  }

  /** Opens a file for one action. */
  async edit(name: string, action: (file: DiskFile) => Promise<void>): Promise<void> {
    const file = await this.disk.open(name, 'existing')
    try {
      await action(file)
    } finally {
      await file.close()
    }
  }

  read(segment: StreamSegment, target: Buffer, position: number): Promise<number> {
    return this.shared.reads.run(async () => {
      return segment.isGone ? 0 : this.use(segment, (file) => file.read(target, position))
    })
  }

  async readIndex(segment: StreamSegment): Promise<SegmentIndex> {
    const { crc32 } = this.shared
    const { finalSlots } = segment
    const unwritten = encodeSeekPoints(segment.unwrittenPoints, crc32)
    const file = await this.#readOptional(segment.fileName('index'))
    const written = file.subarray(
      0,
      Math.min(finalSlots, Math.floor(file.length / SEEK_POINT_BYTES)) * SEEK_POINT_BYTES,
    )
    const index = new SegmentIndex(unwritten.length === 0 ? written : Buffer.concat([written, unwritten]), crc32)
    const isComplete = (index.last() ?? segment.start).index === segment.end.index
    if (finalSlots === Number.POSITIVE_INFINITY && !isComplete) segment.needsIndex = true
    return index
  }

  /** Returns undefined if the file is missing or both copies are damaged. */
  async readState(segment: StreamSegment, kind: 'state' | 'checkpoint'): Promise<StreamState | undefined> {
    if (kind === 'state' && segment.start.index === 0) return new StreamState()
    const { crc32 } = this.shared
    const file = await this.#readOptional(segment.fileName(kind))
    const half = file.length >>> 1
    return StreamState.decode(file.subarray(0, half), crc32) ?? StreamState.decode(file.subarray(half), crc32)
  }

  writeState(segment: StreamSegment, kind: 'state' | 'checkpoint', state: StreamState): Promise<void> {
    const bytes = state.encode(this.shared.crc32)
    return this.disk.replaceFile(segment.fileName(kind), bytes, bytes)
  }

  /** Adds a last segment that starts at `state`. The segment file comes last, so its presence implies the others. */
  async addSegment(state: StreamState): Promise<StreamSegment> {
    await this.open()
    const segment = new StreamSegment(state, this.segments.at(-1)?.generation ?? 0)
    if (state.index > 0) await this.writeState(segment, 'state', state)
    await this.disk.replaceFile(segment.fileName('index'))
    await this.disk.replaceFile(segment.fileName('segment'), segmentHeader(this.shared.crc32))
    segment.finalSlots = 0
    this.segments.push(segment)
    return segment
  }

  /** Durably removes a segment. Removing them one at a time from either end never leaves a gap after a crash. */
  async removeSegment(segment: StreamSegment, keepsState = false): Promise<void> {
    segment.isGone = true
    const at = this.segments.indexOf(segment)
    if (at >= 0) this.segments.splice(at, 1)
    await this.shared.files.close(segment)
    await this.removeFiles([segment.fileName('segment')])
    await this.removeFiles([segment.fileName('index'), keepsState ? '' : segment.fileName('state')])
  }

  /** Durably removes those of the files that exist. */
  async removeFiles(names: readonly string[]): Promise<void> {
    const found = (await this.disk.list()).filter((name) => names.includes(name))
    for (const name of found) await this.disk.remove(name)
    if (found.length > 0) await this.disk.syncDirectory()
  }

  async close(): Promise<void> {
    for (const segment of this.segments) segment.isGone = true
    for (const segment of this.segments) await this.shared.files.close(segment)
  }

  /** Reads a file that can be done without or rebuilt. A missing or unreadable file is empty. */
  async #readOptional(name: string): Promise<Buffer> {
    const bytes = await this.shared.reads.run(() => this.disk.readFile(name)).catch(() => undefined)
    return bytes === undefined ? NO_BYTES : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  }
}

export function writeAndSync(file: DiskFile, buffers: readonly Uint8Array[], position: number): Promise<void> {
  return new Promise((resolve, reject) => {
    file.write(buffers, position, (writeError) => {
      if (writeError !== undefined) return reject(writeError)
      file.sync((syncError) => (syncError === undefined ? resolve() : reject(syncError)))
    })
  })
}
