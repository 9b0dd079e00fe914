/** Converts recovered and replicated messages for a queue or a replica, and releases a feed that neither needs. */
import {
  HEAD_HAS_TTL,
  headArrival,
  headBodyBytes,
  headFlags,
  type Position,
  type PositionBatch,
  type QueueUid,
  writeArrival,
} from '@warren/kernel'
import {
  IndexRuns,
  MESSAGE_LOGGED,
  MESSAGE_TIMED,
  MessageFeed,
  type MessageSource,
  messageMeta,
  metaBytes,
  slotOf,
} from '@warren/queue'
import type { MessageLog, RecoveredQueue } from '@warren/storage'
import type { Turn } from '../../../turn.ts'

const BATCH_MESSAGES = 4096

export function recoveredFeed(recovered: RecoveredQueue): MessageFeed {
  return new MessageFeed(new RecoveredSource(recovered))
}

/** Releases the messages in the background. The caller has settled them in the log. */
export function releaseInSlices(uid: QueueUid, messages: MessageFeed, messageLog: MessageLog, turn: Turn): void {
  const resumeCompaction = messageLog.pauseCompaction()
  turn.inBackground(messages.size, () => {
    messages.pass(turn.sliceMessages, ({ positions }) => {
      for (const position of positions) messageLog.releaseFrom(uid, position as Position)
    })
    if (messages.size === 0) resumeCompaction()
    return messages.size > 0
  })
}

/** The in-memory summary (message-meta.ts) of the message whose record starts at `at`. */
export function metaOf(buffer: Buffer, at: number, flags: number): number {
  const timed = (headFlags(buffer, at) & HEAD_HAS_TTL) === 0 ? 0 : MESSAGE_TIMED
  return messageMeta(headBodyBytes(buffer, at), flags | timed)
}

class RecoveredSource implements MessageSource {
  readonly size: number
  readonly bytes: number
  readonly isAllLogged = true
  readonly #recovered: RecoveredQueue
  takenPosition = 0
  takenMeta = 0

  constructor(recovered: RecoveredQueue) {
    this.size = recovered.bodies.length
    this.bytes = recovered.bodyBytes ?? bodyBytesOf(recovered.bodies)
    this.#recovered = recovered
  }

  find(index: number): boolean {
    const { indexes, positions, bodies } = this.#recovered
    const slot = slotOf(indexes, index)
    if (slot < 0) return false
    this.takenPosition = positions[slot] as number // The arrays have the same length.
    this.takenMeta = metaOfBody(bodies[slot] as number)
    return true
  }

  forEachRun(take: (first: number, count: number) => void): void {
    const { firsts, counts } = IndexRuns.of(this.#recovered.indexes)
    for (const [run, first] of firsts.entries()) take(first, counts[run] as number) // Both have the same length.
  }

  *takeAll(): Generator<PositionBatch, void> {
    const { indexes, positions, bodies } = this.#recovered
    const metas = new Uint32Array(Math.min(BATCH_MESSAGES, bodies.length))
    for (let from = 0; from < bodies.length; from += BATCH_MESSAGES) {
      const to = Math.min(from + BATCH_MESSAGES, bodies.length)
      for (let i = from; i < to; i += 1) metas[i - from] = metaOfBody(bodies[i] as number) // i < length.
      if (bodies.length <= BATCH_MESSAGES) {
        yield { indexes, positions, metas } // A view would move a small array out of V8's heap.
        return
      }
      yield {
        indexes: indexes.subarray(from, to),
        positions: positions.subarray(from, to),
        metas: metas.subarray(0, to - from),
      }
    }
  }
}

function bodyBytesOf(bodies: Int32Array): number {
  let bytes = 0
  for (let i = 0; i < bodies.length; i += 1) bytes += metaBytes(metaOfBody(bodies[i] as number)) // i < length.
  return bytes
}

/** `body` is an element of `RecoveredQueue.bodies`. */
function metaOfBody(body: number): number {
  return body < 0 ? messageMeta(-1 - body, MESSAGE_LOGGED | MESSAGE_TIMED) : messageMeta(body, MESSAGE_LOGGED)
}

/** Converts the arrival time in the message head at `at` to this node's clock, so that TTLs survive a promotion. */
export function convertArrival(buffer: Buffer, at: number, aheadMs: number): void {
  const arrivalMs = Math.max(0, headArrival(buffer, at) + aheadMs)
  writeArrival(buffer, at, headFlags(buffer, at), arrivalMs)
}
