/**
 * Sets how much the heap may grow between two full collections (decision 0012). Inter-node batches are buffers outside
 * V8's heap, but V8 counts them as heap growth, and allows a heap of 20 MiB to grow by only 8 MiB. A node that forwards
 * 10,000 messages a second would then mark its whole heap ten times a second. A small heap may therefore grow by 64
 * MiB, which is V8's own limit for buffers alone. V8 would let a large heap grow to four times its size, mostly
 * with the garbage of closed connections, so a large heap is limited to a fixed share.
 *
 * V8's limit for buffers does not grow with the heap, so a node with many queues would be marking its heap all the time
 * under load. The buffers of a large heap therefore count towards its share instead, unless the node is near its
 * memory watermark.
 */
import { setFlagsFromString } from 'node:v8'
import type { Timer } from '@warren/kernel'
import { residentBytes } from '../resources/process-memory.ts'
import { everySharedTick } from '../shared-tick.ts'
import { oldHeapBytes } from './heap-limit.ts'

const SAMPLE_MS = 1000
const GROWTH_BYTES = 64 * 1024 * 1024
/** In percent of the live heap. At the minimum, a collection marks about four bytes for each byte of growth. */
const PERCENT_MIN = 30
const PERCENT_MAX = 400
/** From this size, `PERCENT_MIN` of the heap is more than V8's limit for buffers. */
const LARGE_HEAP_BYTES = 256 * 1024 * 1024
/** A sample includes garbage, so a heap stays large down to this size. */
const STILL_LARGE_BYTES = 192 * 1024 * 1024
/** Garbage counts towards the memory alarms, and a vhost's alarm begins at 85 % of the watermark. */
const WATERMARK_SHARE_MAX = 2 / 3
const BUFFERS_FLAG = 'external-memory-accounted-in-global-limit'
/** The flag exists in the V8 of Node.js 26. V8 prints an error for a flag that it does not have. */
const HAS_BUFFERS_FLAG = process.versions.v8.startsWith('14.')

/** Returns the allowed growth in percent of the live heap. */
export function growthPercent(liveBytes: number): number {
  const percent = Math.floor((GROWTH_BYTES / liveBytes) * 100)
  return Math.min(Math.max(percent, PERCENT_MIN), PERCENT_MAX)
}

export class GrowthAllowance {
  readonly #timer: Timer
  readonly #watermarkBytes: () => number
  #percent = 0
  #areBuffersInShare = false

  constructor(watermarkBytes: () => number) {
    this.#watermarkBytes = watermarkBytes
    this.#set()
    this.#timer = everySharedTick(SAMPLE_MS, () => this.#set())
  }

  stop(): void {
    this.#timer.cancel()
  }

  #set(): void {
    const heapBytes = oldHeapBytes()
    this.#setPercent(growthPercent(heapBytes))
    if (HAS_BUFFERS_FLAG) this.#setBufferLimit(heapBytes)
  }

  #setBufferLimit(heapBytes: number): void {
    const isLarge = heapBytes >= (this.#areBuffersInShare ? STILL_LARGE_BYTES : LARGE_HEAP_BYTES)
    const areInShare = isLarge && residentBytes() < WATERMARK_SHARE_MAX * this.#watermarkBytes()
    if (areInShare === this.#areBuffersInShare) return

    this.#areBuffersInShare = areInShare
    setFlagsFromString(areInShare ? `--${BUFFERS_FLAG}` : `--no-${BUFFERS_FLAG}`)
  }

  #setPercent(percent: number): void {
    if (percent === this.#percent) return
    this.#percent = percent
    setFlagsFromString(`--heap-growing-percent=${percent}`) // V8 reads the flag after each collection.
  }
}
