/**
 * All chunks by number, in memory or away on disk, and the free ones. A chunk number is never given out twice, so a position that outlives
 * its message is found out.
 */
import { assert, type Position } from '@warren/kernel'
import { EvictedPage } from './evicted-page.ts'
import { Page } from './page.ts'
import type { Segment } from './segment.ts'
import { SLAB_PAGES, Slab } from './slab.ts'

/** Offsets take the low 22 bits of a position: chunks are at most 4 MiB, but for those of a single record. */
const PAGE_SPAN = 4194304
/** A record above this has a chunk of its own, so that it does not leave the rest of a common one unused. */
const POOLED_RECORD_BYTES_MAX = 65536
/** Free chunks that are kept at least: fresh pages cost more than the copy into them. */
const RESIDENT_PAGES_MIN = 32
/** Calls of `letGo` in a row that found some to spare before it does anything: a backlog comes and goes within seconds. */
const CALM_CALLS = 5
/** Let go at a time: each takes 1 to 2 ms. */
const LET_GO_SLABS_MAX = 8

export class PageStore {
  readonly #pageBytes: number
  readonly #pages = new Map<number, Page>()
  readonly #away = new Map<number, EvictedPage>()
  #awayLiveBytes = 0
  /** Oldest first. The older ones are filled first, so that the others become free. */
  #slabs: readonly Slab[] = []
  #freePages = 0
  /** So many were free all the time since the last `letGo`. */
  #sparePages = 0
  #calmCalls = 0
  #nextNumber = 1
  #bytes = 0
  /** Consecutive look-ups mostly fall into one chunk. */
  #latest: Page | undefined = undefined

  constructor(pageBytes: number) {
    assert(pageBytes <= PAGE_SPAN, 'a chunk is at most 4 MiB')
    this.#pageBytes = pageBytes
  }

  /** Bytes of the chunks in use and of the free ones. */
  get bytes(): number {
    return this.#bytes
  }

  /** Bytes of the chunks in use. */
  get usedBytes(): number {
    return this.#bytes - this.#freePages * this.#pageBytes
  }

  /** Whether any is away. */
  get hasPagedOut(): boolean {
    return this.#away.size > 0
  }

  /** Of the messages in those that are away. */
  get awayLiveBytes(): number {
    return this.#awayLiveBytes
  }

  /** Chunks in memory. */
  get size(): number {
    return this.#pages.size
  }

  get pageBytes(): number {
    return this.#pageBytes
  }

  /** What goes back to the system in one piece. */
  get slabBytes(): number {
    return this.#pageBytes * SLAB_PAGES
  }

