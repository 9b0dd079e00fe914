/** A node's part in consumer groups and single active consumers: its members, its requests, and its coordinators. */

import type {
  CoordinatorHost,
  GroupFacts,
  GroupReply,
  GroupRequest,
  MemberId,
  Stream,
  StreamCoordinator,
  StreamDone,
} from '@warren/broker'
import type { MetadataAccess } from '@warren/cluster'
import { type Clock, type NodeId, ok, type Timer, type Timers } from '@warren/kernel'
import { hasEnded } from '@warren/model'
import { type ClaimIdentity, type ClaimSink, GroupClaim } from './group-claim.ts'
import { GroupCoordinator } from './group-coordinator.ts'
import { GroupLink, type LinkedMember } from './group-link.ts'
import type { CommitCoordinators } from './prepared-settlements.ts'

interface StreamGroupsDependencies {
  readonly metadata: MetadataAccess
  readonly commits: CommitCoordinators
  readonly nodeId: NodeId
  readonly incarnation: number
  readonly clock: Clock
  readonly timers: Timers
}

export interface JoinOptions {
  readonly group: string
  /** Names the member for operators. */
  readonly label: string
  readonly user: string
  readonly filterDigest?: string | undefined
  /** With it, the active member is number `partitionIndex` modulo the members. Otherwise it is the oldest. */
  readonly partitionIndex?: number | undefined
}

const LEASE_POLL_MS = 100
/** A stopping node waits this long for the last offsets of its members. Their streams may have no leader any more. */
const LEAVE_WAIT_MS = 1_000

export class StreamGroups {
  readonly #dependencies: StreamGroupsDependencies
  readonly #links = new Map<Stream, GroupLink>()
  readonly #coordinators = new Set<GroupCoordinator>()
  readonly #subscriptions: readonly (() => void)[]
  readonly #awaitingLease = new Set<() => void>()
  #leaseTimer: Timer | undefined = undefined
  #allLeft: (() => void) | undefined = undefined
  #lastId = 0
  /** This node's count of returns when its links last sent `hello`. */
  #returns = 0
  #areSharesDue = false
  #isClosed = false

  constructor(dependencies: StreamGroupsDependencies) {
    this.#dependencies = dependencies
    const reconcile = (): void => {
      for (const coordinator of this.#coordinators) coordinator.reconcileAll()
      this.#greetIfReturned()
    }
    this.#subscriptions = [
      dependencies.metadata.onRestored(() => dependencies.timers.soon(reconcile)),
      dependencies.metadata.onEvents((events) => {
        if (this.#coordinators.size + this.#links.size > 0 && events.some((event) => 'member' in event))
          dependencies.timers.soon(reconcile)
      }),
    ]
  }

  /** Creates the coordinator of a stream that this node leads. */
  coordinate(host: CoordinatorHost): StreamCoordinator {
    const coordinator = new GroupCoordinator(host, {
      timers: this.#dependencies.timers,
      commits: this.#dependencies.commits,
      isDown: (node, incarnation) => this.#isDown(node, incarnation),
      closed: (closed) => this.#coordinators.delete(closed),
    })
    this.#coordinators.add(coordinator)
    return coordinator
  }

  /** Waits for the stream among the group's members, across leader changes, until `leave`. */
  join(stream: Stream, options: JoinOptions, sink: ClaimSink): GroupClaim {
    const claim = new GroupClaim({ ...this.identify(options), partitionIndex: options.partitionIndex }, sink, {
      update: (member) => this.update(stream, member),
      hasLease: (resume) => this.#hasLease(resume),
    })
    this.update(stream, claim)
    return claim
  }

  /** The identity of a new member. */
  identify({ group, label, user, filterDigest }: JoinOptions): Omit<ClaimIdentity, 'partitionIndex'> {
    return { id: this.#nextId(), group, label, user, filterDigest, joinedAtMs: this.#dependencies.clock.wallMs() }
  }

  /** Identifies a member of this node in the cluster. */
  memberId(id: number): MemberId {
    return { node: this.#dependencies.nodeId, incarnation: this.#dependencies.incarnation, id }
  }

  update(stream: Stream, member: LinkedMember): void {
    this.#linkTo(stream)?.update(member)
  }

  request(stream: Stream, request: GroupRequest, done: StreamDone<GroupReply>): void {
    this.#linkTo(stream)?.request(this.#nextId(), request, done)
  }

  /** Whether this node's members have given up the stream, because they cannot reach its leader. */
  isDetached(stream: Stream): boolean {
    return this.#links.get(stream)?.isDetached === true
  }

  /** Every group and stored offset of the stream. */
  describe(stream: Stream, done: StreamDone<readonly GroupFacts[]>): void {
    this.request(stream, { kind: 'describe' }, (result) => done(result.ok ? ok(result.value.groups ?? []) : result))
  }

  /** Before the node stops: calls `done` once the departures of its members are committed, possibly at once. */
  afterLeaving(done: () => void): void {
    if (this.#links.size === 0) {
      done()
      return
    }
    const { timers } = this.#dependencies
    const finish = (): void => {
      this.#allLeft = undefined
      deadline.cancel()
      timers.soon(done)
    }
    const deadline = timers.after(LEAVE_WAIT_MS, finish)
    this.#allLeft = finish
  }

  close(): void {
    this.#isClosed = true
    for (const unsubscribe of this.#subscriptions) unsubscribe()
    for (const link of [...this.#links.values()]) link.close()
    this.#leaseTimer?.cancel()
  }

  #linkTo(stream: Stream): GroupLink | undefined {
    if (this.#isClosed || this.#links.has(stream)) return this.#links.get(stream)
    const { incarnation, timers } = this.#dependencies
    const closed = (): void => {
      if (this.#links.get(stream) === link) this.#links.delete(stream)
      if (this.#links.size === 0) this.#allLeft?.()
    }
    const link = new GroupLink(stream, {
      incarnation,
      timers,
      closed,
      nextSequence: () => this.#nextId(),
      detachedChanged: () => this.#reportSharesSoon(),
    })
    this.#links.set(stream, link)
    return link
  }

  /** The leaders have ignored this node's reports during its absence. */
  #greetIfReturned(): void {
    const { metadata, nodeId } = this.#dependencies
    const returns = metadata.current.member(nodeId)?.returns ?? 0
    if (returns === this.#returns) return
    this.#returns = returns
    for (const link of this.#links.values()) link.greetAgain()
  }

  #nextId(): number {
    this.#lastId += 1
    return this.#lastId
  }

  #reportSharesSoon(): void {
    if (this.#areSharesDue) return
    this.#areSharesDue = true
    this.#dependencies.timers.soon(() => {
      this.#areSharesDue = false
      for (const link of this.#links.values()) link.reportShares()
    })
  }

  /** An incarnation that the local metadata does not know yet is not down. */
  #isDown(node: NodeId, incarnation: number): boolean {
    const member = this.#dependencies.metadata.current.member(node)
    return member === undefined || hasEnded(member, incarnation)
  }

  #hasLease(resume: () => void): boolean {
    const { metadata, clock, timers } = this.#dependencies
    if (metadata.isCurrent(clock.nowMs())) return true
    this.#awaitingLease.add(resume)
    this.#leaseTimer ??= timers.after(LEASE_POLL_MS, () => {
      this.#leaseTimer = undefined
      const waiting = [...this.#awaitingLease]
      this.#awaitingLease.clear()
      for (const next of waiting) if (this.#hasLease(next)) next()
    })
    return false
  }
}
