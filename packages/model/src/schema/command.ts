/**
 * The commands that change the metadata. A command contains every value that replicas could otherwise compute
 * differently.
 */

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
  UserName,
  VhostName,
} from '@warren/kernel'
import type { AccessCommand } from './access-command.ts'
import type { Origin, RecordChanges } from './change-entry.ts'
import type {
  BindingRecord,
  Demotion,
  FormerQueue,
  MemberRole,
  NodeIncarnation,
  NodeTag,
  ParameterRecord,
  PolicyOrigin,
  QueueRecord,
  QuorumDefaults,
  VhostRecord,
} from './record.ts'
import type { SiteCommand } from './sites/site.ts'

/**
 * A cluster's first boot. Creates the vhost `/` and the administrator guest with all permissions. Has no effect a
 * second time.
 */
export interface Bootstrap {
  readonly kind: 'bootstrap'
  readonly clusterName: string
  readonly guestPasswordHash: string
  /** The flags that the founding node supports, which are enabled from the start. */
  readonly featureFlags?: readonly string[]
}

export interface DeclareExchange {
  readonly kind: 'declareExchange'
  readonly vhost: VhostName
  readonly name: ExchangeName
  /** Not validated yet. An unknown type is a domain error. */
  readonly type: string
  readonly durable: boolean
  readonly autoDelete: boolean
  readonly internal: boolean
  readonly arguments: FieldTable
  /** Messages in the exchange's internal queue count against the limits of this user. See `exchangeDeclarer`. */
  readonly user?: UserName
}

export interface DeleteExchange {
  readonly kind: 'deleteExchange'
  readonly vhost: VhostName
  readonly name: ExchangeName
  readonly ifUnused: boolean
}

export interface DeclareQueue {
  readonly kind: 'declareQueue'
  readonly vhost: VhostName
  /** Never empty, because the channel has already generated the `amq.gen-` name. */
  readonly name: QueueName
  readonly durable: boolean
  readonly autoDelete: boolean
  /** The declaring connection, which owns the queue if it is exclusive. Absent for operator tools. */
  readonly connection?: string
  readonly exclusive: boolean
  readonly user?: UserName // The declaring user. Needs `queue_declarers`: see `declarer`.
  /** True if the server generated the name, which may then begin with `amq.`. */
  readonly serverNamed: boolean
  readonly arguments: FieldTable
  /** The node that the proposer chose. A policy with a list of nodes may override it. */
  readonly leader: NodeId
  readonly mirrors: readonly NodeId[] // For tests. Used only if no policy mirrors the queue.
  /** For a queue that was changed in place in another cluster or history. Needs `portable_queue_changes`. */
  readonly former?: FormerQueue
  /** Replaces the built-in defaults of a new quorum queue. */
  readonly quorumDefaults?: Partial<QuorumDefaults>
}

/** The queue's leader checks `if-unused` and `if-empty` before this command is proposed. */
export interface DeleteQueue {
  readonly kind: 'deleteQueue'
  readonly vhost: VhostName
  readonly name: QueueName
  /** Restricts the deletion to this queue (auto-delete, expiry), so that a newer one of the same name survives. */
  readonly uid?: QueueUid
  /** Checked against the owner of an exclusive queue. Absent for deletions by the broker or an operator. */
  readonly connection?: string
  /** Deletes the queue even if it is down. */
  readonly force: boolean
  /**
   * The epoch in which the leader found the queue unused or empty. Refused in any other epoch. Needs
   * `fenced_deletions`.
   */
  readonly epoch?: Epoch
  /** The queue's idle time. The queue survives if its current expiry is longer. Needs `fenced_deletions`. */
  readonly unusedMs?: number
  /** The expired queue is empty and refuses publishes. Without this, a queue with a lossless expiry survives. */
  readonly isEmpty?: true
}

interface BindingFacts extends BindingRecord {
  /** Checked against the owner of an exclusive queue. Absent for operator tools. */
  readonly connection?: string
}
export interface Bind extends BindingFacts {
  readonly kind: 'bind'
}
export interface Unbind extends BindingFacts {
  readonly kind: 'unbind'
}

