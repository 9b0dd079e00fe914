/**
 * Copies of publishes, to be sent again if they are refused (C4). A publish that is repeated takes a number and no delivery tag, so that the two
 * drift apart by one each time.
 */
import { assert } from '@warren/kernel'

interface Copy {
  readonly tag: number
  readonly frames: Buffer
}

export class Repeats {
  /** By the number of their publish. */
  readonly #sent = new Map<number, Copy>()
  #refused: Copy[] = []
  /** Of repeated publishes, rising, as long as an earlier one may be open. */
  #numbers: number[] = []
  #count = 0
  #bytes = 0

  /** By how many the numbers of publishes are ahead of the tags: those that were repeated, less those of earlier channels. */
  get count(): number {
    return this.#count
  }

  /** Of all copies. */
  get bytes(): number {
    return this.#bytes
  }

  /** How many were refused, and are not sent again yet. */
  get waiting(): number {
    return this.#refused.length
  }

  /** Each open publish is ahead of its tag by `count`, and no delivery is open without a publish: many can be settled at once. */
  get isIdle(): boolean {
    return this.#bytes === 0 && this.#numbers.length === 0
  }

  /** Of the latest publish; `frames` belong to this from now on. */
  keep(tag: number, frames: Buffer): void {
    this.#sent.set(tag + this.#count, { tag, frames })
    this.#bytes += frames.length
  }

  has(number: number): boolean {
    return this.#sent.has(number)
  }

  /** The delivery that an open publish was made of. */
  tagOf(number: number): number {
    const copy = this.#sent.get(number)
    if (copy !== undefined) return copy.tag
    const later = this.#numbers.length - 1 - this.#numbers.findLastIndex((repeated) => repeated < number)
    return number - this.#count + later
  }

  /** Its copy, if it has one, is no longer needed. */
  confirm(number: number): void {
    this.#bytes -= this.#sent.get(number)?.frames.length ?? 0
    this.#sent.delete(number)
  }

  /** One that has a copy. */
  refuse(number: number): void {
    const copy = this.#sent.get(number)
    assert(copy !== undefined)
    this.#sent.delete(number)
    this.#refused.push(copy)
  }

  /** The frames of those that wait, which are to be the next publishes. `lastTag`: of the latest delivery that was published. */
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

  /** Publishes are counted from 1 again, as on a new channel; all copies wait. `lastTag`: as for `repeat`. */
  restart(lastTag: number): void {
    for (const number of [...this.#sent.keys()]) this.refuse(number)
    this.#numbers = []
    this.#count = -lastTag
  }

  /** No publish up to `number` is open. */
  forget(number: number): void {
    if ((this.#numbers[0] ?? number + 1) <= number) this.#numbers = this.#numbers.filter((one) => one > number)
  }
}
