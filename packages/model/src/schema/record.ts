/** What the replicated metadata holds. A record is replaced, never changed in place, so `===` tells whether it changed. */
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
  // Plugins in RabbitMQ.
  | ('x-consistent-hash' | 'x-modulus-hash' | 'x-random' | 'x-local-random' | 'x-recent-history')
  | ('x-delayed-message' | 'x-message-deduplication')

export interface VhostRecord {
  readonly name: VhostName
  readonly description: string
  readonly tags: readonly string[]
}

export interface ExchangeRecord {
  readonly vhost: VhostName
  /** `` is the default exchange. */
  readonly name: ExchangeName
  readonly type: ExchangeType
  readonly durable: boolean
  readonly autoDelete: boolean
  readonly internal: boolean
  readonly arguments: FieldTable
  /** The one policy that applies. */
  readonly policy: PolicyName | undefined
  /** From the argument `alternate-exchange`, else from the policy; need not exist. */
  readonly alternateExchange: ExchangeName | undefined
  /** Of an exchange of type `x-message-deduplication`. */
  readonly deduplication: DeduplicationSettings | undefined
  /** The Raft index of the declare. A transient exchange lives while a running node has been up since. */
  readonly declaredAt: number
}

/** What has the same id as another message is left out: how long ids are remembered, whatever became of their messages. */
export interface DeduplicationSettings {
  /** The last so many; undefined for as many as there is room for. */
  readonly idsMax: number | undefined
  readonly ttlMs: number | undefined
}

/** Streams are refused. */
export type QueueType = 'classic' | 'quorum'

type QueueOverflow = 'drop-head' | 'reject-publish' | 'reject-publish-dlx'

/** Where the replicas of a queue are to be, and what they promise. */
export type MirroringSettings = MirrorPlaces & {
  /** Whether a new mirror is filled at once, or in step only once all older messages are consumed. */
  readonly syncMode: 'manual' | 'automatic'
  /** Messages. */
  readonly syncBatchSize: number
  /** May a mirror lead that is not in the sync set, when the leader is stopped, or fails? */
  readonly promoteOnShutdown: 'when-synced' | 'always'
  readonly promoteOnFailure: 'when-synced' | 'always'
  /** With fewer in the sync set nothing is confirmed; 1 is always there. */
  readonly minInSync: number
}

export type MirrorPlaces =
  | { readonly mode: 'all' }
  /** The leader among them. */
  | { readonly mode: 'exactly'; readonly count: number }
  | { readonly mode: 'nodes'; readonly nodes: readonly NodeName[] }
  /** Chosen when the queue is declared, `size` with the leader, and changed by operators only, unless there are to be `target`. */
  | { readonly mode: 'group'; readonly size: number; readonly target: number }

/** What the queue machine obeys: the arguments merged with the policy when either changes, never per message. */
export interface QueueSettings {
  readonly type: QueueType
  readonly messageTtlMs: number | undefined
  /** Idle time after which the queue is deleted. */
  readonly expiresMs: number | undefined
  readonly messagesMax: number | undefined
  readonly messageBytesMax: number | undefined
  readonly overflow: QueueOverflow
  readonly deadLetterExchange: ExchangeName | undefined
  readonly deadLetterRoutingKey: RoutingKey | undefined
  /** Levels are 0 to this number; undefined for a queue without priorities. */
  readonly priorityMax: number | undefined
  /** How often a message may come back from a consumer; it has ended with one time more. */
  readonly deliveryLimit: number | undefined
  /** How long one that has come back rests; undefined: not at all. */
  readonly retry: RetrySettings | undefined
  /** Of what would be dropped; undefined: nothing is kept. */
  readonly keepDropped: KeepDroppedSettings | undefined
  /** How long a delivery may stay unacknowledged, in place of the node's own timeout. */
  readonly consumerTimeoutMs: number | undefined
  readonly singleActiveConsumer: boolean
  /** The header that tells a message's group, which is at one consumer at a time; undefined for a queue without groups. */
  readonly groupKey: string | undefined
  /** Undefined for a queue that takes every message. Without limits ids are those of messages that are there. */
  readonly deduplication: DeduplicationSettings | undefined
  /** The share of its messages that is traced, from 0 to 1, of those whose clients have not decided; undefined: none of any. */
  readonly traceSamplingRate: number | undefined
  readonly lazy: boolean
  /** Undefined for a queue that is not mirrored. */
  readonly mirroring: MirroringSettings | undefined
}

/** How much of what a queue drops is kept: for so long, and the last ones of so many octets. At least one is there. */
export interface KeepDroppedSettings {
  readonly ms: number | undefined
  readonly bytesMax: number | undefined
}

type RetryType = RetrySettings['type'] | 'disabled'

