/**
 * Gives a handle for every queue of the cluster: a `LocalHandle` if this node leads it, a `RemoteQueue` if another
 * node does, and a `Stream` for a stream. A queue is open on its leader only while it has work to do
 * (`DormantQueues`). `QueueRoles` follows the metadata.
 *
 * `QueueParts` assembles, starts and stops the parts behind the directory.
 */

import type { MetadataAccess } from '@warren/cluster'
import { type LogIndex, type MessageRef, type NodeId, present, type QueueUid, type Timers } from '@warren/kernel'
import { isStream, type QueueRecord } from '@warren/model'
import type { LogPosition } from '@warren/recovery'
import type { Account, StorageQuotas, StoredTotals } from '@warren/resources'
import type { MessageLog } from '@warren/storage'
import type { ConfirmParts } from '../../confirm-parts.ts'
import type { UnroutableBudget } from '../../dead-letters/unroutable-budget.ts'
import type { PublishingDependencies } from '../../publishing/internal-publisher.ts'
import type { ActivityTimes } from '../../queue-operations.ts'
import type { NodeCounts } from '../../statistics/node-counts.ts'
import type { ActivityReport } from '../../statistics/queue-activity.ts'
import type { Streams } from '../../stream-operations.ts'
import type { Turn } from '../../turn.ts'
import type { ExtensionHook } from '../deduplication/extension-hook.ts'
import { MessageScan } from '../leader/browsing/message-scan.ts'
import type { DormantQueues } from '../leader/dormant/dormant-queues.ts'
import { DormantView } from '../leader/dormant/dormant-view.ts'
import type { DormantTotals } from '../leader/dormant-queue.ts'
import type { ObservedQueue } from '../leader/leader-queue.ts'
import type { LocalHandle, OpenQueue } from '../leader/local-handle.ts'
import type { AdmittedMessage, LocalQueue } from '../leader/local-queue.ts'
import type { DepartureListener } from '../leader/pump/machine-host.ts'
import { RestoreSink } from '../leader/views/backup-views.ts'
import { noteInOrder } from '../leader/views/cluster-views.ts'
import type { UnlistedQueue } from '../leader/views/noting-queue.ts'
import type { FormerMember } from '../mirror/former-members.ts'
import type { MessageReferences } from '../mirror/message-references.ts'
import type { DormantReplica } from '../mirror/replica/dormant-replica.ts'
import { logPositionOf } from '../mirror/replica/log-position.ts'
import type { Replica } from '../mirror/replica/replica.ts'
import type { ReplicaTable } from '../mirror/replica/replica-table.ts'
import type { PeerLatenessFacts } from '../mirror/slow-peers/peer-lateness.ts'
import type { Note } from '../records/notes/note-kinds.ts'
import { receivedAtSiteChange } from '../records/notes/standby-notes.ts'
import { awaitLanes, BARRIER_MS_MAX } from '../remote/peers/lane-barrier.ts'
import type { PeerConnections } from '../remote/peers/peer-connections.ts'
import type { CommitService, ServedQueues } from '../remote/peers/server/peer-server.ts'
import type { LedQueues } from '../remote/peers/server/produced-queues.ts'
import type { ResendBuffers } from '../remote/resend/resend-buffers.ts'
import type { QueueStandby } from '../standby/queue-standby.ts'
import type { DeliveryClaims, GroupHolders } from './delivery-claims.ts'
import type { MessageDispatcher, QueueHandle } from './message-dispatcher.ts'
import { type QueueDirectoryOptions, QueueParts } from './queue-parts.ts'

/** A mirror that does not answer leaves the sync set after three seconds. */
const REPLICATION_WAIT_MS_MAX = 5_000
const POLL_MS = 5

