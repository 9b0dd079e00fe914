/** `reverse_dns_lookups`. No connection waits for a name, and no permission depends on one. */
import type { HostName } from '@warren/broker'
import { type NameService, SystemNames } from '@warren/platform'

const CACHE_MS = 60_000
/** Further addresses in one period of the cache are not looked up. */
const LOOKUPS_MAX = 10_000

export class HostNames {
  readonly #newService: () => Pick<NameService, 'hostNames'>
  /** Replaced with the cache, so that a changed hosts file is read. */
  #service: Pick<NameService, 'hostNames'>
  readonly #cache = new Map<string, HostName>()
  #clearedAtMs = performance.now()

  constructor(newService: () => Pick<NameService, 'hostNames'> = () => new SystemNames()) {
    this.#newService = newService
    this.#service = newService()
  }

  of(address: string): HostName {
    if (performance.now() - this.#clearedAtMs > CACHE_MS) {
      this.#cache.clear()
      this.#service = this.#newService()
      this.#clearedAtMs = performance.now()
    }
    const cached = this.#cache.get(address)
    if (cached !== undefined) return cached

    const host = { name: address }
    if (this.#cache.size >= LOOKUPS_MAX) return host
    this.#cache.set(address, host)
    this.#service.hostNames(address).then(
      ([name = address]) => {
        host.name = name
      },
      () => undefined, // An address without a name is shown as it is.
    )
    return host
  }
}
