/** Passes the mirror records of peers to this node's replicas and to the queues that it leads, and sends their answers. */

import type { MetadataAccess } from '@warren/cluster'
import { readU32, readU64 } from '@warren/codec'
import {
  assert,
  type Clock,
  contentStartOf,
  type Epoch,
  type Log,
  type LogIndex,
  type NodeId,
  type QueueUid,
  type Timers,
  WORK,
} from '@warren/kernel'
import { hasAppliedMirrors, hasCompleteCopy, type MetadataEvent, type QueueRecord } from '@warren/model'
import type { IndexRuns } from '@warren/queue'
import type { Account } from '@warren/resources'
import type { LocatedMessage, MessageLog } from '@warren/storage'
import type { Turn } from '../../../turn.ts'
import type { ExtensionHook } from '../../deduplication/extension-hook.ts'
import type { LocalPublisher } from '../../leader/local-publisher.ts'
import type { LocalQueue } from '../../leader/local-queue.ts'
import { flushSoon } from '../../leader/views/cluster-views.ts'
import { DeferredSessions } from '../../mirror/deferred-sessions.ts'
import type { FormerMembers } from '../../mirror/former-members.ts'
import { MessageReferences, type OwnPublishes } from '../../mirror/message-references.ts'
import { MirrorLeader } from '../../mirror/mirror-leader.ts'
import type { MirrorLane, MirrorLeaderHost } from '../../mirror/mirrored-queue.ts'
import { LeaderRounds } from '../../mirror/overload/leader-rounds.ts'
import { SyncSetProposals } from '../../mirror/overload/sync-set-proposals.ts'
import { PartedReplicas } from '../../mirror/parted-replicas.ts'
import { PublishFence } from '../../mirror/publish-fence.ts'
import type { Replica, ReplicaHost } from '../../mirror/replica/replica.ts'
import { ReplicaTable } from '../../mirror/replica/replica-table.ts'
import { SlowPeers } from '../../mirror/slow-peers/slow-peers.ts'
import { proposeWith } from '../../mirror/sync-set-changes.ts'
import { requeueNotesPerSlice } from '../../records/notes/return-notes.ts'
import {
  KIND_MIRROR_ACK,
  KIND_MIRROR_FILL_ACK,
  KIND_MIRROR_HAVE,
  KIND_MIRROR_LEAVE,
  KIND_MIRROR_MAY_LEAVE,
  KIND_MIRROR_MESSAGE,
  KIND_MIRROR_NOTE,
  KIND_MIRROR_OPEN,
  KIND_MIRROR_REQUEUES,
  KIND_MIRROR_RESTART,
  KIND_MIRROR_SETTLE,
  KIND_MIRROR_SLEEP,
  KIND_MIRROR_SLICE_END,
  KIND_MIRROR_WAKE,
  MIRROR_FILL,
  MIRROR_HEADER_BYTES,
  MIRROR_MESSAGE_HEADER_BYTES,
  MIRROR_NUMBER_BYTES,
  MIRROR_NUMBERED,
  MIRROR_REFERENCE,
  MIRROR_REFERENCE_BYTES,
  readMirrorNote,
  readMirrorOpen,
  readMirrorRequeues,
  readMirrorRuns,
  readMirrorSettle,
  writeMirrorNumbers,
  writeMirrorRuns,
} from '../../records/wire/mirror-codec.ts'
import type { MirrorRecords, PeerConnection } from '../../remote/peers/peer-connection.ts'
import type { OwnLeadership } from './own-leadership.ts'
import type { RoleEntry, RoleTable } from './role-table.ts'
import { SummaryLog } from './summary-log.ts'

/** The layer above, which changes this node's role when a session starts. */
interface Roles {
  find(uid: QueueUid): RoleEntry | undefined
  openReplica(record: QueueRecord): Replica
  readonly transitions: { dropLeftReplicas(nowMs: number): void }
}

