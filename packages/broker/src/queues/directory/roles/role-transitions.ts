/**
 * Every change of this node's role for a queue. `planRole` chooses the transition that a record of the metadata
 * requires, and the method of `RoleTransitions` with that name carries it out. ARCHITECTURE.md has the diagram.
 * `QueueRoles` decides when a record is applied.
 *
 * When a leader's node fails, the metadata promotes one mirror, and every node applies the queue's new record:
 *
 * - The promoted mirror takes `becomeLeader`. Its replica's messages become the queue. Messages that may have been
 *   delivered are marked as redelivered, and the queue starts a replication session with each remaining mirror.
 * - Any other mirror takes `followLeader`, and refuses the former leader's records from then on (REPLICA-2). In the
 *   new leader's session (`becomeReplica`), it drops the messages that the leader lacks, and receives the missing ones.
 * - Each node subscribes its consumers at the new leader, and resends its unconfirmed publishes (`ResendBuffer`).
 *
 * Three transitions need no new record: `becomeReplica` when a session starts, `becomeRemote` when a client uses
 * another node's queue, and `remove`. Falling asleep and waking keep the role (`DormantQueues`, `ReplicaTable`).
 */
import type { MetadataAccess } from '@warren/cluster'
import {
  assert,
  assertNever,
  type Clock,
  type Log,
  type NodeId,
  present,
  type QueueUid,
  type Timers,
} from '@warren/kernel'
import {
  awaitsRelease,
  isStandbyOf,
  isStream,
  keepsCopy,
  mayMemberReturn,
  QUEUE_TYPES,
  type QueueChangeCause,
  type QueueRecord,
} from '@warren/model'
import type { MessageLog } from '@warren/storage'
import type { Turn } from '../../../turn.ts'
import type { DormantQueues } from '../../leader/dormant/dormant-queues.ts'
import type { LocalHandle, OpenQueue } from '../../leader/local-handle.ts'
import type { LocalQueues } from '../../leader/local-queues.ts'
import { hasLedSince } from '../../leader/queue-history.ts'
import type { Replica } from '../../mirror/replica/replica.ts'
import { TransientBacklogs } from '../../mirror/transient-backlogs.ts'
import { takeOverStandby } from '../../records/notes/standby-notes.ts'
import type { PeerConnections } from '../../remote/peers/peer-connections.ts'
import type { RemoteQueue, RemoteQueues } from '../../remote/remote-queue.ts'
import { handOn } from '../../remote/resend/hand-on.ts'
import type { ResendBuffers } from '../../remote/resend/resend-buffers.ts'
import type { MirrorRegistry } from './mirror-registry.ts'
import type { OwnLeadership } from './own-leadership.ts'
import type { RoleEntry, RoleTable } from './role-table.ts'
import { SummaryLog } from './summary-log.ts'
import type { UnclaimedMessages } from './unclaimed-messages.ts'

/**
 * How long a replica outlives its removal or its queue's deletion. Until the leader knows, its deliveries still refer
 * to the replica.
 */
const LEAVE_MS = 5_000
const OUT_OF_SYNC_TEXT =
  'unsynchronised mirror promoted to queue leader: the messages that it lacks are lost, also on the other replicas and in any standby site'

/**
 * Why a record is applied, besides an event. `use`: the queue is new, or a client or a peer needs it. `nodeChange`: the
 * node of a queue without replicas has started or stopped. `otherLineage`: a snapshot, and this node has changed to a
 * lineage whose leaders use the same epochs and indexes for other messages.
 */
export type RoleCause = QueueChangeCause | 'use' | 'nodeChange' | 'snapshot' | 'otherLineage'

/** A queue's entry, with the other facts about this node that a plan depends on. */
export interface RoleFacts {
  readonly nodeId: NodeId
  readonly role: RoleEntry['role'] | 'none'
  readonly isDormant: boolean
  /** As `OwnLeadership.covers`, for the new record. False while the former leader hands over. */
  readonly mayLead: boolean
  /** Only for a leader: its epoch, and as `DormantQueues.canStayDormant`. */
  readonly epoch: number
  readonly canStayDormant: boolean
}

