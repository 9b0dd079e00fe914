/**
 * Nodes going up and down, and the effect on their queues and on transient exchanges.
 *
 * Queues. When a node goes down, each queue that it led moves, in a new epoch, to the oldest running member of its sync
 * set, preferably one that is not drained. If none is running and the policy says `always`, the oldest running mirror
 * is promoted, and the messages that it lacks are lost. Otherwise an exclusive or transient queue is deleted with its
 * bindings, and a durable queue is `down` until its leader or a member of its sync set returns. It then starts a new
 * epoch too: the node may have lost the unsynced tail of its log, and a reused index must not be mistaken for the old
 * message.
 *
 * An incarnation that `nodeDown` has ended never returns. The node comes back with a newer one, and a `nodeUp` that
 * finds the old one not ended takes it down first. So a restarted node loses the transient queues that it led.
 *
 * An unreachable node may only be slow, so it goes down in two stages (decision 0058).
 *
 * ABSENCE-1 `nodeUnreachable` has the effects of `nodeDown`, except that a transient queue is `down` instead of deleted.
 * Only the queue of the node's clean MQTT sessions is deleted, because those sessions end (ABSENCE-6).
 * ABSENCE-2 `nodeReturned` has the effects of `nodeUp`, in the same incarnation. Each queue that still names the node as
 * its leader starts a new epoch. The node is a mirror outside the sync set of the queues that have moved.
 * ABSENCE-3 `nodeDown`, a new incarnation and the member's removal delete the transient queues that have waited.
 * ABSENCE-4 A declaration replaces an exclusive or auto-delete queue that waits, and no other (apply/queue.ts).
 * ABSENCE-5 These commands name the member's count of returns, so that none of them takes effect after a later return.
 *
 * Transient exchanges exist in every node's memory, so they vanish when the whole cluster has been down, like
 * RabbitMQ's RAM tables. No command may mark that moment, because the last nodes to crash cannot report it. Instead,
 * every running member has an index `upSince`. A starting node takes the smallest `upSince` of the running incarnations
 * that it can reach, or else the index of its own `nodeUp`. An unbroken chain of overlapping nodes has therefore been
 * up since that index. A transient exchange declared at index d exists as long as some running member has upSince <= d.
 * Its bindings are deleted with it. A change of the primary site passes the chain on to the new site's members (SITE-8).
 */
import type { NodeId } from '@warren/kernel'
import { followsOldRule } from '../formats/old-rules.ts'
import { hostsReplica } from '../recovery/copy-role.ts'
import { isMemberLive, mayMemberReturn } from '../recovery/member-state.ts'
import { MQTT_NODE_PREFIX } from '../routing/mqtt/subscription-bindings.ts'
import type { NodeDown, NodeReturned, NodeUnreachable, NodeUp, SetDraining } from '../schema/command.ts'
import { CHANGED_TYPE, REPLACED_MEMBER } from '../schema/parameters.ts'
import { needsMajority } from '../schema/queue-types.ts'
import { completeReplicas } from '../schema/quorum.ts'
import type { MemberRecord, QueueRecord } from '../schema/record.ts'
import { replicaCount } from '../schema/replica-count.ts'
import { AlikeQueues } from '../state/alike-queues.ts'
import type { Change } from '../state/change.ts'
import { changeInSteps, type Decision, keep, refuse, type Steps } from '../state/decision.ts'
import { targetInGroup, withSiblings } from '../state/groups/node-groups.ts'
import { nextEpoch, place, promote, respread, revived, without } from '../state/placement.ts'
import {
  needsRestore,
  restoreAfterTakeOver,
  restoring,
  wouldEmptyFormerReplicas,
} from '../state/sites/standby-restore.ts'
import { type MetadataState, parameterKey } from '../state/state.ts'
import { missingFeatureFlags } from '../upgrades/flag-table.ts'
import { removeExchange } from './binding.ts'
import { afterOutage, restartedPeers } from './members/outage.ts'
import { removeQueue } from './queue.ts'

