import { assert } from '@warren/kernel'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { writeU16, writeU32, writeU64 } from '../bytes/integers.ts'
import {
  CHUNK_ENTRIES_MAX,
  CHUNK_HEADER_BYTES,
  CHUNK_MAGIC,
  type ChunkCrc32,
  entryRecords,
  envelopeChecksum,
  FILTER_VALUE_BYTES_MAX,
  NO_FILTER_VALUE,
  SIMPLE_ENTRY_HEADER_BYTES,
  TRAILER_FIXED_BYTES,
} from './chunk.ts'
import type { EntryCursor } from './entry-cursor.ts'
import { type TrackingEntry, writeTrackingEntry } from './tracking-entry.ts'

/** A chunk's location in its stream. */
interface ChunkLocation {
  readonly epoch: number
  readonly firstIndex: number
  readonly firstOffset: number
  readonly timeMs: number
}

/** A builder keeps buffers up to this size between chunks, so that idle streams stay small. */
const RETAINED_BYTES_MAX = 4096
const INITIAL_BYTES = 128

/** Collects entries and tracking data, and seals them into a chunk. It is reusable. Seal it when `isFull`. */
export class ChunkBuilder {
  entries = 0
  records = 0
  readonly #data = new ByteWriter(INITIAL_BYTES)
  readonly #filters = new ByteWriter(0)
  readonly #tracking = new ByteWriter(0)
  /** The number of entries that `#filters` covers. */
  #filtered = 0
  #messageStart = 0
  /** The size of the previous chunk, which is allocated at once for the next. */
  #expectedBytes = 0
  #lent: Buffer | undefined = undefined

  constructor() {
    this.#data.length = CHUNK_HEADER_BYTES
  }

  get isEmpty(): boolean {
    return this.entries === 0 && this.#tracking.length === 0
  }

  get isFull(): boolean {
    return this.entries === CHUNK_ENTRIES_MAX
  }

  /** The size of the chunk if it were sealed now. */
  get bytes(): number {
    return this.#data.length + TRAILER_FIXED_BYTES + this.#filters.length + this.#tracking.length
  }

  /** Announces the size of the next chunk's entries, so that its buffer is allocated once. Call it after `track`. */
  expect(entriesBytes: number): void {
    this.#expectedBytes = this.bytes + entriesBytes
  }

  /** Builds the next chunk in `buffer`, if it fits. The builder must have no entries. The caller may reuse it later. */
  useBuffer(buffer: Buffer): void {
    assert(this.entries === 0 && buffer.length > RETAINED_BYTES_MAX, 'a large buffer is lent to an empty builder')
    this.#data.buffer = buffer
    this.#lent = buffer
    this.#expectedBytes = 0
  }

  /** Adds a message as a simple entry. */
  addMessage(source: Buffer, start: number, end: number): void {
    this.beginMessage().range(source, start, end)
    this.endMessage()
  }

  /** Returns the writer to which the caller appends one message. Without `endMessage`, call `cancelMessage`. */
  beginMessage(): ByteWriter {
    if (this.entries === 0) this.#data.ensure(this.#expectedBytes)
    this.#messageStart = this.#data.reserve(SIMPLE_ENTRY_HEADER_BYTES)
    return this.#data
  }

  endMessage(): void {
    const data = this.#data
    writeU32(data.buffer, this.#messageStart, data.length - this.#messageStart - SIMPLE_ENTRY_HEADER_BYTES)
    this.entries += 1
    this.records += 1
  }

  cancelMessage(): void {
    this.#data.length = this.#messageStart
  }

  /** Adds a simple entry or a sub-batch with its header. The caller has validated its length, and that it has records. */
  addEntry(source: Buffer, start: number, end: number): void {
    this.addEntries(source, start, end, 1, entryRecords(source, start))
  }

  /** Adds consecutive entries with one copy. */
  addEntries(source: Buffer, start: number, end: number, entries: number, records: number): void {
    if (this.entries === 0) this.#data.ensure(this.#expectedBytes)
    this.#data.range(source, start, end)
    this.entries += entries
    this.records += records
  }

  /** Adds the cursor's entry and its filter value. */
  copyEntry(cursor: EntryCursor): void {
    this.addEntry(cursor.buffer, cursor.entryStart, cursor.end)
    if (cursor.filterStart >= 0) this.setFilter(cursor.buffer, cursor.filterStart, cursor.filterEnd)
  }

  /** Sets the filter value of the entry that was added last. The caller has checked `FILTER_VALUE_BYTES_MAX`. */
  setFilter(source: Buffer, start: number, end: number): void {
    assert(this.#filtered < this.entries && end - start <= FILTER_VALUE_BYTES_MAX, 'an entry has one filter value')
    for (; this.#filtered < this.entries - 1; this.#filtered += 1) this.#filters.u16(NO_FILTER_VALUE)
    this.#filters.u16(end - start)
    this.#filters.range(source, start, end)
    this.#filtered += 1
  }

  track(entry: TrackingEntry): void {
    writeTrackingEntry(this.#tracking, entry)
  }

  /** Returns the chunk in a buffer that the builder never touches again, and empties the builder. */
  seal(location: ChunkLocation, crc32: ChunkCrc32): Buffer {
    assert(this.entries <= CHUNK_ENTRIES_MAX, 'a full chunk is sealed before more is added')
    const data = this.#data
    const trailerAt = data.length
    const bytes = this.bytes
    data.ensure(bytes - trailerAt)
    data.u32(0)
    data.u64(location.firstIndex)
    data.u32(this.#filters.length)
    if (this.#filters.length > 0) data.range(this.#filters.buffer, 0, this.#filters.length)
    if (this.#tracking.length > 0) data.range(this.#tracking.buffer, 0, this.#tracking.length)
    // A large buffer is handed over, unless the chunk would keep mostly unused memory alive.
    const isHandedOver = data.buffer === this.#lent || (bytes > RETAINED_BYTES_MAX && bytes * 2 >= data.buffer.length)
    const chunk = isHandedOver ? data.view() : data.toBuffer()
    writeU16(chunk, 0, CHUNK_MAGIC << 8)
    writeU16(chunk, 2, this.entries)
    writeU32(chunk, 4, this.records)
    writeU64(chunk, 8, location.timeMs)
    writeU64(chunk, 16, location.epoch)
    writeU64(chunk, 24, location.firstOffset)
    writeU32(chunk, 32, crc32(chunk.subarray(CHUNK_HEADER_BYTES, trailerAt)))
    writeU32(chunk, 36, trailerAt - CHUNK_HEADER_BYTES)
    writeU32(chunk, 40, bytes - trailerAt)
    writeU32(chunk, 44, 0)
    writeU32(chunk, trailerAt, envelopeChecksum(chunk, 0, crc32))
    this.#expectedBytes = bytes
    this.reset()
    return chunk
  }

  /** Discards everything that was added since the last chunk. */
  reset(): void {
    empty(this.#data)
    empty(this.#filters)
    empty(this.#tracking)
    this.#data.length = CHUNK_HEADER_BYTES
    this.entries = 0
    this.records = 0
    this.#filtered = 0
    this.#lent = undefined
  }
}

function empty(writer: ByteWriter): void {
  writer.reset()
  if (writer.buffer.length > RETAINED_BYTES_MAX) writer.buffer = Buffer.allocUnsafe(INITIAL_BYTES)
}
