/**
 * Places the standby replica of a queue (decision 0069).
 *
 * SITE-1 A standby member is never running, so no rule for running members gives it a leadership, a mirror or a lease.
 * SITE-2 While the cluster has standby members, each durable queue of a covered vhost has a replica on exactly one of
 * them. That replica is neither a mirror nor in the sync set.
 * SITE-3 A standby replica stays on its member, also while that member is away, because a move needs a new first copy.
 */
import type { NodeId } from '@warren/kernel'
import { hashText } from '../../routing/matchers/text-hash.ts'
import type { QueueRecord } from '../../schema/record.ts'
import type { Change } from '../change.ts'
import type { MetadataState } from '../state.ts'

type QueueFacts = Pick<QueueRecord, 'vhost' | 'name' | 'durable'>

/** Whether the standby site copies the queue. A switchover covers every vhost, so that it loses nothing. */
export function isCovered({ sites }: MetadataState, { vhost, durable }: QueueFacts): boolean {
  if (!durable) return false
  return sites.vhosts === undefined || sites.switchover !== undefined || sites.vhosts.includes(vhost)
}

/** Chooses one of `nodes` by the queue's name, which spreads many queues evenly. Undefined if there is none. */
export function nodeFor({ vhost, name }: QueueFacts, nodes: readonly NodeId[]): NodeId | undefined {
  return nodes.length <= 1 ? nodes[0] : nodes[hashText(`${vhost} ${name}`) % nodes.length]
}

/** SITE-2, for a new queue. */
export function standbyFor(state: MetadataState, queue: QueueFacts): NodeId | undefined {
  return isCovered(state, queue) ? nodeFor(queue, state.memberIds('standby')) : undefined
}

/**
 * Restores SITE-2 after the standby members or the covered vhosts have changed. Returns whether any queue needs a first
 * copy. With `rebalance`, replicas also move from members that could keep them.
 */
export function assignStandbys(target: Change, mode: 'keep' | 'rebalance'): boolean {
  const { state } = target
  const nodes = state.memberIds('standby')
  let needsCopy = false
  for (const queue of state.queuesWhere(() => true)) {
    const stays = mode === 'keep' && queue.standby !== undefined && nodes.includes(queue.standby) // SITE-3
    const chosen = stays ? queue.standby : nodeFor(queue, nodes)
    const standby = isCovered(state, queue) ? chosen : undefined
    if (standby === queue.standby) continue

    needsCopy ||= standby !== undefined
    target.putQueue({ ...queue, standby, mirrorsChangedAt: target.index })
  }
  return needsCopy
}

/** `assignStandbys`, which also invalidates the measured lag if a first copy is needed. */
export function reassignStandbys(target: Change, mode: 'keep' | 'rebalance'): void {
  if (assignStandbys(target, mode)) target.replaceSites({ ...target.state.sites, assignedAt: target.index })
}
