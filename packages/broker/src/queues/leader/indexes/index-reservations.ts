/**
 * Keeps the queues that this node leads supplied with indexes (decision 0080). A leader reserves its next range in the
 * metadata (`index-ranges.ts` of the model), and continues into it. Its epoch stays the same, so neither clients nor
 * replicas notice. A queue is reviewed when it opens and once per second, so a message costs nothing.
 *
 * RESERVE-1 A leader proposes a reservation when fewer than half a range of its indexes remain, and repeats the proposal
 * until the record has it. The queue stays open meanwhile.
 * RESERVE-2 A queue whose reservation is not committed in time refuses publishes before its last range ends. It still
 * delivers, and accepts publishes again when the record has the reservation.
 * RESERVE-3 A queue can be near or beyond the end of its ranges when it opens. It
 * reserves every range up to its last index, and refuses no publish for a limited number of indexes.
 * RESERVE-5 A new leader starts far above the last index that it knows, even beyond its own range. Its predecessor may
 * have assigned later indexes to messages that are still in another node's log.
 * RESERVE-6 A queue that is not in the metadata never has another leader or a log, so all safe integers are its indexes.
 */
import type { MetadataAccess } from '@warren/cluster'
import { EPOCH_INDEXES, type Log, type LogIndex, type QueueUid } from '@warren/kernel'
import { baseIndexOf, hasUsedAllRanges, lastRangeOf, type QueueRecord, RANGES_USABLE, rangeOf } from '@warren/model'

/** RESERVE-1. At 347,000 messages per second, this outlasts 90 minutes without a metadata quorum. */
const HEADROOM = EPOCH_INDEXES / 2
/** RESERVE-2. For the messages between two reviews, prepared commits, restores and delivery watermarks. */
export const INDEX_MARGIN = 2 ** 28
/** RESERVE-3. Far more messages than a queue takes while one proposal is committed, and far fewer than `INDEX_MARGIN`. */
const GRACE = 2 ** 24
/** RESERVE-5. More messages than a leader accepts while a member of its sync set receives none. */
const GAP = 2 ** 25
/** The largest gap is `HEADROOM`, so a leader whose predecessor has kept RESERVE-1 starts at the base of its epoch. */
const GAPS_MAX = HEADROOM / GAP

const OUT_OF_INDEXES_TEXT =
  'queue cannot reserve message indexes: publishes are rejected until the metadata quorum is restored'
const LAST_RANGE_TEXT =
  'queue has used all its message indexes: publishes are rejected; consume its messages, then delete and declare it again'

/**
 * RESERVE-5. The index above which a new leader assigns its own. The gap grows with the epoch, because two successive
 * leaders know the same last index if no message of the first has reached the second.
 */
export function indexAfterTakeover(record: QueueRecord, lastIndex: number): LogIndex {
  const gap =
    hasUsedAllRanges(record) || rangeOf(lastIndex) >= RANGES_USABLE ? 0 : GAP * (1 + (record.epoch % GAPS_MAX))
  return Math.max(baseIndexOf(record), lastIndex + gap) as LogIndex
}

export interface ReservingQueue {
  readonly uid: QueueUid
  readonly record: QueueRecord
  readonly lastIndex: LogIndex
  readonly admission: { isOutOfIndexes: boolean }
  pins: number
}

/** A queue that waits for a reservation. */
interface Shortage {
  /** The queue's last index at the first review that found it short. */
  readonly sinceIndex: number
  isProposing: boolean
}

export class IndexReservations {
  readonly #metadata: Pick<MetadataAccess, 'current' | 'propose'>
  readonly #log: Log
  readonly #shortages = new WeakMap<ReservingQueue, Shortage>()

  constructor(metadata: Pick<MetadataAccess, 'current' | 'propose'>, log: Log) {
    this.#metadata = metadata
    this.#log = log
  }

  /** Call for an open queue when it opens, when its record changes, and periodically. */
  review(queue: ReservingQueue): void {
    const { record, lastIndex } = queue
    const end = (lastRangeOf(record) + 1) * EPOCH_INDEXES
    if (hasUsedAllRanges(record)) {
      this.#endShortage(queue)
      this.#refuse(queue, LAST_RANGE_TEXT)
      return
    }
    if (lastIndex + HEADROOM < end) {
      this.#endShortage(queue)
      queue.admission.isOutOfIndexes = false
      return
    }
    const { current: metadata } = this.#metadata
    // Such a queue has no log and no other leader, so it needs no reservation.
    if (metadata.queueByUid(record.uid) === undefined) return

    const shortage = this.#shortages.get(queue) ?? this.#beginShortage(queue)
    // A queue that opens near the end of its ranges still accepts some publishes.
    const refusedFrom = Math.max(end - INDEX_MARGIN, shortage.sinceIndex + GRACE)
    if (lastIndex >= refusedFrom) this.#refuse(queue, OUT_OF_INDEXES_TEXT)
    else queue.admission.isOutOfIndexes = false
    if (!shortage.isProposing) this.#propose(queue, shortage)
  }

  #beginShortage(queue: ReservingQueue): Shortage {
    const shortage = { sinceIndex: queue.lastIndex, isProposing: false }
    this.#shortages.set(queue, shortage)
    queue.pins += 1 // RESERVE-1: a dormant queue is not reviewed.
    return shortage
  }

  #endShortage(queue: ReservingQueue): void {
    const wasShort = this.#shortages.delete(queue)
    if (!wasShort) return
    queue.pins -= 1
    this.#log.info('queue reserved more message indexes', { vhost: queue.record.vhost, queue: queue.record.name })
  }

  /** The next review repeats a proposal that has failed. */
  #propose({ record: { uid, epoch }, lastIndex }: ReservingQueue, shortage: Shortage): void {
    shortage.isProposing = true
    this.#metadata.propose({ kind: 'reserveIndexes', uid, epoch, lastRange: rangeOf(lastIndex + HEADROOM) }, () => {
      shortage.isProposing = false
    })
  }

  #refuse({ admission, record }: ReservingQueue, text: string): void {
    if (!admission.isOutOfIndexes) this.#log.error(text, { vhost: record.vhost, queue: record.name })
    admission.isOutOfIndexes = true
  }
}
