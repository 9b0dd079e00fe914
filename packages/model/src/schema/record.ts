/** The records of the replicated metadata. They are immutable, so `===` shows whether one has changed. */
import type { FieldTable } from '@warren/codec'
import type {
  Epoch,
  ExchangeName,
  Incarnation,
  Lineage,
  NodeId,
  NodeName,
  PolicyName,
  QueueName,
  QueueUid,
  RoutingKey,
  UserName,
  VhostName,
} from '@warren/kernel'

export type ExchangeType =
  | ('direct' | 'fanout' | 'topic' | 'headers')
  // RabbitMQ provides these types as plugins.
  | ('x-consistent-hash' | 'x-modulus-hash' | 'x-random' | 'x-local-random' | 'x-recent-history')
  | ('x-delayed-message' | 'x-message-deduplication' | 'x-transactional')

export interface VhostRecord {
  readonly name: VhostName
  readonly description: string
  readonly tags: readonly string[]
}

export interface ExchangeRecord {
  readonly vhost: VhostName
  /** Empty for the default exchange. */
  readonly name: ExchangeName
  readonly type: ExchangeType
  readonly durable: boolean
  readonly autoDelete: boolean
  readonly internal: boolean
  readonly arguments: FieldTable
  /** The one policy that applies. */
  readonly policy: PolicyName | undefined
  /** From the argument `alternate-exchange`, or else from the policy. The exchange need not exist. */
  readonly alternateExchange: ExchangeName | undefined
  /** Set only for the type `x-message-deduplication`. */
  readonly deduplication: DeduplicationSettings | undefined
  /** The Raft index of the declare. It determines the lifetime of a transient exchange: see apply/node.ts. */
  readonly declaredAt: number
}

/** Limits how long deduplication ids are remembered, even after their messages have left the queue. */
export interface DeduplicationSettings {
  /** The number of most recent ids to remember. If undefined, only the broker's own limit applies. */
  readonly idsMax: number | undefined
  readonly ttlMs: number | undefined
}

export type QueueType = 'classic' | 'quorum' | 'stream'

type QueueOverflow = 'drop-head' | 'reject-publish' | 'reject-publish-dlx'

/** The placement of a queue's replicas, and their guarantees. */
export type MirroringSettings = MirrorPlaces & {
  /**
   * `automatic` synchronises a new mirror at once. With `manual` it is in sync once all older messages are consumed.
   * Undefined if the policy does not say: see `syncsAutomatically`.
   */
  readonly syncMode: 'manual' | 'automatic' | undefined
  /** In messages. */
  readonly syncBatchSize: number
  /** Whether a mirror outside the sync set may be promoted when the leader is stopped, and when it fails. */
  readonly promoteOnShutdown: 'when-synced' | 'always'
  readonly promoteOnFailure: 'when-synced' | 'always'
  /** Nothing is confirmed while the sync set is smaller. The leader counts as a member. */
  readonly minInSync: number
}

export type MirrorPlaces =
  | { readonly mode: 'all' }
  /** `count` includes the leader. */
  | { readonly mode: 'exactly'; readonly count: number }
  | { readonly mode: 'nodes'; readonly nodes: readonly NodeName[] }
  /**
   * `size` replicas, including the leader, are chosen on declare. Only operators change them, unless the group is below
   * `target` or `isGrowing`.
   */
  | { readonly mode: 'group'; readonly size: number; readonly target: number }

/**
 * The effect of a setting on a dormant queue, which only stores messages. It wakes for every consumer, get and deadline.
 *
 * - `sleeps`: the setting acts only on such an event, or `admittanceOf` or `DormantQueue` enforces it.
 * - `wakesOnPublish`: the open queue must see each message that arrives.
 * - `staysOpen`: the open queue also has state about its ready messages, so it falls asleep only when it is empty.
 */
export type SettingDormancy = 'sleeps' | 'wakesOnPublish' | 'staysOpen'

/**
 * The queue's arguments merged with its policies. Computed when either changes, never per message. A setting needs a
 * field of its own only if it is combined with others: `values` has them all.
 */
