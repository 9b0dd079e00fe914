/** The descriptors of performatives and their parts, and access to the fields of those that are decoded as a whole. */
import { Descriptor, NULL_VALUE, type Reader, symbolValue, textOf, type Value } from '@warren/amqp10-codec'
import { cutText } from '@warren/codec'
import { ConnectionError, type Failure } from './errors.ts'

export const Code = {
  open: 0x10,
  begin: 0x11,
  attach: 0x12,
  flow: 0x13,
  transfer: 0x14,
  disposition: 0x15,
  detach: 0x16,
  end: 0x17,
  close: 0x18,
  error: 0x1d,
  received: 0x23,
  accepted: 0x24,
  rejected: 0x25,
  released: 0x26,
  modified: 0x27,
  source: 0x28,
  target: 0x29,
  deleteOnClose: 0x2b,
  coordinator: 0x30,
  declare: 0x31,
  discharge: 0x32,
  declared: 0x33,
  transactionalState: 0x34,
  saslMechanisms: 0x40,
  saslInit: 0x41,
  saslChallenge: 0x42,
  saslResponse: 0x43,
  saslOutcome: 0x44,
} as const

export const UINT_MAX = 0xffffffff
/** With this, an error fits the smallest frame that a client may ask for, of 512 bytes. */
const DESCRIPTION_BYTES_MAX = 400

/** The fields of a described list. A field of the wrong type is a decode error. */
export class Fields {
  readonly values: readonly Value[]

  constructor(list: Value) {
    if (list.type !== 'list') throw new ConnectionError('decode-error', 'expected a list of fields')
    this.values = list.value
  }

  /** Undefined if the field is absent or null, as for the other methods. */
  value(index: number): Value | undefined {
    const value = this.values[index]
    return value?.type === 'null' ? undefined : value
  }

  number(index: number): number | undefined {
    const value = this.#typed(index, ['ubyte', 'ushort', 'uint', 'ulong'])
    return value === undefined ? undefined : Number(value.value)
  }

  flag(index: number): boolean {
    return this.#typed(index, ['boolean'])?.value === true
  }

  text(index: number): string | undefined {
    return textOf(this.#typed(index, ['string', 'symbol']))
  }

  binary(index: number): Buffer | undefined {
    const value = this.#typed(index, ['binary'])
    return value?.type === 'binary' ? Buffer.from(value.value) : undefined
  }

  map(index: number): readonly (readonly [Value, Value])[] {
    const value = this.#typed(index, ['map'])
    return value?.type === 'map' ? value.value : []
  }

  /** A field with `multiple`, which is one symbol or an array of them. Some clients send a list. */
  symbols(index: number): readonly string[] {
    const value = this.value(index)
    const all = value?.type === 'array' || value?.type === 'list' ? value.value : [value]
    return all.flatMap((each) => textOf(each) ?? [])
  }

  #typed(index: number, types: readonly Value['type'][]): Exclude<Value, { type: 'null' }> | undefined {
    const value = this.values[index]
    if (value === undefined || value.type === 'null') return undefined
    if (types.includes(value.type)) return value
    throw new ConnectionError('decode-error', `field ${index} is of type ${value.type}, expected ${types.at(-1)}`)
  }
}

/** Decodes the performative whose descriptor the reader has just read. */
export function readFields(reader: Reader): Fields {
  const list = reader.value()
  if (reader.error !== undefined) throw new ConnectionError('decode-error', reader.error)
  return new Fields(list)
}

export interface Begin {
  readonly nextOutgoingId: number
  readonly incomingWindow: number
  readonly outgoingWindow: number
  readonly handleMax: number
}

export function readBegin(fields: Fields): Begin {
  return {
    nextOutgoingId: required(fields.number(1), 'next-outgoing-id') >>> 0,
    incomingWindow: Math.min(required(fields.number(2), 'incoming-window'), UINT_MAX),
    outgoingWindow: required(fields.number(3), 'outgoing-window'),
    handleMax: fields.number(4) ?? UINT_MAX,
  }
}

export function required<Field>(field: Field | undefined, name: string): Field {
  if (field === undefined) throw new ConnectionError('invalid-field', `the mandatory field ${name} is missing`)
  return field
}

/** The code of a described value, whether its descriptor is a number or a symbol. */
export function codeOf(value: Value | undefined): number | undefined {
  if (value?.type !== 'described') return undefined
  const { descriptor } = value
  return descriptor.type === 'ulong' ? Number(descriptor.value) : Descriptor.descriptorCode(textOf(descriptor) ?? '')
}

/** Undefined unless the value has this descriptor. */
export function fieldsOf(value: Value | undefined, code: number): Fields | undefined {
  return value?.type === 'described' && codeOf(value) === code ? new Fields(value.value) : undefined
}

export function described(code: number, fields: readonly (Value | undefined)[]): Value {
  const given = fields.slice(0, fields.findLastIndex((field) => field !== undefined) + 1)
  const value: Value = { type: 'list', value: given.map((field) => field ?? NULL_VALUE) }
  return { type: 'described', descriptor: { type: 'ulong', value: code }, value }
}

export function uint(value: number): Value {
  return { type: 'uint', value }
}

export function boolean(value: boolean): Value {
  return { type: 'boolean', value }
}

export function symbols(names: readonly string[]): Value {
  return { type: 'array', value: names.map(symbolValue) }
}

export function errorValue(failure: Failure | undefined): Value | undefined {
  if (failure === undefined) return undefined
  const description: Value = { type: 'string', value: cutText(failure.description, DESCRIPTION_BYTES_MAX) }
  const info: Value | undefined =
    failure.field === undefined
      ? undefined
      : { type: 'map', value: [[symbolValue('invalid-field'), symbolValue(failure.field)]] }
  return described(Code.error, [symbolValue(`amqp:${failure.condition}`), description, info])
}
