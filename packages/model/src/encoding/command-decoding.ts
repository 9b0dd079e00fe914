/** Decodes commands from protobuf messages. Throws MalformedError, which `decodeProposal` catches. */

import type {
  Epoch,
  ExchangeName,
  Lineage,
  NodeId,
  NodeName,
  PolicyName,
  QueueName,
  QueueUid,
  UserName,
  VhostName,
} from '@warren/kernel'
import type {
  ClearPolicy,
  Command,
  DeclareExchange,
  DeclareQueue,
  DeleteQueue,
  NodeUp,
  SetPolicy,
} from '../schema/command.ts'
import { readChange } from './change-encoding.ts'
import {
  readApart,
  readBinding,
  readDemotion,
  readFormer,
  readNode,
  readParameter,
  readPermission,
  readPolicyOrigin,
  readQuorumDefaults,
  readTags,
  readTopicPermission,
  readUser,
  readVhost,
} from './record-encoding.ts'
import { readAdvanceSwitchover, readBeginSwitchover, readStandbyVhosts } from './site-encoding.ts'
import { bytesToTable, embedded, type Read, UnknownCommandError, type WireNumber, wireInteger } from './wire.ts'

type Writable<Value> = { -readonly [Field in keyof Value]: Value[Field] }
type Readers = { readonly [Kind in Command['kind']]: (command: Read<'Command'>) => Command }

