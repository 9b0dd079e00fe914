/**
 * One client's connection: handshake, sessions, idle time-outs and close. `receive` never throws because of a client's
 * input.
 *
 * AMQPCONN-1 Frames that preceded a close or the end of the transport are processed (FINISH-1 to FINISH-3).
 * The answer to a close follows the requeue of the client's messages.
 * AMQPCONN-2 During a resource alarm the publishing sessions close their windows or withhold credit, and the connection
 * keeps reading, so that its consumers can settle and commit. Transfers that still arrive wait for the end of the alarm,
 * and a client that sends too many is not read.
 */

import { type Cause, InvariantError, type LogFields } from '@warren/kernel'
import type { Json } from '@warren/model'
import {
  type Broker,
  type ClientConnection,
  ConnectionDriver,
  causeOf,
  type DrivenSink,
  type InputEnd,
  MISSED_HEARTBEAT_TIMEOUTS,
  type Outbox,
  type ProtocolConnection,
  type ProtocolFacts,
  type Session,
  type SessionError,
  type Transport,
} from '@warren/session'
import { ConnectionError, causeOfFailure, type Failure, failureOf } from '../frames/errors.ts'
import { Amqp10FrameReader, FRAME_AMQP, FRAME_HEADER_BYTES, type FrameHandler } from '../frames/frame-reader.ts'
import { Amqp10FrameWriter } from '../frames/frame-writer.ts'
import { Code, errorValue, readFields } from '../frames/performatives.ts'
import type { Amqp10Config, Workspace } from '../links/link-host.ts'
import { Amqp10Handshake, type HandshakeHost } from './handshake.ts'
import { LinkSessions } from './sessions.ts'

export const PROTOCOL_NAMES = { name: 'amqp', metricsLabel: 'amqp10', isExemptFromChannelRules: true } as const
/** How long a client may take to close its socket. */
const CLOSE_WAIT_MS = 3_000
/** No memory share slows a closing connection, so its close is not awaited behind a larger WebSocket message. */
const CLOSING_INPUT_BYTES_MAX = 262_144
/** Output is noticed one tick late, and a heartbeat can only be sent at the next. */
const TWO_TICKS_MS = 1_000

/** `refusing`: the SASL outcome is delayed. `finishing`: the client has closed, and earlier frames are processed. */
type ConnectionState = 'handshake' | 'refusing' | 'running' | 'finishing' | 'closing' | 'closed'

export class Amqp10Connection implements ProtocolConnection, DrivenSink, HandshakeHost, FrameHandler {
  readonly broker: Broker
  readonly config: Amqp10Config
  readonly client: ClientConnection
  readonly output: Outbox
  readonly frames: Amqp10FrameWriter
  readonly #workspace: Workspace
  readonly #transport: Transport
  readonly #reader: Amqp10FrameReader
  readonly #driver: ConnectionDriver
  readonly #handshake: Amqp10Handshake
  #state: ConnectionState = 'handshake'
  #session: Session | undefined = undefined
  #sessions: LinkSessions | undefined = undefined
  #sentAtMs = 0

