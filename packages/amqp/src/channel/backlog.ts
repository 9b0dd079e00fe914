/**
 * Buffers complete frames while their channel, or a connection in its handshake, is busy. The frames are read back
 * through a separate scanner, so that buffered publishes also take the fast path.
 */
import { FRAME_HEAD_BYTES, FrameScanner } from '@warren/codec'
import type { Account, Lease } from '@warren/session'

const BYTES_INITIAL = 4_096
const NO_BYTES = Buffer.alloc(0)

export class Backlog {
  readonly #scanner: FrameScanner
  readonly #lease: Lease
  #filling: Buffer = NO_BYTES
  #filled = 0
  /** The size of the buffer that the scanner is reading. */
  #scanned = 0
  #isPutBack = false

  constructor(frameBytesMax: number, account: Account) {
    this.#lease = account.lease('input')
    this.#scanner = new FrameScanner(frameBytesMax)
  }

  /** The buffered bytes, including those of a partly drained buffer. */
  get bytes(): number {
    return this.#filled + this.#scanned
  }

  get isEmpty(): boolean {
    return this.#filled === 0 && this.#scanned === 0
  }

  /** Copies the current frame of `scanner`. */
  append(scanner: FrameScanner): void {
    const start = scanner.payloadStart - FRAME_HEAD_BYTES
    const end = scanner.payloadEnd + 1
    const needed = this.#filled + end - start
    if (needed > this.#filling.length) {
      const grown = Buffer.allocUnsafe(Math.max(BYTES_INITIAL, needed, this.#filling.length * 2))
      this.#filling.copy(grown, 0, 0, this.#filled)
      this.#filling = grown
    }
    scanner.buffer.copy(this.#filling, this.#filled, start, end)
    this.#filled = needed
    this.#lease.grow(end - start)
  }

  /** Returns the scanner positioned at the next frame, or undefined if the backlog is empty. */
  next(): FrameScanner | undefined {
    if (this.#isPutBack) {
      this.#isPutBack = false
      return this.#scanner
    }
    for (;;) {
      if (this.#scanned > 0 && this.#scanner.next() !== 0) return this.#scanner
      if (this.#scanned > 0) this.#lease.shrink(this.#scanned)
      this.#scanned = this.#filled
      if (this.#filled === 0) return undefined
      this.#scanner.feed(this.#filling, this.#filled)
      this.#filling = NO_BYTES
      this.#filled = 0
    }
  }

  /** Makes `next` return its last frame again. */
  putBack(): void {
    this.#isPutBack = true
  }

  clear(): void {
    this.#isPutBack = false
    this.#lease.resize(0)
    this.#filling = NO_BYTES
    this.#filled = 0
    while (this.#scanned > 0 && this.#scanner.next() !== 0) {} // At its end the scanner releases the buffer.
    this.#scanned = 0
  }
}
