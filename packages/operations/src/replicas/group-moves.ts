/** Moves replicas between the nodes of a node group: to even them out, or to empty the nodes that are about to be removed. */
import { assertNever, type NodeId, ok, type QueueUid } from '@warren/kernel'
import {
  isPinned,
  type MemberRecord,
  type Metadata,
  nodeGroupOf,
  type QueueRecord,
  removalLoss,
  standbysOf,
} from '@warren/model'
import { nodeSnapshot } from '../cluster/cluster-nodes.ts'
import { eachQueue, findQueue } from '../node/each-queue.ts'
import { forEachQueue, moveEnded } from '../queues/replica-progress.ts'
import { type ActionContext, type Outcome, refusal } from '../registry/action.ts'
import { runOnNode } from '../registry/run-action.ts'

interface GroupMove {
  readonly uid: QueueUid
  readonly node: NodeId
}

/** Evens out the leaders, and separately the mirrors, of the selected queues within each group. */
export async function balanceGroups(
  context: ActionContext,
  isSelected: (queue: QueueRecord) => boolean,
): Promise<Outcome<void>> {
  const { metadata } = context.app
  for (const group of Map.groupBy(metadata.members(), nodeGroupOf).values()) {
    const open = openNodes(group)
    if (open.length < 2) continue
    const moved = await perform(context, await planMoves(metadata, { from: open, to: open }, isSelected))
    if (!moved.ok) return moved
  }
  return ok(undefined)
}

/**
 * Drains these nodes of this node's group, which must run without clients, and moves their replicas to the group's other
 * nodes. Succeeds if the nodes can be removed without losing a message. It may be repeated after a failure. In a standby
 * site it fails until the new replicas are complete (SITE-9).
 */
export async function retireGroupNodes(context: ActionContext, ids: readonly NodeId[]): Promise<Outcome<void>> {
  const { app, node } = context
  const current = await app.barrier()
  if (!current.ok) return current

  const retiring = ids.flatMap((id) => app.metadata.member(id) ?? [])
  for (const { id, incarnation } of app.isStandby ? [] : retiring) {
    const drained = await app.propose({ kind: 'setDraining', node: id, incarnation, isDraining: true })
    if (!drained.ok) return drained
  }
  const staying = [...app.metadata.allMembers()].filter(
    (one) => nodeGroupOf(one) === node.name && !ids.includes(one.id),
  )
  const to = app.isStandby ? staying.map(({ id }) => id) : openNodes(staying)
  const moved = await perform(context, await planMoves(app.metadata, { from: ids, to }, () => true))
  if (!moved.ok) return moved

  for (const member of retiring) {
    const empty = await checkEmpty(context, member)
    if (!empty.ok) return empty
  }
  return ok(undefined)
}

async function checkEmpty(context: ActionContext, { id, name }: MemberRecord): Promise<Outcome<void>> {
  const queue = await findDependentQueue(context.app.metadata, id)
  if (queue !== undefined) {
    const advice = context.app.isStandby
      ? 'its new standby replica is not complete yet'
      : 'the queue must be running, and its policy must allow another node of the machine'
    return refusal('rejected', `node ${name} still has queue '${queue.name}' in vhost '${queue.vhost}': ${advice}`)
  }
  const snapshot = await runOnNode(context, nodeSnapshot, id, {})
  if (!snapshot.ok) return snapshot
  if (snapshot.value.keptAside.length === 0) return ok(undefined)
  return refusal('rejected', `node ${name} has messages that were saved for republishing: republish or discard them`)
}

/** A queue that prevents the automatic removal of the node, which must not even cost a replica. */
export function findDependentQueue(metadata: Metadata, node: NodeId): Promise<QueueRecord | undefined> {
  return findQueue(metadata, (queue) => {
    const loss = removalLoss(metadata, queue, [node])
    switch (loss.kind) {
      case 'nothing':
        return false
      case 'partedCopy':
        return queue.state === 'down'
      case 'standbyReplica':
        return true
      case 'replica':
      case 'messages':
        return !isPinned(queue) // A pinned queue ends with the node's clients.
      default:
        return assertNever(loss)
    }
  })
}

function openNodes(members: readonly MemberRecord[]): readonly NodeId[] {
  return members.filter(({ running, isDraining }) => running && !isDraining).map(({ id }) => id)
}

/** A replica leaves its node if that is no target, or has at least two more replicas in that role than some target. */
async function planMoves(
  metadata: Metadata,
  { from, to }: { readonly from: readonly NodeId[]; readonly to: readonly NodeId[] },
  isSelected: (queue: QueueRecord) => boolean,
): Promise<readonly GroupMove[]> {
  const [leaders, mirrors] = [new Map<NodeId, number>(), new Map<NodeId, number>()]
  const add = (counts: Map<NodeId, number>, node: NodeId, change: number): void =>
    void counts.set(node, (counts.get(node) ?? 0) + change)
  await eachQueue(metadata, (queue) => {
    if (isPinned(queue) || !isSelected(queue)) return
    add(leaders, queue.leader, 1)
    for (const mirror of queue.mirrors) add(mirrors, mirror, 1)
  })

  const moves: GroupMove[] = []
  await eachQueue(metadata, (queue) => {
    const { uid, leader } = queue
    const source = [leader, ...queue.mirrors, ...standbysOf(queue)].find((node) => from.includes(node))
    if (source === undefined || isPinned(queue) || !isSelected(queue)) return
    const counts = source === leader ? leaders : mirrors
    const countOf = (node: NodeId): number => counts.get(node) ?? 0
    const node = to
      .filter((target) => !to.includes(source) || countOf(source) - countOf(target) >= 2)
      .sort((one, other) => countOf(one) - countOf(other))
      .find((target) => metadata.evaluate({ kind: 'moveReplica', uid, node: target })?.ok !== false)
    if (node === undefined) return
    add(counts, source, -1)
    add(counts, node, 1)
    moves.push({ uid, node })
  })
  return moves
}

/** A queue that has changed or gone since the plan is skipped. */
function perform(context: ActionContext, moves: readonly GroupMove[]): Promise<Outcome<void>> {
  return forEachQueue(moves, async ({ uid, node }) => {
    const outcome = await context.app.propose({ kind: 'moveReplica', uid, node })
    if (!outcome.ok && outcome.error.kind === 'unavailable') return outcome
    return moveEnded(context, uid, 'rebalance')
  })
}
