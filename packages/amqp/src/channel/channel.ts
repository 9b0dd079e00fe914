/**
 * One channel of a connection: frames in, methods carried out in order, one at a time.
 *
 * C1 While a method waits for an answer of the cluster or of a queue, or the client does not read its answers, later frames
 *    of the channel are copied to the backlog.
 *    Over its limit the connection stops reading; nothing is dropped.
 * C2 What rests on something uncertain is tried again before it is answered: `PendingMethod`.
 * C3 After channel.close was sent nothing of the channel is looked at but open, close and close-ok, wherever they wait.
 */

import type { ChannelConsumerFacts, ChannelFacts, Claim, QueueHandle } from '@warren/broker'
import {
  type AmqpError,
  BASIC_ACK,
  BASIC_NACK,
  BASIC_PUBLISH,
  BASIC_REJECT,
  CHANNEL_CLOSE,
  CHANNEL_CLOSE_OK,
  CHANNEL_OPEN,
  decodeMethod,
  expectedMethodFrame,
  FRAME_METHOD,
  type FrameScanner,
  isSettlement,
  type Method,
  NACK_REQUEUE,
  REJECT_REQUEUE,
  readMethodId,
  SETTLEMENT_MULTIPLE,
  secondChannelOpen,
  settlementBits,
  settlementTag,
  undecodableMethod,
} from '@warren/codec'
import type { Command, CommandOk } from '@warren/model'
import { whenAll } from '@warren/session'
import type { BrokerContext } from '../broker-context.ts'
import { ChannelTap } from '../firehose/channel-tap.ts'
import { Backlog } from './backlog.ts'
import { channelFacts, consumerFacts } from './channel-facts.ts'
import type { ChannelHost, ChannelScope } from './channel-scope.ts'
import type { Consumer } from './delivering/consumer.ts'
import { Deliveries } from './delivering/deliveries.ts'
import { DeliveryTimeout, deliveryTimedOut } from './delivering/delivery-timeout.ts'
import { forgetConsumers, releaseConsumers } from './delivering/release-consumers.ts'
import type { ReplyConsumer } from './delivering/reply-consumer.ts'
import { carryOut } from './methods/methods.ts'
import { PendingMethod } from './pending-method.ts'
import { Publisher } from './publishing/publisher.ts'

type ChannelState = 'open' | 'closing' | 'awaitingCloseOk' | 'closed'

export class Channel implements ChannelScope {
  readonly broker: BrokerContext
  readonly host: ChannelHost
  readonly number: number
  readonly name: string
  readonly serial: number
  readonly deliveries: Deliveries
  readonly publisher: Publisher
  readonly consumers = new Map<string, Consumer>()
  replyConsumer: ReplyConsumer | undefined = undefined
  lastQueue = ''
  prefetch: number
  readonly #backlog: Backlog
  readonly #pendingMethod: PendingMethod
  readonly timeout: DeliveryTimeout
  readonly #whenIdle: (() => void)[] = []
  #state: ChannelState = 'open'
  #isBusy = false
  #isDraining = false
  #isOverLimit = false
  /** Of the frame in hand, for the error that it may cause; 0 for other frames than methods. */
  #methodId = 0

  constructor(broker: BrokerContext, host: ChannelHost, number: number) {
    this.broker = broker
    this.host = host
    this.number = number
    this.serial = broker.nextSerial()
    this.name = `${host.name} (${number})`
    const { defaultConsumerPrefetch, isDefaultPrefetchGlobal } = broker.config
    this.prefetch = isDefaultPrefetchGlobal ? 0 : defaultConsumerPrefetch
    this.deliveries = new Deliveries({
      channelNumber: number,
      frameBytesMax: host.frameBytesMax,
      outbox: host.outbox,
      ofQuorum: broker.counters.ofQuorum,
      tap: new ChannelTap(broker.firehose, host, number),
    })
    if (isDefaultPrefetchGlobal) this.deliveries.limit(defaultConsumerPrefetch)
    broker.directory.claims.holders.add(this)
    this.publisher = new Publisher(this)
    this.#backlog = new Backlog(host.frameBytesMax)
    this.#pendingMethod = new PendingMethod(this)
    this.timeout = new DeliveryTimeout(broker.config.consumerTimeoutMs)
  }

