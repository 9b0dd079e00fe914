/**
 * Pages message contents out when memory exceeds its budget, and reads them back on demand. Positions do not change,
 * and heads (`readHead`) stay readable.
 *
 * PAGING-1 Paged-out contents are on disk exactly as they were in memory: synced in their segment, or in a spill file.
 * PAGING-2 A page that a reader waits for stays in memory until that reader has accessed it.
 * PAGING-3 Contents that are read back are verified against their checksum before they are used.
 */
import type { Log, Position } from '@warren/kernel'
import type { DamagedMessages } from '../damage/damaged-messages.ts'
import type { EvictedPage } from '../segments/evicted-page.ts'
import type { DiskLocation, LocatedMessage, MessageMemory } from '../segments/message-memory.ts'
import type { Page } from '../segments/page.ts'
import type { SegmentFiles } from '../segments/segment-files.ts'
import { SpillFiles } from '../segments/spill-files.ts'
import { MemoryBudget } from './memory-budget.ts'
import { StoredMessageReader } from './message-reader.ts'
import { PageReader } from './page-reader.ts'
import { SinglePass } from './single-pass.ts'

/** The share of the budget for reading ahead of consumers. */
const AHEAD_SHARE = 0.25
/** The limit applies to all queues together. */
const READ_AHEAD_PAGES_MAX = 16
const STEPS_PER_PAGE = 8
/** How many page numbers are searched per page that may be read ahead. The others are in memory or freed. */
const NUMBERS_PER_PAGE = 4
/** The minimum size of a message without its body. */
const ENTRY_BYTES = 96

interface PagingOptions {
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
  readonly #messageReader: StoredMessageReader
  readonly #spill: SpillFiles
  readonly #budget: MemoryBudget
  readonly #scans = new ScanDetector()
  /** The readers that read ahead. Cleared about once a second. */
  #readers = new Set<object>()
  #readersBefore = 0

  constructor({ files, memory, damage, memoryBytes, log, onFailure }: PagingOptions) {
    this.#memory = memory
    this.#damage = damage
    this.#reader = new PageReader({ files, memory, damage, log, onPagedIn: () => this.#budget.step(), onFailure })
    this.#messageReader = new StoredMessageReader(memory, this.#reader)
    this.#spill = new SpillFiles({ files, written: (page) => memory.written(page), onFailure })
    this.#budget = new MemoryBudget(memory.pages, this.#spill, memoryBytes)
  }

  /** Changes the budget. The following steps page out any excess. */
  setMemoryBytes(bytes: number): void {
    this.#budget.bytes = bytes
  }

  /** Whether any page read is queued or in progress. */
  get isReading(): boolean {
    return this.#reader.pendingCount > 0
  }

  /** The number of page reads requested so far. */
  get readCount(): number {
    return this.#reader.requestedCount
  }

  /** The number of live messages that are paged out. O(pages), with a thousand pages per GiB. */
  get pagedOutMessages(): number {
    return this.#memory.pages.countEvictedMessages()
  }

  /** For statistics. Unlike `MessageLog.isInMemory`, this does not mark the page as recently used. */
  isPagedOut(position: Position): boolean {
    return this.#memory.isPagedOut(position)
  }

  /** See `MessageLog.fetch`. */
  fetch(position: Position, arrived: () => void): void {
    const evicted = this.#memory.evictedPageOf(position)
    if (evicted === undefined) {
      void Promise.resolve().then(arrived)
      return
    }
    if (evicted.isDamaged) {
      this.#damage.await(position, arrived)
      return
    }
    const isFirst = evicted.awaited === undefined
    this.#reader.await(evicted, arrived)
    const scan = isFirst ? this.#scans.asked(evicted.number) : undefined
    if (scan !== undefined) this.#readFollowing(evicted.number, this.#share(scan))
  }

  /** See `MessageLog.readSingle`. */
  readSingle(position: Position): Promise<LocatedMessage | undefined> {
    return this.#messageReader.read(position)
  }

