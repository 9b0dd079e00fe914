/**
 * Admits the memory of connected clients' subscriptions and wills. The bindings of subscriptions are definitions, and
 * are charged as such when they are proposed.
 */

import type { VhostName } from '@warren/kernel'
import type { MemoryRefusal } from '@warren/resources'
import type { BrokerContext } from '@warren/session'

/** MQTT leaves this part of the share to the consumers that drain queues. */
const RESERVED_PART = 0.25
/** A connection may always have this much that ends with it, so that a greedy client does not lock out the others. */
const ALLOWANCE_BYTES = 16_384

/** The heap memory of a connected client's subscription, besides its binding. */
export function subscriptionBytes(filter: string): number {
  return (filter.includes('.') ? 1_900 : 1_300) + 4 * filter.length
}

export class SubscriptionMemory {
  readonly #broker: Pick<BrokerContext, 'account'>

  constructor(broker: Pick<BrokerContext, 'account'>) {
    this.#broker = broker
  }

  /** `heldBytes` is what the connection has already, and undefined if the new state outlasts the connection. */
  check(vhost: VhostName, bytes: number, heldBytes: number | undefined): MemoryRefusal | undefined {
    const account = this.#broker.account.ofVhost(vhost)
    const isInAllowance = heldBytes !== undefined && heldBytes + bytes <= ALLOWANCE_BYTES
    const isInVhostReserve = bytes <= (account.vhost?.unusedReserveBytes('subscription') ?? 0)
    if (isInAllowance || isInVhostReserve) return undefined

    return account.check('subscription', bytes + RESERVED_PART * account.node.shares.subscription.limitBytes)
  }
}
