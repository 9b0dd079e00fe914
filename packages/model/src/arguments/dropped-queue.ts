/**
 * The internal queue that stores another queue's dropped messages: all of them with `retain-dropped`, and otherwise those
 * that the broker routes to no queue. It is declared on first use, replicated like its source queue and deleted with it.
 *
 * DROPPED-1 Unroutable messages outlive the expiry or automatic deletion of their source. Their queue then expires once it
 * is empty, so that temporary queues leave no empty ones behind.
 */

import { type FieldTable, fieldInteger, tableLookup } from '@warren/codec'
import { QUORUM_PRIORITIES_ARGUMENT } from '../schema/argument-names.ts'
import type { DeclareQueue } from '../schema/command.ts'
import { droppedQueueName, isDelayQueue, isTransactionQueue, retainedFrom, roleOf } from '../schema/names.ts'
import type { PolicyDefinition, QueueRecord } from '../schema/record.ts'

/** The argument that marks such a queue and names its source queue. */
const RETAINED_FROM = 'x-retained-from'

/** The policy keys that it inherits from its source queue. */
const REPLICATION_KEY = /^ha-|^min-in-sync$/

/** Long enough for an operator to move the messages back in several steps. */
const EXPIRES_MS = 600_000
const EXPIRY_ARGUMENTS: FieldTable = [
  { name: 'x-expires', value: { type: 'long', value: EXPIRES_MS } },
  { name: 'x-expires-strategy', value: { type: 'longstr', value: 'when-empty' } },
]

/** Whether the queue or stream is of a kind whose unroutable messages are retained by default. */
export function mayRetainUnroutable({ name, durable }: Pick<QueueRecord, 'name' | 'durable'>): boolean {
  const { isInternal, serves } = roleOf(name)
  return durable && (!isInternal || (serves === 'exchange' && (isDelayQueue(name) || isTransactionQueue(name))))
}

/**
 * The arguments of the internal queue `name` once its source is gone (DROPPED-1). That of an exchange never expires,
 * because a release plan may refer to it.
 */
export function argumentsWithoutSource(name: string, declared: FieldTable): FieldTable {
  return mayLackSource(name, declared) ? declared : [...declared, ...EXPIRY_ARGUMENTS]
}

/** Whether the internal queue has the arguments of `argumentsWithoutSource`. */
export function mayLackSource(name: string, declared: FieldTable): boolean {
  return roleOf(retainedFrom(name) ?? '').isInternal || tableLookup(declared, 'x-expires') !== undefined
}

/** True if the queue stores its dropped messages. A dead-letter exchange takes precedence. */
export function isRetaining({ name, durable, settings }: Pick<QueueRecord, 'name' | 'durable' | 'settings'>): boolean {
  const { keepDropped, deadLetterExchange } = settings
  return keepDropped !== undefined && deadLetterExchange === undefined && durable && !roleOf(name).isInternal
}

/**
 * Places the internal queue on the leader of `queue`. Its messages count against the limits of the user who declared
 * `queue`.
 */
export function declareDroppedQueue(queue: QueueRecord): DeclareQueue {
  const { vhost, name, leader, arguments: declared, declaredBy, quorumDefaults } = queue
  return {
    kind: 'declareQueue',
    vhost,
    name: droppedQueueName(name),
    durable: true,
    autoDelete: false,
    exclusive: false,
    serverNamed: true,
    leader,
    mirrors: [],
    arguments: droppedQueueArguments(name, withoutQuorumPriorities(declared)),
    ...(quorumDefaults === undefined ? {} : { quorumDefaults: { groupSize: quorumDefaults.groupSize } }),
    ...(declaredBy === undefined ? {} : { user: declaredBy }),
  }
}

/** Derives the internal queue's arguments from those of its source: the same type and number of replicas. A stream gets a quorum queue. */
export function droppedQueueArguments(queue: string, declared: FieldTable): FieldTable {
  const type = tableLookup(declared, 'x-queue-type')
  const source = type?.type === 'longstr' && type.value === 'stream' ? quorumArgumentsLike(declared) : declared
  const shared = source.filter(({ name }) => name === 'x-queue-type' || name.startsWith('x-quorum-'))
  const size = tableLookup(source, 'x-retain-dropped-bytes')
  const limit = size === undefined ? [] : [{ name: 'x-max-length-bytes', value: size }]
  return [...shared, ...limit, { name: RETAINED_FROM, value: { type: 'longstr', value: queue } }]
}

function quorumArgumentsLike(stream: FieldTable): FieldTable {
  const size = tableLookup(stream, 'x-initial-cluster-size')
  const hasSize = size !== undefined && Number(fieldInteger(size) ?? 0) > 0
  return [
    { name: 'x-queue-type', value: { type: 'longstr', value: 'quorum' } },
    ...(hasSize ? [{ name: 'x-quorum-initial-group-size', value: size }] : []),
  ]
}

/**
 * For an internal queue, reduces the source queue's policy to replication and the size limit. Other queues get `policy`
 * unchanged.
 */
export function keepDroppedPolicy(declared: FieldTable, policy: PolicyDefinition): PolicyDefinition {
  if (declared.length === 0 || tableLookup(declared, RETAINED_FROM) === undefined) return policy
  const shared = Object.fromEntries(Object.entries(policy).filter(([key]) => REPLICATION_KEY.test(key)))
  const bytesMax = policy['retain-dropped-bytes']
  return bytesMax === undefined ? shared : { ...shared, 'max-length-bytes': bytesMax }
}

export function withoutQuorumPriorities(declared: FieldTable): FieldTable {
  return declared.filter(({ name }) => name !== QUORUM_PRIORITIES_ARGUMENT)
}
