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
import { ENTRY_KIND, ENTRY_PREFIX_BYTES, isEntryIntact } from '../entries/entry.ts'
import type { EvictedPage } from '../segments/evicted-page.ts'
import type { MessageMemory } from '../segments/message-memory.ts'
import type { Page } from '../segments/page.ts'
import type { SegmentFile, SegmentFiles } from '../segments/segment-files.ts'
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
  onBack(): void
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
  get underWay(): number {
    return this.#awaited.length + this.#ahead.length + this.#reads
  }

  /** Calls `arrived` once the page is in memory or has no live message left. */
  await(away: EvictedPage, arrived: () => void): void {
    if (away.awaited === undefined) {
      away.awaited = []
      if (!away.isReading) this.#awaited.push(away)
      if (!away.isReading && !this.#ahead.includes(away)) this.requestedCount += 1
    }
    away.awaited.push(arrived)
    this.#start()
  }

  readAhead(away: EvictedPage): void {
    if (away.isDamaged || away.awaited !== undefined || away.isReading || this.#ahead.includes(away)) return
    this.#ahead.push(away)
    this.requestedCount += 1
    this.#start()
  }

  /** Call about once a second. Retries failed reads and closes files that were not read since the last call. */
  rest(): void {
    this.#runs.rest()
    for (const away of this.#failed.splice(0)) {
      away.isReading = false
      this.#awaited.push(away)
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
      this.#tellIdle()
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
      const away = this.#awaited.shift() ?? this.#ahead.shift()
      if (away === undefined) return
      if (away.isReading || away.isBack) continue
      if (away.liveMessages === 0) this.#tell(away)
      else this.#begin(away)
    }
  }

  #begin(away: EvictedPage): void {
    this.#reads += 1
    away.isReading = true
    const page = this.#options.memory.pages.lend(away)
    this.#read(away, page).then(
      () => this.#done(away, page),
      (error: unknown) => {
        if (away.liveMessages === 0) {
          this.#done(away, page) // The page has no live message left, so its file may have been retired.
          return
        }
        this.#ended(away)
        if (error instanceof UnreadableError) this.#readLater(away, page, error)
        else this.#options.onFailure(new Error('reading paged-out messages failed', { cause: error }))
      },
    )
  }

  #readLater(away: EvictedPage, page: Page, { message: reason }: UnreadableError): void {
    const { memory, log } = this.#options
    memory.pages.return(page)
    if (away.failedReads === 0) log.warn('message log read failed: retrying', { reason })
    away.failedReads += 1
    away.isReading = true
    this.#failed.push(away)
    this.#start()
  }

  #done(away: EvictedPage, page: Page): void {
    const { memory, damage } = this.#options
    this.#ended(away)
    if (this.#isClosed) return
    const damaged = mend(away, page)
    const apart = damaged.size === 0 ? undefined : damage.setApart(away, damaged)
    if (away.liveMessages > 0) {
      memory.comeBack(away, page)
      if (away.awaited !== undefined) page.awaited = AWAITED_CALLS
    } else {
      memory.pages.return(page)
      if (apart !== undefined) memory.pages.releasedAway(away, 0)
    }
    away.isBack = true
    // Evict before the callbacks run: once one reader has accessed the page, nothing pins it for the others.
    this.#options.onBack()
    // Report first, so that the queues drop damaged messages before the waiting readers run.
    if (apart !== undefined) damage.tell(apart, 'found')
    this.#tell(away)
    this.#start()
  }

  #ended(away: EvictedPage): void {
    this.#reads -= 1
    away.isReading = false
    this.#tellIdle()
  }

  #tellIdle(): void {
    if (this.#reads + this.#uses === 0) for (const resolve of this.#idleWaiters.splice(0)) resolve()
  }

  #tell(away: EvictedPage): void {
    const awaited = away.awaited ?? []
    away.awaited = undefined
    for (const arrived of awaited) arrived()
  }

  async #read(away: EvictedPage, page: Page): Promise<void> {
    const { file } = away.passing ?? away.segment ?? {}
    if (file === undefined) throw new Error('an evicted page has no file')
    const open = this.#open(file)
    open.reads += 1
    open.isIdle = false
    const tellGap = logGap(this.#options.log, file.name)
    const isLastTry = away.failedReads === FAILED_READS_MAX
    try {
      const handle = await open.handle
      const read: Read = async (target, offset) => {
        const bytes = await (isLastTry ? readAround(handle, target, offset, tellGap) : handle.read(target, offset))
        target.fill(0, bytes) // The file may be truncated, and the reused buffer may contain other valid messages.
      }
      await this.#runs.read(read, away, page)
    } catch (error) {
      if (!isLastTry || !(error instanceof UnreadableError)) throw error
      tellGap(away.place.offsetOf(0), away.used, error) // The file cannot even be opened.
      page.buffer.fill(0, 0, away.used)
    } finally {
      open.reads -= 1
    }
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
function mend(away: EvictedPage, page: Page): DamagedOffsets {
  const { view } = page
  const { owner } = away.passing ?? away.segment ?? {}
  const damaged = new Map<number, readonly DamagedTarget[]>()
  let end = 0
  away.forEachLive((offset) => {
    const entryEnd = offset + view.getUint32(offset)
    const isWhole = entryEnd >= offset + ENTRY_PREFIX_BYTES && entryEnd <= away.used
    if (!isWhole || owner === undefined || !isEntryIntact(view, offset, entryEnd, owner.seed)) {
      damaged.set(offset, targetsAt(view, offset, away.used))
      return
    }
    if (offset > end) leaveOut(view, end, offset)
    end = entryEnd
  })
  page.used = end
  return damaged
}

function leaveOut(view: DataView, from: number, to: number): void {
  view.setUint32(from, to - from)
  view.setUint8(from + ENTRY_KIND, 0)
}
