/**
 * Reads chunks back from disk: those that somebody waits for first, then those that somebody will want soon. Each live message is compared
 * with its checksum before anybody sees it.
 *
 * A disk that fails to read is asked again each second, for it may be at the end of a network; then what it does not give back is damaged.
 * To give up a message is written to the same disk: one that has gone altogether stops the node first, and costs nothing.
 */
import { type DiskFile, type Log, UnreadableError } from '@warren/kernel'
import type { DamagedMessages, DamagedOffsets } from '../damage/damaged-messages.ts'
import { type DamagedTarget, targetsAt } from '../damage/damaged-target.ts'
import { logGap, readAround } from '../damage/failing-medium.ts'
import { ENTRY_KIND, ENTRY_PREFIX_BYTES, isEntryIntact } from '../entries/entry.ts'
import type { EvictedPage } from '../segments/evicted-page.ts'
import type { MessageMemory } from '../segments/message-memory.ts'
import type { Page } from '../segments/page.ts'
import type { SegmentFile, SegmentFiles } from '../segments/segment-files.ts'
import { AWAITED_CALLS } from './memory-budget.ts'
import { type Read, RunReader } from './run-reader.ts'

/** At once: the others of libuv's four threads are for the log's own writes. */
const READS_MAX = 2
/** Of a chunk, before what cannot be read is given up. */
const FAILED_READS_MAX = 5

interface PageReaderOptions {
  readonly files: SegmentFiles
  readonly memory: MessageMemory
  readonly damage: DamagedMessages
  readonly log: Log
  /** A chunk has come back: there is more in memory now. */
  onBack(): void
  onFailure(error: Error): void
}

interface OpenFile {
  readonly handle: Promise<DiskFile>
  reads: number
  isIdle: boolean
}

export class PageReader {
  /** Chunks that were asked for since the log was opened. */
  requestedCount = 0
  readonly #options: PageReaderOptions
  readonly #awaited: EvictedPage[] = []
  #ahead: EvictedPage[] = []
  /** The disk has failed to give them back, and is to be asked again. */
  #failed: EvictedPage[] = []
  readonly #files = new Map<SegmentFile, OpenFile>()
  readonly #runs = new RunReader()
  #reads = 0
  /** By `use`. */
  #uses = 0
  #isClosed = false
  #idleWaiters: (() => void)[] = []

  constructor(options: PageReaderOptions) {
    this.#options = options
  }

  /** Chunks that are wanted, and those that are read just now. */
  get underWay(): number {
    return this.#awaited.length + this.#ahead.length + this.#reads
  }

  /** `arrived` is called once the chunk is in memory, or nobody needs it any more. */
  await(away: EvictedPage, arrived: () => void): void {
    if (away.awaited === undefined) {
      away.awaited = []
      if (!away.isReading) this.#awaited.push(away)
      if (!away.isReading && !this.#ahead.includes(away)) this.requestedCount += 1
    }
    away.awaited.push(arrived)
    this.#start()
  }

  /** Somebody will want it soon. */
  readAhead(away: EvictedPage): void {
    if (away.isDamaged || away.awaited !== undefined || away.isReading || this.#ahead.includes(away)) return
    this.#ahead.push(away)
    this.requestedCount += 1
    this.#start()
  }

  /** To be called each second or so: closes files that nobody has read since, and asks again for what could not be read. */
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

  /** For somebody who reads a piece of the file himself. Undefined once this is closed. */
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

  /** Nobody is told any more of what was to come. */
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
          this.#done(away, page) // Nobody needs it any more, and its file may have gone for that.
          return
        }
        this.#ended(away)
        if (error instanceof UnreadableError) this.#readLater(away, page, error)
        else this.#options.onFailure(new Error('reading messages back failed', { cause: error }))
      },
    )
  }

  #readLater(away: EvictedPage, page: Page, { message: reason }: UnreadableError): void {
    const { memory, log } = this.#options
    memory.pages.return(page)
    if (away.failedReads === 0) log.warn('the disk fails to read messages back, and is asked again', { reason })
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
    // Before anybody is told: once one of them has looked at the chunk, or moved its messages, nothing keeps it for the others.
    this.#options.onBack()
    if (apart !== undefined) damage.tell(apart, 'found') // Whoever waits for one of them finds his queue without it.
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
    if (file === undefined) throw new Error('a chunk is away and has no file')
    const open = this.#open(file)
    open.reads += 1
    open.isIdle = false
    const tellGap = logGap(this.#options.log, file.name)
    const isLastTry = away.failedReads === FAILED_READS_MAX
    try {
      const handle = await open.handle
      const read: Read = async (target, offset) => {
        const bytes = await (isLastTry ? readAround(handle, target, offset, tellGap) : handle.read(target, offset))
        target.fill(0, bytes) // Of a file that was cut short. What lay there before may be whole messages, but other ones.
      }
      await this.#runs.read(read, away, page)
    } catch (error) {
      if (!isLastTry || !(error instanceof UnreadableError)) throw error
      tellGap(away.place.offsetOf(0), away.used, error) // Not even the file can be opened.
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
    open.handle.catch(() => this.#files.delete(file)) // Whoever reads hears of it; the next one tries again.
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
 * Whatever was read between the live messages becomes one dead entry each: then the chunk can be gone through again. So do messages that
 * are not as they were written; returns where they begin.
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
