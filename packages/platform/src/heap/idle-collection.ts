/**
 * Frees memory after a burst of clients. V8 runs a full collection only once the heap has grown enough, so on an idle
 * node the garbage of closed connections would stay for hours. A collection is forced when the heap has grown and the
 * node has been nearly idle for two samples.
 */

import { performance } from 'node:perf_hooks'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { memoryUsage } from '../resources/process-memory.ts'

const SAMPLE_MS = 5_000
const GROWN_BYTES = 32 * 1024 * 1024
/** Collecting a larger heap would stall the remaining clients for too long. */
const HEAP_BYTES_MAX = 192 * 1024 * 1024
/** The event loop utilisation up to which the node counts as idle. */
export const IDLE_SHARE = 0.1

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

export class IdleCollection {
  readonly #heap = new IdleHeap()
  #loop = performance.eventLoopUtilization()

  constructor() {
    setInterval(() => this.#sample(), SAMPLE_MS).unref()
  }

  #sample(): void {
    const loop = performance.eventLoopUtilization()
    const { utilization } = performance.eventLoopUtilization(loop, this.#loop)
    this.#loop = loop
    if (!this.#heap.isDue(memoryUsage().heapUsed, usedBytes(), utilization)) return
    collectGarbage()
    this.#heap.collected(usedBytes())
  }
}

function usedBytes(): number {
  const { heapUsed, external } = memoryUsage()
  return heapUsed + external
}

/** Runs a full collection synchronously: about 50 ms for 100 MiB. Node 24 returns the pages to the system 8 s later. */
export function collectGarbage(flavor?: 'last-resort'): void {
  setFlagsFromString('--expose-gc') // The flag affects only new contexts.
  const gc = runInNewContext('gc')
  if (flavor === undefined) gc()
  else gc({ type: 'major', flavor })
}
