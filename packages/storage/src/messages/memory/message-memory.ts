/** The live messages, in memory or away: which chunk the next entry goes to, who still refers to a message, when memory is free. */
import {
  assert,
  contentStartOf,
  headArrival,
  headPriority,
  headTtlMs,
  NO_TTL,
  NumberMap,
  type Position,
} from '@warren/kernel'
import { ENTRY_COUNT, ENTRY_FLAGS, FLAG_NUMBERED, MESSAGE_TARGETS, TARGET_BYTES } from '../entries/entry.ts'
import type { AwayChunk } from '../paging/away-chunk.ts'
import type { HeadFacts } from '../paging/away-messages.ts'
import type { Segment } from '../segments/segment.ts'
import type { SegmentFile } from '../segments/segment-files.ts'
import type { Chunk } from './chunk.ts'
import type { ChunkStore } from './chunk-store.ts'

const OUTLIVED = 'a position outlived its message'

/** Where `locate` found a message; one object, overwritten by each call. */
export interface LocatedMessage {
  buffer: Buffer
  /** Where its head begins; the content follows it. */
  recordStart: number
  contentStart: number
  contentEnd: number
}

/** `bytesMax`: it is no longer; `seed`: of its checksum. */
export interface DiskSpot {
  readonly file: SegmentFile
  readonly offset: number
  readonly bytesMax: number
  readonly seed: number
}

export interface DiskPlace {
  readonly file: string
  readonly offset: number
}

export interface MessageMemoryOptions {
  readonly chunks: ChunkStore
  /** Position -> references beyond the first. */
  readonly extraReferences: NumberMap
  readonly liveMessages: number
  readonly liveBytes: number
}

export class MessageMemory {
  readonly located: LocatedMessage = { buffer: Buffer.alloc(0), recordStart: 0, contentStart: 0, contentEnd: 0 }
  /** What `readHead` found. */
  readonly head: HeadFacts = { arrivalMs: 0, ttlMs: NO_TTL, priority: 0, flags: 0 }
  readonly #chunks: ChunkStore
  readonly #extraReferences: NumberMap
  /** Of messages that were moved: first position -> present one, and back. */
  readonly #movedTo = new NumberMap()
  readonly #movedFrom = new NumberMap()
  #diskChunk: Chunk | undefined = undefined
  #memoryChunk: Chunk | undefined = undefined
  #liveMessages: number
  #liveBytes: number

  constructor(options: MessageMemoryOptions) {
    this.#chunks = options.chunks
    this.#extraReferences = options.extraReferences
    this.#liveMessages = options.liveMessages
    this.#liveBytes = options.liveBytes
  }

  get liveMessages(): number {
    return this.#liveMessages
  }

  get liveBytes(): number {
    return this.#liveBytes
  }

  get chunks(): ChunkStore {
    return this.#chunks
  }

  /** A chunk with room for the entry at `used`, for entries of `segment` only, or of none (undefined). */
  chunkFor(segment: Segment | undefined, entryBytes: number): Chunk {
    if (entryBytes > this.#chunks.sharedRecordBytesMax) {
      const chunk = this.#chunks.takeExact(entryBytes, segment, 'single')
      chunk.sealed = true
      return chunk
    }
    const chunk = segment === undefined ? this.#memoryChunk : this.#diskChunk
    if (chunk !== undefined) {
      if (chunk.segment === segment && chunk.used + entryBytes <= chunk.buffer.length) return chunk
      chunk.sealed = true
      this.#chunks.freeIfDone(chunk)
    }
    const fresh = this.#chunks.take(segment)
    if (segment === undefined) this.#memoryChunk = fresh
    else this.#diskChunk = fresh
    return fresh
  }

  positionOf(chunk: Chunk, start: number): Position {
    return this.#chunks.positionOf(chunk, start)
  }

  /** The message at `start` to `end` is complete and has one reference. */
  add(chunk: Chunk, start: number, end: number): void {
    chunk.used = end
    this.#markLive(chunk, start, end - start)
    this.#liveMessages += 1
    this.#liveBytes += end - start
  }

