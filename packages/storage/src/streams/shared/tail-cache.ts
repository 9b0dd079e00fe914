/** The memory that a cached chunk takes besides its bytes. */
export const CHUNK_OVERHEAD_BYTES = 200

export interface CachedTail {
  /** Drops the oldest synced chunk, if there is one. */
  dropOldest(): void
}

/** Bounds the synced chunks that all streams together keep in memory. The oldest go first. */
export class TailCache {
  /** Maintained by the tails. */
  bytes = 0
  readonly #bytesMax: number
  /** One element per cached chunk, from `#first` on. A tail that was cleared leaves stale elements. */
  #owners: CachedTail[] = []
  #first = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  added(owner: CachedTail): void {
    this.#owners.push(owner)
    while (this.#first < this.#owners.length && this.#isOverfull()) {
      this.#owners[this.#first]?.dropOldest()
      this.#first += 1
    }
    if (this.#first * 2 > this.#owners.length) {
      this.#owners = this.#owners.slice(this.#first)
      this.#first = 0
    }
  }

  clear(): void {
    for (const owner of this.#owners.slice(this.#first)) owner.dropOldest()
    this.#owners = []
    this.#first = 0
  }

  #isOverfull(): boolean {
    return Math.max(this.bytes, (this.#owners.length - this.#first) * CHUNK_OVERHEAD_BYTES) > this.#bytesMax
  }
}
