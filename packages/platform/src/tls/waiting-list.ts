/** The order in which waiting clients are served (TLSQUEUE-2). Every operation is O(1). */

/** Far below the connect timeout of any client library. */
const OVERLOAD_WAIT_MS = 100

/** An element of a doubly linked list, because a client can leave from any place. */
interface Place<Entry> {
  readonly entry: Entry
  readonly sinceMs: number
  older: Place<Entry> | undefined
  newer: Place<Entry> | undefined
}

export class WaitingList<Entry> {
  readonly #places = new Map<Entry, Place<Entry>>()
  #oldest: Place<Entry> | undefined = undefined
  #newest: Place<Entry> | undefined = undefined

  get size(): number {
    return this.#places.size
  }

  get oldest(): { readonly entry: Entry; readonly sinceMs: number } | undefined {
    return this.#oldest
  }

  add(entry: Entry, nowMs: number): void {
    const place: Place<Entry> = { entry, sinceMs: nowMs, older: this.#newest, newer: undefined }
    if (this.#newest === undefined) this.#oldest = place
    else this.#newest.newer = place
    this.#newest = place
    this.#places.set(entry, place)
  }

  /** Does nothing if the entry is not in the list. */
  remove(entry: Entry): void {
    const place = this.#places.get(entry)
    if (place === undefined) return
    this.#places.delete(entry)
    const { older, newer } = place
    if (older === undefined) this.#oldest = newer
    else older.newer = newer
    if (newer === undefined) this.#newest = older
    else newer.older = older
  }

  /** Removes the oldest entry, or the newest while the oldest has waited longer than `OVERLOAD_WAIT_MS`. */
  takeNext(nowMs: number): Entry | undefined {
    if (this.#oldest === undefined || this.#newest === undefined) return undefined
    const { entry } = nowMs - this.#oldest.sinceMs > OVERLOAD_WAIT_MS ? this.#newest : this.#oldest
    this.remove(entry)
    return entry
  }
}
