/** The open queues that this node leads, and the services that they share with the dormant ones. */

import { ContentMatcher } from '@warren/amqp10-codec'
import type { MetadataAccess } from '@warren/cluster'
import {
  afterOnSharedTick,
  type Clock,
  fail,
  type Log,
  type NodeId,
  type QueueUid,
  type Refusals,
  type Result,
  type Timers,
  WORK,
} from '@warren/kernel'
import { awaitsEmptying, type Initiator, isExpiryLossless, needsMajority, type QueueRecord } from '@warren/model'
import type { Account, MemoryRefusal, StoredTotals } from '@warren/resources'
import type { MessageLog, RecoveredQueue } from '@warren/storage'
import { type ConfirmParts, SinglePublish } from '../../confirm-parts.ts'
import { BindingHistory } from '../../publishing/binding-history.ts'
import type { PublishingDependencies } from '../../publishing/internal-publisher.ts'
import type { CancelReason, QueueError } from '../../queue-operations.ts'
import { NodeCounts } from '../../statistics/node-counts.ts'
import type { Tracer } from '../../tracing/tracer.ts'
import type { Turn, TurnTime } from '../../turn.ts'
import { ClockSetbacks } from '../deduplication/clock-setbacks.ts'
import { DeduplicatingExchanges } from '../deduplication/deduplicating-exchanges.ts'
import type { ExtensionHook } from '../deduplication/extension-hook.ts'
import { IdBudget, type IdBytes } from '../deduplication/remembered-ids.ts'
import type { StandbyWriter } from '../mirror/mirrored-queue.ts'
import type { Replica } from '../mirror/replica/replica.ts'
import type { ReplicaTable } from '../mirror/replica/replica-table.ts'
import type { LengthLimiter, TransactionAdmission } from './admission.ts'
import type { CommitQueue } from './commit-queue.ts'
import type { DormantDependencies, DormantQueue, DormantTotals } from './dormant-queue.ts'
import { type CheckDependencies, type StagedRange, StandbyProgress } from './expiry/deletion-check.ts'
import { emptyingCheckMs } from './expiry/lossless-expiry.ts'
import { SealedUids } from './expiry/sealed-uids.ts'
import { IndexReservations } from './indexes/index-reservations.ts'
import { type HandleDependencies, LocalHandle, type OpenQueue, type WakePurpose } from './local-handle.ts'
import type { LocalPublisher } from './local-publisher.ts'
import { LocalQueue, type LocalQueueDependencies, type QueueOrigin } from './local-queue.ts'
import type { DepartureListener, WatchEndings } from './pump/machine-host.ts'
import { QueueTimes, type TimedQueues } from './pump/queue-times.ts'
import type { DeletionCause } from './queue-deletion.ts'
import { conditionsOf, deletionResult } from './queue-deletion.ts'
import { SuspendedConsumers } from './takeover/suspended-consumers.ts'

const TREND_MS = 1_000
/** The heap memory of an open queue without messages, beyond that of a dormant one. */
export const OPEN_QUEUE_BYTES = 9_216

/** The leaders' part of `RoleTable`. */
export interface LeaderEntries {
  readonly openQueues: Map<QueueUid, OpenQueue>
  leader(uid: QueueUid): LocalHandle | undefined
  dormantLeaders(): Iterable<LocalHandle>
  add(uid: QueueUid, handle: LocalHandle): void
  remove(uid: QueueUid, handle: LocalHandle): void
}

/** The part of `DormantQueues` that the open queues need. */
interface Dormancy {
  readonly idBytesByVhost: ReadonlyMap<QueueRecord['vhost'], number>
  readonly visits: { end(queue: LocalQueue): void }
  wake(handle: LocalHandle, dormant: DormantQueue): OpenQueue
  wakeRefusal(record: QueueRecord, purpose: WakePurpose): MemoryRefusal | undefined
  watch(queue: LocalQueue, origin: 'opened' | 'woken'): void
  check(queue: OpenQueue): void
  reviewIds(): void
  all(): Iterable<DormantQueue>
}

