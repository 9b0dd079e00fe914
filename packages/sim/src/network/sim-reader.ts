/** The input of one simulated connection. As in the server's listeners, it is not read while the fence holds a chunk. */
import type { Fence } from '@warren/server/lifecycle'

interface FencedHost {
  readonly fence: Fence | undefined
}

export class SimReader {
  readonly #host: FencedHost
  readonly #readLater: () => void
  readonly #unread: Buffer[] = []
  #isHeld = false

  /** `readLater` must call `read` in a later event. It is called when input has arrived behind a held chunk. */
  constructor(host: FencedHost, readLater: () => void) {
    this.#host = host
    this.#readLater = readLater
  }

  push(bytes: Buffer): void {
    this.#unread.push(bytes)
  }

  /** Passes the unread input through the fence as one chunk. */
  read(receive: (chunk: Buffer) => void): void {
    if (this.#isHeld || this.#unread.length === 0) return
    const chunk = Buffer.concat(this.#unread.splice(0))
    const { fence } = this.#host
    if (fence?.holdsInput !== true) {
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
}
