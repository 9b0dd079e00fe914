/**
 * A summary contains what recovery needs from a full segment: its entries in order, without message contents and
 * without the messages that were already dead. It is stored in a file next to the segment file:
 *
 *   0  u32 magic 'WSUM' | u16 version 1 | u16 0 | u32 crc32 of the rest, seeded like the segment's blocks
 *  12  u32 end | u32 blocks | u32 offset of the last block | u64 last block sequence | u64 first block sequence
 *  40  records: u32 offset of the entry in the segment | the entry (for a message, up to the end of its head)
 *
 * Dead messages may have carried a queue's last index. Those indexes follow as settles without ranges, with the offset
 * 0xffffffff.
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
import type { PageLocation } from './addresses/page-location.ts'
import { forEachLive, type LiveEntries } from './live-entries.ts'

const MAGIC = 0x5753554d
const VERSION = 1
const CHECKED = 12
const HEADER_BYTES = 40
const OFFSET_BYTES = 4
const LAST_INDEX_OFFSET = 0xffffffff
/** A summary larger than this share of its segment is not written, because it would save little time. */
const SHARE_MAX = 0.4
/** Most records have about 50 bytes, which a loop copies faster than a call. The note of a commit can be far larger. */
const LOOPED_BYTES_MAX = 256

export interface SummarizedBlocks {
  /** The offset after the last block. */
  readonly end: number
  readonly blocks: number
  readonly lastBlockAt: number
  readonly lastSequence: number
  readonly firstSequence: number
}

/** A summary that has been read and verified. */
export interface ReadSummary {
  readonly bytes: Buffer
  readonly blocks: SummarizedBlocks
}

interface WrittenPage extends LiveEntries {
  readonly buffer: Buffer
  readonly location: PageLocation
  /** Defined if the page is in a spill file, to which `location` then refers. */
  readonly spill: object | undefined
}

/** Builds the summary of one segment. */
export class SegmentSummary {
  #buffer = Buffer.allocUnsafeSlow(4096)
  #view = viewOf(this.#buffer)
  #used = 0
  /** The start of each run of records with ascending offsets. */
  readonly #runs: number[] = []
  #lastOffset = Number.POSITIVE_INFINITY
  /** A closed summary ignores further entries. */
  isClosed = false

  /** Adds the settle or note from `at` to `end`. `offset` is its offset in the segment. */
  addEntry(view: DataView, at: number, end: number, offset: number): void {
    if (!this.isClosed) this.#add(view, at, end, offset)
  }

  /** Adds the live messages of a fully written page and returns whether it did. About 0.1 µs per message. */
  addPage(page: WrittenPage): boolean {
    if (this.isClosed || page.spill !== undefined) return false
    const { buffer, view, location } = page
    forEachLive(page, (at, head) => this.#add(view, at, contentStartOf(buffer, head), location.offsetOf(at)))
    return true
  }

  /** Adds a queue's last index, if this segment is the last to record it. */
  addLastIndex(uid: number, epoch: number, index: number): void {
    const entry = Buffer.alloc(QUEUE_ENTRY_BYTES)
    const view = viewOf(entry)
    writePrefix(view, 0, QUEUE_ENTRY_BYTES, KIND_SETTLE, 0, 0)
    writeQueue(view, 0, uid, epoch, index)
    this.#add(view, 0, entry.length, LAST_INDEX_OFFSET)
  }

  /** Closes the summary. Returns undefined if it is too large to be useful. */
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

  /** Merges the runs by offset. Pages were added in any order, and some entries twice, which is harmless. */
  #inOrder(): Buffer {
    const [buffer, view, runs] = [this.#buffer, this.#view, this.#runs]
    if (runs.length <= 1) return buffer.subarray(0, this.#used)
    const sorted = Buffer.allocUnsafeSlow(this.#used)
    const heads = [...runs]
    const sortKeyOf = (record: number, run: number): number => view.getUint32(record) * runs.length + run
    const order = new MinHeap()
    for (const [run, record] of runs.entries()) order.push(sortKeyOf(record, run))
    for (let filled = 0; order.size > 0;) {
      const run = order.pop() % runs.length
      const from = heads[run] as number // There is one head per run.
      const [end, next] = [runs[run + 1] ?? this.#used, order.peek() ?? Number.POSITIVE_INFINITY]
      let to = from
      while (to < end && sortKeyOf(to, run) < next) to = endOfRecord(buffer, view, to)
      filled += buffer.copy(sorted, filled, from, to)
      heads[run] = to
      if (to < end) order.push(sortKeyOf(to, run))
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
    let at = from
    let to = this.#used + OFFSET_BYTES
    this.#used += bytes
    if (bytes > LOOPED_BYTES_MAX) {
      this.#buffer.set(new Uint8Array(source.buffer, source.byteOffset + from, end - from), to)
      return
    }
    for (; at + 4 <= end; at += 4, to += 4) view.setInt32(to, source.getInt32(at, true), true)
    for (; at < end; at += 1, to += 1) view.setUint8(to, source.getUint8(at))
  }

  #grow(bytes: number): void {
    const grown = Buffer.allocUnsafeSlow(Math.max(bytes, this.#buffer.length * 2))
    this.#buffer.copy(grown, 0, 0, this.#used)
    this.#buffer = grown
    this.#view = viewOf(grown)
  }
}

/** Returns undefined unless `bytes` is an intact summary of the segment that `owner` identifies. */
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

/** Passes each entry's `offset` in the segment and `at` in `bytes`. Returns the offset at which it stopped. */
export function forEachRecord(
  bytes: Buffer,
  take: (offset: number, at: number) => void,
  from = HEADER_BYTES,
  to = bytes.length,
  mustStop = (): boolean => false,
): number {
  const view = viewOf(bytes)
  let record = from
  while (record < to && !mustStop()) {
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

/** The offset of the head of the message entry at `at`. */
export function headAt(view: DataView, at: number): number {
  return at + MESSAGE_TARGETS + view.getUint16(at + ENTRY_COUNT) * TARGET_BYTES
}
