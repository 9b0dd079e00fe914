/**
 * One queue as a pure state machine. It decides which message is delivered to which consumer, and when and why a
 * message ends. It knows messages as numbers (index, position, meta) and consumers by their credit. The host owns the
 * contents, the log, the lanes and the time (`nowMs`, which never decreases).
 *
 * QUEUE-1 Each index is in exactly one state: ready, unacked, delayed, leaving or gone. The host's `gone` is called
 * exactly once for it.
 * QUEUE-2 Ready messages are delivered in the queue's order (order/). A requeued message regains its original position,
 * unless it keeps failing (RETURNS-3).
 * QUEUE-3 Indexes only grow and are never reused.
 * QUEUE-4 A removed or inactive consumer never receives a message.
 * QUEUE-5 A consumer that reported no credit is not asked again before `creditAvailable`.
 * QUEUE-6 An expired message is delivered only to a consumer that could take it on arrival.
 * QUEUE-7 Length limits count the ready and delayed messages that remain after all possible deliveries.
 * QUEUE-8 No message is delivered unless `reach` allows it, so the next leader knows that it may have been delivered.
 * QUEUE-9 A message to be dead-lettered is leaving until its dead letter is safe: not ready, but still in the log and
 * on the mirrors.
 * QUEUE-10 A paged-out message (`MessageContents`) is not delivered and blocks the messages after it. It can still end.
 * QUEUE-11 A single active consumer that takes over from a live one receives nothing until all unacked messages are
 * settled.
 * QUEUE-12 While messages are unloaded (`UnloadedMessages`), the host calls neither `pump` nor `get`.
 * QUEUE-13 A queue delivers nothing while it is paused or out of tokens (`DeliveryRate`). Its messages expire and
 * overflow as if no consumer had credit.
 * QUEUE-14 Exempt messages cause no drop. They are dropped from the head only if the others alone exceed a length limit.
 *
 * While a consumer has a selector, QUEUE-2 and QUEUE-10 hold for each consumer by itself (`SelectiveDispatch`).
 * Otherwise no object, closure or promise is allocated per message.
 */

import { assert, type LogIndex, NO_TTL, type Position, type PositionBatch, type Result } from '@warren/kernel'
import type { ConsumerRequest, CreditSource, QueueConsumer } from './consumers/consumer-groups.ts'
import { ConsumerRoster } from './consumers/consumer-roster.ts'
import { Succession } from './consumers/succession.ts'
import type { DeliveryRate } from './delivery-rate.ts'
import { DeliveryReach } from './delivery-reach.ts'
import { Dispatcher } from './dispatcher.ts'
import { DelayedMessages } from './lifecycle/delayed-messages.ts'
import { Drops } from './lifecycle/drops.ts'
import { type DeadEnding, Endings } from './lifecycle/endings.ts'
import type { QueueRules } from './lifecycle/queue-rules.ts'
import { isRequeue, type RequeueOutcome, requeueKindOf } from './lifecycle/requeue-outcomes.ts'
import { ReturnableMessages } from './lifecycle/returnable-messages.ts'
import { Returns, TOO_OFTEN } from './lifecycle/returns.ts'
import { StoredMessages } from './lifecycle/stored-messages.ts'
import { UnloadedMessages } from './lifecycle/unloaded-messages.ts'
import type { MessageFeed } from './messages/message-feed.ts'
import { MESSAGE_LOGGED, MESSAGE_REDELIVERED, messageMeta } from './messages/message-meta.ts'
import { ALL_HERE, type MessageContents } from './messages/message-table.ts'
import { ArrivalOrder } from './order/arrival-order.ts'
import { NO_GROUP } from './order/group-lines.ts'
import type { GroupOrder } from './order/group-order.ts'
import { NO_DEADLINE } from './order/message-ring.ts'
import { adoptFromOrder, chooseOrder, moveAtOnce, type OrderOptions, type PriorityOf } from './order/order-choice.ts'
import type { ReadyOrder } from './order/ready-order.ts'
import { countPublish, noCounts, type QueueCounts } from './queue-counters.ts'
import type { MachineOutcome, QueueHost, QueueMachineOptions } from './queue-host.ts'
import { type BackOfQueue, withBack } from './requeues/back-of-queue.ts'
import { SelectiveDispatch } from './selectors/selective-dispatch.ts'

