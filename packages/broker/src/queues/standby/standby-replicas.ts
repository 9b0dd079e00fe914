/**
 * A standby member's side of the replication sessions (decision 0069). Its replicas are those of `ReplicaTable`, and
 * the log recovers them as any others. `DeferredChanges` and `PrimaryPeer` state the rules for releases and marks.
 *
 * STANDBYCOPY-1 A message is logged at once, even a transient one. Settlements and notes are deferred, and so are the stale
 * messages and the notes of a session's opening.
 * STANDBYCOPY-2 A record that cannot be applied is discarded, and never blocks the lane. Its queue then asks for a new session.
 * STANDBYCOPY-3 The delivery watermark is logged only when a planned switchover makes this node the leader. After a forced
 * promotion every message therefore counts as delivered.
 * STANDBYCOPY-4 A small replica falls asleep when it is idle, without ending its session. Recovered messages stay unclaimed
 * until their first session.
 */
import { readU32, readU64 } from '@warren/codec'
import { type Epoch, type LogIndex, type NodeId, present, type QueueUid, WORK } from '@warren/kernel'
import { isRestoreSource, isStandbyOf, isStream, type MetadataEvent, type QueueRecord } from '@warren/model'
import { readProducerNote } from '@warren/queue'
import type { LogVerification, MessageLog } from '@warren/storage'
import type { Turn } from '../../turn.ts'
import { DORMANT_MESSAGES_MAX } from '../leader/dormant-queue.ts'
import type { MirrorLane } from '../mirror/mirrored-queue.ts'
import type { Replica } from '../mirror/replica/replica.ts'
import type { ReplicaTable } from '../mirror/replica/replica-table.ts'
import { NOTES, type Note } from '../records/notes/note-kinds.ts'
import { inMirrorTime } from '../records/notes/return-notes.ts'
import {
  KIND_MIRROR_HAVE,
  KIND_MIRROR_MESSAGE,
  KIND_MIRROR_NOTE,
  KIND_MIRROR_OPEN,
  KIND_MIRROR_REQUEUES,
  KIND_MIRROR_SETTLE,
  KIND_MIRROR_SLICE_END,
  MIRROR_HEADER_BYTES,
  MIRROR_MESSAGE_HEADER_BYTES,
  MIRROR_NUMBERED,
  type MirrorOpen,
  readMirrorNote,
  readMirrorOpen,
  readMirrorRequeues,
  readMirrorSettle,
  writeMirrorRuns,
} from '../records/wire/mirror-codec.ts'
import { clockLeadMs, type SentMark } from '../records/wire/standby-codec.ts'
import { DeferredChanges, type DeferredChangesHost } from './deferred-changes.ts'
import { PrimaryPeer, type PrimaryPeerHost } from './primary-peer.ts'
import { QueueVerification, type QueueVerificationHost } from './queue-verification.ts'
import { StandbyCapacity } from './standby-capacity.ts'
import { StandbyCopy } from './standby-copy.ts'

/** Waking a replica needs no other node, so it falls asleep much sooner than a queue. */
const IDLE_TICKS = 3
/** As for a dormant queue: waking reads every note. */
const DORMANT_NOTES_MAX = 1024
/** Letting a small replica fall asleep takes about as long as releasing this many messages. */
const SLEEP_COST = 512

export interface StandbyReplicasOptions extends PrimaryPeerHost {
  /** With Infinity, no replica is ever dormant. */
  readonly dormantAfterMs: number
  readonly openLane: (node: NodeId) => MirrorLane | undefined
  readonly replicas: ReplicaTable
  /** Not called during construction. */
  readonly roles: () => { openReplica(record: QueueRecord): Replica }
}

export class StandbyReplicas implements DeferredChangesHost, QueueVerificationHost {
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly capacity: StandbyCapacity
  readonly deferred = new DeferredChanges(this)
  /** Whether the metadata has this node as a standby member. */
  isStandby = false
  damageCount = 0
  readonly #options: StandbyReplicasOptions
  readonly #peers = new Map<NodeId, PrimaryPeer>()
  readonly #copies = new Map<QueueUid, StandbyCopy>()
  /** The copies whose replicas are open. */
  readonly #awake = new Set<StandbyCopy>()

