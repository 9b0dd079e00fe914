/** An AMQP 1.0 client connection with one session (AMQP 1.0 §2.4 to §2.7, §5.3). */
import {
  ABSENT,
  boolean,
  Code,
  type DeliveryState,
  Disposition,
  described,
  type Fields,
  Flow,
  FRAME_SASL,
  FrameWriter,
  fieldsOf,
  readBegin,
  readFields,
  Transfer,
  uint,
} from '@warren/amqp10'
import { type MapEntry, Reader, stringValue, symbolValue, type Value } from '@warren/amqp10-codec'
import { ByteWriter, readU32 } from '@warren/codec'
import { errorMessage, type Timer, type Timers } from '@warren/kernel'
import type { BrokerAddress } from '../addresses/broker-address.ts'
import type { ByteStream } from './byte-stream.ts'
import { ConnectionLost, type ConnectionParts } from './client-connection.ts'

const SASL_HEADER = Buffer.from('AMQP\x03\x01\x00\x00', 'latin1')
const AMQP_HEADER = Buffer.from('AMQP\x00\x01\x00\x00', 'latin1')
const HEADER_BYTES = 8
const FRAME_BYTES_MAX = 131_072
const FRAME_BYTES_MIN = 512
/** The largest `max_message_size` that RabbitMQ and Warren accept, and room for the other sections. */
const MESSAGE_BYTES_MAX = 513 * 1024 ** 2
/** Link credit limits the deliveries, so the session's window is never meant to. */
const WINDOW = 0x7fffffff
const CALL_MS = 30_000
const CLOSE_TIMEOUT_MS = 5_000
const HEARTBEAT_MS_MIN = 100
/** The terminus durability `unsettled-state`, with which RabbitMQ declares a durable queue for an old address. */
const DURABLE = 2

export class Link {
  readonly handle: number
  readonly name: string
  readonly isReceiver: boolean
  state: 'attaching' | 'attached' | 'detaching' | 'detached' = 'attaching'
  /** The handle in the broker's frames. */
  remoteHandle = ABSENT
  /** Serial numbers of 32 bits. `limit` is the count at which the credit is used up. */
  deliveryCount = 0
  limit = 0
  /** The number of flows without `drain` that the broker has sent for the link. */
  echoes = 0

  constructor(handle: number, name: string, isReceiver: boolean) {
    this.handle = handle
    this.name = name
    this.isReceiver = isReceiver
  }

  get credit(): number {
    return Math.max(0, (this.limit - this.deliveryCount) | 0)
  }
}

export interface LinkOptions {
  readonly isReceiver: boolean
  readonly address: string
  /** Asks the sender for settled deliveries. */
  readonly isSettled?: boolean
  readonly properties?: readonly MapEntry[]
  /** Waits as long as the connection lasts, because a broker in an alarm may not read the request. */
  readonly isPatient?: boolean
}

export interface Amqp10Owner {
  /** The range is valid only during the call. */
  delivered(id: number, isSettled: boolean, buffer: Buffer, start: number, end: number): void
  /** The outcome of the sent deliveries `first` to `last`. */
  settled(first: number, last: number, state: DeliveryState): void
  /** Called after all frames of one read. */
  turnEnded(): void
  drained(): void
  lost(reason: string): void
}

/** The broker ended a link, the session or the connection. */
class Ended extends Error {
  override readonly name = 'Ended'
  readonly condition: string

  constructor(subject: string, error: Value | undefined) {
    const fields = fieldsOf(error, Code.error)
    const condition = fields?.text(0) ?? ''
    super(fields === undefined ? `the broker closed the ${subject}` : `${condition}: ${fields.text(1) ?? subject}`)
    this.condition = condition
  }
}

interface Waiter {
  readonly isDone: () => boolean
  readonly timer: Timer | undefined
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

export class Amqp10Connection {
  readonly address: BrokerAddress
  readonly #name: string
  readonly #timers: Timers
  readonly #stream: ByteStream
  readonly #frames: FrameWriter
  readonly #reader = new Reader()
  readonly #transfer = new Transfer()
  readonly #disposition = new Disposition()
  readonly #flow = new Flow()
  /** By handle. */
  readonly #links = new Map<number, Link>()
  readonly #waiters = new Set<Waiter>()
  /** The latest performative of each kind that the handshake and `close` wait for. */
  readonly #received = new Map<number, Fields>()
  readonly #session = { nextIncomingId: 0, incomingWindow: WINDOW, nextOutgoingId: 0, outgoingWindow: WINDOW }
  #owner: Amqp10Owner | undefined
  #out = new ByteWriter()
  /** The start of a frame that spans reads. */
  readonly #partialFrame = new ByteWriter()
  /** The start of a message that spans frames. */
  #partialMessage: { readonly id: number; readonly bytes: ByteWriter; isSettled: boolean } | undefined
  #expectedHeader: Buffer | undefined = SASL_HEADER
  /** The transfer id at which the broker's window is used up. */
  #windowEnd = 0
  #nextDeliveryId = 0
  #attached = 0
  #failure: Error | undefined
  #state: 'opening' | 'open' | 'closing' = 'opening'
  #isPaused = false
  #heartbeat: Timer | undefined
  #silentMs = 0

