/** Hot path: writes the annotations and application properties of an AMQP 1.0 message as AMQP 0-9-1 table entries. */
import { type ByteWriter, encodeEntry, encodeFieldValue, type FieldTable } from '@warren/codec'
import { Property, type Sections } from '../message/sections.ts'
import { bytesEnd, bytesStart, rangeEquals, valueEnd } from '../values/encoded.ts'
import * as Code from '../values/format-codes.ts'
import { integerAt, Reader } from '../values/reader.ts'
import { copyRange, writeLong } from '../values/writer.ts'
import { SHORTSTR_BYTES_MAX, TAG_ARRAY, TAG_BINARY, TAG_BOOL, TAG_LONG, TAG_LONGSTR } from './basic-fields.ts'
import type { CarriedProperties } from './carried-properties.ts'
import { deathsHeader } from './deaths.ts'
import { toFieldValue } from './field-values.ts'
import { SAME_BYTES } from './header-splitter.ts'
import {
  BCC,
  CC,
  isAnnotationName,
  isReservedAnnotation,
  X_CC,
  X_DEATH,
  X_OPT_DEATHS,
  X_STREAM_OFFSET,
} from './names.ts'

const TAG_OF_CODE = new Uint8Array(256)
for (const [tag, code] of SAME_BYTES) TAG_OF_CODE[code] = tag.charCodeAt(0)
const TAG_INT = 0x49
const TAG_UINT = 0x69
const X_MESSAGE_ID = Buffer.from('x-message-id')
const X_CORRELATION_ID = Buffer.from('x-correlation-id')

export class HeaderJoiner {
  readonly #reader = new Reader()
  /** The names, as Latin-1, that are written from another source. Undefined for most messages. */
  #overridden: Set<string> | undefined = undefined
  #hasOffset = false

  /** Starts a table with the headers that take precedence over the message's own. */
  begin(
    writer: ByteWriter,
    streamOffset: number,
    added: FieldTable | undefined,
    carried: CarriedProperties | undefined,
  ): void {
    this.#hasOffset = streamOffset >= 0
    this.#overridden = undefined
    if (this.#hasOffset) {
      writeName(writer, X_STREAM_OFFSET, 0, X_STREAM_OFFSET.length)
      const tag = writer.length
      writeLong(writer, streamOffset)
      writer.buffer[tag] = TAG_LONG
    }
    if (added === undefined && carried === undefined) return
    const names = new Set<string>()
    this.#overridden = names
    for (const entry of added ?? []) {
      encodeEntry(entry, writer)
      names.add(Buffer.from(entry.name).toString('latin1'))
    }
    if (carried === undefined) return
    const preserved = carried.headers.filter(
      ({ name }) => !names.has(name) && !(this.#hasOffset && name === 'x-stream-offset'),
    )
    for (const { name, start, end } of preserved) {
      writer.range(carried.buffer, start, end)
      names.add(name)
    }
  }

  /** `idsAsHeaders` has a bit for each of message-id and correlation-id that does not fit its property. */
  join(writer: ByteWriter, sections: Sections, idsAsHeaders: number): void {
    // The body is left out, so that it does not pay for array elements that have no width.
    this.#reader.reset(sections.buffer, sections.start, sections.body < 0 ? sections.end : sections.body)
    this.#map(writer, sections, sections.messageAnnotations, sections.messageAnnotationsEnd)
    this.#map(writer, sections, sections.applicationProperties, sections.applicationPropertiesEnd)
    if ((idsAsHeaders & (1 << Property.messageId)) !== 0) {
      this.#entry(writer, X_MESSAGE_ID, 0, X_MESSAGE_ID.length, sections.property(Property.messageId))
    }
    if ((idsAsHeaders & (1 << Property.correlationId)) !== 0) {
      this.#entry(writer, X_CORRELATION_ID, 0, X_CORRELATION_ID.length, sections.property(Property.correlationId))
    }
  }

  #map(writer: ByteWriter, sections: Sections, section: number, end: number): void {
    if (section < 0) return
    const source = sections.buffer
    const isAnnotations = section === sections.messageAnnotations
    for (let key = sections.entriesOf(section); key < end;) {
      const value = valueEnd(source, key, end)
      const name = bytesStart(source, key)
      if (Code.isText(source[key]) && value - name <= SHORTSTR_BYTES_MAX) {
        if (isAnnotations) this.#annotation(writer, source, name, value)
        else this.#property(writer, sections, name, value)
      }
      key = valueEnd(source, value, end)
    }
  }