/** Adds and removes several bindings in order, or none of them if one is refused. Each binding occurs once. */
export interface ChangeBindings {
  readonly kind: 'changeBindings'
  readonly changes: readonly (Bind | Unbind)[]
}

export interface AddVhost extends VhostRecord {
  readonly kind: 'addVhost'
}

export interface DeleteVhost {
  readonly kind: 'deleteVhost'
  readonly name: VhostName
}

/** Replaces any policy of the same name. */
export interface SetPolicy {
  readonly kind: 'setPolicy'
  readonly vhost: VhostName
  readonly name: PolicyName
  readonly pattern: string
  /** Not validated yet. A value that is not a `PolicyTarget` is a domain error. */
  readonly applyTo: string
  /** JSON text, not validated yet. */
  readonly definition: string
  /** An integer. */
  readonly priority: number
  /** By default the policy keeps the origin that it has. */
  readonly origin?: PolicyOrigin | undefined
}

export interface ClearPolicy {
  readonly kind: 'clearPolicy'
  readonly vhost: VhostName
  readonly name: PolicyName
}

/** An operator policy caps the values of ordinary policies and arguments. */
export type SetOperatorPolicy = Omit<SetPolicy, 'kind'> & { readonly kind: 'setOperatorPolicy' }
export type ClearOperatorPolicy = Omit<ClearPolicy, 'kind'> & { readonly kind: 'clearOperatorPolicy' }

/** Replaces any parameter with the same component, vhost and name. */
export interface SetParameter extends ParameterRecord {
  readonly kind: 'setParameter'
}

export type ClearParameter = Omit<ParameterRecord, 'value'> & { readonly kind: 'clearParameter' }

export interface SetClusterName {
  readonly kind: 'setClusterName'
  readonly name: string
}

/** The context of the Raft configuration entry that adds the peer. Has no effect if the id is already a member. */
export interface AddMember {
  readonly kind: 'addMember'
  readonly id: NodeId
  readonly name: NodeName
  readonly role: MemberRole
  readonly host: string
  readonly clusterPort: number
  /** The flags that the node supports. */
  readonly featureFlags?: readonly string[]
  /** Absent for `DEFAULT_SITE`. The first member's site is the primary one. */
  readonly site?: string
  /** Set for an additional node of a node group. */
  readonly firstNode?: NodeName
}

/** For forget_cluster_node and reset. Deletes the member's queues unless another replica can take over. */
export interface RemoveMember {
  readonly kind: 'removeMember'
  readonly id: NodeId
  /** A node of the same name takes the member's place: see apply/members/replaced-members.ts. */
  readonly isReplaced?: true
}

export interface SetMemberRole {
  readonly kind: 'setMemberRole'
  readonly id: NodeId
  readonly role: MemberRole
}

/**
 * Finishes an upgrade by a full stop (REQUIRED-2). The members' records list the flags of their previous release, so the
 * command names the `nodes` that support these.
 */
export interface EnableAllFeatureFlags {
  readonly kind: 'enableAllFeatureFlags'
  readonly names: readonly string[]
  readonly nodes: readonly NodeId[]
}

/** Irreversible. From then on, every member may receive the flag's commands. */
export interface EnableFeatureFlag {
  readonly kind: 'enableFeatureFlag'
  readonly name: string
}

/** Proposed by a node when it starts under the name that rename_cluster_node gave it. */
export interface RenameMember {
  readonly kind: 'renameMember'
  readonly id: NodeId
  readonly name: NodeName
}

/**
 * Announces a node that has started. An incarnation that `NodeDown` has ended never returns; the node uses a new one.
 */
export interface NodeUp {
  readonly kind: 'nodeUp'
  readonly node: NodeId
  readonly incarnation: Incarnation
  readonly host: string
  readonly clusterPort: number
  readonly amqpPort: number
  readonly version: string
  /** The incarnations that the node can reach, which prove that the cluster was not completely down. */
  readonly reachableNodes: readonly NodeIncarnation[]
  /** The flags that the node supports. */
  readonly featureFlags?: readonly string[]
}

