/** The memory that a cached chunk takes besides its bytes. */
export const CHUNK_OVERHEAD_BYTES = 200

/** A reader that lags by more calls of `age` than this reads from the files. */
const GENERATION_ROUNDS = 30

export interface CachedTail {
  /** Drops the oldest synced chunk, if there is one. */
  dropOldest(): void
}

/**
 * Bounds the synced chunks that all streams together keep in memory. The oldest go first. Chunks also expire, so that
 * slow streams do not fill the cache for days, and its stale elements do not keep deleted streams in memory.
 */
export class TailCache {
  /** Maintained by the tails. */
  bytes = 0
  readonly #bytesMax: number
  /** One element per cached chunk, from `#first` on. A tail that was cleared leaves stale elements. */
  #owners: CachedTail[] = []
  #first = 0
  /** The number of elements that were added in the current generation. */
  #recentCount = 0
  #rounds = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  added(owner: CachedTail): void {
    this.#owners.push(owner)
    this.#recentCount += 1
    while (this.#first < this.#owners.length && this.#isOverfull()) this.#dropOldest()
    if (this.#first * 2 > this.#owners.length) this.#trim()
  }

  /** Call it at regular intervals. The end of a generation drops the chunks of the previous one. */
  age(): void {
    this.#rounds = (this.#rounds + 1) % GENERATION_ROUNDS
    if (this.#rounds > 0) return
    while (this.#owners.length - this.#first > this.#recentCount) this.#dropOldest()
    this.#trim()
    this.#recentCount = 0
  }

  clear(): void {
    for (const owner of this.#owners.slice(this.#first)) owner.dropOldest()
    this.#owners = []
    this.#first = 0
  }

  #dropOldest(): void {
    this.#owners[this.#first]?.dropOldest()
    this.#first += 1
  }

  #trim(): void {
    this.#owners = this.#owners.slice(this.#first)
    this.#first = 0
  }

  #isOverfull(): boolean {
    return Math.max(this.bytes, (this.#owners.length - this.#first) * CHUNK_OVERHEAD_BYTES) > this.#bytesMax
  }
}
