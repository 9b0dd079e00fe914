/**
 * The standby site's copy as the replica of last resort (decision 0074).
 *
 * RESORT-1 A queue with a standby replica survives the removal of its last complete replica, with its bindings. It gets
 * a leader in the primary site, and is restoring.
 * RESORT-2 A restoring queue stays down, whichever nodes start or stop, until its leader reports that it has the standby
 * site's messages on disk. No session can therefore make a standby replica drop a message that the leader lacks.
 * RESORT-8 A queue is also restoring if a forced start gives it a leader that was not in sync.
 * RESORT-9 A replica whose message log has lost data no longer counts as complete. Its queue waits for another complete
 * replica. If there is none, it is restoring, from the standby site and from the replicas that were once in sync.
 * RESORT-10 A promoted queue with several standby replicas is restoring until its leader has the messages of all of them.
 * It does not wait for a further replica whose node was unreachable at the promotion.
 * RESORT-11 A stream is restoring if all its complete replicas have lost files, and it has a standby replica. A stream
 * without any other replica is restoring if it has kept a part of its log, only to skip the lost offsets.
 */
import { type NodeId, present, type QueueUid } from '@warren/kernel'
import { followsOldRule } from '../../formats/old-rules.ts'
import { isStream } from '../../schema/queue-types.ts'
import { completeReplicas } from '../../schema/quorum.ts'
import type { QueueRecord } from '../../schema/record.ts'
import { hasOtherCopy, promotedReplicasOf, standbysOf } from '../../standby/standby-replicas.ts'
import type { Change } from '../change.ts'
import { nextEpoch, promote, without } from '../placement.ts'
import type { MetadataState } from '../state.ts'
import { nodeFor } from './standby-placement.ts'

/** RESORT-1. `left` is the queue without the replica of its leader, which is being removed. */
export function needsRestore(state: MetadataState, left: QueueRecord): boolean {
  if (promotedReplicasOf(left).length > 0) return true
  return hasStandbyCopy(state, left) && completeReplicas(left).length === 0 && state.memberIds('primary').length > 1
}

/** RESORT-8, RESORT-12. A restore that has already begun keeps its cause. */
export function restoreAfterTakeOver(
  state: MetadataState,
  queue: QueueRecord,
  node: NodeId,
): Pick<QueueRecord, 'isRestoring' | 'restoreCause'> {
  const { isRestoring, restoreCause } = queue
  const isNeeded = hasStandbyCopy(state, queue) && !completeReplicas(queue).includes(node)
  if (isRestoring === true || !isNeeded) return { isRestoring, restoreCause }
  const isLimited = !followsOldRule(state.featureFlags, 'forcedRestoresWait')
  return { isRestoring: true, restoreCause: isLimited ? { kind: 'forcedStart' } : restoreCause }
}

function hasStandbyCopy(state: MetadataState, queue: QueueRecord): boolean {
  return queue.standby !== undefined && !followsOldRule(state.featureFlags, 'standbyCopiesAreDiscarded')
}

/**
 * RESORT-1. `bestReplica` leads if it was once in sync, even while it is down, because it may have messages that the
 * standby site lacks.
 */
export function restoring(
  state: MetadataState,
  left: QueueRecord,
  bestReplica: NodeId | undefined,
  index: number,
): QueueRecord {
  const isUseful = bestReplica !== undefined && (state.isRunning(bestReplica) || left.parted.includes(bestReplica))
  const [promoted] = promotedReplicasOf(left)
  const leader = promoted ?? inheritedMirror(state, left) ?? (isUseful ? bestReplica : emptyLeader(state, left, index))
  return {
    ...left,
    ...nextEpoch(state, left, { successor: leader, index }),
    leader,
    mirrors: without(left.mirrors, leader),
    syncSet: [leader],
    state: 'down',
    move: undefined,
    isRestoring: true,
    restoreCause: promoted === undefined ? undefined : left.restoreCause,
  }
}

