/** What a node has asked of its disk since its process began, and how long that took, the wait for a thread included. */
import type { DiskSnapshot, DiskWork } from '@warren/operations'

export class DiskCounts {
  readonly reads = new WorkCount()
  readonly writes = new WorkCount()
  readonly syncs = new WorkCount()

  snapshot(): DiskSnapshot {
    return { reads: this.reads.snapshot(), writes: this.writes.snapshot(), syncs: this.syncs.snapshot() }
  }
}

class WorkCount {
  #count = 0
  #bytes = 0
  #tookMs = 0

  /** One has ended well. `startedMs` is by `performance.now()`. */
  add(startedMs: number, bytes = 0): void {
    this.#count += 1
    this.#bytes += bytes
    this.#tookMs += performance.now() - startedMs
  }

  snapshot(): DiskWork {
    return { count: this.#count, bytes: this.#bytes, tookMs: this.#tookMs }
  }
}
