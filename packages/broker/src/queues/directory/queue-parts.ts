/**
 * Assembles the parts behind a `QueueDirectory`, connects them to the metadata, the message log and the lanes, and runs
 * their periodic work until the application stops.
 *
 * The parts form layers in the order of their construction. Each receives the node's `Settings` and the earlier parts
 * that it uses. It reaches later parts only through `#lookups`, with two exceptions: `WaitingPublishes` returns its
 * publishes to the dispatcher and the resend buffers, and `StoredTotals` reads the sizes of the streams.
 */

import type { DataLanes, MetadataAccess } from '@warren/cluster'
import {
  afterOnSharedTick,
  type Clock,
  type Log,
  type LogIndex,
  type NodeId,
  type Position,
  type QueueUid,
  type Random,
  type Refusals,
  type Timer,
  type Timers,
  type VhostName,
} from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { slotOf } from '@warren/queue'
import { type Account, LimitTable, StorageQuotas, StoredTotals, TransitMemory } from '@warren/resources'
import type { MessageLog, RecoveredQueues } from '@warren/storage'
import { UnroutableBudget } from '../../dead-letters/unroutable-budget.ts'
import type { PublishingDependencies } from '../../publishing/internal-publisher.ts'
import type { Tracer } from '../../tracing/tracer.ts'
import type { Turn } from '../../turn.ts'
import { ExtensionHook } from '../deduplication/extension-hook.ts'
import type { TransactionAdmission } from '../leader/admission.ts'
import { DormantQueues } from '../leader/dormant/dormant-queues.ts'
import type { LocalHandle } from '../leader/local-handle.ts'
import { LocalPublisher } from '../leader/local-publisher.ts'
import { LocalQueues } from '../leader/local-queues.ts'
import type { WatchEndings } from '../leader/pump/machine-host.ts'
import { PeerConnections } from '../remote/peers/peer-connections.ts'
import type { CommitService, ServedQueues } from '../remote/peers/server/peer-server.ts'
import type { LedQueues } from '../remote/peers/server/produced-queues.ts'
import { RemoteQueues } from '../remote/remote-queue.ts'
import { keepUnreplicated } from '../remote/resend/keep-unreplicated.ts'
import { ResendBuffers } from '../remote/resend/resend-buffers.ts'
import type { WaitingFolder } from '../remote/waiting/waiting-folder.ts'
import { WaitingPublishes } from '../remote/waiting/waiting-publishes.ts'
import { QueueStandby } from '../standby/queue-standby.ts'
import { DeliveryClaims, GroupHolders } from './delivery-claims.ts'
import { MessageDispatcher, publishingThrough, publishUnrouted, type QueueHandle } from './message-dispatcher.ts'
import { DamageHandler } from './roles/damage-handler.ts'
import { MirrorRegistry } from './roles/mirror-registry.ts'
import { OwnLeadership } from './roles/own-leadership.ts'
import { QueueRoles } from './roles/queue-roles.ts'
import { RoleTable } from './roles/role-table.ts'
import { SummaryLog } from './roles/summary-log.ts'
import { UnclaimedMessages } from './roles/unclaimed-messages.ts'
import { NO_STREAMS, type StreamPlugin, type StreamPluginHost } from './stream-plugin.ts'

/** The interval of log compaction, mirror timeouts and other periodic work. */
const MAINTENANCE_MS = 1_000
/**
 * Periodic work that is this late follows a stall, and the mirrors' answers may still be unread. Only half an interval
 * then counts towards their timeouts, so that an overloaded leader still removes a mirror that has failed.
 */
const STALL_MS = 250
const NO_WAKE = 'memory for open queues is used up: refusing or blocking requests that wake a queue'

/** The node's services and configuration. They include no part. */
type Settings = Omit<QueueDirectoryOptions, 'recovered'> & { readonly incarnation: number }

/** The directory is incomplete until the parts exist, so no part may use it during construction. */
interface Directory extends ServedQueues, LedQueues {
  get(record: QueueRecord): QueueHandle
  localHandle(uid: QueueUid): LocalHandle | undefined
  awaitLanes(nodes: readonly NodeId[], done: () => void): void
}

