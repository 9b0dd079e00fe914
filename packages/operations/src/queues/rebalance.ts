/**
 * Spreads the leaders of replicated queues evenly over the nodes that have in-sync replicas, one transfer at a time.
 */

import { fail, type NodeId, ok, type QueueUid } from '@warren/kernel'
import { compilePattern, type MemberRecord, type QueueRecord } from '@warren/model'
import { z } from 'zod'
import { type ActionContext, defineAction, type Outcome, refusal } from '../registry/action.ts'

export type LeaderCount = {
  readonly node: string
  readonly classic: number
  readonly quorum: number
}

/** Regular expressions. An absent or empty one matches every name. */
export const QUEUE_PATTERNS = { vhostPattern: z.string().optional(), queuePattern: z.string().optional() }

export function queueMatcher(
  patterns: z.output<z.ZodObject<typeof QUEUE_PATTERNS>>,
): Outcome<(queue: QueueRecord) => boolean> {
  const vhosts = compilePattern(patterns.vhostPattern || '.*')
  if (!vhosts.ok) return fail({ ...vhosts.error, kind: 'invalidRegex' })
  const names = compilePattern(patterns.queuePattern || '.*')
  if (!names.ok) return fail({ ...names.error, kind: 'invalidRegex' })
  return ok(({ vhost, name }) => vhosts.value.matches(vhost) && names.value.matches(name))
}

/** Only replicated queues are counted and moved, as in RabbitMQ. The result is the number of leaders on each node. */
export const rebalanceQueues = defineAction({
  name: 'rebalanceQueues',
  summary: 'Rebalance queue leaders',
  input: z.object({ type: z.string(), ...QUEUE_PATTERNS }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run(context, { type, ...patterns }) {
    if (!['all', 'classic', 'quorum'].includes(type)) {
      return refusal('rejected', `type ${type} is not supported. Try one of all, classic, quorum.`)
    }
    const matches = queueMatcher(patterns)
    if (!matches.ok) return matches
    return rebalance(context, (queue) => (type === 'all' || queue.settings.type === type) && matches.value(queue))
  },
})

async function rebalance(
  { app, log }: ActionContext,
  isWanted: (queue: QueueRecord) => boolean,
): Promise<Outcome<readonly LeaderCount[]>> {
  await app.barrier() // Best effort.
  const isSelected = (queue: QueueRecord): boolean =>
    queue.state === 'running' && queue.settings.mirroring !== undefined && isWanted(queue)
  const queuesNow = () => [...app.metadata.queues()].filter(isSelected)
  const members = [...app.metadata.members()]
  for (const { uid, epoch, to } of balancingMoves(queuesNow(), members)) {
    if (app.metadata.queueByUid(uid)?.epoch !== epoch) continue // The leader has changed meanwhile.
    const outcome = await app.propose({ kind: 'transferLeader', uid, to })
    if (outcome.ok) continue
    if (outcome.error.kind === 'unavailable') return { ok: false, error: outcome.error }
    log?.info('queue not moved', { uid, to, reason: outcome.error.kind })
  }
  const [classic, quorum] = (['classic', 'quorum'] as const).map((type) =>
    leadersOf(queuesNow().filter(({ settings }) => settings.type === type)),
  )
  const counts = members.map(({ id, name }) => ({
    node: name,
    classic: classic?.get(id) ?? 0,
    quorum: quorum?.get(id) ?? 0,
  }))
  return ok(counts.filter((count) => count.classic + count.quorum > 0))
}

export type LedQueue = Pick<QueueRecord, 'uid' | 'epoch' | 'leader' | 'syncSet'>

export interface Move {
  readonly uid: QueueUid
  /** The epoch of the current leader. */
  readonly epoch: number
  readonly to: NodeId
}

/**
 * Repeats until no queue has an in-sync replica on a node that leads at least two queues fewer than the queue's leader.
 * Each move reduces the imbalance, so the loop ends. Nodes in maintenance receive no leaders.
 */
export function balancingMoves(queues: readonly LedQueue[], members: readonly MemberRecord[]): readonly Move[] {
  const open = new Set(members.filter(({ running, isDraining }) => running && !isDraining).map(({ id }) => id))
  const counts = leadersOf(queues)
  const leaders = new Map(queues.map(({ uid, leader }) => [uid, leader]))
  const countOf = (node: NodeId): number => counts.get(node) ?? 0
  for (let hasMoved = true; hasMoved; ) {
    hasMoved = false
    for (const { leader: first, syncSet, uid } of queues) {
      const from = leaders.get(uid) ?? first
      let to = from
      for (const node of syncSet) if (open.has(node) && countOf(node) < countOf(to)) to = node
      if (countOf(from) - countOf(to) < 2) continue
      leaders.set(uid, to)
      counts.set(from, countOf(from) - 1)
      counts.set(to, countOf(to) + 1)
      hasMoved = true
    }
  }
  return queues.flatMap(({ uid, epoch, leader }) => {
    const to = leaders.get(uid) ?? leader
    return to === leader ? [] : [{ uid, epoch, to }]
  })
}

function leadersOf(queues: readonly LedQueue[]): Map<NodeId, number> {
  const counts = new Map<NodeId, number>()
  for (const { leader } of queues) counts.set(leader, (counts.get(leader) ?? 0) + 1)
  return counts
}
