/**
 * Writes a stream's chunks, starts segments, and cuts the log's end. Every async method runs as a job of `jobs`.
 *
 * STREAMLOG-1 One batch is written and synced at a time, and chunks appended meanwhile form the next batch. Nothing
 * counts as durable before its sync, and nothing at all after a failed write or sync.
 * STREAMLOG-2 A seek point or a checkpoint is written only after the data that it covers is durable, and is durably
 * removed before that data is.
 * STREAMLOG-3 A segment is complete, with its index, before the next one exists. Only the last segment can be torn.
 * STREAMLOG-4 A truncation is durable before anything is appended, so a crash cannot bring truncated chunks back.
 * STREAMLOG-5 A log is durably marked as unverified before it gives up chunks that may be confirmed: in recovery, in a
 * reset, and in a truncation that damage forces further back than requested.
 * STREAMLOG-6 A verified log has a segment, even if it has no chunks. A log without one is new or lost, and is
 * unverified.
 */
import { chunkEndIndex, chunkTimeMs } from '@warren/codec'
import { present } from '@warren/kernel'
import { type LogDirectory, writeAndSync } from '../files/log-directory.ts'
import { type Boundary, seekPointAfter, seekPointAt } from '../files/seek-point.ts'
import type { StreamSegment } from '../files/segment.ts'
import { encodeSeekPoints, SEEK_POINT_BYTES } from '../files/segment-index.ts'
import { seek } from '../files/segment-scan.ts'
import { StreamState } from '../files/stream-state.ts'
import { JobQueue } from './job-queue.ts'
import { EMPTY_POSITIONS, type RecoveredLog } from './log-recovery.ts'
import { LogTail } from './log-tail.ts'
import type { StateReplay } from './state-replay.ts'

/** Positions are stored in 32 bits, and a segment may exceed its size by one chunk. RabbitMQ has the same limit. */
const SEGMENT_BYTES_MAX = 3e9
/** Bounds the time for which one stream occupies the disk, and so the delay of the queues' syncs. */
const BATCH_BYTES_MAX = 4 * 1024 * 1024
/** A busy stream writes its index and a checkpoint after this many index intervals: 64 MiB. Opening reads no more. */
const BUSY_CHECKPOINT_INTERVALS = 1024
/** An idle or closing stream writes a checkpoint if it saves reading this many index intervals. */
const IDLE_CHECKPOINT_INTERVALS = 2

export class LogWriter {
  readonly jobs: JobQueue
  readonly tail: LogTail
  /** The state after the last appended chunk, and after the last durable one. */
  appended: StreamState
  durable: StreamState
  segmentBytes = SEGMENT_BYTES_MAX
  hasReaders = false
  readonly #directory: LogDirectory
  readonly #replay: StateReplay
  #indexedPosition = 0
  #checkpointPosition = 0
  #lastPointPosition = 0
  /** Set from the start of a roll to its end, so that a roll which met a full disk is finished before any write. */
  #isRollDue = false
  /** Whether a failed write may have left bytes after the last segment's end. */
  #hasDebris = false

  constructor(directory: LogDirectory, replay: StateReplay, recovered: RecoveredLog) {
    this.#directory = directory
    this.#replay = replay
    this.jobs = new JobQueue(directory.shared)
    this.durable = recovered.state
    this.appended = recovered.state.copy()
    this.tail = new LogTail(directory.shared, seekPointAt(recovered.state, 0))
    this.#setPositions(recovered)
  }

  append(chunk: Buffer): void {
    this.appended.apply(chunk, 0)
    this.tail.push(chunk)
  }