export type Transition =
  | 'wait'
  | 'becomeLeader'
  | 'stayLeader'
  | 'wake'
  | 'stepDown'
  | 'stepDownDormant'
  | 'stepDownInterrupted'
  | 'resign'
  | 'followLeader'
  | 'leaveMirrors'
  | 'followRemote'

export function planRole(entry: RoleFacts, record: QueueRecord, cause: RoleCause): Transition {
  const { nodeId, role, mayLead } = entry
  if (cause === 'use') return role !== 'leader' && mayLead ? 'becomeLeader' : 'wait' // The event does the rest.
  if (role === 'leader') return planForLeader(entry, record, cause)
  if (record.leader === nodeId) return mayLead ? 'becomeLeader' : 'wait'
  if (role !== 'replica') return 'followRemote'
  return record.mirrors.includes(nodeId) || isStandbyOf(record, nodeId) ? 'followLeader' : 'leaveMirrors'
}

function planForLeader(entry: RoleFacts, record: QueueRecord, cause: RoleCause): Transition {
  const { nodeId, isDormant, epoch, canStayDormant } = entry
  if (isDormant && !canStayDormant) return 'wake'
  if (record.leader === nodeId)
    return !isDormant && isSnapshot(cause) && !hasLedSince(epoch, record) ? 'stepDownInterrupted' : 'stayLeader'
  if (keepsCopy(record, nodeId)) return isDormant ? 'stepDownDormant' : 'stepDown'
  return isDormant ? 'wake' : 'resign'
}

const isSnapshot = (cause: RoleCause): boolean => cause === 'snapshot' || cause === 'otherLineage'

export interface RoleDependencies {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly table: RoleTable
  readonly leadership: OwnLeadership
  readonly links: PeerConnections
  readonly mirrors: MirrorRegistry
  readonly resendBuffers: ResendBuffers
  readonly local: LocalQueues
  readonly dormant: DormantQueues
  readonly remote: RemoteQueues
  readonly unclaimed: UnclaimedMessages
}

export class RoleTransitions {
  readonly #parts: RoleDependencies
  /** Called when a dormant replica must be opened for its promotion, which costs more. */
  readonly #promotionWoke: () => void
  /** The replicas that the metadata no longer lists, and when each will be dropped. */
  readonly #leaving = new Map<QueueUid, number>()
  /** ROLE-1. Newer metadata may name this node as their leader again, but their messages are in no entry yet. */
  readonly #handingOver = new Set<QueueUid>()
  readonly #backlogs: TransientBacklogs
  readonly #gainedLog: SummaryLog
  readonly #lostLog: SummaryLog
  readonly #outOfSyncLog: SummaryLog

  constructor(parts: RoleDependencies, promotionWoke: () => void) {
    const { table, messageLog, turn, timers, log } = parts
    this.#parts = parts
    this.#promotionWoke = promotionWoke
    const backlogOf = (uid: QueueUid) => {
      const entry = table.get(uid)
      return entry?.role === 'leader' ? entry.queue : table.replica(uid)
    }
    this.#backlogs = new TransientBacklogs({ messageLog, turn, timers, backlogOf })
    this.#gainedLog = new SummaryLog(log, 'info', 'replica promoted to queue leader', timers)
    this.#outOfSyncLog = new SummaryLog(log, 'warn', OUT_OF_SYNC_TEXT, timers)
    this.#lostLog = new SummaryLog(log, 'warn', 'queue leader changed', timers)
  }

