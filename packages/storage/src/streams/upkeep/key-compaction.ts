/**
 * Keeps only the latest message of each key. A pass collects the keys of the messages that are new since the last pass,
 * as many as fit into memory, and then rewrites the segments up to there, oldest first.
 *
 * KEYS-1 A message is removed only if a committed message with its key follows, or if it is an old deletion.
 * KEYS-2 A deletion is removed only after every earlier message of its key, so a crash cannot bring the key back.
 * KEYS-3 Offsets and indexes never change. A piece remains at the start of each epoch and at the end of each segment,
 * and so does the last tracking entry of each name. A replica that copies the result therefore gets the same state.
 * KEYS-4 No tracking entry before the log's `keptTrackingIndex` is removed because of an entry after that index.
 */

import {
  chunkBytes,
  chunkEndIndex,
  chunkFirstIndex,
  chunkRecords,
  chunkTimeMs,
  chunkTracking,
  cutChunk,
  EntryCursor,
} from '@warren/codec'
import type { StreamSegment } from '../files/segment.ts'
import { isDamage, type Run, scan } from '../files/segment-scan.ts'
import type { StreamState } from '../files/stream-state.ts'
import { isInFuture, type Reversal, reversalsOf } from '../log/chunk-times.ts'
import type { LogCore } from '../log/log-core.ts'
import type { StreamCompaction } from '../shared/stream-types.ts'
import { rewriteSegments } from './segment-rewrite.ts'

/** The memory of a map entry and a string header. */
const KEY_OVERHEAD_BYTES = 80
export const DELETION_MS = 24 * 60 * 60 * 1000

export class CompactionPass {
  /** The end of the chunks whose keys the pass has collected. */
  endIndex: number
  /** The time of the oldest deletion that remains. */
  oldestDeletionMs = Number.POSITIVE_INFINITY
  readonly #core: LogCore
  readonly #rules: StreamCompaction
  readonly #latestOffsets = new Map<string, number>()
  readonly #entry = new EntryCursor()
  readonly #epochStarts: ReadonlySet<number>
  readonly #reversals: readonly Reversal[]
  readonly #deletionCutOffMs: number
  /** Set when a segment cannot be rewritten. It may hold older messages of any key, so deletions must stay (KEYS-2). */
  #hasSkipped = false

  constructor(core: LogCore, rules: StreamCompaction, cleanIndex: number) {
    this.#core = core
    this.#rules = rules
    this.endIndex = cleanIndex
    this.#epochStarts = new Set(core.writer.durable.epochs.map((epoch) => epoch.firstIndex))
    this.#reversals = reversalsOf(core).filter(({ previousTimeMs }) => !isInFuture(core, previousTimeMs))
    this.#deletionCutOffMs = core.directory.shared.clock.wallMs() - (rules.deletionMs ?? DELETION_MS)
  }

