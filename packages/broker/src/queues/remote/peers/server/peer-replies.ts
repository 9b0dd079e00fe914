/** Writes the replies to a peer's requests: one for each request, and none after the session has ended. */
import { ByteWriter, contentFrontEnd, writeU32, writeU64 } from '@warren/codec'
import type { QueueUid, Result } from '@warren/kernel'
import type { GotMessage, QueueError } from '../../../../queue-operations.ts'
import { writeRecord } from '../../../records/wire/outgoing-settles.ts'
import {
  GOT_MESSAGE,
  GOT_REDELIVERED,
  GOT_REPLY_HEADER_BYTES,
  KIND_GOT_REPLY,
  KIND_REPLY,
  STATUS_OK,
  writeStatus,
} from '../../../records/wire/peer-codec.ts'
import type { PeerLane } from '../../../records/wire/peer-lane.ts'

export class PeerReplies {
  readonly #lane: PeerLane
  readonly #scheduleFlush: () => void
  readonly #body = new ByteWriter()
  #isClosed = false

  /** `scheduleFlush` has the lane flushed at the end of the turn. */
  constructor(lane: PeerLane, scheduleFlush: () => void) {
    this.#lane = lane
    this.#scheduleFlush = scheduleFlush
  }

  result<Value>(id: number, result: Result<Value, QueueError>, write: (value: Value, body: ByteWriter) => void): void {
    if (result.ok) this.status(id, undefined, (body) => write(result.value, body))
    else this.status(id, result.error)
  }

  /** `error` is undefined for a success. */
  status(id: number, error: QueueError | undefined, writeResult?: (body: ByteWriter) => void): void {
    if (this.#isClosed) return
    const body = this.#body
    body.reset()
    body.u32(id)
    writeStatus(error, body)
    writeResult?.(body)
    writeRecord(KIND_REPLY, body, this.#lane.writer)
    this.#scheduleFlush()
  }

  /** Replies to a `basic.get`. `got` is undefined if the queue is empty. */
  got(id: number, uid: QueueUid, error: QueueError | undefined, got: GotMessage | undefined): void {
    if (this.#isClosed) return
    if (error !== undefined || got === undefined) {
      const body = this.#body
      body.reset()
      body.u32(id)
      body.u64(uid)
      writeStatus(error, body)
      body.u8(0)
      writeRecord(KIND_GOT_REPLY, body, this.#lane.writer)
      this.#scheduleFlush()
      return
    }
    const writer = this.#lane.writer
    const { front, source, contentStart, contentEnd } = got
    const restStart = front === undefined ? contentStart : contentFrontEnd(source, contentStart)
    const restBytes = contentEnd - restStart
    writer.begin(KIND_GOT_REPLY, GOT_REPLY_HEADER_BYTES + (front?.length ?? 0) + restBytes, restBytes)
    const { buffer, offset: at } = writer
    writeU32(buffer, at, id)
    writeU64(buffer, at + 4, uid)
    buffer[at + 12] = STATUS_OK
    buffer[at + 13] = GOT_MESSAGE | (got.redelivered ? GOT_REDELIVERED : 0)
    writeU64(buffer, at + 14, got.index)
    writeU32(buffer, at + 22, got.remaining)
    front?.copy(buffer, at + GOT_REPLY_HEADER_BYTES)
    writer.endWithContent(source, restStart, contentEnd)
    this.#scheduleFlush()
  }

  /** The session has ended. */
  close(): void {
    this.#isClosed = true
  }
}
