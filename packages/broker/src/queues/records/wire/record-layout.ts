/**
 * Checks that a record from a peer has the layout of its kind, before any handler reads it. The handlers read fixed offsets and
 * loop over counts without checks of their own. The layouts are in peer-codec.ts, mirror-codec.ts and resend-codec.ts.
 *
 * A later version may append fields and add kinds, so lengths are minimums and an unknown kind passes. Message properties are
 * not parsed again: the node that accepted the publish has validated them.
 */
import {
  contentBodyBytes,
  contentBodyOffset,
  contentHeaderOffset,
  FRAME_OVERHEAD_BYTES,
  readU16,
  readU32,
  readU64,
} from '@warren/codec'
import { contentStartOf, headBodyBytes, isRecord } from '@warren/kernel'
import * as mirror from './mirror-codec.ts'
import * as peer from './peer-codec.ts'
import * as resend from './resend-codec.ts'
import * as standby from './standby-codec.ts'

/** A request starts with its id (u32) and the queue's uid (u64). */
const REQUEST_HEADER_BYTES = 12
/** An AMQP frame starts with its type (u8) and channel (u16). */
const FRAME_SIZE_OFFSET = 3
/** A settlement is applied index by index. No node holds this many unacknowledged messages of one queue. */
const SETTLED_INDEXES_MAX = 16_777_216

/** Hot. For a message it reads a few lengths, and one more for each body frame. */
export function isWellFormed(kind: number, buffer: Buffer, start: number, end: number): boolean {
  const body = start + mirror.MIRROR_HEADER_BYTES
  switch (kind) {
    case peer.KIND_PUBLISH:
    case peer.KIND_NUMBERED_PUBLISH:
      return isMessage(buffer, start + peer.PUBLISH_HEADER_BYTES + readU16(buffer, start + 8) * peer.UID_BYTES, end)
    case peer.KIND_DELIVER: {
      const flags = start + peer.DELIVER_HEADER_BYTES - 1
      const content = start + peer.deliverHeaderBytes(buffer[flags] ?? 0)
      return hasFlag(buffer, flags, peer.DELIVER_FROM_REPLICA) ? content + 4 <= end : isContent(buffer, content, end)
    }
    case mirror.KIND_MIRROR_MESSAGE: {
      const numberBytes = hasFlag(buffer, body + 8, mirror.MIRROR_NUMBERED) ? mirror.MIRROR_NUMBER_BYTES : 0
      const record = start + mirror.MIRROR_MESSAGE_HEADER_BYTES + numberBytes
      if (!isIndex(buffer, body)) return false
      if (!hasFlag(buffer, body + 8, mirror.MIRROR_REFERENCE)) return isMessage(buffer, record, end)
      return numberBytes > 0 && isRecord(buffer, record + mirror.MIRROR_REFERENCE_BYTES, end)
    }
    case resend.KIND_PRODUCE: {
      const header = start + resend.PRODUCE_HEADER_BYTES
      const originBytes = hasFlag(buffer, header - 1, resend.PRODUCE_HAD) ? resend.PRODUCE_ORIGIN_BYTES : 0
      return isIndex(buffer, start + 16) && isMessage(buffer, header + originBytes, end)
    }
    case peer.KIND_GOT_REPLY: {
      const status = start + REQUEST_HEADER_BYTES
      if (buffer[status] !== peer.STATUS_OK) return status < end
      const hasMessage = hasFlag(buffer, status + 1, peer.GOT_MESSAGE)
      return hasMessage ? isContent(buffer, start + peer.GOT_REPLY_HEADER_BYTES, end) : status + 1 < end
    }
    case peer.KIND_SETTLE:
      return countIndexes(buffer, start + peer.UID_BYTES + 1, end) <= SETTLED_INDEXES_MAX
    case peer.KIND_SETTLED:
      return hasRanges(buffer, start + 1, end)
    case resend.KIND_PRODUCED:
      return hasRanges(buffer, body + 1, end)
    case mirror.KIND_MIRROR_SETTLE:
      return hasRanges(buffer, body, end)
    case standby.KIND_STANDBY_FETCHED:
      return hasRanges(buffer, body + 16, end)
    case standby.KIND_STANDBY_FETCH:
    case mirror.KIND_MIRROR_HAVE:
      return hasRanges(buffer, body + 8, end)
    case mirror.KIND_MIRROR_OPEN:
      return hasRanges(buffer, body + 24, end)
    default:
      return end - start >= fixedBytes(kind)
  }
}

