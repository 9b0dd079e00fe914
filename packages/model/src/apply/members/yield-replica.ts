/**
 * A restarted node gives its place among a queue's complete replicas to one whose log is ahead (decision 0088).
 *
 * YIELD-1 A log that is ahead of a complete replica's has every confirmed message too, so the command loses nothing,
 * whether the node has only crashed or has lost data.
 * YIELD-2 The comparison holds only while no other node can confirm a message. So a replica that was not complete takes the
 * place only in the epoch of the comparison, and only if the queue is down or the yielding node is its leader.
 */
import { wasInSync } from '../../recovery/copy-role.ts'
import type { YieldReplica } from '../../schema/command.ts'
import { completeReplicas } from '../../schema/quorum.ts'
import type { QueueRecord } from '../../schema/record.ts'
import { change, type Decision, keep } from '../../state/decision.ts'
import { promote, revived, without } from '../../state/placement.ts'
import type { MetadataState } from '../../state/state.ts'

export function decideYieldReplica(state: MetadataState, command: YieldReplica): Decision {
  const { uid, epoch, node, to } = command
  const queue = state.queueByUid(uid)
  if (queue?.epoch !== epoch || !queue.durable || queue.isRestoring === true || node === to) return keep()

  const complete = completeReplicas(queue)
  if (!complete.includes(node) || !wasInSync(queue, to)) return keep()
  const isLedElsewhere = queue.state === 'running' && queue.leader !== node
  if (isLedElsewhere && !complete.includes(to)) return keep() // YIELD-2
  return change((target) => target.replaceQueue(yielded(state, queue, command, target.index)))
}

function yielded(state: MetadataState, queue: QueueRecord, { node, to }: YieldReplica, index: number): QueueRecord {
  const isNew = !completeReplicas(queue).includes(to)
  const quorum = queue.quorum.includes(node) && isNew ? [...queue.quorum, to] : queue.quorum
  const left = { ...queue, quorum: without(quorum, node), mirrorsChangedAt: index }
  const others = without(queue.syncSet, node)
  if (queue.leader !== node && !isNew) return { ...left, syncSet: others }

  const promoted = promote(state, left, { successor: to, index })
  if (state.isRunning(to)) return revived(state, promoted, index)

  // The sync set of a queue that is down has no running member.
  const stopped = others.filter((other) => other !== to && !state.isRunning(other))
  return { ...promoted, state: 'down', syncSet: [to, ...stopped] }
}
