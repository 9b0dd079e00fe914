/**
 * The responses of the HTTP API that are not the result of an action. The console reads them, and the OpenAPI document is
 * generated from them with their comments. `management` builds the responses, but it also serves the console, so the
 * types are in this package. Most fields are optional: unavailable nodes and queues omit them.
 */

import type { CounterField, DeathCounts } from '@warren/broker'
import type { Json, PermissionRecord, QueueType, TopicPermissionRecord } from '@warren/model'
import type { Consumer } from './client-responses.ts'
import type { exportedPolicy, userDefinition } from './definitions/export-definitions.ts'
import type { ListedFinding } from './findings/diagnosis.ts'
import type { MessageView } from './messages/message-view.ts'
import type { LastKnownSize } from './node/last-sizes.ts'
import type { ListenerSnapshot } from './node/node-reports.ts'
import type { JsonObject } from './registry/fields.ts'
import type { Counted, Fields, ObjectName, Rate, Rated } from './response-fields.ts'
import type { ListedLink } from './shovels/cluster-shovels.ts'

type Lengths = Rated<'messages' | 'messages_ready' | 'messages_unacknowledged'>

export type Queue = ObjectName &
  Lengths &
  Fields<CounterField, number> &
  Fields<`message_bytes${'' | `_${'ready' | 'unacknowledged' | 'persistent' | 'ram' | 'paged_out'}`}`, number> &
  Fields<`messages_${'persistent' | 'ram' | 'ready_ram' | 'unacknowledged_ram' | 'paged_out' | 'dlx'}`, number> &
  Fields<'consumer_capacity' | 'consumer_utilisation' | 'storage_version', number> &
  Fields<'exclusive_consumer_tag' | 'single_active_consumer_tag', string | null> &
  Fields<'internal' | 'internal_owner', boolean> &
  Fields<'deliveries' | 'incoming', readonly []> &
  StreamFields & {
    readonly leader?: string
    readonly recoverable_slaves?: null
    readonly backing_queue_status?: { readonly len: number; readonly mode: string; readonly version: number }
    readonly head_message_timestamp?: number | null
    /** The connection that owns an exclusive queue. */
    readonly owner_pid_details?: { readonly name: string; readonly peer_host: string; readonly peer_port: number }
    readonly type?: QueueType
    readonly state?: string
    readonly node?: string
    /** The leader, if it is an additional node of the node group `node`. */
    readonly process?: string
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
    /** The keys of that definition which the queue's arguments override. Only for a single queue that has such keys. */
    readonly overridden_policy_keys?: readonly string[]
    readonly slave_nodes?: readonly string[]
    readonly synchronised_slave_nodes?: readonly string[]
    readonly members?: readonly string[]
    readonly online?: readonly string[]
    /** Only for a quorum queue whose argument or policy sets it. */
    readonly delivery_limit?: number | 'unlimited'
    readonly messages_delayed?: number
    readonly message_groups?: number
    readonly deduplication_ids?: number
    /** By reason, since the queue got its leader. Both are absent until it drops or dead-letters a message. */
    readonly messages_dropped?: DeathCounts['dropped']
    readonly messages_dead_lettered?: DeathCounts['deadLettered']
    readonly memory?: number
    readonly consumers?: number
    readonly consumer_details?: readonly Consumer[]
    /** Only in lists, and only if `columns` names it. */
    readonly findings?: readonly Pick<ListedFinding, 'type' | 'code' | 'severity'>[]
    /** Only for a queue that is down, and in lists only if `columns` names it. */
    readonly last_known_size?: LastKnownSize
    /** The publishes without confirms that wait on other nodes, if any do. Shown like `last_known_size`. */
    readonly waiting_publishes?: { readonly messages: number; readonly bytes: number }
    readonly oldest_message_age_seconds?: number | null
    /** In milliseconds since 1970. Null if there has been none since `activity_known_since`. */
    readonly last_publish_at?: number | null
    /** As `last_publish_at`. */
    readonly last_delivery_at?: number | null
    /** When the present leader began to observe the queue, in milliseconds since 1970. */
    readonly activity_known_since?: number
    /** The queue has had no publish and no delivery for at least this long. */
    readonly idle_seconds?: number
    readonly message_stats?: Counted
  }

