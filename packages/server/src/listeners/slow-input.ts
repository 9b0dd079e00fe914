/**
 * The input that was read from a paused socket (READ-2). It behaves like a part of the socket's receive buffer: the
 * protocol gets it in order, one read at a time and only while it is not paused, and the socket's end comes after it.
 */
import type { SlowReader } from '@warren/session'

/** Small reads share a block, so that the charged memory is all that they take. */
const BLOCK_BYTES = 65_536
const NO_BYTES = Buffer.alloc(0)

/** A TCP or TLS socket. */
export interface HalfOpenSocket {
  allowHalfOpen: boolean
  readonly readableEnded: boolean
  /** For a WebSocket on an I/O thread, which keeps an incomplete message there. */
  readonly pendingInputBytes?: number
  end(): unknown
}

export class SlowInput {
  readonly #socket: HalfOpenSocket
  readonly #reader: SlowReader
  readonly #deliver: (chunk: Buffer, bytes: number) => void
  readonly #blocks: Buffer[] = []
  /** The used part of the last block. */
  #lastBytes = BLOCK_BYTES
  /** The socket's `pendingInputBytes` that the protocol has already charged, and its last value. */
  readonly #chargedPendingBytes: number
  #pendingBytes: number

  /** Until `finish`, the client's end of the stream does not close the socket. */
  constructor(socket: HalfOpenSocket, reader: SlowReader, deliver: (chunk: Buffer, bytes: number) => void) {
    this.#socket = socket
    this.#reader = reader
    this.#deliver = deliver
    this.#pendingBytes = socket.pendingInputBytes ?? 0
    this.#chargedPendingBytes = this.#pendingBytes
    socket.allowHalfOpen = true
  }

  get isEmpty(): boolean {
    return this.#blocks.length === 0
  }

  add(chunk: Buffer, bytes: number): void {
    for (let at = 0; at < bytes;) {
      let block = this.#blocks.at(-1)
      if (block === undefined || this.#lastBytes === BLOCK_BYTES) {
        block = Buffer.allocUnsafeSlow(BLOCK_BYTES)
        this.#blocks.push(block)
        this.#lastBytes = 0
      }
      const copied = chunk.copy(block, this.#lastBytes, at, bytes)
      this.#lastBytes += copied
      at += copied
    }
    const pendingBytes = this.#socket.pendingInputBytes ?? 0
    const growthBytes = Math.max(0, pendingBytes - this.#pendingBytes)
    this.#pendingBytes = pendingBytes
    this.#reader.slowInputAdded(bytes + growthBytes, this.#blocks.length * BLOCK_BYTES + this.#newPendingBytes)
  }

  get #newPendingBytes(): number {
    return Math.max(0, this.#pendingBytes - this.#chargedPendingBytes)
  }

  deliverNext(): void {
    this.#reader.slowInputRemoved(Math.max(0, this.#blocks.length - 1) * BLOCK_BYTES)
    this.#deliverBlock()
  }

  /**
   * For a socket that has failed. The memory stays charged until the connection has processed the input, because
   * clients that send and disconnect could otherwise move any amount of input past the share.
   */
  deliverCharged(blocksMax: number): void {
    for (let blocks = 0; blocks < blocksMax && !this.isEmpty; blocks += 1) this.#deliverBlock()
  }

  /** All input is delivered, so the client's end closes the socket again. */
  finish(): void {
    if (this.#newPendingBytes > 0) {
      // The protocol charges the incomplete message after any chunk.
      this.#reader.slowInputRemoved(0)
      this.#deliver(NO_BYTES, 0)
    }
    this.#socket.allowHalfOpen = false
    if (this.#socket.readableEnded) this.#socket.end()
  }

  #deliverBlock(): void {
    const block = this.#blocks.shift()
    if (block !== undefined) this.#deliver(block, this.isEmpty ? this.#lastBytes : BLOCK_BYTES)
  }
}
