/**
 * All that remains in memory of a replica whose queue is dormant (decision 0067). The notes of a durable queue stay in
 * the message log. `ReplicaVisits` states the leader's rules.
 *
 * SLEEP-1 A replica falls asleep only when its leader announces dormancy at the end of a complete replication session,
 * or when this node stops leading a dormant queue.
 * SLEEP-2 Waking restores the same messages, notes, producers and delivery watermark. So a dormant replica is as good a
 * member of the sync set as an open one, and its promotion needs no other node.
 * SLEEP-3 An open replica without a replication session asks its leader for one. It may have missed the announcement,
 * or have records of a former leader that the dormant leader never received.
 */

import type { Epoch, LogIndex, NodeId, Position, QueueUid } from '@warren/kernel'
import { QUEUE_TYPES, type QueueRecord } from '@warren/model'
import { IndexRuns, MESSAGE_LOGGED, MessageFeed, MessageTable } from '@warren/queue'
import type { MessageLog, Notes } from '@warren/storage'

/** A message is its index, position and meta (message-meta.ts). */
const FIELDS = 3

export class DormantReplica {
  /** The latest record that the replica has followed. */
  record: QueueRecord
  /** These five are as in `Replica`. */
  epoch: Epoch
  lastIndex: LogIndex
  isAlwaysDurable: boolean
  isInSync = false
  watermarkText: string | undefined = undefined
  /** The result of `ProducerTable.pack`. Undefined if the log's notes are all that is known of the producers. */
  producers: string | undefined = undefined
  /** The epoch whose leader has announced dormancy, or 0 if this node led the queue. */
  announcedEpoch = 0
  /** The memory of the deduplication ids among the notes. */
  idBytes = 0
  /** Only for a queue that is not logged. */
  unloggedNotes: Notes | undefined = undefined
  /** `FIELDS` numbers for each message, in index order. */
  #messages: number[] | undefined = undefined

  constructor(record: QueueRecord, epoch: Epoch, lastIndex: LogIndex) {
    this.record = record
    this.epoch = epoch
    this.lastIndex = lastIndex
    this.isAlwaysDurable = QUEUE_TYPES[record.settings.type].isAlwaysDurable
  }

  get role(): 'replica' {
    return 'replica'
  }
  get isDormant(): true {
    return true
  }
  get uid(): QueueUid {
    return this.record.uid
  }
  /** A dormant replica has no replication session. */
  get leader(): undefined {
    return undefined
  }
  get size(): number {
    return (this.#messages?.length ?? 0) / FIELDS
  }
  /** As `Replica.watermark`. */
  get watermark(): string | undefined {
    return this.isInSync && this.watermarkText !== '' ? this.watermarkText : undefined
  }

  /** O(notes). */
  notesIn(messageLog: Pick<MessageLog, 'notesOf'>): Notes {
    return this.unloggedNotes ?? messageLog.notesOf(this.uid)
  }

  /** Adds a message, and takes over one reference to it. Call in index order. */
  add(index: number, position: number, meta: number): void {
    if (this.#messages === undefined) this.#messages = [index, position, meta]
    else this.#messages.push(index, position, meta)
  }

  /** The messages, for a replica that wakes or is promoted. The caller takes over their references. */
  feed(): MessageFeed {
    const table = new MessageTable()
    for (let slot = 0; slot < this.size; slot += 1) {
      table.set(this.#field(slot, 0), this.#field(slot, 1), this.#field(slot, 2))
    }
    return new MessageFeed(table)
  }

  /** The indexes of the messages, in ascending order. */
  indexes(): Float64Array {
    return Float64Array.from({ length: this.size }, (_, slot) => this.#field(slot, 0))
  }

  storedRuns(): IndexRuns {
    return IndexRuns.of(this.indexes())
  }

  holds(index: LogIndex): boolean {
    return this.#slotOf(index) !== undefined
  }

  positionOf(index: LogIndex): Position | undefined {
    const slot = this.#slotOf(index)
    return slot === undefined ? undefined : (this.#field(slot, 1) as Position)
  }

  /** As `positionOf`, but also undefined if the message was logged when it arrived. */
  transientPositionOf(index: LogIndex): Position | undefined {
    const slot = this.#slotOf(index)
    const isTransient = slot !== undefined && (this.#field(slot, 2) & MESSAGE_LOGGED) === 0
    return isTransient ? (this.#field(slot, 1) as Position) : undefined
  }

  /** As `Replica.markPossiblyOutOfSync`. */
  markPossiblyOutOfSync(): void {
    this.isInSync = false
  }

  /** The metadata of the queue changed. `node` is this node. */
  follow(record: QueueRecord, node: NodeId): void {
    this.record = record
    this.isAlwaysDurable = QUEUE_TYPES[record.settings.type].isAlwaysDurable
    this.isInSync = record.syncSet.includes(node) // Only a replica that stays in sync may use the delivery watermark.
    if (record.epoch > this.epoch) this.epoch = record.epoch
  }

  /** O(log n). */
  #slotOf(index: number): number | undefined {
    let [start, end] = [0, this.size]
    while (start < end) {
      const middle = (start + end) >>> 1
      if (this.#field(middle, 0) < index) start = middle + 1
      else end = middle
    }
    return start < this.size && this.#field(start, 0) === index ? start : undefined
  }

  #field(slot: number, field: number): number {
    return this.#messages?.[slot * FIELDS + field] as number // Every caller passes a slot below `size`.
  }
}
