/** Reports a queue whose policy lets it discard messages that RabbitMQ would keep under the same policy. */
import { tableLookup } from '@warren/codec'
import {
  keyExcludingClassic,
  type Metadata,
  type PolicyRecord,
  type QueueRecord,
  roleOf,
  valuesOf,
} from '@warren/model'
import { type Finding, findingOf } from './finding.ts'

/** The release whose rules a policy without an origin is compared with. */
const RABBITMQ = { rabbitmqVersion: '4.2' }
const NONE: readonly Finding[] = []

/** Allocates nothing for a queue that discards no messages, because every scrape checks every queue. */
export function policyFindings(queue: QueueRecord, metadata: Metadata): readonly Finding[] {
  const { vhost, name, policy, operatorPolicy } = queue
  if ((policy ?? operatorPolicy) === undefined || !mayDiscard(queue) || roleOf(name).isInternal) return NONE
  const policies = [
    policy && metadata.policy(vhost, policy),
    operatorPolicy && metadata.operatorPolicy(vhost, operatorPolicy),
  ]
  for (const [at, record] of policies.entries()) {
    if (!record || record.origin?.rabbitmqVersion !== undefined) continue
    const key = queue.settings.type === 'classic' ? keyOnlyWarrenApplies(queue, record) : ignoredOverflow(queue, record)
    if (key === undefined) continue
    const facts = { [at === 0 ? 'policy' : 'operator_policy']: record.name, key, queue_type: queue.settings.type }
    return [findingOf('policy_discards_messages', { kind: 'queue', vhost, name }, facts)]
  }
  return NONE
}

function mayDiscard(queue: QueueRecord): boolean {
  const { deliveryLimit, messageTtlMs, messagesMax, messageBytesMax, stream } = queue.settings
  const isLimited = (deliveryLimit ?? messageTtlMs ?? messagesMax ?? messageBytesMax) !== undefined
  return stream === undefined && (expiresWithMessages(queue) || (isLimited && !keepsDropped(queue)))
}

function keepsDropped({ settings }: QueueRecord): boolean {
  return settings.deadLetterExchange !== undefined || settings.keepDropped !== undefined
}

function expiresWithMessages({ settings }: QueueRecord): boolean {
  return settings.expiresMs !== undefined && (valuesOf(settings).expiresStrategy ?? 'drop') === 'drop'
}

/** The first key that discards messages, of a policy that RabbitMQ would not apply to a classic queue. */
function keyOnlyWarrenApplies(queue: QueueRecord, policy: PolicyRecord): string | undefined {
  if (keyExcludingClassic({ ...policy, origin: RABBITMQ }) === undefined) return undefined
  const lengthKeys = queue.settings.overflow === 'drop-head' ? ['max-length', 'max-length-bytes'] : []
  const keys = [
    ...(keepsDropped(queue) ? [] : ['delivery-limit', 'message-ttl', ...lengthKeys]),
    ...(expiresWithMessages(queue) ? ['expires'] : []),
  ]
  // A negative delivery limit means no limit.
  return keys.find((key) => Number(policy.definition[key] ?? -1) >= 0)
}

/** In RabbitMQ, the policy of a quorum queue takes precedence over its `x-overflow`. */
function ignoredOverflow(queue: QueueRecord, { definition }: PolicyRecord): string | undefined {
  const { overflow, messagesMax, messageBytesMax } = queue.settings
  const dropsHead = overflow === 'drop-head' && (messagesMax ?? messageBytesMax) !== undefined && !keepsDropped(queue)
  const isOverridden =
    definition.overflow === 'reject-publish' && tableLookup(queue.arguments, 'x-overflow') !== undefined
  return dropsHead && isOverridden ? 'overflow' : undefined
}
