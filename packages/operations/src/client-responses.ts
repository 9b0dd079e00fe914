/** The HTTP API's connections, channels, consumers and publishers. `response-types.ts` has the rules for these types. */
import type { JsonObject } from './registry/fields.ts'
import type { Counted, Fields, ObjectName, Rated } from './response-fields.ts'

type Peer = { readonly name: string; readonly peer_host: string; readonly peer_port: number }

export type Connection = Rated<'recv_oct' | 'send_oct'> &
  Fields<
    'user' | 'vhost' | 'node' | 'process' | 'state' | 'protocol' | 'type' | 'auth_mechanism' | 'host' | 'peer_host',
    string
  > &
  Fields<
    'port' | 'peer_port' | 'channels' | 'channel_max' | 'frame_max' | 'recv_cnt' | 'send_cnt' | 'send_pend',
    number
  > &
  Fields<`ssl_${'protocol' | 'cipher' | 'hash' | 'key_exchange'}`, string | null> &
  Fields<`peer_cert_${'issuer' | 'subject' | 'validity'}`, string | null> & {
    readonly name: string
    readonly user_provided_name?: string
    readonly user_who_performed_action?: string
    /** Only for AMQP 1.0. */
    readonly container_id?: string
    /** The values that only this protocol has, such as an MQTT client id. */
    readonly protocol_details?: Readonly<Record<string, string | number | boolean>>
    readonly ssl?: boolean
    /** Present if the client logged in with a password that is not its user's current one. */
    readonly old_password?: true
    /** The heartbeat interval in seconds. */
    readonly timeout?: number
    /** Unix time in milliseconds. */
    readonly connected_at?: number
    readonly client_properties?: JsonObject
    /** Unix time in milliseconds. Present while an alarm blocks the connection. */
    readonly blocked_since?: number
    readonly blocked_reason?: string
  }

export type Channel = Fields<'node' | 'process' | 'vhost' | 'user' | 'state' | 'user_who_performed_action', string> &
  Fields<'number' | 'prefetch_count' | 'global_prefetch_count' | 'consumer_count' | 'acks_uncommitted', number> &
  Fields<`messages_${'unacknowledged' | 'unconfirmed' | 'uncommitted'}`, number> &
  Fields<'cached_segments' | 'pending_raft_commands', 0> &
  Fields<'deliveries' | 'publishes', readonly []> & {
    readonly name: string
    readonly confirm?: boolean
    readonly transactional?: boolean
    readonly connection_details?: Peer
    /** Absent in lists. */
    readonly consumer_details?: readonly Consumer[]
    readonly message_stats?: Counted
  }

export type Consumer = Fields<'ack_required' | 'active' | 'exclusive', boolean> & {
  readonly consumer_tag: string
  readonly activity_status?: string
  readonly arguments?: JsonObject
  readonly prefetch_count?: number
  /** In milliseconds. */
  readonly consumer_timeout?: number | string
  readonly messages_unacknowledged?: number | null
  readonly queue?: ObjectName
  readonly channel_details?: Peer & Fields<'connection_name' | 'node' | 'user', string> & Fields<'number', number>
  /** Absent in a queue's `consumer_details`. */
  readonly message_stats?: Counted
}

/** A channel that has published to a queue, with the exchange and routing key of its last message. */
export type QueuePublisher = Rated<'publish'> &
  Readonly<Record<'channel' | 'connection' | 'node' | 'user' | 'exchange' | 'routing_key', string>>

type StreamClient = {
  readonly queue: ObjectName
  readonly connection_details: Peer & { readonly node: string; readonly user: string }
}

export type StreamPublisher = StreamClient &
  Rated<'published' | 'confirmed' | 'errored'> & { readonly publisher_id: number; readonly reference: string }

export type StreamConsumer = StreamClient &
  Rated<'consumed'> &
  Fields<'subscription_id' | 'offset' | 'offset_lag' | 'credits', number | null> & {
    readonly active: boolean
    readonly activity_status: string
    readonly properties: JsonObject
  }

type Amqp10Link = Readonly<Record<'handle' | 'delivery_count' | 'credit', number>> & {
  readonly link_name: string
  readonly max_message_size: number | 'unlimited'
}

export type Amqp10Session = Readonly<
  Record<
    | 'channel_number'
    | 'handle_max'
    | `next_${'incoming' | 'outgoing'}_id`
    | `${'incoming' | 'remote_incoming' | 'remote_outgoing'}_window`
    | 'outgoing_unsettled_deliveries',
    number
  >
> & {
  readonly incoming_links: readonly (Amqp10Link &
    Fields<'snd_settle_mode' | 'target_address', string | null> & { readonly unconfirmed_messages: number })[]
  readonly outgoing_links: readonly (Amqp10Link &
    Fields<'source_address' | 'queue_name', string | null> & { readonly send_settled: boolean })[]
}
