/**
 * Finds the messages of a stream that are newer than one set of saved files: those that it has received since the fork. A
 * republished message among them is newer only if its former offset was higher.
 *
 * NEWER-1 Saved messages wait rather than bring a stream with a newer message beyond `max-length-bytes`.
 * NEWER-2 In a compacted stream, a saved message is skipped if its key has a newer value, in the stream or in a later
 * saved message. Compaction would have removed it, had the histories not forked.
 */
import type { Stream } from '@warren/broker'
import { chunkBytes, chunkEndIndex, EntryCursor } from '@warren/codec'
import type { Timers } from '@warren/kernel'
import { INTERNAL_PUBLISHERS } from '@warren/model'
import type { StreamCompaction } from '@warren/storage'
import { compactionBy, KEY_OVERHEAD_BYTES } from '../protocol/compaction-key.ts'
import { keyOf } from './key-watches.ts'
import { publisherIdsOf } from './publisher-ids.ts'
import { readStream } from './read-stream.ts'
import type { SavedSet } from './saved-sets.ts'

/** As in a pass of compaction. The files with further keys take another search of the stream. */
const KEY_BYTES_MAX = 33_554_432

interface Dependencies {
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
}

export class NewerMessages {
  readonly #stream: Stream
  readonly #set: SavedSet
  readonly #dependencies: Dependencies
  readonly #fork: { readonly offset: number; readonly index?: number }
  #keys: KeySearch | undefined = undefined
  #hasAny = false
  /** Where the search of `hasAny` continues. */
  #nextOffset: number

  constructor(stream: Stream, set: SavedSet, dependencies: Dependencies) {
    const { fork } = set
    this.#stream = stream
    this.#set = set
    this.#dependencies = dependencies
    this.#fork = stream.record.uid === set.stream.uid && fork !== undefined ? fork : { offset: 0 }
    this.#nextOffset = this.#fork.offset
  }

  /** NEWER-1. Undefined if the stream is unavailable. */
  async hasAny(): Promise<boolean | undefined> {
    const runs = Object.values(this.#set.contents).flat()
    const savedEnd = runs.reduce((end, [first, count]) => Math.max(end, first + count), 0)
    const take = (_entry: EntryCursor, formerOffset: number): void => {
      this.#hasAny ||= formerOffset >= savedEnd
    }
    const end = await this.#search(this.#nextOffset, take, () => this.#hasAny)
    if (end === undefined) return undefined
    this.#nextOffset = end
    return this.#hasAny
  }

  /** NEWER-2. The offsets of the file's messages that are skipped. Undefined if the stream is unavailable. */
  async supersededIn(file: string, chunks: Buffer, header: string): Promise<ReadonlySet<number> | undefined> {
    if (this.#keys?.header !== header || !this.#keys.files.has(file))
      this.#keys = await this.#keysFrom(file, chunks, header)
    const { latest, compaction, nextOffset } = this.#keys

    const take = (entry: EntryCursor, formerOffset: number): void => {
      const key = keyOf(entry, compaction)
      if (key !== undefined && formerOffset > (latest.get(key) ?? 0)) latest.delete(key)
    }
    const end = await this.#search(nextOffset, take, () => latest.size === 0)
    if (end === undefined) return undefined
    this.#keys.nextOffset = end

    const superseded = new Set<number>()
    forEachKey(chunks, compaction, (key, offset) => {
      if (latest.get(key) !== offset) superseded.add(offset)
    })
    return superseded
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
    return { header, compaction, files, latest, nextOffset: this.#fork.offset }
  }

  /** Passes the entries after the fork to `take`. The former offset of an entry that was not republished is infinite. */
  #search(
    offset: number,
    take: (entry: EntryCursor, formerOffset: number) => void,
    isDone: () => boolean,
  ): Promise<number | undefined> {
    const entry = new EntryCursor()
    const takeChunk = (chunks: Buffer, at: number): void => {
      if (chunkEndIndex(chunks, at) <= (this.#fork.index ?? 0)) return
      const ids = publisherIdsOf(chunks, at)
      for (entry.open(chunks, at); entry.next(); ) {
        const id = ids.get(entry.offset)
        const isRepublished = id?.publisher.startsWith(INTERNAL_PUBLISHERS.salvage) === true
        take(entry, isRepublished ? Number(id.id) : Number.POSITIVE_INFINITY)
      }
    }
    return readStream(this.#stream, offset, this.#dependencies.timers, { take: takeChunk, isDone })
  }
}

function forEachKey(chunks: Buffer, compaction: StreamCompaction, take: (key: string, offset: number) => void): void {
  const entry = new EntryCursor()
  for (let at = 0; at < chunks.length; at += chunkBytes(chunks, at)) {
    for (entry.open(chunks, at); entry.next(); ) {
      const key = keyOf(entry, compaction)
      if (key !== undefined) take(key, entry.offset)
    }
  }
}