  /** The application stops. */
  stop(): void {
    this.#backlogs.stop()
    for (const log of [this.#gainedLog, this.#lostLog, this.#outOfSyncLog]) log.flush()
  }

  /** Brings the queue's entry in line with the record. */
  apply(record: QueueRecord, cause: Exclude<RoleCause, 'use'>): void {
    if (QUEUE_TYPES[record.settings.type].isAlwaysDurable) this.#backlogs.converting(record.uid)
    if (isSnapshot(cause)) this.#parts.table.replica(record.uid)?.markPossiblyOutOfSync()
    const next = this.#carryOut(this.#plan(record, cause), record, cause)
    if (next === 'planAgain') this.apply(record, cause)
    else if (next === 'updateClients') this.#updateClients(record)
  }

  /** The handle of the queue if this node leads it, or may do so now. */
  lead(record: QueueRecord): LocalHandle | undefined {
    if (this.#plan(record, 'use') === 'becomeLeader') return this.#becomeLeader(record)
    return this.#parts.table.leader(record.uid)
  }

  #plan(record: QueueRecord, cause: RoleCause): Transition {
    const { nodeId, table, leadership, dormant } = this.#parts
    const { role, isDormant } = table.get(record.uid) ?? ({ role: 'none', isDormant: false } as const)
    const epoch = table.leader(record.uid)?.record.epoch ?? 0
    const canStayDormant = dormant.canStayDormant(record)
    const mayLead = leadership.covers(record) && !this.#handingOver.has(record.uid)
    return planRole({ nodeId, role, isDormant, mayLead, epoch, canStayDormant }, record, cause)
  }

  #carryOut(transition: Transition, record: QueueRecord, cause: RoleCause): 'done' | 'planAgain' | 'updateClients' {
    switch (transition) {
      case 'wait':
        return 'done'
      case 'becomeLeader':
        this.#parts.remote.promoted(record.uid)
        this.lead(record) // The consumers that have moved here may have opened the queue.
        return 'updateClients'
      case 'stayLeader':
        this.#stayLeader(record, cause)
        return 'done'
      case 'wake':
        this.#dormantLeader(record).awake()
        return 'planAgain'
      case 'stepDown':
        this.#stepDown(this.#handOver(record, cause), record)
        return 'updateClients'
      case 'stepDownDormant':
        this.#stepDownDormant(record)
        return 'planAgain'
      case 'stepDownInterrupted':
        this.#stepDownInterrupted(record)
        return 'planAgain'
      case 'resign':
        this.#close(this.#handOver(record, cause), 'leaderDown')
        return 'updateClients'
      case 'followLeader':
        this.#followLeader(record)
        return 'updateClients'
      case 'leaveMirrors':
        this.#leaveMirrors(record)
        return 'updateClients'
      case 'followRemote':
        assert(this.#parts.table.messagesOf(record.uid) === undefined, 'the node is neither leader nor replica')
        return 'updateClients'
      default:
        return assertNever(transition)
    }
  }

  /** Moves this node's consumers if the leader has changed, and releases recovered messages that no role needs. */
  #updateClients(record: QueueRecord): void {
    const { nodeId, metadata, table, leadership, remote, unclaimed } = this.#parts
    remote.update(record, mayMemberReturn(metadata.current.member(record.leader)))
    if (leadership.isAnnounced) unclaimed.releaseIfStray(record, nodeId)
    table.changed()
  }

  /** The steps of a promotion that need the record from before the event. `becomeLeader` may wait for a later turn. */
  preparePromotion(record: QueueRecord, before: QueueRecord, cause: QueueChangeCause): void {
    const { nodeId, table, leadership } = this.#parts
    if (record.leader !== nodeId || cause === 'sameLeader') return
    const role = table.get(record.uid)?.role ?? 'remote'

    // Without this step the replica would not trust its delivery watermark, and mark every message as redelivered.
    if (cause === 'move' && role === 'replica') this.#followLeader({ ...before, syncSet: [nodeId] })
    if (cause === 'outOfSyncPromotion') this.#outOfSyncLog.add({ vhost: record.vhost, queue: record.name })

    // DEFERRED-4. An in-sync mirror that the leader has not contacted yet needs a replica, which knows the publishes.
    const isBlankMirror = role === 'remote' && before.syncSet.includes(nodeId) && record.mirrors.length > 0
    if (isBlankMirror && leadership.covers(record) && !isStream(record)) this.becomeReplica(before)
  }

  /** From any other role. The queue begins dormant if it can. */
  #becomeLeader(record: QueueRecord): LocalHandle {
    const { table, resendBuffers } = this.#parts
    const role = table.get(record.uid)?.role
    assert(role !== 'leader', 'a leader does not become the leader again')

    const handle = role === 'replica' ? this.#promoteReplica(record) : this.#leadRecovered(record)
    if (role === 'replica') this.#gainedLog.add({ vhost: record.vhost, queue: record.name, epoch: record.epoch })
    resendBuffers.update(record) // Buffered publishes are enqueued before any other (RESEND-4).
    table.changed()
    return handle
  }