function fixedBytes(kind: number): number {
  switch (kind) {
    case peer.KIND_FLOW:
    case peer.KIND_LOG_BACKLOG:
      return 1
    case peer.KIND_CANCELLED:
    case peer.KIND_REPLY:
      return 5
    case peer.KIND_NUMBERING:
      return peer.NUMBERING_BYTES
    case peer.KIND_RECEIVED:
      return peer.RECEIVED_BYTES
    case peer.KIND_HANDLED:
      return peer.HANDLED_BYTES
    case peer.KIND_CLOCK:
      return peer.CLOCK_BYTES
    case peer.KIND_CREDIT:
      return peer.CREDIT_RECORD_BYTES
    case standby.KIND_STANDBY_MARK:
      return standby.MARK_BYTES
    case standby.KIND_STANDBY_MARKED:
      return standby.MARKED_BYTES
    case mirror.KIND_MIRROR_SLICE_END:
      return mirror.MIRROR_HEADER_BYTES + 1
    case mirror.KIND_MIRROR_REQUEUES:
      return mirror.MIRROR_HEADER_BYTES + 28
    case mirror.KIND_MIRROR_FILL_ACK:
    case mirror.KIND_MIRROR_RESTART:
      return mirror.MIRROR_HEADER_BYTES + 8
    case mirror.KIND_MIRROR_ACK:
    case mirror.KIND_MIRROR_NOTE:
      return mirror.MIRROR_HEADER_BYTES + 16
    default:
      return kind >= peer.KIND_CONSUME && kind <= mirror.KIND_MIRROR_WAKE ? REQUEST_HEADER_BYTES : 0
  }
}

function hasFlag(buffer: Buffer, at: number, flag: number): boolean {
  return ((buffer[at] ?? 0) & flag) !== 0
}

/** Above 2^53, adding 1 to a number has no effect, and a loop over indexes would never end. */
function isIndex(buffer: Buffer, at: number): boolean {
  return readU64(buffer, at) < Number.MAX_SAFE_INTEGER
}

/** Whether the range holds a message head followed by content. */
function isMessage(buffer: Buffer, start: number, end: number): boolean {
  if (!isRecord(buffer, start, end)) return false
  return headBodyBytes(buffer, start) <= end - start && isContent(buffer, contentStartOf(buffer, start), end)
}

/** The frames lie within the record and hold the announced body. An offset read from beyond the buffer is NaN, which fails too. */
function isContent(buffer: Buffer, start: number, end: number): boolean {
  let frame = contentBodyOffset(buffer, contentHeaderOffset(buffer, start))
  let missingBytes = contentBodyBytes(buffer, start)
  while (missingBytes > 0 && frame < end) {
    const payloadBytes = readU32(buffer, frame + FRAME_SIZE_OFFSET)
    missingBytes -= payloadBytes
    frame += FRAME_OVERHEAD_BYTES + payloadBytes
  }
  return missingBytes === 0 && frame <= end
}

function hasRanges(buffer: Buffer, start: number, end: number): boolean {
  return Number.isFinite(countIndexes(buffer, start, end))
}

/** Counts the indexes in `u32 count | count x (u64 first, u32 length)`. Infinity if the ranges are malformed. */
function countIndexes(buffer: Buffer, start: number, end: number): number {
  const first = start + peer.RANGES_HEADER_BYTES
  const last = first + readU32(buffer, start) * peer.RANGE_BYTES
  if (last > end) return Number.POSITIVE_INFINITY
  let total = 0
  for (let at = first; at < last; at += peer.RANGE_BYTES) {
    const length = readU32(buffer, at + 8)
    if (readU64(buffer, at) + length >= Number.MAX_SAFE_INTEGER) return Number.POSITIVE_INFINITY
    total += length
  }
  return total
}
