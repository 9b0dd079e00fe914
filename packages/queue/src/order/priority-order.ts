/**
 * Delivers the highest priority first, in arrival order within a priority. A level is allocated with its first message.
 *
 * In a quorum queue with several priorities in use, requeued messages precede all others, as in RabbitMQ 4.3.
 * Priorities enter and leave this class as the levels of `priority-levels.ts`.
 */
import { assert } from '@warren/kernel'
import type { ConsumerGroups, ConsumerRequest, CreditSource, QueueConsumer } from '../consumers/consumer-groups.ts'
import { metaBytes } from '../messages/message-meta.ts'
import { swapDefault } from '../messages/priority-levels.ts'
import { RequeueLog, type ScanLevel } from '../messages/scan-level.ts'
import { ArrivalOrder } from './arrival-order.ts'
import type { MessageCursor } from './message-cursor.ts'
import { nearest } from './message-cursor.ts'
import { type MessageRing, NO_DEADLINE } from './message-ring.ts'
import type { RankedOrder } from './ready-order.ts'

export class PriorityOrder implements RankedOrder {
  /** By priority. */
  readonly #levels: (ArrivalOrder | undefined)[]
  /** The levels that exist, highest first. */
  #allocated: readonly ArrivalOrder[] = []
  readonly #isQuorum: boolean
  /** False if no requeued message must precede the others. */
  #mayHaveRequeued = false
  /** The requeued messages of all priorities. Undefined until a selector needs them. */
  #requeued: ScanLevel | undefined = undefined
  /** No level above this one has messages. */
  #top = 0
  #size = 0
  #bytes = 0
  #nextDeadlineMs = NO_DEADLINE
  requeueCount = 0
  takenIndex = 0
  takenPosition = 0
  takenMeta = 0
  takenPriority = 0
  takenDeadlineMs = NO_DEADLINE

  /** The levels are 0 to `priorityMax`. A higher priority counts as `priorityMax`. */
  constructor(priorityMax: number, isQuorum = false) {
    this.#isQuorum = isQuorum
    this.#levels = new Array<ArrivalOrder | undefined>(priorityMax + 1).fill(undefined)
  }