/** The most delivered messages that `uncoverSkipped` records individually. */
const MARKED_MAX = 4096

export class QueueMachine<Request extends ConsumerRequest<CreditSource>> {
  readonly counts: QueueCounts
  /** All messages, in every state. */
  readonly stored: StoredMessages
  /** The ended messages that wait for dead-lettering. */
  readonly endings: Endings
  readonly returns: Returns
  readonly delayed: DelayedMessages
  readonly reach: DeliveryReach
  /** Undefined if the queue has no message groups. */
  groups: GroupOrder | undefined
  /** Undefined until a consumer has a selector. */
  selective: SelectiveDispatch<Request> | undefined = undefined
  /** The receiver of deliveries: the host, or an observer that forwards to the host. */
  deliverer: Pick<QueueHost<Request>, 'deliver'>
  readonly #host: QueueHost<Request>
  readonly #contents: MessageContents
  #ready: ReadyOrder
  readonly #unacked = new ReturnableMessages()
  readonly #roster: ConsumerRoster<Request>
  readonly #succession: Succession<Request>
  readonly #dispatcher: Dispatcher<Request>
  readonly #drops: Drops
  /** Applies to new messages only. */
  #ttlMs = NO_DEADLINE
  #lastIndex = 0
  #lastLoggedIndex = 0
  #adoptedIndex = 0
  /** Set by a reorder. It overrides the priorities that `adopt` is given, which are those of an earlier order. */
  #priorityOf: PriorityOf | undefined = undefined
  /**
   * QUEUE-6: every message up to `#offered` has been offered to all consumers. Those up to `#offeredNext` count as
   *     offered after the next `pump`.
   */
  #offered = 0
  #offeredNext = 0
  /**
   * True during a series of requeues that began while no consumer could take a message. Overflow is then dropped at
   * once, as in RabbitMQ.
   */
  #isReturning = false
  /** QUEUE-13. The host pumps after it resumes deliveries. */
  isPaused = false
  /** Undefined without a limit on the delivery rate. The host pumps after it changes the limit. */
  rate: DeliveryRate | undefined = undefined
  /** Clients may still claim ready messages, so a requeue leaves the overflow to the next `pump` (QUEUE-7). */
  isBlocked = false
  /** The message that `get` took. */
  gotIndex = 0 as LogIndex
  gotPosition = 0 as Position
  gotRedelivered = false

