/**
 * Makes summaries of segments that are full, and whose messages stay: a start reads those in place of the segments.
 *
 * S1 A summary is written when all that was appended before its last look at a message is durable: so what it leaves out is gone for good,
 *    by a settle, or by a copy in a later segment.
 * S2 It goes with its segment. One that is not whole, or of another segment, counts for nothing.
 */
import { DiskFullError } from '@warren/kernel'
import type { Segment } from '../segments/segment.ts'
import type { SegmentFiles } from '../segments/segment-files.ts'
import type { QueueTable } from '../tables/queue-table.ts'

/** Most messages are gone by then: a summary is for those that wait. */
const CALM_CALLS = 2
/** Looked at in one step: about a millisecond. */
const PAGES_PER_STEP = 8

interface SummariesOptions {
  readonly files: SegmentFiles
  readonly queues: QueueTable
  /** In use, oldest first; the last one is being filled. */
  segments(): readonly Segment[]
  appendedSequence(): number
  durableSequence(): number
  onFailure(error: Error): void
}

export class Summaries {
  readonly #options: SummariesOptions
  #calls = 0
  /** When segments were first seen to be full. */
  readonly #full = new Map<Segment, number>()
  /** All is gathered, and waits until this append sequence is durable. */
  #gathered: { readonly segment: Segment; readonly barrier: number } | undefined = undefined

  constructor(options: SummariesOptions) {
    this.#options = options
  }

  /** To be called each second or so. */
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

  /** To be called after each sync. Cheap when there is nothing to do. */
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
      else if (this.#calls - since >= CALM_CALLS) {
        this.#gather(segment)
        return
      }
    }
  }

  #gather(segment: Segment): void {
    const { summary } = segment
    if (summary === undefined) return
    let left = PAGES_PER_STEP
    for (const page of segment.pages) {
      if (page.isSummarized || page.liveMessages === 0) continue
      if (left === 0) return
      left -= 1
      page.isSummarized = summary.addPage(page)
    }
    this.#full.delete(segment)
    const { queues, appendedSequence } = this.#options
    queues.forEachToldIn(segment.id, (uid, epoch, index) => summary.addLastIndex(uid, epoch, index))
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
