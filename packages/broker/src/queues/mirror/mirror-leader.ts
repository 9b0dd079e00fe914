/**
 * The leader's side of replication (decision 0011). It tracks each mirror's progress, and the index that the whole sync
 * set has. Confirms go no further than that index, because any member of the sync set may be the next leader.
 * `ReplicationSessions` writes the records to the mirrors, and `SyncSetChanges` proposes changes to the sync set.
 *
 * MIRROR-1 `safe` is the lowest index that the members of the sync set have acknowledged. This includes mirrors whose
 * addition has been proposed. A mirror whose removal has been proposed counts until the removal is committed.
 * MIRROR-2 A publish is confirmed only when it is safe. Publishes that still wait when this leader closes are failed,
 * which means that their outcome is unknown. If the queue was deleted, they are confirmed.
 * MIRROR-3 A mirror is proposed for the sync set only when it has every message of the queue, including all that were
 * confirmed without it.
 * MIRROR-4 An answer does not count for a replica that was recreated, or whose node has restarted: each answer names
 * its replication session.
 * MIRROR-5 In a quorum queue nothing becomes safe while fewer than a majority of the replicas are in sync.
 * MIRROR-6 A planned change of leader takes the former leader out of the sync set until it has compared its messages.
 * If that costs a queue its majority or its `min-in-sync`, at once or because another mirror leaves meanwhile, publishes
 * wait by MIRROR-5 instead of being refused.
 * MIRROR-7 While a converted queue cannot form its group (QUORUM-4), its publishes are refused, and those that wait are
 * failed.
 * MIRROR-8 Restarted mirrors rejoin many queues over minutes, and a dormant queue only when it wakes. So for a limited
 * time after a quorum queue has opened or woken, or one of its mirrors has restarted, it accepts publishes if a majority
 * of its replicas is running and reachable. They wait by MIRROR-5, like those in transit when a majority is lost.
 * That time ends as soon as a majority is in sync and no mirror is still rejoining, so the queue refuses publishes at once
 * if it loses that majority.
 * It begins again if the queue loses its majority while it has an excluded mirror to readmit (LATE-5).
 * MIRROR-9 A queue's first mirror joins the sync set only after the last publish that was sent without an epoch, and has
 * that message (`PublishFence`). No node could send such a publish again if the queue moved.
 *
 * If a mirror crashes, confirms wait until its removal from the sync set is committed. If the leader crashes, the
 * metadata promotes a member of the sync set, which has every confirmed message by MIRROR-1.
 */

import { assert, type LogIndex, type NodeId } from '@warren/kernel'
import {
  cannotForm,
  completeReplicas,
  isBelowMinimum,
  isJustPromoted,
  isOfGroup,
  mayConfirm,
  needsMajority,
  type QueueRecord,
  replicasMin,
} from '@warren/model'
import { type IndexRuns, MirrorProgress, type Producer } from '@warren/queue'
import type { ConfirmParts } from '../../confirm-parts.ts'
import { SafeIndex } from '../../pending-parts.ts'
import type { Note } from '../records/notes/note-kinds.ts'
import { isRebuiltAfterSiteChange } from '../records/notes/standby-notes.ts'
import { type FormerMember, FormerMembers } from './former-members.ts'
import { isBackedUp, type MirroredQueue, type MirrorLeaderHost } from './mirrored-queue.ts'
import { ReplicationSessions } from './replication-sessions.ts'
import type { TimedLeader } from './slow-peers/peer-lateness.ts'
import { ackTimeoutMs, keepsProgress, mayGetUnfenced, SyncSetChanges } from './sync-set-changes.ts'

/** MIRROR-8. As long as the longest visit (VISIT-8). Later publishes are refused until the queue has its majority. */
const REJOIN_MS_MAX = 60_000

/** The state that outlasts the dormancy of a queue. */
export interface MirrorHistory {
  readonly formerMembers: FormerMembers
  /** No replication session has had a higher number. */
  readonly lastSession: number
}

