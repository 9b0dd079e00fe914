/** Snapshots for the operator's lists: RabbitMQ's column facts in our words. Made on demand, never kept. */
import type { FieldTable } from '@warren/codec'

/** What is known of the encryption, for the operator's lists and for logins by certificate. */
export interface TlsFacts {
  /** `tlsv1.3` */
  readonly protocol: string
  readonly keyExchange: string
  readonly cipher: string
  /** `aead` where the cipher has its own. */
  readonly hash: string
  /** The client's certificate; absent when it showed none. */
  readonly peer?: {
    readonly subject: string
    readonly issuer: string
    readonly validity: string
    /** The user that it stands for with the mechanism EXTERNAL; undefined when it has no name of the kind that is asked for. */
    readonly userName: string | undefined
  }
}

export interface TransportFacts {
  /** Address and port of the client; with the PROXY protocol those of the proxied client. */
  readonly peerHost: string
  readonly peerPort: number
  /** Our own end. */
  readonly host: string
  readonly port: number
  /** Absent on a plain connection. */
  readonly tls?: TlsFacts
}

export type ConnectionState =
  | 'starting'
  | 'tuning'
  | 'opening'
  | 'running'
  | 'flow'
  | 'blocking'
  | 'blocked'
  | 'closing'
  | 'closed'

export interface ConnectionFacts {
  /** Unique on this node within one incarnation; what `Broker.closeConnection` takes. */
  readonly serial: number
  /** `127.0.0.1:53072 -> 127.0.0.1:5672`: the client's end first. */
  readonly name: string
  readonly transport: TransportFacts
  readonly state: ConnectionState
  /** Empty before login, as are the next two. */
  readonly user: string
  readonly vhost: string
  readonly authMechanism: string
  readonly channels: number
  readonly channelMax: number
  readonly frameMax: number
  /** Negotiated heartbeat; 0 is off. */
  readonly heartbeatSeconds: number
  readonly clientProperties: FieldTable
  readonly receivedBytes: number
  /** Chunks read and writes made. */
  readonly receivedCount: number
  readonly sentBytes: number
  readonly sentCount: number
  /** Bytes that the client has not taken yet. */
  readonly sendPending: number
  /** Milliseconds since 1970 UTC. */
  readonly connectedAtMs: number
  /** Since when an alarm has kept it from publishing, and which; undefined while none does. */
  readonly blocked: { readonly sinceMs: number; readonly reason: string } | undefined
}

export interface ChannelFacts {
  /** Unique on this node within one incarnation, connections' serials included. */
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
  /** Since the channel was opened. */
  readonly published: number
  readonly confirmed: number
  readonly delivered: number
  /** Of those the ones that needed no acknowledgement. */
  readonly deliveredNoAck: number
  /** Of `delivered` those by basic.get, with and without an acknowledgement to come. */
  readonly got: number
  readonly gotNoAck: number
  readonly acknowledged: number
  readonly redelivered: number
  readonly getsEmpty: number
  /** No queue was up to take them; `dropped`: and nobody was told. */
  readonly returned: number
  readonly dropped: number
  /** Where it published last; undefined before it has. */
  readonly lastAddress: { readonly exchange: string; readonly routingKey: string } | undefined
}

/** Of an exchange on one node, since the node started. */
export interface ExchangeCount {
  readonly vhost: string
  readonly exchange: string
  readonly published: number
  /** How often one of these messages went to a queue. */
  readonly routed: number
  readonly confirmed: number
  /** Unroutable messages that were returned to the publisher, and those that were dropped. */
  readonly returned: number
  readonly dropped: number
}

/** A message that a client has been handed, and has not settled. */
export interface HeldDelivery {
  /** In its queue. */
  readonly index: number
  readonly channelName: string
  /** Empty for one that was asked for (basic.get). */
  readonly consumerTag: string
  readonly user: string
  /** At least; it may be a minute more. */
  readonly heldMs: number
}

/** A consumer as its channel knows it; which one of a queue is active, only the queue's leader can tell. */
export interface ChannelConsumerFacts {
  readonly vhost: string
  readonly queue: string
  readonly channelSerial: number
  readonly channelName: string
  readonly consumerTag: string
  readonly ackRequired: boolean
  readonly exclusive: boolean
  readonly prefetchCount: number
  /** What it has been handed, and has not settled. */
  readonly messagesUnacknowledged: number
  /** Since it subscribed. */
  readonly delivered: number
  readonly acknowledged: number
  readonly arguments: FieldTable
}
