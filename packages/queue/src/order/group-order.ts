/**
 * By arrival, and each group at one consumer at a time: what is out of a group goes on to whoever has it, and to nobody else until all of it is
 * settled (`GroupLines`). Other groups do not wait: whose consumer has no room is set aside until that has some.
 *
 * A message's group is in its contents. It is looked at when the message comes; what was in the log before, and is only there, is looked at when
 * all before it have their groups, and somebody might take it. So is most of a backlog that was there before the queue had groups.
 *
 * A message may be out before its group is known: the queue got its groups later, or a client holds it from an earlier leader. Nothing is
 * delivered until all such messages have been read from disk, because any group might be theirs.
 */
import { assert, MinHeap, type Position } from '@warren/kernel'
import type { ConsumerGroups, ConsumerRequest, CreditSource, QueueConsumer } from '../consumers/consumer-groups.ts'
import type { MessageContents } from '../messages/message-table.ts'
import { ArrivalOrder } from './arrival-order.ts'
import { type Group, GroupLines, type Holder, NO_GROUP } from './group-lines.ts'

/** Looked at together. */
const SORTED_AT_ONCE = 64
/** Looked at in one go, when a queue gets groups and whenever it hands out: some milliseconds. */
export const SORTED_MAX = 4096

/** The group of a message that is here: a positive integer, or 0 for none. */
export type GroupOf = (position: number) => number

export class GroupOrder extends ArrivalOrder {
  readonly #lines = new GroupLines()
  readonly #groupOf: GroupOf
  readonly #contents: MessageContents
  /** By holder without room: first messages of its groups. */
  readonly #setAside = new WeakMap<Holder, MinHeap>()
  /** Positions, by index, of messages that were taken out of the order before their group was known. */
  readonly #unplaced = new Map<number, number>()
  /** Of the unplaced messages that `assign` was called for. */
  readonly #unplacedHolders = new Map<number, Holder>()
  /** Up to this index each message has its group; Infinity when all have. */
  #sortedTo = Number.POSITIVE_INFINITY
  /** So many more may be looked at until `lookOn`. */
  #sortsLeft = Number.POSITIVE_INFINITY

  constructor(groupOf: GroupOf, contents: MessageContents) {
    super()
    this.#groupOf = groupOf
    this.#contents = contents
  }

  /** Groups that have messages in the queue, as far as they have been looked at. */
  get groupCount(): number {
    return this.#lines.count
  }

  /** It has looked at as many as it may: one of the others might be for somebody. */
  get isBehind(): boolean {
    return this.#sortsLeft <= 0 && this.#sortedTo !== Number.POSITIVE_INFINITY
  }

  /** So many may be looked at from now on. Until the next call, what is next changes only by what is done with the queue. */
  lookOn(max = SORTED_MAX): void {
    this.#sortsLeft = max
  }

  /** The group of a message that has been looked at, `NO_GROUP` for others. */
  keyOf(index: number): number {
    return this.#lines.keyOf(index)
  }

  /** 0 when all have to wait for somebody. */
  override get nextIndex(): number {
    return this.#next()?.first ?? 0
  }

