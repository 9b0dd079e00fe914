/**
 * Reusable memory for outgoing batches. V8 runs a full garbage collection for every 64 MiB of new buffers, which would
 * be at least once a second on a node that forwards 100 MiB/s.
 */

const SLAB_BYTES = 262_144
/** The most free slabs that are retained, for all peers together. */
const FREE_MAX = 16

export interface BatchSlab {
  readonly buffer: Buffer
  /** The number of batches in this slab that a lane has not sent yet. */
  lentCount: number
  /** No more batches are written to this slab. */
  isFull: boolean
}

export class BatchSlabs {
  /** Keyed by memory. A broken lane never reports its batches as sent, so their slabs must be collectable. */
  readonly #slabs = new WeakMap<ArrayBufferLike, BatchSlab>()
  #free: BatchSlab[] = []

  take(): BatchSlab {
    const free = this.#free.pop()
    if (free !== undefined) {
      free.isFull = false
      return free
    }
    const slab = { buffer: Buffer.allocUnsafeSlow(SLAB_BYTES), lentCount: 0, isFull: false }
    this.#slabs.set(slab.buffer.buffer, slab)
    return slab
  }

  /** No more batches will be written to the slab. */
  full(slab: BatchSlab): void {
    slab.isFull = true
    this.#consider(slab)
  }

  /** A lane has sent the batch. Memory that does not belong to a slab is ignored. */
  sent({ buffer }: Uint8Array): void {
    const slab = this.#slabs.get(buffer)
    if (slab === undefined) return
    slab.lentCount -= 1
    this.#consider(slab)
  }

  #consider(slab: BatchSlab): void {
    if (slab.isFull && slab.lentCount === 0 && this.#free.length < FREE_MAX) this.#free.push(slab)
  }
}
