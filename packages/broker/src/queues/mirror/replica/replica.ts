/**
 * A mirror's copy of a queue: a set of messages by index, in memory and, if they are persistent, in the log. A replica
 * has no order and no consumers; a promotion sorts it once. An index names one message forever, because each epoch
 * has its own ranges of indexes. So a message from before a restart, or from an earlier epoch, is valid as long as the
 * leader has that index. `ReusedIndexes` covers the exception.
 *
 * This class applies the records of a replication session, and writes them to the log in the right order. Its parts
 * state the other rules: `ReplicaAcknowledgements`, `ReplicaProducers` and `ReplicaMessages`.
 *
 * REPLICA-2 Records of an epoch before `epoch` are ignored.
 * REPLICA-4 The delivery watermark reaches an in-sync replica before the first deliveries that it covers. The next
 * leader may use it only if its replica stayed in sync to the end, so a mirror does not write it to its log.
 * REPLICA-5 `notes` has a deduplication id only if the replica has its message, or the message was settled, or is the
 * next record of the session. A new session keeps the id of a settled message, even if its leader has the message.
 * REPLICA-8 The notes of a commit whose messages the replica has change in the same block of the log in which a new
 * session settles messages. A crash would otherwise leave messages without their decision, or a part without its
 * consumed messages.
 *
 * After a crash the replica is recovered from the log, without its transient messages and the watermark. The next
 * replication session drops the messages that the leader no longer has, and sends the missing ones.
 */

import {
  assert,
  type Epoch,
  HEAD_PERSISTENT,
  headFlags,
  type LogIndex,
  type MessageRef,
  type NodeId,
  type Position,
  type QueueUid,
  type VhostName,
} from '@warren/kernel'
import { QUEUE_TYPES, type QueueRecord } from '@warren/model'
import { IndexRuns, MESSAGE_LOGGED, type MessageFeed, ProducerTable, SettleRanges } from '@warren/queue'
import type { MessageLog, RecoveredQueue } from '@warren/storage'
import { ReusedIndexes } from '../../../formats/reused-indexes.ts'
import type { Turn, TurnMember } from '../../../turn.ts'
import { transientIdKeys } from '../../deduplication/remembered-ids.ts'
import { WithheldIds } from '../../deduplication/withheld-ids.ts'
import { notesOfWrittenParts } from '../../records/notes/commit-notes.ts'
import { isSyncedNote, NOTES, type Note } from '../../records/notes/note-kinds.ts'
import { QueueNotes } from '../../records/notes/queue-notes.ts'
import { inMirrorTime, requeueNotesPerSlice } from '../../records/notes/return-notes.ts'
import type { MirrorOpen, MirrorRequeues } from '../../records/wire/mirror-codec.ts'
import { DormantReplica } from './dormant-replica.ts'
import { noteSynchronisation } from './log-position.ts'
import { ReceivedRequeues } from './received-requeues.ts'
import { convertArrival, metaOf, recoveredFeed, releaseInSlices } from './recover-messages.ts'
import { ReplicaAcknowledgements } from './replica-acknowledgements.ts'
import { ReplicaMessages } from './replica-messages.ts'
import { ReplicaProducers } from './replica-producers.ts'

export interface ReplicaHost {
  readonly nodeId: NodeId
  readonly messageLog: MessageLog
  readonly turn: Turn
  /** As in `MetadataAccess`. */
  isStored(uid: QueueUid): boolean
  /** Acknowledges `index` to the leader, in the current replication session. */
  acknowledge(replica: Replica, index: number): void
  acknowledgeFill(replica: Replica): void
  /** Reports the replica's messages, when they are fewer than the leader believes. */
  reportStored(replica: Replica, stored: IndexRuns): void
  /** Has `durable` called after every log sync, for as long as the replica `isAwaitingSync`. */
  awaitSync(replica: Replica): void
}

/** Looking up this many settled indexes that the replica does not have takes about a millisecond. */
const ABSENT_INDEXES_MAX = 65_536

