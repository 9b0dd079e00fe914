/** The treatment of each kind of command when the side of a partition that committed it loses. */

import type { NodeId, NodeName } from '@warren/kernel'
import { bindingIdentity } from '../routing/graph/binding-identity.ts'
import type { Command } from '../schema/command.ts'
import type { DomainError } from '../schema/domain-error.ts'

type Rule<Kind extends Command['kind']> =
  /** The command is recorded under the key that the function returns, and proposed again on the winning side. */
  | ((command: Extract<Command, { kind: Kind }>) => readonly string[])
  /** The command cannot be merged, so it is refused while another side may exist. */
  | 'refused'
  /**
   * The command concerns running nodes or one history. The losing side's nodes restart and report their state again.
   */
  | 'transient'

/** A new kind of command does not compile until it has an entry. */
const RULES: { readonly [Kind in Command['kind']]: Rule<Kind> } = {
  declareQueue: ({ vhost, name }) => ['queue', vhost, name],
  deleteQueue: ({ vhost, name }) => ['queue', vhost, name],
  changeQueue: ({ uid }) => ['queue change', String(uid)],
  setQueuePaused: ({ vhost, name }) => ['queue pause', vhost, name],
  declareExchange: ({ vhost, name }) => ['exchange', vhost, name],
  deleteExchange: ({ vhost, name }) => ['exchange', vhost, name],
  bind: (command) => ['binding', ...endsOf(command), bindingIdentity(command)],
  unbind: (command) => ['binding', ...endsOf(command), bindingIdentity(command)],
  addVhost: ({ name }) => ['vhost', name],
  deleteVhost: ({ name }) => ['vhost', name],
  addUser: ({ name }) => ['user', name],
  deleteUser: ({ name }) => ['user', name],
  changePassword: ({ name }) => ['user', name],
  endPasswordOverlap: ({ name }) => ['user', name],
  setUserTags: ({ name }) => ['user', name],
  setPermissions: ({ user, vhost }) => ['permissions', user, vhost],
  clearPermissions: ({ user, vhost }) => ['permissions', user, vhost],
  setTopicPermissions: ({ user, vhost, exchange }) => ['topic permissions', user, vhost, exchange],
  clearTopicPermissions: ({ user, vhost, exchange = '' }) => ['topic permissions', user, vhost, exchange],
  setPolicy: ({ vhost, name }) => ['policy', vhost, name],
  clearPolicy: ({ vhost, name }) => ['policy', vhost, name],
  setOperatorPolicy: ({ vhost, name }) => ['operator policy', vhost, name],
  clearOperatorPolicy: ({ vhost, name }) => ['operator policy', vhost, name],
  setParameter: ({ component, vhost, name }) => ['parameter', component, vhost, name],
  clearParameter: ({ component, vhost, name }) => ['parameter', component, vhost, name],
  setClusterName: () => ['cluster name'],
  // These two are remembered but not proposed again: a node that joined asks the winning side itself, and a member that
  // was forgotten belongs to that side. Forgetting is how an operator ends a partition, so it cannot be refused.
  addMember: ({ id }) => ['member', id],
  removeMember: ({ id }) => ['member', id],

  // A side that knows that it runs alone refuses these two. A majority does not know, and can still lose.
  addReplica: ({ uid, node }) => ['replica', String(uid), node],
  removeReplica: ({ uid, node }) => ['replica', String(uid), node],
  enableFeatureFlag: 'refused',
  // If a majority loses, the winning side repairs its own placement.
  moveReplica: 'refused',
  spreadReplicas: 'refused',
  rebuildReplica: 'refused',
  growReplicas: 'refused',
  moveQueue: 'refused',
  setStandbyVhosts: 'refused',
  rebalanceStandby: 'refused',
  beginSwitchover: 'refused',

  bootstrap: 'transient',
  enableAllFeatureFlags: 'transient', // All members are on one side when it is proposed.
  finishRebalance: 'transient',
  reportLogLoss: 'transient',
  restoreStream: 'transient',
  finishRestore: 'transient',
  invalidateStandbyLag: 'transient',
  startLineage: 'transient',
  nodeUp: 'transient',
  nodeDown: 'transient',
  nodeUnreachable: 'transient',
  nodeReturned: 'transient',
  standbyUp: 'transient',
  advanceSwitchover: 'transient',
  setDemotion: 'transient',
  setDraining: 'transient',
  setFailureDomain: 'transient',
  setMemberRole: 'transient',
  renameMember: 'transient',
  connectionClosed: 'transient',
  growSyncSet: 'transient',
  reserveIndexes: 'transient',
  yieldReplica: 'transient',
  shrinkSyncSet: 'transient',
  transferLeader: 'transient',
  // The losing side reports its history again (server/src/lifecycle/history/lost-changes.ts).
  recordChanges: 'transient',
  settleDefinitions: 'transient',
  changeBindings: 'transient', // Each binding is remembered under its own key.
  mergeDefinition: 'transient', // The command inside is remembered under its own key.
}

/** Identifies what the command defines; undefined if it is not remembered for a merge. */
export function definitionKey(command: Command): string | undefined {
  const rule = RULES[command.kind] as ((command: Command) => readonly string[]) | string // The rule of this very kind.
  return typeof rule === 'string' ? undefined : keyOf(...rule(command))
}

interface PartitionView {
  apart(): readonly NodeId[]
  nodeName(id: NodeId): NodeName
}

/**
 * Checked before a command is proposed, and again when it is applied, because it may have been pending when the side began
 * to run alone.
 */
export function partitionRefusal(state: PartitionView, { kind }: Command): DomainError | undefined {
  const changesReplicas = kind === 'addReplica' || kind === 'removeReplica'
  const apart = RULES[kind] === 'refused' || changesReplicas ? state.apart() : []
  return apart.length === 0 ? undefined : { kind: 'partitioned', nodes: apart.map((id) => state.nodeName(id)) }
}

/** JSON keeps the parts apart, because a name may contain any character. */
export function keyOf(...parts: readonly string[]): string {
  return JSON.stringify(parts)
}

/** The keys of a binding's source and destination; empty for other commands. */
export function endsOf(command: Command): readonly string[] {
  if (command.kind !== 'bind' && command.kind !== 'unbind') return []
  const { vhost, source, destination } = command
  return [keyOf('exchange', vhost, source), keyOf(destination.kind, vhost, destination.name)]
}
