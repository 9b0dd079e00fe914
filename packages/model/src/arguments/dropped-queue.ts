/**
 * What a queue has dropped lies in another one for a while, if it is told to keep it: that one is made when there is something to keep, is
 * replicated as its queue is, and goes with it.
 */

import { type FieldTable, tableLookup } from '@warren/codec'
import type { DeclareQueue } from '../schema/command.ts'
import { droppedQueueName, isOwnQueue } from '../schema/names.ts'
import type { PolicyDefinition, QueueRecord } from '../schema/record.ts'

/** Of a queue that has what another one keeps: the name of that one. Whoever reads a list of arguments learns it. */
const RETAINED_FROM = 'x-retained-from'

/** Of a policy, what holds for such a queue as well. */
const REPLICATION_KEY = /^ha-|^min-in-sync$/

/** Whether the queue keeps what it drops. What has a dead-letter exchange goes there instead. */
export function isRetaining({ name, durable, settings }: Pick<QueueRecord, 'name' | 'durable' | 'settings'>): boolean {
  const { keepDropped, deadLetterExchange } = settings
  return keepDropped !== undefined && deadLetterExchange === undefined && durable && !isOwnQueue(name)
}

/** On the node that leads `queue`. Its messages count against the limits of the user who declared `queue`. */
export function declareDroppedQueue(queue: QueueRecord): DeclareQueue {
  const { vhost, name, leader, arguments: declared, declaredBy } = queue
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
    arguments: droppedQueueArguments(name, declared),
    ...(declaredBy === undefined ? {} : { user: declaredBy }),
  }
}

/** Of the queue that has what `queue` keeps, which `declared` so: of the same type, with as many replicas. */
export function droppedQueueArguments(queue: string, declared: FieldTable): FieldTable {
  const shared = declared.filter(({ name }) => name === 'x-queue-type' || name.startsWith('x-quorum-'))
  const size = tableLookup(declared, 'x-retain-dropped-bytes')
  const limit = size === undefined ? [] : [{ name: 'x-max-length-bytes', value: size }]
  return [...shared, ...limit, { name: RETAINED_FROM, value: { type: 'longstr', value: queue } }]
}

/** What the policy of a queue says to the one that has what it keeps: where its replicas are, and how much it may be. */
export function keepDroppedPolicy(declared: FieldTable, policy: PolicyDefinition): PolicyDefinition {
  if (declared.length === 0 || tableLookup(declared, RETAINED_FROM) === undefined) return policy
  const shared = Object.fromEntries(Object.entries(policy).filter(([key]) => REPLICATION_KEY.test(key)))
  const bytesMax = policy['retain-dropped-bytes']
  return bytesMax === undefined ? shared : { ...shared, 'max-length-bytes': bytesMax }
}
