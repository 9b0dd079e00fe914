/**
 * Keeps this node's role for each queue (leader, mirror or remote user) in line with the metadata. It opens, promotes
 * and closes queues and makes leaders step down, event by event, or by comparing all of them after a metadata restore
 * (`QueueSweeps`).
 *
 * One command can make this node the leader of thousands of queues. Only a slice of them is opened per turn. For the
 * others this node behaves as if it had not applied the command yet. A waiting queue is opened first by anything that
 * needs it: a client, a peer, or its next change of replicas.
 */

import type { MetadataAccess } from '@warren/cluster'
import { type Log, type NodeId, present, type QueueUid, type Timers } from '@warren/kernel'
import {
  awaitsRelease,
  copyRole,
  hasCompleteCopy,
  hasLeftSyncSet,
  isExpiryLossless,
  isStandbyOf,
  isStream,
  keepsCopy,
  livesAlone,
  type Metadata,
  type MetadataEvent,
  mayMemberReturn,
  performAll,
  QUEUE_TYPES,
  type QueueRecord,
} from '@warren/model'
import type { MessageLog } from '@warren/storage'
import type { Turn } from '../../../turn.ts'
import type { DormantQueues } from '../../leader/dormant/dormant-queues.ts'
import type { LocalHandle } from '../../leader/local-handle.ts'
import { handleOf } from '../../leader/local-handle.ts'
import type { LocalPublisher } from '../../leader/local-publisher.ts'
import type { LocalQueue } from '../../leader/local-queue.ts'
import type { LocalQueues } from '../../leader/local-queues.ts'
import { hasLedSince } from '../../leader/queue-history.ts'
import { TransientBacklogs } from '../../mirror/transient-backlogs.ts'
import { RECALL_COST } from '../../records/notes/return-notes.ts'
import { takeOverStandby } from '../../records/notes/standby-notes.ts'
import type { PeerConnections } from '../../remote/peers/peer-connections.ts'
import type { RemoteQueues } from '../../remote/remote-queue.ts'
import { handOn } from '../../remote/resend/hand-on.ts'
import type { ResendBuffers } from '../../remote/resend/resend-buffers.ts'
import type { MirrorRegistry } from './mirror-registry.ts'
import type { OwnLeadership } from './own-leadership.ts'
import { QueueSweeps } from './queue-sweeps.ts'
import { SummaryLog } from './summary-log.ts'
import type { UnclaimedMessages } from './unclaimed-messages.ts'

/** Opening an empty queue and its sessions with the mirrors takes about as long as loading this many messages. */
const OPENING_COST = 512
/** The same for turning a dormant replica into a dormant queue. */
const DORMANT_PROMOTION_COST = 64
/** A command with this many events takes a slice's time to apply, so its turn opens no queue. */
const LONG_COMMAND_EVENTS = 2048
/** The interval at which a policy that wakes many queues checks whether their mirrors have caught up. */
const VISITS_POLL_MS = 10

/** The components that hold state of queues. */
export interface QueueRolesDependencies {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly leadership: OwnLeadership
  readonly messageLog: MessageLog
  readonly log: Log
  readonly turn: Turn
  readonly timers: Timers
  readonly links: PeerConnections
  readonly mirrors: MirrorRegistry
  readonly publisher: LocalPublisher
  readonly resendBuffers: ResendBuffers
  readonly local: LocalQueues
  readonly dormant: DormantQueues
  readonly remote: RemoteQueues
  readonly unclaimed: UnclaimedMessages
  /** Called when handles may be outdated. */
  readonly changed: () => void
}

const OUT_OF_SYNC_TEXT =
  'unsynchronised mirror promoted to queue leader: the messages that it lacks are lost, also on the other replicas and in any standby site'

export class QueueRoles {
  readonly #parts: QueueRolesDependencies
  /** The queues that wait to be opened, each with the records that it has yet to follow. */
  readonly #waiting = new Map<QueueUid, QueueRecord[]>()
  /** Lasts from slice to slice, because a new iterator would have to skip all deleted entries of `#waiting`. */
  #waitingOrder: Iterator<QueueUid, undefined> | undefined = undefined
  /** The cost, in messages, of the queues that were opened since the last slice began. */
  #spent = 0
  /** The last slice has ended by waking a dormant queue while many others wait for their mirrors. */
  #awaitsVisits = false
  readonly #sweeps: QueueSweeps
  readonly #backlogs: TransientBacklogs
  readonly #gainedLog: SummaryLog
  readonly #lostLog: SummaryLog
  readonly #outOfSyncLog: SummaryLog
  /** The metadata that the next snapshot will replace. */
  #followed: Pick<Metadata, 'lineage'>
  /** A snapshot was of another lineage, whose leaders use the same epochs and indexes for other messages. */
  #hasChangedLineage = false

