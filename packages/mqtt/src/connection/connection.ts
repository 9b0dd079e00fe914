/**
 * One client's connection, from accept to close. `receive` never throws because of a client's input.
 *
 * MQTTCONN-1 Any error closes this connection and no other. An MQTT 5.0 client first gets the reason code, in CONNACK
 * before it is accepted and in DISCONNECT afterwards. An MQTT 3 client gets a CONNACK if a return code fits.
 * MQTTCONN-2 No packet is processed after an error or a DISCONNECT, and none is sent after the server's last.
 * MQTTCONN-3 Packets that preceded the end of the transport are processed (FINISH-1 to FINISH-3).
 * MQTTCONN-4 The will is published unless the client has sent DISCONNECT with the reason code 0.
 * MQTTCONN-5 While the broker does not read, the keep-alive does not close the connection.
 * MQTTCONN-6 A takeover waits for the packets that precede a DISCONNECT. Without a DISCONNECT it waits only for the
 * read-ahead.
 * MQTTCONN-7 If that wait is long, the client gets CONNACK and PINGRESP before its session opens, so that it does not
 * time out. Its will applies from CONNACK on. Its other packets take effect only after those of its earlier connections.
 * MQTTCONN-8 The answer to DISCONNECT is the close of the socket, so that waits as in CLOSE-1.
 */
import { EMPTY_TABLE } from '@warren/codec'
import { type Cause, InvariantError, type LogFields } from '@warren/kernel'
import {
  type Broker,
  type ClientConnection,
  ConnectionDriver,
  type DrivenSink,
  type Outbox,
  type Protocol,
  type ProtocolConnection,
  type ProtocolFacts,
  type Session,
  type SessionError,
  type Transport,
} from '@warren/session'
import { readConnect, readProtocolLevel } from '../codec/connect-packet.ts'
import type { MqttFieldReader } from '../codec/field-reader.ts'
import { MqttError, protocolError, Reason, reasonStringOf } from '../codec/mqtt-error.ts'
import { type PacketHandler, PacketIntake } from '../codec/packet-intake.ts'
import { CONNECT, PUBLISH, TYPE_MASK, type Version } from '../codec/packet-types.ts'
import { NO_PROPERTIES, type Properties } from '../codec/properties.ts'
import { encodeConnack, encodeDisconnect } from '../codec/server-packets.ts'
import { type ClientHost, ConnectedClient } from './connected-client.ts'
import { DelayedOpening } from './delayed-opening.ts'
import { chooseClientId, chooseLogin } from './login.ts'
import type { MqttConfig } from './mqtt-config.ts'
import { ReadAhead } from './read-ahead.ts'
import { toMqttError } from './session-errors.ts'
import { SharedState } from './shared-state.ts'
import {
  agreeTerms,
  clientProperties,
  connackProperties,
  PACKET_BYTES_MAX,
  PROTOCOL_TITLES,
  packetBytesMaxOf,
  type Terms,
} from './terms.ts'

/** How long a client has to read the last packet and close its end. */
const LINGER_MS = 3_000
/** A client may send nothing for this many keep-alive periods (MQTT-3.1.2-22). */
const MISSED_KEEP_ALIVES = 1.5
/** After this much input within a second, more can be on its way although all that has arrived is processed. */
const BURST_BYTES_MIN = 8_192
/** The unprocessed input of a read-ahead while the node's memory for input is used up: one read. */
const READ_AHEAD_BYTES_MIN = 262_144
const NAMES = { name: 'mqtt', metricsLabel: 'mqtt', isExemptFromChannelRules: true } as const

export function mqttProtocol(config: MqttConfig): Protocol {
  const shared = new SharedState(config)
  return { ...NAMES, title: 'MQTT', accept: (transport, broker) => new Connection(shared, broker, transport) }
}

/** `opening`: from CONNECT until the session is open. `closing`: until the transport has closed. */
type ConnectionState = 'starting' | 'opening' | 'running' | 'closing' | 'closed'

