/**
 * Sets how much the heap may grow between two full collections (decision 0012). Inter-node batches are buffers outside
 * V8's heap, but V8 counts them as heap growth, and allows a heap of 20 MiB to grow by only 8 MiB. A node that forwards
 * 10,000 messages a second would then mark its whole heap ten times a second. A small heap may therefore grow by 64
 * MiB, which is V8's own limit for buffers alone. V8 would let a large heap grow to four times its size, mostly
 * with the garbage of closed connections, so a large heap is limited to a fixed share.
 */
import { setFlagsFromString } from 'node:v8'
import { oldHeapBytes } from './heap-limit.ts'

const SAMPLE_MS = 1000
const GROWTH_BYTES = 64 * 1024 * 1024
/** In percent of the live heap. At the minimum, a collection marks about four bytes for each byte of growth. */
const PERCENT_MIN = 30
const PERCENT_MAX = 400

/** Returns the allowed growth in percent of the live heap. */
export function growthPercent(liveBytes: number): number {
  const percent = Math.floor((GROWTH_BYTES / liveBytes) * 100)
  return Math.min(Math.max(percent, PERCENT_MIN), PERCENT_MAX)
}

export class GrowthAllowance {
  readonly #timer: NodeJS.Timeout
  #percent = 0

  constructor() {
    this.#set()
    this.#timer = setInterval(() => this.#set(), SAMPLE_MS)
    this.#timer.unref()
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  #set(): void {
    const percent = growthPercent(oldHeapBytes())
    if (percent === this.#percent) return
    this.#percent = percent
    setFlagsFromString(`--heap-growing-percent=${percent}`) // V8 reads the flag after each collection.
  }
}
