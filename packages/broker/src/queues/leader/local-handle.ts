/**
 * The handle of a queue that this node leads. It stays the same while the queue falls asleep and wakes, so routes,
 * deliveries and commits may keep it for as long as this node leads the queue, without keeping the open queue in memory.
 *
 * A dormant queue reports its figures and accepts plain messages as it is. Every other request wakes it first.
 */

import { fail, type LogIndex, type MessageRef, ok, type QueueUid, type Result, WORK } from '@warren/kernel'
import { isExpiryLossless, type QueueRecord } from '@warren/model'
import type { MachineOutcome } from '@warren/queue'
import { type MemoryRefusal, memoryRefusalText } from '@warren/resources'
import type { PublishingDependencies } from '../../publishing/internal-publisher.ts'
import type {
  BrowsedPage,
  ConsumeOptions,
  ConsumerFacts,
  ConsumerHandle,
  DeleteOptions,
  QueueError,
  QueueOperations,
  QueueStatistics,
} from '../../queue-operations.ts'
import type { NodeCounts } from '../../statistics/node-counts.ts'
import type { TurnTime } from '../../turn.ts'
import { MessageMover } from './browsing/message-mover.ts'
import { CommitQueue } from './commit-queue.ts'
import type { GetDone } from './consumer-registry.ts'
import type { DormantQueue } from './dormant-queue.ts'
import type { HandleOf } from './handle-of.ts'
import { AdmittedTargets, type LocalPublisher } from './local-publisher.ts'
import type { LocalQueue } from './local-queue.ts'
import type { LocalStatistics } from './pump/queue-statistics.ts'

type Done<Value> = (result: Result<Value, QueueError>) => void

/** A queue with its whole handle. The queue's own parts see only `HandleOf`. */
export type OpenQueue = LocalQueue<LocalHandle>

/** `consume`: for a subscription or a get, which may keep the queue open for a long time. */
export type WakePurpose = 'publish' | 'consume'

/** One object serves all handles of the node. */
export interface HandleDependencies {
  readonly publisher: LocalPublisher
  readonly publishing: PublishingDependencies
  readonly counts: NodeCounts
  readonly time: TurnTime
  /** Opens the handle's queue. The result is closed if the queue was deleted while it was dormant. */
  wake(handle: LocalHandle): OpenQueue
  /** Undefined if the memory of the open queues allows this queue to wake. */
  wakeRefusal(record: QueueRecord, purpose: WakePurpose): MemoryRefusal | undefined
  /** The queue is in use, so its `x-expires` period starts again. */
  renew(record: QueueRecord): void
}

export class LocalHandle implements QueueOperations, HandleOf<LocalQueue> {
  readonly kind = 'local'
  record: QueueRecord
  /**
   * At most one of `queue` and `dormant` is defined. Neither is if the queue was deleted, or has stepped down, while
   * dormant.
   */
  queue: OpenQueue | undefined = undefined
  dormant: DormantQueue | undefined = undefined
  /** Another node has become the leader while the queue was dormant. */
  hasSteppedDown = false
  readonly #dependencies: HandleDependencies
  #commits: CommitQueue | undefined = undefined
  #mover: MessageMover | undefined = undefined

  constructor(record: QueueRecord, dependencies: HandleDependencies) {
    this.record = record
    this.#dependencies = dependencies
  }

  get role(): 'leader' {
    return 'leader'
  }
  get isDormant(): boolean {
    return this.dormant !== undefined
  }
  get uid(): QueueUid {
    return this.record.uid
  }
  get isDown(): boolean {
    return false
  }
  get takesPublishes(): boolean {
    return true
  }
  get readyCount(): number {
    return this.queue?.readyCount ?? this.dormant?.size ?? 0
  }
  get storedBytes(): number {
    return (this.queue ?? this.dormant)?.storedBytes ?? 0
  }
  /** The messages that a deletion would remove. It does not wake the queue. */
  get messageCount(): number {
    if (this.queue === undefined) return this.dormant?.size ?? 0
    const { machine, pump } = this.queue
    return machine.readyCount + machine.unackedCount + machine.delayed.size + pump.blockedDeadLetterCount
  }
  /** Hot. As in `Admission`. */
  get isLoading(): boolean {
    return this.queue?.admission.isLoading === true
  }
  /** The queue has been deleted, or has another leader. */
  get isClosed(): boolean {
    return this.queue?.isClosed ?? this.dormant === undefined
  }