  /** For a reader that needs each message of a backlog once. */
  singlePass(): SinglePass {
    return new SinglePass(this.#memory.pages, this.#budget)
  }

  /** The file and offset of a paged-out message, for tests. */
  locationOnDisk(position: Position): DiskLocation | undefined {
    return this.#memory.locationOnDisk(position)
  }

  /** Fetches a page for the log itself. A repeated request during the read gets no second callback. */
  requestPageIn(evicted: EvictedPage, arrived: () => void): void {
    if (evicted.awaited === undefined) this.#reader.await(evicted, arrived)
  }

  /** Resolves once the page has been read and its damage reported, or it has no live message left. */
  readBack(evicted: EvictedPage): Promise<void> {
    return new Promise((resolve) => this.#reader.await(evicted, resolve))
  }

  /** See `MemoryBudget.pageOutIfOnDisk`. */
  pageOutIfOnDisk(page: Page): void {
    this.#budget.pageOutIfOnDisk(page)
  }

  /**
   * Reads the next pages for `reader`, up to its share of the read-ahead budget. `positionAhead` locates its coming
   * messages. Returns the number of messages after which the reader should call again.
   */
  fetchAhead(reader: object, bodyBytes: number, positionAhead: (offset: number) => Position | undefined): number {
    // Several probes per page, so that no page is missed when other queues' messages lie in between.
    const pageMessages = this.#memory.pages.pageBytes / (bodyBytes + ENTRY_BYTES)
    const step = Math.max(1, Math.floor(pageMessages / STEPS_PER_PAGE))
    const pagesMax = this.#share(reader)
    let pages = 0
    let latest: EvictedPage | undefined
    for (let offset = 0; offset < pagesMax * STEPS_PER_PAGE * step && pages < pagesMax; offset += step) {
      const position = positionAhead(offset)
      if (position === undefined) break
      const evicted = this.#memory.evictedPageOf(position)
      if (evicted === undefined || evicted === latest) continue
      latest = evicted
      pages += 1
      this.#reader.readAhead(evicted)
    }
    return step
  }

  /** Call whenever memory use may have grown or more pages may have reached the disk. */
  step(): void {
    this.#budget.step()
  }

  maintain(): void {
    this.#readersBefore = this.#readers.size
    this.#readers = new Set()
    this.#budget.maintain()
    this.#reader.maintain()
  }

  async close(): Promise<void> {
    await this.#reader.close()
    await this.#spill.close()
  }
  /** The number of pages that may be read ahead for `reader`. */
  #share(reader: object): number {
    this.#readers.add(reader)
    const budgetPages = Math.floor((this.#budget.bytes * AHEAD_SHARE) / this.#memory.pages.pageBytes)
    return Math.floor(Math.min(READ_AHEAD_PAGES_MAX, budgetPages) / Math.max(this.#readers.size, this.#readersBefore))
  }

  #readFollowing(page: number, pagesMax: number): void {
    const { pages } = this.#memory
    let left = pagesMax
    for (let number = page + 1; left > 0 && number <= page + pagesMax * NUMBERS_PER_PAGE; number += 1) {
      const evicted = pages.findEvicted(pages.positionOf({ number }, 0))
      if (evicted === undefined) continue
      this.#reader.readAhead(evicted)
      left -= 1
    }
  }
}

/** Pages of other queues may lie between those of one scan. */
const STRIDE_MAX = 64
/** How many scans are tracked. */
const SCANS_MAX = 32

/** One sequential scan. */
interface Scan {
  /** The number of the page that was requested last. */
  latest: number
}

/**
 * Detects sequential scans of the log from the pages that are requested: a mirror being synchronised, an operator
 * browsing or moving a queue, or many messages expiring at once. Each scan will soon need the following pages.
 */
class ScanDetector {
  /** The most recently continued scans are last. */
  readonly #scans: Scan[] = []

  /** The scan that this page continues. Undefined if there is none, in which case a new one may start here. */
  asked(page: number): Scan | undefined {
    const scans = this.#scans
    const at = scans.findLastIndex(({ latest }) => page >= latest && page - latest <= STRIDE_MAX)
    const [known] = at < 0 ? [] : scans.splice(at, 1)
    const scan = known ?? { latest: page }
    const isContinued = page > scan.latest
    scan.latest = page
    scans.push(scan)
    if (scans.length > SCANS_MAX) scans.shift()
    return isContinued ? scan : undefined
  }
}
