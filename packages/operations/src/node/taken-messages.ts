/**
 * Messages that somebody has taken over HTTP and has yet to answer for. Each batch is held by a client inside this process: what is not
 * answered in time comes back when that client goes. Whichever node is asked hands the answer on to the one that the token names.
 */
import { randomUUID } from 'node:crypto'
import type { Timer, Timers } from '@warren/kernel'

/** By the numbers of the messages in their batch; `all` for those that are left. */
export type TakenTags = readonly number[] | 'all'

export type TakenAnswer = {
  readonly ack: TakenTags
  /** Back to the queue. */
  readonly requeue: TakenTags
  /** Dead-lettered, or dropped. */
  readonly reject: TakenTags
}

export interface TakenBatch {
  readonly user: string
  /** Carries out the answer. How many are left; a text when it names what is not there, and then nothing happens. */
  settle(answer: TakenAnswer): Promise<number | string>
  /** All that is left comes back. */
  release(): void
}

/** `left` messages have no answer yet; `refusal`: the answer makes no sense. */
export type SettledBatch = { readonly left: number } | { readonly refusal: string }

const BATCHES_MAX = 1_000

export class TakenMessages {
  readonly #batches = new Map<string, { readonly batch: TakenBatch; readonly timer: Timer }>()
  readonly #timers: Timers

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** False when too many wait for their answers. */
  get hasRoom(): boolean {
    return this.#batches.size < BATCHES_MAX
  }

  /** The token to answer with, until that time has passed. */
  add(node: string, batch: TakenBatch, timeMs: number): string {
    const token = `${randomUUID()}.${node}`
    const timer = this.#timers.after(timeMs, () => this.#end(token))
    this.#batches.set(token, { batch, timer })
    return token
  }

  /** Null for one that is not here, or is another user's. */
  async settle(token: string, user: string, answer: TakenAnswer): Promise<SettledBatch | null> {
    const batch = this.#batches.get(token)?.batch
    if (batch === undefined || batch.user !== user) return null
    try {
      const left = await batch.settle(answer)
      if (typeof left === 'string') return { refusal: left }
      if (left === 0) this.#end(token)
      return { left }
    } catch {
      this.#end(token) // Its client is gone, and so the messages are back.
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
