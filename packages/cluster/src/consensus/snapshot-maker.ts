/**
 * Creates snapshots of the state machine, one at a time: to compact a long log, or for a peer that needs entries which
 * the log no longer has. The work is spread over turns, so that a large state does not delay heartbeats.
 */
import type { Clock, Timers } from '@warren/kernel'
import type { RaftNode } from '@warren/raft'
import type { RaftStore } from '../interfaces/raft-store.ts'

/** The concatenated parts are the state at the time when the snapshot was started. */
export interface SnapshotParts {
  /** While true, the state must not change. */
  readonly isCollecting?: boolean
  next(): Uint8Array | undefined
}

interface SnapshotMakerOptions {
  readonly node: RaftNode
  readonly store: RaftStore
  readonly clock: Clock
  readonly timers: Timers
  readonly logBytesMax: number
  /** The size of the stored snapshot, or 0 if there is none. */
  readonly stateBytes: number
  readonly begin: () => SnapshotParts
  /** Called when the Raft node has been given a snapshot to send. */
  readonly made: () => void
  readonly failed: (error: Error) => void
}

type Making = {
  readonly index: number
  readonly parts: SnapshotParts
  readonly pieces: Uint8Array[]
  /** Whether the snapshot is stored to compact the log. Otherwise it is only sent. */
  readonly isForLog: boolean
}

// Entries retained before a snapshot, so that a briefly disconnected peer can catch up from the log.
const TRAILING_ENTRIES = 500
// The entries are also in memory. A log that grows slowly is compacted at this size, so that the heap stays level.
const SLOW_LOG_BYTES_MAX = 128 * 1024
// That rule adds at most one snapshot in this time.
const SLOW_LOG_MS = 60_000
// Limits the replay after a restart to about a second. One small entry can change thousands of mirrored queues.
const CHANGES_MAX = 250_000
// A large state allows one change for this many of its bytes, or about one for every second record. With a fixed number,
// the total cost of the snapshots would grow with the square of the state.
const STATE_BYTES_PER_CHANGE = 400
// While the log is being replayed after a restart, a snapshot would soon be outdated.
const UNAPPLIED_MAX = 500
// How much is copied per turn when the parts are concatenated.
const JOINED_BYTES = 1024 * 1024

export class SnapshotMaker {
  readonly #options: SnapshotMakerOptions
  #making: Making | undefined = undefined
  #isStoring = false
  #isNeeded = false
  #isStopped = false
  #stateBytes: number
  #bytesAtLast = 0
  #changesSinceLast = 0
  #lastAtMs: number

  constructor(options: SnapshotMakerOptions) {
    this.#options = options
    this.#stateBytes = options.stateBytes
    this.#lastAtMs = options.clock.nowMs()
  }

  /** While true, no entry may be applied. */
  get isCollecting(): boolean {
    return this.#making?.parts.isCollecting === true
  }

  /** Counts the changes of an applied entry. */
  applied(changes: number): void {
    this.#changesSinceLast += changes
  }

  /** Called after each turn. `isNeeded` is true if a peer is waiting for a snapshot. */
  consider(isNeeded: boolean): void {
    const { node, begin } = this.#options
    if (isNeeded) this.#isNeeded = true
    if (this.#isStopped || this.#making !== undefined || this.#isStoring) return
    const isForLog = this.#logIsLong()
    if ((!this.#isNeeded && !isForLog) || node.appliedIndex === 0) return
    const making = { index: node.appliedIndex, parts: begin(), pieces: [], isForLog }
    this.#making = making
    if (isForLog) {
      this.#changesSinceLast = 0
      this.#lastAtMs = this.#options.clock.nowMs()
    }
    this.#options.timers.soon(() => this.#step(making))
  }

  abandon(): void {
    this.#making = undefined
    this.#bytesAtLast = 0
  }

  stop(): void {
    this.#isStopped = true
    this.#making = undefined
  }

  /**
   * Whether the log would take too long to replay, or has grown by both the threshold and the size of the state. The
   * second condition keeps snapshots below half of the bytes written.
   */
  #logIsLong(): boolean {
    const { node, logBytesMax, clock } = this.#options
    if (node.commitIndex - node.appliedIndex > UNAPPLIED_MAX) return false
    if (this.#changesSinceLast > Math.max(CHANGES_MAX, this.#stateBytes / STATE_BYTES_PER_CHANGE)) return true

    const grownBytes = node.logBytes - this.#bytesAtLast
    if (grownBytes <= this.#stateBytes) return false
    if (grownBytes > logBytesMax) return true
    return grownBytes > SLOW_LOG_BYTES_MAX && clock.nowMs() - this.#lastAtMs >= SLOW_LOG_MS
  }

  #step(making: Making): void {
    if (this.#making !== making) return // The snapshot was abandoned.
    const piece = making.parts.next()
    if (piece === undefined) {
      const { pieces } = making
      let bytes = 0
      for (const { length } of pieces) bytes += length
      this.#join(making, { state: new Uint8Array(bytes), at: 0 })
      return
    }
    making.pieces.push(piece)
    this.#options.timers.soon(() => this.#step(making))
  }

  /** Concatenates the parts over several turns, because touching fresh memory costs as much as the encoding. */
  #join(making: Making, joined: { readonly state: Uint8Array; at: number }): void {
    if (this.#making !== making) return
    const end = joined.at + JOINED_BYTES
    while (joined.at < end) {
      const piece = making.pieces.shift()
      if (piece === undefined) {
        this.#finish(making, joined.state)
        return
      }
      joined.state.set(piece, joined.at)
      joined.at += piece.length
    }
    this.#options.timers.soon(() => this.#join(making, joined))
  }

  #finish(making: Making, state: Uint8Array): void {
    const { node, store, made, failed } = this.#options
    this.#making = undefined
    this.#stateBytes = state.length
    const snapshot = node.snapshotAt(making.index, state)
    if (snapshot === undefined) return // A snapshot from the leader is about to replace the state.
    if (this.#isNeeded) {
      this.#isNeeded = false
      node.supplySnapshot(snapshot)
      made()
    }
    if (!making.isForLog) return
    const upTo = making.index - TRAILING_ENTRIES
    this.#isStoring = true
    store.compact(
      snapshot,
      (error) => {
        this.#isStoring = false
        if (this.#isStopped) return
        if (error !== undefined) return failed(error)
        if (upTo >= node.firstIndex) node.compact(upTo)
        this.#bytesAtLast = node.logBytes
      },
      upTo,
    )
  }
}