interface MirrorRegistryOptions {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly account: Account
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly mirrorSyncBytesPerSecond?: number | undefined
  readonly publisher: LocalPublisher
  readonly extensionHook: ExtensionHook
  readonly ownPublishes: OwnPublishes
  readonly table: RoleTable
  readonly leadership: Pick<OwnLeadership, 'covers'>
  readonly roles: () => Roles
  readonly openLane: (node: NodeId) => PeerConnection | undefined
  readonly awaitLanes: (nodes: readonly NodeId[], done: () => void) => void
  readonly dormancy: () => { sessionWanted(uid: QueueUid, mirror: NodeId): void }
}

export class MirrorRegistry implements ReplicaHost, MirrorRecords {
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly nodeId: NodeId
  readonly partedReplicas: PartedReplicas
  readonly replicas: ReplicaTable
  readonly deferred: DeferredSessions
  readonly references: MessageReferences
  readonly slowPeers: SlowPeers
  readonly #options: MirrorRegistryOptions
  /** The replicas that must send an acknowledgement after a log sync. They are usually few among thousands. */
  #awaitingSync: Replica[] = []
  readonly #leaders: LeaderRounds
  readonly #sessionLog: SummaryLog
  readonly #leaderHost: Omit<MirrorLeaderHost, 'scheduleFlush'>
  /** The highest session number of any queue that has fallen asleep. One number for all of them takes no memory. */
  #lastDormantSession = 0