  /** Or of the one that has to be looked at first; -1 when all have to wait for somebody. */
  override get nextPosition(): number {
    const first = this.#next()?.first
    if (this.#unplaced.size > 0) return this.#unplaced.values().next().value ?? -1
    const index = first ?? this.near(this.#sortedTo + 1, false, 1)[0]
    return index !== undefined && this.find(index) ? this.takenPosition : -1
  }

  override push(index: number, position: number, meta: number, priority: number, deadlineMs: number): void {
    super.push(index, position, meta, priority, deadlineMs)
    if (this.#sortedTo !== Number.POSITIVE_INFINITY) return
    if (this.#contents.isHere(position as Position)) this.#lines.add(index, this.#groupOf(position))
    else this.#sortedTo = index - 1
  }

  override takeOver(from: ArrivalOrder): boolean {
    if (!super.takeOver(from)) return false
    this.#sortedTo = 0
    this.lookOn()
    while (this.#sortMore());
    return true
  }

  override giveBack(index: number, position: number, meta: number, priority: number, deadlineMs: number): void {
    super.giveBack(index, position, meta, priority, deadlineMs)
    if (this.#unplacedHolders.size > 0) this.#unplacedHolders.delete(index)
    if (this.#lines.has(index)) this.#lines.giveBack(index)
    else this.#unplaced.set(index, position)
  }

  override next<Request extends ConsumerRequest<CreditSource>>(
    consumers: ConsumerGroups<Request>,
  ): QueueConsumer<Request> | undefined {
    const group = this.#next()
    if (group === undefined) return undefined
    const consumer = (group.holder as QueueConsumer<Request> | undefined) ?? consumers.pick() // It was one of them.
    if (consumer !== undefined) this.#handOut(group, consumer)
    return consumer
  }

  override takeOpen(): boolean {
    const group = this.#next()
    if (group === undefined || group.holder !== undefined) return false
    this.#handOut(group, undefined)
    return true
  }

  override pull(index: number): boolean {
    if (!super.pull(index)) return false
    if (this.#lines.has(index)) this.#lines.pull(index)
    else this.#unplaced.set(index, this.takenPosition)
    return true
  }

  /** What is out rests now. `key`: of its group, which counts if nobody has looked at it here. */
  rest(index: number, key: number): void {
    this.#unplacedHolders.delete(index)
    if (this.#lines.has(index)) this.#lines.rest(index)
    else if (key !== NO_GROUP && this.#unplaced.delete(index)) this.#lines.addOut(index, key)
  }

  /** As `GroupLines.assign`. */
  assign(index: number, holder: Holder): void {
    if (this.#unplaced.has(index)) this.#unplacedHolders.set(index, holder)
    else this.#lines.assign(index, holder)
  }

  /** What lies there is out, and was before there were groups. */
  restAt(index: number, position: number): void {
    if (this.#contents.isHere(position as Position)) this.#lines.addOut(index, this.#groupOf(position))
    else this.#unplaced.set(index, position)
  }

  /** Hot. The message has ended, wherever it was. */
  ended(index: number): void {
    if (this.#unplaced.size > 0 && this.#unplaced.delete(index)) this.#unplacedHolders.delete(index)
    this.#lines.end(index)
  }

  /** The consumer may have room again. */
  creditAvailable(consumer: Holder): void {
    const setAside = this.#setAside.get(consumer)
    if (setAside === undefined) return
    for (let left = Math.max(1, consumer.sink.room?.() ?? setAside.size); left > 0 && setAside.size > 0; ) {
      const group = this.#lines.ledBy(setAside.pop())
      if (group === undefined || group.holder !== consumer || !group.isOpen) continue
      this.#lines.open(group)
      left -= 1
    }
  }

  /** Finds the groups of the unplaced messages. False when the contents of one are paged out. */
  #place(): boolean {
    for (const [index, position] of this.#unplaced) {
      if (!this.#contents.isHere(position as Position)) return false
      this.#unplaced.delete(index)
      if (!this.has(index)) this.#lines.addOut(index, this.#groupOf(position))
      else if (index <= this.#sortedTo) this.#lines.add(index, this.#groupOf(position))
      const holder = this.#unplacedHolders.get(index)
      if (holder !== undefined) this.#lines.assign(index, holder)
      this.#unplacedHolders.delete(index)
    }
    return true
  }

  #handOut(group: Group, holder: Holder | undefined): void {
    assert(super.pull(group.first), 'what waits in a line is ready')
    this.#lines.handOut(group, holder)
  }

  /** The group whose turn it is; undefined when all have to wait. */
  #next(): Group | undefined {
    if (this.#unplaced.size > 0 && !this.#place()) return undefined
    for (;;) {
      const group = this.#lines.next()
      if (group === undefined || group.first > this.#sortedTo) {
        if (!this.#sortMore()) return undefined
        continue
      }
      const { holder } = group
      if (holder === undefined || (holder.isActive && holder.sink.hasCredit())) return group
      this.#lines.passOver()
      if (holder.isActive) this.#setAsideFor(holder, group.first)
    }
  }

  #setAsideFor(holder: Holder, index: number): void {
    const setAside = this.#setAside.get(holder) ?? new MinHeap()
    this.#setAside.set(holder, setAside)
    setAside.push(index)
  }

  /** False when there are none, no more may be looked at, or the contents of the next one are away. */
  #sortMore(): boolean {
    if (this.#sortedTo === Number.POSITIVE_INFINITY || this.#sortsLeft <= 0) return false
    const before = this.#sortedTo
    const indexes = this.near(before + 1, false, SORTED_AT_ONCE)
    for (const index of indexes) {
      if (!this.find(index) || !this.#contents.isHere(this.takenPosition as Position)) return this.#sortedTo > before
      if (!this.#lines.has(index)) this.#lines.add(index, this.#groupOf(this.takenPosition))
      this.#sortedTo = index
      this.#sortsLeft -= 1
    }
    if (indexes.length < SORTED_AT_ONCE) this.#sortedTo = Number.POSITIVE_INFINITY
    return indexes.length > 0
  }
}
