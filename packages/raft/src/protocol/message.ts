/** The messages between members, named as in the Raft paper. Any message may be lost, duplicated or reordered. */
import type { Configuration, PeerId } from './configuration.ts'

export type EntryKind = 'command' | 'configuration' | 'empty'

/** A log entry. A new leader's first entry is `empty` (Raft §8). Indexes and terms start at 1. */
export type Entry = {
  readonly index: number
  readonly term: number
  readonly kind: EntryKind
  /** Opaque to Raft: a command, or data that is applied together with a configuration or the start of a term. */
  readonly data: Uint8Array
  /** The whole new configuration. Present exactly if `kind` is `configuration`. */
  readonly configuration?: Configuration
}

/** The state that must survive a restart, besides the entries. `commitIndex` is a hint and may be stale. */
export type HardState = {
  readonly term: number
  readonly votedFor: PeerId | undefined
  readonly commitIndex: number
}

/** The state machine after applying `index`. It replaces all entries up to that index. */
export type Snapshot = {
  readonly index: number
  readonly term: number
  /** The configuration at `index`. */
  readonly configuration: Configuration
  readonly state: Uint8Array
}

type Header<Kind extends string> = {
  readonly kind: Kind
  readonly from: PeerId
  readonly to: PeerId
  /** The sender's term, except in a pre-vote (see `RequestVote`). */
  readonly term: number
}

/** In a pre-vote, `term` is the term the sender would campaign in, and no state changes (dissertation §9.6). */
export type RequestVote = Header<'requestVote'> & {
  readonly preVote: boolean
  readonly lastIndex: number
  readonly lastTerm: number
  /** The leader ordered this election as a leadership transfer, so voters ignore its lease. */
  readonly transfer: boolean
}

/** A granted pre-vote repeats the request's term. A refusal carries the voter's own term. */
export type RequestVoteReply = Header<'requestVoteReply'> & {
  readonly preVote: boolean
  readonly granted: boolean
}

export type AppendEntries = Header<'appendEntries'> & {
  readonly previousIndex: number
  readonly previousTerm: number
  readonly entries: readonly Entry[]
  readonly commitIndex: number
  /**
   * The highest index that the leader has persisted, from which the receiver may infer commits (RAFT-4). The receiver
   * may defer accepting later entries until this index covers them. It is 0 if the two servers do not form a majority,
   * or if the leader needs the reply at once.
   */
  readonly stableIndex: number
  /** The append only updates the commit index and stable index, so the receiver does not send an acceptance. */
  readonly isNews: boolean
}

/**
 * If accepted, the follower's log matches the leader's up to `matchIndex` and is persisted. If rejected, the follower
 * has no matching entry at `rejectedIndex`, and the logs can match at most up to `hintIndex`, where the follower has
 * `hintTerm`.
 */
export type AppendEntriesReply = Header<'appendEntriesReply'> & {
  readonly accepted: boolean
  readonly matchIndex: number
  readonly rejectedIndex: number
  readonly hintIndex: number
  readonly hintTerm: number
}

/** Resets the followers' election timers and confirms leadership for all reads up to round `readRound`. */
export type Heartbeat = Header<'heartbeat'> & {
  /** At most the receiver's match index. `commitTerm` protects a receiver that has since lost its log. */
  readonly commitIndex: number
  readonly commitTerm: number
  readonly readRound: number
}

/** `lastIndex` is the end of the sender's log, if given. It reveals that a memory-only learner has lost its log. */
export type HeartbeatReply = Header<'heartbeatReply'> & {
  readonly readRound: number
  readonly lastIndex: number | undefined
}

/** A piece of the snapshot's state, starting at `offset`. `done` marks the last piece. */
export type InstallSnapshot = Header<'installSnapshot'> & {
  readonly snapshotIndex: number
  readonly snapshotTerm: number
  readonly configuration: Configuration
  readonly offset: number
  readonly totalBytes: number
  readonly piece: Uint8Array
  readonly done: boolean
}

/** `installed`: the follower has persisted the snapshot or its entries. Otherwise resume at `receivedBytes`. */
export type InstallSnapshotReply = Header<'installSnapshotReply'> & {
  readonly snapshotIndex: number
  readonly receivedBytes: number
  readonly installed: boolean
}

/** Leadership transfer: the receiver must campaign immediately (dissertation §3.10). */
type TimeoutNow = Header<'timeoutNow'>

/** A follower requests a read barrier. The follower chooses `context` to identify the request. */
export type ReadIndex = Header<'readIndex'> & { readonly context: number }

/** If `granted`, the read may be served once `index` is applied. Otherwise the follower should retry. */
export type ReadIndexReply = Header<'readIndexReply'> & {
  readonly context: number
  readonly index: number
  readonly granted: boolean
}

export type Message =
  | RequestVote
  | RequestVoteReply
  | AppendEntries
  | AppendEntriesReply
  | Heartbeat
  | HeartbeatReply
  | InstallSnapshot
  | InstallSnapshotReply
  | TimeoutNow
  | ReadIndex
  | ReadIndexReply