/** RESORT-9, RESORT-11. The queue keeps its leader. */
export function restoringInPlace(state: MetadataState, queue: QueueRecord, index: number): QueueRecord {
  const epochs = nextEpoch(state, queue, { successor: queue.leader, index })
  const restore = { state: 'down', isRestoring: true, restoreCause: { kind: 'logLoss', node: queue.leader } } as const
  return { ...queue, ...epochs, ...restore, mirrorsChangedAt: index, syncSet: [queue.leader] }
}

/** RESORT-9. `node` must not be running. Returns the same record if the loss does not affect the queue. */
export function afterLogLoss(state: MetadataState, queue: QueueRecord, node: NodeId, index: number): QueueRecord {
  const complete = completeReplicas(queue)
  if (!hasOtherCopy(queue) || queue.isRestoring === true || isStream(queue) || !complete.includes(node)) return queue

  const [successor] = without(complete, node)
  if (successor === undefined) return restoringInPlace(state, queue, index)

  const others = without(queue.syncSet, node)
  const led = queue.leader === node ? promote(state, queue, { successor, index }) : queue
  const syncSet = others.length > 0 ? others : [successor]
  return { ...led, state: queue.state, syncSet, quorum: without(queue.quorum, node), mirrorsChangedAt: index }
}

/** RESORT-9. The replica that has left the sync set last succeeds a removed leader, unless its log has lost files. */
export function rankLast(target: Change, uid: QueueUid, node: NodeId): void {
  const queue = target.state.queueByUid(uid)
  if (queue !== undefined && queue.parted.indexOf(node) > 0)
    target.replaceQueue({ ...queue, parted: [node, ...without(queue.parted, node)] })
}

/** RESORT-10. `moved` is the queue `before` in the promoted site. */
export function afterPromotion(before: QueueRecord, moved: QueueRecord, unreachable: readonly NodeId[]): QueueRecord {
  const replicas = standbysOf(before).filter((node) => node !== moved.leader && !unreachable.includes(node))
  if (replicas.length === 0) return moved

  // The target of a rebalance is no mirror. As a parted replica, it keeps its messages until the queue runs.
  const parted = replicas.filter((node) => !moved.mirrors.includes(node))
  return { ...moved, parted, isRestoring: true, restoreCause: { kind: 'promotion', replicas } }
}

/** OFFSETGAP-3. Call it after a step that may have begun restores. */
export function countStreamRestores(target: Change): void {
  const { state, index } = target
  if (state.standbySite === undefined) return
  const hasBegun = (queue: QueueRecord): boolean =>
    queue.isRestoring === true && queue.mirrorsChangedAt === index && isStream(queue)
  if (!state.queuesNotAlone().some(hasBegun)) return
  target.replaceSites({ ...state.sites, streamRestores: (state.sites.streamRestores ?? 0) + 1 })
}

/** While the old site is away after a promotion, the oldest mirror may be a former standby replica with the only copy. */
function inheritedMirror(state: MetadataState, { standby, parted, mirrors }: QueueRecord): NodeId | undefined {
  const isOldSiteAway = standby !== undefined && state.members.get(standby)?.hasMissedPromotion === true
  return isOldSiteAway && parted.length === 0 ? mirrors[0] : undefined
}

/** SITE-7. A mirror that a policy promotes before it has caught up after a switchover would empty the former replicas. */
export function wouldEmptyFormerReplicas(queue: QueueRecord, successor: NodeId): boolean {
  return (queue.extraStandbys?.diskCount ?? 0) > 0 && !completeReplicas(queue).includes(successor)
}

/** A forced start removes members while no node is running. The node that it starts is the only one known to return. */
function emptyLeader(state: MetadataState, queue: QueueRecord, index: number): NodeId {
  const members = without(state.memberIds('primary'), queue.leader)
  const lineage = state.lineages.at(-1)
  const choices = [
    members.filter((node) => state.takesReplicas(node)),
    members.filter((node) => state.isRunning(node)),
    members.filter((node) => lineage?.since === index && lineage.node === node),
  ]
  const nodes = choices.find(({ length }) => length > 0) ?? members
  return present(nodeFor(queue, nodes), 'the primary site has another member')
}
