/**
 * The times of a stream's chunks. They only grow, except at a *reversal*: a chunk that was written after a clock had been
 * set back, or by a leader whose clock is behind that of its predecessor. Either of the two times may be the wrong one.
 *
 * CHUNKTIME-1 A reversal has a segment of its own, which compaction never merges. The segments' names therefore show all
 * reversals, and the times between two of them can be searched.
 * CHUNKTIME-2 A chunk whose time is in the future is at least as old as the next reversal that is not. No other chunk
 * counts as older than its own time, so a clock that was behind removes no earlier message.
 */
import { seekPointAfter } from '../files/seek-point.ts'
import type { LogCore } from './log-core.ts'

/** A time that is ahead of the clock by no more than this is not in the future, and the next chunk repeats it. */
export const CLOCK_TOLERANCE_MS = 1_000

export interface Reversal {
  /** The index at which the chunk starts. */
  readonly index: number
  readonly timeMs: number
  readonly previousTimeMs: number
}

/** Oldest first. O(segments), without I/O. */
export function reversalsOf({ directory, writer, tail }: LogCore): readonly Reversal[] {
  const reversals = directory.segments
    .filter((segment) => segment.isReversal)
    .map(({ start, end }) => ({ index: start.index, timeMs: end.timeMs, previousTimeMs: start.timeMs }))
  let { index, timeMs: previousTimeMs } = writer.durable
  for (const chunk of tail.unsynced()) {
    const end = seekPointAfter(chunk, 0, 0)
    if (end.timeMs < previousTimeMs) reversals.push({ index, timeMs: end.timeMs, previousTimeMs })
    index = end.index
    previousTimeMs = end.timeMs
  }
  return reversals
}

export function isInFuture({ directory }: LogCore, timeMs: number): boolean {
  return timeMs > directory.shared.clock.wallMs() + CLOCK_TOLERANCE_MS
}

interface SearchLimits {
  /** The search stops at the first chunk that ends after this index. */
  readonly limitIndex: number
  /** Only the chunks up to this index may be skipped under CHUNKTIME-2. */
  readonly skippableIndex: number
}

/** As `LogCore.find`, for the first readable chunk that was written at or after `wantedMs`. */
export async function findByTime(
  core: LogCore,
  wantedMs: number,
  { limitIndex, skippableIndex }: SearchLimits,
): ReturnType<LogCore['find']> {
  const reversals = reversalsOf(core)
  const { firstOffset, writer } = core
  const endIndex = writer.appended.index // A later chunk may be another reversal.
  const findBetween = (from: number, to: number): ReturnType<LogCore['find']> =>
    core.find(
      ({ index, offset, timeMs }) =>
        index > Math.min(to, limitIndex) || (index > from && offset > firstOffset && timeMs >= wantedMs),
    )

  let from = 0
  for (const [n, { index, previousTimeMs }] of reversals.entries()) {
    const found = previousTimeMs < wantedMs ? undefined : await findBetween(from, index)
    from = index
    if (found?.end === undefined || found.end.index > index) continue

    // A chunk whose time is in the future is at least as old as the next reversal.
    if (!isInFuture(core, found.end.timeMs) || index > skippableIndex) return found
    const next = reversals.slice(n).find(({ timeMs }) => !isInFuture(core, timeMs))
    if (next === undefined || next.timeMs >= wantedMs) return found
  }
  return findBetween(from, endIndex)
}
