/**
 * The memory that common chunks are cut from. What a process frees a megabyte at a time stays with it, for something small
 * behind it still lives; a piece beyond 32 MiB goes back to the system at once, whatever was freed before (glibc's
 * mallopt(3), M_MMAP_THRESHOLD). Of what was never cut the system gives no page.
 */
import { assert } from '@warren/kernel'
import { Page } from './page.ts'

export const SLAB_PAGES = 33

export class Slab {
  readonly #pageBytes: number
  readonly #memory: ArrayBuffer
  readonly #free: Page[] = []
  #cutPages = 0

  constructor(pageBytes: number) {
    this.#pageBytes = pageBytes
    this.#memory = Buffer.allocUnsafeSlow(pageBytes * SLAB_PAGES).buffer
  }

  /** Those that were ever taken: as much as the system has given. */
  get cutPages(): number {
    return this.#cutPages
  }

  /** Of those. */
  get freePages(): number {
    return this.#free.length
  }

  get hasRoom(): boolean {
    return this.#free.length > 0 || this.#cutPages < SLAB_PAGES
  }

  take(): Page {
    const free = this.#free.pop()
    if (free !== undefined) return free
    assert(this.#cutPages < SLAB_PAGES, 'a slab has room when a chunk is taken')
    const buffer = Buffer.from(this.#memory, this.#cutPages * this.#pageBytes, this.#pageBytes)
    this.#cutPages += 1
    return new Page(buffer, this)
  }

  putBack(page: Page): void {
    this.#free.push(page)
  }

  /** At once: a quiet process would not collect it. Nobody may look at its chunks any more. */
  release(): void {
    this.#memory.transfer?.(0) // Node 20 leaves it to the collector.
  }
}
