/** Counts disk operations since the process started. Durations include the wait for a thread. */

type DiskWork = { readonly count: number; readonly bytes: number; readonly tookMs: number }

export class DiskCounts {
  readonly reads = new WorkCount()
  readonly writes = new WorkCount()
  readonly syncs = new WorkCount()

  snapshot(): Record<'reads' | 'writes' | 'syncs', DiskWork> {
    return { reads: this.reads.snapshot(), writes: this.writes.snapshot(), syncs: this.syncs.snapshot() }
  }
}

class WorkCount {
  #count = 0
  #bytes = 0
  #tookMs = 0

  /** Records a successful operation. `startedMs` is from `performance.now()`. */
  add(startedMs: number, bytes = 0): void {
    this.#count += 1
    this.#bytes += bytes
    this.#tookMs += performance.now() - startedMs
  }

  snapshot(): DiskWork {
    return { count: this.#count, bytes: this.#bytes, tookMs: this.#tookMs }
  }
}
