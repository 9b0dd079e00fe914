/**
 * Turns the events of a command into entries. The history, the audit log and the event exchange all use this.
 *
 * The entries do not depend on the size of a command's slices (CHANGES-1): the events of a sliced command are described
 * without looking up queues or exchanges.
 */
import type { NodeId } from '@warren/kernel'
import { MQTT_NODE_PREFIX } from '../routing/mqtt/subscription-bindings.ts'
import {
  type ChangeAction,
  type ChangeCause,
  type ChangeEntry,
  type ChangeSubject,
  changeEntry,
  type Origin,
} from '../schema/change-entry.ts'
import type { Command, Proposal } from '../schema/command.ts'
import type { MetadataEvent } from '../schema/metadata-event.ts'
import { roleOf } from '../schema/names.ts'
import type { BindingRecord, MemberRecord, PolicyRecord, QueueRecord } from '../schema/record.ts'
import { parseProposer } from '../state/proposer-sessions.ts'
import { hasSameOldPassword } from '../users/old-password.ts'
import {
  bindingSubject,
  isTemporaryQueue,
  type ObjectLookup,
  parameterSubject,
  QUEUE_CHANGES,
  queueSubject,
} from './subjects.ts'

/** The metadata after the command. */
export interface ChangedMetadata extends ObjectLookup {
  readonly clusterName: string
  member(id: NodeId): MemberRecord | undefined
}

type Event<Kind extends MetadataEvent['kind']> = Extract<MetadataEvent, { kind: Kind }>
type Subjects = ChangeSubject | readonly ChangeSubject[] | undefined

/** The most queues of a deleted vhost, or bindings of a deleted exchange, that get entries of their own. */
const DEPENDENTS_MAX = 100
const NO_ENTRIES: readonly ChangeEntry[] = []
/** These commands are frequent, and change nothing that the history records. */
const BOOKKEEPING: ReadonlySet<Command['kind']> = new Set<Command['kind']>([
  'growSyncSet',
  'shrinkSyncSet',
  'reserveIndexes',
  'yieldReplica',
  'settleDefinitions',
  'recordChanges',
])
const MEMBER_CHANGES: { readonly [Kind in Command['kind']]?: (member: MemberRecord) => string } = {
  setMemberRole: ({ role }) => `${role} node`,
  renameMember: () => 'renamed',
  setDraining: ({ isDraining }) => (isDraining ? 'drained' : 'revived'),
}

export function needsOrigin({ kind }: Command): boolean {
  return !BOOKKEEPING.has(kind)
}

/** A proposal of an earlier release has no origin, and so no entries. */
export function describeEvent(
  event: MetadataEvent,
  { command, origin, proposer, sequence }: Proposal,
  metadata: ChangedMetadata,
): readonly ChangeEntry[] {
  if (origin === undefined) return NO_ENTRIES
  const subjects = subjectsOf(event, command, origin, metadata)
  if (subjects === undefined) return NO_ENTRIES

  const id = parseProposer(proposer)?.node
  const source = { node: (id && metadata.member(id)?.name) ?? id ?? proposer, serial: sequence }
  const entryOf = (subject: ChangeSubject): ChangeEntry => {
    const sideEffect = sideEffectOf(subject, event, command)
    // The number of messages is that of the queue which the command names.
    const own = sideEffect === undefined ? origin : { atMs: origin.atMs, actor: origin.actor, cause: sideEffect }
    return changeEntry(subject, own, source)
  }
  return 'action' in subjects ? [entryOf(subjects)] : subjects.map(entryOf)
}

function subjectsOf(event: MetadataEvent, command: Command, origin: Origin, metadata: ChangedMetadata): Subjects {
  switch (event.kind) {
    case 'queueDeclared':
    case 'queueDeleted':
      if (event.queue.name.startsWith(MQTT_NODE_PREFIX)) return undefined
      return queueSubject(event.kind === 'queueDeclared' ? 'create' : 'delete', event.queue, event.queue.settings.type)
    case 'queueChanged':
      return changedQueue(event, unmerged(command), origin)
    case 'exchangeDeclared':
    case 'exchangeDeleted': {
      // The entry of a new vhost also stands for its predeclared exchanges.
      if (unmerged(command).kind === 'addVhost') return undefined
      const { vhost, name, type, autoDelete } = event.exchange
      const action = event.kind === 'exchangeDeclared' ? 'create' : 'delete'
      return { action, kind: 'exchange', vhost, name, detail: type, isTemporary: autoDelete }
    }
    case 'bound':
      return isOfCleanSessions(event.binding) ? undefined : bindingSubject('create', event.binding, metadata)
    case 'unbound':
      return removedBindings(event.bindings, command, metadata)
    case 'vhostAdded':
      return { action: 'create', kind: 'vhost', vhost: '', name: event.vhost.name }
    case 'vhostDeleted':
      return deletedVhost(event)
    case 'policySet':
    case 'operatorPolicySet':
    case 'policyCleared':
    case 'operatorPolicyCleared':
      return policySubject(event.kind, event.policy)
    case 'parameterSet':
    case 'parameterCleared':
      return parameterSubject(event.kind === 'parameterSet' ? 'set' : 'delete', event.parameter)
    default:
      return accessSubject(event) ?? clusterSubject(event, command, metadata.clusterName)
  }
}

