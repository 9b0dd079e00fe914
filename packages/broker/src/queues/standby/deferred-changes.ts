/**
 * The settlements and notes that a standby member has received and must not apply yet (decision 0069). They are kept in
 * memory, in one batch for each mark of each primary node.
 *
 * DEFER-1 A change is applied only once a mark has reported that a round at or after its own is released.
 * DEFER-2 A new session replaces the deferred changes of its queue, including those that are released and not applied.
 * DEFER-3 A node has at most three batches: older ones are merged, which only delays their release. A batch has only
 * settlements of stored messages, and one text for each note, so it is never larger than the replicas.
 * DEFER-4 Beyond the limit, a mark that can release nothing drops the settled messages that arrived after the last mark
 * that could. No released change depends on those messages. Everything that a restart has recovered is protected.
 * DEFER-5 The messages of a commit's part apply at once, and the part's deletion later. So its deferred heads record that
 * the messages were written, or a promotion would write them again. The mark that releases such a head follows them.
 */
import { assert, type LogIndex, type NodeId, type QueueUid } from '@warren/kernel'
import { type IndexRuns, SettleRanges } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { Mark } from '../../standby/standby-source.ts'
import type { Turn } from '../../turn.ts'
import type { Replica } from '../mirror/replica/replica.ts'
import { announcesMessages, asWritten } from '../records/notes/commit-notes.ts'
import type { Note } from '../records/notes/note-kinds.ts'
import type { StandbyCopy } from './standby-copy.ts'

/** The next mark can release the older one, and the mark after it the newer one. */
const MARKED_BATCHES_MAX = 2
/** Logging a note takes as long as releasing this many messages. */
const NOTE_COST = 32

/** The changes of one queue in one batch. */
interface Changes {
  readonly copy: StandbyCopy
  batch: Batch
  settled: SettleRanges
  /** The size of the settled messages. */
  bytes: number
  readonly notes: Map<string, string>
  /** The copy's `dropCount` after the last drop among these settlements. */
  dropCount: number
  /** While the changes are applied: the next run of `settled`, and the next index within it. */
  run: number
  offset: number
}

interface Batch {
  /** The round of the mark that follows the changes. Infinite until that mark has arrived. */
  round: number
  readonly changes: Map<QueueUid, Changes>
}

export interface DeferredChangesHost {
  readonly messageLog: MessageLog
  readonly turn: Turn
  /** The copy's replica, which is woken if it is dormant. */
  replicaOf(copy: StandbyCopy): Replica
  /** All released changes have been applied. */
  applied(): void
}

export class DeferredChanges {
  readonly #host: DeferredChangesHost
  /** By primary node, oldest first. The last batch of each has no mark yet. */
  readonly #batches = new Map<NodeId, Batch[]>()
  /** The batches to apply, oldest first. */
  #released: Batch[] = []
  /** The changes of each queue, oldest first. */
  readonly #byQueue = new Map<QueueUid, Changes[]>()
  #withheldBytes = 0
  /** The number of marks that could release changes (DEFER-4). */
  #releasingMarkCount = 0
  #isApplying = false

  constructor(host: DeferredChangesHost) {
    this.#host = host
  }

  /** The size of the messages that are stored only because their settlements are deferred. */
  get withheldBytes(): number {
    return this.#withheldBytes
  }

