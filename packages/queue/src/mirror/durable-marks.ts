/**
 * Translates the log's synced sequence into a queue's durable index, using one (sequence, index) mark per turn. A
 * message that needs no sync becomes durable together with the messages before it.
 */
import { NumberRing } from '@warren/kernel'

export class DurableMarks {
  readonly #sequences = new NumberRing()
  readonly #indexes = new NumberRing()
  #reached = 0

  /** Every message up to this index is as durable as it needs to be. */
  get reached(): number {
    return this.#reached
  }

  get isEmpty(): boolean {
    return this.#sequences.size === 0
  }

  /** Records that `index` is durable once the log has synced `sequence`. Neither value may decrease between calls. */
  mark(sequence: number, index: number): void {
    this.#sequences.push(sequence)
    this.#indexes.push(index)
  }

  /** Reports that the log has synced `upTo`. Returns true if the durable index advanced. */
  durable(upTo: number): boolean {
    const before = this.#reached
    while (this.#sequences.size > 0 && this.#sequences.at(0) <= upTo) {
      this.#sequences.shift()
      this.#reached = this.#indexes.shift()
    }
    return this.#reached > before
  }
}