/** Ignored unless `incarnation` is the one recorded. */
export interface NodeDown {
  readonly kind: 'nodeDown'
  readonly node: NodeId
  readonly incarnation: Incarnation
  /** True if the node was stopped. If absent, it is assumed to have failed. */
  readonly planned?: boolean
  /** If set, the command is also ignored unless this is the member's count of returns. */
  readonly returns?: number
  /** Other members that have restarted, with the incarnations that have ended (OUTAGE-1). */
  readonly restarted?: readonly NodeIncarnation[]
}

/** Ignored unless `incarnation` and `returns` are the ones recorded, so that a delayed command has no effect. */
interface NodePeriodCommand<Kind extends string> {
  readonly kind: Kind
  readonly node: NodeId
  readonly incarnation: Incarnation
  readonly returns: number
}
/** Declares a node down whose process may still run. Its queues fail over or wait, and are not deleted. */
export type NodeUnreachable = NodePeriodCommand<'nodeUnreachable'>
/** Proposed by a node that was declared unreachable, to run again in the same incarnation. */
export type NodeReturned = NodePeriodCommand<'nodeReturned'>

/** Starts or ends maintenance mode, in which a node avoids leading queues. A restart also ends it. */
export interface SetDraining {
  readonly kind: 'setDraining'
  readonly node: NodeId
  /** The command is refused unless this incarnation is running. */
  readonly incarnation: Incarnation
  readonly isDraining: boolean
}

/** Begins, changes or ends the demotion of a running member. */
export interface SetDemotion {
  readonly kind: 'setDemotion'
  readonly node: NodeId
  readonly incarnation: Incarnation
  readonly demotion: Demotion | undefined
}

/** Replaces the zone, the machine and the tags of a member. Existing replicas stay where they are. */
export interface SetFailureDomain {
  readonly kind: 'setFailureDomain'
  readonly node: NodeId
  readonly zone: string | undefined
  readonly machine: string | undefined
  /** Absent if the node has no tags. */
  readonly tags?: readonly NodeTag[]
}

/** Deletes the exclusive queues of that connection. */
export interface ConnectionClosed {
  readonly kind: 'connectionClosed'
  readonly connection: string
  /** If set, only these of its queues are deleted. Never empty. */
  readonly queues?: readonly QueueUid[]
}

/**
 * The context of a forced Raft configuration entry. From this index on, `node` and its followers continue in `lineage`,
 * which the proposer has drawn at random.
 */
export interface StartLineage {
  readonly kind: 'startLineage'
  readonly lineage: Lineage
  readonly node: NodeId
  /** The members to remove at the same time, regardless of how many disc nodes remain. */
  readonly forgotten: readonly NodeId[]
  /** Set by force_boot. The node then leads every down queue that it once had in sync. */
  readonly takesOver?: boolean
  /** Set by a forced promotion. The node's site becomes the primary site. */
  readonly promotesSite?: true
  /** Only with `promotesSite`: the promotions that the node knows of, if they are more than its history has. */
  readonly knownPromotions?: number
  /** Only with `promotesSite`: the members of the site that did not respond (RESORT-10). */
  readonly unreachable?: readonly NodeId[]
  /** The disc members that may continue in another lineage, with their incarnations. */
  readonly apart?: readonly NodeIncarnation[]
  /** The other members have exited or paused, so those in `apart` have only fallen behind. Needs the capability `safePairs`. */
  readonly isExclusive?: true
}

