/**
 * One STOMP client: login, the loop that executes its frames, heartbeats and the close. `receive` never throws because of
 * a client's input.
 *
 * STOMP-4 Frames are executed one at a time. While one waits, later input is buffered; above a limit the connection
 * waits. Only a settlement may pass the SEND frames that an alarm blocks (ALARM-2).
 * STOMP-5 Frames that arrived before the transport closed are still executed (FINISH-1 to FINISH-3).
 */

import { ByteWriter } from '@warren/codec'
import { type Cause, type Clock, InvariantError, type LogFields } from '@warren/kernel'
import {
  type Broker,
  type ClientConnection,
  ConnectionDriver,
  type CreateChannel,
  causeOf,
  type DeferredParts,
  type DrivenSink,
  type Lease,
  type Outbox,
  type Protocol,
  type ProtocolConnection,
  type ProtocolFacts,
  randomName,
  type Session,
  type SessionError,
  type Transport,
} from '@warren/session'
import { RECEIPT_WAIT_MS_MAX, rejection, stillWaiting } from './commands/receipts.ts'
import type { Md5, StompConfig } from './commands/stomp-config.ts'
import { type SessionHost, StompSession, stompErrorOf } from './commands/stomp-session.ts'
import { type Frame, type Headers, quoted, StompError } from './frames/frame.ts'
import { StompFrameReader } from './frames/frame-reader.ts'
import { FRAME_END, StompFrameWriter } from './frames/frame-writer.ts'
import {
  authenticate,
  type Heartbeats,
  isServerAddress,
  negotiateHeartbeats,
  negotiateVersion,
  rabbitmqReading,
} from './login.ts'

const NAMES = { name: 'stomp', metricsLabel: 'stomp', title: 'STOMP', mayExceedNodeChannelLimit: true } as const
const NO_HEARTBEATS: Heartbeats = { sendMs: 0, receiveMs: 0, header: '0,0' }
/** How long a client has to close its end after the last frame was sent. Until then its writes succeed. */
const LINGER_MS = 3_000
/** RabbitMQ lets a client send nothing for up to this many heartbeat intervals. */
const MISSED_INTERVALS = 3
/** The heap memory of a decoded frame and of each of its headers, besides their bytes. */
const PASSED_FRAME_BYTES = 256
const PASSED_HEADER_BYTES = 64

type Shared = Pick<SessionHost, 'config' | 'md5' | 'content'>

export function stompProtocol(config: StompConfig, md5: Md5): Protocol {
  const shared = { config, md5, content: new ByteWriter() }
  return { ...NAMES, accept: (transport, broker) => new StompConnection(shared, broker, transport) }
}

class StompConnection implements ProtocolConnection, DrivenSink, SessionHost {
  readonly output: Outbox
  readonly frames: StompFrameWriter
  readonly config: StompConfig
  readonly md5: Md5
  readonly content: ByteWriter
  readonly clock: Clock
  sessionId = ''
  clientId: string | undefined = undefined
  readonly #services: Broker['services']
  readonly #transport: Transport
  readonly #client: ClientConnection
  readonly #reader: StompFrameReader
  readonly #driver: ConnectionDriver
  #heartbeats = NO_HEARTBEATS
  #state: 'starting' | 'opening' | 'running' | 'closed' = 'starting'
  #session: StompSession | undefined = undefined
  /** The first frame, until the login has ended. */
  #firstFrame: Frame | undefined = undefined
  /** The headers of CONNECT for a second attempt, if their literal values are refused. */
  #otherReading: Headers | undefined = undefined
  /** The frames that were read in search of settlements during an alarm, and their sizes. */
  readonly #passed: { readonly frame: Frame; readonly bytes: number }[] = []
  readonly #passedLease: Lease
  #holds = 0
  #isDraining = false
  /** The last attempt to execute a frame had to wait. */
  #isWaiting = false
  /** The connection has ended, and its last output may not be sent yet. */
  #isFlushing = false

