/**
 * Keeps a replica that takes over without the stream's last messages from using their offsets again (decision 0077). A
 * consumer that has read those messages resumes after them, and would skip the new ones.
 *
 * OFFSETGAP-1 Before such a replica leads, it stores a floor above every offset that the former leader can have used. The
 * next message gets that offset. Until then the log's end stays the offset after its last message.
 * OFFSETGAP-2 The chunk that skips to the floor records the gap, so that counts of messages and lags can leave it out.
 * OFFSETGAP-3 A log may have missed earlier floors, so each floor also exceeds those of all promotions and restores that the
 * metadata has counted. A promotion takes one more step, for a restore that the promoted site's metadata has missed.
 * OFFSETGAP-4 Until the old site has returned from a promotion, a new stream may replace one that only that site knew. Its
 * first message therefore skips to the floor too.
 * OFFSETGAP-5 The first message of a stream with an initial offset skips to exactly that offset, and every floor is counted
 * from there, because a replica that takes over may lack that message.
 */
import { mergeRanges, type OffsetRange } from '@warren/broker'
import type { TrackingEntry } from '@warren/codec'
import { historyPointOf, INTERNAL_STREAM_STATES, type Metadata, type QueueRecord, valuesOf } from '@warren/model'
import type { StreamLog, StreamTracking } from '@warren/storage'

/** Every gap is at least half of this: 29 days at 100,000 messages a second. Offsets have space for 9,000 steps. */
const OFFSET_STEP = 5 * 10 ** 11
const STEPS = { restore: 1, promotion: 2 } as const
/** Each commit point carries the gaps. An older gap counts as messages until retention has passed it. */
const GAPS_MAX = 64
const { offsetFloor: FLOOR, offsetGaps: GAPS } = INTERNAL_STREAM_STATES

type LogEnd = Pick<StreamLog, 'endOffset' | 'tracking'>

/** A floor above every offset that the former leader can have used. The next message gets that offset. */
export function offsetFloorEntry(
  log: LogEnd,
  sites: Metadata['sites'],
  cause: keyof typeof STEPS,
  initialOffset = 0,
): TrackingEntry {
  // A replica that takes over may lack the first message, so floors count from the initial offset.
  const firstStep = Math.round(initialOffset / OFFSET_STEP)
  const lastStep = Math.max(firstStep, Math.round(nextOffsetOf(log) / OFFSET_STEP))
  const step = Math.max(firstStep + stepOf(sites), lastStep + STEPS[cause])
  return { kind: 'state', name: FLOOR, value: String(step * OFFSET_STEP) }
}

/** OFFSETGAP-4. The offset of a stream's first message, unless its log has a floor. */
export function firstOffsetOf(metadata: Metadata, { uid }: QueueRecord): number {
  const { lostStreamsBefore } = metadata.sites
  if (lostStreamsBefore === undefined) return 0 // No site was ever promoted.
  const isOldNodeAway = [...metadata.standbyMembers()].some(({ hasMissedPromotion }) => hasMissedPromotion)
  const isInherited = historyPointOf(metadata, uid).index < lostStreamsBefore
  return isOldNodeAway || isInherited ? stepOf(metadata.sites) * OFFSET_STEP : 0
}

/** A log may have missed earlier floors, so each exceeds those of all counted promotions and restores. */
function stepOf({ promotions, streamRestores = 0 }: Metadata['sites']): number {
  return promotions * STEPS.promotion + streamRestores * STEPS.restore
}

/** The offset of the next message. */
export function nextOffsetOf({ endOffset, tracking }: LogEnd): number {
  const floor = Number(tracking.states.get(FLOOR) ?? 0)
  return Number.isSafeInteger(2 * floor) ? Math.max(endOffset, floor) : endOffset // A backup file can have any text.
}

/** OFFSETGAP-2. The entry for the chunk that skips to the floor. */
export function gapEntry(log: LogEnd, floor = nextOffsetOf(log)): TrackingEntry {
  const gaps = [...(gapsOf(log.tracking) ?? []), [log.endOffset, floor]].slice(-GAPS_MAX)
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

/** The offset of the first message, for a stream that has never had one (OFFSETGAP-5). */
export function initialOffsetOf({ settings }: QueueRecord): number {
  return valuesOf(settings).initialOffset ?? 0
}