export function decideNodeDown(state: MetadataState, command: NodeDown): Decision {
  const member = state.members.get(command.node)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node: command.node })
  if (!isMemberLive(member) || !isCurrent(member, command)) return keep()

  const restarted = (command.restarted ?? []).flatMap(({ node, incarnation }) =>
    state.members.get(node)?.incarnation === incarnation ? node : [],
  )
  return changeInSteps((target) => takeDown(target, member, command.planned === true ? 'stopped' : 'failed', restarted))
}

export function decideNodeUnreachable(state: MetadataState, command: NodeUnreachable): Decision {
  const member = state.members.get(command.node)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node: command.node })
  if (!member.running || !isCurrent(member, command)) return keep()
  return changeInSteps((target) => takeDown(target, member, 'unreachable'))
}

export function decideNodeReturned(state: MetadataState, command: NodeReturned): Decision {
  const member = state.members.get(command.node)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node: command.node })
  if (!mayMemberReturn(member) || !isCurrent(member, command)) return keep()
  return changeInSteps(function* (target) {
    target.replaceMember('nodeUp', { ...member, running: true, mayReturn: false, returns: member.returns + 1 })
    target.endApart(member.id)
    yield* restoreQueues(target, member.id)
  })
}

/** A command from before the member's latest return has no effect. */
function isCurrent(member: MemberRecord, command: NodeDown | NodeUnreachable | NodeReturned): boolean {
  const { incarnation, returns = member.returns } = command
  return member.incarnation === incarnation && member.returns === returns
}

export function decideNodeUp(state: MetadataState, command: NodeUp): Decision {
  const member = state.members.get(command.node)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node: command.node })
  if (member.isStandby) return refuse({ kind: 'standbyMember', node: member.name })
  const { incarnation: received } = command
  const { incarnation: recorded, running } = member
  if (received === recorded && running) return keep()
  if (received <= recorded) return refuse({ kind: 'staleIncarnation', node: member.name, recorded, received })
  const missing = missingFeatureFlags(state.featureFlags, command.featureFlags ?? [])
  if (missing.length > 0) return refuse({ kind: 'featureFlagsMissing', node: member.name, flags: missing })
  const restarted = restartedPeers(state, command)
  return changeInSteps(function* (target) {
    if (isMemberLive(member)) yield* stopMember(target, member, 'restarted', restarted)
    startMember(target, member, command)
    removeLostTransientExchanges(target)
    state.proposers.forget(member.id, received)
    yield* restoreQueues(target, member.id)
  })
}

export function decideSetDraining(state: MetadataState, command: SetDraining): Decision {
  const { node, incarnation, isDraining } = command
  const member = state.members.get(node)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node })
  if (!member.running || member.incarnation !== incarnation) {
    return refuse({ kind: 'nodeNotRunning', node: member.name })
  }
  if (member.isDraining === isDraining) return keep()
  return changeInSteps(function* (target) {
    target.replaceMember('memberChanged', { ...member, isDraining })
    yield* state.visitNotAlone((queue) => updatePlacement(target, queue))
  })
}

/** How a node went down. `restarted`: it failed, and comes back within the same command. */
type NodeEnd = 'stopped' | 'failed' | 'restarted' | 'unreachable'

/** Marks a running or unreachable member as down. Each of its queues is deleted, moves to a mirror or goes down. */
export function* takeDown(
  target: Change,
  member: MemberRecord,
  end: Exclude<NodeEnd, 'restarted'>,
  restarted: readonly NodeId[] = [],
): Steps {
  yield* stopMember(target, member, end, restarted)
  removeLostTransientExchanges(target)
}

/**
 * Marks every member except the `staying` ones as down. All are marked before any queue moves, so that no queue is
 * promoted to a node that is also absent.
 */
export function* takeAllDown(target: Change, staying: readonly NodeId[], end: 'failed' | 'unreachable'): Steps {
  const stopped = [...target.state.members.values()].filter(({ id, running }) => !staying.includes(id) && running)
  for (const member of stopped) markDown(target, member, end)
  const alike = new AlikeQueues(target)
  yield* target.state.visitNotAlone((queue) => {
    if (alike.repeat(queue)) return
    if (stopped.some(({ id }) => id === queue.leader)) loseLeader(target, queue, end)
    else {
      for (const { id } of stopped.filter((member) => queue.mirrors.includes(member.id))) {
        loseMirror(target, target.state.queueByUid(queue.uid) ?? queue, id)
      }
    }
    alike.remember(queue)
  })
  removeLostTransientExchanges(target)
}

