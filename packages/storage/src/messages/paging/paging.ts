/**
 * Contents leave memory beyond a budget, and come back when they are wanted. Positions stay as they are; heads (`readHead`) can be read all
 * the while.
 *
 * P1 What leaves is on disk as it was in memory: in its segment, synced, or in a file that nobody recovers.
 * P2 A chunk that somebody waits for stays until he has looked at it.
 * P3 Nothing is handed on that was not compared with its checksum when it came back.
 */
import type { Log, Position } from '@warren/kernel'
import type { DamagedMessages } from '../damage/damaged-messages.ts'
import type { EvictedPage } from '../segments/evicted-page.ts'
import type { DiskPlace, LocatedMessage, MessageMemory } from '../segments/message-memory.ts'
import { PassingFiles } from '../segments/passing-files.ts'
import type { SegmentFiles } from '../segments/segment-files.ts'
import { MemoryBudget } from './memory-budget.ts'
import { PageReader } from './page-reader.ts'
import { SpotReader } from './spot-reader.ts'

/** Of the budget, for what is read ahead of consumers. */
const AHEAD_SHARE = 0.25
/** For all queues together. */
const READ_AHEAD_PAGES_MAX = 16
const STEPS_PER_PAGE = 8
/** Looked for among so many numbers, for each chunk that may be read ahead: others are in memory, or gone. */
const NUMBERS_PER_PAGE = 4
/** What a message takes beside its body, at least. */
const ENTRY_BYTES = 96

export interface PagingOptions {
  readonly files: SegmentFiles
  readonly memory: MessageMemory
  readonly damage: DamagedMessages
  readonly memoryBytes: number
  readonly log: Log
  onFailure(error: Error): void
}

export class Paging {
  readonly #memory: MessageMemory
  readonly #damage: DamagedMessages
  readonly #reader: PageReader
  readonly #spots: SpotReader
  readonly #passing: PassingFiles
  readonly #budget: MemoryBudget
  readonly #aheadMax: number
  readonly #passages = new Passages()
  /** Who reads ahead; forgotten each second or so. */
  #readers = new Set<object>()
  #readersBefore = 0

  constructor({ files, memory, damage, memoryBytes, log, onFailure }: PagingOptions) {
    this.#memory = memory
    this.#damage = damage
    this.#reader = new PageReader({ files, memory, damage, log, onBack: () => this.#budget.step(), onFailure })
    this.#spots = new SpotReader(memory, this.#reader)
    this.#passing = new PassingFiles({ files, written: (page) => memory.written(page), onFailure })
    this.#budget = new MemoryBudget(memory.pages, this.#passing, memoryBytes)
    this.#aheadMax = Math.min(READ_AHEAD_PAGES_MAX, Math.floor((memoryBytes * AHEAD_SHARE) / memory.pages.pageBytes))
  }

  /** Whether anything is being read back, or waits for that. */
  get isReading(): boolean {
    return this.#reader.underWay > 0
  }

  /** How often a chunk of messages was to be read back from disk. */
  get readCount(): number {
    return this.#reader.requestedCount
  }

  /** Live messages whose contents are only on disk. O(chunks), a thousand for a gibibyte. */
  get awayMessages(): number {
    return this.#memory.pages.countAwayMessages()
  }

  /** For statistics: unlike `MessageLog.isHere` it is no reason for the contents to stay in memory. */
  isAway(position: Position): boolean {
    return this.#memory.isAway(position)
  }

  /** As `MessageLog.fetch`. */
  fetch(position: Position, arrived: () => void): void {
    const away = this.#memory.evictedPageOf(position)
    if (away === undefined) {
      void Promise.resolve().then(arrived)
      return
    }
    if (away.isDamaged) {
      this.#damage.await(position, arrived)
      return
    }
    const isFirst = away.awaited === undefined
    this.#reader.await(away, arrived)
    const passage = isFirst ? this.#passages.asked(away.number) : undefined
    if (passage !== undefined) this.#readBehind(away.number, this.#share(passage))
  }

