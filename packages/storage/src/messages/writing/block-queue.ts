/**
 * Collects appended entries into blocks and assigns each block to a segment. Performs no I/O.
 *
 * Entries are not copied: a block is a list of page extents in append order. A new block begins when the previous one
 * has been taken for writing, has reached its size limit, or has filled its segment. No entry spans two blocks,
 * and neither does a group of entries. A batch does so only if it exceeds `BATCH_BYTES`.
 */
import { assert } from '@warren/kernel'
import { BLOCK_HEADER_BYTES } from '../../block.ts'
import { FILE_HEADER_BYTES } from '../../file-header.ts'
import { joinChecksum } from '../entries/checksum.ts'
import { entryChecksum, HUGE_ENTRY_BYTES } from '../entries/entry.ts'
import { NO_ENTRIES } from '../entries/entry-block.ts'
import type { Page } from '../segments/page.ts'
import type { Segment } from '../segments/segment.ts'
import type { SegmentFiles } from '../segments/segment-files.ts'

/** Limits the size of one write. A larger entry gets a block of its own. */
const BLOCK_BYTES_MAX = HUGE_ENTRY_BYTES

/** The most bytes of messages in a group. No entry of a group is then large enough to need a block of its own. */
export const GROUP_BYTES_MAX = HUGE_ENTRY_BYTES / 2

/**
 * A batch begins where its block and its segment have this much capacity left, which covers a peer's usual input in one
 * turn. A larger batch makes the segment grow, whose file then cannot be recycled.
 */
export const BATCH_BYTES = BLOCK_BYTES_MAX / 4
/** The most of a segment that stays unused for that reason. */
const BATCH_SEGMENT_SHARE = 1 / 32

class Extent {
  readonly page: Page
  readonly start: number
  end: number

  constructor(page: Page, start: number, end: number) {
    this.page = page
    this.start = start
    this.end = end
  }
}

export class Block {
  readonly segment: Segment
  readonly offset: number
  /** Includes the block header. */
  bytes = BLOCK_HEADER_BYTES
  readonly extents: Extent[] = []
  /** The append sequence of the last entry. */
  lastSequence = 0
  /** The joined checksums of the entries. */
  checksum = NO_ENTRIES

  constructor(segment: Segment) {
    this.segment = segment
    this.offset = segment.end
  }
}

export class BlockQueue {
  /** `open`: the gathering block has the group's first entry, and takes the others whatever its size. */
  group: 'none' | 'empty' | 'open' = 'none'
  /** `open`: the gathering block has the batch's first entry, and its segment grows for the others. */
  batch: 'none' | 'empty' | 'open' = 'none'
  readonly #files: SegmentFiles
  readonly #full: Block[] = []
  #gathering: Block | undefined = undefined
  #segment: Segment
  #appendedSequence = 0
  /** Called when appending moves on to a new segment. */
  readonly #onSegment: (segment: Segment) => void

  constructor(files: SegmentFiles, segment: Segment, onSegment: (segment: Segment) => void) {
    this.#files = files
    this.#segment = segment
    this.#onSegment = onSegment
  }

  get appendedSequence(): number {
    return this.#appendedSequence
  }

  /** The segment that is being appended to. */
  get segment(): Segment {
    return this.#segment
  }

  /** The file offset of the next entry. Valid after `reserve`. */
  get nextOffset(): number {
    const block = this.#gathering
    return block === undefined ? 0 : block.offset + block.bytes
  }

  get isEmpty(): boolean {
    return this.#full.length === 0 && this.#gathering === undefined
  }

  /** Returns the segment for an entry of this size. `append` must follow immediately. */
  reserve(entryBytes: number): Segment {
    const block = this.#gathering
    if (this.group === 'empty') this.group = 'open'
    else if (this.group === 'open' && block !== undefined) {
      block.segment.capacity = Math.max(block.segment.capacity, block.offset + block.bytes + entryBytes)
      return block.segment
    }
    const { batch } = this
    if (batch === 'empty') this.batch = 'open'
    const spareBytes = batch === 'empty' ? Math.min(BATCH_BYTES, this.#segment.capacity * BATCH_SEGMENT_SHARE) : 0
    if (block === undefined || block.bytes + entryBytes + spareBytes > BLOCK_BYTES_MAX)
      return this.#open(entryBytes, spareBytes)

    const { segment } = block
    const end = block.offset + block.bytes + entryBytes
    if (end + spareBytes <= segment.capacity) return segment
    if (batch !== 'open') return this.#open(entryBytes, spareBytes)
    segment.capacity = end // A batch ends at the next flush, and its block has a limit.
    return segment
  }

  /** Appends the sealed entry from `start` to `end` of `page` and returns its append sequence. */
  append(page: Page, start: number, end: number): number {
    const block = this.#gathering
    assert(block !== undefined && page.segment === block.segment, 'append without reserve')
    const extents = block.extents
    const last = extents.length > 0 ? extents[extents.length - 1] : undefined
    if (last !== undefined && last.page === page && last.end === start) {
      last.end = end
    } else {
      extents.push(new Extent(page, start, end))
      page.unsyncedExtents += 1
    }
    block.bytes += end - start
    block.checksum = joinChecksum(block.checksum, entryChecksum(page.view, start))
    this.#appendedSequence += 1
    block.lastSequence = this.#appendedSequence
    return this.#appendedSequence
  }

  /** Removes the oldest block and closes it for appends. Returns undefined if there is none. */
  take(): Block | undefined {
    if (this.#full.length === 0) this.#close()
    return this.#full.shift()
  }

  /** A segment that has blocks must also have `spareBytes` left after the entry. */
  #open(entryBytes: number, spareBytes: number): Segment {
    this.#close()
    const blockBytes = BLOCK_HEADER_BYTES + entryBytes
    const end = this.#segment.end + blockBytes
    if (this.#segment.end === FILE_HEADER_BYTES) {
      // An empty segment grows instead, because recovery requires blocks in every segment but the newest.
      this.#segment.capacity = Math.max(this.#segment.capacity, end)
    } else if (end + spareBytes > this.#segment.capacity) {
      this.#segment = this.#files.newSegment(this.#segment.id + 1, blockBytes)
      this.#onSegment(this.#segment)
    }
    this.#segment.pendingBlocks += 1
    this.#gathering = new Block(this.#segment)
    return this.#segment
  }

  #close(): void {
    const block = this.#gathering
    if (block === undefined) return
    block.segment.end = block.offset + block.bytes
    this.#full.push(block)
    this.#gathering = undefined
  }
}
