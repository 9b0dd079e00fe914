/**
 * What a start has to know of a segment that is full: its entries in their order, those of messages without their contents, and without those
 * that were gone when the summary was made. It lies in a file beside the segment's:
 *
 *   0  u32 magic 'WSUM' | u16 version 1 | u16 0 | u32 crc32 of all that follows, continued from the seed of the segment's blocks
 *  12  u32 end | u32 blocks | u32 offset of the last block | u64 its sequence | u64 sequence of the first one
 *  40  records: u32 offset of the entry in the segment | the entry, of a message up to the end of its head
 *
 * What messages that are gone told of their queues' indexes follows as settles without ranges, with the offset 0xffffffff.
 */
import { contentStartOf, MinHeap } from '@warren/kernel'
import type { BlockOwner } from '../../block.ts'
import {
  ENTRY_COUNT,
  ENTRY_KIND,
  getNumber,
  KIND_MESSAGE,
  KIND_SETTLE,
  MESSAGE_TARGETS,
  QUEUE_ENTRY_BYTES,
  setNumber,
  TARGET_BYTES,
  viewOf,
  writePrefix,
  writeQueue,
} from '../entries/entry.ts'
import { forEachLive } from './evicted-page.ts'
import type { Page } from './page.ts'

const MAGIC = 0x5753554d
const VERSION = 1
const CHECKED = 12
const HEADER_BYTES = 40
const OFFSET_BYTES = 4
const BEHIND_ALL = 0xffffffff
/** Of the segment: a larger one would not be read much faster than the segment itself. */
const SHARE_MAX = 0.4

export interface SummarizedBlocks {
  /** Where the next block would go. */
  readonly end: number
  readonly blocks: number
  readonly lastBlockAt: number
  readonly lastSequence: number
  readonly firstSequence: number
}

/** One that is whole, and of its segment. */
export interface ReadSummary {
  readonly bytes: Buffer
  readonly blocks: SummarizedBlocks
}

/** One that is being gathered. */
export class SegmentSummary {
  #buffer = Buffer.allocUnsafeSlow(4096)
  #view = viewOf(this.#buffer)
  #used = 0
  /** Where each stretch of records begins whose offsets ascend. */
  readonly #runs: number[] = []
  #lastOffset = Number.POSITIVE_INFINITY
  /** Nothing more is taken. */
  isClosed = false

  /** The entry from `at` to `end`, which is no message, lies at `offset` of the segment. */
  addEntry(view: DataView, at: number, end: number, offset: number): void {
    if (!this.isClosed) this.#add(view, at, end, offset)
  }