  /** The deferred notes and runs of settlements. O(changed queues). */
  get size(): number {
    return [...this.#byQueue.values()].flat().reduce((sum, { settled, notes }) => sum + settled.size + notes.size, 0)
  }

  get isApplying(): boolean {
    return this.#isApplying
  }

  /** Hot. DEFER-4. Call before a message is added to the replica. */
  protect(copy: StandbyCopy, replica: Replica): void {
    if (copy.protectedAt === this.#releasingMarkCount) return
    copy.protectedAt = this.#releasingMarkCount
    copy.protectedIndex = replica.lastIndex
  }

  /** Defers the settlement of `count` indexes from `first`. */
  settle(from: NodeId, copy: StandbyCopy, replica: Replica, first: number, count: number): void {
    const { messageLog, turn } = this.#host
    const end = Math.min(first + count, replica.lastIndex + 1)
    let changes: Changes | undefined
    for (let index = first; index < end; index += 1) {
      const position = replica.positionOf(index as LogIndex)
      if (position === undefined) continue // A batch has only settlements of stored messages.
      changes ??= this.#changesOf(copy, this.#lastBatchOf(from))
      changes.settled.add(index)
      this.#withhold(changes, messageLog.recordBytesOf(position))
    }
    turn.scheduler.charge(Math.max(0, end - first))
  }

  note(from: NodeId, copy: StandbyCopy, note: Note): void {
    if (announcesMessages(note)) this.#recordWritten(copy.uid, note[0])
    this.#setNote(this.#changesOf(copy, this.#lastBatchOf(from)), note)
  }

  /** DEFER-2. A session has opened: the leader lacks the `stale` messages, and has other texts for the `notes`. */
  replace(from: NodeId, copy: StandbyCopy, replica: Replica, stale: IndexRuns, notes: readonly Note[]): void {
    this.discard(copy.uid)
    if (stale.size + notes.length === 0 && !copy.hasDropped) return

    const changes = this.#changesOf(copy, this.#lastBatchOf(from))
    changes.dropCount = copy.dropCount
    for (const [key, text] of notes) changes.notes.set(key, text)

    // Millions of messages may be stale, so the first of each run stands for the others.
    for (const [run, first] of stale.firsts.entries()) {
      const count = stale.counts[run] as number // Both arrays have the same length.
      const position = replica.positionOf(first as LogIndex)
      changes.settled.addRun(first, count)
      if (position !== undefined) this.#withhold(changes, count * this.#host.messageLog.recordBytesOf(position))
    }
  }

  /** Forgets the changes of a queue. */
  discard(uid: QueueUid): void {
    for (const changes of [...(this.#byQueue.get(uid) ?? [])]) this.#remove(changes)
  }

  /** The lane to the node has closed, so each of its queues gets a new session. */
  discardFrom(node: NodeId): void {
    for (const batch of this.#batches.get(node) ?? [])
      for (const changes of batch.changes.values()) this.#remove(changes)
    this.#batches.delete(node)
  }

  /** A mark of a round has arrived. `withheldBytesMax` is the limit of DEFER-4. */
  marked(from: NodeId, { round, mayRelease, releasedRound }: Mark, withheldBytesMax: number): void {
    this.#lastBatchOf(from).round = round
    const all = this.#batches.get(from) ?? []
    const kept = all.filter((batch) => batch.round > releasedRound)
    this.#released.push(...all.filter((batch) => !kept.includes(batch)))

    const [oldest, next] = kept
    if (kept.length > MARKED_BATCHES_MAX && oldest !== undefined && next !== undefined) {
      this.#merge(oldest, next) // Merging only delays the release of the older batch.
      kept.splice(1, 1)
    }
    assert(kept.length <= MARKED_BATCHES_MAX, 'DEFER-3: a mark adds one batch, so one merge restores the limit')
    this.#batches.set(from, [...kept, newBatch()])

    if (mayRelease) this.#releasingMarkCount += 1
    else if (this.#withheldBytes > withheldBytesMax) this.#dropUnprotected(kept)
    this.#apply()
  }

  /** The application stops. */
  stop(): void {
    this.#released = []
  }

  #lastBatchOf(node: NodeId): Batch {
    const last = this.#batches.get(node)?.at(-1)
    if (last !== undefined) return last

    const first = newBatch()
    this.#batches.set(node, [first])
    return first
  }

  #changesOf(copy: StandbyCopy, batch: Batch): Changes {
    const known = batch.changes.get(copy.uid)
    if (known !== undefined) return known

    const settled = new SettleRanges()
    const changes = { copy, batch, settled, bytes: 0, notes: new Map(), dropCount: 0, run: 0, offset: 0 }
    batch.changes.set(copy.uid, changes)
    this.#byQueue.set(copy.uid, [...(this.#byQueue.get(copy.uid) ?? []), changes])
    return changes
  }

  #remove(changes: Changes): void {
    const { uid } = changes.copy
    this.#withheldBytes -= changes.bytes
    changes.batch.changes.delete(uid)

    const others = this.#byQueue.get(uid)?.filter((other) => other !== changes) ?? []
    if (others.length === 0) this.#byQueue.delete(uid)
    else this.#byQueue.set(uid, others)
  }

  #withhold(changes: Changes, bytes: number): void {
    changes.bytes += bytes
    this.#withheldBytes += bytes
  }

  /** DEFER-3. A note that is set and deleted again leaves nothing. */
  #setNote(changes: Changes, [key, text]: Note): void {
    const isVoid = text === '' && !this.#mayExistBefore(changes, key)
    if (isVoid) changes.notes.delete(key)
    else changes.notes.set(key, text)
  }

  /** DEFER-5. A batch that is released already can reach the disk before the messages, so it stays as it is. */
  #recordWritten(uid: QueueUid, key: string): void {
    for (const { notes, batch } of this.#byQueue.get(uid) ?? []) {
      const text = notes.get(key) ?? ''
      if (text !== '' && !this.#released.includes(batch)) notes.set(key, asWritten(text))
    }
  }

  #mayExistBefore(changes: Changes, key: string): boolean {
    for (const earlier of this.#byQueue.get(changes.copy.uid) ?? []) {
      if (earlier === changes) break
      if (earlier.notes.has(key)) return true
    }
    return this.#host.replicaOf(changes.copy).notes.get(key) !== undefined
  }

  /** Moves the changes of `newer` into `older`, which takes its round. O(changes of `newer`). */
  #merge(older: Batch, newer: Batch): void {
    older.round = newer.round
    for (const [uid, changes] of newer.changes) {
      const target = older.changes.get(uid)
      if (target === undefined) {
        changes.batch = older
        older.changes.set(uid, changes)
        continue
      }

      forEachRun(changes.settled, (first, count) => target.settled.addRun(first, count))
      for (const note of changes.notes) this.#setNote(target, note)
      target.dropCount = Math.max(target.dropCount, changes.dropCount)
      this.#withhold(target, changes.bytes)
      this.#remove(changes)
    }
  }

