/** Arguments and policy merged: of numbers the smaller one holds, of everything else the argument (RabbitMQ). */

import type { FieldTable } from '@warren/codec'
import type { ExchangeName, NodeName, RoutingKey } from '@warren/kernel'
import { EXPIRY_MS_MAX } from './value-types.ts'
import { deduplicationSettings, MESSAGE_DEDUPLICATION } from './deduplication-arguments.ts'
import { alternateExchangeOf } from './exchange-arguments.ts'
import { keepDroppedPolicy, keepDroppedSettings } from './keep-dropped-arguments.ts'
import { type QueueArgumentSettings, queueArgumentSettings } from './queue-arguments.ts'
import { retrySettings } from './retry-arguments.ts'
import { traceSamplingRate } from './trace-argument.ts'
import { QUEUE_TYPES } from '../schema/queue-types.ts'
import type {
  DeduplicationSettings,
  ExchangeType,
  MirroringSettings,
  MirrorPlaces,
  PolicyDefinition,
  QueueSettings,
} from '../schema/record.ts'

/** RabbitMQ's. */
const SYNC_BATCH_SIZE = 4096

/** Keys whose numbers are not merged by taking the smaller one. */
const NUMBER_MERGES = new Map<string, (own: number, operator: number) => number>([
  ['delayed-retry-min', Math.max],
  // A negative limit means no limit, so the other value is the stricter one.
  ['delivery-limit', (own, operator) => (own < 0 || operator < 0 ? Math.max(own, operator) : Math.min(own, operator))],
  ['queue-version', (_own, operator) => operator],
])

/** What a policy and an operator policy make together: of numbers the smaller one holds, of everything else the operator's. */
export function mergedDefinition(
  own: PolicyDefinition | undefined,
  operator: PolicyDefinition | undefined,
): PolicyDefinition | undefined {
  if (own === undefined || operator === undefined) return own ?? operator
  const merged: Record<string, unknown> = { ...own }
  for (const [key, value] of Object.entries(operator)) {
    const other = own[key]
    const limit = NUMBER_MERGES.get(key) ?? Math.min
    merged[key] = typeof other === 'number' && typeof value === 'number' ? limit(other, value) : value
  }
  return Object.fromEntries(Object.entries(merged).sort(([left], [right]) => (left < right ? -1 : 1)))
}

const NO_POLICY: PolicyDefinition = {}
/** What a definition alone makes: most of thousands of queues have no arguments, and share it. */
const settingsOf = new WeakMap<PolicyDefinition, QueueSettings>()

/** Of arguments that passed `checkQueueArguments`. An exclusive queue is never mirrored. */
export function queueSettings(
  declared: FieldTable,
  definition: PolicyDefinition = NO_POLICY,
  isExclusive: boolean,
): QueueSettings {
  if (declared.length > 0 || isExclusive) return mergedSettings(declared, definition, isExclusive)
  const known = settingsOf.get(definition)
  if (known !== undefined) return known
  const settings = mergedSettings(declared, definition, isExclusive)
  settingsOf.set(definition, settings)
  return settings
}

