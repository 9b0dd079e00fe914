/**
 * Hot path: finds the sections of an AMQP 1.0 message (§3.2) without decoding them. A successful scan guarantees their
 * order and types, and that the elements of each list and map lie within it. It does not look inside nested values.
 * Sections that are out of order are sorted into a copy, so all offsets refer to `buffer` and not to the scanned one.
 * One object is reused for many messages.
 */
import { TABLE_DEPTH_MAX } from '@warren/codec'
import * as Descriptor from '../values/descriptors.ts'
import { bytesEnd, bytesStart, elementsStart, textEquals, valueEnd } from '../values/encoded.ts'
import { DESCRIBED, isBinary, LIST8, NULL } from '../values/format-codes.ts'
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

/** A body that is neither only data nor one value is opaque to the broker, and counts as a `sequence`. */
type BodyKind = 'data' | 'sequence' | 'value' | 'none'

const HEADER_FIELDS = 5
const PROPERTY_FIELDS = 13
const BODY_RANK = Descriptor.DATA - Descriptor.HEADER
const RANKS = BODY_RANK + 2
const NO_BYTES: Buffer = Buffer.alloc(0)

export class Sections {
  buffer: Buffer = NO_BYTES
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
  /** Changes with each scan, so that a cache of decoded values can detect a new message. */
  scanCount = 0

  readonly #reader = new Reader(TABLE_DEPTH_MAX)
  /** Whether a section other than the body has a compound or described element. */
  #hasNestedValues = false
  /** The offsets of the header's fields and then of the properties, or -1 where one is absent or null. */
  readonly #fields = new Int32Array(HEADER_FIELDS + PROPERTY_FIELDS)

  /** Returns whether the range is a well-formed message. If it is not, `error` says why. */
  scan(buffer: Buffer, start: number, end: number): boolean {
    this.#clear(buffer, start, end)
    const reader = this.#reader.reset(buffer, start, end)
    if (start >= end) reader.fail('the message has no sections')
    let previous = -1
    while (reader.position < end && reader.error === undefined) {
      const at = reader.position
      const code = reader.descriptor()
      const rank = rankOf(code)
      if (rank < 0) reader.fail('unknown message section')
      else if (rank === previous && rank !== BODY_RANK) reader.fail('a message section is repeated')
      else if (rank < previous && reader.error === undefined) return this.#scanSorted()
      if (reader.error === undefined) this.#section(code, at)
      if (code < Descriptor.PROPERTIES) this.bareStart = reader.position
      previous = rank
    }
    this.error = reader.error
    return reader.error === undefined
  }

  /**
   * Follows a successful `scan`, and returns whether the nested values outside the body are well-formed too. If they are
   * not, `error` says why. It decodes them, and costs nothing for a message that has none.
   */
  checkNestedValues(): boolean {
    if (!this.#hasNestedValues) return true
    const reader = this.#reader.reset(this.buffer, this.start, this.end)
    while (reader.position < this.end && reader.error === undefined) {
      if (reader.position === this.body) reader.position = this.bodyEnd
      else {
        const code = reader.descriptor()
        const count = code === Descriptor.HEADER || code === Descriptor.PROPERTIES ? reader.list() : reader.map()
        for (let left = count; left > 0; left -= 1) reader.value()
      }
    }
    this.error = reader.error
    return reader.error === undefined
  }

  /** Follows `checkNestedValues`: the number of decoded values beyond one for each byte of the message. */
  get freeValuesUsed(): number {
    return this.#hasNestedValues ? this.#reader.freeValuesUsed(this.start) : 0
  }

  /** Drops the references to the scanned buffer, so that an idle object does not keep it in memory. */
  forget(): void {
    this.buffer = NO_BYTES
    this.#reader.reset(NO_BYTES, 0, 0)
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

  /** Copies the sections in the order of the specification, and scans the copy. The body's sections keep their order. */
  #scanSorted(): boolean {
    const { buffer, start, end } = this
    const sorted = Buffer.allocUnsafe(end - start)
    const reader = this.#reader
    let length = 0
    for (let rank = 0; rank < RANKS; rank += 1) {
      for (reader.reset(buffer, start, end); reader.position < end;) {
        const at = reader.position
        const own = rankOf(reader.descriptor())
        if (own < 0) reader.fail('unknown message section')
        reader.skip()
        this.error = reader.error
        if (this.error !== undefined) return false
        if (own === rank) length += buffer.copy(sorted, length, at, reader.position)
      }
    }
    return this.scan(sorted, 0, length)
  }

  #lookup(section: number, end: number, name: Buffer | string): number {
    if (section < 0) return -1
    const bytes = typeof name === 'string' ? Buffer.from(name) : name
    for (let key = this.entriesOf(section); key < end;) {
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
      const code = this.buffer[at] ?? NULL
      if (code >= LIST8 || code === DESCRIBED) this.#hasNestedValues = true
      if (index < fields && code !== NULL) this.#fields[firstField + index] = at
    }
    if (reader.position !== reader.compoundEnd) reader.fail('the size of a section does not match its elements')
    return reader.position
  }

  #bodySection(code: number, at: number): void {
    const reader = this.#reader
    const value = reader.skip()
    // Some clients send a null data section for an empty body.
    const isData = code === Descriptor.DATA && (isBinary(this.buffer[value]) || this.buffer[value] === NULL)
    const isFirst = this.body < 0
    if (isData && (isFirst || this.bodyKind === 'data')) this.bodyKind = 'data'
    else this.bodyKind = isFirst && code === Descriptor.AMQP_VALUE ? 'value' : 'sequence'
    if (isFirst) this.body = at
    this.bodyEnd = reader.position
    if (isData && this.buffer[value] !== NULL)
      this.dataBytes += bytesEnd(this.buffer, value) - bytesStart(this.buffer, value)
  }

  #clear(buffer: Buffer, start: number, end: number): void {
    this.scanCount += 1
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
    this.#hasNestedValues = false
    for (let index = 0; index < this.#fields.length; index += 1) this.#fields[index] = -1
  }
}

/** The rank of a section in a message, which all kinds of body share. -1 for an unknown descriptor. */
function rankOf(code: number): number {
  if (code < Descriptor.HEADER || code > Descriptor.FOOTER) return -1
  return code === Descriptor.FOOTER ? BODY_RANK + 1 : Math.min(code - Descriptor.HEADER, BODY_RANK)
}
