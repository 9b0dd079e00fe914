/** An AMQP 1.0 client for tests that sends exactly the frames that it is told to, and describes those that it receives. */
import { Reader, Sections, symbolValue, type Value, writeValue } from '@warren/amqp10-codec'
import { ByteWriter } from '@warren/codec'
import { Code } from '../src/frames/performatives.ts'

export interface Wire {
  write(bytes: Buffer): void
  /** The bytes that have arrived, once no more are expected. */
  read(): Promise<Buffer>
  destroy(): void
}

export const SASL_HEADER = Buffer.from('AMQP\x03\x01\x00\x00', 'latin1')
export const AMQP_HEADER = Buffer.from('AMQP\x00\x01\x00\x00', 'latin1')
const SECTIONS = {
  header: 0x70,
  annotations: 0x72,
  properties: 0x73,
  application: 0x74,
  data: 0x75,
  value: 0x77,
  footer: 0x78,
}
const NAMES = new Map(Object.entries({ ...Code, ...SECTIONS }).map(([name, code]) => [code, name]))

class Typed {
  readonly value: Value

  constructor(value: Value) {
    this.value = value
  }
}

export const typed = (type, value) => new Typed({ type, value })
export const symbol = (name) => typed('symbol', name)
export const symbols = (...names) => typed('array', names.map(symbolValue))
export const symbolMap = (entries) =>
  typed(
    'map',
    Object.entries(entries).map(([key, each]) => [symbolValue(key), toValue(each)]),
  )

/** `descriptor` is a key of `Code`, a number or a symbol. */
export function described(descriptor, value = []) {
  const code = Code[descriptor] ?? descriptor
  const name = typeof code === 'number' ? { type: 'ulong', value: code } : symbolValue(code)
  return new Typed({ type: 'described', descriptor: name, value: toValue(value) })
}

/** A number is a uint, an array a list, and an object a map with string keys. */
function toValue(plain): Value {
  if (plain === null || plain === undefined) return { type: 'null' }
  if (plain instanceof Typed) return plain.value
  if (Buffer.isBuffer(plain)) return { type: 'binary', value: plain }
  if (Array.isArray(plain)) return { type: 'list', value: Array.from(plain, toValue) }
  if (typeof plain === 'object') return { type: 'map', value: Object.entries(plain).map((entry) => entry.map(toValue)) }
  return { type: typeof plain === 'number' ? 'uint' : typeof plain, value: plain }
}

export function plainOf(value: Value) {
  if (value.type === 'null') return null
  if (value.type === 'described')
    return { [NAMES.get(plainOf(value.descriptor)) ?? plainOf(value.descriptor)]: plainOf(value.value) }
  if (value.type === 'list' || value.type === 'array') return value.value.map(plainOf)
  if (value.type === 'map') return Object.fromEntries(value.value.map((entry) => entry.map(plainOf)))
  return value.value instanceof Uint8Array ? Buffer.from(value.value).toString('latin1') : value.value
}

export function encode(...values): Buffer {
  const writer = new ByteWriter()
  for (const value of values) writeValue(writer, toValue(value))
  return writer.toBuffer()
}

export function frameOf(name, fields, { channel = 0, payload = Buffer.alloc(0) } = {}): Buffer {
  const frame = Buffer.concat([Buffer.alloc(8), encode(described(name, fields)), payload])
  frame.writeUInt32BE(frame.length)
  frame.set([2, name.startsWith('sasl') ? 1 : 0], 4)
  frame.writeUInt16BE(channel, 6)
  return frame
}

/** A text is a durable message with one data section. An object has the keys of `SECTIONS`. */
export function messageOf(message): Buffer {
  if (Buffer.isBuffer(message)) return message
  if (typeof message === 'string') return messageOf({ header: [true], data: message })
  const convert = { annotations: symbolMap, data: Buffer.from }
  const present = Object.entries(SECTIONS).filter(([name]) => name in message)
  return encode(...present.map(([name, code]) => described(code, convert[name]?.(message[name]) ?? message[name])))
}

