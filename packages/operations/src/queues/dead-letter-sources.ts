/** Finds the queues that dead-letter to a queue. */
import type { QueueName } from '@warren/kernel'
import type { Metadata, QueueRecord } from '@warren/model'

/** Per response. */
const SOURCES_MAX = 500

/**
 * Includes every queue whose dead letter exchange has a route to this queue, whatever the routing key. O(queues of the
 * vhost).
 */
export function deadLetterSources(metadata: Metadata, { vhost, name }: QueueRecord): readonly QueueName[] {
  const exchanges = metadata.router.sourcesOf(vhost, name)
  const found: QueueName[] = []
  for (const { name: source, settings } of metadata.queues(vhost)) {
    const { deadLetterExchange: exchange, deadLetterRoutingKey: key } = settings
    if (exchange === undefined) continue
    if (exchange === '' ? String(key) === name : exchanges.has(exchange)) found.push(source)
    if (found.length === SOURCES_MAX) break
  }
  return found
}

/** Returns a test for whether any queue dead-letters to a given one. Scans each vhost's queues once, when first needed. */
export function deadLetterTargets(metadata: Metadata): (queue: QueueRecord) => boolean {
  const byVhost = new Map<string, { readonly exchanges: Set<string>; readonly queues: Set<string> }>()
  return ({ vhost, name }) => {
    let targets = byVhost.get(vhost)
    if (targets === undefined) {
      targets = { exchanges: new Set(), queues: new Set() }
      byVhost.set(vhost, targets)
      for (const { settings } of metadata.queues(vhost)) {
        const { deadLetterExchange: exchange, deadLetterRoutingKey: key } = settings
        if (exchange === '' && key !== undefined) targets.queues.add(key)
        else if (exchange !== '' && exchange !== undefined) targets.exchanges.add(exchange)
      }
    }
    const { exchanges, queues } = targets
    return queues.has(name) || [...metadata.router.sourcesOf(vhost, name)].some((exchange) => exchanges.has(exchange))
  }
}
