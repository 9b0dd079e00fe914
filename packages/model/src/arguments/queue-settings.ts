/** Combines a queue's arguments and policy into the `QueueSettings` that the queue obeys. */
import { EMPTY_TABLE, type FieldTable, tableLookup } from '@warren/codec'
import type { ExchangeName, NodeName, RoutingKey } from '@warren/kernel'
import { QUEUE_TYPES } from '../schema/queue-types.ts'
import type {
  DeduplicationSettings,
  DeliveryRateSettings,
  MirroringSettings,
  MirrorPlaces,
  PolicyDefinition,
  QueueSettings,
  QueueType,
  QuorumDefaults,
  RetrySettings,
  SettingDormancy,
  StreamSettings,
} from '../schema/record.ts'
import { resolveDeliveryLimit } from './classic-delivery-limit.ts'
import { keepDroppedPolicy } from './dropped-queue.ts'
import { ALL_SETTINGS, NAMED_SETTINGS, SETTINGS, type SettingValues } from './setting-table.ts'
import {
  isApplied,
  OVERRIDES_OVERFLOW,
  type PolicyKey,
  SAFE_DELIVERY_LIMIT,
  type Setting,
  TARGET_GROUP_SIZE_KEY,
} from './settings/setting.ts'
import { COUNT, EXPIRY_MS_MAX, parseAgeMs, perSecondOf, STREAM_COUNT } from './settings/value-types.ts'

type ValueSource<Value> = Pick<Setting<Value>, 'argument' | 'type'> & {
  readonly policy: Pick<PolicyKey, 'key'> | undefined
}

/** Unlike those in `SETTINGS`, this argument is neither validated nor compared. The larger size wins, as in RabbitMQ. */
const TARGET_GROUP_SIZE: ValueSource<number> = {
  argument: 'x-quorum-target-group-size',
  type: { ...COUNT, merge: (argument = 0, policy = 0) => Math.max(argument, policy) },
  policy: { key: TARGET_GROUP_SIZE_KEY },
}
/** Those of a quorum queue whose record has none: the values of RabbitMQ 4.0 to 4.2. */
export const ORIGINAL_DEFAULTS: QuorumDefaults = { groupSize: 3, priorities: 2 }
/** RabbitMQ's default `max_segment_size_bytes`. */
const STREAM_SEGMENT_BYTES = 500_000_000
/** As in RabbitMQ, a stream has a replica on every node by default. */
const ALL_NODES = Number.MAX_SAFE_INTEGER
/** RabbitMQ's default `ha-sync-batch-size`. */
const SYNC_BATCH_SIZE = 4096
/** The default burst lasts 100 ms, so that a late timer or a slow sync does not lower the delivery rate. */
const BURSTS_PER_SECOND = 10

const NO_POLICY: PolicyDefinition = {}
const NO_VALUES: QueueSettings['values'] = {}
/** Thousands of queues have the same policy and the same table of arguments (`SharedTables`), and so share settings. */
const sharedSettings = new WeakMap<PolicyDefinition, WeakMap<FieldTable, QueueSettings>>()
/** Likewise the variants of those settings, by the values of the `QuorumDefaults`. */
const sharedVariants = new WeakMap<QueueSettings, Map<string, QueueSettings>>()
/** The settings of an exclusive queue without arguments and policies, such as the reply queue of an RPC client. */
let plainExclusive: QueueSettings | undefined

