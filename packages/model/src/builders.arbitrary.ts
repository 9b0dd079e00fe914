/** Builders for the commands that metadata.arbitrary.ts does not cover, for tests. */
import { type PlainTable, plainToTable } from '@warren/codec'
import type { Incarnation, Lineage, NodeId, UserName, VhostName } from '@warren/kernel'
import {
  addMember,
  bind,
  currentCluster,
  declareExchange,
  declareQueue,
  exchangeName,
  hare,
  mole,
  queueName,
  type Replica,
  vhost,
  vole,
} from './metadata.arbitrary.ts'
import type {
  AddMember,
  ChangeQueue,
  Command,
  DeclareExchange,
  DeclareQueue,
  MergeDefinition,
  SetParameter,
  StartLineage,
  Unbind,
} from './schema/command.ts'
import type { QueueRecord } from './schema/record.ts'
import { FEATURE_FLAG_NAMES } from './upgrades/flag-table.ts'

/** The usual member of the standby site. */
export const wren = 'wren-id' as NodeId
export const guest = 'guest' as UserName
export const QUORUM_TYPE: PlainTable = { 'x-queue-type': 'quorum' }
export const DELAYED: PlainTable = { 'x-delayed-type': 'fanout' }
export const TRANSACTIONAL: PlainTable = { 'x-transactional-type': 'fanout', 'x-check-queue': 'checks' }

/** A cluster of hare, mole and vole that has applied the commands. */
export function clusterAfter(commands: readonly Command[] = [], featureFlags = FEATURE_FLAG_NAMES): Replica {
  const replica = currentCluster([hare, mole, vole], featureFlags)
  for (const command of commands) replica.do(command)
  return replica
}

export function queueWith(name: string, fields: PlainTable): DeclareQueue {
  return declareQueue(name, { arguments: plainToTable(fields) })
}

export function exchangeWith(name: string, type: string, fields: PlainTable = {}): DeclareExchange {
  return declareExchange(name, { type, arguments: plainToTable(fields) })
}

export function changeQueue({ uid }: Pick<QueueRecord, 'uid'>, name: string, fields: PlainTable = {}): ChangeQueue {
  return { kind: 'changeQueue', uid, name: queueName(name), arguments: plainToTable(fields), forgets: false }
}

export function deleteQueue(name: string): Command {
  return { kind: 'deleteQueue', vhost, name: queueName(name), force: true }
}

export function deleteExchange(name: string): Command {
  return { kind: 'deleteExchange', vhost, name: exchangeName(name), ifUnused: false }
}

export function unbind(...facts: Parameters<typeof bind>): Unbind {
  return { ...bind(...facts), kind: 'unbind' }
}

export function addVhost(name: string): Command {
  return { kind: 'addVhost', name: name as VhostName, description: '', tags: [] }
}

export function addUser(name: string): Command {
  return { kind: 'addUser', name: name as UserName, passwordHash: 'hash', tags: [] }
}

export function setPermissions(user: string, read = '.*'): Command {
  return { kind: 'setPermissions', user: user as UserName, vhost, configure: '.*', write: '.*', read }
}

export function setTopicPermissions(user: string, read = '.*', where = '/'): Command {
  const place = { vhost: where as VhostName, exchange: exchangeName('amq.topic') }
  return { kind: 'setTopicPermissions', user: user as UserName, ...place, write: '.*', read }
}

export function setParameter(component: string, name: string, value: unknown = 1): SetParameter {
  return { kind: 'setParameter', component, vhost, name, value: JSON.stringify(value) }
}

export function clearParameter(component: string, name: string): Command {
  return { kind: 'clearParameter', component, vhost, name }
}

export function addStandby(id: NodeId, role: 'disc' | 'ram' = 'disc'): Command {
  return { ...(addMember(id, role) as AddMember), site: 'west', featureFlags: FEATURE_FLAG_NAMES }
}

export function startLineage(node: NodeId, facts: Partial<StartLineage> = {}): StartLineage {
  return { kind: 'startLineage', lineage: 7 as Lineage, node, forgotten: [], ...facts }
}

export function nodeUnreachable(node: NodeId): Command {
  return { kind: 'nodeUnreachable', node, incarnation: 1 as Incarnation, returns: 0 }
}

export function merged(command: Command, isRecreated = false): MergeDefinition {
  return { kind: 'mergeDefinition', command, seen: ['lost 1'], isRecreated, side: [] }
}
