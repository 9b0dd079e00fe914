/** An AMQP 1.0 client connection with one `ClientSession`: login, frames, heartbeats and close (AMQP 1.0 §2.4, §5.3). */
import { Amqp10FrameWriter, Code, type Fields, FRAME_SASL, readBegin, readFields, uint } from '@warren/amqp10'
import { type MapEntry, mapLookup, Reader, stringValue, symbolValue, textOf, type Value } from '@warren/amqp10-codec'
import { ByteWriter, readU32 } from '@warren/codec'
import { errorMessage, type Timer, type Timers } from '@warren/kernel'
import { FORWARDER_PROPERTY } from '@warren/model'
import type { BrokerAddress } from '../addresses/broker-address.ts'
import { CALL_MS, ClientSession, type DeliveryOwner, Ended, WINDOW } from './amqp10-session.ts'
import type { ByteStream } from './byte-stream.ts'
import { ConnectionLost, type ConnectionParts } from './client-connection.ts'

const SASL_HEADER = Buffer.from('AMQP\x03\x01\x00\x00', 'latin1')
const AMQP_HEADER = Buffer.from('AMQP\x00\x01\x00\x00', 'latin1')
const HEADER_BYTES = 8
const FRAME_BYTES_MAX = 131_072
const FRAME_BYTES_MIN = 512
const CLOSE_TIMEOUT_MS = 5_000
const HEARTBEAT_MS_MIN = 100
/** The index of the properties among the fields of an open. */
const OPEN_PROPERTIES = 9

export interface Amqp10Owner extends DeliveryOwner {
  /** Called after all frames of one read. */
  turnEnded(): void
  drained(): void
  lost(reason: string): void
}

interface ConnectionNames {
  /** Appears in the broker's lists, and in the names of the links. */
  readonly name: string
  readonly containerId: string
}

interface Waiter {
  readonly isDone: () => boolean
  readonly timer: Timer | undefined
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

export class Amqp10ClientConnection {
  readonly address: BrokerAddress
  readonly session: ClientSession
  /** The broker reports the product RabbitMQ, as Warren does too. Known after `open`. */
  isRabbitmq = false
  readonly #name: string
  readonly #containerId: string
  readonly #timers: Timers
  readonly #stream: ByteStream
  readonly #frames: Amqp10FrameWriter
  readonly #reader = new Reader()
  readonly #waiters = new Set<Waiter>()
  /** The latest performative of each kind that the handshake and `close` wait for. */
  readonly #received = new Map<number, Fields>()
  #owner: Amqp10Owner | undefined
  #out = new ByteWriter()
  /** The start of a frame that spans reads. */
  readonly #partialFrame = new ByteWriter()
  #expectedHeader: Buffer | undefined = SASL_HEADER
  #failure: Error | undefined
  #state: 'opening' | 'open' | 'closing' = 'opening'
  #isPaused = false
  #heartbeat: Timer | undefined
  #silentMs = 0