  constructor(broker: Broker, transport: Transport, config: Amqp10Config, workspace: Workspace) {
    const limits = broker.services.config
    this.broker = broker
    this.config = config
    this.#workspace = workspace
    this.#transport = transport
    this.#driver = new ConnectionDriver(broker, PROTOCOL_NAMES, transport, this, limits.handshakeTimeoutMs)
    this.output = this.#driver.output
    this.client = this.#driver.client
    this.frames = new Amqp10FrameWriter(this.output, (bytes) => this.#frameTooLarge(bytes))
    this.#handshake = new Amqp10Handshake(this)
    this.#reader = new Amqp10FrameReader(this, limits.initialFrameMax, this.client.input)
  }

  get withholdsPublishes(): boolean {
    return this.#sessions?.hasWithheldFrames === true
  }

  alarmsChanged(): void {
    for (const session of this.#sessions?.all() ?? []) session.alarmChanged()
  }

  receive(chunk: Buffer, length: number): void {
    this.#driver.received(length)
    if (this.#state !== 'closed' && this.#state !== 'refusing' && this.#state !== 'finishing') {
      this.#reader.receive(chunk, length)
      this.#driver.pauseForResponses()
    }
    if (this.#state === 'closing' && (this.#transport.pendingInputBytes ?? 0) > CLOSING_INPUT_BYTES_MAX) this.#end()
    this.client.inputHandled(length)
  }

  transportClosed(error?: Error): void {
    const { log } = this.broker.services
    const fields = { ...this.#names(), ...(error === undefined ? {} : { reason: error.message }) }
    const hasHeldClose = this.#state === 'running' && this.#hasHeldClose()
    if (this.#state === 'running' && !hasHeldClose) log.warn('client closed the TCP connection unexpectedly', fields)
    else if (this.#session === undefined) log.debug('connection closed during the handshake', fields)
    else log.info('connection closed', fields)
    this.#driver.transportClosed()
    if (hasHeldClose) this.#driver.finishInput('orderly')
    else if (this.#driver.mustDiscardInput) this.#leave()
    else if (this.#state === 'running') this.#finish('lost', false)
    else if (this.#state !== 'finishing') this.#leave()
  }

  header(buffer: Buffer, start: number): void {
    if (this.#state === 'handshake') this.#handshake.header(buffer.subarray(start, start + FRAME_HEADER_BYTES))
  }

  /** Hot. */
  frame(type: number, channel: number, buffer: Buffer, start: number, end: number): void {
    const reader = this.#workspace.reader.reset(buffer, start, end)
    const code = reader.descriptor()
    if (this.#state === 'running') {
      if (type !== FRAME_AMQP) throw new ConnectionError('connection:framing-error', `unexpected frame type ${type}`)
      if (code === Code.close) this.#finish('orderly', readFields(reader).value(0) === undefined)
      else this.#sessions?.receive(channel, code, buffer, start, end)
    } else if (this.#state === 'handshake') this.#handshake.receive(type, code, readFields(reader))
    else if (this.#state === 'closing' && code === Code.close) this.#end()
  }

  failed(thrown: unknown): void {
    if (thrown instanceof InvariantError) throw thrown // A failed assertion stops the node.
    if (thrown instanceof ConnectionError) {
      this.#fail(thrown)
      return
    }
    this.broker.services.log.error('connection crashed', { connection: this.client.name, error: thrown })
    this.#fail({ condition: 'internal-error', description: 'internal error' })
  }

  writeHeader(header: Buffer): void {
    this.output.append(header)
  }

  expectHeader(): void {
    this.#reader.expectsHeader = true
  }

  refuseHeader(): void {
    const reason = 'AMQP 1.0 clients must authenticate with SASL: set a user name, or enable the mechanism ANONYMOUS'
    this.broker.services.log.error('handshake failed', { connection: this.client.name, cause: 'protocolError', reason })
    this.client.recordClose('protocolError', reason)
    this.#end()
  }

  opened(session: Session): void {
    if (this.#state !== 'handshake') return
    const { broker, config, client, frames, output } = this
    const { containerId, frameBytesMax } = this.#handshake
    const raise = (thrown: unknown): void => this.failed(thrown)
    this.#state = 'running'
    this.#session = session
    this.#sessions = new LinkSessions({
      broker,
      config,
      client,
      frames,
      output,
      session,
      containerId,
      hasNoLocal: false,
      raise,
      workspace: this.#workspace,
    })
    this.#reader.frameBytesMax = frameBytesMax
    this.#driver.loggedIn()
    this.#driver.setHeartbeats(broker.services.config.heartbeatSeconds * MISSED_HEARTBEAT_TIMEOUTS, 0)
    broker.services.log.info('connection opened', { ...this.#names(), protocol: 'AMQP 1.0', container: containerId })
  }

  refused(error: SessionError): void {
    const { log } = this.broker.services
    if (error.kind === 'internal') this.failed(error.cause)
    else if (error.kind === 'loginRefused') {
      log.error(error.reason, { peer: this.#transport.facts.peerHost })
      this.client.recordClose('authenticationFailed', error.reason)
      this.#state = 'refusing'
      // The outcome is delayed only for an address with many failed logins, to slow down password guessing.
      if (error.delaysClose) this.#driver.delayRefusal(() => this.#refuseLogin())
      else this.#refuseLogin()
    } else if (this.#handshake.isRefusedSilently(error)) {
      this.client.recordClose(causeOf(error), failureOf(error).description)
      log.error('connection error', { ...this.#names(), reason: failureOf(error).description })
      this.#end()
    } else if (this.#sessions === undefined) this.#fail(failureOf(error))
    else this.#sessions.refused(error)
  }

  outputDrained(): void {
    for (const session of this.#sessions?.all() ?? []) session.resume()
  }

  holdInput(): void {
    this.#reader.hold()
  }

  resumeInput(): void {
    this.#reader.resume()
  }

  blocked(): void {}

  forceClose(reason: string, cause: Cause): void {
    if (this.#sessions === undefined) this.client.destroy(cause, reason)
    else
      this.#fail({ condition: 'connection:forced', description: `Connection forced: ${reason}`, refusalCause: cause })
  }

  tick(nowMs: number, stallMs: number): boolean {
    if (this.output.hasSent) this.#sentAtMs = nowMs
    const outcome = this.#driver.check(nowMs, stallMs)
    if (outcome === 'deadlinePassed') return this.#timedOut()
    if (this.#state === 'finishing') this.#sendHeartbeatIfDue(nowMs)
    if (this.#state !== 'running') return outcome === 'refused'
    if (outcome === 'peerDead') {
      this.#fail({ condition: 'resource-limit-exceeded', description: 'the client has exceeded the idle time-out' })
      return true
    }
    // As in RabbitMQ, whose clients then reconnect with a new token.
    if (this.client.login.hasExpiredToken) {
      this.#fail({
        condition: 'unauthorized-access',
        description: 'credential expired',
        refusalCause: 'authenticationFailed',
      })
      return true
    }
    this.#sendHeartbeatIfDue(nowMs)
    for (const session of this.#sessions?.all() ?? []) session.tick()
    return false
  }

  facts(): ProtocolFacts {
    const { state, containerId, clientProperties, frameBytesMax } = this.#handshake
    const own = this.#state
    return {
      protocol: 'AMQP 1-0',
      details: { container_id: containerId },
      state: own === 'handshake' || own === 'refusing' ? state : own === 'finishing' ? 'closing' : own,
      channelMax: this.config.sessionsMax - 1,
      frameMax: frameBytesMax,
      heartbeatSeconds: this.broker.services.config.heartbeatSeconds,
      clientProperties,
      ...this.#driver.traffic,
    }
  }

  sessionFacts(): readonly Json[] {
    return Array.from(this.#sessions?.all() ?? [], (session) => session.facts())
  }

  /** The frame may have been written from any callback, so the connection closes later. */
  #frameTooLarge(bytes: number): void {
    const description = `a frame of ${bytes} bytes exceeds the client's max-frame-size`
    this.broker.services.timers.soon(() => this.#fail({ condition: 'frame-size-too-small', description }))
  }

  #sendHeartbeatIfDue(nowMs: number): void {
    const { idleMs } = this.#handshake
    if (idleMs > 0 && nowMs - this.#sentAtMs + TWO_TICKS_MS >= idleMs / 2) this.frames.empty()
  }

  #timedOut(): boolean {
    if (this.#state === 'handshake')
      this.broker.services.log.error('handshake timeout', { connection: this.client.name, ...this.client.closeFields })
    if (this.#driver.isTransportClosed) this.#leave()
    else this.#driver.abort('deadlinePassed')
    return true
  }

  #refuseLogin(): void {
    this.#handshake.sendOutcome(false)
    this.#end()
  }

  #hasHeldClose(): boolean {
    const body = this.#reader.lastHeldBody()
    try {
      return body !== undefined && this.#workspace.reader.reset(body, 0, body.length).descriptor() === Code.close
    } catch {
      return false // A malformed frame is not a close.
    }
  }

  /** AMQPCONN-1. `isClean`: the client has sent a close without an error. */
  #finish(end: InputEnd, isClean: boolean): void {
    this.#state = 'finishing'
    this.#driver.finishInput(end)
    this.#sessions?.finish(() => {
      if (this.#state !== 'finishing') return
      if (isClean) this.#sessions?.closedByClient()
      this.#sessions?.terminate()
      if (this.#driver.isTransportClosed) this.#leave()
      else this.client.close(() => this.#answerClose())
    })
  }

  #answerClose(): void {
    if (this.#driver.isTransportClosed) this.#leave()
    if (this.#state !== 'finishing') return
    this.frames.performative(0, Code.close, [])
    this.#end()
  }

  #fail(failure: Failure): void {
    if (this.#state === 'closing' || this.#state === 'closed' || this.#state === 'refusing') return
    this.client.recordClose(causeOfFailure(failure), failure.description)
    this.broker.services.log.error('connection error', { ...this.#names(), reason: failure.description })
    const { state } = this.#handshake
    this.#wait('closing', this.broker.services.config.closeTimeoutMs)
    this.#sessions?.terminate()
    this.client.close()
    if (this.#driver.isTransportClosed) this.#leave()
    else if (state === 'starting' || state === 'tuning') this.#end()
    else {
      this.#handshake.sendOpen()
      this.frames.performative(0, Code.close, [errorValue(failure)])
      this.#reader.free()
    }
  }

  /** Flushes the output and closes the transport. */
  #end(): void {
    this.#wait('closed', CLOSE_WAIT_MS)
    this.client.close()
    this.#driver.end(CLOSE_WAIT_MS)
  }

  #wait(state: ConnectionState, waitMs: number): void {
    this.#state = state
    this.#driver.beginClose(waitMs)
  }

  /** Removes the connection, once the transport has closed. */
  #leave(): void {
    this.#state = 'closed'
    this.#sessions?.terminate()
    this.client.release()
  }

  #names(): LogFields {
    const { user, vhost } = this.client.facts()
    return { connection: this.client.name, user, vhost, ...this.client.closeFields }
  }
}