/** As `SessionBacklogs` (ROUNDS-2). */
interface TimeoutExtensions {
  review(node: NodeId, phase: MirrorProgress['phase']): number
}

export class MirrorLeader implements TimedLeader {
  /** A planned move has taken the former leader out of the sync set. Publishes wait for its return. */
  awaitsFormerLeader = false
  /** A converted queue cannot form its group, so its publishes are refused. */
  cannotForm = false
  /** The index that the sync set has, even without a majority (MIRROR-5). Delivery watermarks wait for it. */
  readonly known = new SafeIndex()
  /** The queue's last index when it opened, or got its first mirror. */
  readonly startIndex: number
  readonly #safe = new SafeIndex()
  readonly #queue: MirroredQueue
  readonly #host: MirrorLeaderHost
  readonly #mirrors = new Map<NodeId, MirrorProgress>()
  readonly #changes: SyncSetChanges
  readonly #sessions: ReplicationSessions
  readonly #formerMembers: FormerMembers
  /** The leader that has handed the queue over. The record's `epochs` lack it if it was the queue's first leader. */
  readonly #predecessor: NodeId | undefined
  /** The record's `mirrorsChangedAt` at the last `update`. */
  #mirrorsChangedAt = 0
  /** Until then, publishes wait for restarted mirrors instead of being refused. */
  #rejoinUntilMs = 0
  /** Whether enough replicas have been in sync since that time began. Only then may an excluded mirror restart it. */
  #hasReachedMinimum = false
  /** Only the first message after an acknowledgement is offered to `PeerLateness`. */
  #offersSample = true
  /** Whether new mirrors are synchronised without an operator's command. */
  #isAutomatic = false
  #isClosed = false

  constructor(queue: MirroredQueue, host: MirrorLeaderHost, history?: MirrorHistory) {
    this.#queue = queue
    this.#host = host
    this.startIndex = queue.lastIndex
    this.#predecessor = isJustPromoted(queue.record) ? queue.record.mirrors.at(-1) : undefined
    const mayGrow = (): boolean => this.#mayGrow()
    this.#changes = new SyncSetChanges(queue, host.propose, () => this.#advance(), host.slowPeers.lateness, mayGrow)
    this.#sessions = new ReplicationSessions(queue, host, this.#mirrors, this.#changes)
    this.#sessions.lastNumber = history?.lastSession ?? 0
    this.#formerMembers = history?.formerMembers ?? new FormerMembers()
    this.update()
  }

  get record(): QueueRecord {
    return this.#queue.record
  }

  /** Every member of the sync set has everything up to this index. */
  get safe(): number {
    return this.#safe.value
  }

  /** The mirrors that have left this leader's sync set. */
  get formerMembers(): readonly FormerMember[] {
    return this.#formerMembers.all
  }

  /** True if the queue's move waits, because an operator has cancelled the synchronisation of the new replica. */
  get isMovePaused(): boolean {
    const { move } = this.#queue.record
    const progress = move === undefined ? undefined : this.#mirrors.get(move.to)
    return progress?.phase === 'draining' && progress.isWanted === false
  }

