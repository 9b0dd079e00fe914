/**
 * The node's totals of the memory that clients make it hold, by use and by vhost (decisions 0049 and 0063).
 *
 * MEMORY-1 The total of a use is the sum over the open accounts.
 * MEMORY-3 Waiters and cache holders are called in a later turn, never while a lease changes its size.
 */
import type { Timers, VhostName } from '@warren/kernel'
import { byUse, COMMON_SHARE, MEMORY_USE_NAMES, MEMORY_USES, type MemoryUse, TRAFFIC_USES } from '../memory-uses.ts'
import { Account, type CacheHolder, type NodeTotals } from './account.ts'
import type { Lease } from './lease.ts'
import { Share } from './share.ts'
import { VhostMemory } from './vhost-memory.ts'

const MIB = 1024 * 1024
/** Until the node sets its own. */
const DEFAULT_WATERMARK_BYTES = 4096 * MIB
/** A lower watermark is below the size of an idle node. Operators set one to block publishers while consumers drain. */
const WATERMARK_BYTES_MIN = 64 * MIB
/** The process of an idle node takes at least this much of the watermark. */
const IDLE_NODE_BYTES = 96 * MIB
/** A lower watermark is unsupported, and is usually temporary, so it refuses no further messages. */
const WORKING_WATERMARK_BYTES_MIN = 160 * MIB
/** The most recent holders keep their caches whatever their size, so that huge messages make progress. */
const HOLDERS_MIN = 4

export interface MemoryUseFacts {
  readonly use: MemoryUse
  readonly bytes: number
  readonly limitBytes: number
}

export class NodeMemory implements NodeTotals {
  readonly shares = byUse((use) => new Share<Account>(this, use))
  /** The sum of all uses. */
  totalBytes = 0
  leakedBytes = 0
  /** A gate is shut, so a release may have to open it. */
  hasWaiters = false
  /** The watermark is below the size of an idle node, so freeing memory cannot end its alarm. */
  onlyBlocksPublishers = false
  hasVhostUnderPressure = false
  /** Multiplies the fixed budgets at which clients wait. The simulator lowers it, so that small messages reach them. */
  budgetScale = 1
  /** A larger message can never fit: it raises the memory alarm, which stops its reading, even on an idle node. */
  messageBytesMax = 0
  #commonBytes = 0
  readonly #timers: Pick<Timers, 'soon'>
  /** In the order of their last use, oldest first. */
  readonly #holders = new Map<CacheHolder, Lease>()
  readonly #vhosts = new Map<VhostName, VhostMemory>()
  #isReviewDue = false

  constructor(timers: Pick<Timers, 'soon'>) {
    this.#timers = timers
    this.setWatermark(DEFAULT_WATERMARK_BYTES)
  }

  get isScarce(): boolean {
    return this.totalBytes >= this.#commonBytes
  }

  /** Sizes the shares. A watermark that only serves to block publishers leaves them as they are. */
  setWatermark(bytes: number): void {
    this.onlyBlocksPublishers = bytes < WATERMARK_BYTES_MIN
    if (this.onlyBlocksPublishers) return
    this.#commonBytes = bytes * COMMON_SHARE
    this.messageBytesMax = Math.max(bytes, WORKING_WATERMARK_BYTES_MIN) - IDLE_NODE_BYTES
    for (const use of MEMORY_USE_NAMES) this.setLimit(use, Math.floor(bytes * MEMORY_USES[use].share))
  }

  setLimit(use: MemoryUse, bytes: number): void {
    const share = this.shares[use]
    share.fullLimitBytes = bytes
    if (share.gate.isShut || (use === 'cache' && share.bytes > share.limitBytes)) this.reviewSoon()
  }

  /** An account that its owner closes. Without a vhost it belongs to the node, until `Account.enter`. */
  open(vhost?: VhostName): Account {
    return new Account(this, vhost === undefined ? undefined : this.vhost(vhost))
  }

  /** The number of vhosts that have had an account. */
  get vhostCount(): number {
    return this.#vhosts.size
  }

  /** The sum of the vhost's uses. Opens no account. */
  bytesOfVhost(name: VhostName): number {
    return this.#vhosts.get(name)?.totalBytes ?? 0
  }

  trafficBytesOfVhost(name: VhostName): number {
    const bytes = this.#vhosts.get(name)?.bytes
    return TRAFFIC_USES.reduce((sum, use) => sum + (bytes?.[use] ?? 0), 0)
  }

  vhost(name: VhostName): VhostMemory {
    let vhost = this.#vhosts.get(name)
    if (vhost === undefined) {
      vhost = new VhostMemory(this, name)
      this.#vhosts.set(name, vhost)
    }
    return vhost
  }

  /** The vhosts that cause this node's memory to be short. */
  setVhostsUnderPressure(names: ReadonlySet<string>): void {
    for (const vhost of this.#vhosts.values()) vhost.isUnderPressure = names.has(vhost.name)
    this.hasVhostUnderPressure = names.size > 0
    if (this.hasWaiters) this.reviewSoon()
  }

  /** OPENING-5. Returns the vhosts whose open queues still overrun their share. O(vhosts). */
  reviewQueueOverruns(): readonly VhostName[] {
    return [...this.#vhosts.values()].filter((vhost) => vhost.reviewQueueOverrun()).map(({ name }) => name)
  }

  /** The leases that a deleted vhost still has count towards the node's totals until they are released. */
  forgetDeletedVhosts(exists: (name: VhostName) => boolean): void {
    for (const name of this.#vhosts.keys()) if (!exists(name)) this.#vhosts.delete(name)
  }

  facts(): readonly MemoryUseFacts[] {
    return MEMORY_USE_NAMES.map((use) => ({
      use,
      bytes: this.shares[use].bytes,
      limitBytes: this.shares[use].limitBytes,
    }))
  }

  /** For `Account`. */
  hold(account: Account, holder: CacheHolder, bytes: number): void {
    const held = this.#holders.get(holder)
    this.#holders.delete(holder)
    held?.release()
    if (bytes === 0) return

    const lease = account.lease('cache')
    lease.resize(bytes)
    this.#holders.set(holder, lease)
    if (account.isFull('cache')) this.reviewSoon()
  }

  /** For `Account`. */
  reviewSoon(): void {
    if (this.#isReviewDue) return
    this.#isReviewDue = true
    this.#timers.soon(() => this.#review())
  }

  #review(): void {
    this.#isReviewDue = false
    const { cache } = this.shares
    if (cache.bytes > cache.limitBytes) {
      for (const holder of [...this.#holders.keys()].slice(0, -HOLDERS_MIN)) {
        if (cache.bytes <= cache.limitBytes) break
        const lease = this.#holders.get(holder)
        if (lease === undefined) continue // An earlier holder has dropped this cache too.
        this.#holders.delete(holder)
        lease.release()
        holder.reclaim()
      }
    }

    for (const use of MEMORY_USE_NAMES) {
      const { gate, waiters } = this.shares[use]
      if ([...waiters].every((account) => account.isFull(use))) continue
      waiters.clear() // Those that still have no room wait again.
      gate.open()
    }
    this.hasWaiters = Object.values(this.shares).some(({ gate }) => gate.isShut)
  }
}
