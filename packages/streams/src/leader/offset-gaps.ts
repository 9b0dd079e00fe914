/**
 * Keeps a replica that takes over without the stream's last messages from using their offsets again (decision 0077). A
 * consumer that has read those messages resumes after them, and would skip the new ones.
 *
 * OFFSETGAP-1 Before such a replica leads, it stores a floor above every offset that the former leader can have used. The
 * next message gets that offset. Until then the log's end stays the offset after its last message.
 * OFFSETGAP-2 The chunk that skips to the floor records the gap, so that counts of messages and lags can leave it out.
 */
import { mergeRanges, type OffsetRange } from '@warren/broker'
import type { TrackingEntry } from '@warren/codec'
import { INTERNAL_STREAM_STATES } from '@warren/model'
import type { StreamLog, StreamTracking } from '@warren/storage'

/** Every gap is at least half of this: 58 days at 100,000 messages a second. Offsets have space for 4,500 steps. */
const OFFSET_STEP = 10 ** 12
/** Each commit point carries the gaps. An older gap counts as messages until retention has passed it. */
const GAPS_MAX = 64
const { offsetFloor: FLOOR, offsetGaps: GAPS } = INTERNAL_STREAM_STATES

type LogEnd = Pick<StreamLog, 'endOffset' | 'tracking'>

/** OFFSETGAP-1. `promotions` is the cluster's count, which also covers a promotion that this log has missed. */
export function offsetFloorEntry(log: LogEnd, promotions: number): TrackingEntry {
  const step = Math.max(promotions, Math.round(nextOffsetOf(log) / OFFSET_STEP) + 1)
  return { kind: 'state', name: FLOOR, value: String(step * OFFSET_STEP) }
}

/** The offset of the next message. */
export function nextOffsetOf({ endOffset, tracking }: LogEnd): number {
  const floor = Number(tracking.states.get(FLOOR) ?? 0)
  return Number.isSafeInteger(2 * floor) ? Math.max(endOffset, floor) : endOffset // A backup file can have any text.
}

/** OFFSETGAP-2. The entry for the chunk that skips to the floor. */
export function gapEntry(log: LogEnd): TrackingEntry {
  const gaps = [...(gapsOf(log.tracking) ?? []), [log.endOffset, nextOffsetOf(log)]].slice(-GAPS_MAX)
  return { kind: 'state', name: GAPS, value: gaps.map((gap) => gap.join('-')).join(' ') }
}

/** Undefined if the stream has no gaps. */
export function gapsOf({ states }: Pick<StreamTracking, 'states'>): readonly OffsetRange[] | undefined {
  const text = states.get(GAPS)
  if (text === undefined) return undefined
  const gaps = Array.from(
    text.matchAll(/(\d{1,16})-(\d{1,16})/g),
    ([, start, end]): OffsetRange => [Number(start), Number(end)],
  )
  return mergeRanges(0, gaps.slice(-GAPS_MAX))
}
