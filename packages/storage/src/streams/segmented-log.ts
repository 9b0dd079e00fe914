/** The log of one stream on one node. `stream-types.ts` describes the interface, and `log-writer.ts` the invariants. */

import type { ChunkBuilder } from '@warren/codec'
import { assert } from '@warren/kernel'
import type { LogVerification } from '../log-verification.ts'
import type { LogDirectory } from './files/log-directory.ts'
import { StreamState } from './files/stream-state.ts'
import { CLOCK_TOLERANCE_MS, findByTime, isInFuture, reversalsOf } from './log/chunk-times.ts'
import { chunksInRange } from './log/chunks-in-range.ts'
import { DamageList } from './log/damage-list.ts'
import { LogCore } from './log/log-core.ts'
import { LogReader } from './log/log-reader.ts'
import { EMPTY_POSITIONS, recoverLog } from './log/log-recovery.ts'
import { LogWriter } from './log/log-writer.ts'
import { isTailRemoved } from './log/removed-tail.ts'
import { StateReplay } from './log/state-replay.ts'
import type {
  EpochStart,
  ReadFrom,
  StreamDamage,
  StreamLog,
  StreamReader,
  StreamSettings,
  StreamTracking,
} from './shared/stream-types.ts'
import { CompactionSchedule } from './upkeep/compaction-schedule.ts'
import { DELETION_MS } from './upkeep/key-compaction.ts'
import { rebuildIndex, repairDamage } from './upkeep/repair.ts'
import { Retention } from './upkeep/retention.ts'
import { StreamVerification } from './upkeep/stream-verification.ts'

/** A stream that has not been written to for this many calls of `maintain` is idle. */
const IDLE_ROUNDS = 5

export class SegmentedLog implements StreamLog {
  onSynced: () => void = () => undefined
  onDamage: (damage: StreamDamage) => void = () => undefined
  readonly #core: LogCore
  readonly #writer: LogWriter
  readonly #retention: Retention
  readonly #compaction: CompactionSchedule
  #isFlushing = false
  #isMaintaining = false
  #idleRounds = 0
  /** The index at which the last applied head truncation ends. */
  #headIndex = 0

  static async open(directory: LogDirectory, exists: boolean, settings: StreamSettings): Promise<SegmentedLog> {
    const damage = new DamageList(directory)
    const replay = new StateReplay(directory, damage)
    const recovered = exists ? await recoverLog(directory, replay) : { state: new StreamState(), ...EMPTY_POSITIONS }
    const writer = new LogWriter(directory, replay, recovered)
    const log = new SegmentedLog(new LogCore({ directory, damage, replay, writer }, settings))
    if (exists) await log.#compaction.load()
    return log
  }

  private constructor(core: LogCore) {
    this.#core = core
    this.#writer = core.writer
    this.#retention = new Retention(core)
    this.#compaction = new CompactionSchedule(core)
    core.damage.onFound = (damage) => this.onDamage(damage)
    core.writer.segmentBytes = core.settings.segmentBytes
  }

  get firstIndex(): number {
    return this.#core.firstIndex
  }

  get firstOffset(): number {
    return this.#core.firstOffset
  }

  get endIndex(): number {
    return this.#writer.appended.index
  }

  get endOffset(): number {
    return this.#writer.appended.offset
  }

  get syncedIndex(): number {
    return this.#writer.durable.index
  }

  get syncedOffset(): number {
    return this.#writer.durable.offset
  }

  get commitIndex(): number {
    return this.#core.commitIndex
  }

  get lastTimeMs(): number {
    return this.#writer.appended.timeMs
  }

