/**
 * One client's connection: handshake, commands and close. `receive` never throws because of a client's input.
 *
 * Frames are processed in order. While a request waits for the cluster, during a resource alarm, and while the client has
 * too many unconfirmed messages or does not read its responses, its input waits. Frames
 * that preceded the end of the transport are still processed (FINISH-1 to FINISH-3).
 */
import { readU16 } from '@warren/codec'
import { type Cause, InvariantError, type LogFields } from '@warren/kernel'
import {
  type Broker,
  type ClientConnection,
  ConnectionDriver,
  type CreateChannel,
  causeOf,
  type DrivenSink,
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
import { DEFAULT_STREAM_PROTOCOL_CONFIG, type StreamProtocolConfig } from '../config.ts'
import { StreamCommands } from '../streams/stream-commands.ts'
import { type AdvertisedAddress, advertisedAddress } from '../wire/advertised-address.ts'
import { COMMAND_BYTES, Code, Key, ProtocolError, RESPONSE_BIT, versionMax } from '../wire/commands.ts'
import { FieldReader } from '../wire/field-reader.ts'
import { type FrameSink, FrameSplitter } from '../wire/frame-splitter.ts'
import { FrameWriter } from '../wire/frame-writer.ts'
import { PublishItems } from '../wire/publish-items.ts'
import { Responder } from '../wire/responder.ts'
import { responseCode } from '../wire/response-code.ts'
import { Handshake, type HandshakeHost } from './handshake.ts'

const NAMES = { name: 'stream', metricsLabel: 'stream', title: 'Stream', isExemptFromChannelRules: true } as const
/** The reason in a Close frame can repeat a name from the client, and has to fit a string. */
const REASON_LENGTH_MAX = 1_000
/** As in RabbitMQ, the client of an open connection has this long to read a Close frame and to close its socket. */
const CLOSE_WAIT_MS = 10_000

export function streamProtocol(config: StreamProtocolConfig): Protocol {
  return { ...NAMES, accept: (transport, broker) => new Connection(broker, transport, config) }
}

class Connection implements ProtocolConnection, DrivenSink, FrameSink, HandshakeHost {
  readonly broker: Broker
  readonly config: StreamProtocolConfig
  readonly client: ClientConnection
  readonly output: Outbox
  readonly frames: FrameWriter
  readonly responder: Responder
  readonly address: AdvertisedAddress
  readonly #splitter: FrameSplitter
  readonly #handshake: Handshake
  readonly #driver: ConnectionDriver
  /** Undefined until the connection is open. */
  #commands: StreamCommands | undefined = undefined
  #session: Session | undefined = undefined
  #isClosed = false
  #awaitsOutput = false

  constructor(broker: Broker, transport: Transport, config: StreamProtocolConfig) {
    const { config: shared, writer } = broker.services
    this.broker = broker
    this.config = config
    this.#driver = new ConnectionDriver(broker, NAMES, transport, this, shared.handshakeTimeoutMs)
    this.output = this.#driver.output
    this.client = this.#driver.client
    this.frames = new FrameWriter(writer, this.output)
    this.responder = new Responder(this.frames, broker.counters.streamErrors)
    this.address = advertisedAddress(config, transport.facts)
    this.#handshake = new Handshake(this, config)
    this.#splitter = new FrameSplitter(shared.initialFrameMax, this, this.client.input)
  }

  get isConsuming(): boolean {
    return this.#commands?.hasSubscriptions === true
  }

  get isEnded(): boolean {
    return this.#isClosed && this.#commands !== undefined
  }

  receive(chunk: Buffer, length: number): void {
    this.#driver.received(length)
    this.#splitter.receive(chunk, length)
    // During an alarm, a large part must not be read to its end.
    if (this.#splitter.isInPublish) this.#session?.holdsPublishes()
    this.client.inputHandled(length)
  }

  frame(source: Buffer, start: number, end: number): boolean {
    if (this.#waitsForOutput()) return false
    const key = readU16(source, start)
    const version = readU16(source, start + 2)
    try {
      if (version < 1 || version > versionMax(key))
        throw new ProtocolError(Code.unknownFrame, `command ${key} has no version ${version}`)
      this.#command(key, new FieldReader(source, start + COMMAND_BYTES, end))
    } catch (error) {
      this.#raise(error)
    }
    return true
  }

  /** Hot path. */
  publish(items: PublishItems): void {
    if (this.#waitsForOutput()) return
    try {
      this.#commands?.publish(items)
    } catch (error) {
      this.#raise(error)
    }
    if (this.#session?.isBlocked !== true) return
    this.#splitter.holdPublishes()
    this.#session.whenAlarmsEnd(() => {
      this.#splitter.resumePublishes()
      this.#leaveIfFinished()
    })
  }

  unreadable(error: ProtocolError): void {
    this.#raise(error)
  }

  transportClosed(error?: Error): void {
    const fields = error === undefined ? {} : { reason: error.message }
    const isOrderly = this.#isClosed || this.#splitter.hasHeldClose()
    if (this.#commands === undefined) this.#log('debug', 'connection closed during the handshake', fields)
    else if (isOrderly) this.#log('info', 'connection closed', fields)
    else this.#log('warn', 'client closed the TCP connection unexpectedly', fields)
    this.#driver.transportClosed()
    this.#driver.finishInput(isOrderly ? 'orderly' : 'lost')
    this.#endOutputWait()
    this.#leaveIfFinished()
  }

  /** As in RabbitMQ, no Close frame is sent: the JavaScript client throws an uncaught exception when it receives one. */
  forceClose(reason: string, cause: Cause): void {
    this.client.recordClose(cause, reason)
    if (this.#commands === undefined) this.client.destroy(cause, reason)
    else if (!this.#isClosed) {
      this.#log('error', 'connection error', { reason })
      this.#end()
    }
  }

  tick(nowMs: number, stallMs: number): boolean {
    const outcome = this.#driver.check(nowMs, stallMs, this.client.reading.isPaused && !this.#awaitsOutput)
    this.client.input.trim()
    if (outcome === 'heartbeatDue') this.frames.command(Key.heartbeat).send()
    if (outcome === 'nothing' || outcome === 'heartbeatDue') {
      if (!this.#isClosed) this.#commands?.tick(nowMs)
      return false
    }
    if (outcome === 'peerDead')
      this.#log('error', 'missed heartbeats from client', { timeout: `${this.#handshake.heartbeatSeconds}s` })
    else if (!this.#isClosed) this.#log('error', this.#commands === undefined ? 'handshake timeout' : 'close timeout')
    this.#stop(0)
    this.#driver.abort(outcome)
    return true
  }

  facts(): ProtocolFacts {
    const { state, frameMax, heartbeatSeconds, clientProperties } = this.#handshake
    return {
      protocol: NAMES.name,
      state: this.#isClosed ? 'closed' : state,
      channelMax: 0,
      frameMax,
      heartbeatSeconds,
      clientProperties,
      ...this.#driver.traffic,
    }
  }

  /** A failed login, vhost access or renewal of the secret. */
  refused(error: SessionError): void {
    if (error.kind === 'internal') this.#raise(error.cause)
    else if (error.kind === 'loginRefused' && error.delaysClose) {
      // The close is delayed and has no response, which slows down password guessing.
      this.client.recordClose('authenticationFailed', error.reason)
      this.#log('error', 'handshake failed', { reason: error.reason })
      this.#stop(this.broker.services.config.silentCloseDelayMs)
    } else
      this.refuse(
        responseCode(error),
        error.kind === 'loginRefused' ? error.reason : toAmqpError(error).text,
        causeOf(error),
      )
  }

  refuse(code: number, reason: string, cause: Cause): void {
    this.client.recordClose(cause, reason)
    this.#log('error', 'connection refused', { reason })
    this.responder.code(code)
    this.#end()
  }

  /** Sends Close and ends the connection. Not every client responds to Close, so the response is not awaited. */
  fail(code: number, reason: string, cause: Cause): void {
    if (this.#isClosed) return
    this.client.recordClose(cause, reason)
    this.#log('error', 'connection error', { reason })
    this.responder.count(code)
    this.frames.command(Key.close).u32(1).u16(code).string(reason.slice(0, REASON_LENGTH_MAX)).send()
    this.#end(this.#commands === undefined ? undefined : CLOSE_WAIT_MS)
  }

  outputDrained(): void {
    this.#endOutputWait()
    this.#commands?.outputDrained()
  }

  holdInput(): void {
    this.#splitter.hold()
  }

  resumeInput(): void {
    this.#splitter.resume()
    this.#leaveIfFinished()
  }

  pause(): () => void {
    let resume = (): void => {}
    this.client.wait<void>(
      (ended) => {
        resume = ended
      },
      () => {},
    )
    return resume
  }

  /** The protocol has no notification for a resource alarm. */
  blocked(): void {}

  /** As in RabbitMQ, each step of the handshake has the whole timeout. */
  stepCompleted(): void {
    if (!this.#isClosed) this.#driver.renewLoginDeadline(this.broker.services.config.handshakeTimeoutMs)
  }

  tuned(): void {
    const { heartbeatSeconds } = this.#handshake
    this.#driver.setHeartbeats(heartbeatSeconds * MISSED_HEARTBEAT_TIMEOUTS, heartbeatSeconds)
  }

  opened(session: Session, createChannel: CreateChannel): void {
    this.#session = session
    this.#driver.loggedIn()
    // As in RabbitMQ, the negotiated frame size does not limit the client.
    const frameBytesMax = Math.max(this.config.frameMax, DEFAULT_STREAM_PROTOCOL_CONFIG.frameMax)
    const items = new PublishItems(this.broker.services.config.messageBytesMax, (bytes) => {
      const error = session.checkFits(bytes)
      return error && toAmqpError(error).explanation
    })
    this.#splitter.open(frameBytesMax, items)
    this.#commands = new StreamCommands(this, createChannel)
    this.#log('info', 'connection opened')
  }

  #command(key: number, fields: FieldReader): void {
    if (key === Key.heartbeat || key === (Key.close | RESPONSE_BIT)) return
    if (key === Key.close) this.#closeForClient(fields.u32())
    else if (this.#commands === undefined) this.#handshake.receive(key, fields)
    else if (key === Key.saslAuthenticate) {
      this.responder.begin(key, fields.u32())
      this.#handshake.renewSecret(fields.string(), fields.bytes())
    } else this.#commands.receive(key, fields)
  }

  #closeForClient(correlationId: number): void {
    this.#stop(this.broker.services.config.closeTimeoutMs, () => {
      if (this.#driver.isTransportClosed) return
      this.responder.begin(Key.close, correlationId)
      this.responder.code(Code.ok)
      this.#end()
    })
  }

  #waitsForOutput(): boolean {
    if (!this.#driver.pauseForResponses()) return false
    this.#awaitsOutput = true
    this.holdInput()
    return true
  }

  #endOutputWait(): void {
    if (!this.#awaitsOutput) return
    this.#awaitsOutput = false
    this.resumeInput()
  }

  #leaveIfFinished(): void {
    if (!this.#driver.isTransportClosed) return
    if (this.#commands === undefined || !this.#splitter.hasHeldInput || this.#driver.mustDiscardInput) this.#stop(0)
  }

  #raise(error: unknown): void {
    if (error instanceof InvariantError) throw error // A failed assertion stops the node.
    if (error instanceof ProtocolError)
      this.fail(error.code, error.message, error.code === Code.frameTooLarge ? 'messageTooLarge' : 'protocolError')
    else {
      this.#log('error', 'connection crashed', { error })
      this.fail(Code.internalError, 'internal error', 'internalError')
    }
  }

  /** Sends the pending output and closes the sending side. The socket is still read, so that the client gets no reset. */
  #end(waitMs = this.broker.services.config.silentCloseDelayMs): void {
    this.#stop(waitMs)
    if (!this.#driver.isTransportClosed) this.#driver.end(waitMs)
  }

  /** Ends the session and ignores further input. The socket is destroyed after `waitMs`. `done` is as in `client.close`. */
  #stop(waitMs: number, done?: () => void): void {
    this.#isClosed = true
    this.#splitter.stop()
    this.#commands?.close()
    if (!this.#driver.isTransportClosed) this.#driver.beginClose(waitMs)
    this.client.close(done)
    if (this.#driver.isTransportClosed) this.client.release()
  }

  #log(level: 'debug' | 'info' | 'warn' | 'error', text: string, fields: LogFields = {}): void {
    const { name, user, vhost } = this.client.facts()
    this.broker.services.log[level](text, {
      connection: name,
      protocol: NAMES.name,
      user,
      vhost,
      ...this.client.closeFields,
      ...fields,
    })
  }
}
