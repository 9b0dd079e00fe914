/**
 * Gives up segments from the oldest on, once nothing in them is live.
 *
 * Why only from the oldest: a settle shadows messages before it, which lie in the same or an older segment. If only
 * older segments are gone whenever one goes, no settle can be lost before the messages that it shadows.
 *
 * Why not at once: the segment may hold the last word about how far a queue's indexes have come. That is repeated in
 * the newest segment (a settle without ranges) and synced first; so are notes. By then the settles of the segment's messages, which
 * were appended before, are durable too.
 *
 * Why sometimes later: where notes are many, to repeat them takes more room than the segment gives back. So it waits for others.
 */
import { DiskFullError } from '@warren/kernel'
import type { Segment } from '../segments/segment.ts'
import type { SegmentFiles } from '../segments/segment-files.ts'

interface SegmentRetirementOptions {
  readonly files: SegmentFiles
  /** In use, oldest first. */
  readonly segments: readonly Segment[]
  /** Appends again what no younger segment tells: how far queues' indexes have come, and their notes. */
  repeatLastWords(segmentId: number): void
  /** About how many octets `repeatLastWords` may write. */
  repeatedBytes(): number
  appendedSequence(): number
  durableSequence(): number
  onFailure(error: Error): void
}

export class SegmentRetirement {
  readonly #options: SegmentRetirementOptions
  readonly #segments: Segment[]
  #leaving: Segment[] = []
  /** `#leaving` may go when this append sequence is durable. */
  #barrier = 0
  #running: Promise<void> | undefined = undefined

  constructor(options: SegmentRetirementOptions) {
    this.#options = options
    this.#segments = [...options.segments]
  }

  /** Appending has moved on to this segment. */
  add(segment: Segment): void {
    const before = this.#segments.at(-1)
    this.#segments.push(segment)
    if (before !== undefined) this.closeIfComplete(before)
  }

  /** All its blocks are durable, and no more will come: its file need not be open. */
  closeIfComplete(segment: Segment): void {
    if (segment.file === undefined || segment.pendingBlocks > 0 || segment === this.#segments.at(-1)) return
    this.#options.files.closeFile(segment.file).catch((error: unknown) => {
      this.#options.onFailure(new Error('closing a log segment failed', { cause: error }))
    })
  }

  /** Called at each flush and after each sync; cheap when there is nothing to do. */
  step(): void {
    if (this.#leaving.length === 0) this.#choose()
    if (this.#leaving.length === 0 || this.#running !== undefined) return
    if (this.#options.durableSequence() < this.#barrier) return
    this.#running = this.#retire(this.#leaving)
  }

  /** Resolves when no file is being retired. */
  async idle(): Promise<void> {
    await this.#running
  }

  /** Oldest first, without those that are on their way out. */
  get segmentsInUse(): readonly Segment[] {
    return this.#segments
  }

  /** All that may have files, for closing. */
  get segments(): readonly Segment[] {
    return [...this.#leaving, ...this.#segments]
  }

  #choose(): void {
    // The newest one stays. When the barrier is durable it has blocks, and all older segments are complete.
    let count = 0
    while (count < this.#segments.length - 1 && this.#segments[count]?.liveMessages === 0) count += 1
    if (count === 0 || count * this.#options.files.segmentBytes < 2 * this.#options.repeatedBytes()) return
    this.#leaving = this.#segments.splice(0, count)
    const last = this.#leaving[count - 1]
    if (last !== undefined) this.#options.repeatLastWords(last.id)
    this.#barrier = this.#options.appendedSequence()
  }

  async #retire(segments: readonly Segment[]): Promise<void> {
    try {
      for (const segment of segments) {
        if (segment.file === undefined) continue
        if (segment.summarizing !== undefined) {
          if (await segment.summarizing) await this.#options.files.removeSummary(segment.file)
          segment.summarizing = undefined
        }
        await this.#options.files.retire(segment.file)
        segment.file = undefined
      }
    } catch (error) {
      if (error instanceof DiskFullError) return // The next step goes on with it.
      this.#options.onFailure(new Error('retiring a log segment failed', { cause: error }))
      return
    } finally {
      this.#running = undefined
    }
    this.#leaving = []
  }
}
