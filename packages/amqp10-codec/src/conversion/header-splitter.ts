/** Hot path: sorts the headers of an AMQP 0-9-1 message into annotations, application properties and carried headers. */
import { ByteWriter, decodeTableBody, encodeEntry, readU32, readU64 } from '@warren/codec'
import { isAscii, isUtf8, rangeEquals } from '../values/encoded.ts'
import * as Code from '../values/format-codes.ts'
import { Reader } from '../values/reader.ts'
import { copyRange, writeBoolean, writeRange, writeTimestamp, writeValue } from '../values/writer.ts'
import {
  entryEnd,
  entryTag,
  TAG_BINARY,
  TAG_BOOL,
  TAG_DECIMAL,
  TAG_LONG,
  TAG_LONGSTR,
  TAG_TIMESTAMP,
} from './basic-fields.ts'
import { deathsAnnotation } from './deaths.ts'
import { fromFieldValue, toFieldValue } from './field-values.ts'
import {
  CC,
  isAnnotationName,
  isReservedAnnotation,
  TIMESTAMP_IN_MS,
  X_CC,
  X_DEATH,
  X_OPT_DEATHS,
  X_OPT_RECEIVED_TIME,
} from './names.ts'

/** The last second that is still a safe integer in milliseconds. */
export const TIMESTAMP_SECONDS_MAX: number = Math.floor(Number.MAX_SAFE_INTEGER / 1000)

/** The field types whose value has the same bytes in both protocols. */
export const SAME_BYTES: readonly (readonly [tag: string, code: number])[] = [
  ['V', Code.NULL],
  ['b', Code.BYTE],
  ['B', Code.UBYTE],
  ['s', Code.SHORT],
  ['u', Code.USHORT],
  ['I', Code.INT],
  ['i', Code.UINT],
  ['L', Code.LONG],
  ['l', Code.LONG],
  ['f', Code.FLOAT],
  ['d', Code.DOUBLE],
]
const CODE_OF_TAG = new Uint8Array(256)
for (const [tag, code] of SAME_BYTES) CODE_OF_TAG[tag.charCodeAt(0)] = code

/** How well an AMQP 1.0 value stands for a header. Unless it is exact, the header is carried as well. */
type Fit = 'exact' | 'approximate' | 'none'

export class HeaderSplitter {
  /** The keys and values of the application properties. */
  readonly application = new ByteWriter()
  applicationCount = 0
  /** AMQP 0-9-1 table entries. */
  readonly carried = new ByteWriter()
  /** The header `timestamp_in_ms`; -1 if it is absent, or if the message has the equivalent annotation. */
  receivedAtMs = -1
  readonly #scratch = new ByteWriter()
  readonly #reader = new Reader()

  /** Reads the table entries in the range, writes the annotations, and returns the number of their keys plus values. */
  split(source: Buffer, start: number, end: number, annotations: ByteWriter): number {
    this.application.reset()
    this.applicationCount = 0
    this.carried.reset()
    let annotationCount = 0
    let receivedAtMs = -1
    let hasReceivedTime = false
    for (let entry = start; entry < end;) {
      const next = entryEnd(source, entry, end)
      if (next < 0) break // A publish has checked the top level, so only damaged data ends here.
      const tag = entryTag(source, entry)
      const isAnnotation = isAnnotationName(source, entry + 1, tag) || rangeEquals(source, entry + 1, tag, CC)
      if (isAnnotation) hasReceivedTime ||= rangeEquals(source, entry + 1, tag, X_OPT_RECEIVED_TIME)
      else if (source[tag] === TAG_LONG && rangeEquals(source, entry + 1, tag, TIMESTAMP_IN_MS))
        receivedAtMs = readU64(source, tag + 1)
      const target = isAnnotation ? annotations : this.application
      const before = target.length
      const fit = isAnnotation ? this.#annotation(source, entry, next, target) : property(source, entry, next, target)
      if (fit === 'none') target.length = before
      else if (isAnnotation) annotationCount += 2
      else this.applicationCount += 2
      if (fit !== 'exact') copyRange(this.carried, source, entry, next)
      entry = next
    }
    this.receivedAtMs = hasReceivedTime || !Number.isSafeInteger(receivedAtMs) ? -1 : receivedAtMs
    return annotationCount
  }

  #annotation(source: Buffer, entry: number, end: number, writer: ByteWriter): Fit {
    const tag = entryTag(source, entry)
    if (!isAscii(source, entry + 1, tag) || isReservedAnnotation(source, entry + 1, tag)) return 'none'
    const isDeath = rangeEquals(source, entry + 1, tag, X_DEATH)
    if (isDeath) writeRange(writer, Code.SYMBOL8, X_OPT_DEATHS, 0, X_OPT_DEATHS.length)
    else if (rangeEquals(source, entry + 1, tag, CC)) writeRange(writer, Code.SYMBOL8, X_CC, 0, X_CC.length)
    else writeRange(writer, Code.SYMBOL8, source, entry + 1, tag)
    const fit = isDeath ? 'none' : writeSimple(source, tag, end, writer)
    if (fit !== 'none' || source[tag] === TAG_DECIMAL) return fit
    return this.#nested(source, entry, end, isDeath, writer)
  }

  /** Converts a table or array, and converts it back to see whether anything was lost. */
  #nested(source: Buffer, entry: number, end: number, isDeath: boolean, writer: ByteWriter): Fit {
    const decoded = decodeTableBody(source, entry, end)
    const field = decoded.ok ? decoded.value[0] : undefined
    if (field === undefined) return 'none'
    const at = writer.length
    writeValue(writer, isDeath ? deathsAnnotation(field.value) : fromFieldValue(field.value))
    const written = this.#reader.reset(writer.buffer, at, writer.length).value()
    if (this.#reader.error !== undefined) return 'none'
    this.#scratch.reset()
    encodeEntry({ name: field.name, value: toFieldValue(written) }, this.#scratch)
    return !isDeath && rangeEquals(source, entry, end, this.#scratch.view()) ? 'exact' : 'approximate'
  }
}

/** Application properties may only have simple values (AMQP 1.0 §3.2.5). */
function property(source: Buffer, entry: number, end: number, writer: ByteWriter): Fit {
  const tag = entryTag(source, entry)
  if (!isUtf8(source, entry + 1, tag)) return 'none'
  writeRange(writer, Code.STRING8, source, entry + 1, tag)
  return writeSimple(source, tag, end, writer)
}

/** Writes nothing if the fit is `none`. Decimals are not converted, because few clients can decode them. */
function writeSimple(source: Buffer, tag: number, end: number, writer: ByteWriter): Fit {
  const code = CODE_OF_TAG[source[tag] as number] as number
  if (code !== 0) {
    writer.u8(code)
    copyRange(writer, source, tag + 1, end)
    return 'exact'
  }
  switch (source[tag]) {
    case TAG_LONGSTR: {
      const isText = isUtf8(source, tag + 5, end)
      writeRange(writer, isText ? Code.STRING8 : Code.BINARY8, source, tag + 5, end)
      return isText ? 'exact' : 'approximate'
    }
    case TAG_BINARY:
      writeRange(writer, Code.BINARY8, source, tag + 5, tag + 5 + readU32(source, tag + 1))
      return 'exact'
    case TAG_BOOL:
      writeBoolean(writer, source[tag + 1] !== 0)
      return 'exact'
    case TAG_TIMESTAMP: {
      const seconds = readU64(source, tag + 1)
      if (seconds > TIMESTAMP_SECONDS_MAX) return 'none'
      writeTimestamp(writer, seconds * 1000)
      return 'exact'
    }
    default:
      return 'none'
  }
}
