/**
 * Appends the saved chunks of a lost history to their stream, entry by entry and unchanged (DIVERGED-3 in
 * diverged-streams.ts). Several replicas may have saved the same chunks, a node may restart in the middle, and a named
 * publisher may send its messages to the winning side too, at any time.
 *
 * REPUBLISH-1 A named publisher's entry is skipped only if the stream has one with the same id and checksum.
 * REPUBLISH-2 An entry above its publisher's sequence is sent in that publisher's name, and raises the sequence
 * (salvaged-ids.ts). The leader discards it if the publisher was faster, so a second search decides whether it is stored.
 * REPUBLISH-3 Every other entry is sent with its former offset as id, under a name that is derived from the lost
 * history and its fork, so the leader stores it once. The entries of one such name are never sent out of order. Replicas
 * can have different forks (other-replicas.ts).
 */

import type { Stream, StreamDone } from '@warren/broker'
import { type ChunkCrc32, checkChunk, chunkBytes, chunkEpoch, EntryCursor } from '@warren/codec'
import { type Clock, errorMessage, type Log, type Timers } from '@warren/kernel'
import { INTERNAL_PUBLISHERS, type Metadata, type QueueRecord } from '@warren/model'
import {
  type Contents,
  NO_EFFECTS,
  type PlannedLoad,
  type RepublishPreview,
  stricterLimit,
  toIndexRuns,
} from '@warren/salvage'
import type { LeaderQuestion } from '../protocol/stream-messages.ts'
import type { DivergedStreams, StreamName } from './diverged-streams.ts'
import {
  type FilePlan,
  messageCountOf,
  NO_SPACE,
  planFile,
  REFUSED,
  type SavedEntry,
  type SavedFile,
  type Searches,
  storedBytesOf,
} from './file-plan.ts'
import { NewerMessages } from './newer-messages.ts'
import { OtherReplicas } from './other-replicas.ts'
import { entryChecksum, ID_BYTES, publisherIdsOf } from './publisher-ids.ts'
import { ask } from './read-stream.ts'
import { SavedSet, type SavedStream } from './saved-sets.ts'
import { type NamedEntry, StoredCopies } from './stored-copies.ts'

/** A file without space is tried again after this many ticks, or when the stream's settings change. */
const NO_SPACE_TICKS = 30

/** The offsets of a file that this node republishes, by epoch. */
export type Permit = 'all' | Contents

export interface RepublishGate {
  /** Undefined while the file must not be republished. */
  permitFor(file: string): Permit | undefined
  /** Whether the decision also republishes messages that may undo the deletion of a compaction key. */
  isForced(file: string): boolean
  /** Reports why the file waits, or an empty reason and the number of messages that have been republished. */
  report(file: string, reason: string, outcome?: number | 'damaged'): void
  /** As `RepublishLocks.whileHeld`. */
  whileLocked<Value>(
    stream: QueueRecord,
    act: () => Promise<Value | string>,
    isContinued: boolean,
  ): Promise<Value | string>
  attach(republisher: Pick<StreamRepublisher, 'preview'>): void
}

interface RepublisherOptions {
  /** Without a gate, every file is republished. */
  readonly gate?: RepublishGate | undefined
  readonly diverged: DivergedStreams
  readonly crc32: ChunkCrc32
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  metadata(): Metadata
  /** The stream with this uid, or else with this name. */
  find(stream: StreamName): Stream | undefined
  askLeader<Value>(stream: Stream, question: LeaderQuestion, done: StreamDone<Value>): void
}

export class StreamRepublisher {
  readonly #options: RepublisherOptions
  /** The streams whose files wait for their stream, by the uid that starts the file names. */
  readonly #waiting = new Map<string, { readonly saved: SavedStream; readonly reason: string }>()
  /** Likewise, the streams whose files wait for space (NEWER-1). */
  readonly #full = new Map<string, { readonly record: QueueRecord; ticksLeft: number }>()
  /** The searches of the sets that wait for space, so that no attempt reads the same part of the stream again. */
  readonly #paused = new WeakMap<SavedSet, NewerMessages>()
  readonly #unreadable = new Set<string>()
  /** The search that served the previous file, and the lost history and stream that it is valid for. */
  #search: { readonly key: string; readonly searches: Searches } | undefined = undefined
  #isBusy = false

  constructor(options: RepublisherOptions) {
    this.#options = options
  }

