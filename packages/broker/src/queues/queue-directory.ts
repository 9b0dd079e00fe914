/**
 * Gives a handle for every queue of the cluster: a `LocalHandle` if this node leads it, a `RemoteQueue` if another
 * node does, and a `Stream` for a stream. A queue is open on its leader only while it has work to do
 * (`DormantQueues`). `QueueRoles` follows the metadata.
 *
 * The directory also assembles the parts of this folder, and connects them to the metadata, the message log and the
 * lanes.
 */

import type { DataLanes, MetadataAccess } from '@warren/cluster'
import type {
  Clock,
  Log,
  LogIndex,
  MessageRef,
  NodeId,
  QueueUid,
  Random,
  Timer,
  Timers,
  VhostName,
} from '@warren/kernel'
import { isStream, type QueueRecord } from '@warren/model'
import type { MessageLog, RecoveredQueues } from '@warren/storage'
import type { ConfirmParts } from '../confirm-parts.ts'
import { LimitTable } from '../limits/limit-table.ts'
import { StorageQuotas } from '../limits/storage-quotas.ts'
import { StoredTotals } from '../limits/stored-totals.ts'
import type { Account } from '../memory/account.ts'
import type { PublishingDependencies } from '../publishing/internal-publisher.ts'
import type { NodeCounts } from '../statistics/node-counts.ts'
import type { Streams } from '../stream-operations.ts'
import type { Tracer } from '../tracing/tracer.ts'
import type { Turn } from '../turn.ts'
import { DamageHandler } from './damage-handler.ts'
import { ExtensionHook } from './deduplication/extension-hook.ts'
import { DeliveryClaims } from './delivery-claims.ts'
import { GroupHolders } from './group-holders.ts'
import type { TransactionAdmission } from './local/admission.ts'
import { DormantQueues } from './local/dormant/dormant-queues.ts'
import { DormantView } from './local/dormant/dormant-view.ts'
import type { DormantTotals } from './local/dormant-queue.ts'
import type { ObservedQueue } from './local/leader-queue.ts'
import type { LocalHandle } from './local/local-handle.ts'
import { LocalPublisher } from './local/local-publisher.ts'
import type { AdmittedMessage, LocalQueue } from './local/local-queue.ts'
import { LocalQueues } from './local/local-queues.ts'
import type { DepartureListener, WatchEndings } from './local/pump/machine-host.ts'
import { RestoreSink } from './local/views/backup-views.ts'
import { noteInOrder } from './local/views/cluster-views.ts'
import type { UnlistedQueue } from './local/views/noting-queue.ts'
import { MessageDispatcher, publishingThrough, type QueueHandle } from './message-dispatcher.ts'
import type { DormantReplica } from './mirror/dormant-replica.ts'
import type { FormerMember } from './mirror/former-members.ts'
import type { MirrorLeader } from './mirror/mirror-leader.ts'
import type { Replica } from './mirror/replica.ts'
import type { ReplicaTable } from './mirror/replica-table.ts'
import { MirrorRegistry } from './mirror-registry.ts'
import type { Note } from './notes/note-kinds.ts'
import { receivedAtSiteChange } from './notes/standby-notes.ts'
import { OwnLeadership } from './own-leadership.ts'
import { PeerConnections } from './peers/peer-connections.ts'
import type { CommitService, ServedQueues } from './peers/server/peer-server.ts'
import type { LedQueues } from './peers/server/produced-queues.ts'
import { QueueRoles } from './queue-roles.ts'
import { RemoteQueues } from './remote-queue.ts'
import { ResendBuffers } from './resend/resend-buffers.ts'
import { QueueStandby } from './standby/queue-standby.ts'
import { NO_STREAMS, type StreamPlugin, type StreamPluginHost } from './stream-plugin.ts'
import { SummaryLog } from './summary-log.ts'
import { UnclaimedMessages } from './unclaimed-messages.ts'

/** The interval of log compaction, mirror timeouts and other periodic work. */
const MAINTENANCE_MS = 1_000
const NO_WAKE = 'memory for open queues is used up: refusing or blocking requests that wake a queue'

