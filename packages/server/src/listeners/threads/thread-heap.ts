/** An I/O thread's heap, which the main thread can neither measure nor collect. */
import { getHeapStatistics } from 'node:v8'
import { collectGarbage, IdleHeap } from '@warren/platform/client-sockets'

/** While memory is short, the main thread's requests to collect keep the figure more recent. */
const PUBLISH_MS = 1_000
/** Input can take hundreds of MiB within that period, so the figure is also published after this much. */
const PUBLISH_BYTES = 1024 * 1024
/** As on the main thread, idleness is judged every five seconds. */
const PERIODS_PER_IDLE_SAMPLE = 5
/** As on the main thread: a collection pauses the thread's clients, so it takes at most this share of the time. */
const COLLECTING_SHARE_MAX = 0.05
const COLLECT_AGAIN_MS = 2_000
/** A thread that uses less than this beyond its program has nothing worth a collection. */
const GARBAGE_BYTES_MIN = 4 * 1024 * 1024

export class ThreadHeap {
  readonly #published: Float64Array
  readonly #idleHeap = new IdleHeap()
  readonly #startBytes: number
  #loop = performance.eventLoopUtilization()
  #periods = 0
  #unpublishedBytes = 0
  #collectsAtMs = Number.NEGATIVE_INFINITY

  /** `published` is one number in shared memory: the size of the heap and of the buffers. */
  constructor(published: Float64Array) {
    this.#published = published
    this.#startBytes = this.#measure().usedBytes
    setInterval(() => this.#periodEnded(), PUBLISH_MS).unref()
  }

  /** Hot path. The memory alarm ends by the fall from the peak, so the main thread must see that peak. */
  allocated(bytes: number): void {
    this.#unpublishedBytes += bytes
    if (this.#unpublishedBytes >= PUBLISH_BYTES) this.#measure()
  }

  /** The node is short of memory. Blocked publishers cause few allocations, so V8 might not collect for hours. */
  collectIfDue(): void {
    const mayHaveGarbage = this.#measure().usedBytes - this.#startBytes >= GARBAGE_BYTES_MIN
    if (mayHaveGarbage && performance.now() >= this.#collectsAtMs) this.#collect()
  }

  #periodEnded(): void {
    const { heapBytes, usedBytes } = this.#measure()
    this.#periods += 1
    if (this.#periods % PERIODS_PER_IDLE_SAMPLE !== 0) return
    const { utilization } = performance.eventLoopUtilization(this.#loop)
    if (this.#idleHeap.isDue(heapBytes, usedBytes, utilization)) this.#collect()
    this.#loop = performance.eventLoopUtilization()
  }

  #collect(): void {
    const before = process.threadCpuUsage()
    collectGarbage()
    const { user, system } = process.threadCpuUsage(before)
    const pauseMs = (user + system) / 1000
    this.#collectsAtMs = performance.now() + Math.max(COLLECT_AGAIN_MS, pauseMs / COLLECTING_SHARE_MAX)
    this.#idleHeap.collected(this.#measure().usedBytes)
  }

  /** Also publishes the size. `process.memoryUsage` would need a free file descriptor. */
  #measure(): { readonly heapBytes: number; readonly usedBytes: number } {
    const { total_heap_size: totalBytes, used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics()
    this.#unpublishedBytes = 0
    this.#published[0] = totalBytes + bufferBytes
    return { heapBytes, usedBytes: heapBytes + bufferBytes }
  }
}
