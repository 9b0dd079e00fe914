/**
 * Changes to a queue's sync set, as its leader reports them, and planned changes of leader and replicas.
 *
 * A leader proposes to add a mirror to the sync set once the mirror has all its messages, and waits for that mirror
 * from then on. Before the proposal is applied, the mirror may be dropped and recreated, or its node may restart. It
 * would then join the set with fewer messages than reported. A report is therefore refused if `mirrorsChangedAt` has
 * changed.
 *
 * Shrinking the set is always safe, because the leader has every message. It counts as a change even if the mirror is
 * not in the set: it invalidates all earlier proposals to grow the set, so the leader can stop waiting for them. A
 * former member of the set that no longer mirrors the queue uses the same command to announce that it discards its copy
 * (state/parted.ts).
 */

import type { NodeId } from '@warren/kernel'
import { lastRangeOf, RANGES_USABLE } from '../history/index-ranges.ts'
import { hostsReplica } from '../recovery/copy-role.ts'
import { MQTT_NODE_PREFIX } from '../routing/mqtt/subscription-bindings.ts'
import type {
  AddReplica,
  GrowReplicas,
  GrowSyncSet,
  MoveQueue,
  MoveReplica,
  RebuildReplica,
  RemoveReplica,
  ReserveIndexes,
  ShrinkSyncSet,
  SpreadReplicas,
  TransferLeader,
} from '../schema/command.ts'
import type { DomainError } from '../schema/domain-error.ts'
import { isStream, needsMajority } from '../schema/queue-types.ts'
import { completeReplicas, isBelowMinimum, replicasMin } from '../schema/quorum.ts'
import type { QueueRecord, ReplicaMove } from '../schema/record.ts'
import { change, type Decision, homeNodeDown, keep, refuse } from '../state/decision.ts'
import { onePerFreeGroup, siblingReplica, targetInGroup, withSiblings } from '../state/groups/node-groups.ts'
import {
  cancelMove,
  grownGroup,
  isWanted,
  place,
  placesOf,
  promote,
  requestMove,
  startMove,
  without,
} from '../state/placement.ts'
import { decideStandbyMove } from '../state/sites/standby-placement.ts'
import { bestMove, moveFrom } from '../state/spread.ts'
import type { MetadataState } from '../state/state.ts'
import { withoutDemotedLeader } from './members/demotion.ts'

export function decideGrowSyncSet(state: MetadataState, command: GrowSyncSet): Decision {
  const { uid, node } = command
  const queue = state.queueByUid(uid)
  if (queue === undefined) return refuse({ kind: 'noSuchQueue', uid })
  const error = findRefusal(state, queue, command)
  if (error !== undefined) return refuse(error)
  if (queue.syncSet.includes(node)) return keep()
  if (queue.mirrorsChangedAt !== command.mirrorsChangedAt) {
    return refuse({ kind: 'mirrorsChanged', queue: queue.name, vhost: queue.vhost })
  }
  if (!state.isRunning(node)) return refuse({ kind: 'nodeNotRunning', node: state.nodeName(node) })
  return change((target) => {
    const grown = place(state, { ...queue, syncSet: [...queue.syncSet, node] }, target.index)
    target.replaceQueue(grown.epoch === queue.epoch ? withoutDemotedLeader(state, grown, target.index) : grown)
  })
}

export function decideShrinkSyncSet(state: MetadataState, command: ShrinkSyncSet): Decision {
  const { uid, node } = command
  const queue = state.queueByUid(uid)
  if (queue === undefined) return refuse({ kind: 'noSuchQueue', uid })
  const error = findRefusal(state, queue, command)
  if (error !== undefined) return refuse(error)
  const isNeeded = needsMajority(queue) && queue.syncSet.length <= replicasMin(queue)
  if (isNeeded && queue.syncSet.includes(node)) return keep() // Nothing could be confirmed without this replica anyway.
  return change((target) => {
    if (!queue.mirrors.includes(node)) {
      target.replaceQueue({ ...queue, parted: without(queue.parted, node) })
      return
    }
    const syncSet = without(queue.syncSet, node)
    target.replaceQueue({ ...queue, syncSet, mirrorsChangedAt: target.index })
  })
}

/** RANGE-2. A late or repeated proposal has no effect. */
export function decideReserveIndexes(
  state: MetadataState,
  { uid, epoch, lastRange: wanted }: ReserveIndexes,
): Decision {
  const queue = state.queueByUid(uid)
  const lastRange = Math.min(wanted, RANGES_USABLE) // Every index must stay a safe integer.
  if (queue?.epoch !== epoch || lastRange <= lastRangeOf(queue)) return keep()
  return change((target) => target.replaceQueue({ ...queue, extraRanges: lastRange - epoch }))
}

