/**
 * The records between a `ResendBuffer` and the leader of a mirrored queue. They share the lanes and the framing of
 * peer-codec.ts.
 *
 * To the leader:
 *   produce    u64 uid | u32 epoch | u32 producer's incarnation | u64 sequence | u32 epoch of the first send | u8 flags
 *              | with bit 2: u64 index that the message had at the sender | head and content
 *              Flags: bit 1 a confirm is wanted, bit 2 the sender led the queue in the epoch of the first send,
 *              bit 3 the sender has delivered the message, bit 4 too late to be enqueued (hand-on.ts, FORWARD-3).
 * From the leader:
 *   produced   u64 uid | u32 epoch | u8 failed | u32 count | count x (u64 first, u32 length) of sequences
 *              | optional: the UTF-8 text of the failure (failure-codec.ts)
 *              A count of 0 reports that the queue has fallen asleep.
 */

import { readU32, readU64, writeU32, writeU64 } from '@warren/codec'
import type { QueueUid } from '@warren/kernel'
import type { SettleRanges } from '@warren/queue'
import type { PartFailure } from '../../../confirm-parts.ts'
import type { BatchWriter } from './batch-writer.ts'
import { decodeFailure } from './failure-codec.ts'
import { writeRanges } from './outgoing-settles.ts'
import { RANGE_BYTES, RANGES_HEADER_BYTES, RANGES_PER_RECORD_MAX } from './peer-codec.ts'

export const KIND_PRODUCE = 48
export const KIND_PRODUCED = 49

export const PRODUCE_HEADER_BYTES = 29
export const PRODUCE_CONFIRMED = 2
export const PRODUCE_HAD = 4
export const PRODUCE_REDELIVERED = 8
export const PRODUCE_LATE = 16
/** EXPIRY-3. The publish fails if the queue was deleted, even before the leader's restart. */
export const PRODUCE_NEEDS_QUEUE = 32
export const PRODUCE_ORIGIN_BYTES = 8
const PRODUCED_HEADER_BYTES = 13

/** Hot. Starts a produce record. The caller writes the message at the returned offset, and ends the record. */
export function writeProduce(
  writer: BatchWriter,
  uid: QueueUid,
  epoch: number,
  incarnation: number,
  sequence: number,
  firstEpoch: number,
  flags: number,
  origin: number,
  messageBytes: number,
  contentBytes = 0,
): number {
  const headerBytes = PRODUCE_HEADER_BYTES + ((flags & PRODUCE_HAD) === 0 ? 0 : PRODUCE_ORIGIN_BYTES)
  writer.begin(KIND_PRODUCE, headerBytes + messageBytes, contentBytes)
  const { buffer, offset } = writer
  writeU64(buffer, offset, uid)
  writeU32(buffer, offset + 8, epoch)
  writeU32(buffer, offset + 12, incarnation)
  writeU64(buffer, offset + 16, sequence)
  writeU32(buffer, offset + 24, firstEpoch)
  buffer[offset + 28] = flags
  if ((flags & PRODUCE_HAD) !== 0) writeU64(buffer, offset + PRODUCE_HEADER_BYTES, origin)
  return offset + headerBytes
}

/** Writes the answers to a resend buffer's publishes, and clears `ranges`. */
export function writeProduced(
  ranges: SettleRanges,
  header: { readonly uid: QueueUid; readonly epoch: number },
  isFailed: boolean,
  writer: BatchWriter,
  text = '',
): void {
  const textBytes = text === '' ? 0 : Buffer.byteLength(text)
  for (let from = 0; from < ranges.size; from += RANGES_PER_RECORD_MAX) {
    const to = Math.min(from + RANGES_PER_RECORD_MAX, ranges.size)
    const rangesEnd = PRODUCED_HEADER_BYTES + RANGES_HEADER_BYTES + (to - from) * RANGE_BYTES
    writer.begin(KIND_PRODUCED, rangesEnd + textBytes)
    const { buffer, offset } = writer
    writeU64(buffer, offset, header.uid)
    writeU32(buffer, offset + 8, header.epoch)
    buffer[offset + 12] = isFailed ? 1 : 0
    writeRanges(ranges, from, to, buffer, offset + PRODUCED_HEADER_BYTES)
    if (textBytes > 0) buffer.write(text, offset + rangesEnd)
    writer.end()
  }
  ranges.clear()
}

/** Writes a produced record without sequences. */
export function writeDormancy(header: { readonly uid: QueueUid; readonly epoch: number }, writer: BatchWriter): void {
  writer.begin(KIND_PRODUCED, PRODUCED_HEADER_BYTES + RANGES_HEADER_BYTES)
  const { buffer, offset } = writer
  writeU64(buffer, offset, header.uid)
  writeU32(buffer, offset + 8, header.epoch)
  buffer[offset + 12] = 0
  writeU32(buffer, offset + PRODUCED_HEADER_BYTES, 0)
  writer.end()
}

/** Whether `writeDormancy` has written the record. `start` is as in `readProduced`. */
export function reportsDormancy(buffer: Buffer, start: number): boolean {
  return readU32(buffer, start + 1) === 0
}

/** Undefined if the record confirms its publishes. `start` is as in `readProduced`. */
export function readProducedFailure(buffer: Buffer, start: number, end: number): PartFailure | undefined {
  if (buffer[start] !== 1) return undefined
  const rangesEnd = start + 1 + RANGES_HEADER_BYTES + readU32(buffer, start + 1) * RANGE_BYTES
  return decodeFailure(buffer.toString('utf8', rangesEnd, end))
}

/** Calls `settle` for each range of a produced record. `start` is the offset after the uid and the epoch. */
export function readProduced(buffer: Buffer, start: number, settle: (first: number, count: number) => void): void {
  const count = readU32(buffer, start + 1)
  let at = start + 1 + RANGES_HEADER_BYTES
  for (let i = 0; i < count; i += 1) {
    settle(readU64(buffer, at), readU32(buffer, at + 8))
    at += RANGE_BYTES
  }
}
