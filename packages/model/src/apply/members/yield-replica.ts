/**
 * A restarted node gives its place among a queue's complete replicas to one whose log is ahead (decision 0088).
 *
 * YIELD-1 A log that is ahead of a complete replica's has every confirmed message too, so the command loses nothing,
 * whether the node has only crashed or has lost data.
 * YIELD-2 The comparison holds only while no other node can confirm a message. So a replica that was not complete takes the
 * place only in the epoch of the comparison, and only if the queue is down or the yielding node is its leader.
 * YIELD-3 A replica that has yielded still has every confirmed message until its quorum queue has a majority again, unless its
 * disk is an older copy. At most one disk is, so of two such replicas, the one that is not behind is complete. It leads a
 * queue that is down.
 * YIELD-4 A replica that an operator or a move has removed becomes a replica again if the leader has not released its copy,
 * and its log is ahead. It may have the only copy of confirmed messages.
 * YIELD-5 If a leader yields to a replica that is not running, a running complete replica leads instead, unless its log is
 * behind the leader's. At most one of those two disks is older, so it has every confirmed message.
 */
import type { NodeId } from '@warren/kernel'
import { hostsReplica, wasInSync } from '../../recovery/copy-role.ts'
import type { YieldReplica } from '../../schema/command.ts'
import { completeReplicas, isBelowMinimum } from '../../schema/quorum.ts'
import type { QueueRecord } from '../../schema/record.ts'
import { change, type Decision, keep } from '../../state/decision.ts'
import { promote, revived, without } from '../../state/placement.ts'
import type { MetadataState } from '../../state/state.ts'
import { afterOutage, restartedPeers } from './outage.ts'

export function decideYieldReplica(state: MetadataState, command: YieldReplica): Decision {
  const { uid, epoch, node, to } = command
  const stored = state.queueByUid(uid)
  if (stored?.epoch !== epoch || !stored.durable || stored.isRestoring === true || node === to) return keep()

  if (stored.yielded?.includes(node) === true) return decideTakeOver(state, stored, to)

  // OUTAGE-1. Restarted members must not count towards the majority, which would clear the record of this yield.
  const restarted = isBelowMinimum(stored) ? [] : restartedPeers(state, command)
  const queue = restarted.length === 0 ? stored : afterOutage(stored, [node, ...restarted])
  const complete = completeReplicas(queue)
  if (!complete.includes(node) || !wasInSync(queue, to)) return keep()
  const isLedElsewhere = queue.state === 'running' && queue.leader !== node
  // Another leader may have confirmed messages since the comparison.
  if (isLedElsewhere && !complete.includes(to)) return keep()
  return change((target) => target.replaceQueue(yielded(state, queue, command, target.index)))
}

/** Of two replicas that have yielded, the one that is not behind is complete, and leads a queue that is down. */
function decideTakeOver(state: MetadataState, queue: QueueRecord, successor: NodeId): Decision {
  if (queue.state !== 'down' || queue.yielded?.includes(successor) !== true || !state.isRunning(successor))
    return keep()
  const quorum = [...queue.quorum, successor]
  return change((target) => {
    const { index } = target
    target.replaceQueue(revived(state, promote(state, { ...queue, quorum }, { successor, index }), index))
  })
}

function yielded(state: MetadataState, queue: QueueRecord, command: YieldReplica, index: number): QueueRecord {
  const { node, to, notBehind = [] } = command
  const isNew = !completeReplicas(queue).includes(to)
  const quorum = queue.quorum.includes(node) && isNew ? [...queue.quorum, to] : queue.quorum

  // YIELD-3. An outdated replica is complete only by the evidence of this node's disk, so the two must not both be listed.
  const listed = queue.yielded ?? []
  const isReplaced = isNew && !listed.includes(to)
  const changes = { yielded: isReplaced ? listed : [...listed, state.sharedId(node)], mirrorsChangedAt: index }
  const left = { ...queue, ...changes, quorum: without(quorum, node) }
  const others = without(queue.syncSet, node)
  if (queue.leader !== node && !isNew) return { ...left, syncSet: others }

  // YIELD-5. Only its promotion would keep `to` among the complete replicas if it has been removed (YIELD-4).
  const mayBypass = queue.leader === node && left.quorum.includes(to) && hostsReplica(queue, to)
  const candidates = [to, ...left.quorum.filter((other) => mayBypass && notBehind.includes(other))]
  const successor = candidates.find((candidate) => state.isRunning(candidate))
  const promoted = promote(state, left, { successor: successor ?? to, index })
  if (successor !== undefined) return revived(state, promoted, index)

  // The sync set of a queue that is down has no running member.
  const stopped = others.filter((other) => other !== to && !state.isRunning(other))
  return { ...promoted, state: 'down', syncSet: [to, ...stopped] }
}
