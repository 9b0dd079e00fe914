/**
 * Decides which recovered queue logs become partial, so that they are never ahead of another log (POSITION-2).
 *
 * POSITION-6 A log normally has a note of its own holes. A start adds the note `partial` where that cannot be trusted:
 *
 * - A release that wrote no such notes ran the node last. It may have stopped halfway through a synchronisation.
 * - The disk is an older copy, or has a lost history. For example, A led epoch 7 in a partition that it lost, and B led
 *   another epoch 7. The higher indexes in A's log must not make it ahead of B's.
 * - The log has an epoch that the metadata has not reached, which can only be from a lost history.
 *
 * The note names the log's last epoch, and stays until a leader has passed the log's last entry (POSITION-7).
 */
import type { NodeId, QueueUid } from '@warren/kernel'
import { hasOtherCopy, type Metadata } from '@warren/model'
import { lacksNotesOfHoles } from '../formats/old-disks.ts'

interface DiskEvidence {
  /** From before the announcement, so that the node's record describes its previous run. */
  readonly metadata: Metadata
  readonly self: NodeId
  /** The disk is not from that run: it is an older copy, or has a lost history. */
  readonly isOfOtherRun: boolean
  /** This start or an interrupted one has had the verdict `assumeHoles`. */
  readonly hasHoles: boolean
}

type QueueLogVerdict =
  | { readonly kind: 'keep' }
  /** `lostEpoch` is the last epoch that the log may have from another history, or 0. */
  | { readonly kind: 'partial'; readonly lostEpoch: number }

/** `lastEpoch` is the epoch of the last entry in the queue's log. */
export function decideQueueLog(evidence: DiskEvidence, uid: QueueUid, lastEpoch: number): QueueLogVerdict {
  const { metadata, self, isOfOtherRun, hasHoles } = evidence
  const record = metadata.queueByUid(uid)
  if (record === undefined) return { kind: 'keep' }
  if (lastEpoch > record.epoch) return { kind: 'partial', lostEpoch: lastEpoch }

  // A log without another copy is never compared.
  if (!hasOtherCopy(record)) return { kind: 'keep' }
  if (isOfOtherRun || lacksNotesOfHoles(metadata, self)) return { kind: 'partial', lostEpoch: lastEpoch }
  return hasHoles ? { kind: 'partial', lostEpoch: 0 } : { kind: 'keep' }
}
