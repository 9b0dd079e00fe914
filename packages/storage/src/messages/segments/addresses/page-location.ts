/** Maps offsets in a page to offsets in its file. Each run is contiguous in both and ends where the next run starts. */
import { assert } from '@warren/kernel'

type Numbers = { readonly length: number; readonly [index: number]: number }

export class PageLocation {
  #starts: number[] | Uint32Array = []
  #offsets: number[] | Uint32Array = []

  /** The start of each run in the page, ascending. `offsets` has the corresponding file offsets. */
  get starts(): Numbers {
    return this.#starts
  }

  get offsets(): Numbers {
    return this.#offsets
  }

  get isEmpty(): boolean {
    return this.#starts.length === 0
  }

  /** Records that page offset `start` is at file offset `offset`. Calls must be in ascending order of `start`. */
  add(start: number, offset: number): void {
    const last = this.#starts.length - 1
    if (last >= 0 && offset - (this.#offsets[last] as number) === start - (this.#starts[last] as number)) return
    assert(Array.isArray(this.#starts) && Array.isArray(this.#offsets), 'a run is added after end()')
    this.#starts.push(start)
    this.#offsets.push(offset)
  }

  /** Call after the last `add`. There may be one run per message, and typed arrays take half the memory. */
  end(): void {
    if (!Array.isArray(this.#starts)) return
    this.#starts = Uint32Array.from(this.#starts)
    this.#offsets = Uint32Array.from(this.#offsets)
  }

  /** The file offset for page offset `at`. */
  offsetOf(at: number): number {
    let low = 0
    let high = this.#starts.length - 1
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if ((this.#starts[middle] as number) <= at) low = middle
      else high = middle - 1
    }
    const start = this.#starts[low]
    assert(start !== undefined && start <= at, 'a page offset has no file location')
    return (this.#offsets[low] as number) + at - start
  }
}