  constructor(parts: QueueRolesDependencies) {
    this.#parts = parts
    this.#followed = parts.metadata.current
    this.#sweeps = new QueueSweeps(parts)
    const backlogOf = (uid: QueueUid) => parts.local.find(uid) ?? parts.mirrors.replica(uid)
    this.#backlogs = new TransientBacklogs({ ...parts, backlogOf })
    this.#gainedLog = new SummaryLog(parts.log, 'info', 'replica promoted to queue leader', parts.timers)
    this.#outOfSyncLog = new SummaryLog(parts.log, 'warn', OUT_OF_SYNC_TEXT, parts.timers)
    this.#lostLog = new SummaryLog(parts.log, 'warn', 'queue leader changed', parts.timers)
  }

  /**
   * Whether the queue has no mirrors, and no messages or users on this node. An idle queue needs no objects, which
   * matters when a node starts with thousands of queues.
   */
  isIdle(record: QueueRecord): boolean {
    if (isStream(record)) return false
    const { uid, mirrors } = record
    const { resendBuffers, local, dormant, remote, unclaimed } = this.#parts
    const known = local.find(uid) ?? dormant.find(uid) ?? unclaimed.find(uid) ?? this.#parts.mirrors.replica(uid)
    return mirrors.length === 0 && (known ?? resendBuffers.find(uid)) === undefined && !remote.has(uid)
  }

  /** Applies the events of one command. Commands must be passed in order. */
  onEvents(events: readonly MetadataEvent[]): void {
    if (events.length >= LONG_COMMAND_EVENTS) this.#charge(this.#parts.turn.sliceMessages)
    for (let i = 0; i < events.length; i += 1) this.#onEvent(events[i] as MetadataEvent) // Within bounds.
  }

  #onEvent(event: MetadataEvent): void {
    const { nodeId, metadata, leadership, links, mirrors, local } = this.#parts
    switch (event.kind) {
      case 'queueDeclared':
        this.#sweeps.skip(event.queue.uid)
        if (!leadership.covers(event.queue) || isStream(event.queue)) break
        local.renew(event.queue)
        if (!this.isIdle(event.queue)) this.lead(event.queue)
        break
      case 'queueChanged':
        // An earlier record that names this node may have the epoch of the previous incarnation (SLICED-4).
        this.#sweeps.catchUp(event.queue.uid, event.before.leader === nodeId ? event.queue : event.before)
        // Without this step the replica would not trust its delivery watermark, and mark every message as redelivered.
        if (joinsAsLeader(event, nodeId)) mirrors.follow({ ...event.before, syncSet: [nodeId] })
        if (event.queue.leader === nodeId && isOutOfSyncFailover(event, metadata.current))
          this.#outOfSyncLog.add({ vhost: event.queue.vhost, queue: event.queue.name })
        this.#changed(event.queue, event.before)
        break
      case 'queueDeleted':
        if (isExpiryLossless(event.queue)) local.sealed.add(event.queue.uid)
        this.#remove(event.queue.uid, event.reason === 'memberRemoved' || event.reason === 'nodeDown')
        break
      case 'bound':
        local.history.bound(event.binding)
        break
      case 'vhostDeleted':
        if (event.queues.length > this.#parts.turn.sliceQueues) this.#removeGoneInSlices()
        else this.#removeGone(false)
        break
      case 'nodeUp':
        mirrors.forgetProducers(event.member.id, event.member.incarnation)
        this.#followNode(event.member.id)
        break
      case 'nodeDown': // Skipped if a later event of the batch has restarted or removed the node.
        if (metadata.current.member(event.member.id) === event.member) this.#followNode(event.member.id)
        break
      case 'memberRemoved':
        links.forget(event.member.id)
        mirrors.forgetProducers(event.member.id, Number.POSITIVE_INFINITY)
        break
      default:
        break
    }
  }

  /** Hot. SWEEP-2. An open queue needs this too, because a timer may have woken it during the sweep. */
  catchUp(uid: QueueUid): void {
    this.#sweeps.catchUp(uid)
  }