  /** Its live messages. All of the chunk is on disk. Whether they were taken. O(live messages), some 0.1 µs each. */
  addPage(page: Page): boolean {
    if (this.isClosed || page.passing !== undefined) return false
    const { buffer, view, place } = page
    forEachLive(page, (at, head) => this.#add(view, at, contentStartOf(buffer, head), place.offsetOf(at)))
    return true
  }

  /** The queue's indexes have come so far, says the segment. */
  addLastIndex(uid: number, epoch: number, index: number): void {
    const entry = Buffer.alloc(QUEUE_ENTRY_BYTES)
    const view = viewOf(entry)
    writePrefix(view, 0, QUEUE_ENTRY_BYTES, KIND_SETTLE, 0, 0)
    writeQueue(view, 0, uid, epoch, index)
    this.#add(view, 0, entry.length, BEHIND_ALL)
  }

  /** Closes it. Undefined when it is not worth its room. */
  encode({ end, blocks, lastBlockAt, lastSequence, firstSequence }: SummarizedBlocks, owner: BlockOwner) {
    this.isClosed = true
    if (this.#used > end * SHARE_MAX) return undefined
    const header = Buffer.alloc(HEADER_BYTES)
    const view = viewOf(header)
    view.setUint32(0, MAGIC)
    view.setUint16(4, VERSION)
    for (const [i, value] of [end, blocks, lastBlockAt].entries()) view.setUint32(CHECKED + i * 4, value)
    setNumber(view, CHECKED + 12, lastSequence)
    setNumber(view, CHECKED + 20, firstSequence)
    const parts = [header, this.#inOrder()]
    let crc = owner.crc32(header.subarray(CHECKED), owner.seed)
    for (const part of parts.slice(1)) crc = owner.crc32(part, crc)
    view.setUint32(8, crc)
    return parts
  }

  /** Chunks were looked at in any order, and some entries twice, which does no harm. The runs are merged, a stretch at a time. */
  #inOrder(): Buffer {
    const [buffer, view, runs] = [this.#buffer, this.#view, this.#runs]
    if (runs.length <= 1) return buffer.subarray(0, this.#used)
    const sorted = Buffer.allocUnsafeSlow(this.#used)
    const heads = [...runs]
    const placeOf = (record: number, run: number): number => view.getUint32(record) * runs.length + run
    const order = new MinHeap()
    for (const [run, record] of runs.entries()) order.push(placeOf(record, run))
    for (let filled = 0; order.size > 0; ) {
      const run = order.pop() % runs.length
      const from = heads[run] as number // There is one for each run.
      const [end, next] = [runs[run + 1] ?? this.#used, order.peek() ?? Number.POSITIVE_INFINITY]
      let to = from
      while (to < end && placeOf(to, run) < next) to = endOfRecord(buffer, view, to)
      filled += buffer.copy(sorted, filled, from, to)
      heads[run] = to
      if (to < end) order.push(placeOf(to, run))
    }
    return sorted
  }

  #add(source: DataView, from: number, end: number, offset: number): void {
    const bytes = OFFSET_BYTES + end - from
    if (this.#used + bytes > this.#buffer.length) this.#grow(this.#used + bytes)
    if (offset < this.#lastOffset) this.#runs.push(this.#used)
    this.#lastOffset = offset
    const view = this.#view
    view.setUint32(this.#used, offset)
    // Most have some fifty octets: a call of `copy` costs more than these loops.
    let at = from
    let to = this.#used + OFFSET_BYTES
    for (; at + 4 <= end; at += 4, to += 4) view.setInt32(to, source.getInt32(at, true), true)
    for (; at < end; at += 1, to += 1) view.setUint8(to, source.getUint8(at))
    this.#used += bytes
  }

  #grow(bytes: number): void {
    const grown = Buffer.allocUnsafeSlow(Math.max(bytes, this.#buffer.length * 2))
    this.#buffer.copy(grown, 0, 0, this.#used)
    this.#buffer = grown
    this.#view = viewOf(grown)
  }
}

/** Undefined when `bytes` are none of the segment whose blocks `owner` tells. */
export function readSummary(bytes: Buffer, owner: BlockOwner): SummarizedBlocks | undefined {
  if (bytes.length < HEADER_BYTES || bytes.readUInt32BE(0) !== MAGIC || bytes.readUInt16BE(4) !== VERSION)
    return undefined
  if (owner.crc32(bytes.subarray(CHECKED), owner.seed) !== bytes.readUInt32BE(8)) return undefined
  const view = viewOf(bytes)
  return {
    end: view.getUint32(CHECKED),
    blocks: view.getUint32(CHECKED + 4),
    lastBlockAt: view.getUint32(CHECKED + 8),
    lastSequence: getNumber(view, CHECKED + 12),
    firstSequence: getNumber(view, CHECKED + 20),
  }
}

/** Of a summary that was read: `offset` of the entry in its segment, `at` where it lies in `bytes`. Returns where it has stopped. */
export function forEachRecord(
  bytes: Buffer,
  take: (offset: number, at: number) => void,
  from = HEADER_BYTES,
  to = bytes.length,
): number {
  const view = viewOf(bytes)
  let record = from
  while (record < to) {
    take(view.getUint32(record), record + OFFSET_BYTES)
    record = endOfRecord(bytes, view, record)
  }
  return record
}

function endOfRecord(bytes: Buffer, view: DataView, record: number): number {
  const at = record + OFFSET_BYTES
  const isMessage = view.getUint8(at + ENTRY_KIND) === KIND_MESSAGE
  return isMessage ? contentStartOf(bytes, headAt(view, at)) : at + view.getUint32(at)
}

/** Where the head of the message begins whose entry lies at `at`. */
export function headAt(view: DataView, at: number): number {
  return at + MESSAGE_TARGETS + view.getUint16(at + ENTRY_COUNT) * TARGET_BYTES
}
