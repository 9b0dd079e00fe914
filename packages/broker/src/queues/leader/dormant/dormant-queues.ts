/**
 * Closes the idle queues that this node leads, and wakes them (decision 0066). An open queue takes about 9 KB, and a
 * `DormantQueue` a few hundred bytes. A queue keeps its `LocalHandle` in both states, and dormancy stores nothing and
 * sends nothing to other nodes, unless the queue is replicated: `ReplicaVisits` states the further rules for that case.
 *
 * DORMANT-1 A queue falls asleep only between turns, while it has no consumers, unacknowledged or delayed
 * messages, dead letters, commits or waiting requests. Every holder that outlives a turn has its handle or a pin.
 * DORMANT-2 Waking restores the same messages with the same flags, deadlines and counts, including transient ones.
 * DORMANT-3 A dormant queue accepts a message only if all its settings let it sleep, `admittanceOf` takes the message,
 * and no priority or deduplication id applies to it. Otherwise the queue wakes and decides.
 * DORMANT-4 The log has the same notes for a message that a dormant queue has accepted as for any other, so a restart
 * neither marks it as redelivered nor changes its TTL.
 * DORMANT-5 A dormant queue wakes when a message expires, when it is due to expire itself, and before its messages or
 * ids get other settings.
 * DORMANT-6 A start opens only the queues that have more to do than to hold a small backlog.
 * DORMANT-7 The log's compaction, the limits and the node's totals count the messages of dormant queues.
 */

import type { MetadataAccess } from '@warren/cluster'
import { assert, type LogIndex, type NodeId, present, type QueueUid, type VhostName, WORK } from '@warren/kernel'
import { type QueueRecord, roleOf } from '@warren/model'
import type { MemoryRefusal } from '@warren/resources'
import type { RecoveredQueue } from '@warren/storage'
import type { FormerMembers } from '../../mirror/former-members.ts'
import type { MirrorLeader } from '../../mirror/mirror-leader.ts'
import type { MirrorLane } from '../../mirror/mirrored-queue.ts'
import type { DormantReplica } from '../../mirror/replica/dormant-replica.ts'
import type { SlowPeers } from '../../mirror/slow-peers/slow-peers.ts'
import { DormantQueue } from '../dormant-queue.ts'
import { LocalHandle, type OpenQueue, type WakePurpose } from '../local-handle.ts'
import type { LocalQueue } from '../local-queue.ts'
import type { LocalQueues } from '../local-queues.ts'
import {
  canSleep,
  dormantAfterPromotion,
  dormantAfterRestart,
  dormantAfterStepDown,
  fallAsleep,
  mayOweTokens,
} from './dormant-state.ts'
import { OpenQueueMemory, type RefusalLog } from './open-queue-memory.ts'
import { ReplicaVisits } from './replica-visits.ts'

/** A queue that has woken only for an expiry, a policy or a backup falls asleep again after this time. */
const VISIT_MS = 100
/** A queue is checked this often in each idle time, so it falls asleep after half of that time at the earliest. */
const CHECKS_PER_IDLE_TIME = 2
/** The activity of a queue that could not fall asleep at its last check. It differs from every count. */
const BUSY = -1
/** Under memory pressure, all open queues are checked at most this often. */
const SWEEP_MS = 1_000
/** Moving a queue's check takes as long as dropping this many messages. */
const SWEEP_COST = 32

interface DormancyOptions {
  readonly metadata: MetadataAccess
  /** An idle queue falls asleep within this time. With Infinity, no queue is ever dormant. */
  readonly dormantAfterMs: number
  /** Whether clients of other nodes may still hold messages of the queue from before a restart (CLAIM-1). */
  readonly claims: { concernsPeers(record: QueueRecord): boolean }
  readonly mirrors: { readonly slowPeers: SlowPeers; suspend(mirrors: MirrorLeader): FormerMembers }
  readonly links: { openLane(node: NodeId): MirrorLane | undefined; queueFellAsleep(uid: QueueUid): void }
  readonly resendBuffers: { update(record: QueueRecord): void }
}