function unmerged(command: Command): Command {
  return command.kind === 'mergeDefinition' ? command.command : command
}

/** A policy or a failover also changes the record of a queue, but is not a change that someone made to that queue. */
function changedQueue({ queue, before }: Event<'queueChanged'>, command: Command, { actor }: Origin): Subjects {
  if (command.kind === 'setQueuePaused')
    return queueSubject('change', queue, queue.pausedAtMs === undefined ? 'resumed' : 'paused')
  if (command.kind === 'changeQueue') {
    if (queue.name !== before.name) return { ...queueSubject('change', queue, 'renamed'), related: before.name }
    return queueSubject('change', queue, `arguments: ${queue.arguments.map(({ name }) => name).join(', ') || 'none'}`)
  }
  const detail = QUEUE_CHANGES[command.kind]
  return detail === undefined || actor === undefined ? undefined : queueSubject('change', queue, detail)
}

/** The entry of a deleted queue or exchange also stands for the bindings to it. */
function removedBindings(bindings: readonly BindingRecord[], given: Command, objects: ObjectLookup): Subjects {
  const { kind } = unmerged(given)
  if (kind !== 'unbind' && kind !== 'changeBindings' && kind !== 'deleteExchange') return undefined
  const hasDestination = ({ vhost, destination: to }: BindingRecord): boolean =>
    (to.kind === 'queue' ? objects.queue(vhost, to.name) : objects.exchange(vhost, to.name)) !== undefined
  return bindings
    .slice(0, DEPENDENTS_MAX)
    .filter((binding) => !isOfCleanSessions(binding) && hasDestination(binding))
    .map((binding) => bindingSubject('delete', binding, objects))
}

/** A node binds one internal queue for the subscriptions of all its clean MQTT sessions. */
function isOfCleanSessions({ destination }: BindingRecord): boolean {
  return destination.name.startsWith(MQTT_NODE_PREFIX)
}

/** Lasting queues get their entries before temporary ones. */
function deletedVhost({ vhost: { name }, records }: Event<'vhostDeleted'>): Subjects {
  const lasting: ChangeSubject[] = []
  const temporary: ChangeSubject[] = []
  for (const queue of records) {
    if (lasting.length === DEPENDENTS_MAX) break
    if (roleOf(queue.name).isInternal || queue.name.startsWith(MQTT_NODE_PREFIX)) continue
    const subjects = isTemporaryQueue(queue) ? temporary : lasting
    if (subjects.length < DEPENDENTS_MAX) subjects.push(queueSubject('delete', queue, queue.settings.type))
  }
  const queues = [...lasting, ...temporary].slice(0, DEPENDENTS_MAX)
  return [...queues, { action: 'delete', kind: 'vhost', vhost: '', name, detail: `queues: ${records.length}` }]
}

function policySubject(event: string, { vhost, name, pattern, definition }: PolicyRecord): ChangeSubject {
  const action = event.endsWith('Set') ? 'set' : 'delete'
  const kind = event.startsWith('operator') ? 'operator_policy' : 'policy'
  // A policy may have any key, and a text under an unknown one may be a secret. Numbers and flags are safe.
  const keys = Object.entries(definition).map(([key, value]) =>
    typeof value === 'string' || typeof value === 'object' ? key : `${key}=${value}`,
  )
  return { action, kind, vhost, name, detail: `pattern '${pattern}': ${keys.join(', ')}` }
}

