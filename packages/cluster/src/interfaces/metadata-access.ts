/** What the broker needs of the cluster. `MetadataService` is its one implementation; tests may have a simpler one. */
import type { Incarnation, Lineage, NodeId, NodeName, Result } from '@warren/kernel'
import type { Command, CommandOk, DomainError, MemberRecord, MemberRole, Metadata, MetadataEvent } from '@warren/model'
import type { Unsubscribe } from './subscription.ts'

/** What this node says of itself when it joins and at each boot. */
export interface LocalMember {
  readonly id: NodeId
  readonly name: NodeName
  readonly role: MemberRole
  /** +1 at each start of the application. */
  readonly incarnation: Incarnation
  readonly host: string
  readonly clusterPort: number
  readonly amqpPort: number
  readonly version: string
  /** That its software supports: all that there are, unless it plays an older one. */
  readonly featureFlags?: readonly string[]
}

export interface ClusterSettings {
  /** Raft's unit of time: an election takes 10 to 20 silent ticks. */
  readonly tickMs: number
  /** Between heartbeats to each peer; one that is silent for more than four is suspected. */
  readonly heartbeatMs: number
  /** How long `propose` and `barrier` try. */
  readonly deadlineMs: number
  /** Proposals of this node without an outcome; more are refused. */
  readonly proposalsMax: number
  /** A snapshot is made when the Raft log has grown by this much, and by the size of the last snapshot. */
  readonly snapshotLogBytes: number
  /** So many changes of the metadata are applied in one turn, or those of one command. */
  readonly turnChangesMax: number
}

export interface MemberStatus {
  readonly record: MemberRecord
  /** This node hears it (or is it). */
  readonly reachable: boolean
}

export interface ClusterStatus {
  readonly self: NodeId
  readonly leader: NodeId | undefined
  readonly raftRole: string
  readonly term: number
  readonly commitIndex: number
  readonly appliedIndex: number
  /** The newest entry of this node's log, and the newest that a snapshot has taken the place of. */
  readonly lastIndex: number
  readonly snapshotIndex: number
  /** How long the last change took from this node's log until a majority had it. */
  readonly commitLatencyMs: number
  /** Who decides, by this node's log. */
  readonly voters: readonly NodeId[]
  readonly clusterName: string
  readonly lineage: Lineage
  /** Clients are turned away until the cluster can be reached again. */
  readonly isPaused: boolean
  /** There is no majority to ask, nor another side that could have one, and clients are served all the same (`ignore`). */
  readonly servesAlone: boolean
  /** Heard, but of another history: the two sides have not been reunited yet. */
  readonly partitioned: readonly NodeId[]
  /** The commands that help where no majority of the disc nodes can be reached, and none will by itself. */
  readonly wayOut: string | undefined
  readonly members: readonly MemberStatus[]
}

/**
 * `events` has one at least, and thousands when a node comes or goes that mirrors as many queues: step through them by index, as an
 * iterator makes an object for each until V8 has compiled the loop. `index` is the command's in the Raft log.
 */
export type EventsListener = (events: readonly MetadataEvent[], index: number) => void

export interface MetadataAccess {
  /** The local replica; the same object until a snapshot replaces it, so read it anew each time. */
  readonly metadata: Metadata
  readonly isLeader: boolean
  readonly leaderId: NodeId | undefined
  /**
   * `done` is called once, never inside this call; after a success the local replica shows the effect, and so does every other node
   * that serves clients.
   */
  propose(command: Command, done: (outcome: ProposeOutcome) => void): void
  /** `done` without an error: the local replica now holds all that was committed when `barrier` was called. */
  barrier(done: (error?: Unavailable) => void): void
  /**
   * As `barrier`, for an answer that something is not there. An error too while the other side of a partition may know of it: then that is
   * no answer, and nothing may be confirmed that rests on it.
   */
  confirmAbsence(done: (error?: Unavailable) => void): void
  /**
   * `done` without an error: every node that serves clients shows what the local replica showed when `whenSeen` was called. For answers
   * that rest on it: `propose` waits for as much by itself.
   */
  whenSeen(done: (error?: Unavailable) => void): void
  /** Listeners are called in apply order, inside apply, after the replica changed: once with all that one command did. */
  onEvents(listener: EventsListener): Unsubscribe
  /** The replica was replaced by a snapshot: everything derived from it must be rebuilt. */
  onRestored(listener: (metadata: Metadata) => void): Unsubscribe
  /** A question to a member (or to this node) over the control lane; `done` is called once, never inside this call. Default: 5 s. */
  request(node: NodeId, name: string, payload: Uint8Array, done: RequestDone, timeoutMs?: number): void
  handle(name: string, handler: RequestHandler): void
  /** This node hears it (or is it). */
  reachable(node: NodeId): boolean
  /** This node heard of, or lost, a peer. Local view; the replicated one is the nodeUp/nodeDown events. */
  onReachable(listener: (node: NodeId, reachable: boolean) => void): Unsubscribe
  status(): ClusterStatus
}

export const DEFAULT_CLUSTER_SETTINGS: ClusterSettings = {
  tickMs: 100,
  heartbeatMs: 500,
  deadlineMs: 10_000,
  proposalsMax: 10_000,
  snapshotLogBytes: 1024 * 1024,
  turnChangesMax: 50, // A few milliseconds in a process that has just begun.
}

/** No majority, no leader or no answer before the deadline: the command may or may not take effect later. */
export type Unavailable = { readonly kind: 'unavailable'; readonly text: string }

export type ProposeOutcome = Result<CommandOk, DomainError | Unavailable>

export type ProposeDone = (outcome: ProposeOutcome) => void

export type BarrierDone = (error?: Unavailable) => void

export type RequestError = { readonly kind: 'unavailable' | 'timeout' | 'refused'; readonly text: string }

export type RequestDone = (response: Result<Uint8Array, RequestError>) => void

/** Answers once, now or later; later answers are dropped. */
export type RequestHandler = (
  from: NodeId,
  payload: Uint8Array,
  answer: (response: Result<Uint8Array, string>) => void,
) => void
