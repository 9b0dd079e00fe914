/**
 * Declares every queue argument with its policy key. Validation, feature flags, effective values, dormancy, the console,
 * ctl's help and the migration all follow from these rows. `Setting` describes their fields.
 */

import { NO_LOCAL_ARGUMENT, SELECTOR_ARGUMENT } from '../schema/argument-names.ts'
import type { FeatureFlag } from '../schema/feature-flags.ts'
import { BASIC_SETTINGS } from './settings/basic-settings.ts'
import {
  ALL_TYPES,
  type MissingFeature,
  mustBe,
  mustBePositive,
  QUEUES_ONLY,
  type Setting,
} from './settings/setting.ts'
import { STREAM_SETTINGS } from './settings/stream-settings.ts'
import {
  BOOLEAN,
  CAPPED_POSITIVE,
  DELIVERY_RATE,
  DELIVERY_RATE_FORMS,
  GROUP_KEY,
  oneOf,
  POSITIVE,
  POSITIVE_DURATION_MS,
  POSITIVE_OR_DIGITS,
  perSecondOf,
  policyFirst,
  QUEUE_TEXT,
  SAMPLING_RATE,
  SELECTOR,
  TEXT,
} from './settings/value-types.ts'

const RATE_LIMIT: MissingFeature = {
  lacks: 'a limit on the delivery rate (x-max-delivery-rate)',
  isInEffect: ({ deliveryRate }) => deliveryRate !== undefined,
}
const RETRY: MissingFeature = {
  lacks: 'delayed retry (x-delayed-retry-*)',
  except: 'quorumQueuesSince4.3',
  isInEffect: ({ retry }) => retry !== undefined,
}
const RETENTION: MissingFeature = { lacks: 'retention of dropped messages (x-retain-dropped)' }
const DEDUPLICATION: MissingFeature = {
  lacks: 'deduplication (x-message-deduplication)',
  except: 'deduplicationPlugin',
  isInEffect: ({ deduplication }) => deduplication !== undefined,
}

