import { chunkBytes, chunkEndOffset, chunkRecords } from '@warren/codec'
import { isDamage, scan } from '../files/segment-scan.ts'
import type { LogCore } from './log-core.ts'

/** Whether compaction has removed every message from `offset` to `endOffset`, the end of the log. False if unknown. */
export async function isTailRemoved({ directory }: LogCore, offset: number, endOffset: number): Promise<boolean> {
  // Compaction never changes the last segment.
  const segments = directory.segments.slice(0, -1).filter(({ end }) => end.offset > offset)
  if (segments.at(-1)?.end.offset !== endOffset) return false

  for (const segment of segments) {
    const from = (await directory.readIndex(segment)).lastBefore((point) => point.offset > offset) ?? segment.start
    for await (const run of scan(directory, segment, from, directory.shared.buffers.fullBytes / 4)) {
      if (isDamage(run)) return false
      for (let at = 0; at < run.bytes.length; at += chunkBytes(run.bytes, at)) {
        if (chunkRecords(run.bytes, at) > 0 && chunkEndOffset(run.bytes, at) > offset) return false
      }
    }
    if (segments.some(({ isGone }) => isGone)) return false
  }
  return true
}
