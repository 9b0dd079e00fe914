/**
 * One client's connection: protocol header, handshake, session, close. Bytes come in by `receive`, which never throws for
 * anything a client may send; what is to be sent is gathered in the outbox.
 *
 * N1 An error of a channel ends that channel, any other protocol error this connection; no other connection notices.
 * N2 After connection.close was sent nothing is looked at but close and close-ok, and the wait for it is bounded.
 * N3 What came before connection.close, or before the transport closed, is carried out within the close timeout, unless an alarm holds it.
 * N4 While the broker itself holds reading, a silent client is not taken for dead.
 * N5 After close-ok the socket is the client's to close: what it has on its way then meets no reset. That wait is bounded as well.
 */
import type { ConnectionFacts, TransportFacts } from '@warren/broker'
import {
  AmqpError,
  decodeMethod,
  encodeMethodFrame,
  FRAME_HEARTBEAT,
  FRAME_METHOD,
  type FrameScanner,
  HEARTBEAT_FRAME,
  type Method,
  PROTOCOL_HEADER,
  type ProtocolHeaderOutcome,
  ReplyCode,
  readMethodId,
  undecodableMethod,
  unexpectedConnectionMethod,
  unexpectedFrame,
} from '@warren/codec'
import { InvariantError } from '@warren/kernel'
import type { Transport } from '@warren/session'
import { Liveness, Outbox, Reading } from '@warren/session'
import type { BrokerContext } from '../broker-context.ts'
import { type ConnectionStage, connectionFacts } from './connection-facts.ts'
import { ConnectionJournal } from './connection-journal.ts'
import { FrameIntake } from './frame-intake.ts'
import { Handshake, type HandshakeHost } from './handshake/handshake.ts'
import type { Tuning } from './handshake/tuning.ts'
import { OpenConnection } from './open-connection.ts'

/** After a frame that cannot be read the client's close-ok cannot either: RabbitMQ drops the socket about then. */
const UNREADABLE_CLOSE_MS = 3_000

export class Connection implements HandshakeHost {
  readonly serial: number
  readonly name: string
  readonly peerHost: string
  readonly #broker: BrokerContext
  readonly #transport: Transport
  readonly #outbox: Outbox
  readonly #reading: Reading
  readonly #liveness: Liveness
  readonly #intake: FrameIntake
  readonly #handshake: Handshake
  readonly #gone: (connection: Connection) => void
  readonly #connectedAtMs: number
  readonly #journal: ConnectionJournal
  #state: ConnectionStage = 'header'
  #isTransportClosed = false
  /** From connection.open-ok on. */
  #session: OpenConnection | undefined = undefined

