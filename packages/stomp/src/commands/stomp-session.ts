/**
 * Executes the frames of a client that has logged in, in order, on one session channel.
 *
 * STOMP-3 A COMMIT has no effect unless all its frames pass their checks. Its messages and acknowledgements then take
 * effect together or not at all.
 */
import { type ByteWriter, contentBitsOffset, encodeContent } from '@warren/codec'
import type { Clock } from '@warren/kernel'
import {
  type ChannelSink,
  type CreateChannel,
  causeOf,
  type DeferredParts,
  type Lease,
  PLAIN_PUBLISH,
  type PublishMode,
  SCHEDULE_QUEUE,
  type Session,
  type SessionChannel,
  type SessionError,
  type SettleOutcome,
  toAmqpError,
} from '@warren/session'
import { booleanHeader, type Frame, quoted, requiredHeader, StompError } from '../frames/frame.ts'
import { type ActiveMqOptions, activeMqOptions, applyOptions, withPublisher } from '../messages/activemq-message.ts'
import {
  ambiguousTopic,
  type Destination,
  NAME_BYTES_MAX,
  parseDestination,
  TEMP_QUEUE,
} from '../messages/destination.ts'
import { propertiesOf } from '../messages/message-properties.ts'
import { describesQueue, sharedQueue } from './queue-headers.ts'
import { type ReceiptHost, Receipts, rejection } from './receipts.ts'
import { Steps } from './steps.ts'
import type { Md5, StompConfig } from './stomp-config.ts'
import { type MessageId, StompSubscriptions } from './subscriptions.ts'

/** Spring's relay sends to a new queue for every page load, so the memory of declared queues needs a limit. */
const DECLARED_MAX = 10_000
const RECEIPT_LENGTH_MAX = 1024
/** The memory that a transaction, or a frame in it, takes besides its content. */
const OVERHEAD_BYTES = 1024

export interface SessionHost extends ReceiptHost {
  readonly config: StompConfig
  readonly md5: Md5
  /** Holds the content of one SEND at a time. */
  readonly content: ByteWriter
  readonly sessionId: string
  /** The header `client-id` of CONNECT. */
  readonly clientId: string | undefined
  readonly clock: Clock
  /** The channel is idle again. */
  progressed(): void
  /** The client has sent DISCONNECT, and all its work is done. */
  disconnected(receiptId: string | undefined, deferred: DeferredParts): void
}

interface Transaction {
  readonly messages: { readonly content: Buffer; readonly mode: PublishMode; readonly receiptId: string | undefined }[]
  readonly settlements: { readonly id: MessageId; readonly outcome: SettleOutcome }[]
  readonly lease: Lease
  /** One of its frames got an ERROR that left the connection open. */
  isIncomplete: boolean
}

export function stompErrorOf(error: SessionError): StompError {
  if (error.kind === 'commitRolledBack')
    return new StompError('Message rejected', `the transaction was rolled back: ${error.reason}`, error.cause)
  const { text } = toAmqpError(error)
  return new StompError(text.split(' ', 1).join().toLowerCase(), text, causeOf(error))
}

export class StompSession implements ChannelSink {
  /** The `receipt` header of the frame that is being executed. */
  receiptId: string | undefined = undefined
  readonly #host: SessionHost
  readonly #session: Session
  readonly #channel: SessionChannel
  readonly #steps = new Steps()
  readonly #receipts: Receipts
  readonly #subscriptions: StompSubscriptions
  readonly #transactions = new Map<string, Transaction>()
  readonly #declared = new Set<string>()
  readonly #publisherId: string
  /** The `destination` header of the last SEND, and its meaning. */
  #last: { readonly text: string; readonly destination: Destination } | undefined = undefined
  /** The transaction that the current frame belongs to. */
  #joined: Transaction | undefined = undefined
  /** The transaction whose messages are being passed to the session. */
  #committing: Transaction | undefined = undefined
  #isClosing = false
  /** The current frame is a SEND. */
  #isSending = false

