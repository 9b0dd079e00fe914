/**
 * Chooses messages for the consumers of a queue while at least one of them has a selector (decision 0051). The consumers
 * take turns as usual, and each takes the first message that it accepts.
 *
 * SELECT-1 A consumer receives only messages that match its selector, in the queue's order.
 * SELECT-2 A selector examines a message once, and again only after a requeue or a reorder. (In a quorum queue, a message
 * of high priority is in two levels, and the first such message counts as a reorder.)
 * SELECT-3 The work between two calls of `renewBudget` is bounded, whatever the length of the queue.
 * SELECT-4 A consumer that cannot take a message blocks no other consumer. It is parked until the next `begin`.
 * SELECT-5 QUEUE-8 and QUEUE-10 apply to the message that each consumer would take, wherever it is in the queue.
 * SELECT-6 With message groups, a consumer takes its first match whose group is available to it (ORDER-4). It looks past
 * at most `PASSED_MAX` matches of other groups.
 */
import type { Position } from '@warren/kernel'
import type {
  ConsumerGroups,
  ConsumerRequest,
  CreditSource,
  QueueConsumer,
  Selector,
} from '../consumers/consumer-groups.ts'
import { MESSAGE_REDELIVERED } from '../messages/message-meta.ts'
import type { MessageContents } from '../messages/message-table.ts'
import type { ScanLevel } from '../messages/scan-level.ts'
import { GroupOrder } from '../order/group-order.ts'
import type { ReadyOrder } from '../order/ready-order.ts'
import { BackOfQueue } from '../requeues/back-of-queue.ts'
import { LevelCursor } from './level-cursor.ts'

/** In the units of `Selector.cost`: a few milliseconds. */
export const SCAN_BUDGET = 4096
/** The part of the budget that one consumer may use before the next has its turn. */
const SCAN_QUANTUM = 32
/** The requeued messages that a search remembers, over all its levels. */
const PENDING_MAX = 2048
/** Reading this many requeues, or a batch from a queue with this many requeued messages, costs one unit. */
const REQUEUES_PER_UNIT = 32
/** SELECT-6. Each attempt checks them again, which costs as much as reading that many requeues. */
export const PASSED_MAX = 256
/** In a queue with message groups, a consumer without a selector needs a search too. */
const EVERY_MESSAGE: Selector = { cost: 0, matches: () => true }

/**
 * `scanning`: the consumer's turn is over. `blocked`: it waits for budget, for a watermark or for a read from disk.
 * `waiting`: its matches belong to groups that are not available to it.
 */
type Attempt = 'taken' | 'none' | 'scanning' | 'blocked' | 'waiting'

/** A cursor at a match, or the reason why there is none. */
type Match = LevelCursor | Exclude<Attempt, 'taken'>

/** The part of `DeliveryReach` that decides about a delivery. */
interface Watermarks {
  allows(index: number, priority: number): boolean
  openGap(): void
}

interface Search {
  readonly cursors: Map<ScanLevel, LevelCursor>
  deliveries: number
}

interface WithheldMessage {
  readonly index: number
  readonly priority: number
  /** The credit of the consumer that waits for the message. */
  readonly credit: number
}

export class SelectiveDispatch<Request extends ConsumerRequest<CreditSource>> {
  /** The number of consumers that have a selector. */
  consumerCount = 0
  /** The first message since `begin` that the watermarks did not allow. */
  withheld: WithheldMessage | undefined = undefined
  readonly #consumers: ConsumerGroups<Request>
  readonly #reach: Watermarks
  readonly #contents: MessageContents
  #ready: ReadyOrder
  #groups: GroupOrder | undefined
  /** A search outlives its consumers for as long as the host keeps the selector. */
  #searches = new WeakMap<Selector, Search>()
  /** The parked consumers, in the order of their turns. */
  readonly #blocked = new Set<QueueConsumer<Request>>()
  readonly #idle = new Set<QueueConsumer<Request>>()
  readonly #waiting = new Set<QueueConsumer<Request>>()
  #budget = SCAN_BUDGET
  /** The first message since `begin` that a selector could not examine, or 0. */
  #pagedOutIndex = 0
  #begunAtIndex = 0
  #begunAtRequeue = 0
  /** The `changeCount` of the groups when the waiting consumers were last woken. */
  #wokenAtChange = 0

  constructor(consumers: ConsumerGroups<Request>, ready: ReadyOrder, reach: Watermarks, contents: MessageContents) {
    this.#consumers = consumers
    this.#ready = ready
    this.#groups = ready instanceof GroupOrder ? ready : undefined
    this.#reach = reach
    this.#contents = contents
  }

  /** The position of a message that a selector waits for. The host loads it and pumps again. */
  get pagedOutPosition(): Position | undefined {
    const ready = this.#ready
    return this.#pagedOutIndex !== 0 && ready.find(this.#pagedOutIndex) ? (ready.takenPosition as Position) : undefined
  }

