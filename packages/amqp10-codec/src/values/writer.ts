/** Appends AMQP 1.0 values to a `ByteWriter`, each in its shortest encoding. */
import { type ByteWriter, writeU32 } from '@warren/codec'
import { assertNever } from '@warren/kernel'
import * as Code from './format-codes.ts'
import type { Value } from './value.ts'

const SHORT_COPY_BYTES = 32 // Up to this size, a loop is faster than `copy`.
const WIDE_HEAD_BYTES = 9
const NARROW_HEAD_BYTES = 3

/** Like `ByteWriter.range`, but faster for the short ranges that names and ids are. */
export function copyRange(writer: ByteWriter, source: Buffer, start: number, end: number): void {
  const at = writer.reserve(end - start)
  const target = writer.buffer
  if (end - start > SHORT_COPY_BYTES) source.copy(target, at, start, end)
  else for (let from = start, to = at; from < end; from += 1, to += 1) target[to] = source[from] as number
}

export function writeNull(writer: ByteWriter): void {
  writer.u8(Code.NULL)
}

export function writeBoolean(writer: ByteWriter, value: boolean): void {
  writer.u8(value ? Code.TRUE : Code.FALSE)
}

export function writeUbyte(writer: ByteWriter, value: number): void {
  writer.u16((Code.UBYTE << 8) | (value & 0xff))
}

export function writeUint(writer: ByteWriter, value: number): void {
  if (value === 0) writer.u8(Code.UINT0)
  else if (value <= 0xff) writer.u16((Code.SMALL_UINT << 8) | value)
  else {
    writer.u8(Code.UINT)
    writer.u32(value)
  }
}

function writeUlong(writer: ByteWriter, value: number | bigint): void {
  if (value <= 0xff) writer.u16((Code.SMALL_ULONG << 8) | Number(value))
  else {
    writer.u8(Code.ULONG)
    write64(writer, value)
  }
}

export function writeLong(writer: ByteWriter, value: number | bigint): void {
  writer.u8(Code.LONG)
  write64(writer, value)
}

export function writeTimestamp(writer: ByteWriter, ms: number | bigint): void {
  writer.u8(Code.TIMESTAMP)
  write64(writer, ms)
}

export function writeString(writer: ByteWriter, text: string): void {
  writeText(writer, Code.STRING8, text)
}

export function writeBinary(writer: ByteWriter, bytes: Uint8Array): void {
  writeSize(writer, Code.BINARY8, bytes.length)
  writer.bytes(bytes)
}

/** Writes a range of `source` as a binary, string or symbol. `narrowCode` is the type's code with a one-byte size. */
export function writeRange(writer: ByteWriter, narrowCode: number, source: Buffer, start: number, end: number): void {
  writeSize(writer, narrowCode, end - start)
  copyRange(writer, source, start, end)
}

/** Writes the code and size of a binary, string or symbol, whose bytes must follow. */
export function writeSize(writer: ByteWriter, narrowCode: number, bytes: number): void {
  if (bytes <= 0xff) writer.u16((narrowCode << 8) | bytes)
  else {
    writer.u8(narrowCode | Code.WIDE)
    writer.u32(bytes)
  }
}

/** Starts a described value. */
export function writeDescriptor(writer: ByteWriter, code: number): void {
  writer.u8(Code.DESCRIBED)
  writeUlong(writer, code)
}

/** Starts a list or map, and returns the offset that `endList` or `endMap` needs. */
export function beginCompound(writer: ByteWriter): number {
  return writer.reserve(NARROW_HEAD_BYTES)
}

/** May move the elements, so offsets within them are no longer valid afterwards. */
export function endList(writer: ByteWriter, at: number, count: number): void {
  endCompound(writer, at, Code.LIST8, count)
}

/** `count` is the number of keys plus values. */
export function endMap(writer: ByteWriter, at: number, count: number): void {
  endCompound(writer, at, Code.MAP8, count)
}

export function writeValue(writer: ByteWriter, value: Value): void {
  switch (value.type) {
    case 'boolean':
      if (value.isWide) writer.u16((Code.BOOLEAN << 8) | Number(value.value))
      else writeBoolean(writer, value.value)
      break
    case 'uint':
      writeUint(writer, value.value)
      break
    case 'ulong':
      writeUlong(writer, value.value)
      break
    case 'binary':
      writeBinary(writer, value.value)
      break
    case 'string':
    case 'symbol':
      writeText(writer, FULL_CODES[value.type] & ~Code.WIDE, value.value)
      break
    case 'list':
    case 'map': {
      const at = beginCompound(writer)
      const count = writeElements(writer, value)
      endCompound(writer, at, FULL_CODES[value.type] & ~Code.WIDE, count)
      break
    }
    default:
      writeConstructor(writer, value)
      writePayload(writer, value)
  }
}