export function decideTransferLeader(state: MetadataState, command: TransferLeader): Decision {
  const { uid, to } = command
  const queue = state.queueByUid(uid)
  if (queue === undefined) return refuse({ kind: 'noSuchQueue', uid })
  if (queue.state === 'down') return refuse(homeNodeDown(state, queue))
  if (queue.leader === to) return keep()
  if (state.members.get(to)?.isDraining === true && command.isRescue !== true)
    return refuse({ kind: 'nodeDraining', node: state.nodeName(to) })
  if (state.isDemoted(to) && command.isRescue !== true) return refuse({ kind: 'nodeDemoted', node: state.nodeName(to) })
  // A stream's leader that cannot open its log cannot bring a replica into the sync set, but must be replaceable.
  const isComplete = isStream(queue) && completeReplicas(queue).includes(to) && state.isRunning(to)
  if (!queue.syncSet.includes(to) && !isComplete) {
    return refuse({ kind: 'notSynchronised', node: state.nodeName(to), queue: queue.name, vhost: queue.vhost })
  }
  return change((target) => {
    const { index } = target
    target.replaceQueue(place(state, promote(state, queue, { successor: to, index }), index))
  })
}

/** Replaces an earlier requested move. The placement rules finish or cancel the move (PLACE-12). */
export function decideMoveQueue(state: MetadataState, { uid, node }: MoveQueue): Decision {
  const queue = state.queueByUid(uid)
  if (queue === undefined) return refuse({ kind: 'noSuchQueue', uid })
  if (queue.state === 'down') return refuse(homeNodeDown(state, queue))
  const requested = queue.move?.isRequested === true ? queue.move : undefined
  if ((requested?.to ?? queue.leader) === node) return keep()
  if (node === queue.leader) return change((target) => target.replaceQueue(cancelMove(queue, target.index)))
  if (state.isDemoted(node)) return refuse({ kind: 'nodeDemoted', node: state.nodeName(node) })
  const error = findMoveRefusal(state, queue, node)
  if (error !== undefined) return refuse(error)
  return change((target) => target.replaceQueue(requestMove(state, queue, state.sharedId(node), target.index)))
}

/** Has no effect unless another node of the group has a replica. The replica keeps its role. */
export function decideMoveReplica(state: MetadataState, { uid, node }: MoveReplica): Decision {
  const queue = state.queueByUid(uid)
  if (queue === undefined) return refuse({ kind: 'noSuchQueue', uid })
  if (queue.state === 'down') return refuse(homeNodeDown(state, queue))
  if (state.members.get(node)?.isStandby === true) return decideStandbyMove(state, queue, node)
  const from = siblingReplica(state, queue, node)
  if (from === undefined || queue.move !== undefined) return keep()
  const error = findMoveRefusal(state, queue, node)
  if (error !== undefined) return refuse(error)
  // Only a requested move gives a queue without a mirroring policy its mirror (PLACE-12).
  return decideMove(queue, { from, to: state.sharedId(node), ...(from === queue.leader && { isRequested: true }) })
}

/** True if the queue belongs to the clients of its node, and so cannot move. */
export function isPinned({ exclusiveOwner, name }: QueueRecord): boolean {
  return exclusiveOwner !== undefined || name.startsWith(MQTT_NODE_PREFIX)
}

function findMoveRefusal(state: MetadataState, queue: QueueRecord, node: MoveQueue['node']): DomainError | undefined {
  const { name, vhost, move, mirrors, parted } = queue
  const facts = { kind: 'cannotMove', queue: name, vhost } as const
  if (isPinned(queue)) return { ...facts, reason: 'pinned' }
  if (!state.isRunning(node)) return { kind: 'nodeNotRunning', node: state.nodeName(node) }
  if (!state.takesReplicas(node)) return { kind: 'nodeDraining', node: state.nodeName(node) }
  const mirroring = placesOf(state, queue)
  if (mirroring !== undefined && !isWanted(state, node, mirroring)) return { ...facts, reason: 'notListed' }
  if (move !== undefined && move.isRequested !== true) return { ...facts, reason: 'moving' }
  // A former replica that has not discarded its copy yet counts towards the majority before it is in sync (QUORUM-1).
  const grown = parted.includes(node) && !mirrors.includes(node) ? { ...queue, mirrors: [...mirrors, node] } : queue
  return needsMajority(queue) && isBelowMinimum(grown) ? { ...facts, reason: 'minority' } : undefined
}

