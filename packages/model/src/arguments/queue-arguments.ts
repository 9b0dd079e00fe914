/** The arguments of queue.declare: which exist for which type of queue, which values pass, and the settings they make (RabbitMQ 3.10). */

import { type FieldTable, type FieldValue, longstr, tableLookup } from '@warren/codec'
import type { ExchangeName, QueueName, RoutingKey, VhostName } from '@warren/kernel'
import type { ArgumentDetail, DomainError } from '../schema/domain-error.ts'
import { DELAYED_RETRY, DROPPED_RETENTION, MESSAGE_GROUPS, MESSAGE_TRACES } from '../schema/feature-flags.ts'
import { isQueueType, QUEUE_TYPE_NAMES, QUEUE_TYPES } from '../schema/queue-types.ts'
import type { QueueOverflow, QueueSettings, QueueType } from '../schema/record.ts'
import {
  type ArgumentCheck,
  checkBool,
  checkCount,
  checkDeadLetterRoutingKey,
  checkExpires,
  checkExpiry,
  checkGroupKey,
  checkPositive,
  checkPriority,
  checkString,
  checkVersion,
  checkWord,
  DEAD_LETTER_EXCHANGE,
} from './value-types.ts'
import { type Difference, differentArgument, differentValue } from './argument-equivalence.ts'
import { boolOf, integerOf, stringOf } from './argument-values.ts'
import { DEDUPLICATION_CHECKS, MESSAGE_DEDUPLICATION } from './deduplication-arguments.ts'
import { KEEP_DROPPED_ARGUMENTS } from './keep-dropped-arguments.ts'
import { RETRY_ARGUMENTS } from './retry-arguments.ts'
import { checkTraceRate, TRACE_ARGUMENT } from './trace-argument.ts'

export type QueueArgumentProblem =
  | { readonly kind: 'invalidArgument'; readonly argument: string; readonly detail: ArgumentDetail }
  | { readonly kind: 'invalidArgumentType'; readonly argument: string; readonly type: string }
  | { readonly kind: 'argumentOfOtherQueueType'; readonly argument: string; readonly queueType: QueueType }

const QUEUE_TYPE = 'x-queue-type'
const GROUP_KEY = 'x-message-group-key'
/** RabbitMQ's `quorum_cluster_size`. */
const GROUP_SIZE = 3

const NO_SETTINGS: QueueArgumentSettings = {
  type: 'classic',
  messageTtlMs: undefined,
  expiresMs: undefined,
  messagesMax: undefined,
  messageBytesMax: undefined,
  overflow: undefined,
  deadLetterExchange: undefined,
  deadLetterRoutingKey: undefined,
  priorityMax: undefined,
  deliveryLimit: undefined,
  consumerTimeoutMs: undefined,
  singleActiveConsumer: false,
  groupKey: undefined,
  deduplicates: undefined,
  mode: undefined,
  groupSize: GROUP_SIZE,
  groupTarget: 0,
}

const checkOverflow = checkWord(['drop-head', 'reject-publish', 'reject-publish-dlx'], () => ({
  kind: 'invalidOverflow',
}))
const checkQueueType = checkWord(QUEUE_TYPE_NAMES, (value) => ({ kind: 'unsupportedQueueType', value }))
const checkLeaderLocator = checkWord(['client-local', 'balanced', 'random', 'least-leaders'], () => ({
  kind: 'invalidLocator',
}))

