/**
 * A part of `rebalance`: moves replicas until every queue is spread over zones and machines as well as the running
 * nodes allow.
 */
import { ok, type QueueUid } from '@warren/kernel'
import { FAILURE_DOMAINS, hasLabels, type QueueRecord } from '@warren/model'
import type { ActionContext, Outcome } from '../registry/action.ts'
import { forEachQueue, moveEnded } from './replica-progress.ts'

/** Each move improves the spread of its queue, so only moves that failing nodes keep cancelling reach this limit. */
const MOVES_PER_QUEUE_MAX = 32

export async function spreadReplicas(context: ActionContext, queues: readonly QueueRecord[]): Promise<Outcome<void>> {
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
