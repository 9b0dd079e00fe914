/** Recognises why a queue holds messages without a consumer. A queue that is meant to do so raises no warning. */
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

/** A durable subscription that a shovel made with a random container id. No later connection has that id. */
export function isOneTimeSubscription({ name }: Pick<QueueRecord, 'name'>): boolean {
  return /^jms\.subscription\.(Shovel [^.]*) \d+-\d+\.\1 receiver \d+$/.test(name)
}

/** Returns a test for whether any queue dead-letters to a given one, by any route and whatever the routing key. */
export function deadLetterTargets(metadata: Metadata): QueueTest {
  /** By vhost and exchange. Thousands of queues may be bound to the same exchange. */
  const known = new Map<string, boolean>()
  return (queue) => {
    const { vhost, name, former } = queue
    const targets = metadata.deadLetterTargets(vhost)
    if ([name, ...(former?.names ?? [])].some((each) => targets?.queues.has(each))) return true
    if (targets === undefined || targets.exchanges.size === 0) return false

    return metadata.bindingsTo(queue).some(({ source }) => {
      const key = JSON.stringify([vhost, source])
      const getsDeadLetters =
        known.get(key) ??
        [source, ...metadata.router.exchangesBefore(vhost, source)].some((one) => targets.exchanges.has(one))
      known.set(key, getsDeadLetters)
      return getsDeadLetters
    })
  }
}