/** `declared` has passed `checkQueueArguments`. An exclusive queue is never mirrored. */
export function queueSettings(
  declared: FieldTable,
  definition: PolicyDefinition = NO_POLICY,
  isExclusive: boolean,
  defaults?: QuorumDefaults,
  isDurable = true,
): QueueSettings {
  if (isExclusive && !isDurable && declared.length === 0 && definition === NO_POLICY) {
    plainExclusive ??= mergedSettings(EMPTY_TABLE, NO_POLICY, true, undefined, false)
    return plainExclusive
  }
  if (queueTypeOf(declared) === 'stream') return settingsOfStream(declared, definition)
  // The shared settings are those of a durable queue, whose delivery limit can differ (CLASSICLIMIT-1).
  if (isExclusive || (!isDurable && definition[SAFE_DELIVERY_LIMIT] !== undefined))
    return mergedSettings(declared, definition, isExclusive, undefined, isDurable)
  const byTable = sharedSettings.get(definition) ?? new WeakMap<FieldTable, QueueSettings>()
  const table = declared.length === 0 ? EMPTY_TABLE : declared
  const settings = byTable.get(table) ?? mergedSettings(declared, definition, isExclusive)
  sharedSettings.set(definition, byTable.set(table, settings))
  if (defaults === undefined) return settings

  const variants = sharedVariants.get(settings) ?? new Map<string, QueueSettings>()
  const key = `${defaults.groupSize} ${defaults.priorities}`
  const variant = variants.get(key) ?? mergedSettings(declared, definition, isExclusive, defaults)
  sharedVariants.set(settings, variants.set(key, variant))
  return variant
}

/** The keys of a policy whose values do not apply, because an argument of the queue takes precedence. */
export function overriddenPolicyKeys(
  declared: FieldTable,
  definition: PolicyDefinition = NO_POLICY,
): readonly string[] {
  return ALL_SETTINGS.flatMap((setting) => {
    const key = setting.policy?.key
    if (key === undefined || definition[key] === undefined) return []
    if (setting.argument === SETTINGS.overflow.argument && definition[OVERRIDES_OVERFLOW] === true) return []
    const applied = effectiveValue(setting, declared, definition)
    return applied === effectiveValue(setting, EMPTY_TABLE, definition) ? [] : key
  })
}

function mergedSettings(
  given: FieldTable,
  definition: PolicyDefinition,
  isExclusive: boolean,
  defaults?: QuorumDefaults,
  isDurable = true,
): QueueSettings {
  const overridden = definition[OVERRIDES_OVERFLOW] === true ? SETTINGS.overflow.argument : undefined
  const declared = overridden === undefined ? given : given.filter(({ name }) => name !== overridden)
  // A queue cannot have both priorities and groups. Its own x-max-priority takes precedence over a policy.
  const priorityMax = effectiveValue(SETTINGS.maxPriority, declared)
  const resolved = resolveDeliveryLimit(declared, definition, isDurable)
  const policy = keepDroppedPolicy(declared, priorityMax === undefined ? resolved : withoutGroupKey(resolved))
  const get = <Value>(setting: ValueSource<Value>) => effectiveValue(setting, declared, policy)
  const type = queueTypeOf(declared)
  const values = effectiveValues(type, declared, policy)
  const rows = settingsIn({ values })
  const rules = rows.flatMap((row) => (typeof row.admission === 'object' ? { ...row.admission, value: get(row) } : []))
  const keepDropped = { ms: get(SETTINGS.retainDropped), bytesMax: get(SETTINGS.retainDroppedBytes) }
  const overflow = get(SETTINGS.overflow) ?? 'drop-head'
  const keepsUnroutable = get(SETTINGS.deadLetterStrategy) === 'at-least-once' && overflow === 'reject-publish'
  const mirroring =
    QUEUE_TYPES[type].replication === 'majority'
      ? groupSettings(
          get(SETTINGS.initialGroupSize) ?? (defaults ?? ORIGINAL_DEFAULTS).groupSize,
          get(TARGET_GROUP_SIZE) ?? 0,
        )
      : mirroringSettings(policy)
  const groupKey = get(SETTINGS.groupKey)
  // A queue that was declared without `defaults` ignores the argument.
  const priorities = defaults && (get(SETTINGS.quorumPriorities) ?? defaults.priorities)
  const deliveryRate = deliveryRateSettings(declared, policy)
  return {
    type,
    values,
    dormancy: dormancyOf(rows),
    messageRules: rules.length === 0 ? undefined : rules,
    messageTtlMs: get(SETTINGS.messageTtl),
    expiresMs: get(SETTINGS.expires),
    messagesMax: get(SETTINGS.maxLength),
    messageBytesMax: get(SETTINGS.maxLengthBytes),
    overflow,
    deadLetterExchange: get(SETTINGS.deadLetterExchange) as ExchangeName | undefined, // It need not exist.
    deadLetterRoutingKey: get(SETTINGS.deadLetterRoutingKey) as RoutingKey | undefined,
    ...(keepsUnroutable && { keepsUnroutable }),
    priorityMax,
    ...(priorities === 32 && groupKey === undefined && { hasStrictPriorities: true }),
    deliveryLimit: get(SETTINGS.deliveryLimit),
    retry: retrySettings(declared, policy),
    ...(deliveryRate && { deliveryRate }),
    keepDropped: (keepDropped.ms ?? keepDropped.bytesMax) === undefined ? undefined : keepDropped,
    consumerTimeoutMs: get(SETTINGS.consumerTimeout),
    singleActiveConsumer: get(SETTINGS.singleActiveConsumer) ?? false,
    groupKey,
    deduplication: get(SETTINGS.deduplication) === true ? deduplicationSettings(declared, policy) : undefined,
    traceSamplingRate: get(SETTINGS.traceSamplingRate),
    selector: get(SETTINGS.selector),
    noLocal: get(SETTINGS.noLocal),
    lazy: get(SETTINGS.mode) === 'lazy',
    mirroring: isExclusive ? undefined : mirroring,
    stream: undefined,
  }
}

