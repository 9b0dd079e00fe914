/**
 * Decides whether the replica of a stream that the metadata has promoted may lead (STREAM-8). stream-logs.ts defines
 * verified, cut and lost logs.
 *
 * Each complete replica once had every confirmed chunk, and a log loses chunks only at its end. Of two such logs, one
 * can therefore lack confirmed chunks that the other has only if it is a prefix of the other.
 *
 * LEAD-1 A log that is unverified or damaged is first compared with those of the other complete replicas. One answer from a
 * replica that is verified and undamaged decides. Without one, all must have answered. Two logs that were only cut need
 * no unreachable replica: unless two disks have failed, one of the cuts is a torn write. A replica that has become
 * unreachable since its answer counts only if the other answers do not decide.
 * LEAD-2 An unverified log yields to a log that extends it. If it was only cut, and the other log has damage in the
 * part that extends it, the cut counts as a torn write: that part was never confirmed, unless two disks have failed.
 * LEAD-3 A log with a damaged state yields to an undamaged one. It stays if that one is unverified, ends earlier, and
 * has a good copy of the damaged chunks, because LEAD-2 would then hand the stream back.
 * LEAD-4 A log that was lost or is being copied again may lack any number of confirmed chunks, so a log that extends it
 * is better even with damage. A log without files counts as lost, except at the first leader of a stream.
 * LEAD-5 Any log may be an older copy until it has led or caught up since its node started. It waits for the reachable
 * replicas that were once in sync, and for a second complete one if every majority has two. It yields to an undamaged
 * log that extends it or has chunks of a later epoch.
 * LEAD-6 If a majority may have only one complete replica, one that is behind its leader after a start counts as cut until
 * it has caught up. For example, A leads, B has just started with a shorter log, and C is outdated. B cannot tell an
 * unconfirmed tail from an older disk. If A fails now, B must wait for A instead of continuing with C.
 */
import type { NodeId } from '@warren/kernel'
import {
  type Command,
  completeReplicas,
  type Metadata,
  type QueueRecord,
  replicasMin,
  standbySourcesOf,
  wasInSync,
} from '@warren/model'
import {
  compareStreamLogs,
  isDamaged,
  isExtension,
  isLost,
  isOnlyCut,
  lastEpochIndex,
  type StreamLogAnswer,
  type StreamLogSummary,
} from '../logs/stream-logs.ts'
import type { Verdict } from './verdict.ts'

/** LEAD-5. A reachable node answers once it has recovered its message log, which can take this long. */
const STARTING_MS_MAX = 60_000
/** A replica refuses while it has not applied the epoch, but also if it cannot open its log. */
const REFUSALS_MAX = 3

export interface StreamEvidence {
  readonly metadata: Metadata
  /** The stream's record, whose leader is this node. */
  readonly record: QueueRecord
  readonly self: NodeId
  readonly own: StreamLogSummary
  /** The log has led, or has caught up with a leader's, since this node started. */
  readonly isCompared: boolean
  /** The log is the standby replica of a forced promotion, which has an offset gap of its own. */
  readonly isPromoted: boolean
  /** The mirrors that are reachable. */
  readonly reachable: ReadonlySet<NodeId>
  readonly answers: ReadonlyMap<NodeId, StreamLogAnswer>
  /** The number of questions to each mirror that have failed. */
  readonly refusals: ReadonlyMap<NodeId, number>
  readonly waitedMs: number
  /** The cluster's count of stream restores when this node was promoted (OFFSETGAP-3). */
  readonly earlierRestores: number
}

interface Answer extends StreamLogAnswer {
  readonly node: NodeId
}

/** A promoted replica never follows, and needs a command to begin a restore. */
type StreamVerdict =
  Extract<Verdict, { kind: 'lead' | 'yield' | 'wait' }> | Required<Extract<Verdict, { kind: 'restore' }>>

export function decideStream(evidence: StreamEvidence): StreamVerdict {
  const { metadata, record, self, earlierRestores } = evidence
  const { uid, epoch } = record

  // The known defects of the log come first. A log that survives them may still be an older copy.
  const soundest = soundestReplica(evidence)
  const to = soundest === self ? furthestReplica(evidence) : soundest
  if (to === undefined) return { kind: 'wait' }

  if (to === self) {
    if (!needsRestore(evidence)) return { kind: 'lead' }
    return { kind: 'restore', command: { kind: 'restoreStream', uid, epoch, earlierRestores } }
  }

  if (metadata.member(to)?.running !== true) return { kind: 'wait' }
  const command: Command = completeReplicas(record).includes(to)
    ? { kind: 'transferLeader', uid, to, isRescue: true }
    : { kind: 'yieldReplica', uid, epoch, node: self, to }
  return { kind: 'yield', command }
}

interface FollowerEvidence {
  readonly metadata: Metadata
  readonly record: QueueRecord
  readonly self: NodeId
  /** As in `StreamEvidence`. */
  readonly isCompared: boolean
  readonly endIndex: number
  /** The leader may have confirmed the chunks before this index. */
  readonly confirmableIndex: number
}

