/**
 * Reads pages back from disk: first those that a reader waits for, then those requested as read-ahead. Every live
 * message is verified against its checksum before use.
 *
 * A failed read is retried every second, because the disk may be a network volume. After the last retry, the unreadable
 * messages count as damaged. Discarding a message requires a write to the same disk, so if the whole disk has failed,
 * the node stops before any message is discarded.
 */
import { type DiskFile, type Log, UnreadableError } from '@warren/kernel'
import type { DamagedMessages, DamagedOffsets } from '../damage/damaged-messages.ts'
import { type DamagedTarget, targetsAt } from '../damage/damaged-target.ts'
import { logGap, readAround } from '../damage/unreadable-sectors.ts'
import { ENTRY_KIND, ENTRY_PREFIX_BYTES, isEntryIntact, isHugeEntryIntact } from '../entries/entry.ts'
import type { EvictedPage } from '../segments/evicted-page.ts'
import type { MessageMemory } from '../segments/message-memory.ts'
import type { Page } from '../segments/page.ts'
import type { SegmentFile } from '../segments/segment.ts'
import type { SegmentFiles } from '../segments/segment-files.ts'
import { AWAITED_CALLS } from './memory-budget.ts'
import { type Read, RunReader } from './run-reader.ts'

/** Concurrent reads. The other two of libuv's four threads remain free for the log's writes. */
const READS_MAX = 2
/** Failed reads of a page before its unreadable parts count as damaged. */
const FAILED_READS_MAX = 5

interface PageReaderOptions {
  readonly files: SegmentFiles
  readonly memory: MessageMemory
  readonly damage: DamagedMessages
  readonly log: Log
  /** Called when a page has been read back and memory use has grown. */
  onPagedIn(): void
  onFailure(error: Error): void
}

interface OpenFile {
  readonly handle: Promise<DiskFile>
  reads: number
  isIdle: boolean
}

export class PageReader {
  /** The number of pages requested since the log was opened. */
  requestedCount = 0
  readonly #options: PageReaderOptions
  readonly #awaited: EvictedPage[] = []
  #ahead: EvictedPage[] = []
  /** Pages whose read failed and will be retried. */
  #failed: EvictedPage[] = []
  readonly #files = new Map<SegmentFile, OpenFile>()
  readonly #runs = new RunReader()
  #reads = 0
  /** Calls of `use` in progress. */
  #uses = 0
  #isClosed = false
  #idleWaiters: (() => void)[] = []

  constructor(options: PageReaderOptions) {
    this.#options = options
  }

  /** The number of pages that are queued or being read. */
  get pendingCount(): number {
    return this.#awaited.length + this.#ahead.length + this.#reads
  }

  /** Calls `arrived` once the page is in memory or has no live message left. */
  await(evicted: EvictedPage, arrived: () => void): void {
    if (evicted.awaited === undefined) {
      evicted.awaited = []
      if (!evicted.isReading) this.#awaited.push(evicted)
      if (!evicted.isReading && !this.#ahead.includes(evicted)) this.requestedCount += 1
    }
    evicted.awaited.push(arrived)
    this.#start()
  }

  readAhead(evicted: EvictedPage): void {
    if (evicted.isDamaged || evicted.awaited !== undefined || evicted.isReading || this.#ahead.includes(evicted)) return
    this.#ahead.push(evicted)
    this.requestedCount += 1
    this.#start()
  }

  /** Call about once a second. Retries failed reads and closes files that were not read since the last call. */
  maintain(): void {
    this.#runs.maintain()
    for (const evicted of this.#failed.splice(0)) {
      evicted.isReading = false
      this.#awaited.push(evicted)
    }
    this.#start()
    for (const [file, open] of this.#files) {
      if (open.reads > 0) continue
      if (open.isIdle) this.#close(file, open)
      open.isIdle = true
    }
  }

  /** Lends a file handle to a caller that does its own read. Resolves to undefined after `close`. */
  async use<Value>(file: SegmentFile, read: (handle: DiskFile) => Promise<Value>): Promise<Value | undefined> {
    if (this.#isClosed) return undefined
    const open = this.#open(file)
    open.reads += 1
    open.isIdle = false
    this.#uses += 1
    try {
      return await read(await open.handle)
    } finally {
      open.reads -= 1
      this.#uses -= 1
      this.#notifyIdle()
    }
  }

  /** Pending callbacks are never called. */
  async close(): Promise<void> {
    this.#isClosed = true
    if (this.#reads + this.#uses > 0) await new Promise<void>((resolve) => this.#idleWaiters.push(resolve))
    for (const { handle } of this.#files.values()) await (await handle).close()
  }

  #start(): void {
    while (this.#reads < READS_MAX && !this.#isClosed) {
      const evicted = this.#awaited.shift() ?? this.#ahead.shift()
      if (evicted === undefined) return
      if (evicted.isReading || evicted.isReplaced) continue
      if (evicted.liveMessages === 0) this.#notifyReaders(evicted)
      else this.#begin(evicted)
    }
  }

  #begin(evicted: EvictedPage): void {
    this.#reads += 1
    evicted.isReading = true
    const page = this.#options.memory.pages.lend(evicted)
    this.#read(evicted, page).then(
      (isVerified) => this.#done(evicted, page, isVerified),
      (error: unknown) => {
        if (evicted.liveMessages === 0) {
          this.#done(evicted, page, false) // The page has no live message left, so its file may have been retired.
          return
        }
        this.#ended(evicted)
        if (error instanceof UnreadableError) this.#readLater(evicted, page, error)
        else this.#options.onFailure(new Error('reading paged-out messages failed', { cause: error }))
      },
    )
  }

  #readLater(evicted: EvictedPage, page: Page, { message: reason }: UnreadableError): void {
    const { memory, log } = this.#options
    memory.pages.return(page)
    if (evicted.failedReads === 0) log.warn('message log read failed: retrying', { reason })
    evicted.failedReads += 1
    evicted.isReading = true
    this.#failed.push(evicted)
    this.#start()
  }

  #done(evicted: EvictedPage, page: Page, isVerified: boolean): void {
    const { memory, damage } = this.#options
    this.#ended(evicted)
    if (this.#isClosed) return
    const damaged = verifyPage(evicted, page, isVerified)
    const quarantined = damaged.size === 0 ? undefined : damage.quarantine(evicted, damaged)
    if (evicted.liveMessages > 0) {
      memory.pageIn(evicted, page)
      if (evicted.awaited !== undefined) page.awaited = AWAITED_CALLS
    } else {
      memory.pages.return(page)
      if (quarantined !== undefined) memory.pages.releasedEvicted(evicted, 0)
    }
    evicted.isReplaced = true
    // Evict before the callbacks run: once one reader has accessed the page, nothing pins it for the others.
    this.#options.onPagedIn()
    // Report first, so that the queues drop damaged messages before the waiting readers run.
    if (quarantined !== undefined) damage.report(quarantined, 'found')
    this.#notifyReaders(evicted)
    this.#start()
  }

  #ended(evicted: EvictedPage): void {
    this.#reads -= 1
    evicted.isReading = false
    this.#notifyIdle()
  }

