/** Metrics of this node and its cluster. They have RabbitMQ's names, so its official dashboards work unchanged. */

import { QUEUE_TYPE_NAMES, type QueueRecord, type QueueType } from '@warren/model'
import {
  type AppControl,
  type DeliveryTotals,
  messagesIn,
  type NodeControl,
  type NodeSnapshot,
  type NodeTotals,
  type Row,
  type ScrapedFacts,
  type ThreadLoad,
} from '@warren/operations'
import { familyLines, type Labels, labelText, type MetricType, metrics, type Sample } from './exposition.ts'

export interface NodeSubject {
  readonly snapshot: NodeSnapshot
  readonly totals: NodeTotals
  readonly scraped: ScrapedFacts
  /** The number of queues that this node leads. */
  readonly queues: number
}

function alarm(name: NodeSnapshot['alarms'][number]): (subject: NodeSubject) => number {
  return ({ snapshot }) => Number(snapshot.alarms.includes(name))
}

const ALARMS = metrics('untyped', {
  alarms_file_descriptor_limit: ['is 1 if file descriptor limit alarm is in effect', alarm('file_descriptor_limit')],
  alarms_free_disk_space_watermark: ['is 1 if free disk space watermark alarm is in effect', alarm('disk')],
  alarms_memory_used_watermark: ['is 1 if VM memory watermark alarm is in effect', alarm('memory')],
})

export const CHURN = metrics<NodeSubject>('counter', {
  connections_opened_total: ['Total number of connections opened', ({ totals }) => totals.connectionsOpened],
  connections_closed_total: ['Total number of connections closed', ({ totals }) => totals.connectionsClosed],
  channels_opened_total: ['Total number of channels opened', ({ totals }) => totals.channelsOpened],
  channels_closed_total: ['Total number of channels closed', ({ totals }) => totals.channelsClosed],
  queues_declared_total: ['Total number of queues declared', ({ totals }) => totals.queuesDeclared],
  queues_created_total: ['Total number of queues created', ({ totals }) => totals.queuesCreated],
  queues_deleted_total: ['Total number of queues deleted', ({ totals }) => totals.queuesDeleted],
})

/** Resource usage and resource limits are separate families in `/metrics/detailed`. */
export const RESOURCES = metrics<NodeSubject>('gauge', {
  process_open_fds: ['Open file descriptors', ({ snapshot }) => snapshot.fileDescriptors.total],
  process_open_tcp_sockets: ['Open TCP sockets', ({ snapshot }) => snapshot.fileDescriptors.sockets],
  process_resident_memory_bytes: ['Memory used in bytes', ({ snapshot }) => snapshot.memory.totalBytes],
  disk_space_available_bytes: ['Disk space available in bytes', ({ snapshot }) => snapshot.diskFreeBytes],
})
export const RESOURCE_LIMITS = metrics<NodeSubject>('gauge', {
  process_max_fds: ['Open file descriptors limit', ({ snapshot }) => snapshot.fileDescriptors.totalLimit],
  process_max_tcp_sockets: ['Open TCP sockets limit', ({ snapshot }) => snapshot.fileDescriptors.socketsLimit],
  resident_memory_limit_bytes: ['Memory high watermark in bytes', ({ snapshot }) => snapshot.memoryLimitBytes],
  disk_space_available_limit_bytes: ['Free disk space low watermark', ({ snapshot }) => snapshot.diskFreeLimitBytes],
  erlang_net_ticktime_seconds: ['Inter-node heartbeat interval', ({ snapshot }) => snapshot.netTicktimeSeconds],
  erlang_uptime_seconds: ['Node uptime', ({ snapshot }) => snapshot.uptimeSeconds],
  memory_watermark_ratio: [
    'Memory used, relative to the high watermark; in a node group, that of the fullest node',
    ({ snapshot: { memory, memoryLimitBytes } }) => (memoryLimitBytes > 0 ? memory.totalBytes / memoryLimitBytes : 0),
  ],
  clock_offset_seconds: [
    "Time by which this node's clock is ahead of the other nodes' clocks",
    ({ snapshot }) => snapshot.clockAheadMs / 1000,
  ],
  event_loop_delay_seconds: [
    'Longest event loop stall in the last minute',
    ({ snapshot }) => Math.max(0, ...snapshot.loopDelayMsBySecond) / 1000,
  ],
})

/** Specific to Warren. */
const OWN_COUNTERS = metrics<NodeSubject>('counter', {
  queue_messages_damaged_total: ['Messages lost because they were damaged on disk', ({ scraped }) => scraped.damaged],
  trace_spans_sent_total: ['Trace spans accepted by the collector', ({ scraped }) => scraped.spans.sent],
  trace_spans_lost_total: ['Trace spans that could not be exported', ({ scraped }) => scraped.spans.lost],
})

