/** Recognises a retry queue, which only holds a message for a while and then dead-letters it back (EXPIRY-10). */
import { headersAfterDelay, isDelayQueue, type Metadata, type QueueRecord, routedHeaders } from '@warren/model'
import type { DeadLetter } from './dead-letter.ts'

type Route = Pick<DeadLetter, 'routingKey' | 'extraKeys' | 'headers'>

/** Whether the message would come back from `target` to `source`, without reaching any queue that keeps it. */
export function returnsToSource({ router }: Metadata, source: QueueRecord, target: QueueRecord, first: Route): boolean {
  const visited = new Set([target.uid])
  const hops = [{ queue: target, route: first }]

  for (const { queue, route } of hops) {
    const { messageTtlMs, deadLetterExchange } = queue.settings
    // Dead-lettering removes a message's own TTL.
    const isPassedOn = messageTtlMs !== undefined || isDelayQueue(queue.name)
    if (!isPassedOn || deadLetterExchange === undefined) return false

    const next = routeAfter(queue, route)
    const reached: QueueRecord[] = []
    router.routeInternally(
      source.vhost,
      deadLetterExchange,
      next.routingKey,
      () => next.headers,
      reached,
      next.extraKeys,
    )
    for (const each of reached) {
      if (each.uid !== source.uid && !visited.has(each.uid)) hops.push({ queue: each, route: next })
      visited.add(each.uid)
    }
  }
  return visited.has(source.uid)
}

function routeAfter({ name, settings }: QueueRecord, route: Route): Route {
  if (isDelayQueue(name)) return { ...route, headers: routedHeaders(headersAfterDelay(route.headers)) }
  const routingKey = settings.deadLetterRoutingKey
  return routingKey === undefined ? route : { ...route, routingKey, extraKeys: [] }
}
