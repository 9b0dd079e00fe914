/** The claimed messages of one queue (`DeliveryClaims`) whose consumers have yet to subscribe again. */
import { grouped, type LogIndex } from '@warren/kernel'
import type { QueueMachine } from '@warren/queue'
import type { ConsumeOptions } from '../../../queue-operations.ts'
import type { LocalRequest } from '../pump/queue-pump.ts'

/** Identifies a consumer in the cluster, across its subscriptions at different leaders. */
export type ConsumerIdentity = Pick<ConsumeOptions, 'connectionId' | 'channelName' | 'consumerTag'>

/** What one consumer holds of a queue. The consumer tag is empty for `basic.get`. */
export interface Claim extends ConsumerIdentity {
  readonly indexes: readonly LogIndex[]
}

export class ClaimedMessages {
  readonly #consumerKeys = new Map<LogIndex, string>()

  get isEmpty(): boolean {
    return this.#consumerKeys.size === 0
  }

  add(claim: Claim): void {
    const key = keyOf(claim)
    for (const index of claim.indexes) this.#consumerKeys.set(index, key)
  }

  settled(index: LogIndex): void {
    this.#consumerKeys.delete(index)
  }

  /** Consumers that have subscribed again continue where they were. O(claimed + consumers). */
  resume(machine: QueueMachine<LocalRequest>): void {
    const held = grouped(this.#consumerKeys.keys(), (index) => this.#consumerKeys.get(index))
    for (const consumer of machine.consumers()) {
      const indexes = held.get(keyOf(consumer.request.options))
      if (indexes === undefined) continue
      machine.resume(consumer, indexes)
      for (const index of indexes) this.#consumerKeys.delete(index)
    }
  }
}

function keyOf({ connectionId, channelName, consumerTag }: ConsumerIdentity): string {
  return JSON.stringify([connectionId, channelName, consumerTag])
}
