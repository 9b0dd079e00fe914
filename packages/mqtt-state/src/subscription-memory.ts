/**
 * Charges the bindings of MQTT subscriptions to the node's account. Every node has all of them, also those of offline
 * sessions, so each derives the charge from the metadata, and a restart needs no more memory than was admitted.
 */

import type { MemoryRefusal } from '@warren/broker'
import type { BrokerContext } from '@warren/session'

/** Bindings outlast their connections, so MQTT leaves this part of the share to the consumers that drain queues. */
const RESERVED_PART = 0.25
/** A connection may always have this much that ends with it, so that a greedy client does not lock out the others. */
const ALLOWANCE_BYTES = 16_384

/** The heap memory of a connected client's subscription, besides its binding. */
export function subscriptionBytes(filter: string): number {
  return (filter.includes('.') ? 1_900 : 1_300) + 4 * filter.length
}

export class SubscriptionMemory {
  readonly #broker: Pick<BrokerContext, 'metadata' | 'account'>
  #chargedBytes = 0

  constructor(broker: Pick<BrokerContext, 'metadata' | 'account'>) {
    this.#broker = broker
  }

  /** Called every second, and before new subscriptions are checked. O(vhosts). */
  update(): void {
    const { account, metadata } = this.#broker
    const bytes = metadata.metadata.mqttSubscriptionBytes
    account.charge('subscription', bytes)
    account.release('subscription', this.#chargedBytes)
    this.#chargedBytes = bytes
  }

  /** `heldBytes` is what the connection has already, and undefined if the new state outlasts the connection. */
  check(bytes: number, heldBytes: number | undefined): MemoryRefusal | undefined {
    if (heldBytes !== undefined && heldBytes + bytes <= ALLOWANCE_BYTES) return undefined
    const { account } = this.#broker
    return account.check('subscription', bytes + RESERVED_PART * account.node.shares.subscription.limitBytes)
  }
}