/** LEAD-6. True if a follower must record its log as cut before its replication session begins. */
export function mustUnverifyFollower(evidence: FollowerEvidence): boolean {
  const { record, self, isCompared, endIndex, confirmableIndex } = evidence
  if (isCompared || endIndex >= confirmableIndex) return false
  return completeReplicas(record).includes(self) && !hasSpareReplica(record)
}

/** LEAD-1 to LEAD-4. Returns undefined while answers are missing. */
function soundestReplica(evidence: StreamEvidence): NodeId | undefined {
  const answers = answersOf(evidence, otherCompleteReplicas(evidence))
  const ofReachable = answers.filter(({ node }) => evidence.reachable.has(node))
  return soundestAmong(evidence, ofReachable) ?? soundestAmong(evidence, answers)
}

function soundestAmong(evidence: StreamEvidence, answers: readonly Answer[]): NodeId | undefined {
  const { record, self, own } = evidence
  const isNewStream = record.epoch === 1 && own.endIndex === 0 // LEAD-4. A restart of the leader begins a new epoch.
  const isUnverified = own.isUnverified && !isNewStream
  if (!isUnverified && !isDamaged(own)) return self

  const isLonger = (other: Answer): boolean => isUnverified && isExtension(other, own, other.commonIndex)
  const isShorter = (other: Answer): boolean => isExtension(own, other, other.commonIndex)

  // One verified and undamaged replica decides.
  const trusted = answers.find((other) => !other.isUnverified && !isDamaged(other))
  if (trusted !== undefined) return isDamaged(own) || isLonger(trusted) ? trusted.node : self
  const isAnyMissing = answers.length < otherCompleteReplicas(evidence).length
  if (isAnyMissing && !mayDecideAmongCuts(evidence, answers)) return undefined

  const longestFirst = answers.toSorted((a, b) => b.endIndex - a.endIndex)
  // A lost log may lack any number of confirmed chunks.
  const undamaged = longestFirst.filter((other) => !isDamaged(other) && !(isLost(other) && isShorter(other)))
  const mustYield = isDamaged(own) && !undamaged.some(isShorter)
  const [replacement] = mustYield ? undamaged : []
  return (replacement ?? longestFirst.find(isLonger))?.node ?? self
}

/** LEAD-1. A power loss under load often leaves a torn write on every node. */
function mayDecideAmongCuts(evidence: StreamEvidence, answers: readonly Answer[]): boolean {
  if (!isOnlyCut(evidence.own) || !answers.some(isOnlyCut)) return false
  return otherCompleteReplicas(evidence).every((node) => evidence.answers.has(node) || !evidence.reachable.has(node))
}

/** LEAD-5. Returns undefined while answers are missing. */
function furthestReplica(evidence: StreamEvidence): NodeId | undefined {
  const { metadata, record, self, own, answers, refusals } = evidence
  const isExempt = evidence.isCompared || record.epoch === 1 || evidence.isPromoted
  if (isExempt) return self

  const rivals = record.mirrors.filter((node) => wasInSync(record, node) && evidence.reachable.has(node))
  const isAwaited = (node: NodeId): boolean => !answers.has(node) && (refusals.get(node) ?? 0) < REFUSALS_MAX
  if (rivals.some(isAwaited) && evidence.waitedMs < STARTING_MS_MAX) return undefined

  // This wait delays no confirm, because the stream has no majority without one of these replicas. Refusals do not end it:
  // a replica that is slow to apply the epoch may have confirmed chunks that this log lacks.
  if (hasSpareReplica(record) && !otherCompleteReplicas(evidence).some((node) => answers.has(node))) return undefined

  const [furthest] = answersOf(evidence, rivals)
    .filter((other) => compareStreamLogs(metadata, other, own) === 'ahead')
    .sort((a, b) => lastEpochIndex(metadata, b) - lastEpochIndex(metadata, a) || b.endIndex - a.endIndex)
  return furthest?.node ?? self
}

/** RESORT-11. Without a standby replica, a stream that has no file left cannot be told from a new one. */
function needsRestore(evidence: StreamEvidence): boolean {
  const { metadata, record, own, isPromoted } = evidence
  if (!isLost(own) || record.epoch === 1 || isPromoted) return false
  if (!answersOf(evidence, otherCompleteReplicas(evidence)).every(isLost)) return false

  const isOnlyReplica = record.mirrors.length === 0 && own.endIndex > 0
  return isOnlyReplica || standbySourcesOf(metadata, record).length > 0
}

/** True if more than a majority of the replicas are complete, so that every majority has two of them. */
function hasSpareReplica(record: QueueRecord): boolean {
  return completeReplicas(record).length > replicasMin(record)
}

function otherCompleteReplicas({ record, self }: StreamEvidence): readonly NodeId[] {
  return completeReplicas(record).filter((node) => node !== self)
}

function answersOf({ answers }: StreamEvidence, nodes: readonly NodeId[]): readonly Answer[] {
  return nodes.flatMap((node) => {
    const answer = answers.get(node)
    return answer === undefined ? [] : { ...answer, node }
  })
}
