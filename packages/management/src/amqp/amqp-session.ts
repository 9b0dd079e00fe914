/**
 * One channel of an AMQP client inside this process. What the HTTP API does to queues and exchanges it does as the user who asks,
 * with the checks, rights and texts that every client meets.
 */
import type { Principal } from '@warren/broker'
import {
  type BasicProperties,
  ByteWriter,
  decodeMethod,
  decodeProperties,
  encodeBodyFrames,
  encodeContentHeader,
  encodeMethodFrame,
  FRAME_HEADER,
  FRAME_METHOD,
  FRAME_OVERHEAD_BYTES,
  FrameScanner,
  hasContent,
  type Method,
  PROTOCOL_HEADER,
  readU64,
} from '@warren/codec'
import type { Timers } from '@warren/kernel'
import type { AppControl, ClientLink } from '@warren/operations'
import { AmqpRefusal } from './amqp-refusal.ts'

const FRAME_MAX = 131_072
const CHANNEL = 1
const CONNECTION_FORCED = 320
const SHORT_BYTES_MAX = 255
/** The broker has deadlines of its own for what waits for other nodes; an alarm may hold a publish for ever. */
const ANSWER_MS = 30_000

export interface AmqpLogin {
  readonly user: string
  /** Undefined: the caller has made sure who it is. */
  readonly password: string | undefined
  readonly vhost: string
  readonly peerHost: string
}

export interface Received {
  readonly method: Method
  readonly properties: BasicProperties
  readonly body: Buffer
}

export interface OutgoingMessage {
  readonly exchange: string
  readonly routingKey: string
  readonly properties: BasicProperties
  readonly body: Buffer
}

type Waiting = { readonly resolve: (received: Received) => void; readonly reject: (error: Error) => void }
type OpenContent = { readonly method: Method; properties: BasicProperties; bytesLeft: number; readonly parts: Buffer[] }

export class AmqpSession {
  readonly #scanner = new FrameScanner(FRAME_MAX)
  readonly #received: Received[] = []
  readonly #timers: Timers
  #link: ClientLink | undefined
  #waiting: Waiting | undefined
  #failure: Error | undefined
  #content: OpenContent | undefined
  #frameMax = FRAME_MAX

  private constructor(timers: Timers) {
    this.#timers = timers
  }

  /** Logs in, runs `work` on an open channel, and closes. Rejects with AmqpRefusal when the broker says no. */
  static async run<Value>(
    app: AppControl,
    login: AmqpLogin,
    work: (session: AmqpSession) => Promise<Value>,
  ): Promise<Value> {
    const session = await AmqpSession.open(app, login)
    try {
      return await work(session)
    } finally {
      session.close()
    }
  }

  /** For whoever closes it. Rejects as `run`. */
  static async open(app: AppControl, login: AmqpLogin): Promise<AmqpSession> {
    const session = new AmqpSession(app.timers)
    try {
      await session.#open(app, login)
      return session
    } catch (error) {
      session.close()
      throw error
    }
  }

  /** Unacknowledged messages are requeued. Does not wait for `close-ok`: a resource alarm may have blocked the link. */
  close(): void {
    this.#write(0, { kind: 'connection.close', replyCode: 200, replyText: 'OK', classId: 0, methodId: 0 })
    this.#timers.soon(() => this.#link?.close())
  }

  /** Why the broker would refuse the content of `message`; undefined if it would not. Nothing is sent. */
  contentRefusal(user: Principal, { properties, body }: OutgoingMessage): string | undefined {
    const header = new ByteWriter()
    encodeContentHeader(properties, body.length, CHANNEL, header)
    if (header.length > this.#frameMax) return `properties and headers exceed the limit of ${this.#frameMax} bytes`
    return this.#link?.contentRefusal(user, properties, body.length)
  }

  /** Sends a method and resolves to the next one that comes. */
  async call(method: Method): Promise<Received> {
    this.#write(CHANNEL, method)
    return this.next()
  }

  send(method: Method): void {
    this.#write(CHANNEL, method)
  }

  publish(message: OutgoingMessage): void {
    const { exchange, routingKey, properties, body } = message
    checkLengths({ exchange, routingKey, ...properties })
    const writer = new ByteWriter()
    const method = { kind: 'basic.publish', exchange, routingKey, mandatory: true, immediate: false } as const
    encodeMethodFrame(method, CHANNEL, writer)
    encodeContentHeader(properties, body.length, CHANNEL, writer)
    encodeBodyFrames(body, CHANNEL, this.#frameMax - FRAME_OVERHEAD_BYTES, writer)
    this.#link?.send(writer.toBuffer())
  }

  next(): Promise<Received> {
    const received = this.#received.shift()
    if (received !== undefined) return Promise.resolve(received)
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    return new Promise((resolve, reject) => {
      const late = this.#timers.after(ANSWER_MS, () =>
        this.#fail(new AmqpRefusal(CONNECTION_FORCED, `the broker did not respond within ${ANSWER_MS} ms`)),
      )
      const settled =
        <Value>(settle: (value: Value) => void) =>
        (value: Value): void => {
          late.cancel()
          settle(value)
        }
      this.#waiting = { resolve: settled(resolve), reject: settled(reject) }
    })
  }

  /** As `next`, but undefined when nothing has come in that time, or when nobody wants it any more. */
  nextWithin(waitMs: number, unwanted: AbortSignal): Promise<Received | undefined> {
    const received = this.#received.shift()
    if (received !== undefined) return Promise.resolve(received)
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    return new Promise((resolve, reject) => {
      const end = (settle: () => void): void => {
        late.cancel()
        unwanted.removeEventListener('abort', giveUp)
        this.#waiting = undefined
        settle()
      }
      const giveUp = (): void => end(() => resolve(undefined))
      const late = this.#timers.after(waitMs, giveUp)
      unwanted.addEventListener('abort', giveUp)
      this.#waiting = {
        resolve: (next) => end(() => resolve(next)),
        reject: (error) => end(() => reject(error)),
      }
    })
  }

