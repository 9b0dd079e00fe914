/**
 * Counts the messages that each queue of this node has dropped or dead-lettered, and the dead-lettered ones that it has
 * received. The counts start when the node begins to lead the queue. Most queues never have any, and take no memory.
 */
import { hasTextHeader } from '@warren/codec'
import type { MessageRef, QueueUid } from '@warren/kernel'
import type { DeathReason } from '../dead-letters/death-record.ts'

/** `unroutable`: the message was dead-lettered, but reached no queue and was not retained. */
export type DropReason = DeathReason | 'unroutable' | 'damaged'

/** By the reasons of `x-death`. */
export type DeathCounts = {
  readonly dropped: Record<DropReason, number>
  readonly deadLettered: Record<DeathReason, number>
}

/** A series of dead-lettered messages that a queue has received, without a pause of `ARRIVAL_PAUSE_MS`. */
export interface DeadLetterArrivals {
  /** In milliseconds since 1970. */
  readonly firstAtMs: number
  lastAtMs: number
  count: number
  /** The latest that had not simply expired, as the messages of a delay queue do. 0 if there was none. */
  lastFailureAtMs: number
  /** The queue's count of acknowledgements before the first. */
  readonly acknowledgedBefore: number
}

export const ARRIVAL_PAUSE_MS = 300_000

export class QueueDeaths {
  readonly #counts = new Map<QueueUid, DeathCounts>()
  readonly #arrivals = new Map<QueueUid, DeadLetterArrivals>()

  /** Hot for a queue with a TTL or a length limit. */
  dropped(uid: QueueUid, reason: DropReason): void {
    this.#countsOf(uid).dropped[reason] += 1
  }

  deadLettered(uid: QueueUid, reason: DeathReason): void {
    this.#countsOf(uid).deadLettered[reason] += 1
  }

  /** The queue takes a dead-lettered message. `acknowledged` is its counter. */
  received(uid: QueueUid, { source, contentStart }: MessageRef, acknowledged: number, wallMs: number): void {
    const isFailure =
      hasTextHeader(source, contentStart, 'x-last-death-reason', 'rejected') ||
      hasTextHeader(source, contentStart, 'x-last-death-reason', 'maxlen') ||
      hasTextHeader(source, contentStart, 'x-last-death-reason', 'delivery_limit')
    // A due message of a delayed exchange travels as a dead letter, but has not died.
    if (!isFailure && !hasTextHeader(source, contentStart, 'x-last-death-reason', 'expired')) return

    let arrivals = this.#arrivals.get(uid)
    if (arrivals === undefined || wallMs - arrivals.lastAtMs > ARRIVAL_PAUSE_MS) {
      arrivals = { firstAtMs: wallMs, lastAtMs: wallMs, count: 0, lastFailureAtMs: 0, acknowledgedBefore: acknowledged }
      this.#arrivals.set(uid, arrivals)
    }
    arrivals.count += 1
    arrivals.lastAtMs = wallMs
    if (isFailure) arrivals.lastFailureAtMs = wallMs
  }

  /** A copy, or undefined if the queue has neither dropped nor dead-lettered a message. */
  of(uid: QueueUid): DeathCounts | undefined {
    const counts = this.#counts.get(uid)
    return counts && { dropped: { ...counts.dropped }, deadLettered: { ...counts.deadLettered } }
  }

  /** The latest series, which may have ended. */
  arrivalsOf(uid: QueueUid): Readonly<DeadLetterArrivals> | undefined {
    return this.#arrivals.get(uid)
  }

  forget(uid: QueueUid): void {
    this.#counts.delete(uid)
    this.#arrivals.delete(uid)
  }

  #countsOf(uid: QueueUid): DeathCounts {
    const known = this.#counts.get(uid)
    if (known !== undefined) return known
    const counts = {
      dropped: { rejected: 0, expired: 0, maxlen: 0, delivery_limit: 0, unroutable: 0, damaged: 0 },
      deadLettered: { rejected: 0, expired: 0, maxlen: 0, delivery_limit: 0 },
    }
    this.#counts.set(uid, counts)
    return counts
  }
}
