/**
 * Assembles the parts behind a `QueueDirectory`, connects them to the metadata, the message log and the lanes, and runs
 * their periodic work until the application stops.
 */

import type { MetadataAccess } from '@warren/cluster'
import {
  afterOnSharedTick,
  type Clock,
  type LogIndex,
  type NodeId,
  type Position,
  type QueueUid,
  type Timer,
  type Timers,
  type VhostName,
} from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { slotOf } from '@warren/queue'
import type { Account } from '@warren/resources'
import { LimitTable, StorageQuotas, StoredTotals, TransitMemory } from '@warren/resources'
import type { MessageLog } from '@warren/storage'
import { UnroutableBudget } from '../../dead-letters/unroutable-budget.ts'
import type { PublishingDependencies } from '../../publishing/internal-publisher.ts'
import type { Turn } from '../../turn.ts'
import { ExtensionHook } from '../deduplication/extension-hook.ts'
import { DormantQueues } from '../leader/dormant/dormant-queues.ts'
import type { LocalHandle } from '../leader/local-handle.ts'
import { LocalPublisher } from '../leader/local-publisher.ts'
import type { LocalQueue } from '../leader/local-queue.ts'
import { LocalQueues } from '../leader/local-queues.ts'
import type { MirrorLeader } from '../mirror/mirror-leader.ts'
import { PeerConnections } from '../remote/peers/peer-connections.ts'
import type { CommitService, ServedQueues } from '../remote/peers/server/peer-server.ts'
import type { LedQueues } from '../remote/peers/server/produced-queues.ts'
import { RemoteQueues } from '../remote/remote-queue.ts'
import { keepUnreplicated } from '../remote/resend/keep-unreplicated.ts'
import type { ResendBuffer } from '../remote/resend/resend-buffer.ts'
import { ResendBuffers } from '../remote/resend/resend-buffers.ts'
import { WaitingPublishes } from '../remote/waiting/waiting-publishes.ts'
import { QueueStandby } from '../standby/queue-standby.ts'
import { DeliveryClaims } from './delivery-claims.ts'
import { GroupHolders } from './group-holders.ts'
import { MessageDispatcher, publishingThrough, type QueueHandle } from './message-dispatcher.ts'
import { publishUnrouted } from './publish-unrouted.ts'
import type { QueueDirectoryOptions } from './queue-directory-options.ts'
import { DamageHandler } from './roles/damage-handler.ts'
import { MirrorRegistry } from './roles/mirror-registry.ts'
import { OwnLeadership } from './roles/own-leadership.ts'
import { QueueRoles } from './roles/queue-roles.ts'
import { SummaryLog } from './roles/summary-log.ts'
import { UnclaimedMessages } from './roles/unclaimed-messages.ts'
import { NO_STREAMS, type StreamPlugin } from './stream-plugin.ts'

/** The interval of log compaction, mirror timeouts and other periodic work. */
const MAINTENANCE_MS = 1_000
/**
 * Periodic work that is this late follows a stall, and the mirrors' answers may still be unread. Only half an interval
 * then counts towards their timeouts, so that an overloaded leader still removes a mirror that has failed.
 */
const STALL_MS = 250
const NO_WAKE = 'memory for open queues is used up: refusing or blocking requests that wake a queue'

/** The directory is incomplete until the parts exist, so no part may use it during construction. */
interface Directory extends ServedQueues, LedQueues {
  readonly generation: number
  get(record: QueueRecord): QueueHandle
  localQueue(uid: QueueUid): LocalQueue | undefined
  localHandle(uid: QueueUid): LocalHandle | undefined
  isIdle(record: QueueRecord): boolean
  changed(): void
  awaitLanes(nodes: readonly NodeId[], done: () => void): void
}

export class QueueParts {
  readonly extensionHook = new ExtensionHook()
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
  readonly #waiting: WaitingPublishes
  readonly #directory: Directory
  readonly #account: Account
  readonly #commits: CommitService | undefined
  readonly #messageLog: MessageLog
  readonly #turn: Turn
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #nodeId: NodeId
  readonly #metadata: MetadataAccess
  readonly #transactions: QueueDirectoryOptions['transactions']
  readonly #unsubscribe: (() => void)[] = []
  #maintenance: Timer | undefined = undefined
  #stalledMs = 0
  #isOpen = false
  #isStopped = false

