/**
 * Tracks which part of the applied metadata is stored, while a node applies entries without waiting for its disk (DRIVER-7).
 *
 * STOREPROGRESS-1 Under a steady flow of changes, the store never catches up completely. So the progress is measured in
 * numbered checkpoints. A checkpoint records this node's queues, and is stored once all earlier writes have ended.
 */
import type { Clock, QueueUid } from '@warren/kernel'
import { PAUSE_MS_MAX, type StoreCheckpoints, type StoreLag } from '../interfaces/health.ts'

/** Each checkpoint visits all queues. */
const CHECKPOINT_INTERVAL_MS = 500

/** The numbers of the writes that the driver has stopped waiting for, and of those among them that have ended. */
interface WritesBehind {
  readonly begun: number
  readonly ended: number
}

interface Checkpoint {
  readonly queues: ReadonlySet<QueueUid>
  readonly atMs: number
}

interface StoreProgressOptions {
  readonly clock: Clock
  readonly store: { readonly isBlocked?: boolean }
  /** The queues that this node leads or mirrors in the applied state. */
  ownQueues(): ReadonlySet<QueueUid>
}

export class StoreProgress implements StoreCheckpoints {
  next = 1
  stored = 0
  readonly #options: StoreProgressOptions
  /** The last stored checkpoint. Undefined while all applied metadata is stored. */
  #last: Checkpoint | undefined = undefined
  #pending: (Checkpoint & { readonly writeCount: number }) | undefined = undefined

  constructor(options: StoreProgressOptions) {
    this.#options = options
  }

  /** See `MetadataAccess.isStored`. */
  isStored(uid: QueueUid): boolean {
    return this.#last === undefined || this.#last.queues.has(uid)
  }

  get lag(): StoreLag {
    if (this.#last === undefined) return 'none'
    const { store, clock } = this.#options
    return store.isBlocked === true || clock.nowMs() - this.#last.atMs >= PAUSE_MS_MAX ? 'overdue' : 'brief'
  }

  /** See `RaftDriverHost.setAheadOfStore`. */
  setAhead(isAhead: boolean): void {
    if (isAhead) {
      this.#last ??= this.#checkpoint()
      return
    }
    this.#last = undefined
    this.#pending = undefined
    this.stored = this.next
    this.next += 1
  }

  /** Measures the progress in checkpoints, because under a steady flow of changes the store never catches up. */
  tick(nowMs: number, writes: WritesBehind): void {
    if (this.#last === undefined) return
    if (this.#pending !== undefined) {
      if (writes.ended < this.#pending.writeCount) return
      this.#last = this.#pending
      this.#pending = undefined
      this.stored = this.next - 1
    }

    if (nowMs - this.#last.atMs < CHECKPOINT_INTERVAL_MS) return
    this.#pending = { ...this.#checkpoint(), writeCount: writes.begun }
    this.next += 1
  }

  #checkpoint(): Checkpoint {
    return { queues: this.#options.ownQueues(), atMs: this.#options.clock.nowMs() }
  }
}