/** In the order in which RabbitMQ looks: the first failure is the one that is told. */
const ARGUMENTS: ReadonlyMap<string, ArgumentCheck> = new Map<string, ArgumentCheck>([
  ['x-expires', checkExpires],
  ['x-message-ttl', checkExpiry],
  [DEAD_LETTER_EXCHANGE, checkString],
  ['x-dead-letter-routing-key', checkDeadLetterRoutingKey],
  ['x-dead-letter-strategy', checkWord(['at-most-once', 'at-least-once'], () => ({ kind: 'invalidStrategy' }))],
  ['x-max-length', checkCount],
  ['x-max-length-bytes', checkCount],
  ['x-max-in-memory-length', checkCount],
  ['x-max-in-memory-bytes', checkCount],
  ['x-max-priority', checkPriority],
  ['x-overflow', checkOverflow],
  ['x-queue-mode', checkWord(['default', 'lazy'], (value) => ({ kind: 'unsupportedMode', value }))],
  ['x-queue-version', checkVersion],
  ['x-single-active-consumer', checkBool],
  [QUEUE_TYPE, checkQueueType],
  ['x-quorum-initial-group-size', checkPositive],
  ['x-queue-master-locator', checkWord(['client-local', 'min-masters', 'random'], () => ({ kind: 'invalidLocator' }))],
  ['x-queue-leader-locator', checkLeaderLocator], // RabbitMQ has it for quorum queues and streams only.
  ['x-delivery-limit', checkCount], // RabbitMQ has it for quorum queues only.
  ['x-consumer-timeout', checkCount],
  [GROUP_KEY, checkGroupKey], // Not RabbitMQ's.
  ...RETRY_ARGUMENTS, // RabbitMQ has them for quorum queues only, as it has these.
  ...KEEP_DROPPED_ARGUMENTS,
])

/** Older members know nothing of these, and take any value. */
const FLAG_OF: ReadonlyMap<string, string> = new Map([
  [GROUP_KEY, MESSAGE_GROUPS.name],
  [TRACE_ARGUMENT, MESSAGE_TRACES.name],
  ...RETRY_ARGUMENTS.map(([name]) => [name, DELAYED_RETRY.name] as const),
  ...KEEP_DROPPED_ARGUMENTS.map(([name]) => [name, DROPPED_RETENTION.name] as const),
])

/** Those that a re-declare may give other values. */
const UNCOMPARED_ARGUMENTS: ReadonlyMap<string, ArgumentCheck> = new Map([
  ...DEDUPLICATION_CHECKS,
  [TRACE_ARGUMENT, checkTraceRate],
])

/**
 * The first thing wrong with the arguments of a new queue, or undefined. Unknown arguments pass, those among them whose feature flag is not
 * `enabled`.
 */
export function checkQueueArguments(
  declared: FieldTable,
  enabled: ReadonlySet<string>,
): QueueArgumentProblem | undefined {
  if (declared.length === 0) return undefined
  const exchange = tableLookup(declared, DEAD_LETTER_EXCHANGE)
  if (exchange !== undefined && exchange.type !== 'longstr') {
    return { kind: 'invalidArgumentType', argument: DEAD_LETTER_EXCHANGE, type: exchange.type }
  }
  const queueType = queueTypeOf(declared)
  const rules = QUEUE_TYPES[queueType].arguments
  for (const [argument, check] of [...ARGUMENTS, ...UNCOMPARED_ARGUMENTS]) {
    if (rules.refused.includes(argument) || rules.unvalidated.includes(argument)) continue
    const value = tableLookup(declared, argument)
    const flag = FLAG_OF.get(argument)
    const isKnown = flag === undefined || enabled.has(flag)
    const detail = value === undefined || !isKnown ? undefined : check(value, declared)
    if (detail !== undefined) return { kind: 'invalidArgument', argument, detail }
  }
  const foreign = declared.find((entry) => rules.refused.includes(entry.name))
  return foreign === undefined ? undefined : { kind: 'argumentOfOtherQueueType', argument: foreign.name, queueType }
}

/** The first argument that a re-declare gives another value, of those that the queue's type knows. An absent type is `classic`. */
export function differentQueueArgument(received: FieldTable, current: FieldTable): Difference | undefined {
  if (received.length === 0 && current.length === 0) return undefined
  const { refused, uncompared } = QUEUE_TYPES[queueTypeOf(current)].arguments
  for (const argument of ARGUMENTS.keys()) {
    if (refused.includes(argument) || uncompared.includes(argument)) continue
    const difference = differentArgument(argument, received, current)
    if (difference === undefined) continue
    if (argument !== QUEUE_TYPE || differentValue(argument, typeValue(received), typeValue(current)) !== undefined) {
      return difference
    }
  }
  return undefined
}