  /** Opens or updates the queue now if it waits for its slice. */
  openIfWaiting(uid: QueueUid): void {
    this.catchUp(uid)
    const records = this.#waiting.get(uid)
    if (records === undefined) return
    this.#waiting.delete(uid)
    for (const record of records) this.#update(record)
  }

  /** The application stops. */
  stop(): void {
    this.#waiting.clear()
    this.#sweeps.cancelAll()
    this.#backlogs.stop()
    this.#gainedLog.flush()
    this.#lostLog.flush()
    this.#outOfSyncLog.flush()
  }

  #changed(record: QueueRecord, before: QueueRecord): void {
    const { leadership, mirrors, local, dormant, turn } = this.#parts
    // A waiting queue can wake with its old record, and would then wait for a mirror that has failed since.
    const earlier = record.mirrorsChangedAt === before.mirrorsChangedAt ? this.#waiting.get(record.uid) : undefined
    if (earlier !== undefined && dormant.find(record.uid)?.epoch === record.epoch && leadership.covers(record)) {
      earlier.push(record) // VISIT-4: a second policy must not wake all waiting queues.
      return
    }

    this.openIfWaiting(record.uid)
    if (this.#isPromotedBlank(record, before)) mirrors.hold(before) // DEFERRED-4: its replica knows the publishes.
    const needsNoOpening = local.find(record.uid) !== undefined || dormant.canFollow(record) || this.isIdle(record)
    const opens = leadership.covers(record) && !isStream(record) && !needsNoOpening
    if (opens && this.#spent >= turn.sliceMessages) {
      this.#waiting.set(record.uid, [record])
      return
    }
    if (opens) this.#spend(record.uid)
    this.#update(record, false, before)
  }

