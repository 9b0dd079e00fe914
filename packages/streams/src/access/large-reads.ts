/**
 * Lets the readers of a node take turns at chunks that are too large for a read buffer. Such a chunk is one message or
 * sub-batch, and each reader needs memory for all of it, from the start of the read until it has passed it on.
 *
 * LARGEREAD-1 The large chunks that readers are loading or holding fit the share `cache`, or are a single chunk.
 * LARGEREAD-2 Readers get their turns in order. While others wait, a reader that does not use its turn loses it, and one
 * that does not pass its chunk on gives it up. So the wait depends on no client.
 * LARGEREAD-3 A busy node defers deliveries, so a reader can miss its turn although it has credit. When it asks again, it
 * goes before all readers that have not begun their turns. Otherwise they could all miss their turns indefinitely.
 * LARGEREAD-4 A reader takes a turn before its user asks only while no other reader has or awaits one, and only for a
 * small part of the free share. So the node holds at most one chunk that was read ahead.
 */

import type { Timers } from '@warren/kernel'
import type { Account } from '@warren/resources'

/** A reader keeps a loaded chunk for at least one whole interval between two ticks. */
const IDLE_TICKS_MAX = 2
/** The part of the free share that a chunk may take if it is read ahead. */
const AHEAD_PART = 1 / 4

export interface LargeReader {
  /** Whether the reader waits for the disk or for the leader. */
  readonly isLoading: boolean
  /** The reader's turn has come. It calls `take` again if it still needs the chunk. */
  wake(): void
  /** Drops the chunk, and calls `release`. */
  reclaim(): void
}

interface ReadTurn {
  bytes: number
  /** False from the reader's `wake` until its next `take`. */
  isUsed: boolean
  idleTicks: number
}

export class LargeReads {
  readonly #account: Account
  readonly #timers: Pick<Timers, 'soon'>
  readonly #turns = new Map<LargeReader, ReadTurn>()
  /** With the sizes of their chunks. */
  readonly #waiting = new Map<LargeReader, number>()
  /** The readers that have missed their turns, and have not asked since. */
  readonly #late = new WeakSet<LargeReader>()
  #bytes = 0
  #isWakeDue = false

  constructor(account: Account, timers: Pick<Timers, 'soon'>) {
    this.#account = account
    this.#timers = timers
  }

  /** Returns whether the reader may load a chunk of this size. If not, it is woken when its turn comes. */
  take(reader: LargeReader, bytes: number): boolean {
    const turn = this.#turns.get(reader)
    if (turn !== undefined && bytes <= turn.bytes) {
      turn.isUsed = true
      return true
    }
    if (turn !== undefined) this.release(reader)

    // A reader that has missed its turn goes before those that have not begun theirs.
    const isLate = this.#late.delete(reader)
    if (isLate) for (const [other, { isUsed }] of this.#turns) if (!isUsed) this.#skip(other)
    if ((!isLate && this.#waiting.size > 0) || !this.#fits(bytes)) {
      this.#waiting.set(reader, bytes)
      return false
    }
    this.#begin(reader, bytes).isUsed = true
    return true
  }

  /** LARGEREAD-4. Returns whether the reader may load a chunk that its user has not asked for. The reader never waits. */
  takeAhead(reader: LargeReader, bytes: number): boolean {
    const { cache } = this.#account.node.shares
    const isAlone = this.#turns.size === 0 && this.#waiting.size === 0
    return isAlone && bytes <= AHEAD_PART * (cache.limitBytes - cache.bytes) && this.take(reader, bytes)
  }

  /** Ends the reader's turn, or its wait for one. */
  release(reader: LargeReader): void {
    const turn = this.#turns.get(reader)
    if (turn === undefined && !this.#waiting.delete(reader)) return
    this.#turns.delete(reader)
    this.#bytes -= turn?.bytes ?? 0
    if (this.#isWakeDue || this.#waiting.size === 0) return

    this.#isWakeDue = true
    this.#timers.soon(() => this.#wakeWaiting())
  }

  /** While others wait, a reader loses a turn that it does not use. */
  tick(): void {
    for (const [reader, turn] of this.#turns) {
      turn.idleTicks = reader.isLoading ? 0 : turn.idleTicks + 1
      if (turn.idleTicks >= IDLE_TICKS_MAX && this.#waiting.size > 0) reader.reclaim()
    }
  }

  /** The chunks must fit the share `cache`, unless there is only one. */
  #fits(bytes: number): boolean {
    return this.#turns.size === 0 || this.#bytes + bytes <= this.#account.node.shares.cache.limitBytes
  }

  #begin(reader: LargeReader, bytes: number): ReadTurn {
    const turn = { bytes, isUsed: false, idleTicks: 0 }
    this.#turns.set(reader, turn)
    this.#bytes += bytes
    return turn
  }

  #skip(reader: LargeReader): void {
    this.release(reader)
    this.#late.add(reader)
  }

  #wakeWaiting(): void {
    this.#isWakeDue = false
    for (const [reader, bytes] of this.#waiting) {
      if (!this.#fits(bytes)) return
      this.#waiting.delete(reader)
      const turn = this.#begin(reader, bytes)
      reader.wake()

      // A consumer reads at the end of this turn of the event loop, unless it has lost its credit or is deferred.
      this.#timers.soon(() => {
        if (!turn.isUsed && this.#turns.get(reader) === turn) this.#skip(reader)
      })
    }
  }
}
