/**
 * Decides when a stream is compacted. The progress is kept in a file, so that a restart does not cause a pass:
 *
 *   u64 index below which keys are unique | u64 time of the oldest deletion, or 0 | u32 crc32
 */
import { readU32, readU64, writeU32, writeU64 } from '@warren/codec'
import type { LogCore } from '../log/log-core.ts'
import { CompactionPass, DELETION_MS } from './key-compaction.ts'

const PROGRESS_FILE = 'compacted'
const PROGRESS_BYTES = 20
const INTERVAL_MS = 60_000
/** A pass reads the whole stream, so it waits until new data makes up this share, or for 60 intervals (an hour). */
const DIRTY_SHARE = 1 / 3
const PATIENT_INTERVALS = 60

export class CompactionSchedule {
  readonly #core: LogCore
  #cleanIndex = 0
  #oldestDeletionMs = Number.POSITIVE_INFINITY
  #lastPassAtMs: number

  constructor(core: LogCore) {
    this.#core = core
    this.#lastPassAtMs = core.directory.shared.clock.nowMs()
  }

  async load(): Promise<void> {
    const { disk, shared } = this.#core.directory
    const bytes = Buffer.from((await disk.readFile(PROGRESS_FILE).catch(() => undefined)) ?? [])
    if (bytes.length !== PROGRESS_BYTES || shared.crc32(bytes.subarray(0, 16)) !== readU32(bytes, 16)) return
    this.#cleanIndex = readU64(bytes, 0)
    this.#oldestDeletionMs = readU64(bytes, 8) || Number.POSITIVE_INFINITY
  }

  /** Forgets the progress if the log changes below it, from `index` on. Runs as a job. */
  async invalidate(index: number): Promise<void> {
    if (index >= this.#cleanIndex) return
    await this.#core.directory.removeFiles([PROGRESS_FILE])
    this.#cleanIndex = 0
  }

  get isDue(): boolean {
    const { settings, directory, commitIndex } = this.#core
    const rules = settings.compaction
    if (rules === undefined || commitIndex === 0) return false
    const { clock } = directory.shared
    const intervals = (clock.nowMs() - this.#lastPassAtMs) / (rules.intervalMs ?? INTERVAL_MS)
    if (intervals < 1) return false
    const dirty = directory.segments.filter((segment) => segment.end.index > this.#cleanIndex && !segment.isEmpty)
    const dirtyBytes = dirty.reduce((bytes, segment) => bytes + segment.end.position, 0)
    if (dirtyBytes > directory.bytes * DIRTY_SHARE) return true
    const hasOldDeletion = clock.wallMs() - this.#oldestDeletionMs > (rules.deletionMs ?? DELETION_MS)
    return intervals >= PATIENT_INTERVALS && (dirtyBytes > 0 || hasOldDeletion)
  }

  /** Runs passes until everything that was committed at the start is compacted. One stream compacts at a time. */
  run(): Promise<void> {
    const core = this.#core
    const { shared } = core.directory
    this.#lastPassAtMs = Number.POSITIVE_INFINITY
    return shared.compactions.run(async () => {
      if (core.settings.compaction !== undefined && core.directory.segments.length > 0) await this.#runPasses()
      this.#lastPassAtMs = shared.clock.nowMs()
    })
  }

  async #runPasses(): Promise<void> {
    const core = this.#core
    const { writer, directory } = core
    await writer.jobs.attempt(() => writer.roll())
    const goal = Math.min(core.commitIndex, directory.segments.at(-1)?.start.index ?? 0)
    for (let isAdvancing = true; isAdvancing && core.settings.compaction !== undefined && !core.isPaused;) {
      const { truncations } = directory
      const pass = new CompactionPass(core, core.settings.compaction, this.#cleanIndex)
      if (!(await pass.run())) return
      isAdvancing = pass.endIndex > this.#cleanIndex && pass.endIndex < goal
      const saved = await writer.jobs.attempt(async () => {
        if (truncations === directory.truncations) await this.#save(pass)
      })
      if (saved !== 'done') return
    }
  }

  async #save({ endIndex, oldestDeletionMs }: CompactionPass): Promise<void> {
    const { disk, shared } = this.#core.directory
    const bytes = Buffer.alloc(PROGRESS_BYTES)
    writeU64(bytes, 0, endIndex)
    writeU64(bytes, 8, Number.isFinite(oldestDeletionMs) ? Math.max(1, oldestDeletionMs) : 0)
    writeU32(bytes, 16, shared.crc32(bytes.subarray(0, 16)))
    await disk.replaceFile(PROGRESS_FILE, bytes)
    this.#cleanIndex = endIndex
    this.#oldestDeletionMs = oldestDeletionMs
  }
}
