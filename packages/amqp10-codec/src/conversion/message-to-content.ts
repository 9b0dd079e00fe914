/**
 * Hot path: converts an AMQP 1.0 message to stored AMQP 0-9-1 content, by RabbitMQ's rules, and restores what the
 * annotation `x-basic-properties` carries. The conversion cannot fail. One object is reused for many messages.
 */
import {
  BODY_PAYLOAD_BYTES_MAX,
  type ByteWriter,
  CLASS_BASIC,
  type FieldTable,
  FRAME_BODY,
  FRAME_END,
  FRAME_HEADER,
  FRAME_OVERHEAD_BYTES,
  writeU16,
} from '@warren/codec'
import { HeaderField, Property, Sections } from '../message/sections.ts'
import { bytesEnd, bytesStart, valueEnd } from '../values/encoded.ts'
import * as Code from '../values/format-codes.ts'
import { integerAt } from '../values/reader.ts'
import { copyRange } from '../values/writer.ts'
import { uuidText, writeReplyTo } from './addresses.ts'
import { BASIC_PROPERTIES, Basic, flagOf, SHORTSTR_BYTES_MAX } from './basic-fields.ts'
import { type CarriedProperties, readCarriedProperties } from './carried-properties.ts'
import { HeaderJoiner } from './header-joiner.ts'
import { ENCODED_BODY_TYPE, X_BASIC_TYPE, X_EXCHANGE, X_ROUTING_KEY } from './names.ts'
import { omitHeaders } from './omit-headers.ts'

export interface ContentOptions {
  readonly exchange: string
  readonly routingKey: string
  /** Whether the annotations `x-exchange` and `x-routing-key` take precedence, as they do in a stream. */
  readonly usesAnnotatedAddress: boolean
  /** These replace headers of the same name. */
  readonly headers?: FieldTable | undefined
  /** The expiration of a message whose header has no TTL. */
  readonly defaultTtlMs?: number | undefined
  /** The priority of a message whose header has none. */
  readonly defaultPriority?: number | undefined
  /** Headers are omitted if the header frame would be larger. Absent or 0: no limit. */
  readonly frameBytesMax?: number | undefined
  readonly onHeadersOmitted?: ((notice: string, streamOffset: number) => void) | undefined
}

const NO_OFFSET = -1
const NO_LIMIT = Number.POSITIVE_INFINITY
/** A message without any section but an empty body. */
const EMPTY_MESSAGE = Buffer.from([0x00, 0x53, 0x75, 0xa0, 0x00])

export class MessageToContent {
  readonly #sections = new Sections()
  readonly #headers = new HeaderJoiner()
  /** The bytes of the body that are not yet written, in all and in the open frame. */
  #bodyLeft = 0
  #frameLeft = 0

