/** What a message's head says, from its properties: for contents that came without a head. */
import { contentBodyOffset, contentHeaderOffset, FRAME_HEAD_BYTES, PropertyScan } from '@warren/codec'
import { type MessageRef, NO_TTL } from '@warren/kernel'

const INTEGER = /^[+-]?\d+$/

/** Takes the content (wire form) from `start` to `end` of `source` in hand. Not for the hot path, where a publish has been scanned already. */
export function takeContent(message: MessageRef, source: Buffer, start: number, end: number): void {
  const scan = new PropertyScan()
  const header = contentHeaderOffset(source, start)
  scan.scan(source, header + FRAME_HEAD_BYTES, contentBodyOffset(source, header) - 1)
  const ttlMs = expirationAt(source, scan.expirationStart)
  message.begin(source, start, end, scan.isPersistent, scan.bodyBytes, scan.priority, ttlMs)
}

/** The property expiration as a time to live, where a scan has found it; `NO_TTL` for none (-1), and for what is no number. */
export function expirationAt(buffer: Buffer, at: number): number {
  if (at < 0) return NO_TTL
  const text = buffer.toString('latin1', at + 1, at + 1 + (buffer[at] as number)) // The scan found it within the buffer.
  return INTEGER.test(text) ? Math.abs(Number(text)) : NO_TTL // Publishes with less than -0 are refused.
}
