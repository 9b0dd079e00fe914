/**
 * An optional extension after the body of a content holds what AMQP 0-9-1 cannot express, so that a consumer of the
 * publisher's protocol receives the original message:
 *
 *   content | payload | u32 payload bytes | u8 kind
 *
 * A content without an extension ends with a frame's end marker, which is no kind. The extension is part of the range
 * from `start` to `end`, so whatever copies or rewrites a content keeps it. Only its protocol reads the payload.
 */
import type { ByteWriter } from '../bytes/byte-writer.ts'
import { readU32 } from '../bytes/integers.ts'
import { FRAME_END } from '../frames/frame.ts'

export const EXTENSION_NONE: number = FRAME_END
/** The sections of an AMQP 1.0 message, except for the bytes that are the content's body. */
export const EXTENSION_AMQP10 = 1
/** The topic and properties of an MQTT message. */
export const EXTENSION_MQTT = 2
export const EXTENSION_TRAILER_BYTES = 5

/** Hot. The kind of the extension of the content that ends at `end`, or `EXTENSION_NONE`. */
export function extensionKind(buffer: Buffer, end: number): number {
  return buffer[end - 1] as number // A content is never empty.
}

/**
 * Hot. The end of the content's frames, which is all that an AMQP 0-9-1 client may receive. The payload of an
 * extension starts there.
 */
export function contentFramesEnd(buffer: Buffer, end: number): number {
  if (buffer[end - 1] === FRAME_END) return end
  const trailer = end - EXTENSION_TRAILER_BYTES
  return trailer - readU32(buffer, trailer)
}

/** Hot. Ends an extension whose payload was appended to a content, from `payloadStart` on. */
export function endExtension(kind: number, payloadStart: number, writer: ByteWriter): void {
  writer.u32(writer.length - payloadStart)
  writer.u8(kind)
}
