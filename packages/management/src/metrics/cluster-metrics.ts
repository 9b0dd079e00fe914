/** Metrics of the node's identity, the cluster, queue membership, authentication attempts and dead-lettering. */
import { QUEUE_TYPE_NAMES, type QueueRecord, type QueueType } from '@warren/model'
import type { AppControl, NodeControl, NodeTotals, ScrapedFacts } from '@warren/operations'
import { familyLines, type Labels, labelText, type Metric, type MetricType, type Sample } from './exposition.ts'

/** RabbitMQ's values for the state of a peer. */
const [PEER_PENDING, PEER_UP] = [1, 3]
/** The reasons for dead-lettering, with RabbitMQ's name and help text. */
const DEAD_LETTER_REASONS = [
  ['rejected', 'rejected', 'due to being rejected'],
  ['expired', 'expired', 'due to message TTL exceeded'],
  ['overflow', 'maxlen', 'due to overflow drop-head or reject-publish-dlx'],
  ['deliveryLimit', 'delivery_limit', 'due to delivery-limit exceeded'],
] as const

type Family = readonly [name: string, type: MetricType, help: string]

export function queueTypeLabel(type: QueueType): string {
  return `rabbit_${type}_queue`
}

export function* clusterLines(prefix: string, { raft, peers }: ScrapedFacts): Iterable<string> {
  yield* one(prefix, ['raft_term_total', 'counter', 'Current Raft term number'], raft.term)
  yield* one(prefix, ['raft_log_commit_index', 'gauge', 'Raft log commit index'], raft.commitIndex)
  yield* one(prefix, ['raft_log_last_applied_index', 'gauge', 'Raft log last applied index'], raft.appliedIndex)
  yield* one(prefix, ['raft_log_last_written_index', 'gauge', 'Raft log last written index'], raft.lastIndex)
  yield* one(prefix, ['raft_log_snapshot_index', 'gauge', 'Raft log snapshot index'], raft.snapshotIndex)
  const latency: Family = ['raft_entry_commit_latency_seconds', 'gauge', 'Time taken for a log entry to be committed']
  yield* one(prefix, latency, raft.commitLatencyMs / 1000)
  const unreachable: Family = ['unreachable_cluster_peers_count', 'gauge', 'Peers that this node cannot reach']
  yield* one(prefix, unreachable, peers.filter(({ reachable }) => !reachable).length)
  const states = peers.map(({ name, reachable }) => sample({ peer: name }, reachable ? PEER_UP : PEER_PENDING))
  yield* lines(
    '',
    ['erlang_vm_dist_node_state', 'gauge', 'State of the link to a peer: 3 if it is reachable, 1 if not'],
    states,
  )
}

/** Queues that this node leads, and quorum queues that it follows (RabbitMQ). */
export function* queueInfoLines(
  prefix: string,
  node: Pick<NodeControl, 'id'>,
  { queues, vhosts = [] }: { readonly queues: Iterable<QueueRecord>; readonly vhosts?: readonly string[] },
): Iterable<string> {
  const help = "A metric with a constant '1' value and labels that provide some queue details"
  const samples = function* (): Iterable<Sample> {
    for (const { vhost, name, leader, mirrors, settings } of queues) {
      const isLed = leader === node.id
      if (!isLed && !(settings.type === 'quorum' && mirrors.includes(node.id))) continue
      if (vhosts.length > 0 && !vhosts.includes(vhost)) continue
      const queue_type = queueTypeLabel(settings.type)
      yield sample({ vhost, queue: name, queue_type, membership: isLed ? 'leader' : 'follower' }, 1)
    }
  }
  yield* familyLines(prefix, { name: 'queue_info', type: 'gauge', help }, samples())
}

export function* loginLines(prefix: string, { logins }: Pick<NodeTotals, 'logins'>): Iterable<string> {
  const family = (part: string, help: string, value: (one: { succeeded: number; failed: number }) => number) => {
    const samples = Object.entries(logins ?? {}).map(([protocol, counts]) => sample({ protocol }, value(counts)))
    return lines(prefix, [`auth_attempts${part}_total`, 'counter', help], samples)
  }
  yield* family('', 'Total number of authorization attempts', ({ succeeded, failed }) => succeeded + failed)
  yield* family('_succeeded', 'Total number of successful authentication attempts', ({ succeeded }) => succeeded)
  yield* family('_failed', 'Total number of failed authentication attempts', ({ failed }) => failed)
}

export function* deadLetterLines(prefix: string, { deadLettered, dropped }: ScrapedFacts): Iterable<string> {
  const counted = (type: QueueType, strategy: string, value: number) =>
    sample({ queue_type: queueTypeLabel(type), dead_letter_strategy: strategy }, value)
  for (const [reason, name, why] of DEAD_LETTER_REASONS) {
    const family: Family = [
      `global_messages_dead_lettered_${name}_total`,
      'counter',
      `Total number of messages dead-lettered ${why}`,
    ]
    // Dead-lettering is always at-least-once, whichever strategy the queue sets.
    const samples = QUEUE_TYPE_NAMES.flatMap((type) => [
      counted(type, 'at_least_once', deadLettered[type][reason]),
      counted(type, 'disabled', dropped[type][reason]),
    ])
    yield* lines(prefix, family, samples)
  }
  const help = 'Total number of messages dead-lettered and confirmed by target queues'
  const samples = QUEUE_TYPE_NAMES.map((type) => {
    const confirmed = Object.values(deadLettered[type]).reduce((sum, count) => sum + count, 0)
    return counted(type, 'at_least_once', confirmed)
  })
  yield* lines(prefix, ['global_messages_dead_lettered_confirmed_total', 'counter', help], samples)
}

function sample(labels: Labels, value: number): Sample {
  return { labels: labelText(labels), value }
}

function lines(prefix: string, [name, type, help]: Family, samples: readonly Sample[]): Iterable<string> {
  return samples.length === 0 ? [] : familyLines(prefix, { name, type, help }, samples)
}

function one(prefix: string, family: Family, value: number): Iterable<string> {
  return lines(prefix, family, [{ labels: '', value }])
}

/** The scraped path. Dashboards select one by this label. */
type MetricsEndpoint = 'aggregated' | 'per-object' | 'detailed'

const BUILD = { name: 'build_info', type: 'untyped', help: 'Versions of the node' } as const
const IDENTITY = { name: 'identity_info', type: 'untyped', help: 'Identity of node and cluster' } as const

export function* identityLines(
  prefix: string,
  node: NodeControl,
  { app, endpoint }: { readonly app: AppControl; readonly endpoint: MetricsEndpoint },
): Iterable<string> {
  const { rabbitmqVersion, version, runtimeVersion } = node.snapshot()
  yield* info(prefix, BUILD, {
    rabbitmq_version: rabbitmqVersion,
    prometheus_plugin_version: rabbitmqVersion,
    prometheus_client_version: version,
    erlang_version: runtimeVersion,
  })
  yield* info(prefix, IDENTITY, {
    rabbitmq_node: node.name,
    rabbitmq_cluster: app.metadata.clusterName,
    rabbitmq_endpoint: endpoint,
    // The oldest member identifies the cluster.
    rabbitmq_cluster_permanent_id: `rabbitmq-cluster-id-${[...app.metadata.members()][0]?.id ?? ''}`,
  })
}

function info(prefix: string, metric: Omit<Metric<never>, 'value'>, labels: Labels): Iterable<string> {
  return familyLines(prefix, metric, [{ labels: labelText(labels), value: 1 }])
}