export class Replica implements TurnMember {
  readonly role = 'replica'
  readonly isDormant = false
  isFlushScheduled = false
  /** Whether the host has listed this replica for the next log sync. */
  isListed = false
  readonly uid: QueueUid
  readonly vhost: VhostName
  /** The leader's number for the current replication session. Every answer carries it. */
  session = 0
  /** False once the session's lane has closed, or its leader has ended it or been replaced (SLEEP-3). */
  hasSession = false
  /** Transient messages are logged too. */
  isAlwaysDurable: boolean
  notes: QueueNotes
  /** How far this node's clock is ahead of the leader's, at the current record (CLOCK-2). */
  aheadMs = 0
  readonly #isDurable: boolean
  readonly #host: ReplicaHost
  readonly #messages: ReplicaMessages
  readonly #acknowledgements = new ReplicaAcknowledgements()
  #producers: ReplicaProducers
  /** Settled persistent messages that have yet to be recorded in the log. */
  readonly #settled = new SettleRanges()
  /** The ids whose messages the replica still lacks (REPLICA-5). */
  readonly #withheldIds = new WithheldIds()
  /** From the first requeue notes that precede a session, until the replica has no others. */
  #requeues: ReceivedRequeues | undefined = undefined
  #epoch: Epoch
  /** The epoch whose leader has the same messages under the same indexes. */
  #sourceEpoch: Epoch
  #reused: ReusedIndexes | undefined = undefined
  /** The leader of the current replication session. Undefined if there is no session. */
  #leader: NodeId | undefined = undefined
  /** The delivery watermark (REPLICA-4). Empty or undefined if any message may have been delivered. */
  #watermark: string | undefined = undefined
  #isInSync = false
  #lastIndex = 0
  #isClosed = false

