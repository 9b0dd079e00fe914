/** The cluster as the broker sees it. `MetadataService` implements it, and tests may use a simpler implementation. */
import type { Incarnation, Lineage, NodeId, NodeName, QueueUid, Result } from '@warren/kernel'
import type {
  Command,
  CommandOk,
  DomainError,
  Initiator,
  MemberRecord,
  MemberRole,
  Metadata,
  MetadataEvent,
  NodeTag,
  Proposal,
} from '@warren/model'
import type { MemberHealth, OwnDisk } from './health.ts'
import type { Unsubscribe } from './subscription.ts'

/** The description of this node that it sends when it joins and at each start. */
export interface LocalMember {
  readonly id: NodeId
  readonly name: NodeName
  readonly role: MemberRole
  /** Incremented at each start of the application. */
  readonly incarnation: Incarnation
  readonly host: string
  readonly clusterPort: number
  readonly amqpPort: number
  readonly version: string
  readonly zone?: string | undefined
  readonly machine?: string | undefined
  /** In the order of their names. */
  readonly tags?: readonly NodeTag[] | undefined
  /** Set for an additional node of a node group. It counts only when the node joins a cluster. */
  readonly firstNode?: NodeName | undefined
  /** The configured site, which counts only when the node founds or joins a cluster. Default: `DEFAULT_SITE`. */
  readonly site?: string | undefined
  /** The feature flags that the software supports. Default: all. Tests restrict them to imitate the previous release. */
  readonly featureFlags?: readonly string[]
}

export interface ClusterSettings {
  /** Raft's unit of time. An election starts after 10 to 20 ticks without a message from the leader. */
  readonly tickMs: number
  /** The heartbeat interval, unless a peer has a shorter one. A peer is suspected after four missed heartbeats. */
  readonly heartbeatMs: number
  /** How long a member that was declared unreachable may take to return, before its transient queues are deleted. */
  readonly unreachableTimeoutMs: number
  /** `unreachableTimeoutMs` starts no sooner than this long after a member's last heartbeat. */
  readonly ticktimeMs: number
  /** The timeout of `propose` and `barrier`. */
  readonly deadlineMs: number
  /** The maximum number of pending proposals of this node. Further ones are refused. */
  readonly proposalsMax: number
  /** A snapshot is made when the Raft log has grown by this much, and by the size of the last snapshot. */
  readonly snapshotLogBytes: number
  /** A turn stops applying commands once they have made this many changes. */
  readonly turnChangesMax: number
  /** A command about a node visits at most this many queues in a turn. No other command is split. */
  readonly sliceQueues: number
}

interface MemberStatus {
  readonly record: MemberRecord
  /** Always true for the local node. */
  readonly reachable: boolean
}

export interface ClusterStatus {
  readonly self: NodeId
  readonly leader: NodeId | undefined
  readonly raftRole: string
  readonly term: number
  readonly commitIndex: number
  readonly appliedIndex: number
  /** The index of the last entry in the local log. */
  readonly lastIndex: number
  readonly snapshotIndex: number
  /** The time from the local append to the commit, for the last sampled change. */
  readonly commitLatencyMs: number
  /** The voters according to the local log. */
  readonly voters: readonly NodeId[]
  readonly clusterName: string
  readonly lineage: Lineage
  /** Whether clients are refused until the cluster is reachable again. */
  readonly isPaused: boolean
  /** Whether the cluster has declared this node down or unreachable, as far as this node can know. */
  readonly isDeclaredDown: boolean
  /** Why this node's disk takes no writes although it is not full, as on a read-only volume. */
  readonly diskFailure: string | undefined
  /** The forced promotions of the lineage. */
  readonly promotions: number
  /** Whether the node serves clients although neither a majority nor another lineage is reachable (`ignore`). */
  readonly servesAlone: boolean
  /** Reachable members that follow another lineage, because a partition has not healed yet. */
  readonly partitioned: readonly NodeId[]
  /** Advice for the operator, with commands, if the metadata quorum is lost and will not return by itself. */
  readonly quorumAdvice: string | undefined
  /** The members of the primary site. */
  readonly members: readonly MemberStatus[]
  readonly standbyMembers: readonly MemberStatus[]
  /** The standby members that still vote after a switchover. The primary site depends on them until there are none. */
  readonly standbyVoters: readonly NodeId[]
}

/**
 * Receives the events of the command at Raft index `index`. There is at least one, and thousands when a node with many
 * mirrors starts or stops. Loop by index: an iterator allocates for each event until V8 has optimised the loop.
 */
export type EventsListener = (events: readonly MetadataEvent[], index: number, proposal?: Proposal) => void

