/** Recognises the queues that are meant to hold messages without a consumer, so that they raise no warning. */
import { grouped, type VhostName } from '@warren/kernel'
import {
  COMMIT_QUEUE,
  isMqttSubscriberQueue,
  type Metadata,
  MQTT_GROUP_PREFIX,
  MQTT_RETAINED_QUEUE,
  type QueueRecord,
  roleOf,
} from '@warren/model'

export type QueueTest = (queue: QueueRecord) => boolean

/** The queue of one MQTT session, or of a node's clean sessions. The queue of a shared subscription is a work queue. */
export function isDeviceQueue(record: QueueRecord): boolean {
  return isMqttSubscriberQueue(record) && !record.name.startsWith(MQTT_GROUP_PREFIX)
}

/** The queue stores retained, delayed or undecided messages, or an exchange's history. None waits for a consumer. */
export function isStorageQueue({ name }: Pick<QueueRecord, 'name'>): boolean {
  return name === MQTT_RETAINED_QUEUE || name === COMMIT_QUEUE || roleOf(name).serves === 'exchange'
}

/** Returns a test for whether any queue dead-letters to a given one. Scans each vhost once, when first needed. */
export function deadLetterTargets(metadata: Metadata): QueueTest {
  const byVhost = new Map<VhostName, ReadonlySet<string>>()
  return ({ vhost, name }) => {
    const targets = byVhost.get(vhost) ?? targetsIn(metadata, vhost)
    byVhost.set(vhost, targets)
    return targets.has(name)
  }
}

/** Follows every route from a dead letter exchange, whatever the routing key. O(queues + bindings). */
function targetsIn(metadata: Metadata, vhost: VhostName): ReadonlySet<string> {
  const queues = new Set<string>()
  const exchanges = new Set<string>()
  for (const { settings } of metadata.queues(vhost)) {
    const { deadLetterExchange: exchange, deadLetterRoutingKey: key } = settings
    if (exchange === '' && key !== undefined) queues.add(key)
    else if (exchange !== '' && exchange !== undefined) exchanges.add(exchange)
  }
  if (exchanges.size === 0) return queues
  const bindings = grouped([...metadata.bindings(vhost)], ({ source }): string => source)
  const alternates = new Map(Array.from(metadata.exchanges(vhost), (one) => [String(one.name), one.alternateExchange]))
  // The loop also visits the exchanges that it adds.
  for (const exchange of exchanges) {
    const alternate = alternates.get(exchange)
    if (alternate !== undefined) exchanges.add(alternate)
    for (const { destination } of bindings.get(exchange) ?? []) {
      const targets = destination.kind === 'queue' ? queues : exchanges
      targets.add(destination.name)
    }
  }
  return queues
}
