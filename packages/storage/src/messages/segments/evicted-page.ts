/**
 * The in-memory index of a paged-out page: its live messages, their offsets, and the head fields that must be available
 * without a disk read.
 */
import { assert } from '@warren/kernel'
import { ENTRY_FLAGS, recordBytesAt } from '../entries/entry.ts'
import type { PageLocation } from './addresses/page-location.ts'
import { EvictedMessages, type HeadFacts, liveState, referencesOf, STATE_LIVE } from './evicted-messages.ts'
import { forEachLive } from './live-entries.ts'
import type { Page } from './page.ts'
import type { Segment } from './segment.ts'
import type { SpillFile } from './spill-file.ts'

interface EvictedPageFacts {
  /** The same number as the page had in memory. */
  readonly number: number
  readonly segment: Segment | undefined
  /** Set if the contents are in a spill file instead of a segment. */
  readonly spill: SpillFile | undefined
  readonly location: PageLocation
  /** The end of the last entry. */
  readonly used: number
  /** The page holds one record that is too large to share a page. */
  readonly isSingle: boolean
  readonly liveBytes: number
  readonly isSummarized: boolean
  /** All messages of the page are damaged, so it is never read back. */
  readonly isDamaged?: boolean
}

export class EvictedPage {
  readonly number: number
  readonly segment: Segment | undefined
  readonly spill: SpillFile | undefined
  readonly location: PageLocation
  readonly used: number
  readonly isSingle: boolean
  readonly isSummarized: boolean
  readonly isDamaged: boolean
  liveMessages: number
  /** An estimate: releasing a paged-out message subtracts the average size. */
  liveBytes: number
  /** The callbacks of the waiting readers. Undefined if no reader is waiting. */
  awaited: (() => void)[] | undefined = undefined
  /** Also true while a failed read waits for its retry. */
  isReading = false
  failedReads = 0
  /** This object is obsolete: the page is in memory again, or has no live message. */
  isReplaced = false
  readonly #messages: EvictedMessages

  constructor(facts: EvictedPageFacts, messages: EvictedMessages) {
    this.number = facts.number
    this.segment = facts.segment
    this.spill = facts.spill
    this.location = facts.location
    this.location.end()
    this.used = facts.used
    this.isSingle = facts.isSingle
    this.isSummarized = facts.isSummarized
    this.isDamaged = facts.isDamaged === true
    this.liveMessages = messages.size
    this.liveBytes = facts.liveBytes
    this.#messages = messages
  }

  /** The page must be on disk. O(entries), about 50 µs. */
  static of(page: Page): EvictedPage {
    const messages = new EvictedMessages(page.liveMessages)
    forEachLive(page, (at, head) => {
      const { view } = page
      const flags = view.getUint8(at + ENTRY_FLAGS)
      messages.add(at, page.referencesAt(at), flags, page.buffer, head, recordBytesAt(view, at))
    })
    return new EvictedPage(page, messages.end())
  }

  /** Moves damaged messages to a new page. `offsets` must be ascending and refer to live messages. */
  quarantine(number: number, offsets: readonly number[]): EvictedPage {
    const messages = this.#messages
    const slots = offsets.map((offset) => this.#live(offset))
    const isAll = slots.length === this.liveMessages
    const liveBytes = isAll ? this.liveBytes : Math.floor(this.liveBytes / this.liveMessages) * slots.length
    const { segment, spill, location, used, isSingle, isSummarized } = this
    const facts = { number, segment, spill, location, used, isSingle, isSummarized, liveBytes, isDamaged: true }
    const quarantined = new EvictedPage(facts, messages.pick(slots))
    for (const i of slots) messages.setState(i, 0)
    this.liveMessages -= slots.length
    this.liveBytes -= liveBytes
    return quarantined
  }

  isLive(offset: number): boolean {
    const i = this.#messages.find(offset)
    return i >= 0 && (this.#messages.stateAt(i) & STATE_LIVE) !== 0
  }

  /** An upper bound for the end of the message at `offset`: the next offset that was live at eviction, or `used`. */
  endOf(offset: number): number {
    const next = this.#messages.find(offset) + 1
    return next > 0 && next < this.#messages.size ? this.#messages.offsetAt(next) : this.used
  }

  /** As in `Page`. */
  referencesAt(offset: number): number {
    return referencesOf(this.#messages.stateAt(this.#live(offset)))
  }

  setReferences(offset: number, references: number): void {
    this.#messages.setState(this.#live(offset), liveState(references))
  }

  /** Returns the estimated size of the message. */
  markDead(offset: number): number {
    this.#messages.setState(this.#live(offset), 0)
    const bytes = this.liveMessages === 1 ? this.liveBytes : Math.floor(this.liveBytes / this.liveMessages)
    this.liveMessages -= 1
    this.liveBytes -= bytes
    return bytes
  }

  recordBytesOf(offset: number): number {
    return this.#messages.recordBytesAt(this.#live(offset))
  }

  readHead(offset: number, head: HeadFacts): void {
    this.#messages.read(this.#live(offset), head)
  }

  /** Visits the messages in offset order. */
  forEachLive(take: (offset: number, references: number) => void): void {
    const messages = this.#messages
    for (let i = 0; i < messages.size; i += 1) {
      const state = messages.stateAt(i)
      if ((state & STATE_LIVE) !== 0) take(messages.offsetAt(i), referencesOf(state))
    }
  }

  #live(offset: number): number {
    const i = this.#messages.find(offset)
    assert(i >= 0 && (this.#messages.stateAt(i) & STATE_LIVE) !== 0, 'a position outlived its message')
    return i
  }
}
