/**
 * The first part of `rebalance`: moves replicas until every queue is spread over zones and machines as well as the
 * running nodes allow. The metadata finishes each move by itself, so an interrupted run leaves nothing to clean up.
 */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { fail, ok, type QueueUid } from '@warren/kernel'
import { FAILURE_DOMAINS, hasLabels, type QueueRecord } from '@warren/model'
import { type ActionContext, type Outcome, refusal } from '../registry/action.ts'
import { runOnNode } from '../registry/run-action.ts'
import { queueStatistics } from './queue-view.ts'

/** Limits the queues that copy messages at the same time, so that rebalancing leaves bandwidth for clients. */
const MOVES_MAX = 32
const POLL_MS = 20
/** Asking the queue's leader costs a request, so it is done only about twice a second. */
const POLLS_PER_REQUEST = 25
/** A replica of about 100 GB synchronises in this time. A slower move continues after the command has failed. */
const MOVE_MS_MAX = 3_600_000
/** Each move improves the spread of its queue, so only moves that failing nodes keep cancelling reach this limit. */
const MOVES_PER_QUEUE_MAX = 32

export async function spreadReplicas(context: ActionContext, queues: readonly QueueRecord[]): Promise<Outcome<void>> {
  const { metadata } = context.app
  if (!hasLabels(metadata.members()) || !metadata.featureFlags.has(FAILURE_DOMAINS.name)) return ok(undefined)
  const waiting = queues.map(({ uid }) => uid).reverse()
  const work = async (): Promise<Outcome<void>> => {
    for (let uid = waiting.pop(); uid !== undefined; uid = waiting.pop()) {
      const outcome = await spreadOne(context, uid)
      if (!outcome.ok) return outcome
      await nextTurn()
    }
    return ok(undefined)
  }
  const outcomes = await Promise.all(Array.from({ length: MOVES_MAX }, work))
  return outcomes.find((outcome) => !outcome.ok) ?? ok(undefined)
}

async function spreadOne(context: ActionContext, uid: QueueUid): Promise<Outcome<void>> {
  const { app, log } = context
  const command = { kind: 'spreadReplicas', uid } as const
  for (let moves = 0; moves < MOVES_PER_QUEUE_MAX; moves += 1) {
    const ended = await moveEnded(context, uid)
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

/** Waits until the queue has no move in progress, or is down. Fails if an operator has paused the move. */
async function moveEnded(context: ActionContext, uid: QueueUid): Promise<Outcome<void>> {
  const { app, node } = context
  const deadlineMs = performance.now() + MOVE_MS_MAX
  for (let polls = 0; ; polls += 1) {
    if (node.app() !== app) return fail({ kind: 'unavailable', text: 'the node stopped while replicas were moving' })
    const queue = app.metadata.queueByUid(uid)
    if (queue?.move === undefined || queue.state === 'down') return ok(undefined)
    const replica = `the new replica of queue '${queue.name}' in vhost '${queue.vhost}'`
    if (polls % POLLS_PER_REQUEST === 0 && (await isMovePaused(context, queue))) {
      return refusal('rejected', `synchronisation of ${replica} was cancelled; run sync_queue, then rebalance again`)
    }
    if (performance.now() > deadlineMs) {
      return refusal('rejected', `${replica} is still synchronising; run rebalance again later`)
    }
    await sleep(POLL_MS)
  }
}

/** False if the leader does not respond. */
async function isMovePaused(context: ActionContext, { leader, uid }: QueueRecord): Promise<boolean> {
  const statistics = await runOnNode(context, queueStatistics, leader, { uids: [uid], contents: false })
  return statistics.ok && statistics.value[0]?.isMovePaused === true
}
