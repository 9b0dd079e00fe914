/**
 * Tells a dead-letter queue of expired messages from the target of a delay queue. Both have the same definitions, but
 * no client consumes from a delay queue. Only the leader of the source knows that, and it may be another node.
 */
import type { ExpiredArrivals, QueueStatistics } from '@warren/broker'
import type { QueueName, QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import { queueStatistics } from '../queues/queue-view.ts'
import { runOnNode } from '../registry/run-action.ts'
import { DEAD_LETTER_GROWTH_MIN } from './queue-findings.ts'

/** A hung node must delay the findings little. The next call asks it again. */
const TIMEOUT_MS = 2000

/**
 * Marks the arrivals from work queues as failures, for the finding `dead_letters_growing`. No node is asked about a
 * target that has consumers. `target` limits the check to one queue.
 */
export async function checkExpirySources(place: Place, target?: QueueUid): Promise<void> {
  const routes = place.app
    .expiredArrivals(Date.now())
    .filter(({ uid, count }) => (target === undefined || uid === target) && count >= DEAD_LETTER_GROWTH_MIN)
    .flatMap((arrivals) => sourcesOf(place, arrivals).map((source) => ({ arrivals, source })))

  const checks = Array.from(
    Map.groupBy(routes, ({ source }) => source.leader),
    async ([leader, led]) => {
      const uids = led.map(({ source }) => source.uid)
      const answer = await runOnNode(place, queueStatistics, leader, { uids }, TIMEOUT_MS)
      if (!answer.ok) return
      for (const [at, { arrivals }] of led.entries()) if (isWorkQueue(answer.value[at])) arrivals.markAsFailure()
    },
  )
  await Promise.all(checks)
}

/** Empty unless the target has no consumers. */
function sourcesOf({ app }: Place, { uid, sources }: ExpiredArrivals): readonly QueueRecord[] {
  const target = app.ledQueue(uid)
  if (target === undefined || target.numbers.consumers > 0) return []
  return sources.flatMap((name) => app.metadata.queue(target.record.vhost, name as QueueName) ?? []) // Only looked up.
}

type Usage = Pick<QueueStatistics, 'consumers' | 'delivered' | 'acknowledged'>

/** Messages usually expire because the consumers are gone, so earlier deliveries count too. A requeued `basic.get` does not. */
function isWorkQueue(usage: Usage | null | undefined): boolean {
  if (usage === null || usage === undefined) return false
  return usage.consumers > 0 || usage.delivered > 0 || usage.acknowledged > 0
}
