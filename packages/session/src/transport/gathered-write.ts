/** One write of an outbox that alternates between ranges of its buffer and views of large messages. */
import type { BufferPool } from '@warren/storage'
import type { Transport } from './transport.ts'

export class GatheredWrite {
  bytes = 0
  readonly #buffers: BufferPool
  readonly #parts: Buffer[] = []
  readonly #pinned: Buffer[] = []
  readonly #callbacks: (() => void)[] = []
  /** The end of the last range of the outbox's buffer. */
  #copiedEnd = 0

  constructor(buffers: BufferPool) {
    this.#buffers = buffers
  }

  /** Adds the bytes that the outbox has written to `buffer` since the last call, up to `end`. */
  addCopied(buffer: Buffer, end: number): void {
    if (end === this.#copiedEnd) return
    this.#parts.push(buffer.subarray(this.#copiedEnd, end))
    this.bytes += end - this.#copiedEnd
    this.#copiedEnd = end
  }

  addView(view: Buffer, sent: (() => void) | undefined): void {
    this.#parts.push(view)
    this.bytes += view.length
    if (this.#buffers.pin(view)) this.#pinned.push(view)
    if (sent !== undefined) this.#callbacks.push(sent)
  }

  send(transport: Transport, done: () => void): void {
    let writesLeft = transport.writeAll === undefined ? this.#parts.length : 1
    const written = (): void => {
      writesLeft -= 1
      if (writesLeft > 0) return
      for (const view of this.#pinned) this.#buffers.unpin(view)
      for (const sent of this.#callbacks) sent()
      done()
    }
    if (transport.writeAll !== undefined) transport.writeAll(this.#parts, this.bytes, written)
    else for (const part of this.#parts) transport.write(part, written)
  }
}
