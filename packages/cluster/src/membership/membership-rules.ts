/** Who may join, leave and be forgotten, and what a planned stop asks of the quorum. Pure. */
import type { NodeId, NodeName } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'
import type { Configuration } from '@warren/raft'
import type { JoinRefusal, LeaveRefusal } from '../protocol/membership-messages.ts'

/** 'member': it is one already. Undefined: it may join. */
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

/** `isForget`: asked for by somebody else, so the node must not be running. */
export function checkLeave(
  members: Iterable<MemberRecord>,
  leaver: NodeId,
  isForget: boolean,
): LeaveRefusal | undefined {
  let record: MemberRecord | undefined
  let otherDiscNodes = 0
  for (const member of members) {
    if (member.id === leaver) record = member
    else if (member.role === 'disc') otherDiscNodes += 1
  }
  if (record === undefined) return { kind: 'notMember' }
  if (isForget && record.running) return { kind: 'running', node: record.name }
  if (record.role === 'disc' && otherDiscNodes === 0) return { kind: 'onlyDiscNode' }
  return undefined
}

/**
 * Whether those who would vote without `leaver` could decide anything, this its leaving too: else the entry that lets it go would stand
 * in the log for ever, and keep those who have it from voting for those who have not.
 */
export function canGoOnWithout(configuration: Configuration, leaver: NodeId, runs: (node: NodeId) => boolean): boolean {
  const left = configuration.voters.filter((voter) => voter !== leaver)
  const running = left.filter((voter) => runs(voter as NodeId))
  return left.length === configuration.voters.length || running.length > left.length / 2
}

/**
 * A disc node that was demoted for its stop, and may vote again although it is away: where the voters are even in number one more costs
 * nothing, and once it is back the cluster bears the loss of another one. Nobody while a running member is about to stop.
 */
export function voterToRestore(
  configuration: Configuration,
  members: Iterable<MemberRecord>,
  isStopping: (node: NodeId, incarnation: number) => boolean,
): NodeId | undefined {
  if (configuration.voters.length % 2 === 1) return undefined
  let away: NodeId | undefined
  for (const { id, role, running, incarnation } of members) {
    if (running && isStopping(id, incarnation)) return undefined
    // One that has joined and never started may never do.
    if (!running && role === 'disc' && incarnation > 0 && configuration.learners.includes(id)) away ??= id
  }
  return away
}

/**
 * Which voters to demote, in this order, so that those who run on after a planned stop of `leaver` are a majority of the
 * voters: then the last disc node to stop can work alone, and is the one that must start first. Nobody when they are a
 * majority anyway: a voter more is a crash more that can be borne.
 */
export function demotionsBeforeStop(
  configuration: Configuration,
  leaver: NodeId,
  runs: (node: NodeId) => boolean,
): readonly NodeId[] {
  const staying = configuration.voters.filter((voter) => voter !== leaver && runs(voter as NodeId))
  // A learner's leaving changes no majority; and where nobody stays, this is the last to stop.
  if (staying.length === 0 || !configuration.voters.includes(leaver)) return []
  const gone = configuration.voters.filter((voter) => voter !== leaver && !runs(voter as NodeId))
  const demotions: NodeId[] = []
  let voters = configuration.voters.length
  for (const voter of [...gone, leaver]) {
    if (staying.length > voters / 2) break
    demotions.push(voter as NodeId)
    voters -= 1
  }
  return demotions
}