/** The first pause, and how the others grow (RabbitMQ, Quorum Queues: Delayed Retry). */
export interface RetrySettings {
  /** `failed`: rejected, or lost with its consumer; `returned`: given back by `basic.nack`. */
  readonly type: 'all' | 'failed' | 'returned'
  readonly firstMs: number
  readonly longestMs: number
  /** From one pause to the next; undefined: it is longer by the first one. */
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
  /** The user who did; undefined for the operator's tools, and for queues from before that was kept. */
  readonly declaredBy: UserName | undefined
  readonly arguments: FieldTable
  /** The one policy that applies. */
  readonly policy: PolicyName | undefined
  /** The one operator policy that applies. */
  readonly operatorPolicy: PolicyName | undefined
  readonly settings: QueueSettings
  readonly leader: NodeId
  readonly epoch: Epoch
  /** The newest of its epochs but the first, oldest first. */
  readonly epochs: readonly EpochRecord[]
  /** Replicas other than the leader, oldest first, whether their nodes run or not. */
  readonly mirrors: readonly NodeId[]
  /** The Raft index at which a mirror was last added, dropped or taken out of the sync set, or its node came or went: see GrowSyncSet. */
  readonly mirrorsChangedAt: number
  /** Replicas that hold everything confirmed, the leader among them, oldest first. */
  readonly syncSet: readonly NodeId[]
  /** Members that were in the sync set before, and may still have what they had then: the last to leave it last. See state/parted.ts. */
  readonly parted: readonly NodeId[]
  /** Replicas of a quorum queue that have all that was ever confirmed, whether they run or not: see schema/quorum.ts. */
  readonly quorum: readonly NodeId[]
  /** `down`: its leader's node is not running and no synchronised mirror could take over. */
  readonly state: 'running' | 'down'
  /** What it was before it was changed in place; undefined for one that never was. */
  readonly former: FormerQueue | undefined
}

/**
 * A queue's epoch after its first. Two histories may both have one of that number: it is the same one if it began at the same place.
 */
export interface EpochRecord {
  readonly epoch: Epoch
  /** The history, and the Raft index in it, as in a queue's uid. */
  readonly begunAt: number
  readonly leader: NodeId
}

/** Those for one type of queue are RabbitMQ's since 3.12; a policy for streams applies to nothing. */
export type PolicyTarget = 'queues' | 'exchanges' | 'all' | 'classic_queues' | 'quorum_queues' | 'streams'

/** Checked, with RabbitMQ's names and keys in the order of their bytes: its JSON is what the lists show. */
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
  readonly 'max-length'?: number
  readonly 'max-length-bytes'?: number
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
  /** Keys that nothing here obeys. */
  readonly [key: string]: unknown
}

export interface PolicyRecord {
  readonly vhost: VhostName
  readonly name: PolicyName
  /** An unanchored regular expression; the empty one matches every name. */
  readonly pattern: string
  readonly applyTo: PolicyTarget
  readonly definition: PolicyDefinition
  /** The highest wins; of equal ones the first by name. */
  readonly priority: number
}

/** What operators set for a component, as JSON. */
export interface ParameterRecord {
  /** Empty: a global parameter. */
  readonly component: string
  /** Empty: of the whole cluster. */
  readonly vhost: VhostName | ''
  readonly name: string
  readonly value: string
}

/** What a binding leads to; queues and exchanges have separate name spaces. */
export type BindingDestination =
  | { readonly kind: 'queue'; readonly name: QueueName }
  | { readonly kind: 'exchange'; readonly name: ExchangeName }

/** Durable when both ends are; it dies with either end, so no flag of its own is needed. */
export interface BindingRecord {
  readonly vhost: VhostName
  readonly source: ExchangeName
  readonly destination: BindingDestination
  readonly routingKey: RoutingKey
  readonly arguments: FieldTable
}

export interface UserRecord {
  readonly name: UserName
  /** RabbitMQ's form: base64 of 4 bytes of salt and the SHA-256 of salt and password. Empty: no password logs in. */
  readonly passwordHash: string
  readonly tags: readonly string[]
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

/** A history of its own from `since` on (a Raft index): before it, that of the lineage in front. See decision 0010. */
export interface LineageRecord {
  readonly lineage: Lineage
  readonly since: number
  /** Who decided alone to go on. */
  readonly node: NodeId
  /** Disc members that may have gone on elsewhere, as which start. */
  readonly apart?: readonly HeardNode[]
}

/** One start of a node. */
export interface HeardNode {
  readonly node: NodeId
  readonly incarnation: Incarnation
}

export type MemberRole = 'disc' | 'ram'

export interface MemberRecord {
  readonly id: NodeId
  readonly name: NodeName
  readonly role: MemberRole
  readonly host: string
  readonly clusterPort: number
  readonly amqpPort: number
  readonly version: string
  readonly running: boolean
  /** The newest one announced; 0 before the first `nodeUp`. */
  readonly incarnation: Incarnation
  /** The Raft index since when an unbroken chain of overlapping nodes has been up; 0 when not running. See apply/node.ts. */
  readonly upSince: number
  /** It is being prepared for maintenance: it leads and takes over nothing that another one can. Ends with this start. */
  readonly isDraining: boolean
  /** That its software supports, as it announced; its newest start counts. */
  readonly featureFlags: readonly string[]
}

export interface FormerQueue {
  /** The queue still goes by these, the newest last. */
  readonly names: readonly QueueName[]
  /** It may still be declared with these arguments, the newest last. */
  readonly declarations: readonly FieldTable[]
  /** Its first ones, which hold for messages from before the first change. */
  readonly original: FieldTable
  /** The Raft index at which the order in which it hands out was changed last; 0 for never. */
  readonly reorderedAt: number
}
