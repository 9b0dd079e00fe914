/**
 * Publishes the messages of one channel. On the fast path the address is compared with the previous one, the properties
 * are scanned in place, and the bytes go to the log as they are. Checks are in RabbitMQ's order: size, write permission,
 * exchange, internal, topic permission, user_id, expiration, CC and BCC.
 */

import {
  type ConfirmParts,
  failPart,
  isHistoryOnly,
  publishDelayed,
  type QueueHandle,
  type Route,
  type RunSource,
  SplitPublish,
  UnopenedQueues,
} from '@warren/broker'
import { contentBitsOffset, FRAME_HEAD_BYTES, PropertyScan, PUBLISH_MANDATORY, readU32 } from '@warren/codec'
import { MessageRef, NO_TTL, type QueueUid, WORK } from '@warren/kernel'
import { type FlowGate, isTransitFull, type Lease } from '@warren/resources'
import type { Consumers } from '../consuming/consumers.ts'
import type { CheckedMessage } from '../node/direct-replies.ts'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import { LateReturns } from '../requests/late-returns.ts'
import { addGroups, findUngrouped } from '../topology/queue-order.ts'
import { ChannelRoutes } from './channel-routes.ts'
import { type ConfirmSink, ConfirmTracker } from './confirm-tracker.ts'
import { retryAfterOpening } from './fan-out/retry-after-opening.ts'
import { mayBeWide, pieceEndsOf, WidePublish } from './fan-out/wide-publish.ts'
import { type RefusedRoute, routeError, sizeError } from './message-checks.ts'
import { interceptIncoming } from './message-interceptors.ts'
import { type FollowingInput, PublishRunReader } from './publish-run-reader.ts'
import type { Publisher } from './publisher-api.ts'
import { closeAfterDrop, failPublish } from './refused-publishes.ts'
import { announcing, hasSchedule, prepareSchedule } from './schedule.ts'
import {
  awaitsDeliveryTime,
  examinedMessage,
  examineMessage,
  type HeldCopy,
  heldCopy,
  keepsExpired,
  PLAIN_PUBLISH,
  plainMessage,
  publisherTags,
  scheduled,
} from './special-message.ts'
import { Transaction } from './transaction.ts'

/** Longer than a read barrier takes, and shorter than a client needs to declare on one node and publish on another. */
const FRESH_MS = 2
/** A larger message takes several reads, so the scheduler has already paced its connection. */
const DEFERRED_BYTES_MAX = 262_144
/** Much longer than a proposal takes to time out, so that a publisher does not spend its time waiting for failures. */
const GROUPS_PAUSE_MS = 30_000

export class ChannelPublisher implements Publisher {
  published = 0
  /** Mandatory messages that no available queue accepted. */
  returned = 0
  /** Messages that no available queue accepted, without the client being notified. */
  dropped = 0
  isOutcomeIgnored = false
  isConfirmBlocked = false
  isIntercepting: boolean
  containerId: string | undefined = undefined
  transaction: Transaction | undefined = undefined
  readonly #scope: ChannelScope
  readonly #consumers: Consumers
  /** Pays for a message that waits to be published. */
  readonly #waitingLease: Lease
  readonly #lateReturns: LateReturns
  readonly #routes: ChannelRoutes
  readonly #properties = new PropertyScan()
  readonly #message = new MessageRef()
  #runReader: PublishRunReader | undefined = undefined
  #confirms: ConfirmTracker | undefined = undefined
  /** Holds the tracker while confirms are skipped. */
  #skippedConfirms: ConfirmTracker | undefined = undefined
  #lastSeqNo = 0
  /** The mode of the current message, including its retries. The channel takes no other message meanwhile. */
  #mode = PLAIN_PUBLISH
  /** The current message has passed the rate limits, so a retry does not count again. */
  #isMetered = false
  /** The declaration of the schedule has been proposed for the current message. */
  #hasTriedSchedule = false
  /** True while a message is retried after a read barrier. */
  #isFresh = false
  /** Until then the last barrier also covers further unroutable messages, so that they do not need one each. */
  #freshUntilMs = 0
  /** The last barrier could not confirm that a queue does not exist. */
  #hasDoubt = false
  /** Until then no queue is given message groups, because an attempt has failed. */
  #groupsPausedUntilMs = 0

