/** Where the entries of a chunk lie in their file: in runs, each of which is as long as its way to the next one. */
import { assert } from '@warren/kernel'

type Numbers = { readonly length: number; readonly [place: number]: number }

export class PageLocation {
  #starts: number[] | Uint32Array = []
  #offsets: number[] | Uint32Array = []

  /** Of the runs, which ascend: offsets in the chunk, and in the file. */
  get starts(): Numbers {
    return this.#starts
  }

  get offsets(): Numbers {
    return this.#offsets
  }

  get isEmpty(): boolean {
    return this.#starts.length === 0
  }

  /** What begins at `start` of the chunk, behind all that was added before, lies at `offset` of the file. */
  add(start: number, offset: number): void {
    const last = this.#starts.length - 1
    if (last >= 0 && offset - (this.#offsets[last] as number) === start - (this.#starts[last] as number)) return
    assert(Array.isArray(this.#starts) && Array.isArray(this.#offsets), 'nothing is added once all is')
    this.#starts.push(start)
    this.#offsets.push(offset)
  }

  /** All has been added. Where each message was written by itself there are as many runs, and lists take twice as much. */
  end(): void {
    if (!Array.isArray(this.#starts)) return
    this.#starts = Uint32Array.from(this.#starts)
    this.#offsets = Uint32Array.from(this.#offsets)
  }

  /** Where in the file that lies which is at `at` of the chunk. */
  offsetOf(at: number): number {
    let low = 0
    let high = this.#starts.length - 1
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if ((this.#starts[middle] as number) <= at) low = middle
      else high = middle - 1
    }
    const start = this.#starts[low]
    assert(start !== undefined && start <= at, 'what is in a file has a place there')
    return (this.#offsets[low] as number) + at - start
  }
}
