/**
 * A quorum queue's order, once a message has been requeued to the back (RETURNS-3). It wraps the queue's own order,
 * which keeps all other messages, so a queue without a failing message pays nothing for it.
 *
 * BACK-1 A moved message follows the messages of its priority that were in the queue, and precedes those that arrive
 * later. It keeps its index, its priority and its deadline, and counts as ready.
 * BACK-2 Moved messages starve no other message. After `OVERTAKES_MAX` of them in a row, a message of lower priority
 * that has waited longer is delivered.
 */
import { assert, NumberMap, PositionTable, present } from '@warren/kernel'
import type { ConsumerGroups, ConsumerRequest, CreditSource, QueueConsumer } from '../consumers/consumer-groups.ts'
import { MESSAGE_REDELIVERED } from '../messages/message-meta.ts'
import type { RequeueLog, ScanLevel } from '../messages/scan-level.ts'
import { ArrivalOrder } from '../order/arrival-order.ts'
import { type MessageCursor, nearest } from '../order/message-cursor.ts'
import { type MessageRing, NO_DEADLINE } from '../order/message-ring.ts'
import { PriorityOrder } from '../order/priority-order.ts'
import { QuorumOrder } from '../order/quorum-order.ts'
import type { RankedOrder, ReadyOrder } from '../order/ready-order.ts'

/** The share that RabbitMQ 4.2 gives to a failing message of high priority: two of three deliveries. */
const OVERTAKES_MAX = 2
/** No message has this index. */
const NONE = 0

interface BackedQueue {
  readonly lastIndex: number
  /** Reads the priority level of a message from its head. */
  priorityAt(position: number): number
}

/** The moved messages of one priority, by ticket. Tickets ascend in the order of the moves. */
class Line implements ScanLevel {
  /** The position of each entry is the index of its message. */
  readonly tickets = new ArrivalOrder()
  readonly rank: number
  /** The `takenPriority` of its messages. */
  readonly priority: number

  constructor(rank: number, priority: number) {
    this.rank = rank
    this.priority = priority
  }

  get size(): number {
    return this.tickets.size
  }
  /** Always empty, because a message that is moved again gets a new ticket. */
  get requeues(): RequeueLog {
    return this.tickets.requeues
  }

  near(from: number, isBackwards: false, max: number): readonly number[] {
    return this.tickets.near(from, isBackwards, max)
  }

  indexAt(ticket: number): number {
    return this.tickets.find(ticket) ? this.tickets.takenPosition : NONE
  }
}

export class BackOfQueue implements ReadyOrder {
  /** The highest rank is first. */
  lines: readonly Line[] = []
  lastTicket = 0
  readonly #linesByRank: (Line | undefined)[] = []
  /** The messages that have not been moved. */
  readonly front: RankedOrder
  readonly #queue: BackedQueue
  /** The moved messages by index. */
  readonly #moved = new ArrivalOrder()
  /** By index: the message's ticket and rank. */
  readonly #places = new PositionTable()
  /** By index: the queue's last index when the message was moved. */
  readonly #behind = new NumberMap()
  /** BACK-2. The moved messages that were delivered in a row. */
  #overtakes = 0
  takenIndex = 0
  takenPosition = 0
  takenMeta = 0
  takenPriority = 0
  takenDeadlineMs = NO_DEADLINE

  constructor(front: RankedOrder, queue: BackedQueue) {
    this.front = front
    this.#queue = queue
  }

