/**
 * Reads AMQP 1.0 values. After the first failure every read returns its fallback and `error` stays set, so a decoder can
 * read all its fields and check for an error once. One reader is reused through `reset`.
 */
import { readU16, readU32, readU64 } from '@warren/codec'
import { descriptorCode, UNKNOWN_DESCRIPTOR } from './descriptors.ts'
import { bytesStart, valueEnd } from './encoded.ts'
import * as Code from './format-codes.ts'
import { type MapEntry, NULL_VALUE, type Value } from './value.ts'

/** Each level uses stack. A value of this depth still fits an AMQP 0-9-1 header. */
const VALUE_DEPTH_MAX = 32
/** The number of values that a reader decodes between two resets. */
const VALUE_COUNT_MAX = 1_000_000
/** Array elements may have no width. Beyond this many, values must be paid for with input bytes. */
const FREE_VALUES = 1024
const NO_BYTES: Buffer = Buffer.alloc(0)

export class Reader {
  buffer: Buffer = NO_BYTES
  position = 0
  end = 0
  /** The end of the list or map that `list` or `map` entered last. */
  compoundEnd = 0
  error: string | undefined = undefined
  #valuesLeft = 0
  readonly #depthMax: number

  constructor(depthMax: number = VALUE_DEPTH_MAX) {
    this.#depthMax = depthMax
  }

  reset(buffer: Buffer, start = 0, end: number = buffer.length): this {
    this.buffer = buffer
    this.position = start
    this.end = end
    this.compoundEnd = end
    this.error = undefined
    this.#valuesLeft = Math.min(VALUE_COUNT_MAX, end - start + FREE_VALUES)
    return this
  }

  /** The values that were decoded since the reset, beyond one for each byte of the range that began at `start`. */
  freeValuesUsed(start: number): number {
    return Math.max(0, Math.min(VALUE_COUNT_MAX - (this.end - start), FREE_VALUES) - this.#valuesLeft)
  }

  /** Keeps only the first failure, because later ones are its consequences. */
  fail(error: string): void {
    this.error ??= error
  }

  /** Skips one value without looking inside it, and returns its offset, or -1 after a failure. */
  skip(): number {
    const start = this.position
    const end = this.error === undefined ? valueEnd(this.buffer, start, this.end) : -1
    if (end < 0) {
      this.fail('a value is truncated or has an unknown format code')
      return -1
    }
    this.position = end
    return start
  }

  /** Consumes the next value if it is null. */
  isNull(): boolean {
    if (this.position >= this.end || this.buffer[this.position] !== Code.NULL) return false
    this.position += 1
    return true
  }

  /** Reads the start of a described value. Returns its code, or `UNKNOWN_DESCRIPTOR`. */
  descriptor(): number {
    if (this.position >= this.end || this.buffer[this.position] !== Code.DESCRIBED) {
      this.fail('expected a described value')
      return UNKNOWN_DESCRIPTOR
    }
    this.position += 1
    if (Code.isText(this.buffer[this.position])) return descriptorCode(this.text() ?? '')
    return this.number(UNKNOWN_DESCRIPTOR)
  }

  /** Enters a list and returns the number of its elements. */
  list(): number {
    return this.#enter(Code.LIST8, 'expected a list')
  }

  /** Enters a map and returns the number of its keys plus values. */
  map(): number {
    const count = this.#enter(Code.MAP8, 'expected a map')
    if (count % 2 === 0) return count
    this.fail('a map has a key without a value')
    return 0
  }

  /** Reads any integer type or a timestamp, rounded beyond 2^53. Null gives `fallback`. */
  number(fallback: number): number {
    const at = this.skip()
    if (at < 0 || this.buffer[at] === Code.NULL) return fallback
    const value = integerAt(this.buffer, this.buffer[at] as number, at + 1)
    if (value === undefined) this.fail('expected an integer')
    return value ?? fallback
  }

  boolean(fallback: boolean): boolean {
    const at = this.skip()
    const code = at < 0 ? Code.NULL : this.buffer[at]
    if (code === Code.TRUE || code === Code.FALSE) return code === Code.TRUE
    if (code === Code.BOOLEAN) return this.buffer[at + 1] !== 0
    if (code !== Code.NULL) this.fail('expected a boolean')
    return fallback
  }

  /** Reads a string or symbol. Null gives undefined. */
  text(): string | undefined {
    const start = this.#bytes(Code.isText, 'expected a string or symbol')
    return start < 0 ? undefined : this.buffer.toString('utf8', start, this.position)
  }

  /** Reads a binary and returns a copy. Null gives undefined. */
  binary(): Buffer | undefined {
    const start = this.#bytes(Code.isBinary, 'expected a binary')
    return start < 0 ? undefined : Buffer.from(this.buffer.subarray(start, this.position))
  }

  /** Decodes any value. The result shares no memory with the buffer. */
  value(): Value {
    const value = this.#value(1)
    return this.error === undefined ? value : NULL_VALUE
  }

  #bytes(isExpected: (code: number | undefined) => boolean, error: string): number {
    const at = this.skip()
    if (at < 0 || this.buffer[at] === Code.NULL) return -1
    if (isExpected(this.buffer[at])) return bytesStart(this.buffer, at)
    this.fail(error)
    return -1
  }

