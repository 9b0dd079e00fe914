/** Converts between decoded AMQP 1.0 values and AMQP 0-9-1 field values. Not for the hot path. */
import { type FieldEntry, type FieldTable, type FieldValue, longstr } from '@warren/codec'
import { assertNever } from '@warren/kernel'
import { type MapEntry, NULL_VALUE, stringValue, textOf, type Value } from '../values/value.ts'
import { uuidText } from './addresses.ts'
import { SHORTSTR_BYTES_MAX } from './basic-fields.ts'

const LONG_MAX = 2n ** 63n - 1n
const CODE_POINT_MAX = 0x10ffff
const TO_FIELD = {
  ubyte: 'unsignedbyte',
  ushort: 'unsignedshort',
  uint: 'unsignedint',
  byte: 'byte',
  short: 'short',
  int: 'signedint',
  float: 'float',
  double: 'double',
} as const
const FROM_FIELD = {
  unsignedbyte: 'ubyte',
  unsignedshort: 'ushort',
  unsignedint: 'uint',
  byte: 'byte',
  short: 'short',
  signedint: 'int',
  float: 'float',
  double: 'double',
} as const

export function toFieldValue(value: Value): FieldValue {
  switch (value.type) {
    case 'null':
      return { type: 'void' }
    case 'boolean':
      return { type: 'bool', value: value.value }
    case 'ulong':
    case 'long':
      return value.value > LONG_MAX ? longstr(String(value.value)) : { type: 'long', value: value.value }
    case 'timestamp':
      // An AMQP 0-9-1 timestamp is unsigned.
      return { type: value.value < 0 ? 'long' : 'timestamp', value: Math.floor(Number(value.value) / 1000) }
    case 'char':
      return longstr(value.value > CODE_POINT_MAX ? '\ufffd' : String.fromCodePoint(value.value))
    case 'string':
    case 'symbol':
      return longstr(value.value)
    case 'uuid':
      return longstr(uuidText(Buffer.from(value.value), 0))
    case 'binary':
    case 'decimal32':
    case 'decimal64':
    case 'decimal128':
      return { type: 'binary', value: value.value }
    case 'list':
    case 'array':
      return { type: 'array', value: value.value.map(toFieldValue) }
    case 'map':
      return { type: 'table', value: toFieldTable(value.value) }
    case 'described':
      return toFieldValue(value.value)
    default:
      return { type: TO_FIELD[value.type], value: value.value }
  }
}

/** Numeric keys become text. Entries with other keys, or with keys over 255 bytes, cannot be held and are omitted. */
export function toFieldTable(entries: readonly MapEntry[]): FieldTable {
  const table: FieldEntry[] = []
  for (const [key, value] of entries) {
    const name = 'value' in key && typeof key.value === 'number' ? String(key.value) : textOf(key)
    if (name !== undefined && Buffer.byteLength(name) <= SHORTSTR_BYTES_MAX) {
      table.push({ name, value: toFieldValue(value) })
    }
  }
  return table
}

export function fromFieldValue(field: FieldValue): Value {
  switch (field.type) {
    case 'void':
      return NULL_VALUE
    case 'bool':
      return { type: 'boolean', value: field.value }
    case 'long':
    case 'binary':
      return field
    case 'timestamp':
      return { type: 'timestamp', value: Math.min(Number(field.value) * 1000, Number.MAX_SAFE_INTEGER) }
    case 'decimal':
      return { type: 'double', value: field.value / 10 ** field.scale }
    case 'longstr':
      return field.bytes === undefined ? stringValue(field.value) : { type: 'binary', value: field.bytes }
    case 'array':
      return { type: 'list', value: field.value.map(fromFieldValue) }
    case 'table':
      return fromFieldTable(field.value)
    case 'unsignedbyte':
    case 'unsignedshort':
    case 'unsignedint':
    case 'byte':
    case 'short':
    case 'signedint':
    case 'float':
    case 'double':
      return { type: FROM_FIELD[field.type], value: field.value }
    default:
      return assertNever(field)
  }
}

/** Returns a map with string keys. */
export function fromFieldTable(table: FieldTable): Value {
  return { type: 'map', value: table.map(({ name, value }) => [stringValue(name), fromFieldValue(value)]) }
}
