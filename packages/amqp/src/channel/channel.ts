/**
 * One channel of a connection. Its methods are executed in order, one at a time.
 *
 * CHANNEL-1 While the session channel is busy, or a frame waits until the client has read its output, later frames are
 * copied to the backlog. Above its limit the connection waits; nothing is dropped.
 * CHANNEL-2 After channel.close was sent, only channel.open, close and close-ok are processed, including those in the
 * backlog.
 */

import {
  type AmqpError,
  BASIC_ACK,
  BASIC_GET,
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
  NACK_REQUEUE,
  PUBLISH_MANDATORY,
  publishBitsOffset,
  REJECT_REQUEUE,
  readMethodId,
  SETTLEMENT_MULTIPLE,
  secondChannelOpen,
  settlementBits,
  settlementTag,
  takeAckRun,
  undecodableMethod,
} from '@warren/codec'
import type { Cause } from '@warren/kernel'
import type {
  Broker,
  ChannelSink,
  ClientConnection,
  CreateChannel,
  Session,
  SessionChannel,
  SessionError,
} from '@warren/session'
import { causeOf, toAmqpError } from '@warren/session'
import { Backlog } from './backlog.ts'
import { ChannelWriter, type FrameOutput } from './channel-writer.ts'
import { Methods } from './methods.ts'
import { PublishReader } from './publish-reader.ts'
import { causeOfThrown } from './thrown-cause.ts'

type ChannelState = 'open' | 'closing' | 'awaitingCloseOk' | 'closed'

export interface ChannelHost extends FrameOutput {
  readonly services: Broker['services']
  readonly client: ClientConnection
  readonly session: Session
  /** Ends the channel or the connection, depending on the error. */
  raise(error: unknown, channelNumber: number, cause: Cause): void
  /** Receives a frame that arrived after the channel closed. */
  receive(scanner: FrameScanner): void
  /** Frees the channel's number. */
  remove(channelNumber: number): void
  /** Opens a channel whose number `remove` has just freed. */
  reopen(channelNumber: number): void
}

export class Channel implements ChannelSink {
  readonly number: number
  readonly #host: ChannelHost
  readonly #channel: SessionChannel
  readonly #writer: ChannelWriter
  readonly #publishes: PublishReader
  readonly #methods: Methods
  readonly #backlog: Backlog
  readonly #whenIdle: (() => void)[] = []
  #state: ChannelState = 'open'
  #isDraining = false
  /** The backlog has nothing but publishes. */
  #holdsOnlyPublishes = true
  /** A channel.close has been put into the backlog. */
  #holdsClose = false
  /** The current method, which an error names; 0 for other frames. */
  #methodId = 0

  constructor(host: ChannelHost, number: number, create: CreateChannel) {
    this.number = number
    this.#host = host
    this.#channel = create(number, this)
    this.#writer = new ChannelWriter(host, number)
    this.#publishes = new PublishReader(host.session, this.#channel.publisher, host.outbox.buffers)
    this.#methods = new Methods(this.#channel, this.#writer)
    this.#backlog = new Backlog(host.frameBytesMax, host.session.account)
  }

  /** Processes the current frame of `scanner`. Throws the error that closes the channel or the connection. */
  receive(scanner: FrameScanner): void {
    const mustWait = this.#channel.isBusy || !this.#backlog.isEmpty || this.#waitsForOutput(scanner)
    if (mustWait && this.#state !== 'closing' && !this.#passesBlockedPublishes(scanner)) this.#hold(scanner)
    else this.#frame(scanner, mustWait)
  }

  /** OUTBOX-4. A frame that needs no response never waits. */
  #waitsForOutput(scanner: FrameScanner): boolean {
    const { outbox } = this.#host
    if (!outbox.isFull() || scanner.type !== FRAME_METHOD) return false

    const { buffer, payloadStart, payloadEnd } = scanner
    const id = readMethodId(buffer, payloadStart, payloadEnd)
    if (id === BASIC_GET) return true // Its response is a whole message.
    if (isSettlementId(id)) return false
    if (id === BASIC_PUBLISH && !this.#methods.isConfirming) {
      const bits = buffer[publishBitsOffset(buffer, payloadStart, payloadEnd)] ?? 0
      if ((bits & PUBLISH_MANDATORY) === 0) return false
    }
    return !outbox.mayRespond()
  }

