/**
 * A handshake takes up to some milliseconds of the event loop, from the client's hello on. When hundreds of them have come at once, a few are
 * answered in each turn, and everybody else is served between them.
 */
const BEGUN_PER_TURN = 4

export class HandshakeQueue<Item> {
  readonly #begin: (item: Item) => void
  #waiting: Item[] = []
  #next = 0
  #isTurning = false

  constructor(begin: (item: Item) => void) {
    this.#begin = begin
  }

  add(item: Item): void {
    this.#waiting.push(item)
    if (this.#isTurning) return
    this.#isTurning = true
    setImmediate(() => this.#turn())
  }

  #turn(): void {
    const end = Math.min(this.#next + BEGUN_PER_TURN, this.#waiting.length)
    for (; this.#next < end; this.#next += 1) this.#begin(this.#waiting[this.#next] as Item) // Within bounds.
    if (this.#next < this.#waiting.length) {
      setImmediate(() => this.#turn())
      return
    }
    this.#waiting = []
    this.#next = 0
    this.#isTurning = false
  }
}
