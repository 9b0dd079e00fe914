/**
 * The two priorities of a quorum queue in RabbitMQ 4.0 to 4.2. Of every three deliveries, two go to high-priority
 * messages if there are any and the third goes to the oldest message, so normal messages never starve. Requeued
 * messages precede both. Until the first message of high priority arrives, every consumer receives the messages in
 * arrival order, in which a requeued message follows the older ones that a selector has skipped.
 *
 * All messages share one arrival order, and a ring lists those of high priority, so a queue without any pays one
 * branch. `DeliveryReach` sees a single priority, so a backlog that was overtaken is marked redelivered after a
 * failover.
 */
import { NumberRing } from '@warren/kernel'
import type { ConsumerGroups, ConsumerRequest, CreditSource, QueueConsumer } from '../consumers/consumer-groups.ts'
import { RequeueLog, type ScanLevel } from '../messages/scan-level.ts'
import { ArrivalOrder, STALE_MAX } from './arrival-order.ts'
import type { RankedOrder } from './ready-order.ts'

/** A message with a higher `priority` property has high priority. RabbitMQ's value. */
export const NORMAL_PRIORITY_MAX = 4
/** High-priority deliveries for each normal one. RabbitMQ's value. */
const HIGH_PER_NORMAL = 2
/** No message has this index. */
const OLDEST = 0

export class QuorumOrder extends ArrivalOrder implements RankedOrder {
  /** Ascending. May include messages that have left the order. */
  readonly #high = new NumberRing()
  #hasHadHigh = false
  /** The number of first deliveries in the current round of three. */
  #deliveries = 0
  /** The requeued messages, those of high priority, and all. Undefined until a selector needs them. */
  #scanLevels: readonly [ScanLevel, ScanLevel, ScanLevel] | undefined = undefined

  override get nextIndex(): number {
    return this.#choose() || this.firstIndex
  }

  override get nextPosition(): number {
    const index = this.#choose()
    return index !== OLDEST && this.find(index) ? this.takenPosition : this.firstPosition
  }

  rankOf(priority: number): number {
    return priority > NORMAL_PRIORITY_MAX ? 1 : 0
  }

  priorityOf(_rank: number): number {
    return 0
  }

  precedes(rank: number, index: number): boolean {
    if (rank === 0) return this.firstIndex <= index || this.#choose() !== OLDEST
    this.#forgetGone()
    return this.#high.size > 0 && this.#high.at(0) <= index
  }

  override push(index: number, position: number, meta: number, priority: number, deadlineMs: number): void {
    super.push(index, position, meta, priority, deadlineMs)
    if (priority <= NORMAL_PRIORITY_MAX) return
    this.#hasHadHigh = true
    this.#forgetGone()
    if (this.#high.size > 2 * this.size + STALE_MAX) this.#compactHigh()
    this.#high.push(index)
  }

  override scanLevels(deliveries: number): readonly ScanLevel[] {
    if (!this.#hasHadHigh) return super.scanLevels(deliveries)
    this.#scanLevels ??= [
      this.#level(
        this.requeues,
        () => this.size - this.freshCount,
        (from, max) => this.nearReturned(from, max),
      ),
      this.#level(
        new RequeueLog(),
        () => this.#high.size,
        (from, max) => this.#nearHigh(from, max),
      ),
      this.#level(
        new RequeueLog(),
        () => this.freshCount,
        (from, max) => this.near(from, false, max),
      ),
    ]
    const [requeued, , all] = this.#scanLevels
    return deliveries % (HIGH_PER_NORMAL + 1) === HIGH_PER_NORMAL ? [requeued, all] : this.#scanLevels
  }

  override next<Request extends ConsumerRequest<CreditSource>>(
    consumers: ConsumerGroups<Request>,
  ): QueueConsumer<Request> | undefined {
    const consumer = consumers.pick()
    if (consumer !== undefined) this.takeOpen()
    return consumer
  }

  override takeOpen(): boolean {
    const index = this.#choose()
    const { freshCount } = this
    if (index === OLDEST) this.take()
    else this.pull(index)
    if (this.freshCount < freshCount) this.#deliveries = this.#deliveries === HIGH_PER_NORMAL ? 0 : this.#deliveries + 1
    return true
  }

  /** Returns the index of the next message to deliver, or `OLDEST`. */
  #choose(): number {
    if (!this.#hasHadHigh) return OLDEST
    const { firstReturned } = this
    if (firstReturned !== undefined) return firstReturned
    this.#forgetGone()
    return this.#high.size === 0 || this.#deliveries === HIGH_PER_NORMAL ? OLDEST : this.#high.at(0)
  }

  #level(requeues: RequeueLog, sizeOf: () => number, near: (from: number, max: number) => number[]): ScanLevel {
    return {
      requeues,
      get size() {
        return sizeOf()
      },
      near: (from, _isBackwards, max) => near(from, max),
    }
  }

  #nearHigh(from: number, max: number): number[] {
    const high = this.#high
    let [start, end] = [0, high.size]
    while (start < end) {
      const middle = (start + end) >>> 1
      if (high.at(middle) < from) start = middle + 1
      else end = middle
    }
    return Array.from({ length: Math.min(max, high.size - start) }, (_, offset) => high.at(start + offset))
  }

  /** A message that no selector matches stays at the head of the ring, so stale indexes collect behind it. */
  #compactHigh(): void {
    for (let left = this.#high.size; left > 0; left -= 1) {
      const index = this.#high.shift()
      if (this.has(index)) this.#high.push(index)
    }
  }

  #forgetGone(): void {
    while (this.#high.size > 0 && !this.has(this.#high.at(0))) this.#high.shift()
  }
}
