/** The output of a `RaftNode`. The host makes no decisions: it persists, sends and applies. */
import type { Configuration, InvalidChange, PeerId } from './configuration.ts'
import type { Entry, HardState, Message, Snapshot } from './message.ts'

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader' | 'learner'

/** The read with this context may be served once this server has applied `index`. */
export type ReadState = { readonly context: number; readonly index: number }

export type RoleChange = { readonly role: Role; readonly term: number; readonly leader: PeerId | undefined }

/**
 * One turn's work, which the host performs in this order:
 *
 * 1. Send `messagesNow`, which do not depend on this Ready being persisted.
 * 2. Persist `snapshot`, `entries` and `hardState`, in that order, and sync if `mustSync`. Persisting an entry replaces
 *    all stored entries from its index on.
 * 3. Send `messages`.
 * 4. If there is a `snapshot`, restore the state machine from it.
 * 5. Call `advance(ready)`.
 *
 * `committed` entries are already on this node's disk and may be applied, in order, at any time before `advance`.
 * `readStates`, `readsLost`, `roleChange` and `snapshotNeeded` may also be handled immediately. There is no other Ready
 * until `advance`, but `takeMessagesNow()` may return more messages.
 */
export type Ready = {
  readonly messagesNow: readonly Message[]
  /** Present when term, vote or commit index changed. */
  readonly hardState: HardState | undefined
  /** A received snapshot; it replaces the whole log and the state machine. */
  readonly snapshot: Snapshot | undefined
  readonly entries: readonly Entry[]
  /** False if only the commit index changed. */
  readonly mustSync: boolean
  readonly messages: readonly Message[]
  /** The entries to apply. Empty entries are included, so that the applied index advances. */
  readonly committed: readonly Entry[]
  readonly readStates: readonly ReadState[]
  /** The contexts of reads that were refused, timed out or interrupted by a leader change. The host should retry. */
  readonly readsLost: readonly number[]
  readonly roleChange: RoleChange | undefined
  /** Set when an append or truncation changed the active configuration, which may be uncommitted. */
  readonly configuration: Configuration | undefined
  /** A peer needs compacted entries, so the host must call `supplySnapshot`. Repeated every few ticks until then. */
  readonly snapshotNeeded: boolean
}

type NotLeader = { readonly kind: 'notLeader'; readonly leader: PeerId | undefined }

/** `tooManyPending` and `transferring` are temporary, and the proposal can be retried. */
export type ProposeError =
  NotLeader | { readonly kind: 'tooManyPending' } | { readonly kind: 'transferring'; readonly to: PeerId }

export type ConfigurationError =
  | ProposeError
  | InvalidChange
  /** The previous change is not committed yet. */
  | { readonly kind: 'changeInProgress' }
  /** No entry of this leader's own term is committed yet (Ongaro 2015, "bug in single-server membership changes"). */
  | { readonly kind: 'termNotCommitted' }
  /** Promoting a lagging learner could leave the group without a working majority. */
  | { readonly kind: 'learnerBehind'; readonly peer: PeerId; readonly entriesBehind: number }

export type ReadIndexError = NotLeader | { readonly kind: 'tooManyPending' }

export type TransferError = NotLeader | { readonly kind: 'notVoter'; readonly peer: PeerId }

/** The position of an accepted proposal. It is committed when an entry with this index and term is applied. */
export type Proposed = { readonly index: number; readonly term: number }

/** The leader's view of one peer's replication. */
export type PeerProgress = {
  readonly state: 'probe' | 'replicate' | 'snapshot'
  /** The highest index known to be persisted by the peer. */
  readonly matchIndex: number
  readonly nextIndex: number
  /** The peer has responded since the last quorum check. */
  readonly isActive: boolean
}
