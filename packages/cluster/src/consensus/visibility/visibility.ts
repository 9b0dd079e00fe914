/**
 * Ensures that an acknowledged change is visible to every client on every node. The proposer gets its response only
 * when all members that may serve clients have applied the change, and a member may serve only while it holds a lease
 * from the leader.
 *
 * VISIBLE-1 The response to a change at index i is sent when every node that holds a lease, or may hold one, has
 * applied i.
 * VISIBLE-2 A lease starts at the timestamp in the member's report and ends `leaseMs` later by the member's clock. It
 * is granted only after a majority has confirmed the leadership since that report, so no lease lasts more than
 * `leaseMs` beyond the election of the next leader.
 * VISIBLE-3 A new leader assumes that every member holds a lease from its predecessor, until the longest possible
 * lease (MIXED-3) and a margin have passed.
 * VISIBLE-4 A member without a lease gets one only after it has applied every change that was acknowledged without it.
 * VISIBLE-5 An unreachable member is declared down only when its lease has ended (LeaderDuties).
 * VISIBLE-6 While the leader applies a command in slices, no later change is acknowledged. It renews its lease and those of
 * the members that have applied as much, so that their clients do not wait for the last slice. The exception is a member
 * that it has proposed to declare down, because that entry waits behind the slices (VISIBLE-5).
 *
 * Flow: a member reports the client changes that it has applied to the leader, once per turn. The leader notifies the
 * members whose clients are waiting. Reports are repeated while a client waits, and several times per lease period,
 * which renews the lease.
 *
 * A frozen, partitioned or slow member delays responses until its lease has ended, and must catch up before it serves
 * again. A deposed leader gets no majority, and so no lease for itself or others. A change that one leader declared
 * visible stays visible: all members that wait or have applied it report to the new leader.
 */

import type { Clock, Incarnation, Lineage, NodeId, Timers } from '@warren/kernel'
import type { Command, MemberRecord, Metadata } from '@warren/model'
import type { RaftNode } from '@warren/raft'
import { reportsAppliedIndexes } from '../../formats/disabled-flags.ts'
import type { AppliedMessage, VisibleMessage } from '../../interfaces/control.ts'
import type { BarrierDone, Unavailable } from '../../interfaces/metadata-access.ts'
import type { PeerSettings } from '../../peers/peer-settings.ts'
import { LeaseBook, MARGIN, type Stamp } from './lease-book.ts'

/** The local replica. */
interface LocalReplica {
  readonly node: RaftNode
  readonly metadata: Metadata
  readonly lineage: Lineage
  readonly appliedIndex: number
  /** Whether the log reaches the entry that started its lineage. */
  readonly isWhole: boolean
  barrier(done: BarrierDone, awaitsIndex: boolean): void
}

export type LeaseLengths = Pick<PeerSettings, 'leaseMs' | 'inheritedLeaseMs'>

interface VisibilityOptions {
  readonly self: { readonly id: NodeId; readonly incarnation: Incarnation }
  readonly replica: LocalReplica
  readonly clock: Clock
  readonly timers: Timers
  readonly tell: (node: NodeId, message: AppliedMessage | VisibleMessage) => void
  /** How long a member may serve clients without a message from the leader. */
  readonly leases: LeaseLengths
  /** Whether the other of two voters may continue without this node once its lease has ended (PAIR-1). */
  readonly mayBeLeftBehind: () => boolean
  /** How long `whenVisible` tries. */
  readonly deadlineMs: number
}

/** The response to the local proposer of a change. */
export interface Answer {
  readonly deadlineMs: number
  readonly done: VisibleDone
}

/** A `full` proof ends when the leader has applied all committed entries, an `extension` between two slices (VISIBLE-6). */
type Proof = 'full' | 'extension'

/** How many times a lease is renewed within its duration. */
const RENEWALS = 8
/** The cluster's own bookkeeping commands. No client waits for them, and some must not wait for an unreachable node. */
const INTERNAL_COMMANDS: ReadonlySet<Command['kind']> = new Set([
  'nodeUp',
  'nodeDown',
  'nodeUnreachable',
  'nodeReturned',
  'standbyUp',
  'invalidateStandbyLag',
  'finishRebalance',
  'finishRestore',
  'reportLogLoss',
  'restoreStream',
  'growSyncSet',
  'shrinkSyncSet',
  'reserveIndexes',
  'yieldReplica',
  'startLineage',
  'recordChanges',
])