const READERS: Readers = {
  bootstrap(command) {
    const { clusterName, guestPasswordHash, featureFlags } = embedded<'Bootstrap'>(command.bootstrap)
    return { kind: 'bootstrap', clusterName, guestPasswordHash, ...optionalFlags(featureFlags) }
  },
  declareExchange: (command) => readDeclareExchange(embedded<'DeclareExchange'>(command.declareExchange)),
  deleteExchange(command) {
    const message = embedded<'DeleteExchange'>(command.deleteExchange)
    const { vhost, name } = exchangeNames(message)
    return { kind: 'deleteExchange', vhost, name, ifUnused: message.ifUnused }
  },
  declareQueue: (command) => readDeclareQueue(embedded<'DeclareQueue'>(command.declareQueue)),
  deleteQueue: (command) => readDeleteQueue(embedded<'DeleteQueue'>(command.deleteQueue)),
  bind(command) {
    const message = embedded<'Binding'>(command.bind)
    return { kind: 'bind', ...readBinding(message), ...optionalConnection(message.connection) }
  },
  unbind(command) {
    const message = embedded<'Binding'>(command.unbind)
    return { kind: 'unbind', ...readBinding(message), ...optionalConnection(message.connection) }
  },
  changeBindings(command) {
    const { changes } = embedded<'ChangeBindings'>(command.changeBindings)
    const read = changes.map((one) => readCommand(embedded<'Command'>(one)))
    return { kind: 'changeBindings', changes: read.filter((one) => one.kind === 'bind' || one.kind === 'unbind') }
  },
  addVhost: (command) => ({ kind: 'addVhost', ...readVhost(embedded<'AddVhost'>(command.addVhost)) }),
  deleteVhost(command) {
    return { kind: 'deleteVhost', name: embedded<'DeleteVhost'>(command.deleteVhost).name as VhostName }
  },
  addUser: (command) => ({ kind: 'addUser', ...readUser(embedded<'AddUser'>(command.addUser)) }),
  deleteUser(command) {
    return { kind: 'deleteUser', name: embedded<'DeleteUser'>(command.deleteUser).name as UserName }
  },
  changePassword(command) {
    const { name, passwordHash, keepOldUntilMs } = embedded<'ChangePassword'>(command.changePassword)
    const overlap = keepOldUntilMs == null ? {} : { keepOldUntilMs: wireInteger(keepOldUntilMs) }
    return { kind: 'changePassword', name: name as UserName, passwordHash, ...overlap }
  },
  recordChanges(command) {
    const { entries } = embedded<'RecordChanges'>(command.recordChanges)
    return { kind: 'recordChanges', entries: entries.map((entry) => readChange(embedded<'ChangeEntry'>(entry))) }
  },
  endPasswordOverlap(command) {
    const { name } = embedded<'EndPasswordOverlap'>(command.endPasswordOverlap)
    return { kind: 'endPasswordOverlap', name: name as UserName }
  },
  setUserTags(command) {
    const { name, tags } = embedded<'SetUserTags'>(command.setUserTags)
    return { kind: 'setUserTags', name: name as UserName, tags }
  },
  setPermissions(command) {
    return { kind: 'setPermissions', ...readPermission(embedded<'Permission'>(command.setPermissions)) }
  },
  clearPermissions(command) {
    const { user, vhost } = embedded<'ClearPermissions'>(command.clearPermissions)
    return { kind: 'clearPermissions', user: user as UserName, vhost: vhost as VhostName }
  },
  setTopicPermissions(command) {
    const message = embedded<'TopicPermission'>(command.setTopicPermissions)
    return { kind: 'setTopicPermissions', ...readTopicPermission(message) }
  },
  clearTopicPermissions(command) {
    const { user, vhost, exchange } = embedded<'ClearTopicPermissions'>(command.clearTopicPermissions)
    const where = exchange == null ? {} : { exchange: exchange as ExchangeName }
    return { kind: 'clearTopicPermissions', user: user as UserName, vhost: vhost as VhostName, ...where }
  },
  setClusterName(command) {
    return { kind: 'setClusterName', name: embedded<'SetClusterName'>(command.setClusterName).name }
  },
  addMember(command) {
    const { id, name, ram, host, clusterPort, featureFlags, site, firstNode } = embedded<'AddMember'>(command.addMember)
    const role = ram ? 'ram' : 'disc'
    const names = { id: id as NodeId, name: name as NodeName }
    return {
      kind: 'addMember',
      ...names,
      role,
      host,
      clusterPort,
      ...optionalFlags(featureFlags),
      ...(site == null ? {} : { site }),
      ...(firstNode != null && { firstNode: firstNode as NodeName }),
    }
  },
  removeMember(command) {
    const { id, isReplaced } = embedded<'RemoveMember'>(command.removeMember)
    return { kind: 'removeMember', id: id as NodeId, ...(isReplaced === true && { isReplaced }) }
  },
  setMemberRole(command) {
    const { id, ram } = embedded<'SetMemberRole'>(command.setMemberRole)
    return { kind: 'setMemberRole', id: id as NodeId, role: ram ? 'ram' : 'disc' }
  },
  nodeUp: (command) => readNodeUp(embedded<'NodeUp'>(command.nodeUp)),
  nodeDown(command) {
    const message = embedded<'NodeDown'>(command.nodeDown)
    const returns = message.returns ?? undefined
    const period = returns === undefined ? {} : { returns: wireInteger(returns) }
    const restarted = message.restarted.map((peer) => readNode(embedded<'NodeIncarnation'>(peer)))
    const optional = { ...(message.planned && { planned: true }), ...(restarted.length > 0 && { restarted }) }
    return { kind: 'nodeDown', ...readNode(message), ...optional, ...period }
  },
  nodeUnreachable(command) {
    const message = embedded<'NodePeriod'>(command.nodeUnreachable)
    return { kind: 'nodeUnreachable', ...readNode(message), returns: wireInteger(message.returns) }
  },
  nodeReturned(command) {
    const message = embedded<'NodePeriod'>(command.nodeReturned)
    return { kind: 'nodeReturned', ...readNode(message), returns: wireInteger(message.returns) }
  },
  setDemotion(command) {
    const message = embedded<'SetDemotion'>(command.setDemotion)
    return { kind: 'setDemotion', ...readNode(message), demotion: readDemotion(message.demotion) }
  },
  setDraining(command) {
    const message = embedded<'SetDraining'>(command.setDraining)
    return { kind: 'setDraining', ...readNode(message), isDraining: message.isDraining }
  },
  setFailureDomain(command) {
    const { node, zone, machine, tags } = embedded<'SetFailureDomain'>(command.setFailureDomain)
    return {
      kind: 'setFailureDomain',
      node: node as NodeId,
      zone: zone ?? undefined,
      machine: machine ?? undefined,
      ...readTags(tags),
    }
  },
  connectionClosed(command) {
    const { connection, queues } = embedded<'ConnectionClosed'>(command.connectionClosed)
    const listed = queues.length === 0 ? {} : { queues: queues.map((uid) => wireInteger(uid) as QueueUid) }
    return { kind: 'connectionClosed', connection, ...listed }
  },
  renameMember(command) {
    const { id, name } = embedded<'RenameMember'>(command.renameMember)
    return { kind: 'renameMember', id: id as NodeId, name: name as NodeName }
  },
  growSyncSet(command) {
    const message = embedded<'GrowSyncSet'>(command.growSyncSet)
    const { node, mirrorsChangedAt } = message
    const since = wireInteger(mirrorsChangedAt)
    return { kind: 'growSyncSet', ...readQueueEpoch(message), node: node as NodeId, mirrorsChangedAt: since }
  },
  shrinkSyncSet(command) {
    const message = embedded<'ShrinkSyncSet'>(command.shrinkSyncSet)
    return { kind: 'shrinkSyncSet', ...readQueueEpoch(message), node: message.node as NodeId }
  },
  yieldReplica(command) {
    const message = embedded<'YieldReplica'>(command.yieldReplica)
    const reachableNodes = message.reachableNodes.map((peer) => readNode(embedded<'NodeIncarnation'>(peer)))
    const nodes = { node: message.node as NodeId, to: message.to as NodeId }
    return {
      kind: 'yieldReplica',
      ...readQueueEpoch(message),
      ...nodes,
      ...(reachableNodes.length > 0 && { reachableNodes }),
      ...(message.notBehind.length > 0 && { notBehind: message.notBehind as NodeId[] }),
    }
  },
  reserveIndexes(command) {
    const message = embedded<'ReserveIndexes'>(command.reserveIndexes)
    return { kind: 'reserveIndexes', ...readQueueEpoch(message), lastRange: message.lastRange }
  },
  changeQueue(command) {
    const message = embedded<'ChangeQueue'>(command.changeQueue)
    const { name, forgets } = message
    const facts = { uid: wireInteger(message.uid) as QueueUid, name: name as QueueName }
    const result = message.result == null ? {} : { result: readDeclareQueue(embedded<'DeclareQueue'>(message.result)) }
    return {
      kind: 'changeQueue',
      ...facts,
      arguments: bytesToTable(message.arguments),
      forgets,
      ...result,
      ...optionalDefaults(message),
    }
  },
  transferLeader(command) {
    const { uid, to, isRescue } = embedded<'TransferLeader'>(command.transferLeader)
    const rescue = isRescue ? { isRescue } : {}
    return { kind: 'transferLeader', uid: wireInteger(uid) as QueueUid, to: to as NodeId, ...rescue }
  },
  addReplica: ({ addReplica }) => ({ kind: 'addReplica', ...readReplica(embedded<'Replica'>(addReplica)) }),
  removeReplica: ({ removeReplica }) => ({ kind: 'removeReplica', ...readReplica(embedded<'Replica'>(removeReplica)) }),
  spreadReplicas(command) {
    const { uid } = embedded<'SpreadReplicas'>(command.spreadReplicas)
    return { kind: 'spreadReplicas', uid: wireInteger(uid) as QueueUid }
  },
  rebuildReplica: (command) => ({
    kind: 'rebuildReplica',
    ...readReplica(embedded<'Replica'>(command.rebuildReplica)),
  }),
  growReplicas(command) {
    const { uid, size } = embedded<'GrowReplicas'>(command.growReplicas)
    return { kind: 'growReplicas', uid: wireInteger(uid) as QueueUid, size }
  },
  moveReplica: ({ moveReplica }) => ({ kind: 'moveReplica', ...readReplica(embedded<'Replica'>(moveReplica)) }),
  moveQueue: ({ moveQueue }) => ({ kind: 'moveQueue', ...readReplica(embedded<'Replica'>(moveQueue)) }),
  setQueuePaused(command) {
    const { vhost, name, pausedAtMs } = embedded<'SetQueuePaused'>(command.setQueuePaused)
    const queue = { vhost: vhost as VhostName, name: name as QueueName }
    return { kind: 'setQueuePaused', ...queue, pausedAtMs: pausedAtMs == null ? undefined : wireInteger(pausedAtMs) }
  },
  setPolicy: (command) => ({ kind: 'setPolicy', ...readPolicy(embedded<'Policy'>(command.setPolicy)) }),
  clearPolicy: (command) => ({ kind: 'clearPolicy', ...readPolicyNames(embedded<'ClearPolicy'>(command.clearPolicy)) }),
  setOperatorPolicy(command) {
    return { kind: 'setOperatorPolicy', ...readPolicy(embedded<'Policy'>(command.setOperatorPolicy)) }
  },
  clearOperatorPolicy(command) {
    return { kind: 'clearOperatorPolicy', ...readPolicyNames(embedded<'ClearPolicy'>(command.clearOperatorPolicy)) }
  },
  setParameter: (command) => ({ kind: 'setParameter', ...readParameter(embedded<'Parameter'>(command.setParameter)) }),
  clearParameter(command) {
    const { component, vhost, name } = readParameter(embedded<'Parameter'>(command.clearParameter))
    return { kind: 'clearParameter', component, vhost, name }
  },
  enableAllFeatureFlags(command) {
    const { names, nodes } = embedded<'EnableAllFeatureFlags'>(command.enableAllFeatureFlags)
    return { kind: 'enableAllFeatureFlags', names, nodes: nodes as NodeId[] }
  },
  enableFeatureFlag(command) {
    return { kind: 'enableFeatureFlag', name: embedded<'EnableFeatureFlag'>(command.enableFeatureFlag).name }
  },
  startLineage(command) {
    const message = embedded<'StartLineage'>(command.startLineage)
    const { lineage, node, forgotten, takesOver, promotesSite, apart } = message
    const knownPromotions = wireInteger(message.knownPromotions ?? 0)
    return {
      kind: 'startLineage',
      lineage: wireInteger(lineage) as Lineage,
      node: node as NodeId,
      forgotten: forgotten as NodeId[],
      ...(takesOver ? { takesOver } : {}),
      ...(promotesSite === true ? { promotesSite } : {}),
      ...(knownPromotions === 0 ? {} : { knownPromotions }),
      ...(message.unreachable.length === 0 ? {} : { unreachable: message.unreachable as NodeId[] }),
      ...readApart(apart),
      ...(message.isExclusive === true && { isExclusive: true }),
    }
  },
  standbyUp(command) {
    const message = embedded<'NodeUp'>(command.standbyUp)
    const { host, clusterPort, amqpPort, version, featureFlags } = message
    return { kind: 'standbyUp', ...readNode(message), host, clusterPort, amqpPort, version, featureFlags }
  },
  setStandbyVhosts(command) {
    return { kind: 'setStandbyVhosts', vhosts: readStandbyVhosts(embedded<'StandbyVhosts'>(command.setStandbyVhosts)) }
  },
  finishRebalance(command) {
    const { begunAt } = embedded<'FinishRebalance'>(command.finishRebalance)
    return { kind: 'finishRebalance', begunAt: wireInteger(begunAt) }
  },
  reportLogLoss: (command) => ({
    kind: 'reportLogLoss',
    ...readNode(embedded<'ReportLogLoss'>(command.reportLogLoss)),
    ...(command.reportLogLoss?.lacksFiles === true && { lacksFiles: true }),
  }),
  restoreStream(command) {
    const { uid, epoch, earlierRestores } = embedded<'RestoreStream'>(command.restoreStream)
    return {
      kind: 'restoreStream',
      uid: wireInteger(uid) as QueueUid,
      epoch: wireInteger(epoch) as Epoch,
      earlierRestores: wireInteger(earlierRestores),
    }
  },
  finishRestore(command) {
    const { uid, epoch } = embedded<'FinishRestore'>(command.finishRestore)
    return { kind: 'finishRestore', uid: wireInteger(uid) as QueueUid, epoch: wireInteger(epoch) as Epoch }
  },
  invalidateStandbyLag: () => ({ kind: 'invalidateStandbyLag' }),
  rebalanceStandby: () => ({ kind: 'rebalanceStandby' }),
  beginSwitchover: (command) => readBeginSwitchover(embedded<'BeginSwitchover'>(command.beginSwitchover)),
  advanceSwitchover: (command) => readAdvanceSwitchover(embedded<'AdvanceSwitchover'>(command.advanceSwitchover)),
  mergeDefinition(command) {
    const message = embedded<'MergeDefinition'>(command.mergeDefinition)
    const { seen, isRecreated, formerPasswords, deletionId, hasSameTags, passwordChangeId } = message
    const side = message.side.map((member) => readNode(embedded<'NodeIncarnation'>(member)))
    return {
      kind: 'mergeDefinition',
      command: readCommand(embedded<'Command'>(message.command)),
      seen,
      isRecreated,
      side,
      ...(formerPasswords.length > 0 && { formerPasswords }),
      ...(typeof deletionId === 'string' && { deletionId }),
      ...(typeof hasSameTags === 'boolean' && { hasSameTags }),
      ...(typeof passwordChangeId === 'string' && { passwordChangeId }),
    }
  },
  settleDefinitions(command) {
    const message = embedded<'SettleDefinitions'>(command.settleDefinitions)
    const sharedUpTo = wireInteger(message.sharedUpTo ?? 0)
    return { kind: 'settleDefinitions', upTo: wireInteger(message.upTo), ...(sharedUpTo === 0 ? {} : { sharedUpTo }) }
  },
}

