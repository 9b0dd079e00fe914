/** The checks of `queue.declare`, with RabbitMQ 3.10's order and errors. The arguments are declared in setting-table.ts. */
import { type FieldTable, type FieldValue, longstr, tableLookup } from '@warren/codec'
import type { QueueName, VhostName } from '@warren/kernel'
import { wasComparedArgument, wasUnknownArgument, wasUnvalidatedArgument } from '../formats/old-definitions.ts'
import { oldQueueTypeRefusal } from '../formats/old-refusals.ts'
import type { ArgumentDetail, DomainError } from '../schema/domain-error.ts'
import { QUEUE_TYPES } from '../schema/queue-types.ts'
import type { QueueType } from '../schema/record.ts'
import { type Difference, differentArgument, differentValue } from './field-equality.ts'
import { queueTypeOf } from './queue-settings.ts'
import { ALL_SETTINGS, disabledFlagOfArgument, SETTINGS, settingOf } from './setting-table.ts'
import { isRefused } from './settings/setting.ts'

type QueueArgumentProblem =
  | { readonly kind: 'invalidArgument'; readonly argument: string; readonly detail: ArgumentDetail }
  | { readonly kind: 'invalidArgumentType'; readonly argument: string; readonly type: string }
  | { readonly kind: 'argumentOfOtherQueueType'; readonly argument: string; readonly queueType: QueueType }

const QUEUE_TYPE = SETTINGS.queueType.argument
const DEAD_LETTER_EXCHANGE = SETTINGS.deadLetterExchange.argument

/**
 * Returns the first problem with a new queue's arguments. Ignores unknown arguments and those whose flag is not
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
  // A node of the previous release accepts any later argument, and all nodes must decide alike.
  const isKnown = (name: string): boolean =>
    disabledFlagOfArgument(name, enabled) === undefined && !wasUnknownArgument(enabled, name)
  const given = declared.map(({ name }) => settingOf(name))
  for (const { argument, type, [queueType]: support } of ALL_SETTINGS.filter((row) => given.includes(row))) {
    const isValidated = support === 'checked' || support === 'uncompared'
    const value = tableLookup(declared, argument)
    if (value === undefined || !isValidated) continue
    if (!isKnown(argument) || wasUnvalidatedArgument(enabled, argument)) continue
    const detail = type.checkArgument(value, declared)
    if (detail !== undefined) return { kind: 'invalidArgument', argument, detail }
  }

  const foreign = declared.find(({ name }) => isRefused(settingOf(name)?.[queueType] ?? 'ignored') && isKnown(name))
  return foreign === undefined ? undefined : { kind: 'argumentOfOtherQueueType', argument: foreign.name, queueType }
}

/** Returns the first argument of the queue's type that a redeclare changes. An absent type counts as `classic`. */
export function differentQueueArgument(
  received: FieldTable,
  current: FieldTable,
  enabled: ReadonlySet<string>,
): Difference | undefined {
  if (received.length === 0 && current.length === 0) return undefined
  const queueType = queueTypeOf(current)
  for (const { argument, isUncompared, [queueType]: support } of ALL_SETTINGS) {
    const mayDiffer = isUncompared && !wasComparedArgument(enabled, argument)
    const isCompared = !mayDiffer && (support === 'checked' || support === 'unvalidated')
    if (!isCompared) continue
    const difference = differentArgument(argument, received, current)
    if (difference === undefined) continue
    if (argument !== QUEUE_TYPE || differentValue(argument, typeValue(received), typeValue(current)) !== undefined) {
      return difference
    }
  }
  return undefined
}

/**
 * Adds the vhost's default queue type if the arguments name none and the queue's properties allow it, as in RabbitMQ.
 */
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
  const oldRefusal = oldQueueTypeRefusal(enabled, type)
  if (oldRefusal !== undefined) return oldRefusal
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
