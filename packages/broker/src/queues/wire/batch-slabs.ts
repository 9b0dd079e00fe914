/**
 * The memory that batches are written in. What the lanes have sent is used again: V8 collects everything whenever 64 MiB of buffers have been
 * made, which a node that hands 100 MiB a second on would have it do each second.
 */

const SLAB_BYTES = 262_144
/** Free ones that are kept, for all peers together. */
const FREE_MAX = 16

export interface BatchSlab {
  readonly buffer: Buffer
  /** Batches in it that a lane still has. */
  lentCount: number
  /** Nothing more is written to it. */
  isFull: boolean
}

export class BatchSlabs {
  /** By their memory. Of what a session had that broke nothing is heard: it goes with whoever has it. */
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

  /** Nothing more will be written to it. */
  full(slab: BatchSlab): void {
    slab.isFull = true
    this.#consider(slab)
  }

  /** A lane has sent what lies there, which may be no slab's. */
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
