/** The port that stores Raft's state: `storage`'s RaftLog on disc nodes, `MemoryRaftStore` on ram nodes. */
import type { DiskDone, Timers } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { Entry, HardState, Snapshot } from '@warren/raft'

/** The stored state at startup. A blank node has term 0 and nothing else. */
export interface RaftRecovery {
  readonly hardState: HardState
  /** Consecutive entries. Those up to `snapshot.index` are ignored. */
  readonly entries: readonly Entry[]
  readonly snapshot: Snapshot | undefined
  /**
   * The decoded snapshot, if the caller has decoded it already. Decoding a large one takes long, so it is done in
   * steps.
   */
  readonly metadata?: Metadata
}

export interface RaftStore {
  /** Whether a write waits for disk space. Further calls may be made meanwhile, and complete in order. */
  readonly isBlocked?: boolean
  /**
   * Stores all parts with one write and one sync. They are durable when `done` is called without an error. The entries
   * replace any stored entries from the first one's index on.
   */
  persist(
    parts: {
      readonly hardState?: HardState | undefined
      readonly entries?: readonly Entry[] | undefined
      readonly snapshot?: Snapshot | undefined
    },
    done: DiskDone,
  ): void
  /** Stores the node's own snapshot and drops the entries up to `upTo`. */
  compact(snapshot: Snapshot, done: DiskDone, upTo?: number): void
}

export const BLANK_RECOVERY: RaftRecovery = {
  hardState: { term: 0, votedFor: undefined, commitIndex: 0 },
  entries: [],
  snapshot: undefined,
}

/**
 * The store of a ram node. The node is a learner, so no quorum depends on its acknowledgements, and after a restart the
 * leader replicates to it from the beginning. The entries are in the RaftNode, so nothing is kept here.
 */
export class MemoryRaftStore implements RaftStore {
  readonly #timers: Timers
  constructor(timers: Timers) {
    this.#timers = timers
  }

  persist(_parts: Parameters<RaftStore['persist']>[0], done: DiskDone): void {
    this.#timers.soon(() => done(undefined))
  }

  compact(_snapshot: Parameters<RaftStore['compact']>[0], done: DiskDone): void {
    this.#timers.soon(() => done(undefined))
  }
}
