/**
 * Restores the queues and streams that this node leads from the standby site (RESORT-2), a few at a time, and repeats
 * each attempt until it succeeds.
 *
 * RESORT-6 A restore waits for the queue's first standby replica until an operator removes that member. Its other standby
 * replicas are used if they are reachable. After a log loss it also waits for every replica that was once in sync,
 * because the standby site may be far behind.
 * RESORT-12 A restore that a forced start has begun waits only a limited time for an unreachable standby member. That
 * member loses nothing: when it follows the new lineage, it saves the messages that the leader may lack (PLAN-1).
 */
import type { StandbyStore } from '@warren/broker'
import { assert, errorMessage, type NodeId, type QueueUid, type Timer } from '@warren/kernel'
import {
  type MetadataEvent,
  partedSourcesOf,
  promotedReplicasOf,
  type QueueRecord,
  standbySourcesOf,
} from '@warren/model'
import type { Dependencies } from './interfaces/dependencies.ts'

/** Each has at most 2 MiB in transit. A small queue needs two round trips, so 300 a second are restored at 50 ms. */
const ACTIVE_MAX = 32
const RETRY_MS = 1_000
/** RESORT-12. As for a repair. A running standby member needs a few seconds to restart in the new lineage. */
const FORCED_PATIENCE_MS = 30_000

interface QueueRestorerOptions extends Dependencies {
  readonly stores: readonly StandbyStore[]
  nextSlice(): Promise<void>
}

export class QueueRestorer {
  readonly #options: QueueRestorerOptions
  readonly #due = new Set<QueueUid>()
  readonly #active = new Set<QueueUid>()
  /** The queues that are due again when the timer fires. */
  readonly #unfinished = new Set<QueueUid>()
  /** The causes of failures that were logged. Thousands of queues usually wait for the same reason. */
  readonly #logged = new Set<string>()
  /** RESORT-12. When a restore first found each standby member unreachable, since it was last reachable. */
  readonly #unreachableSinceMs = new Map<NodeId, number>()
  #timer: Timer | undefined = undefined
  #isStopped = false

  constructor(options: QueueRestorerOptions) {
    this.#options = options
  }

  /** For a start or a metadata snapshot. */
  reconcile(): void {
    for (const queue of this.#options.cluster.current.queuesNotAlone()) this.#consider(queue)
  }

  onEvents(events: readonly MetadataEvent[]): void {
    for (const event of events) if (event.kind === 'queueChanged') this.#consider(event.queue)
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  #consider({ uid, isRestoring, leader }: QueueRecord): void {
    if (isRestoring !== true || leader !== this.#options.self || this.#active.has(uid)) return
    this.#unfinished.delete(uid)
    this.#due.add(uid)
    this.#startDue()
  }

  #startDue(): void {
    for (const uid of this.#due) {
      if (this.#active.size >= ACTIVE_MAX || this.#isStopped) return
      this.#due.delete(uid)
      void this.#attempt(uid)
    }
  }

  async #attempt(uid: QueueUid): Promise<void> {
    assert(!this.#active.has(uid), 'a queue has one restore at a time')
    this.#active.add(uid)
    await this.#options.nextSlice()
    const record = this.#restoring(uid)
    if (record !== undefined) await this.#restore(record).catch((error: unknown) => this.#failed(record, error))
    this.#active.delete(uid)

    if (this.#restoring(uid) !== undefined) this.#retryLater(uid)
    else if (this.#active.size + this.#due.size + this.#unfinished.size === 0) this.#logged.clear()
    this.#startDue()
  }

  async #restore(record: QueueRecord): Promise<void> {
    const { cluster, stores, log } = this.#options
    const { uid, epoch, vhost, name: queue } = record
    const isPromotion = record.restoreCause?.kind === 'promotion'
    const standbys = standbySourcesOf(cluster.current, record).filter((node) => this.#isAwaited(record, node))
    const parted = partedSourcesOf(record)
    const sources = isPromotion ? promotedReplicasOf(record) : [...standbys, ...parted]
    for (const store of stores) await store.restore(record, sources)
    if (this.#restoring(uid)?.epoch !== epoch) return

    await new Promise((resolve) => cluster.propose({ kind: 'finishRestore', uid, epoch }, resolve))
    if (isPromotion || cluster.current.queueByUid(uid)?.state !== 'running') return
    if (parted.length > 0) log.warn('queue restored from its other replicas', { vhost, queue })
    else if (sources.length > 0) log.warn('queue restored from the standby site', { vhost, queue })
    else if (record.restoreCause?.kind === 'forcedStart' && record.standby !== undefined)
      log.warn('standby node unreachable: the queue continues, and gets its messages when it returns', { vhost, queue })
    else log.warn('no standby replica is available: the queue continues without the lost messages', { vhost, queue })
  }

  /** Whether the restore still waits for this standby member. */
  #isAwaited({ standby, restoreCause }: QueueRecord, node: NodeId): boolean {
    const { cluster, clock } = this.#options
    if (cluster.reachable(node)) {
      this.#unreachableSinceMs.delete(node)
      return true
    }
    if (node !== standby) return false
    if (restoreCause?.kind !== 'forcedStart') return true

    const sinceMs = this.#unreachableSinceMs.get(node) ?? clock.nowMs()
    this.#unreachableSinceMs.set(node, sinceMs)
    return clock.nowMs() - sinceMs < FORCED_PATIENCE_MS
  }

  #failed({ uid, vhost, name: queue }: QueueRecord, error: unknown): void {
    const reason = errorMessage(error)
    if (this.#restoring(uid) === undefined || this.#logged.has(reason)) return
    this.#logged.add(reason)
    this.#options.log.warn('cannot restore queues from their other replicas: retrying', { vhost, queue, reason })
  }

  #retryLater(uid: QueueUid): void {
    this.#unfinished.add(uid)
    this.#timer ??= this.#options.timers.after(RETRY_MS, () => {
      this.#timer = undefined
      for (const each of this.#unfinished) this.#due.add(each)
      this.#unfinished.clear()
      this.#startDue()
    })
  }

  /** The queue's record, while this node must restore it. */
  #restoring(uid: QueueUid): QueueRecord | undefined {
    const { cluster, self } = this.#options
    const record = this.#isStopped ? undefined : cluster.current.queueByUid(uid)
    return record?.isRestoring === true && record.leader === self ? record : undefined
  }
}
