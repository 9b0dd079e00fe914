/** Chooses the queue leaders that `rebalance` moves. */
import type { NodeId, QueueUid } from '@warren/kernel'
import type { MemberRecord, QueueRecord, QueueType } from '@warren/model'

export type LedQueue = Pick<QueueRecord, 'uid' | 'epoch' | 'leader' | 'syncSet'> & {
  readonly settings: { readonly type: QueueType }
}

export interface LeaderMove {
  readonly uid: QueueUid
  /** The epoch of the current leader. */
  readonly epoch: number
  readonly to: NodeId
  /** True if `to` has no in-sync replica, and must copy the messages before it can lead. */
  readonly copies: boolean
}

/** The number of queues that each node leads, in total and of each type. */
export class LeaderCounts {
  readonly #counts = new Map<NodeId, Record<QueueType | 'all', number>>()

  constructor(queues: readonly LedQueue[]) {
    for (const { leader, settings } of queues) this.add(leader, settings.type, 1)
  }

  of(node: NodeId, type: QueueType | 'all'): number {
    return this.#counts.get(node)?.[type] ?? 0
  }

  add(node: NodeId, type: QueueType, change: 1 | -1): void {
    const counts = this.#counts.get(node) ?? { all: 0, classic: 0, quorum: 0, stream: 0 }
    counts[type] += change
    counts.all += change
    this.#counts.set(node, counts)
  }
}

/**
 * Evens out the leaders of each queue type, and then their totals. Each step reduces the imbalance of a type, or keeps
 * it and reduces that of the totals, so the loops end. Nodes that are down, demoted or in maintenance receive no leaders.
 *
 * Leaders first move to in-sync replicas, which is free. Only an imbalance of a type that remains after that justifies
 * copying a queue to a node for which `mayCopy` is true. A node group counts as its first node.
 */
export function balancingMoves<Queue extends LedQueue>(
  queues: readonly Queue[],
  members: readonly MemberRecord[],
  mayCopy: (queue: Queue, to: NodeId) => boolean = () => false,
): readonly LeaderMove[] {
  const firsts = new Map(
    members.map((one) => [one.id, one.firstNode && members.find(({ name }) => name === one.firstNode)]),
  )
  const firstOf = (node: NodeId): NodeId => firsts.get(node)?.id ?? node
  const inSyncOn = ({ syncSet }: Queue, first: NodeId): NodeId | undefined =>
    syncSet.find((node) => firstOf(node) === first)
  const open = members
    .filter(
      ({ id, running, isDraining, demotion }) => running && !isDraining && demotion === undefined && firstOf(id) === id,
    )
    .map(({ id }) => id)
  const counts = new LeaderCounts([])
  for (const { leader, settings } of queues) counts.add(firstOf(leader), settings.type, 1)
  const leaders = new Map(queues.map(({ uid, leader }) => [uid, firstOf(leader)]))

  /** Returns false if no node would be a better leader of the queue. */
  const improve = (queue: Queue, allowsCopy: boolean): boolean => {
    const { type } = queue.settings
    const from = leaders.get(queue.uid) ?? queue.leader
    const excess = (kind: QueueType | 'all', node: NodeId): number => counts.of(from, kind) - counts.of(node, kind)
    const isBetter = (node: NodeId): boolean =>
      inSyncOn(queue, node) !== undefined
        ? excess(type, node) >= 2 || (excess(type, node) === 1 && excess('all', node) >= 2)
        : allowsCopy && excess(type, node) >= 2 && mayCopy(queue, node)
    const [to] = open
      .filter(isBetter)
      .sort((one, other) => excess(type, other) - excess(type, one) || excess('all', other) - excess('all', one))
    if (to === undefined) return false

    leaders.set(queue.uid, to)
    counts.add(from, type, -1)
    counts.add(to, type, 1)
    return true
  }

  for (const allowsCopy of [false, true]) {
    for (let hasMoved = true; hasMoved;) {
      hasMoved = false
      for (const queue of queues) if (improve(queue, allowsCopy)) hasMoved = true
    }
  }

  return queues.flatMap((queue) => {
    const { uid, epoch, leader, syncSet } = queue
    const first = leaders.get(uid) ?? leader
    const to = inSyncOn(queue, first) ?? first
    return first === firstOf(leader) ? [] : [{ uid, epoch, to, copies: !syncSet.includes(to) }]
  })
}
