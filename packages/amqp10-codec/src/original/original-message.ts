/**
 * Hot path: keeps an AMQP 1.0 message in the extension of its stored content, and restores it. The bare message and the
 * footer keep their bytes. The body is stored once, in the content. The extension's payload is
 *
 *   u32 annotation keys plus values | u32 their bytes | u32 bytes of the two properties sections | u32 data sections
 *   | annotations | properties | application properties | each data section without its bytes | footer
 *
 * The header and the annotations that the broker changes are not kept here: they are converted back from the content.
 */
import {
  type ByteWriter,
  contentBodyBytes,
  contentFramesEnd,
  EXTENSION_AMQP10,
  EXTENSION_TRAILER_BYTES,
  endExtension,
  FRAME_HEAD_BYTES,
  readU32,
} from '@warren/codec'
import { Sections } from '../message/sections.ts'
import { bytesEnd, bytesStart, rangeEquals, textEquals, valueEnd } from '../values/encoded.ts'
import { isBinary, isText, NULL } from '../values/format-codes.ts'
import { type MapEntry, textOf } from '../values/value.ts'
import { beginCompound, copyRange, endMap, writeValue } from '../values/writer.ts'
import { type BodySink, writeBody } from './body-sink.ts'
import { RepairingCopier } from './repairing-copier.ts'

const FIXED_BYTES = 16
const SHARED_NAMES = [
  'x-delivery-count',
  'x-delay',
  'x-stream-offset',
  ...['first', 'last'].flatMap((which) => ['exchange', 'queue', 'reason'].map((what) => `x-${which}-death-${what}`)),
]
const X_BASIC_PROPERTIES = toBytes('x-basic-properties')
const BROKER_ANNOTATIONS = [...SHARED_NAMES, 'x-exchange', 'x-routing-key', 'x-opt-deaths', 'x-cc'].map(toBytes)
const BROKER_HEADERS = [...SHARED_NAMES, 'x-death', 'CC'].map(toBytes)

/** Whether the broker may change the header with this name, so that a consumer gets it from the content. */
export function isBrokerHeader(source: Buffer, start: number, end: number): boolean {
  return isAmong(BROKER_HEADERS, source, start, end)
}

/** Appends the extension to the content that was converted from `sections`. */
export function appendOriginal(sections: Sections, writer: ByteWriter): void {
  const source = sections.buffer
  const payload = writer.reserve(FIXED_BYTES)
  writer.patchU32(payload, copyAnnotations(sections, writer))
  writer.patchU32(payload + 4, writer.length - payload - FIXED_BYTES)
  const body = sections.body < 0 ? sections.bareEnd : sections.body
  copyRange(writer, source, sections.bareStart, body)
  writer.patchU32(payload + 8, body - sections.bareStart)
  let dataSections = 0
  for (let section = body; sections.bodyKind === 'data' && section < sections.bodyEnd; dataSections += 1) {
    const value = sections.sectionValue(section)
    const end = valueEnd(source, value, sections.bodyEnd)
    copyRange(writer, source, section, source[value] === NULL ? end : bytesStart(source, value))
    section = end
  }
  writer.patchU32(payload + 12, dataSections)
  copyRange(writer, source, sections.bareEnd, sections.end)
  endExtension(EXTENSION_AMQP10, payload, writer)
}

/**
 * Appends the extension of the content that ends at `end`, with `added` in place of annotations of the same name. The
 * `removed` names are omitted wherever they would become a header again: in the annotations, the application properties
 * and the carried properties.
 */
