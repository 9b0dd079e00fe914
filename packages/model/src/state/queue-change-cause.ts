/** Names the cause of a `queueChanged` event, while the command that changes the queue is applied. */
import { copyRole, hasCompleteCopy, hasLeftSyncSet } from '../recovery/copy-role.ts'
import type { QueueChangeCause } from '../schema/metadata-event.ts'
import type { QueueRecord } from '../schema/record.ts'
import type { MetadataState } from './state.ts'

export function queueChangeCause(
  state: Pick<MetadataState, 'isRunning'>,
  before: QueueRecord,
  { leader, mirrors, state: queueState }: QueueRecord,
): QueueChangeCause {
  if (leader === before.leader) return 'sameLeader'
  const { promoteOnFailure, promoteOnShutdown } = before.settings.mirroring ?? {}
  const mayLose = promoteOnFailure === 'always' || promoteOnShutdown === 'always'
  const isMoveTarget = before.move?.to === leader

  if (queueState === 'running' && !hasCompleteCopy(before, leader)) {
    // Only a policy or the leader's removal loses messages. Otherwise the new leader's log is ahead (YIELD-1), or the
    // former leader is still running and has just synchronised the target of its move.
    const isAhead = !mayLose && hasLeftSyncSet(before, leader) && mirrors.includes(before.leader)
    const isSynchronised = isMoveTarget && state.isRunning(before.leader)
    if (!isAhead && !isSynchronised) return 'outOfSyncPromotion'
  }

  // A failover can also promote the target from outside the sync set: as a member of the last majority, or by a policy.
  const isMove = isMoveTarget && before.state !== 'down' && copyRole(before, leader) !== 'complete' && !mayLose
  return isMove ? 'move' : 'promotion'
}
