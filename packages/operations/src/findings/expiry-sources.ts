/**
 * Distinguishes a dead-letter queue of expired messages from the target of a delay queue. Both have the same
 * definitions, but no client consumes from a delay queue. Only the leader of the source knows that, and it may be
 * another node.
 */
import type { ExpiredArrivals } from '@warren/broker'
import { ok, type QueueName, type QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { z } from 'zod'
import type { AppControl, Place } from '../node/node-control.ts'
import { defineAction } from '../registry/action.ts'
import { QUEUE_UID } from '../registry/fields.ts'
import { runOnNode } from '../registry/run-action.ts'
import { DEAD_LETTER_GROWTH_MIN } from './queue-findings.ts'

/** Short, because a list of findings waits this long for an unresponsive node. The next check repeats the query. */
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
      const answer = await runOnNode(place, workQueuesOnNode, leader, { uids }, TIMEOUT_MS)
      if (!answer.ok) return
      for (const [at, { arrivals }] of led.entries()) if (answer.value[at] === true) arrivals.markAsFailure()
    },
  )
  await Promise.all(checks)
}

/**
 * In the order of `uids`. The action is synchronous, because a local call has no deadline: `queueStatistics` would wait
 * for pending deliveries, and so for a stalled disk.
 */
export const workQueuesOnNode = defineAction({
  name: 'workQueues',
  summary: 'Check which queues that a node leads have had consumers',
  input: z.object({ uids: z.array(QUEUE_UID).readonly() }),
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'namedNode',
  run: ({ app }, { uids }) => ok(uids.map((uid) => isWorkQueue(app, uid))),
})

/** Empty unless the target has no consumers. */
function sourcesOf({ app }: Place, { uid, sources }: ExpiredArrivals): readonly QueueRecord[] {
  const target = app.metadata.queueByUid(uid)
  if (target === undefined || app.observedQueue(uid)?.numbers().consumers !== 0) return []
  return sources.flatMap((name) => app.metadata.queue(target.vhost, name as QueueName) ?? []) // Only looked up.
}

/**
 * Messages usually expire because the consumers are gone, so earlier deliveries to consumers count too. A `basic.get`
 * or an acknowledgement does not count, because operators also fetch and move the messages of a delay queue.
 */
function isWorkQueue(app: AppControl, uid: QueueUid): boolean {
  const numbers = app.observedQueue(uid)?.numbers()
  return numbers !== undefined && (numbers.consumers > 0 || numbers.delivered > 0)
}
