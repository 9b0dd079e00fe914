// How long the machine gave nobody a turn: a virtual one that has used up its share of the host stands still, often for 100 ms.
// Timings that were taken meanwhile say nothing of what was measured.
import { setPriority } from 'node:os'
import { isMainThread, Worker, workerData } from 'node:worker_threads'

const LOOK_MS = 5
const PRIORITY = -20

export class StandstillWatch {
  readonly #longestMs = new Int32Array(new SharedArrayBuffer(4))
  readonly #worker = new Worker(new URL(import.meta.url), { workerData: this.#longestMs })

  /** Since the last call, at a time. Without root's rights it may count a moment in which others were busy. */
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
    setPriority(0, PRIORITY) // Of this thread alone, on Linux.
  } catch {
    // Said above.
  }
  const never = new Int32Array(new SharedArrayBuffer(4))
  for (let atMs = performance.now(); ; ) {
    Atomics.wait(never, 0, 0, LOOK_MS)
    const nowMs = performance.now()
    const lostMs = Math.round(nowMs - atMs - LOOK_MS)
    if (lostMs > Atomics.load(longestMs, 0)) Atomics.store(longestMs, 0, lostMs)
    atMs = nowMs
  }
}
