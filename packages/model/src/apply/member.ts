/**
 * Membership commands. They are carried by Raft configuration entries, which the Raft leader evaluates before proposing
 * them.
 */
import type { Incarnation, NodeName } from '@warren/kernel'
import { oldRuleRefusal } from '../formats/old-refusals.ts'
import { isMemberLive } from '../recovery/member-state.ts'
import type { AddMember, RemoveMember, RenameMember, SetFailureDomain, SetMemberRole } from '../schema/command.ts'
import type { DomainError } from '../schema/domain-error.ts'
import type { MemberRecord } from '../schema/record.ts'
import { DEFAULT_SITE } from '../schema/sites/site.ts'
import type { Change } from '../state/change.ts'
import { change, changeInSteps, type Decision, keep, refuse, type Steps } from '../state/decision.ts'
import { assignStandbys, reassignStandbys } from '../state/sites/standby-placement.ts'
import { countStreamRestores } from '../state/sites/standby-restore.ts'
import { haveSameLabels } from '../state/spread.ts'
import type { MetadataState } from '../state/state.ts'
import { clearReplacement, prepareReplacement } from './members/replaced-members.ts'
import { leaveQueues, takeDown } from './node.ts'
import { cancelSwitchover } from './site.ts'

const NEVER_UP = 0 as Incarnation

export function decideAddMember(state: MetadataState, command: AddMember): Decision {
  const { id, name, role, host, clusterPort, site = DEFAULT_SITE, firstNode } = command
  if (state.members.has(id)) return keep()
  if (isTaken(state, name)) return refuse({ kind: 'memberNameTaken', node: name })
  const refusal = siteRefusal(state, name, site)
  if (refusal !== undefined) return refuse(refusal)

  return change((target) => {
    const isFounder = state.members.size === 0
    if (isFounder && site !== state.sites.primary) target.replaceSites({ ...state.sites, primary: site })

    const isStandby = site !== state.sites.primary
    const isFirstStandby = isStandby && state.standbySite === undefined
    target.addMember({
      id,
      name,
      role,
      host,
      clusterPort,
      amqpPort: 0,
      version: '',
      running: false,
      mayReturn: false,
      returns: 0,
      incarnation: NEVER_UP,
      upSince: 0,
      isDraining: false,
      featureFlags: command.featureFlags ?? [],
      zone: undefined,
      machine: undefined,
      site,
      isStandby,
      ...(firstNode !== undefined && { firstNode }),
      ...(state.standbySite !== undefined && { joinedAt: target.index }),
    })
    clearReplacement(target, id)
    if (!isFirstStandby) return

    assignStandbys(target, 'keep')
    target.replaceSites({ ...state.sites, assignedAt: target.index })
  })
}

/** A cluster has at most two sites. A node without a site name never starts a standby site, because that is a mistake. */
function siteRefusal(state: MetadataState, node: NodeName, site: string): DomainError | undefined {
  if (state.members.size === 0) return undefined
  const { standbySite } = state
  const sites = standbySite === undefined ? [state.sites.primary] : [state.sites.primary, standbySite]
  if (sites.includes(site)) return undefined

  if (standbySite !== undefined || site === DEFAULT_SITE) return { kind: 'unknownSite', node, site, sites }
  return oldRuleRefusal(state.featureFlags, 'sitesAreRefused')
}

/** A running member is marked down first. */
export function decideRemoveMember(state: MetadataState, command: RemoveMember): Decision {
  const member = state.members.get(command.id)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node: command.id })
  if (isOnlyDisc(state, member)) return refuse({ kind: 'lastDiscMember', node: member.name })
  return changeInSteps(function* (target) {
    if (command.isReplaced) yield* prepareReplacement(target, member.id)
    yield* expelMember(target, member)
  })
}

/** Removes the member, its replicas and its proposer sessions. */
export function* expelMember(target: Change, member: MemberRecord): Steps {
  if (isMemberLive(member)) yield* takeDown(target, member, 'stopped')
  yield* leaveQueues(target, member.id)
  countStreamRestores(target)
  target.removeMember(target.state.members.get(member.id) ?? member)
  target.state.proposers.forget(member.id, Number.POSITIVE_INFINITY)
  if (!member.isStandby) return

  cancelSwitchover(target) // The standby site may now be unable to take over.
  reassignStandbys(target, 'keep')
}

export function decideSetMemberRole(state: MetadataState, command: SetMemberRole): Decision {
  const member = state.members.get(command.id)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node: command.id })
  if (member.role === command.role) return keep()
  if (isOnlyDisc(state, member)) return refuse({ kind: 'lastDiscMember', node: member.name })
  return change((target) => {
    if (member.isStandby) cancelSwitchover(target) // The standby site may now be unable to take over.
    target.replaceMember('memberChanged', { ...member, role: command.role })
  })
}

export function decideRenameMember(state: MetadataState, command: RenameMember): Decision {
  const member = state.members.get(command.id)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node: command.id })
  if (member.name === command.name) return keep()
  if (isTaken(state, command.name)) return refuse({ kind: 'memberNameTaken', node: command.name })
  return change((target) => {
    target.replaceMember('memberChanged', { ...member, name: command.name })
    for (const other of [...state.members.values()]) {
      if (other.firstNode === member.name) target.replaceMember('memberChanged', { ...other, firstNode: command.name })
    }
  })
}

export function decideSetFailureDomain(state: MetadataState, command: SetFailureDomain): Decision {
  const { node, zone, machine, tags } = command
  const member = state.members.get(node)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node })
  if (haveSameLabels(member, command)) return keep()
  const { tags: _formerTags, ...others } = member
  return change((target) => target.replaceMember('memberChanged', { ...others, zone, machine, ...(tags && { tags }) }))
}

function isTaken(state: MetadataState, name: NodeName): boolean {
  for (const member of state.members.values()) if (member.name === name) return true
  return false
}

/** Whether the member is the last disc node of the primary site. */
function isOnlyDisc(state: MetadataState, member: MemberRecord): boolean {
  const discs = [...state.members.values()].filter(({ role, isStandby }) => role === 'disc' && !isStandby)
  return discs.length === 1 && discs[0] === member
}
