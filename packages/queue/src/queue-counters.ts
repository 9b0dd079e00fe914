/**
 * Declares the counters of a queue. They start when a node begins to lead the queue, and live in one object, which the
 * open and the dormant queue pass to each other. The statistics of every queue include all of them.
 */
import type { MessageRef } from '@warren/kernel'
import { MESSAGE_LOGGED } from './messages/message-meta.ts'

export interface QueueCounter {
  /** Also the help text of the metric. */
  readonly help: string
  /** The column of `list_queues`. */
  readonly column: string | undefined
  /** The field of a queue in the HTTP API. */
  readonly field: string | undefined
  /** The Prometheus metric of each queue, without its prefix. */
  readonly metric: string | undefined
  /** The counter is reported only for queues whose statistics have this figure. */
  readonly onlyWith?: string
  /** The value to report for a stream, which does not have the counter. */
  readonly ofStreams?: number
}

/** For a counter that appears only within other figures, such as RabbitMQ's `message_stats`. */
const UNLISTED = { column: undefined, field: undefined, metric: undefined }

const COUNTERS = {
  published: {
    help: 'Total number of messages published to queues',
    ...UNLISTED,
    metric: 'queue_messages_published_total',
  },
  diskWrites: { help: 'Published messages that were written to the log', ...UNLISTED, column: 'disk_writes' },
  diskReads: {
    help: 'Reads of paged-out messages that the queue has started',
    ...UNLISTED,
    column: 'disk_reads',
    ofStreams: 0,
  },
  delivered: { help: 'Messages delivered to consumers', ...UNLISTED },
  deliveredNoAck: { help: 'Delivered messages that needed no acknowledgement', ...UNLISTED },
  redelivered: { help: 'Messages handed out again', ...UNLISTED },
  got: { help: 'Messages fetched with basic.get', ...UNLISTED },
  gotNoAck: { help: 'Fetched messages that needed no acknowledgement, and count as acknowledged', ...UNLISTED },
  getsEmpty: { help: 'Times that basic.get fetched no message', ...UNLISTED },
  acknowledged: { help: 'Messages acknowledged, or rejected without a requeue', ...UNLISTED },
  refused: { help: 'Publishes of clients that the queue refused', ...UNLISTED },
  duplicates: {
    help: 'Duplicates that the queue discarded',
    ...UNLISTED,
    column: 'messages_deduplicated',
    field: 'messages_deduplicated',
    onlyWith: 'idsRemembered',
  },
  waitedCount: { help: 'First deliveries of messages', ...UNLISTED },
  waitedMs: { help: 'Total time that messages waited for their first delivery', ...UNLISTED },
} as const satisfies Record<string, QueueCounter>

type CounterName = keyof typeof COUNTERS
export type QueueCounts = Record<CounterName, number>
export type CounterField = NonNullable<(typeof COUNTERS)[CounterName]['field']>

/** A literal gives the object its smallest and fastest form. The compiler checks that it has every counter. */
export function noCounts(): QueueCounts {
  return {
    published: 0,
    diskWrites: 0,
    diskReads: 0,
    delivered: 0,
    deliveredNoAck: 0,
    redelivered: 0,
    got: 0,
    gotNoAck: 0,
    getsEmpty: 0,
    acknowledged: 0,
    refused: 0,
    duplicates: 0,
    waitedCount: 0,
    waitedMs: 0,
  }
}

/** Hot. Open and dormant queues both count an enqueued message here. `meta` is as in message-meta.ts. */
export function countPublish(counts: QueueCounts, meta: number): void {
  counts.published += 1
  if ((meta & MESSAGE_LOGGED) !== 0) counts.diskWrites += 1
}

/** Likewise for a refused message. The broker itself retries dead-lettered and committed ones, so they do not count. */
export function countRefusal(counts: QueueCounts, message: MessageRef): void {
  if (!message.isDeadLetter && !message.isCommitted) counts.refused += 1
}

export interface ListedCounter {
  readonly name: string
  readonly help: string
  /** Undefined if the queue does not have the counter. */
  read(statistics: Readonly<Partial<QueueCounts>>): number | undefined
}

/** The counters that have a column, a field or a metric, under that name. */
export function countersListedAs(kind: 'column' | 'field' | 'metric'): readonly ListedCounter[] {
  const rows = Object.entries(COUNTERS) as [CounterName, QueueCounter][] // `Object.entries` widens the keys.
  return rows.flatMap(([key, { [kind]: name, help, onlyWith, ofStreams }]) => {
    const read: ListedCounter['read'] = (statistics) =>
      onlyWith === undefined || onlyWith in statistics ? (statistics[key] ?? ofStreams) : undefined
    return name === undefined ? [] : { name, help, read }
  })
}
