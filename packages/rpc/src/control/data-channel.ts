/**
 * Carries bytes in both directions beside the rows of a command. Each side has a few frames in flight and waits until the
 * other has taken them, so a slow reader slows the writer and no buffer grows.
 */

/** `receive` returns pieces of at most this size. */
const DATA_BYTES_MAX = 1_048_576
const FRAMES_IN_FLIGHT = 8

export type DataFrame = { readonly kind: 'data'; readonly bytes: Buffer } | { readonly kind: 'taken' }

export class DataChannel {
  readonly #sendFrame: (frame: DataFrame) => void
  readonly #received: Buffer[] = []
  #inFlight = 0
  #hasAll = false
  #isClosed = false
  #waiting: (() => void)[] = []

  constructor(sendFrame: (frame: DataFrame) => void) {
    this.#sendFrame = sendFrame
  }

  /** Await one call before the next. Resolves to false once the command has ended. */
  async send(bytes: Buffer): Promise<boolean> {
    for (let at = 0; at < bytes.length; at += DATA_BYTES_MAX) {
      while (this.#inFlight >= FRAMES_IN_FLIGHT && !this.#isClosed) await this.#changed()
      if (this.#isClosed) break
      this.#inFlight += 1
      this.#sendFrame({ kind: 'data', bytes: bytes.subarray(at, at + DATA_BYTES_MAX) })
    }
    return !this.#isClosed
  }

  /** Tells the other side that no more bytes follow. */
  end(): void {
    if (!this.#isClosed) this.#sendFrame({ kind: 'data', bytes: Buffer.alloc(0) })
  }

  /** Resolves to undefined after the last bytes, or once the command has ended and all its bytes were returned. */
  async receive(): Promise<Buffer | undefined> {
    while (this.#received.length === 0 && !this.#hasAll && !this.#isClosed) await this.#changed()
    if (!this.#isClosed) this.#sendFrame({ kind: 'taken' })
    return this.#received.shift()
  }

  /** Returns false if the other side has exceeded the limits. */
  take(frame: DataFrame): boolean {
    if (frame.kind === 'taken') this.#inFlight -= 1
    else if (frame.bytes.length === 0) this.#hasAll = true
    else if (this.#received.length >= FRAMES_IN_FLIGHT || frame.bytes.length > DATA_BYTES_MAX) return false
    else this.#received.push(frame.bytes)
    this.#wake()
    return true
  }

  close(): void {
    this.#isClosed = true
    this.#wake()
  }

  #changed(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}
