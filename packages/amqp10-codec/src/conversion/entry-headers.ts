/** Reads single facts from a stream entry, as an AMQP 0-9-1 consumer would see them. */
import type { Sections } from '../message/sections.ts'
import { bytesEnd, bytesStart, valueEnd } from '../values/encoded.ts'
import { isBinary, isText, NULL, ULONG } from '../values/format-codes.ts'
import { integerAt } from '../values/reader.ts'
import { readCarriedProperties } from './carried-properties.ts'
import { isAnnotationName } from './names.ts'

/** The offset of the value of an AMQP 0-9-1 header in a scanned message, or -1. */
export function headerOffset(sections: Sections, name: Buffer): number {
  const annotation = isAnnotationName(name, 0, name.length) ? sections.annotation(name) : -1
  return annotation >= 0 ? annotation : sections.applicationProperty(name)
}

/**
 * Scans an entry into `sections` and returns the value of a header: the bytes of a text or binary, the digits of an
 * integer of any width, or the encoding of anything else. The result may share memory with `source`.
 */
export function entryHeader(
  source: Buffer,
  start: number,
  end: number,
  name: Buffer | string,
  sections: Sections,
): Buffer | undefined {
  if (!sections.scan(source, start, end)) return undefined
  const { buffer } = sections
  const at = headerOffset(sections, typeof name === 'string' ? Buffer.from(name) : name)
  if (at < 0 || buffer[at] === NULL) return undefined
  const code = buffer[at] as number
  if (isText(code) || isBinary(code)) return buffer.subarray(bytesStart(buffer, at), bytesEnd(buffer, at))
  const integer = integerAt(buffer, code, at + 1)
  if (integer === undefined) return buffer.subarray(at, valueEnd(buffer, at, sections.end))
  if (Number.isSafeInteger(integer)) return Buffer.from(String(integer))
  return Buffer.from(String(code === ULONG ? buffer.readBigUInt64BE(at + 1) : buffer.readBigInt64BE(at + 1)))
}

/**
 * Whether a consumer of any protocol might find a header of this name in the entry. Clients decode malformed messages
 * too, so the name counts anywhere in an entry that is not a message.
 */
export function mayHaveHeader(source: Buffer, start: number, end: number, name: string, sections: Sections): boolean {
  if (!sections.scan(source, start, end)) return source.subarray(start, end).includes(name)
  const { buffer, body, bodyEnd } = sections
  if (buffer.subarray(sections.start, body < 0 ? sections.end : body).includes(name)) return true
  if (body >= 0 && buffer.subarray(bodyEnd, sections.end).includes(name)) return true
  return readCarriedProperties(sections)?.headers.some((header) => header.name === name) === true
}

/** Whether a scanned message has no body, a null body, or only empty data. */
export function hasEmptyBody(sections: Sections): boolean {
  if (sections.bodyKind === 'value') return sections.buffer[sections.sectionValue(sections.body)] === NULL
  return sections.bodyKind !== 'sequence' && sections.dataBytes === 0
}
