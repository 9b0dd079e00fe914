/**
 * Finds the saved entries that another replica has republished under a different name. The name contains the start of
 * the saved chunks, and that can differ: retention or damage has removed the first of them on one replica, or the replicas
 * were cut at different places.
 *
 * REPUBLISH-4 An entry is skipped if the stream has one with the same former epoch, former offset and checksum, under any
 * name. Only one node at a time republishes to a stream, so no such entry arrives between the search and the sending.
 */
import type { Stream } from '@warren/broker'
import type { ChunkCrc32, EntryCursor } from '@warren/codec'
import type { Timers } from '@warren/kernel'
import { INTERNAL_PUBLISHERS } from '@warren/model'
import type { StreamTracking } from '@warren/storage'
import { entryChecksum, type PublisherId } from './publisher-ids.ts'
import { ask } from './read-stream.ts'
import { type NamedEntry, StoredCopies } from './stored-copies.ts'

interface Entry extends Pick<EntryCursor, 'entryStart' | 'end' | 'offset'> {
  readonly salvageName: string
  readonly named: PublisherId | undefined
}

export class OtherReplicas {
  readonly #stream: Stream
  readonly #crc32: ChunkCrc32
  readonly #copies: StoredCopies

  constructor(stream: Stream, dependencies: { crc32: ChunkCrc32; timers: Timers }) {
    this.#stream = stream
    this.#crc32 = dependencies.crc32
    this.#copies = new StoredCopies(stream, 0, dependencies) // The other replica's fork is unknown.
  }

  /** The entries that are left to send. Undefined if the stream is unavailable. Usually no name needs a search. */
  async withoutTheirEntries<Saved extends Entry>(
    chunks: Buffer,
    entries: readonly Saved[],
  ): Promise<readonly Saved[] | undefined> {
    const tracking = await ask<StreamTracking>((done) => this.#stream.tracking(done))
    if (tracking === undefined) return undefined
    const salvageNames = [...tracking.sequences.keys()].filter((name) => name.startsWith(INTERNAL_PUBLISHERS.salvage))
    const namesByOrigin = Map.groupBy(salvageNames, withoutFork)
    const otherIds = ({ publisher, id }: PublisherId): readonly PublisherId[] =>
      (namesByOrigin.get(withoutFork(publisher)) ?? []).flatMap((name) =>
        name === publisher ? [] : { publisher: name, id },
      )

    const candidates = new Map<Saved, readonly NamedEntry[]>()
    for (const entry of entries) {
      const { salvageName, offset, named, entryStart, end } = entry
      // The losing side may itself have received the entry from salvage, after an earlier partition.
      const ids = [...otherIds({ publisher: salvageName, id: BigInt(offset) }), ...(named ? otherIds(named) : [])]
      if (ids.length === 0) continue
      const checksum = entryChecksum({ buffer: chunks, entryStart, end }, this.#crc32)
      candidates.set(
        entry,
        ids.map((id) => ({ ...id, checksum, isStored: false })),
      )
    }
    if ((await this.#copies.search([...candidates.values()].flat())) === undefined) return undefined
    return entries.filter((entry) => candidates.get(entry)?.some(({ isStored }) => isStored) !== true)
  }
}

/** Salvage names a publisher `amq.salvage.EPOCH.FORK`, followed by the name of the entry's own publisher if it had one. */
function withoutFork(name: string): string {
  if (!name.startsWith(INTERNAL_PUBLISHERS.salvage)) return ''
  return name.slice(INTERNAL_PUBLISHERS.salvage.length).split('.').toSpliced(1, 1).join('.')
}