  constructor(address: BrokerAddress, name: string, { dialer, timers }: ConnectionParts) {
    this.address = address
    this.#name = name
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
    this.#frames = new FrameWriter(output, (bytes) => {
      throw new ConnectionLost(`a frame of ${bytes} bytes exceeds the broker's max-frame-size`)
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

  /** The memory of a message that has arrived in part. */
  get heldBytes(): number {
    return this.#partialMessage?.bytes.buffer.length ?? 0
  }

  get unsentBytes(): number {
    return this.#stream.unsentBytes + this.#out.length
  }

  /** The id that the next sent delivery gets. It does not wrap. */
  get nextDeliveryId(): number {
    return this.#nextDeliveryId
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
    ]
    // The limit of 512 bytes before the broker's open is not enforced by brokers, and a name may be longer.
    this.#frames.frameBytesMax = FRAME_BYTES_MAX
    this.#frames.performative(0, Code.open, [
      stringValue(amqp10.containerId ?? this.#name),
      stringValue(amqp10.hostname),
      uint(FRAME_BYTES_MAX),
      { type: 'ushort', value: 0 },
      idleMs > 0 ? uint(idleMs) : undefined,
      ...[undefined, undefined, undefined, undefined],
      { type: 'map', value: properties },
    ])
    const open = await this.#response(Code.open)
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

  async attach({ isReceiver, address, isSettled = false, properties, isPatient }: LinkOptions): Promise<Link> {
    let handle = 0
    while (this.#links.has(handle)) handle += 1
    this.#attached += 1
    const link = new Link(handle, `${this.#name} ${isReceiver ? 'receiver' : 'sender'} ${this.#attached}`, isReceiver)
    this.#links.set(handle, link)
    const node = [stringValue(address), uint(DURABLE)]
    this.#frames.performative(0, Code.attach, [
      stringValue(link.name),
      uint(handle),
      boolean(isReceiver),
      { type: 'ubyte', value: isSettled ? 1 : 0 },
      { type: 'ubyte', value: 0 },
      described(Code.source, isReceiver ? node : []),
      described(Code.target, isReceiver ? [] : node),
      ...[undefined, undefined, isReceiver ? undefined : uint(0), undefined, undefined, undefined],
      properties && { type: 'map', value: properties },
    ])
    await this.until(() => link.state === 'attached', isPatient === true ? undefined : CALL_MS)
    return link
  }

  /** The broker requeues the link's unsettled deliveries. */
  async detach(link: Link): Promise<void> {
    link.state = 'detaching'
    this.#frames.performative(0, Code.detach, [uint(link.handle), boolean(true)])
    await this.until(() => link.state === 'detached')
  }

  /** Sets a receiver's credit. With `isDraining`, the broker gives up the credit for which it has no messages. */
  grant(link: Link, credit: number, isDraining = false): void {
    link.limit = (link.deliveryCount + credit) >>> 0
    this.#frames.flow(0, this.#session, { handle: link.handle, deliveryCount: link.deliveryCount, credit, isDraining })
  }