  constructor(scope: ChannelScope, consumers: Consumers) {
    this.#scope = scope
    this.#consumers = consumers
    this.#waitingLease = scope.host.lease('input')
    this.#lateReturns = new LateReturns(scope, this)
    this.#routes = new ChannelRoutes(scope, this)
    this.isIntercepting = scope.broker.config.incomingInterceptors !== undefined
  }

  /** For operators; undefined before the first publish. */
  get lastAddress(): Pick<Route, 'exchange' | 'routingKey'> | undefined {
    return this.#routes.last
  }

  /** ROUTE-CACHE-1. The address remains for `lastAddress`. */
  dropOutdatedRoute(): void {
    this.#routes.dropOutdated()
  }

  get confirms(): ConfirmTracker | undefined {
    return this.#confirms ?? this.#skippedConfirms
  }

  /** Adds the messages of the last route to its exchange's counters. */
  countRoute(): void {
    this.#routes.count()
  }

  enableConfirms(sink: ConfirmSink): void {
    if (this.transaction !== undefined) throw new Refusal({ kind: 'alreadyTransactional' })
    sink.deferred?.recordIn(this.#scope.broker.refusals, this.#scope.host.identity)
    this.#confirms ??= new ConfirmTracker(this.#scope.broker.turn, sink, this.#scope.host, (seqNo) =>
      this.#routes.countNack(seqNo),
    )
  }