export class QueueDirectory implements ServedQueues, LedQueues {
  /** For the memory that outlives a connection. `account.node` has the node's totals. */
  readonly account: Account
  readonly dispatcher: MessageDispatcher
  /** For an `InternalPublisher`. */
  readonly publishing: PublishingDependencies
  readonly claims: DeliveryClaims
  readonly commits: CommitService | undefined
  readonly groupHolders: GroupHolders
  readonly extensionHook: ExtensionHook
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly timers: Timers
  readonly nodeId: NodeId
  /** How much each vhost and user stores on this node. */
  readonly stored: StoredTotals
  readonly lengthLimits: StorageQuotas
  readonly unroutable: Pick<UnroutableBudget, 'capacityFor'>
  /** `standby.feeds` is the `StandbySource` of this node's queues. */
  readonly standby: QueueStandby
  readonly #metadata: MetadataAccess
  readonly #parts: QueueParts

  constructor(options: QueueDirectoryOptions) {
    this.account = options.account
    this.commits = options.commits
    this.messageLog = options.messageLog
    this.turn = options.turn
    this.timers = options.timers
    this.nodeId = options.nodeId
    this.#metadata = options.metadata

    this.#parts = new QueueParts(options, this)
    this.dispatcher = this.#parts.dispatcher
    this.publishing = this.#parts.publishing
    this.claims = this.#parts.claims
    this.groupHolders = this.#parts.groupHolders
    this.extensionHook = this.#parts.extensionHook
    this.stored = this.#parts.stored
    this.lengthLimits = this.#parts.lengthLimits
    this.unroutable = this.#parts.unroutable
    this.standby = this.#parts.standby
  }

  /**
   * Increases when a handle may be outdated, or its `isDown` may have changed. Callers that cache handles compare it.
   */
  get generation(): number {
    return this.#parts.table.generation
  }

  get links(): PeerConnections {
    return this.#parts.links
  }

  get wakeWindows(): ResendBuffers['windows'] {
    return this.#parts.resendBuffers.windows
  }

  /** The number of the remote queues that have a handle. */
  get remoteCount(): number {
    return this.#parts.table.remotes.size
  }

  get streams(): Streams {
    return this.#parts.streams
  }

  /** False once the application stops. */
  get isOpen(): boolean {
    return this.#parts.isOpen
  }

  /** Opens the local queues that are not idle, and starts listening to the metadata, the log and the lanes. */
  open(): void {
    this.#parts.open()
  }

  /**
   * The handle of a queue, valid until `generation` changes. The handle of a deleted queue answers `notFound` and
   * discards publishes, as if the deletion had come a moment later.
   */
  get(record: QueueRecord): QueueHandle {
    const { streams, roles, local, remote } = this.#parts
    if (isStream(record)) return streams.get(record)
    const entry = roles.find(record.uid)
    const known = entry?.role === 'leader' ? entry : remote.find(record.uid)
    if (known !== undefined) return known
    const current = this.#metadata.current.queueByUid(record.uid)
    if (current === undefined) return local.gone(record)
    return roles.transitions.lead(current) ?? roles.transitions.becomeRemote(current)
  }

  /** As `QueueRoles.isIdle`. */
  isIdle(record: QueueRecord): boolean {
    return this.#parts.roles.isIdle(record)
  }

  /** Whether the queue is idle, or is dormant without messages and deduplication ids. */
  isBlank(record: QueueRecord): boolean {
    return this.#parts.dormant.find(record.uid)?.isBlank ?? this.isIdle(record)
  }

  /** Finds, opens or wakes a queue that this node leads. It may fall asleep in any later turn (DORMANT-1). */
  localQueue(uid: QueueUid): OpenQueue | undefined {
    return this.localHandle(uid)?.awake()
  }

  /** Hot. */
  queueForPeer(uid: QueueUid): LocalQueue | undefined {
    const handle = this.localHandle(uid)
    return handle?.queue ?? handle?.awakeForPeer()
  }

  /** Hot. As `get`, for a queue that this node leads. After a stop, it finds only the open queues. */
  localHandle(uid: QueueUid): LocalHandle | undefined {
    const { roles, table, isOpen } = this.#parts
    if (!isOpen) return table.openQueues.get(uid)?.handle
    const entry = roles.find(uid)
    if (entry?.role === 'leader') return entry
    const record = this.#metadata.current.queueByUid(uid)
    return record === undefined || isStream(record) ? undefined : roles.transitions.lead(record)
  }