interface QueueDirectoryOptions {
  readonly nodeId: NodeId
  /** The incarnation of this process. If absent, it is taken to be announced already. */
  readonly incarnation?: number
  readonly metadata: MetadataAccess
  /** If absent, the directory creates a table of its own. */
  readonly limits?: LimitTable
  /** For the memory that outlives a connection. */
  readonly account: Account
  readonly lanes: DataLanes
  readonly messageLog: MessageLog
  /** The messages that `MessageLog.open` recovered. */
  readonly recovered: RecoveredQueues
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly log: Log
  /** Publishers wait while the message log has more unsynced bytes than this. */
  readonly unsyncedBytesMax: number
  /** An idle queue falls asleep within this time. With Infinity, no queue is ever dormant. */
  readonly dormantAfterMs: number
  /** The limit for the missing messages that this node sends to each standby member. If absent, there is none. */
  readonly standbySyncBytesPerSecond?: number
  readonly watchEndings?: WatchEndings
  /** If absent, no queue is traced. */
  readonly tracer?: Tracer | undefined
  /** If absent, the queues of transactional exchanges refuse every publish. */
  readonly transactions?: { transactionAdmissionOf(uid: QueueUid): TransactionAdmission | undefined; tick(): void }
  /** It may be absent only where no client commits a transaction. */
  readonly commits?: CommitService
  /** Creates the node's streams. It may be absent only where no stream is ever used. */
  readonly createStreams?: ((host: StreamPluginHost) => StreamPlugin) | undefined
}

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
  /** `standby.feeds` is the `StandbySource` of this node's queues. */
  readonly standby: QueueStandby
  readonly #leadership: OwnLeadership
  readonly #metadata: MetadataAccess
  readonly #links: PeerConnections
  readonly #mirrors: MirrorRegistry
  readonly #publisher: LocalPublisher
  readonly #resendBuffers: ResendBuffers
  readonly #local: LocalQueues
  readonly #dormant: DormantQueues
  readonly #remote: RemoteQueues
  readonly #unclaimed: UnclaimedMessages
  readonly #roles: QueueRoles
  readonly #streams: StreamPlugin
  readonly #transactions: QueueDirectoryOptions['transactions']
  readonly #unsubscribe: (() => void)[] = []
  #maintenance: Timer | undefined = undefined
  #generation = 1
  #isOpen = false
  #isStopped = false

  constructor(options: QueueDirectoryOptions) {
    const { recovered, ...settings } = options // The parts must not keep the recovered messages in memory.
    const { nodeId, metadata, messageLog, turn, clock } = options
    this.account = options.account
    this.extensionHook = new ExtensionHook()
    this.messageLog = messageLog
    this.turn = turn
    this.timers = options.timers
    this.nodeId = nodeId
    this.#metadata = metadata
    this.#transactions = options.transactions
    this.commits = options.commits
    this.#leadership = new OwnLeadership(nodeId, options.incarnation, metadata)
    this.#publisher = new LocalPublisher(messageLog, turn, clock, options.unsyncedBytesMax)
    this.dispatcher = new MessageDispatcher(this.#publisher)
    const limits = options.limits ?? new LimitTable(metadata)
    this.stored = this.#createTotals()
    this.lengthLimits = new StorageQuotas({ ...settings, limits, stored: this.stored })
    const shared = {
      ...settings,
      ...this.#lookups(),
      log: options.log.scope('queue'),
      stored: this.stored,
      lengthLimits: this.lengthLimits,
      leadership: this.#leadership,
      publisher: this.#publisher,
      extensionHook: this.extensionHook,
    }
    const isConnected = (node: NodeId) => shared.openLane(node) !== undefined
    this.#unclaimed = new UnclaimedMessages(recovered, messageLog, turn, metadata, isConnected)
    this.claims = new DeliveryClaims(shared)
    this.groupHolders = new GroupHolders(this.claims.holders, shared)
    this.publishing = publishingThrough(this.dispatcher, { ...shared, isStopped: () => this.#isStopped })
    this.standby = new QueueStandby(shared)
    this.#local = new LocalQueues({
      ...shared,
      standby: this.standby.feeds,
      publishing: this.publishing,
      mirroredIdBytes: () => this.#mirrors.idBytes,
      collectClaims: (queue) => this.claims.collect(queue),
      lead: (queue, formerMembers) => this.#mirrors.lead(queue, formerMembers),
    })
    this.#dormant = new DormantQueues(this.#local, shared, new SummaryLog(shared.log, 'warn', NO_WAKE, this.timers))
    this.#mirrors = new MirrorRegistry({
      ...shared,
      leads: (queue) => this.#leadership.covers(queue),
      claimRecovered: (uid) => this.#unclaimed.claim(uid),
      sessionWanted: (uid, mirror) => this.#dormant.sessionWanted(uid, mirror),
    })
    const incarnation = options.incarnation ?? metadata.metadata.member(nodeId)?.incarnation ?? 0
    const { buffers } = options.messageLog
    this.#resendBuffers = new ResendBuffers({ ...shared, incarnation, buffers })
    const lineage = () => metadata.metadata.lineage
    const replication = { ...shared, mirrors: this.#mirrors, standby: this.standby, resendBuffers: this.#resendBuffers }
    const streamHost = { ...shared, ...this.standby.forStreams, incarnation, dispatcher: this.dispatcher }
    this.#streams = options.createStreams?.(streamHost) ?? NO_STREAMS
    this.#links = new PeerConnections({ ...replication, buffers, served: this, lineage, streams: this.#streams })
    this.#remote = new RemoteQueues(this.#links, this.#resendBuffers, this.account)
    const queues = { local: this.#local, dormant: this.#dormant, remote: this.#remote, unclaimed: this.#unclaimed }
    this.#roles = new QueueRoles({ ...replication, ...queues, links: this.#links })
    new DamageHandler(shared)
  }

  /** The parts refer to each other through these functions, which none of them calls during construction. */
  #lookups() {
    return {
      handleOf: (queue: QueueRecord) => this.get(queue),
      openLane: (node: NodeId) => this.#links.openLane(node),
      openQueue: (uid: QueueUid) => this.localQueue(uid),
      localQueue: (uid: QueueUid) => this.#local.find(uid),
      dormantQueue: (uid: QueueUid) => this.#dormant.handle(uid),
      dormancy: () => this.#dormant,
      mayBeClaimed: (record: QueueRecord) => this.claims.concernsPeers(record),
      retired: (record: QueueRecord) => {
        this.#links.queueFellAsleep(record.uid)
        this.#resendBuffers.update(record)
      },
      suspend: (mirrors: MirrorLeader) => this.#mirrors.suspend(mirrors),
      canReach: (node: NodeId) => this.#links.openLane(node)?.isCongested === false,
      localQueues: () => this.#local.all(),
      localHandle: (uid: QueueUid) => this.localHandle(uid),
      replica: (uid: QueueUid) => this.#mirrors.replicas.awake(uid),
      registry: () => this.#mirrors,
      standbyDamaged: (uids: readonly QueueUid[] | 'all') => this.standby.replicas.damaged(uids),
      isIdle: (record: QueueRecord) => this.isIdle(record),
      storedBytes: (uid: QueueUid) => (this.#local.find(uid) ?? this.#dormant.find(uid))?.storedBytes ?? 0,
      changed: () => this.changed(),
    }
  }

  /**
   * Increases when a handle may be outdated, or its `isDown` may have changed. Callers that cache handles compare it.
   */
  get generation(): number {
    return this.#generation
  }

  get links(): PeerConnections {
    return this.#links
  }

  get wakeWindows(): ResendBuffers['windows'] {
    return this.#resendBuffers.windows
  }

  /** The number of the remote queues that have a handle. */
  get remoteCount(): number {
    return this.#remote.size
  }

  get streams(): Streams {
    return this.#streams
  }

  /** False once the application stops. */
  get isOpen(): boolean {
    return this.#isOpen
  }

  /** Opens the local queues that are not idle, and starts listening to the metadata, the log and the lanes. */
  open(): void {
    this.#isOpen = true
    this.messageLog.onDurable = (upTo) => {
      this.#publisher.durable(upTo)
      this.#mirrors.durable(upTo)
      this.standby.replicas.answerMarks()
      this.turn.hurry()
    }
    this.messageLog.reportUsageTo(this.stored)
    this.lengthLimits.start()
    this.messageLog.isSettled = (uid, index) => this.#isSettled(uid, index)
    this.turn.setLogStart(() => this.messageLog.flush())
    this.#maintainLater()
    this.messageLog.damage.reportAll('found')
    this.standby.reconcile()
    this.#roles.reconcile()
    this.messageLog.damage.reportAll()
    this.#streams.reconcile()
    this.#unsubscribe.push(
      this.#metadata.onEvents((events) => {
        this.standby.onEvents(events)
        this.#roles.onEvents(events)
        this.#streams.onEvents(events)
        this.stored.onEvents(events)
        this.#links.metadataAdvanced()
      }),
      this.#metadata.onRestored(() => {
        this.standby.reconcile()
        this.#streams.reconcile()
        this.#roles.reconcile()
        this.stored.reconcile()
      }),
    )
    const others = Array.from(this.#metadata.metadata.allMembers(), ({ id }) => id).filter((id) => id !== this.nodeId)
    this.#links.open(others)
  }

  /**
   * The handle of a queue, valid until `generation` changes. The handle of a deleted queue answers `notFound` and
   * discards publishes, as if the deletion had come a moment later.
   */
  get(record: QueueRecord): QueueHandle {
    if (isStream(record)) return this.#streams.get(record)
    this.#roles.openIfWaiting(record.uid)
    const local = this.#local.handle(record.uid)
    if (local !== undefined) return local
    const known = this.#remote.find(record.uid)
    if (known !== undefined) return known
    const current = this.#metadata.metadata.queueByUid(record.uid)
    if (current === undefined) return this.#local.gone(record)
    if (this.#leadership.covers(current)) return this.#roles.lead(current)
    return this.#remote.open(current)
  }

  /** As `QueueRoles.isIdle`. */
  isIdle(record: QueueRecord): boolean {
    return this.#roles.isIdle(record)
  }

  /** Whether the queue is idle, or is dormant without messages and deduplication ids. */
  isBlank(record: QueueRecord): boolean {
    return this.#dormant.find(record.uid)?.isBlank ?? this.isIdle(record)
  }

  /** Finds, opens or wakes a queue that this node leads. It may fall asleep in any later turn (DORMANT-1). */
  localQueue(uid: QueueUid): LocalQueue | undefined {
    return this.#local.find(uid) ?? this.localHandle(uid)?.awake()
  }

  /** Hot. */
  queueForPeer(uid: QueueUid): LocalQueue | undefined {
    return this.#local.find(uid) ?? this.localHandle(uid)?.awakeForPeer()
  }

  /** As `get`, for a queue that this node leads. */
  localHandle(uid: QueueUid): LocalHandle | undefined {
    const open = this.#local.find(uid)
    if (open !== undefined || !this.#isOpen) return open?.handle
    this.#roles.openIfWaiting(uid)
    const known = this.#local.handle(uid)
    if (known !== undefined) return known
    const record = this.#metadata.metadata.queueByUid(uid)
    if (record === undefined || isStream(record)) return undefined
    return this.#leadership.covers(record) ? this.#roles.lead(record) : undefined
  }

  /** The figures of a queue that this node leads. A dormant queue is not woken. */
  observe(uid: QueueUid): ObservedQueue | undefined {
    const handle = this.localHandle(uid)
    return handle?.dormant === undefined ? handle?.awake().operator : new DormantView(handle.dormant, this.#local)
  }

  /** The open queues, and the dormant ones that `DormantBacklogs` lists. The caller may pause between two of them. */
  *observeActive(): Iterable<ObservedQueue> {
    for (const uid of [...this.#local.uids(), ...this.counts.dormantBacklogs.queues]) {
      const queue = this.#local.handle(uid)?.isClosed === false ? this.observe(uid) : undefined
      if (queue !== undefined) yield queue
    }
  }

  /** The handles of the open and the dormant queues. Returns a copy. */
  localHandles(): readonly LocalHandle[] {
    return [...Array.from(this.#local.all(), ({ handle }) => handle), ...this.#dormant.handles()]
  }

  /** Opens a transient queue that is not in the metadata, until `closeUnlisted` or until a snapshot is restored. */
  openUnlisted(record: QueueRecord): UnlistedQueue {
    return this.#local.open(record, undefined, undefined)
  }

  closeUnlisted(unlisted: UnlistedQueue): void {
    const queue = this.#local.find(unlisted.uid)
    if (queue === unlisted && !queue.isClosed) this.#local.close(queue, 'queueDeleted')
    this.changed()
  }

  /** Calls `done` once the queue's present messages are safe, or with false if this node stops leading it first. */
  whenSafe(queue: LocalQueue, done: (isSafe: boolean) => void): void {
    this.#publisher.whenSafe(queue, done)
  }

  /** Reports one part to `tracker` once the log has synced its present entries. It must have an unsynced one. */
  awaitLog(tracker: ConfirmParts, seqNo: number): void {
    this.turn.logDirty()
    this.#publisher.awaitDurable(this.messageLog.appendedSequence, tracker, seqNo)
  }

  /** Sets a note. As `whenSafe`, which then includes the note and all earlier notes and settlements. */
  noteSafely(queue: LocalQueue, note: Note, done: (isSafe: boolean) => void): void {
    noteInOrder(queue, note)
    this.whenSafe(queue, done)
  }

  /** As `localQueue`, for a restore. */
  restoreSink(uid: QueueUid): RestoreSink | undefined {
    const queue = this.localQueue(uid)
    return queue && new RestoreSink(queue, this.#local.clock)
  }

  /** Enqueues a message of a backup, which needs no confirm. `flags` are those of message-meta.ts. */
  enqueueRestored(admitted: AdmittedMessage, message: MessageRef, flags: number): void {
    this.#publisher.publish([admitted], 1, message, undefined, 0, flags)
  }

  /** Each is called for every message that leaves a queue of this node. */
  get departureListeners(): DepartureListener[] {
    return this.#local.departureListeners
  }

  /** The open queues that this node leads. */
  localQueues(): Iterable<LocalQueue> {
    return this.#local.all()
  }

  get dormant(): Pick<DormantQueues, 'size' | 'counts' | 'visits' | 'find' | 'all'> {
    return this.#dormant
  }

  /** For each queue that this node leads, the mirrors that have left its sync set, if any have. O(queues). */
  formerMembers(): ReadonlyMap<QueueUid, readonly FormerMember[]> {
    const byQueue = new Map<QueueUid, readonly FormerMember[]>()
    const add = (uid: QueueUid, members: readonly FormerMember[] = []): void => {
      if (members.length > 0) byQueue.set(uid, members)
    }

    for (const { uid, mirrors } of this.#local.all()) add(uid, mirrors?.parted)
    for (const { uid, replication } of this.#dormant.all()) add(uid, replication?.formerMembers.all)
    return byQueue
  }

  get dormantTotals(): Readonly<DormantTotals> {
    return this.#local.dormantTotals
  }

  get openCount(): number {
    return this.#local.openCount
  }

  /** The totals of all queues that this node has led since it started. */
  get counts(): NodeCounts {
    return this.#local.counts
  }

  /** This node's replica of a queue that another node leads. A dormant replica is not woken. */
  replica(uid: QueueUid): Replica | DormantReplica | undefined {
    return this.#mirrors.replica(uid)
  }

  get replicas(): Pick<ReplicaTable, 'counts' | 'dormantCount' | 'findDormant'> {
    return this.#mirrors.replicas
  }

  /** Whether this node has the message, in a queue, in a replica, or unclaimed. Only for checks: O(recovered). */
  holds(uid: QueueUid, index: LogIndex): boolean {
    const queue = this.#local.find(uid) ?? this.#dormant.find(uid) ?? this.#mirrors.replica(uid)
    return queue === undefined ? this.#unclaimed.find(uid)?.indexes.includes(index) === true : queue.holds(index)
  }

  /**
   * The index up to which this site had every persistent message of a queue when it became the primary site (RECEIVED-2).
   * Undefined unless this node leads the queue. A dormant queue is not woken.
   */
  receivedAtSiteChange(uid: QueueUid): number | undefined {
    const handle = this.localHandle(uid)
    const notes = handle?.queue?.notes ?? handle?.dormant?.notes()
    return notes && receivedAtSiteChange(notes, this.#metadata.metadata.sites.lastChange?.begunAt ?? 0)
  }

  isKnown(uid: QueueUid): boolean {
    return this.#metadata.metadata.queueByUid(uid) !== undefined
  }

  /** The number of messages in this node's mirror of the queue. */
  replicaSize(uid: QueueUid): number {
    return this.#mirrors.replica(uid)?.size ?? 0
  }

  epochState(uid: QueueUid, epoch: number): 'toCome' | 'over' | 'deleted' {
    return this.#leadership.epochState(uid, epoch)
  }

  isOver(node: NodeId, incarnation: number): boolean {
    return incarnation < (this.#metadata.metadata.member(node)?.incarnation ?? 0)
  }

  /** Hot. */
  hasProducer({ notes: { producers } }: LocalQueue, node: NodeId): boolean {
    const member = producers.size === 0 ? undefined : this.#metadata.metadata.member(node)
    return member?.running === true && producers.find(node, member.incarnation) !== undefined
  }

  isNotAppliedYet(uid: QueueUid): boolean {
    return this.#metadata.metadata.mayBeDeclaredLater(uid)
  }

  /** The application stops. Closes the peer sessions and stops listening. Queues stay as they are in the log. */
  close(): void {
    this.#isOpen = false
    this.#isStopped = true
    this.#roles.stop()
    this.#mirrors.stop()
    this.standby.stop()
    this.claims.stop()
    this.lengthLimits.stop()
    this.#local.stop()
    this.#dormant.stop()
    this.#maintenance?.cancel()
    for (const unsubscribe of this.#unsubscribe) unsubscribe()
    this.#resendBuffers.close()
    this.#streams.close()
    this.#links.close()
  }

  /** For the log's compaction: true only when the queue certainly does not hold the message any more. */
  #isSettled(uid: QueueUid, index: LogIndex): boolean {
    const queue = this.#local.find(uid) ?? this.#dormant.find(uid) // DORMANT-7
    if (queue !== undefined) return !queue.holds(index)
    const replica = this.#mirrors.replica(uid)
    if (replica !== undefined) return !replica.holds(index)
    return this.#unclaimed.find(uid) === undefined && !this.isNotAppliedYet(uid)
  }

  #createTotals(): StoredTotals {
    return new StoredTotals({
      nodeId: this.nodeId,
      recordOf: (uid) => this.#metadata.metadata.queueByUid(uid) ?? this.#local.find(uid)?.record,
      streamSizes: () => this.#streams.sizes(),
    })
  }

  #maintainLater(): void {
    this.#maintenance = this.timers.after(MAINTENANCE_MS, () => {
      this.messageLog.maintain()
      this.messageLog.lag.maintain(this.messageLog.durableSequence)
      const exists = (vhost: string): boolean => this.#metadata.metadata.vhost(vhost as VhostName) !== undefined // Only looked up.
      this.turn.scheduler.usage.sample(exists)
      this.account.node.forgetDeletedVhosts(exists)
      this.#mirrors.tick()
      this.standby.tick()
      this.#dormant.visits.tick()
      this.#resendBuffers.tick()
      this.#local.idBudget.update()
      this.#streams.tick()
      this.stored.tick()
      this.groupHolders.tick(this.#generation)
      this.#transactions?.tick()
      this.commits?.tick()
      if (this.#leadership.isAnnounced) this.#unclaimed.releaseStrays(this.#metadata.metadata, this.nodeId)
      this.#maintainLater()
    })
  }

  changed(): void {
    this.#generation += 1
  }
}
