/**
 * A quorum queue is a mirrored queue that confirms a message once a majority of its group has it (decision 0021).
 *
 * QUORUM-1 The group is the leader and every mirror that has ever been in sync. A new mirror does not count, and blocks
 * nothing, while it synchronises.
 * QUORUM-2 Nothing is confirmed while the sync set is smaller than a majority of the group.
 * QUORUM-3 `QueueRecord.quorum` is the last sync set that was a majority, so each of its members has every confirmed
 * message. Any running member of it or of the sync set may lead, so the disks of any majority of the group are enough.
 * QUORUM-4 A classic queue may become a quorum queue with only its leader in sync. It is then forming: its confirms
 * wait until a majority of its initial group is in sync, and its publishes are rejected while no such majority is
 * running.
 */

import type { NodeId } from '@warren/kernel'
import { needsMajority } from './queue-types.ts'
import type { QueueRecord } from './record.ts'
import { declaredGroupSize, isReplacing, replicaCount } from './replica-count.ts'

/** QUORUM-1. True if the replica counts towards the majority. `node` must be the leader or a mirror. */
export function isOfGroup(queue: QueueRecord, node: NodeId): boolean {
  return queue.syncSet.includes(node) || queue.parted.includes(node)
}

/** Returns the size that the sync set must have for confirms, for a queue of any type. */
export function replicasMin(queue: QueueRecord): number {
  if (!needsMajority(queue)) return queue.settings.mirroring?.minInSync ?? 0
  let known = 0
  for (const node of queue.mirrors) if (isOfGroup(queue, node)) known += 1
  return Math.floor((1 + known) / 2) + 1 // A new mirror counts only once it has been in sync.
}

/** True if too few replicas are in sync to confirm a message. */
export function isBelowMinimum(queue: QueueRecord): boolean {
  return queue.syncSet.length < replicasMin(queue)
}

/** False while the confirms of a quorum queue must wait (QUORUM-2, QUORUM-4). */
export function mayConfirm(queue: QueueRecord): boolean {
  return !queue.isForming && !isBelowMinimum(queue)
}

/** True if the queue is forming, and too few of its replicas are running for that to end (QUORUM-4). */
export function cannotForm(queue: QueueRecord, isRunning: (node: NodeId) => boolean): boolean {
  return queue.isForming && 1 + queue.mirrors.filter(isRunning).length < initialMajority(queue)
}

/** Returns the size of the sync set at which a queue stops forming (QUORUM-4). */
export function initialMajority(queue: QueueRecord): number {
  const { mirroring } = queue.settings
  return mirroring?.mode === 'group' ? Math.floor(Math.min(mirroring.size, replicaCount(queue)) / 2) + 1 : 0
}

/**
 * Returns `given` with an updated `quorum` (QUORUM-3), `isForming` (QUORUM-4), `isGrowing` (PLACE-14) and `yielded`
 * (YIELD-3). `parted` must already be up to date.
 */
export function withQuorum(given: QueueRecord): QueueRecord {
  const isFormed = given.isForming && given.syncSet.length >= initialMajority(given)
  const queue = withYielded(withGrowthEnded(isFormed ? { ...given, isForming: false } : given))
  if (!needsMajority(queue)) return queue
  const quorum = isBelowMinimum(queue) ? queue.quorum.filter((node) => isReplica(queue, node)) : queue.syncSet
  const isSame = quorum.length === queue.quorum.length && quorum.every((node, i) => node === queue.quorum[i])
  return isSame ? queue : { ...queue, quorum }
}

function withGrowthEnded(queue: QueueRecord): QueueRecord {
  if (queue.isGrowing === undefined) return queue // The common case.
  const size = 1 + queue.mirrors.filter((node) => isOfGroup(queue, node)).length
  return size - Number(isReplacing(queue.move)) < declaredGroupSize(queue) ? queue : { ...queue, isGrowing: undefined }
}

/** YIELD-3. A replica that has yielded may miss any message that the queue confirms afterwards. */
function withYielded(queue: QueueRecord): QueueRecord {
  if (queue.yielded === undefined) return queue // The common case.
  const canConfirm = !needsMajority(queue) || (queue.state === 'running' && !isBelowMinimum(queue))
  const complete = completeReplicas(queue)
  const yielded = canConfirm ? [] : queue.yielded.filter((node) => isReplica(queue, node) && !complete.includes(node))
  return { ...queue, yielded: yielded.length === 0 ? undefined : yielded }
}

/** Returns the replicas that can lead without losing confirmed messages, the sync set first. */
export function completeReplicas({ syncSet, quorum }: QueueRecord): readonly NodeId[] {
  return quorum.length === 0 ? syncSet : [...syncSet, ...quorum.filter((node) => !syncSet.includes(node))]
}

function isReplica({ leader, mirrors }: QueueRecord, node: NodeId): boolean {
  return node === leader || mirrors.includes(node)
}
