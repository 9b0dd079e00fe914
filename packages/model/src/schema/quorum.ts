/**
 * Quorum queues: mirrored queues that confirm what a majority of a group has (decision 0021).
 *
 * Q1  The group is the leader and those mirrors that have been in step once: a new one counts from then on, so that nothing waits while it
 *     is being filled.
 * Q2  Nothing is confirmed while fewer are in step than a majority of the group.
 * Q3  Each member of `QueueRecord.quorum` has all that was ever confirmed: it is the last sync set that was such a majority. Of them, and of those in
 *     step with the leader, one that runs may lead; so a majority of the group's disks is enough, whichever it is.
 */

import type { NodeId } from '@warren/kernel'
import { needsMajority } from './queue-types.ts'
import type { QueueRecord } from './record.ts'

/** With fewer in the sync set nothing is confirmed, of whatever type the queue is. */
export function replicasMin(queue: QueueRecord): number {
  if (!needsMajority(queue)) return queue.settings.mirroring?.minInSync ?? 0
  const known = queue.mirrors.filter((node) => queue.syncSet.includes(node) || queue.parted.includes(node))
  return Math.floor((1 + known.length) / 2) + 1 // Q1
}

/** Whether too few are in step to confirm anything. */
export function isBelowMinimum(queue: QueueRecord): boolean {
  return queue.syncSet.length < replicasMin(queue)
}

/** `queue` with its `quorum` as it is now (Q3). `parted` is up to date already. */
export function withQuorum(queue: QueueRecord): QueueRecord {
  if (!needsMajority(queue)) return queue
  const quorum = isBelowMinimum(queue) ? queue.quorum.filter((node) => isReplica(queue, node)) : queue.syncSet
  const isSame = quorum.length === queue.quorum.length && quorum.every((node, i) => node === queue.quorum[i])
  return isSame ? queue : { ...queue, quorum }
}

/** Who may lead it without a loss, those in step with the last leader first. */
export function faithfulReplicas({ syncSet, quorum }: QueueRecord): readonly NodeId[] {
  return quorum.length === 0 ? syncSet : [...syncSet, ...quorum.filter((node) => !syncSet.includes(node))]
}

function isReplica({ leader, mirrors }: QueueRecord, node: NodeId): boolean {
  return node === leader || mirrors.includes(node)
}