  retain(position: Position, extraReferences: number): void {
    if (extraReferences <= 0) return
    const now = this.#resolve(position)
    const chunk = this.#chunks.find(now) ?? this.#awayAt(now)
    chunk.markShared(this.#chunks.offsetIn(chunk, now))
    this.#extraReferences.set(now, (this.#extraReferences.get(now) ?? 0) + extraReferences)
  }

  release(position: Position): void {
    let now = position
    let chunk = this.#chunks.find(position)
    if (chunk === undefined || !chunk.isLive(this.#chunks.offsetIn(chunk, position))) {
      now = this.#resolve(position)
      chunk = this.#chunks.find(now)
      if (chunk === undefined) {
        this.#releaseAway(this.#awayAt(now), position, now)
        return
      }
    }
    const start = this.#chunks.offsetIn(chunk, now)
    if (chunk.isShared(start) && this.#releaseExtra(now)) return
    const bytes = chunk.view.getUint32(start)
    this.#markDead(chunk, start, bytes)
    this.#ended(position, now, bytes)
    if (chunk.liveMessages === 0) this.#chunks.freeIfDone(chunk)
  }

  /** Whether `locate` finds the message: not while its contents are only on disk. */
  isHere(position: Position): boolean {
    if (!this.#chunks.hasAway) return true
    const chunk = this.#chunks.find(position)
    if (chunk?.isLive(this.#chunks.offsetIn(chunk, position))) return true
    return this.#chunks.find(this.#resolve(position)) !== undefined
  }

  /** Its chunk does not count as looked at. */
  isAway(position: Position): boolean {
    return this.#chunks.findAway(this.#resolve(position)) !== undefined
  }

  /** Where its contents are that are not here; undefined when they are, or nobody has the message any more. */
  awayChunkOf(position: Position): AwayChunk | undefined {
    const now = this.#resolve(position)
    return this.#chunks.find(now) === undefined ? this.#chunks.findAway(now) : undefined
  }

  locate(position: Position): void {
    let now = position
    let chunk = this.#chunks.find(position)
    if (chunk === undefined || !chunk.isLive(this.#chunks.offsetIn(chunk, position))) {
      now = this.#resolve(position)
      chunk = this.#chunkAt(now)
    }
    const start = this.#chunks.offsetIn(chunk, now)
    assert(chunk.isLive(start), OUTLIVED)
    const view = chunk.view
    const located = this.located
    const recordStart = start + MESSAGE_TARGETS + view.getUint16(start + ENTRY_COUNT) * TARGET_BYTES
    located.buffer = chunk.buffer
    located.recordStart = recordStart
    located.contentStart = contentStartOf(chunk.buffer, recordStart)
    located.contentEnd = start + view.getUint32(start)
  }

  placeOnDisk(position: Position): DiskPlace | undefined {
    const away = this.awayChunkOf(position)
    const file = (away?.passing ?? away?.segment)?.file
    if (away === undefined || file === undefined) return undefined
    const start = this.#chunks.offsetIn(away, this.#resolve(position))
    return { file: file.name, offset: away.place.offsetOf(start) }
  }

  /** As `placeOnDisk`, for who reads that one message. Undefined for a damaged one, too. */
  spotOf(position: Position): DiskSpot | undefined {
    const away = this.awayChunkOf(position)
    const { file, owner } = away?.passing ?? away?.segment ?? {}
    if (away === undefined || away.isDamaged || file === undefined || owner === undefined) return undefined
    const start = this.#chunks.offsetIn(away, this.#resolve(position))
    return { file, offset: away.place.offsetOf(start), bytesMax: away.endOf(start) - start, seed: owner.seed }
  }

  /** Fills `head`, of a live message wherever it is. */
  readHead(position: Position): void {
    const now = this.#resolve(position)
    const chunk = this.#chunks.find(now)
    const { head } = this
    if (chunk === undefined) {
      const away = this.#awayAt(now)
      away.readHead(this.#chunks.offsetIn(away, now), head)
      return
    }
    const start = this.#chunks.offsetIn(chunk, now)
    assert(chunk.isLive(start), OUTLIVED)
    const { buffer, view } = chunk
    const at = start + MESSAGE_TARGETS + view.getUint16(start + ENTRY_COUNT) * TARGET_BYTES
    head.arrivalMs = headArrival(buffer, at)
    head.ttlMs = headTtlMs(buffer, at)
    head.priority = headPriority(buffer, at)
    head.flags = view.getUint8(start + ENTRY_FLAGS)
  }

  /** Whether the producer of a live message has numbered it. */
  isNumbered(position: Position): boolean {
    this.readHead(position)
    return (this.head.flags & FLAG_NUMBERED) !== 0
  }

  /** The contents of `away` are in `chunk`. */
  comeBack(away: AwayChunk, chunk: Chunk): void {
    const { segment, liveBytes } = away
    this.#chunks.comeBack(away, chunk)
    away.forEachLive((offset, isShared) => {
      chunk.markLive(offset, chunk.view.getUint32(offset))
      if (isShared) chunk.markShared(offset)
    })
    // What was released while it was away counted by the average.
    this.#liveBytes += chunk.liveBytes - liveBytes
    if (segment !== undefined) segment.liveBytes += chunk.liveBytes - liveBytes
  }

  /**
   * The live message at `start` of `from` now is the entry at `toStart` of `to`, complete there. Its position remains
   * valid: it is looked up from now on.
   */
  move(from: Chunk, start: number, to: Chunk, toStart: number, toBytes: number): void {
    const fromBytes = from.view.getUint32(start)
    const isShared = from.isShared(start)
    this.#markLive(to, toStart, toBytes)
    this.#markDead(from, start, fromBytes)
    this.#liveBytes += toBytes - fromBytes
    if (isShared) to.markShared(toStart)
    this.#moved(this.#chunks.positionOf(from, start), this.#chunks.positionOf(to, toStart), isShared)
  }

  /** These messages of a chunk are damaged: they do not come back with the others. Their positions remain valid. */
  setApart(away: AwayChunk, offsets: readonly number[]): AwayChunk {
    const apart = this.#chunks.setApart(away, offsets)
    for (const offset of offsets) {
      const { chunks } = this
      this.#moved(chunks.positionOf(away, offset), chunks.positionOf(apart, offset), apart.isShared(offset))
    }
    return apart
  }

  /** The position that was given out for the message that lies there now. */
  firstPositionOf(chunk: { readonly number: number }, offset: number): Position {
    const now = this.#chunks.positionOf(chunk, offset)
    return (this.#movedFrom.get(now) ?? now) as Position
  }

  /** A write that read from this chunk has ended. */
  written(chunk: Chunk): void {
    chunk.unsyncedExtents -= 1
    this.#chunks.freeIfDone(chunk)
  }

  #releaseAway(away: AwayChunk, position: Position, now: Position): void {
    const start = this.#chunks.offsetIn(away, now)
    if (away.isShared(start) && this.#releaseExtra(now)) return
    const bytes = away.markDead(start)
    if (away.segment !== undefined) {
      away.segment.liveMessages -= 1
      away.segment.liveBytes -= bytes
    }
    this.#ended(position, now, bytes)
    this.#chunks.releasedAway(away, bytes)
  }

  /** False when there is only one reference left. */
  #releaseExtra(now: Position): boolean {
    const extra = this.#extraReferences.get(now)
    if (extra === undefined) return false
    if (extra > 1) this.#extraReferences.set(now, extra - 1)
    else this.#extraReferences.delete(now)
    return true
  }

  #ended(position: Position, now: Position, bytes: number): void {
    this.#liveMessages -= 1
    this.#liveBytes -= bytes
    if (now === position) return
    this.#movedTo.delete(position)
    this.#movedFrom.delete(now)
  }

  #moved(old: Position, now: Position, isShared: boolean): void {
    const extra = isShared ? this.#extraReferences.get(old) : undefined
    if (extra !== undefined) {
      this.#extraReferences.delete(old)
      this.#extraReferences.set(now, extra)
    }
    const original = this.#movedFrom.get(old) ?? old
    this.#movedFrom.delete(old)
    this.#movedFrom.set(now, original)
    this.#movedTo.set(original, now)
  }

  #markLive(chunk: Chunk, start: number, bytes: number): void {
    chunk.markLive(start, bytes)
    const segment = chunk.segment
    if (segment === undefined) return
    segment.liveMessages += 1
    segment.liveBytes += bytes
  }

  #markDead(chunk: Chunk, start: number, bytes: number): void {
    chunk.markDead(start, bytes)
    const segment = chunk.segment
    if (segment === undefined) return
    segment.liveMessages -= 1
    segment.liveBytes -= bytes
  }

  /** Where the message lies now that had this position when it was appended. */
  #resolve(position: Position): Position {
    return (this.#movedTo.get(position) ?? position) as Position
  }

  #chunkAt(position: Position): Chunk {
    const chunk = this.#chunks.find(position)
    if (chunk !== undefined) return chunk
    assert(this.#chunks.findAway(position) === undefined, 'the message is not here yet')
    assert(false, OUTLIVED)
  }

  #awayAt(position: Position): AwayChunk {
    const away = this.#chunks.findAway(position)
    assert(away !== undefined, OUTLIVED)
    return away
  }
}
