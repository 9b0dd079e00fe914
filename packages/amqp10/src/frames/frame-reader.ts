/**
 * Splits a connection's input into protocol headers and frames (AMQP 1.0 §2.2, §2.3). Frames are found in place. Input is
 * copied only if a frame spans chunks, or while the connection holds its input.
 */
import { readU16, readU32 } from '@warren/codec'
import type { InputBuffer } from '@warren/session'
import { ConnectionError } from './errors.ts'

export const FRAME_HEADER_BYTES = 8
export const FRAME_AMQP = 0
export const FRAME_SASL = 1

export interface FrameHandler {
  /** The range is valid only during the call, as it is for `frame`. */
  header(buffer: Buffer, start: number): void
  /** Not called for empty frames, which only keep the connection alive. */
  frame(type: number, channel: number, buffer: Buffer, start: number, end: number): void
  /** An error from the framing, after which nothing more is read, or from one of the other methods. */
  failed(thrown: unknown): void
}

export class Amqp10FrameReader {
  frameBytesMax: number
  /** The next eight bytes are a protocol header. */
  expectsHeader = true
  readonly #handler: FrameHandler
  readonly #pending: InputBuffer
  #holds = 0
  #isReading = false
  #isBroken = false

  constructor(handler: FrameHandler, frameBytesMax: number, pending: InputBuffer) {
    this.#pending = pending
    this.#handler = handler
    this.frameBytesMax = frameBytesMax
  }

  receive(chunk: Buffer, length: number): void {
    if (this.#isBroken) return
    if (this.#pending.bytes > 0) {
      this.#pending.append(chunk, 0, length)
      this.#readPending()
      return
    }
    const used = this.#read(chunk, 0, length)
    if (used < length) this.#pending.append(chunk, used, length)
  }

  /** The body of the last complete frame that waits, apart from empty ones. O(frames). */
  lastHeldBody(): Buffer | undefined {
    const { buffer, start, end } = this.#pending
    let [bodyStart, bodyEnd] = [0, 0]
    for (let at = start; end - at >= FRAME_HEADER_BYTES;) {
      const size = readU32(buffer, at)
      const offset = (buffer[at + 4] as number) * 4 // Within the frame header.
      if (size < FRAME_HEADER_BYTES || size > end - at) break
      if (offset < size) [bodyStart, bodyEnd] = [at + offset, at + size]
      at += size
    }
    return bodyEnd === 0 ? undefined : buffer.subarray(bodyStart, bodyEnd)
  }

  hold(): void {
    this.#holds += 1
  }

  resume(): void {
    this.#holds = Math.max(0, this.#holds - 1)
    this.#readPending()
  }

  /** The connection is closing, and must read the client's close despite any hold. */
  free(): void {
    this.#holds = 0
    this.#readPending()
  }

  #readPending(): void {
    const pending = this.#pending
    if (pending.bytes > 0 && !this.#isReading)
      pending.consumeUpTo(this.#read(pending.buffer, pending.start, pending.end))
  }

  /** Hot. Returns the offset of the first byte that was not used. */
  #read(buffer: Buffer, start: number, end: number): number {
    this.#isReading = true
    let at = start
    while (this.#holds === 0 && end - at >= FRAME_HEADER_BYTES) {
      const size = this.expectsHeader ? FRAME_HEADER_BYTES : readU32(buffer, at)
      const offset = this.expectsHeader ? size : (buffer[at + 4] as number) * 4 // Within the frame header.
      if (size > this.frameBytesMax || offset < FRAME_HEADER_BYTES || offset > size) {
        this.#break(size)
        at = end
      } else if (end - at >= size) {
        this.#dispatch(buffer, at, at + offset, at + size)
        at += size
      } else break
    }
    this.#isReading = false
    return at
  }

  #dispatch(buffer: Buffer, frame: number, start: number, end: number): void {
    try {
      if (this.expectsHeader) {
        this.expectsHeader = false
        this.#handler.header(buffer, frame)
      } else if (start < end) {
        this.#handler.frame(buffer[frame + 5] as number, readU16(buffer, frame + 6), buffer, start, end)
      }
    } catch (thrown) {
      this.#handler.failed(thrown)
    }
  }

  #break(size: number): void {
    this.#isBroken = true
    const max = this.frameBytesMax
    const problem = size > max ? `frame size ${size} is larger than the maximum of ${max}` : 'invalid frame header'
    this.#handler.failed(new ConnectionError('connection:framing-error', problem))
  }
}
