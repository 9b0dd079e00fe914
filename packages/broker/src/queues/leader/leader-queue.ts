/**
 * A queue that this node leads, as operator actions and statistics see it. They have no other access to the queue. A
 * queue has one such object while it is open (`LocalQueue.operator`).
 */

import type { LogIndex, NodeId, QueueUid, Result } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { QueueMachine } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { LocalRequest, MessageRange, QueueError } from '../../queue-operations.ts'
import type { MirrorLeader } from '../mirror/mirror-leader.ts'
import { forgetLost, type LostMessages, lostMessages } from '../records/notes/damage-notes.ts'
import type { QueueNotes } from '../records/notes/queue-notes.ts'
import type { DeduplicationFacts } from './admission.ts'
import type { MessageMover } from './browsing/message-mover.ts'
import type { MessagePeek } from './browsing/message-peek.ts'
import { waitingRangeOf } from './pump/counted-messages.ts'
import type { MessageWaits } from './pump/message-waits.ts'
import type { QueuePump } from './pump/queue-pump.ts'
import { contentsOf, type LocalStatistics, type QueueContents } from './pump/queue-statistics.ts'

/** The figures of a queue that this node leads, which a dormant queue reports too. They are valid in the current turn. */
export type ObservedQueue = Omit<
  LeaderQueue,
  | 'prepareHandOver'
  | 'mover'
  | 'peek'
  | 'forgetLost'
  | 'endRetryDelays'
  | 'waitingRange'
  | 'purgeRange'
  | 'dropOldestWhile'
>

type OperatedQueue = Parameters<typeof forgetLost>[0] & {
  readonly uid: QueueUid
  readonly record: QueueRecord
  readonly isClosed: boolean
  readonly lastIndex: LogIndex
  readonly waits: MessageWaits
  readonly notes: QueueNotes
  readonly machine: QueueMachine<LocalRequest>
  readonly pump: QueuePump
  readonly mirrors: MirrorLeader | undefined
  readonly admission: { readonly deduplicationFacts: DeduplicationFacts }
  readonly handle: { readonly mover: MessageMover }
  numbers(): LocalStatistics
  peek(): MessagePeek
  purge(done: (result: Result<number, QueueError>) => void, range: MessageRange): void
  prepareHandOver(ready: () => void): void
}

export class LeaderQueue {
  readonly uid: QueueUid
  readonly waits: MessageWaits
  readonly #queue: OperatedQueue
  readonly #messageLog: MessageLog

  constructor(queue: OperatedQueue, messageLog: MessageLog) {
    this.uid = queue.uid
    this.waits = queue.waits
    this.#queue = queue
    this.#messageLog = messageLog
  }

  get record(): QueueRecord {
    return this.#queue.record
  }

  /** Undefined if the queue has had no mirrors since it was opened. */
  get mirrors():
    | Pick<MirrorLeader, 'sync' | 'cancelSync' | 'syncedCount' | 'isMovePaused' | 'formerMembers'>
    | undefined {
    return this.#queue.mirrors
  }

  /** Resolves when the queue is ready for a planned change of its leader, which must follow at once (HANDOVER-1). */
  prepareHandOver(): Promise<void> {
    return new Promise((resolve) => this.#queue.prepareHandOver(() => resolve()))
  }

  get mover(): MessageMover {
    return this.#queue.handle.mover
  }

  /** Empty if the queue does not deduplicate. */
  get deduplicationFacts(): DeduplicationFacts {
    return this.#queue.admission.deduplicationFacts
  }

  /** The dead-letter targets that are full or do not respond. */
  get blockingQueues(): readonly QueueUid[] {
    return this.#queue.pump.deadLetters?.blockingQueues ?? []
  }

  /** Messages are ready, and no consumer has credit for one. */
  get lacksConsumerCredit(): boolean {
    const { machine } = this.#queue
    return machine.readyCount > 0 && !machine.canPump
  }

  /** Messages wait because of the limit on the delivery rate. */
  isRateLimited(nowMs: number): boolean {
    return this.#queue.machine.isRateLimited(nowMs)
  }

  numbers(): LocalStatistics {
    return this.#queue.numbers()
  }

  contents(): QueueContents {
    return contentsOf(this.#queue.machine, this.#messageLog)
  }

  /** The queue's last index, its last safe index, and the index that each mirror has acknowledged. */
  replication(): { readonly last: number; readonly safe: number; readonly reached: Record<NodeId, number> } {
    const { lastIndex, mirrors, record } = this.#queue
    const dormantIndex = mirrors?.dormantIndex ?? 0 // The mirrors of a queue that has just woken have not answered yet.
    const reachedBy = (node: NodeId): number =>
      Math.max(mirrors?.reachedBy(node) ?? 0, record.syncSet.includes(node) ? dormantIndex : 0)
    const reached = record.mirrors.map((node) => [node, reachedBy(node)] as const)
    return {
      last: lastIndex,
      safe: Math.min(lastIndex, Math.max(dormantIndex, mirrors?.safe ?? lastIndex)),
      reached: Object.fromEntries(reached),
    }
  }

  peek(): MessagePeek {
    return this.#queue.peek()
  }

  /** The records of the messages that were dropped because their content was damaged. */
  lostMessages(): readonly LostMessages[] {
    return lostMessages(this.#queue.notes)
  }

  /** Deletes those records, and returns the number of messages that they listed. */
  forgetLost(): number {
    return forgetLost(this.#queue)
  }

  /** The messages that a purge would drop now. */
  waitingRange(): MessageRange {
    return waitingRangeOf(this.#queue.machine)
  }

  /** Drops the messages of the range that are still ready or delayed, and reports their number. */
  purgeRange(range: MessageRange, done: (result: Result<number, QueueError>) => void): void {
    this.#queue.purge(done, range)
  }

  /** As `SlicedWork.purgeWhile`. */
  dropOldestWhile(isOver: () => boolean, done: (count: number) => void): void {
    const { pump } = this.#queue
    pump.afterDeliveries(() => {
      if (this.#queue.isClosed) return done(0)
      pump.sliced.purgeWhile(isOver, done)
      pump.scheduleFlush()
    })
  }

  /** Makes all messages ready that wait for a retry, and returns their number. */
  endRetryDelays(): number {
    const { machine, pump } = this.#queue
    const count = machine.delayed.endRetryDelays()
    pump.deliverNow()
    pump.scheduleFlush()
    return count
  }
}

interface QueueSums {
  messagesReady: number
  messagesUnacknowledged: number
  messagesDelayed: number
  messagesDeadLettered: number
  messageBytesReady: number
  messageBytesUnacknowledged: number
  queueConsumers: number
  enqueued: number
  diskWrites: number
}

/** Allocates nothing, because a node may have ten thousand queues. */
export function addToSums(sums: QueueSums, { machine, pump }: OperatedQueue): void {
  sums.messagesReady += machine.readyCount
  sums.messagesUnacknowledged += machine.unackedCount
  sums.messagesDelayed += machine.delayed.size
  sums.messagesDeadLettered += pump.blockedDeadLetterCount
  sums.messageBytesReady += machine.readyBytes + machine.delayed.bytes
  sums.messageBytesUnacknowledged += machine.unackedBytes
  sums.queueConsumers += machine.consumerCount
  sums.enqueued += machine.counts.published
  sums.diskWrites += machine.counts.diskWrites
}
