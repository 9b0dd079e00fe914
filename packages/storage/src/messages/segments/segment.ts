/** One stretch of the log on disk. Its file comes into being when the first block is due, or a little earlier. */
import type { BlockOwner, Crc32 } from '../../block.ts'
import { FILE_HEADER_BYTES, type FileHeader, ownerOf } from '../../file-header.ts'
import { ENTRY_LAYOUT, type EntryLayout, LAYOUT_1 } from '../entries/entry.ts'
import { isEntryBlockIntact } from '../entries/entry-block.ts'
import type { EvictedPage } from './evicted-page.ts'
import type { Page } from './page.ts'
import type { SegmentFile } from './segment-files.ts'
import type { SegmentSummary } from './segment-summary.ts'

export class Segment {
  readonly id: number
  /** File bytes that blocks may use, header included. Grows only while there is no block. */
  capacity: number
  readonly owner: BlockOwner
  /** Where the next block goes. */
  end: number
  /** Messages with references whose entries lie here, and the bytes of these entries. */
  liveMessages = 0
  liveBytes = 0
  /** Those whose entries lie here. */
  readonly pages = new Set<Page>()
  /** The same of those that are not in memory. */
  readonly evictedPages = new Set<EvictedPage>()
  /** Blocks opened and not yet durable. */
  pendingBlocks = 0
  /** Blocks that are durable. */
  durableBlocks = 0
  file: SegmentFile | undefined = undefined
  /** What a start will read in place of the segment, as far as it is known; undefined of one found at a start. */
  summary: SegmentSummary | undefined = undefined
  /** Its summary is being written, or has been; false when there was no room for it. */
  summarizing: Promise<boolean> | undefined = undefined
  /** Of its durable blocks. */
  firstSequence = 0
  lastSequence = 0
  lastBlockAt = 0
  /** Of its entries on disk; in memory they have today's. */
  readonly layout: EntryLayout

  constructor(id: number, capacity: number, owner: BlockOwner, end: number, layout = ENTRY_LAYOUT) {
    this.layout = layout
    this.id = id
    this.capacity = capacity
    this.owner = owner
    this.end = end
  }
}

/** The segment of a file with this header, as if there were no block yet. */
export function segmentOf(header: FileHeader, capacity: number, crc32: Crc32): Segment {
  const owner = ownerOf('segment', header, crc32)
  if (header.version === 1) return new Segment(header.id, capacity, owner, FILE_HEADER_BYTES, LAYOUT_1)
  const isIntact = (bytes: Buffer, offset: number, blockBytes: number): boolean =>
    isEntryBlockIntact(bytes, offset, blockBytes, owner)
  return new Segment(header.id, capacity, { ...owner, isIntact }, FILE_HEADER_BYTES)
}