interface LocalQueuesOptions {
  readonly nodeId: NodeId
  readonly account: Account
  readonly table: LeaderEntries
  readonly mirrors: Pick<LocalQueueDependencies, 'lead'> & { readonly replicas: ReplicaTable }
  readonly extensionHook: ExtensionHook
  readonly standby: StandbyWriter
  readonly stored: StoredTotals
  readonly refusals: Refusals
  readonly lengthLimits: LengthLimiter
  readonly metadata: MetadataAccess
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  /** Whether the session with a peer is open. */
  readonly isConnected: (node: NodeId) => boolean
  readonly publishing: PublishingDependencies
  readonly publisher: LocalPublisher
  /** Called for a queue that opens with the messages of an earlier leader. */
  readonly claims: { collect(queue: OpenQueue): void }
  /** As in `QueueDirectory`. */
  readonly localHandle: (uid: QueueUid) => LocalHandle | undefined
  readonly transactions?: { transactionAdmissionOf(uid: QueueUid): TransactionAdmission | undefined }
  readonly commits?:
    | ({ opened(queue: CommitQueue): void } & Partial<Pick<CheckDependencies, 'askStaged' | 'askSchedule'>>)
    | undefined
  readonly streams: { readonly standby: Pick<StandbyProgress, 'watchRelease'> }
  /** Not called during construction. */
  readonly dormancy: () => Dormancy
  readonly watchEndings?: WatchEndings
  readonly tracer?: Tracer | undefined
}

