/**
 * The publishes that wait for a sync of this node's message log. If the node is demoted, the replicated queues move to
 * other nodes (DEMOTION-1), and their publishers on this node must not wait for the disk any longer.
 *
 * LOGWAIT-1 A publish is confirmed without the local sync only if it was logged for one queue, and the rest of that
 * queue's sync set has taken over and is large enough to confirm. It still waits for those replicas, or for their leader.
 * LOGWAIT-2 If the disk hangs for longer than a pause (DISKPAUSE-1), any other publish to a queue that has moved, and one to
 * several replicated queues, is nacked. Until then, and while the node is only slow, such publishes keep waiting. A publish
 * that was also logged for a queue without mirrors always waits.
 * LOGWAIT-3 A move is remembered until its publishes are synced, because the demotion or the hang may follow it.
 */
import { NumberRing } from '@warren/kernel'
import { mayConfirm, type QueueRecord } from '@warren/model'
import type { ConfirmParts, PartFailure } from '../../../confirm-parts.ts'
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
  /** LOGWAIT-3. Whether each queue that has moved is safe without this node. */
  readonly #moved = new Map<LoggedFor, boolean>()
  /** The log's last sequence at the latest move. */
  #movedAt = 0

  add(sequence: number, tracker: ConfirmParts, seqNo: number, loggedFor = UNREPLICATED): void {
    this.#append(sequence, tracker, seqNo, loggedFor)
    // A queue that has returned needs this disk again.
    if (this.#moved.size > 0 && loggedFor >= 0) this.#moved.delete(loggedFor)
  }

  #append(sequence: number, tracker: ConfirmParts, seqNo: number, loggedFor: LoggedFor): void {
    this.#pending.add(sequence, tracker, seqNo)
    this.#loggedFor.push(loggedFor)
  }

  /** The log has synced everything up to `upTo`. */
  settle(upTo: number): void {
    this.#pending.settle(upTo)
    while (this.#loggedFor.size > this.#pending.size) this.#loggedFor.shift()
    if (this.#moved.size > 0 && upTo >= this.#movedAt) this.#moved.clear()
  }

  failAll(failure: PartFailure): void {
    if (this.#pending.size === 0) return
    const pending = this.#pending
    this.#pending = new PendingParts()
    this.#loggedFor = new NumberRing()
    this.#moved.clear()
    pending.failAll(failure)
  }

  /** `before` is the last record in which this node led the queue. `sequence` is the last appended log sequence. */
  moved(before: QueueRecord, after: QueueRecord, sequence: number): void {
    if (this.#pending.size === 0) return
    const isInherited = after.epoch === before.epoch + 1 && after.syncSet.every((node) => before.syncSet.includes(node))
    // Only a complete and sufficient sync set replaces the local sync.
    this.#moved.set(after.uid, isInherited && mayConfirm(after))
    this.#moved.set(SEVERAL_REPLICATED, false)
    this.#movedAt = sequence
  }

  /** O(waiting publishes), so one call covers the queues of a turn. */
  releaseMoved(isHung: boolean): void {
    if (this.#moved.size === 0) return
    const [pending, allLoggedFor] = [this.#pending, this.#loggedFor]
    const [done, failed] = [new PendingParts(), new PendingParts()]
    this.#pending = new PendingParts()
    this.#loggedFor = new NumberRing()
    pending.takeAll((sequence, tracker, seqNo) => {
      const loggedFor = allLoggedFor.shift()
      const isSafe = this.#moved.get(loggedFor)
      if (isSafe === true) done.add(sequence, tracker, seqNo)
      else if (isSafe === false && isHung) failed.add(sequence, tracker, seqNo)
      else this.#append(sequence, tracker, seqNo, loggedFor)
    })
    if (isHung) this.#moved.clear()

    // A tracker may publish again, so the answers follow the sorting.
    done.settle(Number.POSITIVE_INFINITY)
    failed.failAll({ cause: 'diskHung' })
  }
}