class Connection implements ProtocolConnection, DrivenSink, PacketHandler, ClientHost {
  readonly output: Outbox
  readonly #shared: SharedState
  readonly #broker: Broker
  readonly #transport: Transport
  readonly #connection: ClientConnection
  readonly #driver: ConnectionDriver
  readonly #intake: PacketIntake
  #state: ConnectionState = 'starting'
  /** Until CONNECT states them, the forms that every client understands. */
  #version: Version = 4
  #packetBytesMax = PACKET_BYTES_MAX
  #terms: Terms | undefined = undefined
  #session: Session | undefined = undefined
  #client: ConnectedClient | undefined = undefined
  /** Set once a takeover waits for this connection. `abandon` ends the connection, so that the takeover proceeds. */
  #takeover: { readonly readAhead: ReadAhead; readonly abandon: () => void } | undefined = undefined
  /** Set while the session waits for an earlier connection of the client. */
  #delay: DelayedOpening | undefined = undefined
  /** The Session Present flag of CONNACK. Undefined until that is sent. */
  #reportedPresent: boolean | undefined = undefined
  /** The input since the last tick and in the period before it, which shows a client in the middle of a burst. */
  #recentBytes = 0
  #earlierBytes = 0
  /** The time of the last input, or of an early CONNACK, to which the client may respond. */
  #activeAtMs = 0

  constructor(shared: SharedState, broker: Broker, transport: Transport) {
    const { config } = shared
    this.#shared = shared
    this.#broker = broker
    this.#transport = transport
    const loginTimeoutMs = transport.facts.isWebSocket ? config.webSocketLoginTimeoutMs : config.loginTimeoutMs
    this.#driver = new ConnectionDriver(broker, NAMES, transport, this, loginTimeoutMs)
    this.output = this.#driver.output
    this.#connection = this.#driver.client
    this.#intake = new PacketIntake(this, config.packetBytesMaxUnauthenticated, this.#connection.input)
  }

