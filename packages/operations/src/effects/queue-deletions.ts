/** The effects of deleting queues. */
import { ITEM_US } from '@warren/kernel'
import { isTransactionQueue, type QueueRecord, retainedFrom, roleOf, servedResource } from '@warren/model'
import { lastKnownSizes } from '../cluster/last-known-sizes.ts'
import { inSlices } from '../node/activity.ts'
import type { LastKnownSize } from '../node/last-sizes.ts'
import type { Place } from '../node/node-control.ts'
import type { StatisticsJson } from '../node/node-reports.ts'
import { messagesIn } from '../queues/queue-view.ts'
import { countWaitingPublishes, waitingEffect } from '../queues/waiting-publishes.ts'
import { type FoundEffects, joinedEffects, type ObjectEffect, queueObject } from '../registry/effects.ts'
import { countsOf, unknownCount } from './queue-counts.ts'

/** `cause` completes "because". It is absent for a queue that the operator has named, and for its internal queues. */
export type QueueDeletion = { readonly queue: QueueRecord; readonly cause?: string }

export async function deletionEffects(place: Place, deletions: readonly QueueDeletion[]): Promise<FoundEffects> {
  const queues = deletions.map(({ queue }) => queue)
  const [counts, waiting] = await Promise.all([countsOf(place, queues), countWaitingPublishes(place, queues)])
  const lastSizes = await lastKnownSizes(place, queues) // Another node may have measured a queue that is down.
  const messages = deletions.flatMap(({ queue, cause }) => {
    const count = waiting.sums.get(queue.uid)?.messages
    return count === undefined ? [] : waitingEffect(queue, count, cause ?? 'the queue is deleted')
  })
  const found = await inSlices().map(deletions, ITEM_US.queueAnalysis, (one) =>
    effectsOfOne(place, one, counts.get(one.queue.uid), lastSizes.get(one.queue.uid)),
  )
  return joinedEffects([...found, { messages, unknown: waiting.unknown }])
}

function effectsOfOne(
  place: Place,
  { queue, cause }: QueueDeletion,
  numbers?: StatisticsJson,
  last?: LastKnownSize,
): FoundEffects {
  const object = queueObject(queue)
  // An internal queue matters to an operator only if it has messages.
  const objects: ObjectEffect[] = roleOf(queue.name).isInternal
    ? []
    : [{ object, change: 'deleted', reason: cause ?? '' }]
  if (numbers === undefined) return { objects, unknown: [unknownCount(place, queue, 'loses', last)] }

  const { messagesUnacknowledged: unacknowledged, consumers } = numbers
  const reason = cause ?? ownCause(queue)
  // The entries of a transaction queue include decisions, which are not messages.
  const limit = isTransactionQueue(queue.name) && ({ at_most: true } as const)
  // Consumers are a harm, so that one that attaches after the dry run stops the deletion of an unused queue.
  if (cause === undefined && consumers > 0) {
    objects.push({ object, change: 'harmed', reason: `its consumers (${consumers}) are cancelled` })
  }
  return {
    objects,
    messages: [{ object, fate: 'lost', count: messagesIn(numbers), unacknowledged, ...limit, reason }],
  }
}

function ownCause({ name }: QueueRecord): string {
  const source = retainedFrom(name)
  if (source !== undefined) return `the retained dropped messages of queue '${source}' are deleted with it`
  const served = servedResource(name)
  return served === undefined ? 'the queue is deleted' : `the messages of exchange '${served.name}' are deleted with it`
}
