/**
 * Reads a stream's synced chunks from its files, never from the cache, and reports the damaged ones.
 *
 * READBACK-4 A segment that a repair or compaction has rewritten is read again, and so is the whole log after a truncation.
 */
import type { LogVerification } from '../../log-verification.ts'
import type { SeekPoint } from '../files/seek-point.ts'
import type { StreamSegment } from '../files/segment.ts'
import { isDamage, scan } from '../files/segment-scan.ts'
import type { LogCore } from '../log/log-core.ts'

export class StreamVerification implements LogVerification {
  readonly #core: LogCore
  /** How far each segment has been read. A rewritten segment is a new object (READBACK-4). */
  #verified = new WeakMap<StreamSegment, SeekPoint>()
  #truncations: number

  constructor(core: LogCore) {
    this.#core = core
    this.#truncations = core.directory.truncations
  }

  async *pass(): AsyncGenerator<number, boolean> {
    const { directory, damage, writer } = this.#core
    if (this.#truncations !== directory.truncations) this.#verified = new WeakMap()
    this.#truncations = directory.truncations

    const endIndex = writer.durable.index
    for (const segment of this.#unreadSegments(endIndex)) {
      for await (const run of scan(directory, segment, this.#verifiedIn(segment))) {
        if (this.#isCut) return false // The read may have passed the new end, which is not damage.
        if (isDamage(run)) damage.report(run)
        this.#verified.set(segment, run.end)

        yield run.bytes.length
        if (run.end.index >= endIndex) break
        await directory.shared.paceRead(run.bytes.length)
      }
    }
    return !this.#isCut && this.#unreadSegments(endIndex).length === 0
  }

  get #isCut(): boolean {
    return this.#core.isPaused || this.#truncations !== this.#core.directory.truncations
  }

  #verifiedIn(segment: StreamSegment): SeekPoint {
    return this.#verified.get(segment) ?? segment.start
  }

  #unreadSegments(endIndex: number): readonly StreamSegment[] {
    const { segments } = this.#core.directory
    return segments.filter((segment) => this.#verifiedIn(segment).index < Math.min(segment.end.index, endIndex))
  }
}
