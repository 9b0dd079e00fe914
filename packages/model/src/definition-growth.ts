/**
 * How much memory a command would add to the definitions. The table has an entry for every kind of command, so the
 * compiler asks for the cost of a new one. The command need not be valid.
 */
import { isReplaceable } from './history/node-life.ts'
import {
  bindingBytes,
  exchangeBytes,
  parameterBytes,
  permissionBytes,
  policyBytes,
  queueBytes,
  topicPermissionBytes,
  userBytes,
  vhostBytes,
} from './memory/definition-bytes.ts'
import { CLUSTER_WIDE, type DefinitionOwner, replacementBytes } from './memory/definition-totals.ts'
import { parsePolicyDefinition } from './policies/policy-definition.ts'
import type { ChangePassword, SetUserTags } from './schema/access-command.ts'
import type {
  Bind,
  ChangeBindings,
  ChangeQueue,
  Command,
  DeclareQueue,
  SetOperatorPolicy,
  SetParameter,
  SetPolicy,
  Unbind,
} from './schema/command.ts'
import { roleOf } from './schema/names.ts'
import { LIMITS_NAME, NODE_RECORDS, USER_LIMITS, VHOST_LIMITS } from './schema/parameters.ts'
import { type MetadataState, parameterKey } from './state/state.ts'
import { withChangedPassword } from './users/old-password.ts'

export interface DefinitionGrowth {
  readonly owner: DefinitionOwner
  readonly bytes: number
  /** Completes "cannot" in a refusal, as in `declare queue 'orders'`. */
  readonly action: string
}

type Growth = DefinitionGrowth | undefined
type Estimate<Of extends Command> = (state: MetadataState, command: Of) => Growth
type Estimates = { readonly [Kind in Command['kind']]: Estimate<Extract<Command, { kind: Kind }>> | null }

const ESTIMATES: Estimates = {
  declareQueue,
  changeQueue,
  declareExchange: (state, command) =>
    state.exchange(command.vhost, command.name) === undefined
      ? growth(command.vhost, exchangeBytes(command), `declare exchange '${command.name}'`)
      : undefined,
  bind: (state, command) => changeBindings(state, { changes: [command] }),
  changeBindings,
  setPolicy,
  setOperatorPolicy: setPolicy,
  setParameter,
  addVhost: (state, command) =>
    state.vhosts.has(command.name)
      ? undefined
      : growth(CLUSTER_WIDE, vhostBytes(command), `create vhost '${command.name}'`),
  addUser: (state, command) =>
    state.users.has(command.name)
      ? undefined
      : growth(CLUSTER_WIDE, userBytes(command), `create user '${command.name}'`),
  changePassword: changeUser,
  setUserTags: changeUser,
  setPermissions: (state, command) => {
    const bytes = replacementBytes(permissionBytes, state.permission(command.user, command.vhost), command)
    return growth(CLUSTER_WIDE, bytes, `set the permissions of user '${command.user}'`)
  },
  setTopicPermissions: (state, command) => {
    const before = state.topicPermission(command.user, command.vhost, command.exchange)
    const bytes = replacementBytes(topicPermissionBytes, before, command)
    return growth(CLUSTER_WIDE, bytes, `set the topic permissions of user '${command.user}'`)
  },

  // Removals always work.
  deleteExchange: null,
  deleteQueue: null,
  unbind: null,
  deleteVhost: null,
  deleteUser: null,
  endPasswordOverlap: null,
  recordChanges: null,
  clearPermissions: null,
  clearTopicPermissions: null,
  clearPolicy: null,
  clearOperatorPolicy: null,
  clearParameter: null,
  connectionClosed: null,

  // The other side of a partition has already committed the definition.
  mergeDefinition: null,

  // These keep the cluster running, and change only fields of a limited size.
  bootstrap: null,
  setClusterName: null,
  addMember: null,
  removeMember: null,
  setMemberRole: null,
  renameMember: null,
  nodeUp: null,
  nodeDown: null,
  nodeUnreachable: null,
  nodeReturned: null,
  setStandbyVhosts: null,
  standbyUp: null,
  rebalanceStandby: null,
  finishRebalance: null,
  reportLogLoss: null,
  restoreStream: null,
  finishRestore: null,
  invalidateStandbyLag: null,
  beginSwitchover: null,
  advanceSwitchover: null,
  setDemotion: null,
  setDraining: null,
  setFailureDomain: null,
  startLineage: null,
  growSyncSet: null,
  reserveIndexes: null,
  yieldReplica: null,
  shrinkSyncSet: null,
  transferLeader: null,
  addReplica: null,
  removeReplica: null,
  moveReplica: null,
  spreadReplicas: null,
  rebuildReplica: null,
  growReplicas: null,
  moveQueue: null,
  setQueuePaused: null,
  enableFeatureFlag: null,
  enableAllFeatureFlags: null,
  settleDefinitions: null,
}