function withoutGroupKey({ 'message-group-key': _groupKey, ...others }: PolicyDefinition): PolicyDefinition {
  return others
}

function effectiveValues(type: QueueType, declared: FieldTable, policy: PolicyDefinition): QueueSettings['values'] {
  if (declared.length === 0 && policy === NO_POLICY) return NO_VALUES

  const values: Record<string, unknown> = {}
  for (const [name, setting] of NAMED_SETTINGS) {
    const value = isApplied(setting[type]) ? effectiveValue(setting, declared, policy) : undefined
    if (value !== undefined) values[name] = value
  }
  return values
}

/** Hot. The effective value of each row of `SETTINGS`, by the row's name. */
export function valuesOf({ values }: Pick<QueueSettings, 'values'>): SettingValues {
  return values as SettingValues // As `effectiveValues` has stored them.
}

/** The rows of the settings that a queue has. The value `false` counts as no setting. */
export function settingsIn({ values }: Pick<QueueSettings, 'values'>): readonly Setting<unknown>[] {
  if (values === NO_VALUES) return []
  return NAMED_SETTINGS.filter(([name]) => (values[name] ?? false) !== false).map(([, setting]) => setting)
}

function dormancyOf(rows: readonly Setting<unknown>[]): SettingDormancy {
  if (rows.every(({ dormancy }) => dormancy === 'sleeps')) return 'sleeps'
  return rows.some(({ dormancy }) => dormancy === 'staysOpen') ? 'staysOpen' : 'wakesOnPublish'
}

/** Starts from a queue without settings, so that no policy key for queues has an effect on a stream. */
function settingsOfStream(declared: FieldTable, policy: PolicyDefinition): QueueSettings {
  const get = <Value>(setting: ValueSource<Value>) => effectiveValue(setting, declared, policy)
  const stream: StreamSettings = {
    bytesMax: get({ ...SETTINGS.maxLengthBytes, type: STREAM_COUNT }),
    ageMsMax: parseAgeMs(get(SETTINGS.maxAge) ?? ''),
    segmentBytes: get(SETTINGS.segmentBytes) ?? STREAM_SEGMENT_BYTES,
    compactionKey: get(SETTINGS.compactionKey),
  }
  return {
    ...mergedSettings([], NO_POLICY, false),
    type: 'stream',
    values: { ...effectiveValues('stream', declared, policy), maxLengthBytes: stream.bytesMax },
    consumerTimeoutMs: get(SETTINGS.consumerTimeout),
    traceSamplingRate: get(SETTINGS.traceSamplingRate),
    mirroring: groupSettings(get(SETTINGS.initialClusterSize) || ALL_NODES, 0),
    stream,
  }
}

