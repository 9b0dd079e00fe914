/** Holds all pages by number, in memory or paged out, and the pool of free pages. */
import { assert, type Position } from '@warren/kernel'
import { PageNumbers } from './addresses/page-numbers.ts'
import { BufferPool } from './buffer-pool.ts'
import { EvictedPage } from './evicted-page.ts'
import { Page } from './page.ts'
import type { Segment } from './segment.ts'
import { SLAB_PAGES, Slab } from './slab.ts'

/** The offset takes the low 22 bits of a position, so a page is at most 4 MiB unless it holds a single record. */
const PAGE_SPAN = 4194304
/** A larger record gets its own page, so that it does not waste the rest of a pooled page. */
const POOLED_RECORD_BYTES_MAX = 65536
/** The free pages that a busy node keeps. Touching new OS pages costs more than copying into them. */
const RESIDENT_PAGES_MIN = 32
/** Memory is freed only after this many consecutive periodic calls with a surplus. Backlogs often return quickly. */
const IDLE_CALLS = 5
/** After this many periodic calls in which no pooled page was taken, no free page is kept. */
const UNUSED_CALLS = 30
/** Slabs freed per call. Each takes 1 to 2 ms. */
const RELEASED_SLABS_MAX = 8

/** The pages that hold the entries of one segment. */
export interface SegmentPages {
  readonly inMemory: Set<Page>
  readonly evicted: Set<EvictedPage>
}

export class PageStore {
  readonly buffers = new BufferPool()
  readonly #pageBytes: number
  readonly #pages = new Map<number, Page>()
  readonly #evicted = new Map<number, EvictedPage>()
  readonly #bySegment = new WeakMap<Segment, SegmentPages>()
  readonly #numbers: PageNumbers
  #evictedLiveBytes = 0
  /** Oldest first. Older slabs are filled first, so that the newer ones can become free. */
  #slabs: readonly Slab[] = []
  #freePages = 0
  /** The lowest number of free pages since the last periodic call. */
  #sparePages = 0
  #idleCalls = 0
  /** The periodic calls since a pooled page was last taken. */
  #unusedCalls = 0
  #bytes = 0
  /** Consecutive lookups usually hit the same page. */
  #latest: Page | undefined = undefined

  /** For `numbersPerCycle`, see `MessageLogOptions.pageNumbers`. */
  constructor(pageBytes: number, numbersPerCycle?: number) {
    assert(pageBytes <= PAGE_SPAN, 'a page is at most 4 MiB')
    this.#pageBytes = pageBytes
    this.#numbers = new PageNumbers(this.#pages, this.#evicted, numbersPerCycle)
  }

  /** The size of all pages in memory, including free ones. */
  get bytes(): number {
    return this.#bytes
  }

  get usedBytes(): number {
    return this.#bytes - this.#freePages * this.#pageBytes
  }

  /** Whether the pool has free pages, and none has been needed for a long time. */
  get isPoolUnused(): boolean {
    return this.#freePages > 0 && this.#unusedCalls >= UNUSED_CALLS
  }

  get hasPagedOut(): boolean {
    return this.#evicted.size > 0
  }

  /** The live bytes in paged-out pages. */
  get evictedLiveBytes(): number {
    return this.#evictedLiveBytes
  }

  /** The number of pages in use in memory. */
  get size(): number {
    return this.#pages.size
  }

  get evictedSize(): number {
    return this.#evicted.size
  }

  get pageBytes(): number {
    return this.#pageBytes
  }

  /** The unit in which memory is returned to the operating system. */
  get slabBytes(): number {
    return this.#pageBytes * SLAB_PAGES
  }

