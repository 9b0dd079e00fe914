/**
 * The leader's record of each member's applied index and lease. A change is visible once every member that may serve
 * clients has applied it (see visibility.ts). All times are on the leader's clock, except the members' `stampMs`.
 */
import type { NodeId } from '@warren/kernel'
import type { AppliedReport } from '../../interfaces/control.ts'

export interface Stamp {
  readonly node: NodeId
  readonly stampMs: number
}

type Holder = {
  appliedIndex: number
  /** The latest time at which the member's lease can end. */
  untilMs: number
  awaitedFrom: number
  awaitedTo: number
}

/** The leader counts a lease as longer than its holder does, to allow for clock drift. */
export const MARGIN = 1.1

export class LeaseBook {
  /** Until this time, any member may hold a lease from a previous leader (VISIBLE-3). */
  readonly #inheritedUntilMs: number
  readonly #holders = new Map<NodeId, Holder>()
  readonly #stamps = new Map<NodeId, number>()
  #visibleIndex = 0
  /** The highest index that previous leaders may have acknowledged. Infinite until this leader has caught up. */
  #answeredBefore = Number.POSITIVE_INFINITY

  /** `hasPredecessor` is true if earlier leaders of this lineage may have granted leases, which end within `leaseMs`. */
  constructor(options: { readonly leaseMs: number; readonly nowMs: number; readonly hasPredecessor: boolean }) {
    const { leaseMs, nowMs, hasPredecessor } = options
    this.#inheritedUntilMs = hasPredecessor ? nowMs + leaseMs * MARGIN : Number.NEGATIVE_INFINITY
  }

  get visibleIndex(): number {
    return this.#visibleIndex
  }

  /**
   * Records a member's report. `mayServe` is false for a member that is starting or has been declared down: it gets no
   * lease, but may still wait for a change to become visible.
   */
  reported(node: NodeId, { index, awaitedFrom, awaitedTo, stampMs }: AppliedReport, mayServe: boolean): void {
    const appliedIndex = mayServe ? index : this.appliedBy(node)
    this.#holders.set(node, { appliedIndex, untilMs: this.#untilMs(node), awaitedFrom, awaitedTo })
    if (mayServe) this.#stamps.set(node, stampMs)
  }

  /** The last index that the member has reported as applied, or 0. */
  appliedBy(node: NodeId): number {
    return this.#holders.get(node)?.appliedIndex ?? 0
  }

  /** Whether the member may still be serving clients from its replica. */
  isLeased(node: NodeId, nowMs: number): boolean {
    return nowMs < this.#untilMs(node)
  }

  /** Takes the reports received so far. They may be passed to `renew` once the leadership has been confirmed. */
  takeStamps(): readonly Stamp[] {
    const stamps = Array.from(this.#stamps, ([node, stampMs]) => ({ node, stampMs }))
    this.#stamps.clear()
    return stamps
  }

  /** Called when this leader has applied everything that was committed before its term. */
  caughtUp(appliedIndex: number): void {
    this.#answeredBefore = Math.min(this.#answeredBefore, appliedIndex)
  }

  get hasCaughtUp(): boolean {
    return this.#answeredBefore < Number.POSITIVE_INFINITY
  }

  /**
   * Extends a member's lease and returns whether the member may serve. `lateIndex` was committed a moment ago. A member
   * that has not applied it gets no extension, so a slow member delays responses for one lease at most. A member that
   * has applied it but lacks an acknowledged change is waited for again, but may not serve yet (VISIBLE-4).
   */
  renew(node: NodeId, nowMs: number, lateIndex: number, leaseMs: number): boolean {
    const holder = this.#holders.get(node)
    if (holder === undefined || holder.appliedIndex < lateIndex) return false
    holder.untilMs = Math.max(holder.untilMs, nowMs + leaseMs * MARGIN) // An earlier lease may have been longer.
    return holder.appliedIndex >= Math.max(this.#answeredBefore, this.#visibleIndex)
  }

  /** Advances `visibleIndex` to the lowest index applied by this node and the leased `others`. Returns true if it grew. */
  advance(ownIndex: number, others: Iterable<NodeId>, nowMs: number): boolean {
    let index = ownIndex
    for (const node of others) {
      if (this.isLeased(node, nowMs)) index = Math.min(index, this.appliedBy(node))
    }
    if (index <= this.#visibleIndex) return false
    this.#visibleIndex = index
    return true
  }

  /** Returns the members whose clients wait for a change that is now visible, once per such change. */
  takeAwaiting(): readonly NodeId[] {
    const awaiting: NodeId[] = []
    for (const [node, holder] of this.#holders) {
      if (holder.awaitedTo === 0 || holder.awaitedFrom > this.#visibleIndex) continue
      awaiting.push(node)
      if (holder.awaitedTo <= this.#visibleIndex) holder.awaitedTo = 0
      else holder.awaitedFrom = this.#visibleIndex + 1
    }
    return awaiting
  }

  #untilMs(node: NodeId): number {
    return this.#holders.get(node)?.untilMs ?? this.#inheritedUntilMs
  }
}
