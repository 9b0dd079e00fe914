/**
 * The copies of a backlog that no operator has asked for. A queue's leader and the findings share these rules.
 *
 * AUTOCOPY-1 A new mirror gets the backlog unless its policy says `manual`.
 * AUTOCOPY-2 The first copy to a new mirror, or to a replica of a growing group (PLACE-14), pauses while that node is near
 * an alarm, because an alarm blocks the publishers of all nodes. A returning replica and the target of a move do not wait.
 * AUTOCOPY-3 A group of one also pauses while only one new replica could finish, because the group would then need both.
 */
import type { NodeId } from '@warren/kernel'
import { wasInSync } from '../recovery/copy-role.ts'
import { needsMajority } from '../schema/queue-types.ts'
import type { QueueRecord } from '../schema/record.ts'

/** AUTOCOPY-1. A quorum queue or stream always does. */
export function syncsAutomatically({ settings: { mirroring } }: QueueRecord): boolean {
  return mirroring !== undefined && mirroring.syncMode !== 'manual'
}

/** AUTOCOPY-2, AUTOCOPY-3. `node` must be one of the queue's mirrors. */
export function isCopyPaused(queue: QueueRecord, node: NodeId, isNearAlarm: (node: NodeId) => boolean): boolean {
  const isAutomatic = needsMajority(queue) ? queue.isGrowing === true && !queue.isForming : syncsAutomatically(queue)
  if (!isAutomatic || queue.move?.to === node || wasInSync(queue, node)) return false
  if (isNearAlarm(node)) return true

  const { mirrors } = queue
  const isGroupOfOne = needsMajority(queue) && !mirrors.some((mirror) => wasInSync(queue, mirror))
  return isGroupOfOne && mirrors.length > 1 && mirrors.every((mirror) => mirror === node || isNearAlarm(mirror))
}