  get futureMs(): number {
    if (this.firstOffset >= this.endOffset) return 0
    const stored = reversalsOf(this.#core).filter(({ index }) => index > this.firstIndex)
    const latestMs = stored.reduce((latest, { previousTimeMs }) => Math.max(latest, previousTimeMs), this.lastTimeMs)
    return isInFuture(this.#core, latestMs) ? latestMs - this.#core.directory.shared.clock.wallMs() : 0
  }

  get lastChunkOffset(): number {
    return this.#writer.appended.lastChunkOffset
  }

  get epochs(): readonly EpochStart[] {
    return this.#writer.appended.epochs
  }

  get tracking(): StreamTracking {
    return this.#writer.appended
  }

  /** The writer has one state for the appended chunks, and one for the synced ones. */
  get trackedBytes(): number {
    return 2 * this.#writer.appended.trackedBytes
  }

  get damaged(): readonly StreamDamage[] {
    return this.#core.damage.all
  }

  get isStateIncomplete(): boolean {
    return this.#core.replay.incomplete.size > 0
  }

  get isUnverified(): boolean {
    // A log without a segment is new or lost.
    return this.#core.directory.unverifiedFiles.size > 0 || this.segmentCount === 0
  }

  get isOnlyCut(): boolean {
    const { unverifiedFiles } = this.#core.directory
    return unverifiedFiles.has('cut') && !unverifiedFiles.has('unverified') && this.segmentCount > 0
  }

  get mayMissDeletions(): boolean {
    const { settings, directory } = this.#core
    if (settings.compaction === undefined || this.endIndex === this.firstIndex) return false
    // A time far in the future says nothing about how long the replica was away.
    return Math.abs(directory.shared.clock.wallMs() - this.lastTimeMs) > (settings.compaction.deletionMs ?? DELETION_MS)
  }

  get diskBytes(): number {
    return this.#core.directory.bytes
  }

  get oldestSegmentBytes(): number {
    return this.#core.directory.segments[0]?.end.position ?? 0
  }

  get segmentCount(): number {
    return this.#core.directory.segments.length
  }

  get unsyncedBytes(): number {
    return this.#writer.tail.unsyncedBytes
  }

  configure(settings: StreamSettings): void {
    this.#core.settings = settings
    this.#writer.segmentBytes = settings.segmentBytes
    this.#retention.restart()
    this.#startUpkeep()
  }

  bufferFor(bytes: number): Buffer | undefined {
    return this.#core.directory.shared.chunkBuffers.take(bytes)
  }

  nextTimeMs(timeMs: number): number {
    const { lastTimeMs } = this
    if (timeMs >= lastTimeMs) return timeMs
    return lastTimeMs - timeMs > CLOCK_TOLERANCE_MS ? timeMs : lastTimeMs
  }

  append(builder: ChunkBuilder, epoch: number): Buffer {
    assert(this.#core.cuts === 0, 'nothing is appended during a truncation')
    const { clock, crc32 } = this.#core.directory.shared
    const { index, offset } = this.#writer.appended
    const timeMs = this.nextTimeMs(Math.floor(clock.wallMs()))
    const chunk = builder.seal({ epoch, firstIndex: index, firstOffset: offset, timeMs }, crc32)
    if (!this.#writer.jobs.isClosed) this.#writer.append(chunk)
    return chunk
  }

  appendChunks(bytes: Buffer): boolean {
    assert(this.#core.cuts === 0, 'nothing is appended during a truncation')
    // A small view would keep its whole buffer alive in the cache.
    const isSmallView = bytes.buffer.byteLength > Math.max(Buffer.poolSize, bytes.length * 2)
    const owned = isSmallView ? Buffer.from(bytes) : bytes
    const chunks = chunksInRange(owned, this.endIndex, Number.POSITIVE_INFINITY, this.#core.directory.shared.crc32)
    if (!this.#writer.jobs.isClosed) for (const chunk of chunks ?? []) this.#writer.append(chunk)
    return chunks !== undefined
  }

  flush(): void {
    if (this.#isFlushing || this.unsyncedBytes === 0) return
    this.#isFlushing = true
    void this.#writeAll()
  }

  commit(index: number): void {
    const core = this.#core
    if (core.cuts > 0) return
    const isFirst = core.commitIndex === 0
    core.commitIndex = Math.max(core.commitIndex, index)
    if (this.#applyHead() || isFirst) this.#startUpkeep()
  }

  async markUnverified(file?: 'cut'): Promise<void> {
    const isDone = await this.#writer.jobs.complete(() => this.#core.directory.markUnverified(file))
    if (!isDone) return new Promise(() => undefined) // As in `#cut`.
  }

  async markVerified(): Promise<void> {
    if (!this.isUnverified) return
    const { directory } = this.#core
    const { unverifiedCount } = directory
    const isDone = await this.#writer.jobs.complete(async () => {
      // While this job waits for disk space, a later one may give up chunks.
      if (directory.unverifiedCount === unverifiedCount) await this.#writer.markVerified()
    })
    if (!isDone) return new Promise(() => undefined) // As in `#cut`.
  }

  commonIndex(epochs: readonly EpochStart[], endIndex: number): number {
    const ends = new Map(epochs.map(({ epoch }, n) => [epoch, epochs[n + 1]?.firstIndex ?? endIndex]))
    let ownEnd = this.endIndex
    for (const { epoch, firstIndex } of this.epochs.toReversed()) {
      const otherEnd = ends.get(epoch)
      if (otherEnd !== undefined) return Math.min(ownEnd, otherEnd)
      ownEnd = firstIndex
    }
    return 0
  }

  async truncate(index: number): Promise<void> {
    if (index < this.endIndex || this.#core.cuts > 0) await this.#cut(index, () => this.#writer.truncate(index))
  }

  async trackingAt(index: number): Promise<StreamTracking> {
    const { directory, replay } = this.#core
    for (;;) {
      const segment = directory.segmentFor((end) => end.index > index)
      if (segment === undefined) return this.#writer.durable.copy()
      const state = await replay.within(segment, index)
      if (!segment.isGone) return state
    }
  }

  keepTrackingAt(index: number): void {
    this.#core.keptTrackingIndex = index
  }

  async base(): Promise<{ readonly index: number; readonly bytes: Buffer }> {
    const { directory, replay } = this.#core
    for (;;) {
      const [first] = directory.segments
      const state = await (first === undefined ? new StreamState() : replay.atStart(first).catch(() => undefined))
      if (first !== directory.segments[0]) continue
      // If the stored state is lost, the current one serves: the chunks that follow lead to the same tracking values.
      const base = state ?? this.#writer.durable.rewoundTo(first?.start ?? this.#writer.durable)
      return { index: base.index, bytes: base.encode(directory.shared.crc32) }
    }
  }

  async reset(base?: Buffer): Promise<boolean> {
    const state = base === undefined ? new StreamState() : StreamState.decode(base, this.#core.directory.shared.crc32)
    if (state !== undefined) await this.#cut(0, () => this.#writer.reset(state))
    return state !== undefined
  }

  reader(from: ReadFrom, onReadable: () => void, mayLoad?: (bytes: number) => boolean): StreamReader {
    const reader = new LogReader(this.#core, from, onReadable, mayLoad)
    this.#core.readerOpened(reader)
    return reader
  }

  async offsetAt(timeMs: number): Promise<number> {
    // A reader that asks for a time in the future may have a better clock than this node.
    const skippableIndex = isInFuture(this.#core, timeMs) ? 0 : this.endIndex
    const { start } = await findByTime(this.#core, timeMs, { limitIndex: this.endIndex, skippableIndex })
    return Math.max(start.offset, this.firstOffset)
  }

  async timeAt(offset: number): Promise<number | undefined> {
    const wanted = Math.max(offset, this.firstOffset)
    const isCompacted = this.#core.settings.compaction !== undefined
    if (isCompacted && (await isTailRemoved(this.#core, wanted, this.endOffset))) return undefined
    return (await this.#core.find((boundary) => boundary.offset > wanted)).end?.timeMs
  }

  repair(damage: StreamDamage, chunks: Buffer, fromIndex = damage.firstIndex): Promise<boolean> {
    return this.#core.directory.shared.repairs.run(async () => {
      if (!(await repairDamage(this.#core, damage, chunks, fromIndex))) return false
      // The other replica's copy may contain messages that this one had compacted away.
      await this.#writer.jobs.complete(() => this.#compaction.invalidate(damage.firstIndex))
      return true
    })
  }

  verification(): LogVerification {
    return new StreamVerification(this.#core)
  }

  compact(): Promise<void> {
    return this.#compaction.run()
  }

  maintain(): void {
    this.#idleRounds += 1
    this.#retention.watchReversals()
    this.#startUpkeep()
    if (!this.#core.isPaused && this.#compaction.isDue) void this.#compaction.run()
  }

  /** With `savesProgress`, first writes the appended chunks, unless the disk is full. */
  async close(savesProgress: boolean): Promise<void> {
    const writer = this.#writer
    this.onSynced = () => undefined
    let isSaving = savesProgress
    while (isSaving && this.unsyncedBytes > 0)
      isSaving = (await writer.jobs.attempt(() => writer.writeBatch())) === 'done'
    if (isSaving && writer.hasProgress(true)) await writer.jobs.attempt(() => writer.saveProgress(true))
    await writer.jobs.close()
    writer.tail.restart(writer.tail.start)
    await this.#core.directory.close()
  }

  async #writeAll(): Promise<void> {
    const writer = this.#writer
    const writeBatch = (): Promise<void> => writer.writeBatch()
    while (this.unsyncedBytes > 0 && (await writer.jobs.complete(writeBatch))) {
      this.#idleRounds = 0
      if (this.#core.isPaused) continue
      if (writer.isCheckpointDue(false)) this.#startUpkeep()
      this.onSynced()
    }
    this.#isFlushing = false
  }

  /** Applies the committed head truncations, and returns whether there was a new one. */
  #applyHead(): boolean {
    const core = this.#core
    const { appended, durable } = this.#writer
    const next = appended.heads.find((head) => head.endIndex > this.#headIndex)
    if (next === undefined || next.endIndex > core.commitIndex) return false
    core.removedOffset = Math.max(core.removedOffset, appended.committedHead(core.commitIndex))
    durable.committedHead(core.commitIndex)
    this.#headIndex = appended.heads[0]?.endIndex ?? 0
    return true
  }

  /** If the store fails or the log is closed first, the promise never resolves: the caller must not rely on the cut. */
  async #cut(index: number, job: () => Promise<void>): Promise<void> {
    const core = this.#core
    core.cuts += 1
    const isDone = await this.#writer.jobs.complete(async () => {
      await this.#compaction.invalidate(index)
      await job()
    })
    if (!isDone) return new Promise(() => undefined)
    core.cuts -= 1
    if (index < core.commitIndex) {
      core.commitIndex = Math.min(index, this.endIndex)
      core.removedOffset = 0
      this.#headIndex = 0
      this.#retention.restart()
    }
    core.damage.remove(index < this.firstIndex ? 0 : this.endIndex, Number.POSITIVE_INFINITY)
    core.wakeReaders()
    this.flush()
  }

  #startUpkeep(): void {
    const core = this.#core
    if (this.#isMaintaining || core.isPaused) return
    const isIdle = this.#idleRounds >= IDLE_ROUNDS
    const unindexed = core.directory.segments.find((segment) => segment.needsIndex)
    if (!this.#retention.isDue && !this.#writer.hasProgress(isIdle) && unindexed === undefined) return
    this.#isMaintaining = true
    void (async () => {
      const writer = this.#writer
      await this.#retention.run()
      if (writer.hasProgress(isIdle)) await writer.jobs.attempt(() => writer.saveProgress(isIdle))
      if (unindexed !== undefined) await writer.jobs.attempt(() => rebuildIndex(core, unindexed))
      this.#isMaintaining = false
    })()
  }
}
