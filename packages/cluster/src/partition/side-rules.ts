/** The facts about the two sides of a partition on which `PartitionMerge` decides. */

import type { NodeId } from '@warren/kernel'
import { forkIndex, historyPointOf } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'
import type { Peer } from '../interfaces/control.ts'
import type { RejoinVerdict, SideAnswer } from '../protocol/partition-messages.ts'

/** The most queues that one log line names. */
const LOGGED_MAX = 100

export function figuresOf({
  members: _members,
  apartFrom: _apartFrom,
  ...figures
}: SideAnswer): Omit<SideAnswer, 'members' | 'apartFrom'> {
  return figures
}

/**
 * Whether the other side runs a node that this side has removed, or lists one and no member that this side is missing.
 * A removed node is a non-member whose join this side has applied; a join that is no longer recorded had reached all
 * members.
 */
export function isRemovedSide(host: ClusterHost, { members }: SideAnswer): boolean {
  const { metadata } = host
  const removed = members.filter(({ id, joined }) => {
    if (metadata.member(id) !== undefined) return false
    return joined === undefined || (joined.index <= metadata.appliedIndex && metadata.includes(joined))
  })
  const listsMissingMember = members.some(({ id }) => metadata.member(id) !== undefined && !isOnThisSide(host, id))
  return listsMissingMember ? removed.some(({ running }) => running) : removed.length > 0
}

/** Whether this node has forgotten changes that the responder's history lacks. */
export function wouldLoseChanges({ metadata }: ClusterHost, { lineages }: RejoinVerdict): boolean {
  return metadata.forgottenUpTo >= forkIndex(metadata.lineages, lineages)
}

/** For a node that joins a promoted site although it has forgotten changes. Only new queues can still be identified. */
export function logForgottenChanges({ metadata, log }: ClusterHost, { lineages }: RejoinVerdict): void {
  const fork = forkIndex(metadata.lineages, lineages)
  const queues = [...metadata.queues()].filter(({ uid, durable }) => {
    const { index } = historyPointOf(metadata, uid)
    return durable && index >= fork && index <= metadata.forgottenUpTo
  })
  log.error('changes of the former primary site not merged: it has no record of them', {
    newQueueCount: queues.length,
    newQueues: queues.slice(0, LOGGED_MAX).map(({ vhost, name }) => ({ vhost, name })),
    help: 'repeat the changes to definitions that were made there after the sites lost contact',
  })
}

export function isOnThisSide(host: ClusterHost, id: NodeId): boolean {
  return id === host.self.id || host.canReach(id)
}

/** Whether this lineage can elect a leader from the reachable voters. */
export function reachesMajority(host: ClusterHost): boolean {
  const { voters } = host.node.configuration
  const reachable = voters.filter((id) => id === host.self.id || host.canReach(id as NodeId))
  return reachable.length * 2 > voters.length
}

/**
 * Whether the peer runs its lineage. A node that waits for the feature flags counts too: it cannot run before the members of
 * earlier lineages have started, and their outdated majority would otherwise win against it.
 */
export function runsLineage(host: ClusterHost, id: NodeId): boolean {
  const vitals = host.vitals(id)
  return vitals?.isRunning === true || vitals?.awaitsFlags === true
}

/** Whether the peer is running in a lineage of a later generation. */
export function isAhead(host: ClusterHost, id: NodeId): boolean {
  return runsLineage(host, id) && (host.vitals(id)?.generation ?? 0) > host.ownVitals().generation
}

/**
 * The reachable peers of other lineages with as many promotions, including non-members. A standby member only follows a
 * side, so it counts only once it runs as a primary node there (LEARNER-4).
 */
export function peersInOtherLineages(host: ClusterHost): readonly Peer[] {
  return host.peers().filter(({ id }) => {
    const vitals = host.vitals(id)
    if (vitals === undefined || vitals.lineage === host.lineage) return false
    // Between lineages with unequal promotions, only the promotions decide.
    if (host.promotions.leadOf(vitals) !== 0) return false
    return vitals.isRunning || !host.isStandby(id)
  })
}

/** The reachable peers of the lineages with the most promotions, if those are more than this lineage has. */
export function promotedPeers(host: ClusterHost): readonly Peer[] {
  const leadOf = ({ id }: Peer): number => host.promotions.leadOf(host.vitals(id))
  const lead = Math.max(1, ...host.peers().map(leadOf))
  return host.peers().filter((peer) => leadOf(peer) === lead)
}

export function isMember(host: ClusterHost, id: NodeId): boolean {
  // A node that starts with a blank log knows no members yet, so all of its contacts count.
  return host.metadata.member(host.self.id) === undefined || host.metadata.member(id) !== undefined
}
