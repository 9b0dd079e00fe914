/** The state of a queue that this node leads, for diagnosing why it grows. */

import { type LocalQueue, lostMessages } from '@warren/broker'
import type { LeaderQueueState } from '@warren/operations'
import type { Broker } from '@warren/session'

export function sightOf(queue: LocalQueue, { directory }: Broker): LeaderQueueState {
  const { record } = queue
  const numbers = queue.numbers()
  const trend = directory.counts.trends.of(queue.uid)
  const isHeldUp = numbers.messagesReady > 0 && !queue.machine.canPump
  return {
    record,
    numbers,
    trend,
    isHeldUp,
    isOneServed: record.settings.singleActiveConsumer,
    lost: lostMessages(queue.notes),
  }
}
