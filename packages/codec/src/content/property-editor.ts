/**
 * Re-encodes the properties of a message after an edit. Decoding loses bytes that are not UTF-8, so each property and
 * each header that the edit leaves unchanged is copied from the original bytes instead.
 */
import { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import { writeU16 } from '../bytes/integers.ts'
import type { FieldEntry, FieldTable } from '../tables/field-table.ts'
import { encodeEntry, readAcceptedHeaders } from '../tables/field-table-codec.ts'
import { type BasicProperties, decodeProperties } from './basic-properties.ts'
import { FLAG_MORE } from './property-flags.ts'

/** In wire order. The first property has the highest flag bit (AMQP 0-9-1 §4.2.6.1). */
const PROPERTY_NAMES: readonly (keyof BasicProperties)[] = [
  'contentType',
  'contentEncoding',
  'headers',
  'deliveryMode',
  'priority',
  'correlationId',
  'replyTo',
  'expiration',
  'messageId',
  'timestamp',
  'type',
  'userId',
  'appId',
  'clusterId',
]
const FIRST_FLAG = 0x8000

export class PropertyEditor {
  /** Empty if the properties are malformed. */
  readonly original: BasicProperties
  readonly #source: Buffer
  readonly #start: number
  readonly #end: number
  readonly #headerRanges = new Map<FieldEntry, readonly [start: number, end: number]>()

  /** `start` is the offset of the property flags, and `end` the end of the header frame's payload. */
  constructor(source: Buffer, start: number, end: number) {
    this.#source = source
    this.#start = start
    this.#end = end
    const decoded = decodeProperties(source, start, end, (reader) => readAcceptedHeaders(reader, this.#headerRanges))
    this.original = decoded.ok ? decoded.value : {}
  }

  /** Writes the property flags and the properties. A header is unchanged if its entry is the object in `original`. */
  write(edited: BasicProperties, writer: ByteWriter): void {
    const reader = new ByteReader(this.#source, this.#start, this.#end)
    while ((reader.u16() & FLAG_MORE) !== 0 && reader.error === undefined) {
      // Further flag words define no properties.
    }
    const flagsAt = writer.reserve(2)
    let flags = 0
    for (const [index, name] of PROPERTY_NAMES.entries()) {
      const [before, value] = [this.original[name], edited[name]]
      const start = reader.position
      if (before !== undefined) reader.take(valueBytes(name, reader))
      if (value === undefined) continue
      flags |= FIRST_FLAG >> index
      if (value === before) writer.range(this.#source, start, reader.position)
      else if (typeof value === 'string') writer.shortstr(value)
      else if (typeof value === 'object') this.#writeHeaders(value, writer)
      else if (name === 'timestamp') writer.exactU64(value)
      else writer.u8(Number(value))
    }
    writeU16(writer.buffer, flagsAt, flags)
  }

  #writeHeaders(headers: FieldTable, writer: ByteWriter): void {
    const lengthAt = writer.reserve(4)
    for (const entry of headers) {
      const range = this.#headerRanges.get(entry)
      if (range === undefined) encodeEntry(entry, writer)
      else writer.range(this.#source, range[0], range[1])
    }
    writer.patchU32(lengthAt, writer.length - lengthAt - 4)
  }
}

/** Reads the length prefix of a property, if it has one, and returns the size of its value. */
function valueBytes(name: keyof BasicProperties, reader: ByteReader): number {
  if (name === 'deliveryMode' || name === 'priority') return 1
  if (name === 'timestamp') return 8
  return name === 'headers' ? reader.u32() : reader.u8()
}
