/**
 * Splits a connection's input into frames. A frame that lies within one read is passed on in place. Only a frame that
 * spans reads, and input that arrives during a hold, is copied. Memory follows the bytes received, not the size declared.
 * The items of a Publish frame are passed on in parts (`PublishItems`).
 */
import { readU16, readU32 } from '@warren/codec'
import type { InputBuffer } from '@warren/session'
import { COMMAND_BYTES, Code, Key, ProtocolError, RESPONSE_BIT, SIZE_BYTES, versionMax } from './commands.ts'
import { PUBLISH_HEAD_BYTES, type PublishItems } from './publish-items.ts'

const FRAME_HEAD_BYTES = SIZE_BYTES + COMMAND_BYTES
const CONSUMER_KEYS: readonly number[] = [Key.credit, Key.storeOffset, Key.consumerUpdate | RESPONSE_BIT, Key.heartbeat]

export interface FrameSink {
  /**
   * Takes a frame without its size, valid only during the call. If it returns false, it receives the same frame
   * again: at once, or when a hold that it has begun ends.
   */
  frame(source: Buffer, start: number, end: number): boolean
  /** Takes the items that it reads from a part of a Publish frame. It receives the others again, like a frame. */
  publish(items: PublishItems): void
  /** The frame boundaries are lost, so all further input is ignored. */
  unreadable(error: ProtocolError): void
}

export class FrameSplitter {
  #frameBytesMax: number
  readonly #sink: FrameSink
  readonly #pending: InputBuffer
  /** Undefined until the connection is open. */
  #items: PublishItems | undefined = undefined
  /** How much of the pending input the next step needs. */
  #neededBytes = SIZE_BYTES
  /** The publisher whose items the last step of this `#split` has passed on, or -1. */
  #lastPublisherId = -1
  #holds = 0
  /** During `holdPublishes`: the length of the pending input that is known to consist of Publish frames. */
  #publishBytes: number | undefined = undefined
  #isSplitting = false
  #isStopped = false

  constructor(frameBytesMax: number, sink: FrameSink, pending: InputBuffer) {
    this.#pending = pending
    this.#frameBytesMax = frameBytesMax
    this.#sink = sink
  }

  /** From now on Publish frames may have any size, and all others `frameBytesMax`. */
  open(frameBytesMax: number, items: PublishItems): void {
    this.#frameBytesMax = frameBytesMax
    this.#items = items
  }

  get isInPublish(): boolean {
    return !this.#isStopped && this.#items !== undefined && this.#items.partBytes > 0
  }

