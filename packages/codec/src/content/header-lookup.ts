/** Finds and repairs headers in place, which costs far less than decoding the table. */
import { ByteReader } from '../bytes/byte-reader.ts'
import { readU16, readU32 } from '../bytes/integers.ts'
import { FRAME_HEAD_BYTES } from '../frames/frame.ts'
import type { FieldValue } from '../tables/field-table.ts'
import { readValue } from '../tables/field-table-codec.ts'
import { repairTable, tableEntryEnd } from '../tables/table-scan.ts'
import { contentHeaderOffset, headersOffset } from './content.ts'
import { FLAG_HEADERS } from './property-flags.ts'

/**
 * The first header with this ASCII name in the content at `start`. A value that cannot be decoded is returned as void.
 */
export function readContentHeader(buffer: Buffer, start: number, name: string): FieldValue | undefined {
  return readFrameHeader(buffer, contentHeaderOffset(buffer, start), name)
}

/** As `readContentHeader`, for the header frame at `frame`. */
export function readFrameHeader(buffer: Buffer, frame: number, name: string): FieldValue | undefined {
  const flagsAt = frame + FRAME_HEAD_BYTES + 12 // The flags follow the class, weight and body size.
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

/**
 * Hot. Makes the headers readable in the caller's own copy of the header frame at `frame`. Older versions accepted
 * malformed tables and arrays in headers, on which the connection of every consumer would fail. With `copy`, in which
 * the frame lies `shift` bytes further on, `buffer` is only read.
 */
export function repairHeaders(buffer: Buffer, frame: number, copy = buffer, shift = 0): void {
  const flagsAt = frame + FRAME_HEAD_BYTES + 12 // The flags follow the class, weight and body size.
  if ((readU16(buffer, flagsAt) & FLAG_HEADERS) === 0) return
  const frameEnd = frame + FRAME_HEAD_BYTES + readU32(buffer, frame + 3)
  repairTable(buffer, headersOffset(buffer, flagsAt), frameEnd, copy, shift)
}

function isNamed(buffer: Buffer, entry: number, name: string): boolean {
  if (buffer[entry] !== name.length) return false
  for (let i = 0; i < name.length; i += 1) if (buffer[entry + 1 + i] !== name.charCodeAt(i)) return false
  return true
}
