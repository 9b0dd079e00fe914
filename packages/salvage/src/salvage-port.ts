/** The services of the node that salvage uses. */

import type { QueueDirectory } from '@warren/broker'
import { type ConfirmParts, clearedHorizon, lostMessages, RepeatedPublish } from '@warren/broker'
import type { LogIndex, MessageRef, QueueUid } from '@warren/kernel'
import { isTransactionQueue, type QueueRecord } from '@warren/model'
import { IndexRuns } from '@warren/queue'
import type { FlowGate } from '@warren/resources'
import type { PlannedLoad } from './copies/republish-preview.ts'
import { type Runs, toRuns } from './copies/runs.ts'

export interface SalvagePort {
  /** Whether a resource alarm blocks publishers. */
  isBlocked(vhost: string): boolean
  /** As `MessageDispatcher.publish`, to one queue. */
  publish(
    queue: QueueRecord,
    message: MessageRef,
    tracker: ConfirmParts | undefined,
    seqNo: number,
  ): FlowGate | undefined
  /** The messages that count against the queue's length limits. Undefined if its leader does not answer. */
  backlogOf(queue: QueueRecord): Promise<PlannedLoad | undefined>
  /**
   * Calls `done`, possibly at once, when the sync set has all of the queue's current messages. False if this node does
   * not lead it.
   */
  whenSafe(uid: QueueUid, done: (isSafe: boolean) => void): void
  /** Undefined if this node does not lead the queue. */
  holds(uid: QueueUid, index: LogIndex): boolean | undefined
  /** As in promotion-plan.ts, or 0 if the queue has none. Undefined if this node does not lead the queue. */
  promotedIndex(uid: QueueUid): number | undefined
  /** The messages that a queue of this node has lost to disk damage, unless an operator has dismissed them. */
  damagedRuns(uid: QueueUid): Runs
  /** RETAINED-5. Undefined if this node does not lead the queue. */
  clearedHorizon(uid: QueueUid): number | undefined
}

export class DirectorySalvagePort implements SalvagePort {
  readonly #directory: QueueDirectory
  readonly #isBlocked: (vhost: string) => boolean

  constructor(directory: QueueDirectory, isBlocked: (vhost: string) => boolean) {
    this.#directory = directory
    this.#isBlocked = isBlocked
  }

  isBlocked(vhost: string): boolean {
    return this.#isBlocked(vhost)
  }

  publish(
    queue: QueueRecord,
    message: MessageRef,
    tracker: ConfirmParts | undefined,
    seqNo: number,
  ): FlowGate | undefined {
    message.unmarkAsCommitted() // The two sides of a partition give the same sequences to different messages.
    // A transactional exchange discards a void decision with this mark. Salvage would retry a refusal indefinitely.
    if (isTransactionQueue(queue.name)) message.markAsDeadLetter()
    return this.#directory.dispatcher.publish([this.#directory.get(queue)], 1, message, tracker, seqNo)
  }

  backlogOf(queue: QueueRecord): Promise<PlannedLoad | undefined> {
    return new Promise((resolve) => {
      this.#directory.get(queue).statistics((result) => {
        if (!result.ok) return resolve(undefined)
        const { messagesReady, messagesDelayed = 0, messageBytesReady } = result.value
        resolve({ messages: messagesReady + messagesDelayed, bytes: messageBytesReady })
      })
    })
  }

  whenSafe(uid: QueueUid, done: (isSafe: boolean) => void): void {
    const queue = this.#directory.localQueue(uid)
    const answer: ConfirmParts = { expect: () => {}, partDone: () => done(true), partFailed: () => done(false) }
    if (queue?.mirrors === undefined) done(queue !== undefined)
    else queue.mirrors.await(queue.lastIndex, new RepeatedPublish(answer), 0)
  }

  holds(uid: QueueUid, index: LogIndex): boolean | undefined {
    return this.#directory.localQueue(uid)?.holds(index)
  }

  promotedIndex(uid: QueueUid): number | undefined {
    return this.#directory.receivedAtSiteChange(uid)
  }

  clearedHorizon(uid: QueueUid): number | undefined {
    const queue = this.#directory.localQueue(uid)
    return queue && clearedHorizon(queue.notes)
  }

  damagedRuns(uid: QueueUid): Runs {
    const queue = this.#directory.localHandle(uid)?.queue // A queue with such messages is never dormant.
    const lost = queue === undefined ? [] : lostMessages(queue.notes)
    return toRuns(
      IndexRuns.gather((take) => {
        for (const { first, count } of lost) take(first, count)
      }),
    )
  }
}