  get hasHeldInput(): boolean {
    return (this.#holds > 0 || this.#isSplitting) && !this.#isStopped && this.#pending.bytes > 0
  }

  /** Whether the held input contains a Close frame. O(frames). */
  hasHeldClose(): boolean {
    const { buffer, start, end } = this.#pending
    const first = start + (this.#items?.restBytes ?? 0)
    for (let at = first; at + FRAME_HEAD_BYTES <= end; at += SIZE_BYTES + readU32(buffer, at)) {
      if (readU16(buffer, at + SIZE_BYTES) === Key.close) return true
    }
    return false
  }

  receive(chunk: Buffer, length: number): void {
    let at = 0
    while (at < length && this.#pending.bytes > 0 && this.#holds === 0) {
      const next = Math.min(length, at + Math.max(0, this.#neededBytes - this.#pending.bytes))
      this.#keep(chunk, at, next)
      at = next
      this.#splitPending()
    }
    if (this.#pending.bytes === 0) at = this.#split(chunk, at, length)
    this.#keep(chunk, at, length)
    this.#passPublishes()
  }

  /** A hold within a Publish frame, which the frames of consumers pass until another kind of frame waits (ALARM-1). */
  holdPublishes(): void {
    this.#holds += 1
    this.#publishBytes = 0
  }

  resumePublishes(): void {
    this.#publishBytes = undefined
    this.resume()
  }

  hold(): void {
    this.#holds += 1
  }

  resume(): void {
    this.#holds = Math.max(0, this.#holds - 1)
    if (!this.#isSplitting) this.#splitPending()
    this.#passPublishes()
  }

  /** Discards all further input. */
  stop(): void {
    this.#isStopped = true
    this.#pending.clear()
  }

  #passPublishes(): void {
    if (this.#publishBytes === undefined || this.#isSplitting) return
    const pending = this.#pending
    this.#isSplitting = true
    this.#publishBytes ||= this.#items?.restBytes ?? 0
    while (this.#holds === 1 && !this.#isStopped && this.#publishBytes + FRAME_HEAD_BYTES <= pending.bytes) {
      const at = pending.start + this.#publishBytes
      const size = readU32(pending.buffer, at)
      const key = readU16(pending.buffer, at + SIZE_BYTES)
      const next = at + SIZE_BYTES + size
      if (size < COMMAND_BYTES) break
      if (key === Key.publish) this.#publishBytes += SIZE_BYTES + size
      else if (!CONSUMER_KEYS.includes(key) || size > this.#frameBytesMax || next > pending.end) break
      else if (this.#sink.frame(pending.buffer, at + SIZE_BYTES, next) && !this.#isStopped) pending.cut(at, next)
    }
    this.#isSplitting = false
  }

  #splitPending(): void {
    const pending = this.#pending
    if (pending.bytes === 0) return
    // Under load, nearly every read of an open connection ends within a frame.
    pending.consumeUpTo(this.#split(pending.buffer, pending.start, pending.end), this.#items !== undefined)
  }

  /** Returns the position of the first byte that was not consumed. */
  #split(source: Buffer, start: number, end: number): number {
    let at = start
    this.#isSplitting = true
    this.#neededBytes = 0
    this.#lastPublisherId = -1
    while (this.#neededBytes === 0 && this.#holds === 0 && !this.#isStopped) at = this.#step(source, at, end)
    this.#isSplitting = false
    return this.#isStopped ? end : at
  }

  /** Passes on one frame or part. Returns the position after the input that was consumed. */
  #step(source: Buffer, at: number, end: number): number {
    const items = this.#items
    if (items !== undefined && items.partBytes > 0) {
      if (!this.#has(items.partBytes, end - at)) return at
      items.beginPart(source, at)
      items.followsPart = items.publisherId === this.#lastPublisherId
      this.#sink.publish(items)
      this.#lastPublisherId = items.count > 0 ? items.publisherId : -1
      return items.endPart()
    }
    if (!this.#has(SIZE_BYTES, end - at)) return at
    const size = readU32(source, at)
    if (items !== undefined && size >= COMMAND_BYTES + PUBLISH_HEAD_BYTES) {
      if (!this.#has(FRAME_HEAD_BYTES + PUBLISH_HEAD_BYTES, end - at)) return at
      const version = readU16(source, at + SIZE_BYTES + 2)
      if (readU16(source, at + SIZE_BYTES) === Key.publish && version >= 1 && version <= versionMax(Key.publish)) {
        const publisherId = source[at + FRAME_HEAD_BYTES] as number // Within bounds.
        items.open(publisherId, version, size - COMMAND_BYTES - PUBLISH_HEAD_BYTES)
        return at + FRAME_HEAD_BYTES + PUBLISH_HEAD_BYTES
      }
    }
    this.#lastPublisherId = -1
    const next = at + SIZE_BYTES + size
    if (size < COMMAND_BYTES || size > this.#frameBytesMax) this.#refuse(size)
    else if (this.#has(next - at, end - at) && this.#sink.frame(source, at + SIZE_BYTES, next)) return next
    return at
  }

  #has(neededBytes: number, availableBytes: number): boolean {
    if (availableBytes < neededBytes) this.#neededBytes = neededBytes
    return availableBytes >= neededBytes
  }

  #refuse(size: number): void {
    this.stop()
    this.#sink.unreadable(
      size < COMMAND_BYTES
        ? new ProtocolError(Code.unknownFrame, `frame of ${size} bytes has no command`)
        : new ProtocolError(Code.frameTooLarge, `frame of ${size} bytes exceeds the maximum of ${this.#frameBytesMax}`),
    )
  }

  #keep(chunk: Buffer, start: number, end: number): void {
    if (start < end && !this.#isStopped) this.#pending.append(chunk, start, end)
  }
}