  /** Resolves when the broker has processed everything that was sent for a receiver without credit. */
  echo(link: Link): Promise<void> {
    const { nextIncomingId, nextOutgoingId } = this.#session
    const { echoes } = link
    const numbers = [nextIncomingId, WINDOW, nextOutgoingId, WINDOW, link.handle, link.deliveryCount, 0]
    this.#frames.performative(0, Code.flow, [
      ...numbers.map((one) => uint(one >>> 0)),
      undefined,
      undefined,
      boolean(true),
    ])
    return this.until(() => link.echoes > echoes)
  }

  /** Settles received deliveries with an outcome that has no fields. */
  settle(first: number, last: number, outcome: number): void {
    this.#frames.disposition(0, true, first, last, outcome)
  }

  /**
   * Writes as much of a message as the link's credit and the session's window allow, from `at` on. Returns the offset of
   * the rest, which is `end` if the message is complete.
   */
  send(link: Link, buffer: Buffer, start: number, at: number, end: number): number {
    const session = this.#session
    let next = at
    while (next < end && ((this.#windowEnd - session.nextOutgoingId) | 0) > 0 && (next > start || link.credit > 0)) {
      if (next === start) link.deliveryCount = (link.deliveryCount + 1) >>> 0
      next = this.#frames.transfer(0, link.handle, this.#nextDeliveryId, false, buffer, next, end)
      session.nextOutgoingId = (session.nextOutgoingId + 1) >>> 0
    }
    if (next === end) this.#nextDeliveryId += 1
    return next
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
    if (code === Code.transfer) this.#transferred(this.#transfer.read(reader), reader)
    else if (code === Code.flow) this.#flowed(this.#flow.read(reader))
    else if (code === Code.disposition) {
      const { isFromReceiver, first, last, isSettled, state } = this.#disposition.read(reader)
      if (isFromReceiver && (isSettled || state.outcome !== ABSENT)) this.#owner?.settled(first, last, state)
    } else this.#performative(code, readFields(reader))
  }

  #performative(code: number, fields: Fields): void {
    if (code === Code.attach) {
      const link = [...this.#links.values()].find(({ name }) => name === fields.text(0))
      if (link?.state !== 'attaching') throw new Error('attach of an unknown link')
      link.remoteHandle = fields.number(1) ?? ABSENT
      if (link.isReceiver) link.deliveryCount = link.limit = fields.number(9) ?? 0
      // Without its terminus the link is refused, and a detach with the reason follows.
      if (fields.value(link.isReceiver ? 5 : 6) !== undefined) link.state = 'attached'
    } else if (code === Code.detach) {
      const link = this.#linkOf(fields.number(0) ?? ABSENT)
      if (link?.state !== 'detaching') throw new Ended('link', fields.value(2))
      link.state = 'detached'
      this.#links.delete(link.handle)
    } else if ((code === Code.end || code === Code.close) && this.#state !== 'closing') {
      throw new Ended(code === Code.end ? 'session' : 'connection', fields.value(0))
    } else if ((code >= Code.open && code <= Code.close) || code === Code.saslMechanisms || code === Code.saslOutcome) {
      this.#received.set(code, fields)
      if (code === Code.saslOutcome) this.#expectedHeader = AMQP_HEADER
      if (code !== Code.begin) return
      const begin = readBegin(fields)
      this.#session.nextIncomingId = begin.nextOutgoingId
      this.#windowEnd = Math.min(begin.incomingWindow, WINDOW)
    } else throw new Error('unexpected performative')
  }

  #flowed({ nextIncomingId, incomingWindow, handle, deliveryCount, linkCredit, isDrain }: Flow): void {
    this.#windowEnd = (Math.max(0, nextIncomingId) + Math.min(incomingWindow, WINDOW)) >>> 0
    const link = handle === ABSENT ? undefined : this.#linkOf(handle)
    if (link === undefined) return
    if (!isDrain) link.echoes += 1
    if (!link.isReceiver) {
      if (linkCredit !== ABSENT) link.limit = (Math.max(0, deliveryCount) + Math.min(linkCredit, WINDOW)) >>> 0
    } else if (deliveryCount !== ABSENT && ((deliveryCount - link.deliveryCount) | 0) > 0)
      link.deliveryCount = deliveryCount
  }

  #transferred({ handle, deliveryId, isSettled, hasMore, isAborted }: Transfer, reader: Reader): void {
    const { buffer, position, end } = reader
    const link = this.#linkOf(handle)
    if (link?.isReceiver !== true) throw new Error('transfer on an unknown link')
    this.#session.nextIncomingId = (this.#session.nextIncomingId + 1) >>> 0
    let partial = this.#partialMessage
    if (partial === undefined && deliveryId === ABSENT) throw new Error('transfer without a delivery id')
    if (hasMore || partial !== undefined) {
      partial ??= { id: deliveryId, bytes: new ByteWriter(), isSettled }
      partial.isSettled ||= isSettled
      partial.bytes.range(buffer, position, end)
      if (partial.bytes.length > MESSAGE_BYTES_MAX) throw new Error(`a message exceeds ${MESSAGE_BYTES_MAX} bytes`)
    }
    this.#partialMessage = hasMore && !isAborted ? partial : undefined
    if (this.#partialMessage !== undefined) return
    link.deliveryCount = (link.deliveryCount + 1) >>> 0
    if (isAborted) return
    if (partial === undefined) this.#owner?.delivered(deliveryId, isSettled, buffer, position, end)
    else this.#owner?.delivered(partial.id, partial.isSettled, partial.bytes.buffer, 0, partial.bytes.length)
  }

  #linkOf(remoteHandle: number): Link | undefined {
    const same = this.#links.get(remoteHandle)
    if (same?.remoteHandle === remoteHandle) return same
    return [...this.#links.values()].find((link) => link.remoteHandle === remoteHandle)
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
