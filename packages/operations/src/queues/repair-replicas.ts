/** The first part of `rebalance --repair`: gives queues the replicas that they lack, and synchronises them. */
import { ok, type QueueUid } from '@warren/kernel'
import {
  isBelowMinimum,
  type Metadata,
  needsMajority,
  type QueueRecord,
  replicaCount,
  replicasWanted,
} from '@warren/model'
import { type ActionContext, type Outcome, refusal, unavailable } from '../registry/action.ts'
import { COPY_MS_MAX, forEachQueue, moveEnded, synchronise } from './replica-progress.ts'

/** The log names every queue. */
const NAMED_MAX = 20

export function repairReplicas(context: ActionContext, queues: readonly QueueRecord[]): Promise<Outcome<void>> {
  return forEachQueue(queues, (uid) => repairOne(context, uid))
}

async function repairOne(context: ActionContext, uid: QueueUid): Promise<Outcome<void>> {
  const { app, node, log } = context
  const ended = await moveEnded(context, uid, 'rebalance')
  const queue = app.metadata.queueByUid(uid)
  if (!ended.ok || queue === undefined) return ended
  const size = replicasWanted(queue, [...app.metadata.members()].length)
  if (needsMajority(queue) && replicaCount(queue) < size) {
    // A group without a majority does not grow, and may only need time to synchronise.
    if (isBelowMinimum(queue)) await synchronise(context, uid, COPY_MS_MAX)
    const grown = await app.propose({ kind: 'growReplicas', uid, size })
    if (!grown.ok && grown.error.kind !== 'outcomeUnknown') return grown
    if (grown.ok && grown.value.changed)
      log?.info('rebalance: adding missing replicas', { vhost: queue.vhost, queue: queue.name, wanted: size })
  }
  await synchronise(context, uid, COPY_MS_MAX)
  return node.app() === app ? ok(undefined) : unavailable('the node stopped while replicas were synchronising')
}

/** Fails with the names of the queues that still have fewer in-sync replicas than they should. */
export function checkRepaired({ app, log }: ActionContext, queues: readonly QueueRecord[]): Outcome<void> {
  const memberCount = [...app.metadata.members()].length
  const problems: string[] = []
  for (const queue of queues) {
    const wanted = replicasWanted(queue, memberCount)
    const inSync = queue.state === 'down' ? 0 : queue.syncSet.length
    if (inSync >= wanted) continue
    const { vhost, name } = queue
    const reason = obstacleOf(queue, wanted, app.metadata)
    log?.warn('rebalance: queue still lacks replicas', { vhost, queue: name, inSync, wanted, reason })
    problems.push(`queue '${name}' in vhost '${vhost}' has ${inSync} of ${wanted} replicas in sync: ${reason}`)
  }
  if (problems.length === 0) return ok(undefined)
  const more =
    problems.length > NAMED_MAX ? [`and ${problems.length - NAMED_MAX} more queues, which the log names`] : []
  return refusal('rejected', [...problems.slice(0, NAMED_MAX), ...more].join('\n'))
}

function obstacleOf(queue: QueueRecord, wanted: number, metadata: Metadata): string {
  const down = [queue.leader, ...queue.mirrors].map((node) => metadata.member(node)).find((one) => !one?.running)
  if (down !== undefined) return `node ${down.name} is down; start it, or remove it with forget_cluster_node`
  if (replicaCount(queue) < wanted) return 'no further node is running and out of maintenance mode'
  return 'synchronisation has not finished; run the command again'
}