  /** Returns whether everything below `endIndex` is now compacted. */
  async run(): Promise<boolean> {
    const { directory, commitIndex, replay } = this.#core
    const closed = directory.segments.slice(0, -1).filter((segment) => segment.end.index <= commitIndex)
    await this.#collectKeys(closed)
    const segments = closed.filter((segment) => segment.start.index < this.endIndex)
    const next =
      directory.segmentFor((end) => end.index > (segments.at(-1)?.end.index ?? 0)) ?? directory.segments.at(-1)
    const state = next === undefined ? undefined : await directory.readState(next, 'state')
    if (state === undefined || replay.incomplete.size > 0) return false
    for (const group of mergeGroups(segments, this.#core.settings.segmentBytes)) {
      if (this.#core.isPaused) return false
      if (!(await this.#compact(group, state))) this.#hasSkipped = true
    }
    return !this.#hasSkipped
  }

  /** Reads are small, because the event loop is busy while the keys of one read are parsed. */
  #scan(segment: StreamSegment, from = segment.start): AsyncGenerator<Run> {
    const { directory } = this.#core
    return scan(directory, segment, from, directory.shared.buffers.fullBytes / 4)
  }

  async #collectKeys(segments: readonly StreamSegment[]): Promise<void> {
    const { directory, damage } = this.#core
    let bytes = 0
    for (const segment of segments) {
      if (segment.end.index <= this.endIndex) continue
      const from = (await directory.readIndex(segment)).lastBefore((point) => point.index > this.endIndex)
      for await (const run of this.#scan(segment, from)) {
        if (isDamage(run)) damage.report(run)
        for (let at = 0; at < run.bytes.length; at += chunkBytes(run.bytes, at)) {
          if (chunkEndIndex(run.bytes, at) <= this.endIndex) continue
          bytes += this.#collectChunk(run.bytes, at)
          this.endIndex = chunkEndIndex(run.bytes, at)
          if (bytes >= directory.shared.compactionKeyBytes) return
        }
      }
      if (segment.isGone) return
    }
  }

  /** Returns the memory that new keys take. */
  #collectChunk(buffer: Buffer, at: number): number {
    let bytes = 0
    for (const entry = this.#entry.open(buffer, at); entry.next();) {
      const key = entry.isSubBatch ? undefined : this.#rules.keyOf(entry)?.key
      if (key === undefined) continue
      if (!this.#latestOffsets.has(key)) bytes += KEY_OVERHEAD_BYTES + key.length
      this.#latestOffsets.set(key, entry.offset)
    }
    return bytes
  }

  async #compact(group: readonly StreamSegment[], state: StreamState): Promise<boolean> {
    const { damage } = this.#core
    const [first] = group
    if (first !== undefined && group.length === 1 && (await this.#isClean(first, state))) return true
    const endIndex = group.at(-1)?.end.index ?? 0
    const rewritten = await rewriteSegments(this.#core, group, 'compaction.tmp', async (output) => {
      for (const segment of group) {
        for await (const run of this.#scan(segment)) {
          if (isDamage(run)) {
            damage.report(run)
            return false
          }
          for (let at = 0; at < run.bytes.length; at += chunkBytes(run.bytes, at)) {
            const pieces = this.#cut(run.bytes, at, state, endIndex)
            for (const piece of pieces ?? [run.bytes.subarray(at, at + chunkBytes(run.bytes, at))])
              output.addChunk(piece)
          }
          await output.write()
        }
      }
      return true
    })
    return rewritten !== undefined
  }

  async #isClean(segment: StreamSegment, state: StreamState): Promise<boolean> {
    for await (const run of this.#scan(segment)) {
      if (isDamage(run)) return false
      for (let at = 0; at < run.bytes.length; at += chunkBytes(run.bytes, at)) {
        if (this.#cut(run.bytes, at, state, segment.end.index) !== undefined) return false
      }
    }
    return !segment.isGone
  }

  /** Returns the pieces that remain of a chunk, or undefined if it stays as it is. */
  #cut(buffer: Buffer, at: number, state: StreamState, segmentEnd: number): Buffer[] | undefined {
    const removed = new Set<number>()
    for (const entry = this.#entry.open(buffer, at); entry.next();) {
      if (this.#isObsolete(entry, buffer, at)) removed.add(entry.offset)
    }
    const tracked = chunkTracking(buffer, at)
    const { keptTrackingIndex } = this.#core
    const keepsTracking = chunkFirstIndex(buffer, at) < keptTrackingIndex && keptTrackingIndex < state.index
    const tracking = keepsTracking ? tracked : tracked.filter((entry) => state.agreesWith(entry))
    const keepsStart = this.#epochStarts.has(chunkFirstIndex(buffer, at))
    const keepsEnd = chunkEndIndex(buffer, at) === segmentEnd
    const isNeeded = chunkRecords(buffer, at) > 0 || tracking.length > 0 || keepsStart || keepsEnd
    if (isNeeded && removed.size === 0 && tracking.length === tracked.length) return undefined
    const keeps = (entry: EntryCursor): boolean => !removed.has(entry.offset)
    return cutChunk(buffer, at, { keeps, tracking, keepsStart, keepsEnd }, this.#core.directory.shared.crc32)
  }

  #isObsolete(entry: EntryCursor, buffer: Buffer, at: number): boolean {
    const keyed = entry.isSubBatch ? undefined : this.#rules.keyOf(entry)
    if (keyed === undefined) return false
    if (entry.offset < (this.#latestOffsets.get(keyed.key) ?? 0)) return true
    if (!keyed.isDeletion) return false
    // A deletion is no older than the chunks before it, even if the leader's clock was behind.
    let timeMs = chunkTimeMs(buffer, at)
    for (const { index, previousTimeMs } of this.#reversals)
      if (index < chunkEndIndex(buffer, at)) timeMs = Math.max(timeMs, previousTimeMs)
    if (timeMs < this.#deletionCutOffMs && chunkEndIndex(buffer, at) <= this.endIndex && !this.#hasSkipped) return true
    this.oldestDeletionMs = Math.min(this.oldestDeletionMs, timeMs)
    return false
  }
}

/** Groups consecutive segments that together fit into one, so that the number of files stays small. */
function mergeGroups(segments: readonly StreamSegment[], segmentBytes: number): StreamSegment[][] {
  const groups: StreamSegment[][] = []
  let bytes = Number.POSITIVE_INFINITY
  for (const segment of segments) {
    bytes += segment.end.position
    const isApart = segment.isReversal || groups.at(-1)?.[0]?.isReversal === true // Compaction never merges a reversal.
    if (bytes > segmentBytes || isApart) {
      groups.push([])
      bytes = segment.end.position
    }
    groups.at(-1)?.push(segment)
  }
  return groups
}
