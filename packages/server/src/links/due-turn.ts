/** Work that many events ask for, and that is done once for all of them. */
export class DueTurn {
  readonly #work: () => void
  #timer: NodeJS.Timeout | undefined
  #dueMs = Number.POSITIVE_INFINITY

  constructor(work: () => void) {
    this.#work = work
  }

  /** In a later turn; sooner, if somebody has asked for that. */
  within(delayMs: number): void {
    const dueMs = performance.now() + delayMs
    if (dueMs >= this.#dueMs) return
    clearTimeout(this.#timer)
    this.#dueMs = dueMs
    this.#timer = setTimeout(() => {
      this.#dueMs = Number.POSITIVE_INFINITY
      this.#work()
    }, delayMs).unref()
  }
}
