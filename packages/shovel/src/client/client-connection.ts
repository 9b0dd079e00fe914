/**
 * An AMQP 0-9-1 client connection with one channel for messages and another for calls that may fail. Deliveries and
 * confirms are passed on as positions in the read buffer, without an object per message.
 */
import {
  ByteWriter,
  bool,
  encodeMethodFrame,
  encodeTable,
  type FieldTable,
  FRAME_BYTES_DEFAULT,
  FRAME_BYTES_MIN,
  HEARTBEAT_FRAME,
  longstr,
  type Method,
  type MethodKind,
  NACK_REQUEUE,
  PROTOCOL_HEADER,
  SETTLEMENT_FRAME_BYTES,
  SETTLEMENT_MULTIPLE,
  tableLookup,
  writeAck,
  writeNack,
} from '@warren/codec'
import type { Timer, Timers } from '@warren/kernel'
import { FORWARDER_PROPERTY } from '@warren/model'
import type { BrokerAddress, Mechanism } from '../addresses/broker-address.ts'
import type { ByteStream, Dialer } from './byte-stream.ts'
import { CACHED_BYTES_MAX, ClientFrameReader, type ConnectionOwner } from './frame-reader.ts'

/** The channel for deliveries, publishes and their settlements. */
export const CARRYING = 1
/** The channel for calls that may fail, because an error closes it. */
const ASKING = 2
const CALL_MS = 30_000
const CLOSE_TIMEOUT_MS = 5_000
const WRITER_BYTES = 16_384

const CAPABILITIES = [
  'publisher_confirms',
  'basic.nack',
  'connection.blocked',
  'consumer_cancel_notify',
  'authentication_failure_close',
]
const LENGTH_BYTES = 4

const ACCESS_REFUSED = 403
const NOT_FOUND = 404
const RESOURCE_LOCKED = 405
const PRECONDITION_FAILED = 406
const CONNECTION_FORCED = 320
const INTERNAL_ERROR = 541

export interface ConnectionParts {
  readonly dialer: Dialer
  readonly timers: Timers
}

interface Call {
  readonly expected: MethodKind
  readonly timer: Timer
  readonly resolve: (method: Method) => void
  readonly reject: (error: Error) => void
}

export class ClientConnection {
  readonly address: BrokerAddress
  /** From the broker's server properties, if it reports one. */
  clusterName: string | undefined
  /** The negotiated limit of the frames that are sent. */
  frameBytesMax: number = FRAME_BYTES_DEFAULT
  readonly #name: string
  readonly #timers: Timers
  readonly #stream: ByteStream
  readonly #reader: ClientFrameReader
  readonly #calls = new Map<number, Call>()
  /** By channel. Each settles with the latest call, and never rejects. */
  readonly #answers = new Map<number, Promise<unknown>>()
  #owner: ConnectionOwner | undefined
  #out = new ByteWriter(WRITER_BYTES)
  #failure: Error | undefined
  #state: 'opening' | 'open' | 'closing' = 'opening'
  #isAskingOpen = false
  #isPaused = false
  #heartbeat: Timer | undefined
  #hasSent = false
  #missedHeartbeats = 0

