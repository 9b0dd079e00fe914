/** Metrics of this node. They have RabbitMQ's names, so its official dashboards work unchanged. */
import {
  type DeliveryTotals,
  messagesIn,
  type NodeSnapshot,
  type NodeTotals,
  type ScrapedFacts,
} from '@warren/operations'
import type { Labels, Metric, MetricType } from './exposition.ts'

export interface NodeSubject {
  readonly snapshot: NodeSnapshot
  readonly totals: NodeTotals
  readonly scraped: ScrapedFacts
  /** The number of queues that this node leads. */
  readonly queues: number
}

type Of<Subject> = (subject: Subject) => number
type Row<Subject> = readonly [name: string, help: string, value: Of<Subject>]

function metrics<Subject>(type: MetricType, rows: readonly Row<Subject>[]): readonly Metric<Subject>[] {
  return rows.map(([name, help, value]) => ({ name, type, help, value }))
}

const hasAlarm =
  (name: NodeSnapshot['alarms'][number]): Of<NodeSubject> =>
  ({ snapshot }) =>
    snapshot.alarms.includes(name) ? 1 : 0

const ALARMS = metrics<NodeSubject>('untyped', [
  [
    'alarms_file_descriptor_limit',
    'is 1 if file descriptor limit alarm is in effect',
    hasAlarm('file_descriptor_limit'),
  ],
  ['alarms_free_disk_space_watermark', 'is 1 if free disk space watermark alarm is in effect', hasAlarm('disk')],
  ['alarms_memory_used_watermark', 'is 1 if VM memory watermark alarm is in effect', hasAlarm('memory')],
])

export const CHURN = metrics<NodeSubject>('counter', [
  ['connections_opened_total', 'Total number of connections opened', ({ totals }) => totals.connectionsOpened],
  [
    'connections_closed_total',
    'Total number of connections closed or terminated',
    ({ totals }) => totals.connectionsClosed,
  ],
  ['channels_opened_total', 'Total number of channels opened', ({ totals }) => totals.channelsOpened],
  ['channels_closed_total', 'Total number of channels closed', ({ totals }) => totals.channelsClosed],
  ['queues_declared_total', 'Total number of queues declared', ({ totals }) => totals.queuesDeclared],
  ['queues_created_total', 'Total number of queues created', ({ totals }) => totals.queuesCreated],
  ['queues_deleted_total', 'Total number of queues deleted', ({ totals }) => totals.queuesDeleted],
])

/** Resource usage and resource limits are separate families in `/metrics/detailed`. */
export const RESOURCES = metrics<NodeSubject>('gauge', [
  ['process_open_fds', 'Open file descriptors', ({ snapshot }) => snapshot.fileDescriptors.total],
  ['process_open_tcp_sockets', 'Open TCP sockets', ({ snapshot }) => snapshot.fileDescriptors.sockets],
  ['process_resident_memory_bytes', 'Memory used in bytes', ({ snapshot }) => snapshot.memory.totalBytes],
  ['disk_space_available_bytes', 'Disk space available in bytes', ({ snapshot }) => snapshot.diskFreeBytes],
])
export const RESOURCE_LIMITS = metrics<NodeSubject>('gauge', [
  ['process_max_fds', 'Open file descriptors limit', ({ snapshot }) => snapshot.fileDescriptors.totalLimit],
  ['process_max_tcp_sockets', 'Open TCP sockets limit', ({ snapshot }) => snapshot.fileDescriptors.socketsLimit],
  ['resident_memory_limit_bytes', 'Memory high watermark in bytes', ({ snapshot }) => snapshot.memoryLimitBytes],
  [
    'disk_space_available_limit_bytes',
    'Free disk space low watermark in bytes',
    ({ snapshot }) => snapshot.diskFreeLimitBytes,
  ],
  ['erlang_net_ticktime_seconds', 'Inter-node heartbeat interval', ({ snapshot }) => snapshot.netTicktimeSeconds],
  ['erlang_uptime_seconds', 'Node uptime', ({ snapshot }) => snapshot.uptimeSeconds],
  [
    'event_loop_delay_seconds',
    'Longest event loop stall in the last minute',
    ({ snapshot }) => Math.max(0, ...snapshot.loopDelayMsBySecond) / 1000,
  ],
])

const COUNTS = metrics<NodeSubject>('gauge', [
  ['connections', 'Connections currently open', ({ totals }) => totals.connections],
  ['channels', 'Channels currently open', ({ totals }) => totals.channels],
  ['consumers', 'Consumers currently connected', ({ totals }) => totals.consumers],
  ['queues', 'Queues available', ({ queues }) => queues],
])

