/** Recognises the shovels that a migration creates, so that exports omit them and listings hide their credentials. */

import type { Json, ParameterRecord } from '@warren/model'
import { SHOVEL, shownAddress } from '@warren/shovel'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'

export const MIGRATION_SHOVEL_PREFIX = 'migrate-'
/** Begins the name of the short-lived shovel that tests the AMQP login. */
export const TRIAL_PREFIX = 'trial-of-migration-'
/** Distinguishes the consumer of such a shovel from those of clients, on both sides. */
export const MIGRATION_CONSUMER_PRIORITY = -15_672

export function isOwnConsumer(priority: Json | undefined): boolean {
  return priority === MIGRATION_CONSUMER_PRIORITY
}

/** The settings of a shovel that a migration has created; undefined for any other parameter. */
export function migrationShovel({ component, name, value }: ParameterRecord): JsonObject | undefined {
  const isTrial = name.startsWith(TRIAL_PREFIX)
  if (component !== SHOVEL || !(isTrial || name.startsWith(MIGRATION_SHOVEL_PREFIX))) return undefined
  const shovel = JSON.parse(value) as Json // Checked when it was set.
  if (!isJsonObject(shovel)) return undefined
  const consumer = shovel['src-consumer-args']
  return isTrial || (isJsonObject(consumer) && isOwnConsumer(consumer['x-priority'])) ? shovel : undefined
}

/**
 * The JSON text of a parameter for any listing. The shovels of a migration hold the password of RabbitMQ's
 * administrator, so their addresses are shown without credentials and options.
 */
export function shownParameterValue(parameter: ParameterRecord): string {
  const shovel = migrationShovel(parameter)
  if (shovel === undefined) return parameter.value
  const shown = (uri: Json | undefined): Json => (Array.isArray(uri) ? uri.map(shown) : shownAddress(String(uri)))
  return JSON.stringify({ ...shovel, 'src-uri': shown(shovel['src-uri']), 'dest-uri': shown(shovel['dest-uri']) })
}
