/** Hot path: inspects encoded values in place. Only `valueEnd` checks bounds; the others trust a range that it found. */
import { bytesEqual, readU32 } from '@warren/codec'
import { BINARY8, DESCRIBED, isText, WIDE, WIDTHS } from './format-codes.ts'

/** The end of the value at `start`, or -1 if it is malformed or passes `limit`. Does not look inside a compound. */
export function valueEnd(buffer: Buffer, start: number, limit: number): number {
  let at = start
  // A described value is two values, so counting replaces recursion.
  for (let pending = 1; pending > 0;) {
    if (at >= limit) return -1
    const code = buffer[at] as number
    at += 1
    if (code === DESCRIBED) {
      pending += 1
      continue
    }
    const width = WIDTHS[code] as number
    if (width < 0 || at + width > limit) return -1
    if (code >= BINARY8) at += width === 1 ? (buffer[at] as number) : readU32(buffer, at)
    at += width
    pending -= 1
  }
  return at <= limit ? at : -1
}

/** The offset of the bytes of the string, symbol or binary at `at`. */
export function bytesStart(buffer: Buffer, at: number): number {
  return at + (((buffer[at] as number) & WIDE) === 0 ? 2 : 5)
}

/** The end of the string, symbol or binary at `at`. */
export function bytesEnd(buffer: Buffer, at: number): number {
  return ((buffer[at] as number) & WIDE) === 0 ? at + 2 + (buffer[at + 1] as number) : at + 5 + readU32(buffer, at + 1)
}

/** The offset of the first element of the list or map at `at`. For an empty list this is at or beyond its end. */
export function elementsStart(buffer: Buffer, at: number): number {
  return at + (((buffer[at] as number) & WIDE) === 0 ? 3 : 9)
}

export function rangeEquals(buffer: Buffer, start: number, end: number, expected: Buffer): boolean {
  return end - start === expected.length && bytesEqual(buffer, start, end, expected, 0)
}

/** Whether the value at `at` is a string or symbol with these bytes. */
export function textEquals(buffer: Buffer, at: number, expected: Buffer): boolean {
  return isText(buffer[at]) && rangeEquals(buffer, bytesStart(buffer, at), bytesEnd(buffer, at), expected)
}

export function isAscii(buffer: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end; at += 1) {
    if ((buffer[at] as number) > 0x7f) return false
  }
  return true
}

export function isUtf8(buffer: Buffer, start: number, end: number): boolean {
  if (isAscii(buffer, start, end)) return true
  // Decoding replaces invalid bytes with U+FFFD, which valid text rarely contains.
  const text = buffer.toString('utf8', start, end)
  return !text.includes('\ufffd') || rangeEquals(buffer, start, end, Buffer.from(text))
}
