/** Searches a stream for the saved entries of named publishers that it already has, file by file. */

import type { Stream } from '@warren/broker'
import { type ChunkCrc32, chunkFirstOffset, EntryCursor } from '@warren/codec'
import type { Timers } from '@warren/kernel'
import { entryChecksum, type PublisherId, publisherIdsOf } from './publisher-ids.ts'
import { ask, readStream } from './read-stream.ts'

export interface NamedEntry extends PublisherId {
  readonly checksum: number
  /** The stream has an entry with the same publisher, id and checksum. */
  isStored: boolean
}

/** One publisher's saved entries. */
interface Wanted {
  readonly byId: Map<bigint, NamedEntry[]>
  lowest: bigint
  highest: bigint
}

export class StoredCopies {
  readonly #stream: Stream
  readonly #forkOffset: number
  readonly #crc32: ChunkCrc32
  readonly #timers: Timers
  /** Where the search for each publisher continues. Ids ascend in both logs, so each part of the stream is read once. */
  readonly #searchedUpTo = new Map<string, number>()

  /** The stream's entries before `forkOffset` are older than the partition. */
  constructor(stream: Stream, forkOffset: number, { crc32, timers }: { crc32: ChunkCrc32; timers: Timers }) {
    this.#stream = stream
    this.#forkOffset = forkOffset
    this.#crc32 = crc32
    this.#timers = timers
  }

  /**
   * Sets `isStored`, and returns the stream's sequences: the search has covered all entries up to those ids. Returns
   * undefined if the stream is unavailable. Do not use this object after that.
   */
  async search(entries: readonly NamedEntry[]): Promise<ReadonlyMap<string, bigint> | undefined> {
    const stream = this.#stream
    if (entries.length === 0) return new Map()
    const before = await ask<number>((done) => stream.resolve({ kind: 'next' }, done))
    const wanted = byPublisher(entries)
    const sequences = new Map<string, bigint>()
    const tracking = await ask<{ sequences: ReadonlyMap<string, bigint> }>((done) => stream.tracking(done))
    if (before === undefined || tracking === undefined) return undefined
    let from = Number.POSITIVE_INFINITY
    for (const [publisher, { lowest }] of wanted) {
      const sequence = tracking.sequences.get(publisher) ?? -1n
      sequences.set(publisher, sequence)
      if (sequence >= lowest) from = Math.min(from, this.#searchedUpTo.get(publisher) ?? this.#forkOffset)
      else {
        this.#searchedUpTo.set(publisher, before)
        wanted.delete(publisher)
      }
    }
    return wanted.size === 0 || (await this.#read(from, wanted)) ? sequences : undefined
  }

  async #read(offset: number, wanted: Map<string, Wanted>): Promise<boolean> {
    const end = await readStream(this.#stream, offset, this.#timers, {
      take: (chunks, at) => this.#match(chunks, at, wanted),
      isDone: () => wanted.size === 0,
    })
    if (end === undefined) return false
    for (const publisher of wanted.keys()) this.#searchedUpTo.set(publisher, end)
    return true
  }

  /** Removes a publisher from `wanted` once the stream's ids have passed the saved ones. */
  #match(chunks: Buffer, at: number, wanted: Map<string, Wanted>): void {
    const ids = publisherIdsOf(chunks, at)
    const entry = new EntryCursor().open(chunks, at)
    while (ids.size > 0 && entry.next()) {
      const stored = ids.get(entry.offset)
      const saved = stored && wanted.get(stored.publisher)
      if (stored === undefined || saved === undefined) continue
      for (const copy of saved.byId.get(stored.id) ?? []) {
        copy.isStored ||= copy.checksum === entryChecksum(entry, this.#crc32)
      }
      if (stored.id <= saved.highest) continue
      this.#searchedUpTo.set(stored.publisher, chunkFirstOffset(chunks, at))
      wanted.delete(stored.publisher)
    }
  }
}

function byPublisher(entries: readonly NamedEntry[]): Map<string, Wanted> {
  const wanted = new Map<string, Wanted>()
  for (const entry of entries) {
    const { publisher, id } = entry
    const known: Wanted = wanted.get(publisher) ?? { byId: new Map(), lowest: id, highest: id }
    known.byId.set(id, [...(known.byId.get(id) ?? []), entry])
    if (id < known.lowest) known.lowest = id
    if (id > known.highest) known.highest = id
    wanted.set(publisher, known)
  }
  return wanted
}
