/**
 * Writes records into batches. A batch is a slice of a slab and belongs to the lane once it is emitted, so nothing is
 * copied twice. Each batch starts with `LANE_PREFIX_BYTES` that the lane uses for its own header.
 *
 * Hot: call `begin`, write exactly the announced bytes to `buffer` at `offset`, then call `end`. A record that ends with
 * a message's content leaves that to `endWithContent` or `endWithMessage`, which copy a large content only once.
 */
import { LANE_PREFIX_BYTES } from '@warren/cluster'
import { writeU32, writeU64 } from '@warren/codec'
import type { Lineage, MessageRef } from '@warren/kernel'
import type { BufferPool } from '@warren/storage'
import {
  BATCH_HEADER_BYTES,
  FRAGMENT_HEADER_BYTES,
  HISTORY_BYTES,
  KIND_FRAGMENT,
  KIND_HISTORY,
  PEER_PROTOCOL_VERSION,
  RECORD_BODY_BYTES_MAX,
  RECORD_HEADER_BYTES,
} from './peer-codec.ts'

/** A batch is emitted at the end of the turn, or when its slab is full. Each one costs a gRPC message. */
const SLAB_BYTES = 262_144
/** A larger record is copied into batches only as fast as the lane sends them, so that it does not stall the node. */
const COPIED_AT_ONCE_BYTES_MAX = 524_288
const NO_BUFFER = Buffer.alloc(0)
/** Makes a fragment, with its header, as large as the largest unfragmented record. */
const FRAGMENT_BYTES = RECORD_BODY_BYTES_MAX - FRAGMENT_HEADER_BYTES

/** A large record whose batches are written on demand. They take the place in the lane at which it was emitted. */
export interface DeferredRecord {
  /** The bytes that are not in a batch yet. At 0, the whole record has been passed to `send`. */
  bytesLeft(): number
  /** Writes the next fragment, and passes the batch to `send` if it is full or the last one. */
  writeNext(): void
}

interface Deferrals {
  /** Receives a deferred record, in order with the emitted batches. */
  defer(record: DeferredRecord): void
  /** Receives the batches that `DeferredRecord.writeNext` writes. */
  readonly send: (batch: Buffer) => void
}

export class BatchWriter {
  /** The caller writes the body of the current record here. */
  buffer: Buffer = NO_BUFFER
  offset = 0
  /** Writes the reading that must precede a record with a wall time (CLOCK-2). */
  clock: { send(writer: BatchWriter): void } | undefined = undefined
  readonly #buffers: BufferPool
  readonly #emit: (batch: Buffer) => void
  readonly #deferrals: Deferrals | undefined
  #slab: Buffer = NO_BUFFER
  /** The current batch's range in the slab. Both are equal while it is empty. */
  #start = 0
  #end = 0
  #largeBytes = 0
  #session = 0
  #peerSession = 0

  /** Each batch is pinned in `buffers` until the caller unpins it. Without `deferrals`, no record is deferred. */
  constructor(buffers: BufferPool, emit: (batch: Buffer) => void, deferrals?: Deferrals) {
    this.#buffers = buffers
    this.#emit = emit
    this.#deferrals = deferrals
  }

  /**
   * Sets the sessions that later batches name. Records that were not emitted belong to the old session and are dropped.
   */
  setSessions(session: number, peerSession: number): void {
    this.#end = this.#start
    this.#session = session
    this.#peerSession = peerSession
  }

