/**
 * Describes objects and commands for the history. A description is built from selected fields, so that a password hash
 * or the value of a parameter cannot enter it.
 */
import { tableLookup } from '@warren/codec'
import type { ExchangeName, QueueName, VhostName } from '@warren/kernel'
import { isMqttSubscriberQueue } from '../routing/mqtt/subscription-bindings.ts'
import type { ChangeAction, ChangeSubject, ObjectKind } from '../schema/change-entry.ts'
import type { Command } from '../schema/command.ts'
import { retainedFrom, SERVER_NAMED_PREFIX } from '../schema/names.ts'
import { IMPORTED_DEFINITIONS, LAST_BACKUP, NODE_RECORDS } from '../schema/parameters.ts'
import type { BindingRecord, ExchangeRecord, ParameterRecord, QueueRecord } from '../schema/record.ts'

export interface ObjectLookup {
  queue(vhost: VhostName, name: QueueName): QueueRecord | undefined
  queueByUid(uid: QueueRecord['uid']): QueueRecord | undefined
  exchange(vhost: VhostName, name: ExchangeName): ExchangeRecord | undefined
}

/** The commands by which an operator changes a queue, each with its description. */
export const QUEUE_CHANGES: { readonly [Kind in Command['kind']]?: string } = {
  changeQueue: 'name or arguments',
  moveQueue: 'leader move',
  transferLeader: 'leader transfer',
  addReplica: 'replica added',
  removeReplica: 'replica removed',
  moveReplica: 'replica move',
  spreadReplicas: 'replica move',
  growReplicas: 'replicas added',
}

/** A queue that only a policy lets expire, or that is only not durable, is usually meant to stay. */
export function isTemporaryQueue(queue: QueueRecord): boolean {
  return (
    queue.exclusiveOwner !== undefined ||
    queue.autoDelete ||
    (retainedFrom(queue.name) ?? queue.name).startsWith(SERVER_NAMED_PREFIX) ||
    tableLookup(queue.arguments, 'x-expires') !== undefined ||
    isMqttSubscriberQueue(queue)
  )
}

export function queueSubject(action: ChangeAction, queue: QueueRecord, detail?: string): ChangeSubject {
  const { vhost, name } = queue
  const isDurable = queue.durable && queue.exclusiveOwner === undefined
  return { action, kind: 'queue', vhost, name, detail, isTemporary: isTemporaryQueue(queue), isDurable }
}

export function bindingSubject(
  action: ChangeAction,
  { vhost, source, destination, routingKey }: BindingRecord,
  objects: ObjectLookup,
): ChangeSubject {
  const { kind, name } = destination
  const queue = kind === 'queue' ? objects.queue(vhost, name) : undefined
  const isTemporary = kind === 'queue' ? queue && isTemporaryQueue(queue) : objects.exchange(vhost, name)?.autoDelete
  const detail = `to ${kind}, routing key '${routingKey}'`
  return { action, kind: 'binding', vhost, name, related: source, detail, isTemporary }
}

/** Undefined for the records that the nodes keep for themselves. */
export function parameterSubject(
  action: ChangeAction,
  { component, vhost, name }: Omit<ParameterRecord, 'value'>,
): ChangeSubject | undefined {
  if (NODE_RECORDS.has(component) || component === LAST_BACKUP || component === IMPORTED_DEFINITIONS) return undefined
  return { action, kind: 'parameter', vhost, name, detail: component }
}

/** The commands that name their object by `name`, and by `vhost` if it has one. */
const NAMED: { readonly [Kind in Command['kind']]?: readonly [ChangeAction, ObjectKind] } = {
  declareQueue: ['create', 'queue'],
  deleteQueue: ['delete', 'queue'],
  setQueuePaused: ['change', 'queue'],
  declareExchange: ['create', 'exchange'],
  deleteExchange: ['delete', 'exchange'],
  addVhost: ['create', 'vhost'],
  deleteVhost: ['delete', 'vhost'],
  addUser: ['create', 'user'],
  deleteUser: ['delete', 'user'],
  changePassword: ['change', 'user'],
  endPasswordOverlap: ['change', 'user'],
  setUserTags: ['change', 'user'],
  setPolicy: ['set', 'policy'],
  clearPolicy: ['delete', 'policy'],
  setOperatorPolicy: ['set', 'operator_policy'],
  clearOperatorPolicy: ['delete', 'operator_policy'],
  setClusterName: ['change', 'cluster'],
  enableFeatureFlag: ['change', 'cluster'],
}

/** The change that a failed command would have made. Undefined for a command that changes no definition. */
export function commandSubject(command: Command, objects: ObjectLookup): ChangeSubject | undefined {
  switch (command.kind) {
    case 'bind':
    case 'unbind':
      return bindingSubject(command.kind === 'bind' ? 'create' : 'delete', command, objects)
    case 'setParameter':
    case 'clearParameter':
      return parameterSubject(command.kind === 'setParameter' ? 'set' : 'delete', command)
    case 'setPermissions':
    case 'clearPermissions':
    case 'setTopicPermissions':
    case 'clearTopicPermissions': {
      const kind = command.kind.includes('Topic') ? 'topic_permission' : 'permission'
      return {
        action: command.kind.startsWith('set') ? 'set' : 'delete',
        kind,
        vhost: command.vhost,
        name: command.user,
      }
    }
    default: {
      const [action, kind] = NAMED[command.kind] ?? []
      if (action !== undefined && kind !== undefined && 'name' in command)
        return { action, kind, vhost: 'vhost' in command ? command.vhost : '', name: command.name }
      const detail = QUEUE_CHANGES[command.kind]
      const uid = detail !== undefined && 'uid' in command ? command.uid : undefined
      const queue = uid === undefined ? undefined : objects.queueByUid(uid)
      return queue && queueSubject('change', queue, detail)
    }
  }
}
