/**
 * One queue as a pure machine: which message goes to whom, which are gone, and why. It knows messages as numbers (index, position,
 * meta) and consumers by their credit; contents, log and lanes are its host's, and so is the time (`nowMs`, which never goes back).
 *
 * M1 Each index is in exactly one place: ready, unacknowledged, resting, leaving, or gone; `gone` is told to the host exactly once.
 * M2 Ready messages are handed out as their order says (order/), those that came back at their old place.
 * M3 An index is assigned once and only grows.
 * M4 A consumer that is removed, or not active, is never handed a message.
 * M5 A consumer that said it has no credit is not asked again before `creditAvailable`.
 * M6 A message whose time has come goes to nobody, but to a consumer that could take it when it came.
 * M7 Limits count what is ready, or rests, once all that somebody can take has been handed out.
 * M8 Nothing goes out that `reach` does not allow: whoever comes after this host is yet to hear that it may have been seen.
 * M9 What is to be dead-lettered is leaving until its dead letter is safe: not ready, but here, in the log, and known to mirrors.
 * M10 A message whose contents are paged out (`MessageContents`) goes to nobody, nor does one behind it; it may end.
 * M11 A single active consumer that takes over from a live one gets nothing until all that is unacknowledged is settled.
 *
 * No object, closure or promise per message.
 */
import { assert, type LogIndex, NO_TTL, type Position, type Result } from '@warren/kernel'
import type { ConsumerRequest, CreditSource, QueueConsumer } from './consumers/consumer-groups.ts'
import { ConsumerRoster } from './consumers/consumer-roster.ts'
import { DeliveryReach } from './delivery-reach.ts'
import { Drops } from './lifecycle/drops.ts'
import { Endings } from './lifecycle/endings.ts'
import { HeldMessages } from './lifecycle/held-messages.ts'
import type { QueueRules } from './lifecycle/queue-rules.ts'
import { RestingMessages } from './lifecycle/resting-messages.ts'
import { ReturnableMessages } from './lifecycle/returnable-messages.ts'
import { Returns, TOO_OFTEN } from './lifecycle/returns.ts'
import { MESSAGE_LOGGED, MESSAGE_REDELIVERED, messageMeta } from './messages/message-meta.ts'
import { ALL_HERE, type MessageContents } from './messages/message-table.ts'
import { NO_GROUP } from './order/group-lines.ts'
import type { GroupOrder } from './order/group-order.ts'
import { NO_DEADLINE } from './order/message-ring.ts'
import { chooseOrder, type OrderOptions, type PriorityOf, passOn } from './order/order-choice.ts'
import type { ReadyOrder } from './order/ready-order.ts'
import type { MachineOutcome, QueueCounts, QueueHost, QueueMachineOptions } from './queue-host.ts'

/** Of messages that consumers would take, if `reach` allowed them: more are not counted. */
const APPETITE_MAX = 4096

export class QueueMachine<Request extends ConsumerRequest<CreditSource>> {
  readonly counts: QueueCounts = {
    published: 0,
    logged: 0,
    delivered: 0,
    deliveredNoAck: 0,
    redelivered: 0,
    got: 0,
    gotNoAck: 0,
    getsEmpty: 0,
    acknowledged: 0,
  }
  /** All messages, wherever they are. */
  readonly held: HeldMessages
  /** Those that have ended, and wait for their dead letters. */
  readonly endings: Endings
  readonly returns: Returns
  readonly resting: RestingMessages
  readonly reach: DeliveryReach
  /** Of a queue that has groups. */
  groups: GroupOrder | undefined
  /** Who hands messages to consumers: the host, or somebody who looks on and has it do so. */
  deliverer: Pick<QueueHost<Request>, 'deliver'>
  readonly #host: QueueHost<Request>
  readonly #contents: MessageContents
  #ready: ReadyOrder
  readonly #unacked = new ReturnableMessages()
  readonly #roster: ConsumerRoster<Request>
  readonly #drops: Drops
  /** Of messages that come from now on. */
  #ttlMs = NO_DEADLINE
  #lastIndex = 0
  #lastLoggedIndex = 0
  /** M6: up to here every message was offered to all consumers; up to `#seen` it will be, at the end of the next `pump`. */
  #offered = 0
  #seen = 0
  /** Messages come back, and nobody could take one when the first did: what is too much goes at once, as in RabbitMQ. */
  #isReturning = false
  #withheldCount = 0
  /** What was out when the queue got this order has to be back first: it may be of the same key as what comes next. */
  #isSettling = false
  /** Of the message that `get` took. */
  gotIndex = 0 as LogIndex
  gotPosition = 0 as Position
  gotRedelivered = false

