/** Where the messages go that a queue drops, as far as the definitions decide that. */
import type { ExchangeName } from '@warren/kernel'
import { type Metadata, mayRetainUnroutable, type QueueRecord } from '@warren/model'
import type { Place } from '../node/node-control.ts'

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
  if (routes.every((targets) => targets.length > 0))
    return { kind: 'certain', targets: [...new Set(routes.flat())].sort((one, other) => one.uid - other.uid) }
  const isDecided = fixedKey !== undefined && !readsHeaders
  return { kind: isDecided || !leadsToQueue(metadata, queue, exchange) ? 'none' : 'perMessage' }
}

function leadsToQueue(metadata: Metadata, { vhost, uid }: QueueRecord, exchange: ExchangeName): boolean {
  return exchange === '' || metadata.router.reachesQueue(vhost, exchange, (queue) => queue.uid !== uid)
}

/** The most bytes that the queue retains of the dropped messages that no dead-letter target takes; 0 if it loses them. */
export function retainedBytesMax({ app }: Place, queue: QueueRecord): number {
  const { keepDropped, deadLetterExchange } = queue.settings
  if (!mayRetainUnroutable(queue)) return 0
  if (keepDropped !== undefined) return keepDropped.bytesMax ?? Number.POSITIVE_INFINITY
  return deadLetterExchange === undefined ? 0 : app.unroutableLimit(queue)
}
