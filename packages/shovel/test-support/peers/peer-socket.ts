/** The broker's side of an in-memory connection. */
import type { ByteStream, StreamOwner } from '../../src/client/byte-stream.ts'

export class PeerSocket implements ByteStream {
  unsentBytes = 0
  isPaused = false
  isDestroyed = false
  readonly write: (bytes: Buffer) => void
  readonly #owner: StreamOwner

  constructor(owner: StreamOwner, written: (bytes: Buffer) => void) {
    this.#owner = owner
    this.write = written
  }

  pause(): void {
    this.isPaused = true
  }

  resume(): void {
    this.isPaused = false
  }

  destroy(): void {
    this.isDestroyed = true
  }

  /** Sends reads of at most `readBytes`. As with a real socket, the buffer is longer than the read and is overwritten. */
  send(bytes: Buffer, readBytes = bytes.length): void {
    for (let at = 0; at < bytes.length && !this.isDestroyed; at += readBytes) {
      const read = bytes.subarray(at, at + readBytes)
      const buffer = Buffer.concat([read, Buffer.alloc(16, 0xff)])
      this.#owner.received(buffer, read.length)
      buffer.fill(0xff)
    }
  }

  /** Runs `respond` after the current write has returned. */
  later(respond: () => void): void {
    void Promise.resolve().then(respond)
  }

  cut(): void {
    this.#owner.closed('connection reset')
  }
}