  get size(): number {
    return this.front.size + this.#moved.size
  }
  get bytes(): number {
    return this.front.bytes + this.#moved.bytes
  }
  get firstPosition(): number {
    return (this.#moved.firstIndex < this.front.firstIndex ? this.#moved : this.front).firstPosition
  }
  get freshCount(): number {
    return this.front.freshCount
  }
  get requeueCount(): number {
    return this.front.requeueCount + this.#moved.requeueCount
  }
  get nextIndex(): number {
    return this.#nextMoved() || this.front.nextIndex
  }
  get nextPriority(): number {
    return this.#findMoved(this.#nextMoved()) ? this.takenPriority : this.front.nextPriority
  }
  get nextPosition(): number {
    return this.#findMoved(this.#nextMoved()) ? this.takenPosition : this.front.nextPosition
  }
  get nextDeadlineMs(): number {
    return Math.min(this.front.nextDeadlineMs, this.#moved.nextDeadlineMs)
  }

  /** BACK-1. As `giveBack`, but to the back. */
  moveToBack(index: number, position: number, meta: number, deadlineMs: number): void {
    // An order with two priorities does not remember which of them a delivered message had.
    const rank = this.front.rankOf(this.#queue.priorityAt(position))
    if (this.#linesByRank[rank] === undefined) {
      this.#linesByRank[rank] = new Line(rank, this.front.priorityOf(rank))
      this.lines = this.#linesByRank.filter((line) => line !== undefined).reverse()
    }

    this.lastTicket += 1
    this.#lineOf(rank).tickets.push(this.lastTicket, index, 0, 0, NO_DEADLINE)
    this.#places.set(index, this.lastTicket, rank)
    this.#behind.set(index, this.#queue.lastIndex)
    this.#moved.giveBack(index, position, meta, 0, deadlineMs)
  }

  /**
   * Returns the index of the message that a selector receives next, if any. `matches` are its first match in each of
   * `lines` that has one, and `frontIndex` is its first match among the other messages.
   */
  chooseMatch(matches: readonly number[], frontIndex: number | undefined): number | undefined {
    const places = matches.map((index) => this.#placeOf(index))
    const [place] = this.#isTurnOfOldest ? places.sort((one, other) => one.ticket - other.ticket) : places
    if (place === undefined || frontIndex === undefined) return place?.index ?? frontIndex

    const front = this.front
    assert(front.find(frontIndex), 'a match is ready')
    const isRequeued = (front.takenMeta & MESSAGE_REDELIVERED) !== 0
    const frontRank = front.rankOf(this.#queue.priorityAt(front.takenPosition))
    const behind = this.#behindAt(place.index)
    const mustWait = this.#isTurnOfOldest || front.precedes(place.rank, behind)
    const isFrontNext = isRequeued || frontRank > place.rank || (frontIndex <= behind && mustWait)
    return isFrontNext ? frontIndex : place.index
  }

  /** Takes a ready message for a delivery. */
  takeChosen(index: number): void {
    this.#countDelivery(this.#moved.has(index))
    this.pull(index)
  }

  push(index: number, position: number, meta: number, priority: number, deadlineMs: number): void {
    this.front.push(index, position, meta, priority, deadlineMs)
  }

  giveBack(index: number, position: number, meta: number, priority: number, deadlineMs: number): void {
    this.front.giveBack(index, position, meta, priority, deadlineMs)
  }

  next<Request extends ConsumerRequest<CreditSource>>(
    consumers: ConsumerGroups<Request>,
  ): QueueConsumer<Request> | undefined {
    const consumer = consumers.pick()
    if (consumer !== undefined) this.takeOpen()
    return consumer
  }

  take(): void {
    if (this.#pullMoved(this.#nextMoved())) return
    this.front.take()
    this.#copyFacts(this.front)
  }

  takeUpTo(last: number): boolean {
    if (this.front.takeUpTo(last)) return this.#copyFacts(this.front)
    return this.#moved.firstIndex <= last && this.#pullMoved(this.#moved.firstIndex)
  }

  takeOpen(): boolean {
    const index = this.#nextMoved()
    this.#countDelivery(index !== NONE)
    return this.#pullMoved(index) || (this.front.takeOpen() && this.#copyFacts(this.front))
  }

  pull(index: number): boolean {
    return this.#pullMoved(index) || (this.front.pull(index) && this.#copyFacts(this.front))
  }

  moveDue(nowMs: number, last: number, into: MessageRing): void {
    if (this.front.nextDeadlineMs <= nowMs) this.front.moveDue(nowMs, last, into)
    if (this.#moved.nextDeadlineMs > nowMs) return

    const frontCount = into.size
    this.#moved.moveDue(nowMs, last, into)
    for (const index of into.inOrder().indexes.subarray(frontCount)) this.#forgetPlace(index)
  }

  positionAhead(offset: number): number | undefined {
    return this.front.positionAhead(offset)
  }

  has(index: number): boolean {
    return this.#moved.has(index) || this.front.has(index)
  }

  find(index: number): boolean {
    return this.#findMoved(index) || (this.front.find(index) && this.#copyFacts(this.front))
  }

  near(from: number, isBackwards: boolean, max: number): number[] {
    const lists = [this.front, this.#moved].map((order) => order.near(from, isBackwards, max))
    return nearest(lists, isBackwards, max)
  }

  /** A selector searches the moved messages in `lines`. */
  scanLevels(deliveries: number): readonly ScanLevel[] {
    return this.front.scanLevels(deliveries)
  }

  cursors(): readonly MessageCursor[] {
    return [...this.front.cursors(), ...this.#moved.cursors()]
  }

  /** Whether the oldest message goes next, so that moved messages do not starve it. */
  get #isTurnOfOldest(): boolean {
    return this.#overtakes === OVERTAKES_MAX
  }

  /** Returns the index of the next message if that is a moved one, and otherwise `NONE`. */
  #nextMoved(): number {
    if (this.#moved.size === 0) return NONE
    let next: Line | undefined
    for (const line of this.lines) {
      if (line.size === 0) continue
      if (next === undefined || (this.#isTurnOfOldest && line.tickets.firstIndex < next.tickets.firstIndex)) next = line
    }
    assert(next !== undefined, 'each moved message is in a line')

    const front = this.front
    const index = next.tickets.firstPosition
    if (front.size === 0) return index
    const behind = this.#behindAt(index)
    const hasRequeued = front.freshCount < front.size // Those precede all other messages of a quorum queue.
    const isFrontNext =
      hasRequeued || front.precedes(next.rank, behind) || (this.#isTurnOfOldest && front.nextIndex <= behind)
    return isFrontNext ? NONE : index
  }

  #countDelivery(isMoved: boolean): void {
    this.#overtakes = isMoved && !this.#isTurnOfOldest ? this.#overtakes + 1 : 0
  }

  #behindAt(index: number): number {
    return this.#behind.get(index) ?? 0
  }

  #placeOf(index: number): { readonly index: number; readonly ticket: number; readonly rank: number } {
    assert(this.#places.find(index), 'each moved message has a place')
    return { index, ticket: this.#places.takenPosition, rank: this.#places.takenMeta }
  }

  #lineOf(rank: number): Line {
    return present(this.#linesByRank[rank], 'the rank of a moved message has a line')
  }

  #findMoved(index: number): boolean {
    if (index === NONE || !this.#places.find(index) || !this.#moved.find(index)) return false
    this.#copyFacts(this.#moved)
    this.takenPriority = this.#lineOf(this.#places.takenMeta).priority
    return true
  }

  #pullMoved(index: number): boolean {
    if (!this.#findMoved(index)) return false
    this.#moved.pull(index)
    this.#forgetPlace(index)
    return true
  }

  #forgetPlace(index: number): void {
    assert(this.#places.take(index), 'each moved message has a place')
    this.#lineOf(this.#places.takenMeta).tickets.pull(this.#places.takenPosition)
    this.#behind.delete(index)
  }

  #copyFacts(from: ReadyOrder): true {
    this.takenIndex = from.takenIndex
    this.takenPosition = from.takenPosition
    this.takenMeta = from.takenMeta
    this.takenPriority = from.takenPriority
    this.takenDeadlineMs = from.takenDeadlineMs
    return true
  }
}

/** Returns the order with a back to which messages can be moved. Undefined for an order that has no ranks. */
export function withBack(ready: ReadyOrder, queue: BackedQueue): BackOfQueue | undefined {
  if (ready instanceof BackOfQueue) return ready
  return ready instanceof QuorumOrder || ready instanceof PriorityOrder ? new BackOfQueue(ready, queue) : undefined
}
