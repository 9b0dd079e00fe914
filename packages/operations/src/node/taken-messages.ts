/**
 * Messages that were taken over HTTP and are not settled yet. An in-process session holds each batch. If the batch is
 * not settled in time, the session closes and the messages are requeued. The token names the node, so that any node can
 * forward a settlement.
 */
import { randomUUID } from 'node:crypto'
import type { Timer, Timers } from '@warren/kernel'

/** The tags of messages in their batch; `all` means the unsettled ones. */
export type TakenTags = readonly number[] | 'all'

export type TakenAnswer = {
  readonly ack: TakenTags
  readonly requeue: TakenTags
  /** Rejected messages are dead-lettered or dropped. */
  readonly reject: TakenTags
}

export interface TakenBatch {
  readonly user: string
  /**
   * Resolves to the number of unsettled messages, or to an error text for an invalid tag, in which case nothing is
   * settled.
   */
  settle(answer: TakenAnswer): Promise<number | string>
  /** Requeues the unsettled messages. */
  release(): void
}

/** `left` counts the unsettled messages. `refusal` explains an invalid settlement. */
export type SettledBatch = { readonly left: number } | { readonly refusal: string }

const BATCHES_MAX = 1_000

export class TakenMessages {
  readonly #batches = new Map<string, { readonly batch: TakenBatch; readonly timer: Timer }>()
  readonly #timers: Timers

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** False if too many batches are unsettled. */
  get hasCapacity(): boolean {
    return this.#batches.size < BATCHES_MAX
  }

  /** Returns the token of the batch, which is valid for `timeMs`. */
  add(node: string, batch: TakenBatch, timeMs: number): string {
    const token = `${randomUUID()}.${node}`
    const timer = this.#timers.after(timeMs, () => this.#end(token))
    this.#batches.set(token, { batch, timer })
    return token
  }

  /** Null for an unknown token, or for the batch of another user. */
  async settle(token: string, user: string, answer: TakenAnswer): Promise<SettledBatch | null> {
    const batch = this.#batches.get(token)?.batch
    if (batch === undefined || batch.user !== user) return null
    try {
      const left = await batch.settle(answer)
      if (typeof left === 'string') return { refusal: left }
      if (left === 0) this.#end(token)
      return { left }
    } catch {
      this.#end(token) // The session has closed, so the messages have been requeued.
      return null
    }
  }

  #end(token: string): void {
    const known = this.#batches.get(token)
    if (known === undefined) return
    known.timer.cancel()
    this.#batches.delete(token)
    known.batch.release()
  }
}
