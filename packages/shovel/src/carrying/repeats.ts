/**
 * Copies of publishes, to be republished if they are nacked (SHOVEL-4 in carrier.ts). A republished message takes a
 * sequence number but no delivery tag, so the two drift apart by one each time.
 */
import { assert } from '@warren/kernel'

interface Copy {
  readonly tag: number
  readonly frames: Buffer
}

export class Repeats {
  /** Keyed by the sequence number of the publish. */
  readonly #sent = new Map<number, Copy>()
  #refused: Copy[] = []
  /**
   * The sequence numbers of republished messages, ascending. Each is kept while an earlier publish may be unconfirmed.
   */
  #numbers: number[] = []
  #count = 0
  #bytes = 0

  /** How far the sequence numbers are ahead of the delivery tags. Can be negative after `restart`. */
  get count(): number {
    return this.#count
  }

  /** The total size of the copies. */
  get bytes(): number {
    return this.#bytes
  }

  /** The number of nacked copies that have not been republished yet. */
  get waiting(): number {
    return this.#refused.length
  }

  /**
   * Whether every unconfirmed publish is exactly `count` ahead of its tag, so that a cumulative confirm can be
   * forwarded.
   */
  get isIdle(): boolean {
    return this.#bytes === 0 && this.#numbers.length === 0
  }

  /** Stores the copy of the latest publish, and takes ownership of `frames`. */
  keep(tag: number, frames: Buffer): void {
    this.#sent.set(tag + this.#count, { tag, frames })
    this.#bytes += frames.length
  }

  has(number: number): boolean {
    return this.#sent.has(number)
  }

  /** The delivery tag of an unconfirmed publish. */
  tagOf(number: number): number {
    const copy = this.#sent.get(number)
    if (copy !== undefined) return copy.tag
    const later = this.#numbers.length - 1 - this.#numbers.findLastIndex((repeated) => repeated < number)
    return number - this.#count + later
  }

  /** Drops the copy of a settled publish, if it has one. */
  confirm(number: number): void {
    this.#bytes -= this.#sent.get(number)?.frames.length ?? 0
    this.#sent.delete(number)
  }

  /** Queues a publish for republishing. It must have a copy. */
  refuse(number: number): void {
    const copy = this.#sent.get(number)
    assert(copy !== undefined)
    this.#sent.delete(number)
    this.#refused.push(copy)
  }

  /**
   * Returns the waiting copies, which the caller must publish next. `lastTag` is that of the last published delivery.
   */
  repeat(lastTag: number): readonly Buffer[] {
    const copies = this.#refused.sort((one, other) => one.tag - other.tag)
    this.#refused = []
    for (const copy of copies) {
      this.#count += 1
      this.#numbers.push(lastTag + this.#count)
      this.#sent.set(lastTag + this.#count, copy)
    }
    return copies.map(({ frames }) => frames)
  }

  /** Restarts the sequence numbers at 1 for a new channel, and queues all copies for republishing. */
  restart(lastTag: number): void {
    for (const number of [...this.#sent.keys()]) this.refuse(number)
    this.#numbers = []
    this.#count = -lastTag
  }

  /** Called when all publishes up to `number` are settled. */
  forget(number: number): void {
    if ((this.#numbers[0] ?? number + 1) <= number) this.#numbers = this.#numbers.filter((one) => one > number)
  }
}
