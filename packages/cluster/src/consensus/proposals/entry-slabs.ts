/**
 * Packs the data of Raft entries, which stay in memory until the next snapshot. An encoded or received proposal is a view
 * of a pooled buffer, and would keep that whole buffer alive: up to several hundred times its own size.
 */
import type { Message } from '@warren/raft'

const SLAB_BYTES = 32 * 1024
/** A larger entry gets its own buffer, so that at most an eighth of a slab stays unused. */
const PACKED_BYTES_MAX = SLAB_BYTES / 8

export class EntrySlabs {
  #slab = new Uint8Array(0)
  #usedBytes = 0

  copyEntries(message: Message): Message {
    if (message.kind !== 'appendEntries') return message
    return { ...message, entries: message.entries.map((entry) => ({ ...entry, data: this.copy(entry.data) })) }
  }

  copy(data: Uint8Array): Uint8Array {
    if (data.length > PACKED_BYTES_MAX) return new Uint8Array(data)
    if (this.#usedBytes + data.length > this.#slab.length) {
      this.#slab = new Uint8Array(SLAB_BYTES)
      this.#usedBytes = 0
    }

    const copy = this.#slab.subarray(this.#usedBytes, this.#usedBytes + data.length)
    copy.set(data)
    this.#usedBytes += data.length
    return copy
  }
}
