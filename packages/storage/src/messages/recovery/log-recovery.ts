/**
 * Recovers a message log: finds the live messages and the end of the log, and checks that nothing is missing.
 *
 * The first pass (recovery-scan.ts) replays every segment, or its summary, to find the live messages. The second pass
 * (recovery-load.ts) loads them. Recovery handles the state after a crash as follows:
 *
 * - An invalid last block was torn and never reported durable (SYNC-1). It is ignored and later overwritten.
 * - An invalid block before a valid one is damage. Its intact entries are applied, and the rest is reported.
 * - The last valid block may not have been synced. It is written and synced again.
 * - Trailing segments without blocks were only prepared. They are retired, except one whose torn first block proves that
 *   the previous segment ends with damage. The log continues there, so that later starts find the same damage.
 * - A gap in the segment ids, or an unexplained gap in the block sequence, is a `CorruptLogError`.
 */
import type { Log, QueueUid } from '@warren/kernel'
import { BLOCK_HEADER_BYTES, blockSequenceAt, isBlockHeader, validBlockBytes } from '../../block.ts'
import { CorruptLogError } from '../../corrupt-log-error.ts'
import { FILE_HEADER_BYTES } from '../../file-header.ts'
import type { MessageLogOptions } from '../../message-log-options.ts'
import { NO_PAUSE, type Pause } from '../../pause.ts'
import type { DamagedOffsets } from '../damage/damaged-messages.ts'
import { findSegments } from '../damage/found-segments.ts'
import { readAround } from '../damage/unreadable-sectors.ts'
import { ENTRY_LAYOUT } from '../entries/entry.ts'
import { Format1Messages } from '../formats/format-1-messages.ts'
import type { EvictedPage } from '../segments/evicted-page.ts'
import { PageStore } from '../segments/page-store.ts'
import type { ReferenceCounts } from '../segments/reference-counts.ts'
import type { Segment } from '../segments/segment.ts'
import { SegmentFiles, sync, write } from '../segments/segment-files.ts'
import type { NoteTable } from '../tables/note-table.ts'
import type { QueueTable } from '../tables/queue-table.ts'
import type { RecoveredUsage } from '../tables/queue-usage.ts'
import type { RecoveredQueues } from './recovered-queues.ts'
import { loadMessages } from './recovery-load.ts'
import { assertNoLaterBlock, RecoveryScan, type ScannedSegment, type SegmentBytes } from './recovery-scan.ts'
import { SegmentReader, SummaryReader } from './segment-reader.ts'

/** The unit in which the log allocates disk space. */
export const SEGMENT_BYTES = 64 * 1024 * 1024
const PAGE_BYTES = 1024 * 1024
/** The uid for notes about the log itself. No queue has this uid. */
export const LOG_UID = 0 as QueueUid
const READ_FORMAT_1 = 'format 1 was read at'
const REPORTED_DAMAGE = 'reported damage'

export interface OpenedLog {
  readonly files: SegmentFiles
  readonly pages: PageStore
  readonly queues: QueueTable
  readonly notes: NoteTable
  readonly recovered: RecoveredQueues
  readonly usage: RecoveredUsage
  /** The segments in use, oldest first. The last one is `appendSegment`. */
  readonly segments: readonly Segment[]
  readonly appendSegment: Segment
  readonly blockSequence: number
  readonly references: ReferenceCounts
  readonly liveMessages: number
  readonly liveBytes: number
  readonly damaged: ReadonlyMap<EvictedPage, DamagedOffsets>
  /** Notes about the log itself that the caller must append. */
  readonly newNotes: readonly (readonly [key: string, value: string])[]
}

export async function openLog(options: MessageLogOptions): Promise<OpenedLog> {
  const files = new SegmentFiles({
    disk: options.disk,
    crc32: options.crc32,
    log: options.log,
    nodeId: options.nodeId ?? '',
    salt: options.salt ?? 0,
    segmentBytes: options.segmentBytes ?? SEGMENT_BYTES,
    hasSummaries: Number.isFinite(options.memoryBytes ?? Number.POSITIVE_INFINITY),
    pause: options.pause,
    recordsRange: options.lossWatcher?.isActive,
  })
  const pages = new PageStore(options.pageBytes ?? PAGE_BYTES, options.pageNumbers)
  try {
    return await new LogRecovery(files, pages, options.log, options).run()
  } catch (error) {
    if (error instanceof CorruptLogError) {
      options.log.error('message log is corrupt', { file: error.file, offset: error.offset, reason: error.message })
    }
    throw error
  }
}

class LogRecovery {
  readonly #files: SegmentFiles
  readonly #pages: PageStore
  readonly #log: Log
  readonly #pause: Pause
  readonly #options: MessageLogOptions
  readonly #scan = new RecoveryScan()
  readonly #reader: SegmentReader
  readonly #summaries: SummaryReader
  /** The offset of the last block in the newest segment that has blocks. */
  #lastBlockAt = 0
  /** The latest segment that follows one with a damaged end, and the number of damaged blocks, at least 1. */
  #afterDamage: { readonly segment: Segment; readonly blocks: number } | undefined = undefined

