/** Encodes commands as protobuf messages. The cases of the oneof are named after the kinds of `Command`. */

import type { AddMember, Command, DeclareQueue, NodeUp } from '../schema/command.ts'
import { writeChange } from './change-encoding.ts'
import { writeBinding, writeFormer, writeUser, writeVhost } from './record-encoding.ts'
import { writeStandbyVhosts } from './site-encoding.ts'
import { tableToBytes, type Written } from './wire.ts'

type Writers = {
  readonly [Kind in Command['kind']]: (command: Extract<Command, { kind: Kind }>) => Written<'Command'>
}

const WRITERS: Writers = {
  bootstrap: (command) => ({ bootstrap: { ...command, featureFlags: [...(command.featureFlags ?? [])] } }),
  declareExchange: (command) => ({ declareExchange: { ...command, arguments: tableToBytes(command.arguments) } }),
  deleteExchange: (command) => ({ deleteExchange: command }),
  declareQueue: (command) => ({ declareQueue: writeDeclareQueue(command) }),
  deleteQueue: (command) => ({ deleteQueue: command }),
  changeQueue({ result, ...command }) {
    const written = result === undefined ? null : writeDeclareQueue(result)
    return { changeQueue: { ...command, arguments: tableToBytes(command.arguments), result: written } }
  },
  bind: (command) => ({ bind: { connection: command.connection ?? null, ...writeBinding(command) } }),
  unbind: (command) => ({ unbind: { connection: command.connection ?? null, ...writeBinding(command) } }),
  changeBindings: ({ changes }) => ({ changeBindings: { changes: changes.map(writeCommand) } }),
  addVhost: (command) => ({ addVhost: writeVhost(command) }),
  deleteVhost: (command) => ({ deleteVhost: command }),
  connectionClosed: ({ connection, queues = [] }) => ({ connectionClosed: { connection, queues: [...queues] } }),
  addUser: (command) => ({ addUser: writeUser(command) }),
  deleteUser: (command) => ({ deleteUser: command }),
  changePassword: (command) => ({ changePassword: command }),
  endPasswordOverlap: (command) => ({ endPasswordOverlap: command }),
  setUserTags: (command) => ({ setUserTags: { name: command.name, tags: [...command.tags] } }),
  setPermissions: (command) => ({ setPermissions: command }),
  clearPermissions: (command) => ({ clearPermissions: command }),
  setTopicPermissions: (command) => ({ setTopicPermissions: command }),
  clearTopicPermissions: (command) => ({ clearTopicPermissions: command }),
  recordChanges: ({ entries }) => ({ recordChanges: { entries: entries.map((entry) => writeChange(entry)) } }),
  setClusterName: (command) => ({ setClusterName: command }),
  addMember: (command) => ({ addMember: writeAddMember(command) }),
  removeMember: (command) => ({ removeMember: command }),
  setMemberRole: (command) => ({ setMemberRole: { id: command.id, ram: command.role === 'ram' } }),
  nodeUp: (command) => ({ nodeUp: writeNodeUp(command) }),
  nodeDown: ({ restarted = [], ...command }) => ({ nodeDown: { ...command, restarted: [...restarted] } }),
  nodeUnreachable: (command) => ({ nodeUnreachable: command }),
  nodeReturned: (command) => ({ nodeReturned: command }),
  setDemotion: (command) => ({ setDemotion: { ...command, demotion: command.demotion ?? null } }),
  setDraining: (command) => ({ setDraining: command }),
  setFailureDomain: ({ node, zone = null, machine = null, tags = [] }) => ({
    setFailureDomain: { node, zone, machine, tags: [...tags] },
  }),
  startLineage: ({ forgotten, apart = [], unreachable = [], ...command }) => ({
    startLineage: { ...command, forgotten: [...forgotten], apart: [...apart], unreachable: [...unreachable] },
  }),
  renameMember: (command) => ({ renameMember: command }),
  yieldReplica: ({ reachableNodes = [], notBehind = [], ...command }) => ({
    yieldReplica: { ...command, reachableNodes: [...reachableNodes], notBehind: [...notBehind] },
  }),
  reserveIndexes: (command) => ({ reserveIndexes: command }),
  growSyncSet: (command) => ({ growSyncSet: command }),
  shrinkSyncSet: (command) => ({ shrinkSyncSet: command }),
  transferLeader: (command) => ({ transferLeader: command }),
  addReplica: (command) => ({ addReplica: command }),
  removeReplica: (command) => ({ removeReplica: command }),
  moveReplica: (command) => ({ moveReplica: command }),
  spreadReplicas: (command) => ({ spreadReplicas: command }),
  rebuildReplica: (command) => ({ rebuildReplica: command }),
  growReplicas: (command) => ({ growReplicas: command }),
  moveQueue: (command) => ({ moveQueue: command }),
  setQueuePaused: ({ vhost, name, pausedAtMs = null }) => ({ setQueuePaused: { vhost, name, pausedAtMs } }),
  setPolicy: (command) => ({ setPolicy: { ...command, origin: command.origin ?? null } }),
  clearPolicy: (command) => ({ clearPolicy: command }),
  setOperatorPolicy: (command) => ({ setOperatorPolicy: { ...command, origin: command.origin ?? null } }),
  clearOperatorPolicy: (command) => ({ clearOperatorPolicy: command }),
  setParameter: (command) => ({ setParameter: command }),
  clearParameter: (command) => ({ clearParameter: command }),
  enableFeatureFlag: (command) => ({ enableFeatureFlag: command }),
  enableAllFeatureFlags: ({ names, nodes }) => ({ enableAllFeatureFlags: { names: [...names], nodes: [...nodes] } }),
  mergeDefinition({ command, seen, isRecreated, side, ...carried }) {
    const { formerPasswords = [], deletionId = null, hasSameTags = null, passwordChangeId = null } = carried
    const lists = { seen: [...seen], side: [...side], formerPasswords: [...formerPasswords] }
    return {
      mergeDefinition: {
        command: writeCommand(command),
        isRecreated,
        deletionId,
        hasSameTags,
        passwordChangeId,
        ...lists,
      },
    }
  },
  settleDefinitions: (command) => ({ settleDefinitions: command }),
  standbyUp: (command) => ({ standbyUp: { ...command, featureFlags: [...command.featureFlags] } }),
  setStandbyVhosts: ({ vhosts }) => ({ setStandbyVhosts: writeStandbyVhosts(vhosts) }),
  finishRebalance: (command) => ({ finishRebalance: command }),
  reportLogLoss: (command) => ({ reportLogLoss: command }),
  restoreStream: (command) => ({ restoreStream: command }),
  finishRestore: (command) => ({ finishRestore: command }),
  invalidateStandbyLag: () => ({ invalidateStandbyLag: {} }),
  rebalanceStandby: () => ({ rebalanceStandby: {} }),
  beginSwitchover: (command) => ({ beginSwitchover: command }),
  advanceSwitchover: (command) => ({ advanceSwitchover: command }),
}

export function writeCommand(command: Command): Written<'Command'> {
  const write = WRITERS[command.kind] as (command: Command) => Written<'Command'> // The entry for this kind.
  return write(command)
}

function writeDeclareQueue(command: DeclareQueue): Written<'DeclareQueue'> {
  const former = command.former === undefined ? null : writeFormer(command.former)
  return { ...command, arguments: tableToBytes(command.arguments), mirrors: [...command.mirrors], former }
}

function writeAddMember(command: AddMember): Written<'AddMember'> {
  const { role, featureFlags = [], ...rest } = command
  return { ...rest, ram: role === 'ram', featureFlags: [...featureFlags] }
}

function writeNodeUp(command: NodeUp): Written<'NodeUp'> {
  return { ...command, reachableNodes: [...command.reachableNodes], featureFlags: [...(command.featureFlags ?? [])] }
}
