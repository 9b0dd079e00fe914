import { readU16 } from '../bytes/integers.ts'
import {
  CHUNK_HEADER_BYTES,
  chunkDeliveredBytes,
  chunkFilterBytes,
  chunkFirstOffset,
  entryBytes,
  entryRecords,
  isSubBatch,
  NO_FILTER_VALUE,
  SIMPLE_ENTRY_HEADER_BYTES,
  SUB_BATCH_HEADER_BYTES,
  TRAILER_FIXED_BYTES,
} from './chunk.ts'

/** Iterates over the entries of a valid chunk without allocating: `open`, then `next` until it returns false. */
export class EntryCursor {
  buffer: Buffer = Buffer.alloc(0)
  /** The position of the entry's header. */
  entryStart = 0
  /** The bounds of the message, or of the data of a sub-batch. */
  start = 0
  end = 0
  /** The offset of the entry's first message. */
  offset = 0
  records = 0
  isSubBatch = false
  /** The bounds of the filter value. Both are -1 if the entry has none. As in RabbitMQ, an empty one is none. */
  filterStart = -1
  filterEnd = -1
  #entriesEnd = 0
  #nextFilter = 0
  #filtersEnd = 0

  open(buffer: Buffer, at = 0): this {
    this.buffer = buffer
    this.end = at + CHUNK_HEADER_BYTES
    this.offset = chunkFirstOffset(buffer, at)
    this.records = 0
    this.#entriesEnd = at + chunkDeliveredBytes(buffer, at)
    this.#nextFilter = this.#entriesEnd + TRAILER_FIXED_BYTES
    this.#filtersEnd = this.#nextFilter + chunkFilterBytes(buffer, at)
    return this
  }

  next(): boolean {
    const { buffer, end: at } = this
    if (at >= this.#entriesEnd) return false
    this.entryStart = at
    this.isSubBatch = isSubBatch(buffer, at)
    this.start = at + (this.isSubBatch ? SUB_BATCH_HEADER_BYTES : SIMPLE_ENTRY_HEADER_BYTES)
    this.end = at + entryBytes(buffer, at)
    this.offset += this.records
    this.records = entryRecords(buffer, at)
    this.#readFilter()
    return true
  }

  /** The compression of a sub-batch: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd. */
  get compression(): number {
    return ((this.buffer[this.entryStart] as number) >> 4) & 7
  }

  /** The uncompressed length of a sub-batch, as its publisher declared it. */
  get plainBytes(): number {
    return this.buffer.readUInt32BE(this.entryStart + 3)
  }

  filterValue(): string | undefined {
    return this.filterStart < 0 ? undefined : this.buffer.toString('utf8', this.filterStart, this.filterEnd)
  }

  #readFilter(): void {
    this.filterStart = -1
    this.filterEnd = -1
    if (this.#nextFilter >= this.#filtersEnd) return
    const length = readU16(this.buffer, this.#nextFilter)
    this.#nextFilter += 2
    if (length === NO_FILTER_VALUE || length === 0) return
    this.filterStart = this.#nextFilter
    this.#nextFilter += length
    this.filterEnd = this.#nextFilter
  }
}
