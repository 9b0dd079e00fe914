/**
 * The summaries of segments, one after the other: the next one is on its way from the disk while one is looked at. They take turns in two
 * buffers, for pages that were never touched cost more than to read into them.
 */
import type { Segment } from '../segments/segment.ts'
import type { SegmentFiles } from '../segments/segment-files.ts'
import type { ReadSummary } from '../segments/segment-summary.ts'

export class SummaryReader {
  readonly #files: SegmentFiles
  #buffers: [Buffer, Buffer] = [Buffer.alloc(0), Buffer.alloc(0)]
  #ahead: { readonly segment: Segment; readonly summary: Promise<ReadSummary | undefined> } | undefined = undefined

  constructor(files: SegmentFiles) {
    this.#files = files
  }

  /** Undefined when there is none; valid until the next call. `next`: whose will be asked for then. */
  async read(segment: Segment, next: Segment | undefined): Promise<ReadSummary | undefined> {
    const ahead = await this.#ahead?.summary
    const summary = this.#ahead?.segment === segment ? ahead : await this.#read(segment)
    this.#ahead = next === undefined ? undefined : { segment: next, summary: this.#read(next) }
    // The next call tells of a failure; if there is none, the start has failed for another reason.
    this.#ahead?.summary.catch(() => undefined)
    return summary
  }

  #read(segment: Segment): Promise<ReadSummary | undefined> {
    return this.#files.readSummary(segment, (bytes) => {
      const [latest, free] = this.#buffers
      this.#buffers = [free.length < bytes ? Buffer.allocUnsafeSlow(bytes * 2) : free, latest]
      return this.#buffers[0].subarray(0, bytes)
    })
  }
}
