/**
 * Reuses the memory of large messages, which have a page each. A new buffer per message costs page faults, and a full
 * garbage collection for every 64 MiB.
 *
 * A socket may still be sending from a page after its message was released. It pins the memory for that time, and
 * pinned memory is not reused.
 */

const SPARE_BYTES_MAX = 32 * 1024 * 1024
/** A reused buffer is at most this much larger than its message. */
const WASTE_FACTOR_MAX = 1.125

export interface MemoryPins {
  /** The memory behind `view` keeps its contents until `unpin` has been called as often as `pin`. */
  pin(view: Uint8Array): void
  unpin(view: Uint8Array): void
}

export class SpareBuffers implements MemoryPins {
  /** Oldest first. */
  #spares: ArrayBufferLike[] = []
  #bytes = 0
  #wasUsed = false
  readonly #pins = new WeakMap<ArrayBufferLike, number>()

  pin({ buffer }: Uint8Array): void {
    this.#pins.set(buffer, (this.#pins.get(buffer) ?? 0) + 1)
  }

  unpin({ buffer }: Uint8Array): void {
    const count = this.#pins.get(buffer) ?? 0
    if (count > 1) this.#pins.set(buffer, count - 1)
    else this.#pins.delete(buffer)
  }

  /** Returns an uninitialised buffer of exactly `bytes`. */
  take(bytes: number): Buffer {
    this.#wasUsed = true
    const at = this.#spares.findLastIndex(
      (spare) => spare.byteLength >= bytes && spare.byteLength <= bytes * WASTE_FACTOR_MAX && !this.#pins.has(spare),
    )
    const [spare] = at < 0 ? [] : this.#spares.splice(at, 1)
    if (spare === undefined) return Buffer.allocUnsafeSlow(bytes)
    this.#bytes -= spare.byteLength
    return Buffer.from(spare, 0, bytes)
  }

  /** The buffer must come from `take`. */
  giveBack({ buffer }: Buffer): void {
    if (buffer.byteLength > SPARE_BYTES_MAX) return
    this.#spares.push(buffer)
    this.#bytes += buffer.byteLength
    while (this.#bytes > SPARE_BYTES_MAX) this.#bytes -= this.#spares.shift()?.byteLength ?? 0
  }

  /** Call periodically. Leaves the spares to the garbage collector if none was requested since the last call. */
  releaseUnused(): void {
    if (!this.#wasUsed && this.#bytes > 0) {
      this.#spares = []
      this.#bytes = 0
    }
    this.#wasUsed = false
  }
}