export interface MetadataAccess {
  /** The local replica. Do not cache it, because a snapshot replaces the object. */
  readonly current: Metadata
  readonly isLeader: boolean
  readonly leaderId: NodeId | undefined
  /**
   * Calls `done` once, never inside this call. After a success, the change is visible in the local replica and on every
   * other node that serves clients. The history of changes records the `initiator`.
   */
  propose(command: Command, done: (outcome: ProposeOutcome) => void, initiator?: Initiator): void
  /** Succeeds once the local replica has everything that was committed before the call. */
  barrier(done: (error?: Unavailable) => void): void
  /**
   * Like `barrier`, before reporting that an object does not exist. Also fails while the other side of a partition may
   * have the object; nothing that depends on its absence may then be confirmed.
   */
  confirmAbsence(done: (error?: Unavailable) => void): void
  /**
   * Succeeds once the current state of the local replica is visible on every node that serves clients. Use it before a
   * response that depends on existing state. `propose` already includes this wait.
   */
  whenVisible(done: (error?: Unavailable) => void): void
  /** Whether this node holds its lease. The cluster declares a node down only after the lease has ended. */
  isCurrent(nowMs: number): boolean
  /**
   * For a queue that this node leads or mirrors: false while a full or slow disk keeps the node from storing the change that made
   * it do so. Its copy of the queue must then count for no confirm (DRIVER-8). Cheap.
   */
  isStored(uid: QueueUid): boolean
  readonly ownDisk: OwnDisk
  /**
   * Listeners are called once per command or slice (SLICED-2), in apply order, right after the replica has changed. Without
   * events, `onNoEvents` is called instead. A caller that waits for an `appliedIndex` needs both.
   */
  onEvents(listener: EventsListener, onNoEvents?: () => void): Unsubscribe
  /** Listeners are called when a snapshot has replaced the replica. They must rebuild all derived state. */
  onRestored(listener: (metadata: Metadata) => void): Unsubscribe
  /**
   * Sends a request to a member, which may be this node. Calls `done` once, never inside this call. The default timeout
   * is 5 seconds.
   */
  request(node: NodeId, name: string, payload: Uint8Array, done: RequestDone, timeoutMs?: number): void
  handle(name: string, handler: RequestHandler): void
  /** Always true for the local node. */
  reachable(node: NodeId, incarnation?: number): boolean
  /** The health of any member, as this node knows it. */
  health(node: NodeId): MemberHealth
  /** Sets the peers that are still so late that this node's queues do not wait for them. The other nodes learn of them. */
  reportLateNodes(nodes: readonly NodeId[]): void
  /** Whether the member's port refuses connections, so that its running incarnation has probably exited. */
  hasExited(node: NodeId): boolean
  /** SUPERVISED-1. The member counts as reachable, but will respond only when its process continues. */
  isStalled(node: NodeId): boolean
  /** As in `status`: the node serves clients, but no metadata change can succeed and no node can be declared down. */
  readonly servesAlone: boolean
  /** Whether an unreachable member that has not been declared down yet may be serving clients in another lineage. */
  readonly suspectsSplit: boolean
  /**
   * Reports true if no running disc member, apart from those in `known`, had started another lineage before this call.
   * A member that does not respond causes false after a second or two. `done` may be called inside this call.
   */
  confirmLineage(known: readonly NodeId[], done: (isConfirmed: boolean) => void): void
  /** Reports the local view of peers. The replicated view changes with the nodeUp and nodeDown events. */
  onReachable(listener: (node: NodeId, reachable: boolean) => void): Unsubscribe
  status(): ClusterStatus
}

export const DEFAULT_CLUSTER_SETTINGS: ClusterSettings = {
  tickMs: 100,
  heartbeatMs: 500,
  unreachableTimeoutMs: 60_000,
  ticktimeMs: 0,
  deadlineMs: 10_000,
  proposalsMax: 10_000,
  snapshotLogBytes: 1024 * 1024,
  turnChangesMax: 50, // A few milliseconds of work in a process that has just started.
  sliceQueues: 4096, // Tens of milliseconds, if the queues are dormant.
}

/** No majority, no leader or no answer before the deadline: the command may or may not take effect later. */
export type Unavailable = {
  readonly kind: 'unavailable'
  readonly text: string
  /** The change was refused before it was submitted, so it cannot take effect. */
  readonly isNotSubmitted?: true
}

export type ProposeOutcome = Result<CommandOk, DomainError | Unavailable>

export type ProposeDone = (outcome: ProposeOutcome) => void

export type BarrierDone = (error?: Unavailable) => void

export type RequestError = { readonly kind: 'unavailable' | 'timeout' | 'refused'; readonly text: string }

export type RequestDone = (response: Result<Uint8Array, RequestError>) => void

/** The handler may respond now or later. Only its first response is sent. */
export type RequestHandler = (
  from: NodeId,
  payload: Uint8Array,
  answer: (response: Result<Uint8Array, string>) => void,
) => void
