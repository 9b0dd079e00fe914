/**
 * Keeps message contents within the memory budget by paging out the least recently used pages. Pages near consumers
 * stay in memory, while an idle backlog costs a few bytes per message.
 *
 * This is the clock algorithm: a page that was accessed since the hand last passed it is spared once.
 */

import { ENTRY_LAYOUT } from '../entries/entry.ts'
import type { Page } from '../segments/page.ts'
import type { PageStore } from '../segments/page-store.ts'
import type { PassingFiles } from '../segments/spill-files.ts'

/** Pages evicted per step, at about 50 µs each. One written block does not span more pages than this. */
const LEAVING_MAX = 16
/** The limits for the periodic step. Eviction visits every message, so the number of messages is limited too. */
const RESTING = { pages: 64, messages: 65_536 }
const LOOKS_MAX = 1024
/** A reader accesses a page in the turn in which it arrives, or not at all, so two periodic calls are enough. */
export const AWAITED_CALLS = 2
/** The share of the budget that idle pages may keep. */
const REST_SHARE = 1 / 8
/** Pages per write to a spill file. */
const PASSING_MAX = 8

export class MemoryBudget {
  readonly #pages: PageStore
  readonly #passing: PassingFiles
  readonly #bytes: number
  #hand: MapIterator<Page> | undefined = undefined

  constructor(pages: PageStore, passing: PassingFiles, bytes: number) {
    this.#pages = pages
    this.#passing = passing
    this.#bytes = bytes
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Call about once a second. Gradually evicts idle pages, so that an idle node uses little memory. */
  rest(): void {
    for (const page of this.#pages.all()) if (page.awaited > 0) page.awaited -= 1
    // The remains of a backlog are scattered over its slabs and would prevent all of them from being freed.
    const restBytes = this.#bytes * REST_SHARE
    const isScattered = this.#pages.bytes > restBytes + this.#pages.slabBytes
    this.step(isScattered ? 0 : restBytes, RESTING.pages, RESTING.messages)
  }

  /** Cheap while usage is within the budget. */
  step(bytes = this.#bytes, leavingMax = LEAVING_MAX, messagesMax = Number.POSITIVE_INFINITY): void {
    const pages = this.#pages
    const passing: Page[] = []
    let left = leavingMax
    let messages = 0
    for (let looks = Math.min(LOOKS_MAX, 2 * pages.size); looks > 0 && left > 0; looks -= 1) {
      if (messages >= messagesMax) break
      if (pages.usedBytes - passing.length * pages.pageBytes <= bytes) break
      const page = this.#next()
      if (page === undefined || !mayLeave(page)) continue
      if (page.isTouched) {
        page.isTouched = false
        continue
      }
      messages += isOnDisk(page) ? page.liveMessages : 0
      if (isOnDisk(page)) pages.leave(page)
      else if (!this.#passing.isBusy && passing.length < PASSING_MAX && !passing.includes(page)) passing.push(page)
      else continue
      left -= 1
    }
    if (passing.length > 0) this.#passing.write(passing)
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

function mayLeave(page: Page): boolean {
  return page.sealed && page.unsyncedExtents === 0 && page.liveMessages > 0 && page.awaited === 0
}

/** Whether the page's entries are on disk in the same format as in memory. */
function isOnDisk(page: Page): boolean {
  return page.passing !== undefined || (page.segment?.layout === ENTRY_LAYOUT && !page.place.isEmpty)
}
