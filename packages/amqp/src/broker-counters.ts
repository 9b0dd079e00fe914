/** What happened on this node since it started; plain fields, for whoever samples them. */
import { type ConnectionFacts, Histogram } from '@warren/broker'
import { DeliveryCounts } from '@warren/session'
import { LRUCache } from 'lru-cache'
import type { Channel } from './channel/channel.ts'

/** RabbitMQ's. */
const MESSAGE_BYTES_BOUNDS = [1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 5e7, 1e8]

/** Users whose last login is remembered; there may be any number of others than those of the metadata. */
const USERS_MAX = 10_000

export class BrokerCounters {
  connectionsOpened = 0
  connectionsClosed = 0
  channelsOpened = 0
  channelsClosed = 0
  /** By clients; those that were new are counted as created too. */
  queuesDeclared = 0
  queuesCreated = 0
  queuesDeleted = 0
  /** Of the bodies of all publishes. */
  readonly messageBytes = new Histogram(MESSAGE_BYTES_BOUNDS)
  /** Of channels that are closed; the open ones have their own numbers. */
  published = 0
  publishedConfirm = 0
  confirmed = 0
  delivered = 0
  deliveredNoAck = 0
  got = 0
  gotNoAck = 0
  acknowledged = 0
  redelivered = 0
  getsEmpty = 0
  returned = 0
  dropped = 0
  /** Of all channels: what of their numbers is about quorum queues. */
  readonly ofQuorum = new DeliveryCounts()
  /** By protocol. */
  readonly logins = { amqp091: { succeeded: 0, failed: 0 }, http: { succeeded: 0, failed: 0 } }
  /** By user: milliseconds since 1970. */
  readonly lastLogins = new LRUCache<string, number>({ max: USERS_MAX })
  /** Of connections that are closed. */
  readonly connections = { receivedBytes: 0, receivedCount: 0, sentBytes: 0, sentCount: 0 }
  /** Of closed connections, by vhost. An entry is removed with its vhost. */
  readonly vhostBytes = new Map<string, readonly [received: number, sent: number]>()

  loggedIn(protocol: keyof BrokerCounters['logins'], user: string, atMs: number): void {
    this.logins[protocol].succeeded += 1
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

  channelClosed({ publisher, deliveries }: Channel): void {
    this.channelsClosed += 1
    publisher.countRoute()
    this.published += publisher.published
    this.confirmed += publisher.confirms?.confirmedCount ?? 0
    this.publishedConfirm += publisher.confirms?.publishedCount ?? 0
    this.delivered += deliveries.delivered
    this.deliveredNoAck += deliveries.deliveredNoAck
    this.got += deliveries.got
    this.gotNoAck += deliveries.gotNoAck
    this.acknowledged += deliveries.acknowledged
    this.redelivered += deliveries.redelivered
    this.getsEmpty += deliveries.getsEmpty
    this.returned += publisher.returned
    this.dropped += publisher.dropped
  }
}