  constructor({ config, md5, content }: Shared, broker: Broker, transport: Transport) {
    this.config = config
    this.md5 = md5
    this.content = content
    this.clock = broker.services.clock
    this.#services = broker.services
    this.#transport = transport
    const loginTimeoutMs = transport.facts.isWebSocket ? config.webSocketLoginTimeoutMs : config.loginTimeoutMs
    this.#driver = new ConnectionDriver(broker, NAMES, transport, this, loginTimeoutMs)
    this.output = this.#driver.output
    this.#client = this.#driver.client
    this.#passedLease = this.#client.account.lease('input')
    this.frames = new StompFrameWriter(this.output)
    this.#reader = new StompFrameReader(Math.min(config.loginFrameBytesMax, config.frameBytesMax), this.#client.input)
  }

  receive(chunk: Buffer, length: number): void {
    if (this.#state === 'closed') return
    this.#driver.received(length)
    this.#reader.feed(chunk.subarray(0, length))
    this.progressed()
    this.#client.inputHandled(length)
  }

  /** Executes frames until one has to wait or the input is exhausted. */
  progressed(): void {
    if (this.#isDraining) return
    this.#isDraining = true
    let outcome = this.#step()
    while (outcome === 'working') outcome = this.#step()
    this.#isDraining = false
    this.#isWaiting = outcome === 'waiting'
    this.#reader.release()
    if (outcome === 'idle' && this.#reader.isInMessage) this.#session?.messageBegun()
    if (this.#driver.isTransportClosed && (outcome === 'idle' || this.#driver.mustDiscardInput)) this.#close()
    else this.#client.reading.backlogChanged(this, this.#isWaiting ? this.#reader.bufferedBytes : 0)
  }

  /** The session must not be asked to publish while it announces confirms, so the next frame waits for the next turn. */
  publishesSettled(): void {
    if (!this.#isWaiting) return
    this.#isWaiting = false
    this.#services.timers.soon(() => this.progressed())
  }

  transportClosed(error?: Error): void {
    const { log } = this.#services
    const fields = { ...this.#names(), ...(error === undefined ? {} : { reason: error.message }) }
    if (this.#session === undefined) log.debug('STOMP connection closed before the login', fields)
    else log.info('STOMP connection closed', fields)
    this.#driver.transportClosed()
    if (this.#state === 'closed') {
      this.#client.release()
      return
    }
    const hasDisconnect = this.#reader.endsWithDisconnect || this.#passed.at(-1)?.frame.command === 'DISCONNECT'
    this.#driver.finishInput(hasDisconnect ? 'orderly' : 'lost')
    this.progressed()
  }

  tick(nowMs: number, stallMs: number): boolean {
    if (this.#isFlushing && this.output.inFlightBytes === 0) {
      this.#isFlushing = false
      this.#driver.setDeadline(LINGER_MS)
    }
    const outcome = this.#driver.check(nowMs, stallMs)
    if (outcome === 'heartbeatDue') this.frames.heartbeat()
    if (outcome !== 'peerDead' && outcome !== 'deadlinePassed') return outcome === 'refused'
    if (this.#state !== 'closed') {
      const reason = outcome === 'peerDead' ? 'missed heartbeats' : 'login or close timed out'
      this.#services.log.error('STOMP connection error', { ...this.#names(), reason })
      this.#close()
    }
    this.#driver.abort(outcome)
    return true
  }

  facts(): ProtocolFacts {
    const { frames } = this
    return {
      protocol: this.#state === 'starting' ? 'STOMP' : `STOMP ${frames.version}`,
      details: { session_id: this.sessionId, version: frames.version, implicit_connect: this.config.implicitConnect },
      state: this.#state,
      channelMax: 0,
      frameMax: this.config.frameBytesMax,
      heartbeatSeconds: Math.floor(this.#heartbeats.receiveMs / 1000),
      clientProperties: [],
      ...this.#driver.traffic,
    }
  }

  refused(error: SessionError): void {
    if (error.kind === 'noSuchVhost' && error.vhost !== this.config.defaultVhost && isServerAddress(error.vhost)) {
      this.#openSession(this.config.defaultVhost)
      return
    }
    const headers = this.#otherReading
    this.#otherReading = undefined
    if (headers !== undefined) {
      this.#authenticate(headers)
      return
    }
    const refusal = new StompError('Bad CONNECT', stompErrorOf(error).message, causeOf(error))
    if (error.kind === 'loginRefused') this.#services.log.error(error.reason, { peer: this.#transport.facts.peerHost })
    if (error.kind === 'loginRefused' && error.delaysClose) {
      this.#client.recordClose('authenticationFailed', error.reason)
      this.#close()
      this.#driver.delayRefusal(() => {
        this.frames.error(refusal, undefined)
        this.#end()
      })
    } else this.fail(refusal, this.#firstFrame?.headers.get('receipt'))
  }

  outputDrained(): void {
    this.#session?.outputDrained()
    this.progressed()
  }

  holdInput(): void {
    this.#holds += 1
  }

  resumeInput(): void {
    this.#holds -= 1
    this.progressed()
  }

  /** STOMP cannot report an alarm. */
  blocked(): void {}

  forceClose(reason: string, cause: Cause): void {
    this.#client.recordClose(cause, reason)
    if (this.#session === undefined) this.#close()
    if (this.#state === 'closed') this.#client.destroy(cause, reason)
    else this.fail(new StompError('connection_forced', `CONNECTION_FORCED - ${reason}`, cause), undefined)
  }

  fail(error: StompError, receiptId: string | undefined): void {
    if (this.#state === 'closed') return
    const fields = { ...this.#names(), reason: `${error.summary}: ${error.message}` }
    if (error.isFatal) {
      this.#client.recordClose(error.refusalCause, fields.reason)
      this.#services.log.error('STOMP connection error', { ...fields, ...this.#client.closeFields })
      this.#close()
    } else {
      this.#services.log.debug('STOMP frame refused', fields)
      this.#client.record(error.refusalCause, 'nack', fields.reason)
    }
    this.#session?.abandonFrame()
    this.frames.error(error, receiptId)
    if (error.isFatal) this.#end()
  }

  get lastNackCause(): Cause {
    return this.#client.lastNackCause
  }

  /** STOMP-6. The session closes first, so that the wait for the `deferred` messages holds nothing but the socket. */
  disconnected(receiptId: string | undefined, deferred: DeferredParts): void {
    const respond = (): void => {
      if (this.#state === 'closed') return
      if (receiptId !== undefined && deferred.failure !== undefined) {
        this.fail(rejection('an earlier message', deferred.failure.limit, deferred.failure.cause), receiptId)
        return
      }
      if (receiptId !== undefined) this.frames.receipt(receiptId)
      this.#close()
      this.#end()
    }
    this.#client.close(() => {
      const isAwaited = receiptId !== undefined && this.#state !== 'closed' && !this.#driver.isTransportClosed
      if (!isAwaited || deferred.isSettled) {
        respond()
        return
      }
      const { timers } = this.#services
      const deadline = timers.after(RECEIPT_WAIT_MS_MAX, () => {
        deferred.onSettled = undefined
        if (this.#state !== 'closed') this.fail(stillWaiting(), receiptId)
      })
      deferred.onSettled = () => {
        deadline.cancel()
        timers.soon(respond)
      }
    })
  }

  /** Hot path. `idle` means that more input is needed. */
  #step(): 'idle' | 'working' | 'waiting' {
    if (this.#state === 'closed' || this.#state === 'opening' || this.#holds > 0 || !this.output.mayRespond())
      return 'waiting'
    const session = this.#session
    try {
      const progress = session?.proceed() ?? 'idle'
      if (progress === 'waiting' && session?.isReceiptBlocked === true) return this.#readAhead(session)
      if (progress !== 'idle') return progress
      const frame = this.#firstFrame ?? this.#takePassed() ?? this.#reader.next()
      this.#firstFrame = undefined
      if (frame === undefined) return !this.#driver.isTransportClosed && session?.browse() === true ? 'working' : 'idle'
      if (session === undefined) this.#logIn(frame)
      else session.execute(frame)
    } catch (error) {
      if (error instanceof InvariantError) throw error // A failed assertion stops the node.
      if (error instanceof StompError) this.fail(error, session?.receiptId)
      else {
        this.#services.log.error('connection crashed', { connection: this.#client.name, error })
        this.fail(stompErrorOf({ kind: 'internal', cause: error }), session?.receiptId)
      }
    }
    return 'working'
  }

  /** ALARM-2. Reads one frame, unless a frame other than a SEND with a receipt waits. */
  #readAhead(session: StompSession): 'working' | 'waiting' {
    const last = this.#passed.at(-1)?.frame
    if (last !== undefined && (last.command !== 'SEND' || !last.headers.has('receipt'))) return 'waiting'
    const frame = this.#reader.next()
    if (frame === undefined) return 'waiting'
    if (session.settleEarly(frame)) return 'working'

    let bytes = PASSED_FRAME_BYTES + frame.body.length
    for (const [name, value] of frame.headers) bytes += PASSED_HEADER_BYTES + name.length + value.length
    this.#passedLease.grow(bytes)
    this.#passed.push({ frame: copyOf(frame), bytes })
    return 'working'
  }

  #takePassed(): Frame | undefined {
    const passed = this.#passed.shift()
    if (passed !== undefined) this.#passedLease.shrink(passed.bytes)
    return passed?.frame
  }

  #logIn(frame: Frame): void {
    const isConnect = frame.command === 'CONNECT' || frame.command === 'STOMP'
    // Any web page can send an HTTP request to this port, with frames as its body.
    if (!isConnect && !(this.config.implicitConnect && /^[A-Z]+$/.test(frame.command)))
      throw new StompError(
        'Illegal command',
        `${quoted(frame.command)} before CONNECT: you must log in first`,
        'protocolError',
      )
    const headers: Headers = isConnect ? frame.headers : new Map()
    this.#state = 'opening'
    this.#firstFrame = copyOf(frame)
    this.frames.version = negotiateVersion(headers)
    this.#reader.version = this.frames.version
    this.#heartbeats = negotiateHeartbeats(headers)
    this.clientId = headers.get('client-id') || undefined
    if (isConnect) this.#otherReading = rabbitmqReading(frame, this.frames.version)
    this.#authenticate(headers)
  }

  #authenticate(headers: Headers): void {
    const vhost = headers.get('host') ?? this.config.defaultVhost
    authenticate(this.#client, this.#transport, headers, this.config, () => this.#openSession(vhost))
  }

  #openSession(vhost: string): void {
    this.#client.openSession(vhost, (session) => session.admitChannel((create) => this.#opened(session, create)))
  }

  #opened(session: Session, create: CreateChannel): void {
    const { sendMs, receiveMs, header } = this.#heartbeats
    const { product, version } = this.#services.config
    this.sessionId = randomName('session-', this.#services.secrets)
    this.#session = new StompSession(this, session, create)
    this.#state = 'running'
    this.#otherReading = undefined
    this.#reader.frameBytesMax = this.config.frameBytesMax
    this.#reader.checkIncomplete = (bytes) => {
      const error = session.checkFits(bytes)
      if (error !== undefined) throw stompErrorOf(error)
    }
    this.#services.log.info('STOMP connection opened', this.#names())
    this.#driver.loggedIn()
    this.#driver.setHeartbeats((receiveMs / 1000) * MISSED_INTERVALS, sendMs / 1000)
    if (this.#firstFrame?.command !== 'CONNECT' && this.#firstFrame?.command !== 'STOMP') return
    this.#firstFrame = undefined
    const server = this.config.hidesServer ? '' : `server:${product}/${version}\n`
    const headers = `${server}session:${this.sessionId}\nheart-beat:${header}\nversion:${this.frames.version}\n`
    this.frames.text(`CONNECTED\n${headers}\n${FRAME_END}`, 0)
  }

  /** Ends the session, which requeues its unacknowledged messages. No further frame is executed. */
  #close(): void {
    this.#state = 'closed'
    this.#reader.clear()
    this.#passed.length = 0
    this.#passedLease.release()
    this.#session?.close()
    if (this.#driver.isTransportClosed) this.#client.release()
    else {
      this.#client.close()
      this.#client.reading.releaseAll()
    }
  }

  /** Sends the remaining output and closes the transport, within the close timeout. */
  #end(): void {
    this.#isFlushing = true
    this.#driver.end(this.#services.config.closeTimeoutMs)
  }

  #names(): LogFields {
    const { name, user, vhost } = this.#client.facts()
    return { connection: name, user, vhost, ...this.#client.closeFields }
  }
}

/** A frame that stays valid when the next one is read. */
function copyOf(frame: Frame): Frame {
  return { ...frame, body: Buffer.from(frame.body) }
}
