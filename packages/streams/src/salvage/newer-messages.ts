/**
 * Finds the messages of a stream that are newer than one set of saved files: those that it has received since the fork. A
 * republished message among them is newer only if its former offset was higher.
 *
 * NEWER-1 Saved messages wait if `max-length-bytes` could remove a newer message because of them.
 * NEWER-2 In a compacted stream, a saved message is skipped if its key has a newer value, in the stream or in a later
 * saved message. Compaction would have removed it, had the histories not forked.
 * NEWER-3 The search proves nothing if retention has removed a message from after the fork, or if compaction has and
 * that message may have been a deletion. The remaining values then need a forced decision (DECISION-5).
 */
import { countOffsets, type Stream } from '@warren/broker'
import { chunkBytes, chunkEndIndex, chunkEndOffset, chunkFirstOffset, chunkTimeMs, EntryCursor } from '@warren/codec'
import { type Clock, present, type Timers } from '@warren/kernel'
import { INTERNAL_PUBLISHERS } from '@warren/model'
import { DELETION_MS, type StreamCompaction, type StreamTracking } from '@warren/storage'
import { compactionBy, KEY_OVERHEAD_BYTES } from '../protocol/compaction-key.ts'
import { gapsOf } from '../protocol/offset-gaps.ts'
import { keyOf } from './key-watches.ts'
import { publisherIdsOf } from './publisher-ids.ts'
import { ask, readStream } from './read-stream.ts'
import { parseRuns, republishedState } from './republished-runs.ts'
import type { SavedSet } from './saved-sets.ts'

/** As in a pass of compaction. The files with further keys take another search of the stream. */
const KEY_BYTES_MAX = 33_554_432
/** Allows for the difference between the clocks of two sites. */
const CLOCK_MARGIN_MS = 3_600_000

interface Dependencies {
  readonly clock: Clock
  readonly timers: Timers
  /** The verified chunks of a saved file, or none if it is damaged. */
  chunksOf(file: string): Promise<Buffer>
}

/** The keys of some consecutive files. */
interface KeySearch {
  readonly header: string
  readonly compaction: StreamCompaction
  readonly files: ReadonlySet<string>
  /** The offset of the last saved message of each key that has no newer value. */
  readonly latest: Map<string, number>
  nextOffset: number
  /** The offsets that the search has read, from the fork on. */
  readCount: number
  /** The offset after the last of them, which can be beyond `nextOffset`. */
  readEnd: number
}

export class NewerMessages {
  readonly stream: Stream
  readonly #set: SavedSet
  readonly #dependencies: Dependencies
  readonly #fork: { readonly offset: number; readonly index?: number }
  #keys: KeySearch | undefined = undefined
  #firstNewerOffset: number | undefined = undefined
  #newerBytes = 0
  /** Where the search of `bytesFromFirst` continues. */
  #nextOffset: number

  constructor(stream: Stream, set: SavedSet, dependencies: Dependencies) {
    const { fork } = set
    this.stream = stream
    this.#set = set
    this.#dependencies = dependencies
    this.#fork = stream.record.uid === set.stream.uid && fork !== undefined ? fork : { offset: 0 }
    this.#nextOffset = this.#fork.offset
  }

  get savedEnd(): number {
    return this.#set.endOffset
  }