/** Repeats a change from the losing side of a partition. */
export interface MergeDefinition {
  readonly kind: 'mergeDefinition'
  readonly command: Command
  /** The changes to this definition that the losing side knows, oldest first. See state/recent-definitions.ts. */
  readonly seen: readonly string[]
  /**
   * True if the losing side deleted and recreated the definition. The existing one is then deleted first, with its
   * dependents.
   */
  readonly isRecreated: boolean
  /**
   * The incarnations that last ran on the losing side. A queue that still waits for one of them is unused on this side.
   */
  readonly side: readonly { readonly node: NodeId; readonly incarnation: Incarnation }[]
  /** MERGE-6. The hashes that the losing side's changes of the user have replaced. Absent if there are none. */
  readonly formerPasswords?: readonly string[]
  /** MERGE-6. The change by which the losing side deleted the user or vhost, and so its permissions. */
  readonly deletionId?: string
  /** MERGE-6. None of the losing side's changes has set the user's tags. Absent if that is unknown. */
  readonly hasSameTags?: boolean | undefined
  /** MERGE-6. The change that set the user's password, if it is on record. */
  readonly passwordChangeId?: string | undefined
}

/** Reports that all members have the log up to `upTo`, so the changes before it never need merging. */
export interface SettleDefinitions {
  readonly kind: 'settleDefinitions'
  readonly upTo: number
  /** Announces the `upTo` of a later command, and discards nothing. See `RecentDefinitions.sharedUpTo`. */
  readonly sharedUpTo?: number
}

export type Command =
  | Bootstrap
  | DeclareExchange
  | DeleteExchange
  | DeclareQueue
  | DeleteQueue
  | ChangeQueue
  | Bind
  | Unbind
  | ChangeBindings
  | AddVhost
  | DeleteVhost
  | AccessCommand
  | SetClusterName
  | AddMember
  | RemoveMember
  | SetMemberRole
  | NodeUp
  | NodeDown
  | NodeUnreachable
  | NodeReturned
  | SetDraining
  | SetDemotion
  | SetFailureDomain
  | ConnectionClosed
  | StartLineage
  | RenameMember
  | GrowSyncSet
  | ReserveIndexes
  | YieldReplica
  | ShrinkSyncSet
  | TransferLeader
  | AddReplica
  | RemoveReplica
  | MoveReplica
  | SpreadReplicas
  | RebuildReplica
  | GrowReplicas
  | MoveQueue
  | SetQueuePaused
  | SetPolicy
  | ClearPolicy
  | SetOperatorPolicy
  | ClearOperatorPolicy
  | SetParameter
  | ClearParameter
  | EnableFeatureFlag
  | EnableAllFeatureFlags
  | MergeDefinition
  | SettleDefinitions
  | RecordChanges
  | SiteCommand

/** `changed` is false if the state was already as requested, as after a redeclare. */
export type CommandOk =
  | { readonly kind: 'done'; readonly changed: boolean }
  | { readonly kind: 'queueDeclared'; readonly changed: boolean; readonly queue: QueueRecord }
  | { readonly kind: 'queueDeleted'; readonly changed: boolean; readonly queue: QueueRecord | undefined }

export interface Proposal {
  /** See `proposerName`. Sequences restart with each incarnation. */
  readonly proposer: string
  /** 1-based. */
  readonly sequence: number
  /** The proposer has the outcome of every sequence up to this one, and never resends them. */
  readonly floor: number
  readonly command: Command
  /** The proposer's limit on the number of objects of the kind that the command creates. Needs `EXACT_LIMITS`. */
  readonly countMax?: number | undefined
  /** Set in the first entry of a Raft term. */
  readonly termStart?: TermStart | undefined
  /** Set in a marker: the members that have stored the Raft index `floor` (MARKER-1). */
  readonly markedNodes?: readonly NodeId[] | undefined
  /** For the history of changes. No decision may depend on it. */
  readonly origin?: Origin | undefined
}

/** Identifies a Raft term. Its number does not, because nodes that were restored from a copy use it again. */
export interface TermStart {
  readonly term: number
  /** The Raft index of the term's first entry. */
  readonly index: number
  /** A random number of 32 bits. */
  readonly id: number
  /** If the term starts a lineage: its leader's commit index. Other lineages may differ after that index. */
  readonly forkedAfter?: number | undefined
}

/**
 * An operator's change to a quorum queue's group. A new replica counts once it is in sync. A removed leader hands over
 * first.
 */
