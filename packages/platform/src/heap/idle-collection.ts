/**
 * Frees memory after a burst of clients. V8 runs a full collection only once the heap has grown enough, so on an idle
 * node the garbage of closed connections would stay for hours. A collection is forced when the heap has grown and the
 * node has been nearly idle for two samples.
 *
 * An ordinary collection keeps V8's free pages in a pool. A node that has had almost no work for half a minute
 * therefore runs one thorough collection, which returns them to the system (decision 0008).
 */

import { performance } from 'node:perf_hooks'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { memoryUsage } from '../resources/process-memory.ts'
import { everySharedTick } from '../shared-tick.ts'

const SAMPLE_MS = 5_000
const GROWN_BYTES = 32 * 1024 * 1024
/** Collecting a larger heap would stall the remaining clients for too long. */
const HEAP_BYTES_MAX = 192 * 1024 * 1024
/** The event loop utilisation up to which the node counts as idle. */
export const IDLE_SHARE = 0.1

/** A thorough collection takes about three times as long, so it needs a smaller heap and a longer, quieter period. */
const THOROUGH = { heapBytesMax: 64 * 1024 * 1024, grownBytes: 16 * 1024 * 1024, busyShareMax: 0.02, samples: 6 }

/** Decides, once per sample, whether a collection is worthwhile. */
export class IdleHeap {
  /** The lowest memory use since the last collection. */
  #leastBytes = Number.POSITIVE_INFINITY
  #wasIdle = false

  isDue(heapBytes: number, usedBytes: number, busyShare: number): boolean {
    const wasIdle = this.#wasIdle
    this.#wasIdle = busyShare <= IDLE_SHARE
    this.#leastBytes = Math.min(this.#leastBytes, usedBytes)
    return wasIdle && this.#wasIdle && heapBytes <= HEAP_BYTES_MAX && usedBytes - this.#leastBytes >= GROWN_BYTES
  }

  /** Records the memory that is still in use after a collection. */
  collected(usedBytes: number): void {
    this.#leastBytes = usedBytes
  }
}

/** Decides, once per sample, whether a thorough collection is worthwhile. */
export class IdleProcess {
  /** The lowest resident memory since the last thorough collection. */
  #leastBytes = Number.POSITIVE_INFINITY
  #idleSamples = 0
  /** Without this, a backlog that grows under light traffic would stall its clients again for every 16 MiB. */
  #hasWorked = false

  /** After true, the next call starts to measure the growth again, and the process must be busy again first. */
  isDue(heapBytes: number, residentBytes: number, busyShare: number): boolean {
    this.#idleSamples = busyShare <= THOROUGH.busyShareMax ? this.#idleSamples + 1 : 0
    if (this.#idleSamples === 0) this.#hasWorked = true
    this.#leastBytes = Math.min(this.#leastBytes, residentBytes)
    const hasGrown = this.#hasWorked && residentBytes - this.#leastBytes >= THOROUGH.grownBytes
    if (!hasGrown || this.#idleSamples < THOROUGH.samples || heapBytes > THOROUGH.heapBytesMax) return false
    this.#leastBytes = Number.POSITIVE_INFINITY
    this.#hasWorked = false
    return true
  }
}

export class IdleCollection {
  readonly #heap = new IdleHeap()
  readonly #process = new IdleProcess()
  #loop = performance.eventLoopUtilization()

  constructor() {
    // The recovery of a backlog, or a load, may end before the first sample.
    this.#heap.collected(usedBytes())
    this.#process.isDue(0, memoryUsage().rss, 1)
    everySharedTick(SAMPLE_MS, () => this.#sample())
  }

  #sample(): void {
    const loop = performance.eventLoopUtilization()
    const { utilization } = performance.eventLoopUtilization(loop, this.#loop)
    this.#loop = loop
    const { heapUsed, rss } = memoryUsage()
    const isThorough = this.#process.isDue(heapUsed, rss, utilization)
    if (!this.#heap.isDue(heapUsed, usedBytes(), utilization) && !isThorough) return
    collectGarbage(isThorough ? 'last-resort' : undefined)
    this.#heap.collected(usedBytes())
    this.#loop = performance.eventLoopUtilization() // The collection does not count as load.
  }
}

function usedBytes(): number {
  const { heapUsed, external } = memoryUsage()
  return heapUsed + external
}

/** Runs a full collection synchronously: about 50 ms for 100 MiB. V8 returns the pages to the system 8 s later. */
export function collectGarbage(flavor?: 'last-resort'): void {
  setFlagsFromString('--expose-gc') // The flag affects only new contexts.
  const gc = runInNewContext('gc')
  if (flavor === undefined) gc()
  else gc({ type: 'major', flavor })
}