type StreamFields = Fields<'segments' | 'disk_bytes' | 'first_offset' | 'committed_offset', number> & {
  /** The number of a stream's readers by node. */
  readonly readers?: Readonly<Record<string, number>>
}

export type ReplicaStatus = Readonly<Record<'Node Name' | 'Raft State', string>> &
  Readonly<Record<'Log Index' | 'Commit Index' | 'Term', number | null>>

export type Exchange = ObjectName &
  Fields<'incoming' | 'outgoing', readonly []> & {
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

export type Listener = Pick<ListenerSnapshot, 'protocol' | 'port'> &
  Readonly<Record<'node' | 'ip_address', string>> & { readonly tls: boolean; readonly socket_opts: JsonObject }

type Extension = { readonly name: string; readonly description: string; readonly enabled: boolean }
/** An HTTP listener. */
type WebContext = Readonly<Record<'node' | 'description' | 'path' | 'port', string>> &
  Fields<'ip' | 'ssl', string> & { readonly ssl_opts: readonly [] }
type Versions = Fields<'rabbitmq_version' | 'erlang_version' | 'erlang_full_version', string>

/** Bytes by category. */
export type MemoryBreakdown = {
  readonly [category: string]: number | string | Readonly<Record<'allocated' | 'erlang' | 'rss', number>>
}

export type Node = Versions &
  Rated<'disk_free' | `${'fd' | 'mem' | 'proc' | 'sockets'}_used`> &
  Rated<`${'channel' | 'connection'}_${'closed' | 'created'}` | `queue_${'created' | 'declared' | 'deleted'}`> &
  Rated<`io_${'read' | 'write' | 'sync'}_${'count' | 'avg_time'}` | `io_${'read' | 'write'}_bytes`> &
  Fields<'net_ticktime' | 'proc_total' | 'run_queue', number> &
  Fields<'mem_calculation_strategy' | 'rates_mode', string> &
  Fields<'auth_mechanisms' | 'exchange_types', readonly Extension[]> & {
    readonly contexts?: readonly WebContext[]
    readonly cluster_links?: readonly []
    /** A standby node is only in its own list of nodes. */
    readonly standby?: boolean
    readonly enabled_plugins?: readonly string[]
    /** The nodes that this node cannot reach. */
    readonly partitions?: readonly string[]
    readonly name: string
    readonly type?: string
    readonly running?: boolean
    readonly being_drained?: boolean
    readonly uptime?: number
    readonly os_pid?: string
    readonly processors?: number
    readonly mem_limit?: number
    readonly memory_by_use?: Readonly<Record<string, { readonly bytes: number; readonly limit: number }>>
    /** `load` is the part of the last seconds in which the thread had work. Only I/O threads have `connections`. */
    readonly threads?: readonly { readonly name: string; readonly load: number; readonly connections?: number }[]
    readonly mem_alarm?: boolean
    readonly disk_free_limit?: number
    readonly disk_free_alarm?: boolean
    readonly fd_total?: number
    readonly sockets_total?: number
    readonly applications?: readonly { readonly name: string; readonly description: string; readonly version: string }[]
    readonly db_dir?: string
    readonly log_files?: readonly string[]
    readonly config_files?: readonly string[]
    readonly memory?: MemoryBreakdown
    /** The nodes of a node group, beginning with the first. The other fields cover them all. */
    readonly processes?: readonly GroupProcess[]
  }

export type GroupProcess = Fields<'mem_used' | 'mem_limit', number> & {
  readonly name: string
  readonly running: boolean
  readonly os_pid?: string
  readonly mem_alarm?: boolean
}

export type Overview = Versions &
  Fields<'product_name' | 'product_version' | 'management_version' | 'crypto_lib_version', string> &
  Fields<'cluster_name' | 'node' | 'default_queue_type' | 'rates_mode', string> &
  Fields<'disable_stats' | 'enable_queue_totals' | 'is_op_policy_updating_enabled', boolean> & {
    readonly cluster_tags?: Json
    readonly node_tags?: Readonly<Record<string, string>>
    readonly sample_retention_policies?: Readonly<Record<'global' | 'basic' | 'detailed', readonly number[]>>
    readonly exchange_types?: readonly Extension[]
    readonly contexts?: readonly WebContext[]
    readonly statistics_db_event_queue?: number
    readonly object_totals?: Readonly<Record<string, number>>
    readonly queue_totals?: Counted
    readonly message_stats?: Counted
    readonly churn_rates?: Counted
    readonly listeners?: readonly Listener[]
  }

type VhostMetadata = Fields<'description' | 'default_queue_type', string> & {
  readonly tags?: readonly string[]
  readonly protected_from_deletion?: boolean
}

export type Vhost = VhostMetadata &
  Lengths &
  Rated<'recv_oct' | 'send_oct'> & {
    readonly metadata?: VhostMetadata
    readonly name: string
    readonly tracing?: boolean
    readonly cluster_state?: Readonly<Record<string, string>>
    readonly message_stats?: Counted
  }

export type Traffic = { readonly recv_oct_details: Rate; readonly send_oct_details: Rate }
export type Policy = ObjectName & Readonly<Omit<ReturnType<typeof exportedPolicy>, keyof ObjectName>>
export type UserPermission = Readonly<Record<keyof PermissionRecord, string>>
export type TopicPermission = Readonly<Record<keyof TopicPermissionRecord, string>>

/** Unix time in milliseconds, or null without a login since the nodes started. */
export type LastLogin = { readonly last_login?: number | null }
/** Unix time in milliseconds. Present while the user's old password is valid. */
export type PasswordOverlap = { readonly old_password_expires_at?: number }
export type UserRecord = Readonly<ReturnType<typeof userDefinition>> & LastLogin & PasswordOverlap

export type ShovelJson = Partial<ObjectName> & {
  readonly node?: string
  readonly type?: string
  /** `starting`, `running`, or `terminated` from a failure until the shovel reconnects or is restarted. */
  readonly state?: string
  /** `blocked` while a running shovel cannot deliver. */
  readonly blocked_status?: string
  readonly blocked_reason?: string
  /** Present if the shovel has stopped until it is restarted, because its `reconnect-delay` is 0. */
  readonly will_retry?: false
  /** The messages that a running shovel has taken from the source, and that are not confirmed yet. */
  readonly messages_unconfirmed?: number
  /** The counters `confirm` and `nack` of a running shovel, since it started on its node. */
  readonly message_stats?: Counted
  /** The error that stopped the shovel. */
  readonly reason?: string | null
  /** In UTC. */
  readonly timestamp?: string
} & Fields<`${'src' | 'dest'}_${'uri' | 'protocol' | 'queue' | 'exchange' | 'exchange_key'}`, string>

export type FederationLink = Pick<ListedLink, 'id' | 'vhost' | 'node' | 'upstream' | 'uri'> & {
  readonly type: ListedLink['kind']
  readonly exchange?: string
  readonly queue?: string
  readonly upstream_exchange?: string
  readonly upstream_queue?: string
  readonly consumer_tag?: string | null
  /** In UTC. */
  readonly timestamp: string
  readonly status: ListedLink['state']
  /** The messages that a running link has published since it last connected. */
  readonly local_channel?: { readonly messages_unconfirmed: number; readonly message_stats: Counted }
  /** Why a running link cannot deliver. */
  readonly blocked_reason?: string
  readonly error?: string
}

export type Identity = { readonly name: string; readonly tags: readonly string[] }
export type OAuthSettings = Fields<'oauth_enabled' | 'enable_uaa' | 'oauth_disable_basic_auth', boolean> &
  Fields<'oauth_label', string> &
  Fields<`uaa_${'client_id' | 'location'}` | `oauth_${'client_id' | 'provider_url' | 'scopes'}`, string>

type Feature = Readonly<Record<'name' | 'desc' | 'doc_url' | 'state' | 'provided_by', string>>
export type FeatureFlag = Feature & { readonly stability: string }
export type DeprecatedFeature = Feature & { readonly deprecation_phase: string }

export type GlobalParameter = { readonly name: string; readonly value: Json }
export type Parameter = GlobalParameter & { readonly vhost: string; readonly component: string }
/** By the name of the limit, such as `max-connections`. */
export type Limits = Readonly<Record<string, number>>

/** The export of one vhost omits the vhost. */
type Declared = Fields<'vhost', string> & { readonly arguments: JsonObject }
type Durability = { readonly name: string; readonly durable: boolean; readonly auto_delete: boolean }

/** The export of one vhost has no users, vhosts, permissions or global parameters. */
export type Definitions = Readonly<
  Record<'rabbit_version' | 'rabbitmq_version' | 'product_name' | 'product_version', string>
> & {
  readonly users?: readonly UserRecord[]
  readonly vhosts?: readonly Pick<Vhost, 'name' | 'metadata'>[]
  readonly permissions?: readonly UserPermission[]
  readonly topic_permissions?: readonly TopicPermission[]
  readonly parameters: readonly (Parameter & {
    /** Of an imported operator policy, or the members of the cluster that runs a link to another broker. */
    readonly origin?: NonNullable<Policy['origin']> | { readonly nodes: readonly string[] }
    /** Only for a shovel or an upstream that is suspended. */
    readonly suspended?: boolean
  })[]
  readonly global_parameters?: readonly GlobalParameter[]
  readonly policies: readonly Policy[]
  readonly queues: readonly (Declared &
    Durability & {
      /** The priorities of a quorum queue that has no `x-quorum-priorities`: 2 or 32. */
      readonly default_priorities?: number
      /** The names and arguments that clients may still use after a change of the queue. */
      readonly former?: {
        readonly names: readonly string[]
        readonly arguments: readonly JsonObject[]
        readonly original_arguments: JsonObject
      }
    })[]
  readonly exchanges: readonly (Declared & Durability & { readonly type: string; readonly internal: boolean })[]
  readonly bindings: readonly (Declared & Omit<Binding, 'vhost' | 'arguments' | 'properties_key'>)[]
}

export type FetchedMessage = Pick<
  MessageView,
  'exchange' | 'routing_key' | 'redelivered' | 'properties' | 'payload' | 'payload_bytes' | 'payload_encoding'
> & {
  /** The messages that remain in the queue. */
  readonly message_count?: number
}

export type FetchedBatch = {
  /** Settles the messages. Null if there are none. */
  readonly token: string | null
  readonly messages: readonly (FetchedMessage & { readonly tag: number })[]
}

export type PublishedBatch = {
  readonly confirmed: number
  /** In the order of the messages. */
  readonly results: readonly ('confirmed' | 'unroutable' | 'refused' | 'unknown')[]
  /** The error that ended the batch. */
  readonly reason?: string
}

export type PassedCheck = Fields<'reason' | 'protocol', string> & {
  readonly status: 'ok'
  readonly port?: number
  readonly protocols?: readonly string[]
}
/** The further fields depend on the check. */
export type FailedCheck = JsonObject & { readonly status: 'failed'; readonly reason: string }

export type ApiError = {
  /** Such as `bad_request`, `not_authorised` or `Object Not Found`. */
  readonly error: string
  /** A text, or a list of terms in some of RabbitMQ's errors. */
  readonly reason: Json
  readonly detail?: string
}