  #enter(narrowCode: number, error: string): number {
    const at = this.skip()
    this.compoundEnd = this.position
    const code = at < 0 ? Code.NULL : (this.buffer[at] as number)
    if (code === Code.NULL || (code === Code.LIST0 && narrowCode === Code.LIST8)) return 0
    if ((code & ~Code.WIDE) !== narrowCode) {
      this.fail(error)
      return 0
    }
    this.position = bytesStart(this.buffer, at)
    const count = this.#size(code, this.compoundEnd)
    if (count <= this.compoundEnd - this.position) return count
    this.fail('a list or map has fewer elements than it announces')
    return 0
  }

  /** Reads a size or count field of the width that `code` has. */
  #size(code: number, end: number): number {
    const isWide = (code & Code.WIDE) !== 0
    const at = this.#take(isWide ? 4 : 1, end)
    if (at < 0) return 0
    return isWide ? readU32(this.buffer, at) : (this.buffer[at] as number)
  }

  #take(bytes: number, end: number): number {
    if (bytes > end - this.position) this.fail('a value is truncated')
    if (this.error !== undefined) return -1
    this.position += bytes
    return this.position - bytes
  }

  #code(): number {
    const at = this.#take(1, this.end)
    return at < 0 ? Code.NULL : (this.buffer[at] as number)
  }

  #value(depth: number): Value {
    if (depth > this.#depthMax) this.fail(`values are nested more than ${this.#depthMax} levels deep`)
    const code = this.#code()
    if (code !== Code.DESCRIBED) return this.#payload(code, depth)
    return { type: 'described', descriptor: this.#value(depth + 1), value: this.#value(depth + 1) }
  }

  #payload(code: number, depth: number): Value {
    this.#valuesLeft -= 1
    if (this.#valuesLeft < 0) this.fail('too many values')
    const width = Code.WIDTHS[code] as number
    if (width < 0) this.fail(`unknown format code 0x${code.toString(16)}`)
    const start = this.#take(code < Code.BINARY8 ? width : this.#size(code, this.end), this.end)
    if (start < 0) return NULL_VALUE
    if (code < Code.LIST8) return simpleValue(this.buffer, code, start, this.position)
    const outerEnd = this.end
    this.end = this.position
    this.position = start
    const value = this.#compound(code, depth + 1)
    if (this.position !== this.end) this.fail('the size of a list, map or array does not match its elements')
    this.end = outerEnd
    return value
  }

  #compound(code: number, depth: number): Value {
    const count = this.#size(code, this.end)
    if (code >= Code.ARRAY8) return { type: 'array', value: this.#arrayElements(count, depth) }
    if ((code & ~Code.WIDE) === Code.LIST8) {
      const elements: Value[] = []
      while (elements.length < count && this.error === undefined) elements.push(this.#value(depth))
      return { type: 'list', value: elements }
    }
    if (count % 2 !== 0) this.fail('a map has a key without a value')
    const entries: MapEntry[] = []
    while (entries.length * 2 < count && this.error === undefined) {
      entries.push([this.#value(depth), this.#value(depth)])
    }
    return { type: 'map', value: entries }
  }

  #arrayElements(count: number, depth: number): Value[] {
    if (depth > this.#depthMax) this.fail(`values are nested more than ${this.#depthMax} levels deep`)
    const elements: Value[] = []
    // Some clients omit the element type of an empty array.
    if (count === 0 && this.position === this.end) return elements
    let code = this.#code()
    const descriptor = code === Code.DESCRIBED ? this.#value(depth) : undefined
    if (descriptor !== undefined) code = this.#code()
    while (elements.length < count && this.error === undefined) {
      const value = this.#payload(code, depth)
      elements.push(descriptor === undefined ? value : { type: 'described', descriptor, value })
    }
    return elements
  }
}

/** The integer or timestamp of format `code` whose bytes start at `at`, rounded beyond 2^53. */
export function integerAt(buffer: Buffer, code: number, at: number): number | undefined {
  switch (code) {
    case Code.UINT0:
    case Code.ULONG0:
      return 0
    case Code.UBYTE:
    case Code.SMALL_UINT:
    case Code.SMALL_ULONG:
      return buffer[at]
    case Code.BYTE:
    case Code.SMALL_INT:
    case Code.SMALL_LONG:
      return buffer.readInt8(at)
    case Code.USHORT:
      return readU16(buffer, at)
    case Code.SHORT:
      return buffer.readInt16BE(at)
    case Code.UINT:
      return readU32(buffer, at)
    case Code.INT:
      return readU32(buffer, at) | 0
    case Code.ULONG:
      return readU64(buffer, at)
    case Code.LONG:
    case Code.TIMESTAMP:
      return (readU32(buffer, at) | 0) * 2 ** 32 + readU32(buffer, at + 4)
    default:
      return undefined
  }
}

const SMALL_INTEGER_TYPES = new Map<number, 'ubyte' | 'ushort' | 'uint' | 'byte' | 'short' | 'int'>([
  [Code.UBYTE, 'ubyte'],
  [Code.USHORT, 'ushort'],
  [Code.UINT0, 'uint'],
  [Code.SMALL_UINT, 'uint'],
  [Code.UINT, 'uint'],
  [Code.BYTE, 'byte'],
  [Code.SHORT, 'short'],
  [Code.SMALL_INT, 'int'],
  [Code.INT, 'int'],
])
const BYTES_TYPES = new Map<number, 'uuid' | 'decimal32' | 'decimal64' | 'decimal128'>([
  [Code.UUID, 'uuid'],
  [Code.DECIMAL32, 'decimal32'],
  [Code.DECIMAL64, 'decimal64'],
  [Code.DECIMAL128, 'decimal128'],
])

function integerValue(buffer: Buffer, code: number, start: number, rounded: number): Value {
  const smallType = SMALL_INTEGER_TYPES.get(code)
  if (smallType !== undefined) return { type: smallType, value: rounded }
  const isExact = Number.isSafeInteger(rounded)
  if (code === Code.ULONG || code === Code.SMALL_ULONG || code === Code.ULONG0) {
    return { type: 'ulong', value: isExact ? rounded : buffer.readBigUInt64BE(start) }
  }
  return {
    type: code === Code.TIMESTAMP ? 'timestamp' : 'long',
    value: isExact ? rounded : buffer.readBigInt64BE(start),
  }
}

function simpleValue(buffer: Buffer, code: number, start: number, end: number): Value {
  switch (code) {
    case Code.NULL:
      return NULL_VALUE
    case Code.TRUE:
    case Code.FALSE:
      return { type: 'boolean', value: code === Code.TRUE }
    case Code.BOOLEAN:
      return { type: 'boolean', value: buffer[start] !== 0 }
    case Code.LIST0:
      return { type: 'list', value: [] }
    case Code.FLOAT:
      return { type: 'float', value: buffer.readFloatBE(start) }
    case Code.DOUBLE:
      return { type: 'double', value: buffer.readDoubleBE(start) }
    case Code.CHAR:
      return { type: 'char', value: readU32(buffer, start) }
    case Code.STRING8:
    case Code.STRING32:
      return { type: 'string', value: buffer.toString('utf8', start, end) }
    case Code.SYMBOL8:
    case Code.SYMBOL32:
      return { type: 'symbol', value: buffer.toString('utf8', start, end) }
    default: {
      const integer = integerAt(buffer, code, start)
      if (integer !== undefined) return integerValue(buffer, code, start, integer)
      return { type: BYTES_TYPES.get(code) ?? 'binary', value: Buffer.from(buffer.subarray(start, end)) }
    }
  }
}
