/**
 * The wire form of a message, which is the same in memory, on disk and between nodes:
 *
 *   shortstr exchange | shortstr routingKey | u8 publish bits | CE | header frame | body frame* | extension?
 *
 * These are the bytes that the client sent, starting at the exchange of its basic.publish. Readers ignore the publish
 * bits and channel numbers. The functions here trust their input, because only well-formed publishes become content.
 * Only other protocols than AMQP 0-9-1 add an extension (content-extension.ts).
 */
import { assert, ok, type Result } from '@warren/kernel'
import { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import type { DecodeError } from '../bytes/decode-error.ts'
import { readU16, readU32, readU64, writeU32 } from '../bytes/integers.ts'
import {
  FRAME_BODY,
  FRAME_BYTES_DEFAULT,
  FRAME_END,
  FRAME_HEAD_BYTES,
  FRAME_HEADER,
  FRAME_OVERHEAD_BYTES,
} from '../frames/frame.ts'
import { CLASS_BASIC } from '../generated/method-ids.ts'
import { EMPTY_TABLE, type FieldTable } from '../tables/field-table.ts'
import { readHeaders } from '../tables/field-table-codec.ts'
import { type BasicProperties, decodeProperties, encodeProperties } from './basic-properties.ts'
import {
  FLAG_CONTENT_ENCODING,
  FLAG_CONTENT_TYPE,
  FLAG_DELIVERY_MODE,
  FLAG_HEADERS,
  FLAG_MORE,
} from './property-flags.ts'
import { DELIVERY_MODE_PERSISTENT } from './property-scan.ts'

/** The payload size of all but the last body frame of an assembled message. It fills the default frame_max. */
export const BODY_PAYLOAD_BYTES_MAX: number = FRAME_BYTES_DEFAULT - FRAME_OVERHEAD_BYTES

/** The offset of the routing key's length byte. */
export function contentRoutingKeyOffset(buffer: Buffer, start: number): number {
  return start + 1 + (buffer[start] as number)
}

/** The offset of the publish bits, which follow the exchange and routing key. */
export function contentBitsOffset(buffer: Buffer, start: number): number {
  const routingKey = start + 1 + (buffer[start] as number)
  return routingKey + 1 + (buffer[routingKey] as number)
}

/** The offset of the header frame. */
export function contentHeaderOffset(buffer: Buffer, start: number): number {
  return contentBitsOffset(buffer, start) + 2
}

/** The offset of the first body frame, or the content's end if the body is empty. `header` is the header's offset. */
export function contentBodyOffset(buffer: Buffer, header: number): number {
  return header + FRAME_OVERHEAD_BYTES + readU32(buffer, header + 3)
}

/** The end of a content's front, which is its address and its header frame. */
export function contentFrontEnd(buffer: Buffer, start: number): number {
  return contentBodyOffset(buffer, contentHeaderOffset(buffer, start))
}

/** Returns a copy of the content from `start` to `end` of `source`, with `front` in place of its own. */
export function contentWithFront(front: Buffer, source: Buffer, start: number, end: number): Buffer {
  return Buffer.concat([front, source.subarray(contentFrontEnd(source, start), end)])
}

export function contentExchange(buffer: Buffer, start: number): string {
  return buffer.toString('utf8', start + 1, start + 1 + (buffer[start] as number))
}

export function contentRoutingKey(buffer: Buffer, start: number): string {
  return contentExchange(buffer, contentRoutingKeyOffset(buffer, start))
}

/** The body size announced in the header. */
export function contentBodyBytes(buffer: Buffer, start: number): number {
  return readU64(buffer, contentHeaderOffset(buffer, start) + FRAME_HEAD_BYTES + 4)
}

/** Whether the delivery mode is 2. */
export function contentIsPersistent(buffer: Buffer, start: number): boolean {
  const flags = flagsOffset(buffer, start)
  if ((readU16(buffer, flags) & FLAG_DELIVERY_MODE) === 0) return false
  return buffer[deliveryModeOffset(buffer, flags)] === DELIVERY_MODE_PERSISTENT
}

export function readContentProperties(
  buffer: Buffer,
  start: number,
  read: (reader: ByteReader) => FieldTable = readHeaders,
): Result<BasicProperties, DecodeError> {
  const header = contentHeaderOffset(buffer, start)
  return decodeProperties(buffer, flagsOffset(buffer, start), contentBodyOffset(buffer, header) - 1, read)
}

/** Decodes only the headers. Returns an empty table if there are none. */
export function readContentHeaders(
  buffer: Buffer,
  start: number,
  read: (reader: ByteReader) => FieldTable = readHeaders,
): Result<FieldTable, DecodeError> {
  const flagsAt = flagsOffset(buffer, start)
  if ((readU16(buffer, flagsAt) & FLAG_HEADERS) === 0) return ok(EMPTY_TABLE)
  const header = contentHeaderOffset(buffer, start)
  const reader = new ByteReader(buffer, headersOffset(buffer, flagsAt), contentBodyOffset(buffer, header) - 1)
  const table = read(reader)
  return reader.error === undefined ? ok(table) : { ok: false, error: reader.error }
}

/** Copies the body into a new buffer, without framing. */
export function copyBody(buffer: Buffer, start: number, end: number): Buffer {
  const body = copyBodyPart(buffer, start, end, { from: 0, bytesMax: Number.POSITIVE_INFINITY })
  assert(body.length === contentBodyBytes(buffer, start), 'the body frames hold what the header announced')
  return body
}

/** Copies up to `bytesMax` bytes of the body, starting at `from`, into a new buffer. */
export function copyBodyPart(
  buffer: Buffer,
  start: number,
  end: number,
  { from, bytesMax }: { readonly from: number; readonly bytesMax: number },
): Buffer {
  const part = Buffer.allocUnsafe(Math.min(bytesMax, Math.max(0, contentBodyBytes(buffer, start) - from)))
  let copied = 0
  let skipped = 0
  let frame = contentBodyOffset(buffer, contentHeaderOffset(buffer, start))
  while (frame < end && copied < part.length) {
    const bytes = readU32(buffer, frame + 3)
    const first = Math.min(bytes, Math.max(0, from - skipped))
    copied += buffer.copy(part, copied, frame + FRAME_HEAD_BYTES + first, frame + FRAME_HEAD_BYTES + bytes)
    skipped += bytes
    frame += FRAME_OVERHEAD_BYTES + bytes
  }
  return part.subarray(0, copied)
}

export interface ContentParts {
  readonly exchange: string
  readonly routingKey: string
  readonly properties: BasicProperties
  readonly body: Uint8Array
}

/** Appends the wire form of a message that Warren creates itself. */
export function encodeContent(parts: ContentParts, writer: ByteWriter): void {
  writer.shortstr(parts.exchange)
  writer.shortstr(parts.routingKey)
  writer.u8(0)
  writer.u8(FRAME_END)
  encodeContentHeader(parts.properties, parts.body.length, 0, writer)
  encodeBodyFrames(parts.body, 0, BODY_PAYLOAD_BYTES_MAX, writer)
}

/** Appends a whole header frame. */
export function encodeContentHeader(
  properties: BasicProperties,
  bodyBytes: number,
  channel: number,
  writer: ByteWriter,
): void {
  writer.u8(FRAME_HEADER)
  writer.u16(channel)
  const lengthAt = writer.reserve(4)
  writer.u16(CLASS_BASIC)
  writer.u16(0)
  writer.u64(bodyBytes)
  encodeProperties(properties, writer)
  writeU32(writer.buffer, lengthAt, writer.length - lengthAt - 4)
  writer.u8(FRAME_END)
}

/** Appends body frames with at most `payloadBytesMax` bytes of payload each. An empty body has no frame. */
export function encodeBodyFrames(body: Uint8Array, channel: number, payloadBytesMax: number, writer: ByteWriter): void {
  for (let start = 0; start < body.length; start += payloadBytesMax) {
    const bytes = Math.min(payloadBytesMax, body.length - start)
    writer.u8(FRAME_BODY)
    writer.u16(channel)
    writer.u32(bytes)
    writer.bytes(body.subarray(start, start + bytes))
    writer.u8(FRAME_END)
  }
}

export function flagsOffset(buffer: Buffer, start: number): number {
  return contentHeaderOffset(buffer, start) + FRAME_HEAD_BYTES + 12
}

/** The offset of the headers, or where they would be inserted. `flagsAt` is the offset of the property flags. */
export function headersOffset(buffer: Buffer, flagsAt: number): number {
  const flags = readU16(buffer, flagsAt)
  let at = flagsAt + 2
  let word = flags
  while ((word & FLAG_MORE) !== 0) {
    word = readU16(buffer, at)
    at += 2
  }
  if ((flags & FLAG_CONTENT_TYPE) !== 0) at += 1 + (buffer[at] as number)
  if ((flags & FLAG_CONTENT_ENCODING) !== 0) at += 1 + (buffer[at] as number)
  return at
}

function deliveryModeOffset(buffer: Buffer, flagsAt: number): number {
  const at = headersOffset(buffer, flagsAt)
  return (readU16(buffer, flagsAt) & FLAG_HEADERS) === 0 ? at : at + 4 + readU32(buffer, at)
}
