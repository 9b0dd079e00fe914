/**
 * Hot path: finds the sections of an AMQP 1.0 message (§3.2) without decoding them. A successful scan guarantees their
 * order and types, and that the elements of each list and map lie within it. It does not look inside nested values.
 * One object is reused for many messages.
 */
import * as Descriptor from '../values/descriptors.ts'
import { bytesEnd, bytesStart, elementsStart, textEquals, valueEnd } from '../values/encoded.ts'
import { isBinary, NULL } from '../values/format-codes.ts'
import { Reader } from '../values/reader.ts'

export const HeaderField = { durable: 0, priority: 1, ttl: 2, firstAcquirer: 3, deliveryCount: 4 } as const

export const Property = {
  messageId: 0,
  userId: 1,
  to: 2,
  subject: 3,
  replyTo: 4,
  correlationId: 5,
  contentType: 6,
  contentEncoding: 7,
  absoluteExpiryTime: 8,
  creationTime: 9,
  groupId: 10,
  groupSequence: 11,
  replyToGroupId: 12,
} as const

type BodyKind = 'data' | 'sequence' | 'value' | 'none'

const HEADER_FIELDS = 5
const PROPERTY_FIELDS = 13

export class Sections {
  buffer: Buffer = Buffer.alloc(0)
  start = 0
  end = 0
  error: string | undefined = undefined
  // Each section starts at its descriptor. Both offsets are -1 if the section is absent.
  header = -1
  headerEnd = -1
  deliveryAnnotations = -1
  deliveryAnnotationsEnd = -1
  messageAnnotations = -1
  messageAnnotationsEnd = -1
  properties = -1
  propertiesEnd = -1
  applicationProperties = -1
  applicationPropertiesEnd = -1
  /** Covers all the body's sections. */
  body = -1
  bodyEnd = -1
  footer = -1
  footerEnd = -1
  /** The immutable part: properties, application properties and body. */
  bareStart = 0
  bareEnd = 0
  bodyKind: BodyKind = 'none'
  /** The total size of the payloads of the data sections. */
  dataBytes = 0

  readonly #reader = new Reader()
  /** The offsets of the header's fields and then of the properties, or -1 where one is absent or null. */
  readonly #fields = new Int32Array(HEADER_FIELDS + PROPERTY_FIELDS)

  /** Returns whether the range is a well-formed message. If it is not, `error` says why. */
  scan(buffer: Buffer, start: number, end: number): boolean {
    this.#clear(buffer, start, end)
    const reader = this.#reader.reset(buffer, start, end)
    if (start >= end) reader.fail('the message has no sections')
    let previous = 0
    while (reader.position < end && reader.error === undefined) {
      const at = reader.position
      const code = reader.descriptor()
      const mayRepeat = code === Descriptor.DATA || code === Descriptor.AMQP_SEQUENCE
      if (code < Descriptor.HEADER || code > Descriptor.FOOTER) reader.fail('unknown message section')
      if (code < previous || (code === previous && !mayRepeat)) reader.fail('message sections are out of order')
      if (reader.error === undefined) this.#section(code, at)
      if (code < Descriptor.PROPERTIES) this.bareStart = reader.position
      previous = code
    }
    this.error = reader.error
    return reader.error === undefined
  }

  /** The offset of a field of the header, or -1 if it is absent or null. */
  headerField(index: number): number {
    return this.#fields[index] as number
  }

  /** The offset of a field of the properties, or -1 if it is absent or null. */
  property(index: number): number {
    return this.#fields[HEADER_FIELDS + index] as number
  }

  /** The offset of the value of a message annotation, or -1. Pass the name as bytes on a hot path. */
  annotation(name: Buffer | string): number {
    return this.#lookup(this.messageAnnotations, this.messageAnnotationsEnd, name)
  }

  applicationProperty(name: Buffer | string): number {
    return this.#lookup(this.applicationProperties, this.applicationPropertiesEnd, name)
  }

