/** Input that a protocol has read and cannot process yet. Every byte in it is charged to the connection's account. */
import type { Account, Lease } from '@warren/resources'

const NO_BYTES = Buffer.alloc(0)
/** The most that a frame of 1 MiB needs. */
const REUSED_BYTES_MAX = 2_097_152

export class InputBuffer {
  /** Holds the unprocessed input from `start` to `end`. Appending may replace it, but never changes those bytes. */
  buffer: Buffer = NO_BYTES
  start = 0
  end = 0
  readonly #account: Account
  readonly #lease: Lease

  constructor(account: Account) {
    this.#account = account
    this.#lease = account.lease('input')
  }

  get bytes(): number {
    return this.end - this.start
  }

  /** Amortised constant cost per byte. The memory follows the bytes that have arrived, not a size that a frame announces. */
  append(source: Buffer, start: number, end: number): void {
    if (this.end + end - start > this.buffer.length) this.#move(2 * this.bytes + end - start)
    this.end += source.copy(this.buffer, this.end, start, end)
    this.#lease.grow(end - start)
  }

  /**
   * Drops the input before the offset `at`. An empty buffer has no memory, unless `isReused`: then later input overwrites
   * the dropped bytes, and the caller has to call `trim` periodically.
   */
  consumeUpTo(at: number, isReused = false): void {
    if (at <= this.start || at > this.end) return
    this.#lease.shrink(at - this.start)
    this.start = at
    if (isReused && this.bytes === 0 && this.buffer.length <= REUSED_BYTES_MAX && !this.#account.isFull('input')) {
      this.start = this.end = 0
      return
    }
    // A few bytes that follow a large message must not keep its memory.
    if (this.bytes === 0 || (this.start > 262_144 && this.start > 4 * this.bytes)) this.#move(this.bytes)
  }

  /** Removes the input from the offset `from` to `to`. The input behind it moves forward. */
  cut(from: number, to: number): void {
    this.buffer.copyWithin(from, to, this.end)
    this.end -= to - from
    this.#lease.shrink(to - from)
  }

  clear(): void {
    this.consumeUpTo(this.end)
    this.trim()
  }

  /** Frees the memory that was kept for reuse. */
  trim(): void {
    if (this.buffer.length > 4 * this.bytes) this.#move(this.bytes)
  }

  #move(capacity: number): void {
    const moved = capacity === 0 ? NO_BYTES : Buffer.allocUnsafe(capacity)
    this.end = this.buffer.copy(moved, 0, this.start, this.end)
    this.start = 0
    this.buffer = moved
  }
}