  constructor(address: BrokerAddress, { name, containerId }: ConnectionNames, { dialer, timers }: ConnectionParts) {
    this.address = address
    this.#name = name
    this.#containerId = containerId
    this.#timers = timers
    const out = (): ByteWriter => this.#out
    const output = {
      get buffer() {
        return out().buffer
      },
      get offset() {
        return out().length
      },
      reserve: (bytes: number): void => {
        out().length = out().reserve(bytes)
      },
      advance: (bytes: number): void => {
        out().length += bytes
      },
      append: (bytes: Uint8Array): void => out().bytes(bytes),
    }
    this.#frames = new Amqp10FrameWriter(output, (bytes) => {
      throw new ConnectionLost(`a frame of ${bytes} bytes exceeds the broker's max-frame-size`)
    })
    this.session = new ClientSession(name, this.#frames, {
      owner: () => this.#owner,
      until: (isDone, timeoutMs) => this.until(isDone, timeoutMs),
    })
    const owner = {
      received: (buffer: Buffer, bytes: number): void => this.#read(buffer, bytes),
      drained: (): void => this.#owner?.drained(),
      closed: (reason: string): void => this.#fail(new ConnectionLost(reason)),
    }
    this.#stream = dialer.dial(address, owner, 'amqp10')
  }

  /** See `Destination`. */
  get wasRefused(): boolean {
    return this.#failure instanceof Ended && !['', 'amqp:connection:forced'].includes(this.#failure.condition)
  }

  /** See `Source`. */
  get wasInterrupted(): boolean {
    const failure = this.#failure
    return failure instanceof Ended ? failure.condition === 'amqp:internal-error' : failure !== undefined
  }

  get unsentBytes(): number {
    return this.#stream.unsentBytes + this.#out.length
  }

  /** Logs in and begins the session. */
  async open(): Promise<void> {
    const { host, heartbeatSeconds, amqp10 } = this.address
    const idleMs = host === undefined ? 0 : (amqp10.idleMs ?? heartbeatSeconds * 1000)
    await this.#logIn()
    this.#out.bytes(AMQP_HEADER)
    const name = stringValue(this.#name)
    const properties: MapEntry[] = [
      [symbolValue('product'), stringValue('Warren')],
      [symbolValue('connection_name'), name],
      [symbolValue(FORWARDER_PROPERTY), { type: 'boolean', value: true }],
    ]
    // The limit of 512 bytes before the broker's open is not enforced by brokers, and a name may be longer.
    this.#frames.frameBytesMax = FRAME_BYTES_MAX
    this.#frames.performative(0, Code.open, [
      stringValue(this.#containerId),
      stringValue(amqp10.hostname),
      uint(FRAME_BYTES_MAX),
      { type: 'ushort', value: 0 },
      idleMs > 0 ? uint(idleMs) : undefined,
      ...[undefined, undefined, undefined, undefined],
      { type: 'map', value: properties },
    ])
    const open = await this.#response(Code.open)
    this.isRabbitmq = textOf(mapLookup(open.value(OPEN_PROPERTIES), 'product')) === 'RabbitMQ'
    this.#frames.frameBytesMax = Math.max(FRAME_BYTES_MIN, Math.min(open.number(2) ?? WINDOW, FRAME_BYTES_MAX))
    const intervals = [idleMs, open.number(4) ?? 0].filter((ms) => ms > 0)
    if (intervals.length > 0) this.#beat(Math.max(HEARTBEAT_MS_MIN, Math.min(...intervals, CALL_MS) / 2), idleMs)
    this.#frames.performative(0, Code.begin, [undefined, uint(0), uint(WINDOW), uint(WINDOW)])
    await this.#response(Code.begin)
    if (this.#state === 'opening') this.#state = 'open'
  }

  /** Sets the receiver of events. If the connection has already failed, `lost` is called at once. */
  listen(owner: Amqp10Owner): void {
    this.#owner = owner
    if (this.#failure !== undefined) owner.lost(this.#failure.message)
  }

  flush(): void {
    if (this.#out.length === 0) return
    if (this.#failure === undefined) this.#stream.write(this.#out.view())
    this.#out = new ByteWriter()
  }

  /** Flushes, and resolves when `isDone` holds after a read. Rejects if the connection fails or the time runs out. */
  until(isDone: () => boolean, timeoutMs?: number): Promise<void> {
    this.flush()
    return new Promise((resolve, reject) => {
      if (this.#failure !== undefined) return reject(this.#failure)
      if (isDone()) return resolve()
      const late = (): void => this.#fail(new ConnectionLost('timed out waiting for the broker'))
      const timer = timeoutMs === undefined ? undefined : this.#timers.after(timeoutMs, late)
      this.#waiters.add({ isDone, timer, resolve, reject })
    })
  }

  /** Checks the conditions of `until` again, after something other than a read has changed them. */
  wake(): void {
    if (this.#waiters.size === 0) return
    for (const waiter of this.#waiters) {
      if (!waiter.isDone()) continue
      this.#waiters.delete(waiter)
      waiter.timer?.cancel()
      waiter.resolve()
    }
  }

  pause(): void {
    if (this.#isPaused) return
    this.#isPaused = true
    this.#stream.pause()
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    this.#silentMs = 0
    this.#stream.resume()
  }

  /** Closes gracefully: written frames still arrive if the broker responds within a few seconds. Idempotent. */
  close(): void {
    const before = this.#state
    if (before === 'closing') return
    this.#state = 'closing'
    this.#owner = undefined
    const end = (): void => this.#fail(new ConnectionLost('connection closed'))
    if (before === 'opening') {
      end()
      return
    }
    this.resume()
    // A broker may discard a session's pending settlements when the connection closes, so the session ends first.
    const goodbye = async (): Promise<void> => {
      for (const code of [Code.end, Code.close]) {
        this.#frames.performative(0, code, [])
        await this.until(() => this.#received.has(code), CLOSE_TIMEOUT_MS)
      }
    }
    goodbye().then(end, end)
  }

  async #logIn(): Promise<void> {
    const { user = '', password, amqp10 } = this.address
    const { mechanism } = amqp10
    this.#out.bytes(SASL_HEADER)
    const offered = (await this.#response(Code.saslMechanisms)).symbols(0)
    if (!offered.includes(mechanism))
      throw new ConnectionLost(`the broker does not offer the SASL mechanism ${mechanism}, only ${offered.join(', ')}`)
    const response = Buffer.from(mechanism === 'PLAIN' ? `\0${user}\0${password}` : '')
    this.#frames.frameBytesMax = FRAME_BYTES_MAX
    const fields: Value[] = [symbolValue(mechanism), { type: 'binary', value: response }]
    this.#frames.performative(0, Code.saslInit, fields, FRAME_SASL)
    if ((await this.#response(Code.saslOutcome)).number(0) !== 0)
      throw new ConnectionLost(`login refused with the SASL mechanism ${mechanism}`)
  }

  async #response(code: number): Promise<Fields> {
    await this.until(() => this.#received.has(code), this.address.timeoutMs)
    return this.#received.get(code) as Fields // Entries are never removed.
  }

  /** The broker is given twice the idle time-out that it was told, as §2.4.5 recommends. */
  #beat(everyMs: number, idleMs: number): void {
    if (this.#failure !== undefined) return
    this.#heartbeat = this.#timers.after(everyMs, () => {
      this.#frames.empty()
      this.flush()
      this.#silentMs += this.#isPaused ? 0 : everyMs
      if (idleMs > 0 && this.#silentMs > 2 * idleMs) this.#fail(new ConnectionLost('missed heartbeats from the broker'))
      else this.#beat(everyMs, idleMs)
    })
  }

  #read(chunk: Buffer, bytes: number): void {
    if (this.#failure !== undefined) return
    this.#silentMs = 0
    const partial = this.#partialFrame
    const isJoined = partial.length > 0
    if (isJoined) partial.range(chunk, 0, bytes)
    const buffer = isJoined ? partial.buffer : chunk
    const end = isJoined ? partial.length : bytes
    try {
      const used = this.#readFrames(buffer, end)
      if (isJoined) partial.length = buffer.copy(buffer, 0, used, end)
      else partial.range(chunk, used, end)
    } catch (error) {
      const isKnown = error instanceof Ended || error instanceof ConnectionLost
      this.#fail(isKnown ? error : new ConnectionLost(`protocol error from the broker: ${errorMessage(error)}`))
      return
    }
    this.#owner?.turnEnded()
    // The owner has now sent all that it can, which must precede the response to a drain.
    if (this.#state !== 'closing' && this.session.answerFlows()) this.flush()
    this.wake()
  }

  /** Returns the offset of the first byte that was not used. */
  #readFrames(buffer: Buffer, end: number): number {
    let at = 0
    while (end - at >= HEADER_BYTES) {
      if (this.#expectedHeader !== undefined) {
        if (!this.#expectedHeader.equals(buffer.subarray(at, at + HEADER_BYTES)))
          throw new ConnectionLost('the broker does not serve AMQP 1.0 with SASL on this port')
        this.#expectedHeader = undefined
        at += HEADER_BYTES
        continue
      }
      const size = readU32(buffer, at)
      const offset = (buffer[at + 4] as number) * 4 // Within the frame header.
      if (size > FRAME_BYTES_MAX || offset < HEADER_BYTES || offset > size) throw new Error('invalid frame header')
      if (end - at < size) break
      if (offset < size) this.#frame(this.#reader.reset(buffer, at + offset, at + size))
      at += size
    }
    return at
  }

  #frame(reader: Reader): void {
    const code = reader.descriptor()
    if (!this.session.receive(code, reader)) this.#performative(code, readFields(reader))
  }

  #performative(code: number, fields: Fields): void {
    if ((code === Code.end || code === Code.close) && this.#state !== 'closing') {
      throw new Ended(code === Code.end ? 'session' : 'connection', fields.value(0))
    } else if ((code >= Code.open && code <= Code.close) || code === Code.saslMechanisms || code === Code.saslOutcome) {
      this.#received.set(code, fields)
      if (code === Code.saslOutcome) this.#expectedHeader = AMQP_HEADER
      if (code === Code.begin) this.session.begun(readBegin(fields))
    } else throw new Error('unexpected performative')
  }

  #fail(error: Error): void {
    if (this.#failure !== undefined) return
    if (error instanceof Ended && this.#state !== 'closing') {
      this.#frames.performative(0, Code.close, [])
      this.flush()
    }
    this.#failure = error
    for (const { timer, reject } of this.#waiters) {
      timer?.cancel()
      reject(error)
    }
    this.#waiters.clear()
    this.#heartbeat?.cancel()
    // A close may have just been written.
    this.#timers.soon(() => this.#stream.destroy())
    const owner = this.#owner
    this.#owner = undefined
    owner?.lost(error.message)
  }
}