  /** The largest record that shares a chunk with others. */
  get sharedRecordBytesMax(): number {
    return Math.min(POOLED_RECORD_BYTES_MAX, this.#pageBytes)
  }

  take(segment: Segment | undefined): Page {
    return this.#add(this.#common(), this.newNumber(), segment)
  }

  /** A chunk of exactly `bytes`; `single` when one record will fill it. Never used again. */
  takeExact(bytes: number, segment: Segment | undefined, use: 'exact' | 'single'): Page {
    return this.#add(this.#exact(bytes, use === 'single'), this.newNumber(), segment)
  }

  /** Memory for what is read back; `return` or `comeBack` follows. */
  lend({ used, isSingle }: EvictedPage): Page {
    return isSingle || used > this.#pageBytes || used * 2 < this.#pageBytes
      ? this.#exact(used, isSingle)
      : this.#common()
  }

  /** Nobody needs any more what was to be read into it. */
  return(page: Page): void {
    this.#free(page)
  }

  /** Its contents are in `page` now, up to `used`. */
  comeBack(away: EvictedPage, page: Page): void {
    const { used } = page
    this.#away.delete(away.number)
    this.#awayLiveBytes -= away.liveBytes
    away.segment?.evictedPages.delete(away)
    this.#add(page, away.number, away.segment)
    page.used = used
    page.sealed = true
    page.place = away.place
    page.passing = away.passing
    page.isSummarized = away.isSummarized
  }

  /** For a chunk; never given out twice. */
  newNumber(): number {
    this.#nextNumber += 1
    return this.#nextNumber - 1
  }

  /** Its contents, which are on disk, leave memory. */
  leave(page: Page): void {
    if (!page.isSummarized) page.isSummarized = page.segment?.summary?.addPage(page) === true
    this.addAway(EvictedPage.of(page))
    this.#remove(page)
  }

  /** One that is only on disk, under a number that `newNumber` gave. */
  addAway(away: EvictedPage): void {
    this.#away.set(away.number, away)
    this.#awayLiveBytes += away.liveBytes
    away.segment?.evictedPages.add(away)
  }

  /** As `EvictedPage.setApart`. */
  setApart(away: EvictedPage, offsets: readonly number[]): EvictedPage {
    const apart = away.setApart(this.newNumber(), offsets)
    this.#awayLiveBytes -= apart.liveBytes // They are only counted elsewhere.
    this.addAway(apart)
    if (apart.passing !== undefined) apart.passing.pages += 1
    return apart
  }

  countAwayMessages(): number {
    let messages = 0
    for (const away of this.#away.values()) messages += away.liveMessages
    return messages
  }

  findAway(position: Position): EvictedPage | undefined {
    return this.#away.get(Math.floor(position / PAGE_SPAN))
  }

  /** A message in it was released, which counted for so many octets. */
  releasedAway(away: EvictedPage, bytes: number): void {
    this.#awayLiveBytes -= bytes
    if (away.liveMessages > 0) return
    this.#away.delete(away.number)
    away.segment?.evictedPages.delete(away)
    away.passing?.release()
  }

  /** Undefined when the chunk is gone: the message there was released, or moved. */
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

  /** In the order in which they were taken; may be iterated while chunks come and go. */
  all(): MapIterator<Page> {
    return this.#pages.values()
  }

  /** The offset in the chunk that `find` gave for this position. */
  offsetIn(page: { readonly number: number }, position: Position): number {
    return position - page.number * PAGE_SPAN
  }

  positionOf(page: { readonly number: number }, offset: number): Position {
    return (page.number * PAGE_SPAN + offset) as Position
  }

  /** Called whenever a chunk might have become useless. */
  freeIfDone(page: Page): void {
    if (page.liveMessages > 0 || !page.sealed || page.unsyncedExtents > 0 || page.number === 0) return
    page.passing?.release()
    this.#remove(page)
  }

  /** To be called each second or so: gives back to the system what nobody has needed for some calls. */
  letGo(): void {
    const spare = this.#sparePages - RESIDENT_PAGES_MIN
    this.#calmCalls = spare > 0 ? this.#calmCalls + 1 : 0
    if (this.#calmCalls >= CALM_CALLS) this.#releaseSlabs(spare)
    this.#sparePages = this.#freePages
  }

  #releaseSlabs(pagesMax: number): void {
    let left = pagesMax
    const gone = new Set<Slab>()
    for (const slab of this.#slabs) {
      if (gone.size === LET_GO_SLABS_MAX) break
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
    const slab = this.#slabs.find(({ hasRoom }) => hasRoom) ?? this.#addSlab()
    if (slab.freePages > 0) {
      this.#freePages -= 1
      this.#sparePages = Math.min(this.#sparePages, this.#freePages)
    } else this.#bytes += this.#pageBytes
    return slab.take()
  }

  #exact(bytes: number, isSingle: boolean): Page {
    this.#bytes += bytes
    return new Page(Buffer.allocUnsafeSlow(bytes), undefined, isSingle)
  }

  #add(page: Page, number: number, segment: Segment | undefined): Page {
    page.begin(number, segment)
    this.#pages.set(number, page)
    segment?.pages.add(page)
    return page
  }

  #remove(page: Page): void {
    this.#pages.delete(page.number)
    page.segment?.pages.delete(page)
    if (this.#latest === page) this.#latest = undefined
    this.#free(page)
  }

  #free(page: Page): void {
    page.end()
    if (page.slab === undefined) this.#bytes -= page.buffer.length
    else {
      page.slab.putBack(page)
      this.#freePages += 1
    }
  }
}
