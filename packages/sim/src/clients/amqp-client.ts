/**
 * An AMQP 0-9-1 connection to a simulated node. The client runs in the node's process and without network delay, so the checks
 * see each delivery when the broker sends it, and the client disappears when the node crashes.
 */
import { AMQP_0_9_1 } from '@warren/amqp'
import {
  type BasicProperties,
  ByteWriter,
  bool,
  decodeMethod,
  decodeProperties,
  encodeBodyFrames,
  encodeContentHeader,
  encodeMethodFrame,
  FRAME_HEARTBEAT,
  FrameScanner,
  hasContent,
  type Method,
  readU64,
} from '@warren/codec'
import { assert, type Timers } from '@warren/kernel'
import type { ProtocolConnection, Transport } from '@warren/session'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { SimReader } from '../network/sim-reader.ts'
import { SubscriptionWatch } from './subscription-watch.ts'

/** A simulated node accepts this password for every user. */
export const PASSWORD = 'guest'
const FRAME_BYTES_MAX = 131_072
/** A content header starts with the class (2 bytes), the weight (2) and the body size (8); the properties follow. */
const BODY_SIZE_OFFSET = 4
const PROPERTIES_OFFSET = 12

export interface Content {
  readonly properties: BasicProperties
  readonly body: Buffer
}

export interface ClientListener {
  /** The handshake is complete. */
  opened(): void
  received(channel: number, method: Method, content: Content | undefined): void
  /** The broker closed the connection or one of its channels. The client then drops the whole connection. */
  closed(reason: string): void
  /**
   * A consumer was cancelled because its queue was deleted or its node is gone. No other cancel reaches the listener,
   * because client libraries do not recover from one.
   */
  queueLost?(): void
}

interface PartialContent {
  readonly channel: number
  readonly method: Method
  readonly parts: Buffer[]
  properties: BasicProperties | undefined
  missingBytes: number
}

export function framesOf(channel: number, method: Method, content?: Content): Buffer {
  const writer = new ByteWriter()
  encodeMethodFrame(method, channel, writer)
  if (content !== undefined) {
    encodeContentHeader(content.properties, content.body.length, channel, writer)
    encodeBodyFrames(content.body, channel, FRAME_BYTES_MAX - 8, writer)
  }
  return writer.toBuffer()
}

export class AmqpClient implements Transport {
  readonly facts = { peerHost: '127.0.0.1', peerPort: 0, host: '127.0.0.1', port: 5672 }
  /** The time for which each write of the broker stays unread. It must not change once the broker has written. */
  readDelayMs = 0
  readonly #host: SimBroker
  readonly #vhost: string
  readonly #timers: Timers
  readonly #listener: ClientListener
  readonly #user: string
  readonly #watch: SubscriptionWatch
  #connection: ProtocolConnection | undefined
  readonly #scanner = new FrameScanner(FRAME_BYTES_MAX)
  readonly #reader: SimReader
  #content: PartialContent | undefined = undefined
  #isPaused = false
  /** With an I/O thread's lag, a read that is under way still arrives after a pause. */
  #hasReadUnderWay = false
  #isFlushScheduled = false
  #isDestroyed = false

  constructor(host: SimBroker, listener: ClientListener, vhost = '/', user = 'guest') {
    this.#host = host
    this.#vhost = vhost
    this.#user = user
    this.#watch = new SubscriptionWatch(host, vhost)
    this.#timers = host.timers
    this.#listener = listener
    this.#reader = new SimReader(host, () => this.#scheduleFlush())
    if (host.listeners.isClosed) this.#timers.soon(() => this.#close('connection refused'))
    else this.#connection = AMQP_0_9_1.accept(this, host.broker)
    this.#enqueue(Buffer.from('AMQP\0\0\x09\x01', 'latin1'))
  }

  /** True while the broker applies back-pressure. */
  get isPaused(): boolean {
    return this.#isPaused
  }

