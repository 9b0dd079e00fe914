/** Where the messages go that a queue drops, as far as the definitions decide that. */
import type { ExchangeName } from '@warren/kernel'
import { type Metadata, type QueueRecord, roleOf } from '@warren/model'

export type DeadLetterRoute =
  /** The queue has no dead-letter exchange, or that exchange routes nothing to another queue. */
  | { readonly kind: 'none' }
  | { readonly kind: 'certain'; readonly targets: readonly QueueRecord[] }
  /** The routing key or the headers of each message decide. */
  | { readonly kind: 'perMessage' }

/** Routing keys that only a binding for all keys matches. They differ in their number of words. */
const UNUSUAL_KEYS = ['\u0001', Array.from({ length: 100 }, () => '\u0002').join('.')]

export function deadLetterRoute(metadata: Metadata, queue: QueueRecord): DeadLetterRoute {
  const { deadLetterExchange: exchange, deadLetterRoutingKey: fixedKey } = queue.settings
  if (exchange === undefined || metadata.exchange(queue.vhost, exchange) === undefined) return { kind: 'none' }

  let readsHeaders = false
  const noHeaders = (part?: string): undefined => {
    readsHeaders ||= part !== 'nothing'
  }
  const routes = (fixedKey === undefined ? UNUSUAL_KEYS : [fixedKey]).map((key) => {
    const found: QueueRecord[] = []
    metadata.router.routeInternally(queue.vhost, exchange, key, noHeaders, found)
    return found.filter(({ uid }) => uid !== queue.uid) // A message that returns to its queue is dropped as a cycle.
  })
  if (routes.every((targets) => targets.length > 0)) return { kind: 'certain', targets: [...new Set(routes.flat())] }
  const isDecided = fixedKey !== undefined && !readsHeaders
  return { kind: isDecided || !leadsToQueue(metadata, queue, exchange) ? 'none' : 'perMessage' }
}

function leadsToQueue(metadata: Metadata, { vhost, uid }: QueueRecord, exchange: ExchangeName): boolean {
  return exchange === '' || metadata.router.reachesQueue(vhost, exchange, (queue) => queue.uid !== uid)
}

/** Whether the queue stores a dropped message that no dead-letter target takes. */
export function retainsDropped({ name, durable, settings }: QueueRecord): boolean {
  return settings.keepDropped !== undefined && durable && !roleOf(name).isInternal
}
