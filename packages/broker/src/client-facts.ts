/**
 * Snapshots of connections, channels and consumers for the operator's lists. They are created on demand and never
 * stored.
 */
import type { FieldTable } from '@warren/codec'

/** The TLS details of a connection, for the operator's lists and for certificate authentication. */
export interface TlsFacts {
  /** For example `tlsv1.3`. */
  readonly protocol: string
  readonly keyExchange: string
  readonly cipher: string
  /** `aead` if the cipher authenticates the data itself. */
  readonly hash: string
  /** The host name that the client asked for (SNI), if any. */
  readonly serverName?: string
  /** The client's certificate. Absent if it presented none. */
  readonly peer?: {
    readonly subject: string
    readonly issuer: string
    readonly validity: string
    /** The user name for the EXTERNAL mechanism. Undefined if the certificate has no name of the configured kind. */
    readonly userName: string | undefined
    /** The name that an MQTT client identifier must equal, if `mqtt.ssl_cert_client_id_from` is set. */
    readonly clientId?: string | undefined
  }
}

export interface TransportFacts {
  /** Address and port of the client; with the PROXY protocol those of the proxied client. */
  readonly peerHost: string
  readonly peerPort: number
  /** The broker's end of the connection. */
  readonly host: string
  readonly port: number
  /** With `reverse_dns_lookups`: the names of both addresses, for lists only. */
  readonly peerHostName?: HostName
  readonly hostName?: HostName
  /** Absent on a plain connection. */
  readonly tls?: TlsFacts
  /** What a load balancer that ends the client's TLS has reported. It is only listed, and authenticates nobody. */
  readonly proxiedTls?: Pick<TlsFacts, 'protocol' | 'keyExchange' | 'cipher' | 'hash'>
  readonly isWebSocket?: true
  /** The plugin whose listener accepted the connection. Absent on the AMQP ports. */
  readonly plugin?: string
}

/** `name` is the address until a reverse lookup succeeds. */
export interface HostName {
  readonly name: string
}

export type ConnectionState =
  'starting' | 'tuning' | 'opening' | 'running' | 'flow' | 'blocking' | 'blocked' | 'closing' | 'closed'

export interface ConnectionFacts {
  /** Unique within one incarnation of this node. `Broker.closeConnection` takes it. */
  readonly serial: number
  /** `127.0.0.1:53072 -> 127.0.0.1:5672`: the client's end first. */
  readonly name: string
  readonly transport: TransportFacts
  /** The `protocol` label of metrics, such as `amqp091` or `mqtt`. */
  readonly protocolLabel: string
  /** The protocol and its version as lists show them, such as `Web STOMP 1.2`. Absent for AMQP 0-9-1. */
  readonly protocol?: string
  /** The values that only this protocol has, by the names of their columns in ctl. */
  readonly details?: Readonly<Record<string, string | number | boolean>>
  readonly state: ConnectionState
  /** Empty before login, as are the next two. */
  readonly user: string
  readonly vhost: string
  readonly authMechanism: string
  /** The client logged in with a password that is not its user's current one. */
  readonly usesOldPassword: boolean
  readonly channels: number
  readonly channelMax: number
  readonly frameMax: number
  /** Negotiated heartbeat; 0 is off. */
  readonly heartbeatSeconds: number
  readonly clientProperties: FieldTable
  readonly receivedBytes: number
  /** The number of socket reads. `sentCount` is the number of writes. */
  readonly receivedCount: number
  readonly sentBytes: number
  readonly sentCount: number
  /** The bytes that wait to be sent to the client. */
  readonly sendPending: number
  /** Milliseconds since 1970 UTC. */
  readonly connectedAtMs: number
  /** The alarm that blocks the connection from publishing, and since when. Undefined if it is not blocked. */
  readonly blocked: { readonly sinceMs: number; readonly reason: string } | undefined
}

export interface ChannelFacts {
  /** Unique within one incarnation of this node, also among the serials of connections. */
  readonly serial: number
  readonly connectionSerial: number
  /** The connection's name with ` (number)`. */
  readonly name: string
  readonly number: number
  readonly user: string
  readonly vhost: string
  readonly transactional: boolean
  readonly confirm: boolean
  readonly consumerCount: number
  readonly messagesUnacknowledged: number
  readonly messagesUnconfirmed: number
  readonly messagesUncommitted: number
  readonly acksUncommitted: number
  readonly prefetchCount: number
  readonly globalPrefetchCount: number
  /** The counts from here on start when the channel opens. */
  readonly published: number
  readonly confirmed: number
  readonly nacked: number
  readonly delivered: number
  /** The part of `delivered` that needed no acknowledgement. */
  readonly deliveredNoAck: number
  /** The part of `delivered` that `basic.get` took, with and without acknowledgement. */
  readonly got: number
  readonly gotNoAck: number
  readonly acknowledged: number
  readonly redelivered: number
  readonly getsEmpty: number
  /** Messages that no available queue took: those returned to the publisher, and those dropped. */
  readonly returned: number
  readonly dropped: number
  /** The address of the last publish. Undefined before the first one. */
  readonly lastAddress: { readonly exchange: string; readonly routingKey: string } | undefined
}

/** The counts of an exchange on one node, since that node started. */
export interface ExchangeCount {
  readonly vhost: string
  readonly exchange: string
  readonly published: number
  /** How often one of these messages went to a queue. */
  readonly routed: number
  readonly confirmed: number
  readonly nacked: number
  /** Unroutable messages that were returned to the publisher, and those that were dropped. */
  readonly returned: number
  readonly dropped: number
}

/** An unacknowledged delivery. */
export interface UnackedDelivery {
  /** The message's index in its queue. */
  readonly index: number
  readonly channelName: string
  /** Empty for `basic.get`. */
  readonly consumerTag: string
  readonly user: string
  /** A lower bound. The true time may be up to a minute longer. */
  readonly unackedMs: number
}

/** A consumer as its channel knows it. Only the queue's leader knows whether it is the active one. */
export interface ChannelConsumerFacts {
  readonly vhost: string
  readonly queue: string
  readonly channelSerial: number
  readonly channelName: string
  readonly consumerTag: string
  readonly ackRequired: boolean
  readonly exclusive: boolean
  readonly prefetchCount: number
  readonly messagesUnacknowledged: number
  /** The counts from here on start when the consumer subscribes. */
  readonly delivered: number
  readonly acknowledged: number
  readonly arguments: FieldTable
}

/** The publishers and subscriptions of one stream protocol connection. */
export interface StreamClientFacts {
  readonly connectionSerial: number
  readonly publishers: readonly StreamPublisherFacts[]
  readonly consumers: readonly StreamConsumerFacts[]
}

/** A sub-batch counts as one message. */
export interface StreamPublisherFacts {
  readonly id: number
  readonly reference: string
  readonly stream: string
  readonly published: number
  readonly confirmed: number
}

export interface StreamConsumerFacts {
  readonly id: number
  readonly stream: string
  readonly properties: Readonly<Record<string, string>>
  readonly credits: number
  readonly consumed: number
  /** The first offset of the last chunk that was sent. */
  readonly offset: number
  /** The committed messages that have been neither sent nor skipped by a filter. */
  readonly offsetLag: number
  readonly activity: 'up' | 'single_active' | 'waiting'
}