  send(channel: number, method: Method, content?: Content): void {
    this.#enqueue(framesOf(channel, method, content))
    if (method.kind === 'basic.consume' && !this.#isDestroyed) this.#watch.subscribed(method.consumerTag, method.queue)
  }

  write(buffer: Buffer, done: () => void): void {
    this.#host.output(this, () => this.#write(buffer, done), done)
  }

  #write(buffer: Buffer, done: () => void): void {
    const read = (): void => {
      const bytes = Buffer.from(buffer)
      done()
      if (this.#isDestroyed) return
      this.#scanner.feed(bytes, bytes.length)
      while (!this.#isDestroyed && this.#scanner.next() !== 0) this.#readFrame()
      assert(this.#scanner.error === undefined, 'the broker sends well-formed frames')
    }
    if (this.readDelayMs > 0) this.#timers.after(this.readDelayMs, read)
    else this.#timers.soon(read)
  }

  pauseReading(): void {
    this.#isPaused = true
    this.#hasReadUnderWay = this.#host.ioLagMs > 0 && this.#isFlushScheduled
  }

  resumeReading(): void {
    this.#isPaused = false
    this.#scheduleFlush()
  }

  end(): void {
    this.#host.afterIoLag(() => this.destroy())
  }

  /** Drops the socket. Frames that the broker has not read yet are lost. */
  destroy(): void {
    this.#close('socket closed')
  }

  #close(reason: string): void {
    if (this.#isDestroyed) return
    this.#isDestroyed = true
    this.#watch.closed()
    this.#listener.closed(reason)
    this.#host.afterIoLag(() => {
      this.#connection?.transportClosed(undefined)
      this.#connection = undefined
    })
  }

  #enqueue(bytes: Buffer): void {
    this.#reader.push(bytes)
    this.#scheduleFlush()
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    this.#host.afterIoLag(() => {
      const mayRead = !this.#isPaused || this.#hasReadUnderWay
      this.#isFlushScheduled = false
      this.#hasReadUnderWay = false
      if (!mayRead || this.#isDestroyed) return
      this.#reader.read((bytes) => this.#isDestroyed || this.#connection?.receive(bytes, bytes.length))
    })
  }

  #readFrame(): void {
    const { type, channel, buffer, payloadStart, payloadEnd } = this.#scanner
    if (type === FRAME_HEARTBEAT) return
    const content = this.#content
    if (content === undefined) {
      const method = decodeMethod(buffer, payloadStart, payloadEnd)
      assert(method.ok, 'the broker sends well-formed methods')
      if (!hasContent(method.value.kind)) this.#handleMethod(channel, method.value)
      else this.#content = { channel, method: method.value, parts: [], properties: undefined, missingBytes: 0 }
      return
    }
    if (content.properties === undefined) {
      const properties = decodeProperties(buffer, payloadStart + PROPERTIES_OFFSET, payloadEnd)
      assert(properties.ok, 'the broker sends well-formed properties')
      content.properties = properties.value
      content.missingBytes = readU64(buffer, payloadStart + BODY_SIZE_OFFSET)
    } else {
      content.parts.push(Buffer.from(buffer.subarray(payloadStart, payloadEnd)))
      content.missingBytes -= payloadEnd - payloadStart
    }
    if (content.missingBytes > 0) return
    this.#content = undefined
    const { method, properties, parts } = content
    if (method.kind === 'basic.deliver') this.#watch.delivered(method.consumerTag)
    this.#listener.received(content.channel, method, { properties, body: Buffer.concat(parts) })
  }

  #handleMethod(channel: number, method: Method): void {
    if (method.kind === 'connection.start') {
      const capabilities = [{ name: 'consumer_cancel_notify', value: bool(true) }]
      this.send(0, {
        kind: 'connection.start-ok',
        clientProperties: [{ name: 'capabilities', value: { type: 'table', value: capabilities } }],
        mechanism: 'PLAIN',
        response: Buffer.from(`\0${this.#user}\0${PASSWORD}`),
        locale: 'en_US',
      })
    } else if (method.kind === 'connection.tune') {
      this.send(0, { kind: 'connection.tune-ok', channelMax: 16, frameMax: FRAME_BYTES_MAX, heartbeat: 0 })
      this.send(0, { kind: 'connection.open', virtualHost: this.#vhost })
    } else if (method.kind === 'connection.open-ok') {
      this.#listener.opened()
    } else if (method.kind === 'connection.close' || method.kind === 'channel.close') {
      this.#close(`${method.kind} ${method.replyCode} ${method.replyText}`)
    } else if (method.kind === 'basic.cancel') {
      this.#watch.cancelled(method.consumerTag, () => this.#listener.queueLost?.())
    } else {
      this.#listener.received(channel, method, undefined)
    }
  }
}
