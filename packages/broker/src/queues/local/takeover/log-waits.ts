/**
 * The publishes that wait for a sync of this node's message log. If the node is demoted, the replicated queues move to
 * other nodes (DEMOTION-1), and their publishers on this node must not wait for the disk any longer.
 *
 * LOGWAIT-1 A publish is confirmed without the local sync only if it was logged for one queue, and the rest of that
 * queue's sync set has taken over and is large enough to confirm. It still waits for those replicas, or for their leader.
 * LOGWAIT-2 If the disk hangs, any other publish to a queue that has moved, and one to several replicated queues, is
 * nacked. They keep waiting if the node is only slow. So does a publish that was also logged for a queue without mirrors.
 */
import { NumberRing } from '@warren/kernel'
import { mayConfirm, type QueueRecord } from '@warren/model'
import type { ConfirmParts } from '../../../confirm-parts.ts'
import { PendingParts } from '../../../pending-parts.ts'

/** The queues for which a publish was logged: the uid of one replicated queue, or one of these constants. */
export type LoggedFor = number
export const NO_QUEUE: LoggedFor = -1
export const UNREPLICATED: LoggedFor = -2
const SEVERAL_REPLICATED: LoggedFor = -3

/** Hot. Adds a durable queue. */
export function alsoLoggedFor(
  others: LoggedFor,
  queue: { readonly uid: number; readonly mirrors: unknown },
): LoggedFor {
  if (others === UNREPLICATED || queue.mirrors === undefined) return UNREPLICATED
  return others === NO_QUEUE ? queue.uid : SEVERAL_REPLICATED
}

export class LogWaits {
  #pending = new PendingParts()
  /** One for each pending part. */
  #loggedFor = new NumberRing()
  /** What happens to the publishes of each queue that has moved since the last `releaseMoved`. */
  readonly #moved = new Map<LoggedFor, 'confirm' | 'nack' | 'wait'>()

  get hasMoved(): boolean {
    return this.#moved.size > 0
  }

  add(sequence: number, tracker: ConfirmParts, seqNo: number, loggedFor = UNREPLICATED): void {
    this.#pending.add(sequence, tracker, seqNo)
    this.#loggedFor.push(loggedFor)
    // A queue that has returned within the turn needs this disk again.
    if (this.#moved.size > 0 && loggedFor >= 0) this.#moved.delete(loggedFor)
  }

  /** The log has synced everything up to `upTo`. */
  settle(upTo: number): void {
    this.#pending.settle(upTo)
    while (this.#loggedFor.size > this.#pending.size) this.#loggedFor.shift()
  }

  /** `before` is the last record in which this node led the queue. */
  moved(before: QueueRecord, after: QueueRecord, isHung: boolean): void {
    const isInherited = after.epoch === before.epoch + 1 && after.syncSet.every((node) => before.syncSet.includes(node))
    const ifUnsafe = isHung ? 'nack' : 'wait' // LOGWAIT-2
    this.#moved.set(after.uid, isInherited && mayConfirm(after) ? 'confirm' : ifUnsafe) // LOGWAIT-1
    this.#moved.set(SEVERAL_REPLICATED, ifUnsafe)
  }

  /** O(waiting publishes), so one call covers the queues of a turn. */
  releaseMoved(): void {
    const [pending, allLoggedFor] = [this.#pending, this.#loggedFor]
    const [done, failed] = [new PendingParts(), new PendingParts()]
    this.#pending = new PendingParts()
    this.#loggedFor = new NumberRing()
    pending.takeAll((sequence, tracker, seqNo) => {
      const loggedFor = allLoggedFor.shift()
      const action = this.#moved.get(loggedFor) ?? 'wait'
      if (action === 'wait') this.add(sequence, tracker, seqNo, loggedFor)
      else (action === 'confirm' ? done : failed).add(sequence, tracker, seqNo)
    })
    this.#moved.clear()

    // A tracker may publish again, so the answers follow the sorting.
    done.settle(Number.POSITIVE_INFINITY)
    failed.failAll()
  }
}
