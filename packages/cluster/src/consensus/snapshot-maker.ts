/**
 * Makes snapshots of the state machine: when the log has grown enough to be worth it (then stores it and forgets the
 * log behind it), and when a peer lags behind what the log still has (then hands it to the node). A piece per turn, so
 * that a large state does not stall heartbeats; one snapshot at a time.
 */
import type { Timers } from '@warren/kernel'
import type { RaftNode } from '@warren/raft'
import type { RaftStore } from '../interfaces/raft-store.ts'

/** The pieces joined are the state as of when it was begun. */
export interface SnapshotParts {
  next(): Uint8Array | undefined
}

interface SnapshotMakerOptions {
  readonly node: RaftNode
  readonly store: RaftStore
  readonly timers: Timers
  readonly logBytesMax: number
  /** Of the snapshot on disk, if there is one. */
  readonly stateBytes: number
  readonly begin: () => SnapshotParts
  /** The node was given a snapshot to send. */
  readonly made: () => void
  readonly failed: (error: Error) => void
}

type Making = {
  readonly index: number
  readonly parts: SnapshotParts
  readonly pieces: Uint8Array[]
  /** To be stored, so that the log behind it can go; else only to be sent. */
  readonly isForLog: boolean
}

// Entries kept behind a snapshot: a peer that was away for a moment catches up from the log instead of by a snapshot.
const ENTRIES_KEPT = 500
// What is to be applied again after a start, at most: about a second. One small entry changes thousands of mirrored queues.
const CHANGES_MAX = 250_000
// A log that is read back after a start is committed far beyond what is applied: a snapshot now would soon be of little use.
const UNAPPLIED_MAX = 500
// A turn's share of the work of joining the pieces.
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

  constructor(options: SnapshotMakerOptions) {
    this.#options = options
    this.#stateBytes = options.stateBytes
  }

  /** An entry was applied, and made so many changes. */
  applied(changes: number): void {
    this.#changesSinceLast += changes
  }

  /** After each turn. `isNeeded`: a peer waits for a snapshot. */
  consider(isNeeded: boolean): void {
    const { node, begin } = this.#options
    if (isNeeded) this.#isNeeded = true
    if (this.#isStopped || this.#making !== undefined || this.#isStoring) return
    const isForLog = this.#logIsLong()
    if ((!this.#isNeeded && !isForLog) || node.appliedIndex === 0) return
    const making = { index: node.appliedIndex, parts: begin(), pieces: [], isForLog }
    this.#making = making
    if (isForLog) this.#changesSinceLast = 0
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
   * The log has grown by the threshold, and by as much as the state it would be replaced with: at most half the writing is snapshots. Or
   * it takes long to apply.
   */
  #logIsLong(): boolean {
    const { node, logBytesMax } = this.#options
    if (node.commitIndex - node.appliedIndex > UNAPPLIED_MAX) return false
    if (this.#changesSinceLast > CHANGES_MAX) return true
    return node.logBytes - this.#bytesAtLast > Math.max(logBytesMax, this.#stateBytes)
  }

  #step(making: Making): void {
    if (this.#making !== making) return // Abandoned, and perhaps another one begun.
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

  /** Joins the pieces, a part of them at a time: memory that was never touched takes as long as encoding what goes there. */
  #join(making: Making, joined: { readonly state: Uint8Array; at: number }): void {
    if (this.#making !== making) return // Abandoned.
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
    if (snapshot === undefined) return // The leader's snapshot is about to replace all this.
    if (this.#isNeeded) {
      this.#isNeeded = false
      node.supplySnapshot(snapshot)
      made()
    }
    if (!making.isForLog) return
    const upTo = making.index - ENTRIES_KEPT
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
