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