const MQTT = [
  ...metrics<NodeSubject>('gauge', {
    mqtt_sessions_connected: ['MQTT sessions with a client on this node', ({ scraped }) => scraped.mqtt.sessions],
    mqtt_subscriptions: ['Subscriptions of the MQTT clients on this node', ({ scraped }) => scraped.mqtt.subscriptions],
    mqtt_retained_messages: ['Retained MQTT messages that this node leads', ({ scraped }) => scraped.mqtt.retained],
    mqtt_backlog_bytes: [
      'Bytes that wait for slow MQTT clients, summed over them',
      ({ scraped }) => scraped.mqtt.backlogBytes,
    ],
  }),
  ...metrics<NodeSubject>('counter', {
    mqtt_messages_dropped_total: [
      'QoS 0 messages dropped for slow MQTT clients',
      ({ scraped }) => scraped.mqtt.dropped,
    ],
    mqtt_slow_clients_closed_total: [
      'MQTT clients disconnected at their backlog limit',
      ({ scraped }) => scraped.mqtt.slowClientsClosed,
    ],
  }),
]

/** Of the transactional exchanges whose queues this node leads. */
const TRANSACTIONS = [
  ...metrics<NodeSubject>('gauge', {
    transactions_pending: ['Undecided transactions', ({ scraped }) => scraped.transactions.pending],
    transactions_oldest_age_seconds: [
      'Age of the oldest undecided transaction',
      ({ scraped }) => scraped.transactions.oldestAgeMs / 1000,
    ],
    transactions_backlog_messages: [
      'Decided messages that a queue has yet to accept',
      ({ scraped }) => scraped.transactions.backlog,
    ],
  }),
  ...metrics<NodeSubject>('counter', {
    transactions_committed_total: ['Committed transactions', ({ scraped }) => scraped.transactions.committed],
    transactions_rolled_back_total: ['Rolled back transactions', ({ scraped }) => scraped.transactions.rolledBack],
    transactions_dead_lettered_total: [
      'Transactions dead-lettered after their last check',
      ({ scraped }) => scraped.transactions.deadLettered,
    ],
    transactions_checks_total: ['Checks sent to check queues', ({ scraped }) => scraped.transactions.checks],
    transactions_unroutable_messages_total: [
      'Committed messages that matched no binding',
      ({ scraped }) => scraped.transactions.unroutable,
    ],
  }),
]

export const NODE_METRICS = [
  ...ALARMS,
  ...CHURN,
  ...RESOURCES,
  ...RESOURCE_LIMITS,
  ...OWN_COUNTERS,
  ...MQTT,
  ...TRANSACTIONS,
]

/** Reported per use. */
export const MEMORY_USES = metrics<NodeSnapshot['memoryUses'][number]>('gauge', {
  memory_use_bytes: ['Memory held for one use', ({ bytes }) => bytes],
  memory_use_limit_bytes: ['Current memory limit of one use', ({ limitBytes }) => limitBytes],
})

/** Reported per thread. */
export const THREADS = metrics<ThreadLoad>('gauge', {
  thread_load_ratio: ['Fraction of time the thread was busy in the last 5 to 10 seconds', ({ load }) => load],
})

export const OBJECT_COUNTS = metrics<NodeSubject>('gauge', {
  connections: ['Connections currently open', ({ totals }) => totals.connections],
  channels: ['Channels currently open', ({ totals }) => totals.channels],
  consumers: ['Consumers currently connected', ({ totals }) => totals.consumers],
  queues: ['Queues available', ({ queues }) => queues],
})

/** Aggregates over all queues, other than those in object-metrics.ts. */
export const QUEUE_AGGREGATES = [
  ...metrics<NodeSubject>('gauge', {
    queue_consumers: ['Consumers on a queue', ({ totals }) => totals.queueConsumers],
    queue_messages_ram: [
      'Ready and unacknowledged messages stored in memory',
      ({ totals }) => Math.max(0, messagesIn(totals) - totals.messagesPagedOut),
    ],
    queue_messages_paged_out: ['Messages paged out to disk', ({ totals }) => totals.messagesPagedOut],
  }),
  ...metrics<NodeSubject>('counter', {
    queue_messages_published_total: ['Total number of messages published to queues', ({ totals }) => totals.enqueued],
  }),
]

type ClientSums = ScrapedFacts['protocols'][number]['sums']

