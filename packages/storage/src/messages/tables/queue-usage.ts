/** Reports how many bytes of the log each queue holds. A message counts with its record, once for each of its queues. */
import type { QueueUid } from '@warren/kernel'

export interface QueueUsage {
  /** Hot. Both numbers are negative when the queue releases a message. */
  add(uid: QueueUid, bytes: number, messages: number): void
}

/** Collects the usage from recovery until the user of the log takes over. */
export class RecoveredUsage implements QueueUsage {
  readonly #sums = new Map<QueueUid, { bytes: number; messages: number }>()
  #receiver: QueueUsage | undefined = undefined
  #unpassed: Iterator<QueueUid, undefined> | undefined = undefined

  add(uid: QueueUid, bytes: number, messages: number): void {
    const sums = this.#sums.get(uid) ?? { bytes: 0, messages: 0 }
    sums.bytes += bytes
    sums.messages += messages
    this.#sums.set(uid, sums)
    if (this.#receiver !== undefined) this.#pass(uid) // A release must not arrive ahead of its recovered message.
  }

  /** Passes the sums of at most `queuesMax` queues, and all later changes. Returns true if some sums remain. */
  passTo(usage: QueueUsage, queuesMax: number): boolean {
    this.#receiver = usage
    this.#unpassed ??= this.#sums.keys()
    for (let left = queuesMax; left > 0; left -= 1) {
      const uid = this.#unpassed.next().value
      if (uid === undefined) return false
      this.#pass(uid)
    }
    return true
  }

  #pass(uid: QueueUid): void {
    const sums = this.#sums.get(uid)
    if (sums === undefined) return
    this.#sums.delete(uid)
    this.#receiver?.add(uid, sums.bytes, sums.messages)
  }
}
