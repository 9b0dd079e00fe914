/** A source of random numbers, seeded in the simulator. Not for secrets. */
export interface Random {
  /** Uniform in [0, 1). */
  next(): number
  /** Uniform integer in [0, below). */
  below(below: number): number
}

/** A source of unpredictable bytes, for names that must not be guessable. Seeded in the simulator. */
export interface Secrets {
  fill(bytes: Uint8Array): void
}

/** mulberry32: 32 bits of state, good enough for schedules and jitter. */
export class SeededRandom implements Random, Secrets {
  #state: number
  constructor(seed: number) {
    this.#state = seed >>> 0
  }

  next(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0
    let mixed = this.#state
    mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296
  }

  below(below: number): number {
    return Math.floor(this.next() * below)
  }

  fill(bytes: Uint8Array): void {
    for (let i = 0; i < bytes.length; i += 1) bytes[i] = this.below(256)
  }
}
