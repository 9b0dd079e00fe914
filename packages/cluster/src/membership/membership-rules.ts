/** Pure rules for joining, leaving and removing members, and for keeping a quorum through a planned stop. */
import type { NodeId, NodeName } from '@warren/kernel'
import {
  type Command,
  DEFAULT_SITE,
  domainErrorText,
  type MemberRecord,
  type Metadata,
  namedNodes,
  removalLoss,
} from '@warren/model'
import type { Configuration } from '@warren/raft'
import type { JoinQuestion, JoinRefusal, LeaveRefusal } from '../protocol/membership-messages.ts'

/** Returns undefined if the node may join, and 'member' if it already is one. */
export function checkJoin(
  members: Iterable<MemberRecord>,
  joiner: { readonly id: NodeId; readonly formerId: NodeId; readonly name: NodeName },
  answering: NodeName,
): JoinRefusal | 'member' | undefined {
  for (const member of members) {
    if (member.id === joiner.id || member.id === joiner.formerId) return 'member'
    if (member.name === joiner.name) {
      return { kind: 'inconsistentCluster', thinks: answering, clusteredWith: joiner.name }
    }
  }
  return undefined
}

/** Checked before the proposal, because Raft would add the learner even if the command were refused. */
export function checkSite(
  metadata: Metadata,
  command: Extract<Command, { kind: 'addMember' }>,
): JoinRefusal | undefined {
  const { site = DEFAULT_SITE, role } = command
  if (site === metadata.sites.primary) return undefined
  const outcome = metadata.evaluate(command)
  if (outcome?.ok === false) return { kind: 'siteRefused', text: domainErrorText(outcome.error).text }

  const isFirstOfSite = metadata.standbySite === undefined
  if (role === 'disc' || !isFirstOfSite) return undefined
  return {
    kind: 'siteRefused',
    text: 'the first node of a standby site must be a disc node, which stores the metadata',
  }
}

/** An additional node of a node group has no vote, and is in the site of its first node. */
export function checkNodeGroup(metadata: Metadata, question: JoinQuestion): JoinRefusal | undefined {
  const { name, role, firstNode, site = DEFAULT_SITE } = question
  if (firstNode === undefined) return undefined
  if (role !== 'ram') return { kind: 'siteRefused', text: `the additional node ${name} must be a ram node` }

  const first = [...metadata.allMembers()].find((member) => member.name === firstNode)
  if (first?.site === site && first.firstNode === undefined && firstNode !== name) return undefined
  return { kind: 'siteRefused', text: `${firstNode} must be a member of site '${site}' before ${name} joins its group` }
}

/** `isForget` is true if another node asks for the removal. The leaving node must then be stopped. */
export function checkLeave(
  members: Iterable<MemberRecord>,
  leaver: NodeId,
  isForget: boolean,
): LeaveRefusal | undefined {
  let record: MemberRecord | undefined
  let otherDiscNodes = 0
  for (const member of members) {
    if (member.id === leaver) record = member
    else if (member.role === 'disc' && !member.isStandby) otherDiscNodes += 1
  }
  if (record === undefined) return { kind: 'notMember' }
  if (isForget && record.running) return { kind: 'running', node: record.name }
  if (record.role === 'disc' && otherDiscNodes === 0) return { kind: 'onlyDiscNode' }
  return undefined
}

/**
 * Whether the remaining voters have a running majority to commit the removal of `leaver`. Otherwise the entry would
 * stay uncommitted, and the nodes that have it would refuse to vote for those that do not.
 */
export function hasQuorumWithout(
  configuration: Configuration,
  leaver: NodeId,
  runs: (node: NodeId) => boolean,
): boolean {
  const left = configuration.voters.filter((voter) => voter !== leaver)
  const running = left.filter((voter) => runs(voter as NodeId))
  return left.length === configuration.voters.length || running.length > left.length / 2
}

/**
 * Returns a stopped disc node that became a learner for its stop and can be a voter again. With an even number of
 * voters, one more does not raise the quorum, and once it is back the cluster tolerates one more failure. Returns
 * undefined while a running member is about to stop.
 */
export function voterToRestore(
  configuration: Configuration,
  members: Iterable<MemberRecord>,
  isStopping: (node: NodeId, incarnation: number) => boolean,
): NodeId | undefined {
  if (configuration.voters.length % 2 === 1) return undefined
  let stoppedLearner: NodeId | undefined
  for (const { id, role, running, incarnation } of members) {
    if (running && isStopping(id, incarnation)) return undefined
    // A node that has joined but never started (incarnation 0) may never start.
    if (!running && role === 'disc' && incarnation > 0 && configuration.learners.includes(id)) stoppedLearner ??= id
  }
  return stoppedLearner
}

/**
 * Returns the voters to make learners, in order, so that the nodes still running after a planned stop of `leaver` are a
 * majority. The last disc node to stop can then work alone, and must start first. Returns no more than necessary,
 * because more voters tolerate more failures.
 */
export function votersToDropBeforeStop(
  configuration: Configuration,
  leaver: NodeId,
  runs: (node: NodeId) => boolean,
): readonly NodeId[] {
  const staying = configuration.voters.filter((voter) => voter !== leaver && runs(voter as NodeId))
  // Stopping a learner does not affect the majority, and the last running voter keeps its vote.
  if (staying.length === 0 || !configuration.voters.includes(leaver)) return []
  const gone = configuration.voters.filter((voter) => voter !== leaver && !runs(voter as NodeId))
  const dropped: NodeId[] = []
  let voters = configuration.voters.length
  for (const voter of [...gone, leaver]) {
    if (staying.length > voters / 2) break
    dropped.push(voter as NodeId)
    voters -= 1
  }
  return dropped
}

/** RESORT-7, for `reset`. The stopped node's own metadata does not show the queues that have gone down since. */
export function lastCopyText(metadata: Metadata, leaver: NodeId): string | undefined {
  if (metadata.standbySite === undefined) return undefined
  const leavers = namedNodes(metadata, leaver)
  for (const queue of metadata.queuesNotAlone()) {
    const { name, vhost, state } = queue
    const loss = removalLoss(metadata, queue, leavers)
    if (loss.kind === 'standbyReplica' && loss.isLast && state === 'down')
      return domainErrorText({ kind: 'lastCopy', queue: name, vhost }).text
    if (loss.kind !== 'messages' || loss.standby !== 'discarded') continue
    return `the standby site would delete the last copy of queue '${name}' in vhost '${vhost}': finish the upgrade first`
  }
  return undefined
}
