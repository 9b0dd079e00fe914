/**
 * Places the standby replica of a queue (decision 0069).
 *
 * SITE-1 A standby member is never running, so no rule for running members gives it a leadership, a mirror or a lease.
 * SITE-2 While the cluster has standby members, each durable queue of a covered vhost has a replica on one of them, and
 * on more only for SITE-7 and SITE-9. Such a replica is neither a mirror nor in the sync set.
 * SITE-3 A standby replica stays on its member, also while that member is away, because a move needs a new first copy.
 * SITE-9 A rebalance adds the new standby replica first, and drops the old one only when the new one is complete.
 */
import type { NodeId } from '@warren/kernel'
import { isSameExtraStandbys } from '../../history/shared-placements.ts'
import { hashText } from '../../routing/matchers/text-hash.ts'
import type { QueueRecord } from '../../schema/record.ts'
import { settledStandbysOf } from '../../standby/standby-replicas.ts'
import { isCovered, withStandbys } from '../../standby/standby-set.ts'
import type { Change } from '../change.ts'
import { change, type Decision, keep, refuse } from '../decision.ts'
import { areSiblings } from '../groups/node-groups.ts'
import type { MetadataState } from '../state.ts'

type QueueFacts = Pick<QueueRecord, 'vhost' | 'name' | 'durable'>

/** Chooses one of `nodes` by the queue's name, which spreads many queues evenly. Undefined if there is none. */
export function nodeFor({ vhost, name }: QueueFacts, nodes: readonly NodeId[]): NodeId | undefined {
  return nodes.length <= 1 ? nodes[0] : nodes[hashText(`${vhost} ${name}`) % nodes.length]
}

/** SITE-2, for a new queue. */
export function standbyFor(state: MetadataState, queue: QueueFacts): NodeId | undefined {
  return isCovered(state, queue) ? nodeFor(queue, state.memberIds('standby')) : undefined
}

/**
 * `keep`: a replica stays wherever it can. `select`: also drops the replicas of SITE-7 in vhosts that are not covered.
 * `rebalance`: moves replicas without SITE-9, only under the old rule `standbysMoveAtOnce`.
 */
type Assignment = 'keep' | 'select' | 'rebalance'

/**
 * Restores SITE-2 after the standby members or the covered vhosts have changed. Returns whether any queue needs a first
 * copy.
 */
export function assignStandbys(target: Change, mode: Assignment): boolean {
  const { state } = target
  const members = state.memberIds('standby')
  let needsCopy = false
  for (const queue of state.queuesWhere(() => true)) {
    const assigned = assignedTo(state, queue, members, mode)
    const { standby, extraStandbys } = assigned
    if (standby === queue.standby && isSameExtraStandbys(extraStandbys, queue.extraStandbys)) continue

    needsCopy ||= standby !== undefined && !settledStandbysOf(queue).includes(standby)
    putStandbys(target, assigned)
  }
  return needsCopy
}

function assignedTo(
  state: MetadataState,
  queue: QueueRecord,
  members: readonly NodeId[],
  mode: Assignment,
): QueueRecord {
  const { diskCount = 0, movingTo: formerTarget } = queue.extraStandbys ?? {}
  const isStillNeeded = queue.isRestoring === true || (diskCount > 0 && mode !== 'select')
  if (!isCovered(state, queue) && !isStillNeeded) return withStandbys(queue, [])

  const movingTo = members.find((node) => node === formerTarget)
  const remaining = settledStandbysOf(queue).filter((node) => members.includes(node))
  const stays = mode !== 'rebalance' && remaining.length > 0 // A move would need a whole new copy.
  if (stays) return withStandbys(queue, remaining, { diskCount, movingTo })

  const chosen = isCovered(state, queue) ? (movingTo ?? nodeFor(queue, members)) : undefined
  return withStandbys(queue, chosen === undefined ? [] : [chosen])
}

/** `assignStandbys`, which also invalidates the measured lag if a first copy is needed. */
export function reassignStandbys(target: Change, mode: Assignment): void {
  if (assignStandbys(target, mode)) target.replaceSites({ ...target.state.sites, assignedAt: target.index })
}

/** SITE-9. A member that has a replica of the queue already needs no copy. */
export function beginStandbyMoves(target: Change): void {
  const { state } = target
  const members = state.memberIds('standby')
  let needsCopy = false
  for (const queue of state.queuesWhere(({ known }) => known.standby !== undefined)) {
    const chosen = nodeFor(queue, members)
    const { diskCount = 0, movingTo = queue.standby } = queue.extraStandbys ?? {}
    if (chosen === undefined || chosen === movingTo) continue

    const nodes = settledStandbysOf(queue)
    // The move replaces the first replica, so the others keep their node groups to themselves.
    if (nodes.slice(1).some((node) => areSiblings(state, node, chosen))) continue
    if (nodes.includes(chosen)) {
      putStandbys(target, withStandbys(queue, [chosen, ...nodes.filter((node) => node !== chosen)], { diskCount }))
    } else {
      needsCopy = true
      putStandbys(target, withStandbys(queue, nodes, { diskCount, movingTo: chosen }))
    }
  }
  if (needsCopy) target.replaceSites({ ...state.sites, rebalanceBegunAt: target.index })
}

/** SITE-9, for one queue whose standby replica is on another node of the node group of `to`. */
export function decideStandbyMove(state: MetadataState, queue: QueueRecord, to: NodeId): Decision {
  const { diskCount = 0, movingTo } = queue.extraStandbys ?? {}
  const settled = settledStandbysOf(queue)
  const from = settled.find((node) => areSiblings(state, node, to))
  if (movingTo !== undefined || from === undefined) return keep()
  if (state.sites.switchover !== undefined) return refuse({ kind: 'siteConflict', reason: 'switchoverInProgress' })
  return change((target) => {
    const nodes = [from, ...settled.filter((node) => node !== from)] // The end of the move replaces the first one.
    putStandbys(target, withStandbys(queue, nodes, { diskCount, movingTo: state.sharedId(to) }))
    target.replaceSites({ ...state.sites, rebalanceBegunAt: target.index })
  })
}

/** Drops each old standby replica whose successor is complete. */
export function finishStandbyMoves(target: Change): void {
  const { state } = target
  for (const queue of state.queuesNotAlone()) {
    const { diskCount = 0, movingTo } = queue.extraStandbys ?? {}
    if (movingTo === undefined) continue
    putStandbys(target, withStandbys(queue, settledStandbysOf(queue).with(0, movingTo), { diskCount }))
  }
  target.replaceSites({ ...state.sites, rebalanceBegunAt: undefined })
}

function putStandbys(target: Change, queue: QueueRecord): void {
  target.putQueue(target.state.shared.record({ ...queue, mirrorsChangedAt: target.index }))
}