  #notifyIdle(): void {
    if (this.#reads + this.#uses === 0) for (const resolve of this.#idleWaiters.splice(0)) resolve()
  }

  #notifyReaders(evicted: EvictedPage): void {
    const awaited = evicted.awaited ?? []
    evicted.awaited = undefined
    for (const arrived of awaited) arrived()
  }

  /** Resolves to true if the page is a huge entry with a correct checksum. */
  async #read(evicted: EvictedPage, page: Page): Promise<boolean> {
    const { file, owner } = evicted.spill ?? evicted.segment ?? {}
    if (file === undefined || owner === undefined) throw new Error('an evicted page has no file')
    const open = this.#open(file)
    open.reads += 1
    open.isIdle = false
    const reportGap = logGap(this.#options.log, file.name)
    const isLastTry = evicted.failedReads === FAILED_READS_MAX
    try {
      const handle = await open.handle
      const read: Read = async (target, offset) => {
        const bytes = await (isLastTry ? readAround(handle, target, offset, reportGap) : handle.read(target, offset))
        target.fill(0, bytes) // The file may be truncated, and the reused buffer may contain other valid messages.
      }
      await this.#runs.read(read, evicted, page)
    } catch (error) {
      if (!isLastTry || !(error instanceof UnreadableError)) throw error
      reportGap(evicted.location.offsetOf(0), evicted.used, error) // The file cannot even be opened.
      page.buffer.fill(0, 0, evicted.used)
    } finally {
      open.reads -= 1
    }
    const isWhole = page.isHuge && page.view.getUint32(0) === page.buffer.length
    return isWhole && isHugeEntryIntact(page.view, owner.seed, this.#options.files.pause)
  }

  #open(file: SegmentFile): OpenFile {
    const known = this.#files.get(file)
    if (known !== undefined) return known
    const open = { handle: this.#options.files.openAgain(file), reads: 0, isIdle: false }
    this.#files.set(file, open)
    // The reader receives the error, and the next read reopens the file.
    open.handle.catch(() => this.#files.delete(file))
    return open
  }

  #close(file: SegmentFile, { handle }: OpenFile): void {
    this.#files.delete(file)
    void handle
      .then((open) => open.close())
      .catch((error: unknown) => {
        this.#options.onFailure(new Error('closing a log segment failed', { cause: error }))
      })
  }
}

/**
 * Verifies the live messages of a page that was read back, and returns the damaged ones. Each gap between intact
 * messages becomes one dead entry, so that the page can be iterated again.
 */
function verifyPage(evicted: EvictedPage, page: Page, isVerified: boolean): DamagedOffsets {
  const { view } = page
  const { owner } = evicted.spill ?? evicted.segment ?? {}
  const damaged = new Map<number, readonly DamagedTarget[]>()
  let end = 0
  evicted.forEachLive((offset) => {
    const entryEnd = offset + view.getUint32(offset)
    const isWhole = entryEnd >= offset + ENTRY_PREFIX_BYTES && entryEnd <= evicted.used
    if (!isWhole || owner === undefined || !(isVerified || isEntryIntact(view, offset, entryEnd, owner.seed))) {
      damaged.set(offset, targetsAt(view, offset, evicted.used))
      return
    }
    if (offset > end) writeGapEntry(view, end, offset)
    end = entryEnd
  })
  page.used = end
  return damaged
}

function writeGapEntry(view: DataView, from: number, to: number): void {
  view.setUint32(from, to - from)
  view.setUint8(from + ENTRY_KIND, 0)
}
