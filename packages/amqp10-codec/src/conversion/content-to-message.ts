/**
 * Hot path: converts stored AMQP 0-9-1 content to an AMQP 1.0 message, by RabbitMQ's rules. Whatever those rules would
 * lose goes into the annotation `x-basic-properties`. The conversion cannot fail. One object is reused for many messages.
 */
import {
  ByteWriter,
  contentBitsOffset,
  contentBodyBytes,
  contentBodyOffset,
  copyBody,
  EXTENSION_AMQP10,
  EXTENSION_MQTT,
  extensionKind,
  FRAME_HEAD_BYTES,
  FRAME_OVERHEAD_BYTES,
  readU32,
  readU64,
  writeU16,
} from '@warren/codec'
import { Sections } from '../message/sections.ts'
import { type BodySink, writeBody } from '../original/body-sink.ts'
import { isBrokerHeader, OriginalMessage } from '../original/original-message.ts'
import * as Descriptor from '../values/descriptors.ts'
import { isAscii, isUtf8, rangeEquals } from '../values/encoded.ts'
import { BINARY8, STRING8, SYMBOL8 } from '../values/format-codes.ts'
import type { MapEntry } from '../values/value.ts'
import * as Write from '../values/writer.ts'
import { writeExchangeAddress, writeQueueAddress, writeUuid } from './addresses.ts'
import {
  BASIC_PROPERTIES,
  Basic,
  BasicFields,
  entryEnd,
  entryTag,
  flagOf,
  TAG_ARRAY,
  TAG_LONGSTR,
} from './basic-fields.ts'
import { HeaderSplitter, TIMESTAMP_SECONDS_MAX } from './header-splitter.ts'
import {
  CC,
  ENCODED_BODY_TYPE,
  X_BASIC_PROPERTIES,
  X_BASIC_TYPE,
  X_CORRELATION_ID,
  X_EXCHANGE,
  X_FIRST_DEATH_EXCHANGE,
  X_OPT_RECEIVED_TIME,
  X_REPLY_TO_TOPIC,
  X_ROUTING_KEY,
} from './names.ts'

/** What a delivery adds to the message. */
interface DeliveryFields {
  readonly annotations?: readonly MapEntry[]
  readonly deliveryCount?: number
  readonly firstAcquirer?: boolean
}

const UINT_MAX = 0xffffffff
const NONE = -1
/** The source of each field of the properties section, up to group-id. */
const PROPERTY_SOURCES: readonly number[] = [
  Basic.messageId,
  Basic.userId,
  NONE,
  NONE,
  Basic.replyTo,
  Basic.correlationId,
  Basic.contentType,
  Basic.contentEncoding,
  NONE,
  Basic.timestamp,
  Basic.appId,
]

export class ContentToMessage {
  readonly #fields = new BasicFields()
  readonly #headers = new HeaderSplitter()
  readonly #carried = new ByteWriter()
  readonly #body = new Sections()
  readonly #original = new OriginalMessage()
  /** The flags of the properties that AMQP 1.0 cannot express exactly. */
  #inexact = 0
  /**
   * An MQTT message is delivered with a binary correlation id, as in RabbitMQ. A stream stores a text id as a string,
   * because some stream clients cannot decode a binary one.
   */
  #hasBinaryId = false
  /** For an MQTT message: the results of `textHeader`. */
  #replyKeyAt = NONE
  #correlationAt = NONE

  /** Appends the message for the content from `start` to `end` of `source`. */
  convert(
    source: Buffer,
    start: number,
    end: number,
    writer: ByteWriter,
    delivery?: DeliveryFields,
    sink?: BodySink,
  ): void {
    const body = this.#scan(source, start)
    if (extensionKind(source, end) === EXTENSION_AMQP10) {
      this.#restore(source, start, end, writer, delivery)
      this.#original.writeBareMessage(source, start, body, end, writer, sink)
      this.#original.end()
      return
    }
    const encodedBody = this.#encodedBody(source, start, end)
    this.#writeFront(source, start, end, encodedBody === undefined, writer, delivery)
    if (encodedBody === undefined) writeData(source, body, contentBodyBytes(source, start), writer, sink)
    else writeBody(writer, encodedBody, 0, encodedBody.length, sink)
  }

  /** Appends the sections that precede the body. Its cost does not depend on the size of the body. */
  convertWithoutBody(source: Buffer, start: number, end: number, writer: ByteWriter): void {
    this.#scan(source, start)
    if (extensionKind(source, end) !== EXTENSION_AMQP10) this.#writeFront(source, start, end, true, writer, undefined)
    else {
      this.#restore(source, start, end, writer, undefined)
      this.#original.writeProperties(source, end, writer)
      this.#original.end()
    }
  }