function accessSubject(event: MetadataEvent): ChangeSubject | undefined {
  const user = (action: ChangeAction, name: string, detail?: string): ChangeSubject => {
    return { action, kind: 'user', vhost: '', name, detail }
  }
  switch (event.kind) {
    case 'userAdded':
      return user('create', event.user.name, tagsText(event.user.tags))
    case 'userDeleted':
      return user('delete', event.user.name)
    case 'userChanged': {
      const { user: now, before } = event
      const hasSamePassword = now.passwordHash === before.passwordHash && hasSameOldPassword(now, before)
      return user('change', now.name, hasSamePassword ? tagsText(now.tags) : 'password')
    }
    case 'permissionsSet':
    case 'permissionsCleared': {
      const { user: name, vhost, configure, write, read } = event.permission
      const detail = `configure '${configure}', write '${write}', read '${read}'`
      return { action: event.kind === 'permissionsSet' ? 'set' : 'delete', kind: 'permission', vhost, name, detail }
    }
    case 'topicPermissionsSet':
    case 'topicPermissionsCleared': {
      const { user: name, vhost, exchange: related, write, read } = event.permission
      const action = event.kind === 'topicPermissionsSet' ? 'set' : 'delete'
      return { action, kind: 'topic_permission', vhost, name, related, detail: `write '${write}', read '${read}'` }
    }
    default:
      return undefined
  }
}

function tagsText(tags: readonly string[]): string {
  return `tags: ${tags.join(', ') || 'none'}`
}

function clusterSubject(event: MetadataEvent, command: Command, clusterName: string): ChangeSubject | undefined {
  const cluster = (detail: string): ChangeSubject => {
    return { action: 'change', kind: 'cluster', vhost: '', name: clusterName, detail }
  }
  switch (event.kind) {
    case 'memberAdded':
    case 'memberRemoved':
      return {
        action: event.kind === 'memberAdded' ? 'create' : 'delete',
        kind: 'node',
        vhost: '',
        name: event.member.name,
      }
    case 'memberChanged': {
      const { member, before } = event
      const detail = MEMBER_CHANGES[command.kind]?.(member)
      const related = before.name === member.name ? undefined : before.name
      return detail === undefined
        ? undefined
        : { action: 'change', kind: 'node', vhost: '', name: member.name, related, detail }
    }
    case 'clusterNameChanged':
      return cluster('renamed')
    case 'featureFlagEnabled':
      return cluster(`feature flag ${event.name} enabled`)
    case 'lineageStarted':
      // A partition policy also starts a lineage, without an operator. A promotion has the entry of its site.
      return command.kind === 'startLineage' && command.takesOver === true ? cluster('forced start') : undefined
    case 'sitesChanged': {
      const { sites, before } = event
      if (sites.primary !== before.primary) return cluster(`primary site ${sites.primary}`)
      // The cluster finishes a switchover by itself, so only these entries can name the operator.
      if (command.kind === 'beginSwitchover') return cluster('switchover started')
      return before.switchover !== undefined && sites.switchover === undefined
        ? cluster('switchover cancelled')
        : undefined
    }
    default:
      return undefined
  }
}

/** Undefined for the change that the command has asked for. */
function sideEffectOf(subject: ChangeSubject, event: MetadataEvent, command: Command): ChangeCause | undefined {
  if (command.kind === 'mergeDefinition') return 'partition_merge'
  if (subject.action !== 'delete') return undefined
  if (command.kind === 'deleteVhost') return subject.kind === 'vhost' ? undefined : 'vhost_deleted'
  if (command.kind === 'deleteUser') return subject.kind === 'user' ? undefined : 'user_deleted'
  if (event.kind === 'queueDeleted') return queueSideEffect(event.queue, event.reason, command)
  if (event.kind === 'unbound') return command.kind === 'deleteExchange' ? 'exchange_deleted' : undefined
  if (event.kind !== 'exchangeDeleted') return undefined

  const { name, autoDelete, durable } = event.exchange
  if (command.kind === 'deleteExchange' && command.name === name) return undefined
  if (command.kind === 'nodeUp' && !durable) return 'cluster_restarted'
  if (autoDelete) return 'auto_delete'
  // Disabling a plugin clears its parameter, which deletes its exchange.
  return command.kind === 'clearParameter' ? undefined : 'owner_deleted'
}

function queueSideEffect(
  { name }: QueueRecord,
  reason: Event<'queueDeleted'>['reason'],
  command: Command,
): ChangeCause | undefined {
  if (reason === 'nodeDown') return 'node_down'
  if (reason === 'memberRemoved') return 'node_removed'
  if (reason === 'connectionClosed') return 'connection_closed'
  // A command may use the former name of its queue.
  const isNamed = command.kind === 'deleteQueue' && (command.name === name || !roleOf(name).isInternal)
  return isNamed ? undefined : 'owner_deleted'
}
