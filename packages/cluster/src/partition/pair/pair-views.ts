/** Collects the facts on which pair-rules.ts decides. */
import type { NodeId } from '@warren/kernel'
import { arbiterOf, arbiterSetBy, type Command, decodeProposal, discMembers, type MemberRecord } from '@warren/model'
import { mayBecomeVoter } from '../../consensus/visibility/visibility.ts'
import type { ClusterHost } from '../../host/cluster-host.ts'
import type { Arbiter, DiscView, VoterView } from './pair-rules.ts'

/**
 * The other voter, if this node is one of two and every committed entry is in its log. A node that is just becoming a
 * voter is not, because the other one may not have stored that change.
 */
export function otherVoter(host: ClusterHost): MemberRecord | undefined {
  const { self, node, metadata } = host
  const { voters, learners } = node.configuration
  const committed = node.configurationAt(node.commitIndex).voters
  if (voters.length !== 2 || committed.length > 2) return undefined
  if (!voters.includes(self.id) || !committed.includes(self.id)) return undefined
  // The log of a node that has begun to follow a later lineage still has the former voters.
  if (!host.isWhole() || metadata.lineage !== host.lineage) return undefined
  // After a switchover the old voters restart at different times, which would look like a partition.
  if (host.standbyVoters().length > 0) return undefined
  // The other node could make a third disc node a voter, and commit with that one.
  if (learners.some((id) => mayBecomeVoter(metadata.member(id as NodeId)))) return undefined
  return metadata.member(voters.find((id) => id !== self.id) as NodeId) // One of the two is not this node.
}

function isLinked(host: ClusterHost, node: NodeId): boolean {
  return host.canReach(node) && host.reachableFrom(node).includes(host.self.id)
}

/** `hasRefused`: a witness has refused the latest claim. */
export function voterView(
  host: ClusterHost,
  other: MemberRecord,
  { isDeclaredOff, hasRefused }: { readonly isDeclaredOff: boolean; readonly hasRefused: boolean },
): VoterView {
  const { self, metadata, clock, leases } = host
  const commands = unappliedCommands(host)
  const named = (commands ?? []).map(arbiterSetBy).filter((node) => node !== undefined)
  const arbiters = [...new Set([arbiterOf(metadata) ?? null, ...named])].map((node): Arbiter => {
    if (node === null || node === other.id || commands === undefined) return { kind: 'nobody' }
    return node === self.id
      ? { kind: 'self' }
      : { kind: 'witness', node, isReachable: host.canReach(node) && !hasRefused }
  })

  // A later incarnation cannot continue alone before its `nodeUp` is in this node's log.
  const exited = host.exits.exitedIncarnation(other.id)
  const isLaterStart = (command: Command): boolean =>
    command.kind === 'nodeUp' && command.node === other.id && command.incarnation > exited
  const hasExited = exited >= other.incarnation && commands?.some(isLaterStart) === false
  return {
    isLinked: isLinked(host, other.id),
    isSuperseded: host.isInOtherLineage(other.id),
    isOtherOff: hasExited || isDeclaredOff,
    arbiters,
    haveLeasesEnded: leases.haveLeasesEnded(clock.nowMs()),
  }
}

export function discViews({ metadata, node, detector, exits }: ClusterHost): readonly DiscView[] {
  return discMembers(metadata).map(({ id, running, incarnation }) => ({
    isActive: running || node.configuration.voters.includes(id),
    isUp: detector.isUp(id),
    hasExited: exits.exitedIncarnation(id) >= Math.max(incarnation, detector.incarnation(id)),
  }))
}

/** Undefined if they are not known, because a snapshot is being restored. */
function unappliedCommands(host: ClusterHost): readonly Command[] | undefined {
  return host.unappliedEntries()?.flatMap(({ data }) => {
    const proposal = data.length === 0 ? undefined : decodeProposal(data)
    return proposal?.ok === true ? proposal.value.command : []
  })
}