  /** The offset of the value of the section that starts at `section`. */
  sectionValue(section: number): number {
    return valueEnd(this.buffer, section + 1, this.end)
  }

  /** The offset of the first key of the map section that starts at `section`. An empty map has it at or after its end. */
  entriesOf(section: number): number {
    return elementsStart(this.buffer, this.sectionValue(section))
  }

  #lookup(section: number, end: number, name: Buffer | string): number {
    if (section < 0) return -1
    const bytes = typeof name === 'string' ? Buffer.from(name) : name
    for (let key = this.entriesOf(section); key < end; ) {
      const value = valueEnd(this.buffer, key, end)
      if (textEquals(this.buffer, key, bytes)) return value
      key = valueEnd(this.buffer, value, end)
    }
    return -1
  }

  #section(code: number, at: number): void {
    const reader = this.#reader
    switch (code) {
      case Descriptor.HEADER:
        this.header = at
        this.headerEnd = this.#elements(reader.list(), 0, HEADER_FIELDS)
        break
      case Descriptor.DELIVERY_ANNOTATIONS:
        this.deliveryAnnotations = at
        this.deliveryAnnotationsEnd = this.#elements(reader.map(), 0, 0)
        break
      case Descriptor.MESSAGE_ANNOTATIONS:
        this.messageAnnotations = at
        this.messageAnnotationsEnd = this.#elements(reader.map(), 0, 0)
        break
      case Descriptor.PROPERTIES:
        this.properties = at
        this.propertiesEnd = this.#elements(reader.list(), HEADER_FIELDS, PROPERTY_FIELDS)
        break
      case Descriptor.APPLICATION_PROPERTIES:
        this.applicationProperties = at
        this.applicationPropertiesEnd = this.#elements(reader.map(), 0, 0)
        break
      case Descriptor.FOOTER:
        this.footer = at
        this.bareEnd = at
        this.footerEnd = this.#elements(reader.map(), 0, 0)
        break
      default:
        this.#bodySection(code, at)
    }
  }

  /** Walks the compound that the reader has entered, records up to `fields` offsets, and returns its end. */
  #elements(count: number, firstField: number, fields: number): number {
    const reader = this.#reader
    for (let index = 0; index < count && reader.error === undefined; index += 1) {
      const at = reader.skip()
      if (index < fields && this.buffer[at] !== NULL) this.#fields[firstField + index] = at
    }
    if (reader.position !== reader.compoundEnd) reader.fail('the size of a section does not match its elements')
    return reader.position
  }

  #bodySection(code: number, at: number): void {
    const reader = this.#reader
    const kind = code === Descriptor.DATA ? 'data' : code === Descriptor.AMQP_VALUE ? 'value' : 'sequence'
    if (this.body < 0) this.body = at
    else if (kind !== this.bodyKind) reader.fail('the body has sections of different kinds')
    this.bodyKind = kind
    const value = reader.skip()
    this.bodyEnd = reader.position
    if (kind !== 'data' || value < 0) return
    if (isBinary(this.buffer[value])) this.dataBytes += bytesEnd(this.buffer, value) - bytesStart(this.buffer, value)
    // Some clients send a null data section for an empty body.
    else if (this.buffer[value] !== NULL) reader.fail('a data section does not contain a binary')
  }

  #clear(buffer: Buffer, start: number, end: number): void {
    this.buffer = buffer
    this.start = this.bareStart = start
    this.end = this.bareEnd = end
    this.header = this.headerEnd = -1
    this.deliveryAnnotations = this.deliveryAnnotationsEnd = -1
    this.messageAnnotations = this.messageAnnotationsEnd = -1
    this.properties = this.propertiesEnd = -1
    this.applicationProperties = this.applicationPropertiesEnd = -1
    this.body = this.bodyEnd = -1
    this.footer = this.footerEnd = -1
    this.bodyKind = 'none'
    this.dataBytes = 0
    for (let index = 0; index < this.#fields.length; index += 1) this.#fields[index] = -1
  }
}
