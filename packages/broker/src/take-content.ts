/** What a message's head says, from its properties: for contents that came without a head. */
import {
  contentBodyOffset,
  contentHeaderOffset,
  EMPTY_TABLE,
  type FieldTable,
  FRAME_HEAD_BYTES,
  PropertyScan,
  readContentProperties,
} from '@warren/codec'
import { type MessageRef, NO_TTL } from '@warren/kernel'
import { type HeadersSource, routingProperties } from '@warren/model'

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

/** Of the content that begins at `start` of `source`. */
export function routingPart(
  source: Buffer,
  start: number,
  part: NonNullable<Parameters<HeadersSource>[0]>,
): FieldTable {
  if (part === 'nothing') return EMPTY_TABLE
  const properties = readContentProperties(source, start)
  return properties.ok ? routingProperties(properties.value) : EMPTY_TABLE // Malformed ones are found when the headers are read.
}