  /** Whether this node takes a replicated queue over as an in-sync mirror that the leader has not contacted yet. */
  #isPromotedBlank(record: QueueRecord, before: QueueRecord): boolean {
    const { nodeId, leadership, mirrors, local, dormant, unclaimed } = this.#parts
    const { uid } = record
    const isPromoted = leadership.covers(record) && before.leader !== nodeId && before.syncSet.includes(nodeId)
    if (!isPromoted || record.mirrors.length === 0 || isStream(record)) return false
    return (mirrors.replica(uid) ?? local.find(uid) ?? dormant.find(uid) ?? unclaimed.find(uid)) === undefined
  }

  #spend(uid: QueueUid): void {
    const { mirrors, unclaimed } = this.#parts
    const messages = mirrors.replica(uid)?.size ?? unclaimed.find(uid)?.indexes.length ?? 0
    const returnsCount = mirrors.replicas.findOpen(uid)?.notes.returnsCount ?? 0
    const isDormant = mirrors.replicas.findDormant(uid) !== undefined
    this.#charge((isDormant ? DORMANT_PROMOTION_COST : OPENING_COST) + messages + RECALL_COST * returnsCount)
  }

  #charge(cost: number): void {
    if (this.#spent === 0) this.#parts.timers.soon(() => this.#openSlice())
    this.#spent += cost
  }

  #openSlice(): void {
    const { dormant, timers } = this.#parts
    if (this.#awaitsVisits && dormant.visits.isFull && this.#waiting.size > 0) {
      timers.after(VISITS_POLL_MS, () => this.#openSlice()) // Further queues open when fewer wait for their mirrors.
      return
    }

    this.#awaitsVisits = false
    this.#spent = 0
    while (this.#waiting.size > 0) {
      if (this.#spent >= this.#parts.turn.sliceMessages) return
      this.#waitingOrder ??= this.#waiting.keys()
      const uid = present(this.#waitingOrder.next().value, 'the iterator has passed only deleted entries')
      const wakes = dormant.find(uid) !== undefined
      this.#spend(uid)
      this.openIfWaiting(uid)
      this.#awaitsVisits = wakes && dormant.visits.isFull
    }
    this.#waitingOrder = undefined
  }

  /** The node has started or stopped. Its queues that `livesAlone` selects get no events for that. */
  #followNode(node: NodeId): void {
    const { nodeId, metadata, turn } = this.#parts
    const { aloneCount, queueCount } = metadata.current
    if (aloneCount > 0 && queueCount > turn.sliceQueues) {
      const concerns = (record: QueueRecord): boolean => record.leader === node && livesAlone(record)
      this.#sweeps.start(node, { concerns, update: (record) => this.#update(record) }, this.#inActiveUse())
      return
    }

    if (node === nodeId) this.#renewAlone()
    this.#updateAlone(node)
  }

  /** Updates the queues that `livesAlone` selects. After a restore, `node` is `any`. */
  #updateAlone(node: NodeId | 'any'): void {
    const isRestored = node === 'any'
    const isAffected = (known: QueueRecord): boolean => (isRestored || node === known.leader) && !this.isIdle(known)
    for (const record of this.#parts.metadata.current.queuesAlone(isAffected)) this.#update(record, isRestored)
  }

  /** The handle of a queue that this node leads. The queue begins dormant if it can. */
  lead(record: QueueRecord): LocalHandle {
    const { mirrors, resendBuffers, local, dormant, changed } = this.#parts
    const open = local.find(record.uid)
    const known = open === undefined ? dormant.handle(record.uid) : handleOf(open)
    if (known !== undefined) return known

    const isPromotion = mirrors.replica(record.uid) !== undefined
    const handle = this.#promoteDormant(record) ?? this.#beginLeading(record)
    if (isPromotion) this.#gainedLog.add({ vhost: record.vhost, queue: record.name, epoch: record.epoch })
    resendBuffers.update(record) // Buffered publishes are enqueued before any other (RESEND-4).
    changed()
    return handle
  }

  /** VISIT-6. Undefined unless this node's replica is dormant, and the queue need not be opened. */
  #promoteDormant(record: QueueRecord): LocalHandle | undefined {
    const { mirrors, dormant } = this.#parts
    const replica = mirrors.replicas.findDormant(record.uid)
    if (replica === undefined) return undefined

    const handle = dormant.promote(record, replica)
    if (handle === undefined)
      this.#charge(OPENING_COST) // `#spend` has expected the queue to stay dormant.
    else mirrors.forget(record.uid)
    return handle
  }

  #beginLeading(record: QueueRecord): LocalHandle {
    const { metadata, messageLog, mirrors, local, dormant, unclaimed } = this.#parts
    const claimed = unclaimed.claim(record.uid)
    const recovered = claimed && takeOverStandby(record, claimed, metadata.current.sites.lastChange, messageLog)
    const replica = mirrors.release(record.uid)
    const handle = replica === undefined ? dormant.begin(record, recovered) : undefined
    return handle ?? handleOf(local.open(record, recovered, replica))
  }

  /** VISIT-6. Does nothing unless the queue is dormant here, has another leader, and keeps a replica on this node. */
  #stepDownIfDormant(record: QueueRecord): void {
    const { nodeId, mirrors, dormant, publisher } = this.#parts
    if (record.leader === nodeId || !keepsReplica(record, nodeId)) return
    const before = dormant.find(record.uid)?.record
    const replica = dormant.stepDown(record)
    if (before === undefined || replica === undefined) return

    publisher.queueMoved(before, record) // A queue can fall asleep while its publishes wait for the log.
    mirrors.replicas.addDormant(replica)
    this.#lostLog.add({ vhost: record.vhost, queue: record.name, to: record.leader })
  }

  /**
   * `isRestored`: the record comes from a snapshot, and may belong to another lineage. `before` is the record that an
   * event has replaced.
   */
  #update(record: QueueRecord, isRestored = false, before?: QueueRecord): void {
    const { metadata, leadership, mirrors, resendBuffers, local } = this.#parts
    this.openIfWaiting(record.uid)
    if (leadership.covers(record) && !this.#keepsLease(record, before)) local.renew(record)
    mirrors.partedReplicas.consider(record)
    if (isStream(record) || this.isIdle(record)) return
    this.#updateQueue(record, isRestored)
    // Use the latest record: if one command took the leader down and up again, buffered publishes must keep waiting.
    resendBuffers.update(metadata.current.queueByUid(record.uid) ?? record)
  }

  #updateQueue(record: QueueRecord, isRestored: boolean): void {
    const { nodeId, leadership, messageLog, mirrors, publisher, resendBuffers, dormant, remote, unclaimed, changed } =
      this.#parts
    this.#stepDownIfDormant(record)
    dormant.follow(record, isRestored)
    if (dormant.find(record.uid) !== undefined) return

    const isLedHere = record.leader === nodeId
    if (QUEUE_TYPES[record.settings.type].isAlwaysDurable) this.#backlogs.converting(record.uid)
    if (isRestored && isLedHere) this.#stepDownIfInterrupted(record)
    const local = this.#parts.local.find(record.uid)
    if (isRestored) mirrors.replica(record.uid)?.markPossiblyOutOfSync()
    if (local !== undefined && isLedHere) {
      local.update(record)
      return
    }
    if (isLedHere && !leadership.covers(record)) return
    if (local !== undefined) {
      this.#lostLog.add({ vhost: record.vhost, queue: record.name, to: record.leader })
      this.#parts.local.release(local)
      if (!isRestored || !this.#hasChangedLineage)
        handOn(local, record, resendBuffers, messageLog, publisher.time.wallMs)
      publisher.queueMoved(local.record, record)
      if (keepsReplica(record, nodeId)) this.#stepDown(local, record)
      else this.#closeLocal(local, 'leaderDown')
    } else if (!isLedHere) {
      if (record.mirrors.includes(nodeId) || isStandbyOf(record, nodeId)) mirrors.follow(record)
      else mirrors.leave(record)
    } else {
      remote.promoted(record.uid)
      this.lead(record)
    }
    remote.update(record, mayMemberReturn(this.#parts.metadata.current.member(record.leader)))
    if (leadership.isAnnounced) unclaimed.releaseIfStray(record, nodeId)
    changed()
  }

  /**
   * A snapshot can skip the epoch of another leader, which may have delivered any message. The open queue then becomes a
   * replica, as that epoch's event would have made it, so that its promotion marks the messages as redelivered and
   * collects the claims (CLAIM-1).
   */
  #stepDownIfInterrupted(record: QueueRecord): void {
    const { leadership, local, changed } = this.#parts
    const queue = local.find(record.uid)
    if (queue === undefined || hasLedSince(queue.epoch, record)) return

    local.release(queue)
    this.#stepDown(queue, record)
    if (leadership.covers(record)) local.renew(record) // The release has ended the `x-expires` lease.
    changed()
  }

  /** `isLost`: the queue went with its node, and was not deleted on request. */
  #remove(uid: QueueUid, isLost: boolean): void {
    const { mirrors, resendBuffers, dormant, remote, unclaimed, changed } = this.#parts
    this.openIfWaiting(uid)
    dormant.deleted(uid)
    const local = this.#parts.local.find(uid)
    if (local?.isSealed === true) this.#parts.local.sealed.add(uid) // A snapshot has no event for the deletion.
    if (local !== undefined) this.#closeLocal(local, 'queueDeleted')
    mirrors.deleted(uid)
    remote.forget(uid)
    // A replica that stays for its consumers may still refer to the sent publishes.
    resendBuffers.forget(uid, isLost, mirrors.isLeaving(uid))
    unclaimed.release(uid)
    changed()
  }

  #stepDown(local: LocalQueue, record: QueueRecord): void {
    local.stepDown(this.#parts.mirrors.hold(record))
    this.#parts.links.queueClosed(local.uid)
  }

  #closeLocal(local: LocalQueue, reason: 'queueDeleted' | 'leaderDown'): void {
    this.#parts.local.close(local, reason)
    this.#parts.links.queueClosed(local.uid)
  }

  /** Brings all queues and handles in line with the metadata, whatever their previous state. */
  reconcile(): void {
    const { metadata, leadership, mirrors, turn, links, changed } = this.#parts
    // A starting node leads no queue before it is announced, and has no replica or handle that a record could change.
    const isStarting = !leadership.isAnnounced && [...this.#inUse(), ...mirrors.uids()].length === 0
    const update = (record: QueueRecord): void =>
      isStarting ? mirrors.partedReplicas.consider(record) : this.#update(record, true)

    this.#hasChangedLineage ||= this.#followed.lineage !== metadata.current.lineage
    this.#followed = metadata.current
    this.#sweeps.cancelAll()
    if (metadata.current.queueCount > turn.sliceQueues) this.#reconcileInSlices(update, isStarting)
    else {
      for (const record of metadata.current.queuesNotAlone()) update(record)
      this.#updateAlone('any')
      this.#renewAlone()
      this.#removeGone(true) // A snapshot does not say why a queue is gone.
    }
    changed()
    links.metadataAdvanced()
  }

  #reconcileInSlices(update: (record: QueueRecord) => void, isStarting: boolean): void {
    const { nodeId, local, mirrors } = this.#parts
    for (const uid of [...local.uids()]) if (!this.#isKnown(uid)) this.#remove(uid, true)

    const open = [...this.#inActiveUse(), ...Array.from(mirrors.replicas.allOpen(), ({ uid }) => uid)]
    const concerns = (record: QueueRecord): boolean => !isStarting || awaitsRelease(record, nodeId)
    this.#sweeps.start('snapshot', { concerns, update, rest: this.#removeInSteps(this.#inUse(), true) }, open)
  }

  /** The `x-expires` leases start again when the node starts. `#update` renews those of the queues that get events. */
  #renewAlone(): void {
    const { nodeId, metadata, leadership, local } = this.#parts
    const hasLease = ({ leader, settings }: QueueRecord): boolean =>
      leader === nodeId && settings.expiresMs !== undefined
    for (const record of metadata.current.queuesAlone(hasLease)) if (leadership.covers(record)) local.renew(record)
  }

  /**
   * True if the queue keeps its epoch and settings. A change of its replicas does not count as a use of the queue. The
   * open queue's record cannot replace `before`, because a request may have opened the queue before its event arrived.
   */
  #keepsLease({ uid, epoch, settings }: QueueRecord, before: QueueRecord | undefined): boolean {
    const isUnchanged = before?.epoch === epoch && before.settings === settings
    return isUnchanged && this.#parts.local.times.hasLease(uid)
  }

  #removeGone(isLost: boolean): void {
    performAll(this.#removeInSteps(this.#inUse(), isLost))
  }

  /** For a deleted vhost. Only the queues that have users, or wait to be opened, are removed at once. */
  #removeGoneInSlices(): void {
    for (const uid of [...this.#inActiveUse(), ...this.#waiting.keys()])
      if (!this.#isKnown(uid)) this.#remove(uid, false)
    const rest = this.#removeInSteps(this.#inUse(), false)
    this.#sweeps.start('vhostDeleted', { concerns: () => false, update: () => {}, rest }, [])
  }

  /** Removes the deleted queues among `inUse`, the replicas and the unclaimed messages. */
  *#removeInSteps(inUse: readonly QueueUid[], isLost: boolean): Generator<undefined, void> {
    const { metadata, mirrors, unclaimed } = this.#parts
    for (const uid of inUse) {
      if (!this.#isKnown(uid)) this.#remove(uid, isLost)
      yield
    }
    for (const uid of [...unclaimed.uids(), ...mirrors.uids()]) {
      if (!this.#isKnown(uid) && !metadata.current.mayBeDeclaredLater(uid)) this.#remove(uid, isLost)
      yield
    }
  }

  /** The open queues, and the remote queues that have consumers on this node. */
  #inActiveUse(): readonly QueueUid[] {
    const { local, links } = this.#parts
    return [...local.uids(), ...[...links.all()].flatMap(({ client }) => [...client.consumedQueues])]
  }

  #inUse(): readonly QueueUid[] {
    const { resendBuffers, local, dormant, remote } = this.#parts
    return [...local.uids(), ...dormant.uids(), ...remote.uids(), ...resendBuffers.uids()]
  }

  #isKnown(uid: QueueUid): boolean {
    return this.#parts.metadata.current.queueByUid(uid) !== undefined
  }
}

