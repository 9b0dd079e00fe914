/**
 * A copy of a queue that leads elsewhere: messages by index, in memory and, where they must outlive this node, in its log. No
 * order, no consumers; a promotion sorts it once. An index names one message for ever (its high part is the epoch in which it was
 * given out), so what a replica holds from an earlier life or an earlier epoch is right, if the leader still has that index.
 *
 * R1 An acknowledged index, and everything streamed before it, is synced if persistent, in memory otherwise.
 * R2 Nothing of an epoch before `epoch` is taken in.
 * R3 `producers` says of a publish that it was taken only if its message is here, or was settled. What the leader has taken, and may
 *    be missing here, is unknown until all that was missing has come.
 * R4 How far deliveries have come is the leader's word, which reaches a replica in step before anything goes out for the first time. It holds
 *    for the next leader if that one was in step to the end; so it is not in this node's log.
 * R5 `notes` has a deduplication id only if its message is here, was settled, or is the next record of the replication session.
 */
import {
  type Epoch,
  HEAD_PERSISTENT,
  headArrival,
  headFlags,
  type LogIndex,
  type NodeId,
  type Position,
  type PositionBatch,
  type QueueUid,
  writeArrival,
} from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { DurableMarks, IndexRuns, MESSAGE_LOGGED, MessageTable, ProducerTable, SettleRanges } from '@warren/queue'
import type { MessageLog, RecoveredQueue } from '@warren/storage'
import type { Turn, TurnMember } from '../../turn.ts'
import { DROPPED_MAX } from '../../turn.ts'
import { transientIdKeys } from '../deduplication/seen-ids.ts'
import { WithheldIds } from '../deduplication/withheld-ids.ts'
import { DELIVERED_NOTE, type Note, QueueNotes, takeProducer } from '../notes/queue-notes.ts'
import { inMirrorTime } from '../notes/return-notes.ts'
import type { MirrorOpen } from '../wire/mirror-codec.ts'
import { metaOf, recoveredBatches } from './recover-messages.ts'

export interface ReplicaHost {
  readonly nodeId: NodeId
  readonly messageLog: MessageLog
  readonly turn: Turn
  /** To the leader, in the replication session's epoch. */
  acknowledge(replica: Replica, index: number): void
  acknowledgeFill(replica: Replica): void
  /** What is here of what lives, where less is than the leader believes. */
  tellHeld(replica: Replica, held: IndexRuns): void
  /** `durable` is to be called with each sync from now on, as long as the replica `isAwaitingSync`. */
  awaitSync(replica: Replica): void
}

/** Clocks that differ by less are as good as equal: a difference may as well come from the way here. */
const AHEAD_MS_MIN = 20
/** Looking up this many settled indexes that are not here takes about a millisecond. */
const ABSENT_INDEXES_MAX = 65_536

export class Replica implements TurnMember {
  marked = false
  readonly uid: QueueUid
  /** The leader's number of the replication session that runs: what is told to it is told of that one. */
  session = 0
  readonly #isDurable: boolean
  readonly #host: ReplicaHost
  readonly #messages = new MessageTable()
  readonly #marks = new DurableMarks()
  /** Of those in the log. */
  readonly #settled = new SettleRanges()
  notes: QueueNotes
  readonly #withheldIds = new WithheldIds()
  /** As the leader has it, while messages may be missing here. */
  #leaderProducers: ProducerTable | undefined = undefined
  /** Of the message that follows: its producer's number, 0 if that does not number it. */
  #nextProducer = 0
  #nextSequence = 0
  /** In which the producers were told: their sequences belong to the indexes of that epoch's leader. */
  #producersEpoch = 0
  #epoch: Epoch
  /** Who streams to it; undefined before anybody did. */
  #leader: NodeId | undefined = undefined
  /** R4; empty or undefined when everything may have been seen. */
  #deliveredWord: string | undefined = undefined
  #isInSync = false
  #lastIndex = 0
  #streamed = 0
  #marked = 0
  #fillSequence: number | undefined = undefined
  /** In the log: once it is synced, so is every message that came over a lane. */
  #messagesSequence = 0
  /** How far this node's clock is ahead of the leader's. */
  #aheadMs = 0
  #isClosed = false

