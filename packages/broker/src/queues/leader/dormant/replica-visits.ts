/**
 * Decides when the dormant replicated queues that this node leads wake for their mirrors, and limits how many are awake
 * (decision 0067). A visit lasts from the opening of a replicated queue until its mirrors have caught up.
 * `DormantReplica` states the rules of the mirrors.
 *
 * VISIT-1 A replicated queue falls asleep only when every member of its sync set has acknowledged its last index, no
 * change to the sync set is pending, and every publish of another node has been answered.
 * VISIT-2 A dormant replicated queue changes no message, and confirms nothing. It wakes as a new leader opens: every
 * mirror starts a replication session, and no acknowledgement from before counts.
 * VISIT-3 A dormant queue wakes for a mirror that runs and can be reached, if that mirror is out of sync, has asked for
 * a session, or has not been compared with this node's messages since a restart or a metadata snapshot.
 * VISIT-4 Those visits begin in slices, and only while few woken queues wait for their mirrors. When many of one vhost
 * do, a publisher on this node that wakes a further queue of that vhost waits too. Another node is never stopped for
 * this, because it publishes for all vhosts: its `WakeWindows` limit the publishes that it has under way.
 * VISIT-5 Only a limited number of queues stays open after a visit merely because of recent use.
 * VISIT-6 A change of leader turns a dormant replica into a dormant queue and the reverse, without opening either.
 * VISIT-7 A confirm does not wait for a mirror outside the sync set, but the visit does. So while many woken queues
 * wait, such a queue answers another node only at the end of its visit, and counts in that node's window until then.
 * VISIT-8 A visit that times out lets another queue wake, which would add to an overload. So the timeout is longer while
 * other visits succeed slowly, and during a metadata command, behind which the changes of sync sets wait.
 * VISIT-9 A queue neither wakes nor stays awake for an excluded mirror that it does not need. That visit follows the
 * readmission.
 */

