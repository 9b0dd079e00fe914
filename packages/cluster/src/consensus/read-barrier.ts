/**
 * Read barriers using ReadIndex (Raft §8): the leader reports its commit index, and the caller continues once that
 * index is applied locally. One round runs at a time. Callers that arrive during a round share the next one, because an
 * index requested before their call may miss later commits.
 */
import type { ReadState } from '@warren/raft'
import type { BarrierDone } from '../interfaces/metadata-access.ts'

type Waiter = { deadlineMs: number; readonly done: BarrierDone; readonly awaitsIndex: boolean }

interface ReadBarrierOptions {
  /** Starts a round. Returns false if no leader is known. */
  readonly ask: (context: number) => boolean
  readonly retryMs: number
  readonly waitersMax: number
}

export class ReadBarrier {
  readonly #options: ReadBarrierOptions
  /** Waiters for the next round. */
  #next: Waiter[] = []
  /** Waiters of the current round. */
  #asked: Waiter[] = []
  #context = 0
  #askedAtMs = 0
  /** The context of the last round that was refused or ended without a response. */
  #lostContext: number | undefined = undefined
  /** Rounds whose index is known but not yet applied, in index order. */
  #confirmed: { readonly index: number; readonly waiters: readonly Waiter[] }[] = []

  constructor(options: ReadBarrierOptions) {
    this.#options = options
  }

  /** Returns false if too many callers are waiting. Without `awaitsIndex`, the caller waits only for the majority. */
  add(deadlineMs: number, done: BarrierDone, awaitsIndex = true): boolean {
    if (this.#next.length >= this.#options.waitersMax) return false
    this.#next.push({ deadlineMs, done, awaitsIndex })
    return true
  }

  /** Starts a round if callers wait and none is running, or repeats a round that got no response. */
  advance(nowMs: number): void {
    const isUnderWay = this.#asked.length > 0
    if (isUnderWay && nowMs - this.#askedAtMs < this.#options.retryMs) return
    if (!isUnderWay && this.#next.length === 0) return
    this.#context += 1
    if (!this.#options.ask(this.#context)) return
    this.#askedAtMs = nowMs
    for (const waiter of this.#next) this.#asked.push(waiter)
    this.#next = []
  }

  confirmed(state: ReadState): void {
    if (state.context !== this.#context || this.#asked.length === 0) return // The round was abandoned.
    const asked = this.#asked
    this.#confirmed.push({ index: state.index, waiters: asked.filter(({ awaitsIndex }) => awaitsIndex) })
    this.#asked = []
    for (const { awaitsIndex, done } of asked) if (!awaitsIndex) done()
  }

  /** The round is not repeated at once, because a restarted former leader refuses every round until the election. */
  lost(context: number): void {
    if (context === this.#context) this.#lostContext = context
  }

  /** Lets `advance` repeat a lost round. Called at each tick, and when the leader changes. */
  retryLost(): void {
    if (this.#lostContext === this.#context) this.#askedAtMs = Number.NEGATIVE_INFINITY
  }

  /** Repeats all rounds in a new lineage, whose log may never reach an index that the old lineage has reported. */
  restart(): void {
    this.#next = [...this.#confirmed.flatMap(({ waiters }) => waiters), ...this.#asked, ...this.#next]
    this.#confirmed = []
    this.#asked = []
  }

  applied(index: number): void {
    while (this.#confirmed.length > 0) {
      const first = this.#confirmed[0]
      if (first === undefined || first.index > index) return
      this.#confirmed.shift()
      for (const waiter of first.waiters) waiter.done()
    }
  }

  postpone(delayMs: number): void {
    for (const waiters of [this.#next, this.#asked, ...this.#confirmed.map((round) => round.waiters)])
      for (const waiter of waiters) waiter.deadlineMs += delayMs
  }

  tick(nowMs: number): void {
    // Callbacks run only after all lists are updated, because a callback may add another barrier.
    const expired: Waiter[] = []
    this.#next = unexpired(this.#next, nowMs, expired)
    this.#asked = unexpired(this.#asked, nowMs, expired)
    this.#confirmed = this.#confirmed.map(({ index, waiters }) => ({
      index,
      waiters: unexpired(waiters, nowMs, expired),
    }))
    for (const waiter of expired) {
      waiter.done({ kind: 'unavailable', text: 'no majority of the disc nodes confirmed the read in time' })
    }
    this.retryLost()
    this.advance(nowMs)
  }

  failAll(): void {
    this.tick(Number.POSITIVE_INFINITY)
  }
}

function unexpired(waiters: readonly Waiter[], nowMs: number, expired: Waiter[]): Waiter[] {
  const remaining: Waiter[] = []
  for (const waiter of waiters) {
    if (nowMs < waiter.deadlineMs) remaining.push(waiter)
    else expired.push(waiter)
  }
  return remaining
}