  /** Drops the settled messages on which no released change depends. */
  #dropUnprotected(batches: readonly Batch[]): void {
    const dropped = newBatch()
    for (const batch of batches) for (const changes of batch.changes.values()) this.#dropFrom(changes, dropped)
    this.#released.push(dropped)
  }

  /** Moves the settlements of unprotected messages to `dropped`. */
  #dropFrom(changes: Changes, dropped: Batch): void {
    const { copy, settled } = changes
    const hasNewMessages = copy.protectedAt === this.#releasingMarkCount
    if (!hasNewMessages) return

    const kept = new SettleRanges()
    let [keptCount, droppedCount, firstDropped] = [0, 0, Number.POSITIVE_INFINITY]
    forEachRun(settled, (first, count) => {
      const protectedCount = Math.max(0, Math.min(count, copy.protectedIndex + 1 - first))
      if (protectedCount > 0) kept.addRun(first, protectedCount)
      keptCount += protectedCount
      if (protectedCount === count) return

      this.#changesOf(copy, dropped).settled.addRun(first + protectedCount, count - protectedCount)
      droppedCount += count - protectedCount
      firstDropped = Math.min(firstDropped, first + protectedCount)
    })
    if (droppedCount === 0) return

    copy.dropping(this.#host.replicaOf(copy), firstDropped)
    changes.dropCount = copy.dropCount
    changes.settled = kept
    this.#withhold(changes, -Math.round((changes.bytes * droppedCount) / (keptCount + droppedCount)))
  }

  #apply(): void {
    if (this.#isApplying) return
    this.#isApplying = true

    this.#host.turn.inSlices((left) => {
      this.#isApplying = this.#applySlice(left)
      if (!this.#isApplying) this.#host.applied()
      return this.#isApplying ? left : undefined
    })
  }

  /** Applies released changes at the cost of `budget` messages. Returns true if some remain. */
  #applySlice(budget: number): boolean {
    let left = budget
    for (let batch = this.#released[0]; batch !== undefined; batch = this.#released[0]) {
      for (const changes of batch.changes.values()) {
        if (left <= 0) return true
        left = this.#applySome(changes, left)
      }
      if (batch.changes.size > 0) return true
      this.#released.shift()
    }
    return false
  }

  /** Returns the remaining budget. Changes that are applied completely are removed. */
  #applySome(changes: Changes, budget: number): number {
    const { copy, settled, notes } = changes
    const replica = this.#host.replicaOf(copy)
    let left = budget

    while (changes.run < settled.size) {
      if (left <= 0) return left
      const rest = (settled.counts[changes.run] as number) - changes.offset // run < size.
      const count = Math.min(rest, left)
      replica.settleRun((settled.firsts[changes.run] as number) + changes.offset, count)
      left -= count
      changes.offset = count === rest ? 0 : changes.offset + count
      if (count === rest) changes.run += 1
    }

    // The settlements precede the notes in the log, as on the leader (REQUEUES-3).
    replica.flush()
    for (const [key, text] of notes) {
      if (left <= 0) return left
      replica.notes.set(key, text)
      notes.delete(key)
      left -= NOTE_COST
    }

    copy.dropsReleased(replica, changes.dropCount)
    this.#remove(changes)
    return left - NOTE_COST
  }
}

function newBatch(): Batch {
  return { round: Number.POSITIVE_INFINITY, changes: new Map() }
}

function forEachRun({ firsts, counts, size }: SettleRanges, take: (first: number, count: number) => void): void {
  for (let run = 0; run < size; run += 1) take(firsts[run] as number, counts[run] as number) // run < size.
}
