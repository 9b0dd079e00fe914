/**
 * Reads the annotation `x-basic-properties`. It carries, in their AMQP 0-9-1 encoding, the properties and headers that
 * AMQP 1.0 cannot express exactly, and overrides their approximations on the way back. It is base64 text, because some
 * stream clients cannot decode a binary, list or map annotation.
 */
import { decodeTableBody, type FieldValue } from '@warren/codec'
import type { Sections } from '../message/sections.ts'
import { bytesEnd, bytesStart } from '../values/encoded.ts'
import { isText } from '../values/format-codes.ts'
import { Basic, BasicFields, entryEnd, entryTag } from './basic-fields.ts'
import { X_BASIC_PROPERTIES } from './names.ts'

export interface CarriedProperties {
  readonly buffer: Buffer
  readonly fields: BasicFields
  /** The range of each header's table entry, by its name read as Latin-1. */
  readonly headers: readonly { readonly name: string; readonly start: number; readonly end: number }[]
}

/** Returns undefined if the annotation is absent or malformed. Any publisher can set it, so it is validated. */
export function readCarriedProperties(sections: Sections): CarriedProperties | undefined {
  const at = sections.annotation(X_BASIC_PROPERTIES)
  const source = sections.buffer
  if (at < 0 || !isText(source[at])) return undefined
  const buffer = Buffer.from(source.toString('latin1', bytesStart(source, at), bytesEnd(source, at)), 'base64')
  const fields = new BasicFields()
  // A user-id is never carried. Accepting one would bypass the check of the real property.
  if (!fields.scan(buffer, 0, buffer.length) || fields.has(Basic.userId)) return undefined
  const headers: CarriedProperties['headers'][number][] = []
  const limit = fields.end(Basic.headers)
  for (let start = fields.start(Basic.headers) + 4; start < limit;) {
    const end = entryEnd(buffer, start, limit)
    if (end < 0) return undefined
    headers.push({ name: buffer.toString('latin1', start + 1, entryTag(buffer, start)), start, end })
    start = end
  }
  return { buffer, fields, headers }
}

export function carriedHeader(sections: Sections, name: Buffer): FieldValue | undefined {
  const carried = readCarriedProperties(sections)
  const key = carried === undefined ? '' : name.toString('latin1')
  const header = carried?.headers.find((candidate) => candidate.name === key)
  if (carried === undefined || header === undefined) return undefined
  const decoded = decodeTableBody(carried.buffer, header.start, header.end)
  return decoded.ok ? decoded.value[0]?.value : undefined
}
