/** Tracks the live messages, in memory or paged out: allocates their entries, counts references and frees pages. */
import {
  assert,
  contentStartOf,
  headArrival,
  headPriority,
  headTtlMs,
  NO_TTL,
  NumberMap,
  type Position,
} from '@warren/kernel'
import {
  ENTRY_COUNT,
  ENTRY_FLAGS,
  FLAG_NUMBERED,
  MESSAGE_TARGETS,
  recordBytesAt,
  TARGET_BYTES,
} from '../entries/entry.ts'
import type { HeadFacts } from './evicted-messages.ts'
import type { EvictedPage } from './evicted-page.ts'
import type { Page } from './page.ts'
import type { PageStore } from './page-store.ts'
import type { ReferenceCounts } from './reference-counts.ts'
import type { Segment, SegmentFile } from './segment.ts'

const OUTLIVED = 'a position outlived its message'

/** The result of `locate`. Each call overwrites the same object. */
export interface LocatedMessage {
  buffer: Buffer
  /** The offset of the head. The content follows it. */
  recordStart: number
  contentStart: number
  contentEnd: number
}

/** `bytesMax` is an upper bound for the entry's size, and `seed` is the seed of its checksum. */
interface DiskExtent {
  readonly file: SegmentFile
  readonly offset: number
  readonly bytesMax: number
  readonly seed: number
}

export interface DiskLocation {
  readonly file: string
  readonly offset: number
}

interface MessageMemoryOptions {
  readonly pages: PageStore
  readonly references: ReferenceCounts
  readonly liveMessages: number
  readonly liveBytes: number
}

export class MessageMemory {
  readonly located: LocatedMessage = { buffer: Buffer.alloc(0), recordStart: 0, contentStart: 0, contentEnd: 0 }
  /** The result of `readHead`. */
  readonly head: HeadFacts = { arrivalMs: 0, ttlMs: NO_TTL, priority: 0, flags: 0 }
  readonly #pages: PageStore
  readonly #references: ReferenceCounts
  /** For moved messages: original position -> current position, and the reverse. */
  readonly #movedTo = new NumberMap()
  readonly #movedFrom = new NumberMap()
  #diskPage: Page | undefined = undefined
  #memoryPage: Page | undefined = undefined
  #liveMessages: number
  /** The live messages without a segment. A restart drops them. */
  #unloggedMessages = 0
  #liveBytes: number

  constructor(options: MessageMemoryOptions) {
    this.#pages = options.pages
    this.#references = options.references
    this.#liveMessages = options.liveMessages
    this.#liveBytes = options.liveBytes
  }

  get liveMessages(): number {
    return this.#liveMessages
  }

  /** Each live message counts once for each of its holders. */
  get references(): number {
    return this.#liveMessages + this.#references.extra
  }

  /** The part of `references` that belongs to messages in the log. */
  get loggedReferences(): number {
    return this.references - this.#unloggedMessages - this.#references.extraUnlogged
  }

  get liveBytes(): number {
    return this.#liveBytes
  }

  get pages(): PageStore {
    return this.#pages
  }

  /**
   * Returns a page of `segment` with space for the entry at `used`. An undefined segment means memory only. For `source`,
   * see `MessageLog.beginMessage`.
   */
  pageFor(segment: Segment | undefined, entryBytes: number, source?: Buffer, sourceEnd = 0): Page {
    if (entryBytes > this.#pages.sharedRecordBytesMax) {
      const page = this.#pages.takeSingle(entryBytes, segment, source, sourceEnd)
      page.sealed = true
      return page
    }
    const page = segment === undefined ? this.#memoryPage : this.#diskPage
    if (page !== undefined) {
      if (page.segment === segment && page.used + entryBytes <= page.buffer.length) return page
      page.sealed = true
      this.#pages.freeIfDone(page)
    }
    const fresh = this.#pages.take(segment)
    if (segment === undefined) this.#memoryPage = fresh
    else this.#diskPage = fresh
    return fresh
  }

  positionOf(page: Page, start: number): Position {
    return this.#pages.positionOf(page, start)
  }

  /** Registers the complete entry from `start` to `end` as a live message with one reference. */
  add(page: Page, start: number, end: number): void {
    page.used = end
    this.#markLive(page, start, end - start)
    this.#liveMessages += 1
    this.#liveBytes += end - start
  }

  retain(position: Position, extraReferences: number): void {
    if (extraReferences > 0) this.#references.add(this.#resolve(position), extraReferences)
  }

