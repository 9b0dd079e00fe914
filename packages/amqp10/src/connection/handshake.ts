/** The protocol headers, SASL (AMQP 1.0 §5.3) and the exchange of open. SASL is required, as in RabbitMQ. */
import { type MapEntry, stringValue, symbolValue, toFieldTable, type Value } from '@warren/amqp10-codec'
import type { FieldTable } from '@warren/codec'
import type { Broker, ClientConnection, Session, SessionError } from '@warren/session'
import { ConnectionError } from '../frames/errors.ts'
import { FRAME_AMQP, FRAME_SASL } from '../frames/frame-reader.ts'
import { type Amqp10FrameWriter, FRAME_BYTES_MIN } from '../frames/frame-writer.ts'
import { Code, type Fields, required, symbols, UINT_MAX, uint } from '../frames/performatives.ts'
import type { Amqp10Config } from '../links/link-host.ts'

const SASL_HEADER = Buffer.from('AMQP\x03\x01\x00\x00', 'latin1')
const AMQP_HEADER = Buffer.from('AMQP\x00\x01\x00\x00', 'latin1')
/** RabbitMQ's own AMQP 1.0 clients refuse a version below 4.0, and tie filters and direct reply-to to 4.2. */
const REPORTED_VERSION = '4.2.0'
const CAPABILITIES = ['LINK_PAIR_V1_0', 'ANONYMOUS-RELAY', 'DELAYED_DELIVERY', 'SHARED-SUBS']
/** A client that desires this capability is refused while another such connection has its container id. */
const SOLE_CONNECTION = 'sole-connection-for-container'
/** Tells the client that a close follows the open. */
const REFUSED: Value = {
  type: 'map',
  value: [[symbolValue('amqp:connection-establishment-failed'), { type: 'boolean', value: true }]],
}
/** The connection timer ticks twice a second. */
const IDLE_MS_MIN = 1_000
/** Applies if `frame_max` is 0, and to the frames that Warren sends. */
const FRAME_BYTES_MAX = 1_048_576
const VHOST_PREFIX = 'vhost:'

export interface HandshakeHost {
  readonly broker: Broker
  readonly config: Amqp10Config
  readonly client: ClientConnection
  readonly frames: Amqp10FrameWriter
  writeHeader(header: Buffer): void
  expectHeader(): void
  /** The client has asked for a protocol that is not available at this point. */
  refuseHeader(): void
  opened(session: Session): void
}

export class Amqp10Handshake {
  state: 'starting' | 'tuning' | 'opening' | 'running' = 'starting'
  containerId = ''
  clientProperties: FieldTable = []
  /** The client's idle time-out; 0 if it has none. */
  idleMs = 0
  readonly frameBytesMax: number
  readonly #host: HandshakeHost
  /** The mechanism that waits for a response. */
  #challenged: string | undefined = undefined
  #hasSentOpen = false
  #namesVhost = false

  constructor(host: HandshakeHost) {
    this.#host = host
    this.frameBytesMax = host.broker.services.config.frameMax || FRAME_BYTES_MAX
  }

  header(header: Buffer): void {
    const { client, config, frames } = this.#host
    const expected = this.state === 'starting' ? SASL_HEADER : AMQP_HEADER
    this.#host.writeHeader(expected)
    if (!header.equals(expected)) this.#host.refuseHeader()
    else if (this.state === 'tuning') this.state = 'opening'
    else {
      const mechanisms = [...client.login.mechanisms, ...(config.anonymousLogin === undefined ? [] : ['ANONYMOUS'])]
      frames.performative(0, Code.saslMechanisms, [symbols(mechanisms)], FRAME_SASL)
    }
  }

  receive(type: number, code: number, fields: Fields): void {
    const isSasl = type === FRAME_SASL && this.state === 'starting'
    if (isSasl && code === Code.saslInit && this.#challenged === undefined) {
      this.#authenticate(required(fields.text(0), 'mechanism'), fields.binary(1))
    } else if (isSasl && code === Code.saslResponse && this.#challenged !== undefined) {
      this.#authenticate(this.#challenged, required(fields.binary(0), 'response'))
    } else if (type === FRAME_AMQP && this.state === 'opening' && code === Code.open) this.#open(fields)
    else throw new ConnectionError('illegal-state', 'unexpected frame during the handshake')
  }

