/**
 * One owner's part of the node's memory: a connection's, a vhost's or a service's (decision 0049). The owner's objects
 * take leases from the account. The accounts form a tree: an account that belongs to a vhost counts towards the vhost's
 * totals and the node's, and is refused by the rules of `VhostMemory`.
 *
 * MEMORY-2 Closing an account releases its leases. Each holder still releases its own lease, because most holders end
 *   long before their account; `leakedBytes` is the size of the leases of closed accounts whose holders have not.
 */
import { fail, ok, type Result, type VhostName } from '@warren/kernel'
import type { FlowGate } from '../flow-gate.ts'
import { byUse, MEMORY_USE_NAMES, type MemoryRefusal, type MemoryUse } from '../memory-uses.ts'
import { Lease, type Lessor } from './lease.ts'
import type { Share } from './share.ts'

/** Holds memory that it can drop, and read again later. */
export interface CacheHolder {
  /** Drops the memory. The account has already forgotten the holder. */
  reclaim(): void
}

/** The root of the tree of accounts. `NodeMemory` documents each member. */
export interface NodeTotals {
  readonly shares: Readonly<Record<MemoryUse, Share<Account>>>
  readonly vhostCount: number
  readonly budgetScale: number
  readonly messageBytesMax: number
  readonly onlyBlocksPublishers: boolean
  readonly hasVhostUnderPressure: boolean
  totalBytes: number
  leakedBytes: number
  hasWaiters: boolean
  open(vhost?: VhostName): Account
  vhost(name: VhostName): VhostTotals
  hold(account: Account, holder: CacheHolder, bytes: number): void
  reviewSoon(): void
  reviewQueueOverruns(): readonly VhostName[]
  forgetDeletedVhosts(exists: (name: VhostName) => boolean): void
}

/** The sum over the accounts of one vhost. `VhostMemory` documents each member. */
export interface VhostTotals {
  readonly name: VhostName
  readonly account: Account
  readonly bytes: Record<MemoryUse, number>
  readonly isUnderPressure: boolean
  totalBytes: number
  freeBytes(use: MemoryUse): number
  withOverdraft(use: MemoryUse, limitBytes: number): number
  unusedReserveBytes(use: MemoryUse): number
  beginQueueOverrun(): void
}

export class Account {
  readonly node: NodeTotals
  readonly #bytes = byUse(() => 0)
  /** Only leases change the account's bytes. */
  readonly #lessor: Lessor = {
    check: (use, bytes, allowanceBytes) => this.check(use, bytes, allowanceBytes),
    add: (use, bytes) => this.#add(use, bytes),
  }
  #vhost: VhostTotals | undefined
  #isClosed = false

  constructor(node: NodeTotals, vhost?: VhostTotals) {
    this.node = node
    this.#vhost = vhost
  }

  /** Undefined for a service of the node, and for a connection that has not opened a vhost. */
  get vhost(): VhostTotals | undefined {
    return this.#vhost
  }

  /** The account of a vhost, for memory that outlives a connection. All holders share it, and none closes it. */
  ofVhost(name: VhostName): Account {
    return this.node.vhost(name).account
  }

  /** Moves the account, with its present and future leases, into the vhost. */
  enter(name: VhostName): void {
    if (this.#isClosed) return
    const charged = MEMORY_USE_NAMES.filter((use) => this.#bytes[use] !== 0)
    for (const use of charged) this.#addToTotals(use, -this.#bytes[use])
    this.#vhost = this.node.vhost(name)
    for (const use of charged) this.#addToTotals(use, this.#bytes[use])
  }

  /** This owner's part of the use. */
  bytesOf(use: MemoryUse): number {
    return this.#bytes[use]
  }

  /** The bytes that this owner's vhost may still take of the use. Zero or less if it may take none. */
  freeBytes(use: MemoryUse): number {
    if (this.#vhost !== undefined) return this.#vhost.freeBytes(use)
    const share = this.node.shares[use]
    return share.limitBytes - share.bytes
  }

  /** Whether this owner's vhost may take no more of the use. */
  isFull(use: MemoryUse): boolean {
    return this.freeBytes(use) <= 0
  }

  /** Whether this owner has as much as is left of the share. Owners that stop here always leave some for the others. */
  hasFairShare(use: MemoryUse): boolean {
    return this.#bytes[use] >= this.freeBytes(use)
  }

  /**
   * The refusal that `take` would return. Charges nothing. The account may always have `allowanceBytes` of the use, so
   * that other owners cannot lock it out.
   */
  check(use: MemoryUse, bytes: number, allowanceBytes = 0): MemoryRefusal | undefined {
    if (allowanceBytes > 0 && this.#bytes[use] + bytes <= allowanceBytes) return undefined
    return bytes > this.freeBytes(use) ? this.refusal(use) : undefined
  }

  /** The error for a request that needs more of the use. It names the vhost unless the node has no other. */
  refusal(use: MemoryUse): MemoryRefusal {
    const refusal = { kind: 'memoryLimit', use, max: this.node.shares[use].limitBytes } as const
    const isShared = this.node.vhostCount > 1
    return isShared && this.#vhost !== undefined ? { ...refusal, vhost: this.#vhost.name } : refusal
  }

  /** A lease of `bytes` if they fit in the share. Otherwise charges nothing, and the caller refuses the request. */
  take(use: MemoryUse, bytes: number, allowanceBytes = 0): Result<Lease, MemoryRefusal> {
    const lease = this.lease(use, allowanceBytes)
    const refusal = lease.resize(bytes)
    return refusal === undefined ? ok(lease) : fail(refusal)
  }

  /** An empty lease, for a holder whose memory grows and shrinks. */
  lease(use: MemoryUse, allowanceBytes = 0): Lease {
    return new Lease(this.#lessor, use, allowanceBytes)
  }

  /** While the share is used up, a gate that opens when it has room again. */
  gateIfFull(use: MemoryUse): FlowGate | undefined {
    if (!this.isFull(use)) return undefined
    const { gate, waiters } = this.node.shares[use]
    gate.shut()
    waiters.add(this.#vhost?.account ?? this)
    this.node.hasWaiters = true
    return gate
  }

  /** The holder was just used, and now has `bytes` of cache; 0 forgets it. Above the share, the oldest are reclaimed. */
  hold(holder: CacheHolder, bytes: number): void {
    this.node.hold(this, holder, bytes)
  }

  /** Releases all leases of the account, so that a holder that forgets its lease cannot use up a share. */
  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    for (const use of MEMORY_USE_NAMES) {
      this.#addToTotals(use, -this.#bytes[use])
      this.node.leakedBytes += this.#bytes[use]
    }
  }

  #add(use: MemoryUse, bytes: number): void {
    this.#bytes[use] += bytes
    if (this.#isClosed) this.node.leakedBytes += bytes
    else this.#addToTotals(use, bytes)
  }

  #addToTotals(use: MemoryUse, bytes: number): void {
    const { node } = this
    node.shares[use].bytes += bytes
    node.totalBytes += bytes

    const vhost = this.#vhost
    if (vhost !== undefined) {
      vhost.bytes[use] += bytes
      vhost.totalBytes += bytes
    }

    if (bytes < 0 && node.hasWaiters) node.reviewSoon()
  }
}
