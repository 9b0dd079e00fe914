/** Declares and deletes the queues of the backup workload. New ones have other uids and leaders, as in another cluster. */
import { EMPTY_TABLE, plainToTable } from '@warren/codec'
import type { ExchangeName, NodeId, PolicyName, QueueName, RoutingKey } from '@warren/kernel'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { VHOST } from '../combined/queue-plan.ts'
import type { World } from '../world/world.ts'
import {
  COMMIT_QUEUES,
  COPY_QUEUE,
  COPY_STREAM,
  DEAD_QUEUE,
  DIRECT_QUEUES,
  EXCHANGE,
  WAITING_QUEUE,
} from './backup-ledger.ts'

const COMMON = { vhost: VHOST, durable: true, autoDelete: false }
const SOURCE = EXCHANGE as ExchangeName

export function declareTopology(cluster: SimCluster, world: World): void {
  const { metadata } = cluster
  const settings = {
    'x-transactional-type': 'fanout',
    'x-check-queue': 'checks',
    'x-check-after': 86_400_000,
    'x-decision-ttl': 86_400_000,
  }
  const exchange = { name: SOURCE, type: 'x-transactional', internal: false, arguments: plainToTable(settings) }
  metadata.propose({ kind: 'declareExchange', ...COMMON, ...exchange })
  const definition = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': 2, 'ha-sync-mode': 'automatic' })
  const policy = { name: 'mirrored' as PolicyName, pattern: '^mirrored$', applyTo: 'queues', priority: 0 } as const
  metadata.propose({ kind: 'setPolicy', vhost: VHOST, ...policy, definition })
  declareQueues(cluster, world, [...DIRECT_QUEUES, WAITING_QUEUE, DEAD_QUEUE, ...COMMIT_QUEUES])
  for (const name of COMMIT_QUEUES) {
    const binding = { vhost: VHOST, source: SOURCE, routingKey: '' as RoutingKey, arguments: EMPTY_TABLE }
    metadata.propose({ kind: 'bind', ...binding, destination: { kind: 'queue', name: name as QueueName } })
  }
}

export function declareCopies(cluster: SimCluster, world: World): void {
  declareQueues(cluster, world, [COPY_QUEUE, COPY_STREAM])
}

function declareQueues({ metadata, nodes }: SimCluster, world: World, names: readonly string[]): void {
  for (const text of names) {
    const type = text.endsWith('stream') ? 'stream' : text === 'classic' || text === 'mirrored' ? 'classic' : 'quorum'
    const deadLettering =
      text === WAITING_QUEUE ? { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': DEAD_QUEUE } : {}
    const leader = world.pick([...nodes.keys()]) as NodeId // There are at least two nodes.
    const queue = { name: text as QueueName, exclusive: false, serverNamed: false, leader, mirrors: [] }
    metadata.propose({
      kind: 'declareQueue',
      ...COMMON,
      ...queue,
      arguments: plainToTable({ 'x-queue-type': type, ...deadLettering }),
    })
  }
}

export function deleteTopology({ metadata }: SimCluster): void {
  metadata.propose({ kind: 'deleteExchange', vhost: VHOST, name: SOURCE, ifUnused: false })
  for (const { name, uid } of [...metadata.committed.queues()]) {
    metadata.propose({ kind: 'deleteQueue', vhost: VHOST, name, uid, force: false })
  }
}