  constructor(files: SegmentFiles, pages: PageStore, log: Log, options: MessageLogOptions) {
    this.#files = files
    this.#pages = pages
    this.#log = log
    this.#reader = new SegmentReader(log)
    this.#summaries = new SummaryReader(files)
    this.#pause = options.pause ?? NO_PAUSE
    this.#options = options
  }

  async run(): Promise<OpenedLog> {
    const { nodeId = '', crc32 } = this.#options
    const segments = await findSegments({ files: this.#files, nodeId, crc32, log: this.#log })
    await this.#scanSegments(segments)
    const lossNotes = await this.#reportLoss(segments)
    const used = await this.#dropUnwritten(segments)
    const newest = used[used.length - 1]
    const isNewestOld = newest?.layout !== ENTRY_LAYOUT
    const appendSegment = isNewestOld ? await this.#firstSegment((newest?.id ?? 0) + 1) : newest
    if (isNewestOld) used.push(appendSegment)
    if (appendSegment.summarizing !== undefined) await this.#forgetSummary(appendSegment)
    await this.#files.removeOtherSummaries(used.flatMap(({ file }) => file ?? []))
    const { readFormat1AtMs, isNew } = this.#readFormat1At(used)
    const loaded = await loadMessages({
      scan: this.#scan,
      pages: this.#pages,
      memoryBytes: this.#options.memoryBytes ?? Number.POSITIVE_INFINITY,
      segments,
      read: async (segment) => (await this.#reader.read(segment)).bytes,
      readSummary: async (segment, next) =>
        segment.summarizing ? (await this.#summaries.read(segment, next?.summarizing && next))?.bytes : undefined,
      old: new Format1Messages(this.#options.takeContent, readFormat1AtMs),
      pause: this.#pause,
    })
    for (const segment of used) {
      if (segment !== appendSegment && segment.file !== undefined) await this.#files.closeFile(segment.file)
    }
    this.#log.info('message log recovered', {
      segments: used.length,
      queues: loaded.recovered.size,
      messages: loaded.liveMessages,
      bytes: loaded.liveBytes,
    })
    const { files, pages } = { files: this.#files, pages: this.#pages }
    const { queues, notes } = this.#scan
    // The damaged blocks keep their sequences: only that gap tells the next start that they were not torn.
    const skipped = appendSegment.durableBlocks === 0 ? (this.#afterDamage?.blocks ?? 0) : 0
    const blockSequence = this.#scan.blockSequence + skipped
    const opened = { files, pages, queues, notes, blockSequence, segments: used, appendSegment }
    return {
      ...loaded,
      ...opened,
      newNotes: isNew ? [[READ_FORMAT_1, String(readFormat1AtMs)], ...lossNotes] : lossNotes,
    }
  }

  /** Damage stays until its segment is retired. The returned note keeps later starts from reporting it again. */
  async #reportLoss(segments: readonly Segment[]): Promise<OpenedLog['newNotes']> {
    const { lossWatcher } = this.#options
    if (lossWatcher?.isActive() !== true) return []

    const { unreadable, unverified, notes } = this.#scan
    const damage = Array.from(
      Map.groupBy([...unreadable, ...unverified], ({ file }) => file),
      ([file, stretches]) => {
        return `${file}:${stretches[0]?.offset}:${stretches.reduce((sum, { bytes }) => sum + bytes, 0)}`
      },
    )
    const reported = new Set(notes.of(LOG_UID).get(REPORTED_DAMAGE)?.split(' '))
    const hasNewDamage = damage.some((ofFile) => !reported.has(ofFile))

    const { range } = this.#files
    const [oldest, newest] = [segments[0], segments.at(-1)]
    const lacksFiles =
      oldest === undefined || newest === undefined ? !range.isEmpty : range.exceeds(oldest.id, newest.id)
    const isTruncated = segments.some(({ id, file }) => range.isTruncated(id, file?.bytes ?? 0))
    if (lacksFiles || isTruncated) await lossWatcher.report('files')
    else {
      if (this.#scan.blockSequence < (await lossWatcher.syncedBlock())) await lossWatcher.report('end')
      if (hasNewDamage) await lossWatcher.report('entries')
    }
    return hasNewDamage ? [[REPORTED_DAMAGE, damage.join(' ')]] : []
  }

  async #scanSegments(segments: readonly Segment[]): Promise<void> {
    for (const [i, segment] of segments.entries()) {
      const next = segments[i + 1]
      const scanned = await this.#scanSegment(segment, next)
      segment.end = scanned.end
      segment.durableBlocks = scanned.blocks
      if (scanned.blocks > 0) this.#lastBlockAt = scanned.lastBlockAt
      if (next !== undefined) await this.#scanLostEnd(segment, next)
    }
    this.#reader.scanned()
    for (const stretch of this.#scan.unreadable) this.#log.error('part of the message log is damaged', { ...stretch })
  }

  /** Detects damage at the end of `segment`: the first block sequence of `next` shows whether blocks are missing. */
  async #scanLostEnd(segment: Segment, next: Segment): Promise<void> {
    if (segment.summarizing !== undefined || segment.layout !== ENTRY_LAYOUT) return
    const header = Buffer.alloc(BLOCK_HEADER_BYTES)
    if (next.file?.handle !== undefined) await readAround(next.file.handle, header, FILE_HEADER_BYTES, () => {})
    if (!isBlockHeader(header, 0, next.owner)) return
    if (segment.durableBlocks > 0 && blockSequenceAt(header, 0) <= this.#scan.blockSequence + 1) return
    const read = await this.#reader.read(segment)
    const { end, blocks } = claimedBlocks(read, segment.end)
    const isAll = blockSequenceAt(header, 0) === this.#scan.blockSequence + blocks + 1
    this.#scan.scanDamaged(read, segment.end, end)
    // Even the lengths of the remaining blocks are lost: the file was truncated or zeroed.
    const bytes = this.#files.segmentBytes - end
    if (!isAll && bytes > 0) this.#scan.unreadable.push({ file: read.fileName, offset: end, bytes })
    segment.end = end
    segment.durableBlocks += 1
    this.#afterDamage = { segment: next, blocks: Math.max(1, blocks) }
  }

  async #scanSegment(segment: Segment, next: Segment | undefined): Promise<ScannedSegment> {
    const summary = await this.#summaries.read(segment, next)
    if (summary === undefined) return this.#scan.scan(await this.#reader.read(segment), this.#pause)
    segment.summarizing = Promise.resolve(true)
    const { id, file } = segment
    return this.#scan.scanSummary({ id, fileName: file?.name ?? '' }, summary.bytes, summary.blocks, this.#pause)
  }

  /** Returns the segments up to the last one in use, and retires the later ones, which were only prepared. */
  async #dropUnwritten(segments: readonly Segment[]): Promise<Segment[]> {
    const newest = segments.findLastIndex((each) => each.durableBlocks > 0 || each === this.#afterDamage?.segment)
    const used = segments.slice(0, newest + 1)
    const hollow = used.slice(0, newest).find((segment) => segment.durableBlocks === 0)
    if (hollow !== undefined) {
      const reason = 'the first block is unreadable, but there are later segments'
      throw new CorruptLogError(hollow.file?.name ?? '', hollow.end, reason)
    }
    for (const segment of segments.slice(Math.max(0, used.length - 1))) {
      await assertNoLaterBlock(await this.#reader.read(segment), segment.end, this.#pause)
      if (segment.durableBlocks > 0) await this.#writeLastBlockAgain(segment)
    }
    for (const { id, file } of used) this.#files.range.created(id, file?.bytes ?? 0)
    await this.#files.range.limitTo(used[0]?.id ?? 1, used.at(-1)?.id ?? 0)
    for (const segment of segments.slice(used.length).reverse()) {
      if (segment.file !== undefined) await this.#files.retire(segment.file)
    }
    return used
  }

  /**
   * The last block counts as durable from now on, but may be only in the OS page cache: the previous process may have
   * stopped during that write, or because it failed. Linux marks OS pages clean after a failed write, so a sync alone
   * is not enough. All earlier blocks were synced before the last one was written (SYNC-1).
   */
  async #writeLastBlockAgain(segment: Segment): Promise<void> {
    const { bytes } = await this.#reader.read(segment)
    const handle = segment.file?.handle
    if (handle === undefined || validBlockBytes(bytes, this.#lastBlockAt, segment.end, segment.owner) === 0) {
      throw new Error(`${segment.file?.name}: the last block has changed since it was read`)
    }
    await write(handle, [bytes.subarray(this.#lastBlockAt, segment.end)], this.#lastBlockAt)
    await sync(handle)
  }

  /** The arrival time of format 1 messages is the time of their first recovery. A note preserves it across restarts. */
  #readFormat1At(segments: readonly Segment[]): { readonly readFormat1AtMs: number; readonly isNew: boolean } {
    const known = this.#scan.notes.of(LOG_UID).get(READ_FORMAT_1)
    const isNew = known === undefined && segments.some(({ layout }) => layout !== ENTRY_LAYOUT)
    return { readFormat1AtMs: known === undefined ? (this.#options.nowMs ?? 0) : Number(known), isNew }
  }

  /** The summary would not cover the entries that are about to be appended to the segment. */
  async #forgetSummary(segment: Segment): Promise<void> {
    if (segment.file !== undefined) await this.#files.removeSummary(segment.file)
    segment.summarizing = undefined
  }

  async #firstSegment(id: number): Promise<Segment> {
    const segment = this.#files.newSegment(id, 0)
    segment.file = await this.#files.createWithin(segment.id, FILE_HEADER_BYTES, segment.capacity)
    return segment
  }
}

/** Follows the lengths in unverified block headers. If those are lost too, the range extends to the last used byte. */
function claimedBlocks({ bytes, usedBytes, owner }: SegmentBytes, from: number): { end: number; blocks: number } {
  let end = from
  let blocks = 0
  for (; isBlockHeader(bytes, end, owner); blocks += 1) end += Math.max(BLOCK_HEADER_BYTES, bytes.readUInt32BE(end + 4))
  return end > from && end <= usedBytes ? { end, blocks } : { end: Math.max(from, usedBytes), blocks: 0 }
}