  constructor(host: SessionHost, session: Session, create: CreateChannel) {
    const { frames, sessionId, clientId, config, md5 } = host
    const channel = create(1, this)
    this.#host = host
    this.#session = session
    this.#channel = channel
    this.#publisherId = clientId !== undefined && Buffer.byteLength(clientId) <= NAME_BYTES_MAX ? clientId : sessionId
    this.#receipts = new Receipts(host)
    this.#subscriptions = new StompSubscriptions({
      known: session,
      channel,
      steps: this.#steps,
      frames,
      sessionId,
      config,
      md5,
      identity: { clientId, publisherId: this.#publisherId },
    })
    channel.publisher.containerId = this.#publisherId
    channel.enableConfirms(this.#receipts, () => {})
  }

  /** An alarm holds a publish. */
  get isBlocked(): boolean {
    return this.#session.isBlocked
  }

  /** The current frame is a SEND that waits for the end of an alarm, and that will get a receipt. */
  get isReceiptBlocked(): boolean {
    return this.#isSending && this.receiptId !== undefined && this.#channel.publisher.isConfirmBlocked
  }

  /**
   * ALARM-2. Executes an ACK or NACK while `isReceiptBlocked`. Returns false for a frame that must keep its place, because
   * it is another command, belongs to a transaction, or would be answered.
   */
  settleEarly(frame: Frame): boolean {
    const { command, headers } = frame
    if ((command !== 'ACK' && command !== 'NACK') || headers.has('transaction') || headers.has('receipt')) return false
    try {
      const id = this.#subscriptions.messageIdOf(frame)
      if (this.#channel.consumerTagOf(id.tag) === undefined) return false
      this.#subscriptions.settle(id, this.#outcomeOf(frame))
      return true
    } catch (error) {
      if (error instanceof StompError) return false
      throw error
    }
  }

  /** During an alarm the rest of a message is not read. */
  messageBegun(): void {
    this.#session.holdsPublishes()
  }

  /** The connection has closed. */
  close(): void {
    this.#receipts.deferred.onSettled = undefined
    this.#subscriptions.browsers.close()
    for (const transaction of [this.#committing, ...this.#transactions.values()]) transaction?.lease.release()
    this.#transactions.clear()
  }

  /** Continues the current frame by one step. Returns `idle` if the next frame may be executed. */
  proceed(): 'idle' | 'working' | 'waiting' {
    if (this.#channel.isBusy || this.#isClosing) return 'waiting'
    if (!this.#steps.isEmpty) return this.#steps.runNext() ? 'working' : 'waiting'
    this.receiptId = undefined
    this.#joined = undefined
    return this.#receipts.isFull ? 'waiting' : 'idle'
  }

  /** Call it when `proceed` has returned `idle` and no frame waits. Returns false if no browser has more to send. */
  browse(): boolean {
    return this.#subscriptions.browsers.sendPage()
  }

  /** Hot path. Throws a `StompError`. */
  execute(frame: Frame): void {
    const receiptId = frame.headers.get('receipt')
    if (receiptId !== undefined && receiptId.length > RECEIPT_LENGTH_MAX)
      throw new StompError(
        'Invalid header',
        `receipt must be at most ${RECEIPT_LENGTH_MAX} characters long`,
        'invalidRequest',
      )
    this.receiptId = receiptId
    this.#isSending = frame.command === 'SEND'
    if (frame.command === 'SEND') this.#send(frame)
    else if (frame.command === 'DISCONNECT') this.#disconnect()
    else {
      this.#command(frame)
      if (receiptId === undefined) return
      this.#steps.add(() => this.#receipts.add(receiptId))
    }
  }

  /** Abandons the current frame after an error. */
  abandonFrame(): void {
    this.#steps.clear()
    this.#committing?.lease.release()
    if (this.#joined !== undefined) this.#joined.isIncomplete = true
  }

  outputDrained(): void {
    this.#channel.outputDrained()
  }

  ready(): void {
    this.#host.progressed()
  }

  refused(error: SessionError): void {
    if (this.#steps.tolerates(error)) return
    this.#host.fail(stompErrorOf(error), this.receiptId)
  }

  aborted(error: SessionError): void {
    this.#host.fail(stompErrorOf(error), undefined)
  }

  /** STOMP has no mandatory messages. */
  returned(): void {}

  #command(frame: Frame): void {
    switch (frame.command) {
      case 'ACK':
      case 'NACK':
        this.#settle(frame, this.#outcomeOf(frame))
        return
      case 'SUBSCRIBE':
        this.#subscriptions.subscribe(frame)
        return
      case 'UNSUBSCRIBE':
        this.#subscriptions.unsubscribe(frame)
        return
      case 'BEGIN':
        this.#begin(requiredHeader(frame, 'transaction', 'Missing transaction'))
        return
      case 'COMMIT':
        this.#commit(this.#take(frame))
        return
      case 'ABORT':
        this.#take(frame).lease.release()
        return
      case 'CONNECT':
      case 'STOMP':
        throw new StompError('Illegal command', 'the connection is already established', 'protocolError')
      default:
        throw new StompError('Bad command', `${quoted(frame.command)} is not a STOMP command`)
    }
  }

  #send(frame: Frame): void {
    const { headers } = frame
    const transaction = this.#join(frame)
    const text = requiredHeader(frame, 'destination', 'Missing destination')
    // The meaning of an escape depends on the queues and exchanges that exist.
    if (this.#last?.text !== text || text.includes('%'))
      this.#last = { text, destination: parseDestination(text, this.#host.config.topicExchange, this.#session) }
    const { destination } = this.#last
    const { exchange, routingKey, ambiguity } = destination
    if (ambiguity !== undefined && this.#session.reachesMoreQueues(exchange, routingKey, ambiguity.topics))
      throw ambiguousTopic(text, ambiguity)
    // The subscribers of a scheduled message are not known yet.
    if (ambiguity?.isList === true && [...headers.keys()].some((name) => name.startsWith('AMQ_SCHEDULED_')))
      throw ambiguousTopic(text, ambiguity)
    const options = activeMqOptions(headers)
    const replyTo = headers.get('reply-to')
    const tempQueue = replyTo?.startsWith(TEMP_QUEUE) === true ? replyTo : undefined
    if (destination.kind === 'queue') this.#declare(destination.routingKey, frame)
    if (tempQueue !== undefined && this.#subscriptions.tempQueue(tempQueue) === undefined)
      this.#subscriptions.openTempQueue(tempQueue)
    if (options !== undefined && options.delayMs > 0) this.#declareSchedule()
    if (this.#steps.isEmpty) this.#encode(frame, destination, tempQueue, options, transaction)
    else this.#encodeLater(frame, destination, tempQueue, options, transaction)
  }

  #declareSchedule(): void {
    if (!this.#session.hasQueue(SCHEDULE_QUEUE)) this.#steps.add(() => this.#channel.declareSchedule(() => {}))
  }

  /** A separate method, so that `#send` allocates no closure. */
  #encodeLater(
    frame: Frame,
    destination: Destination,
    tempQueue: string | undefined,
    options: ActiveMqOptions | undefined,
    transaction: Transaction | undefined,
  ): void {
    const copy = { ...frame, body: Buffer.from(frame.body) }
    this.#steps.add(() => this.#encode(copy, destination, tempQueue, options, transaction))
  }

  /** Unlike RabbitMQ, declares again a queue that was deleted, and accepts an existing one unless headers describe it. */
  #declare(queue: string, { headers }: Frame): void {
    if (this.#declared.has(queue) && this.#session.hasQueue(queue)) return
    this.#declareLater(sharedQueue(queue, headers), describesQueue(headers))
  }

  #declareLater(spec: ReturnType<typeof sharedQueue>, isDescribed: boolean): void {
    const tolerates = isDescribed ? undefined : 'inequivalentArgument'
    this.#steps.add(() => this.#channel.declareQueue(spec, () => {}), { tolerates })
    this.#steps.add(() => {
      if (this.#declared.size >= DECLARED_MAX) this.#declared.clear()
      this.#declared.add(spec.queue)
    })
  }

  #encode(
    { headers, body }: Frame,
    { exchange, routingKey }: Destination,
    tempQueue: string | undefined,
    options: ActiveMqOptions | undefined,
    transaction: Transaction | undefined,
  ): void {
    let properties = propertiesOf(headers, tempQueue && this.#subscriptions.tempQueue(tempQueue))
    let mode = PLAIN_PUBLISH
    if (options !== undefined)
      ({ properties, mode } = applyOptions(properties, options, Math.floor(this.#host.clock.wallMs())))
    if (this.#subscriptions.hasNoLocal && exchange !== '') properties = withPublisher(properties, this.#publisherId)

    const { content } = this.#host
    content.reset()
    encodeContent({ exchange, routingKey, properties, body }, content)
    if (transaction === undefined) {
      this.#receipts.publishing(this.receiptId)
      this.#publish(content.buffer, content.length, mode)
      return
    }
    const error = this.#session.checkContent(properties, body.length)
    if (error !== undefined) throw stompErrorOf(error)
    const bytes = OVERHEAD_BYTES + content.length + (this.receiptId?.length ?? 0)
    const refusal = this.#session.holdMessage(transaction.lease, bytes)
    if (refusal !== undefined) throw stompErrorOf(refusal)
    transaction.messages.push({ content: content.toBuffer(), mode, receiptId: this.receiptId })
  }

  #publish(content: Buffer, length: number, mode: PublishMode): void {
    const { publisher } = this.#channel
    publisher.isOutcomeIgnored = this.receiptId === undefined
    publisher.publish(content, 0, contentBitsOffset(content, 0), length, mode)
  }

  #outcomeOf({ command, headers }: Frame): SettleOutcome {
    if (command === 'ACK') return 'ack'
    return (booleanHeader(headers, 'requeue') ?? this.#host.config.requeuesOnNack) ? 'explicitRelease' : 'discard'
  }

  #settle(frame: Frame, outcome: SettleOutcome): void {
    const transaction = this.#join(frame)
    const id = this.#subscriptions.messageIdOf(frame)
    if (transaction === undefined) this.#subscriptions.settle(id, outcome)
    else {
      this.#hold(transaction, id.consumerTag.length)
      transaction.settlements.push({ id, outcome })
    }
  }

  #join({ headers }: Frame): Transaction | undefined {
    const name = headers.get('transaction')
    this.#joined = name === undefined ? undefined : this.#named(name)
    return this.#joined
  }

  #named(name: string): Transaction {
    const transaction = this.#transactions.get(name)
    if (transaction === undefined) throw new StompError('Bad transaction', `${quoted(name)} is not an open transaction`)
    return transaction
  }

  #begin(name: string): void {
    if (this.#transactions.has(name)) throw new StompError('Bad transaction', `${quoted(name)} is already open`)
    const lease = this.#session.lease('transaction')
    const transaction: Transaction = { messages: [], settlements: [], lease, isIncomplete: false }
    this.#transactions.set(name, transaction)
    this.#hold(transaction, name.length)
  }

  /** Ends the transaction that the frame names. */
  #take(frame: Frame): Transaction {
    const name = requiredHeader(frame, 'transaction', 'Missing transaction')
    const transaction = this.#named(name)
    this.#transactions.delete(name)
    return transaction
  }

  #hold(transaction: Transaction, bytes: number): void {
    const error = this.#session.holdBytes(transaction.lease, bytes + OVERHEAD_BYTES)
    if (error !== undefined) throw stompErrorOf(error)
  }

  /** STOMP allows several open transactions, so a session's transaction exists only during the COMMIT. */
  #commit(transaction: Transaction): void {
    const { messages, settlements, isIncomplete } = transaction
    this.#committing = transaction
    if (isIncomplete)
      throw new StompError('Bad transaction', 'the transaction was aborted, because one of its frames was refused')
    const [channel, steps] = [this.#channel, this.#steps]
    channel.publisher.transaction = channel.createTransaction()
    channel.publisher.transaction.isAdmitted = true
    for (const { content, mode } of messages) {
      steps.add(() => {
        transaction.lease.shrink(content.length)
        this.#publish(content, content.length, mode)
      })
    }
    for (const { id, outcome } of settlements) steps.add(() => this.#subscriptions.settle(id, outcome))
    steps.add(() => channel.endTransaction('commit', () => {}))
    steps.add(() => {
      channel.publisher.transaction = undefined
      transaction.lease.release()
      this.#committing = undefined
      for (const { receiptId } of messages) this.#receipts.add(receiptId)
    })
  }

  /** The receipt of a DISCONNECT covers every message of the connection, including those sent without a receipt. */
  #disconnect(): void {
    const { receiptId } = this
    const close = (): void => {
      const { lastRejection } = this.#receipts
      if (receiptId !== undefined && lastRejection !== undefined)
        throw rejection('an earlier message', lastRejection.limit, lastRejection.cause)
      this.#isClosing = true
      this.#channel.close(() => this.#host.disconnected(receiptId, this.#receipts.deferred))
    }
    this.#steps.add(close, { isDue: () => this.#receipts.isSettled })
  }
}