/** Refuses a report from the leader of another epoch, or about a queue that is down. */
function findRefusal(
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
  if (hostsReplica(queue, node)) return keep()
  if (siblingReplica(state, queue, node) !== undefined) return keep() // A node group has at most one replica.
  const isAvailable = isMerged ? state.isPrimary(node) : state.isRunning(node)
  if (!isAvailable) return refuse({ kind: 'nodeNotRunning', node: state.nodeName(node) })
  if (queue.state === 'down' && !isMerged) return refuse(homeNodeDown(state, queue))
  const open = isMerged ? [] : meantBy(state, node).filter((each) => state.takesReplicas(each))
  const [added = node] = onePerFreeGroup(state, [], open)
  return change((target) => {
    target.replaceQueue({
      ...queue,
      mirrors: [...queue.mirrors, state.sharedId(added)],
      mirrorsChangedAt: target.index,
    })
  })
}

/** As in RabbitMQ, it is not an error if the node has no replica. */
export function decideRemoveReplica(state: MetadataState, { uid, node: named }: RemoveReplica): Decision {
  const given = quorumQueue(state, uid)
  if (given === undefined) return refuse({ kind: 'noSuchQueue', uid })
  const nodes = meantBy(state, named)
  // A move within the group would bring the replica back.
  const isMoving = targetInGroup(state, given) !== undefined && nodes.some((each) => each === given.move?.from)
  const queue = isMoving ? cancelMove(given, given.mirrorsChangedAt) : given
  const { leader, mirrors, name, vhost } = queue
  const node = nodes.find((each) => each === leader || mirrors.includes(each))
  if (node === undefined) return keep()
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
    const final = { formerGroupSize: undefined, isGrowing: undefined } // The operator has chosen the group's size.
    target.replaceQueue(place(state, { ...left, ...final, mirrorsChangedAt: index }, index))
  })
}

/** The first node of a node group stands for all its nodes. */
function meantBy(state: MetadataState, node: NodeId): readonly NodeId[] {
  return state.members.get(node)?.firstNode === undefined ? withSiblings(state, node) : [node]
}

function quorumQueue(state: MetadataState, uid: AddReplica['uid']): QueueRecord | undefined {
  const queue = state.queueByUid(uid)
  return queue !== undefined && needsMajority(queue) ? queue : undefined
}

// The next three commands repair the placement of a queue. Each chooses its nodes when it is applied, and has no effect if
// nothing needs repair by then, so a late or repeated proposal is harmless. The placement rules finish or cancel a move
// (PLACE-10), whatever happens to its proposer.

export function decideSpreadReplicas(state: MetadataState, { uid }: SpreadReplicas): Decision {
  const queue = repairable(state, uid)
  return queue === undefined ? keep() : decideMove(queue, bestMove(state, queue))
}

export function decideRebuildReplica(state: MetadataState, { uid, node }: RebuildReplica): Decision {
  const queue = repairable(state, uid)
  if (queue === undefined || !needsMajority(queue) || !queue.mirrors.includes(node)) return keep()
  return state.isRunning(node) ? keep() : decideMove(queue, moveFrom(state, queue, state.sharedId(node)))
}

export function decideGrowReplicas(state: MetadataState, { uid, size }: GrowReplicas): Decision {
  const queue = repairable(state, uid)
  if (queue === undefined || !needsMajority(queue)) return keep()
  const mirrors = grownGroup(state, queue, size)
  if (mirrors.length <= queue.mirrors.length) return keep()
  return change((target) => target.replaceQueue({ ...queue, mirrors, mirrorsChangedAt: target.index }))
}

/** A policy that names nodes, or all nodes, leaves no choice. A minority of a group does not change the group. */
function repairable(state: MetadataState, uid: QueueRecord['uid']): QueueRecord | undefined {
  const queue = state.queueByUid(uid)
  if (queue === undefined || queue.state === 'down' || queue.move !== undefined) return undefined
  if (needsMajority(queue)) return isBelowMinimum(queue) ? undefined : queue
  return queue.settings.mirroring?.mode === 'exactly' ? queue : undefined
}

function decideMove(queue: QueueRecord, move: ReplicaMove | undefined): Decision {
  return move === undefined ? keep() : change((target) => target.replaceQueue(startMove(queue, move, target.index)))
}