  /** The size of the largest record that shares a page with others. */
  get sharedRecordBytesMax(): number {
    return Math.min(POOLED_RECORD_BYTES_MAX, this.#pageBytes)
  }

  take(segment: Segment | undefined): Page {
    return this.#add(this.#common(), this.newNumber(), segment)
  }

  /** Allocates an unpooled page of exactly `bytes`. */
  takeExact(bytes: number, segment: Segment | undefined): Page {
    return this.#add(this.#exact(Buffer.allocUnsafeSlow(bytes), false), this.newNumber(), segment)
  }

  /** Allocates a page that one record fills. For `source`, see `BufferPool.adopt`. */
  takeSingle(bytes: number, segment: Segment | undefined, source?: Buffer, sourceEnd = 0): Page {
    const buffer = source === undefined ? this.buffers.take(bytes) : this.buffers.adopt(source, sourceEnd, bytes)
    return this.#add(this.#exact(buffer, true), this.newNumber(), segment)
  }

  /** Returns a sealed page that shares the memory of `single`, which is about to be freed. */
  takeSameMemory(single: Page, segment: Segment | undefined): Page {
    this.buffers.pin(single.buffer)
    const page = this.#add(this.#exact(single.buffer, true), this.newNumber(), segment)
    page.sealed = true
    return page
  }

  /** Allocates a page to read an evicted page into. The caller must pass it to `return` or `pageIn`. */
  lend({ used, isSingle }: EvictedPage): Page {
    if (isSingle) return this.#exact(this.buffers.take(used), true)
    const fitsPooledPage = used <= this.#pageBytes && used * 2 >= this.#pageBytes
    return fitsPooledPage ? this.#common() : this.#exact(Buffer.allocUnsafeSlow(used), false)
  }

  /** Frees a page from `lend` that is no longer needed. */
  return(page: Page): void {
    this.#free(page)
  }

  /** Replaces an evicted page with `page`, which holds its contents up to `used`. */
  pageIn(evicted: EvictedPage, page: Page): void {
    const { used } = page
    this.#evicted.delete(evicted.number)
    this.#evictedLiveBytes -= evicted.liveBytes
    if (evicted.segment !== undefined) this.pagesOf(evicted.segment).evicted.delete(evicted)
    this.#add(page, evicted.number, evicted.segment)
    page.used = used
    page.sealed = true
    page.location = evicted.location
    page.spill = evicted.spill
    page.isSummarized = evicted.isSummarized
  }

  newNumber(): number {
    return this.#numbers.next()
  }

  /** Keeps the position of a moved message unique until `releasePosition`, even if its page is freed (PAGENUMBER-3). */
  reservePosition(position: Position): void {
    this.#numbers.reserve(Math.floor(position / PAGE_SPAN))
  }

  releasePosition(position: Position): void {
    this.#numbers.release(Math.floor(position / PAGE_SPAN))
  }

  pagesOf(segment: Segment): SegmentPages {
    let pages = this.#bySegment.get(segment)
    if (pages === undefined) {
      pages = { inMemory: new Set(), evicted: new Set() }
      this.#bySegment.set(segment, pages)
    }
    return pages
  }

  /** Evicts a page. Its contents must be on disk. */
  pageOut(page: Page): void {
    if (!page.isSummarized) page.isSummarized = page.segment?.summary?.addPage(page) === true
    this.addEvicted(EvictedPage.of(page))
    this.#remove(page)
  }

  /** Registers a paged-out page, whose number must come from `newNumber`. */
  addEvicted(evicted: EvictedPage): void {
    this.#evicted.set(evicted.number, evicted)
    this.#evictedLiveBytes += evicted.liveBytes
    if (evicted.segment !== undefined) this.pagesOf(evicted.segment).evicted.add(evicted)
  }

  /** See `EvictedPage.quarantine`. */
  quarantine(evicted: EvictedPage, offsets: readonly number[]): EvictedPage {
    const quarantined = evicted.quarantine(this.newNumber(), offsets)
    this.#evictedLiveBytes -= quarantined.liveBytes // The bytes only move between pages, and the next call adds them again.
    this.addEvicted(quarantined)
    if (quarantined.spill !== undefined) quarantined.spill.pages += 1
    return quarantined
  }

  countEvictedMessages(): number {
    let messages = 0
    for (const evicted of this.#evicted.values()) messages += evicted.liveMessages
    return messages
  }

  findEvicted(position: Position): EvictedPage | undefined {
    return this.#evicted.get(Math.floor(position / PAGE_SPAN))
  }

  /** Accounts for the release of a paged-out message with an estimated size of `bytes`. */
  releasedEvicted(evicted: EvictedPage, bytes: number): void {
    this.#evictedLiveBytes -= bytes
    if (evicted.liveMessages > 0) return
    this.#evicted.delete(evicted.number)
    if (evicted.segment !== undefined) this.pagesOf(evicted.segment).evicted.delete(evicted)
    evicted.spill?.release()
  }

  /** Marks the page as recently used. Returns undefined if it is paged out or has been freed. */
  find(position: Position): Page | undefined {
    const number = Math.floor(position / PAGE_SPAN)
    const latest = this.#latest
    if (latest !== undefined && latest.number === number) return latest
    const page = this.#pages.get(number)
    if (page !== undefined) {
      this.#latest = page
      page.isTouched = true
      page.awaited = 0
    }
    return page
  }

  /** Like `find`, but does not mark the page as recently used. */
  peek(position: Position): Page | undefined {
    return this.#pages.get(Math.floor(position / PAGE_SPAN))
  }

  /** In allocation order. Pages may be added and removed during the iteration. */
  all(): MapIterator<Page> {
    return this.#pages.values()
  }

  /**
   * The pages in memory or paged out whose serial is above `serial`, in that order. They include all pages that were
   * created since a page had that serial (`PageNumbers.serialOf`). O(pages).
   */
  pagesAfter(serial: number): { readonly serials: Float64Array; readonly numbers: Float64Array } {
    const all = Float64Array.from([...this.#pages.keys(), ...this.#evicted.keys()])
    const serials = all.map((number) => this.#numbers.serialOf(number)).filter((other) => other > serial)
    serials.sort()
    return { serials, numbers: serials.map((each) => this.#numbers.numberAt(each)) }
  }

  offsetIn(page: { readonly number: number }, position: Position): number {
    return (position - page.number * PAGE_SPAN) | 0 // V8 must store offsets as integers (decision 0048).
  }

  positionOf(page: { readonly number: number }, offset: number): Position {
    return (page.number * PAGE_SPAN + offset) as Position
  }

  /** Call whenever a page may have become unused. */
  freeIfDone(page: Page): void {
    if (page.liveMessages > 0 || !page.sealed || page.unsyncedExtents > 0 || page.number === 0) return
    page.spill?.release()
    this.#remove(page)
  }

  /** Call about once a second. Returns slabs that have been unused for several calls to the operating system. */
  releaseUnused(): void {
    this.buffers.releaseUnused()
    const spare = this.isPoolUnused ? this.#freePages : this.#sparePages - RESIDENT_PAGES_MIN
    this.#unusedCalls += 1
    this.#idleCalls = spare > 0 ? this.#idleCalls + 1 : 0
    if (this.#idleCalls >= IDLE_CALLS) this.#releaseSlabs(spare)
    this.#sparePages = this.#freePages
  }

  #releaseSlabs(pagesMax: number): void {
    let left = pagesMax
    const gone = new Set<Slab>()
    for (const slab of this.#slabs) {
      if (gone.size === RELEASED_SLABS_MAX) break
      if (slab.freePages < slab.cutPages || slab.cutPages > left) continue
      left -= slab.cutPages
      this.#freePages -= slab.cutPages
      this.#bytes -= slab.cutPages * this.#pageBytes
      slab.release()
      gone.add(slab)
    }
    this.#slabs = this.#slabs.filter((slab) => !gone.has(slab))
  }

  #addSlab(): Slab {
    const slab = new Slab(this.#pageBytes)
    this.#slabs = [...this.#slabs, slab]
    return slab
  }

  #common(): Page {
    this.#unusedCalls = 0
    const slab = this.#slabs.find(({ hasCapacity }) => hasCapacity) ?? this.#addSlab()
    if (slab.freePages > 0) {
      this.#freePages -= 1
      this.#sparePages = Math.min(this.#sparePages, this.#freePages)
    } else this.#bytes += this.#pageBytes
    return slab.take()
  }

  #exact(buffer: Buffer, isSingle: boolean): Page {
    this.#bytes += buffer.length
    return new Page(buffer, undefined, isSingle)
  }

  #add(page: Page, number: number, segment: Segment | undefined): Page {
    page.begin(number, segment)
    this.#pages.set(number, page)
    if (segment !== undefined) this.pagesOf(segment).inMemory.add(page)
    return page
  }

  #remove(page: Page): void {
    this.#pages.delete(page.number)
    if (page.segment !== undefined) this.pagesOf(page.segment).inMemory.delete(page)
    if (this.#latest === page) this.#latest = undefined
    this.#free(page)
  }

  #free(page: Page): void {
    page.end()
    if (page.slab === undefined) {
      this.#bytes -= page.buffer.length
      if (page.isSingle) this.buffers.unpin(page.buffer)
    } else {
      page.slab.putBack(page)
      this.#freePages += 1
    }
  }
}
