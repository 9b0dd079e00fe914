// Runs scripts on one version, in a thread of its own.
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import type { Outcome } from './outcome.ts'
import type { RunRequest } from './version-worker.ts'

/** A run takes less than a second. This limit only ends an endless loop. */
const RUN_MS_MAX = 300_000
/** Most objects of a run then die young. */
const HEAP = { maxYoungGenerationSizeMb: 96 }

export class VersionThread {
  readonly #worker: Worker

  /** `root` is the folder that has the version's `packages`. */
  constructor(root: string) {
    this.#worker = new Worker(new URL('./version-worker.ts', import.meta.url), {
      workerData: root,
      resourceLimits: HEAP,
    })
  }

  /** Runs must not overlap. */
  async run(request: RunRequest): Promise<Outcome> {
    this.#worker.postMessage(request)
    const [outcome] = await once(this.#worker, 'message', { signal: AbortSignal.timeout(RUN_MS_MAX) })
    return outcome
  }

  async close(): Promise<void> {
    await this.#worker.terminate()
  }
}
