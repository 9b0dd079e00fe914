/** The cluster, the faults and the queues of one seed of the commit workload. */
import { plainToTable } from '@warren/codec'
import type { ExchangeName, NodeId, PolicyName, QueueName, RoutingKey } from '@warren/kernel'
import type { FaultMode } from '../cluster/cluster-faults.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { VHOST } from '../combined/queue-plan.ts'
import type { World } from '../world/world.ts'

export const UNREPLICATED = ['classic', 'limited']
export const QUEUES = [...UNREPLICATED, 'mirrored', 'quorum']
/** The workers consume this super stream as one group, so its messages follow the same rules as those of a queue. */
export const GROUPED = 'grouped' as ExchangeName
const PARTITIONS = [`${GROUPED}-0`, `${GROUPED}-1`]
/** No worker consumes `stream`. */
export const STREAMS = ['stream', ...PARTITIONS]
export const TARGETS = [...QUEUES, ...STREAMS]
/** The other targets need a majority, so a commit that uses one of them waits while a pair is partitioned. */
export const CLASSIC_TARGETS = ['classic', 'limited', 'mirrored']
/** With few targets, most commits acknowledge in a queue whose leader fails. */
export const TRIO_TARGETS = ['classic', 'mirrored', 'quorum', 'stream']
/** Most commits of the burst before a partition must find space in the limited queue. */
const PAIR_LENGTH_MAX = 25

export interface CommitPlan {
  /**
   * `single`: all queues are classic ones on the first node, where most commits are then one block of the log.
   * `pair`: two nodes with the default partition handling, which are partitioned in addition to the faults.
   * `trio`: three nodes, whose only faults are those of `StallAndOutage`.
   */
  readonly layout: 'single' | 'spread' | 'pair' | 'trio'
  readonly faults: FaultMode
  /** Only one batching worker consumes, so a new leader delivers the messages of its open transaction to it again. */
  readonly hasOneConsumer: boolean
  /** Whether the run waits the two minutes for which a coordinator remembers a commit whose client's node has crashed. */
  readonly awaitsForgetting: boolean
}

export function drawCommitPlan(world: World): CommitPlan {
  const layout = world.pick(['single', 'spread', 'spread', 'spread', 'pair', 'pair', 'trio'] as const) ?? 'spread'
  if (layout === 'trio') return { layout, faults: 'none', hasOneConsumer: false, awaitsForgetting: false }

  const faultModes: readonly FaultMode[] =
    layout === 'pair' ? ['none', 'none', 'crashes'] : ['none', 'crashes', 'crashes', 'all-faults', 'all-faults']
  const hasOneConsumer = layout === 'spread' && world.chance(0.35)
  return { layout, faults: world.pick(faultModes) ?? 'none', hasOneConsumer, awaitsForgetting: world.chance(0.2) }
}

export function declareTargets(world: World, { metadata, nodes }: SimCluster, { layout }: CommitPlan): void {
  const isSingle = layout === 'single'
  const replicas = layout === 'trio' ? 3 : 2
  const definition = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': replicas, 'ha-sync-mode': 'automatic' })
  const policy = { name: 'mirrored' as PolicyName, pattern: '^mirrored$', applyTo: 'queues', priority: 0 } as const
  if (!isSingle) metadata.propose({ kind: 'setPolicy', vhost: VHOST, ...policy, definition })

  for (const name of TARGETS) {
    const stream = STREAMS.includes(name) ? { 'x-queue-type': 'stream' } : {}
    const limit =
      name === 'limited'
        ? { 'x-max-length': layout === 'pair' ? PAIR_LENGTH_MAX : 5, 'x-overflow': 'reject-publish' }
        : {}
    // Without a delivery limit, no message is dropped however often its consumers crash.
    const type = name === 'quorum' && !isSingle ? { 'x-queue-type': 'quorum', 'x-delivery-limit': -1 } : {}
    const leader = world.pick(leadersOf(name, [...nodes.keys()], layout)) as NodeId // Not empty.
    const table = plainToTable({ ...limit, ...type, ...stream })
    metadata.declareQueue({ vhost: VHOST, name: name as QueueName, durable: true, arguments: table, leader })
  }

  const exchange = { name: GROUPED, type: 'direct', arguments: plainToTable({ 'x-super-stream': true }) }
  const flags = { durable: true, autoDelete: false, internal: false }
  metadata.propose({ kind: 'declareExchange', vhost: VHOST, ...exchange, ...flags })
  for (const [order, name] of PARTITIONS.entries()) {
    metadata.propose({
      kind: 'bind',
      vhost: VHOST,
      source: GROUPED,
      destination: { kind: 'queue', name: name as QueueName },
      routingKey: String(order) as RoutingKey,
      arguments: plainToTable({ 'x-stream-partition-order': order }),
    })
  }
}

/** The nodes that may lead the queue at first. Each node of a pair has a queue that the other cannot serve. */
function leadersOf(queue: string, nodes: readonly NodeId[], layout: CommitPlan['layout']): readonly NodeId[] {
  if (layout === 'single' || (layout === 'pair' && queue === 'classic')) return nodes.slice(0, 1)
  if (layout === 'pair' && queue === 'limited') return nodes.slice(1)
  if (layout === 'trio' && queue === 'classic') return nodes.slice(0, 1)
  if (layout === 'trio' && queue === 'mirrored') return nodes.slice(1)
  return nodes
}