export interface QueueSettings {
  readonly type: QueueType
  /** The effective values by their names in `SETTINGS`. `valuesOf` returns them with their types. */
  readonly values: Readonly<Record<string, unknown>>
  /** The strongest effect among the settings in `values`. */
  readonly dormancy: SettingDormancy
  /** Undefined unless a setting refuses some messages, however short the queue is. */
  readonly messageRules: readonly MessageRule[] | undefined
  readonly messageTtlMs: number | undefined
  /** Idle time after which the queue is deleted. */
  readonly expiresMs: number | undefined
  readonly messagesMax: number | undefined
  readonly messageBytesMax: number | undefined
  readonly overflow: QueueOverflow
  readonly deadLetterExchange: ExchangeName | undefined
  readonly deadLetterRoutingKey: RoutingKey | undefined
  /** A dead-lettered message that no queue can take waits, as with RabbitMQ's `at-least-once` and `reject-publish`. */
  readonly keepsUnroutable?: true
  /** Levels are 0 to this number; undefined for a queue without priorities. */
  readonly priorityMax: number | undefined
  /** Set for a quorum queue with 32 strict priorities. Other quorum queues have two, unless they have message groups. */
  readonly hasStrictPriorities?: true
  /** The number of times that a message may be requeued. One more requeue drops or dead-letters it. */
  readonly deliveryLimit: number | undefined
  /** The retry delay of requeued messages, if any. */
  readonly retry: RetrySettings | undefined
  /** Absent without a limit on the delivery rate. */
  readonly deliveryRate?: DeliveryRateSettings
  /** Undefined if dropped messages are not stored. */
  readonly keepDropped: KeepDroppedSettings | undefined
  /** How long a delivery may stay unacknowledged. Overrides the node's own timeout. */
  readonly consumerTimeoutMs: number | undefined
  readonly singleActiveConsumer: boolean
  /** The header that names a message's group, or undefined for a queue without message groups. */
  readonly groupKey: string | undefined
  /** Undefined without deduplication. If it sets no limits, an id is remembered while its message is in the queue. */
  readonly deduplication: DeduplicationSettings | undefined
  /**
   * The fraction of messages to trace, among those without a sampling decision by the client. Undefined disables
   * tracing.
   */
  readonly traceSamplingRate: number | undefined
  /** The queue discards the publishes that do not match this JMS selector. */
  readonly selector: string | undefined
  /** The queue discards the publishes of the AMQP 1.0 client with this container id. */
  readonly noLocal: string | undefined
  readonly lazy: boolean
  /** Undefined for a queue that is not mirrored. */
  readonly mirroring: MirroringSettings | undefined
  /** Defined only for a stream. The settings above that remove or reorder messages are then unset. */
  readonly stream: StreamSettings | undefined
}

/** The `admission` rule of a row of `SETTINGS`, with the queue's value. */
export interface MessageRule {
  refuses(value: unknown, message: OfferedMessage): boolean
  readonly value: unknown
}

/** The part of a `MessageRef` on which admission may depend. */
export interface OfferedMessage {
  readonly bodyBytes: number
}

/** In any `t` seconds, the queue hands out at most `burst + perSecond * t` messages. */
export interface DeliveryRateSettings {
  readonly perSecond: number
  readonly burst: number
}

/** Retention by size and age removes whole segments, oldest first. */
export interface StreamSettings {
  readonly bytesMax: number | undefined
  readonly ageMsMax: number | undefined
  readonly segmentBytes: number
  /** The header by which the stream is compacted: only the latest message with each value is kept. */
  readonly compactionKey: string | undefined
}

/** The maximum age and total size of the stored dropped messages. At least one is defined. */
export interface KeepDroppedSettings {
  readonly ms: number | undefined
  readonly bytesMax: number | undefined
}

type RetryType = RetrySettings['type'] | 'disabled'

/** The first retry delay and its growth (RabbitMQ, Quorum Queues: Delayed Retry). */
export interface RetrySettings {
  /** `failed`: rejected, or lost with its consumer; `returned`: given back by `basic.nack`. */
  readonly type: 'all' | 'failed' | 'returned'
  readonly firstMs: number
  readonly longestMs: number
  /** The factor for exponential backoff. If undefined, the delay grows linearly, by `firstMs` each time. */
  readonly multiplier: number | undefined
}