  /** Appends the content for a scanned message. A `streamOffset` becomes the header `x-stream-offset`. */
  convert(sections: Sections, options: ContentOptions, writer: ByteWriter, streamOffset: number = NO_OFFSET): void {
    const source = sections.buffer
    const isData = sections.bodyKind === 'data'
    this.#writeHead(
      sections,
      options,
      isData ? sections.dataBytes : sections.bodyEnd - sections.body,
      writer,
      streamOffset,
    )
    if (!isData) {
      this.#writeBody(source, sections.body, sections.bodyEnd, writer)
      return
    }
    for (let section = sections.body; section < sections.bodyEnd;) {
      const value = sections.sectionValue(section)
      section = valueEnd(source, value, sections.bodyEnd)
      if (source[value] !== Code.NULL) this.#writeBody(source, bytesStart(source, value), section, writer)
    }
  }

  /** Like `convert`, for a stream entry. An entry that is not an AMQP 1.0 message becomes the body as it is. */
  convertEntry(
    source: Buffer,
    start: number,
    end: number,
    options: ContentOptions,
    writer: ByteWriter,
    streamOffset: number = NO_OFFSET,
  ): void {
    const sections = this.#sections
    if (sections.scan(source, start, end)) {
      this.convert(sections, options, writer, streamOffset)
      return
    }
    sections.scan(EMPTY_MESSAGE, 0, EMPTY_MESSAGE.length)
    this.#writeHead(sections, options, end - start, writer, streamOffset)
    this.#writeBody(source, start, end, writer)
  }

  /** Writes the exchange, the routing key and the header frame. */
  #writeHead(sections: Sections, options: ContentOptions, bodyBytes: number, writer: ByteWriter, offset: number): void {
    const source = sections.buffer
    const isAnnotated = options.usesAnnotatedAddress
    if (!isAnnotated || !writeShortstr(writer, source, sections.annotation(X_EXCHANGE)))
      writer.shortstr(options.exchange)
    if (!isAnnotated || !writeShortstr(writer, source, sections.annotation(X_ROUTING_KEY))) {
      writer.shortstr(options.routingKey)
    }
    writer.u16(FRAME_END) // No publish bits.
    writer.u8(FRAME_HEADER)
    writer.u16(0)
    const sizeAt = writer.reserve(4)
    writer.u32(CLASS_BASIC << 16)
    writer.u64(bodyBytes)
    const flagsAt = writer.reserve(2)
    const carried = readCarriedProperties(sections)
    let flags = 0
    let headersAt = -1
    for (let property = 0; property < BASIC_PROPERTIES; property += 1) {
      const before = writer.length
      if (property === Basic.headers) this.#writeHeaders(sections, options, carried, writer, offset)
      else if (carried?.fields.has(property) === true) {
        writer.range(carried.buffer, carried.fields.start(property), carried.fields.end(property))
      } else writeProperty(sections, property, writer)
      if (property === Basic.expiration && writer.length === before && options.defaultTtlMs !== undefined) {
        writer.shortstr(String(options.defaultTtlMs))
      }
      if (property === Basic.priority && writer.length === before && options.defaultPriority !== undefined) {
        writer.u8(options.defaultPriority)
      }
      if (writer.length === before) continue
      flags |= flagOf(property)
      if (property === Basic.headers) headersAt = before
    }
    const excessBytes = writer.length - sizeAt - 4 + FRAME_OVERHEAD_BYTES - (options.frameBytesMax || NO_LIMIT)
    if (excessBytes > 0 && headersAt >= 0) {
      const notice = omitHeaders(writer, headersAt, excessBytes)
      options.onHeadersOmitted?.(notice, offset)
    }
    writeU16(writer.buffer, flagsAt, flags)
    writer.patchU32(sizeAt, writer.length - sizeAt - 4)
    writer.u8(FRAME_END)
    this.#bodyLeft = bodyBytes
    this.#frameLeft = 0
  }

  #writeHeaders(
    sections: Sections,
    options: ContentOptions,
    carried: CarriedProperties | undefined,
    writer: ByteWriter,
    streamOffset: number,
  ): void {
    let idsAsHeaders = 0
    if (carried?.fields.has(Basic.messageId) !== true) idsAsHeaders |= headerBit(sections, Property.messageId)
    if (carried?.fields.has(Basic.correlationId) !== true) idsAsHeaders |= headerBit(sections, Property.correlationId)
    const sizeAt = writer.reserve(4)
    this.#headers.begin(writer, streamOffset, options.headers, carried)
    this.#headers.join(writer, sections, idsAsHeaders)
    if (writer.length === sizeAt + 4) writer.length = sizeAt
    else writer.patchU32(sizeAt, writer.length - sizeAt - 4)
  }

  /** Appends a part of the body, so that every frame but the last is full. */
  #writeBody(source: Buffer, start: number, end: number, writer: ByteWriter): void {
    for (let at = start; at < end;) {
      if (this.#frameLeft === 0) {
        this.#frameLeft = Math.min(this.#bodyLeft, BODY_PAYLOAD_BYTES_MAX)
        this.#bodyLeft -= this.#frameLeft
        writer.u8(FRAME_BODY)
        writer.u16(0)
        writer.u32(this.#frameLeft)
      }
      const bytes = Math.min(this.#frameLeft, end - at)
      copyRange(writer, source, at, at + bytes)
      at += bytes
      this.#frameLeft -= bytes
      if (this.#frameLeft === 0) writer.u8(FRAME_END)
    }
  }
}

/** Writes nothing if the message has no value that fits the property. */
function writeProperty(sections: Sections, property: number, writer: ByteWriter): void {
  const source = sections.buffer
  switch (property) {
    case Basic.contentType:
      writeShortstr(writer, source, sections.property(Property.contentType))
      break
    case Basic.contentEncoding:
      writeShortstr(writer, source, sections.property(Property.contentEncoding))
      break
    case Basic.deliveryMode:
    case Basic.priority:
    case Basic.expiration:
      if (sections.header >= 0) writeHeaderField(sections, property, writer)
      break
    case Basic.correlationId:
      writeId(writer, source, sections.property(Property.correlationId))
      break
    case Basic.replyTo:
      writeReplyAddress(writer, source, sections.property(Property.replyTo))
      break
    case Basic.messageId:
      writeId(writer, source, sections.property(Property.messageId))
      break
    case Basic.timestamp: {
      const ms = unsignedAt(source, sections.property(Property.creationTime))
      if (ms >= 0) writer.u64(Math.floor(ms / 1000))
      break
    }
    case Basic.type:
      if (sections.bodyKind === 'data' || sections.bodyKind === 'none') {
        writeShortstr(writer, source, sections.annotation(X_BASIC_TYPE))
      } else {
        writer.u8(ENCODED_BODY_TYPE.length)
        writer.bytes(ENCODED_BODY_TYPE)
      }
      break
    case Basic.userId:
      writeShortstr(writer, source, sections.property(Property.userId))
      break
    case Basic.appId:
      writeShortstr(writer, source, sections.property(Property.groupId))
      break
    default:
  }
}

function writeHeaderField(sections: Sections, property: number, writer: ByteWriter): void {
  const source = sections.buffer
  if (property === Basic.deliveryMode) {
    const at = sections.headerField(HeaderField.durable)
    const isDurable = at >= 0 && (source[at] === Code.TRUE || (source[at] === Code.BOOLEAN && source[at + 1] !== 0))
    writer.u8(isDurable ? 2 : 1)
    return
  }
  const isPriority = property === Basic.priority
  const value = unsignedAt(source, sections.headerField(isPriority ? HeaderField.priority : HeaderField.ttl))
  if (value < 0) return
  if (isPriority) writer.u8(Math.min(value, 0xff))
  else writer.shortstr(String(value))
}

/** Negative if the value is absent, negative or not an integer. */
function unsignedAt(source: Buffer, at: number): number {
  return at < 0 ? -1 : Math.min(integerAt(source, source[at] as number, at + 1) ?? -1, Number.MAX_SAFE_INTEGER)
}

/** Writes a string, symbol or binary that fits a short string, and returns whether it did. */
function writeShortstr(writer: ByteWriter, source: Buffer, at: number): boolean {
  if (at < 0 || !(Code.isText(source[at]) || Code.isBinary(source[at]))) return false
  const start = bytesStart(source, at)
  const end = bytesEnd(source, at)
  if (end - start > SHORTSTR_BYTES_MAX) return false
  writer.u8(end - start)
  copyRange(writer, source, start, end)
  return true
}

function writeReplyAddress(writer: ByteWriter, source: Buffer, at: number): void {
  if (at < 0 || !Code.isText(source[at])) return
  const lengthAt = writer.reserve(1)
  writeReplyTo(writer, source, bytesStart(source, at), bytesEnd(source, at))
  const bytes = writer.length - lengthAt - 1
  if (bytes > SHORTSTR_BYTES_MAX) writer.length = lengthAt
  else writer.buffer[lengthAt] = bytes
}

function writeId(writer: ByteWriter, source: Buffer, at: number): void {
  if (at < 0) return
  const code = source[at] as number
  if (Code.isText(code)) writeShortstr(writer, source, at)
  else if (code === Code.UUID) writer.shortstr(uuidText(source, at + 1))
  else if (code === Code.ULONG) writer.shortstr(String(source.readBigUInt64BE(at + 1)))
  else {
    const number = integerAt(source, code, at + 1)
    if (number !== undefined) writer.shortstr(String(number))
  }
}

/** The bit of an id that becomes a header, because it is a binary or too long for its property. Otherwise 0. */
function headerBit(sections: Sections, property: number): number {
  const source = sections.buffer
  const at = sections.property(property)
  if (at < 0) return 0
  const isLong = Code.isText(source[at]) && bytesEnd(source, at) - bytesStart(source, at) > SHORTSTR_BYTES_MAX
  return isLong || Code.isBinary(source[at]) ? 1 << property : 0
}
