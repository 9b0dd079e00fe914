/**
 * gRPC's message framing: a one-byte compression flag, which Warren never sets, a four-byte length, and the message
 * ("gRPC over HTTP2", Length-Prefixed-Message).
 */
import { fail, ok, type Result } from '@warren/kernel'

export const PREFIX_BYTES = 5
/**
 * With `isBorrowed`, messages in this size range reuse one buffer, because V8 runs a full garbage collection after every
 * 64 MiB of allocated buffers.
 */
const SHARED_BYTES_MIN = 4 * 1024
const SHARED_BYTES_MAX = 256 * 1024

export type FramingError =
  { readonly kind: 'tooLarge'; readonly text: string } | { readonly kind: 'compressed'; readonly text: string }

export function writePrefix(into: Buffer, messageBytes: number): void {
  into[0] = 0
  into.writeUInt32BE(messageBytes, 1)
}

export interface MessageReaderOptions {
  readonly messageBytesMax: number
  /** Called inside `read`. Without `isBorrowed`, `message` is a copy that the callee may retain. */
  readonly onMessage: (message: Buffer) => void
  /** If true, a message is valid only during the `onMessage` call. */
  readonly isBorrowed?: boolean | undefined
}

/** Reassembles messages from arbitrarily split chunks. */
export class MessageReader {
  /** A larger message is refused as soon as its prefix has been read. */
  messageBytesMax: number
  readonly #onMessage: (message: Buffer) => void
  readonly #prefix = Buffer.alloc(PREFIX_BYTES)
  #prefixBytes = 0
  #message: Buffer | undefined = undefined
  #messageBytes = 0
  readonly #isBorrowed: boolean
  #shared: Buffer | undefined = undefined

  constructor({ messageBytesMax, onMessage, isBorrowed = false }: MessageReaderOptions) {
    this.messageBytesMax = messageBytesMax
    this.#onMessage = onMessage
    this.#isBorrowed = isBorrowed
  }

  /** After a failure the stream must end, because the start of the next message is unknown. */
  read(chunk: Buffer): Result<undefined, FramingError> {
    let at = 0
    while (at < chunk.length) {
      if (this.#message === undefined) {
        const end = this.#isBorrowed && this.#prefixBytes === 0 ? this.#endOfWholeMessage(chunk, at) : 0
        if (end > 0) {
          this.#onMessage(chunk.subarray(at + PREFIX_BYTES, end))
          at = end
          continue
        }
        const taken = chunk.copy(this.#prefix, this.#prefixBytes, at)
        this.#prefixBytes += taken
        at += taken
        if (this.#prefixBytes < PREFIX_BYTES) break
        const begun = this.#begin()
        if (!begun.ok) return begun
      }
      at += this.#fill(chunk, at)
    }
    return ok(undefined)
  }

  /** Returns 0 unless the chunk contains all of an acceptable message that starts at `at`. */
  #endOfWholeMessage(chunk: Buffer, at: number): number {
    if (at + PREFIX_BYTES > chunk.length || chunk[at] !== 0) return 0
    const bytes = chunk.readUInt32BE(at + 1)
    const end = at + PREFIX_BYTES + bytes
    return bytes <= this.messageBytesMax && end <= chunk.length ? end : 0
  }

  #begin(): Result<undefined, FramingError> {
    const bytes = this.#prefix.readUInt32BE(1)
    if (this.#prefix[0] !== 0) return fail({ kind: 'compressed', text: 'compressed messages are not supported' })
    if (bytes > this.messageBytesMax) {
      return fail({
        kind: 'tooLarge',
        text: `a message of ${bytes} bytes exceeds the limit of ${this.messageBytesMax}`,
      })
    }
    this.#prefixBytes = 0
    this.#message = this.#bufferFor(bytes)
    this.#messageBytes = 0
    return ok(undefined)
  }

  #bufferFor(bytes: number): Buffer {
    if (!this.#isBorrowed || bytes < SHARED_BYTES_MIN || bytes > SHARED_BYTES_MAX) return Buffer.allocUnsafe(bytes)
    this.#shared ??= Buffer.allocUnsafeSlow(SHARED_BYTES_MAX)
    return this.#shared.subarray(0, bytes)
  }

  /** Returns the number of bytes consumed from the chunk. */
  #fill(chunk: Buffer, at: number): number {
    const message = this.#message
    if (message === undefined) return 0
    const taken = chunk.copy(message, this.#messageBytes, at)
    this.#messageBytes += taken
    if (this.#messageBytes === message.length) {
      this.#message = undefined
      this.#onMessage(message)
    }
    return taken
  }
}
