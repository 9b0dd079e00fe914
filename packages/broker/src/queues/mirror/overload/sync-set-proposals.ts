/**
 * Limits the changes of sync sets that this node has under way. One slow mirror can cause a change for every open queue.
 * Declarations, and the return of an unreachable node, would wait behind all of them or be refused.
 *
 * SYNCLIMIT-1 Further changes wait in order, which to their queues is like a slow metadata leader.
 * SYNCLIMIT-2 A change that has waited is dropped if its queue no longer wants it, as when the mirror has recovered.
 * A turn drops a bounded number of them.
 */
import { Fifo, present, type Timers } from '@warren/kernel'
import type { MirrorLeaderHost } from '../mirrored-queue.ts'

/** Enough to share the Raft log's syncs. A node applies this many in about 20 ms. */
export const UNDER_WAY_MAX = 512

/** Each dropped change lets its queue send confirms. */
export const DROPPED_MAX = 4096

type Propose = MirrorLeaderHost['propose']

export class SyncSetProposals {
  readonly #propose: Propose
  readonly #timers: Timers
  readonly #waiting = new Fifo<Parameters<Propose>>()
  #underWayCount = 0
  /** The changes that were dropped since the last pause. */
  #droppedCount = 0

  constructor(propose: Propose, timers: Timers) {
    this.#timers = timers
    this.#propose = propose
  }

  readonly propose: Propose = (command, done, isWanted) => {
    if (this.#underWayCount < UNDER_WAY_MAX && this.#waiting.size === 0) this.#send(command, done)
    else this.#waiting.push([command, done, isWanted])
  }

  #send(...[command, done]: Parameters<Propose>): void {
    this.#underWayCount += 1
    this.#propose(command, (outcome) => {
      this.#underWayCount -= 1
      done(outcome)
      this.#sendWaiting()
    })
  }

  #sendWaiting(): void {
    while (this.#underWayCount < UNDER_WAY_MAX && this.#waiting.size > 0 && this.#droppedCount < DROPPED_MAX) {
      const [command, done, isWanted] = present(this.#waiting.shift())
      if (isWanted?.() === false) this.#drop(done)
      else this.#send(command, done)
    }
  }

  #drop(done: Parameters<Propose>[1]): void {
    this.#droppedCount += 1
    if (this.#droppedCount === DROPPED_MAX) {
      this.#timers.soon(() => {
        this.#droppedCount = 0
        this.#sendWaiting()
      })
    }

    done('unknown') // Any other outcome would imply that the queue's earlier proposals can no longer take effect.
  }
}
