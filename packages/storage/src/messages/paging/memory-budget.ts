/**
 * Keeps the contents in memory within a budget: chunks that are on disk as they are leave it, those first that nobody has looked at for the
 * longest time. So what consumers are at stays, and what nobody wants for hours takes some octets a message.
 *
 * The hand of a clock goes around all chunks: one that was looked at since it came by last is spared once.
 */

import { ENTRY_LAYOUT } from '../entries/entry.ts'
import type { Page } from '../segments/page.ts'
import type { PageStore } from '../segments/page-store.ts'
import type { PassingFiles } from '../segments/passing-files.ts'

/** In one step: some 50 µs each. A block that is written has no more. */
const LEAVING_MAX = 16
/** The same once a second, where there is no hurry: so of small messages, each of which is looked at, no more than of large ones. */
const RESTING = { pages: 64, messages: 65_536 }
const LOOKS_MAX = 1024
/** Whoever waits for a chunk looks at it in the turn in which it has come, if at all. */
export const AWAITED_CALLS = 2
/** Of the budget: what is left to those that nobody looks at. */
const REST_SHARE = 1 / 8
/** Written to a passing file in one go. */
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

  /** To be called each second or so. What nobody looks at leaves little by little, so that a node at rest is small. */
  rest(): void {
    for (const page of this.#pages.all()) if (page.awaited > 0) page.awaited -= 1
    // What is left of a backlog lies all over the slabs that it took, and would keep them all.
    const restBytes = this.#bytes * REST_SHARE
    const isScattered = this.#pages.bytes > restBytes + this.#pages.slabBytes
    this.step(isScattered ? 0 : restBytes, RESTING.pages, RESTING.messages)
  }

  /** Cheap while there is enough. */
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

  /** Undefined where the hand begins anew. */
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

/** All of it, as it is in memory. */
function isOnDisk(page: Page): boolean {
  return page.passing !== undefined || (page.segment?.layout === ENTRY_LAYOUT && !page.place.isEmpty)
}