export class LocalQueues implements LocalQueueDependencies, HandleDependencies, DormantDependencies, TimedQueues {
  readonly account: Account
  readonly standbyProgress = new StandbyProgress(() => this.#options.streams.standby.watchRelease())
  readonly matcher = new ContentMatcher()
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly lead: LocalQueueDependencies['lead']
  readonly publishing: PublishingDependencies
  readonly publisher: LocalPublisher
  readonly standby: StandbyWriter
  readonly times: QueueTimes
  readonly reservations: IndexReservations
  readonly suspended: SuspendedConsumers
  readonly time: TurnTime
  readonly watchEndings: WatchEndings | undefined
  readonly tracer: Tracer | undefined
  readonly stored: StoredTotals
  readonly refusals: Refusals
  readonly lengthLimits: LengthLimiter
  readonly deduplicating: DeduplicatingExchanges
  readonly idBudget: IdBudget
  readonly setbacks: ClockSetbacks
  readonly extensionHook: ExtensionHook
  readonly history: BindingHistory
  readonly dormantTotals: DormantTotals = { messages: 0, bytes: 0, idBytes: 0 }
  readonly #options: LocalQueuesOptions
  readonly table: LeaderEntries
  readonly #queues: LeaderEntries['openQueues']
  /** The queues that withhold the messages of this turn. */
  readonly #withholding = new Set<QueueUid>()
  /** Likewise, until their sync sets have them. */
  readonly #sharing = new Set<QueueUid>()
  readonly departureListeners: DepartureListener[] = []
  readonly sealed = new SealedUids()
  readonly counts = new NodeCounts()
  #isStopped = false

  constructor(options: LocalQueuesOptions) {
    this.account = options.account
    this.extensionHook = options.extensionHook
    this.messageLog = options.messageLog
    this.turn = options.turn
    this.clock = options.clock
    this.timers = options.timers
    this.log = options.log
    this.lead = (queue, formerMembers) => options.mirrors.lead(queue, formerMembers)
    this.table = options.table
    this.#queues = options.table.openQueues
    this.publishing = options.publishing
    this.watchEndings = options.watchEndings
    this.tracer = options.tracer
    this.publisher = options.publisher
    this.standby = options.standby
    this.time = options.publisher.time
    this.#options = options
    this.times = new QueueTimes(options.clock, options.timers, options.turn.scheduler, this)
    this.reservations = new IndexReservations(options.metadata, options.log)
    this.suspended = new SuspendedConsumers(options)
    this.stored = options.stored
    this.refusals = options.refusals
    this.lengthLimits = options.lengthLimits
    this.deduplicating = new DeduplicatingExchanges(options.metadata, () => {
      for (const queue of this.#queues.values()) queue.admission.prune()
      this.#options.dormancy().reviewIds()
    })
    this.idBudget = new IdBudget(() => this.#idBytes(), options.account, options.log)
    this.setbacks = new ClockSetbacks(() => this.#lastIndexesWithIds())
    this.history = new BindingHistory(options.publishing, (uid) => options.localHandle(uid)?.awake())
    this.counts.trends.sample([], options.clock.nowMs())
    this.#watch()
  }

  transactionAdmissionOf(uid: QueueUid): TransactionAdmission | undefined {
    return this.#options.transactions?.transactionAdmissionOf(uid)
  }

  hasUnfinishedCommand(): boolean {
    return this.#options.metadata.current.unfinished !== undefined
  }

  get disk(): LocalQueueDependencies['disk'] {
    return this.#options.metadata.ownDisk
  }

  isStored(uid: QueueUid): boolean {
    return this.#options.metadata.isStored(uid)
  }

  isDeleted(uid: QueueUid): boolean {
    const { current: metadata } = this.#options.metadata
    return metadata.queueByUid(uid) === undefined && !metadata.mayBeDeclaredLater(uid)
  }

  withholdUntilSafe(uid: QueueUid): void {
    const queue = this.#withholding.has(uid) ? undefined : this.#queues.get(uid)
    if (queue !== undefined) this.#withhold(queue)
  }

  #withhold(queue: LocalQueue): void {
    this.#withholding.add(queue.uid)
    const hold = queue.pump.notes.withholdFrom(queue.nextIndex)
    const flush = (): void => {
      this.#withholding.delete(queue.uid)
      if (!queue.isClosed && !this.#isStopped) this.publisher.whenSafe(queue, () => hold.release())
    }
    this.turn.queueDirty({ isFlushScheduled: false, flush })
  }

  /** Below `min-in-sync` nothing becomes safe, but the queue still delivers, and its next leader is in the sync set. */
  withholdUntilShared(uid: QueueUid): void {
    const queue = this.#sharing.has(uid) ? undefined : this.#queues.get(uid)
    if (queue === undefined) return
    if (needsMajority(queue.record)) this.withholdUntilSafe(uid)
    else this.#withholdForSyncSet(queue)
  }

  #withholdForSyncSet(queue: LocalQueue): void {
    this.#sharing.add(queue.uid)
    const hold = queue.pump.notes.withholdUntilMirrored()
    const flush = (): void => {
      this.#sharing.delete(queue.uid)
      const tracker = new SinglePublish(() => hold.release())
      tracker.expect(0, 1)
      queue.mirrors?.known.await(queue.lastIndex, tracker, 0)
    }
    this.turn.queueDirty({ isFlushScheduled: false, flush })
  }

  /** Opens a queue with the messages that the log recovered, or with those of its replica on this node. */
  open(record: QueueRecord, recovered: RecoveredQueue | undefined, replica: Replica | undefined): OpenQueue {
    const queue = this.#open(new LocalHandle(record, this), { recovered, replica })
    this.#options.dormancy().watch(queue, 'opened')
    if (recovered === undefined && replica === undefined) return queue
    this.#options.commits?.opened(queue.handle.commits)
    this.#options.claims.collect(queue)
    return queue
  }

  /** For `DormantQueues`. */
  reopen(handle: LocalHandle, dormant: DormantQueue): OpenQueue {
    const queue = this.#open(handle, { dormant })
    if (this.#isStopped) queue.stop()
    return queue
  }

  #open(handle: LocalHandle, origin: QueueOrigin): OpenQueue {
    const queue = new LocalQueue(handle, this, origin)
    queue.memory.resizeAdmitted(OPEN_QUEUE_BYTES) // The caller has applied OPENING-2 to OPENING-5.
    this.table.add(queue.uid, handle)
    this.#queues.set(queue.uid, queue)
    queue.reviewIndexes()
    this.turn.scheduler.charge(WORK.queueOpening)
    return queue
  }

  wakeRefusal(record: QueueRecord, purpose: WakePurpose): MemoryRefusal | undefined {
    return this.#options.dormancy().wakeRefusal(record, purpose)
  }

  wake(handle: LocalHandle): OpenQueue {
    if (handle.dormant !== undefined) return this.#options.dormancy().wake(handle, handle.dormant)
    if (handle.hasSteppedDown) return this.#steppedDown(handle.record)
    const deleted = new LocalQueue(handle, this, {})
    deleted.close('queueDeleted')
    return deleted
  }

  /** A closed queue that answers `leaderDown`. It must touch neither the log nor the mirrors, which the replica uses. */
  #steppedDown(record: QueueRecord): OpenQueue {
    const queue = new LocalQueue(this.gone({ ...record, durable: false }), this, {})
    queue.close('leaderDown', true)
    return queue
  }

  /** A handle for a deleted queue. It answers `notFound`, discards publishes, and sends nothing to former mirrors. */
  gone(record: QueueRecord): LocalHandle {
    return new LocalHandle({ ...record, mirrors: [], standby: undefined, extraStandbys: undefined }, this)
  }

  /** This node stops leading the queue, which the caller closes. */
  release(queue: OpenQueue): void {
    if (this.#queues.get(queue.uid) !== queue) return
    this.remove(queue)
    this.times.forget(queue.uid)
    this.counts.forget(queue.uid)
  }

  /** Removes the queue from the open ones. */
  remove(queue: OpenQueue): void {
    const { published, diskWrites } = queue.machine.counts
    this.table.remove(queue.uid, queue.handle)
    this.#queues.delete(queue.uid)
    queue.memory.release()
    this.#options.dormancy().visits.end(queue)
    this.counts.pastPublished += published
    this.counts.pastDiskWrites += diskWrites
  }

  close(queue: OpenQueue, reason: CancelReason): void {
    this.release(queue)
    queue.close(reason)
    const { record, readyWhenClosed: count } = queue
    if (reason === 'queueDeleted' && count > 0)
      this.refusals.record({ cause: reason, outcome: 'drop', queue: record, count })
  }

  deadlineCame(uid: QueueUid): void {
    this.table.leader(uid)?.awake().pump.deadlineCame()
  }

  idleCheckCame(uid: QueueUid): void {
    const queue = this.#queues.get(uid)
    if (queue !== undefined) this.#options.dormancy().check(queue)
  }

  leaseEnded(uid: QueueUid): void {
    const dormant = this.table.leader(uid)?.dormant
    const staysAsleep = dormant !== undefined && this.#cannotExpireYet(dormant)
    if (staysAsleep) this.times.setLease(uid, emptyingCheckMs(dormant.record))
    else this.#options.localHandle(uid)?.awake().leaseEnded()
  }

  #cannotExpireYet({ size, record }: DormantQueue): boolean {
    if (size > 0) return awaitsEmptying(record)
    // The deletion waits for the standby site.
    return isExpiryLossless(record) && this.standbyProgress.isStalledFor(record)
  }

  askStaged(target: QueueRecord, done: (range: StagedRange | undefined) => void): boolean {
    return this.#options.commits?.askStaged?.(target, done) ?? false
  }

  askSchedule(target: QueueRecord, done: (isAwaited: boolean) => void): boolean {
    return this.#options.commits?.askSchedule?.(target, done) ?? false
  }

  renew({ uid, settings }: QueueRecord): void {
    this.times.setLease(uid, settings.expiresMs)
    this.#queues.get(uid)?.leaseRenewed()
  }

  awaitDurable(sequence: number, tracker: ConfirmParts, seqNo: number): void {
    this.publisher.awaitDurable(sequence, tracker, seqNo)
  }

  #idBytes(): IdBytes {
    const byVhost = new Map(this.#options.dormancy().idBytesByVhost)
    for (const { notes, record } of this.#queues.values())
      if (notes.idBytes > 0) byVhost.set(record.vhost, (byVhost.get(record.vhost) ?? 0) + notes.idBytes)
    return { byVhost, otherBytes: this.#options.mirrors.replicas.idBytes }
  }

  *#lastIndexesWithIds(): Iterable<readonly [QueueUid, number]> {
    for (const { uid, notes, lastIndex } of this.#queues.values()) if (notes.idBytes > 0) yield [uid, lastIndex]
    for (const { uid, idBytes, lastIndex } of this.#options.dormancy().all()) if (idBytes > 0) yield [uid, lastIndex]
    yield* this.#options.mirrors.replicas.lastIndexesWithIds()
  }

  refresh(done: () => void): void {
    this.#options.metadata.barrier(done)
  }

  isSwitchingOver(): boolean {
    return this.#options.metadata.current.sites.switchover?.phase === 'paused'
  }

  deleteRecord(
    record: QueueRecord,
    cause: DeletionCause,
    done: (result: Result<void, QueueError>) => void,
    initiator?: Initiator,
  ): void {
    // An auto-delete queue must survive when its consumers go because the node stops.
    if (this.#isStopped) {
      done(fail({ kind: 'leaderDown' }))
      return
    }
    const { vhost, name, uid } = record
    this.#options.metadata.propose(
      { kind: 'deleteQueue', vhost, name, uid, force: false, ...conditionsOf(record, cause) },
      (outcome) => {
        done(deletionResult(outcome, this.table.leader(uid) === undefined))
      },
      { actor: initiator?.actor, cause: initiator?.cause, messages: this.table.leader(uid)?.messageCount },
    )
  }

  #watch(): void {
    afterOnSharedTick(this.timers, TREND_MS, () => {
      if (this.#isStopped) return
      this.counts.trends.sample(this.#queues.values(), this.clock.nowMs())
      for (const queue of this.#queues.values()) queue.reviewIndexes()
      this.#watch()
    })
  }

  /** The application stops. Queues stay as they are in the log. */
  stop(): void {
    this.#isStopped = true
    this.times.stop()
    this.suspended.stop()
    for (const queue of this.#queues.values()) queue.stop()
  }
}
