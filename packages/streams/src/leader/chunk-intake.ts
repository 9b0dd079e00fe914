/**
 * Turns the batches of all nodes into the leader's chunks: one chunk for each turn, unless it gets too large, and one for
 * each sub-batch, because some clients take a chunk to be either.
 *
 * A batch lies in one chunk, together with its node's batch sequence and its publisher's id. Any later leader therefore
 * has both or neither, and recognises a batch that is resent or a message that a client publishes again.
 */

import { countForgottenPages } from '@warren/broker'
import {
  CHUNK_ENTRIES_MAX,
  CHUNK_HEADER_BYTES,
  ChunkBuilder,
  chunkDeliveredBytes,
  chunkEntries,
  chunkFilterBytes,
  chunkRecords,
  chunkTracking,
  EntryCursor,
  isSubBatch,
  type TrackingEntry,
} from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import { INTERNAL_PUBLISHERS, INTERNAL_STREAM_STATES } from '@warren/model'
import type { Account } from '@warren/resources'
import { memoryRefusalText } from '@warren/resources'
import type { StreamTracking } from '@warren/storage'
import type { Batch, BatchId } from '../protocol/stream-messages.ts'
import type { StreamNetwork } from '../protocol/stream-network.ts'
import type { StreamNode } from '../replica/stream-node.ts'
import { KeyWatches } from '../salvage/key-watches.ts'
import { ID_BYTES, type IdRun, idRun, idRunsEntry, lastId } from '../salvage/publisher-ids.ts'
import { republishedState, withRun } from '../salvage/republished-runs.ts'
import { SalvagedIds } from '../salvage/salvaged-ids.ts'
import { ObsoleteOffsets } from './obsolete-offsets.ts'
import { PublisherFence } from './publisher-fence.ts'
import type { StreamLeader } from './stream-leader.ts'

/** With its frame header, a chunk of small messages stays below the stream protocol's default frame size of 1 MiB. */
const CHUNK_BYTES = 1_040_000
/** Each segment starts with a snapshot of all names. Beyond this number the oldest publishers are forgotten. */
const PUBLISHERS_MAX = 10_000
/** The offsets or groups that each user can add beyond the stream's `namesMax`. */
const USER_NAMES_MAX = 1_024
/** Bounds the allowances of all users together. A group takes two names. */
const ALL_NAMES_MAX = 262_144
/** A stream above its limit drops this many more names than it adds, and so returns to the limit in small steps. */
const EXTRA_DROPS_MAX = 16
/** The states with this prefix hold the used part of a user's allowance. */
const ALLOWANCE_PREFIX = INTERNAL_STREAM_STATES.nameAllowance
/** The name of a user from a token can be longer than that of a state. */
const USER_LENGTH_MAX = 255
/** The states with this prefix hold `incarnation sequence` of each node's last batch. */
const PRODUCER_PREFIX = INTERNAL_STREAM_STATES.producer

type IntakeNode = Pick<StreamNode, 'network' | 'account' | 'crc32' | 'clock' | 'metadata' | 'limits' | 'refusals'>

export class ChunkIntake {
  /** The messages that were appended in this epoch. */
  published = 0
  /** When the last of them was appended, as in `ActivityTimes`. */
  publishedMs: number | undefined = undefined
  readonly keyWatches = new KeyWatches()
  readonly #leader: StreamLeader
  readonly #node: IntakeNode
  readonly #network: StreamNetwork
  readonly #account: Account
  readonly #builder = new ChunkBuilder()
  readonly #salvaged: SalvagedIds
  readonly #fence: PublisherFence
  readonly #obsolete: ObsoleteOffsets
  readonly #cursor = new EntryCursor()
  /** The last batch of each node, the last id of each publisher and the new names, in the open chunk. */
  readonly #batches = new Map<NodeId, BatchId>()
  readonly #ids = new Map<string, bigint>()
  readonly #newNames = new Set<string>()
  /** The offsets and states of the open chunk. Undefined is a deletion. */
  readonly #offsets = new Map<string, bigint | undefined>()
  readonly #states = new Map<string, string | undefined>()
  /** The batches of the open chunk. They are copied when it is sealed, because its size is known only then. */
  #parts: { readonly chunk: Buffer; readonly duplicates: number }[] = []
  #idRuns: IdRun[] = []
  #records = 0
  #entries = 0
  #bytes = 0
  #waiting: (() => void)[] = []
  #isFlushDue = false
  #isClosed = false