  /** `gone` is called once, when the transport has closed and what was received is carried out. */
  constructor(broker: BrokerContext, transport: Transport, gone: (connection: Connection) => void) {
    this.#broker = broker
    this.#transport = transport
    this.#gone = gone
    this.serial = broker.nextSerial()
    this.name = nameOf(transport.facts, broker, this.serial)
    this.peerHost = transport.facts.peerHost
    this.#outbox = new Outbox(transport, broker.turn, broker.outboxPool, () => this.#session?.drained())
    this.#reading = new Reading(transport)
    this.#liveness = new Liveness(broker.clock.nowMs(), broker.config.handshakeTimeoutMs)
    this.#handshake = new Handshake(broker, this, transport)
    this.#journal = new ConnectionJournal(broker.log, this.name, this.#handshake)
    this.#intake = new FrameIntake({
      loginFrameBytesMax: broker.config.initialFrameMax,
      frameBytesMax: Math.max(broker.config.initialFrameMax, broker.config.frameMax),
      greeted: (outcome, bytes) => this.#greeted(outcome, bytes),
      dispatch: (scanner) => this.#dispatch(scanner),
    })
    this.#connectedAtMs = broker.clock.wallMs()
  }

  /** Undefined before connection.open-ok. */
  get session(): OpenConnection | undefined {
    return this.#session
  }

  /** Bytes from the transport: `chunk` from 0 to `length`, not kept beyond the call. */
  receive(chunk: Buffer, length: number): void {
    if (this.#state === 'closed') return
    this.#intake.receive(chunk, length)
    const { error } = this.#intake
    if (error !== undefined) this.#raise(error.amqpError, 0)
    this.#broker.turn.handled(length)
  }

  /** The transport has closed, whoever did it. Exactly once. */
  transportClosed(error?: Error): void {
    this.#journal.ended({
      wasRunning: this.#state === 'running',
      hasSpoken: this.#intake.receivedBytes > 0,
      wasOpen: this.#session !== undefined,
      error,
    })
    this.#isTransportClosed = true
    this.#liveness.setHeartbeat(0)
    this.#liveness.setDeadline(undefined)
    this.#outbox.close()
    this.#reading.releaseAll()
    if (this.#state === 'finishing') return
    if (this.#state === 'running' && this.#session?.isBlocked !== true) this.#finish()
    else this.#leave()
  }

  /** Ends the connection with 320 `CONNECTION_FORCED - <reason>`. */
  forceClose(reason: string): void {
    if (this.#session === undefined) this.#transport.destroy()
    else if (this.#state === 'closed') this.#transport.end()
    else this.#raise(new AmqpError(ReplyCode.connectionForced, reason), 0)
  }

  /** Gives up what is still to be sent or awaited. */
  destroy(): void {
    this.#transport.destroy()
  }

  /** Called regularly for all connections of the node. Whether it has closed a client that was too slow. */
  tick(nowMs: number, stallMs: number): boolean {
    const outcome = this.#liveness.check({
      nowMs,
      stallMs,
      hasReceived: this.#intake.hasReceived,
      hasSent: this.#outbox.hasSent,
      isReadingHeld: this.#reading.isHeld,
    })
    this.#intake.hasReceived = false
    this.#outbox.hasSent = false
    if (outcome === 'nothing') return false
    if (outcome === 'heartbeatDue') {
      this.#outbox.append(HEARTBEAT_FRAME)
      return false
    }
    if (outcome === 'peerDead') this.#journal.missedHeartbeats()
    else if (this.#state === 'header' || this.#state === 'handshake') this.#journal.handshakeTimedOut()
    this.#transport.destroy()
    return true
  }

  facts(): ConnectionFacts {
    return connectionFacts({
      serial: this.serial,
      name: this.name,
      stage: this.#state,
      connectedAtMs: this.#connectedAtMs,
      handshake: this.#handshake,
      session: this.#session,
      intake: this.#intake,
      outbox: this.#outbox,
      transport: this.#transport.facts,
      isInFlow: this.#reading.isInFlow,
      alarms: this.#broker.alarms,
    })
  }

  reply(method: Method): void {
    const { writer } = this.#broker
    writer.reset()
    encodeMethodFrame(method, 0, writer)
    this.#outbox.append(writer.view())
  }

  pause(until: (resume: () => void) => void, action: () => void): void {
    this.#intake.hold()
    this.#reading.hold()
    until(() => {
      this.#reading.release()
      if (this.#state !== 'handshake' && this.#state !== 'running') return
      try {
        action()
      } catch (error) {
        this.#raise(error, 0)
      }
      this.#intake.resume()
    })
  }

  tuned(tuning: Tuning): void {
    this.#intake.frameBytesMax = tuning.frameMax === 0 ? this.#broker.config.messageBytesMax : tuning.frameMax
    this.#liveness.setHeartbeat(tuning.heartbeatSeconds)
  }

  opened(): void {
    this.#state = 'running'
    this.#transport.loggedIn?.()
    this.#liveness.setDeadline(undefined)
    this.#session = new OpenConnection({
      broker: this.#broker,
      serial: this.serial,
      name: this.name,
      ownerId: `${this.#broker.nodeId}:${this.#broker.incarnation}:${this.serial}`,
      handshake: this.#handshake,
      frameBytesMax: this.#intake.frameBytesMax,
      outbox: this.#outbox,
      reading: this.#reading,
      intake: this.#intake,
      raise: (error, channelNumber) => this.#raise(error, channelNumber),
    })
    this.#journal.opened()
    this.#broker.events.connection('created', this)
  }

  refuseSilently(reason: string): void {
    this.#journal.handshakeFailed(reason)
    this.#state = 'closed'
    this.#liveness.setDeadline(this.#broker.clock.nowMs() + this.#broker.config.silentCloseDelayMs)
  }

  #greeted(outcome: ProtocolHeaderOutcome, bytes: Buffer): void {
    if (outcome === 'accepted') {
      this.#state = 'handshake'
      this.#handshake.begin()
    } else {
      this.#journal.foreignProtocol(bytes)
      // The version this server speaks, as the protocol asks for (AMQP 0-9-1 §2.2.4).
      this.#outbox.append(PROTOCOL_HEADER)
      this.#end()
    }
  }

  #dispatch(scanner: FrameScanner): void {
    if (scanner.type === FRAME_HEARTBEAT) return
    const number = scanner.channel
    try {
      if (number !== 0 && this.#state === 'running') this.#session?.receive(scanner)
      else if (this.#state === 'running' || this.#state === 'handshake') this.#connectionFrame(scanner)
      else if (this.#state === 'closing' && number === 0) this.#frameWhileClosing(scanner)
    } catch (error) {
      this.#raise(error, number)
    }
  }

  #connectionFrame(scanner: FrameScanner): void {
    const { type, channel, buffer, payloadStart, payloadEnd } = scanner
    if (type !== FRAME_METHOD || channel !== 0) throw unexpectedFrame(type, buffer, payloadStart, payloadEnd)
    const id = readMethodId(buffer, payloadStart, payloadEnd)
    const decoded = decodeMethod(buffer, payloadStart, payloadEnd)
    if (!decoded.ok) throw undecodableMethod(decoded.error, buffer, payloadStart, payloadEnd)
    if (this.#state === 'handshake') this.#handshake.receive(decoded.value)
    else this.#method(decoded.value, id)
  }

  #method(method: Method, id: number): void {
    switch (method.kind) {
      case 'connection.close':
        this.#closeForClient()
        return
      case 'connection.update-secret':
        this.#handshake.renewSecret(method.newSecret)
        return
      default:
        throw unexpectedConnectionMethod('running').withMethod(id >>> 16, id & 0xffff)
    }
  }

  #frameWhileClosing(scanner: FrameScanner): void {
    if (scanner.type !== FRAME_METHOD) return
    const decoded = decodeMethod(scanner.buffer, scanner.payloadStart, scanner.payloadEnd)
    if (!decoded.ok) return
    const { kind } = decoded.value
    if (kind === 'connection.close') this.#sayGoodbye()
    else if (kind === 'connection.close-ok') this.#end()
  }

  /** The client leaves: its exclusive queues and auto-delete queues are gone before it is told so (RabbitMQ). */
  #closeForClient(): void {
    this.#beginClosing(this.#broker.config.closeTimeoutMs)
    this.#finish()
  }

  /** N5 */
  #sayGoodbye(): void {
    this.reply({ kind: 'connection.close-ok' })
    this.#state = 'closed'
    this.#liveness.setDeadline(this.#broker.clock.nowMs() + this.#closeWaitMs)
  }

  #finish(): void {
    this.#state = 'finishing'
    this.#session?.finish(() => {
      if (this.#isTransportClosed) this.#leave()
      else this.#session?.end(() => this.#closed())
    })
  }

  #closed(): void {
    if (this.#state !== 'finishing') return
    if (this.#isTransportClosed) {
      this.#leave()
      return
    }
    this.#sayGoodbye()
  }

  /** The transport has closed, and nothing is left to do. */
  #leave(): void {
    this.#state = 'closed'
    this.#handshake.leave()
    this.#session?.end(() => {})
    this.#gone(this)
  }

  #raise(error: unknown, channelNumber: number): void {
    if (error instanceof InvariantError) throw error // A bug: the node must not go on.
    if (this.#state === 'closing' || this.#state === 'closed') return
    if (!(error instanceof AmqpError)) {
      this.#journal.crashed(error)
      this.#fail(new AmqpError(ReplyCode.internalError))
      return
    }
    const channel = channelNumber === 0 ? undefined : this.#session?.channels.get(channelNumber)
    if (channel === undefined) this.#fail(error.asConnectionError())
    else if (error.scope === 'channel') channel.fail(error)
    else this.#fail(channel.blame(error))
  }

  /** Ends the connection with connection.close; one that has not logged in is not told why (RabbitMQ). */
  #fail(error: AmqpError): void {
    const { code, text, classId, methodId } = error
    const { state } = this.#handshake
    const isTold = code === ReplyCode.accessRefused || code === ReplyCode.notAllowed
    if ((state === 'starting' || state === 'tuning') && !isTold) {
      this.refuseSilently(text)
      return
    }
    this.#journal.failed(text)
    this.#beginClosing(this.#intake.error === undefined ? this.#closeWaitMs : UNREADABLE_CLOSE_MS)
    if (this.#isTransportClosed) {
      this.#leave()
      return
    }
    this.#session?.end(() => {})
    this.reply({ kind: 'connection.close', replyCode: code, replyText: text, classId, methodId })
    this.#intake.free()
  }

  /** How long a client may take for its part of a close (RabbitMQ). */
  get #closeWaitMs(): number {
    const { closeTimeoutMs } = this.#broker.config
    const { heartbeatSeconds } = this.#handshake.tuning
    return heartbeatSeconds === 0 ? closeTimeoutMs : Math.min(heartbeatSeconds * 1000, closeTimeoutMs)
  }

  #beginClosing(waitMs: number): void {
    this.#state = 'closing'
    this.#liveness.setHeartbeat(0)
    this.#liveness.setDeadline(this.#broker.clock.nowMs() + waitMs)
    this.#reading.releaseAll()
  }

  /** Sends what is written, then closes; the deadline sees to it that this ends. */
  #end(): void {
    this.#state = 'closed'
    this.#liveness.setHeartbeat(0)
    this.#liveness.setDeadline(this.#broker.clock.nowMs() + this.#broker.config.closeTimeoutMs)
    this.#outbox.flush()
    this.#transport.end()
  }
}

/** One without a socket is named after its node and number, as RabbitMQ does with direct connections: no other has that. */
function nameOf({ peerHost, peerPort, host, port }: TransportFacts, broker: BrokerContext, serial: number): string {
  if (peerPort > 0) return `${peerHost}:${peerPort} -> ${host}:${port}`
  const { nodeId, incarnation, metadata } = broker
  return `<${metadata.metadata.member(nodeId)?.name ?? nodeId}.${incarnation}.${serial}.0>`
}