function effectiveValue<Value>(
  setting: ValueSource<Value>,
  declared: FieldTable,
  policy = NO_POLICY,
): Value | undefined {
  const field = tableLookup(declared, setting.argument)
  const fromArgument = field && setting.type.readArgument(field)
  const fromPolicy = setting.policy && (policy[setting.policy.key] as Value | undefined) // Validated when it was set.
  return (fromArgument ?? fromPolicy) === undefined ? undefined : setting.type.merge(fromArgument, fromPolicy)
}

/** `classic` if the type is absent, or unknown: `checkQueueArguments` refuses an unknown one. */
export function queueTypeOf(declared: FieldTable): QueueType {
  if (declared.length === 0) return 'classic'
  return effectiveValue(SETTINGS.queueType, declared) ?? 'classic'
}

/** The policy's retry type wins over the argument's, as in RabbitMQ 4.3. */
export function retrySettings(declared: FieldTable, policy: PolicyDefinition): RetrySettings | undefined {
  const type = policy['delayed-retry-type'] ?? effectiveValue(SETTINGS.retryType, declared)
  const firstMs = effectiveValue(SETTINGS.retryMin, declared, policy)
  if (type === undefined || type === 'disabled' || firstMs === undefined) return undefined
  const multiplier = effectiveValue(SETTINGS.retryMultiplier, declared, policy)
  // Without a maximum all delays are equal, as in RabbitMQ, unless a multiplier makes them grow.
  const defaultMs = multiplier === undefined ? firstMs : EXPIRY_MS_MAX
  return { type, firstMs, longestMs: effectiveValue(SETTINGS.retryMax, declared, policy) ?? defaultMs, multiplier }
}

function deliveryRateSettings(declared: FieldTable, policy: PolicyDefinition): DeliveryRateSettings | undefined {
  const perSecond = perSecondOf(effectiveValue(SETTINGS.deliveryRate, declared, policy))
  if (perSecond === undefined) return undefined

  // Before the flag was enabled, the argument may have been accepted with the value 0.
  const burst = effectiveValue(SETTINGS.deliveryBurst, declared, policy) || Math.ceil(perSecond / BURSTS_PER_SECOND)
  return { perSecond, burst }
}

/** For a queue, or for an exchange of type `x-message-deduplication`. */
export function deduplicationSettings(declared: FieldTable, policy?: PolicyDefinition): DeduplicationSettings {
  return {
    idsMax: effectiveValue(SETTINGS.cacheSize, declared, policy),
    ttlMs: effectiveValue(SETTINGS.cacheTtl, declared, policy),
  }
}

/** The size of the group, not `minInSync`, decides how many replicas must be in sync. */
function groupSettings(size: number, target: number): MirroringSettings {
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

function mirroringSettings(policy: PolicyDefinition): MirroringSettings | undefined {
  const places = mirrorPlaces(policy)
  if (places === undefined) return undefined
  return {
    ...places,
    syncMode: policy['ha-sync-mode'],
    syncBatchSize: policy['ha-sync-batch-size'] ?? SYNC_BATCH_SIZE,
    promoteOnShutdown: policy['ha-promote-on-shutdown'] ?? 'when-synced',
    // RabbitMQ's default is `always`, which gives confirmed messages away.
    promoteOnFailure: policy['ha-promote-on-failure'] ?? 'when-synced',
    minInSync: policy['min-in-sync'] ?? 1,
  }
}

function mirrorPlaces(policy: PolicyDefinition): MirrorPlaces | undefined {
  const { 'ha-mode': mode, 'ha-params': params } = policy
  if (mode === 'all') return { mode }
  if (mode === 'exactly' && typeof params === 'number') return { mode, count: params }
  if (mode === 'nodes' && Array.isArray(params)) return { mode, nodes: params as readonly NodeName[] } // Only compared.
  return undefined
}
