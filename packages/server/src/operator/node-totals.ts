/** This node's totals for operators. */

import { addToSums } from '@warren/broker'
import type { NodeTotals } from '@warren/operations'
import type { Broker } from '@warren/session'

export function nodeTotals(broker: Broker): NodeTotals {
  const { counters } = broker
  const protocols = broker.protocolSums()
  return {
    ...sumOf(protocols.map(({ sums }) => sums)),
    ...queueSums(broker),
    streamMessages: broker.directory.streams.ledMessageCount(),
    messagesPagedOut: broker.directory.messageLog.paging.pagedOutMessages,
    diskReads: broker.directory.messageLog.paging.readCount,
    vhostBytes: Array.from(counters.vhostBytes, ([vhost, [received, sent]]) => [vhost, received, sent]),
    logins: counters.logins,
    ofQuorum: sumOf(protocols.map(({ ofQuorum }) => ({ ...ofQuorum }))),
    connectionsOpened: counters.connectionsOpened,
    connectionsClosed: counters.connectionsClosed,
    channelsOpened: counters.channelsOpened,
    channelsClosed: counters.channelsClosed,
    queuesDeclared: counters.queuesDeclared,
    queuesCreated: counters.queuesCreated,
    queuesDeleted: counters.queuesDeleted,
  }
}

/** Adds up the fields of one or more objects. */
function sumOf<Field extends string>(parts: readonly Record<Field, number>[]): Record<Field, number> {
  const sums: Record<string, number> = {}
  for (const [field, value] of parts.flatMap((part) => Object.entries<number>(part)))
    sums[field] = (sums[field] ?? 0) + value
  return sums
}

function queueSums(broker: Broker) {
  const { pastPublished: enqueued, pastDiskWrites: diskWrites } = broker.directory.counts
  const dormant = broker.directory.dormantTotals
  const sums = {
    messagesReady: dormant.messages,
    messagesUnacknowledged: 0,
    messageBytesReady: dormant.bytes,
    messageBytesUnacknowledged: 0,
    messagesDelayed: 0,
    messagesDeadLettered: 0,
    queueConsumers: 0,
    enqueued,
    diskWrites,
  }
  for (const queue of broker.directory.localQueues()) addToSums(sums, queue)
  return sums
}
