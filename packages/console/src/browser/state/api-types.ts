/**
 * RabbitMQ-compatible API responses. Most fields are optional, because older nodes and unavailable queues omit them.
 */

import type { Finding } from '@warren/operations/types'

export interface Rate {
  /** Null if the rate is not known yet and the query has `unknown_rates=null`. */
  readonly rate?: number | null
  readonly samples?: readonly { readonly sample: number; readonly timestamp: number }[]
}
/** Without this parameter the API reports unknown rates as 0, like RabbitMQ. */
export const UNKNOWN_RATES = { unknown_rates: 'null' } as const
export type Table = Readonly<Record<string, unknown>>
/** Counters with their `X_details`. */
export type Counted = Readonly<Record<string, number | Rate | undefined>>

/** Identifies a queue, an exchange or another object in a vhost. */
export interface ObjectName {
  readonly name: string
  readonly vhost: string
}

export interface Queue extends ObjectName {
  readonly type?: string
  readonly state?: string
  readonly node?: string
  readonly durable?: boolean
  readonly auto_delete?: boolean
  readonly exclusive?: boolean
  /** Former names remain aliases. */
  readonly former_names?: readonly string[]
  readonly arguments?: Table
  readonly policy?: string | null
  readonly operator_policy?: string | null
  readonly effective_policy_definition?: Table
  readonly slave_nodes?: readonly string[]
  readonly synchronised_slave_nodes?: readonly string[]
  readonly members?: readonly string[]
  readonly online?: readonly string[]
  readonly messages?: number
  readonly messages_ready?: number
  readonly messages_unacknowledged?: number
  readonly messages_delayed?: number
  readonly message_groups?: number
  readonly messages_deduplicated?: number
  readonly deduplication_ids?: number
  readonly message_bytes?: number
  readonly message_bytes_ready?: number
  readonly message_bytes_persistent?: number
  readonly messages_persistent?: number
  readonly memory?: number
  readonly consumers?: number
  readonly consumer_details?: readonly Consumer[]
  /** Only in lists, and only if `columns` names it. */
  readonly findings?: readonly Pick<Finding, 'code' | 'severity'>[]
  readonly oldest_message_age_seconds?: number | null
  readonly message_stats?: Counted
}

export interface Consumer {
  readonly consumer_tag: string
  readonly ack_required?: boolean
  readonly active?: boolean
  readonly exclusive?: boolean
  readonly prefetch_count?: number
  readonly messages_unacknowledged?: number | null
  readonly queue?: ObjectName
  readonly channel_details?: { readonly name?: string; readonly connection_name?: string; readonly user?: string }
  /** Absent in a queue's `consumer_details` and on older nodes. */
  readonly message_stats?: Counted
}

export interface Exchange extends ObjectName {
  readonly type: string
  readonly durable?: boolean
  readonly auto_delete?: boolean
  readonly internal?: boolean
  readonly arguments?: Table
  readonly policy?: string | null
  readonly message_stats?: Counted
}

export interface Binding {
  readonly source: string
  readonly vhost: string
  readonly destination: string
  readonly destination_type: 'queue' | 'exchange'
  readonly routing_key: string
  readonly arguments: Table
  readonly properties_key: string
}

export interface Connection {
  readonly name: string
  readonly user_provided_name?: string
  readonly user?: string
  readonly vhost?: string
  readonly node?: string
  readonly state?: string
  readonly protocol?: string
  /** The values that only this protocol has, such as an MQTT client id. */
  readonly protocol_details?: Readonly<Record<string, string | number | boolean>>
  readonly ssl?: boolean
  readonly ssl_protocol?: string | null
  readonly ssl_cipher?: string | null
  readonly auth_mechanism?: string
  readonly channels?: number
  readonly channel_max?: number
  readonly frame_max?: number
  readonly timeout?: number
  readonly connected_at?: number
  readonly client_properties?: Table
  /** Unix time in milliseconds. Present while an alarm blocks the connection. */
  readonly blocked_since?: number
  readonly blocked_reason?: string
  readonly recv_oct?: number
  readonly send_oct?: number
  readonly recv_oct_details?: Rate
  readonly send_oct_details?: Rate
}

