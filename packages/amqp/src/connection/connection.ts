/**
 * One client's connection: protocol header, handshake, session and close. `receive` never throws because of a client's
 * input. Output is collected in the outbox.
 *
 * AMQP-1 A channel error closes that channel, and any other protocol error this connection. Other connections are
 * unaffected.
 * AMQP-2 After connection.close was sent, only close and close-ok are processed, and the wait for them is bounded.
 * AMQP-3 Frames that preceded connection.close or the end of the transport are processed (FINISH-1 to FINISH-3).
 * close-ok is sent only after all of them.
 * AMQP-4 While the broker does not read, missed heartbeats do not close the connection.
 * AMQP-5 After close-ok the client closes the socket, so that its data in flight causes no reset. That wait is bounded.
 */

import {
  AmqpError,
  CONNECTION_OPEN,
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
import { type Cause, InvariantError } from '@warren/kernel'
import {
  type Broker,
  type ClientConnection,
  ConnectionDriver,
  causeOf,
  type DrivenSink,
  type InputEnd,
  MISSED_HEARTBEAT_TIMEOUTS,
  type Outbox,
  type Protocol,
  type ProtocolConnection,
  type ProtocolFacts,
  type Session,
  type SessionError,
  type Transport,
  toAmqpError,
} from '@warren/session'
import { causeOfThrown } from '../channel/thrown-cause.ts'
import { Channels } from './channels.ts'
import { ConnectionJournal } from './connection-journal.ts'
import { FrameIntake } from './frame-intake.ts'
import { AmqpHandshake, type HandshakeHost } from './handshake.ts'
import type { Tuning } from './tuning.ts'

/** After an unreadable frame the client's close-ok is unreadable too; RabbitMQ drops the socket after this time. */
const UNREADABLE_CLOSE_MS = 3_000

export const AMQP_0_9_1 = {
  name: 'amqp',
  metricsLabel: 'amqp091',
  title: 'AMQP 0-9-1',
  accept: (transport: Transport, broker: Broker): Connection => new Connection(broker, transport),
} satisfies Protocol

/** `finishing`: the client has closed, and the channels are still processing earlier frames. */
type ConnectionState = 'header' | 'handshake' | 'running' | 'finishing' | 'closing' | 'closed'

export class Connection implements ProtocolConnection, DrivenSink, HandshakeHost {
  readonly output: Outbox
  readonly #services: Broker['services']
  readonly #transport: Transport
  readonly #client: ClientConnection
  readonly #driver: ConnectionDriver
  readonly #intake: FrameIntake
  readonly #handshake: AmqpHandshake
  readonly #journal: ConnectionJournal
  #state: ConnectionState = 'header'
  /** Undefined before connection.open-ok. */
  #channels: Channels | undefined = undefined

  constructor(broker: Broker, transport: Transport) {
    const { config, log } = broker.services
    this.#services = broker.services
    this.#transport = transport
    this.#driver = new ConnectionDriver(broker, AMQP_0_9_1, transport, this, config.handshakeTimeoutMs)
    this.output = this.#driver.output
    this.#client = this.#driver.client
    this.#handshake = new AmqpHandshake(broker, this.#client, this)
    this.#journal = new ConnectionJournal(log, this.#client)
    this.#intake = new FrameIntake({
      account: this.#client.account,
      loginFrameBytesMax: config.initialFrameMax,
      frameBytesMax: Math.max(config.initialFrameMax, config.frameMax),
      headerReceived: (outcome, bytes) => this.#headerReceived(outcome, bytes),
      dispatch: (scanner) => this.#dispatch(scanner),
    })
  }

  get name(): string {
    return this.#client.name
  }

  receive(chunk: Buffer, length: number): void {
    // Reading cannot be paused during a close, so later input must not be buffered.
    if (this.#state === 'closed' || this.#state === 'finishing') return
    this.#driver.received(length)
    this.#intake.receive(chunk, length)
    const { error } = this.#intake
    if (error !== undefined) this.#raise(error.amqpError, 0, 'protocolError')
    this.#client.inputHandled(length)
  }

  transportClosed(error?: Error): void {
    const hasHeldClose = this.#state === 'running' && this.#intake.hasHeldClose
    this.#journal.ended({
      wasRunning: this.#state === 'running' && !hasHeldClose,
      hasSentBytes: this.#driver.traffic.receivedBytes > 0,
      wasOpen: this.#channels !== undefined,
      error,
    })
    this.#driver.transportClosed()
    if (hasHeldClose) this.#driver.finishInput('orderly')
    else if (this.#driver.mustDiscardInput) this.#leave()
    else if (this.#state === 'running') this.#finish('lost')
    else if (this.#state !== 'finishing') this.#leave()
  }

  /** Ends the connection with 320 `CONNECTION_FORCED - <reason>`. */
  forceClose(reason: string, cause: Cause): void {
    if (this.#channels === undefined) this.#client.destroy(cause, reason)
    else if (this.#state === 'closed') this.#transport.end()
    else this.#raise(new AmqpError(ReplyCode.connectionForced, reason), 0, cause)
  }

  tick(nowMs: number, stallMs: number): boolean {
    const outcome = this.#driver.check(nowMs, stallMs)
    if (outcome === 'nothing') return false
    if (outcome === 'heartbeatDue') {
      this.output.append(HEARTBEAT_FRAME)
      return false
    }
    if (outcome === 'peerDead') this.#journal.missedHeartbeats(this.#handshake.tuning.heartbeatSeconds)
    else if (this.#state === 'header' || this.#state === 'handshake') this.#journal.handshakeTimedOut()
    if (this.#driver.isTransportClosed) this.#leave()
    else this.#driver.abort(outcome)
    return true
  }

  facts(): ProtocolFacts {
    const { state, tuning, clientProperties } = this.#handshake
    const own = this.#state
    return {
      state: own === 'header' || own === 'handshake' ? state : own === 'finishing' ? 'closing' : own,
      ...tuning,
      clientProperties,
      ...this.#driver.traffic,
    }
  }

  refused(error: SessionError): void {
    if (error.kind === 'loginRefused') {
      if (error.delaysClose || !this.#handshake.isCapable('authentication_failure_close')) {
        this.#refuseSilently(error.reason, 'authenticationFailed')
        return
      }
      this.#services.log.error(error.reason, { peer: this.#transport.facts.peerHost })
    }
    const methodId = this.#handshake.state === 'opening' ? CONNECTION_OPEN : 0
    this.#raise(
      error.kind === 'internal' ? error.cause : toAmqpError(error).withMethod(methodId >>> 16, methodId & 0xffff),
      0,
      causeOf(error),
    )
  }

  outputDrained(): void {
    this.#channels?.outputDrained()
  }

  holdInput(): void {
    this.#intake.hold()
  }

  resumeInput(): void {
    this.#intake.resume()
  }

  blocked(reason: string | undefined): void {
    if (!this.#handshake.isCapable('connection.blocked')) return
    this.write(0, reason === undefined ? { kind: 'connection.unblocked' } : { kind: 'connection.blocked', reason })
  }

  write(channelNumber: number, method: Method): void {
    const { writer } = this.#services
    writer.reset()
    encodeMethodFrame(method, channelNumber, writer)
    this.output.append(writer.view())
  }

  tuned(tuning: Tuning): void {
    this.#intake.frameBytesMax = tuning.frameMax === 0 ? this.#services.config.messageBytesMax : tuning.frameMax
    this.#driver.setHeartbeats(tuning.heartbeatSeconds * MISSED_HEARTBEAT_TIMEOUTS, tuning.heartbeatSeconds)
  }

  opened(session: Session): void {
    this.#state = 'running'
    this.#driver.loggedIn()
    this.#channels = new Channels(
      {
        services: this.#services,
        client: this.#client,
        session,
        outbox: this.output,
        frameBytesMax: this.#intake.frameBytesMax,
        supportsConsumerCancel: this.#handshake.isCapable('consumer_cancel_notify'),
        write: (channelNumber, method) => this.write(channelNumber, method),
        raise: (error, channelNumber, cause) => this.#raise(error, channelNumber, cause),
      },
      this.#handshake.tuning.channelMax,
    )
    this.#journal.opened()
  }

  /** Closes after a delay and without a response, which slows down password guessing. */
  #refuseSilently(reason: string, cause: Cause): void {
    this.#client.recordClose(cause, reason)
    this.#client.close()
    this.#journal.handshakeFailed(reason)
    this.#state = 'closed'
    this.#driver.delayRefusal()
  }

  #headerReceived(outcome: ProtocolHeaderOutcome, bytes: Buffer): void {
    if (outcome === 'accepted') {
      this.#state = 'handshake'
      this.#handshake.begin()
    } else {
      this.#client.recordClose('protocolError', 'unsupported protocol')
      this.#journal.foreignProtocol(bytes)
      // The response is the header of the supported version (AMQP 0-9-1 §2.2.4).
      this.output.append(PROTOCOL_HEADER)
      this.#end()
    }
  }

  #dispatch(scanner: FrameScanner): void {
    if (scanner.type === FRAME_HEARTBEAT) return
    const number = scanner.channel
    try {
      if (number !== 0 && this.#state === 'running') this.#channels?.receive(scanner)
      else if (this.#state === 'running' || this.#state === 'handshake') this.#connectionFrame(scanner)
      else if (this.#state === 'closing' && number === 0) this.#frameWhileClosing(scanner)
    } catch (error) {
      this.#raise(error, number, causeOfThrown(error))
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
        this.#finish('orderly')
        return
      case 'connection.update-secret':
        this.#client.login.renewSecret(Buffer.from(method.newSecret).toString(), () =>
          this.write(0, { kind: 'connection.update-secret-ok' }),
        )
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
    if (kind === 'connection.close') this.#confirmClose()
    else if (kind === 'connection.close-ok') this.#end()
  }

  /** Sends close-ok and waits for the client to close the socket (AMQP-5). */
  #confirmClose(): void {
    this.write(0, { kind: 'connection.close-ok' })
    this.#state = 'closed'
    this.#driver.setDeadline(this.#closeWaitMs)
  }

  /** As in RabbitMQ, exclusive and auto-delete queues are deleted before close-ok is sent. */
  #finish(end: InputEnd): void {
    this.#state = 'finishing'
    this.#driver.finishInput(end)
    this.#channels?.finish(() => {
      if (this.#driver.isTransportClosed) this.#leave()
      else this.#closeSession(() => this.#closed())
    })
  }

  #closed(): void {
    if (this.#state !== 'finishing') return
    if (this.#driver.isTransportClosed) {
      this.#leave()
      return
    }
    this.#confirmClose()
  }

  /** Removes the connection, once the transport has closed and no work is pending. */
  #leave(): void {
    this.#state = 'closed'
    this.#channels?.terminate()
    this.#intake.clear()
    this.#client.release()
  }

  #closeSession(done?: () => void): void {
    this.#channels?.terminate()
    this.#client.close(done)
  }

  #raise(error: unknown, channelNumber: number, cause: Cause): void {
    if (error instanceof InvariantError) throw error // A failed assertion stops the node.
    if (this.#state === 'closing' || this.#state === 'closed') return
    if (!(error instanceof AmqpError)) {
      this.#journal.crashed(error)
      this.#fail(new AmqpError(ReplyCode.internalError), 'internalError')
      return
    }
    const channel = channelNumber === 0 ? undefined : this.#channels?.get(channelNumber)
    if (channel === undefined) this.#fail(error.asConnectionError(), cause)
    else if (error.scope === 'channel') channel.fail(error, cause)
    else this.#fail(channel.withCurrentMethod(error), cause)
  }

  /** Sends connection.close. As in RabbitMQ, most errors before the login close without a response. */
  #fail(error: AmqpError, cause: Cause): void {
    const { code, text, classId, methodId } = error
    const { state } = this.#handshake
    const hasResponse = code === ReplyCode.accessRefused || code === ReplyCode.notAllowed
    if ((state === 'starting' || state === 'tuning') && !hasResponse) {
      this.#refuseSilently(text, cause)
      return
    }
    this.#client.recordClose(cause, text)
    this.#journal.failed(text)
    this.#beginClosing(this.#intake.error === undefined ? this.#closeWaitMs : UNREADABLE_CLOSE_MS)
    if (this.#driver.isTransportClosed) {
      this.#leave()
      return
    }
    this.#closeSession()
    this.write(0, { kind: 'connection.close', replyCode: code, replyText: text, classId, methodId })
    this.#intake.free()
  }

  /** How long a client may take for its part of a close (RabbitMQ). */
  get #closeWaitMs(): number {
    const { closeTimeoutMs } = this.#services.config
    const { heartbeatSeconds } = this.#handshake.tuning
    return heartbeatSeconds === 0 ? closeTimeoutMs : Math.min(heartbeatSeconds * 1000, closeTimeoutMs)
  }

  #beginClosing(waitMs: number): void {
    this.#state = 'closing'
    this.#driver.beginClose(waitMs)
  }

  /** Flushes the output and closes the transport, within the close timeout. */
  #end(): void {
    this.#state = 'closed'
    this.#driver.end(this.#services.config.closeTimeoutMs)
  }
}