  /** ALARM-2. A settlement that would be an error waits, so that it cannot close the channel before the publishes. */
  #passesBlockedPublishes({ type, buffer, payloadStart, payloadEnd }: FrameScanner): boolean {
    if (!this.#channel.publisher.isConfirmBlocked || type !== FRAME_METHOD) return false
    if (!this.#backlog.isEmpty && !this.#holdsOnlyPublishes) return false
    const id = readMethodId(buffer, payloadStart, payloadEnd)
    if (!isSettlementId(id) || !isSettlement(payloadStart, payloadEnd)) return false
    return this.#channel.consumerTagOf(settlementTag(buffer, payloadStart)) !== undefined
  }

  ready(): void {
    this.#drain()
  }

  refused(error: SessionError): void {
    this.#host.raise(error.kind === 'internal' ? error.cause : toAmqpError(error), this.number, causeOf(error))
  }

  aborted(error: SessionError): void {
    this.#methodId = 0
    this.refused(error)
  }

  returned(_seqNo: number, source: Buffer, start: number, end: number): void {
    this.#writer.returned(source, start, end)
  }

  /** Calls `done` once all received frames have been processed, or never if the connection closes first. */
  whenIdle(done: () => void): void {
    this.#whenIdle.push(done)
    this.#drain()
  }

  /** Adds the current method to the error. */
  withCurrentMethod(error: AmqpError): AmqpError {
    return error.withMethod(this.#methodId >>> 16, this.#methodId & 0xffff)
  }

  /** Ends the channel with channel.close. */
  fail(error: AmqpError, cause: Cause): void {
    const { code, text, classId, methodId } = this.withCurrentMethod(error)
    const { services, client } = this.#host
    services.channelLog.error('channel error', { connection: client.name, channel: this.number, cause, reason: text })
    client.record(cause, 'closeChannel', text)
    this.#leave('awaitingCloseOk')
    this.#channel.abort()
    this.#writer.method({ kind: 'channel.close', replyCode: code, replyText: text, classId, methodId })
    this.#drain()
  }

  /** Called when the connection has closed. */
  terminate(): void {
    this.#whenIdle.length = 0
    this.#leave('closed')
  }

  outputDrained(): void {
    this.#channel.outputDrained()
    this.#drain()
  }

  /** `isOvertaking`: the frame passes others that wait, which the frames behind it may not be allowed to do. */
  #frame(scanner: FrameScanner, isOvertaking = false): void {
    if (this.#state !== 'open') {
      this.#frameWhileClosing(scanner)
      return
    }
    if (this.#publishes.awaitsContent) {
      this.#publishes.content(scanner)
      return
    }
    this.#methodId = 0
    if (scanner.type !== FRAME_METHOD) throw expectedMethodFrame()
    const { buffer, payloadStart, payloadEnd } = scanner
    const id = readMethodId(buffer, payloadStart, payloadEnd)
    this.#methodId = id
    if (id === BASIC_PUBLISH) this.#publishes.begin(scanner)
    else if (isSettlementId(id) && isSettlement(payloadStart, payloadEnd)) {
      const bits = settlementBits(buffer, payloadStart)
      const isMultiple = id !== BASIC_REJECT && (bits & SETTLEMENT_MULTIPLE) !== 0
      const isRequeue = (bits & (id === BASIC_REJECT ? REJECT_REQUEUE : NACK_REQUEUE)) !== 0
      const requeue = id === BASIC_REJECT ? 'explicitRequeue' : 'explicitRelease'
      const outcome = id === BASIC_ACK ? 'ack' : isRequeue ? requeue : 'discard'
      const tag = settlementTag(buffer, payloadStart)
      const mayBeginRun = id === BASIC_ACK && !isMultiple && !isOvertaking
      const count = mayBeginRun ? takeAckRun(scanner, tag, this.#channel.runLengthMax) : 1
      this.#channel.settle(tag, isMultiple, outcome, count)
    } else this.#method(scanner)
  }

  #method(scanner: FrameScanner): void {
    const { buffer, payloadStart, payloadEnd } = scanner
    const decoded = decodeMethod(buffer, payloadStart, payloadEnd)
    if (!decoded.ok) {
      if (decoded.error.kind === 'invalidText') this.#methodId = 0 // RabbitMQ reports this error without a method.
      throw undecodableMethod(decoded.error, buffer, payloadStart, payloadEnd)
    }
    if (decoded.value.kind === 'channel.close') this.#closeForClient()
    else this.#methods.execute(decoded.value)
  }

  #closeForClient(): void {
    this.#leave('closing')
    this.#channel.close(() => {
      this.#state = 'closed'
      this.#writer.method({ kind: 'channel.close-ok' })
      this.#host.remove(this.number)
      this.#notifyIfIdle()
    })
  }

  #frameWhileClosing(scanner: FrameScanner): void {
    if (scanner.type !== FRAME_METHOD) return
    const id = readMethodId(scanner.buffer, scanner.payloadStart, scanner.payloadEnd)
    if (this.#state === 'closing' && id === CHANNEL_OPEN) this.#reopenAfterClose()
    if (this.#state !== 'awaitingCloseOk') return

    this.#methodId = id
    if (id === CHANNEL_OPEN) throw secondChannelOpen()
    if (id === CHANNEL_CLOSE) {
      this.#writer.method({ kind: 'channel.close-ok' })
    } else if (id === CHANNEL_CLOSE_OK) {
      this.#state = 'closed'
      this.#channel.release()
      this.#host.remove(this.number)
    }
  }

  /** The client has reused the number without waiting for close-ok, so the connection's input waits in its place. */
  #reopenAfterClose(): void {
    this.#host.client.wait<void>(
      (resume) => this.whenIdle(resume),
      () => {
        if (this.#state === 'closed') this.#host.reopen(this.number)
        else this.#host.raise(secondChannelOpen(), this.number, 'protocolError') // The channel has failed before its close.
      },
    )
  }

  #leave(state: ChannelState): void {
    this.#publishes.abandon()
    this.#state = state
    // A failed channel's backlog may contain a channel.close that needs a response.
    if (state !== 'awaitingCloseOk') this.#backlog.clear()
    this.#reportBacklog()
  }

  #hold(scanner: FrameScanner): void {
    const { type, buffer, payloadStart, payloadEnd } = scanner
    const id = type === FRAME_METHOD ? readMethodId(buffer, payloadStart, payloadEnd) : undefined
    if (id === CHANNEL_OPEN && this.#holdsClose && this.#state === 'open') {
      this.#reopenAfterClose() // The close would clear the backlog behind it.
      return
    }

    if (id === CHANNEL_CLOSE) this.#holdsClose = true
    if (this.#backlog.isEmpty) this.#holdsOnlyPublishes = true
    if (id !== undefined && id !== BASIC_PUBLISH) this.#holdsOnlyPublishes = false
    this.#backlog.append(scanner)
    this.#reportBacklog()
  }

  #drain(): void {
    if (this.#isDraining) return
    this.#isDraining = true
    while (this.#state === 'closed' || !this.#channel.isBusy) {
      const scanner = this.#backlog.next()
      if (scanner === undefined) break
      if (this.#state !== 'closed' && this.#waitsForOutput(scanner)) {
        this.#backlog.putBack()
        break
      }
      try {
        if (this.#state !== 'closed') this.#frame(scanner)
        else this.#host.receive(scanner) // The frame follows close-ok and belongs to the next channel of this number.
      } catch (error) {
        this.#host.raise(error, this.number, causeOfThrown(error))
      }
    }
    this.#isDraining = false
    this.#reportBacklog()
    if (this.#whenIdle.length > 0) this.#notifyIfIdle()
  }

  #notifyIfIdle(): void {
    if (this.#channel.isBusy || this.#state === 'closing' || !this.#backlog.isEmpty) return
    for (const done of this.#whenIdle.splice(0)) done()
  }

  #reportBacklog(): void {
    this.#host.client.reading.backlogChanged(this, this.#backlog.bytes)
  }
}

function isSettlementId(id: number): boolean {
  return id === BASIC_ACK || id === BASIC_NACK || id === BASIC_REJECT
}
