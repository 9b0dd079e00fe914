/**
 * Everything that a stream's chunks add up to, at one boundary. It is stored for the start of each segment, so that it
 * outlives retention, and as a checkpoint within the last segment, so that opening reads little.
 *
 *   u32 crc32 of the rest | u32 version | u64 index | u64 offset | u64 timeMs | u64 lastChunkOffset + 1
 *   | u32 count x (u64 epoch, u64 firstIndex) | u32 count x (u64 endIndex, u64 head offset) | tracking entries
 *
 * A file holds two copies, because the first segment's state cannot be rebuilt.
 */
import {
  ByteWriter,
  chunkEndIndex,
  chunkEndOffset,
  chunkEpoch,
  chunkFirstIndex,
  chunkFirstOffset,
  chunkRecords,
  chunkTimeMs,
  chunkTracking,
  readTrackingEntries,
  readU32,
  readU64,
  type TrackingEntry,
  writeTrackingEntry,
} from '@warren/codec'
import { assertNever } from '@warren/kernel'
import type { Crc32 } from '../../block.ts'
import type { EpochStart } from '../shared/stream-types.ts'
import type { Boundary } from './seek-point.ts'
import { STREAM_FORMAT } from './segment.ts'

const FIXED_BYTES = 40
/** The heap that a name takes besides its characters and those of its value. */
const NAME_OVERHEAD_BYTES = 100

/** A head truncation. It takes effect once `endIndex` is committed. */
type Head = { readonly endIndex: number; readonly offset: number }

export class StreamState implements Boundary {
  index = 0
  offset = 0
  timeMs = 0
  lastChunkOffset = -1
  readonly epochs: EpochStart[] = []
  heads: Head[] = []
  readonly sequences = new Map<string, bigint>()
  readonly offsets = new Map<string, bigint>()
  readonly states = new Map<string, string>()
  /** An estimate of the heap that the three tables take. */
  trackedBytes = 0

  apply(buffer: Buffer, at: number): void {
    const epoch = chunkEpoch(buffer, at)
    if (this.epochs.at(-1)?.epoch !== epoch) this.epochs.push({ epoch, firstIndex: chunkFirstIndex(buffer, at) })
    this.index = chunkEndIndex(buffer, at)
    this.offset = chunkEndOffset(buffer, at)
    this.timeMs = chunkTimeMs(buffer, at)
    if (chunkRecords(buffer, at) > 0) this.lastChunkOffset = chunkFirstOffset(buffer, at)
    for (const entry of chunkTracking(buffer, at)) this.#track(entry)
  }

  moveTo({ index, offset, timeMs }: Boundary): void {
    this.index = index
    this.offset = offset
    this.timeMs = timeMs
  }

  /** Returns the offset of the committed head truncations, and merges them into one. */
  committedHead(commitIndex: number): number {
    const committed = this.heads.filter((head) => head.endIndex <= commitIndex)
    const last = committed.at(-1)
    if (last === undefined) return 0
    const offset = committed.reduce((highest, head) => Math.max(highest, head.offset), 0)
    this.heads = [{ endIndex: last.endIndex, offset }, ...this.heads.slice(committed.length)]
    return offset
  }

  /** Whether applying the entry would leave this state as it is. */
  agreesWith(entry: TrackingEntry): boolean {
    if (entry.kind === 'head') return true
    const table = { sequence: this.sequences, offset: this.offsets, state: this.states }[entry.kind]
    return table.get(entry.name) === entry.value
  }

