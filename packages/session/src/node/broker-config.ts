/** The broker's part of the node's configuration. */
import type { AuthMechanism } from '@warren/auth'
import type { QueueType } from '@warren/model'

interface IncomingInterceptors {
  readonly timestamp: { readonly overwrites: boolean } | undefined
  readonly routingNode: { readonly overwrites: boolean } | undefined
  readonly stampsClientId: boolean
}

export interface BrokerConfig {
  /** Server properties of connection.start. Clients enable features by the product name. */
  readonly product: string
  /** A dotted number: clients parse it. */
  readonly version: string
  /** Warren's own name and version: `product_name` and `product_version`. */
  readonly ownProduct: string
  readonly ownVersion: string
  readonly platform: string
  readonly copyright: string
  readonly information: string
  /** Offered in connection.tune. */
  readonly channelMax: number
  readonly frameMax: number
  readonly heartbeatSeconds: number
  /** Offered in connection.start, in this order. EXTERNAL is offered only over TLS. */
  readonly authMechanisms: readonly AuthMechanism[]
  /** The time limit from accept to connection.open-ok. */
  readonly handshakeTimeoutMs: number
  /** A login reaches the last authentication backend within this time, even if the others are silent. */
  readonly loginFailoverMs: number
  /** The largest frame before connection.tune-ok. It limits the size of a token that is sent as the password. */
  readonly initialFrameMax: number
  /** The delay before a refused client's socket is closed, which slows down password guessing. */
  readonly silentCloseDelayMs: number
  /** Longest wait for the client's close-ok. */
  readonly closeTimeoutMs: number
  readonly messageBytesMax: number
  /** Memory for the unfinished messages of one connection. */
  readonly unfinishedBytesMax: number
  /** Users who may log in over a loopback address only. */
  readonly loopbackUsers: readonly string[]
  /** Those of `loopbackUsers` who may also connect from a private address. */
  readonly privateAddressUsers: readonly string[]
  /** Prefetch of consumers on a channel without basic.qos; 0 is no limit. */
  readonly defaultConsumerPrefetch: number
  /** Whether `defaultConsumerPrefetch` limits the whole channel rather than each consumer. */
  readonly isDefaultPrefetchGlobal: boolean
  /** RabbitMQ's deprecated features `global_qos`, `amqp_address_v1` and `amqp_filter_set_bug`. */
  readonly allowsGlobalQos: boolean
  readonly allowsAddressesV1: boolean
  /** A quorum queue accepts a declaration as a classic queue. */
  readonly relaxesQuorumRedeclaration: boolean
  readonly allowsUndescribedFilters: boolean
  /** The maximum number of consumers on one channel; undefined is no limit. */
  readonly consumersPerChannelMax: number | undefined
  /** The default queue leader locator: `client-local`, `min-masters` or `random`. */
  readonly queueMasterLocator: string
  /** The type of a queue for which neither the declaration nor the vhost sets one. */
  readonly defaultQueueType: QueueType
  /** Longest time a delivery may stay unacknowledged; undefined is no limit. */
  readonly consumerTimeoutMs: number | undefined
  /** A consumer that exceeds its timeout is cancelled, if its client can be notified, and the channel stays open. */
  readonly cancelsTimedOutConsumers?: boolean
  /** The maximum number of connections on this node; undefined is no limit. */
  readonly connectionsMax: number | undefined
  /** The maximum number of channels on this node; undefined is no limit. */
  readonly channelsPerNodeMax: number | undefined
  /** The bytes of frames buffered for a busy channel, above which the connection stops reading. */
  readonly channelBacklogBytesMax: number
  /** The unsynced bytes in the message log, above which the broker stops reading from publishers. */
  readonly unsyncedBytesMax: number
  /** An idle queue becomes dormant within this time. With Infinity, no queue does. */
  readonly dormantAfterMs: number
  /** The limit for the unroutable messages that this node retains by default. With 0 it drops them. */
  readonly unroutableBytesMax: number
  /** The limit for the missing messages that this node sends to each standby member. */
  readonly standbySyncBytesPerSecond: number
  /** The rate limit for synchronising one mirror of a classic queue. If absent, there is none. */
  readonly mirrorSyncBytesPerSecond?: number | undefined
  /** For the retained MQTT messages of each vhost. Absent unless a limit is lower than that of their queue. */
  readonly retainedLimits?: { readonly messages: number; readonly bytes: number } | undefined
  /** If absent, it is `SUPER_STREAM_PARTITIONS_MAX`. */
  readonly superStreamPartitionsMax?: number
  /** The fields of an event are AMQP 1.0 message annotations. */
  readonly annotatesEvents?: boolean
  /** Absent unless one of them is on. */
  readonly incomingInterceptors?: IncomingInterceptors | undefined
  /** Deliveries get the annotation `x-opt-rabbitmq-sent-time`. */
  readonly stampsSentTime?: boolean
}

export const DEFAULT_BROKER_CONFIG: BrokerConfig = Object.freeze({
  product: 'RabbitMQ',
  version: '3.13.7',
  ownProduct: 'Warren',
  ownVersion: '0.9.0-dev',
  platform: 'Node.js',
  copyright: 'The Warren authors',
  information: 'Licensed under the Apache License 2.0',
  channelMax: 2047,
  frameMax: 131072,
  heartbeatSeconds: 60,
  authMechanisms: Object.freeze(['PLAIN', 'AMQPLAIN'] as const),
  handshakeTimeoutMs: 10_000,
  loginFailoverMs: 5_000,
  initialFrameMax: 8_192,
  silentCloseDelayMs: 3_000,
  closeTimeoutMs: 30_000,
  messageBytesMax: 134_217_728,
  unfinishedBytesMax: 268_435_456,
  loopbackUsers: Object.freeze(['guest']),
  privateAddressUsers: Object.freeze([]),
  defaultConsumerPrefetch: 0,
  isDefaultPrefetchGlobal: false,
  allowsGlobalQos: true,
  allowsAddressesV1: true,
  relaxesQuorumRedeclaration: false,
  allowsUndescribedFilters: true,
  consumersPerChannelMax: undefined,
  queueMasterLocator: 'client-local',
  defaultQueueType: 'classic',
  consumerTimeoutMs: 1_800_000,
  connectionsMax: undefined,
  channelsPerNodeMax: undefined,
  channelBacklogBytesMax: 1_048_576,
  unsyncedBytesMax: 67_108_864,
  dormantAfterMs: 60_000,
  unroutableBytesMax: 1_000_000_000,
  standbySyncBytesPerSecond: 50_000_000,
})
