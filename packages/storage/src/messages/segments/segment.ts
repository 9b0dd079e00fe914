/** One section of the log on disk. Its file is created before the first block is written, usually in advance. */

import type { DiskFile } from '@warren/kernel'
import type { BlockOwner, Crc32 } from '../../block.ts'
import { FILE_HEADER_BYTES, type FileHeader, ownerOf } from '../../file-header.ts'
import { ENTRY_LAYOUT, type EntryLayout, LAYOUT_1 } from '../entries/entry.ts'
import { isEntryBlockIntact } from '../entries/entry-block.ts'
import type { SegmentSummary } from './segment-summary.ts'

export interface SegmentFile {
  readonly name: string
  bytes: number
  /** Open while blocks are written to it. */
  handle: DiskFile | undefined
}

export class Segment {
  readonly id: number
  /** The usable file size, including the header. Grows only while the segment has no block. */
  capacity: number
  readonly owner: BlockOwner
  /** The offset for the next block. */
  end: number
  /** The live messages in this segment. `liveBytes` is the size of their entries. */
  liveMessages = 0
  liveBytes = 0
  /** Blocks that have been opened and are not yet durable. */
  pendingBlocks = 0
  durableBlocks = 0
  file: SegmentFile | undefined = undefined
  /** The summary being built. Undefined for a recovered segment. */
  summary: SegmentSummary | undefined = undefined
  /** Set once the summary is being written or exists. Resolves to false if the write failed. */
  summarizing: Promise<boolean> | undefined = undefined
  /** These three fields describe the durable blocks. */
  firstSequence = 0
  lastSequence = 0
  lastBlockAt = 0
  /** The entry layout on disk. Entries in memory always have the current layout. */
  readonly layout: EntryLayout
  readonly header: FileHeader

  constructor(header: FileHeader, capacity: number, owner: BlockOwner, end: number, layout = ENTRY_LAYOUT) {
    this.layout = layout
    this.header = header
    this.id = header.id
    this.capacity = capacity
    this.owner = owner
    this.end = end
  }
}

/** Returns an empty segment for a file with this header. */
export function segmentOf(header: FileHeader, capacity: number, crc32: Crc32): Segment {
  const owner = ownerOf('segment', header, crc32)
  if (header.version === 1) return new Segment(header, capacity, owner, FILE_HEADER_BYTES, LAYOUT_1)
  const isIntact = (bytes: Buffer, offset: number, blockBytes: number): boolean =>
    isEntryBlockIntact(bytes, offset, blockBytes, owner)
  return new Segment(header, capacity, { ...owner, isIntact }, FILE_HEADER_BYTES)
}
