/**
 * Moves ready messages to consumers and to `basic.get`, as far as the rules in `queue-machine.ts` allow.
 *
 * Deliveries are made in runs. Each message of a run passes every rule and gets its own consumer, so clients cannot
 * tell how long the runs are. The counting, and the removal of messages that need no acknowledgement, happen once per run.
 */

import type { LogIndex, Position } from '@warren/kernel'
import type { ConsumerRequest, CreditSource, QueueConsumer } from './consumers/consumer-groups.ts'
import type { ConsumerRoster } from './consumers/consumer-roster.ts'
import type { Succession } from './consumers/succession.ts'
import type { DeliveryRate } from './delivery-rate.ts'
import type { DeliveryReach } from './delivery-reach.ts'
import type { Endings } from './lifecycle/endings.ts'
import type { ReturnableMessages } from './lifecycle/returnable-messages.ts'
import type { StoredMessages } from './lifecycle/stored-messages.ts'
import { MESSAGE_REDELIVERED } from './messages/message-meta.ts'
import type { MessageContents } from './messages/message-table.ts'
import type { GroupOrder } from './order/group-order.ts'
import type { QueueCounts } from './queue-counters.ts'
import type { QueueHost } from './queue-host.ts'
import type { SelectiveDispatch } from './selectors/selective-dispatch.ts'

/** The cap for `withheldCount`, which bounds the cost of summing the consumers' credit. */
const WITHHELD_MAX = 4096

/** Why a run has ended. `blocked`: a rule allows no further delivery now. `behind`: group order has more to read. */
type RunEnd = 'full' | 'sliceUsed' | 'blocked' | 'behind'

/** The public part of the `QueueMachine` that the dispatcher reads. */
interface DispatchedQueue<Request extends ConsumerRequest<CreditSource>> {
  readonly counts: QueueCounts
  readonly stored: StoredMessages
  readonly endings: Endings
  readonly reach: DeliveryReach
  readonly groups: GroupOrder | undefined
  readonly selective: SelectiveDispatch<Request> | undefined
  readonly deliverer: Pick<QueueHost<Request>, 'deliver'>
  readonly lastIndex: LogIndex
  readonly rate: DeliveryRate | undefined
  readonly isPaused: boolean
  readonly isHeld: boolean
  readonly canPump: boolean
  readonly isFirstWithheld: boolean
  readonly isFirstPagedOut: boolean
}

interface DispatcherParts<Request extends ConsumerRequest<CreditSource>> {
  readonly host: QueueHost<Request>
  readonly contents: MessageContents
  readonly roster: ConsumerRoster<Request>
  readonly succession: Succession<Request>
  readonly unacked: ReturnableMessages
}

export class Dispatcher<Request extends ConsumerRequest<CreditSource>> {
  /** The number of messages that consumers would have taken in the last `handOut` if `reach` had allowed it. */
  withheldCount = 0
  /** The rest of the budget if the host has interrupted the last `handOut`, and otherwise 0. */
  interruptedBudget = 0
  /** The deliveries of the last run. */
  #runLength = 0
  readonly #queue: DispatchedQueue<Request>
  readonly #host: QueueHost<Request>
  readonly #contents: MessageContents
  readonly #roster: ConsumerRoster<Request>
  readonly #succession: Succession<Request>
  readonly #unacked: ReturnableMessages

  constructor(queue: DispatchedQueue<Request>, parts: DispatcherParts<Request>) {
    this.#queue = queue
    this.#host = parts.host
    this.#contents = parts.contents
    this.#roster = parts.roster
    this.#succession = parts.succession
    this.#unacked = parts.unacked
  }

