/**
 * The ways in which a protocol's queues differ from ordinary ones. `@warren/broker` implements each trait, and this file
 * decides which queues have it. The traits follow from the replicated record, so they are the same on every node,
 * whichever protocols that node serves.
 */
import { isMqttSubscriberQueue, MQTT_NODE_PREFIX, MQTT_SESSION_PREFIX } from './routing/mqtt/subscription-bindings.ts'
import { isMqttQueue, MQTT_RETAINED_QUEUE } from './schema/names.ts'
import type { QueueRecord } from './schema/record.ts'

/** The queue serves only sessions that end with its node, so its messages are not needed once that node is gone. */
export function servesCleanSessions({ name }: QueueRecord): boolean {
  return name.startsWith(MQTT_NODE_PREFIX)
}

/** The queue stores messages for a client that may be offline, so a backlog without a consumer is normal. */
export function servesPersistentSession({ name }: QueueRecord): boolean {
  return name.startsWith(MQTT_SESSION_PREFIX)
}

/** A message with an empty body is a tombstone: it deletes an earlier message, and so frees space. */
export function acceptsTombstones({ name }: QueueRecord): boolean {
  return name === MQTT_RETAINED_QUEUE
}

/** The queue deduplicates only by `PublishId`, so a client's deduplication header must not discard a message. */
export function ignoresDeduplicationHeader(queue: QueueRecord): boolean {
  return isMqttQueue(queue.name) || isMqttSubscriberQueue(queue)
}
