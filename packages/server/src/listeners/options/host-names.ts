/**
 * `reverse_dns_lookups`. No connection waits for a name, and no permission depends on one. Unlike `dns.lookupService`,
 * a resolver does not occupy the threads that sync the logs.
 */
import { Resolver } from 'node:dns/promises'
import type { HostName } from '@warren/broker'

const CACHE_MS = 60_000
/** Further addresses in one period of the cache are not looked up. */
const LOOKUPS_MAX = 10_000

export class HostNames {
  readonly #resolver: Pick<Resolver, 'reverse'>
  readonly #cache = new Map<string, HostName>()
  #clearedAtMs = performance.now()

  constructor(resolver: Pick<Resolver, 'reverse'> = new Resolver({ timeout: 2000, tries: 2 })) {
    this.#resolver = resolver
  }

  of(address: string): HostName {
    if (performance.now() - this.#clearedAtMs > CACHE_MS) {
      this.#cache.clear()
      this.#clearedAtMs = performance.now()
    }
    const cached = this.#cache.get(address)
    if (cached !== undefined) return cached

    const host = { name: address }
    if (this.#cache.size >= LOOKUPS_MAX) return host
    this.#cache.set(address, host)
    this.#resolver.reverse(address).then(
      ([name = address]) => {
        host.name = name
      },
      () => undefined, // An address without a name is shown as it is.
    )
    return host
  }
}
