import {
  CHUNK_HEADER_BYTES,
  chunkBytes,
  chunkEndIndex,
  chunkEndOffset,
  chunkFirstOffset,
  chunkRecords,
  cutChunk,
} from '@warren/codec'
import type { LogDirectory } from '../files/log-directory.ts'
import type { Boundary, SeekPoint } from '../files/seek-point.ts'
import type { StreamSegment } from '../files/segment.ts'
import { isDamage, isTooLarge, type Run, readRun } from '../files/segment-scan.ts'
import type { ReadBuffers } from '../shared/read-buffers.ts'
import type { ChunkBatch, ReadFrom, StreamDamage, StreamReader } from '../shared/stream-types.ts'
import type { DamageList } from './damage-list.ts'
import type { LogTail } from './log-tail.ts'

export interface ReadableLog {
  readonly directory: LogDirectory
  readonly tail: LogTail
  readonly damage: DamageList
  readonly firstIndex: number
  readonly firstOffset: number
  /** Whether the log is closed or is being truncated. Its readers are woken after a truncation. */
  readonly isPaused: boolean
  readerClosed(reader: LogReader): void
}

/** A run in a buffer that returns to the pool when the reader and all batches have released it. */
class LoadedRun {
  readonly run: Run
  /** The position of the first chunk that the reader has not passed. */
  at = 0
  readonly #buffers: ReadBuffers
  readonly #target: Buffer
  #users = 1

  constructor(run: Run, target: Buffer, buffers: ReadBuffers) {
    this.run = run
    this.#target = target
    this.#buffers = buffers
    buffers.bufferedBytes += this.bufferedBytes
  }

  /** A chunk that does not fit the target has a buffer of its own. */
  get bufferedBytes(): number {
    return Math.max(this.#target.length, this.run.bytes.length)
  }

  batch(start: number, end: number): ChunkBatch {
    let isReleased = false
    this.#users += 1
    const release = (): void => {
      if (!isReleased) this.#release()
      isReleased = true
    }
    return { bytes: this.run.bytes.subarray(start, end), release }
  }

  drop(): void {
    this.#buffers.bufferedBytes -= this.bufferedBytes
    this.#release()
  }

  #release(): void {
    this.#users -= 1
    if (this.#users === 0) this.#buffers.give(this.#target)
  }
}

const KEEP = (): void => undefined

/** The location of a disk read. */
interface Cursor {
  readonly segment: StreamSegment
  readonly point: SeekPoint
  /** The size of the chunk at the seek point, if that is known to be larger than a read buffer. */
  readonly largeBytes?: number | undefined
}

/**
 * Reads from the tail in memory where it can, and otherwise from disk, one run ahead of the caller. A chunk that is larger
 * than a read buffer is loaded only when the caller asks for it, and is kept only by the caller.
 */
export class LogReader implements StreamReader {
  nextIndex: number
  damage: StreamDamage | undefined = undefined
  readonly #log: ReadableLog
  readonly #onReadable: () => void
  readonly #mayLoad: (bytes: number) => boolean
  readonly #isReplication: boolean
  /** Chunks that end at or before this offset are skipped. It is -1 for replication. */
  #offset: number
  #runs: LoadedRun[] = []
  /** The location of the next disk read. */
  #cursor: Cursor | undefined = undefined
  #readBytes = 0
  #nextChunkBytes = 0
  #truncations: number
  /** Increases when the runs are discarded, so that a read in progress is discarded too. */
  #resets = 0
  #isLoading = false
  #isWaiting = false
  #isClosed = false

  constructor(log: ReadableLog, from: ReadFrom, onReadable: () => void, mayLoad = (_bytes: number): boolean => true) {
    this.#log = log
    this.#mayLoad = mayLoad
    this.#onReadable = onReadable
    this.#isReplication = 'index' in from
    this.nextIndex = 'index' in from ? from.index : 0
    this.#offset = 'index' in from ? -1 : from.offset
    this.#truncations = log.directory.truncations
  }

