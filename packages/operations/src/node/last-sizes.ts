/**
 * The last size of each queue that this node has received from the queue's leader. An operator needs it when the leader
 * is down, to decide whether to remove that node. The statistics sampler keeps it current. It is in memory only.
 */
import type { QueueUid } from '@warren/kernel'

export type LastKnownSize = {
  /** Ready and unacknowledged messages. */
  readonly messages: number
  readonly bytes: number
  /** In milliseconds since 1970. */
  readonly measured_at: number
}

/** Below this, the entries of deleted queues are not worth a scan. */
const SWEEP_SIZE_MIN = 100

export class LastSizes {
  readonly #exists: (uid: QueueUid) => boolean
  readonly #sizes = new Map<QueueUid, LastKnownSize>()
  #sweepSize = SWEEP_SIZE_MIN

  constructor(exists: (uid: QueueUid) => boolean) {
    this.#exists = exists
  }

  get(uid: QueueUid): LastKnownSize | undefined {
    return this.#sizes.get(uid)
  }

  /** Amortised O(1): deleted queues are removed whenever the number of entries has doubled. */
  record(uid: QueueUid, size: LastKnownSize): void {
    this.#sizes.set(uid, size)
    if (this.#sizes.size < this.#sweepSize) return

    for (const known of this.#sizes.keys()) if (!this.#exists(known)) this.#sizes.delete(known)
    this.#sweepSize = Math.max(SWEEP_SIZE_MIN, 2 * this.#sizes.size)
  }
}
