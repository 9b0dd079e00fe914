// Measures pauses of the whole machine. A virtual machine that has used up its CPU quota often stops for 100 ms, which
// invalidates any timing taken meanwhile.
import { setPriority } from 'node:os'
import { isMainThread, Worker, workerData } from 'node:worker_threads'

const POLL_INTERVAL_MS = 5
const PRIORITY = -20

export class StandstillWatch {
  readonly #longestMs = new Int32Array(new SharedArrayBuffer(4))
  readonly #worker = new Worker(new URL(import.meta.url), { workerData: this.#longestMs })

  /**
   * Returns the longest pause since the previous call. Without root it may also count time in which other processes
   * ran.
   */
  takeLongestMs(): number {
    return Atomics.exchange(this.#longestMs, 0, 0)
  }

  async stop(): Promise<void> {
    await this.#worker.terminate()
  }
}

if (!isMainThread && workerData instanceof Int32Array) look(workerData)

function look(longestMs: Int32Array): void {
  try {
    setPriority(0, PRIORITY) // On Linux this affects only the calling thread.
  } catch {
    // Raising the priority needs root.
  }
  const never = new Int32Array(new SharedArrayBuffer(4))
  for (let atMs = performance.now(); ;) {
    Atomics.wait(never, 0, 0, POLL_INTERVAL_MS)
    const nowMs = performance.now()
    const lostMs = Math.round(nowMs - atMs - POLL_INTERVAL_MS)
    if (lostMs > Atomics.load(longestMs, 0)) Atomics.store(longestMs, 0, lostMs)
    atMs = nowMs
  }
}