export function replaceAnnotations(
  source: Buffer,
  end: number,
  added: readonly MapEntry[],
  writer: ByteWriter,
  removed: readonly string[] = [],
): void {
  const names = new Set([...removed, ...added.map(([key]) => textOf(key))])
  const old = contentFramesEnd(source, end)
  const annotationsEnd = old + FIXED_BYTES + readU32(source, old + 4)
  const payload = writer.length
  copyRange(writer, source, old, old + FIXED_BYTES)
  let count = added.length * 2
  for (let key = old + FIXED_BYTES; key < annotationsEnd;) {
    const value = valueEnd(source, key, annotationsEnd)
    const next = valueEnd(source, value, annotationsEnd)
    if (!isNamed(source, key, value, names) && !carriesAny(source, key, value, removed)) {
      copyRange(writer, source, key, next)
      count += 2
    }
    key = next
  }
  for (const value of added.flat()) writeValue(writer, value)
  writer.patchU32(payload, count)
  writer.patchU32(payload + 4, writer.length - payload - FIXED_BYTES)
  const propertiesEnd = annotationsEnd + readU32(source, old + 8)
  const properties = writer.length
  copyProperties(source, annotationsEnd, propertiesEnd, removed, writer)
  writer.patchU32(payload + 8, writer.length - properties)
  copyRange(writer, source, propertiesEnd, end - EXTENSION_TRAILER_BYTES)
  endExtension(EXTENSION_AMQP10, payload, writer)
}

/** Copies the two properties sections. Their bytes change only if an application property is removed. */
function copyProperties(
  source: Buffer,
  start: number,
  end: number,
  removed: readonly string[],
  writer: ByteWriter,
): void {
  const sections = removed.length > 0 ? new Sections() : undefined
  if (!sections?.scan(source, start, end) || removed.every((name) => sections.applicationProperty(name) < 0)) {
    copyRange(writer, source, start, end)
    return
  }
  const { buffer, applicationProperties, applicationPropertiesEnd: entriesEnd } = sections
  const names = new Set(removed)
  copyRange(writer, buffer, sections.start, sections.sectionValue(applicationProperties))
  const map = beginCompound(writer)
  let count = 0
  for (let key = sections.entriesOf(applicationProperties); key < entriesEnd;) {
    const value = valueEnd(buffer, key, entriesEnd)
    const next = valueEnd(buffer, value, entriesEnd)
    if (!isNamed(buffer, key, value, names)) {
      copyRange(writer, buffer, key, next)
      count += 2
    }
    key = next
  }
  endMap(writer, map, count)
}

function isNamed(source: Buffer, key: number, value: number, names: ReadonlySet<string | undefined>): boolean {
  return isText(source[key]) && names.has(source.toString('utf8', bytesStart(source, key), value))
}

/** Whether the annotation is `x-basic-properties`, and contains one of the names. */
function carriesAny(source: Buffer, key: number, value: number, names: readonly string[]): boolean {
  if (names.length === 0 || !textEquals(source, key, X_BASIC_PROPERTIES) || !isText(source[value])) return false
  const carried = Buffer.from(source.toString('latin1', bytesStart(source, value), bytesEnd(source, value)), 'base64')
  return names.some((name) => carried.includes(name))
}

/** Whether an extension that comes from a file has the layout that the other functions here trust. */
export function isValidOriginal(source: Buffer, start: number, end: number): boolean {
  const payload = contentFramesEnd(source, end)
  const payloadEnd = end - EXTENSION_TRAILER_BYTES
  if (payload + FIXED_BYTES > payloadEnd) return false
  const properties = payload + FIXED_BYTES + readU32(source, payload + 4)
  let at = properties + readU32(source, payload + 8)
  if (at > payloadEnd) return false
  let values = 0
  for (let value = payload + FIXED_BYTES; value !== properties; values += 1) {
    value = valueEnd(source, value, properties)
    if (value < 0) return false
  }
  if (values !== readU32(source, payload) || values % 2 !== 0) return false
  const dataSections = readU32(source, payload + 12)
  let dataBytes = 0
  for (let left = dataSections; left > 0; left -= 1) {
    const value = valueEnd(source, at + 1, payloadEnd)
    const isNull = source[value] === NULL
    if (value < 0 || !(isNull || isBinary(source[value]))) return false
    at = isNull ? value + 1 : bytesStart(source, value)
    if (at > payloadEnd) return false
    if (!isNull) dataBytes += bytesEnd(source, value) - at
  }
  return dataSections === 0 || dataBytes === contentBodyBytes(source, start)
}

