/**
 * Consumes from a shovel's source queue only while messages need to move. A permanent consumer would lock exclusive
 * consumers out of an idle queue, and would take messages out of a wait queue before their TTL has run down. Each poll
 * is also a reading for the count of the source's messages.
 */
import type { Timer, Timers } from '@warren/kernel'
import type { Subscription } from '../carrying/recovery.ts'
import type { SourceCount } from '../carrying/source-count.ts'
import type { QueueCounts } from '../client/channel-calls.ts'
import type { OnDemand } from '../parameters/shovel-parameter.ts'

interface DemandEnds {
  readonly subscription: Pick<Subscription, 'isActive' | 'set'>
  readonly count: SourceCount
  /** False while messages are in flight or a broker blocks the shovel: a poll might not be answered in time. */
  isIdle(): boolean
  /** See `SourceReading`. */
  taken(): number
  hasExpiringMessages(): boolean
  source(): Promise<QueueCounts>
  /** Consumers of the queue of the same name at the destination. */
  destinationConsumers(): Promise<number>
  vanished(messages: number): void
}

/** Poll interval while the shovel moves a backlog that has no consumer, so that it releases the queue soon. */
const BACKLOG_POLL_MS = 100

export class DemandConsumer {
  readonly #settings: OnDemand
  readonly #ends: DemandEnds
  readonly #timers: Timers
  #timer: Timer | undefined
  #isStopped = false

  constructor(settings: OnDemand, ends: DemandEnds, timers: Timers) {
    this.#settings = settings
    this.#ends = ends
    this.#timers = timers
  }

  /** Runs until it is stopped; rejects when a broker fails. */
  async run(): Promise<void> {
    const { subscription, count } = this.#ends
    const { pollMs, needsConsumers } = this.#settings
    let hasBacklog = false
    for (let isFirst = true; !this.#isStopped; isFirst = false) {
      if (this.#ends.isIdle()) {
        const hasConsumers = (await this.#ends.destinationConsumers()) > 0
        const ready = await this.#read()
        if (this.#isStopped) return
        hasBacklog = !hasConsumers && !needsConsumers && ready > 0
        // Messages that a failure has cost are counted before new publishes can hide them.
        if (!(isFirst && count.isInDoubt)) await subscription.set(hasConsumers || hasBacklog)
      }
      await this.#wait(hasBacklog && subscription.isActive ? BACKLOG_POLL_MS : pollMs)
    }
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  /** Returns the number of ready messages. */
  async #read(): Promise<number> {
    const ends = this.#ends
    const taken = ends.taken()
    const { ready, consumers } = await ends.source()
    if (this.#isStopped || !ends.isIdle() || ends.taken() !== taken) return ready
    const hasOtherConsumers = consumers > (ends.subscription.isActive ? 1 : 0)
    const mayExpire = this.#settings.mayExpire || ends.hasExpiringMessages()
    const vanished = ends.count.observe({ ready, taken, hasOtherConsumers, mayExpire })
    if (vanished > 0) ends.vanished(vanished)
    return ready
  }

  #wait(forMs: number): Promise<void> {
    return new Promise((wake) => {
      if (this.#isStopped) wake()
      else this.#timer = this.#timers.after(forMs, wake)
    })
  }
}
