/**
 * One vhost's part of the node's memory: the sum over the accounts of its connections and its own account, which pays
 * for what outlives a connection (decision 0063).
 *
 * VHOST-MEMORY-1 A vhost may use all that is free of a share. Once the share is used up, the vhost may exceed it in
 *   proportion to the part that others hold. So the vhost with the greatest use is refused first, and a vhost that is
 *   alone stops at the share.
 * VHOST-MEMORY-2 Whatever other vhosts hold, a vhost may have its reserved minimum of each share.
 * VHOST-MEMORY-3 A vhost that causes a shortage of memory may hold only what a share allows while memory is
 *   scarce, because subscriptions take memory without a publish.
 */
import type { VhostName } from '@warren/kernel'
import { byUse, type MemoryUse } from '../memory-uses.ts'
import { Account, type NodeTotals, type VhostTotals } from './account.ts'

/** A vhost that holds nothing of a share may exceed it by this fraction. */
const OVERDRAFT_PART = 0.25
/** The reserved minimum, as a fraction of the full share. */
const RESERVED_PART_MAX = 1 / 16
/** With many vhosts, their reserved minimums together are this fraction of the full share. */
const ALL_RESERVED_PART = 0.5

export class VhostMemory implements VhostTotals {
  readonly name: VhostName
  /** For the memory of queues, sessions and definitions. */
  readonly account: Account
  readonly bytes = byUse(() => 0)
  /** The sum of all uses. */
  totalBytes = 0
  /** The vhost causes a shortage of memory on this node. */
  isUnderPressure = false
  readonly #node: NodeTotals
  /** The memory of the vhost's open queues when their overrun began. Undefined without an overrun. */
  #queueBytesBeforeOverrun: number | undefined = undefined

  constructor(node: NodeTotals, name: VhostName) {
    this.#node = node
    this.name = name
    this.account = new Account(node, this)
  }

  /** Hot path. The bytes that the vhost may still take of the use. Zero or less if it may take none. */
  freeBytes(use: MemoryUse): number {
    const share = this.#node.shares[use]
    if (this.#node.vhostCount <= 1) return share.limitBytes - share.bytes

    const freeBytes = Math.max(this.withOverdraft(use, share.limitBytes) - share.bytes, this.unusedReserveBytes(use))
    return this.isUnderPressure ? Math.min(freeBytes, share.scarceLimitBytes - this.bytes[use]) : freeBytes
  }

  /** OPENING-5. A queue is about to wake beyond the share of the open queues. */
  beginQueueOverrun(): void {
    this.#queueBytesBeforeOverrun ??= this.bytes.queue
  }

  /**
   * Returns whether the overrun lasts. It ends when the share has free memory, or when the vhost has returned the excess,
   * because consumers may keep the share full indefinitely.
   */
  reviewQueueOverrun(): boolean {
    const beforeBytes = this.#queueBytesBeforeOverrun
    const isOverrun = beforeBytes !== undefined && this.bytes.queue > beforeBytes && this.account.isFull('queue')
    if (!isOverrun) this.#queueBytesBeforeOverrun = undefined
    return isOverrun
  }

  /** VHOST-MEMORY-1. The node's total of the use at which this vhost must stop, if one that is alone stops at `limitBytes`. */
  withOverdraft(use: MemoryUse, limitBytes: number): number {
    const { bytes } = this.#node.shares[use]
    if (this.#node.vhostCount <= 1 || bytes === 0) return limitBytes
    return limitBytes + Math.floor(limitBytes * OVERDRAFT_PART * (1 - this.bytes[use] / bytes))
  }

  /** What is left of the vhost's reserved minimum of the use. A vhost that is alone needs none. */
  unusedReserveBytes(use: MemoryUse): number {
    const { vhostCount, shares } = this.#node
    const part = vhostCount <= 1 ? 0 : Math.min(RESERVED_PART_MAX, ALL_RESERVED_PART / vhostCount)
    return Math.floor(shares[use].fullLimitBytes * part) - this.bytes[use]
  }
}
