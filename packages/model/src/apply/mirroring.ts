/**
 * Who is in step with a queue's leader, as the leader reports it, and the planned passing of leadership.
 *
 * A leader proposes to grow the sync set by a mirror that holds all it has, and waits for that mirror from then on. Before the
 * proposal is applied the mirror may have been dropped and made anew, or its node may have restarted: it would then be in the set
 * with less than it was reported to have. Hence `mirrorsChangedAt`: what was reported of other mirrors than those of now is refused.
 *
 * To shrink the set is always safe, for the leader holds everything. It is a change also when the mirror is not in the set: once it
 * is applied, no proposal to grow the set that was made before it takes effect, so that the leader need not wait for that any more.
 * Who was in the set and mirrors the queue no more says in the same way that it lets go what it has (state/parted.ts).
 */

import type { AddReplica, GrowSyncSet, RemoveReplica, ShrinkSyncSet, TransferLeader } from '../schema/command.ts'
import type { DomainError } from '../schema/domain-error.ts'
import { needsMajority } from '../schema/queue-types.ts'
import { replicasMin } from '../schema/quorum.ts'
import type { QueueRecord } from '../schema/record.ts'
import { change, type Decision, homeNodeDown, keep, refuse } from '../state/decision.ts'
import { place, promote, without } from '../state/placement.ts'
import type { MetadataState } from '../state/state.ts'

export function decideGrowSyncSet(state: MetadataState, command: GrowSyncSet): Decision {
  const { uid, node } = command
  const queue = state.queueByUid(uid)
  if (queue === undefined) return refuse({ kind: 'noSuchQueue', uid })
  const error = objection(state, queue, command)
  if (error !== undefined) return refuse(error)
  if (queue.syncSet.includes(node)) return keep()
  if (queue.mirrorsChangedAt !== command.mirrorsChangedAt) {
    return refuse({ kind: 'mirrorsChanged', queue: queue.name, vhost: queue.vhost })
  }
  if (!state.isRunning(node)) return refuse({ kind: 'nodeNotRunning', node: state.nodeName(node) })
  return change((target) => {
    target.replaceQueue(place(state, { ...queue, syncSet: [...queue.syncSet, node] }, target.index))
  })
}

export function decideShrinkSyncSet(state: MetadataState, command: ShrinkSyncSet): Decision {
  const { uid, node } = command
  const queue = state.queueByUid(uid)
  if (queue === undefined) return refuse({ kind: 'noSuchQueue', uid })
  const error = objection(state, queue, command)
  if (error !== undefined) return refuse(error)
  const isNeeded = needsMajority(queue) && queue.syncSet.length <= replicasMin(queue)
  if (isNeeded && queue.syncSet.includes(node)) return keep() // Without it nothing could be confirmed either.
  return change((target) => {
    if (!queue.mirrors.includes(node)) {
      target.replaceQueue({ ...queue, parted: without(queue.parted, node) })
      return
    }
    const syncSet = without(queue.syncSet, node)
    target.replaceQueue({ ...queue, syncSet, mirrorsChangedAt: target.index })
  })
}

export function decideTransferLeader(state: MetadataState, command: TransferLeader): Decision {
  const { uid, to } = command
  const queue = state.queueByUid(uid)
  if (queue === undefined) return refuse({ kind: 'noSuchQueue', uid })
  if (queue.state === 'down') return refuse(homeNodeDown(state, queue))
  if (queue.leader === to) return keep()
  if (state.members.get(to)?.isDraining === true && command.isRescue !== true)
    return refuse({ kind: 'nodeDraining', node: state.nodeName(to) })
  if (!queue.syncSet.includes(to)) {
    return refuse({ kind: 'notSynchronised', node: state.nodeName(to), queue: queue.name, vhost: queue.vhost })
  }
  return change((target) => {
    const { index } = target
    target.replaceQueue(place(state, promote(state, queue, { successor: to, index }), index))
  })
}

/** What the leader of another epoch says counts no more, nor what one says that is down. */
function objection(
  state: MetadataState,
  queue: QueueRecord,
  command: GrowSyncSet | ShrinkSyncSet,
): DomainError | undefined {
  const { name, vhost, epoch } = queue
  if (queue.state === 'down') return homeNodeDown(state, queue)
  if (command.epoch !== epoch) {
    return { kind: 'staleEpoch', queue: name, vhost, recorded: epoch, received: command.epoch }
  }
  const isLeaving =
    command.kind === 'shrinkSyncSet' && queue.leader !== command.node && queue.parted.includes(command.node)
  if (isLeaving || queue.mirrors.includes(command.node)) return undefined
  return { kind: 'notMirror', node: state.nodeName(command.node), queue: name, vhost }
}

/** `isMerged`: the command comes from the losing side of a partition, whose nodes are not running yet. */
export function decideAddReplica(state: MetadataState, { uid, node }: AddReplica, isMerged = false): Decision {
  const queue = quorumQueue(state, uid)
  if (queue === undefined) return refuse({ kind: 'noSuchQueue', uid })
  if (queue.leader === node || queue.mirrors.includes(node)) return keep()
  const isAvailable = isMerged ? state.members.has(node) : state.isRunning(node)
  if (!isAvailable) return refuse({ kind: 'nodeNotRunning', node: state.nodeName(node) })
  if (queue.state === 'down' && !isMerged) return refuse(homeNodeDown(state, queue))
  return change((target) => {
    target.replaceQueue({ ...queue, mirrors: [...queue.mirrors, state.sharedId(node)], mirrorsChangedAt: target.index })
  })
}

/** One that has no replica is as good as taken out (RabbitMQ). */
export function decideRemoveReplica(state: MetadataState, { uid, node }: RemoveReplica): Decision {
  const queue = quorumQueue(state, uid)
  if (queue === undefined) return refuse({ kind: 'noSuchQueue', uid })
  const { leader, mirrors, name, vhost } = queue
  if (leader !== node && !mirrors.includes(node)) return keep()
  if (mirrors.length === 0) return refuse({ kind: 'lastReplica', node: state.nodeName(node), queue: name, vhost })
  if (queue.state === 'down') return refuse(homeNodeDown(state, queue))
  const successor = queue.syncSet.find((member) => member !== node && state.isRunning(member))
  if (leader === node && successor === undefined) {
    return refuse({ kind: 'notSynchronised', node: state.nodeName(mirrors[0] ?? node), queue: name, vhost })
  }
  return change((target) => {
    const { index } = target
    const led = leader !== node || successor === undefined ? queue : promote(state, queue, { successor, index })
    const left = { ...led, mirrors: without(led.mirrors, node), syncSet: without(led.syncSet, node) }
    target.replaceQueue(place(state, { ...left, mirrorsChangedAt: index }, index))
  })
}

function quorumQueue(state: MetadataState, uid: AddReplica['uid']): QueueRecord | undefined {
  const queue = state.queueByUid(uid)
  return queue !== undefined && needsMajority(queue) ? queue : undefined
}
