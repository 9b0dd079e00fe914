/**
 * Hot path: writes basic.deliver, get-ok and return from the wire form of a message. A delivery consists of a cached
 * method prefix, the delivery tag, the stored exchange and routing key, and the stored header and body frames with
 * their channel numbers patched.
 */

import { ByteWriter } from '../bytes/byte-writer.ts'
import { readU32, writeU32, writeU64 } from '../bytes/integers.ts'
import { FRAME_HEAD_BYTES, FRAME_METHOD, FRAME_OVERHEAD_BYTES } from '../frames/frame.ts'
import { BASIC_DELIVER, BASIC_GET_OK, BASIC_RETURN } from '../generated/method-ids.ts'
import { BODY_PAYLOAD_BYTES_MAX, contentBitsOffset, contentBodyOffset } from './content.ts'
import { repairHeaders } from './header-lookup.ts'

const TAG_AND_REDELIVERED_BYTES = 9
const SHORT_COPY_BYTES = 24 // Up to this size, a loop is faster than `copy`.

/** The method frame up to the delivery tag, cached per consumer. The frame size is patched for each message. */
export function deliverPrefix(channel: number, consumerTag: string): Buffer {
  return methodPrefix(channel, BASIC_DELIVER, (writer) => writer.shortstr(consumerTag))
}

/** The prefix of basic.get-ok, cached per channel. */
export function getOkPrefix(channel: number): Buffer {
  return methodPrefix(channel, BASIC_GET_OK, () => {})
}

/** Bytes that `writeDelivery` needs. */
export function deliveryBytes(prefix: Buffer, contentStart: number, contentEnd: number): number {
  return prefix.length + TAG_AND_REDELIVERED_BYTES + (contentEnd - contentStart) - 1 // Without the publish bits.
}

/** Writes basic.deliver with its content at `at` and returns the end offset. `target` must have enough space. */
export function writeDelivery(
  target: Buffer,
  at: number,
  prefix: Buffer,
  deliveryTag: number,
  redelivered: boolean,
  source: Buffer,
  contentStart: number,
  contentEnd: number,
): number {
  const bits = contentBitsOffset(source, contentStart)
  const address = writeTag(target, at, prefix, deliveryTag, redelivered)
  copyShort(source, contentStart, bits, target, address)
  const methodEnd = address + bits - contentStart
  writeU32(target, at + 3, methodEnd - at - FRAME_HEAD_BYTES)
  return writeFrames(target, methodEnd, prefix, source, bits + 1, contentEnd)
}

/** Bytes that `writeGetOk` needs. */
export function getOkBytes(prefix: Buffer, contentStart: number, contentEnd: number): number {
  return deliveryBytes(prefix, contentStart, contentEnd) + 4
}

/** Like `writeDelivery`, with the number of messages left in the queue. */
export function writeGetOk(
  target: Buffer,
  at: number,
  prefix: Buffer,
  deliveryTag: number,
  redelivered: boolean,
  messageCount: number,
  source: Buffer,
  contentStart: number,
  contentEnd: number,
): number {
  const bits = contentBitsOffset(source, contentStart)
  const address = writeTag(target, at, prefix, deliveryTag, redelivered)
  copyShort(source, contentStart, bits, target, address)
  const methodEnd = address + bits - contentStart + 4
  writeU32(target, methodEnd - 4, messageCount)
  writeU32(target, at + 3, methodEnd - at - FRAME_HEAD_BYTES)
  return writeFrames(target, methodEnd, prefix, source, bits + 1, contentEnd)
}

/** A whole basic.return with its content, for messages that were mandatory and unroutable. */
export function encodeReturn(
  channel: number,
  replyCode: number,
  replyText: string,
  source: Buffer,
  contentStart: number,
  contentEnd: number,
): Buffer {
  const prefix = methodPrefix(channel, BASIC_RETURN, (writer) => {
    writer.u16(replyCode)
    writer.shortstr(replyText)
  })
  const bits = contentBitsOffset(source, contentStart)
  const target = Buffer.allocUnsafe(prefix.length + (contentEnd - contentStart) - 1)
  prefix.copy(target)
  source.copy(target, prefix.length, contentStart, bits)
  const methodEnd = prefix.length + bits - contentStart
  writeU32(target, 3, methodEnd - FRAME_HEAD_BYTES)
  writeFrames(target, methodEnd, prefix, source, bits + 1, contentEnd)
  return target
}

/**
 * Whether the stored body frames suit a client with this frame_max: all but the last must be full, which some clients
 * rely on. Otherwise the caller must reframe the body. O(body frames) for large contents.
 */
export function contentHasFullFrames(
  source: Buffer,
  contentStart: number,
  contentEnd: number,
  frameBytesMax: number,
): boolean {
  const contentBytes = contentEnd - contentStart
  // Up to this size there is at most one body frame (`ContentAssembler`), and it is smaller than the content.
  if (contentBytes <= BODY_PAYLOAD_BYTES_MAX && contentBytes <= frameBytesMax) return true
  let frame = contentBodyOffset(source, contentBitsOffset(source, contentStart) + 2)
  while (frame < contentEnd) {
    const bytes = FRAME_OVERHEAD_BYTES + readU32(source, frame + 3)
    frame += bytes
    if (bytes > frameBytesMax || (bytes < frameBytesMax && frame < contentEnd)) return false
  }
  return true
}

function methodPrefix(channel: number, methodId: number, write: (writer: ByteWriter) => void): Buffer {
  const writer = new ByteWriter(64)
  writer.u8(FRAME_METHOD)
  writer.u16(channel)
  writer.u32(0)
  writer.u32(methodId)
  write(writer)
  return writer.toBuffer()
}

/** Writes the prefix, tag and redelivered flag, and returns the offset for the exchange. */
function writeTag(target: Buffer, at: number, prefix: Buffer, deliveryTag: number, redelivered: boolean): number {
  const tag = at + prefix.length
  target.set(prefix, at) // For a whole buffer, `set` takes a third of the time of `copy`.
  writeU64(target, tag, deliveryTag)
  target[tag + 8] = redelivered ? 1 : 0
  return tag + TAG_AND_REDELIVERED_BYTES
}

/** Copies the method's end marker and the content frames, from `endMarker` on, and patches the channel numbers and headers. */
function writeFrames(
  target: Buffer,
  at: number,
  prefix: Buffer,
  source: Buffer,
  endMarker: number,
  contentEnd: number,
): number {
  source.copy(target, at, endMarker, contentEnd)
  const shift = at - endMarker
  const high = prefix[1] as number // A prefix begins with type and channel.
  const low = prefix[2] as number
  // Only `source` is read, because reading the bytes that were just copied makes the CPU wait for the copy.
  let frame = endMarker + 1
  repairHeaders(source, frame, target, shift)
  while (frame < contentEnd) {
    target[frame + shift + 1] = high
    target[frame + shift + 2] = low
    frame += FRAME_OVERHEAD_BYTES + readU32(source, frame + 3)
  }
  return contentEnd + shift
}

function copyShort(source: Buffer, start: number, end: number, target: Buffer, at: number): void {
  if (end - start > SHORT_COPY_BYTES) {
    source.copy(target, at, start, end)
    return
  }
  for (let i = start, to = at; i < end; i += 1, to += 1) target[to] = source[i] as number // Within bounds: i < end.
}
