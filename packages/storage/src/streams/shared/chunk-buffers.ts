/** Smaller chunks come at a rate that the garbage collector handles cheaply. */
const BYTES_MIN = 64 * 1024
const BYTES_MAX = 1024 * 1024
const SPARE_BYTES_MAX = 24 * 1024 * 1024
/** An idle node returns its spare buffers within seconds. */
const FREED_PER_SHRINK = 8

/**
 * Buffers for the large chunks that a leader appends. They are reused, because V8 starts a full collection for every few
 * dozen megabytes of new buffers. A buffer returns when the log's tail and every reader have released its chunk. One
 * that is never released is collected as usual.
 */
export class ChunkBuffers {
  spareBytes = 0
  readonly #spares: Buffer[] = []
  readonly #inUse = new WeakMap<ArrayBufferLike, { readonly buffer: Buffer; users: number }>()

  /** Returns a buffer of less than twice this size, whose first user is the tail. Undefined for other sizes. */
  take(bytes: number): Buffer | undefined {
    if (bytes <= BYTES_MIN || bytes > BYTES_MAX) return undefined
    const size = 2 ** Math.ceil(Math.log2(bytes))
    const at = this.#spares.findLastIndex((spare) => spare.length === size)
    const [buffer = Buffer.allocUnsafeSlow(size)] = at < 0 ? [] : this.#spares.splice(at, 1)
    if (at >= 0) this.spareBytes -= size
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
    this.#spares.push(use.buffer)
    this.spareBytes += use.buffer.length
    while (this.spareBytes > SPARE_BYTES_MAX) this.#freeOldest()
  }

  shrink(): void {
    for (let i = 0; i < FREED_PER_SHRINK; i += 1) this.#freeOldest()
  }

  #freeOldest(): void {
    this.spareBytes -= this.#spares.shift()?.length ?? 0
  }
}

function keep(): void {}
