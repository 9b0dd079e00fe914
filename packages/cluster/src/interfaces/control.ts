/**
 * The port for small messages between nodes. Messages are not acknowledged, keep their order within a connection, and
 * are dropped if the peer is not connected. `rpc` implements the port over gRPC, and `sim` over a simulated network.
 */
import type { Lineage, NodeId, NodeName, Result } from '@warren/kernel'
import type { Message } from '@warren/raft'
import type { LogHistory } from '@warren/recovery'
import type { HealthReport } from './health.ts'

/** The address of a node's inter-node listener. */
export interface PeerAddress {
  readonly host: string
  readonly clusterPort: number
  /** Set if the address was found by a name, which the node there must have (NAMED-1). `rabbit@` matches any host. */
  readonly expectedName?: string | undefined
}

export interface Peer extends PeerAddress {
  readonly id: NodeId
  readonly name: NodeName
}

/** The node at the other end of an authenticated stream. */
export interface PeerIdentity {
  readonly id: NodeId
  readonly name: NodeName
  readonly incarnation: number
  /** The library and version that evaluate policy and permission patterns, if the peer reported them. */
  readonly patterns?: string
  /** Random for each start of a process. The nodes of a node group share it. Absent from ctl. */
  readonly process?: string
  /** The inter-node port. Absent from ctl. */
  readonly clusterPort?: number
  /** The version of Warren. Absent from ctl, and from the releases that are too old for this cluster. */
  readonly release?: string
}

/** A peer has refused this process, because another one has its node id (DUPLICATE-1), or may have it (DUPLICATE-2). */
export interface DuplicateRefusal {
  readonly kind: 'duplicate'
  readonly isCertain: boolean
  readonly text: string
}

export type ControlResponse = Result<Uint8Array, string>

/**
 * `diskFull` means that the remaining space is reserved for changes that the cluster needs to keep running. `heapFull`
 * means that the node has no memory for further definitions.
 */
export type Alarm = 'memory' | 'disk' | 'diskFull' | 'heapFull'

/** A vhost causes a node's shortage of the resource, so every node blocks the vhost's publishers. */
export interface VhostAlarm {
  readonly vhost: string
  readonly resource: 'memory' | 'disk'
}

/** The state that a node reports in each heartbeat. */
export interface PeerVitals {
  /** The lineage that the node follows. It drops Raft messages of any other. */
  readonly lineage: Lineage
  /** The number of lineages that precede this one. A descendant has a higher generation than its ancestor. */
  readonly generation: number
  /** The forced promotions of the lineage, and the most that the node knows of. Both are absent if it knows of none. */
  readonly promotions?: number | undefined
  readonly knownPromotions?: number | undefined
  /** Whether the node has announced itself and has not been declared down since. */
  readonly isRunning: boolean
  /** Set while a primary node that has caught up waits for the required feature flags (REQUIRED-1). */
  readonly awaitsFlags?: true | undefined
  /** The members of the same lineage that the node can reach. */
  readonly reachableNodes: readonly NodeId[]
  /** The number of client connections. */
  readonly connections: number
  readonly alarms: readonly Alarm[]
  /** The resources whose alarms are too near for automatic copies to the node (AUTOCOPY-2). Absent if there are none. */
  readonly nearAlarms?: readonly Alarm[] | undefined
  /** Absent if there are none. */
  readonly vhostAlarms?: readonly VhostAlarm[] | undefined
  /** The last block that the node's message log has synced in this incarnation (PEERLOG-1). */
  readonly syncedBlock?: number | undefined
  /** Absent if the node does not watch its disk. */
  readonly health?: HealthReport | undefined
  /** Set while the node acknowledges Raft entries that it has not stored (DRIVER-7). */
  readonly isWriteBehind?: true | undefined
}

/** The vitals that the application supplies. */
export type OwnVitals = Pick<PeerVitals, 'connections' | 'alarms' | 'nearAlarms' | 'vhostAlarms' | 'syncedBlock'>

/** A heartbeat includes the sender's address, because a receiver whose replica lags may not know the sender yet. */
export interface Heartbeat extends PeerAddress, PeerVitals {
  readonly kind: 'heartbeat'
  readonly incarnation: number
  readonly sequence: number
  readonly name: NodeName
  /** Absent while the sender restores a snapshot. */
  readonly history?: LogHistory | undefined
  readonly settings: SharedSettings
  readonly clock: { readonly wallMs: number; readonly nowMs: number }
}

/** The settings of a node on which the safety of other nodes depends (peers/peer-settings.ts). */
export interface SharedSettings {
  /** The heartbeat interval of the node's own failover timeout. */
  readonly configuredMs: number
  /** The shortest configured interval that the node knows of. */
  readonly intervalMs: number
  /** The time after which every lease that the node has granted or confirmed has ended. */
  readonly leasesLeftMs: number
  /** Whether the node continues without a majority, and whether one of its peers does. */
  readonly startsLineages: boolean
  readonly peerStartsLineages: boolean
}

