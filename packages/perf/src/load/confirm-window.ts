/** Tracks the unconfirmed publishes and their send times in a ring, without an object per message. */
import type { LatencyHistogram } from '../report/histogram.ts'

const SETTLED = -1

export class ConfirmWindow {
  readonly #size: number
  readonly #sentUs: Float64Array
  readonly #mask: number
  /** The oldest unconfirmed sequence number. `#next` is the next one to assign. */
  #low = 1
  #next = 1
  #outstanding = 0

  /** At most `size` publishes may be unconfirmed. */
  constructor(size: number) {
    this.#size = size
    // The ring is four times the window, so that one slow confirm does not stall the publisher immediately.
    this.#sentUs = new Float64Array(2 ** Math.ceil(Math.log2(size * 4)))
    this.#mask = this.#sentUs.length - 1
  }

  get outstanding(): number {
    return this.#outstanding
  }

  /** The number of publishes that may still be sent. */
  get capacity(): number {
    return Math.min(this.#size - this.#outstanding, this.#sentUs.length - (this.#next - this.#low))
  }

  sent(count: number, nowUs: number): void {
    for (let i = 0; i < count; i += 1) this.#sentUs[(this.#next + i) & this.#mask] = nowUs
    this.#next += count
    this.#outstanding += count
  }

  /** Settles `tag`, or all tags up to it, records their latencies and returns their number. Ignores unknown tags. */
  settle(tag: number, multiple: boolean, nowUs: number, latency: LatencyHistogram): number {
    if (tag >= this.#next) return 0
    let settled = 0
    for (let each = multiple ? this.#low : Math.max(tag, this.#low); each <= tag; each += 1) {
      const sentUs = this.#sentUs[each & this.#mask] as number // Within bounds by the mask.
      if (sentUs === SETTLED) continue
      latency.record(nowUs - sentUs)
      this.#sentUs[each & this.#mask] = SETTLED
      settled += 1
    }
    while (this.#low < this.#next && this.#sentUs[this.#low & this.#mask] === SETTLED) this.#low += 1
    this.#outstanding -= settled
    return settled
  }
}
