/**
 * The memory that common chunks are cut from. What a process frees a megabyte at a time stays with it, for something small
 * behind it still lives; a piece beyond 32 MiB goes back to the system at once, whatever was freed before (glibc's
 * mallopt(3), M_MMAP_THRESHOLD). Of what was never cut the system gives no page.
 */
import { assert } from '@warren/kernel'
import { Chunk } from './chunk.ts'

export const SLAB_CHUNKS = 33

export class Slab {
  readonly #chunkBytes: number
  readonly #memory: ArrayBuffer
  readonly #free: Chunk[] = []
  #cutChunks = 0

  constructor(chunkBytes: number) {
    this.#chunkBytes = chunkBytes
    this.#memory = Buffer.allocUnsafeSlow(chunkBytes * SLAB_CHUNKS).buffer
  }

  /** Those that were ever taken: as much as the system has given. */
  get cutChunks(): number {
    return this.#cutChunks
  }

  /** Of those. */
  get freeChunks(): number {
    return this.#free.length
  }

  get hasRoom(): boolean {
    return this.#free.length > 0 || this.#cutChunks < SLAB_CHUNKS
  }

  take(): Chunk {
    const free = this.#free.pop()
    if (free !== undefined) return free
    assert(this.#cutChunks < SLAB_CHUNKS, 'a slab has room when a chunk is taken')
    const buffer = Buffer.from(this.#memory, this.#cutChunks * this.#chunkBytes, this.#chunkBytes)
    this.#cutChunks += 1
    return new Chunk(buffer, this)
  }

  putBack(chunk: Chunk): void {
    this.#free.push(chunk)
  }

  /** At once: a quiet process would not collect it. Nobody may look at its chunks any more. */
  release(): void {
    this.#memory.transfer?.(0) // Node 20 leaves it to the collector.
  }
}