/** Undefined if the command adds nothing, or must never be refused. */
export function definitionGrowth(state: MetadataState, command: Command): Growth {
  const estimate = ESTIMATES[command.kind] as Estimate<Command> | null // The entry for this very kind.
  return estimate?.(state, command)
}

function growth(owner: DefinitionOwner, bytes: number, action: string): Growth {
  return bytes > 0 ? { owner, bytes, action } : undefined
}

function declareQueue(state: MetadataState, command: DeclareQueue): Growth {
  const { vhost, name, former, user } = command
  // The broker declares an internal queue for a definition that was admitted, and needs it to keep messages safe.
  if (roleOf(name).isInternal) return undefined
  const before = state.queue(vhost, name)
  if (before !== undefined && !isReplaceable(before, state.featureFlags)) return undefined

  const queue = { name, arguments: command.arguments, former, declaredBy: user }
  return growth(vhost, replacementBytes(queueBytes, before, queue), `declare queue '${name}'`)
}

function changeQueue(state: MetadataState, command: ChangeQueue): Growth {
  const before = state.queueByUid(command.uid)
  if (before === undefined) return undefined

  // Unless the queue forgets its former name and arguments, it stores them beside the new ones.
  const bytes = queueBytes({ ...before, name: command.name, arguments: command.arguments, former: undefined })
  return growth(before.vhost, command.forgets ? bytes - queueBytes(before) : bytes, `change queue '${before.name}'`)
}

function changeBindings(state: MetadataState, { changes }: Pick<ChangeBindings, 'changes'>): Growth {
  const added = changes.find(({ kind }) => kind === 'bind')
  if (added === undefined) return undefined

  let bytes = 0
  for (const change of changes) {
    const exists = hasBinding(state, change)
    if (change.kind === 'bind' && !exists) bytes += bindingBytes(change)
    if (change.kind === 'unbind' && exists) bytes -= bindingBytes(change)
  }
  const { vhost, destination, source } = added
  return growth(vhost, bytes, `bind ${destination.kind} '${destination.name}' to exchange '${source}'`)
}

function hasBinding(state: MetadataState, binding: Bind | Unbind): boolean {
  const target = state.vhosts.get(binding.vhost)?.target(binding.destination)
  if (target === undefined || (target.kind === 'queue' && !target.isBound)) return false
  return target.inbound.find(binding) !== undefined
}

function setPolicy(state: MetadataState, command: SetPolicy | SetOperatorPolicy): Growth {
  const { kind, vhost, name, pattern } = command
  const definition = parsePolicyDefinition(command.definition)
  if (!definition.ok) return undefined // The command is refused with the reason.

  const before = (kind === 'setPolicy' ? state.policies : state.operatorPolicies).get(vhost)?.get(name)?.record
  const bytes = replacementBytes(policyBytes, before, { name, pattern, definition: definition.value })
  return growth(vhost, bytes, `set policy '${name}'`)
}

function setParameter(state: MetadataState, command: SetParameter): Growth {
  const { component, vhost, name } = command
  // An operator needs the limits to restrain a tenant.
  const isLimit = component === USER_LIMITS || (component === VHOST_LIMITS && name === LIMITS_NAME)
  if (NODE_RECORDS.has(component) || isLimit) return undefined

  const bytes = replacementBytes(parameterBytes, state.parameters.get(parameterKey(command)), command)
  return growth(vhost, bytes, `set parameter '${name}'`)
}

function changeUser(state: MetadataState, command: ChangePassword | SetUserTags): Growth {
  const before = state.users.get(command.name)
  if (before === undefined) return undefined
  const after = command.kind === 'changePassword' ? withChangedPassword(before, command) : { ...before, ...command }
  const bytes = replacementBytes(userBytes, before, after)
  return growth(CLUSTER_WIDE, bytes, `change user '${command.name}'`)
}