  get isLoading(): boolean {
    return this.#isWaiting
  }

  get bufferedBytes(): number {
    return this.#runs.reduce((bytes, loaded) => bytes + loaded.bufferedBytes, 0)
  }

  read(limitIndex: number, bytesMax = Number.POSITIVE_INFINITY): ChunkBatch | undefined {
    const log = this.#log
    if (this.#isClosed || log.isPaused) return undefined
    this.#dropPassedRuns() // Also at the limit, where a reader may wait indefinitely.
    if (this.nextIndex >= limitIndex) return undefined
    if (this.#isReplication && this.nextIndex < log.firstIndex) return undefined
    if (this.#truncations !== log.directory.truncations) this.#reset()
    if (!this.#isReplication && log.firstOffset > this.#offset) this.#jumpTo(log.firstOffset)
    const [loaded] = this.#runs
    if (loaded !== undefined) return this.#take(loaded, limitIndex, bytesMax)
    if (this.#isWanted(log.tail.start)) {
      const largeBytes = this.#cursor?.largeBytes
      if (largeBytes !== undefined && !this.#mayLoad(largeBytes)) return undefined
      this.#isWaiting = true
      this.#load()
      return undefined
    }
    this.#cursor = undefined
    const { chunk } = log.tail.find(this.#isWanted)
    if (chunk === undefined || chunkEndIndex(chunk) > limitIndex) return undefined
    this.nextIndex = chunkEndIndex(chunk)
    return this.#withoutRemoved(chunk, 0) ?? { bytes: chunk, release: log.directory.shared.chunkBuffers.retain(chunk) }
  }

  nextLargeBytes(limitIndex: number): number {
    const cursor = this.#cursor
    if (cursor?.largeBytes === undefined || cursor.point.index !== this.nextIndex || this.#runs.length > 0) return 0
    const log = this.#log
    return this.nextIndex < limitIndex && !log.isPaused && this.#isWanted(log.tail.start) ? cursor.largeBytes : 0
  }

  loadAhead(): void {
    this.#isWaiting = true
    this.#load()
  }

  skipDamage(): void {
    if (this.damage !== undefined) this.nextIndex = this.damage.endIndex
    this.damage = undefined
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#reset()
    this.#log.readerClosed(this)
  }

  /** Called when damage has been repaired or removed, and after a truncation. */
  wake(): void {
    this.#reset()
    this.#onReadable()
  }

  readonly #isWanted = (end: Boundary): boolean => end.index > this.nextIndex && end.offset > this.#offset

  #jumpTo(offset: number): void {
    this.#offset = offset
    if (this.#cursor !== undefined && this.#cursor.point.offset < offset) this.#reset()
    this.#dropPassedRuns()
  }

  #dropPassedRuns(): void {
    while (this.#runs[0] !== undefined && !this.#isWanted(this.#runs[0].run.end)) {
      this.#runs.shift()?.drop()
      this.damage = undefined
    }
  }

  #take(loaded: LoadedRun, limitIndex: number, bytesMax: number): ChunkBatch | undefined {
    const { run } = loaded
    if (isDamage(run)) {
      this.damage = this.#log.damage.report(run)
      return undefined
    }
    const { buffers } = this.#log.directory.shared
    const mayReadAhead = this.#runs.length === 1 && !buffers.isExhausted && this.#cursor?.largeBytes === undefined
    if (mayReadAhead && this.#cursor !== undefined && this.#cursor.point.index < limitIndex) this.#load()
    const { bytes } = run
    let start = loaded.at
    while (chunkEndIndex(bytes, start) <= this.nextIndex || chunkEndOffset(bytes, start) <= this.#offset) {
      start += chunkBytes(bytes, start)
    }
    const cut = this.#withoutRemoved(bytes, start)
    let end = start
    while (end < bytes.length && chunkEndIndex(bytes, end) <= limitIndex) {
      if (end > start && (cut !== undefined || end + chunkBytes(bytes, end) - start > bytesMax)) break
      this.nextIndex = chunkEndIndex(bytes, end)
      end += chunkBytes(bytes, end)
    }
    loaded.at = end
    if (end === start) return undefined
    const batch = cut ?? loaded.batch(start, end)
    if (end === bytes.length && loaded.bufferedBytes > buffers.fullBytes) this.#runs.shift()?.drop()
    return batch
  }

  /** Returns the rest of a chunk whose first messages a head truncation has removed. */
  #withoutRemoved(buffer: Buffer, at: number): ChunkBatch | undefined {
    const { firstOffset, directory } = this.#log
    if (this.#isReplication || chunkFirstOffset(buffer, at) >= firstOffset || chunkRecords(buffer, at) === 0) {
      return undefined
    }
    const { crc32 } = directory.shared
    const pieces = cutChunk(buffer, at, { keeps: (entry) => entry.offset + entry.records > firstOffset }, crc32)
    return { bytes: Buffer.concat(pieces), release: KEEP }
  }

  #load(): void {
    if (this.#isLoading) return
    this.#isLoading = true
    void this.#loadRun().then(() => {
      this.#isLoading = false
      if (!this.#isWaiting || this.#isClosed) return
      this.#isWaiting = false
      this.#onReadable()
    })
  }

  async #loadRun(): Promise<void> {
    const { directory } = this.#log
    const { buffers } = directory.shared
    const resets = this.#resets
    await directory.shared.paceRead(Math.max(this.#readBytes, this.#nextChunkBytes))
    const cursor = await this.#nextLocation()
    if (cursor === undefined) return
    const { segment, point, largeBytes } = cursor
    // The reader may have jumped to the end meanwhile. A read of nothing would report the next chunk as damaged.
    if (point.index >= segment.end.index) return
    this.#readBytes = buffers.sizeAfter(this.#readBytes)
    const target = buffers.take(largeBytes === undefined ? this.#readBytes : largeBytes + CHUNK_HEADER_BYTES)
    // A large chunk is read with only the next header, because the chunk after it would probably not fit.
    const isLarge = cursor === this.#cursor && this.#nextChunkBytes > target.length / 4
    const used = isLarge ? target.subarray(0, this.#nextChunkBytes + CHUNK_HEADER_BYTES) : target
    const run = await readRun(directory, segment, point, used, buffers.fullBytes)
    this.#nextChunkBytes = run.nextBytes ?? 0
    if (segment.isGone || resets !== this.#resets || this.#truncations !== directory.truncations) {
      this.#cursor = undefined
      return buffers.give(target)
    }

    // The length in a damaged header can be anything, so it must at least fit the segment.
    const nextBytes = this.#nextChunkBytes
    const isNextLarge = nextBytes > buffers.fullBytes && nextBytes <= segment.end.position - run.end.position
    this.#cursor = { segment, point: run.end, largeBytes: isNextLarge ? nextBytes : undefined }
    if (isTooLarge(run)) buffers.give(target)
    else this.#runs.push(new LoadedRun(run, target, buffers))
  }

  /** Continues at the cursor, or seeks. A read-ahead never seeks, because `nextIndex` is still before its buffered run. */
  async #nextLocation(): Promise<Cursor | undefined> {
    const { directory } = this.#log
    const cursor = this.#cursor
    if (cursor !== undefined && !cursor.segment.isGone) {
      if (cursor.point.index < cursor.segment.end.index) return cursor
      const next = directory.segments[directory.segments.indexOf(cursor.segment) + 1]
      if (next !== undefined && !next.isEmpty) return { segment: next, point: next.start }
    }
    const segment = this.#runs.length === 0 ? directory.segmentFor(this.#isWanted) : undefined
    if (segment === undefined) return undefined
    const index = await directory.readIndex(segment)
    return { segment, point: index.lastBefore(this.#isWanted) ?? segment.start }
  }

  #reset(): void {
    for (const loaded of this.#runs) loaded.drop()
    this.#runs = []
    this.#cursor = undefined
    this.damage = undefined
    this.#resets += 1
    this.#truncations = this.#log.directory.truncations
  }
}