function readPolicy(message: Read<'Policy'>): Omit<SetPolicy, 'kind'> {
  const { pattern, applyTo, definition, priority } = message
  return {
    ...readPolicyNames(message),
    pattern,
    applyTo,
    definition,
    priority: wireInteger(priority),
    ...readPolicyOrigin(message),
  }
}

function readPolicyNames({ name, vhost }: Read<'ClearPolicy'> | Read<'Policy'>): Omit<ClearPolicy, 'kind'> {
  return { vhost: vhost as VhostName, name: name as PolicyName }
}

export function readCommand(command: Read<'Command'>): Command {
  const { kind } = command // The getter searches the message's fields.
  if (kind === undefined) throw new UnknownCommandError()
  return READERS[kind](command)
}

function readDeclareExchange(message: Read<'DeclareExchange'>): DeclareExchange {
  const { type, durable, autoDelete, internal } = message
  const declared = bytesToTable(message.arguments)
  return {
    kind: 'declareExchange',
    ...exchangeNames(message),
    type,
    durable,
    autoDelete,
    internal,
    arguments: declared,
    ...(message.user == null ? {} : { user: message.user as UserName }),
  }
}

function readDeclareQueue(message: Read<'DeclareQueue'>): DeclareQueue {
  const { durable, autoDelete, exclusive, serverNamed } = message
  // Temporary queues make this command and the deletion frequent, and assignments cost less than spreads.
  const command: Writable<DeclareQueue> = {
    kind: 'declareQueue',
    vhost: message.vhost as VhostName,
    name: message.name as QueueName,
    durable,
    autoDelete,
    exclusive,
    serverNamed,
    arguments: bytesToTable(message.arguments),
    leader: message.leader as NodeId,
    mirrors: message.mirrors as NodeId[],
  }
  if (message.connection != null) command.connection = message.connection
  if (message.user != null) command.user = message.user as UserName
  if (message.former != null) command.former = readFormer(embedded<'FormerQueue'>(message.former))
  return message.quorumDefaults == null ? command : { ...command, ...optionalDefaults(message) }
}

