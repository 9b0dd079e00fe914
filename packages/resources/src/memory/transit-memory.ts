/**
 * Bounds the memory of the messages that pass a shut gate. A gate stops a publisher only after its message has been
 * accepted, so a thousand publishers can exceed the gate's budget by a thousand messages.
 *
 * TRANSIT-1 An accepted message is never dropped for a budget. If it meets shut gates, it is charged to its vhost's
 * `transit` memory until the backlogs behind all of them have drained, even if its connection closes.
 * TRANSIT-2 While that memory is used up, a publish to a target with a shut gate waits before it is dispatched, and a
 * fan-out waits between its pieces. Publishes to other targets, and those of other vhosts, continue.
 * TRANSIT-3 A waiting message is charged to `transit` too, and waits only for its target's gate. So the memory drains
 * without further input from any client, whatever the size of the share, and `MemoryGuard` can stop reading the vhost's
 * large messages until it has (GUARD-8).
 */
import type { VhostName } from '@warren/kernel'
import type { FlowGate } from '../flow-gate.ts'
import type { Account } from './account.ts'
import type { Lease } from './lease.ts'

/** Hot. TRANSIT-2. A vhost that holds nothing never waits, because no event of its own would end the wait. */
export function isTransitFull(account: Account): boolean {
  const heldBytes = account.vhost?.bytes.transit ?? 0
  return heldBytes > 0 && account.isFull('transit')
}

export class TransitMemory {
  readonly #account: Account
  /** The leases of each shut gate, by vhost. */
  readonly #leases = new Map<FlowGate, Map<VhostName, Lease>>()

  constructor(account: Account) {
    this.#account = account
  }

  /** TRANSIT-1. Does nothing if the gate is open. */
  charge(gate: FlowGate, vhost: VhostName, bytes: number): void {
    const backlogGate = gate.backlogGate ?? gate
    if (!backlogGate.isShut) return

    const leases = this.#leasesOf(backlogGate)
    const lease = leases.get(vhost) ?? this.#account.ofVhost(vhost).lease('transit')
    leases.set(vhost, lease)
    lease.grow(bytes)
  }

  /** As `charge`, for a message that has met several gates. It takes over the array, and counts the message once. */
  chargeForAll(gates: FlowGate[], vhost: VhostName, bytes: number): void {
    const [first] = gates
    if (first !== undefined && gates.every((gate) => gate === first)) {
      this.charge(first, vhost, bytes)
      return
    }

    const lease = this.#account.ofVhost(vhost).lease('transit')
    lease.resize(bytes)

    const waiter = {
      gateOpened(): void {
        for (let gate = gates.pop(); gate !== undefined; gate = gates.pop()) {
          const backlogGate = gate.backlogGate ?? gate
          if (!backlogGate.isShut) continue
          backlogGate.wait(waiter)
          return
        }
        lease.release()
      },
    }
    waiter.gateOpened()
  }

  #leasesOf(gate: FlowGate): Map<VhostName, Lease> {
    const known = this.#leases.get(gate)
    if (known !== undefined) return known

    const leases = new Map<VhostName, Lease>()
    this.#leases.set(gate, leases)
    gate.wait({
      gateOpened: () => {
        this.#leases.delete(gate)
        for (const lease of leases.values()) lease.release()
      },
    })
    return leases
  }
}
