/**
 * Tracks the forced promotions of a standby site (decision 0069): those of this node's lineage, and the most that this
 * node knows of. Only the start of a lineage counts a promotion, so all nodes of one lineage have the same count.
 *
 * PROMOTE-1 A node is *outranked* while it knows of more promotions than its lineage has. An outranked node serves no
 * client and does not start as a primary node, in every partition handling mode.
 * PROMOTE-2 That knowledge is never lost: the node stores it, and passes it to its own side in every heartbeat.
 */
import type { Lineage } from '@warren/kernel'
import type { Metadata } from '@warren/model'

/** As in `PeerVitals`. An absent count is 0. */
export interface PromotionCounts {
  readonly promotions?: number | undefined
  readonly knownPromotions?: number | undefined
}

interface PromotionCountOptions {
  /** The counts that the node has stored. */
  readonly stored: PromotionCounts
  readonly lineage: () => Lineage
  readonly metadata: () => Metadata
  /** Called when the node has learned of more promotions than its lineage has. */
  readonly onOutranked: () => void
}

export class PromotionCount {
  readonly #options: PromotionCountOptions
  /** The count of the followed lineage, which the metadata lacks until the node has caught up. */
  #followed: number
  #known: number

  constructor(options: PromotionCountOptions) {
    this.#options = options
    this.#followed = options.stored.promotions ?? 0
    this.#known = options.stored.knownPromotions ?? 0
  }

  get own(): number {
    return Math.max(this.#followed, this.#options.metadata().sites.promotions)
  }

  get known(): number {
    return Math.max(this.#known, this.own)
  }

  /** Whether this node knows of more promotions than its lineage has. It then serves no client. */
  get isOutranked(): boolean {
    return this.#known > this.own
  }

  /** The counts for a heartbeat. A cluster that was never promoted sends none. */
  get reported(): PromotionCounts {
    const { own, known } = this
    return known === 0 ? {} : { promotions: own, knownPromotions: known }
  }

  /** Records a peer's counts (PROMOTE-2). */
  learn({ lineage, promotions = 0, knownPromotions = 0 }: PromotionCounts & { readonly lineage?: Lineage }): void {
    if (lineage === this.#options.lineage()) this.#followed = Math.max(this.#followed, promotions)

    const known = Math.max(promotions, knownPromotions)
    if (known <= this.known) return
    this.#known = known
    this.#options.onOutranked()
  }

  /** Positive if the peer's lineage has more promotions than this one, and negative if it has fewer. */
  leadOf(peer: PromotionCounts | undefined): number {
    return (peer?.promotions ?? 0) - this.own
  }
}