export const GLOBAL_RECEIVED = metrics<ClientSums>('counter', {
  global_messages_received_total: ['Messages received from publishers', (one) => one.published],
  global_messages_received_confirm_total: ['Messages received in confirm mode', (one) => one.publishedConfirm],
  global_messages_confirmed_total: ['Messages confirmed to publishers', (one) => one.confirmed],
  global_messages_nacked_total: ['Messages that publishers received a nack for', (one) => one.nacked],
  global_messages_routed_total: [
    'Messages routed to queues',
    (one) => Math.max(0, one.published - one.dropped - one.returned),
  ],
  global_messages_unroutable_dropped_total: ['Unroutable messages that were dropped', (one) => one.dropped],
  global_messages_unroutable_returned_total: ['Unroutable messages returned to publishers', (one) => one.returned],
})
/** Reported per queue type. */
export const GLOBAL_DELIVERED = metrics<DeliveryTotals>('counter', {
  global_messages_acknowledged_total: ['Messages acknowledged by consumers', (one) => one.acknowledged],
  global_messages_delivered_total: ['Messages delivered to consumers', (one) => one.delivered],
  global_messages_delivered_consume_auto_ack_total: [
    'Messages delivered with basic.consume and automatic acknowledgement',
    (one) => one.deliveredNoAck - one.gotNoAck,
  ],
  global_messages_delivered_consume_manual_ack_total: [
    'Messages delivered with basic.consume and manual acknowledgement',
    (one) => one.delivered - one.deliveredNoAck - one.got,
  ],
  global_messages_delivered_get_auto_ack_total: ['Messages fetched with automatic ack', (one) => one.gotNoAck],
  global_messages_delivered_get_manual_ack_total: ['Messages fetched with manual ack', (one) => one.got],
  global_messages_get_empty_total: ['Times that basic.get fetched no message', (one) => one.getsEmpty],
  global_messages_redelivered_total: ['Messages redelivered to consumers', (one) => one.redelivered],
})
export const GLOBAL_CLIENTS = metrics<ClientSums>('gauge', {
  global_connections: ['The current number of connections', (one) => one.connections],
  global_consumers: ['The current number of consumers', (one) => one.consumers],
  global_publishers: ['The current number of publishers', (one) => one.publishers],
})

export const MESSAGE_SIZES = {
  name: 'message_size_bytes',
  help: 'Size of messages received from publishers',
  unit: 1,
}
/** Specific to Warren. The metrics of a single queue have only the sum and the count. */
export const WAITS = {
  name: 'queue_wait_seconds',
  help: 'Time from enqueue to first delivery',
  unit: 1000,
}

/** Sums all channels into one row, so that `/metrics` can use the per-object metrics. Counters include closed ones. */
export function channelSum({ totals, scraped: { channels } }: NodeSubject): Row {
  return {
    consumer_count: totals.consumers,
    messages_unacknowledged: channels.messagesUnacknowledged,
    messages_unconfirmed: channels.messagesUnconfirmed,
    messages_uncommitted: channels.messagesUncommitted,
    acks_uncommitted: channels.acksUncommitted,
    prefetch_count: channels.prefetchCount,
    global_prefetch_count: channels.globalPrefetchCount,
    published: totals.published,
    confirmed: totals.confirmed,
    nacked: totals.nacked,
    returned: totals.returned,
    dropped: totals.dropped,
    delivered: totals.delivered,
    delivered_no_ack: totals.deliveredNoAck,
    got: totals.got,
    got_no_ack: totals.gotNoAck,
    gets_empty: totals.getsEmpty,
    acknowledged: totals.acknowledged,
    redelivered: totals.redelivered,
  }
}

export function connectionSum({ totals, scraped: { connections } }: NodeSubject): Row {
  return {
    recv_oct: connections.receivedBytes,
    send_oct: connections.sentBytes,
    recv_cnt: connections.receivedCount,
    send_cnt: connections.sentCount,
    send_pend: connections.sendPending,
    channels: totals.channels,
  }
}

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
    const samples = Object.entries(logins).map(([protocol, counts]) => sample({ protocol }, value(counts)))
    return lines(prefix, [`auth_attempts${part}_total`, 'counter', help], samples)
  }
  yield* family('', 'Total number of authorization attempts', ({ succeeded, failed }) => succeeded + failed)
  yield* family('_succeeded', 'Total number of successful authentication attempts', ({ succeeded }) => succeeded)
  yield* family('_failed', 'Total number of failed authentication attempts', ({ failed }) => failed)
}

const DEAD_LETTERING_TYPES = QUEUE_TYPE_NAMES.filter((type) => type !== 'stream')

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
    const samples = DEAD_LETTERING_TYPES.flatMap((type) => [
      counted(type, 'at_least_once', deadLettered[type][reason]),
      counted(type, 'disabled', dropped[type][reason]),
    ])
    yield* lines(prefix, family, samples)
  }
  const help = 'Total number of messages dead-lettered and confirmed by target queues'
  const samples = DEAD_LETTERING_TYPES.map((type) => {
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

export function* identityLines(
  prefix: string,
  node: NodeControl,
  { app, endpoint }: { readonly app: AppControl; readonly endpoint: MetricsEndpoint },
): Iterable<string> {
  const { rabbitmqVersion, version, runtimeVersion } = node.snapshot()
  const build = {
    rabbitmq_version: rabbitmqVersion,
    prometheus_plugin_version: rabbitmqVersion,
    prometheus_client_version: version,
    erlang_version: runtimeVersion,
  }
  yield* lines(prefix, ['build_info', 'untyped', 'Versions of the node'], [sample(build, 1)])
  const identity = {
    rabbitmq_node: node.name,
    rabbitmq_cluster: app.metadata.clusterName,
    rabbitmq_endpoint: endpoint,
    // The oldest member identifies the cluster.
    rabbitmq_cluster_permanent_id: `rabbitmq-cluster-id-${[...app.metadata.allMembers()][0]?.id ?? ''}`,
  }
  yield* lines(prefix, ['identity_info', 'untyped', 'Identity of node and cluster'], [sample(identity, 1)])
}
