/**
 * The memory that clients make a node hold, by use (decision 0049). `NodeMemory` has the totals, and an `Account` has
 * the part of one owner: a connection, or a service of the node.
 *
 * MEMORY-1 The total of a use is the sum over the open accounts.
 * MEMORY-2 An owner releases all that it has charged. `leakedBytes` is what closed accounts have not released.
 * MEMORY-3 Waiters and holders are called in a later turn, never from inside a charge or a release.
 */
import type { Timers } from '@warren/kernel'
import { FlowGate } from '../flow-gate.ts'
import {
  COMMON_SHARE,
  MEMORY_USE_NAMES,
  MEMORY_USES,
  type MemoryRefusal,
  type MemoryUse,
  SCARCE_FACTOR,
} from './memory-uses.ts'

const MIB = 1024 * 1024
/** Until the node sets its own. */
const DEFAULT_WATERMARK_BYTES = 4096 * MIB
/** A lower watermark is below the size of an idle node. Operators set one to block publishers while consumers drain. */
const WATERMARK_BYTES_MIN = 64 * MIB
/** The most recent holders keep their caches whatever their size, so that huge messages make progress. */
const HOLDERS_MIN = 4

/** Holds memory that it can drop, and read again later. */
export interface CacheHolder {
  /** Drops the memory. The account has already forgotten the holder. */
  reclaim(): void
}

export interface MemoryUseFacts {
  readonly use: MemoryUse
  readonly bytes: number
  readonly limitBytes: number
}

/** The node's total of one use. */
export class Share {
  bytes = 0
  /** The limit while the node's memory is not scarce. */
  fullLimitBytes = 0
  /** Shut by `Account.gateIfFull`, and opened once the share has room. */
  readonly gate = new FlowGate()
  readonly #node: NodeMemory

  constructor(node: NodeMemory) {
    this.#node = node
  }

  get limitBytes(): number {
    return this.#node.isScarce ? Math.floor(this.fullLimitBytes * SCARCE_FACTOR) : this.fullLimitBytes
  }
}

export class NodeMemory {
  readonly shares = byUse(() => new Share(this))
  /** The sum of all uses. */
  totalBytes = 0
  leakedBytes = 0
  /** A gate is shut, so a release may have to open it. */
  hasWaiters = false
  /** The watermark is below the size of an idle node, so freeing memory cannot end its alarm. */
  onlyBlocksPublishers = false
  #commonBytes = 0
  readonly #timers: Pick<Timers, 'soon'>
  /** In the order of their last use, oldest first. */
  readonly #holders = new Map<CacheHolder, { readonly account: Account; readonly bytes: number }>()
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
    for (const use of MEMORY_USE_NAMES) this.setLimit(use, Math.floor(bytes * MEMORY_USES[use].share))
  }

  setLimit(use: MemoryUse, bytes: number): void {
    const share = this.shares[use]
    share.fullLimitBytes = bytes
    if (share.gate.isShut || (use === 'cache' && share.bytes > share.limitBytes)) this.reviewSoon()
  }

  open(): Account {
    return new Account(this)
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
    held?.account.release('cache', held.bytes)
    if (bytes === 0) return
    this.#holders.set(holder, { account, bytes })
    account.charge('cache', bytes)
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
      for (const [holder, { account }] of [...this.#holders].slice(0, -HOLDERS_MIN)) {
        if (cache.bytes <= cache.limitBytes) break
        if (!this.#holders.has(holder)) continue
        this.hold(account, holder, 0)
        holder.reclaim()
      }
    }
    const shares = Object.values(this.shares)
    for (const share of shares) if (share.bytes < share.limitBytes) share.gate.open()
    this.hasWaiters = shares.some(({ gate }) => gate.isShut)
  }
}

export class Account {
  readonly node: NodeMemory
  readonly #bytes = byUse(() => 0)
  #isClosed = false

  constructor(node: NodeMemory) {
    this.node = node
  }

  /** This owner's part of the use. */
  bytesOf(use: MemoryUse): number {
    return this.#bytes[use]
  }

  /** Whether the node's share for the use is used up. */
  isFull(use: MemoryUse): boolean {
    const share = this.node.shares[use]
    return share.bytes >= share.limitBytes
  }

  /** Whether this owner has as much as is left of the share. Owners that stop here always leave some for the others. */
  hasFairShare(use: MemoryUse): boolean {
    const share = this.node.shares[use]
    return this.#bytes[use] >= share.limitBytes - share.bytes
  }

  /** The refusal that `take` would return. Charges nothing. */
  check(use: MemoryUse, bytes: number): MemoryRefusal | undefined {
    const share = this.node.shares[use]
    return share.bytes + bytes > share.limitBytes ? { kind: 'memoryLimit', use, max: share.limitBytes } : undefined
  }

  /** Charges `bytes` if they fit in the share. Otherwise charges nothing, and the caller refuses the request. */
  take(use: MemoryUse, bytes: number): MemoryRefusal | undefined {
    const refusal = this.check(use, bytes)
    if (refusal === undefined) this.charge(use, bytes)
    return refusal
  }

  /** Charges memory that cannot be refused: it was admitted earlier, or is recovered or replicated. */
  charge(use: MemoryUse, bytes: number): void {
    this.#bytes[use] += bytes
    if (this.#isClosed) {
      this.node.leakedBytes += bytes
      return
    }
    this.node.shares[use].bytes += bytes
    this.node.totalBytes += bytes
  }

  release(use: MemoryUse, bytes: number): void {
    this.charge(use, -bytes)
    if (this.node.hasWaiters) this.node.reviewSoon()
  }

  /** While the share is used up, a gate that opens when it has room again. */
  gateIfFull(use: MemoryUse): FlowGate | undefined {
    if (!this.isFull(use)) return undefined
    const { gate } = this.node.shares[use]
    gate.shut()
    this.node.hasWaiters = true
    return gate
  }

  /** The holder was just used, and now has `bytes` of cache; 0 forgets it. Above the share, the oldest are reclaimed. */
  hold(holder: CacheHolder, bytes: number): void {
    this.node.hold(this, holder, bytes)
  }

  /** Takes the account out of the totals, so that a forgotten release cannot use up a share. */
  close(): void {
    if (this.#isClosed) return
    const charged = { ...this.#bytes }
    for (const use of MEMORY_USE_NAMES) this.release(use, charged[use])
    this.#isClosed = true
    for (const use of MEMORY_USE_NAMES) this.charge(use, charged[use])
  }
}

function byUse<Value>(create: () => Value): Record<MemoryUse, Value> {
  return {
    input: create(),
    http: create(),
    transaction: create(),
    output: create(),
    subscription: create(),
    unacknowledged: create(),
    annotations: create(),
    backlog: create(),
    shovel: create(),
    retained: create(),
    deduplication: create(),
    cache: create(),
  }
}
