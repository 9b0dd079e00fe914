/** Rebalances the replicas and the leaders of queues. */

import { fail, type NodeId, ok, type QueueUid } from '@warren/kernel'
import { compilePattern, hasLabels, isQueueType, type Metadata, type QueueRecord, spreadGain } from '@warren/model'
import { z } from 'zod'
import { beforeLeaderChange } from '../queues/hand-over.ts'
import { forEachQueue, moveEnded } from '../queues/replica-progress.ts'
import { type ActionContext, actionErrorText, defineAction, type Outcome, refusal } from '../registry/action.ts'
import { balanceGroups } from './group-moves.ts'
import { balancingMoves, LeaderCounts, type LeaderMove } from './leader-balance.ts'
import { checkReplicas, clusterSizeWarnings, repairReplicas } from './repair-replicas.ts'

type LeaderCount = {
  readonly node: string
  readonly classic: number
  readonly quorum: number
  /** Absent if no stream was selected. */
  readonly stream?: number
}

type Rebalanced = { readonly leaders: readonly LeaderCount[]; readonly warnings: readonly string[] }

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
 * Only replicated queues are counted and moved, as in RabbitMQ. With `repair`, missing replicas are added first, and
 * a node with too few replicas for its share of the leaders receives some. The result is the number of leaders on each
 * node. If replicas are missing, the leaders are still balanced. That is a warning, because charts and operators repeat
 * the command until it succeeds; with `repair` it is a failure. Within a node group, unreplicated queues move too.
 */
export const rebalanceQueues = defineAction({
  name: 'rebalanceQueues',
  summary: 'Spread replicas over zones and machines, and rebalance queue leaders',
  input: z.object({ type: z.string(), repair: z.boolean().default(false), ...QUEUE_PATTERNS }),
  destroys: false,
  permission: { tag: 'administrator' },
  run(context, { type, repair, ...patterns }) {
    if (type !== 'all' && !isQueueType(type)) {
      return refusal('rejected', `type ${type} is not supported. Try one of all, classic, quorum, stream.`)
    }
    const matches = queueMatcher(patterns)
    if (!matches.ok) return matches
    const matchesFilter = (queue: QueueRecord): boolean =>
      (type === 'all' || queue.settings.type === type) && matches.value(queue)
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
          text: 'also adds and synchronises missing replicas, and copies queues to a node that has too few, such as a new one',
          sentAs: 'repair_and_rebalance',
        },
      ],
      output: { kind: 'json', field: 'leaders' },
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
): Promise<Outcome<Rebalanced>> {
  const { metadata } = context.app
  await context.app.barrier() // Best effort.
  const selected = () =>
    [...metadata.queues()].filter((queue) => queue.settings.mirroring !== undefined && matchesFilter(queue))
  const running = () => selected().filter(({ state }) => state === 'running')

  const repaired = await repairReplicas(context, repairs ? running() : [])
  if (!repaired.ok) return repaired
  const spread = await spreadReplicas(context, running())
  if (!spread.ok) return spread

  // Checked before the leaders move, because a former leader is out of sync for a moment.
  const complete = await checkReplicas(context, selected, repairs)
  const mayCopy = (queue: QueueRecord, to: NodeId): boolean => repairs && mayMoveReplica(metadata, queue, to)
  const moved = await moveLeaders(context, balancingMoves(running(), [...metadata.members()], mayCopy))
  if (!moved.ok) return moved
  const balanced = await balanceGroups(context, matchesFilter)
  if (!balanced.ok) return balanced

  if (repairs) {
    if (!complete.ok) return complete
    // The operator may stop the next node as soon as the command returns.
    const settled = await repairReplicas(context, running())
    if (!settled.ok) return settled
    const stillComplete = await checkReplicas(context, selected, repairs)
    if (!stillComplete.ok) return stillComplete
  }
  const missing = complete.ok ? [] : [actionErrorText(complete.error)]
  const warnings = [...missing, ...clusterSizeWarnings(metadata, selected())]
  return ok({ leaders: leaderCounts(metadata, running()), warnings })
}

/**
 * True if the leader's replica can move to a node that has none, without crowding a zone or machine. A queue with one
 * replica stays where its client or an operator has put it.
 */
function mayMoveReplica(metadata: Metadata, queue: QueueRecord, to: NodeId): boolean {
  const { uid, leader, mirrors, move, settings } = queue
  const mode = settings.mirroring?.mode
  if (mode !== 'exactly' && mode !== 'group') return false
  if (mirrors.length === 0 || mirrors.includes(to) || move !== undefined) return false
  const members = { get: (node: NodeId) => metadata.member(node), values: () => metadata.members() }
  if (spreadGain({ members }, queue, { from: leader, to }) < 0) return false
  return metadata.evaluate({ kind: 'moveQueue', uid, node: to })?.ok !== false
}

async function moveLeaders(context: ActionContext, moves: readonly LeaderMove[]): Promise<Outcome<void>> {
  for (const move of moves.filter(({ copies }) => !copies)) {
    const transferred = await moveLeader(context, move)
    if (!transferred.ok) return transferred
  }
  return forEachQueue(
    moves.filter(({ copies }) => copies),
    (move) => moveLeader(context, move),
  )
}

async function moveLeader(context: ActionContext, { uid, epoch, to, copies }: LeaderMove): Promise<Outcome<void>> {
  const { app, log } = context
  const queue = app.metadata.queueByUid(uid)
  if (queue?.epoch !== epoch) return ok(undefined) // The leader has changed meanwhile.
  await beforeLeaderChange(context, queue, to)
  const outcome = await app.propose(copies ? { kind: 'moveQueue', uid, node: to } : { kind: 'transferLeader', uid, to })
  if (outcome.ok) return copies ? moveEnded(context, uid, 'rebalance') : ok(undefined)
  if (outcome.error.kind === 'unavailable') return fail(outcome.error)
  log?.info('queue not moved', { uid, to, reason: outcome.error.kind })
  return ok(undefined)
}

function leaderCounts(metadata: Metadata, queues: readonly QueueRecord[]): readonly LeaderCount[] {
  const counts = new LeaderCounts(queues)
  const hasStreams = queues.some(({ settings }) => settings.type === 'stream')
  return [...metadata.members()]
    .filter(({ id }) => counts.of(id, 'all') > 0)
    .map(({ id, name }) => ({
      node: name,
      classic: counts.of(id, 'classic'),
      quorum: counts.of(id, 'quorum'),
      ...(hasStreams ? { stream: counts.of(id, 'stream') } : {}),
    }))
}

/** Each move improves the spread of its queue, so only moves that failing nodes keep cancelling reach this limit. */
const MOVES_PER_QUEUE_MAX = 32

/** Moves replicas until every queue is spread over zones and machines as well as the running nodes allow. */
async function spreadReplicas(context: ActionContext, queues: readonly QueueRecord[]): Promise<Outcome<void>> {
  const { metadata } = context.app
  if (!hasLabels(metadata.members())) return ok(undefined)
  return forEachQueue(queues, ({ uid }) => spreadOne(context, uid))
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