export class DormantQueues {
  /** The memory of the deduplication ids of the dormant queues. */
  readonly idBytesByVhost = new Map<VhostName, number>()
  /** How often a queue has fallen asleep, has woken, and has begun dormant with recovered or promoted messages. */
  readonly counts = { sleeps: 0, wakes: 0, recovered: 0, promotions: 0 }
  readonly visits: ReplicaVisits
  size = 0
  readonly #local: LocalQueues
  readonly #options: DormancyOptions
  readonly #memory: OpenQueueMemory
  #sweptAtMs = Number.NEGATIVE_INFINITY

  constructor(local: LocalQueues, options: DormancyOptions, refusedLog: RefusalLog) {
    this.#local = local
    this.#options = options
    this.#memory = new OpenQueueMemory(local.account, refusedLog)
    const { lateness } = options.mirrors.slowPeers
    this.visits = new ReplicaVisits({
      clock: local.clock,
      timers: local.timers,
      turn: local.turn,
      dormantAfterMs: options.dormantAfterMs,
      canReach: (node) => options.links.openLane(node)?.isCongested === false,
      hasUnfinishedCommand: () => options.metadata.current.unfinished !== undefined,
      stateOf: (node) => {
        const member = options.metadata.current.member(node)
        if (member === undefined) return 'removed'
        return member.running ? 'running' : 'down'
      },
      isLate: (node) => lateness.isLate(node),
      wakeFor: (uid, mirror) => {
        const handle = local.table.leader(uid)
        if (handle?.isDormant !== true || handle.record.state !== 'running') return
        if (!handle.record.mirrors.includes(mirror)) return
        if (lateness.excludes(handle.record, mirror)) this.visits.postpone(uid, mirror)
        else handle.awake()
      },
    })
  }

  find(uid: QueueUid): DormantQueue | undefined {
    return this.#local.table.leader(uid)?.dormant
  }

