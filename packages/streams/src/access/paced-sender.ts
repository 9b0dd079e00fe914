/**
 * Sends one stream's batches to its leader, in order. A batch with a shared message waits for the node's `CopyWindow`,
 * and the later batches wait behind it.
 *
 * COPIES-3 A stream without a leader or a majority commits nothing, so it holds no part of the window.
 */
import { LEADERLESS_MS_MAX } from '@warren/broker'
import { isBelowMinimum } from '@warren/model'
import type { Batch } from '../protocol/stream-messages.ts'
import type { CopiedMessage, CopySender, CopyWindow } from './copy-window.ts'
import type { LeaderLink } from './leader-link.ts'

export interface OutgoingBatch {
  readonly message: Batch
  readonly chunk: Buffer
  /** Defined if the batches of other streams may have the same chunk. */
  readonly shared: CopiedMessage | undefined
}

interface WaitingBatch {
  readonly batch: OutgoingBatch
  /** The messages to the leader that must not overtake the batch. */
  readonly followers: (() => void)[]
}

export class PacedSender implements CopySender {
  readonly #link: LeaderLink
  readonly #window: CopyWindow
  #waiting: WaitingBatch[] = []
  /** The sent batches that count in the window. */
  readonly #counted = new Map<OutgoingBatch, CopiedMessage>()

  constructor(link: LeaderLink, window: CopyWindow) {
    this.#link = link
    this.#window = window
  }

  /** Until then, a request that waits behind a batch must not time out, because the fan-out is making progress. */
  get earliestTimeoutMs(): number {
    return this.#waiting.length > 0 && this.#canCommit ? this.#window.progressAtMs + LEADERLESS_MS_MAX : 0
  }

  /** Hot. */
  send(batch: OutgoingBatch): void {
    if (batch.shared === undefined && this.#waiting.length === 0) this.#link.send(batch.message, batch.chunk)
    else if (this.#waiting.push({ batch, followers: [] }) === 1) this.sendWaiting()
  }

  /** Calls `send`, possibly at once, when the batches so far that `mustPrecede` have been sent or have failed. */
  after(send: () => void, mustPrecede: (batch: OutgoingBatch) => boolean = () => true): void {
    const last = this.#waiting.findLast(({ batch }) => mustPrecede(batch))
    if (last === undefined) send()
    else last.followers.push(send)
  }

  /** A new connection starts with these batches. The followers belonged to the old one, and are dropped. */
  restart(batches: readonly OutgoingBatch[]): void {
    this.#leaveWindow()
    this.#waiting = batches.map((batch) => ({ batch, followers: [] }))
    this.sendWaiting()
  }

  /** The batches are committed or have failed. */
  answered(batches: readonly OutgoingBatch[]): void {
    if (this.#counted.size > 0) for (const batch of batches) this.#uncount(batch)
    const firstWaiting = this.#waiting[0]?.batch.message.sequence ?? Number.POSITIVE_INFINITY
    if ((batches.at(-1)?.message.sequence ?? 0) < firstWaiting) return

    const answered = new Set(batches)
    const unsent = this.#waiting.filter(({ batch }) => answered.has(batch))
    this.#waiting = this.#waiting.filter(({ batch }) => !answered.has(batch))
    for (const { followers } of unsent) for (const send of followers) send()
    this.sendWaiting()
  }

  /** Call it when the stream may have lost or regained its leader or its majority. */
  check(): void {
    if (this.#canCommit) this.sendWaiting()
    else this.#leaveWindow() // A stream that commits nothing holds no part of the window.
  }

  sendWaiting(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      const { batch, followers } = next
      if (batch.shared !== undefined) {
        if (!this.#canCommit || !this.#window.take(batch.shared, this)) return
        this.#counted.set(batch, batch.shared)
      }
      this.#waiting.shift()
      this.#link.send(batch.message, batch.chunk)
      for (const send of followers) send()
    }
  }

  get #canCommit(): boolean {
    return this.#link.isConnected && !isBelowMinimum(this.#link.record)
  }

  #leaveWindow(): void {
    for (const batch of this.#counted.keys()) this.#uncount(batch)
  }

  #uncount(batch: OutgoingBatch): void {
    const shared = this.#counted.get(batch)
    this.#counted.delete(batch)
    if (shared !== undefined) this.#window.release(shared)
  }
}
