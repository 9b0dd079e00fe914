/** Hot path: reads and writes basic.ack, nack and reject in place. Each has a delivery tag and one byte of bits. */
import { readU16, readU32, readU64, writeU16, writeU32, writeU64 } from '../bytes/integers.ts'
import { FRAME_END, FRAME_METHOD } from '../frames/frame.ts'
import type { FrameScanner } from '../frames/frame-scanner.ts'
import { BASIC_ACK, BASIC_NACK, BASIC_REJECT } from '../generated/method-ids.ts'

const SETTLEMENT_PAYLOAD_BYTES = 13 // class, method, u64 tag, bits
/** A whole frame of basic.ack, nack or reject. */
export const SETTLEMENT_FRAME_BYTES = 21

/** Bits of basic.ack and nack. */
export const SETTLEMENT_MULTIPLE = 1
/** Bit of basic.nack. */
export const NACK_REQUEUE = 2
/** Bit of basic.reject. */
export const REJECT_REQUEUE = 1

/** Whether the payload has the size of an ack, nack or reject. */
export function isSettlement(payloadStart: number, payloadEnd: number): boolean {
  return payloadEnd - payloadStart === SETTLEMENT_PAYLOAD_BYTES
}

/** Values above 2^53 are rounded. No issued tag is that large. */
export function settlementTag(buffer: Buffer, payloadStart: number): number {
  return readU64(buffer, payloadStart + 4)
}

export function settlementBits(buffer: Buffer, payloadStart: number): number {
  return buffer[payloadStart + 12] as number
}

/**
 * Hot. The scanner's frame is a basic.ack of the single delivery `tag`. Moves on over the complete frames that directly
 * follow it and acknowledge the next tags of its channel in the same way. Returns the number of all these frames, which
 * is at most `max`.
 */
export function takeAckRun(scanner: FrameScanner, tag: number, max: number): number {
  const { buffer, channel } = scanner
  let count = 1
  for (; count < max && scanner.bytesAhead >= SETTLEMENT_FRAME_BYTES; count += 1) {
    if (!isSingleAck(buffer, scanner.payloadEnd + 1, channel, tag + count)) break
    scanner.next()
  }
  return count
}

function isSingleAck(buffer: Buffer, at: number, channel: number, tag: number): boolean {
  return (
    buffer[at] === FRAME_METHOD &&
    readU16(buffer, at + 1) === channel &&
    readU32(buffer, at + 3) === SETTLEMENT_PAYLOAD_BYTES &&
    readU32(buffer, at + 7) === BASIC_ACK &&
    readU64(buffer, at + 11) === tag &&
    buffer[at + 19] === 0 &&
    buffer[at + 20] === FRAME_END
  )
}

/** Writes a frame of `SETTLEMENT_FRAME_BYTES` at `at` and returns the end offset. */
export function writeAck(target: Buffer, at: number, channel: number, tag: number, multiple: boolean): number {
  return writeSettlement(target, at, channel, BASIC_ACK, tag, multiple ? SETTLEMENT_MULTIPLE : 0)
}

/** `bits` are `SETTLEMENT_MULTIPLE` and `NACK_REQUEUE`; a broker sends no requeue bit. */
export function writeNack(target: Buffer, at: number, channel: number, tag: number, bits: number): number {
  return writeSettlement(target, at, channel, BASIC_NACK, tag, bits)
}

export function writeReject(target: Buffer, at: number, channel: number, tag: number, requeue: boolean): number {
  return writeSettlement(target, at, channel, BASIC_REJECT, tag, requeue ? REJECT_REQUEUE : 0)
}

function writeSettlement(
  target: Buffer,
  at: number,
  channel: number,
  methodId: number,
  tag: number,
  bits: number,
): number {
  target[at] = FRAME_METHOD
  writeU16(target, at + 1, channel)
  writeU32(target, at + 3, SETTLEMENT_PAYLOAD_BYTES)
  writeU32(target, at + 7, methodId)
  writeU64(target, at + 11, tag)
  target[at + 19] = bits
  target[at + 20] = FRAME_END
  return at + SETTLEMENT_FRAME_BYTES
}
