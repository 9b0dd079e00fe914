/**
 * Finds frames in place in the chunks read from one connection. Only a frame that spans chunks is copied, into the
 * scanner's own buffer. Call `feed` with a chunk, then `next` until it returns 0. The chunk may then be reused.
 *
 *   scanner.feed(chunk, bytes)
 *   while (scanner.next() !== 0) handle(scanner.type, scanner.channel, scanner.buffer, scanner.payloadStart, ...)
 *   if (scanner.error !== undefined) close(scanner.error.amqpError)
 */
import { assert } from '@warren/kernel'
import { readU16, readU32, readU64 } from '../bytes/integers.ts'
import { CLASS_BASIC } from '../generated/method-ids.ts'
import {
  FRAME_BODY,
  FRAME_BYTES_MIN,
  FRAME_END,
  FRAME_HEAD_BYTES,
  FRAME_HEADER,
  FRAME_HEARTBEAT,
  FRAME_OVERHEAD_BYTES,
  type FrameType,
} from './frame.ts'
import { type FrameError, frameTooLarge, invalidEndMarker, unexpectedHeartbeat, unknownFrame } from './frame-error.ts'

const NO_BYTES = Buffer.alloc(0)
const SPILL_BYTES_MIN = 1024
const BASIC_WITHOUT_WEIGHT = CLASS_BASIC * 65_536 // Class and weight of a content header, 16 bits each.
const HEADER_PAYLOAD_BYTES_MIN = 14 // class, weight, body size, property flags

export class FrameScanner {
  /** These fields describe the current frame until the next call of `next`. */
  type: FrameType | 0 = 0
  channel = 0
  buffer: Buffer = NO_BYTES
  payloadStart = 0
  payloadEnd = 0
  /** Set by `takeContent`: the range in `buffer` from the header frame to the end of the last frame. */
  contentStart = 0
  contentEnd = 0
  bodyBytes = 0
  /** Set after a framing error. The caller must stop scanning. */
  error: FrameError | undefined = undefined

  #frameBytesMax: number
  #chunk: Buffer = NO_BYTES
  /** A view of `#chunk`. It is created only for a chunk with several publishes. */
  #view: DataView | undefined = undefined
  #position = 0
  #end = 0
  /** The position before the last `takeRepeatedPublish`. */
  #repeatStart = 0
  /** Holds the start of an incomplete frame. */
  #spill: Buffer = NO_BYTES
  #spillBytes = 0

  /** `frameBytesMax` is the negotiated frame_max, or the limit for the handshake before negotiation. */
  constructor(frameBytesMax: number = FRAME_BYTES_MIN) {
    assert(frameBytesMax >= FRAME_BYTES_MIN, 'frame_max is at least 4096')
    this.#frameBytesMax = frameBytesMax
  }

  get frameBytesMax(): number {
    return this.#frameBytesMax
  }

  /** Applies from the next frame on. */
  set frameBytesMax(bytes: number) {
    assert(bytes >= FRAME_BYTES_MIN, 'frame_max is at least 4096')
    this.#frameBytesMax = bytes
  }

  /** The buffered size of an incomplete frame. */
  get pendingBytes(): number {
    return this.#spillBytes
  }

