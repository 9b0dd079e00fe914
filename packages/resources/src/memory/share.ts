/** The node's total of one use. */
import { FlowGate } from '../flow-gate.ts'
import { isLasting, type MemoryUse, SCARCE_FACTOR } from '../memory-uses.ts'

export class Share<Waiter> {
  bytes = 0
  /** The limit while the node's memory is not scarce. */
  fullLimitBytes = 0
  /** Shut by `Account.gateIfFull`, and opened once the share has room for one of `waiters`. */
  readonly gate = new FlowGate()
  /** One account for each vhost that waits at the gate. */
  readonly waiters = new Set<Waiter>()
  readonly #node: { readonly isScarce: boolean }
  readonly #scarceFactor: number

  constructor(node: { readonly isScarce: boolean }, use: MemoryUse) {
    this.#node = node
    this.#scarceFactor = isLasting(use) ? 1 : SCARCE_FACTOR
  }

  get limitBytes(): number {
    return this.#node.isScarce ? this.scarceLimitBytes : this.fullLimitBytes
  }

  get scarceLimitBytes(): number {
    return Math.floor(this.fullLimitBytes * this.#scarceFactor)
  }
}
