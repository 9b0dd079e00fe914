/**
 * Maps message indexes to a position and 32 bits of metadata, at 12 bytes per slot and without an object per message.
 * Indexes are mostly consecutive, so they are stored in table pages of 128 slots (unrelated to the message log's
 * pages). Consecutive operations touch adjacent memory, and a large table grows and shrinks a page at a time, without
 * rehashing its entries. `set` and `take` are O(1).
 */
import { assert } from '../assert.ts'
import { NumberMap } from './number-map.ts'

const PAGE_SLOTS = 128
const EMPTY = -1
/** Free pages pooled across all tables: 400 KB. */
const SPARE_PAGES_MAX = 256

/** Pages per ArrayBuffer. Each ArrayBuffer costs the garbage collector as much as a few hundred messages. */
const PIECE_PAGES = 32
const PIECE_SLOTS = PIECE_PAGES * PAGE_SLOTS
const POSITIONS_BYTES = PIECE_SLOTS * Float64Array.BYTES_PER_ELEMENT
const PIECE_BYTES = POSITIONS_BYTES + PIECE_SLOTS * Uint32Array.BYTES_PER_ELEMENT

/** Pages per batch, so that a batch fits in the CPU cache. */
const BATCH_PAGES = 32

/** Messages in ascending index order. Batches avoid a call per message, which would box numbers beyond 32 bits. */
export interface PositionBatch {
  readonly indexes: Float64Array
  readonly positions: Float64Array
  readonly metas: Uint32Array
}

/** The slots of a piece from `base` on. Views of its own would take five times as much of the heap as the page does. */
class Page {
  readonly positions: Float64Array
  readonly metas: Uint32Array
  readonly base: number
  size = 0

  constructor(positions: Float64Array, metas: Uint32Array, base: number) {
    this.positions = positions.fill(EMPTY, base, base + PAGE_SLOTS)
    this.metas = metas
    this.base = base
  }
}

/** All slots of a spare page are empty. */
const sparePages: Page[] = []
/** The piece that new pages are cut from, and the first slot of the next page. */
const cutting = { positions: new Float64Array(0), metas: new Uint32Array(0), at: 0 }

function newPage(): Page {
  if (cutting.at === cutting.positions.length) {
    const piece = new ArrayBuffer(PIECE_BYTES)
    cutting.positions = new Float64Array(piece, 0, PIECE_SLOTS)
    cutting.metas = new Uint32Array(piece, POSITIONS_BYTES, PIECE_SLOTS)
    cutting.at = 0
  }
  cutting.at += PAGE_SLOTS
  return new Page(cutting.positions, cutting.metas, cutting.at - PAGE_SLOTS)
}

export class PositionTable {
  /** Page number, starting at 1 -> index in `#pages`. */
  #pageIndexes = new NumberMap()
  #pages: (Page | undefined)[] = []
  #freePageIndexes: number[] = []
  #size = 0
  /** The page found last. `#latestNumber` is its number, or 0. */
  #latest: Page | undefined = undefined
  #latestNumber = 0
  /** `#latest` is the only page, and is not in `#pages`. A short queue adds and drops that page for each message. */
  #hasUnlistedPage = false
  /** No page has a number outside this range. Dropping a page does not narrow it, but sorting the pages does. */
  #lowestNumber = 0
  #highestNumber = 0
  /** The result of the last successful `take` or `find`. */
  takenPosition = 0
  takenMeta = 0

  get size(): number {
    return this.#size
  }

  /** `index` must not be present yet. `meta` is an unsigned 32-bit number. */
  set(index: number, position: number, meta: number): void {
    assert(index > 0 && position >= 0, 'an index is a positive integer, a position at least 0')
    const page = this.#page(index) ?? this.#addPage(index)
    const slot = page.base + slotOf(index)
    assert(page.positions[slot] === EMPTY, 'a message is in a table once')
    page.positions[slot] = position
    page.metas[slot] = meta
    page.size += 1
    this.#size += 1
  }

  /** Like `set` for each message, but looks up each page only once. */
  setAll({ indexes, positions, metas }: PositionBatch): void {
    for (let i = 0; i < indexes.length;) {
      const first = indexes[i] as number // i < length, as below.
      assert(first > 0, 'an index is a positive integer')
      const page = this.#page(first) ?? this.#addPage(first)
      const start = first - slotOf(first)
      const from = i
      for (; i < indexes.length && (indexes[i] as number) < start + PAGE_SLOTS; i += 1) {
        const slot = page.base + (((indexes[i] as number) - start) | 0)
        assert(slot >= page.base && page.positions[slot] === EMPTY, 'a message is in a table once, and a batch ascends')
        page.positions[slot] = positions[i] as number
        page.metas[slot] = metas[i] as number
      }
      page.size += i - from
      this.#size += i - from
    }
  }

