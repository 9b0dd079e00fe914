/**
 * Keeps message contents within the memory budget by paging out the least recently used pages. Pages near consumers
 * stay in memory, while an idle backlog costs a few bytes per message.
 *
 * This is the clock algorithm: a page that was accessed since the hand last passed it is spared once.
 */

import { ENTRY_LAYOUT } from '../entries/entry.ts'
import type { Page } from '../segments/page.ts'
import type { PageStore } from '../segments/page-store.ts'
import type { SpillFiles } from '../segments/spill-files.ts'

/** Pages evicted per step, at about 50 µs each. One written block does not span more pages than this. */
const EVICTIONS_MAX = 16
/** The limits for the periodic step. Eviction visits every message, so the number of messages is limited too. */
const IDLE_LIMITS = { pages: 64, messages: 65_536 }
const VISITS_MAX = 1024
/** A reader accesses a page in the turn in which it arrives, or not at all, so two periodic calls are enough. */
export const AWAITED_CALLS = 2
/** The share of the budget that idle pages may keep. */
const IDLE_SHARE = 1 / 8
/** Pages per write to a spill file. */
const SPILL_PAGES_MAX = 8

export class MemoryBudget {
  bytes: number
  readonly #pages: PageStore
  readonly #spill: SpillFiles
  #hand: MapIterator<Page> | undefined = undefined

  constructor(pages: PageStore, spill: SpillFiles, bytes: number) {
    this.#pages = pages
    this.#spill = spill
    this.bytes = bytes
  }

  /** Call about once a second. Gradually evicts idle pages, so that an idle node uses little memory. */
  maintain(): void {
    for (const page of this.#pages.all()) if (page.awaited > 0) page.awaited -= 1
    // The remains of a backlog are scattered over its slabs and would prevent all of them from being freed.
    const idleBytes = this.bytes * IDLE_SHARE
    const isScattered = this.#pages.bytes > idleBytes + this.#pages.slabBytes
    this.step(isScattered ? 0 : idleBytes, IDLE_LIMITS.pages, IDLE_LIMITS.messages)
  }

  /** Cheap while usage is within the budget. */
  step(bytes = this.bytes, evictionsMax = EVICTIONS_MAX, messagesMax = Number.POSITIVE_INFINITY): void {
    const pages = this.#pages
    const spill: Page[] = []
    let left = evictionsMax
    let messages = 0
    for (let visits = Math.min(VISITS_MAX, 2 * pages.size); visits > 0 && left > 0; visits -= 1) {
      if (messages >= messagesMax) break
      if (pages.usedBytes - spill.length * pages.pageBytes <= bytes) break
      const page = this.#next()
      if (page === undefined || !isEvictable(page)) continue
      if (page.isTouched) {
        page.isTouched = false
        continue
      }
      messages += isOnDisk(page) ? page.liveMessages : 0
      if (isOnDisk(page)) pages.pageOut(page)
      else if (!this.#spill.isBusy && spill.length < SPILL_PAGES_MAX && !spill.includes(page)) spill.push(page)
      else continue
      left -= 1
    }
    if (spill.length > 0) this.#spill.write(spill)
  }

  /** Pages out a page ahead of its turn, unless it is in use or would have to be written first. */
  pageOutIfOnDisk(page: Page): void {
    if (isEvictable(page) && isOnDisk(page)) this.#pages.pageOut(page)
  }

  /** Returns undefined when the hand wraps around. */
  #next(): Page | undefined {
    this.#hand ??= this.#pages.all()
    const next = this.#hand.next()
    if (next.done !== true) return next.value
    this.#hand = undefined
    return undefined
  }
}

function isEvictable(page: Page): boolean {
  return page.sealed && page.unsyncedExtents === 0 && page.liveMessages > 0 && page.awaited === 0
}

/** Whether the page's entries are on disk in the same format as in memory. */
function isOnDisk(page: Page): boolean {
  return page.spill !== undefined || (page.segment?.layout === ENTRY_LAYOUT && !page.location.isEmpty)
}