  #promoteReplica(record: QueueRecord): LocalHandle {
    const { table, local, dormant } = this.#parts
    const replica = present(table.replica(record.uid), 'only a replica is promoted')
    const promoted = replica.isDormant ? dormant.promote(record, replica) : undefined // VISIT-6: it may stay dormant.
    if (promoted !== undefined) {
      this.#removeReplica(record.uid)
      return dormant.beginWith(promoted)
    }

    if (replica.isDormant) this.#promotionWoke()
    return local.open(record, undefined, this.#takeReplica(record.uid)).handle
  }

  /** The queue begins with the messages that the log has recovered, if any. */
  #leadRecovered(record: QueueRecord): LocalHandle {
    const { metadata, messageLog, local, dormant, unclaimed } = this.#parts
    const claimed = unclaimed.claim(record.uid)
    const recovered = claimed && takeOverStandby(record, claimed, metadata.current.sites.lastChange, messageLog)
    return dormant.begin(record, recovered) ?? local.open(record, recovered, undefined).handle
  }

  #stayLeader(record: QueueRecord, cause: RoleCause): void {
    const handle = present(this.#parts.table.leader(record.uid), 'only a leader stays the leader')
    if (handle.queue === undefined) this.#parts.dormant.follow(handle, record, isSnapshot(cause))
    else handle.queue.update(record)
  }

  /** Precedes `stepDown` and `resign`. Passes the publishes that are not safe yet to the new leader. */
  #handOver(record: QueueRecord, cause: RoleCause): OpenQueue {
    const { messageLog, resendBuffers, local } = this.#parts
    const queue = this.#openLeader(record)
    this.#lostLog.add({ vhost: record.vhost, queue: record.name, to: record.leader })
    this.#handingOver.add(queue.uid) // The resend buffer and the confirms below look the queue up again.
    local.release(queue)
    if (cause !== 'otherLineage') handOn(queue, record, resendBuffers, messageLog, local.time.wallMs)
    local.publisher.queueMoved(queue.record, record)
    this.#handingOver.delete(queue.uid)
    return queue
  }

  /** The messages of the released queue pass to a new replica, and its consumers are cancelled. */
  #stepDown(queue: OpenQueue, record: QueueRecord): void {
    queue.stepDown(this.becomeReplica(record))
    this.#parts.links.queueClosed(queue.uid)
  }

  /** VISIT-6. From a dormant leader to a dormant replica. */
  #stepDownDormant(record: QueueRecord): void {
    const { mirrors, local, dormant } = this.#parts
    const handle = this.#dormantLeader(record)
    const replica = dormant.stepDown(handle, record)
    local.publisher.queueMoved(handle.record, record) // A queue can fall asleep while its publishes wait for the log.
    mirrors.replicas.addDormant(replica)
    this.#lostLog.add({ vhost: record.vhost, queue: record.name, to: record.leader })
  }

  /**
   * A snapshot can skip the epoch of another leader, which may have delivered any message. The open queue then becomes a
   * replica, as that epoch's event would have made it, so that its promotion marks the messages as redelivered and
   * collects the claims (CLAIM-1).
   */
  #stepDownInterrupted(record: QueueRecord): void {
    const { table, leadership, local } = this.#parts
    const queue = this.#openLeader(record)
    local.release(queue)
    this.#stepDown(queue, record)
    if (leadership.covers(record)) local.renew(record) // The release has ended the `x-expires` lease.
    table.changed()
  }

  #close(queue: OpenQueue, reason: 'queueDeleted' | 'leaderDown'): void {
    this.#parts.local.close(queue, reason)
    this.#parts.links.queueClosed(queue.uid)
  }

  #openLeader({ uid }: QueueRecord): OpenQueue {
    return present(this.#parts.table.leader(uid)?.queue, 'the transition starts from an open leader')
  }

  #dormantLeader({ uid }: QueueRecord): LocalHandle {
    const handle = this.#parts.table.leader(uid)
    assert(handle?.isDormant === true, 'the transition starts from a dormant leader')
    return handle
  }

  /** From any role but the leader's. An existing replica wakes, and a new one claims the recovered messages. */
  becomeReplica(record: QueueRecord): Replica {
    const { nodeId, table, leadership, mirrors, unclaimed } = this.#parts
    assert(table.leader(record.uid) === undefined, 'a leader steps down before it becomes a replica')
    mirrors.deferred.finish(record.uid)

    let replica = mirrors.replicas.awake(record.uid)
    if (replica === undefined) {
      const recovered = unclaimed.claim(record.uid)
      // Until the announcement, a sync set may name this node for the replica of its previous incarnation.
      const isInSync = record.syncSet.includes(nodeId) && leadership.isAnnounced
      replica = mirrors.replicas.create(record, isInSync && recovered === undefined)
      if (recovered !== undefined) replica.recover(recovered)
    }
    this.#stopLeaving(record.uid)
    replica.follow(record)
    return replica
  }

  /** The replica stays. It first finishes a session that a new leader would cut short (DEFERRED-5). */
  #followLeader(record: QueueRecord): void {
    const { nodeId, table, mirrors } = this.#parts
    if (record.epoch !== mirrors.replicas.findOpen(record.uid)?.epoch) mirrors.deferred.finish(record.uid)
    present(table.replica(record.uid), 'only a replica follows a leader').follow(record, nodeId)
  }

  /** This node no longer mirrors the queue, which its leader may not know yet. A replica that may be the last copy stays. */
  #leaveMirrors(record: QueueRecord): void {
    const { uid, leader, epoch } = record
    const replica = present(this.#parts.table.replica(uid), 'only a replica leaves the mirrors')
    replica.markPossiblyOutOfSync()
    if (awaitsRelease(record, this.#parts.nodeId)) return
    if (replica.leader !== leader || replica.epoch !== epoch) this.#dropReplica(uid)
    else this.#dropLater(uid)
  }

  #dropLater(uid: QueueUid): void {
    this.#leaving.getOrInsert(uid, this.#parts.clock.nowMs() + LEAVE_MS)
  }

  /** Called every second. */
  dropLeftReplicas(nowMs: number): void {
    for (const [uid, untilMs] of this.#leaving) if (untilMs <= nowMs) this.#dropReplica(uid)
  }

  /** Discards the replica and its messages. */
  #dropReplica(uid: QueueUid): void {
    const { metadata, mirrors } = this.#parts
    mirrors.deferred.drop(uid)
    this.#takeReplica(uid).discard(metadata.current.queueByUid(uid) === undefined)
  }

  /** Removes the replica without discarding its messages. A dormant replica wakes. */
  #takeReplica(uid: QueueUid): Replica {
    const { deferred, replicas } = this.#parts.mirrors
    deferred.finish(uid)
    const replica = present(replicas.awake(uid), 'the transition starts from a replica')
    this.#removeReplica(uid)
    return replica
  }

  #removeReplica(uid: QueueUid): void {
    this.#parts.mirrors.replicas.remove(uid)
    this.#parts.mirrors.deferred.drop(uid)
    this.#stopLeaving(uid)
  }

  #stopLeaving(uid: QueueUid): void {
    // No reference can need the sent publishes any longer.
    if (this.#leaving.delete(uid)) this.#parts.resendBuffers.releaseDeleted(uid)
  }

  /** A client uses a queue that this node does not lead. A copy on this node keeps its role. */
  becomeRemote(record: QueueRecord): RemoteQueue {
    assert(this.#parts.table.leader(record.uid) === undefined, 'the clients of a leader use its own handle')
    return this.#parts.remote.open(record)
  }

  /** From any role, for a deleted queue. `isLost`: the queue went with its node, and was not deleted on request. */
  remove(uid: QueueUid, isLost: boolean): void {
    const { table, links, resendBuffers, local, dormant, remote, unclaimed } = this.#parts
    dormant.deleted(uid)
    const queue = table.leader(uid)?.queue
    if (queue?.isSealed === true) local.sealed.add(uid) // A snapshot has no event for the deletion.
    if (queue !== undefined) this.#close(queue, 'queueDeleted')

    const replica = table.replica(uid)
    if (replica !== undefined) {
      // The replica stays for a while if deliveries that refer to it may be in transit.
      const client = replica.leader === undefined ? undefined : links.openLane(replica.leader)?.client
      if (client === undefined || client.consumerCount === 0) this.#dropReplica(uid)
      else this.#dropLater(uid)
    }

    remote.forget(uid)
    // A replica that stays for its consumers may still refer to the sent publishes.
    resendBuffers.forget(uid, isLost, this.#leaving.has(uid))
    unclaimed.release(uid)
    table.changed()
  }
}