const QUEUE_SUMS = metrics<NodeSubject>('gauge', [
  ['queue_messages_ready', 'Messages ready to be delivered to consumers', ({ totals }) => totals.messagesReady],
  [
    'queue_messages_unacked',
    'Messages delivered to consumers but not yet acknowledged',
    ({ totals }) => totals.messagesUnacknowledged,
  ],
  [
    'queue_messages',
    'Sum of ready and unacknowledged messages - total queue depth',
    ({ totals }) => messagesIn(totals),
  ],
  ['queue_consumers', 'Consumers on a queue', ({ totals }) => totals.queueConsumers],
  [
    'queue_messages_bytes',
    'Size in bytes of ready and unacknowledged messages',
    ({ totals }) => totals.messageBytesReady + totals.messageBytesUnacknowledged,
  ],
  ['queue_messages_ready_bytes', 'Size in bytes of ready messages', ({ totals }) => totals.messageBytesReady],
  [
    'queue_messages_unacked_bytes',
    'Size in bytes of all unacknowledged messages',
    ({ totals }) => totals.messageBytesUnacknowledged,
  ],
  [
    'queue_messages_ram',
    'Ready and unacknowledged messages stored in memory',
    ({ totals }) => Math.max(0, messagesIn(totals) - (totals.messagesPagedOut ?? 0)),
  ],
  ['queue_messages_paged_out', 'Messages paged out to disk', ({ totals }) => totals.messagesPagedOut ?? 0],
  // Specific to Warren.
  [
    'queue_oldest_message_age_seconds',
    'Age of the oldest waiting message in any queue',
    ({ scraped }) => scraped.oldestWaitMs / 1000,
  ],
])
const QUEUE_TOTALS = metrics<NodeSubject>('counter', [
  [
    'queue_disk_reads_total',
    'Total number of times queue read messages from disk',
    ({ totals }) => totals.diskReads ?? 0,
  ],
  ['queue_messages_published_total', 'Total number of messages published to queues', ({ totals }) => totals.enqueued],
  ['queue_disk_writes_total', 'Total number of times queue wrote messages to disk', ({ totals }) => totals.diskWrites],
  // Specific to Warren.
  [
    'queue_messages_damaged_total',
    'Total number of messages lost because they were damaged on disk',
    ({ scraped }) => scraped.damaged,
  ],
])

/** Specific to Warren. */
const SPANS = metrics<NodeSubject>('counter', [
  ['trace_spans_sent_total', 'Trace spans accepted by the collector', ({ scraped }) => scraped.spans.sent],
  [
    'trace_spans_lost_total',
    'Trace spans dropped because the buffer was full or the export failed',
    ({ scraped }) => scraped.spans.lost,
  ],
])

export const NODE_METRICS: readonly Metric<NodeSubject>[] = [
  ...[...ALARMS, ...CHURN, ...RESOURCES, ...RESOURCE_LIMITS],
  ...SPANS,
]
export const AGGREGATES: readonly Metric<NodeSubject>[] = [...COUNTS, ...QUEUE_SUMS, ...QUEUE_TOTALS]
export const OBJECT_COUNTS: readonly Metric<NodeSubject>[] = COUNTS

export const RECEIVING: Labels = { protocol: 'amqp091' }

const noAck: Of<DeliveryTotals> = ({ deliveredNoAck, gotNoAck }) => deliveredNoAck - gotNoAck

export const GLOBAL_RECEIVED = metrics<NodeSubject>('counter', [
  [
    'global_messages_received_total',
    'Total number of messages received from publishers',
    ({ totals }) => totals.published,
  ],
  [
    'global_messages_received_confirm_total',
    'Total number of messages received from publishers expecting confirmations',
    ({ totals }) => totals.publishedConfirm,
  ],
  [
    'global_messages_confirmed_total',
    'Total number of messages confirmed to publishers',
    ({ totals }) => totals.confirmed,
  ],
  [
    'global_messages_routed_total',
    'Total number of messages routed to queues or streams',
    ({ totals }) => Math.max(0, totals.published - totals.dropped - totals.returned),
  ],
  [
    'global_messages_unroutable_dropped_total',
    'Total number of messages published as non-mandatory into an exchange and dropped as unroutable',
    ({ totals }) => totals.dropped,
  ],
  [
    'global_messages_unroutable_returned_total',
    'Total number of messages published as mandatory into an exchange and returned to the publisher as unroutable',
    ({ totals }) => totals.returned,
  ],
])
/** Reported per queue type. */
export const GLOBAL_DELIVERED = metrics<DeliveryTotals>('counter', [
  [
    'global_messages_acknowledged_total',
    'Total number of message acknowledgements received from consumers',
    (counts) => counts.acknowledged,
  ],
  ['global_messages_delivered_total', 'Total number of messages delivered to consumers', (counts) => counts.delivered],
  [
    'global_messages_delivered_consume_auto_ack_total',
    'Total number of messages delivered to consumers using basic.consume with automatic acknowledgment',
    noAck,
  ],
  [
    'global_messages_delivered_consume_manual_ack_total',
    'Total number of messages delivered to consumers using basic.consume with manual acknowledgment',
    (counts) => counts.delivered - noAck(counts) - counts.got - counts.gotNoAck,
  ],
  [
    'global_messages_delivered_get_auto_ack_total',
    'Total number of messages delivered to consumers using basic.get with automatic acknowledgment',
    (counts) => counts.gotNoAck,
  ],
  [
    'global_messages_delivered_get_manual_ack_total',
    'Total number of messages delivered to consumers using basic.get with manual acknowledgment',
    (counts) => counts.got,
  ],
  [
    'global_messages_get_empty_total',
    'Total number of times basic.get operations fetched no message',
    (counts) => counts.getsEmpty,
  ],
  [
    'global_messages_redelivered_total',
    'Total number of messages redelivered to consumers',
    (counts) => counts.redelivered,
  ],
])
export const GLOBAL_CLIENTS = metrics<NodeSubject>('gauge', [
  ['global_consumers', 'The current number of consumers', ({ totals }) => totals.consumers],
  ['global_publishers', 'The current number of publishers', ({ totals }) => totals.publishers],
])

export const MESSAGE_SIZES = {
  name: 'message_size_bytes',
  help: 'Size of messages received from publishers',
  labels: RECEIVING,
  unit: 1,
}
/** Specific to Warren. The metrics of a single queue have only the sum and the count. */
export const WAITS = {
  name: 'queue_wait_seconds',
  help: 'Time from enqueue to first delivery',
  labels: {},
  unit: 1000,
}