export interface QueueRecord {
  readonly uid: QueueUid
  readonly vhost: VhostName
  readonly name: QueueName
  readonly durable: boolean
  readonly autoDelete: boolean
  /** The connection that declared it exclusive: opaque, unique over all nodes and incarnations. */
  readonly exclusiveOwner: string | undefined
  /** The declaring user. Undefined for operator tools, and for queues that predate the flag `queue_declarers`. */
  readonly declaredBy: UserName | undefined
  readonly arguments: FieldTable
  /** The one policy that applies. */
  readonly policy: PolicyName | undefined
  /** The one operator policy that applies. */
  readonly operatorPolicy: PolicyName | undefined
  readonly settings: QueueSettings
  readonly leader: NodeId
  readonly epoch: Epoch
  /** The most recent epochs, oldest first. Never includes epoch 1. */
  readonly epochs: readonly EpochRecord[]
  /** The index ranges that its leaders have reserved beyond one for each epoch, if any. See history/index-ranges.ts. */
  readonly extraRanges: number | undefined
  /** The replicas other than the leader, oldest first, including those on nodes that are down. */
  readonly mirrors: readonly NodeId[]
  /**
   * The Raft index at which a mirror was last added, dropped, removed from the sync set, started or stopped, or
   * the standby replica changed. See GrowSyncSet.
   */
  readonly mirrorsChangedAt: number
  /** The replicas that have every confirmed message, including the leader, oldest first. */
  readonly syncSet: readonly NodeId[]
  /**
   * Former members of the sync set that may still have their copy, in the order in which they left. See
   * state/parted.ts.
   */
  readonly parted: readonly NodeId[]
  /** The replicas of a quorum queue that have every confirmed message, running or not. See schema/quorum.ts. */
  readonly quorum: readonly NodeId[]
  /** The complete replicas of a quorum queue that have yielded since it could last confirm, if any (YIELD-3). */
  readonly yielded: readonly NodeId[] | undefined
  /** The standby member that copies the queue. See state/sites/standby-placement.ts. */
  readonly standby: NodeId | undefined
  /** Further standby replicas, after a switchover or during a rebalance. `standbysOf` lists them with `standby`. */
  readonly extraStandbys: ExtraStandbys | undefined
  /** The queue is down until its leader has fetched the standby site's copy. See state/sites/standby-restore.ts. */
  readonly isRestoring: true | undefined
  /** Only with `isRestoring`. Undefined if an operator's command has left the queue without a complete replica. */
  readonly restoreCause: RestoreCause | undefined
  /** `down`: its leader's node is not running and no synchronised mirror could take over. */
  readonly state: 'running' | 'down'
  /** Undefined if the queue was never changed in place. */
  readonly former: FormerQueue | undefined
  /** Undefined unless a replica is moving to another node. See PLACE-10 in state/placement.ts. */
  readonly move: ReplicaMove | undefined
  /** The wall time at which an operator paused the queue's deliveries. Undefined while the queue delivers. */
  readonly pausedAtMs: number | undefined
  /** The size of the group before a replica's node was removed from the cluster, if any was. See `replicasWanted`. */
  readonly formerGroupSize: number | undefined
  /** Set until a group that was declared on too few nodes has its size, or an operator removes a replica (PLACE-14). */
  readonly isGrowing: true | undefined
  /**
   * See QUORUM-4 in schema/quorum.ts. An old snapshot lacks it, so it only affects what a node does: never the
   * outcome of a command, or the state hash.
   */
  readonly isForming: boolean
  /** Undefined for other types, and for a quorum queue that is unchanged since the old rule `quorumQueuesLackDefaults` applied. */
  readonly quorumDefaults: QuorumDefaults | undefined
}

/** See RESORT-9 and RESORT-10. `replicas` are the other former standby replicas, which are now in the primary site. */
export type RestoreCause =
  | { readonly kind: 'forcedStart' }
  | { readonly kind: 'logLoss'; readonly node: NodeId }
  | { readonly kind: 'promotion'; readonly replicas: readonly NodeId[] }

export interface ExtraStandbys {
  readonly nodes: readonly NodeId[]
  /** The complete replicas that the queue had in both sites before a switchover. 0 once it needs no extra one for that. */
  readonly diskCount: number
  /** The one of `nodes` that replaces `standby` when its first copy is complete. */
  readonly movingTo: NodeId | undefined
}

export type QuorumPriorities = 2 | 32

/**
 * The values that apply where a quorum queue's arguments have none. They are fixed when the queue becomes a quorum
 * queue, and are not among its arguments, which clients and provisioning tools compare with their own.
 */
export interface QuorumDefaults {
  readonly groupSize: number
  readonly priorities: QuorumPriorities
}