  constructor(record: QueueRecord, host: ReplicaHost) {
    this.uid = record.uid
    this.#isDurable = record.durable && record.exclusiveOwner === undefined
    this.#host = host
    this.#epoch = record.epoch
    this.notes = new QueueNotes(record.uid, this.#isDurable, host, new ProducerTable(Number.POSITIVE_INFINITY))
  }

  get epoch(): Epoch {
    return this.#epoch
  }
  get leader(): NodeId | undefined {
    return this.#leader
  }
  get size(): number {
    return this.#messages.size
  }

  holds(index: LogIndex): boolean {
    return this.#messages.has(index)
  }

  /** Where it lies; undefined when it is not here. */
  positionOf(index: LogIndex): Position | undefined {
    return this.#messages.find(index) ? (this.#messages.takenPosition as Position) : undefined
  }

  /** As `DeliveryReach` reads it; undefined when nobody can tell (R4). */
  get deliveredWord(): string | undefined {
    return this.#isInSync && this.#deliveredWord !== '' ? this.#deliveredWord : undefined
  }

  /** The metadata has gone on by more than this node was told: it may have been out of step. */
  doubt(): void {
    this.#isInSync = false
  }

  /** If the metadata names a newer leader, the older one's records are refused from now on (R2). */
  follow({ epoch, syncSet }: QueueRecord): void {
    this.#isInSync = syncSet.includes(this.#host.nodeId)
    if (epoch <= this.#epoch) return
    this.#epoch = epoch
    this.#leader = undefined
  }

  /** The leader knows that this is no mirror any more: nothing that it sends from now on refers to what is here. */
  sessionEnded(): void {
    this.#leader = undefined
  }

  /** What the log held of the queue when the node started. */
  recover(recovered: RecoveredQueue): void {
    this.notes.recover(recovered.notes)
    this.notes.set(DELIVERED_NOTE, '') // It led then.
    for (const key of transientIdKeys(this.notes)) this.notes.set(key, '') // R5
    for (const batch of recoveredBatches(recovered)) this.#messages.setAll(batch)
    this.#lastIndex = Math.max(this.#lastIndex, recovered.lastIndex, recovered.indexes.at(-1) ?? 0)
  }

  /** Of a queue that led here until now, whose messages follow; that with `lastIndex` may have gone. */
  inherit(notes: QueueNotes, lastIndex: LogIndex): void {
    this.notes = notes
    this.#lastIndex = Math.max(this.#lastIndex, lastIndex)
    notes.set(DELIVERED_NOTE, '')
    this.#leaderProducers = undefined
    this.#producersEpoch = 0
  }

  /** Takes over one reference, of a queue that led here until now. */
  hold(index: number, position: Position, meta: number): void {
    this.#messages.set(index, position, meta)
    this.#lastIndex = Math.max(this.#lastIndex, index)
  }

  /** A replication session begins: what does not live at the leader goes. Returns what is held of the rest. */
  open(leader: NodeId, epoch: Epoch, opened: MirrorOpen, wallMs: number): IndexRuns {
    const { alive, session, producersSince, notes } = opened
    this.session = session
    const aheadMs = wallMs - opened.wallMs
    this.#aheadMs = Math.abs(aheadMs) < AHEAD_MS_MIN ? 0 : Math.round(aheadMs)
    const held = this.#runs()
    const storable = this.#withheldIds.withhold(notes, alive.without(held)) // R5
    this.notes.takeAll(
      storable.filter(([key]) => key !== DELIVERED_NOTE).map((note) => inMirrorTime(note, this.#aheadMs)),
    )
    this.#deliveredWord = notes.find(([key]) => key === DELIVERED_NOTE)?.[1]
    const producers = new ProducerTable(producersSince)
    for (const note of notes) takeProducer(note, producers)
    // What was taken in under another leader this one may lack, and have under another index. In the log that is said before it is let go:
    // whoever leads from there answers for what the log says (T1 of ProducerTable).
    if (epoch !== this.#producersEpoch) this.notes.forgetProducers(() => true)
    this.notes.producers = producers.sharedWith(this.notes.producers)
    this.#leaderProducers = producers
    this.#producersEpoch = epoch
    this.#leader = leader
    this.#epoch = epoch
    this.#streamed = 0
    this.#marked = 0
    this.#fillSequence = undefined
    this.#messagesSequence = this.#host.messageLog.appendedSequence // What it held already may be on its way to the disk.
    this.settle(held.without(alive))
    // In the log before what follows: the next leader has under another index what was sent to it again, and one of them is enough.
    this.#logSettled()
    return this.#wholeRuns()
  }

  /** Some of its messages are damaged on this node's disk: the leader is asked for them. They stay until they have come. */
  tellDamaged(): void {
    if (this.#leader !== undefined) this.#host.tellHeld(this, this.#wholeRuns())
  }

  /** One that is new, or has another text: of a producer that publishes with numbers, and did not before, say. `index`: as a message's, or 0. */
  note(note: Note, index: number): void {
    if (index > 0) {
      this.#streamed = index
      this.#mark()
    }
    if (note[0] === DELIVERED_NOTE) {
      this.#deliveredWord = note[1]
      return
    }
    this.#withheldIds.supersede(note[0])
    const isOfProducer = takeProducer(note, this.#leaderProducers ?? this.notes.producers)
    if (!isOfProducer) this.notes.set(...inMirrorTime(note, this.#aheadMs))
    // What the leader has of it from before a restart may be missing here (R3).
    else if (this.#leaderProducers !== undefined)
      this.notes.producers = this.#leaderProducers.sharedWith(this.notes.producers)
  }

  forgetProducers(isOver: (node: string, incarnation: number) => boolean): void {
    this.notes.forgetProducers(isOver)
    this.#leaderProducers?.prune(isOver, () => {})
  }

  /** Hot. The message that follows has that sequence of that producer. */
  numbered(producer: number, sequence: number): void {
    this.#nextProducer = producer
    this.#nextSequence = sequence
  }

  /** Hot. A message of the replication session, or one that was missing: its record lies from `start` to `end`. */
  message(index: LogIndex, isFill: boolean, source: Buffer, start: number, end: number): void {
    if (!isFill) this.#streamed = index
    this.#mark()
    const toDisk = this.#isDurable && (headFlags(source, start) & HEAD_PERSISTENT) !== 0
    const producer = this.#nextProducer
    this.#nextProducer = 0
    if (producer > 0) {
      this.notes.producers.withNumber(producer)?.take(this.#nextSequence, toDisk)
      this.#leaderProducers?.withNumber(producer)?.take(this.#nextSequence, toDisk)
      this.notes.mark()
    }
    const { messageLog, turn } = this.#host
    if (this.#messages.find(index)) {
      const position = this.#messages.takenPosition as Position
      if (!messageLog.damage.has(position)) return
      this.#messages.take(index) // The log has the new one behind it: that one counts.
      messageLog.release(position)
    }
    const position = messageLog.beginMessage(toDisk, toDisk ? 1 : 0, end - start, producer > 0)
    source.copy(messageLog.recordBuffer, messageLog.recordOffset, start, end)
    if (this.#aheadMs !== 0) this.#arriveByOwnClock(messageLog.recordBuffer, messageLog.recordOffset)
    if (toDisk) messageLog.setTarget(0, this.uid, this.#epoch, index)
    if (toDisk) this.#messagesSequence = messageLog.endMessage()
    else messageLog.endMessage()
    this.hold(index, position, metaOf(source, start, toDisk ? MESSAGE_LOGGED : 0))
    // The acknowledgement of the message covers its ids, which follow it in the log.
    if (!this.#withheldIds.isEmpty && this.#withheldIds.release(index, this.notes) && toDisk) {
      this.#messagesSequence = messageLog.appendedSequence
    }
    if (toDisk) turn.logDirty()
  }

  /** Those that are not here are no matter. */
  settle(runs: IndexRuns): void {
    for (let i = 0; i < runs.size; i += 1) {
      const first = runs.firsts[i] as number // i < size.
      const count = runs.counts[i] as number
      if (count > this.size + ABSENT_INDEXES_MAX) this.#dropHeld(first, count)
      else for (let index = first; index < first + count; index += 1) this.#drop(index)
    }
  }

  /** All that was missing has come, or a slice of it. */
  filled(isAll: boolean): void {
    if (isAll && this.#leaderProducers !== undefined) this.notes.producers = this.#leaderProducers
    if (isAll) this.#leaderProducers = undefined
    if (isAll) this.#withheldIds.releaseAll(this.notes)
    this.#fillSequence = this.#messagesSequence
    this.#mark()
  }

  /** The turn's end. */
  flush(): void {
    if (this.#isClosed) return
    const { messageLog } = this.#host
    this.#logSettled()
    if (this.#streamed > this.#marked) {
      this.#marked = this.#streamed
      this.#marks.mark(this.#messagesSequence, this.#streamed)
    }
    this.durable(messageLog.durableSequence)
    if (this.isAwaitingSync) this.#host.awaitSync(this)
  }

  get isAwaitingSync(): boolean {
    return !this.#isClosed && (!this.#marks.isEmpty || this.#fillSequence !== undefined)
  }

  /** The log has synced `upTo`. */
  durable(upTo: number): void {
    if (this.#isClosed) return
    if (this.#marks.durable(upTo) && this.#marks.reached <= this.#streamed) {
      this.#host.acknowledge(this, this.#marks.reached)
    }
    if (this.#fillSequence !== undefined && this.#fillSequence <= upTo) {
      this.#fillSequence = undefined
      this.#host.acknowledgeFill(this)
    }
  }

  /** Ascending; where each lies is told by `take`. Then this replica is empty, and done. */
  handOver(take: (batch: PositionBatch) => void): LogIndex {
    for (const batch of this.#messages.takeAll()) take(batch)
    const isWhole = this.#producersEpoch === this.#epoch && this.#leaderProducers === undefined
    this.notes.producers.inherited = isWhole ? { epoch: this.#epoch, lastIndex: this.#lastIndex } : undefined
    this.#close()
    return this.#lastIndex as LogIndex
  }

  /** This node is no mirror of the queue any more, or the queue is deleted: nothing of it may come back from the log. */
  discard(isDeleted: boolean): void {
    this.notes.close(isDeleted)
    if (isDeleted) this.#letGoInSlices()
    else this.settle(this.#runs())
    this.#close()
    this.#host.messageLog.releaseQueue(this.uid)
  }

  /** If this node leads one day, a time to live goes on whatever the leader's clock said. */
  #arriveByOwnClock(buffer: Buffer, at: number): void {
    const arrivalMs = Math.max(0, headArrival(buffer, at) + this.#aheadMs)
    writeArrival(buffer, at, headFlags(buffer, at), arrivalMs)
  }

  /** Only for a queue that is deleted: what the log moves before its slice has come lies behind the settle. */
  #letGoInSlices(): void {
    const { messageLog, turn } = this.#host
    this.#logSettled()
    if (this.#isDurable) this.#messages.forEachRun((first, count) => this.#settled.addRun(first, count))
    const batches = this.#messages.takeAll()
    turn.inSlices(() => {
      for (let released = 0; released < DROPPED_MAX; ) {
        const positions = batches.next().value?.positions
        if (positions === undefined) return false
        for (const position of positions) messageLog.release(position as Position)
        released += positions.length
      }
      return true
    })
  }

  #runs(): IndexRuns {
    return IndexRuns.gather((take) => this.#messages.forEachRun(take))
  }

  #wholeRuns(): IndexRuns {
    const { damage } = this.#host.messageLog
    if (!damage.hasAny) return this.#runs()
    return IndexRuns.gather((take) => {
      this.#messages.forEach((index, position) => {
        if (!damage.has(position as Position)) take(index, 1)
      })
    })
  }

  #close(): void {
    this.flush()
    this.#isClosed = true
  }

  #logSettled(): void {
    if (this.#settled.size === 0) return
    const { firsts, counts, size } = this.#settled
    const { messageLog, turn } = this.#host
    messageLog.appendSettle(this.uid, this.#epoch, this.#lastIndex as LogIndex, firsts, counts, size)
    this.#settled.clear()
    turn.logLater()
  }

  /** Takes time for the messages that are here, not for the length of the run. */
  #dropHeld(first: number, count: number): void {
    const held = this.#runs()
    this.settle(held.without(held.without(new IndexRuns(Float64Array.of(first), Float64Array.of(count)))))
  }

  #drop(index: number): void {
    if (!this.#messages.take(index)) {
      this.#withheldIds.release(index, this.notes)
      return
    }
    if ((this.#messages.takenMeta & MESSAGE_LOGGED) !== 0) {
      this.#settled.add(index)
      this.#mark()
    }
    this.#host.messageLog.release(this.#messages.takenPosition as Position)
  }

  #mark(): void {
    if (!this.marked) this.#host.turn.queueDirty(this)
  }
}
