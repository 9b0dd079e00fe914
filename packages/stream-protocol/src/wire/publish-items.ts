/** Iterates over the items of a Publish frame without allocating: `open`, then `next` until it returns false. */
import {
  entryBytes,
  isSubBatch,
  readU16,
  readU32,
  SIMPLE_ENTRY_HEADER_BYTES,
  SUB_BATCH_HEADER_BYTES,
} from '@warren/codec'
import type { PublishedEntry } from '@warren/session'
import { Code, ProtocolError } from './commands.ts'
import { malformed } from './field-reader.ts'

export const PUBLISHING_ID_BYTES = 8
/** The publisher's id and the number of items. */
const HEAD_BYTES = 5
/** More than ten times what fits a frame of the default size. It bounds the memory for unconfirmed ids. */
const ITEMS_MAX = 1_000_000
const NULL_STRING = 0xffff
const NO_BYTES = Buffer.alloc(0)

export class PublishItems implements PublishedEntry {
  source: Buffer = NO_BYTES
  publisherId = 0
  count = 0
  idAt = 0
  filterStart = -1
  filterEnd = -1
  start = 0
  end = 0
  #itemsStart = 0
  #frameEnd = 0
  #hasFilters = false
  #remaining = 0

  /** `start` is the position after the frame's key and version. */
  open(source: Buffer, start: number, end: number, version: number): void {
    if (end - start < HEAD_BYTES) throw malformed('Publish has no item count')
    this.source = source
    this.publisherId = source[start] as number // Within bounds.
    this.count = readU32(source, start + 1)
    if (this.count > ITEMS_MAX)
      throw new ProtocolError(Code.frameTooLarge, `Publish has more than ${ITEMS_MAX} entries`)
    this.#itemsStart = start + HEAD_BYTES
    this.#frameEnd = end
    this.#hasFilters = version === 2
    this.filterStart = -1
    this.filterEnd = -1
    this.rewind()
  }

  rewind(): void {
    this.end = this.#itemsStart
    this.#remaining = this.count
  }

  /** Throws a `ProtocolError` if the items do not fill the frame exactly. */
  next(): boolean {
    const { source } = this
    const frameEnd = this.#frameEnd
    if (this.#remaining === 0) {
      if (this.end < frameEnd) throw malformed('Publish has bytes after its last entry')
      return false
    }
    this.#remaining -= 1
    this.idAt = this.end
    const start = this.#hasFilters ? this.#readFilter() : this.idAt + PUBLISHING_ID_BYTES
    const isCut =
      start + SIMPLE_ENTRY_HEADER_BYTES > frameEnd ||
      (isSubBatch(source, start) && start + SUB_BATCH_HEADER_BYTES > frameEnd)
    this.start = start
    this.end = isCut ? frameEnd + 1 : start + entryBytes(source, start)
    if (this.end > frameEnd) throw malformed('Publish ends within an entry')
    return true
  }

  /** Lets go of the socket's buffer. */
  close(): void {
    this.source = NO_BYTES
  }

  /** Returns the position after the filter value. */
  #readFilter(): number {
    const valueAt = this.idAt + PUBLISHING_ID_BYTES + 2
    const length = valueAt > this.#frameEnd ? NULL_STRING : readU16(this.source, valueAt - 2)
    const isNull = length === NULL_STRING
    if (!isNull && length > 0x7fff) throw malformed('a length is negative')
    this.filterStart = isNull ? -1 : valueAt
    this.filterEnd = isNull ? -1 : valueAt + length
    return isNull ? valueAt : valueAt + length
  }
}
