/** Recognises why a queue holds messages without a consumer. A queue that is meant to do so raises no warning. */
import {
  COMMIT_QUEUE,
  isMqttSubscriberQueue,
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
