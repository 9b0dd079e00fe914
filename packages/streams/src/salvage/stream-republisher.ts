/**
 * Appends the saved chunks of a lost history to their stream, entry by entry and unchanged (DIVERGED-3 in
 * diverged-streams.ts). Several replicas may have saved the same chunks, a node may restart in the middle, and a named
 * publisher may send its messages to the winning side too, at any time.
 *
 * REPUBLISH-1 A named publisher's entry is skipped only if the stream has one with the same id and checksum.
 * REPUBLISH-2 An entry above its publisher's sequence is sent in that publisher's name, and raises the sequence
 * (salvaged-ids.ts). The leader discards it if the publisher was faster, so a second search decides whether it is stored.
 * REPUBLISH-3 Every other entry is sent with its former offset as id, under a name that all replicas derive from the lost
 * history, so the leader stores it once. The entries of one such name are never sent out of order.
 */

import type { Stream } from '@warren/broker'
import { type ChunkCrc32, checkChunk, chunkBytes, chunkEpoch, EntryCursor } from '@warren/codec'
import { errorMessage, type Log, type Timers } from '@warren/kernel'
import { INTERNAL_PUBLISHERS, type Metadata, SALVAGE_DEDUPLICATION } from '@warren/model'
import { type Contents, stricterLimit, toIndexRuns } from '@warren/salvage'
import type { DivergedStreams, StreamName } from './diverged-streams.ts'
import { entryChecksum, ID_BYTES, publisherIdsOf } from './publisher-ids.ts'
import type { SavedStream } from './saved-sets.ts'
import { type NamedEntry, StoredCopies } from './stored-copies.ts'

/** The offsets of a file that this node republishes, by epoch. */
export type Permit = 'all' | Contents

export interface RepublishGate {
  /** Undefined while the file must not be republished. */
  permitFor(file: string): Permit | undefined
  /** Reports why the file waits, or an empty reason and the number of messages that have been republished. */
  report(file: string, reason: string, outcome?: number | 'damaged'): void
}

interface RepublisherOptions {
  /** Without a gate, every file is republished. */
  readonly gate?: RepublishGate | undefined
  readonly diverged: DivergedStreams
  readonly crc32: ChunkCrc32
  readonly timers: Timers
  readonly log: Log
  metadata(): Metadata
  /** The stream with this uid, or else with this name. */
  find(stream: StreamName): Stream | undefined
}

interface SavedEntry
  extends Pick<EntryCursor, 'entryStart' | 'end' | 'filterStart' | 'filterEnd' | 'offset' | 'records'> {
  /** REPUBLISH-3 */
  readonly salvageName: string
  readonly named: NamedEntry | undefined
}

export class StreamRepublisher {
  readonly #options: RepublisherOptions
  /** The streams whose files wait for their stream, by the uid that starts the file names. */
  readonly #waiting = new Map<string, { readonly saved: SavedStream; readonly reason: string }>()
  readonly #unreadable = new Set<string>()
  /** The search that served the previous file, and the lost history and stream that it is valid for. */
  #search: { readonly key: string; readonly copies: StoredCopies } | undefined = undefined
  #isBusy = false

  constructor(options: RepublisherOptions) {
    this.#options = options
  }

