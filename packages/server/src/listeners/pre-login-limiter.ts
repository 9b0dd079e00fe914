/**
 * Limits unauthenticated connections, in total and per address, so that a client that floods the port locks out only
 * itself. Excess connections are closed before any state is created for them. Pure.
 */

interface PreLoginLimits {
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

  /** If false, further clients are better left in the system's backlog, where they count against no limit. */
  get isFarBelowLimits(): boolean {
    return this.#count < Math.min(this.#limits.inAll, this.#limits.perAddress) / 4
  }

  /**
   * Returns undefined at a limit. Otherwise returns an idempotent function to call once the client has logged in or
   * disconnected. `address` is undefined until the PROXY header has been read.
   */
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
