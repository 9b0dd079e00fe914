/**
 * Writes records into batches. A batch is a slice of a slab and belongs to the lane once it is emitted, so nothing is
 * copied twice. Each batch starts with `LANE_PREFIX_BYTES` that the lane uses for its own header.
 *
 * Hot: call `begin`, write exactly the announced bytes to `buffer` at `offset`, then call `end`.
 */
import { LANE_PREFIX_BYTES } from '@warren/cluster'
import { writeU32, writeU64 } from '@warren/codec'
import { assert, type Lineage } from '@warren/kernel'
import type { BatchSlab, BatchSlabs } from './batch-slabs.ts'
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

/**
 * A batch of this size is sent before the end of the turn. It is large enough to amortise the cost of a gRPC message.
 */
const BATCH_BYTES = 131_072
const NO_BUFFER = Buffer.alloc(0)
/** Makes a fragment, with its header, as large as the largest unfragmented record. */
const FRAGMENT_BYTES = RECORD_BODY_BYTES_MAX - FRAGMENT_HEADER_BYTES

export class BatchWriter {
  /** The caller writes the body of the current record here. */
  buffer: Buffer = NO_BUFFER
  offset = 0
  readonly #slabs: BatchSlabs
  readonly #emit: (batch: Buffer) => void
  #lent: BatchSlab | undefined = undefined
  #slab: Buffer = NO_BUFFER
  /** The current batch's range in the slab. Both are equal while it is empty. */
  #start = 0
  #end = 0
  #largeBytes = 0
  #session = 0
  #peerSession = 0

  constructor(slabs: BatchSlabs, emit: (batch: Buffer) => void) {
    this.#slabs = slabs
    this.#emit = emit
  }

  /**
   * Sets the sessions that later batches name. Records that were not emitted belong to the old session and are dropped.
   */
  setSessions(session: number, peerSession: number): void {
    this.#end = this.#start
    this.#session = session
    this.#peerSession = peerSession
  }

  /** Starts a record of `kind`. This may emit the current batch. */
  begin(kind: number, bodyBytes: number): void {
    if (bodyBytes > RECORD_BODY_BYTES_MAX) {
      this.#largeBytes = 1 + bodyBytes
      this.buffer = Buffer.allocUnsafeSlow(this.#largeBytes)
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
    if (this.#largeBytes > 0) this.#fragment()
    else if (this.#end - this.#start >= BATCH_BYTES) this.seal()
  }

  /** Emits the current batch, unless it is empty. */
  seal(): void {
    if (this.#end === this.#start) return
    const batch = this.#slab.subarray(this.#start, this.#end)
    this.#start = this.#end
    if (this.#lent !== undefined) this.#lent.lentCount += 1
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
      if (this.#lent !== undefined) this.#slabs.full(this.#lent)
      this.#lent = this.#slabs.take()
      this.#slab = this.#lent.buffer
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

  #fragment(): void {
    const whole = this.buffer
    const total = this.#largeBytes
    assert(whole.length === total, 'a large record has a buffer of its own')
    this.#largeBytes = 0
    for (let from = 0; from < total; from += FRAGMENT_BYTES) {
      const to = Math.min(from + FRAGMENT_BYTES, total)
      this.begin(KIND_FRAGMENT, FRAGMENT_HEADER_BYTES + to - from)
      writeU32(this.buffer, this.offset, total)
      writeU32(this.buffer, this.offset + 4, from)
      whole.copy(this.buffer, this.offset + FRAGMENT_HEADER_BYTES, from, to)
      this.end()
    }
  }
}
