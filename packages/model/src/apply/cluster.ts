/** Commands that concern the whole cluster. */
import type { NodeId, UserName, VhostName } from '@warren/kernel'
import { followsOldRule } from '../formats/old-rules.ts'
import type {
  Bootstrap,
  EnableAllFeatureFlags,
  EnableFeatureFlag,
  SetClusterName,
  StartLineage,
} from '../schema/command.ts'
import type { Change } from '../state/change.ts'
import { change, changeInSteps, type Decision, keep, performAll, refuse, type Steps } from '../state/decision.ts'
import { withSiblings } from '../state/groups/node-groups.ts'
import { unreachedRamNodes, unreachedRecord } from '../state/pair-roles.ts'
import { countStreamRestores } from '../state/sites/standby-restore.ts'
import { type MetadataState, parameterKey } from '../state/state.ts'
import { rewriteForFlag } from './formats/flag-rewrites.ts'
import { expelMember } from './member.ts'
import { takeAllDown, takeOver } from './node.ts'
import { updateQueue } from './policy.ts'
import { cancelSwitchover, changePrimarySite, completeSwitchover } from './site.ts'
import { addVhost } from './vhost.ts'

const DEFAULT_VHOST = '/' as VhostName
const DEFAULT_USER = 'guest' as UserName

/** Creates RabbitMQ's default vhost and user. Has no effect on a cluster that already has a name. */
export function decideBootstrap(state: MetadataState, command: Bootstrap): Decision {
  if (state.clusterName !== '') return keep()
  return change((target) => {
    target.setClusterName(command.clusterName)
    for (const flag of command.featureFlags ?? []) target.enableFeatureFlag(flag)
    addVhost(target, DEFAULT_VHOST, 'Default virtual host', [])
    target.putUser({ name: DEFAULT_USER, passwordHash: command.guestPasswordHash, tags: ['administrator'] })
    target.putPermission({ user: DEFAULT_USER, vhost: DEFAULT_VHOST, configure: '.*', write: '.*', read: '.*' })
  })
}

export function decideSetClusterName(state: MetadataState, command: SetClusterName): Decision {
  return state.clusterName === command.name ? keep() : change((target) => target.setClusterName(command.name))
}

/** Every member must support the flag, including those that are down, because they replay the log when they return. */
export function decideEnableFeatureFlag(state: MetadataState, command: EnableFeatureFlag): Decision {
  const { name } = command
  if (state.featureFlags.has(name)) return keep()
  for (const member of state.members.values()) {
    if (!member.featureFlags.includes(name))
      return refuse({ kind: 'featureFlagUnsupported', flag: name, node: member.name })
  }
  return change((target) => enable(target, name))
}

/** A member that has joined since the proposal may run the previous release. */
export function decideEnableAllFeatureFlags(state: MetadataState, { names, nodes }: EnableAllFeatureFlags): Decision {
  const disabled = names.filter((name) => !state.featureFlags.has(name))
  const [flag] = disabled
  if (flag === undefined) return keep()
  for (const { id, name, firstNode } of state.members.values()) {
    if (firstNode === undefined && !nodes.includes(id))
      return refuse({ kind: 'featureFlagUnsupported', flag, node: name })
  }
  return change((target) => {
    for (const name of disabled) enable(target, name)
  })
}

function enable(target: Change, name: string): void {
  target.enableFeatureFlag(name)
  rewriteForFlag(target, name, updateQueue)
}

/**
 * Repeating the command has no effect. The node that starts the lineage is never among the forgotten ones.
 *
 * A standby member is not refused, because Raft has already changed its voters. A primary node becomes one if the entries
 * that it commits with its lineage finish a switchover. The new primary site then stays the primary one.
 */
export function decideStartLineage(state: MetadataState, command: StartLineage): Decision {
  const { lineage, node, forgotten, takesOver, promotesSite, knownPromotions = 0, apart, isExclusive } = command
  if (state.lineage === lineage) return keep()
  const starter = state.members.get(node)
  if (starter === undefined) return refuse({ kind: 'noSuchMember', node })

  const steps = function* (target: Change): Steps {
    const others = { ...(apart && { apart }), ...(isExclusive && { isExclusive }) }
    target.startLineage({ lineage, since: target.index, node, ...others })
    const completesSwitchover = promotesSite === true && !starter.isStandby && knownPromotions <= state.sites.promotions
    if (completesSwitchover) completeSwitchover(target)

    // With equal counts, two sites would both keep serving.
    const promotions = Math.max(state.sites.promotions, knownPromotions) + 1
    if (promotesSite === true) target.replaceSites({ ...state.sites, promotions })
    if (starter.isStandby && promotesSite === true)
      changePrimarySite(target, starter.site, 'forced', command.unreachable)
    else cancelSwitchover(target)

    if (takesOver === true) recordUnreachedRamNodes(target)
    const isOrdered = !followsOldRule(state.featureFlags, 'successorsAreUnordered')
    const mayReturn =
      apart !== undefined && apart.length > 0 && !followsOldRule(state.featureFlags, 'unreachableIsDown')
    if (isOrdered) yield* takeAllDown(target, stayingNodes(state, command), mayReturn ? 'unreachable' : 'failed')
    for (const id of forgotten) {
      const member = state.members.get(id)
      if (member !== undefined && id !== node) yield* expelMember(target, member)
    }
    if (isOrdered && takesOver === true) takeOver(target, node)
    if (takesOver === true) countStreamRestores(target)
  }

  // No member runs after a forced start or a promotion, so none can be declared down for the stall.
  const isForced = takesOver === true || promotesSite === true
  return isForced ? change((target) => performAll(steps(target))) : changeInSteps(steps)
}

/** PAIR-7. A forced start marks every member as down, although the ram nodes of a pair may be serving alone. */
function recordUnreachedRamNodes(target: Change): void {
  const { featureFlags, members, parameters } = target.state
  const primary = [...members.values()].filter(({ isStandby }) => !isStandby)
  if (followsOldRule(featureFlags, 'pairsAutoheal')) return
  if (primary.filter(({ role }) => role === 'disc').length > 2) return

  const recorded = unreachedRamNodes({ parameter: (place) => parameters.get(parameterKey(place)) })
  const unreached = primary.filter(
    ({ id, role, firstNode, running }) =>
      role === 'ram' && firstNode === undefined && (running || recorded.includes(id)),
  )
  if (unreached.length === 0) return
  const { kind: _kind, ...record } = unreachedRecord(unreached.map(({ id }) => id))
  target.putParameter(record)
}

/** The nodes that keep running in a new lineage. Only in a pair can the starter's node group follow it (LINEAGE-3). */
function stayingNodes(state: MetadataState, { node, takesOver, promotesSite }: StartLineage): readonly NodeId[] {
  if (takesOver === true) return []
  const discNodes = [...state.members.values()].filter(({ role, isStandby }) => role === 'disc' && !isStandby)
  return discNodes.length === 2 && promotesSite !== true ? withSiblings(state, node) : [node]
}
