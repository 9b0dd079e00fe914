/**
 * Delivers the highest priority first, in arrival order within a priority. A level is allocated with its first message.
 */
import { assert } from '@warren/kernel'
import type { ConsumerGroups, ConsumerRequest, CreditSource, QueueConsumer } from '../consumers/consumer-groups.ts'
import { metaBytes } from '../messages/message-meta.ts'
import type { ScanLevel } from '../messages/scan-level.ts'
import { ArrivalOrder } from './arrival-order.ts'
import type { MessageCursor } from './message-cursor.ts'
import { nearest } from './message-cursor.ts'
import { type MessageRing, NO_DEADLINE } from './message-ring.ts'
import type { ReadyOrder } from './ready-order.ts'

export class PriorityOrder implements ReadyOrder {
  /** By priority. */
  readonly #levels: (ArrivalOrder | undefined)[]
  /** The levels that exist, highest first. */
  #allocated: readonly ArrivalOrder[] = []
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
  constructor(priorityMax: number) {
    this.#levels = new Array<ArrivalOrder | undefined>(priorityMax + 1).fill(undefined)
  }

  get size(): number {
    return this.#size
  }
  get bytes(): number {
    return this.#bytes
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
    return this.#first().firstIndex
  }
  get nextPriority(): number {
    this.#first()
    return this.#top
  }

  get nextPosition(): number {
    return this.#first().firstPosition
  }

  push(index: number, position: number, meta: number, priority: number, deadlineMs: number): void {
    this.#levelFor(priority, meta, deadlineMs).push(index, position, meta, priority, deadlineMs)
  }

  giveBack(index: number, position: number, meta: number, priority: number, deadlineMs: number): void {
    this.#levelFor(priority, meta, deadlineMs).giveBack(index, position, meta, priority, deadlineMs)
    this.requeueCount += 1
  }

  next<Request extends ConsumerRequest<CreditSource>>(
    consumers: ConsumerGroups<Request>,
  ): QueueConsumer<Request> | undefined {
    const consumer = consumers.pick()
    if (consumer !== undefined) this.take()
    return consumer
  }

  take(): void {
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
    const priority = this.#levels.findIndex((level) => level?.pull(index))
    const level = this.#levels[priority]
    if (level === undefined) return false
    this.#took(priority, level)
    return true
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

  positionAhead(places: number): number | undefined {
    let left = places
    for (let priority = this.#top; priority >= 0; priority -= 1) {
      const level = this.#levels[priority]
      if (level === undefined) continue
      if (left < level.freshCount) return level.positionAhead(left)
      left -= level.freshCount
    }
    return undefined
  }

  has(index: number): boolean {
    return this.#levels.some((level) => level?.has(index))
  }

  find(index: number): boolean {
    const priority = this.#levels.findIndex((level) => level?.find(index))
    const level = this.#levels[priority]
    if (level !== undefined) this.#copyFacts(priority, level)
    return level !== undefined
  }

  near(from: number, isBackwards: boolean, max: number): number[] {
    const levels = this.#levels.map((level) => (level === undefined ? [] : level.near(from, isBackwards, max)))
    return nearest(levels, isBackwards, max)
  }

  scanLevels(): readonly ScanLevel[] {
    return this.#allocated
  }

  cursors(): readonly MessageCursor[] {
    return this.#levels.flatMap((level) => (level === undefined || level.size === 0 ? [] : level.cursors()))
  }

  /** The level with the lowest index. */
  get #oldest(): ArrivalOrder | undefined {
    let oldest: ArrivalOrder | undefined
    for (const level of this.#levels) {
      if (level !== undefined && level.size > 0 && level.firstIndex < (oldest?.firstIndex ?? Infinity)) oldest = level
    }
    return oldest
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
    const priority = Math.min(wanted, this.#levels.length - 1)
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
    this.takenPriority = priority
    this.takenDeadlineMs = level.takenDeadlineMs
  }
}