  enableTransactions(): void {
    if (this.#confirms !== undefined) throw new Refusal({ kind: 'alreadyConfirming' })
    this.transaction ??= new Transaction(this.#scope, this.#consumers.deliveries)
  }

  skipConfirms(isSkipping: boolean): void {
    const { confirms } = this
    this.#confirms = isSkipping ? undefined : confirms
    this.#skippedConfirms = isSkipping ? confirms : undefined
  }

  close(): void {
    this.confirms?.close()
    this.#lateReturns.close()
    this.transaction?.rollback()
    this.#waitingLease.release()
  }

  admitBody(bytes: number): boolean {
    const error = sizeError(this.#scope.broker, bytes)
    if (error !== undefined) this.#scope.sink.refused(error)
    return error === undefined
  }

  publish(
    source: Buffer,
    start: number,
    bits: number,
    end: number,
    mode = PLAIN_PUBLISH,
    isMetered = false,
    following?: FollowingInput,
  ): void {
    this.#mode = mode
    this.#isMetered = isMetered
    this.#hasTriedSchedule = false
    const stamped = this.isIntercepting ? this.#intercept(source, start, end) : undefined
    if (stamped === undefined)
      this.#publishInTurn(source, start, bits, end, this.isIntercepting ? undefined : following)
    else this.#publishInTurn(stamped, 0, bits - start, stamped.length)
  }

  /** A publish that finds its connection's share of the turn used up waits for the next one. */
  #publishInTurn(source: Buffer, start: number, bits: number, end: number, following?: FollowingInput): void {
    if (this.#scope.mayRun() || end - start > DEFERRED_BYTES_MAX) {
      this.#publish(source, start, bits, end, following)
      return
    }
    this.#scope.awaitTurn(this.#publishLater(source, start, end))
  }

  #intercept(source: Buffer, start: number, end: number): Buffer | undefined {
    const isImpersonator = publisherTags(this.#scope)?.includes('impersonator') === true
    return interceptIncoming(this.#scope.broker, { isImpersonator }, source, start, end)
  }

  #publish(source: Buffer, start: number, bits: number, end: number, following?: FollowingInput): void {
    try {
      const scan = this.#properties
      const header = bits + 2
      const headerPayload = header + FRAME_HEAD_BYTES
      if (!scan.scan(source, headerPayload, headerPayload + readU32(source, header + 3))) {
        throw new Refusal({ kind: 'malformedContent', error: { kind: 'truncated' } })
      }

      if (!this.admitBody(scan.bodyBytes)) return
      if (this.#scope.host.holdsPublishes()) {
        this.#retryAfterAlarm(source, start, end)
        return
      }
      if (this.#scope.broker.meters.isOn && !this.#passesRateLimits(source, start, end)) return

      this.#scope.scheduler.charge(WORK.publish)
      const route = this.#routes.find(source, start, bits, end)
      if (route.outcome !== 'routed' && route.outcome !== 'unroutable') {
        this.#refuseRoute(route, source, start, end)
        return
      }

      const message =
        this.#mode === PLAIN_PUBLISH
          ? plainMessage(this.#scope, this.#message, this.containerId, scan, route, source, start, end)
          : undefined
      if (message === undefined) {
        this.#publishSpecial(route, source, start, bits, end)
        return
      }

      if (this.#waitsForTargets(route.targets, source, start, end)) {
        message.dropSource()
        return
      }

      const isReply = route.isReply && this.#scope.broker.replies.isAddress(route.routingKey)
      if (isReply) this.#reply([route.routingKey], message)
      else if (route.outcome === 'unroutable' && !this.#isUnroutable(source, start, bits, end, message)) {
        message.dropSource()
        return
      }
      this.transaction?.routed(route)
      const run = following === undefined || isReply ? undefined : this.#runFrom(following)
      this.#send(message, route.targets, bits, NO_TTL, this.#confirms, isReply, undefined, run)
    } catch (thrown) {
      this.#isFresh = false
      if (thrown instanceof UnopenedQueues)
        retryAfterOpening(this.#scope, thrown, this.#publishLater(source, start, end))
      else failPublish(this.#scope, thrown, { source, contentStart: start })
    }
  }

  #runFrom(following: FollowingInput): RunSource | undefined {
    this.#runReader ??= new PublishRunReader(this.#scope, this.#properties, following)
    return this.#runReader.from(following)
  }

  /** METER-1. If this returns false, the channel is busy until the message has passed and has been published. */
  #passesRateLimits(source: Buffer, start: number, end: number): boolean {
    const scope = this.#scope
    const wasMetered = this.#isMetered
    this.#isMetered = true
    if (wasMetered || scope.host.throttle.tryPass(1, end - start)) return true

    const retry = this.#publishLater(source, start, end)
    scope.begin()
    scope.host.throttle.wait(1, end - start, () => scope.finish(retry))
    return false
  }

  /** Hot. If this returns true, the channel is busy until the targets' gates have opened, and then retries. */
  #waitsForTargets(targets: readonly QueueHandle[], source: Buffer, start: number, end: number): boolean {
    const scope = this.#scope
    const { host, broker } = scope
    const { dispatcher } = broker
    let gate: FlowGate | undefined
    if (scope.mayHaveWaiting && !dispatcher.waiting.isEmpty)
      gate = dispatcher.waiting.gateBefore(host.vhost, targets, this.#mayWait)
    // TRANSIT-2. The message of a transaction goes no further until its commit.
    if (isTransitFull(host.account) && this.transaction === undefined)
      gate ??= dispatcher.shutGateOf(targets, this.#properties.isPersistent)
    if (gate === undefined) return false

    scope.host.waitAtGate(gate)
    scope.awaitTurn(this.#publishLater(source, start, end, 0), end - start, gate, 'transit')
    return true
  }

  /** Retries the publish until the refusal is based on current metadata and permissions, and then throws. */
  #refuseRoute(route: RefusedRoute, source: Buffer, start: number, end: number): void {
    const { host } = this.#scope
    if (this.#isFresh && host.principal.permissions?.isUnsettled !== true) throw new Refusal(routeError(route, host))
    this.#retryAfterBarrier(source, start, end)
  }

  /** A separate method, so that V8 has less to inline into the fast path. */
  #publishSpecial(route: Route, source: Buffer, start: number, bits: number, end: number): void {
    const scan = this.#properties
    const replyName = this.#consumers.replyConsumer?.name
    const message = examineMessage(this.#scope, replyName, this.containerId, scan, route, source, start, end)
    this.#routes.chargeRouting()
    if ('refusedKey' in message) {
      this.#refuseRoute(
        { exchange: route.exchange, routingKey: message.refusedKey, outcome: 'topicAccessRefused' },
        source,
        start,
        end,
      )
      return
    }

    const isKeyReply = route.isReply && this.#scope.broker.replies.isAddress(route.routingKey)
    const isReply = isKeyReply || message.replyNames.length > 0
    if (message.targets.length === 0 && !isReply) {
      // Only the address of a waiting message is routed again, and it would not be scheduled.
      const isSimple =
        message.extraKeys.length === 0 && message.deliveryTimeMs === undefined && !this.#mode.isScheduling
      const simple =
        isSimple && this.#isInDoubt ? examinedMessage(this.#scope, this.#message, message, scan) : undefined
      if (!this.#isUnroutable(source, start, bits, end, simple)) return
    }

    const targets = this.#mode.isExpired ? message.targets.filter(keepsExpired) : message.targets
    if (this.#waitsForTargets(targets, source, start, end)) return

    const isGrouping = this.#mode.isGrouping && this.#scope.broker.clock.nowMs() >= this.#groupsPausedUntilMs
    const ungrouped = isGrouping ? findUngrouped(this.#scope, route.exchange, targets) : undefined
    if (ungrouped !== undefined) {
      this.#retryWithGroups(ungrouped, source, start, end)
      return
    }

    const isHeld =
      message.deliveryTimeMs !== undefined &&
      !this.#mode.isScheduling &&
      targets.some((target) => awaitsDeliveryTime(target, scan.bodyBytes))
    if (isHeld && !hasSchedule(this.#scope)) {
      this.#retryWithSchedule(source, start, bits, end)
      return
    }

    this.#scope.usedLanes.addAll(targets)
    this.#routes.routedCorrection += targets.length - route.targets.length
    // A topic may have subscribers by the time that the message is due.
    const mayBeRoutedLater = route.exchange !== '' && ((source[bits] as number) & PUBLISH_MANDATORY) === 0
    const isScheduled = this.#mode.isScheduling && (targets.length > 0 || mayBeRoutedLater)
    const deferred = isScheduled ? scheduled(this.#scope, message) : undefined
    const { trace, delayMs } = deferred ?? message
    const traced = trace === undefined ? this.#confirms : trace.before(this.#confirms)

    const checked = examinedMessage(this.#scope, this.#message, deferred ?? message, scan)
    const held = isHeld ? heldCopy(this.#scope, checked, { ...message, targets }) : undefined
    const confirms = announcing(this.#scope, (held ?? deferred)?.queues, this.transaction, traced)
    if (isReply) this.#reply(isKeyReply ? [route.routingKey, ...message.replyNames] : message.replyNames, checked)
    this.transaction?.routed(route, message.extraKeys)
    this.#send(
      checked,
      held === undefined ? (deferred?.targets ?? targets) : [...held.schedule, ...held.others],
      contentBitsOffset(checked.source, checked.contentStart),
      delayMs,
      confirms,
      isReply,
      held,
    )
    trace?.handedOn()
  }

  #reply(names: readonly string[], message: CheckedMessage): void {
    if (this.transaction === undefined) this.#scope.sendReply(names, message)
    else for (const name of names) this.transaction.reply(name)
  }

  /** The publish bits of `message` are at `bits`. */
  #send(
    message: CheckedMessage,
    targets: readonly QueueHandle[],
    bits: number,
    delayMs: number,
    confirms: ConfirmParts | undefined,
    isReply: boolean,
    held?: HeldCopy,
    run?: RunSource,
  ): void {
    const { host, tap } = this.#scope
    const { source, contentStart, contentEnd } = message
    // A direct reply reaches no queue, but counts as routed (RabbitMQ 4.2).
    const isMandatory = ((source[bits] as number) & PUBLISH_MANDATORY) !== 0 && !isReply
    this.published += 1
    host.counters.messageBytes.add(message.bodyBytes)
    if (tap.isOn) tap.published(targets, source, contentStart, contentEnd)

    if (this.transaction !== undefined) {
      if (held === undefined) this.transaction.publish(targets, isMandatory, message, delayMs)
      else this.transaction.publishHeld(held, isMandatory, message, delayMs)
      message.dropSource()
      return
    }

    if (confirms !== undefined) this.#lastSeqNo += 1
    // A message that its queue has synced is synced by its targets too.
    if (host.isForwarder === true && this.#confirms !== undefined) message.persist()
    message.mayWait = confirms === undefined || this.isOutcomeIgnored
    this.#scope.mayHaveWaiting ||= message.mayWait
    if (message.mayWait && this.#confirms !== undefined) this.#confirms.ignoredSeqNo = this.#lastSeqNo

    // If all its queues are down, the message is returned and then rejected. Confirms are sent at the end of the turn.
    const isReturned = isMandatory && (this.#lateReturns.reachesNone(targets, message) || isHistoryOnly(targets))
    if (isReturned) {
      this.returned += 1
      this.#scope.sink.returned(this.#confirms === undefined ? 0 : this.#lastSeqNo, source, contentStart, contentEnd)
    }
    const mayReturnLater = isMandatory && !isReturned && confirms === undefined
    message.pendingReturn = mayReturnLater ? this.#lateReturns.pendingFor(targets) : undefined

    // With confirms, a message for queues that are down is rejected, which does not count as dropped.
    const isMissed = message.mayWait && this.#lateReturns.reachesNone(targets, message)
    const isDropped = targets.length === 0 || (confirms === undefined && isMissed)
    if (isDropped && !isReturned) this.dropped += 1

    if (targets.length === 0) {
      if (!isReturned && !isReply) host.record('unroutable', 'drop', undefined, undefined, message)
      confirms?.expect(this.#lastSeqNo, 0)
    } else if (held !== undefined) this.#dispatchHeld(held, message, delayMs, confirms)
    else {
      const isOrdinary = !isReturned && !isDropped && message.pendingReturn === undefined
      this.#dispatch(message, targets, delayMs, confirms, this.#lastSeqNo, isOrdinary ? run : undefined)
      this.published += message.runLength - 1
      if (confirms !== undefined) this.#lastSeqNo += message.runLength - 1
    }
    message.dropSource()
    if (isMissed && targets.some(({ record }) => this.#scope.broker.dispatcher.waiting.outlastsNode(record)))
      closeAfterDrop(this.#scope, 'outageBufferFull')
  }

  /** The copy goes first, because a publish to many other queues makes the channel busy. */
  #dispatchHeld(held: HeldCopy, message: CheckedMessage, delayMs: number, confirms: ConfirmParts | undefined): void {
    const halves = confirms && new SplitPublish(confirms, this.#lastSeqNo, 2)
    held.message.mayWait = message.mayWait
    held.message.pendingReturn = message.pendingReturn
    this.#dispatch(held.message, held.schedule, held.delayMs, halves, 0)
    if (held.others.length > 0) this.#dispatch(message, held.others, delayMs, halves, 1)
    else halves?.expect(1, 0)
  }

  #dispatch(
    message: CheckedMessage,
    targets: readonly QueueHandle[],
    delayMs: number,
    confirms: ConfirmParts | undefined,
    seqNo: number,
    run?: RunSource,
  ): void {
    const scope = this.#scope
    const { sliceUnits } = scope.scheduler
    const { lengthLimits } = scope.broker.directory
    if (lengthLimits.isOn)
      this.#confirms?.explain(this.#lastSeqNo, lengthLimits.predictRefusal(targets, message.recordBytes))

    // Each channel of a connection may be a client that waits for every confirm.
    if (this.#confirms?.unconfirmedCount === 0) scope.scheduler.beginStep()

    const { budgetScale } = scope.host.account.node
    const isCandidate = mayBeWide(targets, message, sliceUnits, budgetScale)
    const pieceEnds = isCandidate ? pieceEndsOf(targets, message, sliceUnits, budgetScale) : undefined
    if (pieceEnds !== undefined && pieceEnds.length > 1) {
      new WidePublish(scope, { targets, pieceEnds, message, delayMs, confirms, seqNo }).proceed()
      return
    }
    const gate = publishDelayed(scope.broker.dispatcher, targets, message, delayMs, confirms, seqNo, run)
    if (gate !== undefined) scope.host.waitAtGate(gate)
  }

  /** Whether the client would not notice a nack of the current message. */
  get #mayWait(): boolean {
    return this.transaction === undefined && (this.#confirms === undefined || this.isOutcomeIgnored)
  }

  /** Whether `#isUnroutable` may find that it cannot be known. */
  get #isInDoubt(): boolean {
    return this.#isFresh ? this.#scope.doubt !== undefined : this.#hasDoubt
  }

  /**
   * True if current metadata shows the message is unroutable. Otherwise retries it, rejects it, or lets `message` wait,
   * and returns false.
   */
  #isUnroutable(source: Buffer, start: number, bits: number, end: number, message: MessageRef | undefined): boolean {
    const nowMs = this.#scope.broker.clock.nowMs()
    this.#hasDoubt = this.#isInDoubt
    if (this.#isFresh) this.#freshUntilMs = nowMs + FRESH_MS
    if (nowMs >= this.#freshUntilMs) this.#retryAfterBarrier(source, start, end)
    else if (!this.#hasDoubt) return true
    else if (!this.#mayAwaitQuorum(source, bits)) this.#refuse(source, start, bits, end)
    else if (!this.#waitsForQuorum(message)) {
      this.#refuse(source, start, bits, end)
      closeAfterDrop(this.#scope, 'noMetadataQuorum')
    }
    return false
  }

  /** A mandatory message is returned instead. One side of a partition has a quorum, and routes by its own bindings. */
  #mayAwaitQuorum(source: Buffer, bits: number): boolean {
    const isReturned = ((source[bits] as number) & PUBLISH_MANDATORY) !== 0 && this.#confirms === undefined
    return this.#mayWait && !isReturned && this.#scope.broker.metadata.current.apart.length === 0
  }

  /** WAITING-5. Returns false if the message cannot wait. */
  #waitsForQuorum(message: MessageRef | undefined): boolean {
    const { host, broker } = this.#scope
    const { waiting } = broker.dispatcher
    if (message === undefined || !waiting.hasUnroutedCapacity(host.vhost, message)) return false

    this.published += 1
    host.counters.messageBytes.add(message.bodyBytes)
    this.#scope.mayHaveWaiting = true
    const gate = waiting.addUnrouted(host.vhost, message, this.#confirms?.deferred)
    if (gate !== undefined) host.waitAtGate(gate)
    if (this.#confirms !== undefined) this.#lastSeqNo += 1
    this.#confirms?.expect(this.#lastSeqNo, 0)
    return true
  }

  /** The message may have a queue that this node cannot know of, so it must not be confirmed. */
  #refuse(source: Buffer, start: number, bits: number, end: number): void {
    const { sink, host, broker } = this.#scope
    this.published += 1
    host.counters.messageBytes.add(this.#properties.bodyBytes)
    if (this.transaction !== undefined) {
      this.transaction.refuse()
      return
    }

    if (((source[bits] as number) & PUBLISH_MANDATORY) !== 0) {
      this.returned += 1
      sink.returned(this.#confirms === undefined ? 0 : this.#lastSeqNo + 1, source, start, end)
    } else if (this.#confirms === undefined) this.dropped += 1

    if (this.#confirms !== undefined) this.#lastSeqNo += 1
    this.#confirms?.expect(this.#lastSeqNo, 1)
    const message = { source, contentStart: start }
    failPart(broker.refusals, this.#confirms, this.#lastSeqNo, { cause: 'noMetadataQuorum' }, message)
  }

  /** The exchange or the queue may be newer than the local metadata. */
  #retryAfterBarrier(source: Buffer, start: number, end: number): void {
    const retry = this.#publishLater(source, start, end)
    this.#scope.refresh(() => {
      this.#isFresh = true
      retry()
      this.#isFresh = false
    })
  }

  /** Without a schedule the message is rejected, because it must not arrive early. */
  #retryWithSchedule(source: Buffer, start: number, bits: number, end: number): void {
    if (this.#hasTriedSchedule) {
      this.#refuse(source, start, bits, end)
      return
    }
    const retry = this.#publishLater(source, start, end)
    this.#hasTriedSchedule = true
    prepareSchedule(this.#scope, retry)
  }

  /** A message with a JMS group is published only after its queue has message groups. */
  #retryWithGroups(queue: QueueUid, source: Buffer, start: number, end: number): void {
    const retry = this.#publishLater(source, start, end)
    addGroups(this.#scope, queue, (hasFailed) => {
      if (hasFailed) this.#groupsPausedUntilMs = this.#scope.broker.clock.nowMs() + GROUPS_PAUSE_MS
      retry()
    })
  }

  #retryAfterAlarm(source: Buffer, start: number, end: number): void {
    const scope = this.#scope
    const retry = this.#publishLater(source, start, end, 0) // `whenAlarmsEnd` counts the bytes.
    scope.begin()
    this.isConfirmBlocked = this.#confirms !== undefined
    const resume = (): void => {
      this.isConfirmBlocked = false
      scope.finish(retry)
    }
    scope.host.whenAlarmsEnd(resume, end - start)
  }

  /** Pins or copies the content, and returns the function that publishes it. */
  #publishLater(source: Buffer, start: number, end: number, heldBytes = end - start): () => void {
    const { buffers } = this.#scope.broker.directory.messageLog
    const content = buffers.hold(source, start, end)
    this.#waitingLease.grow(heldBytes)
    return () => {
      this.#waitingLease.shrink(heldBytes)
      this.#publish(content, 0, contentBitsOffset(content, 0), content.length)
      buffers.unpin(content)
    }
  }
}
