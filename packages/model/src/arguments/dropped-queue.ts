/**
 * The internal queue that stores another queue's dropped messages (`retain-dropped`). It is declared on first use,
 * replicated like its source queue and deleted with it.
 */

import { type FieldTable, tableLookup } from '@warren/codec'
import { QUORUM_PRIORITIES_ARGUMENT } from '../schema/argument-names.ts'
import type { DeclareQueue } from '../schema/command.ts'
import { droppedQueueName, roleOf } from '../schema/names.ts'
import type { PolicyDefinition, QueueRecord } from '../schema/record.ts'

/** The argument that marks such a queue and names its source queue. */
const RETAINED_FROM = 'x-retained-from'

/** The policy keys that it inherits from its source queue. */
const REPLICATION_KEY = /^ha-|^min-in-sync$/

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

/** Derives the internal queue's arguments from those of its source: the same type and number of replicas. */
export function droppedQueueArguments(queue: string, declared: FieldTable): FieldTable {
  const shared = declared.filter(({ name }) => name === 'x-queue-type' || name.startsWith('x-quorum-'))
  const size = tableLookup(declared, 'x-retain-dropped-bytes')
  const limit = size === undefined ? [] : [{ name: 'x-max-length-bytes', value: size }]
  return [...shared, ...limit, { name: RETAINED_FROM, value: { type: 'longstr', value: queue } }]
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