  /** Hot. Delivers at most `budget` messages, or the rest of an interrupted budget. Returns false if that ran out. */
  handOut(newBudget: number, nowMs: number): boolean {
    const queue = this.#queue
    const { counts, endings, rate } = queue
    const budget = this.interruptedBudget || newBudget
    this.interruptedBudget = 0
    this.withheldCount = 0

    queue.selective?.begin(queue.lastIndex)
    if (rate !== undefined && this.#awaitsToken()) rate.limited(nowMs)
    rate?.refill(nowMs)
    if (queue.isPaused) return true
    // A new single active consumer waits until all unacked messages are settled.
    if (!this.#succession.complete()) return true
    queue.groups?.renewReadBudget()

    for (let left = budget; left > 0;) {
      let end: RunEnd
      endings.beginRun()
      try {
        end = this.#deliverRun(Math.min(left, this.#host.runLengthMax ?? 1))
      } finally {
        endings.endRun()
      }

      const count = this.#runLength
      left -= count
      counts.delivered += count
      if (count > 0) this.#host.delivered?.(count)
      if (end === 'blocked' || end === 'behind') return end === 'blocked'
      if (end === 'full') continue
      if (queue.canPump) this.interruptedBudget = left
      break
    }
    return !queue.canPump
  }

  /** Hot. Delivers at most `max` messages, and sets `#runLength`. */
  #deliverRun(max: number): RunEnd {
    const queue = this.#queue
    const { counts, reach, deliverer, rate, endings } = queue
    const { ready } = queue.stored
    const { groups } = this.#roster
    const selective = queue.selective?.consumerCount === 0 ? undefined : queue.selective
    const { hasPagedOut } = this.#contents // Nothing is paged out during this call.

    for (this.#runLength = 0; this.#runLength < max;) {
      if (ready.size === 0 || rate?.isExhausted === true) return 'blocked'
      let consumer: QueueConsumer<Request> | undefined
      if (selective === undefined) {
        if (reach.mayWithhold && !reach.allows(ready.nextIndex, ready.nextPriority)) {
          this.withheldCount = groups.totalCredit(this.#withheldMax)
          return 'blocked'
        }
        if (hasPagedOut && queue.isFirstPagedOut) return 'blocked'
        consumer = ready.next(groups)
      } else {
        consumer = selective.next(queue.lastIndex)
        if (consumer === undefined) this.withheldCount = Math.min(selective.withheld?.credit ?? 0, this.#withheldMax)
      }
      if (consumer === undefined) return queue.groups?.isBehind === true ? 'behind' : 'blocked'

      const { takenIndex: index, takenPosition: position, takenMeta: meta } = ready
      const isRedelivered = (meta & MESSAGE_REDELIVERED) !== 0
      this.#runLength += 1
      reach.advance(index, ready.takenPriority)
      rate?.take()
      if (isRedelivered) counts.redelivered += 1
      if (consumer.noAck) counts.deliveredNoAck += 1
      else this.#unacked.add(index, position, meta, ready.takenPriority, ready.takenDeadlineMs)
      deliverer.deliver(consumer, index as LogIndex, position as Position, isRedelivered)
      if (consumer.noAck) endings.end(index, position, meta, 'acknowledged')
      if (this.#host.isSliceUsed === true) return 'sliceUsed'
    }
    return 'full'
  }

  /** The watermark must not cover more than the rate limit lets through, or a crash would mark the backlog as redelivered. */
  get #withheldMax(): number {
    const { rate } = this.#queue
    return rate === undefined ? WITHHELD_MAX : Math.min(rate.burst, WITHHELD_MAX)
  }

  /** Implements `QueueMachine.get`. The message is in the `taken` fields of the ready order. */
  takeFirst(nowMs: number): boolean {
    const queue = this.#queue
    const { ready } = queue.stored
    queue.rate?.refill(nowMs)
    if (queue.rate?.isExhausted === true && ready.size > 0) queue.rate.limited(nowMs)
    if (queue.isHeld || this.#roster.hasSingleActive) return false

    queue.groups?.renewReadBudget(Number.POSITIVE_INFINITY) // Without a budget, so that an "empty" reply is accurate.
    while (ready.size > 0 && !queue.isFirstWithheld && !queue.isFirstPagedOut && ready.takeOpen()) {
      const { takenIndex: index, takenPosition: position, takenMeta: meta } = ready
      if (ready.takenDeadlineMs <= nowMs) {
        queue.endings.end(index, position, meta, 'expired')
        continue
      }

      queue.reach.advance(index, ready.takenPriority)
      queue.rate?.take()
      queue.counts.got += 1
      if ((meta & MESSAGE_REDELIVERED) !== 0) queue.counts.redelivered += 1
      this.#unacked.add(index, position, meta, ready.takenPriority, ready.takenDeadlineMs)
      return true
    }
    return false
  }

  /** Implements `QueueMachine.isRateLimited`. */
  isRateLimited(nowMs: number): boolean {
    const { rate, stored } = this.#queue
    return rate !== undefined && stored.ready.size > 0 && (rate.hasLimitedRecently(nowMs) || this.#awaitsToken())
  }

  /** True if a message is ready and a consumer has credit, but the bucket had no token at its last refill. */
  #awaitsToken(): boolean {
    const { rate, stored } = this.#queue
    return rate?.isExhausted === true && stored.ready.size > 0 && this.#roster.groups.totalCredit(1) > 0
  }
}
