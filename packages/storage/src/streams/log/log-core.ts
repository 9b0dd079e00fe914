import type { LogDirectory } from '../files/log-directory.ts'
import { type Boundary, type IsPast, seekPointAfter } from '../files/seek-point.ts'
import { seek } from '../files/segment-scan.ts'
import type { StreamSettings } from '../shared/stream-types.ts'
import type { DamageList } from './damage-list.ts'
import type { LogReader, ReadableLog } from './log-reader.ts'
import type { LogTail } from './log-tail.ts'
import type { LogWriter } from './log-writer.ts'
import type { StateReplay } from './state-replay.ts'

interface LogParts {
  readonly directory: LogDirectory
  readonly damage: DamageList
  readonly replay: StateReplay
  readonly writer: LogWriter
}

/** The parts of one open stream log, as its readers and its upkeep see them. */
export class LogCore implements ReadableLog {
  readonly directory: LogDirectory
  readonly damage: DamageList
  readonly replay: StateReplay
  readonly writer: LogWriter
  readonly tail: LogTail
  settings: StreamSettings
  commitIndex = 0
  /** The messages below this offset are removed, by a head truncation or by age, but may still be on disk. */
  removedOffset = 0
  /** Compaction must not change the tracking values at this index. */
  keptTrackingIndex = 0
  /** The number of truncations and resets that have been requested and have not finished. */
  cuts = 0
  readonly #readers = new Set<LogReader>()

  constructor({ directory, damage, replay, writer }: LogParts, settings: StreamSettings) {
    this.directory = directory
    this.damage = damage
    this.replay = replay
    this.writer = writer
    this.tail = writer.tail
    this.settings = settings
    damage.onRemoved = () => this.wakeReaders()
  }

  get firstIndex(): number {
    return this.directory.segments[0]?.start.index ?? 0
  }

  get firstOffset(): number {
    return Math.max(this.directory.segments[0]?.start.offset ?? 0, this.removedOffset)
  }

  get isPaused(): boolean {
    return this.cuts > 0 || this.writer.jobs.isClosed || this.directory.shared.hasFailed
  }

  readerOpened(reader: LogReader): void {
    this.#readers.add(reader)
    this.writer.hasReaders = true
  }

  readerClosed(reader: LogReader): void {
    this.#readers.delete(reader)
    this.writer.hasReaders = this.#readers.size > 0
    if (this.#readers.size === 0) this.tail.dropCached()
  }

  wakeReaders(): void {
    for (const reader of [...this.#readers]) reader.wake()
  }

  /** The boundaries around the first chunk whose end is past. Without such a chunk, `start` is the end of the log. */
  async find(isPast: IsPast): Promise<{ readonly start: Boundary; readonly end: Boundary | undefined }> {
    const { directory, tail } = this
    while (isPast(tail.start) && !this.isPaused) {
      const segment = directory.segmentFor(isPast)
      if (segment === undefined) break
      const found = await seek(directory, segment, isPast)
      if (segment.isGone) continue
      if (found !== undefined) return found
      break
    }
    const { start, chunk } = tail.find(isPast)
    return { start, end: chunk === undefined ? undefined : seekPointAfter(chunk, 0, 0) }
  }
}