/**
 * For a node that is forced to boot alone: makes it the leader of every down queue that it once had in sync. Other
 * replicas may have more messages, which they republish when they return (decision 0013). The remaining queues keep
 * waiting. The node takes over for its whole node group.
 */
export function takeOver(target: Change, forced: NodeId): void {
  const { index, state } = target
  const group = withSiblings(state, forced)
  for (const queue of state.queuesNotAlone()) {
    const node = [...queue.syncSet, ...queue.parted.toReversed()].find((replica) => group.includes(replica))
    if (group.includes(queue.leader) || queue.state !== 'down' || node === undefined) continue
    const promoted = promote(state, queue, { successor: node, index })
    const restore = restoreAfterTakeOver(state, queue, node)
    // The queue runs after the node's `nodeUp`, or after its restore.
    target.replaceQueue({ ...promoted, syncSet: [node], state: 'down', ...restore })
  }
}

function markDown(target: Change, member: MemberRecord, end: NodeEnd): void {
  const fate =
    end === 'unreachable'
      ? { mayReturn: true }
      : { mayReturn: false, upSince: 0, isDraining: false, demotion: undefined }
  target.replaceMember(member.running ? 'nodeDown' : 'memberChanged', { ...member, running: false, ...fate })
}

function* stopMember(target: Change, member: MemberRecord, end: NodeEnd, restarted: readonly NodeId[] = []): Steps {
  markDown(target, member, end)
  yield* member.running ? failOver(target, member, end, restarted) : removeWaitingQueues(target, member.id)
}

/** Deletes the transient queues that have waited for an unreachable node. */
function removeWaitingQueues(target: Change, node: NodeId): Steps {
  return target.state.visitNotAlone((queue) => {
    if (queue.leader === node && !queue.durable) removeQueue(target, queue, 'nodeDown')
  })
}

function failOver(target: Change, member: MemberRecord, end: NodeEnd, restarted: readonly NodeId[]): Steps {
  const alike = new AlikeQueues(target)
  return target.state.visitNotAlone((queue) => {
    const isLeader = queue.leader === member.id
    if (!(isLeader || queue.mirrors.includes(member.id)) || alike.repeat(queue)) return
    const left = restarted.length === 0 ? queue : afterOutage(queue, [member.id, ...restarted])
    if (isLeader) loseLeader(target, left, end)
    else loseMirror(target, left, member.id)
    alike.remember(queue)
  })
}

/**
 * Removes a member that will not return from all its queues. A queue that it led moves to the best remaining replica,
 * even one that is down or out of sync, because no better one will appear. A queue without other replicas is deleted,
 * unless the standby site has one (RESORT-1).
 */
export function leaveQueues(target: Change, node: NodeId): Steps {
  return target.state.visitQueues(({ record: queue }) => {
    if (queue.leader !== node && !queue.mirrors.includes(node) && !queue.parted.includes(node)) return
    const left = {
      ...queue,
      formerGroupSize: groupSizeToRestore(target.state, queue, node),
      // `place` does not cancel the move of a queue that is down, and never sees a queue that is left without replicas.
      move: queue.move?.isRequested === true && queue.move.to === node ? undefined : queue.move,
      mirrors: without(queue.mirrors, node),
      mirrorsChangedAt: target.index,
      syncSet: without(queue.syncSet, node),
      parted: without(queue.parted, node),
      quorum: without(queue.quorum, node),
    }
    if (queue.leader === node) replaceRemovedLeader(target, queue, left)
    else target.replaceQueue(place(target.state, left, target.index), node)
  })
}

/**
 * Returns the `formerGroupSize` of a queue whose replica on `node` is removed. An even size is rounded down, because it
 * tolerates no more failures, and usually means that the node's successor has its replica already. A node that only
 * changes its type has no successor.
 */
function groupSizeToRestore(state: MetadataState, queue: QueueRecord, node: NodeId): number | undefined {
  if (
    !hostsReplica(queue, node) ||
    !needsMajority(queue) ||
    followsOldRule(state.featureFlags, 'groupSizesAreForgotten')
  )
    return queue.formerGroupSize
  const size = replicaCount(queue)
  const record = state.parameters.get(
    parameterKey({ component: REPLACED_MEMBER, vhost: '', name: state.nodeName(node) }),
  )
  return Math.max(queue.formerGroupSize ?? 0, size % 2 === 0 && record?.value !== CHANGED_TYPE ? size - 1 : size)
}

