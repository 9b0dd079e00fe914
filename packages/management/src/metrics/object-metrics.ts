/** Metrics of single queues, exchanges, channels and connections, by their family in `/metrics/detailed`. */
import { countersListedAs, type ExchangeCount } from '@warren/broker'
import {
  consumerCapacity,
  messagesIn,
  type NodeTotals,
  queueMemoryBytes,
  type Row,
  type StatisticsJson,
} from '@warren/operations'
import { queueCounters } from '../views/queue-json.ts'
import { familyLines, type Metric, metrics, type Subjects } from './exposition.ts'

type Families<Subject> = Readonly<Record<string, readonly Metric<Subject>[]>>

/** These metrics apply both to one queue and to the totals of a node. */
export const QUEUE_LENGTHS = metrics<StatisticsJson | NodeTotals>('gauge', {
  queue_messages_ready: ['Messages ready to be delivered to consumers', (one) => one.messagesReady],
  queue_messages_unacked: ['Messages delivered but not yet acknowledged', (one) => one.messagesUnacknowledged],
  queue_messages: ['Sum of ready and unacknowledged messages - total queue depth', messagesIn],
})
export const QUEUE_SIZES = metrics<StatisticsJson | NodeTotals>('gauge', {
  queue_messages_bytes: [
    'Size in bytes of ready and unacknowledged messages',
    (one) => one.messageBytesReady + one.messageBytesUnacknowledged,
  ],
  queue_messages_ready_bytes: ['Size in bytes of ready messages', (one) => one.messageBytesReady],
  queue_messages_unacked_bytes: ['Size in bytes of unacknowledged messages', (one) => one.messageBytesUnacknowledged],
})
export const QUEUE_DISK = metrics<StatisticsJson | NodeTotals>('counter', {
  queue_disk_reads_total: ['Total number of times queue read messages from disk', (one) => one.diskReads ?? 0],
  queue_disk_writes_total: ['Total number of times queue wrote messages to disk', (one) => one.diskWrites ?? 0],
})

export const HEAD_TIMESTAMP: Metric<StatisticsJson> = {
  name: 'queue_head_message_timestamp',
  type: 'gauge',
  help: 'Timestamp of the first message in the queue; 0 if it has none',
  value: (one) => one.headTimestamp ?? 0,
}

function delivery(field: string): (statistics: StatisticsJson) => number {
  return (statistics) => queueCounters(statistics)[field] ?? 0
}

export const QUEUE_FAMILIES: Families<StatisticsJson> = {
  queue_coarse_metrics: QUEUE_LENGTHS,
  queue_consumer_count: metrics('gauge', { queue_consumers: ['Consumers on a queue', (one) => one.consumers] }),
  queue_metrics: [
    ...QUEUE_SIZES,
    ...QUEUE_DISK,
    HEAD_TIMESTAMP,
    ...metrics<StatisticsJson>('gauge', {
      queue_consumer_capacity: ['Consumer capacity', consumerCapacity],
      queue_consumer_utilisation: ['Same as consumer capacity', consumerCapacity],
      queue_process_memory_bytes: ['Memory in bytes used by the queue', queueMemoryBytes],
      queue_messages_persistent: ['Persistent messages', (one) => one.messagesPersistent ?? 0],
      queue_messages_persistent_bytes: ['Size of persistent messages', (one) => one.messageBytesPersistent ?? 0],
      // Specific to Warren, like `queue_wait_seconds`.
      queue_oldest_message_age_seconds: ['Age of the oldest waiting message', (one) => (one.oldestWaitMs ?? 0) / 1000],
    }),
    ...countersListedAs('metric').map(
      ({ name, help, read }): Metric<StatisticsJson> => ({
        name,
        type: 'counter',
        help,
        value: (one) => read(one) ?? 0,
      }),
    ),
    {
      name: 'queue_wait_seconds',
      type: 'summary',
      help: 'Time from enqueue to first delivery',
      value: (one) => (one.waitedMs ?? 0) / 1000,
      count: (one) => one.waitedCount ?? 0,
    },
  ],
  queue_delivery_metrics: metrics('counter', {
    queue_get_ack_total: ['Messages fetched with basic.get in manual acknowledgement mode', delivery('get')],
    queue_get_total: ['Messages fetched with basic.get in automatic acknowledgement mode', delivery('get_no_ack')],
    queue_get_empty_total: ['Times that basic.get fetched no message', delivery('get_empty')],
    queue_messages_delivered_ack_total: ['Messages delivered in manual acknowledgement mode', delivery('deliver')],
    queue_messages_delivered_total: ['Messages delivered with automatic acknowledgement', delivery('deliver_no_ack')],
    queue_messages_redelivered_total: ['Messages redelivered to consumers', delivery('redeliver')],
    queue_messages_acked_total: ['Messages acknowledged by consumers', delivery('ack')],
  }),
}

