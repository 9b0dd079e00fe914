/**
 * basic.publish on one channel. The fast path is a publish that lies whole in one chunk: its address is compared with the
 * one before, its properties are scanned in place, and its bytes are handed over as they are. All else is assembled first.
 * Checks come in RabbitMQ's order: size, write right, exchange, internal, topic right, user_id, expiration, CC/BCC, mode.
 */

import {
  type ConfirmParts,
  expirationAt,
  isHistoryOnly,
  isNoneUp,
  publishDelayed,
  type QueueHandle,
  type Route,
} from '@warren/broker'
import {
  AmqpError,
  bytesEqual,
  ContentAssembler,
  contentBitsOffset,
  decodeErrorToAmqp,
  expectedContentBody,
  expectedContentHeader,
  FLAG_EXPIRATION,
  FLAG_HEADERS,
  FLAG_REPLY_TO,
  FLAG_USER_ID,
  FRAME_BODY,
  FRAME_HEAD_BYTES,
  FRAME_HEADER,
  type FrameScanner,
  PropertyScan,
  PUBLISH_IMMEDIATE,
  PUBLISH_MANDATORY,
  publishBitsOffset,
  publishExchangeOffset,
  ReplyCode,
  readU32,
  undecodableMethod,
} from '@warren/codec'
import { MessageRef, NO_TTL } from '@warren/kernel'
import { copyContent, ExchangeTally } from '@warren/session'
import { type RefusedRoute, routeError } from '../../errors/route-errors.ts'
import type { ChannelScope } from '../channel-scope.ts'
import { ConfirmTracker } from './confirm-tracker.ts'
import { checkBodySize } from './message-checks.ts'
import { writeReturn } from './message-return.ts'
import { examineMessage } from './special-message.ts'
import type { Transaction } from './transaction.ts'

/** Properties that have to be looked into. */
const SPECIAL_FLAGS = FLAG_HEADERS | FLAG_REPLY_TO | FLAG_EXPIRATION | FLAG_USER_ID
/** Any channel may keep a buffer of this size from one assembled message to the next; larger ones as the connection allows. */
const ASSEMBLY_KEPT_BYTES_MAX = 65_536
/** Exchange and routing key, each with its length octet. */
const ADDRESS_BYTES_MAX = 512
/** Above the time that a barrier takes; below that in which a client is told of a declare and can publish elsewhere. */
const FRESH_MS = 2

export class Publisher {
  published = 0
  /** No queue was up to take them. */
  returned = 0
  /** Likewise, and nobody was told. */
  dropped = 0
  /** Set by tx.select: publishes wait there for the commit. */
  transaction: Transaction | undefined = undefined
  readonly #scope: ChannelScope
  readonly #assembler = new ContentAssembler()
  readonly #properties = new PropertyScan()
  readonly #message = new MessageRef()
  /** The address of the last publish, and where it led. */
  readonly #lastAddress = Buffer.allocUnsafe(ADDRESS_BYTES_MAX)
  #lastAddressBytes = 0
  #lastRoute: Route | undefined = undefined
  #confirms: ConfirmTracker | undefined = undefined
  #lastSeqNo = 0
  readonly #tally = new ExchangeTally()
  /** How many more queues than its route has, or fewer, messages went to whose headers chose them. */
  #routedBesides = 0
  /** The metadata was refreshed for the message in hand: what is not there does not exist. */
  #isFresh = false
  /** Until then the last refresh will do for messages that have no queue, so that a stream of them is not slowed down by much. */
  #freshUntilMs = 0
  /** It could not tell whether they have none. */
  #hasDoubt = false
  /** Assembly memory beyond what every channel may keep, as told to the connection. */
  #heldBytes = 0

  constructor(scope: ChannelScope) {
    this.#scope = scope
  }

  /** For operators; undefined before the first publish. */
  get lastAddress(): Pick<Route, 'exchange' | 'routingKey'> | undefined {
    return this.#lastRoute
  }

