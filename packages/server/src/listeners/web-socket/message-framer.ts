/**
 * Sends each frame of a protocol as one unfragmented WebSocket message, as RabbitMQ does. Many mobile and embedded
 * clients read only the first frame of a message.
 *
 * A write may hold many frames, or a part of one. Small frames are copied into one buffer together with their WebSocket
 * headers, because `ws` would make two writes for each. A large frame is not copied: its parts are held until the last
 * one arrives, which the outbox writes in the same turn.
 */
import { isUtf8 } from 'node:buffer'
import { type FrameLength, UNKNOWN } from './frame-lengths.ts'

/** Up to this size, a copy costs less than a write of its own. */
const COPIED_BYTES_MAX = 4096
/** The first byte of a message that is not fragmented (RFC 6455 §5.2). */
const [TEXT, BINARY] = [0x81, 0x82]
const [LENGTH_16_BITS, LENGTH_64_BITS] = [126, 127]
const CHARACTER_BYTES_MAX = 4
const EMPTY = Buffer.alloc(0)

export interface FramingOptions {
  readonly frameLength: FrameLength
  /** A frame that is not valid UTF-8 is sent as binary regardless, because the client would close the connection. */
  readonly sendsText: boolean
}

/** An empty buffer follows the last of a series of whole messages. */
interface MessageSink {
  write(buffer: Buffer, done?: () => void): unknown
  cork(): void
  uncork(): void
}

export class MessageFramer {
  readonly #socket: MessageSink
  readonly #options: FramingOptions
  /** The beginning of a frame whose length is not known yet. */
  #header: Buffer = EMPTY
  /** The parts of the current frame so far, and the number of bytes that it still lacks. */
  #parts: Buffer[] = []
  #missingBytes = 0
  /** The callbacks of the writes whose bytes are not all with the socket yet. */
  #held: (() => void)[] = []

  constructor(socket: MessageSink, options: FramingOptions) {
    this.#socket = socket
    this.#options = options
  }

  /** True if earlier writes cannot complete before a further one. */
  get isMidFrame(): boolean {
    return this.#missingBytes > 0 || this.#header.length > 0
  }

  write(buffer: Buffer, done: () => void): void {
    const output = this.#header.length === 0 ? buffer : Buffer.concat([this.#header, buffer])
    this.#header = EMPTY
    this.#held.push(done)
    this.#socket.cork()
    for (let at = 0; at < output.length;) {
      at = this.#missingBytes > 0 ? this.#addPart(output, at) : this.#copySmallFrames(output, at)
    }
    if (!this.isMidFrame) this.#socket.write(EMPTY, this.#takeCallbacks())
    this.#socket.uncork()
  }

  /** Drops an incomplete frame, when the connection has closed. `done` is called like the held callbacks. */
  discard(done?: () => void): void {
    this.#header = EMPTY
    this.#parts = []
    this.#missingBytes = 0
    if (done !== undefined) this.#held.push(done)
    process.nextTick(this.#takeCallbacks())
  }

  #takeCallbacks(): () => void {
    const callbacks = this.#held
    this.#held = []
    return () => {
      for (const callback of callbacks) callback()
    }
  }

  /** Sends the frames from `start` up to the first large or incomplete one, and returns the offset of what is left. */
  #copySmallFrames(output: Buffer, start: number): number {
    const lengths: number[] = []
    let [end, total] = [start, 0]
    while (end < output.length) {
      const length = this.#options.frameLength(output, end)
      if (length === UNKNOWN) this.#header = output.subarray(end)
      else if (length > COPIED_BYTES_MAX || end + length > output.length) this.#missingBytes = length
      if (this.isMidFrame) break
      lengths.push(length)
      end += length
      total += headerBytes(length) + length
    }
    if (total > 0) this.#socket.write(this.#messages(output.subarray(start, end), lengths, total))
    return end + this.#header.length
  }

  #messages(frames: Buffer, lengths: readonly number[], total: number): Buffer {
    const { sendsText } = this.#options
    const isAllText = sendsText && isUtf8(frames) // A frame begins and ends with ASCII, so each is valid too.
    const messages = Buffer.allocUnsafe(total)
    let [from, to] = [0, 0]
    for (const length of lengths) {
      const isText = isAllText || (sendsText && isUtf8(frames.subarray(from, from + length)))
      to = writeHeader(messages, to, isText, length)
      to += frames.copy(messages, to, from, from + length)
      from += length
    }
    return messages
  }

  #addPart(output: Buffer, start: number): number {
    const part = output.subarray(start, start + this.#missingBytes)
    const parts = this.#parts
    parts.push(part)
    this.#missingBytes -= part.length
    if (this.#missingBytes === 0) {
      this.#parts = []
      const length = parts.reduce((sum, each) => sum + each.length, 0)
      const header = Buffer.allocUnsafe(headerBytes(length))
      writeHeader(header, 0, this.#options.sendsText && areUtf8(parts), length)
      this.#socket.write(header)
      for (const each of parts) this.#socket.write(each)
    }
    return start + part.length
  }
}

function headerBytes(length: number): number {
  return length < LENGTH_16_BITS ? 2 : length <= 0xffff ? 4 : 10
}

/** Returns the offset after the header. */
function writeHeader(target: Buffer, at: number, isText: boolean, length: number): number {
  target[at] = isText ? TEXT : BINARY
  if (length < LENGTH_16_BITS) return target.writeUInt8(length, at + 1)
  target[at + 1] = length <= 0xffff ? LENGTH_16_BITS : LENGTH_64_BITS
  if (length <= 0xffff) return target.writeUInt16BE(length, at + 2)
  return target.writeUInt32BE(length, target.writeUInt32BE(0, at + 2))
}

/** A character may be split between parts, so the last character of each part is checked with the start of the next. */
function areUtf8(parts: readonly Buffer[]): boolean {
  const isContinuation = (byte = 0): boolean => (byte & 0xc0) === 0x80
  let carried: Buffer = EMPTY
  for (const part of parts) {
    let [first, last] = [0, part.length - 1]
    while (first <= CHARACTER_BYTES_MAX && isContinuation(part[first])) first += 1
    if (carried.length + first > CHARACTER_BYTES_MAX) return false
    carried = Buffer.concat([carried, part.subarray(0, first)])
    if (first === part.length) continue
    while (isContinuation(part[last])) last -= 1
    if (!isUtf8(carried) || !isUtf8(part.subarray(first, last))) return false
    carried = part.subarray(last)
  }
  return isUtf8(carried)
}