  /** True if the host must renew the budget and pump again, although nothing else happens. */
  get isUnfinished(): boolean {
    if (this.#blocked.size === 0) return false
    return this.#budget <= 0 || (this.#pagedOutIndex !== 0 && this.pagedOutPosition === undefined)
  }

  /** True if a parked consumer may find a message. */
  hasCandidate(lastIndex: number): boolean {
    const hasNews = lastIndex !== this.#begunAtIndex || this.#ready.requeueCount !== this.#begunAtRequeue
    if (this.#waiting.size > 0 && (hasNews || this.#groups?.changeCount !== this.#wokenAtChange)) return true
    return this.#blocked.size > 0 || (hasNews && this.#idle.size > 0)
  }

  /** True if the consumer has credit, and the queue may have a message for it that cannot be delivered yet. */
  isBlocked(consumer: QueueConsumer<Request>): boolean {
    return this.#ready.size > 0 && this.#blocked.has(consumer)
  }

  renewBudget(): void {
    this.#budget = SCAN_BUDGET
  }

  setOrder(ready: ReadyOrder): void {
    this.#ready = ready
    this.#groups = ready instanceof GroupOrder ? ready : undefined
    this.#searches = new WeakMap()
    this.begin(0)
  }

  /** Returns the parked consumers to the round robin. The blocked ones go first, so that none of them starves. */
  begin(lastIndex: number): void {
    this.#begunAtIndex = lastIndex
    this.#begunAtRequeue = this.#ready.requeueCount
    this.#pagedOutIndex = 0
    this.withheld = undefined
    if (this.#blocked.size > 0) this.#wake(this.#blocked)
    if (this.#idle.size > 0) this.#wake(this.#idle)
    this.#wakeWaiting()
  }

  /** As `ReadyOrder.next`. */
  next(lastIndex: number): QueueConsumer<Request> | undefined {
    const consumer = this.#nextInTurn(lastIndex)
    if (consumer !== undefined || this.#waiting.size === 0 || this.#groups?.changeCount === this.#wokenAtChange)
      return consumer
    this.#wakeWaiting() // The deliveries to other consumers have made room for more of their matches.
    return this.#nextInTurn(lastIndex)
  }

  #nextInTurn(lastIndex: number): QueueConsumer<Request> | undefined {
    for (let consumer = this.#consumers.pick(); consumer !== undefined; consumer = this.#consumers.pick()) {
      const attempt = this.#attempt(consumer, lastIndex)
      if (attempt === 'taken') return consumer
      if (attempt === 'scanning') continue
      this.#consumers.park(consumer)
      const parked = attempt === 'blocked' ? this.#blocked : attempt === 'waiting' ? this.#waiting : this.#idle
      parked.add(consumer)
    }
    return undefined
  }

  #attempt(consumer: QueueConsumer<Request>, lastIndex: number): Attempt {
    const { selector } = consumer.request
    if (this.#groups !== undefined)
      return this.#takeOfGroup(consumer, selector ?? EVERY_MESSAGE, this.#groups, lastIndex)
    return selector === undefined ? this.#takeFirst(consumer) : this.#takeMatch(consumer, selector, lastIndex)
  }

  #wakeWaiting(): void {
    this.#wokenAtChange = this.#groups?.changeCount ?? 0
    if (this.#waiting.size > 0) this.#wake(this.#waiting)
  }

  #wake(parked: Set<QueueConsumer<Request>>): void {
    for (const consumer of parked) if (consumer.isActive) this.#consumers.wake(consumer)
    parked.clear()
  }

  #takeFirst(consumer: QueueConsumer<Request>): Attempt {
    const ready = this.#ready
    if (this.#isWithheld(consumer, ready.nextIndex, ready.nextPriority)) return 'blocked'
    if (this.#isPagedOut(ready.nextPosition)) return 'blocked'
    ready.takeOpen()
    return 'taken'
  }

  #takeMatch(consumer: QueueConsumer<Request>, selector: Selector, lastIndex: number): Attempt {
    const ready = this.#ready
    const search = this.#searchOf(selector)
    const floor = Math.max(0, this.#budget - SCAN_QUANTUM)
    if (this.#budget <= 0) return 'blocked'
    let cursor = this.#firstMatch(search, selector, lastIndex, floor)
    if (ready instanceof BackOfQueue && (cursor === 'none' || cursor instanceof LevelCursor))
      cursor = this.#firstMatchWithMoved(ready, cursor, selector, floor)
    if (!(cursor instanceof LevelCursor)) return cursor

    const index = cursor.matchedIndex
    if (this.#isWithheld(consumer, index, ready.takenPriority)) return 'blocked'
    // A quorum queue's next message may be a requeued one that had overtaken others.
    if ((ready.takenMeta & MESSAGE_REDELIVERED) !== 0 || index !== ready.nextIndex) this.#reach.openGap()
    if (ready instanceof BackOfQueue) ready.takeChosen(index)
    else ready.pull(index)
    cursor.pop()
    search.deliveries += 1
    return 'taken'
  }

  /** Returns the cursor of the first level that has a match. The match is in the order's `taken` fields. */
  #firstMatch(search: Search, selector: Selector, lastIndex: number, floor: number): Match {
    const ready = this.#ready instanceof BackOfQueue ? this.#ready.front : this.#ready
    const levels = ready.scanLevels(search.deliveries)
    for (const level of levels) {
      if (level.size === 0) continue
      const cursor = cursorOf(search, level)
      this.#budget -= cursor.readRequeues(PENDING_MAX / levels.length) / REQUEUES_PER_UNIT
      const attempt = this.#scan(ready, cursor, selector, lastIndex, floor)
      if (attempt !== 'none') return attempt === 'found' ? cursor : attempt
    }
    return 'none'
  }

  /** As `#firstMatch`, whose result is `front`, but includes the messages that were moved to the back. */
  #firstMatchWithMoved(ready: BackOfQueue, front: LevelCursor | 'none', selector: Selector, floor: number): Match {
    const cursors: LevelCursor[] = []
    for (const line of ready.lines) {
      if (line.size === 0) continue
      const cursor = cursorOf(this.#searchOf(selector), line)
      const attempt = this.#scan(ready, cursor, selector, ready.lastTicket, floor)
      if (attempt === 'found') cursors.push(cursor)
      else if (attempt !== 'none') return attempt
    }

    const matches = cursors.map(({ matchedIndex }) => matchedIndex)
    const index = ready.chooseMatch(matches, front === 'none' ? undefined : front.matchedIndex)
    if (index === undefined || !ready.find(index)) return 'none'
    return cursors.find(({ matchedIndex }) => matchedIndex === index) ?? front
  }

  /** SELECT-6. As without selectors, the watermark also covers the messages that a delivery overtakes. */
  #takeOfGroup(consumer: QueueConsumer<Request>, selector: Selector, groups: GroupOrder, lastIndex: number): Attempt {
    if (this.#budget <= 0 || !groups.placeAll()) return 'blocked'
    const cursor = cursorOf(this.#searchOf(selector), groups)
    this.#budget -= (cursor.readRequeues(PENDING_MAX) + cursor.passed.length) / REQUEUES_PER_UNIT

    if (cursor.passed.length > 0) cursor.passed = cursor.passed.filter((index) => groups.has(index))
    let index = cursor.passed.find((passed) => groups.mayTake(passed, consumer))
    const floor = Math.max(0, this.#budget - SCAN_QUANTUM)
    while (index === undefined) {
      if (cursor.passed.length >= PASSED_MAX) return 'waiting'
      const attempt = this.#scan(groups, cursor, selector, lastIndex, floor)
      if (attempt !== 'found') return attempt === 'none' && cursor.passed.length > 0 ? 'waiting' : attempt
      const match = cursor.matchedIndex
      groups.sort(match, groups.takenPosition)
      cursor.pop()
      if (cursor.passed.at(-1) !== match) cursor.passed.push(match)
      if (groups.mayTake(match, consumer)) index = match
      else if (this.#budget <= floor) return 'scanning'
    }

    groups.find(index)
    if (this.#isPagedOut(groups.takenPosition)) {
      this.#pagedOutIndex ||= index
      return 'blocked'
    }
    if (this.#isWithheld(consumer, index, 0)) return 'blocked'
    groups.takeFor(index, consumer)
    return 'taken'
  }

  /** Advances the cursor to a match, until the budget falls to `floor`. A match sets the order's `taken` fields. */
  #scan(
    ready: ReadyOrder,
    cursor: LevelCursor,
    selector: Selector,
    lastIndex: number,
    floor: number,
  ): Exclude<Attempt, 'taken'> | 'found' {
    do {
      if (cursor.first === undefined && cursor.readMore(lastIndex))
        this.#budget -= 1 + (ready.size - ready.freshCount) / REQUEUES_PER_UNIT
      const key = cursor.first
      if (key === undefined) return 'none'
      const index = cursor.indexAt(key)
      this.#budget -= 1
      if (index !== 0 && ready.find(index)) {
        if (this.#isPagedOut(ready.takenPosition)) {
          this.#pagedOutIndex ||= index
          return 'blocked'
        }
        if (index === cursor.matchedIndex) return 'found'
        const isMatch = selector.matches(ready.takenPosition as Position)
        this.#budget -= selector.cost
        if (isMatch) {
          cursor.matchedIndex = index
          return 'found'
        }
      }
      cursor.pop()
    } while (this.#budget > floor)
    return 'scanning'
  }

  #searchOf(selector: Selector): Search {
    let search = this.#searches.get(selector)
    if (search === undefined) {
      search = { cursors: new Map(), deliveries: 0 }
      this.#searches.set(selector, search)
    }
    return search
  }

  #isPagedOut(position: number): boolean {
    return this.#contents.hasPagedOut && !this.#contents.isInMemory(position as Position)
  }

  #isWithheld({ sink }: QueueConsumer<Request>, index: number, priority: number): boolean {
    if (this.#reach.allows(index, priority)) return false
    this.withheld ??= { index, priority, credit: Math.max(1, sink.availableCredit?.() ?? Number.POSITIVE_INFINITY) }
    return true
  }
}

function cursorOf({ cursors }: Search, level: ScanLevel): LevelCursor {
  const cursor = cursors.get(level) ?? new LevelCursor(level)
  cursors.set(level, cursor)
  return cursor
}