  constructor(options: StandbyReplicasOptions) {
    this.#options = options
    this.messageLog = options.messageLog
    this.turn = options.turn
    this.capacity = new StandbyCapacity(options.messageLog)
  }

  /** Handles one record of a replication session. Returns false if the record must wait for the metadata. */
  record(from: NodeId, kind: number, buffer: Buffer, start: number, end: number, aheadMs: number): boolean {
    const uid = readU64(buffer, start) as QueueUid
    const epoch = readU32(buffer, start + 8) as Epoch
    const body = start + MIRROR_HEADER_BYTES
    const peer = this.#peerOf(from)
    peer.aheadMs = clockLeadMs(aheadMs)

    if (kind === KIND_MIRROR_REQUEUES) {
      const { session, notes } = readMirrorRequeues(buffer, body + 8, end)
      this.turn.scheduler.charge(notes.length * WORK.note)
      peer.receiveRequeues(session, notes)
      return true
    }
    if (kind === KIND_MIRROR_OPEN) {
      if (this.#options.metadata.current.appliedIndex < readU64(buffer, body)) return false
      this.#open(peer, uid, epoch, readMirrorOpen(buffer, body + 8, end))
      return true
    }

    const copy = this.#copies.get(uid)
    const isInSession = copy !== undefined && copy.leader === from && copy.epoch === epoch
    if (isInSession) this.#take(peer, copy, kind, buffer, start, end)
    else if (kind >= KIND_MIRROR_NOTE && kind <= KIND_MIRROR_SLICE_END) this.#discarded(peer, uid)
    return true
  }

  marked(from: NodeId, mark: SentMark): void {
    const peer = this.#peerOf(from)
    peer.addMark(mark, this.isStandby)
    this.capacity.sample(this.deferred.withheldBytes)

    const isOfRound = mark.round > 0 && this.isStandby
    if (isOfRound) this.deferred.marked(from, mark, this.capacity.withheldBytesMax)
    if (!this.deferred.isApplying) this.applied()
  }