/** In the order in which RabbitMQ checks arguments, because the first failure is the one that is reported. */
export const SETTINGS = {
  ...BASIC_SETTINGS,
  deliveryRate: {
    argument: 'x-max-delivery-rate',
    type: DELIVERY_RATE,
    policy: {
      key: 'max-delivery-rate',
      invalid: mustBe(DELIVERY_RATE_FORMS),
      operator: { numberOf: perSecondOf },
    },
    flag: undefined,
    classic: 'checked',
    quorum: 'checked',
    stream: 'foreign',
    admission: 'none',
    removesMessages: false,
    dormancy: 'sleeps',
    label: 'rate limit',
    form: {
      title: 'Max delivery rate',
      kind: 'text',
      help: 'The most messages that all consumers together receive, for example 5/s, 10/m or 100/h.',
    },
    rabbitmq: RATE_LIMIT,
  },
  deliveryBurst: {
    argument: 'x-max-delivery-burst',
    type: CAPPED_POSITIVE,
    policy: { key: 'max-delivery-burst', invalid: mustBePositive, operator: {} },
    flag: undefined,
    classic: 'checked',
    quorum: 'checked',
    stream: 'foreign',
    admission: 'none',
    removesMessages: false,
    dormancy: 'sleeps',
    label: undefined,
    form: {
      title: 'Max delivery burst',
      kind: 'count',
      help: 'The most messages delivered at once under a rate limit. The default is a tenth of the rate per second, at least 1.',
    },
    rabbitmq: RATE_LIMIT,
  },
  groupKey: {
    argument: 'x-message-group-key',
    type: GROUP_KEY,
    policy: {
      key: 'message-group-key',
      invalid: 'message group key. Must be the name of a header',
    },
    flag: undefined,
    ...QUEUES_ONLY,
    admission: 'none',
    removesMessages: false,
    dormancy: 'staysOpen',
    label: 'message groups',
    form: {
      title: 'Message group key',
      kind: 'text',
      help: 'Messages with the same value in this header go to one consumer at a time.',
    },
    rabbitmq: { lacks: 'message groups (x-message-group-key)' },
  },
  retryType: {
    argument: 'x-delayed-retry-type',
    type: oneOf(['all', 'failed', 'returned', 'disabled'], (value) => ({ kind: 'unsupportedRetryType', value })),
    policy: {
      key: 'delayed-retry-type',
      invalid: 'delayed retry type. Must be one of: all, failed, returned, disabled',
      operator: {},
    },
    flag: undefined,
    ...QUEUES_ONLY,
    admission: 'none',
    removesMessages: false,
    dormancy: 'sleeps',
    label: 'delayed retry',
    form: {
      title: 'Delayed retry',
      kind: 'text',
      help: 'Which requeued messages are delayed: all, failed (rejected, or the consumer was lost) or returned (nacked).',
    },
    rabbitmq: RETRY,
  },
  retryMin: {
    argument: 'x-delayed-retry-min',
    type: CAPPED_POSITIVE,
    policy: {
      key: 'delayed-retry-min',
      invalid: 'delayed retry minimum delay. Must be a positive integer',
      operator: { merge: Math.max },
    },
    flag: undefined,
    ...QUEUES_ONLY,
    admission: 'none',
    removesMessages: false,
    dormancy: 'sleeps',
    label: undefined,
    form: { title: 'Minimum retry delay', kind: 'duration', help: 'The delay before the first retry.' },
    rabbitmq: RETRY,
  },
  retryMax: {
    argument: 'x-delayed-retry-max',
    type: CAPPED_POSITIVE,
    policy: {
      key: 'delayed-retry-max',
      invalid: 'delayed retry maximum delay. Must be a positive integer',
      operator: {},
    },
    flag: undefined,
    ...QUEUES_ONLY,
    admission: 'none',
    removesMessages: false,
    dormancy: 'sleeps',
    label: undefined,
    form: { title: 'Maximum retry delay', kind: 'duration', help: 'Without a maximum, the delay is constant.' },
    rabbitmq: RETRY,
  },
  retryMultiplier: {
    argument: 'x-delayed-retry-multiplier',
    type: CAPPED_POSITIVE,
    policy: {
      key: 'delayed-retry-multiplier',
      invalid: 'delayed retry multiplier. Must be a positive integer',
      operator: {},
    },
    flag: undefined,
    ...QUEUES_ONLY,
    admission: 'none',
    removesMessages: false,
    dormancy: 'sleeps',
    label: undefined,
    form: {
      title: 'Retry delay multiplier',
      kind: 'count',
      help: 'Without a multiplier, each retry adds the minimum delay.',
    },
    rabbitmq: RETRY,
  },
  retainDropped: {
    argument: 'x-retain-dropped',
    type: POSITIVE_DURATION_MS,
    policy: {
      key: 'retain-dropped',
      invalid: 'time to keep dropped messages for. Must be a positive integer',
      operator: {},
    },
    flag: undefined,
    ...QUEUES_ONLY,
    admission: 'none',
    removesMessages: false,
    dormancy: 'sleeps',
    label: 'retain dropped',
    form: {
      title: 'Dropped message retention',
      kind: 'duration',
      help: 'How long dropped messages can be browsed and restored. With a dead letter exchange, only unroutable ones are kept.',
    },
    rabbitmq: RETENTION,
  },
  retainDroppedBytes: {
    argument: 'x-retain-dropped-bytes',
    type: POSITIVE,
    policy: {
      key: 'retain-dropped-bytes',
      invalid: 'size of dropped messages to keep. Must be a positive integer',
      operator: {},
    },
    flag: undefined,
    ...QUEUES_ONLY,
    admission: 'none',
    removesMessages: false,
    dormancy: 'sleeps',
    label: 'retain dropped bytes',
    form: {
      title: 'Dropped message size limit',
      kind: 'bytes',
      help: 'For example 64 MiB. The oldest messages are deleted first.',
    },
    rabbitmq: RETENTION,
  },
  deduplication: {
    argument: 'x-message-deduplication',
    type: BOOLEAN,
    isUncompared: true,
    policy: { key: 'x-message-deduplication', invalid: mustBe('true or false') },
    flag: undefined,
    ...QUEUES_ONLY,
    admission: 'discards',
    removesMessages: false,
    dormancy: 'sleeps',
    label: 'deduplication',
    form: {
      title: 'Message deduplication',
      kind: 'yes',
      help: 'Discards messages with a repeated x-deduplication-header.',
    },
    rabbitmq: DEDUPLICATION,
  },
  cacheSize: {
    argument: 'x-cache-size',
    type: POSITIVE_OR_DIGITS,
    isUncompared: true,
    policy: { key: 'x-cache-size', invalid: mustBePositive },
    flag: undefined,
    ...ALL_TYPES,
    admission: 'none',
    removesMessages: false,
    dormancy: 'sleeps',
    label: undefined,
    form: { title: 'Deduplication cache size', kind: 'count', help: 'The number of recent IDs to cache.' },
    rabbitmq: DEDUPLICATION,
  },
  cacheTtl: {
    argument: 'x-cache-ttl',
    type: POSITIVE_OR_DIGITS,
    isUncompared: true,
    policy: { key: 'x-cache-ttl', invalid: mustBePositive },
    flag: undefined,
    ...ALL_TYPES,
    admission: 'none',
    removesMessages: false,
    dormancy: 'sleeps',
    label: undefined,
    form: {
      title: 'Deduplication cache TTL',
      kind: 'duration',
      help: 'How long a message ID is cached. For a queue, the default is until its message leaves.',
    },
    rabbitmq: DEDUPLICATION,
  },
  traceSamplingRate: {
    argument: 'x-trace-sampling-rate',
    type: SAMPLING_RATE,
    isUncompared: true,
    policy: {
      key: 'trace-sampling-rate',
      invalid: 'trace sampling rate. Must be a number from 0 to 1',
    },
    flag: undefined,
    ...ALL_TYPES,
    admission: 'none',
    removesMessages: false,
    dormancy: 'sleeps',
    label: 'traced',
    form: {
      title: 'Trace sampling rate',
      kind: 'number',
      help: 'The fraction of messages traced with OpenTelemetry, from 0 to 1, in addition to those sampled by clients.',
    },
    rabbitmq: { lacks: 'message tracing (x-trace-sampling-rate)' },
  },
  selector: {
    argument: SELECTOR_ARGUMENT,
    type: SELECTOR,
    policy: undefined,
    flag: undefined,
    ...ALL_TYPES,
    admission: 'discards',
    removesMessages: false,
    dormancy: 'wakesOnPublish',
    label: 'selector',
    form: undefined,
    rabbitmq: { lacks: 'a selector for publishes (x-jms-selector)' },
  },
  noLocal: {
    argument: NO_LOCAL_ARGUMENT,
    type: QUEUE_TEXT,
    policy: undefined,
    flag: undefined,
    ...ALL_TYPES,
    admission: 'discards',
    removesMessages: false,
    dormancy: 'wakesOnPublish',
    label: 'no local',
    form: undefined,
    rabbitmq: { lacks: 'the exclusion of a publisher (x-jms-no-local)' },
  },
  expiresStrategy: {
    argument: 'x-expires-strategy',
    // The policy wins, so that an operator can enforce `expires` with the strategy `drop`.
    type: policyFirst(oneOf(['drop', 'dead-letter', 'when-empty'])),
    policy: { key: 'expires-strategy', invalid: mustBe('"drop", "dead-letter" or "when-empty"'), operator: {} },
    flag: undefined,
    ...QUEUES_ONLY,
    admission: 'none',
    removesMessages: true,
    dormancy: 'sleeps',
    label: undefined,
    form: {
      title: 'Auto expire strategy',
      kind: 'text',
      help: 'drop deletes an expired queue with its messages; dead-letter first dead-letters them; when-empty waits until none is left.',
    },
    rabbitmq: {
      lacks: 'queue expiry without message loss (x-expires-strategy)',
      isInEffect: ({ expiresMs, values }) => expiresMs !== undefined && values['expiresStrategy'] !== 'drop',
    },
  },
  // See state/spread.ts for its effect.
  placementTag: {
    argument: 'x-member-placement-tag',
    type: policyFirst(TEXT),
    policy: { key: 'member-placement-tag', invalid: mustBe('the name of a node tag'), operator: {} },
    flag: undefined,
    classic: 'ignored',
    quorum: 'uncompared',
    stream: 'ignored',
    admission: 'none',
    removesMessages: false,
    dormancy: 'sleeps',
    label: 'placement tag',
    form: {
      title: 'Member placement tag',
      kind: 'text',
      help: 'The name of a tag in node_tags, for example az. The replicas are spread over its values.',
    },
    rabbitmq: { lacks: 'placement by a node tag (x-member-placement-tag)', except: 'quorumQueuesSince4.4' },
  },
  ...STREAM_SETTINGS,
} satisfies Record<string, Setting<unknown>>

