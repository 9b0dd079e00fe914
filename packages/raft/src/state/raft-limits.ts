export type RaftLimits = {
  /** The election timeout is random in [electionTicks, 2 * electionTicks). Also the period of the quorum check. */
  readonly electionTicks: number
  readonly heartbeatTicks: number
  /** The size of the entries in one append. A single entry may exceed it. */
  readonly appendBytesMax: number
  /** Unanswered appends per peer. */
  readonly appendsInFlightMax: number
  readonly snapshotPieceBytes: number
  readonly snapshotPiecesInFlightMax: number
  /** The size of the leader's uncommitted entries, above which proposals fail with `tooManyPending`. */
  readonly pendingBytesMax: number
  readonly pendingReadsMax: number
  /** Committed entries per Ready, so that applying them does not block the event loop. */
  readonly applyEntriesMax: number
}

export const DEFAULT_RAFT_LIMITS: RaftLimits = {
  electionTicks: 10,
  heartbeatTicks: 1,
  appendBytesMax: 256 * 1024,
  appendsInFlightMax: 32,
  snapshotPieceBytes: 256 * 1024, // A heartbeat waits behind at most the pieces in flight: 1 MiB.
  snapshotPiecesInFlightMax: 4,
  pendingBytesMax: 16 * 1024 * 1024,
  pendingReadsMax: 4096,
  applyEntriesMax: 64, // About 3 ms when a freshly started process replays its log.
}