  tick(): void {
    if (this.#isBusy || this.#options.diverged.files().length === 0) return
    this.#isBusy = true
    void this.#republishAll().finally(() => {
      this.#isBusy = false
      this.#search = undefined
    })
  }

  async #republishAll(): Promise<void> {
    const { diverged, gate, log } = this.#options
    const skipped = new Set<string>() // A later file must not overtake an earlier one, whose ids are lower.
    for (const file of diverged.files()) {
      const uid = file.slice(0, file.indexOf('-'))
      const waiting = this.#waiting.get(uid)
      if (skipped.has(uid) || this.#unreadable.has(file)) continue
      const permit = gate === undefined ? 'all' : gate.permitFor(file)
      if (permit === undefined) continue
      try {
        const isUnchanged = waiting !== undefined && this.#target(waiting.saved) === waiting.reason
        if (isUnchanged || !(await this.#republish(file, uid, permit))) skipped.add(uid)
      } catch (error) {
        if (!diverged.files().includes(file)) continue // An operator has discarded it meanwhile.
        this.#unreadable.add(file)
        gate?.report(file, errorMessage(error), 'damaged')
        log.error('salvage: cannot republish saved stream messages', { file, reason: errorMessage(error) })
      }
    }
  }

  /** The target stream, or the reason why there is none. */
  #target(saved: SavedStream): Stream | string {
    const stream = this.#options.find(saved)
    if (stream?.takesPublishes !== true) return 'the stream does not exist or has no leader'
    const { lost } = saved
    const hasDiverged = lost !== undefined && !this.#options.metadata().includes(lost.end)
    return stricterLimit(hasDiverged ? lost.limits : undefined, stream.record.settings) ?? stream
  }

  async #republish(file: string, uid: string, permit: Permit): Promise<boolean> {
    const { diverged, gate, log } = this.#options
    const { stream: saved, chunks } = await diverged.read(file)
    const fields = { vhost: saved.vhost, stream: saved.name, file }
    const stream = this.#target(saved)
    if (typeof stream === 'string') {
      log.warn('salvage: saved messages wait for their stream to be available', { ...fields, reason: stream })
      this.#waiting.set(uid, { saved, reason: stream })
      gate?.report(file, stream)
      return false
    }
    this.#waiting.delete(uid)
    const entries = this.#entriesOf(saved, chunks, permit)
    const source = Buffer.concat([chunks, Buffer.alloc(ID_BYTES)]) // `append` reads the id from the buffer of the entry.
    const copies = this.#copiesIn(stream, saved)
    const undecided = await send(stream, source, entries, copies, true)
    const isDone = undecided !== undefined && (await send(stream, source, undecided, copies, false)) !== undefined
    if (!isDone || stream.isDeleted) {
      this.#search = undefined
      gate?.report(file, 'the stream refuses them')
      return false
    }
    const messages = entries.reduce((sum, { records }) => sum + records, 0)
    gate?.report(file, '', messages)
    await diverged.remove(file)
    log.warn('salvage: republished stream messages from the losing side of a partition', { ...fields, messages })
    return true
  }

  #copiesIn(stream: Stream, { uid, fork }: SavedStream): StoredCopies {
    const key = `${uid} ${fork?.checksum} ${stream.record.uid}`
    const forkOffset = stream.record.uid === uid ? (fork?.offset ?? 0) : 0
    if (this.#search?.key !== key) this.#search = { key, copies: new StoredCopies(stream, forkOffset, this.#options) }
    return this.#search.copies
  }

  /** Until all members have the feature flag, every entry is sent as the older versions send it. */
  #entriesOf({ fork }: SavedStream, chunks: Buffer, permit: Permit): readonly SavedEntry[] {
    const { crc32, metadata } = this.#options
    const deduplicates = fork !== undefined && metadata().featureFlags.has(SALVAGE_DEDUPLICATION.name)
    const entries: SavedEntry[] = []
    const entry = new EntryCursor()
    for (let at = 0; at < chunks.length; at += chunkBytes(chunks, at)) {
      if (checkChunk(chunks, at, chunks.length, crc32) !== 'valid') throw new Error('a chunk is damaged')
      // Two lost histories can have the same epoch.
      const history = `${INTERNAL_PUBLISHERS.salvage}${chunkEpoch(chunks, at)}${deduplicates ? `.${fork.checksum}` : ''}`
      const ids = deduplicates ? publisherIdsOf(chunks, at) : undefined
      const permitted = permit === 'all' ? undefined : toIndexRuns(permit[chunkEpoch(chunks, at)] ?? [])
      for (entry.open(chunks, at); entry.next(); ) {
        const { entryStart, end, filterStart, filterEnd, offset, records } = entry
        if (permitted?.has(offset) === false) continue
        const id = ids?.get(offset)
        const named = id && { ...id, checksum: entryChecksum(entry, crc32), isStored: false }
        const salvageName = id === undefined ? history : `${history}.${id.publisher}`
        entries.push({ entryStart, end, filterStart, filterEnd, offset, records, salvageName, named })
      }
    }
    return entries
  }
}

/** Returns the entries that need a second search (REPUBLISH-2), or undefined if the stream is unavailable. */
async function send(
  stream: Stream,
  source: Buffer,
  entries: readonly SavedEntry[],
  copies: StoredCopies,
  mayRaiseSequences: boolean,
): Promise<readonly SavedEntry[] | undefined> {
  if (entries.length === 0) return entries
  const sequences = await copies.search(entries.flatMap(({ named }) => named ?? []))
  if (sequences === undefined || !stream.takesPublishes) return undefined
  const idAt = source.length - ID_BYTES
  const append = ({ entryStart, end, filterStart, filterEnd }: SavedEntry, publisher: string, id: bigint): void => {
    source.writeBigUInt64BE(id, idAt)
    stream.append(publisher, source, entryStart, end, idAt, filterStart, filterEnd)
  }
  const undecided: SavedEntry[] = []
  const raised = new Set<string>()
  for (const entry of entries) {
    const { named } = entry
    if (named?.isStored === true) continue // REPUBLISH-1
    if (named !== undefined && mayRaiseSequences && raisesSequence(named, sequences)) {
      append(entry, INTERNAL_PUBLISHERS.salvageAs + named.publisher, named.id)
      raised.add(named.publisher)
    }
    if (named !== undefined && raised.has(named.publisher)) undecided.push(entry)
    else append(entry, entry.salvageName, BigInt(entry.offset))
  }
  return new Promise((resolve) => {
    stream.confirm({ expect() {}, partDone: () => resolve(undecided), partFailed: () => resolve(undefined) }, 0)
  })
}

/**
 * The two sides of a partition can give one sequence number to different transactions. A backup treats the numbers up to
 * a sender's sequence as routed, so salvage must not raise it.
 */
function raisesSequence({ publisher, id }: NamedEntry, sequences: ReadonlyMap<string, bigint>): boolean {
  return id > (sequences.get(publisher) ?? -1n) && !publisher.startsWith(INTERNAL_PUBLISHERS.transactions)
}