const DEATH_FAMILIES = [
  ['dropped', 'queue_messages_dropped_total', 'Messages that the queue dropped, by reason'],
  ['deadLettered', 'queue_messages_dead_lettered_total', 'Messages that the queue dead-lettered, by reason'],
] as const

/** They belong to `queue_metrics`. A queue has these series only once it has dropped or dead-lettered a message. */
export function* queueDeathLines(prefix: string, queues: Subjects<StatisticsJson>): Iterable<string> {
  if (queues.length === 0) return
  for (const [kind, name, help] of DEATH_FAMILIES) {
    yield* familyLines(prefix, { name, type: 'counter', help }, [])
    for (const { labels, subject } of queues)
      for (const [reason, count] of Object.entries(subject.deaths?.[kind] ?? {}))
        yield `${prefix}${name}${labels.slice(0, -1)},reason="${reason}"} ${count}\n`
  }
}

export type ExchangeCounters = Pick<ExchangeCount, 'published' | 'confirmed' | 'returned' | 'dropped'> &
  Partial<Pick<ExchangeCount, 'nacked'>>

export const EXCHANGE_FAMILIES: Families<ExchangeCounters> = {
  exchange_metrics: metrics('counter', {
    exchange_messages_published_total: ['Messages published to an exchange', (one) => one.published],
    exchange_messages_confirmed_total: ['Messages published to an exchange and confirmed', (one) => one.confirmed],
    exchange_messages_nacked_total: ['Messages published to an exchange and nacked', (one) => one.nacked ?? 0],
    exchange_messages_unroutable_returned_total: ['Unroutable messages returned to publishers', (one) => one.returned],
    exchange_messages_unroutable_dropped_total: ['Unroutable messages that were dropped', (one) => one.dropped],
  }),
}

/** The value of a column minus those of `excluded`. It is linear, so a row of sums gives the sum over all rows. */
function column(name: string, ...excluded: readonly string[]): (row: Row) => number {
  return (row) => excluded.reduce((rest, other) => rest - Number(row[other] ?? 0), Number(row[name] ?? 0))
}

export const CHANNEL_FAMILIES: Families<Row> = {
  channel_metrics: metrics('gauge', {
    channel_consumers: ['Consumers on a channel', column('consumer_count')],
    channel_messages_unacked: ['Delivered but not yet acknowledged messages', column('messages_unacknowledged')],
    channel_messages_unconfirmed: ['Published but not yet confirmed messages', column('messages_unconfirmed')],
    channel_messages_uncommitted: ['Messages in a transaction not yet committed', column('messages_uncommitted')],
    channel_acks_uncommitted: ['Acknowledgements in a transaction not yet committed', column('acks_uncommitted')],
    consumer_prefetch: ['Limit of unacknowledged messages for each consumer', column('prefetch_count')],
    channel_prefetch: ['Limit of unacknowledged messages for the whole channel', column('global_prefetch_count')],
  }),
  channel_exchange_metrics: metrics('counter', {
    channel_messages_published_total: ['Messages published on a channel', column('published')],
    channel_messages_confirmed_total: ['Messages published on a channel and confirmed', column('confirmed')],
    channel_messages_nacked_total: ['Messages published on a channel and nacked', column('nacked')],
    channel_messages_unroutable_returned_total: ['Unroutable messages returned to publishers', column('returned')],
    channel_messages_unroutable_dropped_total: ['Unroutable messages that were dropped', column('dropped')],
  }),
  channel_queue_metrics: metrics('counter', {
    channel_messages_acked_total: ['Messages acknowledged by consumers', column('acknowledged')],
    channel_messages_redelivered_total: ['Messages redelivered to consumers', column('redelivered')],
    channel_get_empty_total: ['Times that basic.get fetched no message', column('gets_empty')],
    channel_get_ack_total: ['Messages fetched with basic.get in manual acknowledgement mode', column('got')],
    channel_get_total: ['Messages fetched with basic.get in automatic acknowledgement mode', column('got_no_ack')],
    channel_messages_delivered_total: [
      'Messages delivered with automatic acknowledgement',
      column('delivered_no_ack', 'got_no_ack'),
    ],
    channel_messages_delivered_ack_total: [
      'Messages delivered in manual acknowledgement mode',
      column('delivered', 'delivered_no_ack', 'got'),
    ],
  }),
}

export const CONNECTION_FAMILIES: Families<Row> = {
  connection_coarse_metrics: metrics('counter', {
    connection_incoming_bytes_total: ['Total number of bytes received on a connection', column('recv_oct')],
    connection_outgoing_bytes_total: ['Total number of bytes sent on a connection', column('send_oct')],
  }),
  connection_metrics: [
    ...metrics('counter', {
      connection_incoming_packets_total: ['Total number of packets received on a connection', column('recv_cnt')],
      connection_outgoing_packets_total: ['Total number of packets sent on a connection', column('send_cnt')],
    }),
    ...metrics('gauge', {
      connection_pending_packets: ['Number of packets waiting to be sent on a connection', column('send_pend')],
      connection_channels: ['Channels on a connection', column('channels')],
    }),
  ],
}