  copy(): StreamState {
    const copy = new StreamState()
    copy.moveTo(this)
    copy.lastChunkOffset = this.lastChunkOffset
    for (const epoch of this.epochs) copy.epochs.push(epoch)
    copy.heads = [...this.heads]
    for (const entry of this.#entries()) copy.#track(entry)
    return copy
  }

  /** A copy for an earlier boundary, with the epochs up to there but the present tracking values. */
  rewoundTo(boundary: Boundary): StreamState {
    const copy = this.copy()
    copy.moveTo(boundary)
    copy.epochs.length = this.epochs.filter((epoch) => epoch.firstIndex < boundary.index).length
    copy.heads = this.heads.filter((head) => head.endIndex <= boundary.index)
    return copy
  }

  encode(crc32: Crc32): Buffer {
    const writer = new ByteWriter()
    writer.u32(0)
    writer.u32(STREAM_FORMAT)
    for (const value of [this.index, this.offset, this.timeMs, this.lastChunkOffset + 1]) writer.u64(value)
    writer.u32(this.epochs.length)
    for (const { epoch, firstIndex } of this.epochs) writePair(writer, epoch, firstIndex)
    writer.u32(this.heads.length)
    for (const { endIndex, offset } of this.heads) writePair(writer, endIndex, offset)
    for (const entry of this.#entries()) writeTrackingEntry(writer, entry)
    writer.patchU32(0, crc32(writer.view().subarray(4)))
    return writer.view()
  }

  static decode(bytes: Buffer, crc32: Crc32): StreamState | undefined {
    if (bytes.length < FIXED_BYTES || crc32(bytes.subarray(4)) !== readU32(bytes, 0)) return undefined
    if (readU32(bytes, 4) !== STREAM_FORMAT) return undefined
    const state = new StreamState()
    state.moveTo({ index: readU64(bytes, 8), offset: readU64(bytes, 16), timeMs: readU64(bytes, 24) })
    state.lastChunkOffset = readU64(bytes, 32) - 1
    const headsAt = readPairs(bytes, FIXED_BYTES, (epoch, firstIndex) => state.epochs.push({ epoch, firstIndex }))
    const entriesAt = readPairs(bytes, headsAt, (endIndex, offset) => state.heads.push({ endIndex, offset }))
    for (const entry of readTrackingEntries(bytes, entriesAt, bytes.length)) state.#track(entry)
    return state
  }

  *#entries(): Iterable<TrackingEntry> {
    for (const [name, value] of this.sequences) yield { kind: 'sequence', name, value }
    for (const [name, value] of this.offsets) yield { kind: 'offset', name, value }
    for (const [name, value] of this.states) yield { kind: 'state', name, value }
  }

  #track(entry: TrackingEntry): void {
    switch (entry.kind) {
      case 'sequence':
        this.#setOrDelete(this.sequences, entry.name, undefined) // The leader forgets publishers in this order, so an active one goes last.
        this.#setOrDelete(this.sequences, entry.name, entry.value)
        break
      case 'offset':
        this.#setOrDelete(this.offsets, entry.name, entry.value)
        break
      case 'state':
        this.#setOrDelete(this.states, entry.name, entry.value)
        break
      case 'head':
        this.heads.push({ endIndex: this.index, offset: Math.min(Number(entry.value), this.offset) })
        break
      default:
        assertNever(entry)
    }
  }

  #setOrDelete<Value>(table: Map<string, Value>, name: string, value: Value | undefined): void {
    this.trackedBytes += heapBytesOf(name, value) - heapBytesOf(name, table.get(name))
    if (value === undefined) table.delete(name)
    else table.set(name, value)
  }
}

function heapBytesOf(name: string, value: unknown): number {
  return value === undefined ? 0 : NAME_OVERHEAD_BYTES + name.length + (typeof value === 'string' ? value.length : 0)
}

function writePair(writer: ByteWriter, first: number, second: number): void {
  writer.u64(first)
  writer.u64(second)
}

/** Reads a counted list of pairs, and returns the position after it. */
function readPairs(bytes: Buffer, start: number, take: (first: number, second: number) => void): number {
  const end = start + 4 + readU32(bytes, start) * 16
  for (let at = start + 4; at < end; at += 16) take(readU64(bytes, at), readU64(bytes, at + 8))
  return end
}