  /** Takes the current frame of `scanner`. Throws what ends the channel or the connection. */
  receive(scanner: FrameScanner): void {
    if (this.#isBusy || !this.#backlog.isEmpty || this.host.outbox.isFull()) this.#hold(scanner)
    else this.#frame(scanner)
  }

  begin(): void {
    this.#isBusy = true
  }

  finish(action: () => void, abandoned?: () => void): void {
    if (this.#state !== 'open') {
      abandoned?.()
      return
    }
    this.#isBusy = false
    this.host.guard(this.number, () => this.#attempt(action))
    this.#drain()
  }

  reply(method: Method): void {
    this.host.write(this.number, method)
  }

  get doubt(): string | undefined {
    return this.#pendingMethod.doubt
  }

  change(command: Command, subject: string, done: (outcome: CommandOk) => void, abandoned?: () => void): void {
    this.#pendingMethod.change(command, subject, done, abandoned)
  }

  refresh(action: () => void): void {
    this.#pendingMethod.refresh(action)
  }

  whenSeen(subject: string, action: () => void, abandoned?: () => void): void {
    this.#pendingMethod.whenSeen(subject, action, abandoned)
  }

  /**
   * The client has asked for channel.close. Its consumers still get what was published before; the answer comes when they are gone and
   * unacknowledged messages are back.
   */
  close(): void {
    this.#leave('closing')
    const consumers = Array.from(this.consumers.values())
    const answer = (): void => {
      forgetConsumers(this)
      this.deliveries.giveBackAll()
      for (const consumer of consumers) consumer.handOver()
      this.#state = 'closed'
      this.reply({ kind: 'channel.close-ok' })
      this.host.channelGone(this.number)
      this.#tellIfIdle()
    }
    whenAll(consumers, (consumer, left) => consumer.cancel(left), answer)
  }

  /** Calls `done` once all that was received before is carried out; never, if the connection ends first. */
  whenIdle(done: () => void): void {
    this.#whenIdle.push(done)
    this.#drain()
  }

  /** The error with the method that it came of. */
  blame(error: AmqpError): AmqpError {
    return error.withMethod(this.#methodId >>> 16, this.#methodId & 0xffff)
  }

  /** Ends the channel with channel.close. */
  fail(error: AmqpError): void {
    const { code, text, classId, methodId } = this.blame(error)
    this.broker.channelLog.error('channel error', { connection: this.host.name, channel: this.number, reason: text })
    this.#leave('awaitingCloseOk')
    releaseConsumers([this], () => {})
    this.reply({ kind: 'channel.close', replyCode: code, replyText: text, classId, methodId })
    this.#drain()
  }

  /** The connection has ended. The caller releases the consumers of all its channels together. */
  terminate(): void {
    this.#whenIdle.length = 0
    this.#leave('closed')
  }

  /** There is room in the outbox again. */
  creditReturned(): void {
    for (const consumer of this.consumers.values()) consumer.creditReturned()
    this.#drain()
  }

  /** Called about once a minute. */
  checkTimeout(nowMs: number): void {
    if (this.#state !== 'open') return
    const timeoutMs = this.timeout.check(nowMs, this.deliveries)
    if (timeoutMs !== undefined) this.abort(deliveryTimedOut(this.number, timeoutMs))
  }

  abort(error: AmqpError): void {
    if (this.#state !== 'open') return
    this.#methodId = 0
    this.host.guard(this.number, () => {
      throw error
    })
  }

  /** As `DeliveryHolder.claim`. */
  claim(queue: QueueHandle, claims: Claim[]): void {
    for (const [consumerTag, indexes] of this.deliveries.claim(queue)) {
      claims.push({ connectionId: this.host.ownerId, channelName: this.name, consumerTag, indexes })
    }
  }

  facts(): ChannelFacts {
    return channelFacts(this)
  }

  consumerFacts(): readonly ChannelConsumerFacts[] {
    return consumerFacts(this)
  }

  #frame(scanner: FrameScanner): void {
    if (this.#state !== 'open') {
      this.#frameWhileClosing(scanner)
      return
    }
    if (this.publisher.awaitsContent) {
      this.publisher.content(scanner)
      return
    }
    this.#methodId = 0
    if (scanner.type !== FRAME_METHOD) throw expectedMethodFrame()
    const { buffer, payloadStart, payloadEnd } = scanner
    const id = readMethodId(buffer, payloadStart, payloadEnd)
    this.#methodId = id
    if (id === BASIC_PUBLISH) this.publisher.begin(scanner)
    else if ((id === BASIC_ACK || id === BASIC_NACK || id === BASIC_REJECT) && isSettlement(payloadStart, payloadEnd)) {
      this.#settle(id, settlementTag(buffer, payloadStart), settlementBits(buffer, payloadStart))
    } else this.#method(scanner)
  }

  #settle(id: number, tag: number, bits: number): void {
    const isMultiple = id !== BASIC_REJECT && (bits & SETTLEMENT_MULTIPLE) !== 0
    const isRequeue = (bits & (id === BASIC_REJECT ? REJECT_REQUEUE : NACK_REQUEUE)) !== 0
    const back = id === BASIC_REJECT ? 'requeue' : 'release'
    const outcome = id === BASIC_ACK ? 'ack' : isRequeue ? back : 'discard'
    const { transaction } = this.publisher
    if (transaction === undefined) this.deliveries.settle(tag, isMultiple, outcome)
    else transaction.settle(tag, isMultiple, outcome)
  }

  #method(scanner: FrameScanner): void {
    const { buffer, payloadStart, payloadEnd } = scanner
    const decoded = decodeMethod(buffer, payloadStart, payloadEnd)
    if (!decoded.ok) {
      if (decoded.error.kind === 'invalidText') this.#methodId = 0 // RabbitMQ finds it before it knows the method.
      throw undecodableMethod(decoded.error, buffer, payloadStart, payloadEnd)
    }
    const method = decoded.value
    if (method.kind === 'channel.close') {
      this.close()
      return
    }
    const run = (): void => carryOut(this, method)
    this.#pendingMethod.take(run)
    this.#attempt(run)
  }

  #attempt(action: () => void): void {
    this.#pendingMethod.attempt(action)
    if (!this.#isBusy) this.#pendingMethod.letGo()
  }

  #frameWhileClosing(scanner: FrameScanner): void {
    if (scanner.type !== FRAME_METHOD || this.#state !== 'awaitingCloseOk') return
    const id = readMethodId(scanner.buffer, scanner.payloadStart, scanner.payloadEnd)
    this.#methodId = id
    if (id === CHANNEL_OPEN) throw secondChannelOpen()
    if (id === CHANNEL_CLOSE) {
      this.reply({ kind: 'channel.close-ok' })
    } else if (id === CHANNEL_CLOSE_OK) {
      this.#state = 'closed'
      this.host.channelGone(this.number)
    }
  }

  #leave(state: ChannelState): void {
    this.broker.directory.claims.holders.delete(this)
    this.publisher.close()
    this.publisher.transaction?.rollback()
    this.replyConsumer?.close()
    this.#state = state
    this.#isBusy = false
    this.#pendingMethod.letGo()
    if (state !== 'awaitingCloseOk') this.#backlog.clear() // Else a close may lie in it, which is to be answered.
    this.#updateLimit()
  }

  #hold(scanner: FrameScanner): void {
    this.#backlog.append(scanner)
    this.#updateLimit()
  }

  #drain(): void {
    if (this.#isDraining) return
    this.#isDraining = true
    let scanner: FrameScanner | undefined
    const frame = (): void => {
      if (scanner === undefined) return
      if (this.#state !== 'closed') this.#frame(scanner)
      else this.host.receive(scanner) // Behind the close-ok: for the next channel of that number.
    }
    while (this.#state === 'closed' || (!this.#isBusy && !this.host.outbox.isFull())) {
      scanner = this.#backlog.next()
      if (scanner === undefined) break
      this.host.guard(this.number, frame)
    }
    this.#isDraining = false
    this.#updateLimit()
    if (this.#whenIdle.length > 0) this.#tellIfIdle()
  }

  #tellIfIdle(): void {
    if (this.#isBusy || this.#state === 'closing' || !this.#backlog.isEmpty) return
    for (const done of this.#whenIdle.splice(0)) done()
  }

  #updateLimit(): void {
    const isOver = this.#backlog.bytes > this.broker.config.channelBacklogBytesMax
    if (isOver === this.#isOverLimit) return
    this.#isOverLimit = isOver
    this.host.holdReading(isOver)
  }
}
