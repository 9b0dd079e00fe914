/**
 * Removes a stream's oldest messages. Expired and truncated messages become unreadable at once, and their files go when
 * a whole segment is unreadable. The size limit removes a segment only if the later ones still hold the limit in
 * committed data, so a stream exceeds its limit by up to one segment. Nothing uncommitted is removed.
 */

import type { StreamSegment } from '../files/segment.ts'
import { CLOCK_TOLERANCE_MS, findByTime, isInFuture, reversalsOf } from '../log/chunk-times.ts'
import type { LogCore } from '../log/log-core.ts'

/** Finding the first unexpired chunk takes two reads, so it is repeated after 1 % of the age, or at most this long. */
const AGE_CHECK_MS_MAX = 60_000
/** A time in the future may mean that this node's own clock is behind. NTP gets this long to correct it. */
const FUTURE_WAIT_MS_MAX = 600_000

/** The segments after `oldest` held `maxBytes` when the log ended at `endIndex`. */
interface Surplus {
  readonly oldest: StreamSegment
  readonly maxBytes: number
  readonly endIndex: number
  readonly truncations: number
}

export class Retention {
  readonly #core: LogCore
  /** No message expires before the cut-off time passes this. */
  #oldestTimeMs = 0
  /** The cut-off time of the last check. An earlier one means that the clock was set back. */
  #checkedCutOffMs = Number.NEGATIVE_INFINITY
  #future: readonly { readonly index: number; readonly sinceMs: number }[] = []
  #surplus: Surplus | undefined = undefined

  constructor(core: LogCore) {
    this.#core = core
  }

  /** Makes the next run check the age again. */
  restart(): void {
    this.#oldestTimeMs = 0
  }

  get isDue(): boolean {
    return this.#isAgeDue() || this.#removable() !== undefined || this.#isRollDue()
  }

  async run(): Promise<void> {
    const { writer } = this.#core
    if (this.#isAgeDue()) await this.#expire()
    await this.#removeSegments()
    if (!this.#isRollDue()) return
    await writer.jobs.attempt(() => writer.roll())
    await this.#removeSegments()
  }

  #cutOffMs(): number {
    const { directory, settings } = this.#core
    return directory.shared.clock.wallMs() - (settings.maxAgeMs ?? Number.POSITIVE_INFINITY)
  }

  #isAgeDue(): boolean {
    const core = this.#core
    if (core.settings.maxAgeMs === undefined || core.commitIndex === 0) return false
    const cutOffMs = this.#cutOffMs()
    const isDue = cutOffMs > this.#oldestTimeMs || cutOffMs < this.#checkedCutOffMs
    return isDue && core.firstOffset < core.writer.durable.offset
  }

  async #expire(): Promise<void> {
    const core = this.#core
    const { truncations } = core.directory
    const cutOffMs = this.#cutOffMs()
    const limitIndex = Math.min(core.commitIndex, core.writer.durable.index)
    this.watchReversals()
    const skippableIndex = this.#skippableIndex()
    const { start, end } = await findByTime(core, cutOffMs, { limitIndex, skippableIndex })
    if (core.isPaused || truncations !== core.directory.truncations) return
    core.removedOffset = Math.max(core.removedOffset, start.offset)
    const pauseMs = Math.min((core.settings.maxAgeMs ?? 0) / 100, AGE_CHECK_MS_MAX)
    this.#checkedCutOffMs = cutOffMs
    // CHUNKTIME-2: a chunk in the future expires with a later one, so its own time does not say when to check again.
    const isFuture = end !== undefined && isInFuture(core, end.timeMs)
    this.#oldestTimeMs = Math.max(isFuture ? cutOffMs + CLOCK_TOLERANCE_MS : (end?.timeMs ?? 0), cutOffMs + pauseMs)
  }

  /** Call it regularly. Notes since when the chunks before each reversal have been in the future. */
  watchReversals(): void {
    const core = this.#core
    if (core.settings.maxAgeMs === undefined) return
    const nowMs = core.directory.shared.clock.nowMs()
    this.#future = reversalsOf(core)
      .filter(({ previousTimeMs }) => isInFuture(core, previousTimeMs))
      .map(({ index }) => this.#future.find((known) => known.index === index) ?? { index, sinceMs: nowMs })
  }

  #skippableIndex(): number {
    const { directory, settings } = this.#core
    const latestMs = directory.shared.clock.nowMs() - Math.min(settings.maxAgeMs ?? 0, FUTURE_WAIT_MS_MAX)
    const recent = this.#future.find(({ sinceMs }) => sinceMs > latestMs)
    return recent === undefined ? (this.#future.at(-1)?.index ?? 0) : recent.index - 1
  }

  #removable(): StreamSegment | undefined {
    const { directory, commitIndex, removedOffset } = this.#core
    const [oldest, next] = directory.segments
    if (oldest === undefined || next === undefined || oldest.end.index > commitIndex) return undefined
    const isUnreadable = oldest.end.offset <= Math.max(removedOffset, oldest.start.offset)
    return isUnreadable || this.#isSurplus(oldest) ? oldest : undefined
  }

  /** Whether the stream keeps its size limit without its oldest segment. */
  #isSurplus(oldest: StreamSegment): boolean {
    const { directory, settings, commitIndex, writer } = this.#core
    const { maxBytes } = settings
    const { truncations } = directory
    if (maxBytes === undefined || directory.bytes - oldest.end.position < maxBytes) return false

    // A new leader can truncate uncommitted chunks, so the chunks that were counted must be committed first. The end of
    // the log is remembered, because the commit index of a busy stream never reaches the current end.
    let surplus = this.#surplus
    if (surplus?.oldest !== oldest || surplus.maxBytes !== maxBytes || surplus.truncations !== truncations) {
      surplus = { oldest, maxBytes, endIndex: writer.durable.index, truncations }
      this.#surplus = surplus
    }
    return commitIndex >= surplus.endIndex
  }

  /** A last segment with removed messages is closed, so that it can go although the stream is idle or slow. */
  #isRollDue(): boolean {
    const last = this.#core.directory.segments.at(-1)
    return last !== undefined && !last.isEmpty && last.start.offset < this.#core.removedOffset
  }

  async #removeSegments(): Promise<void> {
    const { writer } = this.#core
    // One job per segment lets writes proceed in between.
    while (this.#removable() !== undefined) {
      if ((await writer.jobs.attempt(() => this.#removeOldest())) !== 'done') return
    }
  }

  async #removeOldest(): Promise<void> {
    const { directory, damage, replay } = this.#core
    const oldest = this.#removable()
    const next = directory.segments[1]
    if (oldest === undefined || next === undefined) return
    // The next segment's state becomes the only record of the tracking entries that are removed.
    if ((await directory.readState(next, 'state')) === undefined) {
      const state = await replay.atEnd(oldest).catch(() => undefined)
      if (state !== undefined) await directory.writeState(next, 'state', state)
    }
    await directory.removeSegment(oldest)
    replay.incomplete.delete(oldest.start.index)
    damage.remove(0, oldest.end.index)
  }
}