/** A member's report to the leader of how far it has applied the log (see consensus/visibility). */
export interface AppliedMessage extends AppliedReport {
  readonly kind: 'applied'
  readonly lineage: Lineage
  readonly incarnation: number
}

/** The leader's notice that every node that serves clients has applied the log up to `index`. */
export interface VisibleMessage {
  readonly kind: 'seen'
  readonly lineage: Lineage
  readonly index: number
  /** The timestamp of the receiver's report, at which its lease starts. Undefined if no lease is granted. */
  readonly stampMs?: number | undefined
  /** The length of that lease, if one is granted. */
  readonly leaseMs?: number | undefined
}

export type ControlMessage =
  | { readonly kind: 'raft'; readonly lineage: Lineage; readonly message: Message }
  | Heartbeat
  | AppliedMessage
  | VisibleMessage
  | { readonly kind: 'request'; readonly id: number; readonly name: string; readonly payload: Uint8Array }
  | { readonly kind: 'response'; readonly id: number; readonly result: ControlResponse }

/**
 * - `refused`: nothing listens at the address, and the peer has no open stream to this node.
 * - `unreachable`: a timeout, no route, an unknown host, or a refusal while the peer's own stream is open.
 * - `closed`: an open stream ended.
 * - `otherVersion`: the peer runs an incompatible release.
 * - `unauthenticated`: a node responds, but the cookies or the TLS settings do not match.
 * - `rejected`: a different node or program has the address.
 */
export type DisconnectReason = 'refused' | 'unreachable' | 'closed' | 'otherVersion' | 'unauthenticated' | 'rejected'

/** Why a peer counts as unreachable although it responds. `diverged`: see DIVERGENCE-1. */
export type PeerMismatch = 'otherVersion' | 'unauthenticated' | 'diverged'

export type AskError =
  | { readonly kind: 'unreachable'; readonly text: string }
  | { readonly kind: 'cookieMismatch'; readonly text: string }
  | { readonly kind: 'versionMismatch'; readonly text: string }
  /** The process is running, but its application is stopped. */
  | { readonly kind: 'notRunning'; readonly text: string }
  /** A node without the expected name has the address. */
  | { readonly kind: 'otherNode'; readonly text: string }
  | DuplicateRefusal
  | { readonly kind: 'timeout' }
  /** The peer received the request and refused it. */
  | { readonly kind: 'refused'; readonly text: string }

export interface Question {
  readonly name: string
  readonly payload: Uint8Array
  readonly timeoutMs: number
  /** If set, a response from any other node counts as `unreachable`. */
  readonly expectedId?: NodeId | undefined
  /** The id under which this node asks, if that is not its present one. */
  readonly asId?: NodeId | undefined
}

export interface Answer {
  readonly from: PeerIdentity
  readonly payload: Uint8Array
}

export interface ControlListener {
  onMessage(peer: NodeId, message: ControlMessage): void
  /** Called when the outgoing stream to the peer is open and both sides have proven that they know the cookie. */
  onConnected(peer: NodeId): void
  /** Also called for each failed reconnection attempt. */
  onDisconnected(peer: NodeId, reason: DisconnectReason): void
  /**
   * `open`: the idle connection to a watched peer has opened. `ended`: the peer's kernel has closed it in an orderly way,
   * or the peer has announced the stop of its application. A reset or a timeout is not reported (EXIT-1).
   */
  onExitWatch?(peer: NodeId, incarnation: number, state: 'open' | 'ended'): void
  /** Handles a request from a node that need not be a member. `answer` may be called later, at most once. */
  onAsk(from: PeerIdentity, name: string, payload: Uint8Array, answer: (response: ControlResponse) => void): void
  /** If true, the control and data lanes stay open although the peer answers no keepalive (SUPERVISED-1). */
  isSupervised?(peer: NodeId): boolean
  /** The lanes to an unresponsive peer close within twice this time. It can change while they are open. */
  keepaliveMs?(): number
}

export interface ControlLanes {
  /** Undefined while the application is stopped. Messages are then dropped and requests are refused. */
  listener: ControlListener | undefined
  send(peer: NodeId, message: ControlMessage): void
  /** Sets the peers of the control and data lanes, excluding this node. Peers that are not listed are disconnected. */
  setPeers(peers: readonly Peer[]): void
  /** Sets the peers to which an idle connection is kept, for `onExitWatch`. They must have the capability `safePairs`. */
  watchExits(peers: readonly NodeId[]): void
  /** Whether that idle connection to the peer is open. */
  isWatching(peer: NodeId): boolean
  /** Sends one request to an address over a connection of its own, for example to join a cluster. */
  ask(address: PeerAddress, question: Question, done: (answer: Result<Answer, AskError>) => void): void
}

export interface AppliedReport {
  readonly index: number
  /** The range of indexes whose visibility the member's clients wait for. Both are 0 if no client waits. */
  readonly awaitedFrom: number
  readonly awaitedTo: number
  /** The time of the report, on the member's clock. */
  readonly stampMs: number
}
