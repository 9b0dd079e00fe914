/**
 * Splits a connection's input into frames. A frame that lies within one read is passed on in place. Only a frame that
 * spans reads, and input that arrives during a hold, is copied. Memory follows the bytes received, not the size declared.
 */
import { readU32 } from '@warren/codec'
import { COMMAND_BYTES, Code, ProtocolError, SIZE_BYTES } from './commands.ts'

const NO_BYTES = Buffer.alloc(0)

export interface FrameSink {
  /**
   * Takes a frame without its size, valid only during the call. If it returns false, it receives the same frame
   * again: at once, or when a hold that it has begun ends.
   */
  frame(source: Buffer, start: number, end: number): boolean
  /** The frame boundaries are lost, so all further input is ignored. */
  unreadable(error: ProtocolError): void
}

export class FrameSplitter {
  frameBytesMax: number
  readonly #sink: FrameSink
  #pending: Buffer = NO_BYTES
  #start = 0
  #end = 0
  #holds = 0
  #isSplitting = false
  #isStopped = false

  constructor(frameBytesMax: number, sink: FrameSink) {
    this.frameBytesMax = frameBytesMax
    this.#sink = sink
  }

  receive(chunk: Buffer, length: number): void {
    let at = 0
    while (at < length && this.#start < this.#end && this.#holds === 0) {
      const next = Math.min(length, at + this.#missingBytes())
      this.#keep(chunk, at, next)
      at = next
      this.#splitPending()
    }
    if (this.#start === this.#end) at = this.#split(chunk, at, length)
    this.#keep(chunk, at, length)
  }

  hold(): void {
    this.#holds += 1
  }

  resume(): void {
    this.#holds = Math.max(0, this.#holds - 1)
    if (!this.#isSplitting) this.#splitPending()
  }

  /** Discards all further input. */
  stop(): void {
    this.#isStopped = true
    this.#start = this.#end
  }

  /** Frees the buffer of a connection that has gone idle. */
  trim(): void {
    if (this.#start === this.#end) this.#pending = NO_BYTES
  }

  /** The bytes that complete the pending frame, or its size field. */
  #missingBytes(): number {
    const pending = this.#end - this.#start
    return SIZE_BYTES + (pending < SIZE_BYTES ? 0 : readU32(this.#pending, this.#start)) - pending
  }

  #splitPending(): void {
    this.#start = this.#split(this.#pending, this.#start, this.#end)
    if (this.#start < this.#end) return
    this.#start = 0
    this.#end = 0
  }

  /** Returns the position of the first byte that was not consumed. */
  #split(source: Buffer, start: number, end: number): number {
    let at = start
    this.#isSplitting = true
    while (end - at >= SIZE_BYTES && this.#holds === 0 && !this.#isStopped) {
      const size = readU32(source, at)
      const next = at + SIZE_BYTES + size
      if (size < COMMAND_BYTES || size > this.frameBytesMax) this.#refuse(size)
      else if (next > end) break
      else if (this.#sink.frame(source, at + SIZE_BYTES, next)) at = next
    }
    this.#isSplitting = false
    return this.#isStopped ? end : at
  }

  #refuse(size: number): void {
    this.stop()
    this.#sink.unreadable(
      size < COMMAND_BYTES
        ? new ProtocolError(Code.unknownFrame, `frame of ${size} bytes has no command`)
        : new ProtocolError(Code.frameTooLarge, `frame of ${size} bytes exceeds the maximum of ${this.frameBytesMax}`),
    )
  }

  #keep(chunk: Buffer, start: number, end: number): void {
    if (start === end || this.#isStopped) return
    if (this.#end + end - start > this.#pending.length) {
      const remainingBytes = this.#end - this.#start
      const larger = Buffer.allocUnsafe(2 * (remainingBytes + end - start))
      this.#pending.copy(larger, 0, this.#start, this.#end)
      this.#pending = larger
      this.#start = 0
      this.#end = remainingBytes
    }
    this.#end += chunk.copy(this.#pending, this.#end, start, end)
  }
}
