import { HEAD_HAS_TTL, headBodyBytes, headFlags, type PositionBatch } from '@warren/kernel'
import { MESSAGE_LOGGED, MESSAGE_TIMED, messageMeta } from '@warren/queue'
import type { RecoveredQueue } from '@warren/storage'

const BATCH_MESSAGES = 4096

/** The messages that the log recovered for a queue, in index order. O(messages). */
export function* recoveredBatches({ positions, indexes, bodies }: RecoveredQueue): Generator<PositionBatch, void> {
  const room = new Uint32Array(Math.min(BATCH_MESSAGES, bodies.length))
  for (let from = 0; from < bodies.length; from += BATCH_MESSAGES) {
    const to = from + BATCH_MESSAGES
    const metas = metasOf(bodies.subarray(from, to), room)
    yield { indexes: indexes.subarray(from, to), positions: positions.subarray(from, to), metas }
  }
}

/** The in-memory summary (message-meta.ts) of the message whose record starts at `at`. */
export function metaOf(buffer: Buffer, at: number, flags: number): number {
  const timed = (headFlags(buffer, at) & HEAD_HAS_TTL) === 0 ? 0 : MESSAGE_TIMED
  return messageMeta(headBodyBytes(buffer, at), flags | timed)
}

function metasOf(bodies: Int32Array, room: Uint32Array): Uint32Array {
  for (let i = 0; i < bodies.length; i += 1) {
    const body = bodies[i] as number // i < length.
    room[i] = body < 0 ? messageMeta(-1 - body, MESSAGE_LOGGED | MESSAGE_TIMED) : messageMeta(body, MESSAGE_LOGGED)
  }
  return room.subarray(0, bodies.length)
}