  /** The open queue. It may fall asleep in any later turn, so a caller keeps it only with one of its `pins`. */
  awake(): OpenQueue {
    return this.queue ?? this.#dependencies.wake(this)
  }

  /** OPENING-2. As `awake`, for a client's request, which is refused if the vhost has no memory for the open queue. */
  awakeFor(purpose: WakePurpose): Result<OpenQueue, QueueError> {
    const refusal = this.dormant === undefined ? undefined : this.#dependencies.wakeRefusal(this.record, purpose)
    if (refusal === undefined) return ok(this.awake())
    return fail({ kind: 'unavailable', text: memoryRefusalText(refusal), memory: refusal })
  }

  /**
   * OPENING-5. As `awake`, for another node's publish to a replicated queue. It is never refused, because it may repeat a
   * publish that the queue already has.
   */
  awakeForPeer(): OpenQueue {
    const woken = this.awakeFor('publish')
    if (woken.ok) return woken.value

    this.#dependencies.publishing.account.node.vhost(this.record.vhost).beginQueueOverrun()
    return this.awake()
  }

  /** Hot. Asks the queue whether it accepts the message, and adds the answer to `targets`. */
  admitTo(targets: AdmittedTargets, message: MessageRef, isConfirmed: boolean): void {
    const { queue } = this
    if (queue !== undefined) targets.add(queue, queue.admit(message, isConfirmed))
    else this.#admitWhileDormant(targets, message, isConfirmed)
  }

  #admitWhileDormant(targets: AdmittedTargets, message: MessageRef, isConfirmed: boolean): void {
    const { counts, time } = this.#dependencies
    if (this.dormant !== undefined) counts.activity.published(this.uid, time.wholeMs)
    // A publish must not be confirmed for a queue that has expired.
    const isSealed = this.dormant === undefined && isExpiryLossless(this.record)
    const answer = isSealed || this.hasSteppedDown ? 'refused' : this.dormant?.admit(message, isConfirmed, targets)
    if (answer === undefined || answer === 'discarded') return

    if (answer === 'taken') {
      targets.addDormant(this)
      return
    }

