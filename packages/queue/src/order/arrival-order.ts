/**
 * First in, first out. New messages are appended to a list of rings, so a backlog of millions grows and shrinks one
 * ring at a time, without a long pause. The rings between the first and the last are packed. Requeued messages are kept
 * in a table and a min-heap; the lower of the heap's top and the first ring's head is next, so a requeued message
 * regains its original position (but see `BackOfQueue`).
 */
import { assert, MinHeap, NumberMap } from '@warren/kernel'
import type { ConsumerGroups, ConsumerRequest, CreditSource, QueueConsumer } from '../consumers/consumer-groups.ts'
import { metaBytes } from '../messages/message-meta.ts'
import { MessageTable } from '../messages/message-table.ts'
import { RequeueLog, type ScanLevel } from '../messages/scan-level.ts'
import { type MessageCursor, nearest, TableCursor } from './message-cursor.ts'
import { MessageRing, NO_DEADLINE } from './message-ring.ts'
import { PackedRing } from './packed-ring.ts'
import type { ReadyOrder } from './ready-order.ts'
import { countFullRing, type Ring, RingsCursor } from './rings-cursor.ts'

/** The most requeued messages that `takeOver` accepts, because `GroupOrder` scans all of them at each step. */
const RETURNED_MAX = 4096
/** A list of indexes is compacted when its stale entries outnumber the others by more than this. */
export const STALE_MAX = 64

export class ArrivalOrder implements ReadyOrder {
  #first = new MessageRing()
  #last = this.#first
  /** Never empty. A ring is empty only if it is the only one. The first and the last ring are not packed. */
  #rings: Ring[] = [this.#first]
  #freshCount = 0
  #freshBytes = 0
  #returned = new MessageTable()
  /** May contain stale indexes, but never at the top. */
  #returnedOrder = new MinHeap()
  /** Has entries only for requeued messages with a TTL. */
  #returnedDeadlines = new NumberMap()
  #nextDeadlineMs = NO_DEADLINE
  /** Undefined until a consumer with a selector has searched this order. */
  #requeues: RequeueLog | undefined = undefined
  requeueCount = 0
  takenIndex = 0
  takenPosition = 0
  takenMeta = 0
  readonly takenPriority = 0
  readonly nextPriority = 0
  takenDeadlineMs = NO_DEADLINE