function optionalDefaults({
  quorumDefaults,
}: Read<'DeclareQueue'> | Read<'ChangeQueue'>): Pick<DeclareQueue, 'quorumDefaults'> {
  return quorumDefaults == null
    ? {}
    : { quorumDefaults: readQuorumDefaults(embedded<'QuorumDefaults'>(quorumDefaults)) }
}

function readDeleteQueue(message: Read<'DeleteQueue'>): DeleteQueue {
  const command: Writable<DeleteQueue> = {
    kind: 'deleteQueue',
    vhost: message.vhost as VhostName,
    name: message.name as QueueName,
    force: message.force,
  }
  if (message.uid != null) command.uid = wireInteger(message.uid) as QueueUid
  if (message.connection != null) command.connection = message.connection
  if (message.epoch != null) command.epoch = message.epoch as Epoch
  if (message.unusedMs != null) command.unusedMs = wireInteger(message.unusedMs)
  if (message.isEmpty) command.isEmpty = true
  return command
}

function readNodeUp(message: Read<'NodeUp'>): NodeUp {
  const { host, clusterPort, amqpPort, version } = message
  const reachableNodes = message.reachableNodes.map((peer) => readNode(embedded<'NodeIncarnation'>(peer)))
  const flags = optionalFlags(message.featureFlags)
  return { kind: 'nodeUp', ...readNode(message), host, clusterPort, amqpPort, version, reachableNodes, ...flags }
}

function readQueueEpoch(message: { uid: WireNumber; epoch: WireNumber }): { uid: QueueUid; epoch: Epoch } {
  return { uid: wireInteger(message.uid) as QueueUid, epoch: wireInteger(message.epoch) as Epoch }
}

function exchangeNames(message: { vhost: string; name: string }): { vhost: VhostName; name: ExchangeName } {
  return { vhost: message.vhost as VhostName, name: message.name as ExchangeName }
}

/** The commands from before the first feature flag have no list. */
function optionalFlags(featureFlags: readonly string[]): { featureFlags?: readonly string[] } {
  return featureFlags.length === 0 ? {} : { featureFlags }
}

function optionalConnection(connection: string | null | undefined): { connection?: string } {
  return connection == null ? {} : { connection }
}

function readReplica({ uid, node }: Read<'Replica'>): { readonly uid: QueueUid; readonly node: NodeId } {
  return { uid: wireInteger(uid) as QueueUid, node: node as NodeId }
}