  /** Hot. Returns the size of the message's record. */
  release(position: Position): number {
    let now = position
    let page = this.#pages.find(position)
    if (page === undefined || !page.isLive(this.#pages.offsetIn(page, position))) {
      now = this.#resolve(position)
      page = this.#pages.find(now)
      if (page === undefined) return this.#releaseEvicted(this.#evictedAt(now), position, now)
    }
    const start = this.#pages.offsetIn(page, now)
    const recordBytes = recordBytesAt(page.view, start)
    if (this.#references.dropExtra(page, start, now)) return recordBytes
    const bytes = page.view.getUint32(start)
    this.#markDead(page, start, bytes)
    this.#ended(position, now, bytes)
    if (page.liveMessages === 0) this.#pages.freeIfDone(page)
    return recordBytes
  }

  /** The size of the record of a live message, even if it is paged out. */
  recordBytesOf(position: Position): number {
    const now = this.#resolve(position)
    const page = this.#pages.find(now)
    if (page !== undefined) return recordBytesAt(page.view, this.#pages.offsetIn(page, now))

    const evicted = this.#evictedAt(now)
    return evicted.recordBytesOf(this.#pages.offsetIn(evicted, now))
  }

  /** False while the message is paged out. */
  isInMemory(position: Position): boolean {
    if (!this.#pages.hasPagedOut) return true
    const page = this.#pages.find(position)
    if (page?.isLive(this.#pages.offsetIn(page, position))) return true
    return this.#pages.find(this.#resolve(position)) !== undefined
  }

  /** Does not mark the page as recently used. */
  isPagedOut(position: Position): boolean {
    return this.#pages.findEvicted(this.#resolve(position)) !== undefined
  }

  /** Returns undefined if the message is in memory or its page has been freed. */
  evictedPageOf(position: Position): EvictedPage | undefined {
    const now = this.#resolve(position)
    return this.#pages.find(now) === undefined ? this.#pages.findEvicted(now) : undefined
  }

  locate(position: Position): void {
    let now = position
    let page = this.#pages.find(position)
    if (page === undefined || !page.isLive(this.#pages.offsetIn(page, position))) {
      now = this.#resolve(position)
      page = this.#pageAt(now)
    }
    const start = this.#pages.offsetIn(page, now)
    assert(page.isLive(start), OUTLIVED)
    const view = page.view
    const located = this.located
    const recordStart = start + MESSAGE_TARGETS + view.getUint16(start + ENTRY_COUNT) * TARGET_BYTES
    located.buffer = page.buffer
    located.recordStart = recordStart
    located.contentStart = contentStartOf(page.buffer, recordStart)
    located.contentEnd = start + view.getUint32(start)
  }

  /** The entry of a live message that is in memory. */
  entryOf(position: Position): { readonly page: Page; readonly at: number } {
    const now = this.#resolve(position)
    const page = this.#pageAt(now)
    return { page, at: this.#pages.offsetIn(page, now) }
  }

  locationOnDisk(position: Position): DiskLocation | undefined {
    const evicted = this.evictedPageOf(position)
    const file = (evicted?.spill ?? evicted?.segment)?.file
    if (evicted === undefined || file === undefined) return undefined
    const start = this.#pages.offsetIn(evicted, this.#resolve(position))
    return { file: file.name, offset: evicted.location.offsetOf(start) }
  }

  /** Like `locationOnDisk`, with the details needed to read the message. Undefined for a damaged message. */
  extentOnDisk(position: Position): DiskExtent | undefined {
    const evicted = this.evictedPageOf(position)
    const { file, owner } = evicted?.spill ?? evicted?.segment ?? {}
    if (evicted === undefined || evicted.isDamaged || file === undefined || owner === undefined) return undefined
    const start = this.#pages.offsetIn(evicted, this.#resolve(position))
    return { file, offset: evicted.location.offsetOf(start), bytesMax: evicted.endOf(start) - start, seed: owner.seed }
  }

  /** Fills `head` for a live message, even if it is paged out. */
  readHead(position: Position): void {
    const now = this.#resolve(position)
    const page = this.#pages.find(now)
    const { head } = this
    if (page === undefined) {
      const evicted = this.#evictedAt(now)
      evicted.readHead(this.#pages.offsetIn(evicted, now), head)
      return
    }
    const start = this.#pages.offsetIn(page, now)
    assert(page.isLive(start), OUTLIVED)
    const { buffer, view } = page
    const at = start + MESSAGE_TARGETS + view.getUint16(start + ENTRY_COUNT) * TARGET_BYTES
    head.arrivalMs = headArrival(buffer, at)
    head.ttlMs = headTtlMs(buffer, at)
    head.priority = headPriority(buffer, at)
    head.flags = view.getUint8(start + ENTRY_FLAGS)
  }

  isNumbered(position: Position): boolean {
    this.readHead(position)
    return (this.head.flags & FLAG_NUMBERED) !== 0
  }

  /** Replaces an evicted page with `page`, into which its contents have been read. */
  pageIn(evicted: EvictedPage, page: Page): void {
    const { segment, liveBytes } = evicted
    this.#pages.pageIn(evicted, page)
    evicted.forEachLive((offset, references) => {
      page.markLive(offset, page.view.getUint32(offset))
      page.setReferences(offset, references)
    })
    // Correct the estimates for the messages that were released while paged out.
    this.#liveBytes += page.liveBytes - liveBytes
    if (segment !== undefined) segment.liveBytes += page.liveBytes - liveBytes
  }

  /**
   * Records that the live message at `start` in `from` has been copied to `toStart` in `to`. Its original position
   * remains valid through `#movedTo`.
   */
  move(from: Page, start: number, to: Page, toStart: number, toBytes: number): void {
    const fromBytes = from.view.getUint32(start)
    this.#markLive(to, toStart, toBytes)
    this.#references.copy(from, start, to, toStart)
    this.#markDead(from, start, fromBytes)
    this.#liveBytes += toBytes - fromBytes
    this.#moved(this.#pages.positionOf(from, start), this.#pages.positionOf(to, toStart))
  }

  /** Moves damaged messages to a page that is never read back. Their positions remain valid. */
  quarantine(evicted: EvictedPage, offsets: readonly number[]): EvictedPage {
    const quarantined = this.#pages.quarantine(evicted, offsets)
    const { pages } = this
    for (const offset of offsets) this.#moved(pages.positionOf(evicted, offset), pages.positionOf(quarantined, offset))
    return quarantined
  }

  /** DAMAGE-3. The damaged message at `position` becomes the new message at `copy`, which gets all its references. */
  replaceDamaged(position: Position, copy: Position): void {
    const now = this.#resolve(position)
    const evicted = this.#evictedAt(now)
    const start = this.#pages.offsetIn(evicted, now)
    const { page, at } = this.entryOf(copy)
    this.#references.copy(evicted, start, page, at)
    evicted.setReferences(start, 0)
    this.#moved(now, copy)
    this.#releaseEvicted(evicted, now, now)
  }

  /** The original position of the message that is now at `offset` in `page`. */
  firstPositionOf(page: { readonly number: number }, offset: number): Position {
    const now = this.#pages.positionOf(page, offset)
    return (this.#movedFrom.get(now) ?? now) as Position
  }

  /** Call when a disk write from this page has finished. */
  written(page: Page): void {
    page.unsyncedExtents -= 1
    this.#pages.freeIfDone(page)
  }

  /** Call about once a second. Returns unused memory to the operating system. */
  releaseUnused(): void {
    // An open page would keep its whole slab allocated.
    if (this.#pages.isPoolUnused) {
      this.#diskPage = this.#sealIfEmpty(this.#diskPage)
      this.#memoryPage = this.#sealIfEmpty(this.#memoryPage)
    }
    this.#pages.releaseUnused()
  }

  /** Later entries for the disk go to a new page, so that the present one can be paged out. */
  sealDiskPage(): void {
    const page = this.#diskPage
    if (page === undefined) return
    this.#diskPage = undefined
    page.sealed = true
    this.#pages.freeIfDone(page)
  }

  /** Returns the page if it stays open. */
  #sealIfEmpty(page: Page | undefined): Page | undefined {
    if (page === undefined || page.liveMessages > 0) return page
    page.sealed = true
    this.#pages.freeIfDone(page)
    return undefined
  }

  #releaseEvicted(evicted: EvictedPage, position: Position, now: Position): number {
    const start = this.#pages.offsetIn(evicted, now)
    const recordBytes = evicted.recordBytesOf(start)
    if (this.#references.dropExtra(evicted, start, now)) return recordBytes
    const bytes = evicted.markDead(start)
    if (evicted.segment === undefined) this.#unloggedMessages -= 1
    else {
      evicted.segment.liveMessages -= 1
      evicted.segment.liveBytes -= bytes
    }
    this.#ended(position, now, bytes)
    this.#pages.releasedEvicted(evicted, bytes)
    return recordBytes
  }

  #ended(position: Position, now: Position, bytes: number): void {
    this.#liveMessages -= 1
    this.#liveBytes -= bytes
    if (now === position) return
    this.#movedTo.delete(position)
    this.#movedFrom.delete(now)
    this.#pages.releasePosition(position)
  }

  #moved(old: Position, now: Position): void {
    this.#references.moved(old, now)
    const original = this.#movedFrom.get(old) ?? old
    if (original === old) this.#pages.reservePosition(old)
    else this.#movedFrom.delete(old)
    this.#movedFrom.set(now, original)
    this.#movedTo.set(original, now)
  }

  #markLive(page: Page, start: number, bytes: number): void {
    page.markLive(start, bytes)
    const segment = page.segment
    if (segment === undefined) this.#unloggedMessages += 1
    else {
      segment.liveMessages += 1
      segment.liveBytes += bytes
    }
  }

  #markDead(page: Page, start: number, bytes: number): void {
    page.markDead(start, bytes)
    const segment = page.segment
    if (segment === undefined) this.#unloggedMessages -= 1
    else {
      segment.liveMessages -= 1
      segment.liveBytes -= bytes
    }
  }

  /** Maps a message's original position to its current one. */
  #resolve(position: Position): Position {
    return (this.#movedTo.get(position) ?? position) as Position
  }

  #pageAt(position: Position): Page {
    const page = this.#pages.find(position)
    if (page !== undefined) return page
    assert(this.#pages.findEvicted(position) === undefined, 'the message is paged out')
    assert(false, OUTLIVED)
  }

  #evictedAt(position: Position): EvictedPage {
    const evicted = this.#pages.findEvicted(position)
    assert(evicted !== undefined, OUTLIVED)
    return evicted
  }
}