  /** As `MessageLog.readApart`. */
  readApart(position: Position): Promise<LocatedMessage | undefined> {
    return this.#spots.read(position)
  }

  /** Where the entry of a message lies that is not in memory: for checks. */
  placeOnDisk(position: Position): DiskPlace | undefined {
    return this.#memory.placeOnDisk(position)
  }

  /** For the log itself; asked again while it is under way, it says nothing more. */
  bringBack(away: EvictedPage, arrived: () => void): void {
    if (away.awaited === undefined) this.#reader.await(away, arrived)
  }

  /**
   * `reader` goes on through messages of so many octets that lie where `positionAhead` says: the next chunks are read now, as many as its
   * share of what may be read ahead. Returns after how many messages it is to call again.
   */
  fetchAhead(reader: object, bodyBytes: number, positionAhead: (places: number) => Position | undefined): number {
    // Some to a chunk, so that none is left out where other queues' messages lie between.
    const pageMessages = this.#memory.pages.pageBytes / (bodyBytes + ENTRY_BYTES)
    const step = Math.max(1, Math.floor(pageMessages / STEPS_PER_PAGE))
    const pagesMax = this.#share(reader)
    let pages = 0
    let latest: EvictedPage | undefined
    for (let places = 0; places < pagesMax * STEPS_PER_PAGE * step && pages < pagesMax; places += step) {
      const position = positionAhead(places)
      if (position === undefined) break
      const away = this.#memory.evictedPageOf(position)
      if (away === undefined || away === latest) continue
      latest = away
      pages += 1
      this.#reader.readAhead(away)
    }
    return step
  }

  /** To be called whenever more may be in memory, or more of it on disk. */
  step(): void {
    this.#budget.step()
  }

  maintain(): void {
    this.#readersBefore = this.#readers.size
    this.#readers = new Set()
    this.#budget.rest()
    this.#reader.rest()
  }

  async close(): Promise<void> {
    await this.#reader.close()
    await this.#passing.close()
  }
  /** How many chunks may be read ahead of `reader`. */
  #share(reader: object): number {
    this.#readers.add(reader)
    return Math.floor(this.#aheadMax / Math.max(this.#readers.size, this.#readersBefore))
  }

  #readBehind(page: number, pagesMax: number): void {
    const { pages } = this.#memory
    let left = pagesMax
    for (let number = page + 1; left > 0 && number <= page + pagesMax * NUMBERS_PER_PAGE; number += 1) {
      const away = pages.findAway(pages.positionOf({ number }, 0))
      if (away === undefined) continue
      this.#reader.readAhead(away)
      left -= 1
    }
  }
}

/** Chunks of other queues may lie between. */
const STRIDE_MAX = 64
/** Remembered. */
const PASSAGES_MAX = 32

/** One of them. */
export interface Passage {
  /** Number of the chunk that was asked for last. */
  latest: number
}

/**
 * Who goes through the log from chunk to chunk, found out by what is asked for: a mirror that is filled, an operator who looks at a queue or
 * carries it elsewhere, dead letters of all that has expired at once. Each will soon want the chunks that come next.
 */
export class Passages {
  /** Those that went on last are at the end. */
  readonly #passages: Passage[] = []

  /** The passage that goes on with this chunk; undefined where none does: it may begin here. */
  asked(page: number): Passage | undefined {
    const passages = this.#passages
    const at = passages.findLastIndex(({ latest }) => page >= latest && page - latest <= STRIDE_MAX)
    const [known] = at < 0 ? [] : passages.splice(at, 1)
    const passage = known ?? { latest: page }
    const goesOn = page > passage.latest
    passage.latest = page
    passages.push(passage)
    if (passages.length > PASSAGES_MAX) passages.shift()
    return goesOn ? passage : undefined
  }
}
