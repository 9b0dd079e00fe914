/** The message that `ws` has received in part. Only internal fields of `ws` show it; the tests fail if they change. */
import { freeBuffer } from '@warren/kernel'
import type { WebSocket } from 'ws'

/** On a node with little memory, the allocator maps a buffer of this size separately (decision 0049). */
const BLOCK_BYTES_MIN = 256 * 1024

interface Receiver {
  readonly _bufferedBytes: number
  readonly _state: number
  /** The reads of the incomplete frame. */
  readonly _buffers: Buffer[]
  /** The payloads of the message's earlier frames. */
  readonly _fragments: Buffer[]
  write(chunk: Buffer): boolean
}

export class PartialMessage {
  readonly #receiver: Receiver
  /** The blocks of the incomplete frame. Created for the first large one. */
  #blocks: Buffer[] | undefined = undefined
  #bytesAtLastJoin = 0

  constructor(webSocket: WebSocket) {
    this.#receiver = Reflect.get(webSocket, '_receiver')
  }

  /** Also true for a frame that began in the same read as the end of a message. */
  get hasInput(): boolean {
    return this.#receiver._bufferedBytes > 0 || this.#receiver._state > 0
  }

  /**
   * Hot path. Call it after `ws` has processed a read. It joins the parts of a large message into blocks, because the
   * memory of thousands of small buffers would stay resident after they are freed, and keep the memory alarm raised.
   */
  grown(bytes: number): void {
    if (bytes - this.#bytesAtLastJoin < BLOCK_BYTES_MIN) return
    this.#bytesAtLastJoin = bytes
    const { _buffers: buffers, _fragments: fragments } = this.#receiver
    if (this.#blocks?.[0] !== buffers[0]) this.#freeBlocks() // Their frame is complete.
    // The list has exactly the unparsed input between reads. A release of `ws` that differs is left to its own buffers.
    if (sizeOf(buffers) !== this.#receiver._bufferedBytes) return
    joinLastParts(fragments)
    const block = joinLastParts(buffers)
    if (block === undefined) return
    this.#blocks ??= []
    this.#blocks.push(block)
  }

  /** Hot path. `ws` has copied the blocks into the complete message. */
  completed(): void {
    this.#bytesAtLastJoin = 0
    this.#freeBlocks()
  }

  /** Frees the message, and makes `ws` ignore all further input. */
  discard(): void {
    this.#receiver.write = () => true
    this.#receiver._buffers.length = 0
    this.#receiver._fragments.length = 0
    this.completed()
  }

  #freeBlocks(): void {
    if (this.#blocks === undefined) return
    for (const block of this.#blocks) freeBuffer(block.buffer)
    this.#blocks = undefined
  }
}

function sizeOf(parts: readonly Buffer[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0)
}

/** Replaces the small parts at the end of the list with one block, if they are enough for one. */
function joinLastParts(parts: Buffer[]): Buffer | undefined {
  const start = parts.findLastIndex(({ length }) => length >= BLOCK_BYTES_MIN) + 1
  const small = parts.slice(start)
  if (sizeOf(small) < BLOCK_BYTES_MIN) return undefined

  const block = Buffer.concat(small)
  parts.splice(start, small.length, block)
  // A part that does not fill its buffer may share it with another frame.
  for (const part of small) if (part.length === part.buffer.byteLength) freeBuffer(part.buffer)
  return block
}
