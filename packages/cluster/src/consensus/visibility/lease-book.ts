/**
 * The leader's book: how far each member has applied the log, and until when it may serve clients on that. A change is seen once every
 * member that may serve has applied it. Pure; the times are the leader's own.
 */
import type { NodeId } from '@warren/kernel'
import type { AppliedReport } from '../../interfaces/control.ts'

export interface Stamp {
  readonly node: NodeId
  readonly stampMs: number
}

type Holder = {
  appliedIndex: number
  /** Its lease, if it has one, has ended by then. */
  untilMs: number
  awaitedFrom: number
  awaitedTo: number
}

/** A lease counts for longer here than where it is used, for clocks that do not run alike. */
const MARGIN = 1.1

export class LeaseBook {
  readonly #leaseMs: number
  /** Until then anybody may hold a lease of a leader before this one. */
  readonly #inheritedUntilMs: number
  readonly #holders = new Map<NodeId, Holder>()
  readonly #stamps = new Map<NodeId, number>()
  #seenIndex = 0
  /** What may have been answered before this leader; unknown until it has caught up with that. */
  #answeredBefore = Number.POSITIVE_INFINITY

  /** `hasPredecessor`: other leaders gave leases in this history. */
  constructor(options: { readonly leaseMs: number; readonly nowMs: number; readonly hasPredecessor: boolean }) {
    const { leaseMs, nowMs, hasPredecessor } = options
    this.#leaseMs = leaseMs
    this.#inheritedUntilMs = hasPredecessor ? nowMs + leaseMs * MARGIN : Number.NEGATIVE_INFINITY
  }

  get seenIndex(): number {
    return this.#seenIndex
  }

  /** `mayServe`: it is to get a lease for it. Others, who are about to start or to learn that they are down, may wait for something too. */
  reported(node: NodeId, { index, awaitedFrom, awaitedTo, stampMs }: AppliedReport, mayServe: boolean): void {
    const appliedIndex = mayServe ? index : (this.#holders.get(node)?.appliedIndex ?? 0)
    this.#holders.set(node, { appliedIndex, untilMs: this.#untilMs(node), awaitedFrom, awaitedTo })
    if (mayServe) this.#stamps.set(node, stampMs)
  }

  /** Whether it may still serve on what it had applied. */
  isLeased(node: NodeId, nowMs: number): boolean {
    return nowMs < this.#untilMs(node)
  }

  /** Reports that have come by now: for `renew`, if this node turns out to have led since. */
  takeStamps(): readonly Stamp[] {
    const stamps = Array.from(this.#stamps, ([node, stampMs]) => ({ node, stampMs }))
    this.#stamps.clear()
    return stamps
  }

  /** This leader has applied all that was committed before its time. */
  caughtUp(appliedIndex: number): void {
    this.#answeredBefore = Math.min(this.#answeredBefore, appliedIndex)
  }

  get hasCaughtUp(): boolean {
    return this.#answeredBefore < Number.POSITIVE_INFINITY
  }

  /**
   * Whether `node`, which has reported, may serve for another while. `lateIndex` was committed a moment ago: who has not applied that
   * much holds nobody up for longer than its lease lasts. Who has, and lacks something that was answered without it, is waited for, but
   * may not serve yet.
   */
  renew(node: NodeId, nowMs: number, lateIndex: number): boolean {
    const holder = this.#holders.get(node)
    if (holder === undefined || holder.appliedIndex < lateIndex) return false
    holder.untilMs = nowMs + this.#leaseMs * MARGIN
    return holder.appliedIndex >= Math.max(this.#answeredBefore, this.#seenIndex)
  }

  /** What everybody shows by now: this node up to `ownIndex`, and `others`, who run. True when that is more than before. */
  advance(ownIndex: number, others: Iterable<NodeId>, nowMs: number): boolean {
    let index = ownIndex
    for (const node of others) {
      if (this.isLeased(node, nowMs)) index = Math.min(index, this.#holders.get(node)?.appliedIndex ?? 0)
    }
    if (index <= this.#seenIndex) return false
    this.#seenIndex = index
    return true
  }

  /** Members with clients that wait for what is seen by now. Each is named once for that. */
  takeAwaiting(): readonly NodeId[] {
    const awaiting: NodeId[] = []
    for (const [node, holder] of this.#holders) {
      if (holder.awaitedTo === 0 || holder.awaitedFrom > this.#seenIndex) continue
      awaiting.push(node)
      if (holder.awaitedTo <= this.#seenIndex) holder.awaitedTo = 0
      else holder.awaitedFrom = this.#seenIndex + 1
    }
    return awaiting
  }

  #untilMs(node: NodeId): number {
    return this.#holders.get(node)?.untilMs ?? this.#inheritedUntilMs
  }
}