function mergedSettings(declared: FieldTable, definition: PolicyDefinition, isExclusive: boolean): QueueSettings {
  const policy = keepDroppedPolicy(declared, definition)
  const own = queueArgumentSettings(declared)
  return {
    type: own.type,
    messageTtlMs: smaller(own.messageTtlMs, boundedMs(policy['message-ttl'])),
    expiresMs: smaller(own.expiresMs, boundedMs(policy.expires)),
    messagesMax: smaller(own.messagesMax, policy['max-length']),
    messageBytesMax: smaller(own.messageBytesMax, policy['max-length-bytes']),
    overflow: own.overflow ?? policy.overflow ?? 'drop-head',
    deadLetterExchange: own.deadLetterExchange ?? (policy['dead-letter-exchange'] as ExchangeName | undefined), // Need not exist.
    deadLetterRoutingKey: own.deadLetterRoutingKey ?? (policy['dead-letter-routing-key'] as RoutingKey | undefined),
    priorityMax: own.priorityMax,
    deliveryLimit: smaller(own.deliveryLimit, unlessNegative(policy['delivery-limit'])),
    retry: retrySettings(declared, policy),
    keepDropped: keepDroppedSettings(declared, policy),
    consumerTimeoutMs: smaller(own.consumerTimeoutMs, policy['consumer-timeout']),
    singleActiveConsumer: own.singleActiveConsumer,
    // A queue cannot have both priorities and groups. Its own x-max-priority takes precedence over a policy.
    groupKey: own.groupKey ?? (own.priorityMax === undefined ? policy['message-group-key'] : undefined),
    deduplication:
      (own.deduplicates ?? policy[MESSAGE_DEDUPLICATION]) === true
        ? deduplicationSettings(declared, policy)
        : undefined,
    traceSamplingRate: traceSamplingRate(declared, policy),
    lazy: (own.mode ?? policy['queue-mode']) === 'lazy',
    mirroring: isExclusive
      ? undefined
      : QUEUE_TYPES[own.type].replication === 'majority'
        ? groupSettings(own)
        : mirroringSettings(policy),
  }
}

/** The argument is a string or absent: a declare with another one is refused. */
export function alternateExchange(
  declared: FieldTable,
  definition: PolicyDefinition | undefined,
): ExchangeName | undefined {
  const own = alternateExchangeOf(declared)
  if (own.ok && own.value !== undefined) return own.value
  return definition?.['alternate-exchange'] as ExchangeName | undefined // Any text will do: it need not exist.
}

export function exchangeDeduplication(
  type: ExchangeType,
  declared: FieldTable,
  definition: PolicyDefinition | undefined,
): DeduplicationSettings | undefined {
  return type === MESSAGE_DEDUPLICATION ? deduplicationSettings(declared, definition) : undefined
}

function mirroringSettings(policy: PolicyDefinition): MirroringSettings | undefined {
  const places = mirrorPlaces(policy)
  if (places === undefined) return undefined
  return {
    ...places,
    syncMode: policy['ha-sync-mode'] ?? 'manual',
    syncBatchSize: policy['ha-sync-batch-size'] ?? SYNC_BATCH_SIZE,
    promoteOnShutdown: policy['ha-promote-on-shutdown'] ?? 'when-synced',
    // RabbitMQ's default is `always`, which gives confirmed messages away.
    promoteOnFailure: policy['ha-promote-on-failure'] ?? 'when-synced',
    minInSync: policy['min-in-sync'] ?? 1,
  }
}

/** Of a quorum queue; `min-in-sync` does not say how many must be in step, but the group. */
function groupSettings({ groupSize: size, groupTarget: target }: QueueArgumentSettings): MirroringSettings {
  return {
    mode: 'group',
    size,
    target,
    syncMode: 'automatic',
    syncBatchSize: SYNC_BATCH_SIZE,
    promoteOnShutdown: 'when-synced',
    promoteOnFailure: 'when-synced',
    minInSync: 1,
  }
}

function mirrorPlaces(policy: PolicyDefinition): MirrorPlaces | undefined {
  const { 'ha-mode': mode, 'ha-params': params } = policy
  if (mode === 'all') return { mode }
  if (mode === 'exactly' && typeof params === 'number') return { mode, count: params }
  if (mode === 'nodes' && Array.isArray(params)) return { mode, nodes: params as readonly NodeName[] } // Only compared.
  return undefined
}

function smaller(own: number | undefined, policy: number | undefined): number | undefined {
  if (own === undefined || policy === undefined) return own ?? policy
  return Math.min(own, policy)
}

function unlessNegative(limit: number | undefined): number | undefined {
  return limit !== undefined && limit < 0 ? undefined : limit
}

/** RabbitMQ checks the bound in arguments, but not in policies. */
function boundedMs(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : Math.min(ms, EXPIRY_MS_MAX)
}
