/**
 * The fields of HTTP API responses that the console reads. `management` builds the responses, but it also serves the
 * console, so the types are in this package. Most fields are optional: older nodes and unavailable queues omit them.
 */
import type { Access, PermissionRecord, QueueType, TopicPermissionRecord } from '@warren/model'
import type { policyDefinition, userDefinition } from './definitions/export-definitions.ts'
import type { Finding } from './findings/finding.ts'
import type { ListenerSnapshot } from './node/node-reports.ts'
import type { JsonObject } from './registry/fields.ts'
import type { ListedLink } from './shovels/cluster-shovels.ts'

export type Rate = {
  /** Null if the rate is not known yet and the query has `unknown_rates=null`. */
  readonly rate?: number | null
  readonly samples?: readonly { readonly sample: number; readonly timestamp: number }[]
}

/** Counters with their `X_details`. */
export type Counted = Readonly<Record<string, number | Rate>>

/** Identifies a queue, an exchange or another object in a vhost. */
export type ObjectName = {
  readonly name: string
  readonly vhost: string
}

export type Queue = ObjectName & {
  readonly type?: QueueType
  readonly state?: string
  readonly node?: string
  readonly durable?: boolean
  readonly auto_delete?: boolean
  readonly exclusive?: boolean
  /** Absent unless deliveries are paused. */
  readonly paused?: boolean
  /** In milliseconds since 1970. */
  readonly paused_since?: number
  /** The queue's next leader, while `move_queue` copies its messages. */
  readonly moving_to?: string
  /** Former names remain aliases. */
  readonly former_names?: readonly string[]
  readonly arguments?: JsonObject
  readonly policy?: string | null
  readonly operator_policy?: string | null
  readonly effective_policy_definition?: JsonObject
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

export type Consumer = {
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

export type Exchange = ObjectName & {
  readonly type: string
  readonly durable?: boolean
  readonly auto_delete?: boolean
  readonly internal?: boolean
  readonly arguments?: JsonObject
  readonly policy?: string | null
  readonly message_stats?: Counted
}

export type Binding = {
  readonly source: string
  readonly vhost: string
  readonly destination: string
  readonly destination_type: 'queue' | 'exchange'
  readonly routing_key: string
  readonly arguments: JsonObject
  readonly properties_key: string
}

export type Listener = Pick<ListenerSnapshot, 'protocol' | 'port'> & Readonly<Record<'node' | 'ip_address', string>>

export type Node = {
  readonly name: string
  readonly type?: string
  readonly running?: boolean
  readonly being_drained?: boolean
  readonly uptime?: number
  readonly os_pid?: string
  readonly processors?: number
  readonly mem_used?: number
  readonly mem_limit?: number
  readonly memory_by_use?: Readonly<Record<string, { readonly bytes: number; readonly limit: number }>>
  readonly mem_alarm?: boolean
  readonly disk_free?: number
  readonly disk_free_limit?: number
  readonly disk_free_alarm?: boolean
  readonly fd_used?: number
  readonly fd_total?: number
  readonly sockets_used?: number
  readonly sockets_total?: number
  readonly applications?: readonly { readonly name: string; readonly description: string; readonly version: string }[]
  readonly db_dir?: string
  readonly log_files?: readonly string[]
  readonly config_files?: readonly string[]
  readonly memory?: JsonObject
  readonly mem_used_details?: Rate
  readonly sockets_used_details?: Rate
}

export type Overview = {
  readonly product_version?: string
  readonly rabbitmq_version?: string
  readonly erlang_full_version?: string
  readonly object_totals?: Readonly<Record<string, number>>
  readonly queue_totals?: Counted
  readonly message_stats?: Counted
  readonly churn_rates?: Counted
  readonly listeners?: readonly Listener[]
}

export type Vhost = {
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

export type Traffic = { readonly recv_oct_details: Rate; readonly send_oct_details: Rate }
export type Policy = ObjectName & Readonly<Omit<ReturnType<typeof policyDefinition>, keyof ObjectName>>
export type UserPermission = Readonly<Record<keyof PermissionRecord, string>>
/** `look` is whether the user has access to the vhost. */
export type VhostPermissions = { readonly vhost: string } & Readonly<Record<Access | 'look', boolean>>
/** `publish` is whether the user can publish a message to the queue or exchange. */
export type Permissions = Readonly<Record<Access | 'publish', boolean>>
export type TopicPermission = Readonly<Record<keyof TopicPermissionRecord, string>>

/** Unix time in milliseconds, or null without a login since the nodes started. */
export type LastLogin = { readonly last_login?: number | null }
export type UserRecord = Readonly<ReturnType<typeof userDefinition>> & LastLogin

export type ShovelJson = Partial<ObjectName> & {
  readonly node?: string
  /** `starting`, `running`, or `terminated` from a failure until the shovel reconnects or is restarted. */
  readonly state?: string
  readonly blocked_status?: string
  /** The error that stopped the shovel. */
  readonly reason?: string | null
  /** In UTC. */
  readonly timestamp?: string
} & { readonly [Field in `${'src' | 'dest'}_${'uri' | 'queue' | 'exchange'}`]?: string }

export type FederationLink = Pick<ListedLink, 'id' | 'vhost' | 'node' | 'upstream' | 'uri'> & {
  readonly type: ListedLink['kind']
  readonly exchange?: string
  readonly queue?: string
  readonly status: ListedLink['state']
  readonly error?: string
}

/** A resource alarm that blocks publishers. */
export type Alarm = {
  readonly node: string
  readonly resource: string
  /** Unix time in milliseconds. */
  readonly since?: number | null
}