  /** For the content that was converted last: the offset of the length of a header that is a string, or -1. */
  textHeader(source: Buffer, name: Buffer): number {
    const fields = this.#fields
    const end = fields.has(Basic.headers) ? fields.end(Basic.headers) : 0
    for (let entry = fields.start(Basic.headers) + 4; entry < end;) {
      const tag = entryTag(source, entry)
      const next = entryEnd(source, entry, end)
      if (next < 0) break
      if (rangeEquals(source, entry + 1, tag, name)) return source[tag] === TAG_LONGSTR ? tag + 1 : -1
      entry = next
    }
    return -1
  }

  /** Returns the offset of the first body frame. */
  #scan(source: Buffer, start: number): number {
    const header = contentBitsOffset(source, start) + 2
    const body = contentBodyOffset(source, header)
    this.#fields.scan(source, header + FRAME_HEAD_BYTES + 12, body - 1) // The flags follow class, weight and size.
    return body
  }

  #writeFront(
    source: Buffer,
    start: number,
    end: number,
    keepsType: boolean,
    writer: ByteWriter,
    delivery: DeliveryFields | undefined,
  ): void {
    const isFromMqtt = extensionKind(source, end) === EXTENSION_MQTT
    this.#hasBinaryId = isFromMqtt && delivery !== undefined
    this.#replyKeyAt = isFromMqtt ? this.textHeader(source, X_REPLY_TO_TOPIC) : NONE
    this.#correlationAt = isFromMqtt ? this.textHeader(source, X_CORRELATION_ID) : NONE
    this.#inexact = 0
    for (let property = 0; property < BASIC_PROPERTIES; property += 1) {
      if (this.#fields.has(property) && !this.#isExact(source, property)) this.#inexact |= flagOf(property)
    }
    this.#writeHeader(source, writer, delivery)
    this.#writeAnnotations(source, start, keepsType, writer, delivery)
    this.#writeProperties(source, start, writer)
    this.#writeApplicationProperties(writer)
  }

  /** Writes the header and the annotations of a message that was published with AMQP 1.0. */
  #restore(source: Buffer, start: number, end: number, writer: ByteWriter, delivery: DeliveryFields | undefined): void {
    const fields = this.#fields
    this.#inexact =
      fields.has(Basic.expiration) && !this.#isExact(source, Basic.expiration) ? flagOf(Basic.expiration) : 0
    this.#writeHeader(source, writer, delivery)
    Write.writeDescriptor(writer, Descriptor.MESSAGE_ANNOTATIONS)
    const at = Write.beginCompound(writer)
    writeShortstrAnnotation(writer, X_EXCHANGE, source, start)
    writeShortstrAnnotation(writer, X_ROUTING_KEY, source, start + 1 + (source[start] as number))
    let count = 4 + this.#original.writeAnnotations(source, start, end, writer)
    const headersEnd = fields.has(Basic.headers) ? fields.end(Basic.headers) : 0
    for (let entry = fields.start(Basic.headers) + 4; entry > 0 && entry < headersEnd;) {
      const next = entryEnd(source, entry, headersEnd)
      const tag = entryTag(source, entry)
      // A header CC that is no array comes from an application property, which the bare message has.
      if (
        isBrokerHeader(source, entry + 1, tag) &&
        (source[tag] === TAG_ARRAY || !rangeEquals(source, entry + 1, tag, CC))
      )
        count += this.#headers.split(source, entry, next, writer)
      entry = next
    }
    Write.endMap(writer, at, count + writeAdded(writer, delivery))
  }

  #isExact(source: Buffer, property: number): boolean {
    const start = this.#fields.start(property)
    const end = this.#fields.end(property)
    switch (property) {
      case Basic.contentType:
      case Basic.contentEncoding:
        return isAscii(source, start + 1, end)
      case Basic.correlationId:
      case Basic.messageId:
      case Basic.type:
      case Basic.appId:
        return isUtf8(source, start + 1, end)
      case Basic.expiration:
        return parseTtl(source, start + 1, end) !== NONE
      case Basic.timestamp:
        return readU64(source, start) <= TIMESTAMP_SECONDS_MAX
      default:
        return property !== Basic.clusterId
    }
  }

  #hasExact(property: number): boolean {
    return (this.#fields.flags & ~this.#inexact & flagOf(property)) !== 0
  }

  /** The body, if its type says that it is encoded value or sequence sections, and it really is. */
  #encodedBody(source: Buffer, start: number, end: number): Buffer | undefined {
    const fields = this.#fields
    if (!fields.has(Basic.type)) return undefined
    if (!rangeEquals(source, fields.start(Basic.type) + 1, fields.end(Basic.type), ENCODED_BODY_TYPE)) return undefined
    const body = copyBody(source, start, end)
    const sections = this.#body
    if (!sections.scan(body, 0, body.length) || sections.bodyKind === 'data') return undefined
    return sections.body === 0 && sections.bodyEnd === body.length ? body : undefined
  }

  #writeHeader(source: Buffer, writer: ByteWriter, delivery: DeliveryFields | undefined): void {
    const fields = this.#fields
    const hasTtl = this.#hasExact(Basic.expiration)
    const count = delivery !== undefined ? 5 : hasTtl ? 3 : fields.has(Basic.priority) ? 2 : 1
    Write.writeDescriptor(writer, Descriptor.HEADER)
    const at = Write.beginCompound(writer)
    Write.writeBoolean(writer, fields.has(Basic.deliveryMode) && source[fields.start(Basic.deliveryMode)] === 2)
    if (fields.has(Basic.priority)) Write.writeUbyte(writer, source[fields.start(Basic.priority)] as number)
    else if (count > 1) Write.writeNull(writer)
    if (hasTtl) {
      Write.writeUint(writer, parseTtl(source, fields.start(Basic.expiration) + 1, fields.end(Basic.expiration)))
    } else if (count > 2) Write.writeNull(writer)
    if (delivery !== undefined) {
      Write.writeBoolean(writer, delivery.firstAcquirer === true)
      Write.writeUint(writer, delivery.deliveryCount ?? 0)
    }
    Write.endList(writer, at, count)
  }

  #writeAnnotations(
    source: Buffer,
    start: number,
    keepsType: boolean,
    writer: ByteWriter,
    delivery: DeliveryFields | undefined,
  ): void {
    const fields = this.#fields
    Write.writeDescriptor(writer, Descriptor.MESSAGE_ANNOTATIONS)
    const at = Write.beginCompound(writer)
    writeShortstrAnnotation(writer, X_EXCHANGE, source, start)
    writeShortstrAnnotation(writer, X_ROUTING_KEY, source, start + 1 + (source[start] as number))
    let count = 4
    if (keepsType && this.#hasExact(Basic.type)) {
      writeShortstrAnnotation(writer, X_BASIC_TYPE, source, fields.start(Basic.type))
      count += 2
    }
    const headersEnd = fields.has(Basic.headers) ? fields.end(Basic.headers) : 0
    count += this.#headers.split(source, fields.start(Basic.headers) + 4, headersEnd, writer)
    // A stream stores only the application property, so that the message converts back to the same headers.
    if (delivery !== undefined && this.#headers.receivedAtMs >= 0) {
      Write.writeRange(writer, SYMBOL8, X_OPT_RECEIVED_TIME, 0, X_OPT_RECEIVED_TIME.length)
      Write.writeTimestamp(writer, this.#headers.receivedAtMs)
      count += 2
    }
    if (this.#inexact !== 0 || this.#headers.carried.length > 0) {
      this.#writeCarried(source, writer)
      count += 2
    }
    Write.endMap(writer, at, count + writeAdded(writer, delivery))
  }

  #writeCarried(source: Buffer, writer: ByteWriter): void {
    const carried = this.#carried
    const headers = this.#headers.carried
    const flags = this.#inexact | (headers.length > 0 ? flagOf(Basic.headers) : 0)
    carried.reset()
    writeU16(carried.buffer, carried.reserve(2), flags)
    for (let property = 0; property < BASIC_PROPERTIES; property += 1) {
      if ((flags & flagOf(property)) === 0) continue
      if (property === Basic.headers) carried.longBytes(headers.view())
      else carried.range(source, this.#fields.start(property), this.#fields.end(property))
    }
    Write.writeRange(writer, SYMBOL8, X_BASIC_PROPERTIES, 0, X_BASIC_PROPERTIES.length)
    Write.writeString(writer, carried.buffer.toString('base64', 0, carried.length))
  }

  #writeProperties(source: Buffer, start: number, writer: ByteWriter): void {
    let count = PROPERTY_SOURCES.length
    while (count > 0 && !this.#isWritten(PROPERTY_SOURCES[count - 1] as number)) count -= 1
    if (count === 0) return
    Write.writeDescriptor(writer, Descriptor.PROPERTIES)
    const at = Write.beginCompound(writer)
    for (let index = 0; index < count; index += 1) {
      const property = PROPERTY_SOURCES[index] as number
      if (!this.#isWritten(property)) Write.writeNull(writer)
      else if (this.#fields.has(property)) this.#writeProperty(source, property, writer)
      else if (property === Basic.replyTo) this.#writeResponseTopic(source, start, writer)
      else Write.writeRange(writer, BINARY8, source, this.#correlationAt + 4, textEnd(source, this.#correlationAt))
    }
    Write.endList(writer, at, count)
  }

  /** An id that is not text is written as a binary. */
  #isWritten(property: number): boolean {
    if (property === Basic.replyTo && this.#replyKeyAt !== NONE) return true
    if (property === Basic.correlationId && this.#correlationAt !== NONE) return true
    const isId = property === Basic.messageId || property === Basic.correlationId
    return property !== NONE && (isId ? this.#fields.has(property) : this.#hasExact(property))
  }

  /** The MQTT exchange is the one that the message was first published to. */
  #writeResponseTopic(source: Buffer, start: number, writer: ByteWriter): void {
    const first = this.textHeader(source, X_FIRST_DEATH_EXCHANGE)
    const nameStart = first === NONE ? start + 1 : first + 4
    const nameEnd = first === NONE ? nameStart + (source[start] as number) : textEnd(source, first)
    writeExchangeAddress(writer, source, nameStart, nameEnd, this.#replyKeyAt + 4, textEnd(source, this.#replyKeyAt))
  }

  #writeProperty(source: Buffer, property: number, writer: ByteWriter): void {
    const start = this.#fields.start(property) + 1
    const end = this.#fields.end(property)
    switch (property) {
      case Basic.messageId:
      case Basic.correlationId:
        if (this.#hasBinaryId) Write.writeRange(writer, BINARY8, source, start, end)
        else if (!writeUuid(writer, source, start, end))
          Write.writeRange(writer, this.#hasExact(property) ? STRING8 : BINARY8, source, start, end)
        break
      case Basic.replyTo:
        writeQueueAddress(writer, source, start, end)
        break
      case Basic.timestamp:
        Write.writeTimestamp(writer, readU64(source, start - 1) * 1000)
        break
      case Basic.userId:
        Write.writeRange(writer, BINARY8, source, start, end)
        break
      default:
        Write.writeRange(writer, property === Basic.appId ? STRING8 : SYMBOL8, source, start, end)
    }
  }

  #writeApplicationProperties(writer: ByteWriter): void {
    const { application, applicationCount } = this.#headers
    if (applicationCount === 0) return
    Write.writeDescriptor(writer, Descriptor.APPLICATION_PROPERTIES)
    const at = Write.beginCompound(writer)
    Write.copyRange(writer, application.buffer, 0, application.length)
    Write.endMap(writer, at, applicationCount)
  }
}

/** The end of a header's string, whose length is at `at`. */
function textEnd(source: Buffer, at: number): number {
  return at + 4 + readU32(source, at)
}

/** Returns the number of keys plus values. */
function writeAdded(writer: ByteWriter, delivery: DeliveryFields | undefined): number {
  if (delivery?.annotations === undefined) return 0
  for (const value of delivery.annotations.flat()) Write.writeValue(writer, value)
  return delivery.annotations.length * 2
}

/** A routing key may be any bytes, and becomes a binary if it is not text. */
function writeShortstrAnnotation(writer: ByteWriter, name: Buffer, source: Buffer, at: number): void {
  const end = at + 1 + (source[at] as number)
  Write.writeRange(writer, SYMBOL8, name, 0, name.length)
  Write.writeRange(writer, isUtf8(source, at + 1, end) ? STRING8 : BINARY8, source, at + 1, end)
}

/** Writes one data section from the body frames that start at `firstFrame`. */
function writeData(source: Buffer, firstFrame: number, bodyBytes: number, writer: ByteWriter, sink?: BodySink): void {
  Write.writeDescriptor(writer, Descriptor.DATA)
  Write.writeSize(writer, BINARY8, bodyBytes)
  for (let frame = firstFrame, left = bodyBytes; left > 0;) {
    const bytes = readU32(source, frame + 3)
    writeBody(writer, source, frame + FRAME_HEAD_BYTES, frame + FRAME_HEAD_BYTES + bytes, sink)
    frame += FRAME_OVERHEAD_BYTES + bytes
    left -= bytes
  }
}

/** Returns `NONE` unless the digits are the shortest form of a 32-bit number. */
function parseTtl(source: Buffer, start: number, end: number): number {
  if (end === start || (source[start] === 0x30 && end - start > 1)) return NONE
  let ttl = 0
  for (let at = start; at < end; at += 1) {
    const digit = (source[at] as number) - 0x30
    if (digit < 0 || digit > 9) return NONE
    ttl = ttl * 10 + digit
  }
  return ttl <= UINT_MAX ? ttl : NONE
}
