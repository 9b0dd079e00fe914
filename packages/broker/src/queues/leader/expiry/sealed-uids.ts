import type { QueueUid } from '@warren/kernel'

/** A node lets 2,000 queues expire per second, so a uid stays for longer than a publish can be under way on a lane. */
const GENERATION_UIDS = 131_072

/** EXPIRY-3. The queues with a lossless expiry that were deleted most recently. */
export class SealedUids {
  #recent = new Set<QueueUid>()
  #older = new Set<QueueUid>()

  add(uid: QueueUid): void {
    this.#recent.add(uid)
    if (this.#recent.size < GENERATION_UIDS) return
    this.#older = this.#recent
    this.#recent = new Set()
  }

  has(uid: QueueUid): boolean {
    return this.#recent.has(uid) || this.#older.has(uid)
  }
}
