/**
 * Spreads replicas over failure domains: over zones first, then over machines.
 *
 * A node without a machine is a machine of its own, and a machine without a zone is a zone of its own. So no two nodes
 * of a cluster without labels share a domain, and every choice below falls back to the order of its candidates. Machine
 * names are local to their zone.
 *
 * A queue with `member-placement-tag` is spread over the values of that node tag before zones. As in RabbitMQ, the
 * nodes without the tag share one value, and a tag that no node has is ignored.
 */
import type { NodeId } from '@warren/kernel'
import { valuesOf } from '../arguments/queue-settings.ts'
import { hostsReplica } from '../recovery/copy-role.ts'
import type { MemberRecord, NodeTag, QueueRecord, ReplicaMove } from '../schema/record.ts'
import { onePerFreeGroup } from './groups/node-groups.ts'
import type { MetadataState } from './state.ts'

interface Members {
  readonly members: { get(node: NodeId): MemberRecord | undefined; values(): Iterable<MemberRecord> }
}

interface Labels {
  readonly zone?: string | undefined
  readonly machine?: string | undefined
  readonly tags?: readonly NodeTag[] | undefined
}

/** More than a queue has replicas, so that one replica in the same zone outweighs any number on the same machine. */
const ZONE_WEIGHT = 65_536
/** Likewise, one replica with the same value of the placement tag outweighs any number in the same zone. */
const TAG_WEIGHT = ZONE_WEIGHT ** 2

/**
 * Picks up to `count` candidates, each time the one that shares the least with the replicas so far, and among equals
 * the first. No other choice of candidates is spread better over the values of `tag`, or without one over zones and
 * machines.
 */
export function pickSpread(
  state: MetadataState,
  placed: readonly NodeId[],
  candidates: readonly NodeId[],
  count: number,
  tag?: string,
): readonly NodeId[] {
  if (count <= 0) return []
  if (!hasLabels(state.members.values())) return candidates.slice(0, count)
  const replicas = [...placed]
  const left = [...candidates]
  while (left.length > 0 && replicas.length < placed.length + count) {
    const costs = left.map((node) => crowding(state, node, replicas, tag))
    replicas.push(...left.splice(costs.indexOf(Math.min(...costs)), 1))
  }
  return replicas.slice(placed.length)
}

/** Returns the members that may get a replica of `queue`, ordered by their number of replicas and then by name. */
export function freeNodes(state: MetadataState, queue: QueueRecord): readonly NodeId[] {
  const free = [...state.members.values()].filter(({ id }) => state.takesReplicas(id) && !hostsReplica(queue, id))
  free.sort((left, right) => {
    const difference = state.replicaCount(left.id) - state.replicaCount(right.id)
    return difference === 0 ? (left.name < right.name ? -1 : 1) : difference
  })
  const ids = free.map(({ id }) => id)
  return onePerFreeGroup(state, [queue.leader, ...queue.mirrors], ids)
}

/** Returns the move of the replica on `from` to the best free node, if there is one. */
export function moveFrom(state: MetadataState, queue: QueueRecord, from: NodeId): ReplicaMove | undefined {
  const staying = [queue.leader, ...queue.mirrors].filter((node) => node !== from)
  // A former replica would count towards a group's majority before it is in sync again (QUORUM-1).
  const isGroup = queue.settings.mirroring?.mode === 'group'
  const free = freeNodes(state, queue).filter((node) => !isGroup || !queue.parted.includes(node))
  const [to] = pickSpread(state, staying, free, 1, placementTagOf(state, queue))
  return to === undefined ? undefined : { from, to }
}

/**
 * Returns the move that improves the spread most, or undefined if none does. Among equals it gives up a mirror that is
 * not in sync, and then the newest. The leader need not move: a crowded domain also contains a mirror.
 */
export function bestMove(state: MetadataState, queue: QueueRecord): ReplicaMove | undefined {
  if (!hasLabels(state.members.values())) return undefined
  const newestFirst = queue.mirrors.toReversed()
  const lagging = newestFirst.filter((node) => !queue.syncSet.includes(node))
  let best: ReplicaMove | undefined
  for (const from of new Set([...lagging, ...newestFirst])) {
    const move = moveFrom(state, queue, from)
    if (move !== undefined && gain(state, queue, move) > (best === undefined ? 0 : gain(state, queue, best)))
      best = move
  }
  return best
}

/** Positive if the replicas are spread better after the move. */
export function gain(state: Members, queue: QueueRecord, { from, to }: ReplicaMove): number {
  const staying = [queue.leader, ...queue.mirrors].filter((node) => node !== from && node !== to)
  const tag = placementTagOf(state, queue)
  return crowding(state, from, staying, tag) - crowding(state, to, staying, tag)
}

/** Returns the queue's `member-placement-tag`, unless no member has that tag. */
export function placementTagOf({ members }: Members, { settings }: QueueRecord): string | undefined {
  const tag = valuesOf(settings).placementTag
  if (tag === undefined) return undefined
  return [...members.values()].some((member) => tagValue(member, tag) !== undefined) ? tag : undefined
}

function tagValue({ tags }: MemberRecord, tag: string): string | undefined {
  return tags?.find(({ name }) => name === tag)?.value
}

/** Counts the replicas that would fail together with `node`. */
function crowding({ members }: Members, node: NodeId, replicas: readonly NodeId[], tag: string | undefined): number {
  const member = members.get(node)
  let cost = 0
  for (const replica of replicas) {
    const other = members.get(replica)
    if (member === undefined || other === undefined) continue
    if (tag !== undefined && tagValue(member, tag) === tagValue(other, tag)) cost += TAG_WEIGHT
    if (isSameMachine(member, other)) cost += ZONE_WEIGHT + 1
    else if (member.zone !== undefined && member.zone === other.zone) cost += ZONE_WEIGHT
  }
  return cost
}

export function isSameMachine(one: MemberRecord, other: MemberRecord): boolean {
  return one.machine !== undefined && one.machine === other.machine && one.zone === other.zone
}

/** True if any member has a zone, a machine or tags. */
export function hasLabels(members: Iterable<MemberRecord>): boolean {
  for (const { zone, machine, tags } of members) if ((zone ?? machine ?? tags) !== undefined) return true
  return false
}

/** The order of the tags counts, because a node always lists them by name. */
export function haveSameLabels(one: Labels, other: Labels): boolean {
  const [own, others] = [one.tags ?? [], other.tags ?? []]
  if (one.zone !== other.zone || one.machine !== other.machine || own.length !== others.length) return false
  return own.every(({ name, value }, at) => name === others[at]?.name && value === others[at].value)
}