  constructor(options: MirrorRegistryOptions) {
    const { table, account, turn, clock, timers } = options
    this.#options = options
    this.#leaders = new LeaderRounds({ turn, clock, timers, localQueues: () => table.openQueues.values() })
    this.#sessionLog = new SummaryLog(options.log, 'info', 'mirror replication session started', options.timers)
    this.messageLog = options.messageLog
    this.turn = options.turn
    this.nodeId = options.nodeId
    this.replicas = new ReplicaTable(this, account, table)
    this.deferred = new DeferredSessions({ account, clock, turn, applyRecord: this.#apply.bind(this) })
    this.references = new MessageReferences(options.ownPublishes, options.turn.scheduler)
    this.slowPeers = new SlowPeers(options)
    this.#leaderHost = {
      slowPeers: this.slowPeers,
      nodeId: options.nodeId,
      messageLog: options.messageLog,
      clock: options.clock,
      timers: options.timers,
      syncBytesPerSecond: options.mirrorSyncBytesPerSecond,
      lane: (node) => this.#lane(node),
      isRunning: (node) => options.metadata.current.member(node)?.running === true,
      incarnationOf: (node) => options.metadata.current.member(node)?.incarnation ?? 0,
      fence: new PublishFence(options),
      requeueNotesMax: () => requeueNotesPerSlice(options.turn),
      propose: new SyncSetProposals(proposeWith(options.metadata), options.timers).propose,
    }
    this.partedReplicas = new PartedReplicas({
      nodeId: options.nodeId,
      metadata: () => options.metadata.current,
      leads: (queue) => options.leadership.covers(queue),
      lane: (node) => this.#lane(node),
      propose: new SyncSetProposals(proposeWith(options.metadata), options.timers).propose, // Confirms must not wait behind these.
    })
  }

  /** The application stops. */
  stop(): void {
    this.deferred.stop()
    this.#leaders.stop()
    this.slowPeers.lateness.stop()
    this.#sessionLog.flush()
  }

  /** Starts replicating a queue that this node leads. `formerMembers` is given if the queue was dormant. */
  lead(queue: LocalQueue, formerMembers: FormerMembers | undefined): MirrorLeader {
    const propose: MirrorLeaderHost['propose'] = (...proposal) => this.#proposeFor(queue, ...proposal)
    const host = { ...this.#leaderHost, propose, scheduleFlush: () => flushSoon(queue) }
    if (formerMembers === undefined) return new MirrorLeader(queue, host)

    // `forgetProducers` skips dormant queues. The mirrors take over the leader's table when their sessions start.
    queue.notes.forgetProducers((node, incarnation) => {
      const member = this.#options.metadata.current.member(node as NodeId) // The producer was added with a node id.
      return member === undefined || incarnation < member.incarnation
    })
    return new MirrorLeader(queue, host, { formerMembers, lastSession: this.#lastDormantSession })
  }

  /** Ends the replication of a queue that falls asleep. The result is for `lead`, when the queue wakes. */
  suspend(mirrors: MirrorLeader): FormerMembers {
    const { formerMembers, lastSession } = mirrors.fallAsleep()
    this.#lastDormantSession = Math.max(this.#lastDormantSession, lastSession)
    return formerMembers
  }

  /**
   * The command that puts a mirror into the sync set can also make it the leader, if it is the target of a move or this
   * node is drained (HANDOVER-1).
   */
  #proposeFor(queue: LocalQueue, ...[command, done, isWanted]: Parameters<MirrorLeaderHost['propose']>): void {
    const { move, leader } = queue.record
    const nextLeader = move?.isRequested === true || move?.from === leader ? move.to : undefined
    const isDrained = this.#options.metadata.current.member(leader)?.isDraining === true
    if (command.kind !== 'growSyncSet' || !(isDrained || command.node === nextLeader)) {
      this.#leaderHost.propose(command, done, isWanted)
      return
    }

    // Deliveries pause only briefly, so this change must not wait behind others (SYNCLIMIT-1).
    const proposeNow = proposeWith(this.#options.metadata)
    queue.prepareHandOver((resume) =>
      proposeNow(command, (outcome) => {
        resume()
        done(outcome)
      }),
    )
  }

  /** Forgets the producers of a node's incarnations below `before`, which will never resend a publish. */
  forgetProducers(of: NodeId, before: number): void {
    const isOver = (node: string, incarnation: number) => node === of && incarnation < before
    for (const replica of this.replicas.allOpen()) replica.forgetProducers(isOver)
    for (const queue of this.#options.table.openQueues.values()) queue.notes.forgetProducers(isOver)
  }

  durable(upTo: number): void {
    this.slowPeers.lateness.check()
    const replicas = this.#awaitingSync
    if (replicas.length === 0) return
    this.#awaitingSync = []
    for (const replica of replicas) {
      replica.isListed = false
      replica.durable(upTo)
      if (replica.isAwaitingSync) this.awaitSync(replica)
    }
  }

  isStored(uid: QueueUid): boolean {
    return this.#options.metadata.isStored(uid)
  }

  awaitSync(replica: Replica): void {
    if (replica.isListed) return
    replica.isListed = true
    this.#awaitingSync.push(replica)
  }

  /** `stalledMs` is the total time of this node's own stalls, for which no mirror is removed from a sync set. */
  tick(stalledMs = 0): void {
    const nowMs = this.#options.clock.nowMs()
    this.slowPeers.tick()
    this.#leaders.tick(stalledMs)
    this.#reportDemotion() // A metadata snapshot emits no event for a demotion.
    this.#options.publisher.considerMirrors()
    this.#options.publisher.reviewDisk()
    this.partedReplicas.tick()
    this.deferred.review(this.#options.metadata.current, this.nodeId)
    this.durable(this.messageLog.durableSequence) // For the replicas that have waited for `isStored`.
    this.#options.roles().transitions.dropLeftReplicas(nowMs)
    for (const replica of this.replicas.allOpen()) if (!replica.hasSession) this.#askForSession(replica.uid)
  }

  /** SLEEP-3. A leader whose queue is open ignores the request, because it starts its sessions by itself. */
  #askForSession(uid: QueueUid): void {
    const { current: metadata } = this.#options.metadata
    const record = metadata.queueByUid(uid)
    const isMirror = record?.state === 'running' && record.mirrors.includes(this.nodeId)
    if (!isMirror) return

    const lane = this.#lane(record.leader)
    if (lane === undefined) return
    writeMirrorNumbers(lane.writer, KIND_MIRROR_WAKE, record)
    lane.scheduleFlush()
  }

  /** LATE-1. The queues that wait for a node do not wait for the next tick once the cluster has demoted it. */
  onEvents(events: readonly MetadataEvent[]): void {
    if (!events.some((event) => event.kind === 'memberChanged' && event.member.demotion !== event.before.demotion))
      return
    this.#reportDemotion()
    this.#leaders.dropLateReplicas()
  }

  #reportDemotion(): void {
    const { publisher, metadata } = this.#options
    publisher.setDemotion(metadata.current.member(this.nodeId)?.demotion)
  }

  opened(node: NodeId): void {
    this.#leaders.opened(node)
  }

  closed(node: NodeId): void {
    for (const queue of this.#options.table.openQueues.values()) queue.mirrors?.closed(node)
    this.deferred.closed(node)
    // Such a replica asks its leader for a new session.
    for (const replica of this.replicas.allOpen()) if (replica.leader === node) replica.hasSession = false
    this.#options.publisher.mirrorWritable(node)
  }

  /** The lane to the node is writable again, so synchronisation and publishers continue. */
  writable(node: NodeId): void {
    for (const queue of this.#options.table.openQueues.values()) queue.mirrors?.writable(node)
    this.#options.publisher.mirrorWritable(node)
  }

  fetchIfPagedOut(uid: QueueUid, index: LogIndex, arrived: () => void): boolean {
    if (!this.messageLog.hasPagedOut) return false
    const position = this.replicas.findOpen(uid)?.positionOf(index)
    if (position === undefined || this.messageLog.isInMemory(position) || this.messageLog.damage.has(position))
      return false
    this.messageLog.fetch(position, arrived)
    return true
  }

  /** Hot. */
  locate(uid: QueueUid, index: LogIndex): LocatedMessage | undefined {
    this.deferred.applyFor(uid, index)
    const position = this.replicas.findOpen(uid)?.positionOf(index)
    if (position === undefined || this.messageLog.damage.has(position)) return undefined
    this.messageLog.locate(position)
    return this.messageLog.located
  }

  /** Handles one mirror record from a peer. Returns false if the record must wait for the metadata. */
  record(from: NodeId, kind: number, buffer: Buffer, start: number, end: number, aheadMs: number): boolean {
    const uid = readU64(buffer, start) as QueueUid
    const epoch = readU32(buffer, start + 8) as Epoch
    const body = start + MIRROR_HEADER_BYTES
    if (kind === KIND_MIRROR_OPEN || kind === KIND_MIRROR_REQUEUES)
      return this.#open(from, kind, uid, epoch, buffer, body, end, aheadMs)
    if (kind === KIND_MIRROR_LEAVE || kind === KIND_MIRROR_MAY_LEAVE) {
      if (kind === KIND_MIRROR_LEAVE) this.partedReplicas.asked(from, uid, epoch)
      else if (this.partedReplicas.allowed(uid, epoch)) this.replicas.findOpen(uid)?.sessionEnded()
      return true
    }
    if (kind === KIND_MIRROR_WAKE) {
      this.#options.dormancy().sessionWanted(uid, from)
      return true
    }
    const isForLeader = (kind >= KIND_MIRROR_HAVE && kind <= KIND_MIRROR_FILL_ACK) || kind === KIND_MIRROR_RESTART
    if (isForLeader) {
      const queue = this.#options.table.openQueues.get(uid)
      if (queue?.epoch === epoch) this.#toLeader(queue, from, kind, buffer, body)
      return true
    }
    if (this.deferred.has(uid, from, epoch)) {
      this.deferred.add(uid, kind, buffer.subarray(body, end), aheadMs)
      return true
    }
    const replica = this.replicas.findOpen(uid)
    if (replica !== undefined) replica.aheadMs = aheadMs
    if (replica?.leader === from && replica.epoch === epoch) this.#apply(replica, kind, buffer, body, end)
    return true
  }

  acknowledge(replica: Replica, index: number): void {
    this.#answer(replica, KIND_MIRROR_ACK, index)
  }

  acknowledgeFill(replica: Replica): void {
    this.#answer(replica, KIND_MIRROR_FILL_ACK, undefined)
  }

  reportStored(replica: Replica, stored: IndexRuns): void {
    const lane = replica.leader === undefined ? undefined : this.#lane(replica.leader)
    if (lane === undefined) return
    writeMirrorRuns(lane.writer, KIND_MIRROR_HAVE, replica, stored, replica.session)
    lane.scheduleFlush()
  }

  /** For the record that starts a session, and for the requeue notes that precede it. */
  #open(
    from: NodeId,
    kind: number,
    uid: QueueUid,
    epoch: Epoch,
    buffer: Buffer,
    body: number,
    end: number,
    aheadMs: number,
  ): boolean {
    const { current: metadata } = this.#options.metadata
    const record = metadata.queueByUid(uid)
    if (record === undefined) return !metadata.mayBeDeclaredLater(uid)
    // Metadata that this node has not applied yet may remove the replica or name another leader.
    if (!hasAppliedMirrors(metadata, record, { node: this.nodeId, mirrorsChangedAt: readU64(buffer, body) }))
      return false
    const entry = this.#options.roles().find(uid)
    // This node still leads the queue. When one command moves several queues, their events arrive one at a time.
    if (entry?.role === 'leader' && entry.record.epoch < epoch) return false
    // Ignore a leader that has been replaced, or that does not know yet that this node is no longer a mirror. A leader
    // with a newer epoch than the local metadata is accepted.
    if (epoch < record.epoch || !record.mirrors.includes(this.nodeId)) return true
    const lane = this.#lane(from)
    if (lane === undefined && kind === KIND_MIRROR_OPEN) return true
    const isWaking = entry?.isDormant === true
    const replica = this.#options.roles().openReplica(record)
    if (epoch < replica.epoch) return true
    replica.aheadMs = aheadMs
    this.deferred.drop(uid)
    if (kind === KIND_MIRROR_REQUEUES) {
      const requeues = readMirrorRequeues(buffer, body + 8, end)
      this.turn.scheduler.charge(requeues.notes.length * WORK.note)
      replica.receiveRequeues(epoch, requeues)
      return true
    }

    assert(lane !== undefined, 'no session starts without a lane for its answers')
    const opened = readMirrorOpen(buffer, body + 8, end)
    const { alive, session } = opened
    replica.checkReuse(record, epoch)
    const isComplete = hasCompleteCopy(record, this.nodeId)
    // A synchronised replica may have joined the sync set in a command that this node has yet to apply.
    const mayBePromoted = isComplete || replica.wasSynchronised
    const isDeferred = epoch === replica.epoch && mayBePromoted && replica.wouldGetGap(alive)
    if (isDeferred) this.deferred.begin({ replica, leader: from, epoch, opened, aheadMs }, isComplete)
    const have = isDeferred ? replica.undamagedRuns() : replica.open(from, epoch, opened)
    const fields = { vhost: record.vhost, queue: record.name, epoch, alive: alive.total, held: have.total }
    if (!isWaking) this.#sessionLog.add(fields)
    writeMirrorRuns(lane.writer, KIND_MIRROR_HAVE, { uid, epoch }, have, session)
    lane.scheduleFlush()
    return true
  }

  /** Hot. Applies a record that follows the start of a session. The range from `body` to `end` has no header. */
  #apply(replica: Replica, kind: number, buffer: Buffer, body: number, end: number): void {
    if (kind === KIND_MIRROR_MESSAGE) {
      this.#takeMessage(replica, buffer, body, end)
    } else if (kind === KIND_MIRROR_SETTLE) {
      readMirrorSettle(buffer, body, replica)
    } else if (kind === KIND_MIRROR_SLICE_END) {
      replica.sliceEnded(buffer[body] === 1)
    } else if (kind === KIND_MIRROR_NOTE) {
      replica.note(...readMirrorNote(buffer, body, end))
    } else if (kind === KIND_MIRROR_SLEEP) {
      this.#dormancyAnnounced(replica)
    }
  }

  /** Hot. */
  #takeMessage(replica: Replica, buffer: Buffer, body: number, end: number): void {
    const index = readU64(buffer, body) as LogIndex
    const flags = buffer[body + 8] as number // `isWellFormed` has checked the length.
    let record = body - MIRROR_HEADER_BYTES + MIRROR_MESSAGE_HEADER_BYTES
    if ((flags & MIRROR_REFERENCE) !== 0) {
      this.#takeReference(replica, index, buffer, record)
      return
    }

    if ((flags & MIRROR_NUMBERED) !== 0) {
      replica.numbered(readU32(buffer, record), readU64(buffer, record + 4))
      record += MIRROR_NUMBER_BYTES
    }
    replica.message(index, (flags & MIRROR_FILL) !== 0, buffer, record, end)
    this.#options.extensionHook.mirrored(replica.vhost, buffer, end)
  }

  /** Hot. `numbers` is the offset of the producer's number. */
  #takeReference(replica: Replica, index: LogIndex, buffer: Buffer, numbers: number): void {
    const sequence = readU64(buffer, numbers + 4)
    const published = this.references.resolve(replica.uid, sequence, readU32(buffer, numbers + MIRROR_NUMBER_BYTES))
    if (published === undefined) {
      // This node no longer has the publish, so it asks the leader for a new session.
      this.#answer(replica, KIND_MIRROR_RESTART, undefined)
      replica.sessionEnded() // No later index may be acknowledged without the missing message.
      return
    }

    const head = numbers + MIRROR_NUMBER_BYTES + MIRROR_REFERENCE_BYTES
    replica.numbered(readU32(buffer, numbers), sequence)
    replica.message(index, false, buffer, head, contentStartOf(buffer, head), published)
    this.#options.extensionHook.mirrored(replica.vhost, published.source, published.contentEnd)
  }

  /** SLEEP-1. A replica that cannot fall asleep asks for another session. */
  #dormancyAnnounced(replica: Replica): void {
    const record = this.#options.metadata.current.queueByUid(replica.uid)
    if (record !== undefined && replica.canSleep) this.replicas.sleep(replica, record)
    else replica.sessionEnded()
  }

  #toLeader(queue: LocalQueue, from: NodeId, kind: number, buffer: Buffer, body: number): void {
    const { mirrors } = queue
    if (kind === KIND_MIRROR_HAVE || kind === KIND_MIRROR_FILL_ACK)
      this.#leaders.backlogs.answered(from, kind === KIND_MIRROR_HAVE ? 'comparing' : 'closing')
    // MIRROR-4: ignore answers from an earlier replication session, because the replica may have been recreated since.
    if (mirrors?.sessionOf(from) !== readU64(buffer, body)) return
    if (kind === KIND_MIRROR_HAVE) mirrors?.compared(from, readMirrorRuns(buffer, body + 8))
    else if (kind === KIND_MIRROR_ACK) mirrors?.acknowledged(from, readU64(buffer, body + 8))
    else if (kind === KIND_MIRROR_FILL_ACK) mirrors?.sliceAcknowledged(from)
    else if (kind === KIND_MIRROR_RESTART) mirrors?.restartSession(from)
  }

  #answer(replica: Replica, kind: number, value: number | undefined): void {
    const lane = replica.leader === undefined ? undefined : this.#lane(replica.leader)
    if (lane === undefined) return
    writeMirrorNumbers(lane.writer, kind, replica, replica.session, value)
    lane.scheduleFlush()
  }

  #lane(node: NodeId): MirrorLane | undefined {
    return this.#options.openLane(node)
  }
}