  *all(): Iterable<DormantQueue> {
    for (const { dormant } of this.#local.table.dormantLeaders()) yield present(dormant)
  }

  /** DORMANT-6. Begins to lead a queue without opening it. Undefined if the queue must be opened instead. */
  begin(record: QueueRecord, recovered: RecoveredQueue | undefined): LocalHandle | undefined {
    const local = this.#local
    if (!this.#applies(record) || (recovered !== undefined && this.#options.claims.concernsPeers(record)))
      return undefined

    // The mirrors of a new queue are in its sync set from the start, so their sessions must not wait for a visit.
    if (record.mirrors.length > 0 && record.epochs.length === 0 && recovered === undefined) return undefined
    if (mayOweTokens(record)) return undefined

    const dormant =
      recovered === undefined
        ? new DormantQueue(record, 0 as LogIndex, local)
        : dormantAfterRestart(record, recovered, local)
    if (dormant === undefined) return undefined

    if (dormant.size > 0) this.counts.recovered += 1
    this.visits.review(record, 'noMirror')
    return this.beginWith(dormant)
  }

  /** VISIT-6. The queue for `beginWith`, which takes over the replica's messages. Undefined if it must be opened instead. */
  promote(record: QueueRecord, replica: DormantReplica): DormantQueue | undefined {
    if (!this.#applies(record) || this.#options.claims.concernsPeers(record) || mayOweTokens(record)) return undefined
    const dormant = dormantAfterPromotion(record, replica, this.#local)
    if (dormant === undefined) return undefined

    // A member of the sync set either has the state of the same announcement, or asks for a session (SLEEP-3).
    this.counts.promotions += 1
    this.#reviewMirrors(dormant)
    return dormant
  }

  beginWith(dormant: DormantQueue): LocalHandle {
    const handle = new LocalHandle(dormant.record, this.#local)
    this.#add(handle, dormant)
    this.#local.turn.scheduler.charge(WORK.dormantQueue + dormant.size)
    return handle
  }

  wakeRefusal(record: QueueRecord, purpose: WakePurpose): MemoryRefusal | undefined {
    this.#sweepIfPressed()
    return this.#memory.refusal(record, purpose)
  }

  /** VISIT-6. Another node leads the queue now, and `canStayDormant` is true. Returns this node's replica. */
  stepDown(handle: LocalHandle, record: QueueRecord): DormantReplica {
    const dormant = present(handle.dormant)
    this.#remove(handle, dormant)
    handle.hasSteppedDown = true
    handle.abandonMoves()
    this.#local.times.forget(record.uid)
    this.#local.counts.forget(record.uid)
    return dormantAfterStepDown(record, dormant)
  }

  /** Opens a dormant queue. */
  wake(handle: LocalHandle, dormant: DormantQueue): OpenQueue {
    const { counts, turn } = this.#local
    this.#remove(handle, dormant)
    counts.pastPublished -= dormant.counts.published
    counts.pastDiskWrites -= dormant.counts.diskWrites
    this.counts.wakes += 1

    const queue = this.#local.reopen(handle, dormant)
    counts.trends.resume(queue)
    this.watch(queue, 'woken')
    turn.scheduler.charge(dormant.size)
    return queue
  }

  /** DORMANT-5, VISIT-6. Whether a dormant queue can follow this record, or step down, without waking. */
  canStayDormant(record: QueueRecord): boolean {
    const dormant = this.find(record.uid)
    if (dormant === undefined || !this.#applies(record)) return false
    if (dormant.record.leader === record.leader) return dormant.canFollow(record)

    // Only an open queue passes its messages to the running backups (SNAPSHOT-2).
    const isInBackup = dormant.size > 0 && this.#local.departureListeners.length > 0
    return (dormant.isBlank || dormant.hasSettingsOf(record)) && !isInBackup
  }

  /** The metadata of a dormant queue has changed, and `canStayDormant` is true. */
  follow(handle: LocalHandle, record: QueueRecord, isRestored: boolean): void {
    const dormant = present(handle.dormant)
    handle.record = record
    dormant.follow(record)
    this.#reviewMirrors(dormant)
    if (isRestored) this.visits.review(record, 'noMirror')
  }

  /** A mirror has asked for a replication session (SLEEP-3). */
  sessionWanted(uid: QueueUid, mirror: NodeId): void {
    if (this.find(uid) !== undefined) this.visits.request(uid, mirror)
  }

  /** The sync set may have changed. No member acknowledges anything while the queue is dormant. */
  #reviewMirrors({ record, replication }: DormantQueue): void {
    const incarnationOf = (node: NodeId): number => this.#options.metadata.current.member(node)?.incarnation ?? 0
    replication?.formerMembers.syncSetChanged(record.syncSet, incarnationOf, () => 0)
    this.visits.review(record, 'syncSet')
  }

  /** The queue has been deleted. If it is dormant, its messages are released, or it wakes to report them. */
  deleted(uid: QueueUid): void {
    const handle = this.#local.table.leader(uid)
    const dormant = handle?.dormant
    if (handle === undefined || dormant === undefined) return

    const { messageLog, departureListeners, watchEndings, times, counts, refusals } = this.#local
    const isWatched = departureListeners.length > 0 || watchEndings !== undefined
    if (!dormant.isUpToDate || (isWatched && dormant.size > 0)) {
      handle.awake()
      return
    }

    if (dormant.size > 0)
      refusals.record({ cause: 'queueDeleted', outcome: 'drop', queue: dormant.record, count: dormant.size })
    this.#remove(handle, dormant)
    handle.abandonMoves()
    dormant.forEachMessage((_, position) => messageLog.releaseFrom(uid, position))
    messageLog.releaseQueue(uid)
    times.forget(uid)
    counts.forget(uid)
  }

  /** A deduplicating exchange was declared or deleted, so the queues with ids wake soon and forget the obsolete ones. */
  reviewIds(): void {
    const { times, clock, dormantTotals } = this.#local
    if (dormantTotals.idBytes === 0) return
    for (const { uid, idCount } of this.all()) if (idCount > 0) times.setDeadline(uid, clock.nowMs())
  }

  /** The application stops. */
  stop(): void {
    this.#memory.stop()
    this.visits.stop()
    for (const handle of this.#local.table.dormantLeaders()) handle.abandonMoves()
  }

  /** Starts to watch a queue that has just been opened. */
  watch(queue: LocalQueue, origin: 'opened' | 'woken'): void {
    queue.checkedActivity = queue.activity
    if (queue.mirrors !== undefined && this.#applies(queue.record)) this.visits.begin(queue, origin === 'woken')
    if (!roleOf(queue.record.name).isInternal) this.#checkAfter(queue, this.#memory.isPressed ? 0 : VISIT_MS)
    this.#sweepIfPressed()
  }

  /** Lets the queue fall asleep if it has had nothing to do since its last check, or at once under memory pressure. */
  check(queue: OpenQueue): void {
    const isIdle = this.#applies(queue.record) && canSleep(queue)
    const activity = isIdle ? queue.activity : BUSY
    const isCrowdedOut = queue.visit !== undefined && this.visits.isCrowded
    if (isIdle && (activity === queue.checkedActivity || isCrowdedOut || this.#memory.isPressed)) {
      this.#sleep(queue)
      return
    }

    if (this.visits.continues(queue)) {
      this.#checkAfter(queue, VISIT_MS)
      return
    }

    this.visits.keep(queue)
    queue.checkedActivity = activity
    // Under pressure the intervals double, starting from a millisecond.
    const openMs = this.#local.clock.nowMs() - queue.openedAtMs
    this.#checkAfter(queue, this.#memory.isPressed ? Math.max(1, openMs) : Number.POSITIVE_INFINITY)
  }

  #checkAfter({ uid }: LocalQueue, maxMs: number): void {
    const { dormantAfterMs } = this.#options
    if (dormantAfterMs === Number.POSITIVE_INFINITY) return
    this.#local.times.setIdleCheck(uid, Math.min(maxMs, dormantAfterMs / CHECKS_PER_IDLE_TIME))
  }

  /** OPENING-1. Brings the checks of all open queues forward. No queue falls asleep during this call (DORMANT-1). */
  #sweepIfPressed(): void {
    const { clock, times, turn } = this.#local
    const isEnabled = this.#options.dormantAfterMs !== Number.POSITIVE_INFINITY
    if (!isEnabled || !this.#memory.isPressed || clock.nowMs() < this.#sweptAtMs + SWEEP_MS) return
    this.#sweptAtMs = clock.nowMs()

    turn.eachInSlices([...this.#local.table.openQueues.keys()], SWEEP_COST, (uid) => times.setIdleCheck(uid, 0))
  }

  /** Other components keep the few internal queues open. */
  #applies(record: QueueRecord): boolean {
    return !roleOf(record.name).isInternal && this.#options.dormantAfterMs !== Number.POSITIVE_INFINITY
  }

  #sleep(queue: OpenQueue): void {
    const local = this.#local
    const { handle } = queue
    local.counts.trends.suspend(queue)
    local.remove(queue)
    const dormant = fallAsleep(queue, local, (mirrors) => this.#options.mirrors.suspend(mirrors))
    handle.queue = undefined
    this.#add(handle, dormant)

    this.visits.fellAsleep(queue.record)
    this.#options.links.queueFellAsleep(queue.uid) // The sessions with other nodes must not refer to the ended queue.
    this.#options.resendBuffers.update(queue.record)
    this.counts.sleeps += 1
    local.turn.scheduler.charge(WORK.dormantQueue + dormant.size)
  }

  #add(handle: LocalHandle, dormant: DormantQueue): void {
    assert(handle.queue === undefined && handle.dormant === undefined, 'DORMANT-7: a queue is counted in one form only')
    handle.dormant = dormant
    this.#local.table.add(handle.uid, handle)
    this.#count(dormant, 1)
    this.#local.times.setDeadline(handle.uid, dormant.deadlineMs)
  }

  #remove(handle: LocalHandle, dormant: DormantQueue): void {
    assert(handle.dormant === dormant, 'DORMANT-7: only a counted queue is subtracted')
    handle.dormant = undefined
    this.#local.table.remove(handle.uid, handle)
    this.#count(dormant, -1)
  }

  /** Adds a dormant queue's messages to the node's totals, or subtracts them. */
  #count({ record, size, storedBytes, idBytes }: DormantQueue, sign: 1 | -1): void {
    const totals = this.#local.dormantTotals
    this.size += sign
    totals.messages += sign * size
    totals.bytes += sign * storedBytes
    totals.idBytes += sign * idBytes
    if (size > 0) this.#local.counts.dormantBacklogs.count(record, sign)
    if (idBytes === 0) return

    const vhostBytes = (this.idBytesByVhost.get(record.vhost) ?? 0) + sign * idBytes
    if (vhostBytes === 0) this.idBytesByVhost.delete(record.vhost)
    else this.idBytesByVhost.set(record.vhost, vhostBytes)
  }
}