export class TestClient {
  /** Each has `name`, `channel`, `fields` and `bytes`. */
  readonly frames = []
  /** Each has `id`, `handle`, `isSettled`, `bare`, and the keys of `SECTIONS`. */
  readonly messages = []
  /** The broker's answer to each attach, by handle. */
  readonly attached = []
  emptyFrames = 0
  channel = 0
  /** The incoming window that the client states in its flows. */
  window = 100_000
  readonly #wire: Wire
  readonly #events: string[] = []
  readonly #deliveryCounts = new Map()
  #input = Buffer.alloc(0)
  #parts = []
  #first = undefined
  #nextHandle = 0
  #nextDeliveryId = 0
  #sentTransfers = 0
  #receivedTransfers = 0

  constructor(wire: Wire) {
    this.#wire = wire
  }

  bytes(bytes: Buffer): void {
    this.#wire.write(bytes)
  }

  frame(name, fields, options = {}): void {
    this.bytes(frameOf(name, fields, { channel: this.channel, ...options }))
  }

  disconnect(): void {
    this.#wire.destroy()
  }

  /** Logs in and begins a session. `open` replaces fields of the open by their index. */
  async logIn({ user = 'guest', password = user, vhost = undefined, open = {}, channel = 0 } = {}): Promise<this> {
    this.bytes(SASL_HEADER)
    this.frame('saslInit', [symbol('PLAIN'), Buffer.from(`\0${user}\0${password}`)])
    await this.read()
    this.bytes(AMQP_HEADER)
    this.frame('open', Object.assign(['test', vhost && `vhost:${vhost}`], open))
    await this.read()
    this.channel = channel
    this.frame('begin', [null, 0, this.window, 100_000])
    await this.read()
    return this
  }

  /** `target` is an address, the fields of a target, or a coordinator. `more` replaces fields of the attach. */
  sender(target, more = {}): number {
    const handle = this.#nextHandle++
    const terminus = target instanceof Typed ? target : described('target', Array.isArray(target) ? target : [target])
    const fields = [
      `link-${handle}`,
      handle,
      false,
      typed('ubyte', 2),
      null,
      described('source'),
      terminus,
      null,
      null,
      0,
    ]
    this.frame('attach', Object.assign(fields, more))
    return handle
  }

  receiver(source, more = {}): number {
    const handle = this.#nextHandle++
    const terminus = source === null ? null : described('source', Array.isArray(source) ? source : [source])
    const fields = [`link-${handle}`, handle, true, typed('ubyte', 0), null, terminus, described('target')]
    this.#deliveryCounts.set(handle, 0)
    this.frame('attach', Object.assign(fields, more))
    return handle
  }

  /** Returns the delivery id. `more` replaces fields of the transfer. */
  send(handle, message, more = {}, frameBytes = 100_000): number {
    const id = this.#nextDeliveryId++
    const payload = messageOf(message)
    for (let at = 0; at === 0 || at < payload.length; at += frameBytes) {
      const fields = [handle, id, Buffer.from(String(id)), 0, false, at + frameBytes < payload.length]
      this.frame('transfer', Object.assign(fields, more), { payload: payload.subarray(at, at + frameBytes) })
      this.#sentTransfers += 1
    }
    return id
  }