  constructor(options: QueueDirectoryOptions, directory: Directory) {
    const { recovered, ...settings } = options // The parts must not keep the recovered messages in memory.
    const { nodeId, metadata, messageLog, turn, clock, limits = new LimitTable(metadata) } = options
    this.#directory = directory
    this.#account = options.account
    this.#messageLog = messageLog
    this.#turn = turn
    this.#clock = clock
    this.#timers = options.timers
    this.#nodeId = nodeId
    this.#metadata = metadata
    this.#transactions = options.transactions
    this.#commits = options.commits

    this.leadership = new OwnLeadership(nodeId, options.incarnation, metadata)
    this.publisher = new LocalPublisher(messageLog, turn, clock, options.unsyncedBytesMax, metadata)
    const incarnation = options.incarnation ?? metadata.current.member(nodeId)?.incarnation ?? 0
    this.#waiting = this.#createWaiting(settings, incarnation)
    this.dispatcher = this.#createDispatcher(settings)
    this.stored = this.#createTotals()
    this.lengthLimits = new StorageQuotas({ ...settings, limits, stored: this.stored })

    const shared = {
      ...settings,
      ...this.#lookups(),
      log: options.log.scope('queue'),
      stored: this.stored,
      lengthLimits: this.lengthLimits,
      leadership: this.leadership,
      publisher: this.publisher,
      extensionHook: this.extensionHook,
    }

    this.unclaimed = new UnclaimedMessages(recovered, messageLog, turn, metadata, shared.isConnected)
    this.claims = new DeliveryClaims(shared)
    this.groupHolders = new GroupHolders(this.claims.holders, shared)
    this.publishing = publishingThrough(this.dispatcher, { ...shared, isStopped: () => this.#isStopped })
    this.standby = new QueueStandby(shared)
    this.unroutable = this.#createBudget(shared, limits)

    this.local = new LocalQueues({
      ...shared,
      standby: this.standby.feeds,
      publishing: this.publishing,
      watchRelease: () => this.streams.standby.watchRelease(),
      mirroredIdBytes: () => this.mirrors.idBytes,
      collectClaims: (queue) => this.claims.collect(queue),
      lead: (queue, formerMembers) => this.mirrors.lead(queue, formerMembers),
    })
    this.dormant = new DormantQueues(this.local, shared, new SummaryLog(shared.log, 'warn', NO_WAKE, this.#timers))
    this.resendBuffers = new ResendBuffers({ ...shared, incarnation, buffers: messageLog.buffers })
    this.mirrors = new MirrorRegistry({
      ...shared,
      ownPublishes: this.resendBuffers,
      leads: (queue) => this.leadership.covers(queue),
      isAnnounced: () => this.leadership.isAnnounced,
      claimRecovered: (uid) => this.unclaimed.claim(uid),
      sessionWanted: (uid, mirror) => this.dormant.sessionWanted(uid, mirror),
    })

    const replication = { ...shared, mirrors: this.mirrors, standby: this.standby, resendBuffers: this.resendBuffers }
    const streamHost = { ...shared, ...this.standby.forStreams, incarnation, dispatcher: this.dispatcher }
    this.streams = options.createStreams?.({ ...streamHost, slowPeers: this.mirrors.slowPeers }) ?? NO_STREAMS
    const served = { served: directory, streams: this.streams, incarnation, buffers: messageLog.buffers }
    this.links = new PeerConnections({ ...replication, ...served, lineage: () => metadata.current.lineage })
    this.remote = new RemoteQueues(this.links, this.resendBuffers, this.#account)

    const queues = { local: this.local, dormant: this.dormant, remote: this.remote, unclaimed: this.unclaimed }
    this.roles = new QueueRoles({ ...replication, ...queues, links: this.links })
    new DamageHandler({ ...shared, standbyRepair: this.standby.repair })
  }

  /** The parts refer to each other through these functions, which none of them calls during construction. */
  #lookups() {
    return {
      waiting: this.#waiting,
      handleOf: (queue: QueueRecord) => this.#directory.get(queue),
      openLane: (node: NodeId) => this.links.openLane(node),
      isConnected: (node: NodeId) => this.links.openLane(node) !== undefined,
      openQueue: (uid: QueueUid) => this.#directory.localQueue(uid),
      localQueue: (uid: QueueUid) => this.local.find(uid),
      dormantQueue: (uid: QueueUid) => this.dormant.handle(uid),
      dormancy: () => this.dormant,
      lastIndexesWithIds: () => this.#lastIndexesWithIds(),
      catchUp: (uid: QueueUid) => this.roles.catchUp(uid),
      mayBeClaimed: (record: QueueRecord) => this.claims.concernsPeers(record),
      retired: (record: QueueRecord) => {
        this.links.queueFellAsleep(record.uid)
        this.resendBuffers.update(record)
      },
      suspend: (mirrors: MirrorLeader) => this.mirrors.suspend(mirrors),
      canReach: (node: NodeId) => this.links.openLane(node)?.isCongested === false,
      lateness: () => this.mirrors.slowPeers.lateness,
      localQueues: () => this.local.all(),
      localHandle: (uid: QueueUid) => this.#directory.localHandle(uid),
      replica: (uid: QueueUid) => this.mirrors.replicas.awake(uid),
      holderOf: (uid: QueueUid) =>
        this.local.find(uid) ?? this.dormant.handle(uid)?.awake() ?? this.mirrors.replicas.awake(uid),
      awaitLanes: (nodes: readonly NodeId[], done: () => void) => this.#directory.awaitLanes(nodes, done),
      registry: () => this.mirrors,
      standbyDamaged: (uids: readonly QueueUid[] | 'all') => this.standby.replicas.damaged(uids),
      isIdle: (record: QueueRecord) => this.#directory.isIdle(record),
      storedBytes: (uid: QueueUid) => (this.local.find(uid) ?? this.dormant.find(uid))?.storedBytes ?? 0,
      changed: () => this.#directory.changed(),
    }
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  open(): void {
    this.#isOpen = true
    this.#messageLog.onDurable = (upTo) => {
      this.publisher.durable(upTo)
      this.mirrors.durable(upTo)
      this.links.logSynced()
      this.standby.replicas.answerMarks()
      this.#turn.hurry()
    }
    this.#countRecovered()
    this.lengthLimits.start()
    this.#messageLog.isSettled = (uid, index, position) => this.#isSettled(uid, index, position)
    this.#messageLog.beforeWrite = () => this.#turn.flushNotes()
    this.#turn.setLogBatches(this.#messageLog)
    this.#turn.setLogStart(() => this.#messageLog.flush())
    this.#maintainLater()

    const { activity } = this.local.counts
    activity.restart(this.#clock.nowMs())
    this.#messageLog.damage.reportAll('found')
    this.standby.reconcile()
    this.roles.reconcile()
    this.#messageLog.damage.reportAll()
    this.streams.reconcile()
    this.#waiting.open()
    this.unroutable.reconcile()

    this.#unsubscribe.push(
      this.#metadata.onEvents(
        (events) => {
          activity.onEvents(events, this.#nodeId, this.#metadata.current, this.#clock)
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
      this.#metadata.onRestored(() => {
        activity.restart(this.#clock.nowMs())
        this.standby.reconcile()
        this.streams.reconcile()
        this.roles.reconcile()
        this.stored.reconcile()
        this.unroutable.reconcile()
      }),
    )

    const others = Array.from(this.#metadata.current.allMembers(), ({ id }) => id).filter((id) => id !== this.#nodeId)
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
    this.#waiting.pause()
    this.resendBuffers.close()
    this.streams.close()

    let awaitedCount = 2
    const partClosed = (): void => {
      awaitedCount -= 1
      if (awaitedCount === 0) done?.()
    }
    const dependencies = { messageLog: this.#messageLog, waiting: this.#waiting, log: this.local.log }
    keepUnreplicated(this.local.all(), { ...dependencies, wallMs: this.#clock.wallMs() }, partClosed)
    this.links.close(done && partClosed)
  }

  /** After a broadcast, every MQTT session has recovered messages. */
  #countRecovered(): void {
    if (this.#isStopped) return
    const hasMore = this.#messageLog.reportUsageTo(this.stored, this.#turn.sliceQueues)
    if (hasMore) this.#timers.soon(() => this.#countRecovered())
  }

  /**
   * For the log's compaction: true only when the queue certainly does not hold the message any more. After REUSE-1 or a
   * lost partition, it may hold another message under the same index.
   */
  #isSettled(uid: QueueUid, index: LogIndex, position: Position): boolean {
    const queue = this.local.find(uid) ?? this.dormant.find(uid) // Dormant queues hold messages too.
    if (queue !== undefined) return queue.positionOf(index) !== position
    const replica = this.mirrors.replica(uid)
    if (replica !== undefined) return replica.positionOf(index) !== position

    const unclaimed = this.unclaimed.find(uid)
    if (unclaimed === undefined) return !this.#directory.isNotAppliedYet(uid)
    const slot = slotOf(unclaimed.indexes, index)
    return slot >= 0 && unclaimed.positions[slot] !== position
  }

  #createDispatcher({ refusals, account }: Omit<QueueDirectoryOptions, 'recovered'>): MessageDispatcher {
    const resendBufferOf = (record: QueueRecord): ResendBuffer => this.resendBuffers.of(record)
    return new MessageDispatcher(this.publisher, this.#waiting, refusals, new TransitMemory(account), resendBufferOf)
  }

  #createWaiting(settings: Omit<QueueDirectoryOptions, 'recovered'>, incarnation: number): WaitingPublishes {
    const handleOf = (queue: QueueRecord): QueueHandle => this.#directory.get(queue)
    return new WaitingPublishes({
      ...settings,
      incarnation,
      log: settings.log.scope('queue'),
      handleOf,
      refusesConfirms: () => this.dispatcher.refusesConfirms,
      publish: (vhost, queue, message, tracker) =>
        queue === undefined
          ? publishUnrouted({ ...settings, dispatcher: this.dispatcher, handleOf }, vhost, message, tracker)
          : this.dispatcher.publish([handleOf(queue)], 1, message, tracker, 0),
      forward: (queue, message, sentAs) => this.resendBuffers.forward(queue, message, sentAs),
    })
  }

  #createBudget(settings: Omit<QueueDirectoryOptions, 'recovered'>, limits: LimitTable): UnroutableBudget {
    return new UnroutableBudget({
      ...settings,
      limits,
      stored: this.stored,
      spareDiskBytes: () => this.standby.replicas.capacity.resources().spareDiskBytes,
      leaderOf: (uid) => this.#directory.localQueue(uid)?.operator,
    })
  }

  #createTotals(): StoredTotals {
    return new StoredTotals({
      nodeId: this.#nodeId,
      recordOf: (uid) => this.#metadata.current.queueByUid(uid) ?? this.local.find(uid)?.record,
      streamSizes: () => this.streams.sizes(),
    })
  }

  *#lastIndexesWithIds(): Iterable<readonly [QueueUid, number]> {
    for (const { record, notes, lastIndex } of this.local.all()) if (notes.idBytes > 0) yield [record.uid, lastIndex]
    for (const { uid, idBytes, lastIndex } of this.dormant.all()) if (idBytes > 0) yield [uid, lastIndex]
    yield* this.mirrors.replicas.lastIndexesWithIds()
  }

  #maintainLater(): void {
    const dueMs = this.#clock.nowMs() + MAINTENANCE_MS
    this.#maintenance = afterOnSharedTick(this.#timers, MAINTENANCE_MS, () => {
      const lateMs = this.#clock.nowMs() - dueMs
      if (lateMs >= STALL_MS) this.#stalledMs += lateMs + MAINTENANCE_MS / 2

      this.#turn.setSyncTime(this.#metadata.health(this.#nodeId).syncMs)
      this.#messageLog.maintain()
      this.#messageLog.lag.maintain(this.#messageLog.durableSequence)
      // The cast is safe, because the name is only looked up.
      const exists = (vhost: string): boolean => this.#metadata.current.vhost(vhost as VhostName) !== undefined
      this.#turn.scheduler.usage.sample(exists)
      this.#account.node.forgetDeletedVhosts(exists)
      this.mirrors.tick(this.#stalledMs)
      this.standby.tick()
      this.dormant.visits.tick()
      this.resendBuffers.tick()
      for (const connection of this.links.all()) connection.tick()
      this.local.idBudget.update()
      this.local.setbacks.check(this.#clock.wallMs(), this.#clock.nowMs())
      this.streams.tick(this.#stalledMs)
      this.stored.tick()
      this.unroutable.tick()
      this.dispatcher.forgetQueues()
      this.groupHolders.tick(this.#directory.generation)
      this.#transactions?.tick()
      this.#commits?.tick()
      if (this.leadership.isAnnounced) this.unclaimed.releaseStrays(this.#metadata.current, this.#nodeId)
      this.#maintainLater()
    })
  }
}
