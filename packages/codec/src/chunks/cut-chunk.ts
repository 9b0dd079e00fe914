import {
  type ChunkCrc32,
  chunkEndIndex,
  chunkEndOffset,
  chunkEpoch,
  chunkFirstIndex,
  chunkFirstOffset,
  chunkTimeMs,
} from './chunk.ts'
import { ChunkBuilder } from './chunk-builder.ts'
import { EntryCursor } from './entry-cursor.ts'
import type { TrackingEntry } from './tracking-entry.ts'

interface ChunkCut {
  /** Called once for each entry, in order. */
  keeps(entry: EntryCursor): boolean
  /** The tracking entries to put at the chunk's last index. */
  readonly tracking?: readonly TrackingEntry[]
  /** Whether a piece must remain at the chunk's first index, or at its last, even if it has no messages. */
  readonly keepsStart?: boolean
  readonly keepsEnd?: boolean
}

/**
 * Returns one chunk for each run of consecutive entries that are kept. Offsets and indexes stay as they are: clients
 * compute an offset from the position in the chunk, so a chunk cannot have a gap.
 */
export function cutChunk(buffer: Buffer, at: number, cut: ChunkCut, crc32: ChunkCrc32): Buffer[] {
  const firstIndex = chunkFirstIndex(buffer, at)
  const lastIndex = chunkEndIndex(buffer, at) - 1
  const chunkOffset = chunkFirstOffset(buffer, at)
  const origin = { epoch: chunkEpoch(buffer, at), timeMs: chunkTimeMs(buffer, at) }
  const builder = new ChunkBuilder()
  const pieces: Buffer[] = []
  const seal = (firstOffset: number, index = firstIndex + firstOffset - chunkOffset): void => {
    pieces.push(builder.seal({ ...origin, firstIndex: index, firstOffset }, crc32))
  }
  const entry = new EntryCursor().open(buffer, at)
  while (entry.next()) {
    if (cut.keeps(entry)) builder.copyEntry(entry)
    else if (builder.entries > 0) seal(entry.offset - builder.records)
    else if (cut.keepsStart === true && entry.offset === chunkOffset && firstIndex < lastIndex) seal(chunkOffset)
  }
  for (const tracked of cut.tracking ?? []) builder.track(tracked)
  const endOffset = chunkEndOffset(buffer, at)
  const isRequired = cut.keepsEnd === true || (cut.keepsStart === true && pieces.length === 0)
  if (builder.entries > 0) seal(endOffset - builder.records)
  else if (!builder.isEmpty || isRequired) seal(endOffset, lastIndex)
  return pieces
}