  tick(): void {
    for (const [uid, full] of this.#full) {
      full.ticksLeft -= 1
      const isChanged = this.#options.find(full.record)?.record.settings !== full.record.settings
      if (isChanged || full.ticksLeft <= 0) this.#full.delete(uid)
    }

    if (this.#isBusy || this.#options.diverged.files().length === 0) return
    this.#isBusy = true
    void this.#republishAll().finally(() => {
      this.#isBusy = false
      this.#search = undefined
    })
  }

  /** The dry run: plans each file as `#republish` does, and adds to `planned` instead of sending. */
  async preview(set: SavedSet, permit: Permit, planned: PlannedLoad, isForced: boolean): Promise<RepublishPreview> {
    const stream = this.#target(set.stream)
    if (typeof stream === 'string') return { ...NO_EFFECTS, waiting: set.messages, reason: stream }
    if (!isLimited(stream)) return NO_EFFECTS

    const preview = { ...NO_EFFECTS }
    const searches = this.#newSearches(stream, set)
    for (const file of set.files()) {
      const chunks = await this.#chunksOf(file)
      const entries = this.#entriesOf(set.stream, chunks, permit)
      const plan = preview.reason || (await planFile(searches, { file, chunks, entries, isForced }, planned.bytes))
      if (typeof plan === 'string') {
        preview.waiting += messageCountOf(entries)
        preview.reason = plan
        continue
      }
      preview.superseded += messageCountOf(entries) - messageCountOf(plan.entries)
      preview.removesOlder ||= plan.removesOlder
      preview.mayRestoreKeys ||= plan.mayRestoreKeys
      planned.bytes += storedBytesOf(plan.entries)
    }
    return preview
  }

  async #republishAll(): Promise<void> {
    const { diverged, gate, log } = this.#options
    const skipped = new Set<string>() // A later file must not overtake an earlier one, whose ids are lower.
    // A set that is being saved gets more files, and a permit can arrive after the first files of its set were passed.
    const withheld = new Set(diverged.sets.all().filter(({ stream }) => diverged.isSaving(stream.uid)))
    for (const file of diverged.files()) {
      const uid = file.slice(0, file.indexOf('-'))
      const waiting = this.#waiting.get(uid)
      if (skipped.has(uid) || this.#full.has(uid) || this.#unreadable.has(file)) continue
      const set = diverged.sets.setOf(file)
      if (set !== undefined && withheld.has(set)) continue
      const permit = gate === undefined ? 'all' : gate.permitFor(file)
      if (permit === undefined && set !== undefined) withheld.add(set)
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
    const searches = this.#searchesFor(stream, saved, file)
    const { record } = stream // The limit may be raised during the attempt.
    const isForced = gate?.isForced(file) === true
    let missing: readonly SavedEntry[] | undefined
    const sendFile = async (): Promise<FilePlan | string> => {
      missing = await searches.others.withoutTheirEntries(chunks, entries)
      return missing === undefined ? REFUSED : this.#send(searches, { file, chunks, entries: missing, isForced })
    }
    // The lock stays for a whole set, because a node that takes turns with another would start its searches again.
    const isContinued = (diverged.sets.setOf(file)?.fileCount ?? 1) > 1
    const sent = await (gate?.whileLocked(record, sendFile, isContinued) ?? sendFile())
    if (typeof sent === 'string') {
      this.#search = undefined
      if (sent === NO_SPACE) this.#awaitSpace(uid, file, record, searches.newer)
      gate?.report(file, sent)
      return false
    }

    const messages = messageCountOf(sent.entries)
    const superseded = messageCountOf(missing ?? entries) - messages
    gate?.report(file, '', messages)
    await diverged.remove(file)
    log.warn('salvage: republished stream messages from the losing side of a partition', {
      ...fields,
      messages,
      ...(superseded > 0 && { superseded }),
    })
    return true
  }

  #awaitSpace(uid: string, file: string, record: QueueRecord, newer: NewerMessages): void {
    const set = this.#options.diverged.sets.setOf(file)
    newer.forgetKeys()
    if (set !== undefined) this.#paused.set(set, newer)
    this.#full.set(uid, { record, ticksLeft: NO_SPACE_TICKS })
  }

  /** Returns the plan that the stream has confirmed, or the reason why the file stays. */
  async #send(searches: Searches, saved: SavedFile): Promise<FilePlan | string> {
    const { askLeader } = this.#options
    const { stream } = searches
    const plan = await planFile(searches, saved)
    const header = stream.record.settings.stream?.compactionKey
    if (typeof plan === 'string' || !isLimited(stream)) return carryOut(plan, searches, saved, '')

    // WATCH-1. The first plan has done the long search, so the watch is short.
    const isWatching = await ask<boolean>((done) =>
      askLeader(stream, { kind: 'beginKeyWatch', header, savedEnd: searches.newer.savedEnd }, done),
    )
    const watchedPlan = isWatching === true ? await planFile(searches, saved) : REFUSED
    const sent = await carryOut(watchedPlan, searches, saved, INTERNAL_PUBLISHERS.salvageWatched)
    const hasLasted = await ask<boolean>((done) => askLeader(stream, { kind: 'endKeyWatch' }, done))
    return hasLasted === true ? sent : REFUSED
  }

  #searchesFor(stream: Stream, saved: SavedStream, file: string): Searches {
    const key = `${saved.uid} ${saved.fork?.checksum} ${stream.record.uid}`
    if (this.#search?.key === key) return this.#search.searches

    const set = this.#options.diverged.sets.setOf(file) ?? new SavedSet('', saved)
    const paused = this.#paused.get(set)
    const searches = { ...this.#newSearches(stream, set), ...(paused?.stream === stream && { newer: paused }) }
    this.#paused.delete(set)
    this.#search = { key, searches }
    return searches
  }

  #newSearches(stream: Stream, set: SavedSet): Searches {
    const newer = new NewerMessages(stream, set, { ...this.#options, chunksOf: (file) => this.#chunksOf(file) })
    const copies = new StoredCopies(stream, forkOffsetIn(stream, set), this.#options)
    return { stream, copies, others: new OtherReplicas(stream, this.#options), newer }
  }

  /** Empty if the file is damaged or gone. The attempt to republish it reports that. */
  async #chunksOf(file: string): Promise<Buffer> {
    const { diverged, crc32 } = this.#options
    const { chunks } = await diverged.read(file).catch(() => ({ chunks: Buffer.alloc(0) }))
    for (let at = 0; at < chunks.length; at += chunkBytes(chunks, at)) {
      if (checkChunk(chunks, at, chunks.length, crc32) !== 'valid') return Buffer.alloc(0)
    }
    return chunks
  }

  /** A file without a fork is sent without publisher ids, as the release that saved it may have begun to send it. */
  #entriesOf({ fork, lost }: SavedStream, chunks: Buffer, permit: Permit): readonly SavedEntry[] {
    const { crc32 } = this.#options
    const deduplicates = fork !== undefined
    // Replicas that send everything need one name, although retention has left each with another first chunk.
    const forkId = fork?.isRemoved === true && permit === 'all' ? `${lost?.end.lineage}-${fork.index}` : fork?.checksum
    // The chunks after a gap must not raise the common sequence past the messages that only another replica can read.
    const gapId = fork?.resumedAt === undefined ? '' : `-${fork.resumedAt}`
    const entries: SavedEntry[] = []
    const entry = new EntryCursor()
    for (let at = 0; at < chunks.length; at += chunkBytes(chunks, at)) {
      if (checkChunk(chunks, at, chunks.length, crc32) !== 'valid') throw new Error('a chunk is damaged')
      // Two lost histories can have the same epoch.
      const history = `${INTERNAL_PUBLISHERS.salvage}${chunkEpoch(chunks, at)}${deduplicates ? `.${forkId}${gapId}` : ''}`
      const ids = deduplicates ? publisherIdsOf(chunks, at) : undefined
      const permitted = permit === 'all' ? undefined : toIndexRuns(permit[chunkEpoch(chunks, at)] ?? [])
      for (entry.open(chunks, at); entry.next();) {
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

function forkOffsetIn({ record }: Stream, set: SavedSet): number {
  return record.uid === set.stream.uid && set.fork?.mayForkEarlier !== true ? (set.fork?.offset ?? 0) : 0
}

function isLimited({ record }: Stream): boolean {
  return record.settings.stream?.bytesMax !== undefined || record.settings.stream?.compactionKey !== undefined
}

/** `prefix` precedes the name of each publisher. */
async function carryOut(
  plan: FilePlan | string,
  searches: Searches,
  { chunks }: SavedFile,
  prefix: string,
): Promise<FilePlan | string> {
  if (typeof plan === 'string') return plan
  const source = Buffer.concat([chunks, Buffer.alloc(ID_BYTES)]) // `append` reads the id from the buffer of the entry.
  const undecided = await send(searches, source, plan.entries, prefix, true)
  const isDone = undecided !== undefined && (await send(searches, source, undecided, prefix, false)) !== undefined
  return isDone && !searches.stream.isDeleted ? plan : REFUSED
}

/** Returns the entries that need a second search (REPUBLISH-2), or undefined if the stream is unavailable. */
async function send(
  { stream, copies }: Searches,
  source: Buffer,
  entries: readonly SavedEntry[],
  prefix: string,
  mayRaiseSequences: boolean,
): Promise<readonly SavedEntry[] | undefined> {
  if (entries.length === 0) return entries
  const sequences = await copies.search(entries.flatMap(({ named }) => named ?? []))
  if (sequences === undefined || !stream.takesPublishes) return undefined
  const idAt = source.length - ID_BYTES
  const append = ({ entryStart, end, filterStart, filterEnd }: SavedEntry, publisher: string, id: bigint): void => {
    source.writeBigUInt64BE(id, idAt)
    stream.append(prefix + publisher, source, entryStart, end, idAt, filterStart, filterEnd)
  }
  const undecided: SavedEntry[] = []
  const raised = new Set<string>()
  for (const entry of entries) {
    const { named } = entry
    if (named?.isStored === true) continue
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
