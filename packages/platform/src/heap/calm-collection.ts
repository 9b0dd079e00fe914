/**
 * Gives back what a crowd has left. V8 collects its whole heap once that has grown enough, which the heap of a node at rest does not: what
 * clients took that are gone would stay for hours. So it is collected when it has grown, and next to nothing has happened for some seconds.
 */

import { performance } from 'node:perf_hooks'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { memoryUsage } from '../resources/process-memory.ts'

const SAMPLE_MS = 5_000
const GROWN_BYTES = 32 * 1024 * 1024
/** To collect more takes longer than the few who are still there should wait. */
const HEAP_BYTES_MAX = 192 * 1024 * 1024
/** Of the time, in which the event loop has worked. */
const CALM_SHARE = 0.1

/** When it is worth while; asked once each sample. */
export class CalmHeap {
  /** The least that was in use since the heap was collected. */
  #leastBytes = Number.POSITIVE_INFINITY
  #wasCalm = false

  isDue(heapBytes: number, usedBytes: number, busyShare: number): boolean {
    const wasCalm = this.#wasCalm
    this.#wasCalm = busyShare <= CALM_SHARE
    this.#leastBytes = Math.min(this.#leastBytes, usedBytes)
    return wasCalm && this.#wasCalm && heapBytes <= HEAP_BYTES_MAX && usedBytes - this.#leastBytes >= GROWN_BYTES
  }

  /** What is in use now lives. */
  collected(usedBytes: number): void {
    this.#leastBytes = usedBytes
  }
}

export class CalmCollection {
  readonly #heap = new CalmHeap()
  #loop = performance.eventLoopUtilization()

  constructor() {
    setInterval(() => this.#look(), SAMPLE_MS).unref()
  }

  #look(): void {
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

/** Has V8 collect its whole heap, at once: some 50 ms for 100 MiB. That of Node 24 gives the pages back 8 s later. */
export function collectGarbage(): void {
  setFlagsFromString('--expose-gc') // For contexts made from now on.
  runInNewContext('gc')()
}