interface ReplicaCommand<Kind extends string> {
  readonly kind: Kind
  readonly uid: QueueUid
  readonly node: NodeId
}
export type AddReplica = ReplicaCommand<'addReplica'>
export type RemoveReplica = ReplicaCommand<'removeReplica'>

/** Starts to move a group's replica away from `node`, unless that node is running. */
export type RebuildReplica = ReplicaCommand<'rebuildReplica'>

/** Starts to make `node` the leader of a queue of any type. Naming the current leader cancels such a move. */
export type MoveQueue = ReplicaCommand<'moveQueue'>

/** Pauses or resumes deliveries. The queue is named, because a queue that is merged after a partition gets a new uid. */
export interface SetQueuePaused {
  readonly kind: 'setQueuePaused'
  readonly vhost: VhostName
  readonly name: QueueName
  /** The current wall time to pause, or undefined to resume. */
  readonly pausedAtMs: number | undefined
}

/** Starts to move the queue's replica within a node group, to `node`. */
export type MoveReplica = ReplicaCommand<'moveReplica'>

/** Starts to move one replica, if that spreads the queue better over zones and machines. */
export interface SpreadReplicas {
  readonly kind: 'spreadReplicas'
  readonly uid: QueueUid
}

/** Adds replicas to a group until it has `size`, as far as nodes are available. */
export interface GrowReplicas {
  readonly kind: 'growReplicas'
  readonly uid: QueueUid
  readonly size: number
}

/** The leader of `epoch` reports that `node` has all its messages, and that every further confirm waits for `node`. */
export interface GrowSyncSet {
  readonly kind: 'growSyncSet'
  readonly uid: QueueUid
  readonly epoch: Epoch
  readonly node: NodeId
  /** The record's value when `node` was found in sync. It ties the report to that instance of the mirror. */
  readonly mirrorsChangedAt: number
}

/**
 * The leader of `epoch` continues without `node`, and withdraws all its pending `growSyncSet` proposals. A node that no
 * longer mirrors the queue also proposes this for itself, before it discards its copy.
 */
export interface ShrinkSyncSet {
  readonly kind: 'shrinkSyncSet'
  readonly uid: QueueUid
  readonly epoch: Epoch
  readonly node: NodeId
}

/** The leader of `epoch` will assign indexes up to the end of `lastRange`. See history/index-ranges.ts. */
export interface ReserveIndexes {
  readonly kind: 'reserveIndexes'
  readonly uid: QueueUid
  readonly epoch: Epoch
  readonly lastRange: number
}

/** The log of `to` is ahead of that of the restarted `node` (YIELD-1), or both have yielded and it is not behind (YIELD-3). */
export interface YieldReplica {
  readonly kind: 'yieldReplica'
  readonly uid: QueueUid
  readonly epoch: Epoch
  readonly node: NodeId
  readonly to: NodeId
  /** The sync set's reachable incarnations, which identify restarted members (OUTAGE-1). Absent after the node's start. */
  readonly reachableNodes?: readonly NodeIncarnation[]
  /** The replicas whose logs are not behind the node's (YIELD-5). */
  readonly notBehind?: readonly NodeId[]
}

/** Moves leadership to a member of the sync set. The old leader becomes a mirror that is not in sync. */
export interface TransferLeader {
  readonly kind: 'transferLeader'
  readonly uid: QueueUid
  readonly to: NodeId
  /** Allows a drained target, because it has messages that are damaged on the leader. Needs `rescued_messages`. */
  readonly isRescue?: true
}

export interface ChangeQueue {
  readonly kind: 'changeQueue'
  readonly uid: QueueUid
  /** The new name, or the current one if it is unchanged. */
  readonly name: QueueName
  /** Replaces all arguments. */
  readonly arguments: FieldTable
  /** True to remove the queue's former names and declarations. */
  readonly forgets: boolean
  /** Only in a `mergeDefinition`: the queue as the losing side has it. Absent if that side has deleted the queue. */
  readonly result?: DeclareQueue
  /** As in `DeclareQueue`, for a queue that becomes a quorum queue. */
  readonly quorumDefaults?: Partial<QuorumDefaults>
}