export class QueueParts {
  readonly extensionHook = new ExtensionHook()
  readonly table = new RoleTable()
  readonly dispatcher: MessageDispatcher
  readonly publishing: PublishingDependencies
  readonly claims: DeliveryClaims
  readonly groupHolders: GroupHolders
  readonly stored: StoredTotals
  readonly lengthLimits: StorageQuotas
  readonly standby: QueueStandby
  readonly leadership: OwnLeadership
  readonly links: PeerConnections
  readonly mirrors: MirrorRegistry
  readonly publisher: LocalPublisher
  readonly resendBuffers: ResendBuffers
  readonly local: LocalQueues
  readonly dormant: DormantQueues
  readonly remote: RemoteQueues
  readonly unclaimed: UnclaimedMessages
  readonly roles: QueueRoles
  readonly streams: StreamPlugin
  readonly unroutable: UnroutableBudget
  readonly waiting: WaitingPublishes
  readonly #directory: Directory
  readonly #settings: Settings
  readonly #unsubscribe: (() => void)[] = []
  #maintenance: Timer | undefined = undefined
  #stalledMs = 0
  #isOpen = false
  #isStopped = false

  constructor({ recovered, ...options }: QueueDirectoryOptions, directory: Directory) {
    const { nodeId, metadata, messageLog, turn, clock, account, refusals, limits = new LimitTable(metadata) } = options
    const incarnation = options.incarnation ?? metadata.current.member(nodeId)?.incarnation ?? 0
    const settings = { ...options, incarnation, buffers: messageLog.buffers, log: options.log.scope('queue') }
    this.#settings = settings
    this.#directory = directory
    const { table, extensionHook } = this
    const { handleOf, localHandle, openLane, awaitLanes, roles, dormancy } = this.#lookups()
    const isConnected = (node: NodeId): boolean => openLane(node) !== undefined

    this.leadership = new OwnLeadership(nodeId, options.incarnation, metadata)
    this.publisher = new LocalPublisher(messageLog, turn, clock, options.unsyncedBytesMax, metadata)
    this.waiting = this.#createWaiting(handleOf)
    this.stored = this.#createTotals()
    const { leadership, publisher, waiting, stored } = this
    this.resendBuffers = new ResendBuffers({ ...settings, publisher, waiting, localHandle, openLane })
    const resendBufferOf = (record: QueueRecord) => this.resendBuffers.of(record)
    this.dispatcher = new MessageDispatcher(publisher, waiting, refusals, new TransitMemory(account), resendBufferOf)
    this.publishing = publishingThrough(this.dispatcher, { ...settings, handleOf, isStopped: () => this.#isStopped })
    this.lengthLimits = new StorageQuotas({ ...options, limits, stored })
    this.unclaimed = new UnclaimedMessages(recovered, { ...settings, table, isConnected })
    this.claims = new DeliveryClaims({ ...settings, handleOf, openLane })
    this.groupHolders = new GroupHolders(this.claims.holders, { nodeId, metadata, clock, handleOf })

    const { resendBuffers, dispatcher, publishing, lengthLimits, unclaimed, claims } = this
    const mirroring = { table, leadership, publisher, extensionHook, ownPublishes: resendBuffers }
    this.mirrors = new MirrorRegistry({ ...settings, ...mirroring, openLane, awaitLanes, roles, dormancy })
    const { replicas, slowPeers } = this.mirrors
    this.standby = new QueueStandby({ ...settings, table, leadership, replicas, openLane, localHandle, roles })
    const streamHost = { leadership, dispatcher, waiting, lengthLimits, slowPeers, openLane }
    this.streams = options.createStreams?.({ ...settings, ...streamHost, ...this.standby.forStreams }) ?? NO_STREAMS

    const { mirrors, standby, streams } = this
    const recordHandlers = { served: directory, publisher, waiting, mirrors, standby, resendBuffers, streams }
    const lineage = () => metadata.current.lineage
    this.links = new PeerConnections({ ...settings, ...recordHandlers, lineage, changed: () => table.changed() })
    this.remote = new RemoteQueues(this.links, resendBuffers, account, table)
    const leading = { table, extensionHook, stored, lengthLimits, publisher, publishing, claims, isConnected }
    const replication = { mirrors, streams, standby: standby.feeds }
    this.local = new LocalQueues({ ...settings, ...leading, ...replication, localHandle, dormancy })
    this.dormant = this.#createDormant()

    const { links, local, dormant, remote } = this
    const holders = { links, mirrors, resendBuffers, local, dormant, remote, unclaimed }
    this.roles = new QueueRoles({ ...settings, ...holders, table, leadership })
    this.unroutable = this.#createBudget(limits)
    new DamageHandler({ ...settings, table, replicas, standby })
  }

  /** No part calls these functions during construction. */
  #lookups() {
    return {
      handleOf: (queue: QueueRecord) => this.#directory.get(queue),
      localHandle: (uid: QueueUid) => this.#directory.localHandle(uid),
      openLane: (node: NodeId) => this.links.openLane(node),
      awaitLanes: (nodes: readonly NodeId[], done: () => void) => this.#directory.awaitLanes(nodes, done),
      roles: () => this.roles,
      dormancy: () => this.dormant,
    }
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  open(): void {
    const { nodeId, metadata, messageLog, turn, clock } = this.#settings
    this.#isOpen = true
    messageLog.onDurable = (upTo) => {
      this.publisher.durable(upTo)
      this.mirrors.durable(upTo)
      this.links.logSynced()
      this.standby.replicas.answerMarks()
      turn.hurry()
    }
    this.#countRecovered()
    this.lengthLimits.start()
    messageLog.isSettled = (uid, index, position) => this.#isSettled(uid, index, position)
    messageLog.beforeWrite = () => turn.flushNotes()
    turn.setLogBatches(messageLog)
    turn.setLogStart(() => messageLog.flush())
    this.#maintainLater()

    const { activity } = this.local.counts
    activity.restart(clock.nowMs())
    messageLog.damage.reportAll('found')
    this.standby.reconcile()
    this.roles.reconcile()
    messageLog.damage.reportAll()
    this.streams.reconcile()
    this.waiting.open()
    this.unroutable.reconcile()

    this.#unsubscribe.push(
      metadata.onEvents(
        (events) => {
          activity.onEvents(events, nodeId, metadata.current, clock)
          this.standby.onEvents(events)
          this.links.onEvents(events)
          this.roles.onEvents(events)
          this.mirrors.onEvents(events)
          this.streams.onEvents(events)
          this.stored.onEvents(events)
          this.unroutable.onEvents(events)
          this.links.metadataAdvanced()
        },
        () => {
          // Marks and parked records can wait for the index of any command.
          this.standby.replicas.answerMarks()
          this.links.metadataAdvanced()
        },
      ),
      metadata.onRestored(() => {
        activity.restart(clock.nowMs())
        this.standby.reconcile()
        this.streams.reconcile()
        this.roles.reconcile()
        this.stored.reconcile()
        this.unroutable.reconcile()
      }),
    )

    const others = Array.from(metadata.current.allMembers(), ({ id }) => id).filter((id) => id !== nodeId)
    this.links.open(others)
  }

  close(done?: () => void): void {
    this.#isOpen = false
    this.#isStopped = true
    this.roles.stop()
    this.mirrors.stop()
    this.standby.stop()
    this.claims.stop()
    this.lengthLimits.stop()
    this.local.stop()
    this.dormant.stop()
    this.#maintenance?.cancel()
    for (const unsubscribe of this.#unsubscribe) unsubscribe()
    this.waiting.pause()
    this.resendBuffers.close()
    this.streams.close()

    let awaitedCount = 2
    const partClosed = (): void => {
      awaitedCount -= 1
      if (awaitedCount === 0) done?.()
    }
    const { messageLog, log, clock } = this.#settings
    const dependencies = { messageLog, waiting: this.waiting, log, wallMs: clock.wallMs() }
    keepUnreplicated(this.table.openQueues.values(), dependencies, partClosed)
    this.links.close(done && partClosed)
  }

  /** After a broadcast, every MQTT session has recovered messages. */
  #countRecovered(): void {
    const { messageLog, turn, timers } = this.#settings
    if (this.#isStopped) return
    const hasMore = messageLog.reportUsageTo(this.stored, turn.sliceQueues)
    if (hasMore) timers.soon(() => this.#countRecovered())
  }

  /**
   * For the log's compaction: true only when the queue certainly does not hold the message any more. After REUSE-1 or a
   * lost partition, it may hold another message under the same index.
   */
  #isSettled(uid: QueueUid, index: LogIndex, position: Position): boolean {
    const messages = this.table.messagesOf(uid)
    if (messages !== undefined) return messages.positionOf(index) !== position

    const unclaimed = this.unclaimed.find(uid)
    if (unclaimed === undefined) return !this.#directory.isNotAppliedYet(uid)
    const slot = slotOf(unclaimed.indexes, index)
    return slot >= 0 && unclaimed.positions[slot] !== position
  }

  #createWaiting(handleOf: Directory['get']): WaitingPublishes {
    return new WaitingPublishes({
      ...this.#settings,
      handleOf,
      refusesConfirms: () => this.dispatcher.refusesConfirms,
      publish: (vhost, queue, message, tracker) =>
        queue === undefined
          ? publishUnrouted({ ...this.#settings, dispatcher: this.dispatcher, handleOf }, vhost, message, tracker)
          : this.dispatcher.publish([handleOf(queue)], 1, message, tracker, 0),
      forward: (queue, message, sentAs) => this.resendBuffers.forward(queue, message, sentAs),
    })
  }

  #createDormant(): DormantQueues {
    const { metadata, dormantAfterMs, log, timers } = this.#settings
    const { local, links, mirrors, claims, resendBuffers } = this
    const options = { metadata, dormantAfterMs, links, mirrors, claims, resendBuffers }
    return new DormantQueues(local, options, new SummaryLog(log, 'warn', NO_WAKE, timers))
  }

  #createBudget(limits: LimitTable): UnroutableBudget {
    return new UnroutableBudget({
      ...this.#settings,
      limits,
      stored: this.stored,
      spareDiskBytes: () => this.standby.replicas.capacity.resources().spareDiskBytes,
      leaderOf: (uid) => this.#directory.localHandle(uid)?.awake().operator,
    })
  }

  #createTotals(): StoredTotals {
    const { nodeId, metadata } = this.#settings
    return new StoredTotals({
      nodeId,
      recordOf: (uid) => metadata.current.queueByUid(uid) ?? this.table.openQueues.get(uid)?.record,
      streamSizes: () => this.streams.sizes(),
    })
  }

