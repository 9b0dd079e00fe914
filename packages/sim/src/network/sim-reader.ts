/** The input of one simulated connection. As in the server's listeners, it is not read while the fence holds a chunk. */
import type { Fence } from '@warren/server/lifecycle'

/** The size of the server's read buffer. The scheduler cannot divide a read, so its budget relies on this limit. */
export const READ_BYTES = 262_144

interface FencedHost {
  readonly fence: Fence | undefined
}

export class SimReader {
  readonly #host: FencedHost
  readonly #readLater: () => void
  readonly #unread: Buffer[] = []
  #isHeld = false

  /** `readLater` must call `read` in a later event. It is called when a chunk has left input unread. */
  constructor(host: FencedHost, readLater: () => void) {
    this.#host = host
    this.#readLater = readLater
  }

  push(bytes: Buffer): void {
    this.#unread.push(bytes)
  }

  /** Passes the next chunk of the unread input through the fence. */
  read(receive: (chunk: Buffer) => void): void {
    if (this.#isHeld || this.#unread.length === 0) return
    const chunk = this.#takeChunk()
    const { fence } = this.#host
    if (fence?.holdsInput !== true) {
      if (this.#unread.length > 0) this.#readLater()
      receive(chunk)
      return
    }

    const release = (): void => {
      this.#isHeld = false
      if (this.#unread.length > 0) this.#readLater()
    }
    this.#isHeld = true
    fence.waitWithInput(() => {
      release()
      receive(chunk)
    }, release)
  }

  /** As many whole writes as fit into one read, and at least one. */
  #takeChunk(): Buffer {
    let [count, bytes] = [0, 0]
    for (const write of this.#unread) {
      bytes += write.length
      if (count > 0 && bytes > READ_BYTES) break
      count += 1
    }
    return Buffer.concat(this.#unread.splice(0, count))
  }
}