/** Both nodes have a replica. The one on `from` is removed when the one on `to` is in sync. */
export interface ReplicaMove {
  /** Equal to `to` if a requested move only transfers the leadership to a replica that the queue already had. */
  readonly from: NodeId
  readonly to: NodeId
  /** An operator has chosen `to` as the queue's next leader. See PLACE-12 in state/placement.ts. */
  readonly isRequested?: true
}

/**
 * An epoch of a queue after its first. Two histories share an epoch only if all its fields are equal.
 */
export interface EpochRecord {
  readonly epoch: Epoch
  /** The lineage and Raft index, encoded as in a queue's uid. */
  readonly begunAt: number
  readonly leader: NodeId
  /** The queue's `extraRanges` when the epoch began. */
  readonly extraRanges?: number
}

/** RabbitMQ has the type-specific targets since 3.12. */
export type PolicyTarget = 'queues' | 'exchanges' | 'all' | 'classic_queues' | 'quorum_queues' | 'streams'

/** A validated definition with RabbitMQ's key names. The keys are sorted, because listings show its JSON. */
export interface PolicyDefinition {
  readonly 'alternate-exchange'?: string
  readonly 'consumer-timeout'?: number
  readonly 'dead-letter-exchange'?: string
  readonly 'dead-letter-routing-key'?: string
  readonly 'delayed-retry-max'?: number
  readonly 'delayed-retry-min'?: number
  readonly 'delayed-retry-multiplier'?: number
  readonly 'delayed-retry-type'?: RetryType
  readonly 'delivery-limit'?: number
  readonly expires?: number
  readonly 'ha-mode'?: 'all' | 'exactly' | 'nodes'
  readonly 'ha-params'?: number | readonly string[]
  readonly 'ha-promote-on-failure'?: 'when-synced' | 'always'
  readonly 'ha-promote-on-shutdown'?: 'when-synced' | 'always'
  readonly 'ha-sync-batch-size'?: number
  readonly 'ha-sync-mode'?: 'manual' | 'automatic'
  readonly 'max-delivery-burst'?: number
  readonly 'max-delivery-rate'?: number | string
  readonly 'max-length'?: number
  readonly 'max-length-bytes'?: number
  readonly 'member-placement-tag'?: string
  readonly 'message-ttl'?: number
  readonly 'min-in-sync'?: number
  readonly overflow?: QueueOverflow
  readonly 'message-group-key'?: string
  readonly 'trace-sampling-rate'?: number
  readonly 'queue-master-locator'?: 'client-local' | 'min-masters' | 'random'
  readonly 'queue-mode'?: 'default' | 'lazy'
  readonly 'retain-dropped'?: number
  readonly 'retain-dropped-bytes'?: number
  readonly 'x-cache-size'?: number
  readonly 'x-cache-ttl'?: number
  readonly 'x-message-deduplication'?: boolean
  /** Keys that the model does not read by name. */
  readonly [key: string]: unknown
}

export interface PolicyRecord {
  readonly vhost: VhostName
  readonly name: PolicyName
  /** An unanchored regular expression; the empty one matches every name. */
  readonly pattern: string
  readonly applyTo: PolicyTarget
  readonly definition: PolicyDefinition
  /** The highest priority wins, and among equals the first name. */
  readonly priority: number
  /** Absent unless the policy was imported from another cluster. */
  readonly origin?: PolicyOrigin | undefined
}

/** The facts about its source with which an imported policy keeps its meaning (policy-origin.ts). */
export interface PolicyOrigin {
  /** The major and minor release of RabbitMQ, such as `4.2`. Absent for a policy of another Warren cluster. */
  readonly rabbitmqVersion?: string
  /** `ha-params` lists nodes of another cluster, so only their number counts. */
  readonly hasForeignNodes?: true
  /** The keys for which that release excludes classic queues were added after the import (ORIGIN-1). */
  readonly keepsClassicQueues?: true
}

/** A runtime parameter. `value` is JSON. */
export interface ParameterRecord {
  /** Empty for a global parameter. */
  readonly component: string
  /** Empty for a parameter of the whole cluster. */
  readonly vhost: VhostName | ''
  readonly name: string
  readonly value: string
}

/** The destination of a binding. Queues and exchanges have separate namespaces. */
export type BindingDestination =
  { readonly kind: 'queue'; readonly name: QueueName } | { readonly kind: 'exchange'; readonly name: ExchangeName }

