/**
 * Translates the log's synced sequence into a queue's durable index, using one (sequence, index) pair per turn. A
 * message that needs no sync becomes durable together with the messages before it.
 *
 * The oldest pair has fields of its own. Most queues have only one, and a ring would cost each of them cache misses.
 */
import { asSmallInteger, NumberRing } from '@warren/kernel'

export class DurableIndex {
  #size = 0
  #oldestSequence = 0
  #oldestIndex = 0
  /** The sequence and the index of each further pair, alternating. */
  #later: NumberRing | undefined = undefined
  #reached = 0

  /** Every message up to this index is as durable as it needs to be. */
  get reached(): number {
    return this.#reached
  }

  get isEmpty(): boolean {
    return this.#size === 0
  }

  /** Records that `index` is durable once the log has synced `sequence`. Neither value may decrease between calls. */
  add(sequence: number, index: number): void {
    if (this.#size === 0) {
      this.#oldestSequence = sequence
      this.#oldestIndex = index
    } else {
      this.#later ??= new NumberRing()
      this.#later.push(sequence)
      this.#later.push(index)
    }
    this.#size += 1
  }

  /** Reports that the log has synced `upTo`. Returns true if the durable index advanced. */
  durable(upTo: number): boolean {
    const before = this.#reached
    while (this.#size > 0 && this.#oldestSequence <= upTo) {
      this.#reached = this.#oldestIndex
      this.#size -= 1
      if (this.#size === 0 || this.#later === undefined) break
      this.#oldestSequence = asSmallInteger(this.#later.shift())
      this.#oldestIndex = this.#later.shift()
    }
    return this.#reached > before
  }
}
