import { freeBuffer } from '@warren/kernel'

/** Smaller chunks come at a rate that the garbage collector handles cheaply. */
const BYTES_MIN = 4 * 1024
const BYTES_MAX = 1024 * 1024
const SPARE_BYTES_MAX = 24 * 1024 * 1024
/** An idle node returns its spare buffers within seconds. */
const FREED_BYTES_PER_SHRINK = 2 * 1024 * 1024

/**
 * Buffers for building chunks. They are reused, because a new one costs a page fault per OS page, and V8 starts a full
 * collection for every few dozen megabytes of them. A buffer returns when all its users have released its chunk. One
 * that is never released is collected as usual. The buffer of a large message is freed instead, because a few of them as
 * garbage would fill a small node.
 */
export class ChunkBuffers {
  spareBytes = 0
  /** By size, which is a power of two. */
  readonly #spares = new Map<number, Buffer[]>()
  readonly #inUse = new WeakMap<ArrayBufferLike, { readonly buffer: Buffer; users: number }>()

  /** Returns a buffer of less than twice this size, whose first user is the caller. Undefined for a small size. */
  take(bytes: number): Buffer | undefined {
    if (bytes <= BYTES_MIN) return undefined
    const size = bytes > BYTES_MAX ? bytes : 2 ** Math.ceil(Math.log2(bytes))
    const spare = this.#spares.get(size)?.pop()
    const buffer = spare ?? Buffer.allocUnsafeSlow(size)
    if (spare !== undefined) this.spareBytes -= size
    this.#inUse.set(buffer.buffer, { buffer, users: 1 })
    return buffer
  }

  /** Adds a user to a chunk, and returns the function that releases it. */
  retain(chunk: Buffer): () => void {
    const use = this.#inUse.get(chunk.buffer)
    if (use === undefined) return keep
    use.users += 1
    let isReleased = false
    return () => {
      if (!isReleased) this.release(chunk)
      isReleased = true
    }
  }

  release(chunk: Buffer): void {
    const use = this.#inUse.get(chunk.buffer)
    if (use === undefined) return
    use.users -= 1
    if (use.users > 0) return
    this.#inUse.delete(chunk.buffer)
    const { length } = use.buffer
    if (length > BYTES_MAX) freeBuffer(chunk.buffer)
    if (length > BYTES_MAX || this.spareBytes + length > SPARE_BYTES_MAX) return
    const spares = this.#spares.get(length) ?? []
    this.#spares.set(length, spares)
    spares.push(use.buffer)
    this.spareBytes += length
  }

  /** Frees some spare buffers of each size, so that sizes which are no longer used make room for others. */
  shrink(): void {
    for (const [size, spares] of this.#spares) {
      this.spareBytes -= spares.splice(0, FREED_BYTES_PER_SHRINK / size).length * size
    }
  }
}

function keep(): void {}
