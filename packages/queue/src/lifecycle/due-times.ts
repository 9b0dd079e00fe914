/**
 * An indexed min-heap of due times, by key. Keys are positive integers, and the lowest key wins a tie. Every update is
 * O(log n).
 */
import { NumberMap } from '@warren/kernel'

export class DueTimes {
  readonly #times: number[] = []
  readonly #keys: number[] = []
  /** The heap slot of each key. */
  readonly #slots = new NumberMap()

  get size(): number {
    return this.#keys.length
  }

  /** Infinity if the heap is empty. */
  get nextMs(): number {
    return this.#times[0] ?? Number.POSITIVE_INFINITY
  }

  /** Returns Infinity for an unknown key. */
  timeOf(key: number): number {
    const slot = this.#slots.get(key)
    return slot === undefined ? Number.POSITIVE_INFINITY : this.#timeAt(slot)
  }

  /** Replaces the key's due time. Infinity removes the key. */
  set(key: number, timeMs: number): void {
    const slot = this.#slots.get(key)
    if (timeMs === Number.POSITIVE_INFINITY) this.delete(key)
    else if (slot === undefined) this.#settle(this.#keys.length, key, timeMs)
    else this.#settle(slot, key, timeMs)
  }

  delete(key: number): void {
    const slot = this.#slots.get(key)
    if (slot === undefined) return
    this.#slots.delete(key)
    const lastKey = this.#keys.pop() as number // The heap contains at least `key`.
    const lastTime = this.#times.pop() as number
    if (lastKey !== key) this.#settle(slot, lastKey, lastTime)
  }

  /** Removes and returns the earliest key that is due. */
  takeDue(nowMs: number): number | undefined {
    const key = this.#keys[0]
    if (key === undefined || this.nextMs > nowMs) return undefined
    this.delete(key)
    return key
  }

  /** Inserts the entry at the free slot, sifting it up or down as needed. */
  #settle(free: number, key: number, timeMs: number): void {
    let slot = free
    while (slot > 0 && this.#isBehind((slot - 1) >>> 1, key, timeMs)) slot = this.#move((slot - 1) >>> 1, slot)
    for (let left = slot * 2 + 1; left < this.#times.length; left = slot * 2 + 1) {
      const right = left + 1
      const isRight = right < this.#times.length && !this.#isBehind(right, this.#keyAt(left), this.#timeAt(left))
      const child = isRight ? right : left
      if (this.#isBehind(child, key, timeMs)) break
      slot = this.#move(child, slot)
    }
    this.#put(slot, key, timeMs)
  }

  /** True if the entry at `slot` sorts after (`timeMs`, `key`). */
  #isBehind(slot: number, key: number, timeMs: number): boolean {
    const other = this.#timeAt(slot)
    return other > timeMs || (other === timeMs && this.#keyAt(slot) > key)
  }

  #timeAt(slot: number): number {
    return this.#times[slot] as number
  }

  #keyAt(slot: number): number {
    return this.#keys[slot] as number
  }

  /** Returns the vacated position. */
  #move(from: number, to: number): number {
    this.#put(to, this.#keyAt(from), this.#timeAt(from))
    return from
  }

  #put(slot: number, key: number, timeMs: number): void {
    this.#keys[slot] = key
    this.#times[slot] = timeMs
    this.#slots.set(key, slot)
  }
}
