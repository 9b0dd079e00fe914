/**
 * Places replicas within node groups (node-group.ts). Nothing here has an effect in a cluster without them.
 *
 * SIBLING-1 A running queue has at most one replica in a node group, besides the target of a move within that group.
 * The command that puts the target in the sync set removes the other replica, so a sync set never has both.
 * SIBLING-2 A replica whose node is down still occupies its group, because the nodes of a group start one by one.
 * SIBLING-3 A new queue is led by the node of its group that leads the fewest, unless the queue is exclusive.
 * SIBLING-4 No policy promotes the unsynchronised target of a move within a group. It fails with the replica that it
 * would replace, and that replica returns with the messages.
 */
import type { NodeId } from '@warren/kernel'
import { nodeGroupOf } from '../../schema/groups/node-group.ts'
import { isStream } from '../../schema/queue-types.ts'
import type { MemberRecord, QueueRecord } from '../../schema/record.ts'

interface PlacementState {
  readonly members: ReadonlyMap<NodeId, MemberRecord>
  readonly streams: Iterable<{ readonly known: QueueRecord }>
  replicaCount(node: NodeId): number
  leaderCount(node: NodeId): number
  takesReplicas(node: NodeId): boolean
}

export function hasNodeGroups({ members }: PlacementState): boolean {
  for (const { firstNode } of members.values()) if (firstNode !== undefined) return true
  return false
}

/** True for two different nodes of one group. */
export function areSiblings({ members }: PlacementState, one: NodeId, other: NodeId): boolean {
  const [left, right] = [members.get(one), members.get(other)]
  return one !== other && left !== undefined && right !== undefined && nodeGroupOf(left) === nodeGroupOf(right)
}

/** The node, followed by the other nodes of its group. */
export function withSiblings(state: PlacementState, node: NodeId): readonly NodeId[] {
  return [node, ...[...state.members.keys()].filter((other) => areSiblings(state, node, other))]
}

/** The queue's replica on another node of the group of `node`. */
export function siblingReplica(state: PlacementState, queue: QueueRecord, node: NodeId): NodeId | undefined {
  return [queue.leader, ...queue.mirrors].find((replica) => areSiblings(state, replica, node))
}

/** The target of the queue's move, if that move stays within a group. */
export function targetInGroup(state: PlacementState, { move }: QueueRecord): NodeId | undefined {
  return move !== undefined && areSiblings(state, move.from, move.to) ? move.to : undefined
}

/** SIBLING-1, SIBLING-2. Of each group without one of the `replicas`, keeps the candidate with the fewest replicas. */
export function onePerFreeGroup(
  state: PlacementState,
  replicas: readonly NodeId[],
  candidates: readonly NodeId[],
): readonly NodeId[] {
  if (!hasNodeGroups(state)) return candidates
  const byLoad = candidates.toSorted((one, other) => state.replicaCount(one) - state.replicaCount(other))
  const chosen = firstOfEachGroup(state, [...replicas, ...byLoad])
  return candidates.filter((node) => chosen.includes(node))
}

/**
 * SIBLING-1. Returns the mirrors that remain if only the most complete replica of each group stays. A group has two
 * after a former replica has been promoted, or after a restore has abandoned a move.
 */
export function mirrorsOnePerGroup(state: PlacementState, queue: QueueRecord): readonly NodeId[] {
  const { leader, mirrors, syncSet, quorum, parted } = queue
  if (!hasNodeGroups(state)) return mirrors
  const target = targetInGroup(state, queue)
  const ranked = [...syncSet, ...quorum, ...parted.toReversed(), ...mirrors]
  const staying = firstOfEachGroup(state, [
    leader,
    ...ranked.filter((node) => mirrors.includes(node) && node !== target),
  ])
  return mirrors.filter((node) => node === target || staying.includes(node))
}

function firstOfEachGroup(state: PlacementState, nodes: readonly NodeId[]): readonly NodeId[] {
  const firsts: NodeId[] = []
  for (const node of nodes) if (!firsts.some((first) => areSiblings(state, first, node))) firsts.push(node)
  return firsts
}

/**
 * SIBLING-3, for a new queue with its mirrors. Among equals the leader stays, which saves forwarding. For a stream only
 * streams count, so that the partitions of a super stream spread however the queues are placed.
 */
export function spreadInGroup(
  state: PlacementState,
  queue: QueueRecord,
  mayLead: (node: NodeId) => boolean,
): QueueRecord {
  if (queue.exclusiveOwner !== undefined || !hasNodeGroups(state)) return queue
  const streams = isStream(queue) ? [...state.streams] : undefined
  const loadOf = (node: NodeId): number =>
    streams?.filter(({ known }) => known.leader === node).length ?? state.leaderCount(node)

  const open = withSiblings(state, queue.leader).filter((node) => state.takesReplicas(node) && mayLead(node))
  const loads = open.map(loadOf)
  const leader = open[loads.indexOf(Math.min(...loads))] ?? queue.leader
  return { ...queue, leader, syncSet: queue.syncSet.with(0, leader) }
}
