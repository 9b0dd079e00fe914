/**
 * An indexed min-heap of due times, by key. Keys are positive integers, and the lowest key wins a tie. Every update is
 * O(log n).
 */
import { NumberMap } from '@warren/kernel'

export class DueTimes {
  readonly #times: number[] = []
  readonly #keys: number[] = []
  /** The heap position of each key. */
  readonly #places = new NumberMap()

  get size(): number {
    return this.#keys.length
  }

  /** Infinity if the heap is empty. */
  get nextMs(): number {
    return this.#times[0] ?? Number.POSITIVE_INFINITY
  }

  /** Returns Infinity for an unknown key. */
  timeOf(key: number): number {
    const place = this.#places.get(key)
    return place === undefined ? Number.POSITIVE_INFINITY : this.#timeAt(place)
  }

  /** Replaces the key's due time. Infinity removes the key. */
  set(key: number, timeMs: number): void {
    const place = this.#places.get(key)
    if (timeMs === Number.POSITIVE_INFINITY) this.delete(key)
    else if (place === undefined) this.#settle(this.#keys.length, key, timeMs)
    else this.#settle(place, key, timeMs)
  }

  delete(key: number): void {
    const place = this.#places.get(key)
    if (place === undefined) return
    this.#places.delete(key)
    const lastKey = this.#keys.pop() as number // The heap contains at least `key`.
    const lastTime = this.#times.pop() as number
    if (lastKey !== key) this.#settle(place, lastKey, lastTime)
  }

  /** Removes and returns the earliest key that is due. */
  takeDue(nowMs: number): number | undefined {
    const key = this.#keys[0]
    if (key === undefined || this.nextMs > nowMs) return undefined
    this.delete(key)
    return key
  }

  /** Inserts the entry at the free position, sifting it up or down as needed. */
  #settle(free: number, key: number, timeMs: number): void {
    let place = free
    while (place > 0 && this.#isBehind((place - 1) >>> 1, key, timeMs)) place = this.#move((place - 1) >>> 1, place)
    for (let left = place * 2 + 1; left < this.#times.length; left = place * 2 + 1) {
      const right = left + 1
      const isRight = right < this.#times.length && !this.#isBehind(right, this.#keyAt(left), this.#timeAt(left))
      const child = isRight ? right : left
      if (this.#isBehind(child, key, timeMs)) break
      place = this.#move(child, place)
    }
    this.#put(place, key, timeMs)
  }

  /** True if the entry at `place` sorts after (`timeMs`, `key`). */
  #isBehind(place: number, key: number, timeMs: number): boolean {
    const other = this.#timeAt(place)
    return other > timeMs || (other === timeMs && this.#keyAt(place) > key)
  }

  #timeAt(place: number): number {
    return this.#times[place] as number
  }

  #keyAt(place: number): number {
    return this.#keys[place] as number
  }

  /** Returns the vacated position. */
  #move(from: number, to: number): number {
    this.#put(to, this.#keyAt(from), this.#timeAt(from))
    return from
  }

  #put(place: number, key: number, timeMs: number): void {
    this.#keys[place] = key
    this.#times[place] = timeMs
    this.#places.set(key, place)
  }
}
