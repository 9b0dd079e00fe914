/** Conversions between protobuf values and model values. */
import { ByteWriter, decodeTable, EMPTY_TABLE, encodeTable, type FieldTable } from '@warren/codec'
import { asSmallInteger } from '@warren/kernel'
import protobuf from 'protobufjs/minimal.js'
import type { warren } from '../generated/metadata.js'
import { SharedStrings } from './shared-strings.ts'
import { SharedTables } from './shared-tables.ts'

/** The type in which protobufjs returns 64-bit fields. */
export type WireNumber = number | { toNumber(): number }

/** Invalid input. Thrown while decoding, and always caught at the decoder's entry point. */
export class MalformedError extends Error {
  override readonly name = 'MalformedError'
}

/** A well-formed command of a kind that only newer software knows. */
export class UnknownCommandError extends MalformedError {
  constructor() {
    super('a command of an unknown kind')
  }
}

type Messages = typeof warren.metadata
/** A message to encode. Omitted fields get their defaults. */
export type Written<Name extends keyof Messages> = NonNullable<ConstructorParameters<Messages[Name]>[0]>
/** A decoded message, in which every field is present. */
export type Read<Name extends keyof Messages> = InstanceType<Messages[Name]>

/** The generated types mark an embedded message's fields as optional, but the decoder creates all of them. */
export function embedded<Name extends keyof Messages>(message: Written<Name> | null | undefined): Read<Name> {
  if (message == null) throw new MalformedError('an embedded message is missing')
  return message as Read<Name>
}

/** Throws unless the value is a safe integer, as all counters of the model are. */
export function wireInteger(value: WireNumber): number {
  const integer = typeof value === 'number' ? value : value.toNumber()
  if (!Number.isSafeInteger(integer)) throw new MalformedError('a number is out of range')
  return asSmallInteger(integer)
}

const sharedStrings = new SharedStrings()

/**
 * Decodes each string in one piece. protobufjs builds short strings from parts of eight characters, and V8 would retain
 * that chain of parts for the lifetime of the record.
 */
class WholeStringReader extends protobuf.BufferReader {
  override stringVerify(): string {
    const start = this.pos
    const end = this.uint32() + this.pos
    const bytes = this.buf as Buffer // See `wireReader`.
    const shared = end <= this.len ? sharedStrings.get(bytes, this.pos, end) : undefined
    this.pos = shared === undefined ? start : end
    if (shared !== undefined) return shared

    const text = this.string()
    if (!text.includes('\uFFFD')) return text
    this.pos = start // The bytes may be invalid UTF-8.
    return super.stringVerify()
  }
}

export type WireReader = protobuf.Reader

/** Creates the reader for this package's generated decoders. */
export function wireReader(bytes: Uint8Array): WireReader {
  return new WholeStringReader(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength))
}

const NO_BYTES = new Uint8Array(0)
const tableWriter = new ByteWriter(1024)
const sharedTables = new SharedTables()

/** Most tables are empty, and an empty table takes no bytes. */
export function tableToBytes(table: FieldTable): Uint8Array {
  if (table.length === 0) return NO_BYTES
  tableWriter.reset()
  encodeTable(table, tableWriter)
  return tableWriter.toBuffer()
}

export function bytesToTable(bytes: Uint8Array): FieldTable {
  if (bytes.length === 0) return EMPTY_TABLE
  return sharedTables.get(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength), decodeWholeTable)
}

function decodeWholeTable(buffer: Buffer): FieldTable {
  const table = decodeTable(buffer, 0, buffer.length)
  if (!table.ok) throw new MalformedError(`a field table cannot be decoded: ${table.error.kind}`)
  return table.value
}
