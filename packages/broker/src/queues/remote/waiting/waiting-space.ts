/** The limit for the waiting publishes of a node, and each vhost's part of it. */

/** At 10 MB/s, it covers an outage of more than three minutes. */
const BYTES_MAX = 2_147_483_648
/** The part of the spare disk space. That figure is only sampled, and the queues need space too. */
const SPARE_PART = 1 / 3
/** The vhosts have equal claims to this part of the limit, which no other vhost can take. */
const RESERVED_PART = 1 / 2

export class WaitingSpace {
  bytesMax = BYTES_MAX
  /** The free disk space above the limit of the disk alarm. The node replaces it. */
  spareDiskBytes = (): number => Number.POSITIVE_INFINITY
  /** The size of all waiting publishes. Those in memory count too, because a stop writes them to disk. */
  heldBytes = 0
  writtenBytes = 0

  get limitBytes(): number {
    return Math.max(0, Math.min(this.bytesMax, (this.spareDiskBytes() + this.writtenBytes) * SPARE_PART))
  }

  /** Whether a vhost that holds `ownBytes` may hold `moreBytes` more. */
  fits(ownBytes: number, moreBytes: number, vhostCount: number): boolean {
    const { limitBytes } = this
    const reservedBytes = (limitBytes * RESERVED_PART) / Math.max(1, vhostCount)
    const isReserved = ownBytes + moreBytes <= reservedBytes
    const othersBytes = isReserved ? 0 : reservedBytes * Math.max(0, vhostCount - 1)
    return this.heldBytes + moreBytes <= limitBytes - othersBytes
  }
}