  constructor(options: QueueMachineOptions<Request>) {
    this.#host = options.host
    this.counts = options.counts ?? noCounts()
    this.deliverer = options.host
    this.#contents = options.contents ?? ALL_HERE
    const { groups, levels, ready } = chooseOrder(options, this.#contents)
    this.groups = groups
    this.returns = new Returns(options.host)
    this.endings = new Endings(options.host, this.returns, groups)
    this.#roster = new ConsumerRoster<Request>(options.singleActiveConsumer, options.isQuorum === true)
    this.#ready = ready
    this.reach = new DeliveryReach(levels)
    this.stored = new StoredMessages(ready, this.#unacked, this.endings)
    this.delayed = new DelayedMessages({
      ready,
      endings: this.endings,
      stored: this.stored,
      groups,
      returns: this.returns,
    })
    this.#drops = new Drops(ready, this.delayed, this.endings)
    this.#succession = new Succession(this.#roster, this.#unacked)
    const parts = { roster: this.#roster, succession: this.#succession, unacked: this.#unacked }
    this.#dispatcher = new Dispatcher(this, { host: options.host, contents: this.#contents, ...parts })
  }

  get readyCount(): number {
    return this.#ready.size + (this.stored.unloaded?.size ?? 0)
  }
  get readyBytes(): number {
    return this.#ready.bytes + (this.stored.unloaded?.bytes ?? 0)
  }
  /** QUEUE-7. The messages that count against the length limits when a publish arrives, and their body bytes. */
  get backlogCount(): number {
    return this.readyCount + this.delayed.size + (this.endings.lacksTarget ? this.endings.table.size : 0)
  }
  get backlogBytes(): number {
    return this.readyBytes + this.delayed.bytes + (this.endings.lacksTarget ? this.endings.table.bytes : 0)
  }
  get unackedCount(): number {
    return this.#unacked.table.size
  }
  get unackedBytes(): number {
    return this.#unacked.table.bytes
  }
  get consumerCount(): number {
    return this.#roster.size
  }
  /**
   * True if the queue has had a consumer and has none now, which deletes an auto-delete queue (AMQP 0-9-1 §1.7.2.1).
   */
  get isAbandoned(): boolean {
    return this.#roster.isAbandoned
  }
  /** True if a message is ready and a consumer may have credit. */
  get canPump(): boolean {
    const hasCandidate = this.#roster.groups.hasCandidate || this.selective?.hasCandidate(this.#lastIndex) === true
    return hasCandidate && this.#ready.size > 0 && !this.isHeld
  }
  /** Whether the queue is paused or out of tokens. It then delivers nothing. */
  get isHeld(): boolean {
    return this.isPaused || this.rate?.isExhausted === true
  }
  /** True if `pump` will drop messages unless it can deliver enough of them. */
  get isOverfull(): boolean {
    return this.#drops.isOverfull
  }
  /** The number of messages that consumers would have taken in the last `pump` if `reach` had allowed it. */
  get withheldCount(): number {
    return this.canPump ? this.#dispatcher.withheldCount : 0
  }
  /** True if `reach` does not allow the next message yet. */
  get isFirstWithheld(): boolean {
    const ready = this.#ready
    return this.reach.mayWithhold && ready.size > 0 && !this.reach.allows(ready.nextIndex, ready.nextPriority)
  }
  /** True if the contents of the next message must be loaded first. */
  get isFirstPagedOut(): boolean {
    return this.#contents.hasPagedOut && this.#ready.size > 0 && this.stored.isNextPagedOut(this.#contents)
  }
  /** The number of ready messages that have not been delivered since the queue was opened. */
  get freshCount(): number {
    return this.#ready.freshCount
  }
  /** The next message to deliver, or the one that a selector has matched if that is withheld. Requires a ready message. */
  get firstIndex(): LogIndex {
    return (this.selective?.withheld?.index ?? this.#ready.nextIndex) as LogIndex
  }
  get firstPriority(): number {
    return this.selective?.withheld?.priority ?? this.#ready.nextPriority
  }
  /** The time at which `pump` must run for an expiry, the end of a retry delay or the next token, or Infinity. */
  get nextDeadlineMs(): number {
    return Math.min(this.#ready.nextDeadlineMs, this.delayed.nextMs, this.rate?.nextMs ?? NO_DEADLINE)
  }
  /** The highest index assigned so far, or 0. */
  get lastIndex(): LogIndex {
    return this.#lastIndex as LogIndex
  }
  /** The index that the next `enqueue` will assign. The host needs it for the log record, which it writes first. */
  get nextIndex(): LogIndex {
    return (this.#lastIndex + 1) as LogIndex
  }

  /** True if messages wait because of the rate limit, and not for lack of consumers or credit. */
  isRateLimited(nowMs: number): boolean {
    return this.#dispatcher.isRateLimited(nowMs)
  }

  /** See `QueueHost.priorityAt`. */
  priorityAt(position: number): number {
    return this.#host.priorityAt?.(position as Position) ?? 0 // The host has given the machine this position.
  }

  /** Replaces the rules. The next `pump` applies the limits to the existing messages. */
  applyRules(rules: QueueRules): void {
    this.#ttlMs = rules.ttlMs
    this.#drops.limits.applyRules(rules)
    this.endings.isDeadLettering = rules.isDeadLettering
    this.returns.applyRules(rules)
    this.delayed.isOver = rules.retryDelays === undefined
  }

  /** Switches to another delivery order. Ready messages beyond `loadedMax` may become unloaded (QUEUE-12). */
  reorder(options: OrderOptions, priorityOf: PriorityOf, loadedMax = Number.POSITIVE_INFINITY): void {
    const { groups, levels, ready } = chooseOrder(options, this.#contents)
    this.#priorityOf = priorityOf
    if (!moveAtOnce(this.#ready, ready, options.hasHighPriorities === true)) {
      this.#adoptedIndex = 0
      this.stored.unload(adoptFromOrder(this.#ready, this))
    }
    this.stored.unloaded?.reorderPublished(priorityOf, this.#lastIndex)
    this.#succession.isSettling = options.singleActiveConsumer || (this.groups !== undefined && groups === undefined)
    this.#setOrder(ready, groups)
    this.stored.load(loadedMax)
    this.#unacked.reorder(priorityOf, this.#lastIndex)
    this.endings.revocable?.reorder(priorityOf, this.#lastIndex)
    if (groups !== undefined) this.#unacked.markOutIn(groups)
    this.delayed.reorder(groups, priorityOf, this.lastIndex)
    this.reach.reshape(levels)
    this.#roster.setSingleActive(options.singleActiveConsumer, options.isQuorum === true)
  }

  /**
   * Takes over the messages of the log or a replica, unloaded (QUEUE-12). `stored.load` passes them to `adoptAll`,
   * which must call `adopt` for each. Call before any `enqueue`.
   */
  inherit(messages: MessageFeed, lastIndex: LogIndex, adoptAll: (batch: PositionBatch) => void): void {
    if (messages.size > 0) this.stored.unloaded = new UnloadedMessages(messages, adoptAll)
    this.skipTo(lastIndex)
  }

  /** Adds an inherited message. Call in index order. `meta` carries the redelivered flag. */
  adopt(index: LogIndex, position: Position, meta: number, givenPriority = 0, deadlineMs = NO_DEADLINE): void {
    const priority = this.#priorityOf?.(position) ?? givenPriority
    if ((meta & MESSAGE_LOGGED) !== 0 && index > this.#lastLoggedIndex) this.#lastLoggedIndex = index
    if (this.stored.unloaded?.isLoadingAlone === true) {
      this.#ready.giveBack(index, position, meta, priority, deadlineMs)
      return
    }
    assert(
      index > this.#adoptedIndex && (index > this.#lastIndex || this.stored.unloaded !== undefined),
      'messages are adopted in ascending order, before new ones',
    )
    this.#adoptedIndex = index
    this.skipTo(index)
    this.#ready.push(index, position, meta, priority, deadlineMs)
  }

  /** Assigns an index without a message, for an operation that must be ordered after the earlier messages. */
  skipIndex(): LogIndex {
    this.#lastIndex += 1
    return this.#lastIndex as LogIndex
  }

  /**
   * Ensures that no index up to `index` is assigned again. The log may still mention indexes whose messages are gone.
   */
  skipTo(index: LogIndex): void {
    if (index <= this.#lastIndex) return
    this.#lastIndex = index
    this.#offered = index
    this.#offeredNext = index
  }

  /**
   * Appends a message at `nextIndex`, with the `flags` of message-meta.ts. Its deadline is `arrivedMs` plus the shorter
   * of its own TTL and the queue's, and does not change with later rules.
   */
  enqueue(position: Position, bodyBytes: number, flags: number, priority = 0, ttlMs = NO_TTL, arrivedMs = 0): void {
    this.#lastIndex += 1
    if ((flags & MESSAGE_LOGGED) !== 0) this.#lastLoggedIndex = this.#lastIndex
    const meta = messageMeta(bodyBytes, flags)
    countPublish(this.counts, meta)
    const deadlineMs = this.#deadline(ttlMs, arrivedMs)
    const { unloaded } = this.stored
    if (unloaded === undefined) this.#ready.push(this.#lastIndex, position, meta, priority, deadlineMs)
    else unloaded.push(this.#lastIndex, position, meta, priority, deadlineMs)
  }

  /** Adds a rejected publish at `nextIndex`, only so that it is dead-lettered. */
  enqueueRefused(position: Position, bodyBytes: number, flags: number): void {
    this.#lastIndex += 1
    this.endings.end(this.#lastIndex, position, messageMeta(bodyBytes, flags), 'overflow')
  }

  /** See `ConsumerRoster.add`. */
  addConsumer(request: Request): Result<QueueConsumer<Request>, 'exclusiveUse'> {
    const added = this.#roster.add(request)
    if (!added.ok || request.selector === undefined) return added
    this.selective ??= new SelectiveDispatch(this.#roster.groups, this.#ready, this.reach, this.#contents)
    this.selective.consumerCount += 1
    return added
  }

  /** The consumer's messages stay unacked. Returns false if it was already removed. */
  removeConsumer(consumer: QueueConsumer<Request>): boolean {
    if (!this.#roster.remove(consumer)) return false
    this.groups?.consumerRemoved(consumer)
    if (consumer.request.selector !== undefined && this.selective !== undefined) this.selective.consumerCount -= 1
    return true
  }

  /** See `ConsumerRoster.handOver`. */
  handOver(consumer: QueueConsumer<Request>): void {
    this.#roster.handOver(consumer)
  }

  /** Makes a single active consumer wait for messages that unregistered clients still hold (QUEUE-11). */
  awaitHolders(): void {
    this.#succession.isSettling ||= this.#roster.isSingleActive
  }

  /**
   * The consumer holds these unacknowledged messages from an earlier registration. It continues with their groups, or as
   * the single active consumer, without settling them first: it may acknowledge in batches. A single active consumer
   * still waits for the messages of other holders (QUEUE-11).
   */
  resume(consumer: QueueConsumer<Request>, indexes: readonly LogIndex[]): void {
    this.#succession.resume(consumer, indexes)
    for (const index of indexes) this.groups?.assign(index, consumer)
  }

  /** Returns a copy, in the order of registration. */
  consumers(): readonly QueueConsumer<Request>[] {
    return this.#roster.all()
  }

  /** Reports that the consumer may have credit again. */
  creditAvailable(consumer: QueueConsumer<Request>): void {
    if (consumer.isActive) this.#roster.groups.wake(consumer)
    this.groups?.creditAvailable(consumer)
  }

  /** The host has interrupted the last `pump`. The next one continues with the rest of its budget. */
  get isInterrupted(): boolean {
    return this.#dispatcher.interruptedBudget > 0
  }

  /** Expires messages, delivers at most `budget` and drops the overflow. Returns true if work remains. */
  pump(budget: number, nowMs: number): boolean {
    const ready = this.#ready
    this.#isReturning = false
    if (this.delayed.nextMs <= nowMs) this.delayed.wake(nowMs)
    if (ready.nextDeadlineMs <= nowMs && this.#drops.expire(nowMs, this.#offered)) return true
    const isDone = this.#dispatcher.handOut(budget, nowMs)
    if (this.isInterrupted) return true
    // QUEUE-6, QUEUE-7: messages that consumers are waiting for have not been offered, and neither expire nor overflow.
    if (this.#dispatcher.withheldCount > 0) return false
    this.#offered = isDone ? this.#lastIndex : this.#offeredNext
    this.#offeredNext = this.#lastIndex
    if (!isDone || (ready.nextDeadlineMs <= nowMs && this.#drops.expire(nowMs, this.#lastIndex))) return true
    if (this.isOverfull) this.#drops.dropFirst()
    return this.isOverfull
  }

  /**
   * Takes the first ready message for basic.get and sets the `got` fields. The message is unacked until it is settled;
   * a no_ack get settles it right after reading the content. Returns false if the queue is held or reserved for its
   * single active consumer, if no message is ready, or if the first is withheld or paged out.
   */
  get(nowMs: number): boolean {
    if (!this.#dispatcher.takeFirst(nowMs)) return false
    this.gotIndex = this.#ready.takenIndex as LogIndex
    this.gotPosition = this.#ready.takenPosition as Position
    this.gotRedelivered = (this.#ready.takenMeta & MESSAGE_REDELIVERED) !== 0
    return true
  }

  /**
   * Makes a ready or delayed message unacked, so that the caller can move or delete it. Returns false for any other
   * message.
   */
  pull(index: LogIndex): boolean {
    const ready = this.#ready
    this.delayed.wakeOne(index)
    if (!this.stored.pullReady(index)) return false
    this.#unacked.add(index, ready.takenPosition, ready.takenMeta, ready.takenPriority, ready.takenDeadlineMs)
    return true
  }

  /**
   * A client holds this message from an earlier leader. Returns true if the client's settlement is expected. A single
   * active consumer's successor waits for it even if this replica never received the message (QUEUE-11).
   */
  claim(index: LogIndex): boolean {
    if (this.pull(index)) return true
    if (!this.#roster.isSingleActive || this.stored.has(index)) return false
    this.#succession.addAbsent(index)
    return true
  }

  /**
   * Ends a message whose contents can no longer be read. Returns false, without effect, if it is unacked or unknown.
   */
  lose(index: LogIndex): boolean {
    this.delayed.wakeOne(index)
    if (!this.stored.takeOut(index)) return false
    this.endings.end(index, this.stored.foundPosition, this.stored.foundMeta, 'damaged')
    return true
  }

  /** Returns false, without effect, if the message is not unacked. A retry delay starts at `nowMs`. */
  settle(index: LogIndex, outcome: MachineOutcome, nowMs: number): boolean {
    if (!this.#unacked.take(index)) return this.#succession.settleAbsent(index)
    const { takenPosition: position, takenMeta: meta } = this.#unacked.table
    if (isRequeue(outcome)) {
      this.#requeue(index, outcome, nowMs)
    } else if (outcome === 'return') {
      this.#giveBack(index, position, meta)
    } else {
      this.counts.acknowledged += 1
      this.endings.end(index, position, meta, outcome === 'ack' ? 'acknowledged' : 'rejected')
    }
    return true
  }

  /** Restores the retry delay of an adopted message. `group` is the key that `GroupOrder.keyOf` returned for it. */
  restoreDelay(index: LogIndex, untilMs: number, group: number): void {
    if (this.pull(index) && this.#unacked.take(index)) this.delayed.add(index, this.#unacked, untilMs, group)
  }

  /**
   * Makes an adopted message wait for dead-lettering again (`Endings.restore`). Returns false if it is gone, if a client
   * holds it, or if the queue no longer dead-letters and would drop it.
   */
  restoreEnding(index: LogIndex, ending: DeadEnding): boolean {
    const { endings, stored } = this
    if (!endings.isDeadLettering) return false
    this.delayed.wakeOne(index)
    const isFound = endings.table.has(index) ? stored.find(index) : stored.takeOut(index)
    if (isFound) endings.restore(index, stored.foundPosition, stored.foundMeta, ending)
    return isFound
  }

  /** Drops up to `max` messages, the delayed ones and those ready up to index `last`, and returns their number. */
  purge(last = this.lastIndex, max = Number.POSITIVE_INFINITY): number {
    this.stored.load(max) // The queue may have been reordered since the previous slice of this purge.
    return this.#drops.purge(last, max)
  }

  /** Returns the indexes of the first `max` ready or delayed messages from index `first` to `last`. */
  waitingBetween(first: number, last: number, max: number): readonly LogIndex[] {
    return this.stored.waitingFrom(first, max).filter((index) => index <= last)
  }

  /** Drops a message that `waitingBetween` has returned in this turn. */
  purgeOne(index: LogIndex): void {
    this.#drops.purgeOne(index)
  }

  /** Ends up to `max` delayed and ready messages as if their TTL had passed. No message may be unloaded. */
  expireBacklog(max: number): void {
    this.#drops.expireBacklog(this.lastIndex, max)
  }

  /** Makes a message of `expireBacklog` ready again, unless it is gone. No attempt to dead-letter it may be pending. */
  revokeExpiry(index: LogIndex): void {
    this.#drops.revokeExpiry(index)
  }

  /** Empties a deleted queue (see `StoredMessages.clear`). The removed messages need no settle records. */
  clear(readyMax = Number.POSITIVE_INFINITY): boolean {
    return this.stored.clear(readyMax, (index, at) => this.endings.deleted(index, at))
  }

  /** Takes all messages out of a closed queue in O(1), so that a late settlement or request cannot change them. */
  takeAll(): MessageFeed {
    const taken = this.stored.takeAll()
    this.#setOrder(new ArrivalOrder(), undefined)
    return taken
  }

  /** True if undelivered messages may outlive this leader: any message if `isMirrored`, otherwise a logged one. */
  mayLeaveUndelivered(isMirrored: boolean): boolean {
    return this.#ready.freshCount > 0 && (isMirrored || this.#lastLoggedIndex > this.reach.lowest)
  }

  /**
   * Moves the watermarks back below the messages that selectors have skipped, and records the delivered messages in
   * `returns` instead. Returns false if nothing has changed.
   */
  uncoverSkipped(): boolean {
    const { reach, returns } = this
    const { table } = this.#unacked
    const mark = (index: LogIndex): void => {
      if (index <= reach.lowest) return
      returns.markDelivered(index, table.find(index) && (table.takenMeta & MESSAGE_REDELIVERED) === 0)
    }
    if (!reach.hasGaps || !this.stored.forEachDelivered(MARKED_MAX, mark)) return false
    reach.closeGaps()
    return true
  }

  #setOrder(ready: ReadyOrder, groups: GroupOrder | undefined): void {
    this.#ready = ready
    this.groups = groups
    this.endings.groups = groups
    this.stored.ready = ready
    this.delayed.setOrder(ready, groups)
    this.#drops.ready = ready
    this.selective?.setOrder(ready)
  }

  /** Returns `NO_DEADLINE` (Infinity) if neither the message nor the queue has a TTL. */
  #deadline(ttlMs: number, arrivedMs: number): number {
    return arrivedMs + (ttlMs === NO_TTL || ttlMs > this.#ttlMs ? this.#ttlMs : ttlMs)
  }

  /** Requeues the message that was just taken from the unacked ones. */
  #requeue(index: LogIndex, outcome: RequeueOutcome, nowMs: number): void {
    const { takenPosition: position, takenMeta: meta } = this.#unacked.table
    const delayMs = this.returns.add(index, outcome)
    const isMoved = outcome !== requeueKindOf(outcome) && this.returns.belongsAtBack(index)
    const back = isMoved ? withBack(this.#ready, this) : undefined
    if (back !== undefined && back !== this.#ready) this.#setOrder(back, undefined)

    if (delayMs === TOO_OFTEN) this.endings.end(index, position, meta, 'deliveryLimit')
    else if (delayMs > 0) this.delayed.add(index, this.#unacked, nowMs + delayMs, NO_GROUP)
    else this.#giveBack(index, position, meta, back)
  }

  #giveBack(index: number, position: number, meta: number, back?: BackOfQueue): void {
    this.#isReturning ||= !this.canPump
    const { takenPriority: priority, takenDeadlineMs: deadlineMs } = this.#unacked
    const marked = (meta | MESSAGE_REDELIVERED) >>> 0
    if (back === undefined) this.#ready.giveBack(index, position, marked, priority, deadlineMs)
    else back.moveToBack(index, position, marked, deadlineMs)
    if (this.#isReturning && !this.isBlocked && this.isOverfull) this.#drops.dropFirst()
  }
}