type Rows = typeof SETTINGS

/** The effective values by the names of the rows. A value is undefined unless the queue has the setting. */
export type SettingValues = {
  readonly [Name in keyof Rows]: ReturnType<Rows[Name]['type']['merge']>
}

export const NAMED_SETTINGS: readonly (readonly [name: string, setting: Setting<unknown>])[] = Object.entries(SETTINGS)
export const ALL_SETTINGS: readonly Setting<unknown>[] = Object.values(SETTINGS)

/** The arguments that have an effect on a queue of some type. */
export const QUEUE_ARGUMENTS: readonly string[] = ALL_SETTINGS.map(({ argument }) => argument)

/** A policy with one of these keys can remove messages, or the queue. */
export const REMOVING_POLICY_KEYS: readonly string[] = ALL_SETTINGS.flatMap(({ policy, removesMessages }) =>
  removesMessages && policy !== undefined ? [policy.key] : [],
)

const BY_ARGUMENT = new Map(ALL_SETTINGS.map((setting) => [setting.argument, setting]))

export function settingOf(argument: string): Setting<unknown> | undefined {
  return BY_ARGUMENT.get(argument)
}

/** The flag without which the argument cannot be declared, unless that flag is `enabled`. */
export function disabledFlagOfArgument(argument: string, enabled: ReadonlySet<string>): FeatureFlag | undefined {
  const flag = settingOf(argument)?.flag
  return flag === undefined || enabled.has(flag.name) ? undefined : flag
}

/** A consumer can have this argument too, with the same values. */
export const CONSUMER_TIMEOUT = SETTINGS.consumerTimeout