  /** Supplies `chunk` from `start` to `end`. `next` must have returned 0 for the previous chunk. */
  feed(chunk: Buffer, end: number, start = 0): void {
    assert(this.#position === this.#end, 'the last chunk was scanned to its end')
    assert(start >= 0 && start <= end && end <= chunk.length, 'the range is within the chunk')
    this.#chunk = chunk
    this.#view = undefined
    this.#position = start
    this.#end = end
  }

  /** Returns the type of the next complete frame, or 0 if more input is needed or `error` is set. */
  next(): FrameType | 0 {
    if (this.#spillBytes > 0) return this.#nextFromSpill()
    const start = this.#position
    if (this.#end - start < FRAME_HEAD_BYTES) return this.#keepTail(FRAME_HEAD_BYTES)
    const chunk = this.#chunk
    const payloadBytes = readU32(chunk, start + 3)
    if (payloadBytes > this.#frameBytesMax) return this.#tooLarge(chunk, start, payloadBytes)
    const payloadEnd = start + FRAME_HEAD_BYTES + payloadBytes
    if (payloadEnd >= this.#end) return this.#keepTail(payloadBytes + FRAME_OVERHEAD_BYTES)
    this.#position = payloadEnd + 1
    return this.#frame(chunk, start, payloadEnd)
  }

  /**
   * The fast path of a publish, called while basic.publish is the current frame. Succeeds if the header frame and at
   * most one body frame follow completely, in the same buffer and on the same channel. It then consumes them and sets
   * `contentStart`, `contentEnd` and `bodyBytes`. Otherwise nothing changes, and `next` returns the frames one by one.
   * `next` tolerates frames 8 bytes over frame_max; this does not, because they could not be forwarded.
   */
  takeContent(): boolean {
    const chunk = this.#chunk
    const start = this.#position
    const end = this.#end
    if (this.buffer !== chunk || end - start < HEADER_PAYLOAD_BYTES_MIN + FRAME_OVERHEAD_BYTES) return false
    if (chunk[start] !== FRAME_HEADER || readU16(chunk, start + 1) !== this.channel) return false
    const payloadBytesMax = this.#frameBytesMax - FRAME_OVERHEAD_BYTES
    const headerBytes = readU32(chunk, start + 3)
    if (headerBytes < HEADER_PAYLOAD_BYTES_MIN || headerBytes > payloadBytesMax) return false
    let contentEnd = start + FRAME_OVERHEAD_BYTES + headerBytes
    if (contentEnd > end || chunk[contentEnd - 1] !== FRAME_END) return false
    if (readU32(chunk, start + FRAME_HEAD_BYTES) !== BASIC_WITHOUT_WEIGHT) return false
    const bodyBytes = readU64(chunk, start + FRAME_HEAD_BYTES + 4)
    if (bodyBytes > 0) {
      const body = contentEnd
      if (bodyBytes > payloadBytesMax || end - body < bodyBytes + FRAME_OVERHEAD_BYTES) return false
      if (chunk[body] !== FRAME_BODY || readU16(chunk, body + 1) !== this.channel) return false
      contentEnd = body + FRAME_OVERHEAD_BYTES + bodyBytes
      if (readU32(chunk, body + 3) !== bodyBytes || chunk[contentEnd - 1] !== FRAME_END) return false
    }
    this.contentStart = start
    this.contentEnd = contentEnd
    this.bodyBytes = bodyBytes
    this.#position = contentEnd
    return true
  }

  /** The bytes of the chunk after the current frame or content. */
  get unreadBytes(): number {
    return this.#end - this.#position
  }

  /** Hot. After `takeContent`: whether the next frame repeats the current one, with its channel, address and bits. */
  get isPublishRepeated(): boolean {
    const start = this.payloadStart - FRAME_HEAD_BYTES
    const bytes = this.payloadEnd + 1 - start
    if (this.unreadBytes < bytes) return false

    // A frame has at least eight bytes. Its last four have the end of the routing key, where most addresses differ.
    const chunk = this.#chunk
    this.#view ??= new DataView(chunk.buffer, chunk.byteOffset, chunk.length)
    const view = this.#view
    const next = this.#position
    for (let at = bytes - 4; at > 0; at -= 4) {
      if (view.getInt32(start + at, true) !== view.getInt32(next + at, true)) return false
    }
    return view.getInt32(start, true) === view.getInt32(next, true)
  }

  /**
   * Hot. After `takeContent`: consumes the next publish if it `isPublishRepeated`, and `takeContent` succeeds for it. The
   * current frame stays the first publish.
   */
  takeRepeatedPublish(): boolean {
    if (!this.isPublishRepeated) return false
    this.#repeatStart = this.#position
    this.#position += FRAME_OVERHEAD_BYTES + this.payloadEnd - this.payloadStart
    if (this.takeContent()) return true
    this.putBackPublish()
    return false
  }

  /** Undoes the last `takeRepeatedPublish`, so that `next` returns its method frame. */
  putBackPublish(): void {
    this.#position = this.#repeatStart
  }

  /** The part of `unreadBytes` that is in `buffer`. It is none after a frame that was split between chunks. */
  get bytesAhead(): number {
    return this.buffer === this.#chunk ? this.unreadBytes : 0
  }

  /** Frees the buffer for split frames. Call for idle connections. */
  trim(): void {
    if (this.#spillBytes === 0) this.#spill = NO_BYTES
  }

  #frame(buffer: Buffer, start: number, payloadEnd: number): FrameType | 0 {
    const type = buffer[start] as number
    const channel = readU16(buffer, start + 1)
    const payloadStart = start + FRAME_HEAD_BYTES
    if (buffer[payloadEnd] !== FRAME_END) {
      return this.#fail(invalidEndMarker(type, channel, buffer, payloadStart, payloadEnd))
    }
    if (type === FRAME_HEARTBEAT) {
      if (payloadEnd > payloadStart) return this.#fail(unknownFrame(type, channel, buffer, payloadStart, payloadEnd))
      if (channel !== 0) return this.#fail(unexpectedHeartbeat(channel, buffer, payloadStart, payloadEnd))
    } else if (type < 1 || type > FRAME_BODY) {
      return this.#fail(unknownFrame(type, channel, buffer, payloadStart, payloadEnd))
    }
    this.type = type as FrameType // Checked above.
    this.channel = channel
    this.buffer = buffer
    this.payloadStart = payloadStart
    this.payloadEnd = payloadEnd
    return this.type
  }

  /** Completes the frame begun in an earlier chunk. */
  #nextFromSpill(): FrameType | 0 {
    if (!this.#topUp(FRAME_HEAD_BYTES)) return 0
    const payloadBytes = readU32(this.#spill, 3)
    if (payloadBytes > this.#frameBytesMax) return this.#tooLarge(this.#spill, 0, payloadBytes)
    this.#growSpill(payloadBytes + FRAME_OVERHEAD_BYTES)
    if (!this.#topUp(payloadBytes + FRAME_OVERHEAD_BYTES)) return 0
    this.#spillBytes = 0 // The bytes stay valid until a later `next` buffers another incomplete frame.
    return this.#frame(this.#spill, 0, FRAME_HEAD_BYTES + payloadBytes)
  }

  /** Copies from the chunk and returns whether the spill buffer now holds `wanted` bytes. */
  #topUp(wanted: number): boolean {
    const missing = wanted - this.#spillBytes
    if (missing <= 0) return true
    const taken = Math.min(missing, this.#end - this.#position)
    this.#chunk.copy(this.#spill, this.#spillBytes, this.#position, this.#position + taken)
    this.#spillBytes += taken
    this.#position += taken
    if (taken === missing) return true
    this.#dropChunk()
    return false
  }

  /** Buffers the rest of the chunk. `wanted` is the size of the frame, as far as it is known. */
  #keepTail(wanted: number): 0 {
    const bytes = this.#end - this.#position
    if (bytes > 0 && this.error === undefined) {
      this.#growSpill(wanted)
      this.#chunk.copy(this.#spill, 0, this.#position, this.#end)
      this.#spillBytes = bytes
    }
    this.#dropChunk()
    return 0
  }

  #growSpill(bytes: number): void {
    if (this.#spill.length >= bytes) return
    const grown = Buffer.allocUnsafeSlow(Math.max(SPILL_BYTES_MIN, bytes))
    this.#spill.copy(grown, 0, 0, this.#spillBytes)
    this.#spill = grown
  }

  #tooLarge(buffer: Buffer, start: number, payloadBytes: number): 0 {
    const type = buffer[start] as number // The caller has checked that the frame head is complete.
    return this.#fail(frameTooLarge(type, readU16(buffer, start + 1), payloadBytes, this.#frameBytesMax))
  }

  #fail(error: FrameError): 0 {
    this.error ??= error
    this.#spillBytes = 0
    this.#dropChunk()
    return 0
  }

  /** A view kept beyond the turn would pin the whole chunk. */
  #dropChunk(): void {
    this.type = 0
    this.buffer = NO_BYTES
    this.#chunk = NO_BYTES
    this.#view = undefined
    this.#position = 0
    this.#end = 0
  }
}