export class Visibility {
  readonly #options: VisibilityOptions
  readonly #replica: LocalReplica
  readonly #deferred = new PendingAnswers()
  #leaseUntilMs = Number.NEGATIVE_INFINITY
  /** The length of the last lease that a leader has granted to this node. */
  #grantedMs = Number.POSITIVE_INFINITY
  /** Leases that start before this time have been given up. */
  #releasedAtMs = Number.NEGATIVE_INFINITY
  /** When this node last handled a Raft message of another voter under a leader. An earlier incarnation may have too. */
  #supportedAtMs: number
  #visibleIndex = 0
  #reportedAtMs = Number.NEGATIVE_INFINITY
  /** Whether a client's change was applied in this turn. */
  #isReportDue = false
  /** The leases granted in `#bookTerm`, while this node is the leader. */
  #book: LeaseBook | undefined = undefined
  #bookTerm = 0
  #provedAtMs = Number.NEGATIVE_INFINITY
  readonly #proofsUnderWay = new Set<Proof>()
  /** VISIBLE-6. The members that this node has proposed to declare down, until they are. */
  readonly #declaredDown = new Set<NodeId>()
  /** The commit index at the previous tick. */
  #lateIndex = 0
  #tickIndex = 0
  #stopText: string | undefined = undefined

  constructor(options: VisibilityOptions) {
    this.#options = options
    this.#replica = options.replica
    this.#supportedAtMs = options.clock.nowMs()
  }

  /** Called for each command that this node proposes. */
  proposed(command: Command): void {
    if (command.kind === 'nodeUnreachable' || command.kind === 'nodeDown') this.#declaredDown.add(command.node)
  }