  constructor(leader: StreamLeader, node: IntakeNode, hasMembers: (group: string) => boolean) {
    const { network, account, crc32, clock } = node
    this.#leader = leader
    this.#node = node
    this.#network = network
    this.#account = account.ofVhost(leader.record.vhost)
    this.#salvaged = new SalvagedIds({
      crc32,
      count: () => leader.log.tracking.states.size + this.#newNames.size,
      get: (name) => this.state(name),
      track: (entry) => this.#addTracking([entry]),
    })
    const states = { names: () => leader.log.tracking.states.keys(), get: (name: string) => this.state(name) }
    this.#fence = new PublisherFence(states, PUBLISHERS_MAX)
    this.#obsolete = new ObsoleteOffsets({
      clock,
      hasMembers,
      log: () => leader.log,
      offset: (name) => this.offset(name),
      state: (name) => this.state(name),
      track: (entries) => {
        if (this.#builder.bytes > CHUNK_BYTES) this.seal()
        this.track(entries)
      },
    })
  }

  /** Includes everything that was taken so far. It seals the open chunk, so use `offset` or `state` for one name. */
  get tracking(): StreamTracking {
    this.seal()
    return this.#leader.log.tracking
  }

  offset(name: string): bigint | undefined {
    return (this.#offsets.has(name) ? this.#offsets : this.#leader.log.tracking.offsets).get(name)
  }

  state(name: string): string | undefined {
    return (this.#states.has(name) ? this.#states : this.#leader.log.tracking.states).get(name)
  }

  take(from: NodeId, batch: Batch, chunk: Buffer): void {
    const { incarnation, sequence } = batch
    const leader = this.#leader
    const tracked = chunkTracking(chunk)
    // The limit is checked first, because a batch that an earlier leader refused would pass for a duplicate.
    const newOffsets = tracked.filter((entry) => entry.kind === 'offset' && this.#isNewName(entry))
    if (!this.admitNames(newOffsets.length, batch.user)) {
      const refusal = this.#account.check('deduplication', 1)
      const limit = `a stream stores at most ${this.#node.limits.namesMax} consumer offsets, and ${USER_NAMES_MAX} more for each user`
      const reason = refusal === undefined ? limit : memoryRefusalText(refusal)
      this.#network.send(from, leader, { kind: 'refused', incarnation, sequence, reason })
      return
    }
    const isAlone = chunkEntries(chunk) > 0 && isSubBatch(chunk, CHUNK_HEADER_BYTES)
    if (this.#fence.admits(from, batch) && this.isNew(from, batch)) {
      const isFull = this.#entries + chunkEntries(chunk) > CHUNK_ENTRIES_MAX || this.#bytes + chunk.length > CHUNK_BYTES
      if (isFull || isAlone) this.seal()
      this.#addBatch(from, batch, chunk)
      this.#entries += chunkEntries(chunk)
      this.#bytes += chunk.length
      this.#addTracking(tracked)
      if (tracked.length > 0) this.#addTracking(this.#fence.evictionsFor(tracked))
      this.#batches.set(from, batch)
    }
    // A duplicate waits too, because its original may not be committed yet.
    const fenced = this.#fence.fencedClaims(from)
    this.whenCommitted(() => this.#network.send(from, leader, { kind: 'committed', incarnation, sequence, fenced }))
    if (isAlone) this.seal()
  }

  /** The limit of names does not apply. */
  track(entries: readonly TrackingEntry[]): void {
    this.#addTracking(entries)
    this.#flushLater()
  }

  /**
   * Whether `count` offsets or groups may be added. At the limit, they replace those that retention has passed. Any
   * user who may read the stream can store offsets, so each also has an allowance beyond the common limit, and none can
   * lock the others out. The used part is stored in the stream.
   */
  admitNames(count: number, user: string | undefined): boolean {
    if (count === 0) return true
    // Twice as many are dropped, because a new name may take more memory than an old one.
    if (this.#account.check('deduplication', 1) !== undefined) return this.#dropObsolete(2 * count) >= 2 * count

    const { namesMax } = this.#node.limits
    const excess = this.#excessWith(count)
    const dropped = excess > 0 ? this.#dropObsolete(Math.min(excess, count + EXTRA_DROPS_MAX)) : 0
    const name = user === undefined ? undefined : ALLOWANCE_PREFIX + user.slice(0, USER_LENGTH_MAX)
    if (dropped >= excess) {
      if (name !== undefined && this.state(name) !== undefined) this.track([{ kind: 'state', name, value: undefined }])
      return true
    }
    if (dropped >= count) return true
    if (name === undefined || namesMax + excess - dropped > ALL_NAMES_MAX) return false

    const used = Number(this.state(name) ?? 0) + count
    if (used <= USER_NAMES_MAX) this.track([{ kind: 'state', name, value: String(used) }])
    return used <= USER_NAMES_MAX
  }

  /** Calls `committed` when everything taken so far is committed, but not before the end of the turn. */
  whenCommitted(committed: () => void): void {
    this.#waiting.push(committed)
    this.#flushLater()
  }

  /** Appends the open chunk to the log. */
  seal(): void {
    const builder = this.#builder
    if (this.#isClosed) return
    for (const [node, { incarnation, sequence }] of this.#batches) {
      builder.track({ kind: 'state', name: PRODUCER_PREFIX + node, value: `${incarnation} ${sequence}` })
    }
    this.#trackIds()
    if (this.#idRuns.length > 0) builder.track(idRunsEntry(this.#idRuns))
    const buffer = this.#leader.log.bufferFor(builder.bytes + this.#bytes)
    if (buffer === undefined) builder.expect(this.#bytes)
    else builder.useBuffer(buffer)
    for (const { chunk, duplicates } of this.#parts) this.#addEntries(chunk, duplicates)
    this.#parts = []
    this.#idRuns.length = 0
    this.#records = 0
    this.#entries = 0
    this.#bytes = 0
    this.#batches.clear()
    this.#newNames.clear()
    this.#offsets.clear()
    this.#states.clear()
    if (builder.isEmpty) return
    this.published += builder.records
    if (builder.records > 0) this.publishedMs = Math.ceil(this.#node.clock.nowMs())
    this.#leader.append(builder)
    this.#awaitCommit()
  }

  close(): void {
    this.#isClosed = true
  }

  /** The pages of forgotten names have a limit of their own, so they do not count. */
  #excessWith(added: number): number {
    const { offsets, states } = this.#leader.log.tracking
    const excess = offsets.size + states.size + this.#newNames.size + added - this.#node.limits.namesMax
    return excess <= 0 ? excess : excess - countForgottenPages((name) => states.get(name))
  }

  #dropObsolete(count: number): number {
    const dropped = this.#obsolete.drop(count)
    if (dropped > 0) this.seal() // The next count of the names then reflects the deletions.
    return dropped
  }

  #flushLater(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    this.#network.later(() => {
      this.#isFlushDue = false
      if (this.#isClosed) return
      this.seal()
      this.#leader.flush()
      this.#awaitCommit()
    })
  }

  #awaitCommit(): void {
    const waiting = this.#waiting
    this.#waiting = []
    for (const committed of waiting) this.#leader.whenCommitted(committed)
  }

  /** False for a batch that is resent. */
  isNew(from: NodeId, { incarnation, sequence }: Batch): boolean {
    const last = this.#batches.get(from) ?? storedBatch(this.#leader.log.tracking.states.get(PRODUCER_PREFIX + from))
    return incarnation !== last.incarnation || sequence > last.sequence
  }

  #addBatch(from: NodeId, batch: Batch, chunk: Buffer): void {
    if (batch.publisher.startsWith(INTERNAL_PUBLISHERS.salvageWatched)) {
      this.#addWatched(from, batch, chunk)
      return
    }
    this.keyWatches.record(chunk)
    this.#addPart(batch, chunk)
  }

  #addWatched(from: NodeId, batch: Batch, chunk: Buffer): void {
    // Stores the batch without the entries of the watched keys, and nothing of it if the watch is gone.
    const permitted = this.keyWatches.filter(from, batch, chunk)
    if (permitted === undefined) return
    const { uid } = this.#leader
    const firstOffset = this.#leader.nextOffset + this.#records
    this.#addPart(permitted.batch, permitted.chunk)

    const endOffset = this.#leader.nextOffset + this.#records
    if (endOffset === firstOffset) return
    const name = republishedState(uid)
    this.#addTracking([
      { kind: 'state', name, value: withRun(this.state(name), [firstOffset, endOffset, permitted.savedEnd]) },
    ])
  }

  /** Adds a batch to the open chunk, without the entries that its publisher has sent before. */
  #addPart({ publisher: sender, ids: text }: Batch, chunk: Buffer): void {
    let duplicates = 0
    if (sender !== '') {
      const isSalvaged = sender.startsWith(INTERNAL_PUBLISHERS.salvageAs)
      const publisher = isSalvaged ? sender.slice(INTERNAL_PUBLISHERS.salvageAs.length) : sender
      const ids = Buffer.from(text, 'base64')
      const sequence = this.#ids.get(publisher) ?? this.#leader.log.tracking.sequences.get(publisher) ?? -1n
      const batch = { publisher, sequence, ids, chunk }
      duplicates = isSalvaged ? this.#salvaged.takeSalvaged(batch) : this.#salvaged.takeOwn(batch)
      if (duplicates > 0 && !isSalvaged)
        this.#node.refusals.record({
          cause: 'duplicate',
          outcome: 'drop',
          queue: this.#leader.record,
          count: duplicates,
        })
      if (duplicates === chunkEntries(chunk)) return
      if (lastId(ids) > sequence) this.#ids.set(publisher, lastId(ids))
      const firstOffset = this.#leader.nextOffset + this.#records
      this.#idRuns.push(idRun(publisher, firstOffset, ids.subarray(duplicates * ID_BYTES)))
    }
    this.#parts.push({ chunk, duplicates })
    this.#records += chunkRecords(chunk) - duplicates // A sub-batch is the only entry of its batch.
  }

  #addEntries(chunk: Buffer, skipped: number): void {
    const entries = chunkEntries(chunk)
    if (skipped === 0 && entries > 0 && chunkFilterBytes(chunk) === 0) {
      this.#builder.addEntries(chunk, CHUNK_HEADER_BYTES, chunkDeliveredBytes(chunk), entries, chunkRecords(chunk))
      return
    }
    const cursor = this.#cursor.open(chunk)
    for (let i = 0; cursor.next(); i += 1) if (i >= skipped) this.#builder.copyEntry(cursor)
  }

  #addTracking(entries: readonly TrackingEntry[]): void {
    for (const entry of entries) {
      if (this.#isNewName(entry)) this.#newNames.add(entry.kind + entry.name)
      if (entry.kind === 'sequence') this.#ids.delete(entry.name)
      else if (entry.kind === 'offset') this.#offsets.set(entry.name, entry.value)
      else if (entry.kind === 'state') this.#states.set(entry.name, entry.value)
      this.#builder.track(entry)
    }
  }

  #trackIds(): void {
    const { sequences } = this.#leader.log.tracking
    let excess = sequences.size - PUBLISHERS_MAX
    for (const [name, value] of this.#ids) {
      if (!sequences.has(name)) excess += 1
      this.#builder.track({ kind: 'sequence', name, value })
    }
    for (const name of excess > 0 ? sequences.keys() : []) {
      if (this.#ids.has(name)) continue
      this.#builder.track({ kind: 'sequence', name, value: undefined })
      excess -= 1
      if (excess === 0) break
    }
    this.#ids.clear()
  }

  #isNewName({ kind, name, value }: TrackingEntry): boolean {
    if (value === undefined || (kind !== 'offset' && kind !== 'state')) return false
    const { offsets, states } = this.#leader.log.tracking
    return !(kind === 'offset' ? offsets : states).has(name) && !this.#newNames.has(kind + name)
  }
}

function storedBatch(state = '-1 0'): BatchId {
  const [incarnation = -1, sequence = 0] = state.split(' ').map(Number)
  return { incarnation, sequence }
}
