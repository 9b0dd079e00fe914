/** What salvage wants of the node around it. */

import type { LogIndex, MessageRef, NodeId, QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { ConfirmParts } from '../confirm-parts.ts'
import type { FlowGate } from '../flow-gate.ts'
import type { QueueHandle } from '../queues/message-dispatcher.ts'
import type { QueueDirectory } from '../queues/queue-directory.ts'

export interface SalvagePort {
  /** Publishers of clients are blocked. */
  readonly isBlocked: boolean
  /** As `MessageDispatcher.publish`, to one queue. */
  publish(queue: QueueRecord, message: MessageRef, tracker: ConfirmParts, seqNo: number): FlowGate | undefined
  /** Calls back, perhaps within this call, once the mirrors in step have all that the queue has now. False: it does not lead here. */
  whenSafe(uid: QueueUid, done: (isSafe: boolean) => void): void
  /** Undefined: the queue does not lead here. */
  holds(uid: QueueUid, index: LogIndex): boolean | undefined
}

export class DirectorySalvagePort implements SalvagePort {
  readonly #directory: QueueDirectory
  readonly #isBlocked: () => boolean
  readonly #targets: QueueHandle[] = []

  constructor(directory: QueueDirectory, isBlocked: () => boolean) {
    this.#directory = directory
    this.#isBlocked = isBlocked
  }

  get isBlocked(): boolean {
    return this.#isBlocked()
  }

  publish(queue: QueueRecord, message: MessageRef, tracker: ConfirmParts, seqNo: number): FlowGate | undefined {
    this.#targets[0] = this.#directory.get(queue)
    return this.#directory.dispatcher.publish(this.#targets, 1, message, tracker, seqNo)
  }

  whenSafe(uid: QueueUid, done: (isSafe: boolean) => void): void {
    const queue = this.#directory.localQueue(uid)
    const answer: ConfirmParts = { expect: () => {}, partDone: () => done(true), partFailed: () => done(false) }
    if (queue?.mirrors === undefined) done(queue !== undefined)
    else queue.mirrors.await(queue.lastIndex, answer, 0)
  }

  holds(uid: QueueUid, index: LogIndex): boolean | undefined {
    return this.#directory.localQueue(uid)?.holds(index)
  }
}

/** Whom to ask; `salvage-question.ts` has the questions, and what the answers say. */
export interface SalvagePeers {
  /** Undefined: no answer, for now. */
  ask(node: NodeId, question: object): Promise<Uint8Array | undefined>
}