  #maintainLater(): void {
    const { nodeId, metadata, messageLog, turn, clock, timers, account, transactions, commits } = this.#settings
    const dueMs = clock.nowMs() + MAINTENANCE_MS
    this.#maintenance = afterOnSharedTick(timers, MAINTENANCE_MS, () => {
      const lateMs = clock.nowMs() - dueMs
      if (lateMs >= STALL_MS) this.#stalledMs += lateMs + MAINTENANCE_MS / 2

      turn.setSyncTime(metadata.health(nodeId).syncMs)
      messageLog.maintain()
      messageLog.lag.maintain(messageLog.durableSequence)
      // The cast is safe, because the name is only looked up.
      const exists = (vhost: string): boolean => metadata.current.vhost(vhost as VhostName) !== undefined
      turn.scheduler.usage.sample(exists)
      account.node.forgetDeletedVhosts(exists)
      this.mirrors.tick(this.#stalledMs)
      this.standby.tick()
      this.dormant.visits.tick()
      this.resendBuffers.tick()
      for (const connection of this.links.all()) connection.tick()
      this.local.idBudget.update()
      this.local.setbacks.check(clock.wallMs(), clock.nowMs())
      this.streams.tick(this.#stalledMs)
      this.stored.tick()
      this.unroutable.tick()
      this.dispatcher.forgetQueues()
      this.groupHolders.tick(this.table.generation)
      transactions?.tick()
      commits?.tick()
      if (this.leadership.isAnnounced) this.unclaimed.releaseStrays(metadata.current, nodeId)
      this.#maintainLater()
    })
  }
}