  constructor(address: BrokerAddress, name: string, { dialer, timers }: ConnectionParts) {
    this.address = address
    this.#name = name
    this.#timers = timers
    this.#reader = new ClientFrameReader((channel, method) => this.#received(channel, method))
    this.#stream = dialer.dial(address, {
      received: (buffer, bytes) => this.#read(buffer, bytes),
      drained: () => this.#owner?.drained(),
      closed: (reason) => this.#fail(new ConnectionLost(reason)),
    })
  }

  /** Applies to the current `delivered` call. */
  get isRedelivered(): boolean {
    return this.#reader.isRedelivered
  }

  /** Whether the broker closed the channel or connection because of something that it was sent. */
  get wasRefused(): boolean {
    return this.#failure instanceof Refused && !this.#failure.isForced
  }

  /** Whether the connection broke or the broker reported an internal error. */
  get wasInterrupted(): boolean {
    return this.#failure instanceof Refused ? this.#failure.isInternal : this.#failure !== undefined
  }

  get heldBytes(): number {
    return this.#reader.heldBytes
  }

  get unsentBytes(): number {
    return this.#stream.unsentBytes + this.#out.length
  }

  /** Frames written here are sent by `flush`. */
  get out(): ByteWriter {
    return this.#out
  }

  /** Acknowledges or requeues deliveries. */
  settle(tag: number, multiple: boolean, positive: boolean): void {
    const at = this.#out.reserve(SETTLEMENT_FRAME_BYTES)
    if (positive) writeAck(this.#out.buffer, at, CARRYING, tag, multiple)
    else writeNack(this.#out.buffer, at, CARRYING, tag, NACK_REQUEUE | (multiple ? SETTLEMENT_MULTIPLE : 0))
  }

  /** Sends `count` basic.get requests. Each is answered with `delivered` or `foundEmpty`. */
  get(queue: string, count: number): void {
    for (let left = count; left > 0; left -= 1)
      encodeMethodFrame({ kind: 'basic.get', queue, noAck: false }, CARRYING, this.#out)
    this.flush()
  }

  flush(): void {
    const { length } = this.#out
    if (length === 0) return
    this.#hasSent = true
    if (this.#failure === undefined) this.#stream.write(this.#out.view())
    this.#out = new ByteWriter(Math.max(WRITER_BYTES, Math.min(length, 2 * CACHED_BYTES_MAX)))
  }

  /** Logs in and opens the message channel. */
  async open(): Promise<void> {
    const { mechanisms, vhost, timeoutMs } = this.address
    const greet = (): void => this.#stream.write(Buffer.from(PROTOCOL_HEADER))
    const start = await this.#expect(0, 'connection.start', timeoutMs, greet)
    const name = start.kind === 'connection.start' ? tableLookup(start.serverProperties, 'cluster_name') : undefined
    this.clusterName = name?.type === 'longstr' ? name.value : undefined
    const offered = start.kind === 'connection.start' ? start.mechanisms.split(' ') : []
    // Without a common mechanism, the broker's refusal becomes the reason.
    const mechanism = mechanisms.find((each) => offered.includes(each)) ?? mechanisms[0] ?? 'PLAIN'
    const startOk = {
      clientProperties: clientProperties(this.#name),
      mechanism,
      response: loginResponse(mechanism, this.address),
    }
    const tune = await this.call({ kind: 'connection.start-ok', ...startOk, locale: 'en_US' }, 'connection.tune', 0)
    if (tune.kind !== 'connection.tune') throw new ConnectionLost('unexpected response from the broker')
    const frameMax = tune.frameMax === 0 ? FRAME_BYTES_DEFAULT : Math.min(tune.frameMax, FRAME_BYTES_DEFAULT)
    if (frameMax < FRAME_BYTES_MIN) {
      throw new ConnectionLost(`the broker's frame_max of ${frameMax} is below the minimum of ${FRAME_BYTES_MIN}`)
    }
    this.frameBytesMax = frameMax
    const heartbeat = this.#negotiated(tune.heartbeat)
    this.#send({ kind: 'connection.tune-ok', channelMax: tune.channelMax, frameMax, heartbeat }, 0)
    await this.call({ kind: 'connection.open', virtualHost: vhost }, 'connection.open-ok', 0)
    if (heartbeat > 0) this.#beat((heartbeat * 1000) / 2)
    await this.call({ kind: 'channel.open' }, 'channel.open-ok')
    if (this.#state === 'opening') this.#state = 'open'
  }

  /** Sets the receiver of events. If the connection has already failed, `lost` is called at once. */
  listen(owner: ConnectionOwner): void {
    this.#owner = owner
    this.#reader.owner = owner
    if (this.#failure !== undefined) owner.lost(this.#failure.message)
  }

  /**
   * Sends a method and waits for `expected`. Rejects with `Refused` if the broker closes the channel instead. The calls
   * of a channel run one at a time.
   */
  async call(method: Method, expected: MethodKind, channel = CARRYING): Promise<Method> {
    while (this.#calls.has(channel) && channel !== 0) await this.#answers.get(channel)
    const answer = this.#expect(channel, expected, CALL_MS, () => this.#send(method, channel))
    this.#answers.set(channel, Promise.allSettled([answer]))
    return answer
  }

  /** Uses a separate channel, so that a channel error ends nothing else. The channel stays open for the next call. */
  async ask(method: Method, expected: MethodKind): Promise<Method> {
    if (!this.#isAskingOpen) await this.call({ kind: 'channel.open' }, 'channel.open-ok', ASKING)
    this.#isAskingOpen = true
    return this.call(method, expected, ASKING)
  }

  /** Stops reading, which applies back pressure to the broker. */
  pause(): void {
    if (this.#isPaused) return
    this.#isPaused = true
    this.#stream.pause()
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    this.#missedHeartbeats = 0
    this.#stream.resume()
  }

  /** Closes gracefully: written frames still arrive if the broker responds within a few seconds. Idempotent. */
  close(): void {
    const before = this.#state
    if (before === 'closing') return
    this.#state = 'closing'
    this.#owner = undefined
    this.#reader.owner = undefined
    if (before === 'opening') {
      this.#fail(new ConnectionLost('connection attempt cancelled'))
      return
    }
    this.resume()
    const close = { kind: 'connection.close', replyCode: 200, replyText: 'Goodbye', classId: 0, methodId: 0 } as const
    const goodbye = this.#expect(0, 'connection.close-ok', CLOSE_TIMEOUT_MS, () => this.#send(close, 0))
    // The stream is destroyed whether or not the broker responds.
    const end = (): void => this.#end()
    goodbye.then(end, end)
  }

  #negotiated(theirs: number): number {
    const { host, heartbeatSeconds: ours } = this.address
    if (host === undefined) return 0
    return ours === 0 || theirs === 0 ? Math.max(ours, theirs) : Math.min(ours, theirs)
  }

  #beat(everyMs: number): void {
    this.#heartbeat = this.#timers.after(everyMs, () => {
      if (!this.#hasSent) this.#stream.write(Buffer.from(HEARTBEAT_FRAME))
      this.#hasSent = false
      this.#missedHeartbeats += this.#isPaused ? 0 : 1
      // Two whole intervals (AMQP 0-9-1 §4.2.7).
      if (this.#missedHeartbeats > 4) this.#fail(new ConnectionLost('missed heartbeats from the broker'))
      else this.#beat(everyMs)
    })
  }

  #read(buffer: Buffer, bytes: number): void {
    // The stream is destroyed in the next turn, and after an error the reader is in the middle of a frame.
    if (this.#failure !== undefined) return
    this.#missedHeartbeats = 0
    const problem = this.#reader.receive(buffer, bytes)
    if (problem !== undefined) this.#fail(new ConnectionLost(problem))
    else this.#owner?.turnEnded()
  }

  #received(channel: number, method: Method): void {
    const call = this.#calls.get(channel)
    if (call !== undefined && method.kind === call.expected) {
      this.#settle(channel, call)
      call.resolve(method)
    } else if (method.kind === 'connection.close') {
      this.#send({ kind: 'connection.close-ok' }, 0)
      this.#fail(new Refused(method.replyCode, method.replyText))
    } else if (method.kind === 'channel.close') {
      this.#send({ kind: 'channel.close-ok' }, channel)
      const refused = new Refused(method.replyCode, method.replyText)
      if (channel !== ASKING || call === undefined) {
        this.#fail(refused)
        return
      }
      this.#isAskingOpen = false
      this.#settle(channel, call)
      call.reject(refused)
    } else if (method.kind === 'basic.get-empty') this.#owner?.foundEmpty?.()
    else if (method.kind === 'connection.blocked') this.#owner?.blocked(true)
    else if (method.kind === 'connection.unblocked') this.#owner?.blocked(false)
    else if (method.kind === 'basic.cancel')
      this.#fail(new ConnectionLost('consumer cancelled by the broker: the queue was deleted or is unavailable'))
  }

  #expect(channel: number, expected: MethodKind, waitMs: number, send: () => void): Promise<Method> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== undefined) return reject(this.#failure)
      const late = (): void => this.#fail(new ConnectionLost('timed out waiting for the broker'))
      this.#calls.set(channel, { expected, timer: this.#timers.after(waitMs, late), resolve, reject })
      send()
    })
  }

  #settle(channel: number, { timer }: Call): void {
    timer.cancel()
    this.#calls.delete(channel)
  }

  #send(method: Method, channel: number): void {
    encodeMethodFrame(method, channel, this.#out)
    this.flush()
  }

  #fail(error: Error): void {
    if (this.#failure !== undefined) return
    this.#failure = error
    for (const [channel, call] of [...this.#calls]) {
      this.#settle(channel, call)
      call.reject(error)
    }
    const owner = this.#owner
    this.#owner = undefined
    this.#reader.owner = undefined
    this.#end()
    owner?.lost(error.message)
  }

  #end(): void {
    this.#failure ??= new ConnectionLost('connection closed')
    this.#heartbeat?.cancel()
    // A close or close-ok may have just been written.
    this.#timers.soon(() => this.#stream.destroy())
  }
}

/** `name` appears in the broker's list of connections. */
function clientProperties(name: string): FieldTable {
  return [
    { name: 'product', value: longstr('Warren') },
    { name: 'connection_name', value: longstr(name) },
    { name: FORWARDER_PROPERTY, value: bool(true) },
    {
      name: 'capabilities',
      value: { type: 'table', value: CAPABILITIES.map((capability) => ({ name: capability, value: bool(true) })) },
    },
  ]
}

function loginResponse(
  mechanism: Mechanism,
  { host, user = host === undefined ? '' : 'guest', password }: BrokerAddress,
): Uint8Array {
  if (mechanism === 'EXTERNAL') return new Uint8Array()
  if (mechanism === 'PLAIN') return Buffer.from(`\0${user}\0${password}`)
  const writer = new ByteWriter()
  encodeTable(
    [
      { name: 'LOGIN', value: longstr(user) },
      { name: 'PASSWORD', value: longstr(password) },
    ],
    writer,
  )
  return writer.toBuffer().subarray(LENGTH_BYTES) // AMQPLAIN is a table without its length.
}

/** The broker closed the channel or the connection with an error. */
export class Refused extends Error {
  override readonly name = 'Refused'
  readonly isNotFound: boolean
  /** Whether the cause was a shutdown or an operator, rather than something that the client sent. */
  readonly isForced: boolean
  readonly isInternal: boolean
  /** Whether the queue is exclusive to another connection. */
  readonly isLocked: boolean
  /** Whether the cause is a permission, a limit or an argument, so that a retry would be refused too. */
  readonly isLasting: boolean

  constructor(code: number, text: string) {
    super(text)
    this.isNotFound = code === NOT_FOUND
    this.isLocked = code === RESOURCE_LOCKED
    this.isLasting = code === ACCESS_REFUSED || code === PRECONDITION_FAILED
    this.isInternal = code === INTERNAL_ERROR
    this.isForced = code === CONNECTION_FORCED
  }
}

export class ConnectionLost extends Error {
  override readonly name = 'ConnectionLost'
}
