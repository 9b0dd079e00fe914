/**
 * Starts one connection per event loop iteration. A starting node dials every peer several times, and each attempt
 * blocks a cold process for milliseconds.
 */
export class DialQueue {
  readonly #waiting: (() => void)[] = []

  /** `begin` is never called inside this call. */
  add(begin: () => void): void {
    this.#waiting.push(begin)
    if (this.#waiting.length === 1) this.#later()
  }

  #later(): void {
    setImmediate(() => {
      this.#waiting.shift()?.()
      if (this.#waiting.length > 0) this.#later()
    })
  }
}