  get size(): number {
    return this.#size
  }
  get bytes(): number {
    return this.#bytes
  }
  get firstIndex(): number {
    return this.#oldest?.firstIndex ?? Number.POSITIVE_INFINITY
  }
  get firstPosition(): number {
    const oldest = this.#oldest
    assert(oldest !== undefined, 'a message is ready')
    return oldest.firstPosition
  }
  get nextDeadlineMs(): number {
    return this.#nextDeadlineMs
  }
  get freshCount(): number {
    let count = 0
    for (let priority = 0; priority <= this.#top; priority += 1) count += this.#levels[priority]?.freshCount ?? 0
    return count
  }
  get nextIndex(): number {
    const priority = this.#requeuedPriority()
    return priority < 0 ? this.#first().firstIndex : this.#firstRequeuedOf(priority)
  }
  get nextPriority(): number {
    const priority = this.#requeuedPriority()
    if (priority < 0) this.#first()
    return this.#convert(priority < 0 ? this.#top : priority)
  }

  get nextPosition(): number {
    if (this.#requeuedPriority() < 0) return this.#first().firstPosition
    assert(this.find(this.nextIndex), 'a requeued message is ready')
    return this.takenPosition
  }

  /** The order of all messages if they have one priority, otherwise undefined. */
  get onlyLevel(): ArrivalOrder | undefined {
    return this.#size === 0 ? new ArrivalOrder() : this.#allocated.find(({ size }) => size === this.#size)
  }

  rankOf(priority: number): number {
    return Math.min(this.#convert(priority), this.#levels.length - 1)
  }

  priorityOf(rank: number): number {
    return this.#convert(rank)
  }

  precedes(rank: number, index: number): boolean {
    const level = this.#first()
    return this.#top > rank || (this.#top === rank && level.firstIndex <= index)
  }

  push(index: number, position: number, meta: number, priority: number, deadlineMs: number): void {
    this.#levelFor(priority, meta, deadlineMs).push(index, position, meta, priority, deadlineMs)
  }

  giveBack(index: number, position: number, meta: number, priority: number, deadlineMs: number): void {
    this.#levelFor(priority, meta, deadlineMs).giveBack(index, position, meta, priority, deadlineMs)
    this.requeueCount += 1
    this.#mayHaveRequeued = this.#isQuorum
    this.#requeued?.requeues.push(index)
  }

  next<Request extends ConsumerRequest<CreditSource>>(
    consumers: ConsumerGroups<Request>,
  ): QueueConsumer<Request> | undefined {
    const consumer = consumers.pick()
    if (consumer !== undefined) this.take()
    return consumer
  }

  take(): void {
    const requeued = this.#requeuedPriority()
    if (requeued >= 0) {
      this.pull(this.#firstRequeuedOf(requeued))
      return
    }
    const level = this.#first()
    level.take()
    this.#took(this.#top, level)
  }

  takeUpTo(last: number): boolean {
    if (this.#size > 0) this.#first()
    for (let priority = this.#top; priority >= 0; priority -= 1) {
      const level = this.#levels[priority]
      if (level === undefined || !level.takeUpTo(last)) continue
      this.#took(priority, level)
      return true
    }
    return false
  }

  takeOpen(): boolean {
    this.take()
    return true
  }

  pull(index: number): boolean {
    for (const level of this.#allocated) {
      if (!level.pull(index)) continue
      this.#took(this.#levels.indexOf(level), level)
      return true
    }
    return false
  }

  moveDue(nowMs: number, last: number, into: MessageRing): void {
    this.#nextDeadlineMs = NO_DEADLINE
    for (let priority = this.#levels.length - 1; priority >= 0; priority -= 1) {
      const level = this.#levels[priority]
      if (level === undefined) continue
      const { size, bytes } = level
      if (level.nextDeadlineMs <= nowMs) level.moveDue(nowMs, last, into)
      this.#size -= size - level.size
      this.#bytes -= bytes - level.bytes
      this.#nextDeadlineMs = Math.min(this.#nextDeadlineMs, level.nextDeadlineMs)
    }
  }

  positionAhead(offset: number): number | undefined {
    let left = offset
    for (let priority = this.#top; priority >= 0; priority -= 1) {
      const level = this.#levels[priority]
      if (level === undefined) continue
      if (left < level.freshCount) return level.positionAhead(left)
      left -= level.freshCount
    }
    return undefined
  }

  has(index: number): boolean {
    for (const level of this.#allocated) if (level.has(index)) return true
    return false
  }

  find(index: number): boolean {
    for (const level of this.#allocated) {
      if (!level.find(index)) continue
      this.#copyFacts(this.#levels.indexOf(level), level)
      return true
    }
    return false
  }

  near(from: number, isBackwards: boolean, max: number): number[] {
    const levels = this.#allocated.map((level) => level.near(from, isBackwards, max))
    return nearest(levels, isBackwards, max)
  }

  scanLevels(): readonly ScanLevel[] {
    if (!this.#isQuorum || this.#allocated.length < 2) return this.#allocated
    const sizeOf = (): number => this.#size - this.freshCount
    this.#requeued ??= {
      requeues: new RequeueLog(),
      get size() {
        return sizeOf()
      },
      near: (from, _isBackwards, max) => {
        const levels = this.#allocated.map((level) => level.nearReturned(from, max))
        return nearest(levels, false, max)
      },
    }
    return [this.#requeued, ...this.#allocated]
  }

  cursors(): readonly MessageCursor[] {
    return this.#levels.flatMap((level) => (level === undefined || level.size === 0 ? [] : level.cursors()))
  }

  /** The level with the lowest index. */
  get #oldest(): ArrivalOrder | undefined {
    let oldest: ArrivalOrder | undefined
    for (const level of this.#allocated) {
      if (level.size > 0 && level.firstIndex < (oldest?.firstIndex ?? Infinity)) oldest = level
    }
    return oldest
  }

  /** Hot. The priority of the oldest requeued message if that precedes all others, otherwise -1. */
  #requeuedPriority(): number {
    if (!this.#mayHaveRequeued || this.#allocated.length < 2) return -1
    let found: ArrivalOrder | undefined
    for (const level of this.#allocated) {
      if ((level.firstReturned ?? Infinity) < (found?.firstReturned ?? Infinity)) found = level
    }
    this.#mayHaveRequeued = found !== undefined
    return found === undefined ? -1 : this.#levels.indexOf(found)
  }

  #firstRequeuedOf(priority: number): number {
    const index = this.#levels[priority]?.firstReturned
    assert(index !== undefined, 'the priority has a requeued message')
    return index
  }

  /** Converts a level to its priority, or a priority to its level. */
  #convert(value: number): number {
    return this.#isQuorum ? swapDefault(value) : value
  }

  /** Returns the highest level that has messages, and lowers `#top` to it. Requires a ready message. */
  #first(): ArrivalOrder {
    let level = this.#levels[this.#top]
    while (level === undefined || level.size === 0) {
      this.#top -= 1
      level = this.#levels[this.#top]
    }
    return level
  }

  #levelFor(wanted: number, meta: number, deadlineMs: number): ArrivalOrder {
    const priority = this.rankOf(wanted)
    let level = this.#levels[priority]
    if (level === undefined) {
      level = new ArrivalOrder()
      this.#levels[priority] = level
      this.#allocated = this.#levels.filter((each) => each !== undefined).reverse()
    }
    if (priority > this.#top) this.#top = priority
    if (deadlineMs < this.#nextDeadlineMs) this.#nextDeadlineMs = deadlineMs
    this.#size += 1
    this.#bytes += metaBytes(meta)
    return level
  }

  #took(priority: number, level: ArrivalOrder): void {
    this.#copyFacts(priority, level)
    this.#size -= 1
    this.#bytes -= metaBytes(this.takenMeta)
  }

  #copyFacts(priority: number, level: ArrivalOrder): void {
    this.takenIndex = level.takenIndex
    this.takenPosition = level.takenPosition
    this.takenMeta = level.takenMeta
    this.takenPriority = this.#convert(priority)
    this.takenDeadlineMs = level.takenDeadlineMs
  }
}
