/**
 * What memory keeps of a chunk whose contents are only on disk: which messages in it are live, where they begin, and what their heads say
 * that somebody may have to know at once.
 */
import { assert } from '@warren/kernel'
import { ENTRY_COUNT, ENTRY_FLAGS, ENTRY_KIND, KIND_MESSAGE, MESSAGE_TARGETS, TARGET_BYTES } from '../entries/entry.ts'
import { AwayMessages, type HeadFacts, MARK_LIVE, MARK_SHARED } from './away-messages.ts'
import type { Page } from './page.ts'
import type { PageLocation } from './page-location.ts'
import type { PassingFile } from './passing-files.ts'
import type { Segment } from './segment.ts'

interface EvictedPageFacts {
  /** As of a chunk in memory. */
  readonly number: number
  readonly segment: Segment | undefined
  /** Set when it lies there, and not in its segment. */
  readonly passing: PassingFile | undefined
  readonly place: PageLocation
  /** Up to the end of its last entry. */
  readonly used: number
  /** It holds one record, too large to share a chunk. */
  readonly isSingle: boolean
  readonly liveBytes: number
  readonly isSummarized: boolean
  /** None of its messages is as it was written: it never comes back. */
  readonly isDamaged?: boolean
}

export class EvictedPage {
  readonly number: number
  readonly segment: Segment | undefined
  readonly passing: PassingFile | undefined
  readonly place: PageLocation
  readonly used: number
  readonly isSingle: boolean
  readonly isSummarized: boolean
  readonly isDamaged: boolean
  liveMessages: number
  /** Of a message that was released while it was away, the average counted. */
  liveBytes: number
  /** Who is told when it has come; undefined while nobody has asked for it. */
  awaited: (() => void)[] | undefined = undefined
  /** Now, or again once the disk has failed to. */
  isReading = false
  failedReads = 0
  /** It is in memory again, or nobody needs it: another object stands for it. */
  isBack = false
  readonly #messages: AwayMessages

  constructor(facts: EvictedPageFacts, messages: AwayMessages) {
    this.number = facts.number
    this.segment = facts.segment
    this.passing = facts.passing
    this.place = facts.place
    this.place.end()
    this.used = facts.used
    this.isSingle = facts.isSingle
    this.isSummarized = facts.isSummarized
    this.isDamaged = facts.isDamaged === true
    this.liveMessages = messages.size
    this.liveBytes = facts.liveBytes
    this.#messages = messages
  }

  /** Of a chunk that has a place on disk. O(entries), some 50 µs. */
  static of(page: Page): EvictedPage {
    const messages = new AwayMessages(page.liveMessages)
    forEachLive(page, (at, head) => {
      messages.add(at, page.isShared(at), page.view.getUint8(at + ENTRY_FLAGS), page.buffer, head)
    })
    return new EvictedPage(page, messages.end())
  }

  /** These messages, which are live and ascend, are damaged: from now on they are in a chunk of their own. */
  setApart(number: number, offsets: readonly number[]): EvictedPage {
    const messages = this.#messages
    const places = offsets.map((offset) => this.#live(offset))
    const isAll = places.length === this.liveMessages
    const liveBytes = isAll ? this.liveBytes : Math.floor(this.liveBytes / this.liveMessages) * places.length
    const { segment, passing, place, used, isSingle, isSummarized } = this
    const facts = { number, segment, passing, place, used, isSingle, isSummarized, liveBytes, isDamaged: true }
    const apart = new EvictedPage(facts, messages.pick(places))
    for (const i of places) messages.mark(i, 0)
    this.liveMessages -= places.length
    this.liveBytes -= liveBytes
    return apart
  }

  isLive(offset: number): boolean {
    return this.#has(offset, MARK_LIVE)
  }

  /** Behind the message that begins at `offset`: where the next one does that was live when the chunk left, or the end. */
  endOf(offset: number): number {
    const next = this.#messages.find(offset) + 1
    return next > 0 && next < this.#messages.size ? this.#messages.offsetAt(next) : this.used
  }

  isShared(offset: number): boolean {
    return this.#has(offset, MARK_SHARED)
  }

  markShared(offset: number): void {
    this.#messages.mark(this.#live(offset), MARK_LIVE | MARK_SHARED)
  }

  /** The octets that it counted for. */
  markDead(offset: number): number {
    this.#messages.mark(this.#live(offset), 0)
    const bytes = this.liveMessages === 1 ? this.liveBytes : Math.floor(this.liveBytes / this.liveMessages)
    this.liveMessages -= 1
    this.liveBytes -= bytes
    return bytes
  }

  readHead(offset: number, head: HeadFacts): void {
    this.#messages.read(this.#live(offset), head)
  }

  /** Ascending. */
  forEachLive(take: (offset: number, isShared: boolean) => void): void {
    const messages = this.#messages
    for (let i = 0; i < messages.size; i += 1) {
      const mark = messages.markAt(i)
      if ((mark & MARK_LIVE) !== 0) take(messages.offsetAt(i), (mark & MARK_SHARED) !== 0)
    }
  }

  #has(offset: number, mark: number): boolean {
    const i = this.#messages.find(offset)
    return i >= 0 && (this.#messages.markAt(i) & mark) !== 0
  }

  #live(offset: number): number {
    const i = this.#messages.find(offset)
    assert(i >= 0 && (this.#messages.markAt(i) & MARK_LIVE) !== 0, 'a position outlived its message')
    return i
  }
}

/** Ascending; `head`: where the message's head begins. */
export function forEachLive(page: Page, take: (at: number, head: number) => void): void {
  const { view } = page
  let left = page.liveMessages
  for (let at = 0; left > 0; at += view.getUint32(at)) {
    if (view.getUint8(at + ENTRY_KIND) !== KIND_MESSAGE || !page.isLive(at)) continue
    take(at, at + MESSAGE_TARGETS + view.getUint16(at + ENTRY_COUNT) * TARGET_BYTES)
    left -= 1
  }
}