  async #open(app: AppControl, { user, password, vhost, peerHost }: AmqpLogin): Promise<void> {
    this.#link = app.connect({
      peerHost,
      vouchedUser: password === undefined ? user : undefined,
      received: (bytes) => this.#read(bytes),
      closed: () => this.#fail(new AmqpRefusal(CONNECTION_FORCED, 'the broker closed the connection')),
    })
    if (this.#link === undefined)
      throw new AmqpRefusal(CONNECTION_FORCED, 'CONNECTION_FORCED - the node does not accept client connections')
    this.#link.send(Buffer.from(PROTOCOL_HEADER))
    await this.next()
    const response = Buffer.from(`\0${user}\0${password ?? ''}`)
    this.#write(0, {
      kind: 'connection.start-ok',
      clientProperties: CLIENT_PROPERTIES,
      mechanism: 'PLAIN',
      response,
      locale: 'en_US',
    })
    const { method: tune } = await this.next()
    if (tune.kind !== 'connection.tune') throw new Error(`the broker answered a login with ${tune.kind}`)
    this.#frameMax = tune.frameMax === 0 ? FRAME_MAX : Math.min(tune.frameMax, FRAME_MAX)
    this.#write(0, { ...tune, kind: 'connection.tune-ok', frameMax: this.#frameMax, heartbeat: 0 })
    this.#write(0, { kind: 'connection.open', virtualHost: vhost })
    await this.next()
    await this.call({ kind: 'channel.open' })
  }

  #write(channel: number, method: Method): void {
    checkLengths(method)
    const writer = new ByteWriter()
    encodeMethodFrame(method, channel, writer)
    this.#link?.send(writer.toBuffer())
  }

  #read(bytes: Buffer): void {
    const scanner = this.#scanner
    scanner.feed(bytes, bytes.length)
    while (scanner.next() !== 0) {
      // What the scanner shows is valid until the next frame.
      const payload = Buffer.from(scanner.buffer.subarray(scanner.payloadStart, scanner.payloadEnd))
      if (scanner.type === FRAME_METHOD) this.#method(payload)
      else if (this.#content !== undefined) this.#contentFrame(this.#content, payload, scanner.type === FRAME_HEADER)
    }
  }

  #method(payload: Buffer): void {
    const decoded = decodeMethod(payload, 0, payload.length)
    if (!decoded.ok) {
      this.#fail(new Error(`the broker sent what cannot be read: ${decoded.error.kind}`))
      return
    }
    const method = decoded.value
    if (method.kind === 'channel.close' || method.kind === 'connection.close') {
      this.#fail(new AmqpRefusal(method.replyCode, method.replyText))
    } else if (hasContent(method.kind)) {
      this.#content = { method, properties: {}, bytesLeft: 0, parts: [] }
    } else if (method.kind !== 'connection.blocked' && method.kind !== 'connection.unblocked') {
      this.#take({ method, properties: {}, body: Buffer.alloc(0) })
    }
  }

  #contentFrame(content: OpenContent, payload: Buffer, isHeader: boolean): void {
    if (isHeader) {
      const properties = decodeProperties(payload, 12, payload.length)
      if (properties.ok) content.properties = properties.value
      content.bytesLeft = readU64(payload, 4)
    } else {
      content.parts.push(payload)
      content.bytesLeft -= payload.length
    }
    if (content.bytesLeft > 0) return
    this.#content = undefined
    this.#take({ method: content.method, properties: content.properties, body: Buffer.concat(content.parts) })
  }

  #take(received: Received): void {
    const waiting = this.#waiting
    this.#waiting = undefined
    if (waiting === undefined) this.#received.push(received)
    else waiting.resolve(received)
  }

  #fail(error: Error): void {
    this.#failure ??= error
    const waiting = this.#waiting
    this.#waiting = undefined
    waiting?.reject(this.#failure)
  }
}

/** A short text has 255 octets at most (AMQP 0-9-1 §4.2.5.3); one that is cut off would mean something else. */
function checkLengths(fields: object): void {
  for (const [name, value] of Object.entries(fields)) {
    const bytes = typeof value === 'string' ? Buffer.byteLength(value) : 0
    if (bytes > SHORT_BYTES_MAX)
      throw new AmqpRefusal(400, `${name} should be less than 255 bytes, actually was ${bytes}\n`)
  }
}

const CLIENT_PROPERTIES = [
  { name: 'product', value: { type: 'longstr', value: 'Warren HTTP API' } },
  {
    name: 'capabilities',
    value: { type: 'table', value: [{ name: 'publisher_confirms', value: { type: 'bool', value: true } }] },
  },
] as const
