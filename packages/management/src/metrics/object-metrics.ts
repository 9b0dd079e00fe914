/** Metrics of single queues, exchanges, channels and connections, by their family in `/metrics/detailed`. */
import type { ExchangeCount } from '@warren/broker'
import { consumerCapacity, messagesIn, queueMemoryBytes, type Row, type StatisticsJson } from '@warren/operations'
import { queueCounters } from '../answers/queue-json.ts'
import type { Metric } from './exposition.ts'

const gauge = <Subject>(name: string, help: string, value: (subject: Subject) => number): Metric<Subject> => ({
  name,
  help,
  value,
  type: 'gauge',
})
const counter = <Subject>(name: string, help: string, value: (subject: Subject) => number): Metric<Subject> => ({
  name,
  help,
  value,
  type: 'counter',
})
/** A summary has a sum in seconds and a count. */
const summary = <Subject>(
  name: string,
  help: string,
  [value, count]: readonly [seconds: (subject: Subject) => number, count: (subject: Subject) => number],
): Metric<Subject> => ({ name, help, value, count, type: 'summary' })
const column =
  (name: string) =>
  (row: Row): number =>
    Number(row[name] ?? 0)

const bytes = (one: StatisticsJson): number => one.messageBytesReady + one.messageBytesUnacknowledged

function delivery(name: string, help: string, field: string): Metric<StatisticsJson> {
  return counter(`queue_${name}_total`, help, (one) => queueCounters(one)[field] ?? 0)
}

export const HEAD_TIMESTAMP = gauge<StatisticsJson>(
  'queue_head_message_timestamp',
  'Timestamp of the first message in the queue; 0 if it has none',
  (one) => one.headTimestamp ?? 0,
)

export const QUEUE_FAMILIES: Readonly<Record<string, readonly Metric<StatisticsJson>[]>> = {
  queue_coarse_metrics: [
    gauge('queue_messages_ready', 'Messages ready to be delivered to consumers', (one) => one.messagesReady),
    gauge(
      'queue_messages_unacked',
      'Messages delivered to consumers but not yet acknowledged',
      (one) => one.messagesUnacknowledged,
    ),
    gauge('queue_messages', 'Sum of ready and unacknowledged messages - total queue depth', messagesIn),
  ],
  queue_consumer_count: [gauge('queue_consumers', 'Consumers on a queue', (one) => one.consumers)],
  queue_metrics: [
    gauge('queue_consumer_capacity', 'Consumer capacity', consumerCapacity),
    gauge('queue_consumer_utilisation', 'Same as consumer capacity', consumerCapacity),
    gauge('queue_process_memory_bytes', 'Memory in bytes used by the queue', queueMemoryBytes),
    gauge('queue_messages_bytes', 'Size in bytes of ready and unacknowledged messages', bytes),
    gauge('queue_messages_ready_bytes', 'Size in bytes of ready messages', (one) => one.messageBytesReady),
    gauge(
      'queue_messages_unacked_bytes',
      'Size in bytes of all unacknowledged messages',
      (one) => one.messageBytesUnacknowledged,
    ),
    counter('queue_messages_published_total', 'Total number of messages published to queues', (one) => one.published),
    HEAD_TIMESTAMP,
    gauge('queue_messages_persistent', 'Persistent messages', (one) => one.messagesPersistent ?? 0),
    gauge(
      'queue_messages_persistent_bytes',
      'Size in bytes of persistent messages',
      (one) => one.messageBytesPersistent ?? 0,
    ),
    counter(
      'queue_disk_reads_total',
      'Total number of times queue read messages from disk',
      (one) => one.diskReads ?? 0,
    ),
    counter(
      'queue_disk_writes_total',
      'Total number of times queue wrote messages to disk',
      (one) => one.diskWrites ?? 0,
    ),
    // Specific to Warren.
    gauge(
      'queue_oldest_message_age_seconds',
      'Age of the oldest waiting message',
      (one) => (one.oldestWaitMs ?? 0) / 1000,
    ),
    summary('queue_wait_seconds', 'Time from enqueue to first delivery', [
      (one) => (one.waitedMs ?? 0) / 1000,
      (one) => one.waitedCount ?? 0,
    ]),
  ],
  queue_delivery_metrics: [
    delivery('get_ack', 'Messages fetched with basic.get in manual acknowledgement mode', 'get'),
    delivery('get', 'Messages fetched with basic.get in automatic acknowledgement mode', 'get_no_ack'),
    delivery('get_empty', 'Times that basic.get fetched no message', 'get_empty'),
    delivery('messages_delivered_ack', 'Messages delivered in manual acknowledgement mode', 'deliver'),
    delivery('messages_delivered', 'Messages delivered in automatic acknowledgement mode', 'deliver_no_ack'),
    delivery('messages_redelivered', 'Messages redelivered to consumers', 'redeliver'),
    delivery('messages_acked', 'Messages acknowledged by consumers', 'ack'),
  ],
}

