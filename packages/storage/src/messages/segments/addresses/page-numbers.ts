/**
 * Assigns the page numbers, which are the high 31 bits of a position. They are assigned in a cycle, so that a node never
 * runs out of them. Positions exist only in memory, and their order has no meaning.
 *
 * PAGENUMBER-1 Every position is a safe integer.
 * PAGENUMBER-2 A number is not assigned while a page has it, in memory or paged out.
 * PAGENUMBER-3 A number is not assigned while a moved message is known by a position with that number, although the page
 * itself may have been freed long ago (COMPACT-4).
 *
 * A free number waits for a whole cycle, so a position that outlives its message is still detected.
 */
import { assert, NumberMap } from '@warren/kernel'

/** One more than the highest number. With the 22 bits of an offset, a position has 53 bits (PAGENUMBER-1). */
const NUMBERS_END = 2 ** 31

/** The pages that have a number. */
interface NumberedPages {
  readonly size: number
  has(number: number): boolean
}

export class PageNumbers {
  readonly #inMemory: NumberedPages
  readonly #pagedOut: NumberedPages
  /** Page number -> the moved messages whose original position has it. */
  readonly #reserved = new NumberMap()
  /** A power of two. The cycle consists of that many numbers below `NUMBERS_END`. */
  #cycle: number
  /** Counts the numbers that have been assigned or skipped. It does not wrap around. */
  #serial = 0

  constructor(inMemory: NumberedPages, pagedOut: NumberedPages, cycle = NUMBERS_END) {
    assert(cycle >= 2 && NUMBERS_END % cycle === 0, 'the cycle of page numbers is a power of two')
    this.#inMemory = inMemory
    this.#pagedOut = pagedOut
    this.#cycle = cycle
  }

  /** The caller must give the number to a page before the next call. */
  next(): number {
    this.#serial += 1
    if (this.#serial < this.#cycle) return this.numberAt(this.#serial) // No number is in use in the first cycle.

    this.#widenIfCrowded()
    // Growing steps pass a backlog of n consecutive pages in about sqrt(2n) tries, and reach every number of the cycle.
    for (let step = 1; this.#isInUse(this.numberAt(this.#serial)); step += 1) this.#serial += step
    return this.numberAt(this.#serial)
  }

  /** PAGENUMBER-3. Call once for each moved message, and `release` when that message dies. */
  reserve(number: number): void {
    this.#reserved.set(number, (this.#reserved.get(number) ?? 0) + 1)
  }

  release(number: number): void {
    const messages = this.#reserved.get(number)
    assert(messages !== undefined, 'PAGENUMBER-3: the number of a moved message is reserved')
    if (messages > 1) this.#reserved.set(number, messages - 1)
    else this.#reserved.delete(number)
  }

  /**
   * The serial at which the cycle last passed this number. A page that is created later gets a higher serial than all
   * present ones, and the serial of a page never decreases.
   */
  serialOf(number: number): number {
    const behind = (this.numberAt(this.#serial) - number) & (this.#cycle - 1)
    return this.#serial - behind
  }

  /** The inverse of `serialOf`, until the next call of `next`. */
  numberAt(serial: number): number {
    return (NUMBERS_END - this.#cycle + (serial & (this.#cycle - 1))) | 0 // `&` is exact beyond 32 bits too.
  }

  #isInUse(number: number): boolean {
    if (number === 0) return true // A free page has the number 0.
    if (this.#inMemory.has(number) || this.#pagedOut.has(number)) return true
    return this.#reserved.has(number) // A moved message is still known by a position with this number.
  }

  /** Only the short cycle of a simulation can become crowded. The full one has more numbers than a node has memory for. */
  #widenIfCrowded(): void {
    const inUse = this.#inMemory.size + this.#pagedOut.size + this.#reserved.size
    while (2 * inUse > this.#cycle && this.#cycle < NUMBERS_END) {
      this.#cycle *= 2
      this.#serial += this.#cycle // The numbers have other serials now, none of which may be lower than before.
    }
  }
}
