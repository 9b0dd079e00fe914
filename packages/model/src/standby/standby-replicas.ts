/** The standby replicas of a queue. Most queues have at most one, `QueueRecord.standby`. */
import type { NodeId } from '@warren/kernel'
import { followsOldRule } from '../formats/old-rules.ts'
import { isStream } from '../schema/queue-types.ts'
import type { MemberRecord, QueueRecord } from '../schema/record.ts'

type Placement = Pick<QueueRecord, 'standby' | 'extraStandbys'>

/** The first is the one that leads after a change of the primary site. */
export function standbysOf({ standby, extraStandbys }: Placement): readonly NodeId[] {
  return standby === undefined ? [] : [standby, ...(extraStandbys?.nodes ?? [])]
}

/** As `standbysOf`, without a replica that a rebalance is still copying. */
export function settledStandbysOf(queue: Placement): readonly NodeId[] {
  return standbysOf(queue).filter((node) => node !== queue.extraStandbys?.movingTo)
}

export function isStandbyOf(queue: Placement | undefined, node: NodeId): boolean {
  return queue?.standby === node || queue?.extraStandbys?.nodes.includes(node) === true
}

/**
 * The standby members from which the primary site can fetch the queue's messages. A member that has missed a promotion is
 * not awaited, because it may be gone for good. If it returns, it keeps the messages that the queue lacks (PLAN-4).
 */
export function standbySourcesOf(
  cluster: { readonly featureFlags: ReadonlySet<string>; member(id: NodeId): MemberRecord | undefined },
  queue: Placement,
): readonly NodeId[] {
  if (queue.standby === undefined || followsOldRule(cluster.featureFlags, 'standbyCopiesAreDiscarded')) return []
  return standbysOf(queue).filter((node) => cluster.member(node)?.hasMissedPromotion !== true)
}

/** RESORT-10. The former standby replicas that the leader of a promoted queue waits for, without removed members. */
export function promotedReplicasOf({ restoreCause, leader, mirrors, parted }: QueueRecord): readonly NodeId[] {
  if (restoreCause?.kind !== 'promotion') return []
  return restoreCause.replicas.filter((node) => node !== leader && (mirrors.includes(node) || parted.includes(node)))
}

/** RESORT-9. The replicas that were once in sync, for a leader whose message log has lost data. */
export function partedSourcesOf(queue: QueueRecord): readonly NodeId[] {
  const { restoreCause, leader, parted } = queue
  return !isStream(queue) && restoreCause?.kind === 'logLoss' && restoreCause.node === leader ? parted : []
}

/** RESORT-9. Whether confirmed messages can be on the disks of several nodes. */
export function hasOtherCopy({ durable, standby, syncSet, parted }: QueueRecord): boolean {
  return durable && (standby !== undefined || syncSet.length + parted.length > 1)
}

/** Whether the queue's leader may fetch from this node's replica. */
export function isRestoreSource(queue: QueueRecord | undefined, node: NodeId): boolean {
  if (queue === undefined) return false
  return isStandbyOf(queue, node) || promotedReplicasOf(queue).includes(node) || partedSourcesOf(queue).includes(node)
}
