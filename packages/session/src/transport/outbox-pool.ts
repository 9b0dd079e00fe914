/**
 * Output buffers shared by all connections of a node. A connection holds one only while it has output, so idle
 * connections use none. There are two sizes, because most turns send a few hundred bytes and a busy consumer much more.
 */

import type { BufferPool } from '@warren/storage'

/** Fits confirms, heartbeats and a few small deliveries. */
export const OUTPUT_BYTES_SMALL = 4_096
/** About as much as a socket accepts in one write without blocking. */
export const OUTPUT_BYTES_LARGE = 131_072
const POOLED_SMALL_MAX = 1_024
const POOLED_LARGE_MAX = 64

export class OutboxPool {
  /** Protects the stored messages from which sockets send without a copy. */
  readonly buffers: BufferPool
  readonly #small: Buffer[] = []
  readonly #large: Buffer[] = []

  constructor(buffers: BufferPool) {
    this.buffers = buffers
  }

  take(isLarge: boolean): Buffer {
    const pooled = (isLarge ? this.#large : this.#small).pop()
    return pooled ?? Buffer.allocUnsafeSlow(isLarge ? OUTPUT_BYTES_LARGE : OUTPUT_BYTES_SMALL)
  }

  /** Buffers of other sizes, and any beyond the pool's limits, are left to the garbage collector. */
  giveBack(buffer: Buffer): void {
    if (buffer.length === OUTPUT_BYTES_SMALL) {
      if (this.#small.length < POOLED_SMALL_MAX) this.#small.push(buffer)
    } else if (buffer.length === OUTPUT_BYTES_LARGE) {
      if (this.#large.length < POOLED_LARGE_MAX) this.#large.push(buffer)
    }
  }
}