  /** The fewest messages sent to any mirror that is being synchronised. Undefined if none is. */
  get syncedCount(): number | undefined {
    const counts = Array.from(this.#mirrors.values()).flatMap(({ syncedCount }) => syncedCount ?? [])
    return counts.length === 0 ? undefined : Math.min(...counts)
  }

  /** The index at which the queue last fell asleep, or 0. No confirm relies on it (VISIT-2). */
  get dormantIndex(): number {
    return this.#formerMembers.dormantIndex
  }

  /** True if a mirror waits for an operator's command or for capacity, or until the messages that it lacks have been consumed. */
  get hasDrainingMirror(): boolean {
    return Array.from(this.#mirrors.values()).some(({ phase }) => phase === 'draining')
  }

  /** MIRROR-6, MIRROR-8. For a queue with too few replicas in sync: whether publishes wait instead of being refused. */
  get expectsMajority(): boolean {
    const { record } = this.#queue
    const isEarly = this.#host.clock.nowMs() < this.#rejoinUntilMs
    if (!needsMajority(record)) return this.awaitsFormerLeader && isEarly
    if (this.awaitsFormerLeader || !isEarly) return this.awaitsFormerLeader

    const isReachable = (node: NodeId): boolean => this.#host.isRunning(node) && this.#host.lane(node) !== undefined
    return (
      1 + record.mirrors.filter((node) => isOfGroup(record, node) && isReachable(node)).length >= replicasMin(record)
    )
  }

  /** VISIT-1. Whether replication has nothing left to do, so that the queue may fall asleep. */
  get isAtRest(): boolean {
    if (this.#changes.isPending || this.#safe.hasWaiting || this.known.hasWaiting) return false
    return Array.from(this.#mirrors).every(([node, progress]) => this.#needsNothing(node, progress))
  }

  /** VISIT-7. Whether the queue stays awake for a mirror outside its sync set. */
  get hasLaggingMirror(): boolean {
    const { syncSet } = this.#queue.record
    return Array.from(this.#mirrors).some(([node, each]) => !syncSet.includes(node) && !this.#needsNothing(node, each))
  }

  #needsNothing(node: NodeId, progress: MirrorProgress): boolean {
    const { record, lastIndex } = this.#queue
    if (record.syncSet.includes(node)) return progress.isInSync && progress.acknowledged >= lastIndex
    if (!this.#host.isRunning(node)) return true
    // A queue does not stay awake for an excluded mirror that it does not need.
    if (this.#changes.isExcluded(node)) return progress.isWanted === undefined

    // The queue wakes again when the mirror can be reached (VISIT-3), but would have forgotten an operator's command.
    return this.#host.lane(node) === undefined && progress.isWanted === undefined
  }

  /** Whether this leader's messages up to `index` are still on their way to a replica that may be the next leader. */
  isReplicating(index: number): boolean {
    if (this.#isClosed || index <= this.startIndex) return false
    const lacks = (node: NodeId): boolean => this.#host.lane(node) !== undefined && this.reachedBy(node) < index
    return completeReplicas(this.#queue.record).some(lacks)
  }

  /** The index up to which the node's replica has everything. */
  reachedBy(node: NodeId): number {
    if (node === this.#host.nodeId) return Number.POSITIVE_INFINITY // The local log is awaited separately.
    return this.#mirrors.get(node)?.acknowledged ?? 0
  }

  answeredBy(node: NodeId): number | undefined {
    const progress = this.#mirrors.get(node)
    return progress?.isStreaming === true && !this.#isClosed ? progress.answered : undefined
  }

  hasSynced(sequence: number): boolean {
    return this.#host.messageLog.durableSequence >= sequence
  }

  dropLateReplicas(): void {
    this.#changes.dropExcluded(this)
  }

  /** Hot. Whether the node's replica will have the message by the time it reads what is written to its lane now. */
  isAt(node: NodeId, index: LogIndex): boolean {
    const progress = this.#mirrors.get(node)
    if (progress?.hasBeenSent(index) !== true) return false
    return progress.isInSync || !this.#changes.isAwaited(node) // A reference would end a deferral (DEFERRED-3).
  }

  /** The other members of the sync set that have the message. `untold` if none has reported it but one may have it. */
  holdersOf(index: LogIndex): readonly NodeId[] | 'untold' {
    const others = this.#queue.record.syncSet.filter((node) => node !== this.#host.nodeId)
    const reports = others.map((node) => this.#mirrors.get(node)?.reportOn(index) ?? 'untold')
    const holders = others.filter((_, i) => reports[i] === 'has')
    return holders.length === 0 && reports.includes('untold') ? 'untold' : holders
  }

  /** The number of the mirror's latest replication session. Answers with another number are ignored (MIRROR-4). */
  sessionOf(node: NodeId): number | undefined {
    return this.#sessions.numberOf(node)
  }

  /** The metadata of the queue changed. */
  update(): void {
    const { mirrors, syncSet } = this.#queue.record
    const incarnationOf = (node: NodeId): number => this.#host.incarnationOf(node)
    this.#formerMembers.syncSetChanged(syncSet, incarnationOf, (node) => this.reachedBy(node))
    this.#updateMirrors()
    this.#startAutomaticCopies()

    // A committed member is awaited through the record, so its addition is over.
    for (const node of syncSet) this.#changes.end(node)
    for (const [node, progress] of this.#mirrors) progress.hasJoined ||= syncSet.includes(node)

    if (isBelowMinimum(this.#queue.record)) {
      this.#readmitLateMirrors()
    } else {
      this.#hasReachedMinimum = true
      if (!mirrors.some((node) => this.#isRejoining(node))) this.#rejoinUntilMs = 0 // A later failure is not covered.
    }
    this.awaitsFormerLeader = this.#isAfterHandOver()
    if (this.#mirrors.size > 0) this.#mayGrow() // The fence's round runs while the first mirror is synchronised.
    this.#advance()
    this.#checkForming()
  }

  /** MIRROR-9. A first mirror waits for the publishes without an epoch. */
  #mayGrow(): boolean {
    const { record } = this.#queue
    const retry = (): void => {
      for (const [node, progress] of this.#mirrors) this.#changes.grow(node, progress)
    }
    return !mayGetUnfenced(record) || this.#host.fence.hasPassed(record, retry)
  }

  /** A policy or a move may have made the copies automatic, or a node may have capacity again. */
  #startAutomaticCopies(): void {
    const { record } = this.#queue
    const { slowPeers } = this.#host
    const wasAutomatic = this.#isAutomatic
    this.#isAutomatic = slowPeers.isSyncedAutomatically(record)
    if (!this.#isAutomatic) return

    for (const [node, progress] of this.#mirrors) {
      if (!wasAutomatic) progress.forgetCancellation()
      if (progress.phase !== 'draining' || progress.isWanted === false || slowPeers.isCopyPaused(record, node)) continue
      progress.continueCopy()
      this.#host.scheduleFlush()
    }
  }

  #expectRejoin(): void {
    this.#rejoinUntilMs = this.#host.clock.nowMs() + REJOIN_MS_MAX
    this.#hasReachedMinimum = false
  }

  /** MIRROR-6. Whether the mirror may have left the sync set by a change of the leader, and is on its way back. */
  #isRejoining(node: NodeId): boolean {
    const { record } = this.#queue
    if (this.#mirrors.get(node)?.hasJoined !== false || !this.#host.isRunning(node)) return false
    if (needsMajority(record)) return isOfGroup(record, node)
    return this.#hasLed(node)
  }

  #hasLed(node: NodeId): boolean {
    return node === this.#predecessor || this.#queue.record.epochs.some(({ leader }) => leader === node)
  }

  /** Readmits the excluded mirrors that the queue needs again. */
  #readmitLateMirrors(): void {
    for (const [node, progress] of this.#mirrors) {
      if (!this.#host.slowPeers.lateness.wasLate(node)) continue
      if (this.#hasReachedMinimum) this.#expectRejoin()
      this.#changes.grow(node, progress)
    }
  }

  /** Discards the progress that no longer counts, and starts a session with each mirror that has none. */
  #updateMirrors(): void {
    const { record } = this.#queue
    const changedAtBefore = this.#mirrorsChangedAt
    this.#mirrorsChangedAt = record.mirrorsChangedAt

    // MIRROR-4: outside the sync set, a replica may have been recreated since its last answer.
    const before = new Map(this.#mirrors)
    for (const node of before.keys()) {
      if (keepsProgress(record, changedAtBefore, node)) continue
      this.#sessions.endFill(node)
      this.#mirrors.delete(node)
      this.#changes.end(node)
    }

    for (const node of record.mirrors) {
      if (this.#mirrors.has(node)) continue
      const isNew = before.get(node)?.incarnation !== this.#host.incarnationOf(node)
      if (isNew) this.#expectRejoin()
      this.#mirrors.set(node, new MirrorProgress(this.#host.incarnationOf(node), before.get(node)))
      this.opened(node)
    }
  }

  /** MIRROR-6. True if the queue has too few replicas in sync only until its former leaders are back in the sync set. */
  #isAfterHandOver(): boolean {
    const { record } = this.#queue
    const { epochs, mirrors, syncSet } = record
    const formerLeader = mirrors.at(-1)
    if (!isBelowMinimum(record) || epochs.length === 0 || formerLeader === undefined) return false

    const hasLed = (node: NodeId): boolean => node === formerLeader || (!needsMajority(record) && this.#hasLed(node))
    const returning = mirrors.filter((node) => hasLed(node) && !syncSet.includes(node) && this.#host.isRunning(node))
    // The next move can add a mirror meanwhile.
    const isMoving = this.awaitsFormerLeader || record.move !== undefined
    const isUnderWay =
      isJustPromoted(record) ||
      (!needsMajority(record) && (isMoving || returning.some((node) => this.#isRejoining(node))))
    return isUnderWay && syncSet.length + returning.length >= replicasMin(record)
  }

  /** MIRROR-7. Each tick calls this too, because the record does not change when a mirror that lags goes down. */
  #checkForming(): void {
    this.cannotForm = cannotForm(this.#queue.record, this.#host.isRunning)
    if (this.cannotForm) this.#safe.close({ cause: 'tooFewReplicas', queue: this.#queue.record })
  }

  /** The lane to the node has opened. Starts a replication session: first a comparison, then new messages. */
  opened(node: NodeId): void {
    if (!this.#isClosed) this.#sessions.open(node)
  }

  /** Starts a replication session if the mirror has none, and its lane is not congested. */
  ensureSession(node: NodeId): void {
    const hasNoSession = this.#mirrors.get(node)?.phase === 'closed' && !this.#sessions.isOpening(node)
    const lane = hasNoSession ? this.#host.lane(node) : undefined
    const mayRestart = lane !== undefined && !(this.#changes.isAwaited(node) ? lane.isCongested : isBackedUp(lane))
    if (mayRestart) this.opened(node)
  }

  /** The lane to the node has closed. A member of the sync set stays awaited until its removal is committed. */
  closed(node: NodeId): void {
    this.#mirrors.get(node)?.closed()
    this.#sessions.endFill(node)
    this.#sessions.cancelOpening(node)
    this.#changes.stopJoining(node)
  }

  /** The mirror has ended its replication session, and has ignored the later records (REFERENCE-3). */
  restartSession(node: NodeId): void {
    this.closed(node)
    this.ensureSession(node)
  }

  /** The lane to the node is writable again. */
  writable(node: NodeId): void {
    if (this.#mirrors.get(node)?.mayFill || this.#sessions.isOpening(node)) this.#host.scheduleFlush()
  }

  /**
   * Hot. Sends a newly enqueued message to every mirror. Returns an awaited mirror whose lane is congested, if there is
   * one.
   */
  append(
    index: LogIndex,
    source: Buffer,
    start: number,
    end: number,
    producer: Producer | undefined,
    sequence: number,
  ): NodeId | undefined {
    if (this.#offersSample) {
      this.#offersSample = false
      this.#host.slowPeers.lateness.sent(this, index, this.#host.messageLog.appendedSequence, this.#changes)
    }
    return this.#sessions.sendMessage(index, source, start, end, producer, sequence)
  }

  /**
   * Sends a note to the mirrors, ahead of all later messages. Given an `index` that no message uses, `known` reaches
   * that index when the sync set has the note.
   */
  noted(note: Note, index = 0 as LogIndex): void {
    this.#sessions.sendNote(note, index)
  }

  /** Hot. The message has left the queue. */
  settled(index: LogIndex): void {
    this.#sessions.addSettled(index)
  }

  /** At the end of the turn: sends the settlements, and the next slice to each mirror that is being synchronised. */
  flush(): void {
    if (!this.#isClosed) this.#sessions.flush()
  }

  /** Reports to `tracker` once the message at `index`, and every earlier one, is safe (MIRROR-2). */
  await(index: LogIndex, tracker: ConfirmParts, seqNo: number): void {
    if (this.#isClosed) tracker.partFailed(seqNo, { cause: 'leaderChanged', queue: this.#queue.record })
    else this.#safe.await(index, tracker, seqNo)
  }

  /** Hands the waiting publishes to the caller, which must answer them. */
  takeWaiting(take: (index: number, tracker: ConfirmParts, seqNo: number) => void): void {
    this.#safe.takeWaiting(take)
  }

  /** A mirror has reported which of the queue's messages it has. */
  compared(node: NodeId, have: IndexRuns): void {
    this.#formerMembers.forget(node) // The replica may have been recreated since it left the sync set.
    const progress = this.#mirrors.get(node)
    if (progress === undefined) return

    // A mirror that is in sync reports only if some of its messages are damaged. The comparison then starts again.
    if (progress.isInSync) progress.opened(this.#queue.lastIndex)

    // An awaited mirror is always synchronised. For the others an operator's command decides. Without one, a returning
    // mirror is synchronised, and a new mirror only if the policy says so, or after a change of the primary site.
    const isReturning = have.total > 0 || this.awaitsFormerLeader
    const missing = this.#queue.storedRuns().without(have)
    const isRebuilt = isRebuiltAfterSiteChange(this.#queue.record, this.#queue.notes, missing.firsts[0] ?? 0)
    const isWanted = progress.isWanted ?? (isReturning || isRebuilt || this.#isAutomatic)
    progress.compared(missing, this.#changes.isAwaited(node) || isWanted)
    this.#host.scheduleFlush()
  }

  /** A mirror has stored the new messages up to `index`. */
  acknowledged(node: NodeId, index: number): void {
    const progress = this.#mirrors.get(node)
    progress?.acknowledge(index)
    this.#timeAnswer(node)
    this.#advance()

    // MIRROR-3: a joining mirror may have caught up with the publishes that were confirmed without it.
    if (progress !== undefined && this.#changes.isJoining(node)) this.#changes.grow(node, progress)
  }

  /** A mirror has stored the missing messages that were sent so far. */
  sliceAcknowledged(node: NodeId): void {
    const progress = this.#mirrors.get(node)
    if (progress === undefined) return

    const delayMs = progress.confirmedFill(this.#host.clock.nowMs())
    this.#sessions.sliceAcknowledged(node, progress)
    this.#timeAnswer(node)
    if (delayMs > 0) this.#host.timers.after(delayMs, () => this.#resumeFill(progress))
    else if (progress.mayFill) this.#host.scheduleFlush()

    // After the last slice the mirror is in sync, so its acknowledgements count and it may join (MIRROR-3).
    this.#advance()
    this.#changes.grow(node, progress)
  }

  #timeAnswer(node: NodeId): void {
    this.#offersSample = true
    this.#host.slowPeers.lateness.acknowledged(this, node)
  }

  #resumeFill(progress: MirrorProgress): void {
    progress.resumeFill()
    if (progress.mayFill && !this.#isClosed) this.#host.scheduleFlush()
  }

  /** `sync_queue`: synchronises all mirrors that lag, and returns their number. */
  sync(): number {
    let laggingCount = 0
    for (const progress of this.#mirrors.values()) {
      const isLagging = progress.setFilling(true)
      if (isLagging) laggingCount += 1
    }

    this.#host.scheduleFlush()
    return laggingCount
  }

  /** `cancel_sync_queue`: returns the number of mirrors whose synchronisation was stopped. */
  cancelSync(): number {
    let stoppedCount = 0
    for (const [node, progress] of this.#mirrors) {
      if (this.#changes.isAwaited(node)) continue // Confirms would wait for this mirror indefinitely.
      if (progress.phase === 'filling') stoppedCount += 1
      progress.setFilling(false)
    }
    return stoppedCount
  }

  /** Called periodically. Proposes to remove unresponsive mirrors from the sync set, and to add those that are in sync. */
  tick(nowMs: number, backlogs?: TimeoutExtensions): void {
    this.#checkForming()
    this.#startAutomaticCopies()
    const { lastIndex } = this.#queue
    this.#changes.countSilent((node, ms) => this.#mirrors.get(node)?.isOverdue(lastIndex, nowMs, ms) === true)
    for (const [node, progress] of this.#mirrors) this.#review(node, progress, nowMs, backlogs)
    this.dropLateReplicas()
  }

  #review(node: NodeId, progress: MirrorProgress, nowMs: number, backlogs?: TimeoutExtensions): void {
    // A session does not restart as soon as its lane is writable: comparing a long queue would congest the lane again.
    this.ensureSession(node)

    // A mirror that is not synchronised catches up when the messages that it lacks have left the queue.
    const hasDrained = progress.drain((index) => this.#queue.holds(index as LogIndex))
    if (hasDrained) this.#host.scheduleFlush()

    // A mirror that timed out while joining is still in sync by its phase. It must not join again until it answers.
    const owesAnswers = progress.isInSync || this.#changes.isAwaited(node)
    const timeoutMs = ackTimeoutMs(this.#queue.record, node) + (backlogs?.review(node, progress.phase) ?? 0)
    const isOverdue = owesAnswers && progress.isOverdue(this.#queue.lastIndex, nowMs, timeoutMs)
    // The command that has declared a node down removes it from every sync set, possibly in a later slice (SLICED-2).
    const mayStay = !isOverdue || !this.#host.isRunning(node)
    this.#changes.review(node, progress, { mayStay, mayJoin: !isOverdue })
  }

  /** Announces dormancy to the mirrors, and closes this object. */
  fallAsleep(): MirrorHistory {
    assert(this.isAtRest, 'VISIT-1: the whole sync set has acknowledged the last index')
    this.#sessions.announceDormancy()
    this.close(false)

    this.#formerMembers.dormantIndex = this.#queue.lastIndex
    return { formerMembers: this.#formerMembers, lastSession: this.#sessions.lastNumber }
  }

  /** This node no longer leads the queue. If the queue was deleted, pending publishes are confirmed, as in RabbitMQ. */
  close(isDeleted: boolean): void {
    this.#isClosed = true
    this.#changes.close()
    for (const node of this.#mirrors.keys()) this.#sessions.endFill(node)
    this.#host.slowPeers.lateness.check(this)
    // The outcome of a waiting publish is unknown, unless its queue was deleted.
    this.#safe.close(isDeleted ? undefined : { cause: 'leaderChanged', queue: this.#queue.record })
  }

  /** Confirms the publishes that have become safe. */
  #advance(): void {
    if (this.#isClosed) return
    const { record } = this.#queue

    // MIRROR-1: the members of the sync set count, and so do the mirrors that are being added to it.
    const safe = this.#changes.lowestIndex(this)
    this.known.advance(safe)

    // MIRROR-5. The former index is infinite if the queue had no mirror in sync before it became a quorum queue.
    this.#safe.advance(mayConfirm(record) ? safe : Math.min(this.#safe.value, this.#queue.lastIndex))
  }
}