  flow(handle = null, credit = null, { drain = false, echo = false, properties = null } = {}): void {
    const session = [this.#receivedTransfers, this.window, this.#sentTransfers, 100_000]
    this.frame('flow', [...session, handle, this.#deliveryCounts.get(handle), credit, null, drain, echo, properties])
  }

  /** `state` is the name of an outcome, or any delivery state. */
  dispose(id, state = 'accepted', { last = null, isSettled = true } = {}): void {
    this.frame('disposition', [true, id, last, isSettled, typeof state === 'string' ? described(state) : state])
  }

  detach(handle, isClosed = true): void {
    this.frame('detach', [handle, isClosed])
  }

  /** Sends a request to the management node, and returns the status and the body of the response. */
  async manage(method, path, body = null) {
    const paired = { 0: 'management-link-pair', 3: typed('ubyte', 1), 13: symbolMap({ paired: true }) }
    if (this.management === undefined) {
      this.management = this.sender('/management', paired)
      this.flow(this.receiver('/management', paired), 1_000)
      await this.events()
    }
    this.send(this.management, { properties: ['request', null, path, method, '$me'], value: body }, { 4: true })
    const events = await this.events()
    if (!events.some((event) => event.startsWith('message'))) return events
    const { properties, value } = this.messages.pop()
    return [Number(properties[3]), value]
  }

  /** One line for each thing that has happened since the last call, without the texts of errors. */
  async events(): Promise<string[]> {
    await this.read()
    return this.#events.splice(0)
  }

  async read(): Promise<void> {
    let input = Buffer.concat([this.#input, await this.#wire.read()])
    while (input.length >= 8) {
      const isHeader = input.toString('latin1', 0, 4) === 'AMQP'
      const size = isHeader ? 8 : input.readUInt32BE(0)
      if (size > input.length) break
      if (isHeader) this.frames.push({ name: 'protocol', fields: [...input.subarray(4, 8)] })
      else if (size === 8) this.emptyFrames += 1
      else this.#received(input.subarray(0, size))
      input = input.subarray(size)
    }
    this.#input = input
  }

  #received(bytes: Buffer): void {
    const reader = new Reader().reset(bytes, 8)
    const performative = plainOf(reader.value())
    if (reader.error !== undefined) throw new Error(`the broker sent a malformed frame: ${reader.error}`)
    const [[name, fields]] = Object.entries(performative)
    this.frames.push({ name, channel: bytes.readUInt16BE(6), fields, bytes: bytes.length })
    const error = (at) => fields[at]?.error[0] ?? []
    const note = (...words) => this.#events.push(words.flat().join(' '))
    if (name === 'transfer') this.#transfer(fields, bytes.subarray(reader.position))
    else if (name === 'attach') {
      const terminus = fields[fields[2] ? 6 : 5]
      this.attached[fields[1]] = terminus && Object.values(terminus)[0]
      note(terminus ? 'attached' : 'refused')
    } else if (name === 'detach') note('detached', error(2))
    else if (name === 'end' || name === 'close') note(name === 'end' ? 'ended' : 'closed', error(0))
    else if (name === 'saslOutcome' && fields[0] !== 0) note('login refused', fields[0])
    else if (name === 'disposition') {
      for (let id = fields[1]; id <= (fields[2] ?? fields[1]); id += 1) note(stateText(fields[4]), id)
    } else if (name === 'flow' && this.#deliveryCounts.has(fields[4])) {
      this.#deliveryCounts.set(fields[4], fields[5])
      note(fields[8] ? 'drained' : 'flow', `count=${fields[5]} credit=${fields[6]}`)
    }
  }

  #transfer(fields, payload: Buffer): void {
    this.#receivedTransfers += 1
    this.#first ??= fields
    this.#parts.push(payload)
    if (fields[5]) return
    const [handle, id, , , isSettled] = this.#first
    const bytes = Buffer.concat(this.#parts.splice(0))
    this.#first = undefined
    this.#deliveryCounts.set(handle, this.#deliveryCounts.get(handle) + 1)
    const sections = new Sections()
    if (!sections.scan(bytes, 0, bytes.length))
      throw new Error(`the broker sent a malformed message: ${sections.error}`)
    const message = { id, handle, isSettled: isSettled === true, bare: bytes.subarray(sections.bareStart) }
    for (const reader = new Reader().reset(bytes); reader.position < bytes.length && !reader.error;)
      Object.assign(message, plainOf(reader.value()))
    this.messages.push(message)
    const body = message.data ?? message.value
    this.#events.push(`message ${typeof body === 'string' ? body.slice(0, 200) : ''}`.trim())
  }
}

function stateText(state): string {
  const [[name, fields]] = Object.entries(state ?? { settled: [] })
  if (name === 'transactionalState') return `provisionally ${stateText(fields[1])}`
  return name === 'rejected' && fields[0] ? `rejected ${fields[0].error[0]}` : name
}