function replaceRemovedLeader(target: Change, queue: QueueRecord, left: QueueRecord): void {
  const { state } = target
  const nextLeader = successorOfRemoved(state, left)
  if (needsRestore(state, left)) {
    target.replaceQueue(restoring(state, left, nextLeader, target.index), queue.leader)
    return
  }
  if (nextLeader === undefined) {
    removeQueue(target, queue, 'memberRemoved')
    return
  }
  // The leader defines the queue's contents, so the old sync set stays valid only if the successor belongs to it.
  const { syncSet, parted, formerGroupSize } = left
  const promoted = promote(
    state,
    { ...queue, syncSet, parted, formerGroupSize, isRestoring: undefined, restoreCause: undefined },
    { successor: nextLeader, index: target.index },
  )
  const inherited = { ...promoted, mirrors: without(promoted.mirrors, queue.leader) }
  target.replaceQueue(
    state.isRunning(nextLeader)
      ? revived(state, inherited, target.index)
      : { ...inherited, syncSet: syncSet.includes(nextLeader) ? syncSet : [nextLeader], state: 'down' },
    queue.leader,
  )
}

/** Returns the most complete replica, even if it is down. A replica that was never in sync is the last resort. */
function successorOfRemoved(state: MetadataState, left: QueueRecord): NodeId | undefined {
  const { parted, mirrors, ...queue } = left
  const syncSet = completeReplicas(left)
  const running = [...syncSet, ...parted.toReversed(), ...mirrors].find((node) => state.isRunning(node))
  if (followsOldRule(state.featureFlags, 'successorsAreUnordered')) return running ?? syncSet[0] ?? mirrors[0]
  if (!queue.durable) return running // A node that is down has lost its copy of a transient queue.
  const best = syncSet.find((node) => state.isRunning(node)) ?? syncSet[0] ?? parted.at(-1)
  const mayLose = queue.settings.mirroring?.promoteOnFailure === 'always'
  return (mayLose ? (running ?? best) : (best ?? running)) ?? mirrors[0]
}

function loseLeader(target: Change, queue: QueueRecord, end: NodeEnd): void {
  const { index, state } = target
  // A restoring queue stays down until its leader has the standby site's messages.
  if (queue.isRestoring === true) return
  const successor = successorOf(state, queue, end)
  if (successor !== undefined && !wouldEmptyFormerReplicas(queue, successor)) {
    target.replaceQueue(place(state, promote(state, queue, { successor, index }), index))
  } else if (queue.durable) {
    if (end !== 'restarted') target.replaceQueue({ ...queue, state: 'down' })
  } else if (end === 'unreachable' && !queue.name.startsWith(MQTT_NODE_PREFIX)) {
    // ABSENCE-1. A mirror that is down may lose its copy of a transient queue, so only the leader can revive the queue.
    target.replaceQueue({ ...queue, state: 'down', syncSet: [queue.leader] })
  } else removeQueue(target, queue, 'nodeDown')
}

function successorOf(state: MetadataState, queue: QueueRecord, end: NodeEnd): NodeId | undefined {
  if (queue.mirrors.length === 0) return undefined // The common case.
  const outOfSync = mayLoseMessages(queue, end)
    ? queue.mirrors.filter((node) => node !== targetInGroup(state, queue))
    : [] // The target of a move within a node group fails with the replica that it would replace.
  return successorAmong(state, queue, completeReplicas(queue)) ?? successorAmong(state, queue, outOfSync)
}

/** Returns the first running node, preferring one that is not demoted, and then one that is not drained. */
function successorAmong(state: MetadataState, { leader }: QueueRecord, nodes: readonly NodeId[]): NodeId | undefined {
  const running = nodes.filter((node) => node !== leader && state.isRunning(node))
  return state.healthiest(running.toSorted((a, b) => Number(state.takesReplicas(b)) - Number(state.takesReplicas(a))))
}