  /** Only the annotation `x-cc` adds routing keys, so a property does not become an array named CC or BCC. */
  #property(writer: ByteWriter, sections: Sections, name: number, value: number): void {
    const source = sections.buffer
    const isCc = rangeEquals(source, name, value, CC)
    if (isCc && sections.annotation(X_CC) >= 0) return
    const entry = writer.length
    this.#entry(writer, source, name, value, value)
    const isKeyName = isCc || rangeEquals(source, name, value, BCC)
    if (isKeyName && writer.buffer[entry + 1 + value - name] === TAG_ARRAY) writer.length = entry
  }

  /** The name ends where the value starts. */
  #annotation(writer: ByteWriter, source: Buffer, name: number, value: number): void {
    if (!isAnnotationName(source, name, value)) return
    if (!isReservedAnnotation(source, name, value)) this.#entry(writer, source, name, value, value)
    else if (rangeEquals(source, name, value, X_CC)) this.#entry(writer, CC, 0, CC.length, value)
    else if (rangeEquals(source, name, value, X_OPT_DEATHS) && !this.#isOverridden(X_DEATH, 0, X_DEATH.length)) {
      this.#reader.position = value
      encodeEntry({ name: 'x-death', value: deathsHeader(this.#reader.value()) }, writer)
    }
  }

  #isOverridden(names: Buffer, start: number, end: number): boolean {
    if (this.#hasOffset && rangeEquals(names, start, end, X_STREAM_OFFSET)) return true
    return this.#overridden?.has(names.toString('latin1', start, end)) === true
  }

  #entry(writer: ByteWriter, names: Buffer, nameStart: number, nameEnd: number, value: number): void {
    if (this.#isOverridden(names, nameStart, nameEnd)) return
    writeName(writer, names, nameStart, nameEnd)
    const source = this.#reader.buffer
    const code = source[value] as number
    const tag = TAG_OF_CODE[code] as number
    if (tag !== 0) {
      writer.u8(tag)
      copyRange(writer, source, value + 1, value + 1 + (Code.WIDTHS[code] as number))
    } else if (Code.isText(code) || Code.isBinary(code)) {
      writeSized(
        writer,
        Code.isText(code) ? TAG_LONGSTR : TAG_BINARY,
        source,
        bytesStart(source, value),
        bytesEnd(source, value),
      )
    } else if (code === Code.TRUE || code === Code.FALSE) {
      writer.u16((TAG_BOOL << 8) | (code === Code.TRUE ? 1 : 0))
    } else if (code === Code.SMALL_INT || code === Code.SMALL_UINT || code === Code.UINT0) {
      writer.u8(code === Code.SMALL_INT ? TAG_INT : TAG_UINT)
      writer.u32(integerAt(source, code, value + 1) ?? 0)
    } else this.#decoded(writer, value)
  }

  /** A value that is malformed inside, or nested too deeply, is passed on as a byte array of its encoding. */
  #decoded(writer: ByteWriter, at: number): void {
    const reader = this.#reader
    reader.position = at
    reader.error = undefined
    const value = reader.value()
    if (reader.error === undefined) encodeFieldValue(toFieldValue(value), writer)
    else writeSized(writer, TAG_BINARY, reader.buffer, at, valueEnd(reader.buffer, at, reader.end))
  }
}

function writeName(writer: ByteWriter, source: Buffer, start: number, end: number): void {
  writer.u8(end - start)
  copyRange(writer, source, start, end)
}

function writeSized(writer: ByteWriter, tag: number, source: Buffer, start: number, end: number): void {
  writer.u8(tag)
  writer.u32(end - start)
  copyRange(writer, source, start, end)
}