  sendOutcome(isAuthenticated: boolean): void {
    this.#host.frames.performative(0, Code.saslOutcome, [{ type: 'ubyte', value: isAuthenticated ? 0 : 1 }], FRAME_SASL)
  }

  /**
   * RabbitMQ refuses a vhost by closing the socket, and its clients, which name the vhost, take any open for a success:
   * the Python client then reconnects forever, and the Java client reports a missing version.
   */
  isRefusedSilently({ kind }: SessionError): boolean {
    const isVhostRefused = this.state === 'opening' && (kind === 'noSuchVhost' || kind === 'vhostAccessRefused')
    return isVhostRefused && this.#namesVhost
  }

  /** A close must follow an open, so a connection that is refused gets one too, with none of the limits. */
  sendOpen(): void {
    if (this.#hasSentOpen) return
    this.#hasSentOpen = true
    const { broker, config, frames } = this.#host
    const { heartbeatSeconds } = broker.services.config
    const optional: readonly (Value | undefined)[] = [
      undefined,
      uint(this.frameBytesMax),
      { type: 'ushort', value: config.sessionsMax - 1 },
      // Half the heartbeat timeout, as in RabbitMQ. The real limit is larger, as §2.4.5 recommends.
      heartbeatSeconds === 0 ? undefined : uint(heartbeatSeconds * 500),
      undefined,
      undefined,
      symbols([...CAPABILITIES, SOLE_CONNECTION]),
      undefined,
      serverProperties(broker),
    ]
    const fields = this.state === 'running' ? optional : [...optional.slice(1).map(() => undefined), REFUSED]
    frames.performative(0, Code.open, [stringValue(broker.clusterName), ...fields])
  }

  #authenticate(mechanism: string, response: Buffer | undefined): void {
    const { client, config, frames } = this.#host
    const authenticated = (): void => {
      this.state = 'tuning'
      this.sendOutcome(true)
      this.#host.expectHeader()
    }
    if (mechanism === 'ANONYMOUS' && config.anonymousLogin !== undefined) {
      client.login.authenticate(mechanism, config.anonymousLogin, authenticated)
    } else if (response === undefined && mechanism === 'PLAIN') {
      this.#challenged = mechanism
      frames.performative(0, Code.saslChallenge, [{ type: 'binary', value: Buffer.alloc(0) }], FRAME_SASL)
    } else client.login.authenticateSasl(mechanism, response ?? Buffer.alloc(0), authenticated)
  }

  #open(fields: Fields): void {
    const { client, config, frames } = this.#host
    const hostname = fields.text(1) ?? ''
    const frameBytesMax = fields.number(2) ?? UINT_MAX
    const idleMs = fields.number(4) ?? 0
    this.containerId = required(fields.text(0), 'container-id')
    this.clientProperties = toFieldTable(fields.map(9))
    if (frameBytesMax < FRAME_BYTES_MIN)
      throw new ConnectionError('frame-size-too-small', `max-frame-size must be at least ${FRAME_BYTES_MIN}`)
    if (idleMs > 0 && idleMs < IDLE_MS_MIN)
      throw new ConnectionError('not-allowed', `idle-time-out must be 0 or at least ${IDLE_MS_MIN} ms`)
    frames.frameBytesMax = Math.min(frameBytesMax, FRAME_BYTES_MAX)
    this.idleMs = idleMs
    this.#namesVhost = hostname.startsWith(VHOST_PREFIX)
    const vhost = this.#namesVhost ? hostname.slice(VHOST_PREFIX.length) : config.defaultVhost
    const isSole = fields.symbols(8).includes(SOLE_CONNECTION)
    if (isSole) client.uniqueId = this.containerId
    client.openSession(vhost, (session) => {
      this.state = 'running'
      this.sendOpen()
      this.#host.opened(session)
    })
  }
}

function serverProperties({ services, clusterName, nodeName }: Broker): Value {
  const { config } = services
  const properties = {
    product: config.product,
    version: REPORTED_VERSION,
    product_name: config.ownProduct,
    product_version: config.ownVersion,
    node: nodeName,
    cluster_name: clusterName,
    platform: config.platform,
    copyright: config.copyright,
    information: config.information,
  }
  const entries = Object.entries(properties).map(([key, text]): MapEntry => [symbolValue(key), stringValue(text)])
  return { type: 'map', value: entries }
}
