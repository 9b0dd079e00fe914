/**
 * Consumes from a shovel's source queue only while messages need to move. A permanent consumer would lock exclusive
 * consumers out of an idle queue, and would take messages out of a wait queue before their TTL has run down.
 */
import type { Timer, Timers } from '@warren/kernel'
import type { QueueCounts } from '../client/channel-calls.ts'
import type { OnDemand } from '../parameters/shovel-parameter.ts'

interface DemandEnds {
  /** False while messages are in flight or a broker blocks the shovel: a poll might not be answered in time. */
  isIdle(): boolean
  source(): Promise<QueueCounts>
  /** Consumers of the queue of the same name at the destination. */
  destinationConsumers(): Promise<number>
  consume(): Promise<void>
  cancel(): Promise<void>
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
  async run(startsConsuming: boolean): Promise<void> {
    const ends = this.#ends
    let isConsuming = startsConsuming
    let demand: 'consumers' | 'backlog' | 'none' = 'none'
    while (!this.#isStopped) {
      if (ends.isIdle()) {
        demand = await this.#demand()
        if (this.#isStopped) return
        if (demand !== 'none' && !isConsuming) await ends.consume()
        if (demand === 'none' && isConsuming) await ends.cancel()
        isConsuming = demand !== 'none'
      }
      await this.#wait(demand === 'backlog' ? BACKLOG_POLL_MS : this.#settings.pollMs)
    }
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  async #demand(): Promise<'consumers' | 'backlog' | 'none'> {
    if ((await this.#ends.destinationConsumers()) > 0) return 'consumers'
    if (this.#settings.needsConsumers) return 'none'
    return (await this.#ends.source()).ready > 0 ? 'backlog' : 'none'
  }

  #wait(forMs: number): Promise<void> {
    return new Promise((wake) => {
      if (this.#isStopped) wake()
      else this.#timer = this.#timers.after(forMs, wake)
    })
  }
}
