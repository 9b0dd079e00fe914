/**
 * The second pass of recovery: copies the live messages into pages. Two passes read some segments twice, but need
 * memory only for the live messages instead of for everything in the log.
 */
import { type Pause, STEP_BYTES } from '../../pause.ts'
import type { DamagedOffsets } from '../damage/damaged-messages.ts'
import { ENTRY_LAYOUT, recordBytesAt, viewOf } from '../entries/entry.ts'
import type { Format1Messages } from '../formats/format-1-messages.ts'
import type { EvictedPage } from '../segments/evicted-page.ts'
import type { Page } from '../segments/page.ts'
import type { PageStore } from '../segments/page-store.ts'
import { ReferenceCounts } from '../segments/reference-counts.ts'
import type { Segment } from '../segments/segment.ts'
import { headAt } from '../segments/segment-summary.ts'
import type { RecoveredUsage } from '../tables/queue-usage.ts'
import { addDamaged, type DamagedLocations } from './damaged-load.ts'
import { bodyOf, LiveRuns, type LoadedPart } from './live-runs.ts'
import type { RecoveredQueues } from './recovered-queues.ts'
import { locationOffset, type RecoveryScan } from './recovery-scan.ts'
import { loadSummarized } from './summary-load.ts'

interface LoadedMessages {
  readonly recovered: RecoveredQueues
  readonly usage: RecoveredUsage
  readonly references: ReferenceCounts
  readonly liveMessages: number
  readonly liveBytes: number
  readonly damaged: ReadonlyMap<EvictedPage, DamagedOffsets>
}

export async function loadMessages(options: {
  readonly scan: RecoveryScan
  readonly pages: PageStore
  /** Pages beyond this budget are paged out immediately. */
  readonly memoryBytes: number
  /** In scan order. */
  readonly segments: readonly Segment[]
  /** The bytes of a segment's file, valid until the next call. */
  read(segment: Segment): Promise<Buffer>
  /** Returns the summary if the first pass used it. `next` is the segment to prefetch. */
  readSummary(segment: Segment, next: Segment | undefined): Promise<Buffer | undefined>
  readonly old: Format1Messages
  readonly pause: Pause
}): Promise<LoadedMessages> {
  const { scan, pages, segments, pause, memoryBytes } = options
  const runs = await LiveRuns.of(scan, pause)
  const ordinals = runs.segments()
  const references = new ReferenceCounts(pages)
  const damaged = new Map<EvictedPage, DamagedOffsets>()
  let liveMessages = 0
  let liveBytes = 0
  for (const [i, ordinal] of ordinals.entries()) {
    const segment = segments[ordinal] as Segment // The ordinal comes from the scan of `segments`.
    const part = await runs.partOf(ordinal, pause)
    const summary = await options.readSummary(segment, segments[ordinals[i + 1] ?? -1])
    if (summary !== undefined) liveBytes += await loadSummarized(summary, segment, part, pages, pause)
    else {
      const bytes = await options.read(segment)
      const { damaged: lost } = scan
      liveBytes += await loadSegment(bytes, segment, { ...part, pages, memoryBytes, lost, old: options.old, pause })
      const which =
        lost.size === 0 ? [] : Array.from(part.locations.keys()).filter((i) => lost.has(part.locations[i] as number)) // In bounds.
      if (which.length > 0) damaged.set(...addDamaged(part, which, lost, segment, pages))
    }
    await runs.setPositions(ordinal, part, references, pause)
    liveMessages += part.locations.length
    await pause()
  }
  return { recovered: runs.recovered, usage: runs.usage, references, liveMessages, liveBytes, damaged }
}

/** Copies the entries at `locations` into pages, fills `positions`, and returns the total size of the entries. */
async function loadSegment(
  bytes: Buffer,
  segment: Segment,
  options: LoadedPart & {
    readonly pages: PageStore
    readonly memoryBytes: number
    /** These locations are skipped. */
    readonly lost: DamagedLocations
    readonly old: Format1Messages
    readonly pause: Pause
  },
): Promise<number> {
  const { locations, positions, bodies, sizes, pages, memoryBytes, lost, pause } = options
  const view = viewOf(bytes)
  const { layout } = segment
  const old = layout === ENTRY_LAYOUT ? undefined : options.old
  const bytesAt = (offset: number): number => old?.entryBytes(bytes, view, offset) ?? view.getUint32(offset)
  let sharedBytes = 0
  for (const location of locations) {
    if (lost.size > 0 && lost.has(location)) continue
    const entryBytes = bytesAt(locationOffset(location))
    if (entryBytes <= pages.sharedRecordBytesMax) sharedBytes += entryBytes
  }
  let liveBytes = 0
  let pausesAt = STEP_BYTES
  let shared: Page | undefined
  const finishPage = (page: Page | undefined): void => {
    if (page !== undefined && !page.location.isEmpty && pages.usedBytes > memoryBytes) pages.pageOut(page)
  }
  for (let i = 0; i < locations.length; i += 1) {
    const location = locations[i] as number // i < length.
    if (lost.size > 0 && lost.has(location)) continue
    const offset = locationOffset(location)
    const entryBytes = bytesAt(offset)
    let page: Page
    if (entryBytes > pages.sharedRecordBytesMax) {
      page = pages.takeSingle(entryBytes, segment)
    } else {
      if (shared === undefined || shared.used + entryBytes > shared.buffer.length) {
        finishPage(shared)
        shared = sharedBytes >= pages.pageBytes ? pages.take(segment) : pages.takeExact(sharedBytes, segment)
      }
      page = shared
      sharedBytes -= entryBytes
    }
    page.sealed = true
    if (old === undefined) {
      bytes.copy(page.buffer, page.used, offset, offset + entryBytes)
      page.location.add(page.used, offset)
    } else old.copy(bytes, view, offset, page)
    page.markLive(page.used, entryBytes)
    // The reference count does not show which of several targets still holds the message (COMPACT-3).
    if (view.getUint16(offset + layout.count) > 1) page.setReferences(page.used, 1)
    positions[i] = pages.positionOf(page, page.used)
    bodies[i] = bodyOf(page.buffer, headAt(page.view, page.used))
    sizes[i] = recordBytesAt(page.view, page.used)
    page.used += entryBytes
    liveBytes += entryBytes
    if (page !== shared) finishPage(page)
    if (liveBytes < pausesAt) continue
    pausesAt = liveBytes + STEP_BYTES
    await pause()
  }
  finishPage(shared)
  segment.liveMessages = locations.length
  segment.liveBytes = liveBytes
  return liveBytes
}