export type ExchangeCounters = Pick<ExchangeCount, 'published' | 'confirmed' | 'returned' | 'dropped'>

export const EXCHANGE_FAMILIES: Readonly<Record<string, readonly Metric<ExchangeCounters>[]>> = {
  exchange_metrics: [
    counter('exchange_messages_published_total', 'Messages published to an exchange', (one) => one.published),
    counter(
      'exchange_messages_confirmed_total',
      'Messages published to an exchange and confirmed',
      (one) => one.confirmed,
    ),
    counter(
      'exchange_messages_unroutable_returned_total',
      'Unroutable mandatory messages returned to their publishers',
      (one) => one.returned,
    ),
    counter(
      'exchange_messages_unroutable_dropped_total',
      'Unroutable messages that were dropped',
      (one) => one.dropped,
    ),
  ],
}

/** Each value is a sum of columns, so that a row of sums gives the sum of all (client-sums.ts). */
export const CHANNEL_FAMILIES: Readonly<Record<string, readonly Metric<Row>[]>> = {
  channel_metrics: [
    gauge('channel_consumers', 'Consumers on a channel', column('consumer_count')),
    gauge('channel_messages_unacked', 'Delivered but not yet acknowledged messages', column('messages_unacknowledged')),
    gauge('channel_messages_unconfirmed', 'Published but not yet confirmed messages', column('messages_unconfirmed')),
    gauge(
      'channel_messages_uncommitted',
      'Messages received in a transaction but not yet committed',
      column('messages_uncommitted'),
    ),
    gauge(
      'channel_acks_uncommitted',
      'Message acknowledgements in a transaction not yet committed',
      column('acks_uncommitted'),
    ),
    gauge('consumer_prefetch', 'Limit of unacknowledged messages for each consumer', column('prefetch_count')),
    gauge(
      'channel_prefetch',
      'Total limit of unacknowledged messages for all consumers on a channel',
      column('global_prefetch_count'),
    ),
  ],
  channel_exchange_metrics: [
    counter(
      'channel_messages_published_total',
      'Total number of messages published into an exchange on a channel',
      column('published'),
    ),
    counter(
      'channel_messages_confirmed_total',
      'Total number of messages published into an exchange and confirmed on the channel',
      column('confirmed'),
    ),
    counter(
      'channel_messages_unroutable_returned_total',
      'Total number of messages published as mandatory into an exchange and returned to the publisher as unroutable',
      column('returned'),
    ),
    counter(
      'channel_messages_unroutable_dropped_total',
      'Total number of messages published as non-mandatory into an exchange and dropped as unroutable',
      column('dropped'),
    ),
  ],
  channel_queue_metrics: [
    counter(
      'channel_messages_acked_total',
      'Total number of messages acknowledged by consumers',
      column('acknowledged'),
    ),
    counter(
      'channel_messages_redelivered_total',
      'Total number of messages redelivered to consumers',
      column('redelivered'),
    ),
    counter(
      'channel_get_empty_total',
      'Total number of times basic.get operations fetched no message',
      column('gets_empty'),
    ),
    counter(
      'channel_get_ack_total',
      'Total number of messages fetched with basic.get in manual acknowledgement mode',
      column('got'),
    ),
    counter(
      'channel_get_total',
      'Total number of messages fetched with basic.get in automatic acknowledgement mode',
      column('got_no_ack'),
    ),
    counter(
      'channel_messages_delivered_total',
      'Total number of messages delivered to consumers in automatic acknowledgement mode',
      (row) => column('delivered_no_ack')(row) - column('got_no_ack')(row),
    ),
    counter(
      'channel_messages_delivered_ack_total',
      'Total number of messages delivered to consumers in manual acknowledgement mode',
      (row) => column('delivered')(row) - column('delivered_no_ack')(row) - column('got')(row),
    ),
  ],
}

export const CONNECTION_FAMILIES: Readonly<Record<string, readonly Metric<Row>[]>> = {
  connection_coarse_metrics: [
    counter('connection_incoming_bytes_total', 'Total number of bytes received on a connection', column('recv_oct')),
    counter('connection_outgoing_bytes_total', 'Total number of bytes sent on a connection', column('send_oct')),
  ],
  connection_metrics: [
    counter(
      'connection_incoming_packets_total',
      'Total number of packets received on a connection',
      column('recv_cnt'),
    ),
    counter('connection_outgoing_packets_total', 'Total number of packets sent on a connection', column('send_cnt')),
    gauge('connection_pending_packets', 'Number of packets waiting to be sent on a connection', column('send_pend')),
    gauge('connection_channels', 'Channels on a connection', column('channels')),
  ],
}
