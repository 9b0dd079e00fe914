/**
 * Iterates over the items of a Publish frame without allocating. Clients put all waiting messages into one frame, whatever
 * size was negotiated, so a frame has no size limit and is read in parts: `open`, then for each part `beginPart`, `next`
 * until it returns false, and `endPart`. As in RabbitMQ, the frame's size counts and its number of items does not.
 */
import {
  entryBytes,
  isSubBatch,
  readU16,
  SIMPLE_ENTRY_HEADER_BYTES,
  SUB_BATCH_HEADER_BYTES,
  SUB_BATCH_PLAIN_BYTES_MAX,
} from '@warren/codec'
import type { PublishedEntry } from '@warren/session'
import { Code, ProtocolError } from './commands.ts'
import { malformed } from './field-reader.ts'

export const PUBLISHING_ID_BYTES = 8
/** The publisher's id and the number of items. */
export const PUBLISH_HEAD_BYTES = 5
/** A frame of the default maximum size is one part. It is far larger than the fields before an entry's data. */
const PART_BYTES = 1_048_576
const NULL_STRING = 0xffff
const NO_BYTES = Buffer.alloc(0)

export class PublishItems implements PublishedEntry {
  source: Buffer = NO_BYTES
  publisherId = 0
  /** Whether the previous input was a part of the same publisher that was taken in the same call stack. */
  followsPart = false
  /** The number of items that `next` has returned from this part. */
  count = 0
  idAt = 0
  filterStart = -1
  filterEnd = -1
  start = 0
  end = 0
  /** The size of the next part, or 0 at the end of the frame. */
  partBytes = 0
  readonly #messageBytesMax: number
  readonly #refusalOf: ((bytes: number) => string | undefined) | undefined
  /** The rest of the frame, including the current part. */
  #frameBytes = 0
  #partStart = 0
  #partEnd = 0
  #hasFilters = false

  /** `refusalOf` may name another reason why an entry of that size, which exceeds its part, is not read. */
  constructor(messageBytesMax: number, refusalOf?: (bytes: number) => string | undefined) {
    this.#refusalOf = refusalOf
    this.#messageBytesMax = messageBytesMax
  }

  /** The part of the frame that has not been taken. */
  get restBytes(): number {
    return this.#frameBytes
  }

  /** `itemBytes` is the size of the frame after its head. */
  open(publisherId: number, version: number, itemBytes: number): void {
    this.publisherId = publisherId
    this.#hasFilters = version === 2
    this.filterStart = -1
    this.filterEnd = -1
    this.#frameBytes = itemBytes
    this.partBytes = Math.min(itemBytes, PART_BYTES)
  }

  /** `source` has at least `partBytes` from `start` on. */
  beginPart(source: Buffer, start: number): void {
    this.source = source
    this.#partStart = start
    this.#partEnd = start + this.partBytes
    this.end = start
    this.count = 0
  }

  /** Moves to the next item that lies wholly in the part. Throws a `ProtocolError` if it does not fit the frame. */
  next(): boolean {
    const { source, end: idAt } = this
    const partEnd = this.#partEnd
    if (idAt === partEnd) return false
    const start = this.#hasFilters ? this.#readFilter(idAt) : idAt + PUBLISHING_ID_BYTES
    const isCut =
      start + SIMPLE_ENTRY_HEADER_BYTES > partEnd ||
      (isSubBatch(source, start) && start + SUB_BATCH_HEADER_BYTES > partEnd)
    const end = isCut ? partEnd + 1 : start + entryBytes(source, start)
    if (end > partEnd) return this.#cut(start, end)
    this.idAt = idAt
    this.start = start
    this.end = end
    this.count += 1
    return true
  }

  /** Leaves the current item for the next part. */
  putBack(): void {
    this.end = this.idAt
  }

  /** Ends the part after the items that `next` has returned, and starts again with the first of them. */
  rewind(): void {
    this.#partEnd = this.end
    this.end = this.#partStart
    this.count = 0
  }

  /** Returns the position after the items that `next` has returned, and lets go of the socket's buffer. */
  endPart(): number {
    const bytes = this.end - this.#partStart
    this.#frameBytes -= bytes
    if (bytes > 0) this.partBytes = Math.min(this.#frameBytes, PART_BYTES)
    this.source = NO_BYTES
    return this.end
  }

  /** The next item continues after the part. If it is the first one, the next part gets its size. */
  #cut(start: number, end: number): false {
    if (end > this.#partStart + this.#frameBytes) throw malformed('Publish ends within an entry')
    if (this.count > 0) return false
    const isBatch = isSubBatch(this.source, start)
    const bytes = end - start - (isBatch ? SUB_BATCH_HEADER_BYTES : SIMPLE_ENTRY_HEADER_BYTES)
    const max = isBatch ? SUB_BATCH_PLAIN_BYTES_MAX : this.#messageBytesMax
    if (bytes > max) {
      const what = isBatch ? 'sub-batch' : 'message'
      throw new ProtocolError(Code.frameTooLarge, `${what} of ${bytes} bytes exceeds the maximum of ${max}`)
    }
    const refusal = this.#refusalOf?.(bytes)
    if (refusal !== undefined) throw new ProtocolError(Code.frameTooLarge, refusal)
    this.partBytes = end - this.#partStart
    return false
  }

  /** Returns the position after the filter value. */
  #readFilter(idAt: number): number {
    const valueAt = idAt + PUBLISHING_ID_BYTES + 2
    const length = valueAt > this.#partEnd ? NULL_STRING : readU16(this.source, valueAt - 2)
    const isNull = length === NULL_STRING
    if (!isNull && length > 0x7fff) throw malformed('a length is negative')
    this.filterStart = isNull ? -1 : valueAt
    this.filterEnd = isNull ? -1 : valueAt + length
    return isNull ? valueAt : valueAt + length
  }
}