/** True if the policy allows promoting a mirror that is not in sync. */
function mayLoseMessages({ settings: { mirroring } }: QueueRecord, end: NodeEnd): boolean {
  return (end === 'stopped' ? mirroring?.promoteOnShutdown : mirroring?.promoteOnFailure) === 'always'
}

/**
 * Removes the mirror from the sync set, so that it does not block confirms. A down queue keeps its set, because any
 * returning member may lead it.
 */
function loseMirror(target: Change, queue: QueueRecord, node: NodeId): void {
  if (queue.state === 'down') return
  const { index, state } = target
  const left = { ...queue, syncSet: without(queue.syncSet, node), mirrorsChangedAt: index }
  target.replaceQueue(place(state, left, index))
}

function startMember(target: Change, member: MemberRecord, command: NodeUp): void {
  const { incarnation, host, clusterPort, amqpPort, version } = command
  const upSince = chainStart(target, command)
  target.replaceMember('nodeUp', {
    ...member,
    host,
    clusterPort,
    amqpPort,
    version,
    incarnation,
    running: true,
    mayReturn: false,
    returns: 0,
    upSince,
    isDraining: false,
    demotion: undefined,
    featureFlags: command.featureFlags ?? [],
  })
}

function chainStart(target: Change, command: NodeUp): number {
  const own = target.state.members.get(command.node)
  let start = own !== undefined && hasInheritedChain(own) ? own.upSince : target.index
  for (const { node, incarnation } of command.reachableNodes) {
    const peer = target.state.members.get(node)
    if (peer?.running === true && peer.incarnation === incarnation && peer.upSince < start) start = peer.upSince
  }
  return start
}

/** SITE-8. True for a member of a new primary site until its first start in that role. */
function hasInheritedChain(member: MemberRecord): boolean {
  return !isMemberLive(member) && member.upSince > 0
}

/** Restarts the down queues that this node led or may now lead, and places mirrors on it. */
function restoreQueues(target: Change, node: NodeId): Steps {
  const alike = new AlikeQueues(target)
  return target.state.visitNotAlone((queue) => {
    if (alike.repeat(queue)) return
    restoreQueue(target, queue, node)
    alike.remember(queue)
  })
}

function restoreQueue(target: Change, queue: QueueRecord, node: NodeId): void {
  const { index, state } = target
  // A restoring queue stays down until its leader has the standby site's messages.
  if (queue.isRestoring === true) return
  if (queue.leader === node) target.replaceQueue(resume(state, queue, index))
  else if (queue.state === 'running') {
    if (queue.mirrors.includes(node)) updatePlacement(target, withNewMirror(queue, index))
    else if (queue.settings.mirroring !== undefined) updatePlacement(target, queue, respread)
  } else if (completeReplicas(queue).includes(node)) {
    target.replaceQueue(revived(state, promote(state, queue, { successor: node, index }), index))
  }
}

/** Invalidates the leader's reports about the mirror's previous incarnation, which may still be in flight. */
function withNewMirror(queue: QueueRecord, index: number): QueueRecord {
  return { ...queue, mirrorsChangedAt: index }
}

function updatePlacement(target: Change, queue: QueueRecord, rule = place): void {
  const placed = rule(target.state, queue, target.index)
  if (placed !== target.state.queueByUid(queue.uid)) target.replaceQueue(placed)
}

/** Restarts a queue whose leader has returned: in a new epoch, and with only running nodes in the sync set. */
export function resume(state: MetadataState, queue: QueueRecord, index: number): QueueRecord {
  const epochs = nextEpoch(state, queue, { successor: queue.leader, index })
  const syncSet = queue.syncSet.filter((member) => state.isRunning(member))
  return revived(state, { ...queue, ...epochs, mirrorsChangedAt: index, state: 'running', syncSet }, index)
}

function removeLostTransientExchanges(target: Change): void {
  let earliest = Number.POSITIVE_INFINITY
  for (const member of target.state.members.values()) {
    if ((member.running || hasInheritedChain(member)) && member.upSince < earliest) earliest = member.upSince
  }
  for (const topology of target.state.vhosts.values()) {
    for (const exchange of topology.exchanges.values()) {
      if (!exchange.record.durable && exchange.record.declaredAt < earliest) removeExchange(target, exchange)
    }
  }
}