  /** Removes a message and sets `takenPosition` and `takenMeta`. Returns false if it is not present. */
  take(index: number): boolean {
    const page = this.#page(index)
    if (page === undefined || !this.#load(page, index)) return false
    page.positions[page.base + slotOf(index)] = EMPTY
    page.size -= 1
    this.#size -= 1
    if (page.size === 0) this.#dropPage(index, page)
    return true
  }

  /** Like `take`, but does not remove the message. */
  find(index: number): boolean {
    const page = this.#page(index)
    return page !== undefined && this.#load(page, index)
  }

  has(index: number): boolean {
    const page = this.#page(index)
    return page !== undefined && page.positions[page.base + slotOf(index)] !== EMPTY
  }

  /** Visits the messages in ascending order, without copying. The callback must not modify the table. */
  forEach(take: (index: number, position: number, meta: number) => void): void {
    if (this.#size === 0) return
    for (const number of this.#sortedPageNumbers()) {
      const first = (number - 1) * PAGE_SLOTS
      const { positions, metas, base } = this.#page(first) as Page // The table has a page with that number.
      for (let slot = 0; slot < PAGE_SLOTS; slot += 1) {
        const position = positions[base + slot] as number // `slot` is in bounds.
        if (position !== EMPTY) take(first + slot, position, metas[base + slot] as number)
      }
    }
  }

  /** Empties the table in ascending order; it must not be used meanwhile. Each batch overwrites the previous one. */
  *takeAll(): Generator<PositionBatch, void> {
    const slots = Math.min(this.#size, BATCH_PAGES * PAGE_SLOTS)
    const batch = {
      indexes: new Float64Array(slots),
      positions: new Float64Array(slots),
      metas: new Uint32Array(slots),
    }
    const numbers = this.#sortedPageNumbers()
    for (let from = 0; from < numbers.length; from += BATCH_PAGES) {
      let size = 0
      for (const number of numbers.slice(from, from + BATCH_PAGES)) size = this.#takePage(number, batch, size)
      if (size === slots) {
        yield batch // A view would move a small array out of V8's heap.
        continue
      }
      const { indexes, positions, metas } = batch
      yield {
        indexes: indexes.subarray(0, size),
        positions: positions.subarray(0, size),
        metas: metas.subarray(0, size),
      }
    }
  }

  /** Exchanges the contents of two tables in O(1). */
  swapWith(other: this): void {
    for (const table of [this, other]) table.#listOnlyPage()
    ;[this.#pageIndexes, other.#pageIndexes] = [other.#pageIndexes, this.#pageIndexes]
    ;[this.#pages, other.#pages] = [other.#pages, this.#pages]
    ;[this.#freePageIndexes, other.#freePageIndexes] = [other.#freePageIndexes, this.#freePageIndexes]
    ;[this.#size, other.#size] = [other.#size, this.#size]
    ;[this.#lowestNumber, other.#lowestNumber] = [other.#lowestNumber, this.#lowestNumber]
    ;[this.#highestNumber, other.#highestNumber] = [other.#highestNumber, this.#highestNumber]
    for (const table of [this, other]) {
      table.#latest = undefined
      table.#latestNumber = 0
    }
  }

  /** Visits runs of consecutive indexes in ascending order. Runs may be adjacent. O(pages) if the pages are full. */
  forEachRun(take: (first: number, count: number) => void): void {
    if (this.#size === 0) return
    for (const number of this.#sortedPageNumbers()) {
      const first = (number - 1) * PAGE_SLOTS
      const { positions, base, size } = this.#page(first) as Page // The table has a page with that number.
      if (size === PAGE_SLOTS) take(first, size)
      else for (let slot = 0; slot < PAGE_SLOTS; slot += 1) if (positions[base + slot] !== EMPTY) take(first + slot, 1)
    }
  }

  /**
   * Returns up to `max` indexes from `from` inclusive, in the given direction. O(1) beyond the last page, O(max) if
   * consecutive pages have them, and otherwise O(max + pages log pages).
   */
  near(from: number, isBackwards: boolean, max: number): number[] {
    const lowest = (this.#lowestNumber - 1) * PAGE_SLOTS
    const highest = this.#highestNumber * PAGE_SLOTS - 1
    if (this.#size === 0 || (isBackwards ? from < lowest : from > highest)) return []
    const start = Math.min(Math.max(from, lowest), highest)
    const adjacent = this.#collect(this.#adjacentPageNumbers(start, isBackwards), from, isBackwards, max)
    if (adjacent.length === max || adjacent.length === this.#size) return adjacent
    const numbers = this.#sortedPageNumbers()
    return this.#collect(isBackwards ? numbers.reverse() : numbers, from, isBackwards, max)
  }

  /** The page of `from` and its neighbours in one direction, up to the first gap. */
  *#adjacentPageNumbers(from: number, isBackwards: boolean): Iterable<number> {
    const step = isBackwards ? -PAGE_SLOTS : PAGE_SLOTS
    for (let at = from; at >= 0 && Number.isSafeInteger(at) && this.#page(at) !== undefined; at += step)
      yield pageNumber(at)
  }

  #collect(numbers: Iterable<number>, from: number, isBackwards: boolean, max: number): number[] {
    const found: number[] = []
    for (const number of numbers) {
      const first = (number - 1) * PAGE_SLOTS
      if (isBackwards ? first > from : first + PAGE_SLOTS <= from) continue
      const { positions, base } = this.#page(first) as Page // The table has a page with that number.
      for (let at = 0; at < PAGE_SLOTS; at += 1) {
        if (found.length === max) return found
        const slot = isBackwards ? PAGE_SLOTS - 1 - at : at
        const index = first + slot
        if (positions[base + slot] !== EMPTY && (isBackwards ? index <= from : index >= from)) found.push(index)
      }
    }
    return found
  }

  sortedIndexes(): Float64Array {
    const all = new Float64Array(this.#size)
    let filled = 0
    this.forEach((index) => {
      all[filled] = index
      filled += 1
    })
    return all
  }

  /** Moves a page's messages into the batch at offset `filled`, and returns the new offset. */
  #takePage(number: number, { indexes, positions, metas }: PositionBatch, filled: number): number {
    const first = (number - 1) * PAGE_SLOTS
    const page = this.#page(first) as Page // The table has a page with that number.
    let at = filled
    for (let slot = 0; slot < PAGE_SLOTS; slot += 1) {
      const position = page.positions[page.base + slot] as number // `slot` is in bounds.
      if (position === EMPTY) continue
      indexes[at] = first + slot
      positions[at] = position
      metas[at] = page.metas[page.base + slot] as number
      at += 1
    }
    page.positions.fill(EMPTY, page.base, page.base + PAGE_SLOTS)
    this.#size -= page.size
    page.size = 0
    this.#dropPage(first, page)
    return at
  }

  #load(page: Page, index: number): boolean {
    const slot = page.base + slotOf(index)
    const position = page.positions[slot] as number // `slot` is in bounds.
    if (position === EMPTY) return false
    this.takenPosition = position
    this.takenMeta = page.metas[slot] as number
    return true
  }

  #page(index: number): Page | undefined {
    const number = pageNumber(index)
    if (number === this.#latestNumber) return this.#latest
    if (this.#size === 0 || this.#hasUnlistedPage) return undefined
    const pageIndex = this.#pageIndexes.get(number)
    if (pageIndex === undefined) return undefined
    this.#latestNumber = number
    this.#latest = this.#pages[pageIndex]
    return this.#latest
  }

  #sortedPageNumbers(): Float64Array {
    this.#listOnlyPage()
    const numbers = this.#pageIndexes.sortedKeys()
    this.#lowestNumber = numbers[0] ?? 0
    this.#highestNumber = numbers.at(-1) ?? 0
    return numbers
  }

  #addPage(index: number): Page {
    const page = sparePages.pop() ?? newPage()
    this.#listOnlyPage()
    this.#latest = page
    const number = pageNumber(index)
    this.#latestNumber = number
    if (this.#size === 0 || number < this.#lowestNumber) this.#lowestNumber = number
    if (this.#size === 0 || number > this.#highestNumber) this.#highestNumber = number
    if (this.#size === 0) this.#hasUnlistedPage = true
    else this.#listLatestPage()
    return page
  }

  #listOnlyPage(): void {
    if (!this.#hasUnlistedPage) return
    this.#hasUnlistedPage = false
    this.#listLatestPage()
  }

  #listLatestPage(): void {
    const pageIndex = this.#freePageIndexes.pop() ?? this.#pages.length
    this.#pages[pageIndex] = this.#latest
    this.#pageIndexes.set(this.#latestNumber, pageIndex)
  }

  #dropPage(index: number, page: Page): void {
    if (!this.#hasUnlistedPage) this.#unlistPage(pageNumber(index))
    this.#hasUnlistedPage = false
    this.#latestNumber = 0
    this.#latest = undefined
    if (sparePages.length < SPARE_PAGES_MAX) sparePages.push(page)
  }

  #unlistPage(number: number): void {
    const pageIndex = this.#pageIndexes.get(number) as number // The page is in the table.
    this.#pageIndexes.delete(number)
    this.#pages[pageIndex] = undefined
    this.#freePageIndexes.push(pageIndex)
  }
}

function pageNumber(index: number): number {
  return Math.floor(index / PAGE_SLOTS) + 1
}

function slotOf(index: number): number {
  return index & (PAGE_SLOTS - 1) // The low bits are correct for indexes beyond 32 bits too.
}
