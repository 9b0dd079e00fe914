/**
 * Arrival order in which each message group is processed by one consumer at a time (see `GroupLines`). Groups do not
 * block each other: a group whose holder has no credit is set aside until the holder has credit again.
 *
 * A message's group key is part of its contents and is normally read on arrival. It is read lazily, in index order, for
 * messages that are paged out and for most of a backlog that predates the queue's groups.
 *
 * A message may be out before its group is known: the queue got its groups later, or a client holds it from an earlier
 * leader. Nothing is delivered until all such messages have been read from disk, because any group might be theirs.
 *
 * ORDER-5 With sticky groups, a group that has no message out is reserved for its last consumer while that one is active.
 * A consumer with another selector may take it over, because the last one might never select its messages.
 */
import { assert, MinHeap, type Position } from '@warren/kernel'
import type { ConsumerGroups, ConsumerRequest, CreditSource, QueueConsumer } from '../consumers/consumer-groups.ts'
import type { MessageContents } from '../messages/message-table.ts'
import { ArrivalOrder } from './arrival-order.ts'
import { type Group, GroupLines, type Holder, NO_GROUP } from './group-lines.ts'

/** The batch size for reading group keys. */
const SORTED_AT_ONCE = 64
/** The most group keys read per reorder or pump. This many take a few milliseconds. */
export const SORTED_MAX = 4096
/** The most recently used groups that keep their consumer, as in ActiveMQ. */
export const STICKY_MAX = 1024
/** The lists of candidates are rebuilt after this many deliveries by `takeFor`, or more if the queue has more groups. */
const TAKES_PER_REBUILD = 1024

/** Returns the group key of a message in memory: a positive integer, or 0 for none. */
export type GroupOf = (position: number) => number

export class GroupOrder extends ArrivalOrder {
  /** Grows with each event after which `mayTake` may have another result, except for a requeue. */
  changeCount = 0
  readonly #lines = new GroupLines()
  readonly #groupOf: GroupOf
  readonly #contents: MessageContents
  /** For each holder without credit, the first indexes of its groups. */
  #setAside = new WeakMap<Holder, MinHeap>()
  /** ORDER-5. The last consumer of each group key, least recently used first. Undefined unless groups are sticky. */
  readonly #lastConsumers: Map<number, Holder> | undefined
  #takesSinceRebuild = 0
  /** Positions, by index, of messages that were taken out of the order before their group was known. */
  readonly #unplaced = new Map<number, number>()
  /** The holders that `assign` gave to unplaced messages. */
  readonly #unplacedHolders = new Map<number, Holder>()
  /** The group of every message up to this index is known. Infinity if all are known. */
  #sortedTo = Number.POSITIVE_INFINITY
  /** The number of group keys that may still be read before the next `renewReadBudget`. */
  #sortsLeft = Number.POSITIVE_INFINITY

  constructor(groupOf: GroupOf, contents: MessageContents, isSticky = false) {
    super()
    this.#lastConsumers = isSticky ? new Map() : undefined
    this.#groupOf = groupOf
    this.#contents = contents
  }

  /** The number of known groups that have messages. */
  get groupCount(): number {
    return this.#lines.count
  }

  /** True if the budget for reading group keys is used up while unread messages, which may be deliverable, remain. */
  get isBehind(): boolean {
    return this.#sortsLeft <= 0 && this.#sortedTo !== Number.POSITIVE_INFINITY
  }

  /** Renews the budget for reading group keys. Once it is used up, the next message changes only if the queue does. */
  renewReadBudget(max = SORTED_MAX): void {
    this.#sortsLeft = max
  }

  /** Returns the message's group key, or `NO_GROUP` if it has not been read. */
  keyOf(index: number): number {
    return this.#lines.keyOf(index)
  }

  /** 0 if every group is blocked. */
  override get nextIndex(): number {
    return this.#next()?.first ?? 0
  }

