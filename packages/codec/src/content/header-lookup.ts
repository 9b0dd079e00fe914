/** Finds one header in place, which costs far less than decoding the table. */
import { ByteReader } from '../bytes/byte-reader.ts'
import { readU16, readU32 } from '../bytes/integers.ts'
import type { FieldValue } from '../tables/field-table.ts'
import { readValue } from '../tables/field-table-codec.ts'
import { flagsOffset, headersOffset } from './content.ts'
import { FLAG_HEADERS } from './property-flags.ts'

const VALUE_HAS_LENGTH = -1
const VALUE_UNKNOWN = -2
const FIXED_BYTES = { t: 1, b: 1, B: 1, s: 2, u: 2, I: 4, i: 4, f: 4, l: 8, L: 8, d: 8, T: 8, D: 5, V: 0 }
/** The size of a value by its type byte. */
const VALUE_BYTES = new Int8Array(256).fill(VALUE_UNKNOWN)
for (const [tag, bytes] of Object.entries(FIXED_BYTES)) VALUE_BYTES[tag.charCodeAt(0)] = bytes
for (const tag of ['S', 'x', 'A', 'F']) VALUE_BYTES[tag.charCodeAt(0)] = VALUE_HAS_LENGTH

/** Hot. The end of the table entry at `at`. It is beyond `end`, the table's end, if the entry is malformed. */
export function tableEntryEnd(buffer: Buffer, at: number, end: number): number {
  const value = at + 1 + (buffer[at] as number) // at < end, which is within the buffer.
  if (value >= end) return end + 1
  const bytes = VALUE_BYTES[buffer[value] as number] as number // Any byte is a valid index.
  if (bytes === VALUE_UNKNOWN || (bytes === VALUE_HAS_LENGTH && value + 5 > end)) return end + 1
  return value + 1 + (bytes === VALUE_HAS_LENGTH ? 4 + readU32(buffer, value + 1) : bytes)
}

/**
 * The first header with this ASCII name in the content at `start`. A value that cannot be decoded is returned as void.
 */
export function readContentHeader(buffer: Buffer, start: number, name: string): FieldValue | undefined {
  const flagsAt = flagsOffset(buffer, start)
  if ((readU16(buffer, flagsAt) & FLAG_HEADERS) === 0) return undefined
  const table = headersOffset(buffer, flagsAt)
  const end = table + 4 + readU32(buffer, table)
  for (let at = table + 4; at < end; at = tableEntryEnd(buffer, at, end)) {
    if (!isNamed(buffer, at, name)) continue
    const reader = new ByteReader(buffer, at + 1 + name.length, end)
    const value = readValue(reader, 1)
    return reader.error === undefined ? value : { type: 'void' }
  }
  return undefined
}

function isNamed(buffer: Buffer, entry: number, name: string): boolean {
  if (buffer[entry] !== name.length) return false
  for (let i = 0; i < name.length; i += 1) if (buffer[entry + 1 + i] !== name.charCodeAt(i)) return false
  return true
}