export interface Application {
  /** Empty for unnamed clients. */
  readonly name: string
  readonly user: string
  readonly vhosts: readonly string[]
  readonly clients: readonly string[]
  readonly hosts: number
  readonly connections: number
  readonly channels: number
  readonly blocked: number
  readonly recv_oct_details: Rate
  readonly send_oct_details: Rate
}

export interface Channel {
  readonly name: string
  readonly node?: string
  readonly vhost?: string
  readonly user?: string
  readonly state?: string
  readonly confirm?: boolean
  readonly transactional?: boolean
  readonly prefetch_count?: number
  readonly global_prefetch_count?: number
  readonly consumer_count?: number
  readonly messages_unacknowledged?: number
  readonly messages_unconfirmed?: number
  readonly messages_uncommitted?: number
  readonly connection_details?: { readonly name?: string }
  readonly consumer_details?: readonly Consumer[]
  readonly message_stats?: Counted
}

export interface Listener {
  readonly node: string
  readonly protocol: string
  readonly ip_address: string
  readonly port: number
}

export interface Node {
  readonly name: string
  readonly type?: string
  readonly running?: boolean
  readonly being_drained?: boolean
  readonly uptime?: number
  readonly os_pid?: string
  readonly processors?: number
  readonly mem_used?: number
  readonly mem_limit?: number
  readonly mem_alarm?: boolean
  readonly disk_free?: number
  readonly disk_free_limit?: number
  readonly disk_free_alarm?: boolean
  readonly fd_used?: number
  readonly fd_total?: number
  readonly sockets_used?: number
  readonly sockets_total?: number
  readonly applications?: readonly { readonly name: string; readonly version: string }[]
  readonly db_dir?: string
  readonly log_files?: readonly string[]
  readonly config_files?: readonly string[]
  readonly memory?: Readonly<Record<string, unknown>>
  readonly mem_used_details?: Rate
  readonly sockets_used_details?: Rate
}

export interface Overview {
  readonly product_version?: string
  readonly rabbitmq_version?: string
  readonly erlang_full_version?: string
  readonly object_totals?: Readonly<Record<string, number>>
  readonly queue_totals?: Counted
  readonly message_stats?: Counted
  readonly churn_rates?: Counted
  readonly listeners?: readonly Listener[]
}

/** The API omits counters that are still zero. Returns undefined until a counter has two samples. */
export function rateOrZero(counted: Counted | undefined, name: string): number | undefined {
  const details = counted?.[`${name}_details`]
  return typeof details === 'object' ? (details.rate ?? undefined) : 0
}

export interface Page<Item> {
  readonly items: readonly Item[]
  readonly page: number
  readonly page_count: number
  readonly page_size: number
  readonly filtered_count: number
  readonly total_count: number
}

export interface Policy extends ObjectName {
  readonly pattern: string
  readonly 'apply-to': 'queues' | 'exchanges' | 'all' | 'classic_queues' | 'quorum_queues' | 'streams'
  readonly definition: Table
  readonly priority: number
}

export interface UserRecord {
  readonly name: string
  readonly tags: readonly string[]
  readonly password_hash?: string
  /** Unix time in milliseconds, or null without a login since the nodes started. */
  readonly last_login?: number | null
}

export interface Permission {
  readonly user: string
  readonly vhost: string
  readonly configure: string
  readonly write: string
  readonly read: string
}

export interface TopicPermission extends Omit<Permission, 'configure'> {
  readonly exchange: string
}

export interface Vhost {
  readonly name: string
  readonly description?: string
  readonly tags?: readonly string[]
  readonly default_queue_type?: string
  readonly tracing?: boolean
  readonly cluster_state?: Readonly<Record<string, string>>
  readonly messages?: number
  readonly messages_ready?: number
  readonly messages_unacknowledged?: number
  readonly message_stats?: Counted
}
