/**
 * Writes summaries of full segments whose messages stay live. Recovery reads a summary instead of its segment.
 *
 * SUMMARY-1 A summary is written only when everything appended before it was completed is durable. Every message that
 * it omits is therefore durably settled or copied to a later segment.
 * SUMMARY-2 A summary is removed with its segment. Recovery ignores one that is damaged or belongs to another segment.
 */
import { DiskFullError } from '@warren/kernel'
import type { PageStore } from '../segments/page-store.ts'
import type { Segment } from '../segments/segment.ts'
import type { SegmentFiles } from '../segments/segment-files.ts'
import type { QueueTable } from '../tables/queue-table.ts'

/** Calls of `maintain` before a full segment is summarised. Most messages are consumed by then. */
const IDLE_CALLS = 2
/** Limits a step to about a millisecond. */
const PAGES_PER_STEP = 8

interface SummariesOptions {
  readonly files: SegmentFiles
  readonly pages: Pick<PageStore, 'pagesOf'>
  readonly queues: QueueTable
  /** The segments in use, oldest first. The last one is being appended to. */
  segments(): readonly Segment[]
  appendedSequence(): number
  durableSequence(): number
  onFailure(error: Error): void
}

export class Summaries {
  readonly #options: SummariesOptions
  #calls = 0
  /** The call of `maintain` in which each segment was first found full. */
  readonly #full = new Map<Segment, number>()
  /** A complete summary that waits until the append sequence `barrier` is durable (SUMMARY-1). */
  #gathered: { readonly segment: Segment; readonly barrier: number } | undefined = undefined

  constructor(options: SummariesOptions) {
    this.#options = options
  }

  /** Call about once a second. */
  maintain(): void {
    this.#calls += 1
    const segments = this.#options.segments()
    for (const segment of segments.slice(0, -1)) {
      if (segment.summary?.isClosed === false && segment.pendingBlocks === 0 && !this.#full.has(segment)) {
        this.#full.set(segment, this.#calls)
      }
    }
    this.step()
  }

  /** Call after each sync. Cheap if there is nothing to do. */
  step(): void {
    if (this.#gathered !== undefined) {
      const { segment, barrier } = this.#gathered
      if (this.#options.durableSequence() < barrier) return
      this.#gathered = undefined
      this.#write(segment)
      return
    }
    for (const [segment, since] of this.#full) {
      const isDone = segment.summary === undefined || segment.file === undefined
      if (isDone || segment.liveMessages === 0) this.#full.delete(segment)
      else if (this.#calls - since >= IDLE_CALLS) {
        this.#gather(segment)
        return
      }
    }
  }

  #gather(segment: Segment): void {
    const { summary } = segment
    if (summary === undefined) return
    let left = PAGES_PER_STEP
    for (const page of this.#options.pages.pagesOf(segment).inMemory) {
      if (page.isSummarized || page.liveMessages === 0) continue
      if (left === 0) return
      left -= 1
      page.isSummarized = summary.addPage(page)
    }
    this.#full.delete(segment)
    const { queues, appendedSequence } = this.#options
    queues.forEachRecordedIn(segment.id, (uid, epoch, index) => summary.addLastIndex(uid, epoch, index))
    this.#gathered = { segment, barrier: appendedSequence() }
  }

  #write(segment: Segment): void {
    const { summary, file, end, durableBlocks: blocks, lastBlockAt, lastSequence, firstSequence } = segment
    const parts = summary?.encode({ end, blocks, lastBlockAt, lastSequence, firstSequence }, segment.owner)
    segment.summary = undefined
    if (parts === undefined || file === undefined || segment.liveMessages === 0) return
    const { files, onFailure } = this.#options
    segment.summarizing = files.writeSummary(file, parts).then(
      () => true,
      (error: unknown) => {
        if (!(error instanceof DiskFullError)) {
          onFailure(new Error('writing the summary of a log segment failed', { cause: error }))
        }
        return false
      },
    )
  }
}
