import { freeBuffer } from '@warren/kernel'

/** A reader starts with reads of this size and grows them, so that a short look at a stream stays cheap. */
const SMALL_READ_BYTES = 64 * 1024
/** Once readers hold this much, all reads are small and nobody reads ahead. A reader holds at most two buffers. */
const BUFFERED_BYTES_MAX = 32 * 1024 * 1024
const SPARE_BUFFERS_MAX = 8

/** Buffers for reading streams. Full-sized ones are reused: a fresh one costs a page fault per OS page. */
export class ReadBuffers {
  readonly fullBytes: number
  readonly smallBytes: number
  /** The bytes that readers have read and not yet handed out. */
  bufferedBytes = 0
  readonly #spares: Buffer[] = []

  constructor(fullBytes: number) {
    this.fullBytes = fullBytes
    this.smallBytes = Math.min(SMALL_READ_BYTES, fullBytes)
  }

  get spareBytes(): number {
    return this.#spares.length * this.fullBytes
  }

  get isExhausted(): boolean {
    return this.bufferedBytes > BUFFERED_BYTES_MAX
  }

  /** The size of a reader's next read. */
  sizeAfter(previousBytes: number): number {
    if (this.isExhausted) return this.smallBytes
    return Math.min(this.fullBytes, Math.max(this.smallBytes, previousBytes * 4))
  }

  take(bytes: number): Buffer {
    return (bytes === this.fullBytes ? this.#spares.pop() : undefined) ?? Buffer.allocUnsafeSlow(bytes)
  }

  /** The buffer of a large chunk is freed at once, because a few of them as garbage would fill a small node. */
  give(buffer: Buffer): void {
    if (buffer.length > this.fullBytes) freeBuffer(buffer.buffer)
    else if (buffer.length === this.fullBytes && this.#spares.length < SPARE_BUFFERS_MAX) this.#spares.push(buffer)
  }

  /** Frees one spare buffer, so that the memory is returned some time after a replay. */
  shrink(): void {
    this.#spares.pop()
  }
}