  /** Starts a record of `kind`, whose last `contentBytes` the caller does not write. This may emit the current batch. */
  begin(kind: number, bodyBytes: number, contentBytes = 0): void {
    if (bodyBytes > RECORD_BODY_BYTES_MAX) {
      this.#largeBytes = 1 + bodyBytes
      this.buffer = Buffer.allocUnsafe(this.#largeBytes - contentBytes)
      this.buffer[0] = kind
      this.offset = 1
      return
    }
    this.#largeBytes = 0
    this.#reserve(RECORD_HEADER_BYTES + bodyBytes)
    const slab = this.#slab
    const at = this.#end
    slab[at] = kind
    writeU32(slab, at + 1, bodyBytes)
    this.#end = at + RECORD_HEADER_BYTES + bodyBytes
    this.buffer = slab
    this.offset = at + RECORD_HEADER_BYTES
  }

  /** Completes the current record. */
  end(): void {
    if (this.#largeBytes > 0) this.#endLarge(NO_BUFFER)
  }

  /** Completes the current record with the range from `start` to `end` of `source`. */
  endWithContent(source: Buffer, start: number, end: number): void {
    if (this.#largeBytes > 0) {
      this.#endLarge(source.subarray(start, end))
      return
    }
    source.copy(this.#slab, this.#end - (end - start), start, end)
  }

  /** Completes the current record with the head and the content of `message`, starting at `at` in `buffer`. */
  endWithMessage(message: MessageRef, at: number): void {
    if (this.#largeBytes > 0) {
      message.writeWithoutContent(this.buffer, at)
      this.#endLarge(message.source.subarray(message.contentStart, message.contentEnd))
      return
    }
    message.write(this.#slab, at)
  }

  /** Emits the current batch, unless it is empty. */
  seal(): void {
    if (this.#end === this.#start) return
    const batch = this.#slab.subarray(this.#start, this.#end)
    this.#start = this.#end
    this.#buffers.pin(batch)
    this.#emit(batch)
  }

  /** Emits the batch that opens a session. It names both sessions and this node's lineage. */
  greet(lineage: Lineage): void {
    this.begin(KIND_HISTORY, HISTORY_BYTES)
    writeU64(this.buffer, this.offset, lineage)
    this.seal()
  }

  #reserve(bytes: number): void {
    const isEmpty = this.#end === this.#start
    const needed = bytes + (isEmpty ? LANE_PREFIX_BYTES + BATCH_HEADER_BYTES : 0)
    if (this.#end + needed > this.#slab.length) {
      this.seal()
      this.#buffers.unpin(this.#slab)
      this.#slab = this.#buffers.take(SLAB_BYTES)
      this.#start = 0
      this.#end = 0
    } else if (!isEmpty) {
      return
    }
    const at = this.#end + LANE_PREFIX_BYTES
    this.#slab[at] = PEER_PROTOCOL_VERSION
    writeU32(this.#slab, at + 1, this.#session)
    writeU32(this.#slab, at + 5, this.#peerSession)
    this.#end = at + BATCH_HEADER_BYTES
  }

  /** The record is `buffer` followed by `content`. */
  #endLarge(content: Buffer): void {
    const front = this.buffer
    const total = this.#largeBytes
    const deferrals = this.#deferrals
    this.#largeBytes = 0
    this.buffer = NO_BUFFER
    // Content outside the pool is valid only during this call.
    if (
      deferrals !== undefined &&
      total > COPIED_AT_ONCE_BYTES_MAX &&
      (content.length === 0 || this.#buffers.pin(content))
    ) {
      this.seal()
      deferrals.defer(this.#deferred(front, content, deferrals.send))
      return
    }
    for (let from = 0; from < total; from += FRAGMENT_BYTES) this.#writeFragment(front, content, from)
  }

  /** Takes over one pin of `content`. */
  #deferred(front: Buffer, content: Buffer, send: (batch: Buffer) => void): DeferredRecord {
    const buffers = this.#buffers
    const bytes = front.length + content.length
    const writer = new BatchWriter(buffers, send)
    writer.setSessions(this.#session, this.#peerSession)
    let from = 0
    const writeNext = (): void => {
      writer.#writeFragment(front, content, from)
      from = Math.min(from + FRAGMENT_BYTES, bytes)
      if (from < bytes) return
      writer.seal()
      buffers.unpin(writer.#slab)
      buffers.unpin(content)
    }
    return { bytesLeft: () => bytes - from, writeNext }
  }

  /** Writes the fragment that starts at `from` in the record that consists of `front` and `content`. */
  #writeFragment(front: Buffer, content: Buffer, from: number): void {
    const total = front.length + content.length
    const to = Math.min(from + FRAGMENT_BYTES, total)
    this.begin(KIND_FRAGMENT, FRAGMENT_HEADER_BYTES + to - from)
    writeU32(this.buffer, this.offset, total)
    writeU32(this.buffer, this.offset + 4, from)
    let at = this.offset + FRAGMENT_HEADER_BYTES
    if (from < front.length) at += front.copy(this.buffer, at, from, to)
    if (to > front.length) content.copy(this.buffer, at, Math.max(0, from - front.length), to - front.length)
    this.end()
  }
}
