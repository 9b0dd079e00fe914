/**
 * Recognises an older disk by the markers in the Raft log. A marker is an entry without a command. Messages add no Raft
 * entry themselves, so without markers the Raft logs would not show which disk has the newest messages.
 *
 * For example, C is stopped, and A and B confirm messages. Then A and B fail too, and A is restored from a snapshot.
 *
 * - If A and C start first, they are a majority without those messages. B has markers that they lack, so its Raft log has
 *   diverged from theirs, and B republishes the messages (MAJORITY-3).
 * - If A and B start first, A receives the markers from B, and the two Raft logs become equal. Should B fail again now, A
 *   and C could continue, and B would find no divergence later. So A must learn from the markers that its disk is older.
 *
 * MAJORITY-4 While a disc node is absent or a replica is out of sync, a node whose logs grow has the Raft leader append
 * markers, until one names an index beyond the end that its Raft log had at its last write.
 * MARKER-1 A marker names the running members that are not exempt (MARKER-4), and an index that they have stored. The
 * metadata keeps each member's last such index, so a Raft snapshot has it too. If a node's recovered Raft log ends before
 * that index, its disk is older. Before it announces its start, it reports the loss of its queues' messages (RESORT-9),
 * and records its complete stream logs as cut (STREAM-8).
 */
import type { NodeId } from '@warren/kernel'
import { isMemberAbsent, type Metadata } from '@warren/model'
import type { LossAction } from './loss-verdict.ts'

/** The end of the Raft log before the start of an incarnation. */
export interface StartIndex {
  readonly index: number
  readonly incarnation: number
}

interface MarkerEvidence {
  /** It must be current. */
  readonly metadata: Metadata
  readonly self: NodeId
  /** The end of the Raft log before this start. */
  readonly lastIndex: number
  /** This start, or the first of the earlier ones that have not carried out their verdicts (MARKER-2). */
  readonly firstStart: StartIndex
}

/** A Raft log that ends before the index which a marker has recorded for it is on an older disk. */
export function decideMarkers({ metadata, self, lastIndex, firstStart }: MarkerEvidence): readonly LossAction[] {
  const storedIndex = metadata.markedIndexOf(self)

  // MARKER-2. A start that was announced has reported its loss, even if a full disk has kept it from changing the streams.
  const isReported = (metadata.member(self)?.incarnation ?? 0) >= firstStart.incarnation
  const actions: LossAction[] = []
  if (storedIndex > (isReported ? lastIndex : firstStart.index)) actions.push({ kind: 'reportLoss', lacksFiles: false })
  if (storedIndex > firstStart.index) actions.push({ kind: 'unverifyStreams', as: 'cut' })
  return actions
}

interface RecoveredRaftLog {
  /** The number of other members that the data directory knows. */
  readonly contactCount: number
  readonly lastIndex: number
  /** The node has left a lineage, and has no Raft log, or only a part of its new one after an interrupted start. */
  readonly isRejoining: boolean
}

/** False if a short Raft log would prove nothing. Markers need three disc nodes, and a ram node has no Raft log. */
export function canCheckMarkers({ contactCount, lastIndex, isRejoining }: RecoveredRaftLog): boolean {
  return contactCount >= 2 && lastIndex > 0 && !isRejoining
}

/** MAJORITY-4. With fewer than three disc nodes, every majority includes the newest disk. */
export function needsMarkers(metadata: Metadata): boolean {
  const discNodes = metadata.members().filter(({ role }) => role === 'disc')
  const absent = discNodes.filter(isMemberAbsent).length
  const canAppend = discNodes.length > 2 && discNodes.length - absent > 1
  const isDegraded = absent > 0 || metadata.outOfSyncCount > 0
  return canAppend && isDegraded
}