/** The dependencies and settings of a node's queues. */
export interface QueueDirectoryOptions {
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
  /** If absent, publishes wait for their queues only in memory. */
  readonly waitingFolder?: WaitingFolder | undefined
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly log: Log
  readonly refusals: Refusals
  /** Publishers wait while the message log has more unsynced bytes than this. */
  readonly unsyncedBytesMax: number
  /** An idle queue falls asleep within this time. With Infinity, no queue is ever dormant. */
  readonly dormantAfterMs: number
  /** The limit for the unroutable messages that this node retains by default. With 0 it drops them. */
  readonly unroutableBytesMax: number
  /** The limit for the missing messages that this node sends to each standby member. If absent, there is none. */
  readonly standbySyncBytesPerSecond?: number
  /** The rate limit for synchronising one mirror of a classic queue. If absent, there is none. */
  readonly mirrorSyncBytesPerSecond?: number | undefined
  readonly watchEndings?: WatchEndings
  /** The 32-bit ids of consumers and requests on each peer begin after this one. The simulator makes them wrap around. */
  readonly lastPeerId?: number | undefined
  /** If absent, no queue is traced. */
  readonly tracer?: Tracer | undefined
  /** If absent, the queues of transactional exchanges refuse every publish. */
  readonly transactions?: { transactionAdmissionOf(uid: QueueUid): TransactionAdmission | undefined; tick(): void }
  /** It may be absent only where no client commits a transaction. */
  readonly commits?: CommitService
  /** Creates the node's streams. It may be absent only where no stream is ever used. */
  readonly createStreams?: ((host: StreamPluginHost) => StreamPlugin) | undefined
}
