/** Decoded AMQP 1.0 values (AMQP 1.0 §1.6). Each keeps its type, so that it can be encoded again without change. */

export type Value =
  | { readonly type: 'null' }
  /** `isWide` selects the encoding of two bytes. */
  | { readonly type: 'boolean'; readonly value: boolean; readonly isWide?: true }
  | { readonly type: 'ubyte' | 'ushort' | 'uint' | 'byte' | 'short' | 'int'; readonly value: number }
  /** A char is its code point. */
  | { readonly type: 'float' | 'double' | 'char'; readonly value: number }
  /** A bigint only beyond the safe integers. A timestamp is in milliseconds. */
  | { readonly type: 'ulong' | 'long' | 'timestamp'; readonly value: number | bigint }
  | { readonly type: 'binary' | 'uuid' | 'decimal32' | 'decimal64' | 'decimal128'; readonly value: Uint8Array }
  | { readonly type: 'string' | 'symbol'; readonly value: string }
  /** The elements of an array all have the same type, and the same descriptor if they are described. */
  | { readonly type: 'list' | 'array'; readonly value: readonly Value[] }
  | { readonly type: 'map'; readonly value: readonly MapEntry[] }
  | { readonly type: 'described'; readonly descriptor: Value; readonly value: Value }

export type MapEntry = readonly [key: Value, value: Value]

export const NULL_VALUE: Value = { type: 'null' }

export function stringValue(value: string): Value {
  return { type: 'string', value }
}

export function symbolValue(value: string): Value {
  return { type: 'symbol', value }
}

/** The text of a string or symbol. */
export function textOf(value: Value | undefined): string | undefined {
  return value?.type === 'string' || value?.type === 'symbol' ? value.value : undefined
}

/** The value of the first entry of a map whose key is this string or symbol. */
export function mapLookup(map: Value | undefined, key: string): Value | undefined {
  return map?.type === 'map' ? map.value.find((entry) => textOf(entry[0]) === key)?.[1] : undefined
}
