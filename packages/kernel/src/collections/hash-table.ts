/**
 * One table of a `NumberMap`: two typed arrays with open addressing, linear probing and backward-shift deletion. Its
 * size is fixed, and its owner keeps a slot empty. Key 0 marks an empty slot.
 */

export class HashTable {
  readonly #keys: Float64Array
  readonly #values: Float64Array
  size = 0

  /** `slots` is a power of two. */
  constructor(slots: number) {
    this.#keys = new Float64Array(slots)
    this.#values = new Float64Array(slots)
  }

  get slots(): number {
    return this.#keys.length
  }

  /** `hash` is the result of `hashOf` for the key, here and below. */
  get(key: number, hash: number): number | undefined {
    const slot = this.#slot(key, hash)
    return this.#keys[slot] === key ? this.#values[slot] : undefined
  }

  /** Returns whether the key is new. */
  set(key: number, hash: number, value: number): boolean {
    const slot = this.#slot(key, hash)
    this.#values[slot] = value
    if (this.#keys[slot] === key) return false
    this.#keys[slot] = key
    this.size += 1
    return true
  }

  /** Returns whether the key was present. */
  delete(key: number, hash: number): boolean {
    const keys = this.#keys
    let hole = this.#slot(key, hash)
    if (keys[hole] !== key) return false
    const mask = keys.length - 1
    for (let probe = (hole + 1) & mask; keys[probe] !== 0; probe = (probe + 1) & mask) {
      const home = hashOf(keys[probe] as number) & mask // Within bounds by the mask.
      // The entry at `probe` may fill the hole unless its home slot is between the hole and `probe`.
      if (((probe - home) & mask) < ((probe - hole) & mask)) continue
      keys[hole] = keys[probe] as number
      this.#values[hole] = this.#values[probe] as number
      hole = probe
    }
    keys[hole] = 0
    this.size -= 1
    return true
  }

  /** Returns a table of `slots` slots with the same entries. */
  resized(slots: number): HashTable {
    const table = new HashTable(slots)
    this.copyTo(table)
    return table
  }

  copyTo(table: HashTable): void {
    for (let slot = 0; slot < this.#keys.length; slot += 1) {
      const key = this.#keys[slot] as number // Within bounds.
      if (key !== 0) table.set(key, hashOf(key), this.#values[slot] as number)
    }
  }

  /** Moves the entries whose hash satisfies `isMoved` to `table`. */
  moveTo(table: HashTable, isMoved: (hash: number) => boolean): void {
    for (let slot = 0; slot < this.#keys.length;) {
      const key = this.#keys[slot] as number // Within bounds.
      const hash = hashOf(key)
      if (key !== 0 && isMoved(hash)) {
        table.set(key, hash, this.#values[slot] as number)
        this.delete(key, hash) // A later entry may take this slot, so it is visited again.
      } else slot += 1
    }
  }

  /** Writes the keys to `keys` from `from` on, and returns the offset after them. */
  copyKeysTo(keys: Float64Array, from: number): number {
    let filled = from
    for (let slot = 0; slot < this.#keys.length; slot += 1) {
      const key = this.#keys[slot] as number // Within bounds.
      if (key === 0) continue
      keys[filled] = key
      filled += 1
    }
    return filled
  }

  #slot(key: number, hash: number): number {
    const mask = this.#keys.length - 1
    let slot = hash & mask
    while (this.#keys[slot] !== key && this.#keys[slot] !== 0) slot = (slot + 1) & mask
    return slot
  }
}

/**
 * 32 bits, each of which depends on the whole key. The positions of equally large messages differ only in their high
 * bits. The result is signed, so that V8 never boxes it.
 */
export function hashOf(key: number): number {
  const high = (key / 4294967296) | 0
  const mixed = Math.imul(key ^ Math.imul(high, 0x85ebca6b), 0x9e3779b1)
  const again = Math.imul(mixed ^ (mixed >>> 16), 0xc2b2ae35)
  return again ^ (again >>> 16)
}
