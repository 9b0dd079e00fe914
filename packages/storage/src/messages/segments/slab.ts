/**
 * Pooled pages are cut from slabs. Memory that is freed a megabyte at a time usually stays in the process heap, but an
 * allocation above 32 MiB always returns to the operating system at once (M_MMAP_THRESHOLD in glibc's mallopt(3)). The
 * part of a slab that was never used takes no physical memory.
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

  /** The number of pages that were ever taken, and therefore occupy physical memory. */
  get cutPages(): number {
    return this.#cutPages
  }

  get freePages(): number {
    return this.#free.length
  }

  get hasCapacity(): boolean {
    return this.#free.length > 0 || this.#cutPages < SLAB_PAGES
  }

  take(): Page {
    const free = this.#free.pop()
    if (free !== undefined) return free
    assert(this.#cutPages < SLAB_PAGES, 'a page is taken from a full slab')
    const buffer = Buffer.from(this.#memory, this.#cutPages * this.#pageBytes, this.#pageBytes)
    this.#cutPages += 1
    return new Page(buffer, this)
  }

  putBack(page: Page): void {
    this.#free.push(page)
  }

  /** Frees the memory now, because an idle process would not collect it. The pages must no longer be accessed. */
  release(): void {
    this.#memory.transfer(0)
  }
}
