/** The node's counters since the application started. */

import { type ConnectionFacts, Histogram } from '@warren/broker'
import type { NodeId } from '@warren/kernel'
import { type Metadata, type QueueRecord, roleOf } from '@warren/model'
import { LRUCache } from 'lru-cache'
import { DeliveryCounts } from './delivery-counts.ts'

/** The same buckets as in RabbitMQ. */
const MESSAGE_BYTES_BOUNDS = [1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 5e7, 1e8]

/** Bounds the record of last logins, because authentication backends can have any number of users. */
const USERS_MAX = 10_000

const AMQP_0_9_1 = 'amqp091'

export class ChannelTotals {
  published = 0
  publishedConfirm = 0
  confirmed = 0
  nacked = 0
  returned = 0
  dropped = 0
  delivered = 0
  deliveredNoAck = 0
  got = 0
  gotNoAck = 0
  acknowledged = 0
  redelivered = 0
  getsEmpty = 0
}

/** The counters of one protocol's clients. */
export class ProtocolCounters {
  /** The body sizes of all publishes. */
  readonly messageBytes = new Histogram(MESSAGE_BYTES_BOUNDS)
  /** Open channels have their own counters. */
  readonly closedChannels = new ChannelTotals()
  /** The share of quorum queues in the counters of all channels. */
  readonly ofQuorum = new DeliveryCounts()
}

/** One protocol's counters, including those of its open channels. */
export interface ProtocolSums extends Pick<ProtocolCounters, 'ofQuorum' | 'messageBytes'> {
  readonly protocol: string
  readonly sums: ChannelTotals & Record<'connections' | 'channels' | 'consumers' | 'publishers', number>
}

type LoginCounts = { succeeded: number; failed: number }

export class BrokerCounters {
  connectionsOpened = 0
  connectionsClosed = 0
  channelsOpened = 0
  channelsClosed = 0
  /** The open channels that count towards `channel_max_per_node`. */
  limitedChannels = 0
  /** The connections that count towards `connection_max` (FINISH-4). */
  limitedConnections = 0
  /** Declarations by clients. */
  queuesDeclared = 0
  /** Both count queues from every entry point. See `countsChurn`. */
  queuesCreated = 0
  queuesDeleted = 0
  /** By the `protocol` label of metrics. */
  readonly protocols = new Map([[AMQP_0_9_1, new ProtocolCounters()]])
  /** By protocol. */
  readonly logins: Record<string, LoginCounts> & Record<'amqp091' | 'http', LoginCounts> = {
    amqp091: { succeeded: 0, failed: 0 },
    http: { succeeded: 0, failed: 0 },
  }
  /** The time of each user's last login, in milliseconds since 1970. */
  readonly lastLogins = new LRUCache<string, number>({ maxSize: USERS_MAX, sizeCalculation: () => 1 })
  /** The errors that clients of the stream protocol have received, by response code. */
  readonly streamErrors = new Map<number, number>()
  /** The traffic of closed connections. */
  readonly connections = { receivedBytes: 0, receivedCount: 0, sentBytes: 0, sentCount: 0 }
  /** The traffic of closed connections, by vhost. An entry is removed with its vhost. */
  readonly vhostBytes = new Map<string, readonly [received: number, sent: number]>()

  /** As in RabbitMQ, messages that pass through the HTTP API count as AMQP 0-9-1. */
  of(protocol: string): ProtocolCounters {
    const label = protocol === 'http' ? AMQP_0_9_1 : protocol
    const counters = this.protocols.get(label) ?? new ProtocolCounters()
    this.protocols.set(label, counters)
    return counters
  }

  loginsOf(protocol: string): LoginCounts {
    this.logins[protocol] ??= { succeeded: 0, failed: 0 }
    return this.logins[protocol]
  }

  loggedIn(protocol: string, user: string, atMs: number): void {
    this.loginsOf(protocol).succeeded += 1
    this.lastLogins.set(user, atMs)
  }

  connectionClosed({ receivedBytes, receivedCount, sentBytes, sentCount }: ConnectionFacts): void {
    this.connectionsClosed += 1
    this.connections.receivedBytes += receivedBytes
    this.connections.receivedCount += receivedCount
    this.connections.sentBytes += sentBytes
    this.connections.sentCount += sentCount
  }

  /** Only for a vhost that exists. */
  vhostConnectionClosed({ vhost, receivedBytes, sentBytes }: ConnectionFacts): void {
    const [received, sent] = this.vhostBytes.get(vhost) ?? [0, 0]
    this.vhostBytes.set(vhost, [received + receivedBytes, sent + sentBytes])
  }
}

/**
 * Whether the node `self` counts the creation or deletion of `queue`. Every node applies it, and one counts it: the
 * queue's leader, or the first running member if the leader is down. The broker's own queues do not count.
 */
export function countsChurn(
  metadata: Metadata,
  queue: QueueRecord,
  self: { readonly nodeId: NodeId; readonly incarnation: number },
): boolean {
  // A starting node applies changes that its earlier incarnation has counted.
  if (roleOf(queue.name).isInternal || metadata.member(self.nodeId)?.incarnation !== self.incarnation) return false
  if (metadata.member(queue.leader)?.running === true) return queue.leader === self.nodeId
  const running = [...metadata.members()].filter((member) => member.running)
  return running.map(({ id }) => id).sort()[0] === self.nodeId
}