  get confirms(): ConfirmTracker | undefined {
    return this.#confirms
  }

  /** What went along the last route becomes part of what its exchange has counted. */
  countRoute(): void {
    const { broker, host } = this.#scope
    const route = this.#lastRoute
    if (route === undefined) return
    this.#tally.report(
      broker.exchangeCounts,
      host.vhost,
      route.exchange,
      this,
      route.targets.length,
      this.#routedBesides,
    )
    this.#routedBesides = 0
  }

  /** confirm.select; numbers begin with the next publish. */
  enableConfirms(): void {
    const { broker, host, number } = this.#scope
    this.#confirms ??= new ConfirmTracker(broker.turn, host.outbox, number)
  }

  /** A publish has begun whose header or body frames are still to come. */
  get awaitsContent(): boolean {
    return this.#assembler.awaits !== 'method'
  }

  /** The current frame is a basic.publish. */
  begin(scanner: FrameScanner): void {
    const buffer = scanner.buffer
    const bits = publishBitsOffset(buffer, scanner.payloadStart, scanner.payloadEnd)
    if (bits < 0) throw undecodableMethod({ kind: 'truncated' }, buffer, scanner.payloadStart, scanner.payloadEnd)
    if (((buffer[bits] as number) & PUBLISH_IMMEDIATE) !== 0) {
      throw new AmqpError(ReplyCode.notImplemented, 'immediate=true')
    }
    const start = publishExchangeOffset(scanner.payloadStart)
    if (!scanner.takeContent()) {
      this.#scope.host.holdsPublishes() // What is to come of it will not be read, if there is an alarm.
      this.#assembler.begin(buffer, start, bits)
      return
    }
    checkBodySize(scanner.bodyBytes, this.#scope.broker.config.messageBytesMax)
    this.#publish(buffer, start, bits, scanner.contentEnd)
  }

  /** The current frame has to be the header or a body frame of the publish begun. */
  content(scanner: FrameScanner): void {
    const assembler = this.#assembler
    this.#scope.host.holdsPublishes()
    if (assembler.awaits === 'header') {
      if (scanner.type !== FRAME_HEADER) throw expectedContentHeader()
      const error = assembler.header(scanner.buffer, scanner.payloadStart, scanner.payloadEnd)
      if (error !== undefined) throw error
      checkBodySize(assembler.bodyBytes, this.#scope.broker.config.messageBytesMax)
    } else {
      if (scanner.type !== FRAME_BODY) throw expectedContentBody()
      const error = assembler.body(scanner.buffer, scanner.payloadStart, scanner.payloadEnd)
      if (error !== undefined) throw error
    }
    this.#accountForAssembly()
    if (!assembler.isComplete) return
    const { buffer, length } = assembler
    this.#publish(buffer, 0, contentBitsOffset(buffer, 0), length)
    if (buffer.length > ASSEMBLY_KEPT_BYTES_MAX && !this.#scope.host.mayKeepBytes) this.#abandonAssembly()
  }

  /** The channel closes: forgets an unfinished publish, and who waits for confirms. */
  close(): void {
    this.#abandonAssembly()
    this.#confirms?.close()
  }

  #publish(source: Buffer, start: number, bits: number, end: number): void {
    if (this.#scope.host.holdsPublishes()) {
      this.#waitForRoom(source, start, end)
      return
    }
    const scan = this.#properties
    const header = bits + 2
    const headerPayload = header + FRAME_HEAD_BYTES
    if (!scan.scan(source, headerPayload, headerPayload + readU32(source, header + 3))) {
      throw decodeErrorToAmqp({ kind: 'truncated' })
    }
    const route = this.#findRoute(source, start, bits)
    if (route.outcome !== 'routed' && route.outcome !== 'unroutable') {
      this.#refuseRoute(route, source, start, end)
      return
    }
    if (route.isReply) this.#scope.broker.replies.deliver(route.routingKey, source, start, end)
    if ((scan.flags & SPECIAL_FLAGS) !== 0 || route.isSpecial) {
      this.#publishSpecial(route, source, start, bits, end)
      return
    }
    if (route.outcome === 'unroutable' && !route.isReply && !this.#isSettled(source, start, bits, end)) return
    this.#message.begin(source, start, end, scan.isPersistent, scan.bodyBytes, scan.priority, NO_TTL)
    this.#send(route.targets, bits, NO_TTL, this.#confirms, route.isReply)
  }

  /** Throws once the refusal rests on current metadata and permissions; until then it retries the publish. */
  #refuseRoute(route: RefusedRoute, source: Buffer, start: number, end: number): void {
    const { principal, vhost, user } = this.#scope.host
    if (this.#isFresh && principal.rights?.isUnsettled !== true) throw routeError(route, vhost, user)
    this.#lookAgain(source, start, end)
  }

  /** What has to be looked into. In a function of its own, so that V8 has less to put into one for all others. */
  #publishSpecial(route: Route, source: Buffer, start: number, bits: number, end: number): void {
    const scan = this.#properties
    const message = examineMessage(this.#scope, scan, route, source, start, end)
    if ('refusedKey' in message) {
      this.#refuseRoute(
        { exchange: route.exchange, routingKey: message.refusedKey, outcome: 'topicAccessRefused' },
        source,
        start,
        end,
      )
      return
    }
    const { replies } = this.#scope.broker
    for (const name of message.replyNames) replies.deliver(name, message.source, message.start, message.end)
    const isReply = route.isReply || message.replyNames.length > 0
    if (message.targets.length === 0 && !isReply && !this.#isSettled(source, start, bits, end)) return
    const ttlMs = expirationAt(source, scan.expirationStart)
    const { isPersistent, bodyBytes, priority } = scan
    const pendingMethod = this.#message
    pendingMethod.begin(message.source, message.start, message.end, isPersistent, bodyBytes, priority, ttlMs)
    if (message.hiddenKeys.length > 0) pendingMethod.hideKeys(message.hiddenKeys)
    this.#routedBesides += message.targets.length - route.targets.length
    const { trace, targets, delayMs } = message
    const confirms = trace === undefined ? this.#confirms : trace.before(this.#confirms)
    this.#send(targets, contentBitsOffset(message.source, message.start), delayMs, confirms, isReply)
    trace?.handedOn()
  }

  /** The message in hand, whose publish bits are at `bits`. `confirms` is told what becomes of it. */
  #send(
    targets: readonly QueueHandle[],
    bits: number,
    delayMs: number,
    confirms: ConfirmParts | undefined,
    isReply: boolean,
  ): void {
    const { host, number, broker } = this.#scope
    const message = this.#message
    const { source, contentStart, contentEnd } = message
    // A direct reply reaches no queue, but counts as routed (RabbitMQ 4.2).
    const isMandatory = ((source[bits] as number) & PUBLISH_MANDATORY) !== 0 && !isReply
    this.published += 1
    broker.counters.messageBytes.add(message.bodyBytes)
    const { tap } = this.#scope.deliveries
    if (tap.isOn) tap.published(targets, source, contentStart, contentEnd)
    if (broker.meters.isOn) host.meterPublish(message.bodyBytes)
    if (this.transaction !== undefined) {
      this.transaction.publish(targets, isMandatory, message, delayMs)
      message.letGo()
      return
    }
    // With only queues whose owner is away it is returned, and then refused by the dispatcher. That comes before the confirm: the tracker
    // writes at the end of the turn.
    const isReturned = isMandatory && (isNoneUp(targets) || isHistoryOnly(targets))
    if (isReturned) {
      this.returned += 1
      writeReturn(host.outbox, number, host.frameBytesMax, source, contentStart, contentEnd)
    }
    if (confirms !== undefined) this.#lastSeqNo += 1
    // What has queues, and is confirmed, is refused where they are away: then it is not lost without a word.
    const isDropped = targets.length === 0 || (confirms === undefined && isNoneUp(targets))
    if (isDropped && !isReturned) this.dropped += 1
    if (targets.length === 0) {
      confirms?.expect(this.#lastSeqNo, 0)
      message.letGo()
      return
    }
    const gate = publishDelayed(broker.dispatcher, targets, message, delayMs, confirms, this.#lastSeqNo)
    message.letGo()
    if (gate !== undefined) host.waitAtGate(gate)
  }

  #findRoute(source: Buffer, start: number, bits: number): Route {
    const routes = this.#scope.host.routes
    const last = this.#lastRoute
    const bytes = bits - start
    if (
      last !== undefined &&
      bytes === this.#lastAddressBytes &&
      bytesEqual(source, start, bits, this.#lastAddress, 0) &&
      routes.isCurrent(last)
    ) {
      return last
    }
    this.countRoute()
    const route = routes.find(source, start, bits)
    source.copy(this.#lastAddress, 0, start, bits)
    this.#lastAddressBytes = bytes
    this.#lastRoute = route
    return route
  }

  /** Whether it is as good as known that there is no queue for the message. If not, it is seen to. */
  #isSettled(source: Buffer, start: number, bits: number, end: number): boolean {
    const nowMs = this.#scope.broker.clock.nowMs()
    if (this.#isFresh) {
      this.#freshUntilMs = nowMs + FRESH_MS
      this.#hasDoubt = this.#scope.doubt !== undefined
    }
    if (nowMs >= this.#freshUntilMs) this.#lookAgain(source, start, end)
    else if (this.#hasDoubt) this.#refuse(source, start, bits, end)
    else return true
    return false
  }

  /** There may be a queue for it that this node cannot know of: nobody is told that it was taken. */
  #refuse(source: Buffer, start: number, bits: number, end: number): void {
    const { host, number, broker } = this.#scope
    this.published += 1
    broker.counters.messageBytes.add(this.#properties.bodyBytes)
    if (this.transaction !== undefined) {
      this.transaction.refuse()
      return
    }
    if (((source[bits] as number) & PUBLISH_MANDATORY) !== 0) {
      this.returned += 1
      writeReturn(host.outbox, number, host.frameBytesMax, source, start, end)
    } else if (this.#confirms === undefined) this.dropped += 1
    if (this.#confirms === undefined) return
    this.#lastSeqNo += 1
    this.#confirms.expect(this.#lastSeqNo, 1)
    this.#confirms.partFailed(this.#lastSeqNo)
  }

  /** The exchange, or the queue, may be newer than the local metadata: routes anew behind a barrier. */
  #lookAgain(source: Buffer, start: number, end: number): void {
    const copy = copyContent(source, start, end)
    this.#scope.refresh(() => {
      this.#isFresh = true
      try {
        this.#publish(copy, 0, contentBitsOffset(copy, 0), copy.length)
      } finally {
        this.#isFresh = false
      }
    })
  }

  /** An alarm lasts: the message, and what follows it on the channel, waits for its end. */
  #waitForRoom(source: Buffer, start: number, end: number): void {
    const scope = this.#scope
    const copy = copyContent(source, start, end)
    scope.begin()
    scope.host.whenAlarmsEnd(() => {
      scope.finish(() => this.#publish(copy, 0, contentBitsOffset(copy, 0), copy.length))
    })
  }

  #accountForAssembly(): void {
    const held = Math.max(0, this.#assembler.buffer.length - ASSEMBLY_KEPT_BYTES_MAX)
    if (held === this.#heldBytes) return
    const added = held - this.#heldBytes
    this.#heldBytes = held
    this.#scope.host.holdBytes(added)
  }

  #abandonAssembly(): void {
    this.#assembler.abandon()
    this.#accountForAssembly()
  }
}
