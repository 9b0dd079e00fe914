/** One connection of a scripted AMQP 1.0 broker. It accepts the login and all links, but only a test grants credit. */
import { boolean, Code, described, type Fields, FRAME_SASL, readFields, uint } from '@warren/amqp10'
import { Reader, stringValue, symbolValue, type Value, writeValue } from '@warren/amqp10-codec'
import { ByteWriter } from '@warren/codec'
import type { StreamOwner } from '../../src/client/byte-stream.ts'
import { PeerSocket } from './peer-socket.ts'

/** The field names of the performatives, in the order of AMQP 1.0 §2.7 and §5.3.3. */
const FIELDS = {
  saslMechanisms: 'mechanisms',
  saslInit: 'mechanism response',
  saslOutcome: 'code',
  open: 'containerId hostname maxFrameSize channelMax idleTimeOut outLocales inLocales offered desired properties',
  begin: 'remoteChannel nextOutgoingId incomingWindow outgoingWindow',
  attach:
    'name handle isReceiver sndSettleMode rcvSettleMode source target unsettled incomplete initialDeliveryCount maxMessageSize offered desired properties',
  flow: 'nextIncomingId incomingWindow nextOutgoingId outgoingWindow handle deliveryCount linkCredit available drain echo',
  transfer: 'handle deliveryId deliveryTag format settled more rcvSettleMode state resume aborted',
  disposition: 'isReceiver first last settled state',
  detach: 'handle closed error',
  end: 'error',
  close: 'error',
}
const HEADER_BYTES = 8
const SESSION = { nextOutgoingId: 0, incomingWindow: 1000, outgoingWindow: 1000 }

type Kind = keyof typeof FIELDS
type Field = Value | string | number | boolean | undefined
type NamedFields = Readonly<Record<string, Field>>
/** By the kind of a response: the fields that replace the usual ones, or `silent` to omit the response. */
export type Amqp10Script = Partial<Record<Kind, NamedFields | 'silent'>>

export function amqpError(condition: string): Value {
  return described(Code.error, [symbolValue(condition), stringValue('details')])
}

export function performativeFrame(kind: Kind, fields: NamedFields = {}, payload = ''): Buffer {
  const writer = new ByteWriter()
  writer.bytes(Buffer.from([0, 0, 0, 0, 2, kind.startsWith('sasl') ? FRAME_SASL : 0, 0, 0]))
  const values = FIELDS[kind].split(' ').map((name) => encoded(fields[name]))
  writeValue(writer, described(Code[kind], values))
  writer.bytes(Buffer.from(payload, 'latin1'))
  writer.patchU32(0, writer.length)
  return writer.toBuffer()
}

export class Amqp10Peer {
  readonly socket: PeerSocket
  heartbeats = 0
  readonly #script: Amqp10Script
  readonly #frames: { readonly kind: Kind; readonly fields: NamedFields }[] = []

  constructor(owner: StreamOwner, script: Amqp10Script) {
    this.socket = new PeerSocket(owner, (bytes) => this.#read(bytes))
    this.#script = script
  }

  /** The fields of the client's performatives, with `payload` and `frameBytes`. */
  received(kind: Kind): NamedFields[] {
    return this.#frames.filter((frame) => frame.kind === kind).map(({ fields }) => fields)
  }

  send(kind: Kind, fields: NamedFields = {}, payload = ''): void {
    this.socket.send(performativeFrame(kind, { ...SESSION, ...fields }, payload))
  }

  #read(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      const isHeader = bytes.toString('latin1', at, at + 4) === 'AMQP'
      const frame = bytes.subarray(at, at + (isHeader ? HEADER_BYTES : Math.max(HEADER_BYTES, bytes.readUInt32BE(at))))
      if (isHeader) this.socket.later(() => this.#greet(frame))
      else if (frame.length === HEADER_BYTES) this.heartbeats += 1
      else this.#frame(frame)
      at += frame.length
    }
  }

  #greet(header: Buffer): void {
    this.socket.send(header)
    const mechanisms: Value = { type: 'array', value: ['PLAIN', 'ANONYMOUS', 'EXTERNAL'].map(symbolValue) }
    const isSasl = header[4] === 3
    if (isSasl) this.#answer('saslMechanisms', { mechanisms })
  }

  #frame(frame: Buffer): void {
    const reader = new Reader().reset(frame, HEADER_BYTES, frame.length)
    const code = reader.descriptor()
    const kind = Object.keys(FIELDS).find((name) => Code[name as Kind] === code) as Kind
    const fields = named(kind, readFields(reader))
    const payload = frame.toString('latin1', reader.position)
    this.#frames.push({ kind, fields: { ...fields, payload, frameBytes: frame.length } })
    this.socket.later(() => this.#respond(kind, fields))
  }

  #respond(kind: Kind, fields: NamedFields): void {
    if (kind === 'saslInit') this.#answer('saslOutcome', { code: 0 })
    else if (kind === 'open') this.#answer(kind, { containerId: 'broker' })
    else if (kind === 'attach') this.#answer(kind, { ...fields, isReceiver: !fields['isReceiver'] })
    else if (kind === 'detach') this.#answer(kind, fields)
    else if (kind === 'begin' || kind === 'end' || kind === 'close') this.#answer(kind, {})
  }

  #answer(kind: Kind, usual: NamedFields): void {
    const scripted = this.#script[kind]
    if (scripted !== 'silent') this.send(kind, { ...usual, ...scripted })
  }
}

function encoded(field: Field): Value | undefined {
  if (typeof field === 'number') return uint(field)
  if (typeof field === 'boolean') return boolean(field)
  return typeof field === 'string' ? stringValue(field) : field
}

function decoded(value: Value | undefined): Field {
  if (value === undefined || value.type === 'null') return undefined
  if (value.type === 'binary') return Buffer.from(value.value).toString()
  return typeof value.value === 'object' || typeof value.value === 'bigint' ? value : value.value
}

function named(kind: Kind, fields: Fields): NamedFields {
  return Object.fromEntries(FIELDS[kind].split(' ').map((name, index) => [name, decoded(fields.value(index))]))
}
