/** The leases of a service that holds memory of one use for many vhosts: one from the account of each vhost. */
import type { VhostName } from '@warren/kernel'
import type { MemoryUse } from '../memory-uses.ts'
import type { Account } from './account.ts'
import type { Lease } from './lease.ts'

export class VhostLeases {
  readonly #account: Account
  readonly #use: MemoryUse
  /** By account and not by name, because a vhost that is deleted and added again has a new account. */
  readonly #leases = new Map<Account, Lease>()

  constructor(account: Account, use: MemoryUse) {
    this.#account = account
    this.#use = use
  }

  /** Valid until the next `resizeAllAdmitted`. */
  of(vhost: VhostName): Lease {
    const account = this.#account.ofVhost(vhost)
    const lease = this.#leases.get(account) ?? account.lease(this.#use)
    this.#leases.set(account, lease)
    return lease
  }

  /** As `Lease.resizeAdmitted`, for sizes that were measured. Releases the leases of all other vhosts. */
  resizeAllAdmitted(sizes: Iterable<readonly [vhost: VhostName, bytes: number]>): void {
    const inUse = new Set<Lease>()
    for (const [vhost, bytes] of sizes) {
      if (bytes === 0) continue
      const lease = this.of(vhost)
      lease.resizeAdmitted(bytes)
      inUse.add(lease)
    }

    for (const [account, lease] of this.#leases) {
      if (inUse.has(lease)) continue
      lease.release()
      this.#leases.delete(account)
    }
  }
}
