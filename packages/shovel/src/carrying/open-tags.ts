/**
 * Tracks which of the publishes 1, 2, 3... are unconfirmed. A broker may settle them in any order, singly or
 * cumulatively. While they are settled in order, two numbers suffice.
 */
const FLAGS_MIN = 1024

export class OpenTags {
  /** The number of the last publish. */
  #last = 0
  #low = 0
  #size = 0
  /** Flags the publishes above `#low` that are settled, in a ring whose length is a power of two. */
  #flags = new Uint8Array(0)
  #flagCount = 0

  get size(): number {
    return this.#size
  }

  /** All publishes up to this number are settled. */
  get low(): number {
    return this.#low
  }

  /** Adds the next publish. */
  open(): void {
    this.#last += 1
    this.#size += 1
  }

  /** Returns the number of publishes that this call settled. */
  settle(tag: number, multiple: boolean): number {
    if (tag <= this.#low || tag > this.#last) return 0
    const settled = multiple ? this.#settleUpTo(tag) : this.#setFlag(tag)
    if (this.#flagCount > 0) this.#advance()
    this.#size -= settled
    return settled
  }

  #settleUpTo(tag: number): number {
    let settled = tag - this.#low
    for (let one = this.#low + 1; one <= tag && this.#flagCount > 0; one += 1) if (this.#clearFlag(one)) settled -= 1
    this.#low = tag
    return settled
  }

  #setFlag(tag: number): number {
    if (this.#flagCount === 0 && tag === this.#low + 1) {
      this.#low = tag
      return 1
    }
    if (this.#last - this.#low > this.#flags.length) this.#grow()
    const slot = tag & (this.#flags.length - 1)
    if (this.#flags[slot] === 1) return 0
    this.#flags[slot] = 1
    this.#flagCount += 1
    return 1
  }

  #clearFlag(tag: number): boolean {
    const slot = tag & (this.#flags.length - 1)
    if (this.#flags[slot] !== 1) return false
    this.#flags[slot] = 0
    this.#flagCount -= 1
    return true
  }

  #advance(): void {
    while (this.#flagCount > 0 && this.#clearFlag(this.#low + 1)) this.#low += 1
  }

  #grow(): void {
    let length = Math.max(FLAGS_MIN, this.#flags.length)
    while (length < this.#last - this.#low) length *= 2
    const old = this.#flags
    this.#flags = new Uint8Array(length)
    for (let tag = this.#low + 1; tag <= this.#low + old.length; tag += 1)
      if (old[tag & (old.length - 1)] === 1) this.#flags[tag & (length - 1)] = 1
  }
}
