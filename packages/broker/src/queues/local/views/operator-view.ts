/** A `LocalQueue` as operator actions and statistics see it. */

import type { DeduplicationFacts } from '../admission.ts'
import type { LocalQueue } from '../local-queue.ts'
import type { NotingQueue } from './noting-queue.ts'

export type LeaderQueue = NotingQueue & Pick<LocalQueue, 'mirrors' | 'mover' | 'waits' | 'endRetryDelays'>

/** Empty if the queue does not deduplicate. */
export function deduplicationFactsOf(queue: LocalQueue): DeduplicationFacts {
  return queue.admission.deduplicationFacts
}

/** Messages are ready, and no consumer has credit for one. */
export function lacksConsumerCredit({ machine }: LocalQueue): boolean {
  return machine.readyCount > 0 && !machine.canPump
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

export function addToSums(sums: QueueSums, { machine, pump }: LocalQueue): void {
  sums.messagesReady += machine.readyCount
  sums.messagesUnacknowledged += machine.unackedCount
  sums.messagesDelayed += machine.delayed.size
  sums.messagesDeadLettered += pump.blockedDeadLetterCount
  sums.messageBytesReady += machine.readyBytes + machine.delayed.bytes
  sums.messageBytesUnacknowledged += machine.unackedBytes
  sums.queueConsumers += machine.consumerCount
  sums.enqueued += machine.counts.published
  sums.diskWrites += machine.counts.logged
}
