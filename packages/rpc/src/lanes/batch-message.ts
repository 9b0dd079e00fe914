/**
 * Encodes and decodes the protobuf message `Batch` (proto/peer.proto) without copying the records. The tag and length
 * of its only field are written into the space that each batch reserves at its front (`LANE_PREFIX_BYTES`).
 */
import { LANE_BATCH_BYTES_MAX, LANE_PREFIX_BYTES } from '@warren/cluster'
import { assert, errorMessage, fail, ok, type Result } from '@warren/kernel'
import { warren } from '../generated/peer.js'

const RECORDS_TAG = 0x0a // Field 1, length-delimited.

/** Returns the message as a view of `batch`, whose reserved space it overwrites. */
export function encodeBatch(batch: Uint8Array): Uint8Array {
  const bytes = batch.length - LANE_PREFIX_BYTES
  assert(bytes > 0, 'an empty batch')
  assert(bytes <= LANE_BATCH_BYTES_MAX, 'a batch exceeds the lane limit') // The length then fits in three bytes.
  const lengthBytes = bytes < 0x80 ? 1 : bytes < 0x4000 ? 2 : 3
  const start = LANE_PREFIX_BYTES - 1 - lengthBytes
  batch[start] = RECORDS_TAG
  let rest = bytes
  for (let at = start + 1; at < LANE_PREFIX_BYTES - 1; at += 1) {
    batch[at] = (rest & 0x7f) | 0x80
    rest >>>= 7
  }
  batch[LANE_PREFIX_BYTES - 1] = rest
  return batch.subarray(start)
}

/** Returns the records as a view of `message`. Unknown fields are skipped. */
export function decodeBatch(message: Buffer): Result<Buffer, string> {
  const start = startOfOnlyField(message)
  if (start > 0) return ok(message.subarray(start))
  let records: Uint8Array | null | undefined
  try {
    records = warren.peer.Batch.decode(message).records
  } catch (error) {
    return fail(`a malformed batch: ${errorMessage(error)}`)
  }
  if (!records || records.length === 0) return fail('a batch without records')
  if (records.length > LANE_BATCH_BYTES_MAX) return fail(`a batch of ${records.length} bytes`)
  return ok(Buffer.from(records.buffer, records.byteOffset, records.length))
}

/** Hot. The offset of the records if `message` is as `encodeBatch` writes it, and otherwise 0. */
function startOfOnlyField(message: Buffer): number {
  if (message[0] !== RECORDS_TAG) return 0
  let bytes = 0
  for (let at = 1; at < LANE_PREFIX_BYTES && at < message.length; at += 1) {
    const byte = message[at] as number // at < length.
    bytes |= (byte & 0x7f) << (7 * (at - 1))
    if (byte >= 0x80) continue
    return bytes > 0 && bytes <= LANE_BATCH_BYTES_MAX && at + 1 + bytes === message.length ? at + 1 : 0
  }
  return 0
}