  /** Called when the command at `index` has been applied. `answer` responds to its proposer, if that is this node. */
  applied(index: number, kind: Command['kind'], answer: Answer | undefined): void {
    for (const node of this.#declaredDown)
      if (this.#replica.metadata.member(node)?.running !== true) this.#declaredDown.delete(node)

    const isInternal = INTERNAL_COMMANDS.has(kind)
    if (!isInternal) this.#isReportDue = true
    if (answer === undefined) return
    if (isInternal || !this.#isOn) answer.done()
    else this.#deferred.add(index, answer.deadlineMs, answer.done)
  }

  /** Calls `done` without an error once the current state of the local replica is visible on every node. */
  whenVisible(done: VisibleDone): void {
    const { clock, timers, deadlineMs } = this.#options
    timers.soon(() => {
      const { appliedIndex } = this.#replica
      this.#advance()
      if (!this.#isOn || appliedIndex <= this.#visibleIndex) {
        done()
        return
      }
      this.#deferred.add(appliedIndex, clock.nowMs() + deadlineMs, done)
      if (this.#stopText === undefined) this.#report()
      else this.failAll(this.#stopText)
    })
  }

  /** Called when a snapshot has replaced the replica. */
  restored(): void {
    this.#isReportDue = true
    this.entriesApplied()
  }

  /** Called when all committed entries have been applied. */
  entriesApplied(): void {
    if (!this.#isReportDue) return
    this.#isReportDue = false
    if (this.#leading === undefined) this.#report()
    else this.#advance()
  }

  /** Whether every change acknowledged to any client is in the local replica, and the next one will be too. */
  isCurrent(nowMs: number): boolean {
    return nowMs < this.#leaseUntilMs || !this.#isOn || this.#isIndispensable()
  }

  /** Called after each Raft message. */
  stepped(from: string): void {
    const { leader, configuration } = this.#replica.node
    if (leader !== undefined && configuration.voters.includes(from)) this.#supportedAtMs = this.#options.clock.nowMs()
  }

  /** For one of two voters: whether all leases have ended. Each needed an exchange between the two (VISIBLE-2). */
  haveLeasesEnded(nowMs: number): boolean {
    return nowMs - this.#supportedAtMs >= this.#options.leases.inheritedLeaseMs * MARGIN
  }

  /** Gives up this node's lease, and those that are on their way to it. */
  release(): void {
    this.#releasedAtMs = this.#options.clock.nowMs()
    this.#leaseUntilMs = Number.NEGATIVE_INFINITY
  }

  /** Whether the leader must assume that `node` serves clients, reachable or not. */
  isLeased(node: NodeId): boolean {
    return this.#leading?.isLeased(node, this.#options.clock.nowMs()) ?? true
  }

  /** On the leader: the last index that `node` has reported as applied in this term, or 0. */
  appliedBy(node: NodeId): number {
    return this.#leading?.appliedBy(node) ?? 0
  }

  receive(from: NodeId, message: AppliedMessage | VisibleMessage): void {
    if (message.lineage !== this.#replica.lineage) return
    if (message.kind === 'seen') {
      if (message.stampMs !== undefined && message.stampMs > this.#releasedAtMs) {
        this.#grantedMs = message.leaseMs ?? 0
        this.#leaseUntilMs = Math.max(this.#leaseUntilMs, message.stampMs + this.#grantedMs)
      }
      this.#markVisible(message.index)
      return
    }
    const book = this.#leading
    if (book === undefined) return
    const member = this.#replica.metadata.member(from)
    const mayServe = member?.running === true && member.incarnation === message.incarnation
    book.reported(from, message, mayServe)
    this.#advance()
    this.#tellAwaiting(book)
    if (mayServe && !book.isLeased(from, this.#options.clock.nowMs())) this.#prove()
  }

  /** Called when the leader changes or is lost. */
  leaderChanged(): void {
    if (this.#leading === undefined) this.#report()
    else this.#prove()
  }

  /** Called when this node starts a new lineage alone. No other node has a lease in it. */
  beganAlone(): void {
    this.#begin(false)
    this.#leaseUntilMs = Number.NEGATIVE_INFINITY
    this.#prove()
  }

  tick(nowMs: number): void {
    this.#deferred.tick(nowMs)
    const { leases } = this.#options
    const renewalMs = Math.min(this.#grantedMs, leases.leaseMs) / RENEWALS
    if (this.#leading === undefined) {
      const isUrgent = this.#deferred.from > 0 || nowMs >= this.#leaseUntilMs
      if (isUrgent || nowMs - this.#reportedAtMs >= renewalMs) this.#report()
      return
    }
    this.#lateIndex = this.#tickIndex
    this.#tickIndex = this.#replica.node.commitIndex
    if (nowMs - this.#provedAtMs >= renewalMs) this.#prove()
    this.#advance() // Skips the members whose lease has ended.
  }

  failAll(text: string): void {
    this.#deferred.failAll(text)
  }

  /** Fails the waiting callers and all later ones. */
  stop(text: string): void {
    this.#stopText = text
    this.failAll(text)
  }

  get #isOn(): boolean {
    return reportsAppliedIndexes(this.#replica.metadata)
  }

  /** The leases of this term, or undefined if this node is not the leader. */
  get #leading(): LeaseBook | undefined {
    const { node } = this.#replica
    if (node.role !== 'leader') this.#book = undefined
    else if (this.#book === undefined || this.#bookTerm !== node.term) this.#begin(true)
    return this.#book
  }

  #begin(hasPredecessor: boolean): void {
    const { clock, leases } = this.#options
    this.#bookTerm = this.#replica.node.term
    this.#book = new LeaseBook({ leaseMs: leases.inheritedLeaseMs, nowMs: clock.nowMs(), hasPredecessor })
  }

  #report(): void {
    const { self, clock, tell } = this.#options
    const { node, lineage, appliedIndex: index } = this.#replica
    const leader = node.leader as NodeId | undefined
    if (leader === undefined || leader === self.id) return
    const stampMs = clock.nowMs()
    this.#reportedAtMs = stampMs
    const { from: awaitedFrom, to: awaitedTo } = this.#deferred
    const { incarnation } = self
    tell(leader, { kind: 'applied', lineage, incarnation, index, awaitedFrom, awaitedTo, stampMs })
  }

  /**
   * VISIBLE-2: asks a majority to confirm the leadership. Leases can then be granted for the reports received before.
   */
  #prove(): void {
    const book = this.#leading
    if (book === undefined) return
    const { node, metadata, appliedIndex } = this.#replica
    const { term } = node
    // Until an entry of its own term, the leader may lack a change that its predecessor has acknowledged.
    const proof = metadata.unfinished !== undefined && node.termAt(appliedIndex) === term ? 'extension' : 'full'
    if (this.#proofsUnderWay.has(proof)) return

    const startMs = this.#options.clock.nowMs()
    const stamps = book.takeStamps()
    const proved: BarrierDone = (error) => {
      this.#proofsUnderWay.delete(proof)
      if (error !== undefined || this.#leading !== book || node.term !== term) return
      this.#provedAtMs = startMs
      const untilMs = startMs + this.#options.leases.leaseMs
      this.#leaseUntilMs = Math.max(this.#leaseUntilMs, untilMs) // Extensions may have overtaken a full proof.
      book.caughtUp(this.#replica.appliedIndex)
      for (const stamp of stamps) this.#renew(book, stamp, proof)
    }
    this.#proofsUnderWay.add(proof)
    this.#replica.barrier(proved, proof === 'full')
  }

  #renew(book: LeaseBook, { node, stampMs }: Stamp, proof: Proof): void {
    const { clock, tell, leases } = this.#options
    const leaseMs = leases.leaseMs
    const { lineage, metadata, appliedIndex } = this.#replica
    if (metadata.member(node)?.running !== true) return
    // The declaration waits for this member's lease to end.
    if (proof === 'extension' && this.#declaredDown.has(node)) return

    const lateIndex = proof === 'extension' ? Math.min(this.#lateIndex, appliedIndex) : this.#lateIndex
    if (!book.renew(node, clock.nowMs(), lateIndex, leaseMs)) return
    tell(node, { kind: 'seen', lineage, index: this.#visibleIndex, stampMs, leaseMs })
  }

  /** Releases the responses whose change is now visible (VISIBLE-1). Does nothing on a follower. */
  #advance(): void {
    const book = this.#leading
    if (book === undefined) return
    const nowMs = this.#options.clock.nowMs()
    if (!book.advance(this.#replica.appliedIndex, this.#othersRunning(), nowMs)) return
    this.#tellAwaiting(book)
    this.#markVisible(book.visibleIndex)
  }

  #tellAwaiting(book: LeaseBook): void {
    const { lineage } = this.#replica
    for (const node of book.takeAwaiting())
      this.#options.tell(node, { kind: 'seen', lineage, index: book.visibleIndex })
  }

  *#othersRunning(): Iterable<NodeId> {
    const { id: self } = this.#options.self
    for (const { id, running } of this.#replica.metadata.members()) if (running && id !== self) yield id
  }

  #markVisible(index: number): void {
    this.#visibleIndex = Math.max(this.#visibleIndex, index)
    this.#deferred.release(index)
  }

  /**
   * Whether nothing can be committed without this node and it has applied everything. It then needs no lease to know
   * that it is current, so the tie-breaker of two disc nodes keeps serving when the link between them is cut.
   */
  #isIndispensable(): boolean {
    const { node, appliedIndex, metadata, isWhole } = this.#replica
    const { voters, learners } = node.configuration
    if (!isWhole || voters.length > 2 || !voters.includes(this.#options.self.id)) return false
    if (voters.length === 2 && this.#options.mayBeLeftBehind()) return false
    if (this.#leading !== undefined) return this.#leading.hasCaughtUp
    // The other node could make a third disc node a voter, and commit with that one.
    const mayGrow = learners.some((id) => mayBecomeVoter(metadata.member(id as NodeId)))
    return !mayGrow && appliedIndex === node.lastIndex
  }
}

/** A standby member becomes a voter only after a switchover, which is an entry of its own. */
export function mayBecomeVoter(member: MemberRecord | undefined): boolean {
  return member === undefined || (member.role === 'disc' && !member.isStandby)
}

/** Called once, without an error if the change is visible everywhere. */
type VisibleDone = (error?: Unavailable) => void

type DeferredAnswer = { readonly index: number; readonly deadlineMs: number; readonly done: VisibleDone }

/** Responses that wait until their change is visible on every node, in log order. */
class PendingAnswers {
  #deferred: DeferredAnswer[] = []

  /** The lowest and the highest index that is awaited, or 0 if there is none. */
  get from(): number {
    return this.#deferred[0]?.index ?? 0
  }

  get to(): number {
    return this.#deferred.at(-1)?.index ?? 0
  }

  /** `index` must be the last applied index, which keeps the list in order. */
  add(index: number, deadlineMs: number, done: VisibleDone): void {
    this.#deferred.push({ index, deadlineMs, done })
  }

  release(index: number): void {
    if (this.from === 0 || this.from > index) return
    const first = this.#deferred.findIndex((deferred) => deferred.index > index)
    const visible = this.#deferred
    this.#deferred = first < 0 ? [] : visible.splice(first)
    for (const { done } of visible) done() // A callback may add another response.
  }

  tick(nowMs: number): void {
    const late = this.#deferred.filter(({ deadlineMs }) => deadlineMs <= nowMs)
    if (late.length === 0) return
    this.#deferred = this.#deferred.filter(({ deadlineMs }) => deadlineMs > nowMs)
    fail(late, 'the change was committed, but some nodes have not confirmed that they applied it')
  }

  failAll(text: string): void {
    const deferred = this.#deferred
    this.#deferred = []
    fail(deferred, text)
  }
}

function fail(deferred: readonly DeferredAnswer[], text: string): void {
  for (const { done } of deferred) done({ kind: 'unavailable', text })
}
