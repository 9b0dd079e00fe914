/**
 * The credit of a consumer whose client states how many further deliveries it takes (AMQP 1.0 §2.6.7). Unlike a prefetch
 * limit, it does not return with a settlement. It outlives the subscription at one leader, as does a pending drain.
 */
import type { ConsumerHandle } from '@warren/broker'

/** Keeps the count a small integer. A protocol that has more credit sets it again before this much is used. */
export const LINK_CREDIT_MAX = 0x3fffffff

export class LinkCredit {
  left = 0
  readonly #isOutputFull: () => boolean
  #handle: ConsumerHandle | undefined = undefined
  #drained: (() => void) | undefined = undefined
  /** Identifies the latest question to the queue. An answer to an earlier one says nothing about the present credit. */
  #attempt = 0

  /** `isOutputFull` says whether a delivery was refused despite the credit. `resumeDrain` is called when that ends. */
  constructor(isOutputFull: () => boolean) {
    this.#isOutputFull = isOutputFull
  }

  /** The consumer has subscribed at a leader, or has lost it. */
  attach(handle: ConsumerHandle | undefined): void {
    this.#handle = handle
    this.#attempt += 1
    handle?.setCredit(this.left)
    this.resumeDrain()
  }

  /** Hot. */
  use(): void {
    this.left -= 1
  }

  /** Replaces the credit and abandons a pending drain. With `drained`, starts a new one. */
  set(credit: number, drained: (() => void) | undefined): void {
    this.left = Math.min(credit, LINK_CREDIT_MAX)
    this.#drained = drained
    this.attach(this.#handle)
  }

  resumeDrain(): void {
    const drained = this.#drained
    if (drained === undefined) return
    this.#attempt += 1
    const attempt = this.#attempt
    this.#handle?.afterDeliveries(() => {
      if (attempt !== this.#attempt || (this.left > 0 && this.#isOutputFull())) return
      this.set(0, undefined)
      drained()
    })
  }
}