  async writeBatch(): Promise<void> {
    if (this.tail.unsyncedBytes === 0) return
    const directory = this.#directory
    const segmentBytes = Math.min(this.segmentBytes, SEGMENT_BYTES_MAX)
    const last = directory.segments.at(-1)
    let unsynced = this.tail.unsynced()
    const isReversal = chunkTimeMs(present(unsynced[0])) < this.durable.timeMs // A reversal gets a segment of its own.
    const isFull = last === undefined || last.isReversal || last.end.position >= segmentBytes
    if (this.#isRollDue || isFull || isReversal) {
      await this.roll()
      unsynced = this.tail.unsynced()
    }
    const segment = this.#last()
    const batch = leading(unsynced, isReversal ? 0 : Math.min(BATCH_BYTES_MAX, segmentBytes - segment.end.position))
    this.#hasDebris = true
    await directory.use(segment, (file) => writeAndSync(file, batch, segment.end.position))
    this.#hasDebris = false
    for (const chunk of batch) {
      this.durable.apply(chunk, 0)
      segment.end = seekPointAfter(chunk, 0, segment.end.position)
      this.tail.synced(chunk, this.hasReaders)
      if (segment.end.position - this.#lastPointPosition < directory.shared.indexIntervalBytes) continue
      segment.unwrittenPoints.push(segment.end)
      this.#lastPointPosition = segment.end.position
    }
  }

  /** Starts a new segment, unless the last one is empty. */
  async roll(): Promise<void> {
    const directory = this.#directory
    const last = directory.segments.at(-1)
    if (last?.isEmpty === true) return
    this.#isRollDue = true
    if (last !== undefined) {
      if (this.#hasDebris) await directory.use(last, (file) => file.truncate(last.end.position))
      this.#hasDebris = false
      await this.#writeIndex(last)
    }
    await directory.addSegment(this.durable)
    const hadCheckpoint = this.#checkpointPosition > EMPTY_POSITIONS.checkpointPosition
    this.#isRollDue = false
    this.#setPositions(EMPTY_POSITIONS)
    if (last === undefined) return
    last.finalSlots = Number.POSITIVE_INFINITY
    if (hadCheckpoint) await directory.removeFiles([last.fileName('checkpoint')])
  }

  /** Creates the first segment if there is none (STREAMLOG-6), and removes the files of STREAMLOG-5. */
  async markVerified(): Promise<void> {
    const directory = this.#directory
    if (directory.segments.length === 0) await this.roll()
    if (directory.unverifiedFiles.size > 0) await directory.removeFiles([...directory.unverifiedFiles])
    directory.unverifiedFiles.clear()
  }

  /** Whether `saveProgress` has anything to write. */
  hasProgress(isIdle: boolean): boolean {
    const last = this.#directory.segments.at(-1)
    return last !== undefined && (last.end.position > this.#indexedPosition || this.isCheckpointDue(isIdle))
  }

  isCheckpointDue(isIdle: boolean): boolean {
    const intervals = isIdle ? IDLE_CHECKPOINT_INTERVALS : BUSY_CHECKPOINT_INTERVALS
    const bytes = (this.#directory.segments.at(-1)?.end.position ?? 0) - this.#checkpointPosition
    return bytes >= intervals * this.#directory.shared.indexIntervalBytes && this.#replay.incomplete.size === 0
  }

  async saveProgress(isIdle: boolean): Promise<void> {
    if (!this.hasProgress(isIdle)) return
    const last = this.#last()
    await this.#writeIndex(last)
    if (!this.isCheckpointDue(isIdle)) return
    await this.#directory.writeState(last, 'checkpoint', this.durable)
    this.#checkpointPosition = last.end.position
  }

  /** Removes the chunks that end after `index`. */
  async truncate(index: number): Promise<void> {
    const directory = this.#directory
    if (index < (directory.segments[0]?.start.index ?? 0)) return this.reset(new StreamState())
    const isPast = (boundary: Boundary): boolean => boundary.index > index
    const remaining = this.tail.unsynced().filter((chunk) => chunkEndIndex(chunk) <= index)
    if (this.#isRollDue) await this.roll()
    if (index < this.durable.index || (this.#hasDebris && directory.segments.length > 0)) {
      while (isPast(this.#last().start)) await this.#removeLast()
      await this.#cutLast(index, isPast)
      const state = await this.#replay.atEnd(this.#last())
      // The replay skips damaged chunks, which may be the only ones of their epoch.
      if (this.#replay.incomplete.size > 0) {
        state.epochs.length = 0
        for (const epoch of this.durable.rewoundTo(state).epochs) state.epochs.push(epoch)
      }
      this.durable = state
    }
    this.#restartTail(remaining)
  }

  /** Removes every segment, newest first, so that a crash leaves a prefix of the log. */
  async reset(base: StreamState): Promise<void> {
    const directory = this.#directory
    await directory.markUnverified()
    if (this.#isRollDue) await this.roll()
    while (directory.segments.length > 0) await this.#removeLast()
    this.#replay.incomplete.clear()
    this.#hasDebris = false
    if (base.index > 0) await directory.addSegment(base)
    this.#setPositions(EMPTY_POSITIONS)
    this.durable = base
    this.#restartTail([])
  }

  /** Computes the states after a repaired segment again, if they were computed while it was damaged. */
  async restoreStates(repaired: StreamSegment): Promise<void> {
    const { segments } = this.#directory
    if (!this.#replay.incomplete.has(repaired.start.index)) return
    this.#replay.incomplete.delete(repaired.start.index)
    const state = await this.#replay.atStart(repaired)
    for (const segment of segments.slice(segments.indexOf(repaired))) {
      if (segment !== repaired) await this.#directory.writeState(segment, 'state', state)
      await this.#replay.advance(state, segment, segment.start)
    }
    this.durable = state
    this.#restartTail(this.tail.unsynced())
  }

  #last(): StreamSegment {
    return present(this.#directory.segments.at(-1), 'the last segment')
  }

  /** The seek point for the end of the data goes into a slot that the next call overwrites. */
  async #writeIndex(last: StreamSegment): Promise<void> {
    const { end, unwrittenPoints } = last
    if (end.position === this.#indexedPosition && unwrittenPoints.length === 0) return
    const points = unwrittenPoints.at(-1) === end ? unwrittenPoints : [...unwrittenPoints, end]
    const bytes = encodeSeekPoints(points, this.#directory.shared.crc32)
    await this.#directory.edit(last.fileName('index'), (file) => {
      return writeAndSync(file, [bytes], last.finalSlots * SEEK_POINT_BYTES)
    })
    last.finalSlots += unwrittenPoints.length
    last.unwrittenPoints = []
    this.#indexedPosition = end.position
  }

  async #removeLast(): Promise<void> {
    const last = this.#last()
    this.#directory.truncations += 1
    this.#replay.incomplete.delete(last.start.index)
    // Recovery would take an index that outlasts its segment for the loss of that segment.
    await this.#directory.removeFiles([last.fileName('checkpoint'), last.fileName('index')])
    await this.#directory.removeSegment(last)
  }

  async #cutLast(endIndex: number, isPast: (boundary: Boundary) => boolean): Promise<void> {
    const directory = this.#directory
    const last = this.#last()
    const end = (await seek(directory, last, isPast))?.start ?? last.end
    if (end.index < Math.min(endIndex, last.end.index)) await directory.markUnverified()
    const index = await directory.readIndex(last)
    const slots = index.slotsBefore((point) => point.index > end.index)
    directory.truncations += 1
    last.end = end
    last.unwrittenPoints = last.unwrittenPoints.filter((point) => point.index <= end.index)
    last.finalSlots = Math.min(last.finalSlots, slots)
    last.needsIndex = false
    this.#replay.incomplete.delete(last.start.index)
    this.#setPositions(EMPTY_POSITIONS)
    await directory.removeFiles([last.fileName('checkpoint')])
    if (index.slots === 0) await directory.disk.replaceFile(last.fileName('index'))
    await directory.edit(last.fileName('index'), (file) => file.truncate(last.finalSlots * SEEK_POINT_BYTES))
    await directory.use(last, (file) => file.truncate(end.position))
    this.#hasDebris = false
  }

  #restartTail(unsynced: readonly Buffer[]): void {
    this.#directory.truncations += 1
    this.appended = this.durable.copy()
    this.tail.restart(seekPointAt(this.durable, 0))
    for (const chunk of unsynced) this.append(chunk)
  }

  #setPositions({ indexedPosition, checkpointPosition }: Omit<RecoveredLog, 'state'>): void {
    this.#indexedPosition = indexedPosition
    this.#checkpointPosition = checkpointPosition
    this.#lastPointPosition = this.#directory.segments.at(-1)?.end.position ?? 0
  }
}

/** The chunks up to and including the one that reaches `bytes`, or that precedes a reversal. */
function leading(chunks: Buffer[], bytes: number): Buffer[] {
  let total = 0
  const last = chunks.findIndex((chunk, n) => {
    total += chunk.length
    const next = chunks[n + 1]
    return total >= bytes || (next !== undefined && chunkTimeMs(next) < chunkTimeMs(chunk))
  })
  return last < 0 ? chunks : chunks.slice(0, last + 1)
}