/** Reads the extension of one content at a time, from `writeAnnotations` to `end`. */
export class OriginalMessage {
  readonly #copier = new RepairingCopier()
  /** The body frame that is being copied: its next byte, and the end of its payload. */
  #at = 0
  #frameEnd = 0

  /** Appends the publisher's annotations, and returns the number of their keys plus values. */
  writeAnnotations(source: Buffer, start: number, end: number, writer: ByteWriter): number {
    const payload = contentFramesEnd(source, end)
    const first = payload + FIXED_BYTES
    this.#copier.begin(source, start, end)
    return this.#copier.entries(first, first + readU32(source, payload + 4), readU32(source, payload), writer)
  }

  /** Appends the properties and the application properties, and returns the offset that follows them in `source`. */
  writeProperties(source: Buffer, end: number, writer: ByteWriter): number {
    const payload = contentFramesEnd(source, end)
    const properties = payload + FIXED_BYTES + readU32(source, payload + 4)
    const propertiesEnd = properties + readU32(source, payload + 8)
    this.#copier.sections(properties, propertiesEnd, writer)
    return propertiesEnd
  }

  /** Appends the bare message and the footer. `body` is the offset of the content's first body frame. */
  writeBareMessage(
    source: Buffer,
    start: number,
    body: number,
    end: number,
    writer: ByteWriter,
    sink?: BodySink,
  ): void {
    const dataSections = readU32(source, contentFramesEnd(source, end) + 12)
    let at = this.writeProperties(source, end, writer)
    this.#at = this.#frameEnd = body - 1
    if (dataSections === 0) this.#copyBody(source, contentBodyBytes(source, start), writer, sink)
    for (let left = dataSections; left > 0; left -= 1) {
      const value = valueEnd(source, at + 1, end)
      const isNull = source[value] === NULL
      const next = isNull ? value + 1 : bytesStart(source, value)
      copyRange(writer, source, at, next)
      if (!isNull) this.#copyBody(source, bytesEnd(source, value) - next, writer, sink)
      at = next
    }
    this.#copier.sections(at, end - EXTENSION_TRAILER_BYTES, writer)
  }

  end(): void {
    this.#copier.end()
  }

  #copyBody(source: Buffer, bytes: number, writer: ByteWriter, sink: BodySink | undefined): void {
    for (let left = bytes; left > 0;) {
      if (this.#at === this.#frameEnd) {
        const frame = this.#frameEnd + 1
        this.#at = frame + FRAME_HEAD_BYTES
        this.#frameEnd = this.#at + readU32(source, frame + 3)
      }
      const piece = Math.min(left, this.#frameEnd - this.#at)
      writeBody(writer, source, this.#at, this.#at + piece, sink)
      this.#at += piece
      left -= piece
    }
  }
}

function copyAnnotations(sections: Sections, writer: ByteWriter): number {
  if (sections.messageAnnotations < 0) return 0
  const { buffer: source, messageAnnotationsEnd: end } = sections
  let count = 0
  for (let key = sections.entriesOf(sections.messageAnnotations); key < end;) {
    const value = valueEnd(source, key, end)
    const next = valueEnd(source, value, end)
    if (!isText(source[key]) || !isAmong(BROKER_ANNOTATIONS, source, bytesStart(source, key), value)) {
      copyRange(writer, source, key, next)
      count += 2
    }
    key = next
  }
  return count
}

function isAmong(names: readonly Buffer[], source: Buffer, start: number, end: number): boolean {
  for (let index = 0; index < names.length; index += 1) {
    if (rangeEquals(source, start, end, names[index] as Buffer)) return true // index < length.
  }
  return false
}

function toBytes(name: string): Buffer {
  return Buffer.from(name)
}
