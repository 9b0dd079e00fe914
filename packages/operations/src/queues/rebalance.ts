/** Rebalances the replicas and the leaders of queues. */

import { fail, type NodeId, ok, type QueueUid } from '@warren/kernel'
import {
  compilePattern,
  FAILURE_DOMAINS,
  hasLabels,
  isQueueType,
  type MemberRecord,
  type QueueRecord,
} from '@warren/model'
import { z } from 'zod'
import { type ActionContext, defineAction, type Outcome, refusal } from '../registry/action.ts'
import { checkRepaired, repairReplicas } from './repair-replicas.ts'
import { forEachQueue, moveEnded } from './replica-progress.ts'

type LeaderCount = {
  readonly node: string
  readonly classic: number
  readonly quorum: number
  /** Absent if no stream was selected. */
  readonly stream?: number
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

export const PATTERN_OPTIONS = [
  { flags: '--queue-pattern <pattern>', text: 'regular expression to match queue names' },
  { flags: '--vhost-pattern <pattern>', text: 'regular expression to match virtual host names' },
] as const

/**
 * Only replicated queues are counted and moved, as in RabbitMQ. With `repair`, missing replicas are added first. The
 * result is the number of leaders on each node.
 */
export const rebalanceQueues = defineAction({
  name: 'rebalanceQueues',
  summary: 'Spread replicas over zones and machines, and rebalance queue leaders',
  input: z.object({ type: z.string(), repair: z.boolean().default(false), ...QUEUE_PATTERNS }),
  permission: { tag: 'administrator' },
  run(context, { type, repair, ...patterns }) {
    if (type !== 'all' && !isQueueType(type)) {
      return refusal('rejected', `type ${type} is not supported. Try one of all, classic, quorum, stream.`)
    }
    const matches = queueMatcher(patterns)
    if (!matches.ok) return matches
    const matchesFilter = (queue: QueueRecord): boolean =>
      queue.settings.mirroring !== undefined && (type === 'all' || queue.settings.type === type) && matches.value(queue)
    return rebalance(context, matchesFilter, repair)
  },
  commands: [
    {
      name: 'rebalance',
      section: 'Queues',
      summary:
        'Re-balances leaders of replicated queues across up-and-running cluster nodes, and spreads their replicas over zones',
      usage: '< all | classic | quorum | stream > [--vhost-pattern <pattern>] [--queue-pattern <pattern>] [--repair]',
      arguments: [{ name: 'type', text: 'queue type, must be one of: all, classic, quorum, stream' }],
      options: [
        ...PATTERN_OPTIONS,
        {
          flags: '--repair',
          text: 'first adds and synchronises missing replicas, for example after a node was replaced',
          sentAs: 'repair_and_rebalance',
        },
      ],
      output: { kind: 'json' },
    },
    {
      name: 'post_upgrade',
      section: 'Maintenance',
      summary: 'Runs post-upgrade tasks: spreads the leaders of replicated queues evenly over the nodes',
      fixed: { type: 'all' },
      banner: 'Executing post upgrade tasks...',
      output: { kind: 'text', text: 'Rebalancing queue masters...\n' },
    },
  ],
})

async function rebalance(
  context: ActionContext,
  matchesFilter: (queue: QueueRecord) => boolean,
  repairs: boolean,
): Promise<Outcome<readonly LeaderCount[]>> {
  const { app, log } = context
  await app.barrier() // Best effort.
  const selected = () => [...app.metadata.queues()].filter(matchesFilter)
  const queuesNow = () => selected().filter(({ state }) => state === 'running')
  const repaired = await repairReplicas(context, repairs ? queuesNow() : [])
  if (!repaired.ok) return repaired
  // Checked before the leaders move, because a former leader is out of sync for a moment.
  const checked = checkRepaired(context, repairs ? selected() : [])
  const spread = await spreadReplicas(context, queuesNow())
  if (!spread.ok) return spread
  const members = [...app.metadata.members()]
  for (const { uid, epoch, to } of balancingMoves(queuesNow(), members)) {
    if (app.metadata.queueByUid(uid)?.epoch !== epoch) continue // The leader has changed meanwhile.
    const outcome = await app.propose({ kind: 'transferLeader', uid, to })
    if (outcome.ok) continue
    if (outcome.error.kind === 'unavailable') return { ok: false, error: outcome.error }
    log?.info('queue not moved', { uid, to, reason: outcome.error.kind })
  }
  if (!checked.ok) return checked
  // The operator may stop the next node as soon as the command returns.
  const settled = await repairReplicas(context, repairs ? queuesNow() : [])
  if (!settled.ok) return settled
  const [classic, quorum, stream] = (['classic', 'quorum', 'stream'] as const).map((type) =>
    leadersOf(queuesNow().filter(({ settings }) => settings.type === type)),
  )
  const counts = members.map(({ id, name }) => ({
    node: name,
    classic: classic?.get(id) ?? 0,
    quorum: quorum?.get(id) ?? 0,
    ...(stream?.size ? { stream: stream.get(id) ?? 0 } : {}),
  }))
  return ok(counts.filter((count) => count.classic + count.quorum + (count.stream ?? 0) > 0))
}

export type LedQueue = Pick<QueueRecord, 'uid' | 'epoch' | 'leader' | 'syncSet'>

interface Move {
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

/** Each move improves the spread of its queue, so only moves that failing nodes keep cancelling reach this limit. */
const MOVES_PER_QUEUE_MAX = 32

/** Moves replicas until every queue is spread over zones and machines as well as the running nodes allow. */
async function spreadReplicas(context: ActionContext, queues: readonly QueueRecord[]): Promise<Outcome<void>> {
  const { metadata } = context.app
  if (!hasLabels(metadata.members()) || !metadata.featureFlags.has(FAILURE_DOMAINS.name)) return ok(undefined)
  return forEachQueue(queues, (uid) => spreadOne(context, uid))
}

async function spreadOne(context: ActionContext, uid: QueueUid): Promise<Outcome<void>> {
  const { app, log } = context
  const command = { kind: 'spreadReplicas', uid } as const
  for (let moves = 0; moves < MOVES_PER_QUEUE_MAX; moves += 1) {
    const ended = await moveEnded(context, uid, 'rebalance')
    if (!ended.ok) return ended
    if (app.metadata.evaluate(command)?.ok === true) break // No move would improve the spread.
    const outcome = await app.propose(command)
    if (!outcome.ok && outcome.error.kind !== 'outcomeUnknown') return outcome
    const queue = app.metadata.queueByUid(uid)
    if (queue?.move === undefined) continue
    const [from, to] = [queue.move.from, queue.move.to].map((node) => app.metadata.member(node)?.name)
    log?.info('rebalance: moving a replica', { vhost: queue.vhost, queue: queue.name, from, to })
  }
  return ok(undefined)
}
