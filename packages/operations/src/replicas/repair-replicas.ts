/** The replicas that queues lack: `rebalance` reports them, and with `--repair` adds and synchronises them. */
import { ok, type QueueUid } from '@warren/kernel'
import {
  isBelowMinimum,
  type Metadata,
  needsMajority,
  nodeGroupCount,
  type QueueRecord,
  replicaCount,
  replicasWanted,
} from '@warren/model'
import {
  COPY_MS_MAX,
  caughtUp,
  forEachQueue,
  moveEnded,
  slowReplicaOf,
  synchronise,
} from '../queues/replica-progress.ts'
import { type ActionContext, type Outcome, refusal, unavailable } from '../registry/action.ts'
import { pausingNodes } from './paused-copies.ts'

/** The log names every queue. */
const NAMED_MAX = 20

export function repairReplicas(context: ActionContext, queues: readonly QueueRecord[]): Promise<Outcome<void>> {
  return forEachQueue(queues, ({ uid }) => repairOne(context, uid))
}

async function repairOne(context: ActionContext, uid: QueueUid): Promise<Outcome<void>> {
  const { app, node, log } = context
  const ended = await moveEnded(context, uid, 'rebalance')
  const queue = app.metadata.queueByUid(uid)
  if (!ended.ok || queue === undefined) return ended
  const size = replicasWanted(queue, nodeGroupCount(app.metadata.members()))
  if (needsMajority(queue) && replicaCount(queue) < size) {
    // A group without a majority does not grow, and may only need time to synchronise.
    if (isBelowMinimum(queue)) await synchronise(context, uid, COPY_MS_MAX)
    const grown = await app.propose({ kind: 'growReplicas', uid, size })
    if (!grown.ok && grown.error.kind !== 'outcomeUnknown') return grown
    if (grown.ok && grown.value.changed)
      log?.info('rebalance: adding missing replicas', { vhost: queue.vhost, queue: queue.name, wanted: size })
  }
  // Only `sync_queue` takes a node towards its alarm.
  await synchronise(context, uid, COPY_MS_MAX, (current) => pausingNodes(app, current).length > 0)
  return node.app() === app ? ok(undefined) : unavailable('the node stopped while replicas were synchronising')
}

/** Fails with the names of the queues that have fewer in-sync replicas than they should. */
export async function checkReplicas(
  context: ActionContext,
  queues: () => readonly QueueRecord[],
  wasRepaired: boolean,
): Promise<Outcome<void>> {
  await caughtUp(context, queues, wasRepaired)

  const { app, log } = context
  const memberCount = nodeGroupCount(app.metadata.members())
  const problems: string[] = []
  for (const queue of queues()) {
    const wanted = replicasWanted(queue, memberCount)
    const inSync = queue.state === 'down' ? 0 : queue.syncSet.length
    if (inSync >= wanted) continue
    const { vhost, name } = queue
    const reason = obstacleOf(queue, wanted, app, wasRepaired)
    log?.warn('rebalance: queue still lacks replicas', { vhost, queue: name, inSync, wanted, reason })
    problems.push(`queue '${name}' in vhost '${vhost}' has ${inSync} of ${wanted} replicas in sync: ${reason}`)
  }
  if (problems.length === 0) return ok(undefined)

  const more =
    problems.length > NAMED_MAX ? [`and ${problems.length - NAMED_MAX} more queues, which the log names`] : []
  const summary = 'leaders were rebalanced among the in-sync replicas, but replicas are missing:'
  return refusal('rejected', [summary, ...problems.slice(0, NAMED_MAX), ...more].join('\n'))
}

function obstacleOf(queue: QueueRecord, wanted: number, app: ActionContext['app'], wasRepaired: boolean): string {
  const { metadata } = app
  const down = [queue.leader, ...queue.mirrors].map((node) => metadata.member(node)).find((one) => !one?.running)
  if (down !== undefined) return `node ${down.name} is down; start it, or remove it with forget_cluster_node`
  const [short] = pausingNodes(app, queue).map((node) => metadata.member(node)?.name)
  if (short !== undefined) return `node ${short} is near a memory or disk alarm; free memory or disk space`
  const slow = slowReplicaOf({ app }, queue)
  if (slow !== undefined) return `node ${metadata.member(slow)?.name} is slow; repair or replace it`
  if (!wasRepaired) return 'run the command with --repair'
  if (replicaCount(queue) < wanted) return 'no further node is running and out of maintenance mode'
  return 'synchronisation has not finished; run the command again'
}

/**
 * Reports the queues that lack replicas only because the cluster has too few nodes: their policy asks for more, or they
 * had more before a node was removed. That is no error, because an operator may have shrunk the cluster for good.
 */
export function clusterSizeWarnings(metadata: Metadata, queues: readonly QueueRecord[]): readonly string[] {
  const memberCount = nodeGroupCount(metadata.members())
  const sizeOf = ({ settings: { mirroring }, formerGroupSize = 0 }: QueueRecord): number =>
    mirroring?.mode === 'exactly' ? mirroring.count : formerGroupSize
  const limited = queues.filter((queue) => sizeOf(queue) > memberCount)
  if (limited.length === 0) return []
  const needed = limited.reduce((most, queue) => Math.max(most, sizeOf(queue)), 0)
  return [
    `replicas are missing in ${limited.length} of the queues, because the cluster has only ${memberCount} of the ${needed} nodes that they need; add nodes, and run rebalance with --repair`,
  ]
}
