/**
 * RabbitMQ has no delivery limit for classic queues, so its users set the key for all queues to protect their quorum queues.
 *
 * CLASSICLIMIT-1 A policy's `delivery-limit` applies to a classic queue only if the queue dead-letters or retains the
 * message, or if the user has asked for a limit on classic queues: with `x-delivery-limit`, or `apply-to` `classic_queues`.
 */
import { type FieldTable, tableLookup } from '@warren/codec'
import type { PolicyDefinition } from '../schema/record.ts'
import { SETTINGS } from './setting-table.ts'
import { SAFE_DELIVERY_LIMIT } from './settings/setting.ts'

const ENABLING_ANY_QUEUE = [SETTINGS.deadLetterExchange, SETTINGS.deliveryLimit]
/** Only a durable queue retains messages. */
const ENABLING_DURABLE_QUEUE = [...ENABLING_ANY_QUEUE, SETTINGS.retainDropped, SETTINGS.retainDroppedBytes]

/** The definition for classic queues of a policy that is for other queues too. The same object if it has no limit. */
export function withSafeDeliveryLimit(definition: PolicyDefinition): PolicyDefinition {
  const { 'delivery-limit': limit = -1, ...others } = definition
  return limit < 0 ? definition : { ...others, [SAFE_DELIVERY_LIMIT]: limit }
}

/** Turns the limit of `withSafeDeliveryLimit` into a `delivery-limit` if it applies to this queue. */
export function resolveDeliveryLimit(
  declared: FieldTable,
  definition: PolicyDefinition,
  isDurable: boolean,
): PolicyDefinition {
  const { [SAFE_DELIVERY_LIMIT]: safeLimit, 'delivery-limit': limit = -1 } = definition
  if (typeof safeLimit !== 'number') return definition

  const isEnabled = (isDurable ? ENABLING_DURABLE_QUEUE : ENABLING_ANY_QUEUE).some(
    ({ argument, policy }) =>
      tableLookup(declared, argument) !== undefined ||
      (policy.key !== 'delivery-limit' && definition[policy.key] !== undefined),
  )
  // A negative limit means no limit.
  return isEnabled
    ? { ...definition, 'delivery-limit': limit < 0 ? safeLimit : Math.min(limit, safeLimit) }
    : definition
}
