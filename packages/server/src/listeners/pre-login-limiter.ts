/**
 * Bounds what connections without a login can cost: so many in all, and so many from one address, so that one who floods the port keeps
 * nobody out but itself. Who comes beyond is closed before anything is made for it. Pure.
 */

export interface PreLoginLimits {
  readonly inAll: number
  readonly perAddress: number
}

export class PreLoginLimiter {
  readonly #limits: PreLoginLimits
  readonly #byAddress = new Map<string, number>()
  #count = 0

  constructor(limits: PreLoginLimits) {
    this.#limits = limits
  }

  get count(): number {
    return this.#count
  }

  /** `address`: undefined while it is not known. Undefined when there are too many; else to be called once the client has logged in or gone, and again without harm. */
  admit(address: string | undefined): (() => void) | undefined {
    const fromThere = address === undefined ? 0 : (this.#byAddress.get(address) ?? 0)
    if (this.#count >= this.#limits.inAll || fromThere >= this.#limits.perAddress) return undefined
    this.#count += 1
    if (address !== undefined) this.#byAddress.set(address, fromThere + 1)
    let isIn = true
    return () => {
      if (!isIn) return
      isIn = false
      this.#count -= 1
      if (address === undefined) return
      const left = (this.#byAddress.get(address) ?? 1) - 1
      if (left === 0) this.#byAddress.delete(address)
      else this.#byAddress.set(address, left)
    }
  }
}
