/**
 * Pages out the pages that a reader of a whole backlog has passed. The reader needs each message once, and would
 * otherwise fill the memory budget and displace the pages of consumers.
 */
import type { Position } from '@warren/kernel'
import type { PageStore } from '../segments/page-store.ts'
import type { MemoryBudget } from './memory-budget.ts'

export class SinglePass {
  readonly #pages: PageStore
  readonly #budget: MemoryBudget
  /** One position in each page that has been passed. */
  readonly #passed: Position[] = []
  /** The current page: its number, a position in it, and how many more visits make it count as passed. */
  #number = 0
  #position: Position | undefined = undefined
  #visitsLeft = 0

  constructor(pages: PageStore, budget: MemoryBudget) {
    this.#pages = pages
    this.#budget = budget
  }

  /** The reader has copied this message. */
  visit(position: Position): void {
    const page = this.#pages.hasPagedOut ? this.#pages.find(position) : undefined
    if (page === undefined) return
    if (page.number !== this.#number) {
      if (this.#position !== undefined && this.#visitsLeft <= 0) this.#passed.push(this.#position)
      this.#number = page.number
      this.#position = position
      // A page that mostly belongs to other queues stays, or it would be read again for each of them.
      this.#visitsLeft = page.liveMessages / 2
    }
    this.#visitsLeft -= 1
  }

  /** Call in a later turn than `visit`, because a fetched message must stay in memory until its turn ends. */
  pageOutPassed(): void {
    for (const position of this.#passed.splice(0)) {
      const page = this.#pages.peek(position)
      if (page !== undefined) this.#budget.pageOutIfOnDisk(page)
    }
  }
}