  applied(): void {
    for (const peer of this.#peers.values()) peer.changesApplied()
    this.answerMarks()
  }

  /** Called when the log has synced, or the metadata has advanced. */
  answerMarks(): void {
    if (this.#peers.size === 0) return
    for (const peer of this.#peers.values()) peer.answer(this.capacity.acceptsMessages)
  }

  replicaOf(copy: StandbyCopy): Replica {
    const { replicas } = this.#options
    copy.idleTicks = 0
    const open = replicas.findOpen(copy.uid)
    if (open !== undefined) return open

    this.#awake.add(copy)
    return present(replicas.awake(copy.uid), 'a copy is forgotten before its replica is dropped')
  }

  /** This node's replica for a leader's fetch, also if it has had no session since the start. */
  find(uid: QueueUid): Replica | undefined {
    const { nodeId, metadata, roles } = this.#options
    const record = metadata.current.queueByUid(uid)
    if (record === undefined || !isRestoreSource(record, nodeId) || isStream(record)) return undefined

    const copy = this.#copies.get(uid)
    return copy === undefined ? roles().openReplica(record) : this.replicaOf(copy)
  }

  /** The lane to the node has closed, and its sessions with it. */
  closed(node: NodeId): void {
    if (!this.#peers.delete(node)) return
    this.deferred.discardFrom(node)
    for (const copy of this.#copies.values()) if (copy.leader === node) copy.leader = undefined
  }

  /** The log has found damaged messages, which may belong to these replicas. */
  damaged(uids: readonly QueueUid[] | 'all'): void {
    this.damageCount += 1
    for (const uid of uids === 'all' ? this.#copies.keys() : uids) this.repair(uid)
  }

  /** The next session sends the damaged messages again. A queue without a session gets one anyway. */
  repair(uid: QueueUid): void {
    const leader = this.#copies.get(uid)?.leader
    if (leader !== undefined) this.#peerOf(leader).lacks(uid)
  }

  copies(): Iterable<StandbyCopy> {
    return this.#copies.values()
  }

  verification(): LogVerification {
    return new QueueVerification(this)
  }

  /** Call before `QueueRoles` drops any replica because of these events. */
  onEvents(events: readonly MetadataEvent[]): void {
    this.#followRole()
    if (this.#copies.size === 0) return

    for (const event of events) {
      if (event.kind === 'queueChanged') this.#follow(event.queue.uid, event.queue)
      else if (event.kind === 'queueDeleted') this.#follow(event.queue.uid, undefined)
      else if (event.kind === 'vhostDeleted') this.reconcile()
    }
  }

  /** As `onEvents`, for a start or a metadata snapshot. */
  reconcile(): void {
    const { current: metadata } = this.#options.metadata
    this.#followRole()
    for (const uid of this.#copies.keys()) this.#follow(uid, metadata.queueByUid(uid))
  }

  tick(): void {
    this.capacity.sample(this.deferred.withheldBytes) // A primary node restores no queue during a disk alarm.
    if (!this.isStandby) return
    this.answerMarks()
    if (this.capacity.acceptsMessages) for (const peer of this.#peers.values()) peer.askForSessions()

    for (const copy of this.#awake) copy.idleTicks += 1
    const idle = [...this.#awake].filter(({ idleTicks }) => idleTicks === IDLE_TICKS)
    this.turn.eachInSlices(idle, SLEEP_COST, (copy) => {
      if (copy.idleTicks >= IDLE_TICKS) this.#sleepIfSmall(copy)
    })
  }

  /** The application stops. */
  stop(): void {
    this.deferred.stop()
    this.#peers.clear()
    this.#awake.clear()
  }

  #peerOf(node: NodeId): PrimaryPeer {
    const known = this.#peers.get(node)
    if (known !== undefined) return known

    const lane = present(this.#options.openLane(node), 'PEERLANE-4: only an open lane has records and sessions')
    const peer = new PrimaryPeer(node, lane, this.#options)
    this.#peers.set(node, peer)
    return peer
  }

  #open(peer: PrimaryPeer, uid: QueueUid, epoch: Epoch, opened: MirrorOpen): void {
    const { metadata, roles } = this.#options
    const record = metadata.current.queueByUid(uid)
    const leaderNotes = peer.takeRequeues(opened.session)
    if (!peer.feeds(record) || record.epoch !== epoch || isStream(record)) {
      this.#discarded(peer, uid)
      return
    }

    const replica = roles().openReplica(record)
    const copy = this.#copies.get(uid) ?? new StandbyCopy(uid)
    this.#copies.set(uid, copy)
    this.#awake.add(copy)
    copy.leader = peer.node
    copy.epoch = epoch
    copy.idleTicks = 0
    peer.sessionOpened(uid)

    for (const [key, text] of opened.notes) leaderNotes.set(key, text)
    copy.watermark = leaderNotes.get(NOTES.delivered) // Only a planned switchover logs the watermark.
    leaderNotes.delete(NOTES.delivered)

    const have = replica.undamagedRuns()
    const stale = replica.storedRuns().without(opened.alive)
    const missing = opened.alive.without(have)
    this.deferred.replace(peer.node, copy, replica, stale, changedNotes(replica, leaderNotes, peer.aheadMs))
    copy.compared(replica, opened.alive, missing)
    this.turn.scheduler.charge(WORK.dormantQueue + have.size + leaderNotes.size * WORK.note)

    const expectsAnswer = opened.session > 0
    if (expectsAnswer) writeMirrorRuns(peer.lane.writer, KIND_MIRROR_HAVE, record, have, opened.session)
    peer.lane.scheduleFlush()
    if (!copy.isFilling) this.#sleepIfSmall(copy) // STANDBYCOPY-4: a start compares all queues within seconds.
  }

  #take(peer: PrimaryPeer, copy: StandbyCopy, kind: number, buffer: Buffer, start: number, end: number): void {
    const body = start + MIRROR_HEADER_BYTES
    if (kind === KIND_MIRROR_MESSAGE) {
      this.#takeMessage(peer, copy, buffer, start, end)
    } else if (kind === KIND_MIRROR_SETTLE) {
      const replica = this.replicaOf(copy)
      const settleRun = (first: number, count: number) => this.deferred.settle(peer.node, copy, replica, first, count)
      readMirrorSettle(buffer, body, { settleRun })
    } else if (kind === KIND_MIRROR_NOTE) {
      const [note] = readMirrorNote(buffer, body, end)
      if (note[0] === NOTES.delivered) copy.watermark = note[1]
      else this.deferred.note(peer.node, copy, inMirrorTime(note, peer.aheadMs))
    } else if (kind === KIND_MIRROR_SLICE_END && copy.isFilling && copy.acceptsMessages) {
      copy.filled(this.replicaOf(copy))
      this.#sleepIfSmall(copy)
    }
  }

  /** Hot. */
  #takeMessage(peer: PrimaryPeer, copy: StandbyCopy, buffer: Buffer, start: number, end: number): void {
    const body = start + MIRROR_HEADER_BYTES
    const isNumbered = ((buffer[body + 8] as number) & MIRROR_NUMBERED) !== 0 // `isWellFormed` has checked the length.
    copy.acceptsMessages &&= this.capacity.acceptsMessages && !isNumbered // A feed numbers no message.
    if (!copy.acceptsMessages) {
      peer.lacks(copy.uid) // The queue asks for a new session, and the lane continues.
      return
    }

    const index = readU64(buffer, body) as LogIndex
    const replica = this.replicaOf(copy)
    this.deferred.protect(copy, replica)
    copy.highestIndex = Math.max(copy.highestIndex, index)
    replica.storeForStandby(index, peer.aheadMs, buffer, start + MIRROR_MESSAGE_HEADER_BYTES, end)
  }

  /** STANDBYCOPY-2. The record belongs to no session. Nothing is lost if its queue has been deleted. */
  #discarded(peer: PrimaryPeer, uid: QueueUid): void {
    const { current: metadata } = this.#options.metadata
    if (metadata.queueByUid(uid) !== undefined || metadata.mayBeDeclaredLater(uid)) peer.lacks(uid)
  }

  /** A small idle replica falls asleep without ending its session. */
  #sleepIfSmall(copy: StandbyCopy): void {
    const { metadata, replicas, dormantAfterMs } = this.#options
    const replica = this.#awake.has(copy) ? replicas.findOpen(copy.uid) : undefined
    const record = metadata.current.queueByUid(copy.uid)
    if (replica === undefined || record === undefined || dormantAfterMs === Number.POSITIVE_INFINITY) return
    if (replica.size > DORMANT_MESSAGES_MAX || replica.notes.size > DORMANT_NOTES_MAX) return

    this.#awake.delete(copy)
    replicas.sleep(replica, record)
  }

  #followRole(): void {
    const { nodeId, metadata } = this.#options
    this.isStandby = metadata.current.member(nodeId)?.isStandby === true
  }

  /** Forgets the copy if the queue has been deleted, or its standby replica is no longer on this node. */
  #follow(uid: QueueUid, record: QueueRecord | undefined): void {
    const { nodeId, metadata } = this.#options
    const copy = this.#copies.get(uid)
    if (copy === undefined || isStandbyOf(record, nodeId)) return

    this.deferred.discard(uid)
    this.#copies.delete(uid)
    this.#awake.delete(copy)

    // STANDBYCOPY-3. The application restarts next, and recovers the watermark as its own.
    const isSwitchedOver = record?.leader === nodeId && metadata.current.sites.lastChange?.isPlanned === true
    if (!isSwitchedOver || copy.watermark === undefined) return
    this.messageLog.appendNote(uid, 0 as Epoch, 0 as LogIndex, NOTES.delivered, inNextEpoch(copy.watermark, record))
    this.turn.logDirty()
  }
}

/**
 * Restates the former leader's watermark for the epoch that the switchover has begun. A queue that has no other replica
 * from then on records only its latest epoch, so that a watermark of an earlier one would not be trusted.
 */
function inNextEpoch(watermark: string, { epoch }: QueueRecord): string {
  const prefix = `${epoch - 1} `
  return watermark.startsWith(prefix) ? `${epoch} ${watermark.slice(prefix.length)}` : watermark
}

/** The notes that would make those of the replica equal to the leader's. O(notes). */
function changedNotes({ notes }: Replica, leaderNotes: ReadonlyMap<string, string>, aheadMs: number): readonly Note[] {
  const changed = Array.from(leaderNotes, (note) => inMirrorTime(note, aheadMs)).filter(
    ([key, text]) => (notes.get(key) ?? '') !== text,
  )

  for (const [key, text] of notes.all()) {
    const isOwn = key === NOTES.standbyReceived || readProducerNote(key, text) !== undefined
    if (!isOwn && !leaderNotes.has(key)) changed.push([key, ''])
  }
  return changed
}
