/** The queues that this node leads, as far as they have something to do, and what they need from around them. */
import type { MetadataAccess } from '@warren/cluster'
import { type Clock, fail, type Log, type NodeId, type QueueUid, type Result, type Timers } from '@warren/kernel'
import { FENCED_DELETIONS, type QueueRecord } from '@warren/model'
import type { MessageLog, RecoveredQueue } from '@warren/storage'
import type { ConfirmParts } from '../../confirm-parts.ts'
import type { LimitTable } from '../../limits/limit-table.ts'
import { LengthLimits } from '../../limits/owner-lengths.ts'
import { BindingHistory } from '../../publishing/binding-history.ts'
import type { PublishingDependencies } from '../../publishing/internal-publisher.ts'
import type { CancelReason, QueueError } from '../../queue-operations.ts'
import { NodeCounts } from '../../statistics/node-counts.ts'
import type { Tracer } from '../../tracing/tracer.ts'
import type { Turn } from '../../turn.ts'
import type { TurnTime } from '../../turn-time.ts'
import { DeduplicatingExchanges } from '../deduplication/deduplicating-exchanges.ts'
import { IdBudget } from '../deduplication/id-budget.ts'
import type { MirrorLeader } from '../mirror/mirror-leader.ts'
import type { Replica } from '../mirror/replica.ts'
import type { Room } from './admission.ts'
import type { LocalPublisher } from './local-publisher.ts'
import { LocalQueue, type LocalQueueDependencies } from './local-queue.ts'
import type { WatchEndings } from './pump/machine-host.ts'
import { QueueTimes, type TimedQueues } from './pump/queue-times.ts'
import type { DeletionCause } from './queue-deletion.ts'
import { conditionsOf, deletionResult } from './queue-deletion.ts'

const TREND_MS = 1_000

export interface LocalQueuesOptions {
  readonly nodeId: NodeId
  readonly limits: LimitTable
  readonly metadata: MetadataAccess
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  /** The mirrors of a queue that has some. */
  readonly lead: (queue: LocalQueue) => MirrorLeader
  readonly publishing: PublishingDependencies
  readonly publisher: LocalPublisher
  /** Called for a queue that opens with the messages of an earlier leader. */
  readonly collectClaims: (queue: LocalQueue) => void
  /** Opens the queue, if it leads here. */
  readonly openQueue: (uid: QueueUid) => LocalQueue | undefined
  readonly watchEndings?: WatchEndings
  readonly tracer?: Tracer | undefined
}

export class LocalQueues implements LocalQueueDependencies, TimedQueues {
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly lead: (queue: LocalQueue) => MirrorLeader
  readonly publishing: PublishingDependencies
  readonly times: QueueTimes
  readonly time: TurnTime
  readonly watchEndings: WatchEndings | undefined
  readonly tracer: Tracer | undefined
  readonly room: Room
  readonly deduplicating: DeduplicatingExchanges
  readonly idBudget: IdBudget
  readonly history: BindingHistory
  readonly #publisher: LocalPublisher
  readonly #collectClaims: (queue: LocalQueue) => void
  readonly #metadata: MetadataAccess
  readonly #opened: (uid: QueueUid) => LocalQueue | undefined
  readonly #queues = new Map<QueueUid, LocalQueue>()
  readonly counts = new NodeCounts()
  #isStopped = false

  constructor(options: LocalQueuesOptions) {
    this.messageLog = options.messageLog
    this.turn = options.turn
    this.clock = options.clock
    this.timers = options.timers
    this.log = options.log
    this.lead = options.lead
    this.publishing = options.publishing
    this.watchEndings = options.watchEndings
    this.tracer = options.tracer
    this.time = options.publisher.time
    this.#publisher = options.publisher
    this.#collectClaims = options.collectClaims
    this.times = new QueueTimes(options.clock, options.timers, this)
    this.room = new LengthLimits({ ...options, queues: () => this.all() })
    this.deduplicating = new DeduplicatingExchanges(options.metadata, () => {
      for (const queue of this.all()) queue.admission.prune()
    })
    this.idBudget = new IdBudget(() => this.#idCount(), options.log)
    this.#metadata = options.metadata
    this.#opened = options.openQueue
    this.history = new BindingHistory(options.publishing, options.openQueue)
    this.#watch()
  }

  find(uid: QueueUid): LocalQueue | undefined {
    return this.#queues.get(uid)
  }

  all(): Iterable<LocalQueue> {
    return this.#queues.values()
  }

  uids(): Iterable<QueueUid> {
    return this.#queues.keys()
  }

  /** With what the log has recovered of it, or the replica that it was here until now. */
  open(record: QueueRecord, recovered: RecoveredQueue | undefined, replica: Replica | undefined): LocalQueue {
    const queue = new LocalQueue(record, this, recovered, replica)
    this.#queues.set(record.uid, queue)
    if (recovered !== undefined || replica !== undefined) this.#collectClaims(queue)
    return queue
  }

  /** One that has been deleted: answers that it is gone, and lets messages vanish. Mirrors that it had hear nothing of it. */
  gone(record: QueueRecord): LocalQueue {
    const queue = new LocalQueue({ ...record, mirrors: [] }, this, undefined)
    queue.close('queueDeleted')
    return queue
  }

  /** It is not one of them any more. */
  release(queue: LocalQueue): void {
    if (!this.#queues.delete(queue.uid)) return
    const { published, diskWrites } = queue.numbers()
    this.counts.pastPublished += published
    this.counts.pastDiskWrites += diskWrites
    this.times.forget(queue.uid)
    this.counts.trends.forget(queue.uid)
  }

  close(queue: LocalQueue, reason: CancelReason): void {
    this.release(queue)
    queue.close(reason)
  }

  deadlineCame(uid: QueueUid): void {
    this.#queues.get(uid)?.pump.deadlineCame()
  }

  leaseEnded(uid: QueueUid): void {
    this.#opened(uid)?.leaseEnded()
  }

  renew({ uid, settings }: QueueRecord): void {
    this.times.setLease(uid, settings.expiresMs)
  }

  awaitDurable(sequence: number, tracker: ConfirmParts, seqNo: number): void {
    this.#publisher.awaitDurable(sequence, tracker, seqNo)
  }

  awaitId(): void {
    this.#publisher.hasId = true
  }

  #idCount(): number {
    let count = 0
    for (const queue of this.#queues.values()) count += queue.admission.idCount
    return count
  }

  refresh(done: () => void): void {
    this.#metadata.barrier(done)
  }

  deleteRecord(record: QueueRecord, cause: DeletionCause, done: (result: Result<void, QueueError>) => void): void {
    // Consumers that go because the node stops take no auto-delete queue with them.
    if (this.#isStopped) {
      done(fail({ kind: 'ownerDown' }))
      return
    }
    const { vhost, name, uid } = record
    const isFenced = this.#metadata.metadata.featureFlags.has(FENCED_DELETIONS.name)
    const conditions = isFenced ? conditionsOf(record, cause) : {}
    this.#metadata.propose({ kind: 'deleteQueue', vhost, name, uid, force: false, ...conditions }, (outcome) => {
      done(deletionResult(outcome, !this.#queues.has(uid)))
    })
  }

  #watch(): void {
    this.timers.after(TREND_MS, () => {
      if (this.#isStopped) return
      this.counts.trends.sample(this.#queues.values(), this.clock.nowMs())
      this.#watch()
    })
  }

  /** The application stops. Queues stay as they are in the log. */
  stop(): void {
    this.#isStopped = true
    this.times.stop()
    for (const queue of this.#queues.values()) queue.stop()
  }
}