  constructor(options: QueueMachineOptions<Request>) {
    this.#host = options.host
    this.deliverer = options.host
    this.#contents = options.contents ?? ALL_HERE
    const { groups, levels, ready } = chooseOrder(options, this.#contents)
    this.groups = groups
    this.returns = new Returns(options.host)
    this.endings = new Endings(options.host, this.returns, groups)
    this.#roster = new ConsumerRoster<Request>(options.singleActiveConsumer, options.isQuorum === true)
    this.#ready = ready
    this.reach = new DeliveryReach(levels)
    this.held = new HeldMessages(ready, this.#unacked, this.endings)
    this.resting = new RestingMessages({ ready, endings: this.endings, held: this.held, groups, returns: this.returns })
    this.#drops = new Drops(ready, this.resting, this.endings)
  }

  get readyCount(): number {
    return this.#ready.size
  }
  get readyBytes(): number {
    return this.#ready.bytes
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
  /** It had a consumer, and the last one has gone: the end of an auto-delete queue (AMQP 0-9-1 §1.7.2.1, auto-delete). */
  get isAbandoned(): boolean {
    return this.#roster.isAbandoned
  }
  /** `pump` would find both a message and somebody who may take it. */
  get canPump(): boolean {
    return this.#roster.groups.hasCandidate && this.#ready.size > 0
  }
  /** `pump` would find something to drop, unless it can hand out enough. */
  get isOverfull(): boolean {
    return this.#drops.isOverfull
  }
  /** How many messages consumers would have taken in the last `pump`, had `reach` allowed them. */
  get withheldCount(): number {
    return this.canPump ? this.#withheldCount : 0
  }
  /** The first message may not go out yet. */
  get isFirstWithheld(): boolean {
    const ready = this.#ready
    return this.reach.isLimited && ready.size > 0 && !this.reach.allows(ready.nextIndex, ready.nextPriority)
  }
  /** The first message is wanted, or would be, and its contents are paged out. */
  get isFirstPagedOut(): boolean {
    return this.#contents.hasPagedOut && this.#ready.size > 0 && this.held.isNextPagedOut(this.#contents)
  }
  /** Messages that nobody has been handed since the queue was opened. */
  get freshCount(): number {
    return this.#ready.freshCount
  }
  /** Of the message that goes out next. There must be one. */
  get firstIndex(): LogIndex {
    return this.#ready.nextIndex as LogIndex
  }
  get firstPriority(): number {
    return this.#ready.nextPriority
  }
  /** When `pump` is needed next for what expires, or has rested; Infinity for never. */
  get nextDeadlineMs(): number {
    return Math.min(this.#ready.nextDeadlineMs, this.resting.nextMs)
  }
  /** The highest index given out so far; 0 for none. */
  get lastIndex(): LogIndex {
    return this.#lastIndex as LogIndex
  }
  /** The index that the next `enqueue` will use: for the record that is written first. */
  get nextIndex(): LogIndex {
    return (this.#lastIndex + 1) as LogIndex
  }

  /** At any time; `pump` then does what the rules ask of the messages that are here. */
  obey(rules: QueueRules): void {
    this.#ttlMs = rules.ttlMs
    this.#drops.limits.obey(rules)
    this.endings.isDeadLettering = rules.isDeadLettering
    this.returns.obey(rules)
    this.resting.isOver = rules.pauses === undefined
  }

  /** What is here stands in another order from now on; who has been handed a message keeps it. Costs as `passOn`. */
  reorder(options: OrderOptions, priorityOf: PriorityOf): void {
    const { groups, levels, ready } = chooseOrder(options, this.#contents)
    passOn(this.#ready, ready, priorityOf)
    this.#isSettling = options.singleActiveConsumer || (this.groups !== undefined && groups === undefined)
    this.#ready = ready
    this.groups = groups
    this.#unacked.reorder(priorityOf, groups)
    this.endings.groups = groups
    this.held.ready = ready
    this.resting.reorder(ready, groups, priorityOf)
    this.#drops.ready = ready
    this.reach.reshape(levels)
    this.#roster.serveSingly(options.singleActiveConsumer, options.isQuorum === true)
  }

  /** Whether a message of that size is to be refused (M7: `pump` first, if it can hand out anything). */
  isFullFor(bodyBytes: number): boolean {
    return this.#drops.isFullFor(bodyBytes)
  }

  /** Takes what a log or a replica held, ascending, before anything is enqueued. `meta` says whether it may have been seen. */
  adopt(index: LogIndex, position: Position, meta: number, priority = 0, deadlineMs = NO_DEADLINE): void {
    assert(index > this.#lastIndex, 'adopted messages come in ascending order, before new ones')
    this.skipTo(index)
    if ((meta & MESSAGE_LOGGED) !== 0) this.#lastLoggedIndex = index
    this.#ready.push(index, position, meta, priority, deadlineMs)
  }

  /** Gives out an index that no message has: for something that comes behind those before it. */
  skipIndex(): LogIndex {
    this.#lastIndex += 1
    return this.#lastIndex as LogIndex
  }

  /** No index up to `index` is given out again (the log knows of it, although its message has gone). */
  skipTo(index: LogIndex): void {
    if (index <= this.#lastIndex) return
    this.#lastIndex = index
    this.#offered = index
    this.#seen = index
  }

  /**
   * Appends a message under `nextIndex`; `flags` of message-meta.ts. Its deadline is fixed now, whatever becomes of the rules: its own time
   * to live or the queue's, whichever is shorter, from `arrivedMs` on.
   */
  enqueue(position: Position, bodyBytes: number, flags: number, priority = 0, ttlMs = NO_TTL, arrivedMs = 0): void {
    const { counts } = this
    this.#lastIndex += 1
    counts.published += 1
    if ((flags & MESSAGE_LOGGED) !== 0) {
      counts.logged += 1
      this.#lastLoggedIndex = this.#lastIndex
    }
    const meta = messageMeta(bodyBytes, flags)
    this.#ready.push(this.#lastIndex, position, meta, priority, this.#deadline(ttlMs, arrivedMs))
  }

  /** A message that was refused, under `nextIndex`: it is here for its dead letter only. */
  enqueueRefused(position: Position, bodyBytes: number, flags: number): void {
    this.#lastIndex += 1
    this.endings.end(this.#lastIndex, position, messageMeta(bodyBytes, flags), 'overflow')
  }

  /** As `ConsumerRoster` decides. */
  addConsumer(request: Request): Result<QueueConsumer<Request>, 'exclusiveUse'> {
    return this.#roster.add(request)
  }

  /** What it holds unacknowledged stays with it. False when it has gone already. */
  removeConsumer(consumer: QueueConsumer<Request>): boolean {
    return this.#roster.remove(consumer)
  }

  /** As `ConsumerRoster.handOver`. */
  handOver(consumer: QueueConsumer<Request>): void {
    this.#roster.handOver(consumer)
  }

  /** Clients that are not registered as consumers hold messages: a single active consumer waits for those (M11). */
  awaitHolders(): void {
    this.#isSettling ||= this.#roster.isSingleActive
  }

  /**
   * The consumer holds these unacknowledged messages from an earlier registration. It continues with their groups, or as
   * the single active consumer, without settling them first: it may acknowledge in batches.
   */
  resume(consumer: QueueConsumer<Request>, indexes: readonly LogIndex[]): void {
    if (this.#isSettling && this.#roster.isSingleActive && this.#roster.reinstate(consumer)) {
      this.#isSettling = false
      this.#roster.displaced = undefined
    }
    for (const index of indexes) this.groups?.assign(index, consumer)
  }

  /** In the order of registration; a copy. */
  consumers(): readonly QueueConsumer<Request>[] {
    return this.#roster.all()
  }

  /** The consumer may be asked for credit again. */
  creditAvailable(consumer: QueueConsumer<Request>): void {
    if (consumer.isActive) this.#roster.groups.wake(consumer)
    this.groups?.creditAvailable(consumer)
  }

  /** Drops what has expired, hands out at most `budget` messages, drops what is too much. True when that was not all it could do. */
  pump(budget: number, nowMs: number): boolean {
    const ready = this.#ready
    this.#isReturning = false
    if (this.resting.nextMs <= nowMs) this.resting.wake(nowMs)
    if (ready.nextDeadlineMs <= nowMs && this.#drops.expire(nowMs, this.#offered)) return true
    this.#withheldCount = 0
    const isDone = this.#handOut(budget)
    this.#offered = isDone && this.#withheldCount === 0 ? this.#lastIndex : this.#seen
    this.#seen = this.#lastIndex
    if (this.#withheldCount > 0) return false // M6, M7: what they would take neither expires now nor is too much.
    if (!isDone || (ready.nextDeadlineMs <= nowMs && this.#drops.expire(nowMs, this.#lastIndex))) return true
    if (this.isOverfull) this.#drops.dropFirst()
    return this.isOverfull
  }

  /**
   * Takes the first ready message for basic.get; its facts are in the `got` fields. Held as unacknowledged until it is
   * settled: a no_ack get settles it right after reading the content. False when none is ready, or the first one is withheld or paged out.
   */
  get(nowMs: number): boolean {
    const ready = this.#ready
    this.groups?.lookOn(Number.POSITIVE_INFINITY) // "Empty" is to be true.
    while (ready.size > 0 && !this.isFirstWithheld && !this.isFirstPagedOut && ready.takeOpen()) {
      const { takenIndex: index, takenPosition: position, takenMeta: meta } = ready
      if (ready.takenDeadlineMs <= nowMs) {
        this.endings.end(index, position, meta, 'expired')
        continue
      }
      this.reach.advance(index, ready.takenPriority)
      this.gotIndex = index as LogIndex
      this.gotPosition = position as Position
      this.gotRedelivered = (meta & MESSAGE_REDELIVERED) !== 0
      this.counts.got += 1
      if (this.gotRedelivered) this.counts.redelivered += 1
      this.#unacked.add(index, position, meta, ready.takenPriority, ready.takenDeadlineMs)
      return true
    }
    return false
  }

  /**
   * Takes a message out that is ready or rests, wherever it stands, for somebody who carries it elsewhere: held as unacknowledged until it is
   * settled. False when it is neither.
   */
  pull(index: LogIndex): boolean {
    const ready = this.#ready
    this.resting.wakeOne(index)
    if (!ready.pull(index)) return false
    this.#unacked.add(index, ready.takenPosition, ready.takenMeta, ready.takenPriority, ready.takenDeadlineMs)
    return true
  }

  /** Its contents cannot be read any more: it ends, wherever it stands. False, and no effect, while somebody has been handed it. */
  lose(index: LogIndex): boolean {
    this.resting.wakeOne(index)
    if (!this.held.takeOut(index)) return false
    this.endings.end(index, this.held.foundPosition, this.held.foundMeta, 'damaged')
    return true
  }

  /** False, and no effect, for an index that is not unacknowledged. `nowMs` counts for what comes back. */
  settle(index: LogIndex, outcome: MachineOutcome, nowMs: number): boolean {
    if (!this.#unacked.take(index)) return false
    const { takenPosition: position, takenMeta: meta } = this.#unacked.table
    if (outcome === 'requeue' || outcome === 'release') {
      const restMs = this.returns.add(index, outcome === 'requeue')
      if (restMs === TOO_OFTEN) this.endings.end(index, position, meta, 'deliveryLimit')
      else if (restMs > 0) this.resting.add(index, this.#unacked, nowMs + restMs, NO_GROUP)
      else this.#giveBack(index, position, meta)
    } else if (outcome === 'return') {
      this.#giveBack(index, position, meta)
    } else {
      this.counts.acknowledged += 1
      this.endings.end(index, position, meta, outcome === 'ack' ? 'acknowledged' : 'rejected')
    }
    return true
  }

  /** An adopted message that came back before, and has not rested enough; `group`: what `GroupOrder.keyOf` said of it. */
  restOn(index: LogIndex, untilMs: number, group: number): void {
    if (this.pull(index) && this.#unacked.take(index)) this.resting.add(index, this.#unacked, untilMs, group)
  }

  /** Drops what rests, and what is ready up to index `last`, but not more than `max`; not what is unacknowledged. The number dropped. O(n). */
  purge(last = this.lastIndex, max = Number.POSITIVE_INFINITY): number {
    return this.#drops.purge(last, max)
  }

  /** The queue is closed: everything goes as `HeldMessages.clear` says, and no settle record is owed for it. */
  clear(isLeavingToo: boolean, readyMax = Number.POSITIVE_INFINITY): boolean {
    return this.held.clear(isLeavingToo, readyMax, (index, at) => this.#host.gone(index, at, false, 'deleted'))
  }

  /** Whether there may be messages that nobody has seen, and that others will have: with `isMirrored` any, else those in the log. */
  mayLeaveUnseen(isMirrored: boolean): boolean {
    return this.#ready.freshCount > 0 && (isMirrored || this.#lastLoggedIndex > this.reach.lowest)
  }

  /** `NO_DEADLINE` without any time to live, which is then Infinity. */
  #deadline(ttlMs: number, arrivedMs: number): number {
    return arrivedMs + (ttlMs === NO_TTL || ttlMs > this.#ttlMs ? this.#ttlMs : ttlMs)
  }

  /** False when the budget was not enough. */
  #handOut(budget: number): boolean {
    const ready = this.#ready
    const { groups } = this.#roster
    const { counts, reach, deliverer } = this
    const { hasPagedOut } = this.#contents // Nothing leaves meanwhile.
    if (this.#isSettling || this.#roster.displaced !== undefined) {
      if (this.#unacked.table.size > 0) return true // M11
      this.#isSettling = false
      this.#roster.displaced = undefined
    }
    this.groups?.lookOn()
    for (let left = budget; left > 0; left -= 1) {
      if (ready.size === 0) return true
      if (reach.isLimited && !reach.allows(ready.nextIndex, ready.nextPriority)) {
        this.#withheldCount = groups.appetite(APPETITE_MAX)
        return true
      }
      if (hasPagedOut && this.isFirstPagedOut) return true
      const consumer = ready.next(groups)
      if (consumer === undefined) return this.groups?.isBehind !== true
      const { takenIndex: index, takenPosition: position, takenMeta: meta } = ready
      const isRedelivered = (meta & MESSAGE_REDELIVERED) !== 0
      reach.advance(index, ready.takenPriority)
      counts.delivered += 1
      if (isRedelivered) counts.redelivered += 1
      if (consumer.noAck) counts.deliveredNoAck += 1
      else this.#unacked.add(index, position, meta, ready.takenPriority, ready.takenDeadlineMs)
      deliverer.deliver(consumer, index as LogIndex, position as Position, isRedelivered)
      if (consumer.noAck) this.endings.end(index, position, meta, 'acknowledged')
    }
    return !this.canPump
  }

  #giveBack(index: number, position: number, meta: number): void {
    this.#isReturning ||= !this.canPump
    const { takenPriority: priority, takenDeadlineMs: deadlineMs } = this.#unacked
    this.#ready.giveBack(index, position, (meta | MESSAGE_REDELIVERED) >>> 0, priority, deadlineMs)
    if (this.#isReturning && this.isOverfull) this.#drops.dropFirst()
  }
}