  /** `isBlank`: this node is in the sync set although it has received nothing yet (DEFERRED-4). */
  constructor(record: QueueRecord, host: ReplicaHost, isBlank = false) {
    this.uid = record.uid
    this.vhost = record.vhost
    this.#isDurable = record.durable && record.exclusiveOwner === undefined
    this.isAlwaysDurable = QUEUE_TYPES[record.settings.type].isAlwaysDurable
    this.#host = host
    this.#epoch = record.epoch
    this.#sourceEpoch = record.epoch
    this.notes = new QueueNotes(record.uid, this.#isDurable, host, new ProducerTable(Number.POSITIVE_INFINITY))
    this.#messages = new ReplicaMessages(record.uid, host)
    this.#producers = new ReplicaProducers(this.notes)
    if (isBlank) this.#producers.followFromDeclaration()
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
  get lastIndex(): number {
    return this.#lastIndex
  }
  get isAwaitingSync(): boolean {
    return !this.#isClosed && this.#acknowledgements.isAwaitingSync
  }

  /** The delivery watermark, as `DeliveryReach` reads it. Undefined if it is unknown (REPLICA-4). */
  get watermark(): string | undefined {
    return this.#isInSync && this.#watermark !== '' ? this.#watermark : undefined
  }

  holds(index: LogIndex): boolean {
    return this.#messages.has(index)
  }

  /** The message's position in the log. Undefined if the replica does not have it. */
  positionOf(index: LogIndex): Position | undefined {
    return this.#messages.positionOf(index)
  }

  /** As `positionOf`, but also undefined if the message was logged when it arrived. */
  transientPositionOf(index: LogIndex): Position | undefined {
    return this.#messages.transientPositionOf(index)
  }

  /** The indexes of all messages of the replica. */
  storedRuns(): IndexRuns {
    return this.#messages.runs()
  }

  /** As `storedRuns`, without the messages that are damaged on this node's disk, or that may be wrong (REUSE-1). */
  undamagedRuns(): IndexRuns {
    const runs = this.#messages.undamagedRuns()
    return this.#reused?.removeFrom(runs) ?? runs
  }

  /** REUSE-1. Call before `open`. */
  checkReuse(record: QueueRecord, leaderEpoch: number): void {
    this.#reused = ReusedIndexes.of(record, this.#sourceEpoch, this.#lastIndex, leaderEpoch)
  }

  /** Hot. Entries name the earlier epoch until all reused indexes are replaced, so that a restart still knows them. */
  get #loggedEpoch(): Epoch {
    return this.#reused === undefined ? this.#epoch : this.#sourceEpoch
  }

  /** The replica may have been out of sync, for example during metadata changes that a snapshot skipped. */
  markPossiblyOutOfSync(): void {
    this.#isInSync = false
  }

  /** The metadata of the queue changed. */
  follow({ epoch, syncSet, settings }: QueueRecord): void {
    this.isAlwaysDurable = QUEUE_TYPES[settings.type].isAlwaysDurable
    this.#isInSync = syncSet.includes(this.#host.nodeId)
    if (epoch <= this.#epoch) return

    // REPLICA-2: the records of the former leader are refused from now on.
    this.#logSettled() // POSITION-1: a log enters an epoch only in a session with that epoch's leader.
    this.#epoch = epoch
    this.sessionEnded()
  }

  /** The leader sends no more records in this session, and its later deliveries do not refer to the replica. */
  sessionEnded(): void {
    this.#leader = undefined
    this.hasSession = false
  }

  /** Loads the messages and notes that the log recovered at startup. */
  recover(recovered: RecoveredQueue): void {
    this.notes.recover(recovered.notes)
    this.notes.set(NOTES.delivered, '') // REPLICA-4: a logged watermark dates from when this node led.
    for (const key of transientIdKeys(this.notes)) this.notes.set(key, '') // REPLICA-5: their messages are lost.

    this.#messages.addInSlices(recoveredFeed(recovered))
    this.#lastIndex = Math.max(this.#lastIndex, recovered.lastIndex, recovered.indexes.at(-1) ?? 0)
    this.#sourceEpoch = recovered.lastEpoch
  }

  /** Takes over the notes and messages of a queue that this node led until now, in `epoch`. */
  inherit(notes: QueueNotes, lastIndex: LogIndex, messages: MessageFeed, epoch: Epoch): void {
    this.#sourceEpoch = epoch
    this.#messages.addInSlices(messages)
    this.#lastIndex = Math.max(this.#lastIndex, lastIndex)

    this.notes = notes
    this.#producers = new ReplicaProducers(notes, epoch)
    notes.set(NOTES.delivered, '') // A mirror keeps the delivery watermark out of its log.
  }

  /** SLEEP-2. Takes over the state of a dormant replica. */
  wake(dormant: DormantReplica): void {
    this.notes.recover(dormant.notesIn(this.#host.messageLog))
    if (dormant.producers !== undefined) this.notes.producers = ProducerTable.unpack(dormant.producers)
    this.#producers = new ReplicaProducers(this.notes, dormant.announcedEpoch)
    this.#watermark = dormant.watermarkText

    this.#epoch = dormant.epoch
    this.#isInSync = dormant.isInSync
    this.isAlwaysDurable = dormant.isAlwaysDurable
    this.#lastIndex = dormant.lastIndex
    if (dormant.size > 0) this.#messages.addInSlices(dormant.feed())
  }

  /** SLEEP-1. False if the replica still needs something from its leader. */
  get canSleep(): boolean {
    return this.wasSynchronised && !this.#messages.hasDamaged && this.#reused === undefined
  }

  /** Closes a replica for which `canSleep` is true, and returns its dormant form. */
  fallAsleep(record: QueueRecord): DormantReplica {
    this.#close()
    this.notes.flush()
    assert(this.#withheldIds.isEmpty, 'SLEEP-1: a synchronised replica withholds no id')

    const dormant = new DormantReplica(record, this.#epoch, this.#lastIndex as LogIndex)
    dormant.isInSync = this.#isInSync
    dormant.isAlwaysDurable = this.isAlwaysDurable
    dormant.watermarkText = this.#watermark
    dormant.producers = this.notes.producers.pack()
    dormant.announcedEpoch = this.#epoch
    dormant.idBytes = this.notes.idBytes
    if (!this.#isDurable) dormant.unloggedNotes = new Map(this.notes.all())

    this.#messages.handOver().pass(Number.POSITIVE_INFINITY, ({ indexes, positions, metas }) => {
      // The three arrays have the same length.
      for (const [i, index] of indexes.entries()) dormant.add(index, positions[i] as number, metas[i] as number)
    })
    return dormant
  }

  /** Hot. Adds a message, and takes over one reference to it. */
  hold(index: number, position: Position, meta: number): void {
    this.#messages.add(index, position, meta)
    this.#lastIndex = Math.max(this.#lastIndex, index)
  }

  /** Stores a slice of the requeue notes that precede a replication session. */
  receiveRequeues(epoch: Epoch, { session, notes }: MirrorRequeues): void {
    if (this.#requeues?.precedes(epoch, session) !== true) {
      this.#logSettled() // The log's position must include the earlier epoch's settlements.
      if (epoch > this.#epoch) this.sessionEnded()
      this.#epoch = epoch
      this.#requeues = new ReceivedRequeues(this.notes, epoch, session)
    }
    for (const note of notes) this.#requeues.receive(inMirrorTime(note, this.aheadMs))
  }

  /** REQUEUES-3. A later transfer or session, or a promotion, takes over the notes that remain. */
  #sweepRequeues(requeues: ReceivedRequeues): void {
    const { turn } = this.#host
    turn.inSlices((left) => {
      if (this.#isClosed || this.#requeues !== requeues) return undefined
      this.#logSettled()
      if (requeues.sweep(requeueNotesPerSlice(turn))) return left
      this.#requeues = undefined
      return undefined
    })
  }

  /** Whether the replica has had all messages of its current leader, so that this leader may add it to the sync set. */
  get wasSynchronised(): boolean {
    return this.#producers.completeEpoch === this.#epoch
  }

  /** DEFERRED-1. Whether a session whose leader has the messages `alive` would cause the replica's first gap. */
  wouldGetGap(alive: IndexRuns): boolean {
    const hasNoGap = this.#producers.completeEpoch > 0 && this.#reused === undefined
    return hasNoGap && alive.without(this.#messages.runs()).size > 0
  }

  /** Starts a replication session. Drops the messages that the leader no longer has, and returns the remaining ones. */
  open(leader: NodeId, epoch: Epoch, opened: MirrorOpen): IndexRuns {
    assert(epoch >= this.#epoch, 'REPLICA-2: no session starts with a former leader')
    const { alive, notes } = opened
    this.session = opened.session
    this.hasSession = true
    this.#leader = leader
    this.#epoch = epoch
    if (this.#reused === undefined) this.#sourceEpoch = epoch
    if (this.#requeues?.precedes(epoch, opened.session) !== true) this.#requeues = undefined

    const stored = this.#messages.runs()
    const commitNotes = notesOfWrittenParts(this.notes)
    const missing = alive.without(stored)
    // The log can still be compared at the position at which the synchronisation began.
    if (missing.size > 0) noteSynchronisation(this.#host.messageLog, this.uid, this.notes, stored)
    this.notes.enterEpoch(this.#loggedEpoch, missing.size === 0)
    this.#takeNotes(notes, missing, commitNotes)
    this.#producers.sessionStarted(epoch, opened)
    if (missing.size === 0 && this.#reused === undefined) this.#producers.synchronised()
    this.#acknowledgements.sessionStarted(this.#host.messageLog.appendedSequence)

    this.#settleStale(stored.without(alive), commitNotes, notes)
    if (this.#requeues !== undefined) this.#sweepRequeues(this.#requeues)
    if (notes.some(isSyncedNote)) this.#syncAll()
    return this.undamagedRuns()
  }

  /** Replaces the notes by the leader's, except for `commitNotes`, which change with the settlements (REPLICA-8). */
  #takeNotes(received: readonly Note[], missing: IndexRuns, commitNotes: readonly Note[]): void {
    const leaderNotes = received.map((note) => inMirrorTime(note, this.aheadMs))
    const storable = this.#withheldIds.withhold(leaderNotes, missing, this) // An id is stored only with its message.
    const skipped = new Set([NOTES.delivered, NOTES.partial, NOTES.inherited, ...commitNotes.map(([key]) => key)])
    const taken = storable.filter(([key]) => !skipped.has(key))
    const partial = this.notes.get(NOTES.partial)
    if (partial !== undefined) taken.push([NOTES.partial, partial])
    this.notes.takeAll([...taken, ...commitNotes], { skipsReturns: this.#requeues !== undefined })

    // REPLICA-4: the watermark stays out of the notes, and so out of the log.
    this.#watermark = leaderNotes.find(([key]) => key === NOTES.delivered)?.[1]
  }

  /** Settles the messages that the leader lacks, and replaces `commitNotes` by the leader's (REPLICA-8). */
  #settleStale(stale: IndexRuns, commitNotes: readonly Note[], leaderNotes: readonly Note[]): void {
    const { messageLog, turn } = this.#host
    const isGroup = commitNotes.length > 0
    if (isGroup) {
      const leaderTexts = new Map(leaderNotes)
      messageLog.beginGroup()
      for (const [key] of commitNotes) this.notes.set(key, leaderTexts.get(key) ?? '')
    }

    const fitsOneSlice = stale.total <= turn.sliceMessages
    if (fitsOneSlice) {
      this.settle(stale)
    } else {
      this.#recordSettled(stale)
      this.#messages.releaseInSlices(stale)
    }

    // Log the settlements before any new message. A resent publish has another index at the new leader, and recovery
    // must not find both copies.
    this.#logSettled()
    if (isGroup) messageLog.endGroup()
  }

  /** Asks the leader to resend the messages that are damaged on this node's disk. They stay until they are replaced. */
  reportDamaged(): void {
    if (this.#leader !== undefined) this.#host.reportStored(this, this.undamagedRuns())
  }

  /** Applies a new or changed note. An `index` above 0 is acknowledged as a message's index would be. */
  note(note: Note, index: number): void {
    const [key, text] = note
    const isAcknowledged = index > 0
    if (isAcknowledged) {
      this.#acknowledgements.received(index)
      this.#scheduleFlush()
    }

    if (key === NOTES.delivered) {
      this.#watermark = text // REPLICA-4: the watermark is not logged.
      return
    }

    this.#withheldIds.supersede(key)
    if (key.startsWith(NOTES.returns)) this.#requeues?.receive(inMirrorTime(note, this.aheadMs))
    const wasOfProducer = this.#producers.apply(note)
    if (!wasOfProducer) this.notes.set(...inMirrorTime(note, this.aheadMs))
    if (isAcknowledged && isSyncedNote(note)) this.#syncAll()
  }

  forgetProducers(isOver: (node: string, incarnation: number) => boolean): void {
    this.#producers.forget(isOver)
  }

  /** Hot. Sets the producer and the sequence of the next message. */
  numbered(producer: number, sequence: number): void {
    this.#producers.numberNext(producer, sequence)
  }

  /**
   * Hot. Stores a new or (`isFill`) a missing message, whose record is the range `start` to `end` of `source`. For a
   * reference that range is only the head, and `published` has the content.
   */
  message(index: LogIndex, isFill: boolean, source: Buffer, start: number, end: number, published?: MessageRef): void {
    const { messageLog, turn } = this.#host
    const isPersistent = this.isAlwaysDurable || (headFlags(source, start) & HEAD_PERSISTENT) !== 0
    const isLogged = this.#isDurable && isPersistent
    const isNumbered = this.#producers.acceptNext(isLogged)
    if (!isFill) this.#acknowledgements.received(index)
    // The leader has passed the entry that may be from another history.
    if (!isFill && index > this.notes.unprovenIndex) this.notes.markWhole()
    this.#scheduleFlush()

    this.#messages.releaseUnusableCopy(index)
    if (this.#reused?.has(index) === true) this.#releaseReused(index, isLogged)
    if (this.#messages.has(index)) return

    // The log must not adopt the memory of a publish, which may have to be sent again with its own head.
    const bytes = end - start + (published === undefined ? 0 : published.contentEnd - published.contentStart)
    const adoptable = published === undefined ? source : undefined
    const position = messageLog.beginMessage(isLogged, isLogged ? 1 : 0, bytes, isNumbered, adoptable, end)
    const { recordBuffer, recordOffset } = messageLog
    source.copy(recordBuffer, recordOffset, start, end)
    published?.source.copy(recordBuffer, recordOffset + end - start, published.contentStart, published.contentEnd)
    if (this.aheadMs !== 0) convertArrival(recordBuffer, recordOffset, this.aheadMs)
    if (isLogged) messageLog.setTarget(0, this.uid, this.#loggedEpoch, index)
    messageLog.endMessage()
    messageLog.countFor(this.uid, bytes)
    this.hold(index, position, metaOf(source, start, isLogged ? MESSAGE_LOGGED : 0))

    // REPLICA-5: the message's ids follow it in the log. REPLICA-1: its acknowledgement waits for both.
    if (!this.#withheldIds.isEmpty) this.#withheldIds.release(index, this.notes)
    if (!isLogged) return
    this.#acknowledgements.require(messageLog.appendedSequence)
    turn.logDirty()
  }

  /** REUSE-1. Recovery prefers the later of two copies in the log, so only an unlogged successor needs a settlement. */
  #releaseReused(index: LogIndex, isSuccessorLogged: boolean): void {
    if (isSuccessorLogged) this.#messages.release(index)
    else this.#drop(index)
  }

  /** Hot. As `message`, for a standby replica, which logs every message and acknowledges none (STANDBYCOPY-1). */
  storeForStandby(index: LogIndex, aheadMs: number, source: Buffer, start: number, end: number): void {
    this.isAlwaysDurable = true
    this.aheadMs = aheadMs
    this.message(index, true, source, start, end)
  }

  /** DEDUP-1. The replica has taken over the notes of one that had the messages up to `lastIndex`, settled or not. */
  skipTo(lastIndex: number): void {
    this.#lastIndex = Math.max(this.#lastIndex, lastIndex)
    const { firsts, counts } = this.#settled
    this.#host.messageLog.appendSettle(this.uid, this.#epoch, this.#lastIndex as LogIndex, firsts, counts, 0)
  }

  /** Drops the messages in `runs`. Indexes that the replica does not have are ignored. */
  settle(runs: IndexRuns): void {
    for (let i = 0; i < runs.size; i += 1) this.settleRun(runs.firsts[i] as number, runs.counts[i] as number) // i < size.
  }

  /** Hot. As `settle`, for the `count` indexes from `first`. */
  settleRun(first: number, count: number): void {
    const isMostlyAbsent = count > this.size + ABSENT_INDEXES_MAX
    if (isMostlyAbsent) this.#dropStored(first, count)
    else for (let index = first; index < first + count; index += 1) this.#drop(index)
  }

  /** The leader has sent a slice of the missing messages, or (`isAll`) the last of them. */
  sliceEnded(isAll: boolean): void {
    if (isAll) {
      // Every message that the replica still lacks has been settled (REPLICA-3, REPLICA-5).
      this.#reused = undefined
      this.#sourceEpoch = this.#epoch
      this.notes.enterEpoch(this.#epoch, true)
      this.#producers.synchronised()
      this.#withheldIds.releaseAll(this.notes)
    }

    this.#acknowledgements.sliceEnded()
    this.#scheduleFlush()
  }

  /** At the end of the turn: logs the settlements, and acknowledges the messages that are durable. */
  flush(): void {
    if (this.#isClosed) return
    this.#logSettled()
    this.#acknowledgements.endTurn()

    this.durable(this.#host.messageLog.durableSequence)
    if (this.isAwaitingSync) this.#host.awaitSync(this)
  }

  /** The log has synced everything up to the sequence `upTo`. */
  durable(upTo: number): void {
    if (this.#isClosed) return

    // DRIVER-8: a restart would discard the messages of a queue whose declaration is not on this node's disk yet.
    const awaitsDeclaration = this.#isDurable && !this.#host.isStored(this.uid)
    if (awaitsDeclaration) return

    const index = this.#acknowledgements.takeDurableIndex(upTo)
    if (index > 0) this.#host.acknowledge(this, index)
    const isSliceDurable = this.#acknowledgements.takeDurableSlice(upTo)
    if (isSliceDurable) this.#host.acknowledgeFill(this)
  }

  /** For a promotion: closes the replica, and returns its messages and the last index. */
  handOver(): { readonly messages: MessageFeed; readonly lastIndex: LogIndex } {
    const lastIndex = this.#lastIndex as LogIndex
    this.notes.producers.promote(this.#producers.completeEpoch, lastIndex)

    this.#close()
    return { messages: this.#messages.handOver(), lastIndex }
  }

  /**
   * This node no longer mirrors the queue, or the queue was deleted. No message may be recovered from the log
   * afterwards.
   */
  discard(isDeleted: boolean): void {
    if (!isDeleted && this.size > 0) this.notes.markPartial()
    this.notes.close(isDeleted)
    this.#recordSettled(this.#messages.runs())
    this.#close()

    const { messageLog, turn } = this.#host
    releaseInSlices(this.uid, this.#messages.takeForRelease(), messageLog, turn)
    messageLog.releaseQueue(this.uid)
  }

  #close(): void {
    this.flush()
    assert(this.#settled.size === 0, 'a closed replica has logged all its settlements')
    this.#isClosed = true
  }

  /** Makes the next acknowledgement wait for the notes and settlements too. */
  #syncAll(): void {
    this.#logSettled()
    this.#acknowledgements.require(this.#host.messageLog.appendedSequence)
    this.#host.turn.logDirty()
  }

  /** Has the next `#logSettled` record these messages as settled. The caller releases them. */
  #recordSettled({ firsts, counts }: IndexRuns): void {
    this.#logSettled() // Keeps the runs of one log entry in ascending order.
    if (!this.#isDurable) return
    for (const [run, first] of firsts.entries()) this.#settled.addRun(first, counts[run] as number) // Equal lengths.
  }

  #logSettled(): void {
    if (this.#settled.size === 0) return
    const { firsts, counts, size } = this.#settled
    const { messageLog, turn } = this.#host
    messageLog.appendSettle(this.uid, this.#loggedEpoch, this.#lastIndex as LogIndex, firsts, counts, size)
    this.#settled.clear()
    turn.logLater()
  }

  /** Takes time in proportion to the replica's messages, not to the length of the run. */
  #dropStored(first: number, count: number): void {
    const stored = this.#messages.runs()
    const outsideRun = stored.without(new IndexRuns(Float64Array.of(first), Float64Array.of(count)))
    this.settle(stored.without(outsideRun))
  }

  /** Hot. */
  #drop(index: number): void {
    if (this.#messages.isStale(index)) return
    const meta = this.#messages.release(index)
    if (meta === undefined) {
      this.#withheldIds.release(index, this.notes) // REPLICA-5: the message was settled before it arrived.
      return
    }

    // BACKLOG-1: a transient message is in the log too if its queue has become a quorum queue.
    const mayBeInLog = (meta & MESSAGE_LOGGED) !== 0 || this.#host.messageLog.mayHaveAdded(this.uid, index)
    if (!mayBeInLog) return
    this.#settled.add(index)
    this.#scheduleFlush()
  }

  #scheduleFlush(): void {
    if (!this.isFlushScheduled) this.#host.turn.queueDirty(this)
  }
}