/** Whether the node keeps its messages of a queue that it no longer leads. */
function keepsReplica(record: QueueRecord, node: NodeId): boolean {
  return record.leader !== node && keepsCopy(record, node)
}

/**
 * True if one command has put the target of a move into the sync set and made it the leader. A failover can also promote
 * a replica from outside the sync set: a member of the last majority, or any mirror if the policy allows that.
 */
function joinsAsLeader({ before, queue }: Extract<MetadataEvent, { kind: 'queueChanged' }>, node: NodeId): boolean {
  if (before.move?.to !== node || before.state === 'down' || queue.leader !== node) return false
  const { promoteOnFailure, promoteOnShutdown } = before.settings.mirroring ?? {}
  return copyRole(before, node) !== 'complete' && promoteOnFailure !== 'always' && promoteOnShutdown !== 'always'
}

/** The former leader of a planned move is still running, and its successor has joined the sync set in the same command. */
function isOutOfSyncFailover(
  { before, queue }: Extract<MetadataEvent, { kind: 'queueChanged' }>,
  metadata: Metadata,
): boolean {
  if (queue.state !== 'running' || hasCompleteCopy(before, queue.leader)) return false

  // Only a policy or the leader's removal promotes such a mirror. Otherwise its log was found to be ahead (YIELD-1).
  const { promoteOnFailure, promoteOnShutdown } = before.settings.mirroring ?? {}
  const mayLose = promoteOnFailure === 'always' || promoteOnShutdown === 'always'
  if (!mayLose && hasLeftSyncSet(before, queue.leader) && queue.mirrors.includes(before.leader)) return false
  return before.move?.to !== queue.leader || metadata.member(before.leader)?.running !== true
}