import { assert, type Clock, type NodeId, present, type QueueUid, type Timers, type VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { FlowGate } from '@warren/resources'
import type { Turn } from '../../../turn.ts'
import type { Visit } from '../local-queue.ts'

/** An open queue with its sessions takes about 16 KB, so this many take 33 MB. */
const WOKEN_MAX = 2048
/** A mirror that does not respond, or a long synchronisation, must not stop the other visits. */
const VISIT_MS_MAX = 5_000
/** VISIT-8. The most by which an overload extends a visit. */
const EXTENSION_MS_MAX = 55_000
/** VISIT-8. A mirror needs some tens of milliseconds for this part of `WOKEN_MAX`. */
const BACKLOG_PART = 1 / 8

/** The part of an open queue that a visit concerns. */
interface VisitedQueue {
  visit: Visit | undefined
  readonly record: Pick<QueueRecord, 'vhost'>
  readonly pins: number
  readonly machine: { readonly consumerCount: number; readonly readyCount: number }
  readonly mirrors: { readonly isAtRest: boolean; readonly hasDrainingMirror: boolean } | undefined
}

export interface VisitOptions {
  readonly clock: Clock
  readonly timers: Timers
  readonly turn: Turn
  readonly dormantAfterMs: number
  readonly stateOf: (node: NodeId) => 'removed' | 'down' | 'running'
  /** Whether the lane to the node is open, and not congested. */
  readonly canReach: (node: NodeId) => boolean
  readonly isLate: (node: NodeId) => boolean
  /** Whether the metadata has applied only some slices of a command. */
  readonly hasUnfinishedCommand: () => boolean
  /** Wakes the queue, if it is still dormant and has that mirror. */
  readonly wakeFor: (uid: QueueUid, mirror: NodeId) => void
}

/** Queues in the order of their requests, each at most once. */
interface DueQueues {
  readonly uids: Set<QueueUid>
  /** Lasts from slice to slice, because a new iterator would have to skip all deleted entries. */
  readonly order: Iterator<QueueUid, undefined>
}

/** The woken queues of one vhost that are being visited. */
interface WokenQueues {
  count: number
  readonly gate: FlowGate
}

export class ReplicaVisits {
  /** A vhost's publishers wait while this many of its woken queues are being visited. Tests lower it. */
  wokenMax = WOKEN_MAX
  readonly #options: VisitOptions
  /** The dormant queues that have to wake, by the mirror that needs them (VISIT-3). */
  readonly #due = new Map<NodeId, DueQueues>()
  /** By excluded mirror, the queues that visit it after its readmission. */
  readonly #postponed = new Map<NodeId, Set<QueueUid>>()
  readonly #wokenByVhost = new Map<VhostName, WokenQueues>()
  #wokenCount = 0
  /** The queues that have stayed open after their visits, since `#keptSinceMs` (VISIT-5). */
  #keptCount = 0
  #keptSinceMs = 0
  /** Until then visits get more time, because a timeout would wake another queue. */
  #overloadedUntilMs = Number.NEGATIVE_INFINITY
  #isScheduled = false
  #isStopped = false

  constructor(options: VisitOptions) {
    this.#options = options
  }

  /** VISIT-5. True if a queue must fall asleep at the end of its visit, although a client has just used it. */
  get isCrowded(): boolean {
    return this.#keptCount >= 2 * this.wokenMax
  }

  /** VISIT-4. True while the broker's own work should wake no further queue. */
  get isFull(): boolean {
    return this.#wokenCount >= this.wokenMax
  }

  /** VISIT-3. The open queue has had a session with each member of its sync set, so their earlier requests are met. */
  fellAsleep(record: QueueRecord): void {
    for (const mirror of record.syncSet) this.#due.get(mirror)?.uids.delete(record.uid)
    this.review(record, 'syncSet')
  }

  /** VISIT-3. The queue has begun dormant, or its record has changed while it is dormant. */
  review({ uid, state, mirrors, syncSet }: QueueRecord, trust: 'syncSet' | 'noMirror'): void {
    if (state !== 'running') return // The queue gets another record when it runs again.
    for (const mirror of mirrors) {
      const isCurrent = trust === 'syncSet' && syncSet.includes(mirror)
      // The start of a node changes the records of the queues that it mirrors.
      if (!isCurrent && this.#options.stateOf(mirror) === 'running') this.request(uid, mirror)
    }
  }

  /** VISIT-3. The mirror needs a replication session with the dormant queue. */
  request(uid: QueueUid, mirror: NodeId): void {
    const known = this.#due.get(mirror)
    const uids = (known?.uids ?? new Set()).add(uid)
    if (known === undefined) this.#due.set(mirror, { uids, order: uids.values() })
    this.#continueSoon()
  }

  /** VISIT-9. A change of the queue's record, which may make it need the mirror, requests the visit again. */
  postpone(uid: QueueUid, mirror: NodeId): void {
    this.#postponed.set(mirror, (this.#postponed.get(mirror) ?? new Set<QueueUid>()).add(uid))
  }

  /** VISIT-9. A periodic retry also forgets the queues that have been deleted, and finds those that need the mirror. */
  #resumePostponed(isRetry: boolean): void {
    for (const [mirror, uids] of this.#postponed) {
      if (!isRetry && this.#options.isLate(mirror)) continue
      this.#postponed.delete(mirror)
      for (const uid of this.#due.get(mirror)?.uids ?? []) uids.add(uid)
      this.#due.set(mirror, { uids, order: uids.values() })
    }
  }

  /** A replicated queue has been opened. */
  begin(queue: VisitedQueue, isWoken: boolean): void {
    const woken = isWoken ? this.#wokenOf(queue.record.vhost) : undefined
    const isBehindMany = (woken?.count ?? 0) >= BACKLOG_PART * this.wokenMax
    queue.visit = { untilMs: this.#options.clock.nowMs() + VISIT_MS_MAX, woken, isBehindMany }
    if (woken === undefined) return

    this.#wokenCount += 1
    woken.count += 1
    if (woken.count >= this.wokenMax) woken.gate.shut() // Publishers that would wake further queues wait.
  }

  #wokenOf(vhost: VhostName): WokenQueues {
    const woken = this.#wokenByVhost.get(vhost) ?? { count: 0, gate: new FlowGate() }
    this.#wokenByVhost.set(vhost, woken)
    return woken
  }

  /** True while the queue's visit continues, because the queue may fall asleep as soon as its mirrors have answered. */
  continues({ visit, mirrors, machine, pins }: VisitedQueue): boolean {
    if (visit === undefined || mirrors === undefined || this.#hasTimedOut(visit)) return false
    const needsConsumers = mirrors.hasDrainingMirror && machine.readyCount > 0
    const staysOpen = machine.consumerCount > 0 || needsConsumers
    return !staysOpen && (pins > 0 || !mirrors.isAtRest)
  }

  /** A visit gets more time during an overload. */
  #hasTimedOut({ untilMs, isBehindMany }: Visit): boolean {
    const nowMs = this.#options.clock.nowMs()
    if (this.#options.hasUnfinishedCommand()) this.#overloadedUntilMs = nowMs + VISIT_MS_MAX
    const isExtended = isBehindMany && nowMs < this.#overloadedUntilMs
    return nowMs >= untilMs + (isExtended ? EXTENSION_MS_MAX : 0)
  }

  /** The queue stays open after its visit. */
  keep(queue: VisitedQueue): void {
    if (queue.visit !== undefined) this.#keptCount += 1
    this.end(queue)
  }

  /** Ends the queue's visit, if it has one. */
  end(queue: VisitedQueue): void {
    const { woken, whenEnded, untilMs = 0 } = queue.visit ?? {}
    queue.visit = undefined
    for (const sendAnswers of whenEnded ?? []) sendAnswers()
    if (woken === undefined) return

    const nowMs = this.#options.clock.nowMs()
    const hasSucceededSlowly = nowMs >= untilMs - VISIT_MS_MAX / 2 && queue.mirrors?.isAtRest === true
    if (hasSucceededSlowly) this.#overloadedUntilMs = nowMs + VISIT_MS_MAX

    assert(woken.count > 0, 'VISIT-4: each counted visit ends once')
    this.#wokenCount -= 1
    woken.count -= 1
    if (woken.gate.isShut || this.#due.size > 0) this.#continueSoon()
  }

  /** Called periodically, because a lane may have opened. */
  tick(): void {
    const { clock, dormantAfterMs, stateOf } = this.#options
    const isNewPeriod = clock.nowMs() - this.#keptSinceMs >= dormantAfterMs
    this.#resumePostponed(isNewPeriod)
    if (isNewPeriod) {
      this.#keptSinceMs = clock.nowMs()
      this.#keptCount = 0
    }

    for (const [vhost, { count, gate }] of this.#wokenByVhost)
      if (count === 0 && !gate.isShut) this.#wokenByVhost.delete(vhost)
    for (const node of this.#due.keys()) if (stateOf(node) === 'removed') this.#due.delete(node)
    if (this.#due.size > 0) this.#continueSoon()
  }

  /** The application stops. */
  stop(): void {
    this.#isStopped = true
  }

  #continueSoon(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#options.timers.soon(() => {
      this.#isScheduled = false
      if (this.#isStopped) return
      for (const { count, gate } of this.#wokenByVhost.values()) if (count < this.wokenMax) gate.open()
      // No mirror can join a sync set during a command, and clients wait for its last slice. A tick resumes the visits.
      if (!this.#options.hasUnfinishedCommand()) this.#wakeSlice()
    })
  }

  /** VISIT-4. Half of the limit is left to the queues that clients wake. */
  #wakeSlice(): void {
    const { turn, stateOf, canReach, wakeFor } = this.#options
    const { scheduler } = turn
    const untilUnits = scheduler.units + scheduler.sliceUnits

    for (const [mirror, { uids, order }] of this.#due) {
      if (stateOf(mirror) !== 'running') continue
      while (uids.size > 0 && canReach(mirror)) {
        if (2 * this.#wokenCount >= this.wokenMax) return
        if (scheduler.units >= untilUnits) {
          this.#continueSoon()
          return
        }

        const uid = present(order.next().value, 'the iterator has passed only deleted entries')
        uids.delete(uid)
        scheduler.charge(1)
        wakeFor(uid, mirror)
      }
      if (uids.size === 0) this.#due.delete(mirror)
    }
  }
}