  get size(): number {
    return this.#freshCount + this.#returned.size
  }
  get bytes(): number {
    return this.#freshBytes + this.#returned.bytes
  }
  /** Infinity if no message is ready. */
  get firstIndex(): number {
    const returned = this.#returnedOrder.peek() ?? Number.POSITIVE_INFINITY
    return this.#freshCount === 0 ? returned : Math.min(returned, this.#first.firstIndex)
  }
  /** The lowest index of a requeued message, if any. */
  get firstReturned(): number | undefined {
    return this.#returnedOrder.peek()
  }
  get firstPosition(): number {
    const returned = this.#returnedOrder.peek()
    if (returned === undefined || (this.#freshCount > 0 && this.#first.firstIndex < returned)) {
      return this.#first.firstPosition
    }
    assert(this.#returned.find(returned), 'the top of the heap is in the table')
    return this.#returned.takenPosition
  }
  get nextDeadlineMs(): number {
    return this.#nextDeadlineMs
  }
  get freshCount(): number {
    return this.#freshCount
  }
  get requeues(): RequeueLog {
    this.#requeues ??= new RequeueLog()
    return this.#requeues
  }
  get nextIndex(): number {
    return this.firstIndex
  }
  get nextPosition(): number {
    return this.firstPosition
  }

  push(index: number, position: number, meta: number, _priority: number, deadlineMs: number): void {
    if (this.#last.isFull) this.#addRing()
    this.#last.push(index, position, meta, deadlineMs)
    this.#freshCount += 1
    this.#freshBytes += metaBytes(meta)
    if (deadlineMs < this.#nextDeadlineMs) this.#nextDeadlineMs = deadlineMs
  }

  /**
   * Moves the contents of `from` into this empty order in O(1); `from` must not be used afterwards. Returns false,
   * without effect, if `from` has too many requeued messages.
   */
  takeOver(from: ArrivalOrder): boolean {
    if (from.#returned.size > RETURNED_MAX) return false
    this.#first = from.#first
    this.#last = from.#last
    this.#rings = from.#rings
    this.#freshCount = from.#freshCount
    this.#freshBytes = from.#freshBytes
    this.#returned = from.#returned
    this.#returnedOrder = from.#returnedOrder
    this.#returnedDeadlines = from.#returnedDeadlines
    this.#nextDeadlineMs = from.#nextDeadlineMs
    return true
  }

  /** O(log returned). */
  giveBack(index: number, position: number, meta: number, _priority: number, deadlineMs: number): void {
    this.#returned.set(index, position, meta)
    this.#returnedOrder.push(index)
    this.#requeues?.push(index)
    this.requeueCount += 1
    if (deadlineMs === NO_DEADLINE) return
    this.#returnedDeadlines.set(index, deadlineMs)
    if (deadlineMs < this.#nextDeadlineMs) this.#nextDeadlineMs = deadlineMs
  }

  next<Request extends ConsumerRequest<CreditSource>>(
    consumers: ConsumerGroups<Request>,
  ): QueueConsumer<Request> | undefined {
    const consumer = consumers.pick()
    if (consumer !== undefined) this.take()
    return consumer
  }

  take(): void {
    const returned = this.#returnedOrder.peek()
    if (returned !== undefined && (this.#freshCount === 0 || returned < this.#first.firstIndex)) {
      this.#takeReturned(returned)
      return
    }
    assert(this.#freshCount > 0, 'a message is ready')
    const first = this.#first
    first.take()
    this.#copyFacts(first.takenIndex, first, first.takenDeadlineMs)
    this.#freshCount -= 1
    this.#freshBytes -= metaBytes(this.takenMeta)
    if (first.size === 0 && first !== this.#last) {
      this.#rings.shift()
      this.#first = this.#open(0, first)
    }
  }

  takeUpTo(last: number): boolean {
    if (this.firstIndex > last) return false
    this.take()
    return true
  }

  takeOpen(): boolean {
    this.take()
    return true
  }

  pull(index: number): boolean {
    if (this.#returned.take(index)) {
      this.#tookReturned(index)
      if (this.#returnedOrder.size > 2 * this.#returned.size + STALE_MAX) this.#compactReturned()
      return true
    }
    const at = this.#ringAt(index)
    const found = this.#rings[at] as Ring // Within bounds.
    if (found instanceof PackedRing && !found.find(index)) return false
    const ring = this.#open(at)
    if (!ring.pull(index)) return false
    this.#copyFacts(index, ring, ring.takenDeadlineMs)
    this.#freshCount -= 1
    this.#freshBytes -= metaBytes(this.takenMeta)
    this.#dropIfEmpty(ring)
    return true
  }

  moveDue(nowMs: number, last: number, into: MessageRing): void {
    let nextMs = this.#returnedDeadlines.size === 0 ? NO_DEADLINE : this.#moveReturned(nowMs, last, into)
    for (const ring of this.#rings) {
      // Millions may have expired at once. The rings that can give no message now are not searched.
      const isDue = ring.nextDeadlineMs <= nowMs && !into.isFull && (ring.size === 0 || ring.firstIndex <= last)
      if (isDue && ring instanceof MessageRing) this.#moveFresh(ring, nowMs, last, into)
      nextMs = Math.min(nextMs, ring.nextDeadlineMs)
    }
    this.#nextDeadlineMs = nextMs
  }

  positionAhead(offset: number): number | undefined {
    let left = offset
    for (const ring of this.#rings) {
      if (left < ring.size) return ring.read(ring.firstSlot + left) < 0 ? undefined : ring.takenPosition
      left -= ring.size
    }
    return undefined
  }

  /** O(log n). */
  has(index: number): boolean {
    return this.#returned.has(index) || this.#ringOf(index).find(index)
  }

  /** O(log n). */
  find(index: number): boolean {
    const isReturned = this.#returned.find(index)
    const ring = this.#ringOf(index)
    if (!isReturned && !ring.find(index)) return false
    const deadlineMs = isReturned ? (this.#returnedDeadlines.get(index) ?? NO_DEADLINE) : ring.takenDeadlineMs
    this.#copyFacts(index, isReturned ? this.#returned : ring, deadlineMs)
    return true
  }

  near(from: number, isBackwards: boolean, max: number): number[] {
    const fresh: number[] = []
    const rings = this.#rings
    for (let at = this.#ringAt(from); at >= 0 && at < rings.length && fresh.length < max; at += isBackwards ? -1 : 1)
      fresh.push(...(rings[at] as Ring).near(from, isBackwards, max - fresh.length)) // Within bounds.
    return nearest([fresh, this.#returned.near(from, isBackwards, max)], isBackwards, max)
  }

  /** Like `near`, for the requeued messages only. */
  nearReturned(from: number, max: number): number[] {
    return this.#returned.near(from, false, max)
  }

  scanLevels(_deliveries: number): readonly ScanLevel[] {
    return [this]
  }

  cursors(): readonly MessageCursor[] {
    return [new RingsCursor(this.#rings), new TableCursor(this.#returned)]
  }

  #addRing(): void {
    const full = this.#last
    const counted = full === this.#first ? undefined : countFullRing(full)
    full.counted = counted
    const packed = full === this.#first ? undefined : PackedRing.of(full)
    if (packed === undefined) this.#last = new MessageRing(true)
    else {
      packed.counted = counted
      this.#rings[this.#rings.length - 1] = packed
      full.clear() // The cleared ring is reused as the new last ring.
    }
    this.#rings.push(this.#last)
  }

  /** Returns the ring at position `at`, unpacking it if necessary. Reuses `spare` if given. */
  #open(at: number, spare?: MessageRing): MessageRing {
    const ring = this.#rings[at] as Ring // Within bounds.
    if (ring instanceof MessageRing) return ring
    const open = spare ?? new MessageRing(true)
    open.clear()
    ring.copyTo(open)
    this.#rings[at] = open
    return open
  }

  #takeReturned(index: number): void {
    this.#returnedOrder.pop()
    assert(this.#returned.take(index), 'the top of the heap is in the table')
    this.#tookReturned(index)
  }

  /** Completes the removal of a message that was just taken from `#returned`. */
  #tookReturned(index: number): void {
    const deadlineMs = this.#returnedDeadlines.get(index)
    if (deadlineMs !== undefined) this.#returnedDeadlines.delete(index)
    this.#copyFacts(index, this.#returned, deadlineMs ?? NO_DEADLINE)
    this.#skipExpired()
  }

  #moveFresh(ring: MessageRing, nowMs: number, last: number, into: MessageRing): void {
    const before = ring.size
    this.#freshBytes -= ring.moveDue(nowMs, last, into)
    this.#freshCount -= before - ring.size
    this.#dropIfEmpty(ring)
  }

  #dropIfEmpty(ring: MessageRing): void {
    if (ring.size > 0 || this.#rings.length === 1) return
    this.#rings = this.#rings.filter((each) => each !== ring)
    this.#first = this.#open(0) // At least one ring remains.
    this.#last = this.#open(this.#rings.length - 1)
  }

  /**
   * Moves the expired requeued messages and returns the next deadline among the others. Sorts all that have a deadline.
   */
  #moveReturned(nowMs: number, last: number, into: MessageRing): number {
    let nextMs = NO_DEADLINE
    for (const index of this.#returnedDeadlines.sortedKeys()) {
      const deadlineMs = this.#returnedDeadlines.get(index) ?? NO_DEADLINE
      if (deadlineMs > nowMs || index > last || into.isFull) {
        nextMs = Math.min(nextMs, deadlineMs)
        continue
      }
      this.#returned.take(index)
      this.#returnedDeadlines.delete(index)
      into.push(index, this.#returned.takenPosition, this.#returned.takenMeta, deadlineMs)
    }
    this.#skipExpired()
    return nextMs
  }

  /** A message that no selector matches stays at the top of the heap, so stale indexes collect below it. */
  #compactReturned(): void {
    this.#returnedOrder = new MinHeap()
    for (const index of this.#returned.sortedIndexes()) this.#returnedOrder.push(index)
  }

  /** Pops stale indexes from the top of the heap. */
  #skipExpired(): void {
    const order = this.#returnedOrder
    if (order.size === this.#returned.size) return
    for (let top = order.peek(); top !== undefined && !this.#returned.has(top); top = order.peek()) order.pop()
  }

  /** Returns the only ring that can contain the index. */
  #ringOf(index: number): Ring {
    return this.#rings[this.#ringAt(index)] as Ring // Within bounds.
  }

  #ringAt(index: number): number {
    let low = 0
    let high = this.#rings.length - 1
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if ((this.#rings[middle] as Ring).firstIndex <= index)
        low = middle // Within bounds.
      else high = middle - 1
    }
    return low
  }

  #copyFacts(
    index: number,
    from: { readonly takenPosition: number; readonly takenMeta: number },
    deadlineMs: number,
  ): void {
    this.takenIndex = index
    this.takenPosition = from.takenPosition
    this.takenMeta = from.takenMeta
    this.takenDeadlineMs = deadlineMs
  }
}
