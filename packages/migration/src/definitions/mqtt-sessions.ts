/**
 * Each broker gives the queue and the bindings of an MQTT session arguments of its own, and changes them when the device
 * connects. A session is therefore identified by its name, and a subscription by its binding key.
 */
import { type Json, MQTT_OPTIONS_ARGUMENT, MQTT_SESSION_PREFIX } from '@warren/model'
import type { JsonObject } from '@warren/operations'
import { argumentsOf } from './definitions-file.ts'

export function isSessionQueue(name: Json | undefined): boolean {
  return String(name).startsWith(MQTT_SESSION_PREFIX)
}

export function isSubscription({ destination, destination_type: type }: JsonObject): boolean {
  return type === 'queue' && isSessionQueue(destination)
}

/** RabbitMQ stores the options of a subscription only for MQTT 5.0. */
export function isMqtt5Subscription(binding: JsonObject): boolean {
  return isSubscription(binding) && argumentsOf(binding)[MQTT_OPTIONS_ARGUMENT] !== undefined
}

/** The queue as RabbitMQ declares it. */
export function returnedSession(queue: JsonObject): JsonObject {
  const expires = argumentsOf(queue)['x-expires']
  return { ...queue, type: 'classic', arguments: expires === undefined ? {} : { 'x-expires': expires } }
}

/** The binding as RabbitMQ creates it. Warren's key has a slash for each dot of the filter. */
export function returnedSubscription(binding: JsonObject): JsonObject {
  const key = String(binding['routing_key']).replaceAll('/', '.')
  const options = argumentsOf(binding)[MQTT_OPTIONS_ARGUMENT]
  const table = options === undefined ? {} : { 'x-binding-key': key, [MQTT_OPTIONS_ARGUMENT]: options }
  return { ...binding, routing_key: key, arguments: table }
}
