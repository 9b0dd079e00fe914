/**
 * Retires segments that contain no live message.
 *
 * Segments are retired oldest first. A settle refers to messages in the same or an older segment, so this order never
 * removes a settle before the messages that it settles.
 *
 * A segment may hold the latest record of a queue's last index or of a note. These are appended again and synced before
 * the segment is retired. By then the settles of the segment's messages, appended earlier, are durable too.
 *
 * With many notes, appending them again could take more space than one segment frees. Retirement then waits until
 * several segments are empty, and appends the notes over several steps.
 */
import { DiskFullError, UnreadableError } from '@warren/kernel'
import type { Segment } from '../segments/segment.ts'
import type { SegmentFiles } from '../segments/segment-files.ts'

/** Appending this many entries takes about ten milliseconds. A node may have a note for each of a million queues. */
const REPEATED_AT_ONCE = 8_192

interface SegmentRetirementOptions {
  readonly files: SegmentFiles
  /** The segments in use, oldest first. */
  readonly segments: readonly Segment[]
  /** Appends again the last indexes and notes that no segment after `segmentId` records, one entry per call of `next`. */
  repeatQueueState(segmentId: number): Iterator<undefined>
  /** The most that `repeatQueueState` can append. With too low a value, its entries would cause the next retirement. */
  repeatedBytes(): number
  appendedSequence(): number
  durableSequence(): number
  onFailure(error: Error): void
}

export class SegmentRetirement {
  readonly #options: SegmentRetirementOptions
  readonly #segments: Segment[]
  #retiring: Segment[] = []
  /** Defined until the state that the chosen segments record has been appended again. */
  #repeating: Iterator<undefined> | undefined = undefined
  /** The chosen segments may be retired once this append sequence is durable. */
  #barrier = 0
  #running: Promise<void> | undefined = undefined
  #repairing: Promise<boolean> | undefined = undefined

  constructor(options: SegmentRetirementOptions) {
    this.#options = options
    this.#segments = [...options.segments]
  }

  /** Call when appending moves on to a new segment. */
  add(segment: Segment): void {
    const before = this.#segments.at(-1)
    this.#segments.push(segment)
    if (before !== undefined) this.closeIfComplete(before)
  }

  /** Closes the file of a segment that is full and durable. */
  closeIfComplete(segment: Segment): void {
    if (segment.file === undefined || segment.pendingBlocks > 0 || segment === this.#segments.at(-1)) return
    this.#options.files.closeFile(segment.file).catch((error: unknown) => {
      this.#options.onFailure(new Error('closing a log segment failed', { cause: error }))
    })
  }

  /** Called at each flush and after each sync. Cheap if there is nothing to do. */
  step(): void {
    if (this.#retiring.length === 0) this.#choose()
    if (this.#repeating !== undefined) this.#repeat(this.#repeating)
    if (this.#retiring.length === 0 || this.#repeating !== undefined || this.#running !== undefined) return
    if (this.#options.durableSequence() < this.#barrier) return
    if (this.#repairing !== undefined) return
    this.#running = this.#retire(this.#retiring)
  }

  /** Resolves when no file is being retired or repaired. */
  async idle(): Promise<void> {
    await this.#repairing
    await this.#running
  }

  /**
   * READBACK-5. Resolves to false if the repair has failed. No retirement starts meanwhile, because its zeroed header
   * would be taken for damage. Calls must not overlap.
   */
  async repairHeader(segment: Segment): Promise<boolean> {
    if (!this.#segments.includes(segment)) return true
    this.#repairing = this.#repairHeader(segment)
    const isDone = await this.#repairing
    this.#repairing = undefined
    return isDone
  }

  get repeatedBytes(): number {
    return this.#options.repeatedBytes()
  }

  /** Oldest first, without the segments that are being retired. */
  get segmentsInUse(): readonly Segment[] {
    return this.#segments
  }

  /** All segments that may have open files. */
  get segments(): readonly Segment[] {
    return [...this.#retiring, ...this.#segments]
  }

  async #repairHeader(segment: Segment): Promise<boolean> {
    try {
      await this.#options.files.repairHeader(segment)
      return true
    } catch (error) {
      // A write to an unreadable header would fail too. Recovery never takes such a file for an unused one.
      if (error instanceof UnreadableError) return true
      if (error instanceof DiskFullError) return false
      this.#options.onFailure(new Error('repairing the header of a log segment failed', { cause: error }))
      return false
    }
  }

  #choose(): void {
    // The newest segment always stays. Once the barrier is durable, it has blocks and all older ones are complete.
    let count = 0
    while (count < this.#segments.length - 1 && this.#segments[count]?.liveMessages === 0) count += 1
    if (count === 0 || count * this.#options.files.segmentBytes < 2 * this.#options.repeatedBytes()) return
    this.#retiring = this.#segments.splice(0, count)
    const last = this.#retiring[count - 1]
    if (last !== undefined) this.#repeating = this.#options.repeatQueueState(last.id)
  }

  #repeat(entries: Iterator<undefined>): void {
    for (let left = REPEATED_AT_ONCE; left > 0; left -= 1) {
      if (entries.next().done !== true) continue
      this.#repeating = undefined
      this.#barrier = this.#options.appendedSequence()
      return
    }
  }

  async #retire(segments: readonly Segment[]): Promise<void> {
    try {
      // The recorded range shrinks durably before a segment is retired.
      await this.#options.files.range.limitTo((segments.at(-1)?.id ?? 0) + 1)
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
      if (error instanceof DiskFullError) return // The next step retries.
      this.#options.onFailure(new Error('retiring a log segment failed', { cause: error }))
      return
    } finally {
      this.#running = undefined
    }
    this.#retiring = []
  }
}