  receive(chunk: Buffer, length: number): void {
    const readAhead = this.#takeover?.readAhead
    // Reading can no longer be paused, so nothing more is buffered.
    if (readAhead?.hasEnded === true || this.#client?.isDisconnecting === true) return

    this.#recentBytes += length
    this.#activeAtMs = this.#broker.services.clock.nowMs()
    this.#driver.received(length)
    this.#intake.receive(chunk, length)
    this.#delay?.received()
    this.#driver.pauseForResponses()
    this.#connection.inputHandled(length)
    readAhead?.received(length)
  }

  transportClosed(error?: Error): void {
    this.#driver.transportClosed()
    const isServed = this.#state === 'opening' || this.#state === 'running'
    const hasInput = isServed && this.#intake.isPaused
    if (hasInput) this.#driver.finishInput(this.#hasDisconnect() ? 'orderly' : 'lost')
    if (hasInput && !this.#driver.mustDiscardInput) this.#takeover?.readAhead.end()
    else this.#leave(error)
  }

  /** A takeover waits for the packets that precede a DISCONNECT, and otherwise only for the read-ahead. */
  finishBeforeTakeover(abandon: () => void): boolean {
    const { reading, account, isBlocked } = this.#connection
    const isHeld = isBlocked || this.awaitsPredecessor || this.#transport.hasHeldInput === true
    const isQueued = reading.waitingBytes > 0 || this.#transport.isInputDelayed === true
    const wasDelayed = isHeld || reading.isPaused || isQueued
    // A half-open connection can have stopped in the middle of a packet.
    const isCutOff = this.#isMidPacket && this.#recentBytes + this.#earlierBytes === 0
    const mayHaveInput = this.#isInBurst || wasDelayed || (this.#intake.pendingBytes > 0 && !isCutOff)
    // Only memory limits the connections of a client that does not wait for CONNACK.
    const isAdmitted = this.#reportedPresent !== undefined || !account.isFull('input')
    if (!mayHaveInput || !isAdmitted) return false

    const readAhead = new ReadAhead({
      timers: this.#broker.services.timers,
      transport: this.#transport,
      reading,
      silentMs: this.#broker.services.clock.nowMs() - this.#activeAtMs,
      isFull: () => this.#intake.pendingBytes > READ_AHEAD_BYTES_MIN && account.isFull('input'),
      mayWaitInSocket: () => this.#mayWaitInSocket,
      pause: isHeld ? 'lasting' : wasDelayed ? 'brief' : 'none',
      endsWithinPacket: () => this.#intake.endsWithinPacket(),
      isInBurst: () => this.#isInBurst,
      ended: () => (this.#hasDisconnect() ? this.#driver.finishInput('orderly') : abandon()),
    })
    this.#takeover = { readAhead, abandon }
    if (this.#driver.isTransportClosed) readAhead.end()
    else reading.releaseAll()
    return true
  }

  openingDelayed(isPresent: () => boolean): void {
    if (this.#state !== 'opening') return
    this.#delay ??= new DelayedOpening({
      timers: this.#broker.services.timers,
      reading: this.#connection.reading,
      intake: this.#intake,
      output: this.output,
      sendConnack: () => this.#sendEarlyConnack(isPresent()),
    })
  }

  get lastNackCause(): Cause {
    return this.#connection.lastNackCause
  }

  get hasSuccessor(): boolean {
    return this.#takeover !== undefined
  }

  get awaitsPredecessor(): boolean {
    return this.#delay !== undefined
  }

  packet(first: number, buffer: Buffer, start: number, end: number): void {
    const reader = this.#shared.reader.begin(buffer, start, end)
    if (this.#client !== undefined) this.#client.receive(first, reader)
    else {
      this.packetBegun(first)
      this.#connect(reader)
    }
  }

  packetBegun(first: number): void {
    if (this.#state === 'starting' && first !== CONNECT) throw protocolError('the first packet is not CONNECT')
    // During an alarm the rest of a message is not read.
    if ((first & TYPE_MASK) === PUBLISH) this.#session?.holdsPublishes()
  }

  accepted(isSessionPresent: boolean): void {
    this.#endDelay()
    if (this.#reportedPresent === true && !isSessionPresent && !this.#hasDisconnect()) {
      // Only another CONNACK makes the client subscribe again.
      this.failed(
        new MqttError(
          Reason.unspecifiedError,
          "the session has ended with the client's earlier connection",
          'queueDeleted',
        ),
      )
    }
    this.#sendConnack(isSessionPresent)
    if (this.#state !== 'opening') return
    this.#state = 'running'
    this.#connection.announce(true)
    this.#broker.services.log.info('connection opened', this.#names())
  }

  disconnectDelayed(): void {
    if (this.#state === 'running') this.#driver.finishInput('orderly')
  }

  disconnected(reasonCode: number): void {
    const code = reasonCode === Reason.success ? '' : ` with reason code 0x${reasonCode.toString(16).padStart(2, '0')}`
    this.#client?.session.disconnected(`the client sent DISCONNECT${code}`)
    this.#broker.services.log.info('connection closed', this.#names())
    if (this.#driver.isTransportClosed) this.#end()
    else this.#endAfterDelivery()
  }

  failed(thrown: unknown): void {
    if (thrown instanceof InvariantError) throw thrown // A failed assertion stops the node.
    if (this.#state === 'closing' || this.#state === 'closed') return
    const error = thrown instanceof MqttError ? thrown : toMqttError({ kind: 'internal', cause: thrown })
    const { log } = this.#broker.services
    this.#connection.recordClose(error.refusalCause, error.message)
    const fields = { ...this.#names(), reason: error.message }
    if (error.cause !== undefined) log.error('connection crashed', { ...fields, error: error.cause })
    else log.warn(this.#state === 'running' ? 'connection closed by the broker' : 'connection refused', fields)
    this.#client?.session.disconnected(`closed by the broker: ${error.message}`)
    this.#report(error)
    this.#end()
  }

  refused(error: SessionError): void {
    if (error.kind !== 'loginRefused') {
      this.failed(toMqttError(error))
      return
    }
    this.#broker.services.log.error(error.reason, { peer: this.#transport.facts.peerHost })
    if (!error.delaysClose) {
      this.failed(toMqttError(error))
      return
    }
    this.#connection.recordClose('authenticationFailed', error.reason)
    this.#intake.stop()
    this.#driver.delayRefusal(() => this.failed(toMqttError(error)))
  }

  forceClose(reason: string, cause: Cause): void {
    if (this.#state === 'starting' || this.#state === 'closing') this.#connection.destroy(cause, reason)
    else
      this.failed(
        new MqttError(this.#broker.isStopped ? Reason.serverShuttingDown : Reason.administrativeAction, reason, cause),
      )
  }

  outputDrained(): void {
    this.#client?.session.outputDrained()
  }

  get isConsuming(): boolean {
    return (this.#client?.session.subscriptionCount ?? 0) > 0
  }

  holdInput(): void {
    this.#intake.hold()
  }

  resumeInput(): void {
    this.#intake.resume()
    if (this.#driver.isTransportClosed && !this.#intake.isPaused) this.#leave(undefined)
  }

  blocked(): void {
    // MQTT cannot tell a client that it is blocked.
  }

  tick(nowMs: number, stallMs: number): boolean {
    const { isPaused } = this.#connection.reading
    if (!isPaused) {
      this.#earlierBytes = this.#recentBytes
      this.#recentBytes = 0
    }

    if (this.#hasSendTimedOut(nowMs)) {
      this.failed(
        new MqttError(
          Reason.unspecifiedError,
          'the client does not read (mqtt.tcp_listen_options.send_timeout)',
          'stalledReader',
        ),
      )
      this.#connection.destroy('stalledReader')
      return true
    }
    const outcome = this.#driver.check(nowMs, stallMs, isPaused || this.awaitsPredecessor)
    if (outcome === 'peerDead')
      this.failed(
        new MqttError(
          Reason.keepAliveTimeout,
          'no packet within one and a half keep-alive periods',
          'missedHeartbeats',
        ),
      )
    else if (outcome !== 'deadlinePassed') return outcome === 'refused'
    else if (this.#driver.isTransportClosed) this.#leave(undefined)
    else if (this.#state === 'closing') this.#driver.abort(outcome)
    else if (this.#takeover !== undefined) this.#takeover.abandon()
    else {
      this.#broker.services.log.error('handshake timeout', {
        connection: this.#connection.name,
        ...this.#connection.closeFields,
      })
      this.#stop()
      this.#driver.abort(outcome)
    }
    return true
  }

  facts(): ProtocolFacts {
    const terms = this.#terms
    const session = this.#client?.session
    return {
      state: this.#state,
      protocol: terms === undefined ? 'MQTT' : PROTOCOL_TITLES[terms.version],
      channelMax: 0,
      frameMax: 0,
      heartbeatSeconds: terms?.keepAliveSeconds ?? 0,
      clientProperties: terms === undefined ? EMPTY_TABLE : clientProperties(terms),
      details: {
        client_id: terms?.clientId ?? '',
        clean_sess: terms?.cleanStart ?? true,
        will_msg: terms?.will !== undefined,
        exchange: this.#shared.config.exchange,
        prefetch: terms?.receiveMaximum ?? 0,
        subscriptions: session?.subscriptionCount ?? 0,
        messages_unacknowledged: session?.unacknowledgedCount ?? 0,
      },
      ...this.#driver.traffic,
    }
  }

  get #isInBurst(): boolean {
    return this.#recentBytes + this.#earlierBytes >= BURST_BYTES_MIN
  }

  get #isMidPacket(): boolean {
    return this.#intake.pendingBytes > 0 && !this.#intake.isPaused
  }

  get #mayWaitInSocket(): boolean {
    // As in RabbitMQ, a publisher waits for the end of an alarm. That end may depend on the successor of a consumer.
    if (this.#connection.isBlocked) return !this.isConsuming
    return !this.#isMidPacket // Waiting for the rest of a packet frees no memory.
  }

  #hasDisconnect(): boolean {
    return this.#client?.isDisconnecting === true || this.#intake.hasPendingDisconnect()
  }

  /** MQTTCONN-7. Without memory for more input, the missing CONNACK is the only backpressure on the client. */
  #sendEarlyConnack(isSessionPresent: boolean): boolean {
    const session = this.#client?.session
    if (this.#connection.account.isFull('input') || session?.mayAcceptEarly !== true) return false

    this.#sendConnack(isSessionPresent)
    if (this.#state === 'opening') session.acceptedEarly()
    this.#activeAtMs = this.#broker.services.clock.nowMs()
    return true
  }

  #endDelay(): void {
    this.#delay?.end()
    this.#delay = undefined
  }

  /** Does nothing if the client has had its CONNACK. */
  #sendConnack(isSessionPresent: boolean): void {
    if (this.#state !== 'opening' || this.#terms === undefined || this.#reportedPresent !== undefined) return
    const properties = connackProperties(this.#terms, this.#shared.config)
    const isSent = this.#send(encodeConnack(this.#version, Reason.success, isSessionPresent, properties))
    if (isSent) this.#reportedPresent = isSessionPresent
    else
      this.failed(
        new MqttError(Reason.packetTooLarge, "CONNACK exceeds the client's Maximum Packet Size", 'messageTooLarge'),
      )
  }

  #hasSendTimedOut(nowMs: number): boolean {
    const { sendTimeoutMs } = this.#shared.config
    if (sendTimeoutMs === undefined || this.#state !== 'running' || this.#transport.facts.isWebSocket) return false
    return this.output.stalledMs(nowMs) > sendTimeoutMs
  }

  /** From here to CONNACK, every wait holds the input. */
  #connect(reader: MqttFieldReader): void {
    const shared = this.#shared
    const { facts } = this.#transport
    const level = readProtocolLevel(reader)
    this.#state = 'opening'
    this.#version = level.version
    const packet = readConnect(reader, level.version)
    this.#packetBytesMax = packetBytesMaxOf(packet)
    if (packet.properties.authenticationMethod !== undefined)
      throw new MqttError(
        Reason.badAuthenticationMethod,
        'enhanced authentication is not supported',
        'authenticationFailed',
      )
    const clientId = chooseClientId(this.#broker, shared.config, facts, packet, level.version)
    const terms = agreeTerms(shared, level, packet, clientId)
    this.#terms = terms
    const { credentials, vhost } = chooseLogin(this.#broker, shared, facts, packet)
    const authenticated = (): void => this.#connection.openSession(vhost, (session) => this.#open(session, terms))
    this.#connection.mqtt = { clientId, vhost }
    if (credentials === undefined) this.#connection.login.authenticateByCertificate(authenticated)
    else this.#connection.login.authenticate('PLAIN', credentials, authenticated)
  }

  #open(session: Session, terms: Terms): void {
    this.#session = session
    this.#intake.packetBytesMax = this.#shared.config.packetBytesMax
    this.#intake.checkIncomplete = (bytes) => {
      const error = session.checkFits(bytes)
      if (error !== undefined) throw toMqttError(error)
    }
    this.#driver.loggedIn()
    this.#driver.setHeartbeats(terms.keepAliveSeconds * MISSED_KEEP_ALIVES, 0)
    this.#client = new ConnectedClient(this.#shared, this, terms, this.#broker, session)
  }

  /** Sends the packet that tells the client of the error, if its version has one (MQTTCONN-1). */
  #report({ reason, message }: MqttError): void {
    const isAccepted = this.#reportedPresent !== undefined
    if (isAccepted && this.#version !== 5) return
    const encode = (properties: Properties): Buffer | undefined =>
      isAccepted ? encodeDisconnect(reason, properties) : encodeConnack(this.#version, reason, false, properties)
    if (!this.#send(encode({ reasonString: reasonStringOf(message) }))) this.#send(encode(NO_PROPERTIES))
  }

  /** Returns false if there is no packet, or the client does not accept its size. */
  #send(packet: Buffer | undefined): boolean {
    if (packet === undefined || packet.length > this.#packetBytesMax) return false
    this.output.append(packet)
    return true
  }

  /** Sends the remaining output and closes the transport. */
  #end(): void {
    this.output.flush()
    this.#stop()
    if (this.#driver.isTransportClosed) this.#leave(undefined)
    else this.#driver.end(LINGER_MS)
  }

  /** MQTTCONN-8. Reading pauses meanwhile, because the socket would close as soon as the client's end is read. */
  #endAfterDelivery(): void {
    let isDelivered = false
    this.output.flush()
    this.#driver.setDeadline(this.#broker.services.config.closeTimeoutMs)
    this.#endActivity(() => {
      isDelivered = true
      if (this.#driver.isTransportClosed) return
      this.#driver.beginClose(LINGER_MS)
      this.#driver.end(LINGER_MS)
    })
    if (!isDelivered) this.#connection.reading.pauseForClose(true)
  }

  #stop(): void {
    this.#endActivity()
    this.#driver.beginClose(LINGER_MS)
  }

  /** Ends all input, output and session activity (MQTTCONN-2, MQTTCONN-4). `done` is as in `ClientConnection.close`. */
  #endActivity(done?: () => void): void {
    this.#state = 'closing'
    this.#endDelay()
    this.#takeover?.readAhead.cancel()
    this.#intake.stop()
    this.output.close()
    this.#client?.close()
    this.#connection.close(done)
    this.#connection.announce(false)
  }

  /** Removes the connection from the node, once the transport has closed. */
  #leave(error: Error | undefined): void {
    if (this.#state === 'closed') return
    if (this.#state === 'running') {
      const fields = { ...this.#names(), ...(error === undefined ? {} : { reason: error.message }) }
      this.#broker.services.log.warn('client closed the TCP connection unexpectedly', fields)
      const cause = error === undefined ? '' : `: ${error.message}`
      this.#client?.session.disconnected(`the network connection closed without DISCONNECT${cause}`)
    }
    this.#stop()
    this.#state = 'closed'
    this.#connection.release()
  }

  #names(): LogFields {
    const { user = '', vhost = '' } = this.#session ?? {}
    return {
      connection: this.#connection.name,
      user,
      vhost,
      client_id: this.#terms?.clientId ?? '',
      ...this.#connection.closeFields,
    }
  }
}