/** What the arguments alone say: `overflow` and `mode` are undefined where they say nothing. */
export interface QueueArgumentSettings
  extends Omit<
    QueueSettings,
    'overflow' | 'retry' | 'keepDropped' | 'lazy' | 'mirroring' | 'deduplication' | 'traceSamplingRate'
  > {
  readonly deduplicates: boolean | undefined
  readonly overflow: QueueOverflow | undefined
  readonly mode: string | undefined
  /** Replicas of a quorum queue: when it is declared, and whenever there are nodes for them. */
  readonly groupSize: number
  readonly groupTarget: number
}

/** Of arguments that passed `checkQueueArguments`. */
export function queueArgumentSettings(declared: FieldTable): QueueArgumentSettings {
  if (declared.length === 0) return NO_SETTINGS
  return {
    type: queueTypeOf(declared),
    messageTtlMs: integerOf(declared, 'x-message-ttl'),
    expiresMs: integerOf(declared, 'x-expires'),
    messagesMax: integerOf(declared, 'x-max-length'),
    messageBytesMax: integerOf(declared, 'x-max-length-bytes'),
    overflow: stringOf(declared, 'x-overflow') as QueueOverflow | undefined, // Checked by `checkOverflow`.
    deadLetterExchange: stringOf(declared, DEAD_LETTER_EXCHANGE) as ExchangeName | undefined, // Need not exist.
    deadLetterRoutingKey: stringOf(declared, 'x-dead-letter-routing-key') as RoutingKey | undefined,
    priorityMax: integerOf(declared, 'x-max-priority'),
    deliveryLimit: integerOf(declared, 'x-delivery-limit'),
    consumerTimeoutMs: integerOf(declared, 'x-consumer-timeout'),
    singleActiveConsumer: boolOf(declared, 'x-single-active-consumer'),
    groupKey: stringOf(declared, GROUP_KEY),
    deduplicates: tableLookup(declared, MESSAGE_DEDUPLICATION) && boolOf(declared, MESSAGE_DEDUPLICATION),
    mode: stringOf(declared, 'x-queue-mode'),
    groupSize: integerOf(declared, 'x-quorum-initial-group-size') ?? GROUP_SIZE,
    groupTarget: integerOf(declared, 'x-quorum-target-group-size') ?? 0,
  }
}

/** `classic` if the type is absent, or unknown: `checkQueueArguments` refuses an unknown one. */
export function queueTypeOf(declared: FieldTable): QueueType {
  const name = stringOf(declared, QUEUE_TYPE)
  return isQueueType(name) ? name : 'classic'
}

/** With the type that the vhost wants, if the arguments name none, and there can be such a queue of that type (RabbitMQ). */
export function withDefaultType(declared: FieldTable, type: QueueType | undefined, queue: QueueProperties): FieldTable {
  const isFit = type !== undefined && type !== 'classic' && refusedProperty(type, queue) === undefined
  if (!isFit || tableLookup(declared, QUEUE_TYPE) !== undefined) return declared
  return [...declared, { name: QUEUE_TYPE, value: longstr(type) }]
}

interface QueueProperties {
  readonly durable: boolean
  readonly autoDelete: boolean
  readonly exclusive: boolean
}

/** Why `queue` cannot have this type, in the order of RabbitMQ's checks. */
export function queueTypeError(
  enabled: ReadonlySet<string>,
  type: QueueType,
  queue: QueueProperties & { readonly vhost: VhostName; readonly name: QueueName },
): DomainError | undefined {
  const flag = QUEUE_TYPES[type].featureFlags.find((name) => !enabled.has(name))
  if (flag !== undefined) return { kind: 'featureFlagDisabled', flag }
  const property = refusedProperty(type, queue)
  const { name, vhost } = queue
  return property === undefined ? undefined : { kind: 'invalidQueueProperty', property, entity: 'queue', name, vhost }
}

function refusedProperty(
  type: QueueType,
  queue: QueueProperties,
): 'auto-delete' | 'exclusive-owner' | 'non-durable' | undefined {
  if (!QUEUE_TYPES[type].isAlwaysDurable) return undefined
  if (queue.autoDelete) return 'auto-delete'
  if (queue.exclusive) return 'exclusive-owner'
  return queue.durable ? undefined : 'non-durable'
}

function typeValue(declared: FieldTable): FieldValue {
  return tableLookup(declared, QUEUE_TYPE) ?? longstr('classic')
}