  /**
   * NEWER-1. The size of the stream from its first newer message on: 0 without one, and infinite if the stream has no older
   * message left. Undefined if the stream is unavailable.
   */
  async bytesFromFirst(firstOffset: number): Promise<number | undefined> {
    const { savedEnd } = this
    const isAllNewer = (): boolean => (this.#firstNewerOffset ?? Number.POSITIVE_INFINITY) <= firstOffset
    const take = ({ offset }: EntryCursor, formerOffset: number): void => {
      if (formerOffset >= savedEnd) this.#firstNewerOffset ??= offset
    }
    const passed = (chunks: Buffer, at: number): void => {
      if (this.#firstNewerOffset !== undefined) this.#newerBytes += chunkBytes(chunks, at)
      this.#nextOffset = chunkEndOffset(chunks, at)
    }
    if ((await this.#search(this.#nextOffset, take, isAllNewer, passed)) === undefined) return undefined
    return isAllNewer() ? Number.POSITIVE_INFINITY : this.#newerBytes
  }

  /** Frees their memory while the files wait. */
  forgetKeys(): void {
    this.#keys = undefined
  }

  /** NEWER-2. The offsets of the file's messages that are skipped. Undefined if the stream is unavailable. */
  async supersededIn(file: string, chunks: Buffer, header: string): Promise<ReadonlySet<number> | undefined> {
    if (this.#keys?.header !== header || !this.#keys.files.has(file))
      this.#keys = await this.#keysFrom(file, chunks, header)
    const { latest, compaction, nextOffset } = this.#keys
    const keys = this.#keys

    const take = (entry: EntryCursor, formerOffset: number): void => {
      const key = keyOf(entry, compaction)
      if (key !== undefined && formerOffset > (latest.get(key) ?? 0)) latest.delete(key)
      if (entry.offset < keys.readEnd) return
      keys.readCount += entry.records
      keys.readEnd = entry.offset + entry.records
    }
    const end = await this.#search(nextOffset, take, () => latest.size === 0)
    if (end === undefined) return undefined
    keys.nextOffset = end

    const superseded = new Set<number>()
    forEachKey(chunks, compaction, (key, offset) => {
      if (latest.get(key) !== offset) superseded.add(offset)
    })
    return superseded
  }

  /** NEWER-3, for the `sent` offsets of the file that `supersededIn` has just checked. Undefined if the stream is unavailable. */
  async mayUndoDeletion(chunks: Buffer, sent: ReadonlySet<number>): Promise<boolean | undefined> {
    const { compaction, nextOffset, readCount, readEnd } = present(this.#keys, 'the keys have been searched')
    let hasKey = false
    forEachKey(chunks, compaction, (_key, offset) => {
      hasKey ||= sent.has(offset)
    })
    if (!hasKey) return false

    const tracking = await ask<StreamTracking>((done) => this.stream.tracking(done))
    const firstOffset = await ask<number>((done) => this.stream.resolve({ kind: 'first' }, done))
    if (tracking === undefined || firstOffset === undefined) return undefined
    const countUpTo = (end: number): number => countOffsets(this.#fork.offset, end, gapsOf(tracking))
    if (readCount >= countUpTo(Math.max(nextOffset, readEnd))) return false

    // A deletion that compaction has removed is older than any message of the last day.
    const isOld = chunkTimeMs(chunks) < this.#dependencies.clock.wallMs() - DELETION_MS + CLOCK_MARGIN_MS
    return isOld || countUpTo(firstOffset) > 0
  }

  async #keysFrom(first: string, firstChunks: Buffer, header: string): Promise<KeySearch> {
    const compaction = compactionBy(header)
    const files = new Set<string>()
    const latest = new Map<string, number>()
    let bytes = 0
    for (const file of [first, ...this.#set.files().filter((name) => name > first)]) {
      const chunks = file === first ? firstChunks : await this.#dependencies.chunksOf(file)
      const addsKeys = bytes < KEY_BYTES_MAX && chunks.length > 0
      if (addsKeys) files.add(file)
      forEachKey(chunks, compaction, (key, offset) => {
        const earlier = latest.get(key)
        if (earlier === undefined) bytes += KEY_OVERHEAD_BYTES + key.length
        if (earlier !== undefined || addsKeys) latest.set(key, Math.max(earlier ?? 0, offset))
      })
    }
    const { offset } = this.#fork
    return { header, compaction, files, latest, nextOffset: offset, readCount: 0, readEnd: offset }
  }

  /** Passes the entries after the fork to `take`. The former offset of an entry that was not republished is infinite. */
  async #search(
    offset: number,
    take: (entry: EntryCursor, formerOffset: number) => void,
    isDone: () => boolean,
    passed?: (chunks: Buffer, at: number) => void,
  ): Promise<number | undefined> {
    const { stream } = this
    const tracking = await ask<StreamTracking>((done) => stream.tracking(done))
    if (tracking === undefined) return undefined
    const allRuns = parseRuns(tracking.states.get(republishedState(stream.record.uid)))

    const entry = new EntryCursor()
    const takeChunk = (chunks: Buffer, at: number): void => {
      if (chunkEndIndex(chunks, at) <= (this.#fork.index ?? 0)) return
      const ids = publisherIdsOf(chunks, at)
      const runs = allRuns.filter(
        ([first, end]) => first < chunkEndOffset(chunks, at) && end > chunkFirstOffset(chunks, at),
      )
      for (entry.open(chunks, at); entry.next();) {
        // A republished value was its key's last one in its set, so it counts as if it had been that set's last message.
        const id = ids.get(entry.offset)
        const savedEnd = runs.find(([first, end]) => first <= entry.offset && entry.offset < end)?.[2]
        const hasFormerOffset = id?.publisher.startsWith(INTERNAL_PUBLISHERS.salvage) === true
        take(entry, hasFormerOffset ? Number(id.id) : (savedEnd ?? Number.POSITIVE_INFINITY) - 1)
      }
      passed?.(chunks, at)
    }
    return readStream(stream, offset, this.#dependencies.timers, { take: takeChunk, isDone })
  }
}

function forEachKey(chunks: Buffer, compaction: StreamCompaction, take: (key: string, offset: number) => void): void {
  const entry = new EntryCursor()
  for (let at = 0; at < chunks.length; at += chunkBytes(chunks, at)) {
    for (entry.open(chunks, at); entry.next();) {
      const key = keyOf(entry, compaction)
      if (key !== undefined) take(key, entry.offset)
    }
  }
}
