/**
 * Reuses the memory of large messages and of inter-node batches. A new buffer for each costs page faults, and a full
 * garbage collection for every 64 MiB (decision 0044).
 *
 * POOL-1 Memory is reused only when it has no pin. `take` returns it with one, and any code that reads it after the
 * call in which it received it adds its own. Memory whose pin is never removed is left to the garbage collector.
 * POOL-2 A message's content does not change while its memory is pinned. Only the bytes in front of the content may
 * change, and only once, by the caller of `adopt`. Until then, the holder of the only pin may call `replaceFront`.
 * POOL-3 Memory without a pin is freed explicitly, because a node that reuses its buffers rarely collects garbage. That
 * happens only where the memory could also be reused, or in the periodic call, and never in `unpin`.
 */
import { assert } from '@warren/kernel'

/** With more spare memory than this, a new allocation replaces spares of other sizes. */
const SPARE_BYTES_MAX = 32 * 1024 * 1024
/** The most that one periodic call frees, which takes about 10 ms. */
const RELEASED_BYTES_MAX = 256 * 1024 * 1024
/** A reused buffer is at most this much larger than the requested size. */
const WASTE_FACTOR_MAX = 1.125
/** Fits a log entry's prefix, a message head and ten durable queues. Each KiB of the message adds one byte. */
const HEADROOM_BYTES_MIN = 256

interface Lease {
  pins: number
  isAdoptable: boolean
}

export class BufferPool {
  /** Oldest first. */
  readonly #spares: ArrayBufferLike[] = []
  #spareBytes = 0
  /** The lowest value of `#spareBytes` since the last `releaseUnused`. */
  #unusedBytes = 0
  readonly #leases = new WeakMap<ArrayBufferLike, Lease>()

  /** Returns an uninitialised buffer of exactly `bytes`, with one pin. */
  take(bytes: number): Buffer {
    return Buffer.from(this.#lease(bytes, false), 0, bytes)
  }

  /** Like `take`, for a message that is being received. The buffer has headroom in front of it, for `adopt`. */
  takeAdoptable(bytes: number): Buffer {
    const headroom = HEADROOM_BYTES_MIN + (bytes >>> 10)
    return Buffer.from(this.#lease(headroom + bytes, true), headroom, bytes)
  }

  /**
   * Returns a pinned buffer of `bytes` for a record that ends with the content that ends at `end` in `source`. If
   * possible, the buffer is the memory of `source` itself (POOL-2). Copying the content to its offset in the record
   * then has the same source and target, and takes no time.
   */
  adopt(source: Buffer, end: number, bytes: number): Buffer {
    const lease = this.#leases.get(source.buffer)
    const start = source.byteOffset + end - bytes
    if (lease?.isAdoptable !== true || start < 0) return this.take(bytes)
    lease.isAdoptable = false
    lease.pins += 1
    return Buffer.from(source.buffer, start, bytes)
  }

  /**
   * Overwrites the bytes before `bodyStart` with `front`, and returns the content from there to `end`. The caller must
   * hold a pin, and no longer need the former content. Returns undefined, without effect, if POOL-2 forbids the change.
   */
  replaceFront(source: Buffer, bodyStart: number, end: number, front: Buffer): Buffer | undefined {
    const lease = this.#leases.get(source.buffer)
    const start = source.byteOffset + bodyStart - front.length
    if (lease?.isAdoptable !== true || lease.pins !== 1 || start < 0) return undefined
    const content = Buffer.from(source.buffer, start, front.length + end - bodyStart)
    front.copy(content)
    return content
  }

  /** Whether the memory behind `view` is from this pool. */
  owns({ buffer }: Uint8Array): boolean {
    return this.#leases.has(buffer)
  }

  /** Keeps the memory behind `view` unchanged until `unpin`. Returns false if the memory is not from this pool. */
  pin({ buffer }: Uint8Array): boolean {
    const lease = this.#leases.get(buffer)
    if (lease === undefined) return false
    assert(lease.pins > 0, 'a buffer is pinned after its last pin was removed')
    lease.pins += 1
    return true
  }

  /** Returns the range of `source`, unchanged until `unpin`: pinned if it is from this pool, and otherwise copied. */
  hold(source: Buffer, start: number, end: number): Buffer {
    if (this.pin(source)) return source.subarray(start, end)
    const copy = Buffer.allocUnsafeSlow(end - start)
    source.copy(copy, 0, start, end)
    return copy
  }

  /** Ignores memory that is not from this pool. */
  unpin({ buffer }: Uint8Array): void {
    const lease = this.#leases.get(buffer)
    if (lease === undefined) return
    assert(lease.pins > 0, 'a buffer is unpinned more often than pinned')
    lease.pins -= 1
    if (lease.pins > 0) return
    lease.isAdoptable = false
    this.#spares.push(buffer)
    this.#spareBytes += buffer.byteLength
  }

  /** Call periodically. Frees as much as was not needed since the last call. */
  releaseUnused(): void {
    this.#shrinkTo(this.#spareBytes - Math.min(this.#unusedBytes, RELEASED_BYTES_MAX))
    this.#unusedBytes = this.#spareBytes
  }

  #lease(bytes: number, isAdoptable: boolean): ArrayBufferLike {
    const memory = this.#takeSpare(bytes) ?? this.#allocate(bytes)
    this.#leases.set(memory, { pins: 1, isAdoptable })
    return memory
  }

  #allocate(bytes: number): ArrayBuffer {
    this.#shrinkTo(Math.max(SPARE_BYTES_MAX, this.#spareBytes - bytes))
    return Buffer.allocUnsafeSlow(bytes).buffer
  }

  /** Prefers the most recently used memory, which may still be in the CPU's cache. */
  #takeSpare(bytes: number): ArrayBufferLike | undefined {
    const at = this.#spares.findLastIndex(
      ({ byteLength }) => byteLength >= bytes && byteLength <= bytes * WASTE_FACTOR_MAX,
    )
    const [spare] = at < 0 ? [] : this.#spares.splice(at, 1)
    this.#spareBytes -= spare?.byteLength ?? 0
    this.#unusedBytes = Math.min(this.#unusedBytes, this.#spareBytes)
    return spare
  }

  #shrinkTo(bytes: number): void {
    while (this.#spareBytes > bytes) {
      const spare = this.#spares.shift() as ArrayBuffer // There are spare bytes, and `#allocate` made every spare.
      this.#spareBytes -= spare.byteLength
      spare.transfer(0)
    }
    this.#unusedBytes = Math.min(this.#unusedBytes, this.#spareBytes)
  }
}
