/**
 * When each of thousands of things is due, and which is next (of several at one time the one with the lowest key): a heap whose times may
 * change. Keys are positive integers. O(log n).
 */
import { NumberMap } from '@warren/kernel'

export class DueTimes {
  readonly #times: number[] = []
  readonly #keys: number[] = []
  /** Where each key is. */
  readonly #places = new NumberMap()

  get size(): number {
    return this.#keys.length
  }

  /** Infinity when nothing is due. */
  get nextMs(): number {
    return this.#times[0] ?? Number.POSITIVE_INFINITY
  }

  /** Infinity for a key that has none. */
  timeOf(key: number): number {
    const place = this.#places.get(key)
    return place === undefined ? Number.POSITIVE_INFINITY : this.#timeAt(place)
  }

  /** In place of the time that the key had. Infinity is none. */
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
    const lastKey = this.#keys.pop() as number // There is one at least.
    const lastTime = this.#times.pop() as number
    if (lastKey !== key) this.#settle(place, lastKey, lastTime)
  }

  /** Takes out the first key whose time has come. */
  takeDue(nowMs: number): number | undefined {
    const key = this.#keys[0]
    if (key === undefined || this.nextMs > nowMs) return undefined
    this.delete(key)
    return key
  }

  /** The place is free: fills it, after what has to go up or down. */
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

  /** Whether what is there has its turn after `key` at `timeMs`. */
  #isBehind(place: number, key: number, timeMs: number): boolean {
    const other = this.#timeAt(place)
    return other > timeMs || (other === timeMs && this.#keyAt(place) > key)
  }

  #timeAt(place: number): number {
    return this.#times[place] as number // It is in the heap.
  }

  #keyAt(place: number): number {
    return this.#keys[place] as number // As above.
  }

  /** Returns the place that is free now. */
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