  /** The figures of a queue that this node leads. A dormant queue is not woken. */
  observe(uid: QueueUid): ObservedQueue | undefined {
    const handle = this.localHandle(uid)
    return handle?.dormant === undefined ? handle?.awake().operator : new DormantView(handle.dormant, this.#parts.local)
  }

  /** The messages of a queue or stream that this node leads, and otherwise 0. It opens and wakes nothing. */
  messageCountOf(record: QueueRecord): number {
    if (isStream(record)) return this.streams.ledMessageCount(record.uid)
    return this.#parts.table.leader(record.uid)?.messageCount ?? 0
  }

  /** A scan of a queue that this node leads. A dormant queue is not woken. */
  scan(uid: QueueUid): MessageScan {
    return new MessageScan(() => this.localHandle(uid), this.messageLog)
  }

  /** When a queue that this node leads was last used. For a stream, pass the times that its statistics have. */
  activityOf(uid: QueueUid, ofStream?: ActivityTimes): ActivityReport {
    const { activity } = this.counts
    return activity.report(ofStream ?? activity.timesOf(uid), this.#parts.local.clock)
  }

  /** The open queues, and the dormant ones that `DormantBacklogs` lists. The caller may pause between two of them. */
  *observeActive(): Iterable<ObservedQueue> {
    for (const uid of [...this.#parts.table.openQueues.keys(), ...this.counts.dormantBacklogs.queues]) {
      const queue = this.#parts.table.leader(uid)?.isClosed === false ? this.observe(uid) : undefined
      if (queue !== undefined) yield queue
    }
  }

  /** The handles of the open and the dormant queues. Returns a copy. */
  localHandles(): readonly LocalHandle[] {
    return [...Array.from(this.localQueues(), ({ handle }) => handle), ...this.#parts.table.dormantLeaders()]
  }

  /** Opens a transient queue that is not in the metadata, until `closeUnlisted` or until a snapshot is restored. */
  openUnlisted(record: QueueRecord): UnlistedQueue {
    return this.#parts.local.open(record, undefined, undefined)
  }

  closeUnlisted(unlisted: UnlistedQueue): void {
    const queue = this.#parts.table.openQueues.get(unlisted.uid)
    if (queue === unlisted && !queue.isClosed) this.#parts.local.close(queue, 'queueDeleted')
    this.changed()
  }

  /** Calls `done` once the queue's present messages are safe, or with false if this node stops leading it first. */
  whenSafe(queue: LocalQueue, done: (isSafe: boolean) => void): void {
    this.#parts.publisher.whenSafe(queue, done)
  }

  /** Reports one part to `tracker` once the log has synced its present entries. It must have an unsynced one. */
  awaitLog(tracker: ConfirmParts, seqNo: number): void {
    this.turn.logDirty()
    this.#parts.publisher.awaitDurable(this.messageLog.appendedSequence, tracker, seqNo)
  }

  /** Calls `done` when the nodes have handled this node's earlier records, or have failed to in time (BARRIER-2). */
  awaitLanes(nodes: readonly NodeId[], done: () => void): void {
    const { links, resendBuffers } = this.#parts
    awaitLanes({ turn: this.turn, timers: this.timers, links, resendBuffers }, nodes, done)
  }

  /**
   * Call before a stop, when the last client is gone. Calls `done` when other nodes have the publishes of this node's
   * clients, or after a deadline, and during the call if no publish is under way.
   *
   * A node that stops does not see its queues move, and so cannot forward their messages (hand-on.ts). A node that was
   * declared down waits for the answers too, because it would otherwise save publishes that their leader has just stored.
   * `keepUnreplicated` saves the publishes that a mirror still lacks after the wait.
   */
  awaitReplication(done: () => void, isPlanned = true): void {
    const { resendBuffers, streams } = this.#parts
    // The later messages are those of other nodes, which send them again to the next leader.
    let unreplicated = Array.from(isPlanned ? this.localQueues() : [], (queue) => ({ queue, index: queue.lastIndex }))
    const poll = (leftMs: number): void => {
      // A queue that has moved meanwhile has left its messages to a resend buffer.
      unreplicated = unreplicated.filter(({ queue, index }) => queue.mirrors?.isReplicating(index) === true)
      const isUnderWay = unreplicated.length > 0 || resendBuffers.awaitsAnswers || streams.awaitsAnswers()
      if (isUnderWay && leftMs > 0) this.timers.after(POLL_MS, () => poll(leftMs - POLL_MS))
      else done()
    }

    // Leaders still answer a node that was declared down, but not one that was removed or has lost a partition.
    if (!isPlanned && this.#metadata.current.member(this.nodeId)?.running !== false) done()
    else poll(REPLICATION_WAIT_MS_MAX)
  }

  /** Sets a note. As `whenSafe`, which then includes the note and all earlier notes and settlements. */
  noteSafely(queue: LocalQueue, note: Note, done: (isSafe: boolean) => void): void {
    noteInOrder(queue, note)
    this.whenSafe(queue, done)
  }

  /** As `localQueue`, for a restore. */
  restoreSink(uid: QueueUid): RestoreSink | undefined {
    const queue = this.localQueue(uid)
    return queue && new RestoreSink(queue, this.#parts.local.clock)
  }

  /** Enqueues a message of a backup, which needs no confirm. `flags` are those of message-meta.ts. */
  enqueueRestored(admitted: AdmittedMessage, message: MessageRef, flags: number): void {
    this.#parts.publisher.publish([admitted], 1, message, undefined, 0, flags)
  }

  /** Each is called for every message that leaves a queue of this node. */
  get departureListeners(): DepartureListener[] {
    return this.#parts.local.departureListeners
  }

  /** The open queues that this node leads. */
  localQueues(): Iterable<OpenQueue> {
    return this.#parts.table.openQueues.values()
  }

  get dormant(): Pick<DormantQueues, 'size' | 'counts' | 'visits' | 'find' | 'all'> {
    return this.#parts.dormant
  }

  /** For each queue that this node leads, the mirrors that have left its sync set, if any have. O(queues). */
  formerMembers(): ReadonlyMap<QueueUid, readonly FormerMember[]> {
    const byQueue = new Map<QueueUid, readonly FormerMember[]>()
    const add = (uid: QueueUid, members: readonly FormerMember[] = []): void => {
      if (members.length > 0) byQueue.set(uid, members)
    }

    for (const { uid, mirrors } of this.localQueues()) add(uid, mirrors?.formerMembers)
    for (const { uid, replication } of this.#parts.dormant.all()) add(uid, replication?.formerMembers.all)
    return byQueue
  }

  get dormantTotals(): Readonly<DormantTotals> {
    return this.#parts.local.dormantTotals
  }

  get openCount(): number {
    return this.#parts.table.openQueues.size
  }

  /** The totals of all queues that this node has led since it started. */
  get counts(): NodeCounts {
    return this.#parts.local.counts
  }

  /** This node's replica of a queue that another node leads. A dormant replica is not woken. */
  replica(uid: QueueUid): Replica | DormantReplica | undefined {
    return this.#parts.table.replica(uid)
  }

  /** How far each peer lags in the quorum queues and streams that this node leads. */
  peerLateness(): readonly PeerLatenessFacts[] {
    return this.#parts.mirrors.slowPeers.lateness.facts()
  }

  /** LATE-1. Whether this leader keeps a replica of the queue out of its sync set, because that node was slow. */
  excludesReplica(record: QueueRecord): boolean {
    const { mirrors, syncSet } = record
    if (syncSet.length > mirrors.length) return false // The common case.
    return mirrors.some(
      (node) => !syncSet.includes(node) && this.#parts.mirrors.slowPeers.lateness.excludes(record, node),
    )
  }

  get references(): MessageReferences {
    return this.#parts.mirrors.references
  }

  get replicas(): Pick<ReplicaTable, 'counts' | 'dormantCount'> {
    return this.#parts.mirrors.replicas
  }

  /** Whether this node has the message, in a queue, in a replica, or unclaimed. Only for checks: O(recovered). */
  holds(uid: QueueUid, index: LogIndex): boolean {
    const queue = this.#parts.table.messagesOf(uid)
    return queue === undefined ? this.#parts.unclaimed.find(uid)?.indexes.includes(index) === true : queue.holds(index)
  }

  /**
   * The index up to which this site had every persistent message of a queue when it became the primary site (RECEIVED-2).
   * Undefined unless this node leads the queue. A dormant queue is not woken.
   */
  receivedAtSiteChange(uid: QueueUid): number | undefined {
    const handle = this.localHandle(uid)
    const notes = handle?.queue?.notes ?? handle?.dormant?.notes()
    return notes && receivedAtSiteChange(notes, this.#metadata.current.sites.lastChange?.begunAt ?? 0)
  }

  /** The position of this node's log of the queue. A dormant queue is not woken. */
  logPosition(uid: QueueUid): LogPosition {
    const entry = this.#parts.table.get(uid)
    if (entry?.role === 'leader') return logPositionOf(this.messageLog, uid, 'leader')
    const stored = entry?.role === 'replica' ? entry.storedRuns() : this.#parts.unclaimed.find(uid)?.indexes
    return logPositionOf(this.messageLog, uid, stored)
  }

  /** EXPIRY-3. Whether late publishes to this deleted queue fail. */
  isSealed(uid: QueueUid): boolean {
    return this.#parts.local.sealed.has(uid)
  }

  isKnown(uid: QueueUid): boolean {
    return this.#metadata.current.queueByUid(uid) !== undefined
  }

  forward(uids: readonly QueueUid[], message: MessageRef, tracker: ConfirmParts | undefined): void {
    const targets = uids.map((uid) => this.get(present(this.#metadata.current.queueByUid(uid))))
    this.dispatcher.publish(targets, targets.length, message, tracker, 0)
  }

  /** The number of messages in this node's mirror of the queue. */
  replicaSize(uid: QueueUid): number {
    return this.#parts.table.replica(uid)?.size ?? 0
  }

  epochState(uid: QueueUid, epoch: number): 'toCome' | 'over' | 'deleted' {
    return this.#parts.leadership.epochState(uid, epoch)
  }

  isOver(node: NodeId, incarnation: number): boolean {
    return incarnation < (this.#metadata.current.member(node)?.incarnation ?? 0)
  }

  /** Hot. */
  hasProducer({ notes: { producers } }: LocalQueue, node: NodeId): boolean {
    const member = producers.size === 0 ? undefined : this.#metadata.current.member(node)
    return member?.running === true && producers.find(node, member.incarnation) !== undefined
  }

  isNotAppliedYet(uid: QueueUid): boolean {
    return this.#metadata.current.mayBeDeclaredLater(uid)
  }

  /**
   * Precedes `close`. Sends no further waiting publish, and calls `done` when the other nodes have those that were sent.
   * That is during the call, unless some were sent just before.
   */
  pauseWaiting(done: () => void): void {
    const { waiting } = this.dispatcher
    waiting.pause()
    const isSending = this.#parts.local.clock.nowMs() - waiting.sentAtMs < BARRIER_MS_MAX
    const nodes = isSending ? Array.from(this.links.all(), ({ lane }) => lane.peer) : []
    this.awaitLanes(nodes, nodes.length === 0 ? done : () => this.timers.soon(done))
  }

  /** The application stops. Queues stay as they are in the log. Calls `done` when the peer sessions are closed. */
  close(done?: () => void): void {
    this.#parts.close(done)
  }

  changed(): void {
    this.#parts.table.changed()
  }
}