    const queue = answer === 'mustWake' ? this.#wakeForPublish(targets, message, isConfirmed) : undefined
    if (queue !== undefined) {
      const wakeGate = queue.visit?.woken?.gate
      if (wakeGate?.isShut === true) targets.wakeGate = wakeGate
      targets.add(queue, queue.admit(message, isConfirmed))
      return
    }
    this.dormant?.countRefusal(message)
    if (answer === 'mustWake') return // `#wakeForPublish` has added the refusal.
    const refusal = this.hasSteppedDown ? undefined : this.dormant?.refusalOf(message, isConfirmed)
    targets.addRefusal(refusal ?? { cause: this.hasSteppedDown ? 'leaderChanged' : 'queueDeleted', queue: this.record })
  }

  /** OPENING-2 to OPENING-5. Undefined if the publish is refused. */
  #wakeForPublish(targets: AdmittedTargets, message: MessageRef, isConfirmed: boolean): OpenQueue | undefined {
    const woken = this.awakeFor('publish')
    if (woken.ok) return woken.value
    const isBrokerWork = message.isDeadLetter || message.isCommitted
    if (isConfirmed && !isBrokerWork) {
      const limit = woken.error.kind === 'unavailable' ? woken.error.text : undefined
      targets.addRefusal({ cause: 'memoryLimit', queue: this.record, limit })
      return undefined
    }

    const vhost = this.#dependencies.publishing.account.node.vhost(this.record.vhost)
    const canBlockPublisher = targets.canBlock && !isBrokerWork
    if (!canBlockPublisher) vhost.beginQueueOverrun()
    const queue = this.awake()
    if (canBlockPublisher) targets.memoryGate = vhost.account.gateIfFull('queue')
    return queue
  }

  consume(options: ConsumeOptions, done: Done<ConsumerHandle>): void {
    const woken = this.awakeFor('consume')
    if (woken.ok) woken.value.consume(options, done)
    else done(woken)
  }

  /** `isWanted` says whether the client still waits when the queue is able to answer. */
  get(noAck: boolean, done: GetDone, isWanted?: () => boolean): void {
    const woken = this.awakeFor('consume')
    if (woken.ok) woken.value.get(noAck, done, isWanted)
    else done(woken)
  }

  countGotNoAck(): void {
    this.awake().countGotNoAck()
  }

  /** Hot. A dormant queue has no unacknowledged message, so it ignores settlements. */
  settle(index: LogIndex, outcome: MachineOutcome): void {
    this.queue?.settle(index, outcome)
  }

  /** Hot. As `settle` with `ack` for the first `count` of `indexes`. */
  acknowledge(indexes: Float64Array, count: number): void {
    this.queue?.consumerRegistry.acknowledge(indexes, count)
  }

  takeBack(indexes: Float64Array): void {
    this.queue?.takeBack(indexes)
  }

  deliverNow(): void {
    this.queue?.deliverNow()
  }

  /** See `LocalQueue.annotate`. */
  annotate(index: LogIndex, annotations: Buffer): void {
    this.awake().annotate(index, annotations)
  }

  isSameAs(other: QueueOperations): boolean {
    return other === this
  }

  purge(done: Done<number>): void {
    this.awake().purge(done)
  }

  delete(options: DeleteOptions, done: Done<number>): void {
    this.awake().delete(options, done)
  }

  browse(from: number, max: number, done: Done<BrowsedPage>): void {
    this.awake().browse(from, max, done)
  }

  statistics(done: Done<QueueStatistics>): void {
    if (this.dormant?.isUpToDate === true) done(ok(this.dormant.numbers()))
    else this.awake().statistics(done)
  }

  declared(done: Done<QueueStatistics>): void {
    if (this.dormant?.isUpToDate !== true) {
      this.awake().declared(done)
      return
    }
    this.#dependencies.renew(this.record)
    done(ok(this.dormant.numbers()))
  }

  consumers(done: Done<readonly ConsumerFacts[]>): void {
    if (this.dormant === undefined) this.awake().consumers(done)
    else done(ok([]))
  }

  /** The current statistics, without making pending deliveries first. */
  numbers(): LocalStatistics {
    return (this.dormant ?? this.awake()).numbers()
  }

  /** The mean size of the ready messages. */
  estimateNextBytes(): number {
    return (this.queue ?? this.dormant)?.estimateNextBytes() ?? 0
  }

  get commits(): CommitQueue {
    this.#commits ??= new CommitQueue(this, this.#dependencies.publisher)
    return this.#commits
  }

  /** Whether the message belongs to a commit that is not safe yet. */
  isConcealed(index: LogIndex): boolean {
    return this.#commits?.isConcealed(index) === true
  }

  get mover(): MessageMover {
    this.#mover ??= new MessageMover(this, this.#dependencies.publishing)
    return this.#mover
  }

  /** The queue has closed, or the application stops. */
  abandonMoves(): void {
    this.#mover?.close()
  }
}

export const handleOf = ({ handle }: OpenQueue): LocalHandle => handle

/** Returns the work that a queue adds to a publish of this message by being dormant. */
export function publishUnitsOf(message: MessageRef): (queue: LocalHandle) => number {
  const publish = new AdmittedTargets()
  return ({ dormant }) => {
    if (dormant === undefined) return 0
    return dormant.wakesFor(message, publish) ? WORK.queueOpening + dormant.size : WORK.dormantTarget
  }
}
