/**
 * Counts the references of the messages that have had more than one. A message's page holds its count in one byte, in
 * memory or paged out, so a backlog in several queues needs no table with an entry for each message. Only the references
 * beyond `PAGE_REFERENCES_MAX` are in such a table, where the many queues of a message share the cost of its entry.
 */
import { NumberMap, type Position, present } from '@warren/kernel'
import type { EvictedPage } from './evicted-page.ts'
import { PAGE_REFERENCES_MAX, type Page } from './page.ts'
import type { PageStore } from './page-store.ts'

export class ReferenceCounts {
  readonly #pages: PageStore
  /** Current position -> the references that its page cannot count. */
  readonly #overflow = new NumberMap()
  #extra = 0
  #extraUnlogged = 0

  constructor(pages: PageStore) {
    this.#pages = pages
  }

  /** The references of all messages beyond their first. */
  get extra(): number {
    return this.#extra
  }

  /** The part of `extra` that belongs to messages without a segment. */
  get extraUnlogged(): number {
    return this.#extraUnlogged
  }

  /** Hot. Adds references to the live message whose current position is `now`. */
  add(now: Position, references: number): void {
    const page = present(this.#pages.find(now) ?? this.#pages.findEvicted(now), 'a position outlived its message')
    const start = this.#pages.offsetIn(page, now)
    const total = Math.max(1, page.referencesAt(start)) + references
    page.setReferences(start, Math.min(total, PAGE_REFERENCES_MAX))
    if (total > PAGE_REFERENCES_MAX)
      this.#overflow.set(now, (this.#overflow.get(now) ?? 0) + total - PAGE_REFERENCES_MAX)
    this.#extra += references
    if (page.segment === undefined) this.#extraUnlogged += references
  }

  /** Hot. Drops a reference of the message at `start` in `page`. Returns false, without effect, if it is the last. */
  dropExtra(page: Page | EvictedPage, start: number, now: Position): boolean {
    const references = page.referencesAt(start)
    if (references <= 1) return false
    this.#extra -= 1
    if (page.segment === undefined) this.#extraUnlogged -= 1
    const overflow = references === PAGE_REFERENCES_MAX ? this.#overflow.get(now) : undefined
    if (overflow === undefined) page.setReferences(start, references - 1)
    else if (overflow > 1) this.#overflow.set(now, overflow - 1)
    else this.#overflow.delete(now)
    return true
  }

  /** Gives the count of the message at `start` in `from` to its copy. Call it before `moved`. */
  copy(from: Page | EvictedPage, start: number, to: Page, toStart: number): void {
    const references = from.referencesAt(start)
    to.setReferences(toStart, references)
    if (references <= 1) return
    const extra = references - 1 + (this.#overflow.get(this.#pages.positionOf(from, start)) ?? 0)
    if (from.segment === undefined) this.#extraUnlogged -= extra
    if (to.segment === undefined) this.#extraUnlogged += extra
  }

  /** Call when a message has moved, and its new page has been given the count of the old one. */
  moved(old: Position, now: Position): void {
    const overflow = this.#overflow.get(old)
    if (overflow === undefined) return
    this.#overflow.delete(old)
    this.#overflow.set(now, overflow)
  }
}