/** A binding is deleted with either of its ends, so it needs no durability flag. */
export interface BindingRecord {
  readonly vhost: VhostName
  readonly source: ExchangeName
  readonly destination: BindingDestination
  readonly routingKey: RoutingKey
  readonly arguments: FieldTable
}

export interface UserRecord {
  readonly name: UserName
  /**
   * RabbitMQ's format: base64 of a 4-byte salt and the SHA-256 of salt and password. Empty disables password
   * authentication.
   */
  readonly passwordHash: string
  readonly tags: readonly string[]
  /** It stays in the record after it has expired, until the next change of the password. */
  readonly oldPassword?: OldPassword
}

/** The password that a rotation has replaced. It is accepted until `expiresAtMs`, by the clock of the client's node. */
export interface OldPassword {
  readonly hash: string
  readonly expiresAtMs: number
}

/** Three unanchored regular expressions; the empty one matches only the empty name. */
export interface PermissionRecord {
  readonly user: UserName
  readonly vhost: VhostName
  readonly configure: string
  readonly write: string
  readonly read: string
}

export interface TopicPermissionRecord {
  readonly user: UserName
  readonly vhost: VhostName
  readonly exchange: ExchangeName
  readonly write: string
  readonly read: string
}

/** A history that branches from the previous lineage at the Raft index `since`. See decision 0010. */
export interface LineageRecord {
  readonly lineage: Lineage
  readonly since: number
  /** The node that started the lineage. */
  readonly node: NodeId
  /** The disc members that may have continued in another lineage, with their incarnations. */
  readonly apart?: readonly NodeIncarnation[]
  /** No other member has continued, not even those in `apart`. */
  readonly isExclusive?: true
}

/** One incarnation of a node. */
export interface NodeIncarnation {
  readonly node: NodeId
  readonly incarnation: Incarnation
}

export type MemberRole = 'disc' | 'ram'

/** Why other nodes have taken over a member's leaders. Mirrored queues still wait for a member that is only `slow`. */
export type Demotion = 'slow' | 'hung'

export interface MemberRecord {
  readonly id: NodeId
  readonly name: NodeName
  readonly role: MemberRole
  readonly host: string
  readonly clusterPort: number
  readonly amqpPort: number
  readonly version: string
  readonly running: boolean
  /** True while the member is not running because it is unreachable, and its incarnation may still return. */
  readonly mayReturn: boolean
  /** How often the incarnation has returned after it was declared unreachable. */
  readonly returns: number
  /** The newest one announced; 0 before the first `nodeUp`. */
  readonly incarnation: Incarnation
  /**
   * The Raft index since which an unbroken chain of overlapping nodes has been up, or 0 once the incarnation has
   * ended. See apply/node.ts.
   */
  readonly upSince: number
  /** True in maintenance mode, in which the node leads only queues that no other node can. A restart resets it. */
  readonly isDraining: boolean
  /** See apply/members/demotion.ts. It ends with the incarnation. */
  readonly demotion?: Demotion | undefined
  /** The flags that the node's latest incarnation supports. */
  readonly featureFlags: readonly string[]
  /**
   * The Raft index of the join, if the member joined a cluster that had a standby site. It tells a node that joined a lost
   * site from one that the promoted site has removed, however long the sites were apart.
   */
  readonly joinedAt?: number
  /** The member's site has lost to a promotion, and the member has not returned since. */
  readonly hasMissedPromotion?: true | undefined
  /** The node's failure domains, from its configuration. See state/spread.ts. */
  readonly zone: string | undefined
  readonly machine: string | undefined
  /** The node's `node_tags`, over which `member-placement-tag` spreads a queue. Absent if the node has none. */
  readonly tags?: readonly NodeTag[]
  /** Set for an additional node of a node group, from its join onwards. See node-group.ts. */
  readonly firstNode?: NodeName
  /** The node's site, from its configuration when it joined. */
  readonly site: string
  /** True unless the site is the primary one. A standby member is never `running`. */
  readonly isStandby: boolean
}

export interface NodeTag {
  readonly name: string
  readonly value: string
}

export interface FormerQueue {
  /** The former names that still refer to the queue, oldest first. */
  readonly names: readonly QueueName[]
  /** The former arguments that a redeclare may still use, oldest first. */
  readonly declarations: readonly FieldTable[]
  /** The arguments of the first declaration, which apply to messages from before the first change. */
  readonly original: FieldTable
  /** The Raft index of the last change to the delivery order, or 0. */
  readonly reorderedAt: number
}