  /**
   * The position of the next message to deliver, or of the one whose group key must be read first. -1 if every group is
   * blocked.
   */
  override get nextPosition(): number {
    const first = this.#next()?.first
    if (this.#unplaced.size > 0) return this.#unplaced.values().next().value ?? -1
    const index = first ?? this.near(this.#sortedTo + 1, false, 1)[0]
    return index !== undefined && this.find(index) ? this.takenPosition : -1
  }

  override push(index: number, position: number, meta: number, priority: number, deadlineMs: number): void {
    super.push(index, position, meta, priority, deadlineMs)
    if (this.#sortedTo !== Number.POSITIVE_INFINITY) return
    if (this.#contents.isInMemory(position as Position)) this.#lines.add(index, this.#groupOf(position))
    else this.#sortedTo = index - 1
  }

  override takeOver(from: ArrivalOrder): boolean {
    if (!super.takeOver(from)) return false
    this.#sortedTo = 0
    this.renewReadBudget()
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
    // Every holder is a consumer of this queue.
    const consumer = (this.#consumerOf(group) as QueueConsumer<Request> | undefined) ?? consumers.pick()
    if (consumer !== undefined) this.#handOut(group, consumer)
    return consumer
  }

  override takeOpen(): boolean {
    const group = this.#next()
    if (group === undefined || group.holder !== undefined) return false
    this.#handOut(group, undefined)
    return true
  }

  /** False while the group of a message that is out is unknown. `nextPosition` is then the message to load. */
  placeAll(): boolean {
    return this.#unplaced.size === 0 || this.#place()
  }

  /** Reads the group of a ready message that is in memory, unless it is known. `mayTake` and `takeFor` need it. */
  sort(index: number, position: number): void {
    if (!this.#lines.has(index)) this.#lines.add(index, this.#groupOf(position))
  }

  /** ORDER-4, ORDER-5. Whether the group of this ready message is available to the consumer. */
  mayTake(index: number, consumer: Holder): boolean {
    const group = this.#lines.find(index)
    if (group?.isOpen !== true) return false
    if (group.holder !== undefined) return group.holder === consumer
    const last = this.#consumerOf(group)
    if (last === undefined || last === consumer) return true
    return last.request.selector !== undefined && last.request.selector !== consumer.request.selector
  }

  /** Delivers a message that `mayTake` allows, and sets the `taken` fields. */
  takeFor(index: number, consumer: Holder): void {
    const group = this.#lines.find(index)
    assert(group !== undefined && super.pull(index), 'ORDER-4: a selected message is ready, and its group is known')
    this.#lines.take(group, index, consumer)
    this.#remember(group, consumer)
    this.changeCount += 1

    // Only `next` removes stale candidates, and a message that no selector matches keeps it from reaching them.
    this.#takesSinceRebuild += 1
    if (this.#takesSinceRebuild < TAKES_PER_REBUILD + this.#lines.capacity) return
    this.#takesSinceRebuild = 0
    this.#setAside = new WeakMap()
    this.#lines.reopenAll()
  }

  /** ORDER-5. Frees the groups that were reserved for the consumer. O(`STICKY_MAX`). */
  consumerRemoved(consumer: Holder): void {
    for (const [key, last] of this.#lastConsumers ?? []) if (last === consumer) this.#release(key)
  }

  override pull(index: number): boolean {
    if (!super.pull(index)) return false
    if (this.#lines.has(index)) this.#lines.pull(index)
    else this.#unplaced.set(index, this.takenPosition)
    return true
  }

  /** Marks a message that is out as delayed. `key` is used if the message's group is not known yet. */
  markDelayed(index: number, key: number): void {
    this.#unplacedHolders.delete(index)
    if (this.#lines.has(index)) this.#lines.markDelayed(index)
    else if (key !== NO_GROUP && this.#unplaced.delete(index)) this.#lines.addOut(index, key)
  }

  /** See `GroupLines.assign`. */
  assign(index: number, holder: Holder): void {
    if (this.#unplaced.has(index)) this.#unplacedHolders.set(index, holder)
    else this.#assign(index, holder)
  }

  /** Adds a message that was already out when the queue got its groups. */
  markOut(index: number, position: number): void {
    if (this.#contents.isInMemory(position as Position)) this.#lines.addOut(index, this.#groupOf(position))
    else this.#unplaced.set(index, position)
  }

  /** Hot path. Removes a message in any state. */
  ended(index: number): void {
    if (this.#unplaced.size > 0 && this.#unplaced.delete(index)) this.#unplacedHolders.delete(index)
    this.#lines.end(index)
    this.changeCount += 1
  }

  /** Reopens as many of the consumer's set-aside groups as it has credit for. */
  creditAvailable(consumer: Holder): void {
    const setAside = this.#setAside.get(consumer)
    if (setAside === undefined) return
    for (let left = Math.max(1, consumer.sink.availableCredit?.() ?? setAside.size); left > 0 && setAside.size > 0;) {
      const group = this.#lines.ledBy(setAside.pop())
      if (group === undefined || this.#consumerOf(group) !== consumer || !group.isOpen) continue
      this.#lines.open(group)
      left -= 1
    }
  }

  /** Finds the groups of the unplaced messages. False when the contents of one are paged out. */
  #place(): boolean {
    for (const [index, position] of this.#unplaced) {
      if (!this.#contents.isInMemory(position as Position)) return false
      this.#unplaced.delete(index)
      if (!this.has(index)) this.#lines.addOut(index, this.#groupOf(position))
      else if (index <= this.#sortedTo) this.#lines.add(index, this.#groupOf(position))
      const holder = this.#unplacedHolders.get(index)
      if (holder !== undefined) this.#assign(index, holder)
      this.#unplacedHolders.delete(index)
    }
    return true
  }

  #handOut(group: Group, holder: Holder | undefined): void {
    assert(super.pull(group.first), 'the first message of an open line is ready')
    this.#lines.handOut(group, holder)
    if (holder !== undefined) this.#remember(group, holder)
  }

  #assign(index: number, holder: Holder): void {
    this.#lines.assign(index, holder)
    const group = this.#lines.find(index)
    if (group?.holder === holder && holder.isActive) this.#remember(group, holder)
    this.changeCount += 1
  }

  /** The only consumer that may get the group's next message; undefined if any may. */
  #consumerOf(group: Group): Holder | undefined {
    return group.holder ?? this.#lastConsumers?.get(group.key)
  }

  /** A sticky group stays reserved for its last consumer. */
  #remember({ key }: Group, consumer: Holder): void {
    const lastConsumers = this.#lastConsumers
    if (lastConsumers === undefined || key === NO_GROUP) return
    lastConsumers.delete(key)
    lastConsumers.set(key, consumer)
    if (lastConsumers.size > STICKY_MAX) this.#release(lastConsumers.keys().next().value ?? key)
  }

  /** The group may have been set aside for its last consumer. */
  #release(key: number): void {
    this.#lastConsumers?.delete(key)
    this.#lines.openKey(key)
    this.changeCount += 1
  }

  /** Returns the group to deliver from next, or undefined if every group is blocked. */
  #next(): Group | undefined {
    if (this.#unplaced.size > 0 && !this.#place()) return undefined
    for (;;) {
      const group = this.#lines.next()
      if (group === undefined || group.first > this.#sortedTo) {
        if (!this.#sortMore()) return undefined
        continue
      }
      const holder = this.#consumerOf(group)
      if (holder === undefined || (holder.isActive && holder.sink.hasCredit())) return group
      this.#lines.skip()
      if (holder.isActive) this.#setAsideFor(holder, group.first)
    }
  }

  #setAsideFor(holder: Holder, index: number): void {
    const setAside = this.#setAside.get(holder) ?? new MinHeap()
    this.#setAside.set(holder, setAside)
    setAside.push(index)
  }

  /**
   * Reads a batch of group keys. Returns false if none remain, the budget is used up, or the next message is paged out.
   */
  #sortMore(): boolean {
    if (this.#sortedTo === Number.POSITIVE_INFINITY || this.#sortsLeft <= 0) return false
    const before = this.#sortedTo
    const indexes = this.near(before + 1, false, SORTED_AT_ONCE)
    for (const index of indexes) {
      if (!this.find(index) || !this.#contents.isInMemory(this.takenPosition as Position))
        return this.#sortedTo > before
      if (!this.#lines.has(index)) this.#lines.add(index, this.#groupOf(this.takenPosition))
      this.#sortedTo = index
      this.#sortsLeft -= 1
    }
    if (indexes.length < SORTED_AT_ONCE) this.#sortedTo = Number.POSITIVE_INFINITY
    return indexes.length > 0
  }
}