function endCompound(writer: ByteWriter, at: number, narrowCode: number, count: number): void {
  const bytes = writer.length - at - NARROW_HEAD_BYTES
  if (bytes < 0xff) {
    writer.buffer[at] = narrowCode
    writer.buffer[at + 1] = bytes + 1
    writer.buffer[at + 2] = count
    return
  }
  writer.reserve(WIDE_HEAD_BYTES - NARROW_HEAD_BYTES)
  writer.buffer.copyWithin(at + WIDE_HEAD_BYTES, at + NARROW_HEAD_BYTES, at + NARROW_HEAD_BYTES + bytes)
  writer.buffer[at] = narrowCode | Code.WIDE
  writeU32(writer.buffer, at + 1, bytes + 4)
  writeU32(writer.buffer, at + 5, count)
}

function writeText(writer: ByteWriter, narrowCode: number, text: string): void {
  const bytes = Buffer.byteLength(text)
  writeSize(writer, narrowCode, bytes)
  const at = writer.reserve(bytes)
  writer.buffer.write(text, at, bytes, 'utf8')
}

/** Two's complement, for signed and unsigned values alike. */
function write64(writer: ByteWriter, value: number | bigint): void {
  if (typeof value === 'bigint') {
    writer.exactU64(value)
    return
  }
  writer.u32(Math.floor(value / 2 ** 32))
  writer.u32(value >>> 0)
}

/** The encoding that holds every value of a type, as the elements of an array need. */
const FULL_CODES: Readonly<Record<Value['type'], number>> = {
  null: Code.NULL,
  boolean: Code.BOOLEAN,
  ubyte: Code.UBYTE,
  ushort: Code.USHORT,
  uint: Code.UINT,
  ulong: Code.ULONG,
  byte: Code.BYTE,
  short: Code.SHORT,
  int: Code.INT,
  long: Code.LONG,
  float: Code.FLOAT,
  double: Code.DOUBLE,
  decimal32: Code.DECIMAL32,
  decimal64: Code.DECIMAL64,
  decimal128: Code.DECIMAL128,
  char: Code.CHAR,
  timestamp: Code.TIMESTAMP,
  uuid: Code.UUID,
  binary: Code.BINARY32,
  string: Code.STRING32,
  symbol: Code.SYMBOL32,
  list: Code.LIST32,
  map: Code.MAP32,
  array: Code.ARRAY32,
  described: Code.DESCRIBED,
}

function writeConstructor(writer: ByteWriter, value: Value): void {
  writer.u8(FULL_CODES[value.type])
  if (value.type !== 'described') return
  writeValue(writer, value.descriptor)
  writeConstructor(writer, value.value)
}

function writePayload(writer: ByteWriter, value: Value): void {
  switch (value.type) {
    case 'null':
      break
    case 'boolean':
    case 'ubyte':
    case 'byte':
      writer.u8(Number(value.value))
      break
    case 'ushort':
    case 'short':
      writer.u16(value.value)
      break
    case 'uint':
    case 'int':
    case 'char':
      writer.u32(value.value)
      break
    case 'ulong':
    case 'long':
    case 'timestamp':
      write64(writer, value.value)
      break
    case 'float':
      writer.float(value.value)
      break
    case 'double':
      writer.double(value.value)
      break
    case 'uuid':
    case 'decimal32':
    case 'decimal64':
    case 'decimal128':
      writer.bytes(value.value)
      break
    case 'binary':
      writer.longBytes(value.value)
      break
    case 'string':
    case 'symbol':
      writer.longstr(value.value)
      break
    case 'list':
    case 'map':
    case 'array': {
      const at = writer.reserve(8)
      writer.patchU32(at + 4, writeElements(writer, value))
      writer.patchU32(at, writer.length - at - 4)
      break
    }
    case 'described':
      writePayload(writer, value.value)
      break
    default:
      assertNever(value)
  }
}

/** Returns the compound's count. */
function writeElements(writer: ByteWriter, compound: Extract<Value, { type: 'list' | 'array' | 'map' }>): number {
  if (compound.type === 'map') {
    for (const [key, value] of compound.value) {
      writeValue(writer, key)
      writeValue(writer, value)
    }
    return compound.value.length * 2
  }
  if (compound.type === 'list') for (const element of compound.value) writeValue(writer, element)
  else {
    // An empty array has lost its element type. Those in the protocol's own fields are all of symbols.
    writeConstructor(writer, compound.value[0] ?? { type: 'symbol', value: '' })
    for (const element of compound.value) writePayload(writer, element)
  }
  return compound.value.length
}
