/**
 * Finds the peers that delay the confirms of the quorum queues and streams that this node leads, and excludes them
 * (decision 0093). For each peer one message at a time is timed, in whichever queue or stream comes first.
 *
 * LATE-1 An excluded peer leaves the sync sets that wait for it, unless they need it for their majority. It still
 * receives their messages. Mirrored queues wait for a slow mirror, but not for one whose disk hangs.
 * LATE-2 A peer is late only in comparison with a majority that includes this node's disk, and is itself on time. Nobody is
 * excluded for this node's own pauses. A busy node excludes only a peer that is far behind, because under full load some
 * follower is always the last.
 * LATE-3 One delay excludes nobody, however long it is.
 * LATE-4 A peer is readmitted after a probation without lateness, which doubles with each relapse.
 * LATE-5 A queue or stream readmits an excluded peer at once if another member of its sync set fails, stops answering
 * or is drained. A peer that is demoted as hung replaces an unresponsive member only if the peer itself responds.
 * Otherwise it would delay the confirms after that member has responded again.
 * LATE-7 An excluded peer is reported as slow only while its lateness lasts, and not for the rest of its probation.
 *
 * Exclusion decides only when a sync set changes. MIRROR-1, MIRROR-3 and STREAM-2 make every such change safe.
 */
import type { Clock, Log, NodeId, Timer, Timers } from '@warren/kernel'
import { isOfGroup, type MemberRecord, needsMajority, type QueueRecord, replicasMin } from '@warren/model'
import { LatenessScore, TOLERATED_MS } from './lateness-score.ts'

/** Acknowledgements wait behind the window of a copy. */
const TOLERATED_DURING_COPY_MS = 300
/** One stuck replica must not end the measurements of its node. */
const SAMPLE_MS_MAX = 10_000
/** At most 20 samples per second and peer keep the cost independent of the load. */
const SAMPLE_GAP_MS = 50
/** While a peer is suspected, a timer with this interval reveals this node's own pauses. */
const WATCH_MS = 25
/** A readmitted peer may need this long to catch up. */
const REJOIN_MS = 60_000
/** An exclusion that was ruled out is considered again after this much further lateness. */
const RECONSIDER_MS = 250
const NOT_YET = -1

/** The leader of a queue or stream. */
export interface TimedLeader {
  readonly record: QueueRecord
  /** The index up to which the replica has acknowledged new messages. Undefined if it gets none. */
  answeredBy(node: NodeId): number | undefined
  /** Whether this node's disk has synced the `position` that was passed to `sent`. */
  hasSynced(position: number): boolean
  /** Removes the excluded peers from the sync set, unless its majority needs them. */
  dropLateReplicas(): void
}

export interface PeerLatenessFacts {
  readonly node: NodeId
  /** The recent mean of the time by which the peer has acknowledged after the majority. */
  readonly latenessMs: number
  readonly isExcluded: boolean
  /** Since this node's application started. */
  readonly exclusions: number
}

interface PeerLatenessOptions {
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly member: (node: NodeId) => MemberRecord | undefined
  readonly isBusy: () => boolean
  readonly isCopyingTo: (node: NodeId) => boolean
  /** LATE-7. Receives all excluded peers that are still late, after each change. */
  readonly changed: (late: readonly NodeId[]) => void
}

class Peer {
  readonly node: NodeId
  readonly score = new LatenessScore()
  /** The incarnation that was excluded. */
  incarnation: number | undefined = undefined
  wasLateUntilMs = 0
  /** Defined while a sample is under way. The fields below describe that sample. */
  leader: TimedLeader | undefined = undefined
  index = 0
  position = 0
  sentAtMs = Number.NEGATIVE_INFINITY
  majorityMs = NOT_YET

  constructor(node: NodeId) {
    this.node = node
  }
}

export class PeerLateness {
  readonly #options: PeerLatenessOptions
  readonly #peers = new Map<NodeId, Peer>()
  /** The peers with a sample under way. */
  readonly #timed: Peer[] = []
  #reported: readonly NodeId[] = []
  #watch: { readonly timer: Timer; dueMs: number } | undefined = undefined

  constructor(options: PeerLatenessOptions) {
    this.#options = options
  }

  facts(): readonly PeerLatenessFacts[] {
    return Array.from(this.#peers.values(), ({ node, score: { meanLatenessMs, isExcluded, exclusions } }) => ({
      node,
      latenessMs: Math.round(meanLatenessMs),
      isExcluded,
      exclusions,
    }))
  }

  /** Whether this node has excluded the peer, or the cluster has demoted it. */
  isLate(node: NodeId): boolean {
    return this.#peers.get(node)?.score.isExcluded === true || this.#options.member(node)?.demotion !== undefined
  }

  /** The demotion outlasts the hang, so the peer may have recovered. */
  isDemotedAsHung(node: NodeId): boolean {
    return this.#options.member(node)?.demotion === 'hung'
  }

  /** As `isLate`, and for a while afterwards. */
  wasLate(node: NodeId): boolean {
    return this.isLate(node) || this.#options.clock.nowMs() < (this.#peers.get(node)?.wasLateUntilMs ?? 0)
  }

  /** LATE-1, LATE-5. Whether the replica belongs outside the sync set, of which `silentCount` other members do not answer. */
  excludes(record: QueueRecord, node: NodeId, silentCount = 0): boolean {
    if (!this.isLate(node)) return false
    if (!needsMajority(record))
      return this.isDemotedAsHung(node) && countOthers(record, node, () => true) >= replicasMin(record)

    // A new replica joins the group by entering the sync set once (QUORUM-1), and a move waits for its replicas.
    if (!isOfGroup(record, node) || record.isForming || record.move !== undefined) return false
    return this.#countReliable(record, node) - silentCount >= replicasMin(record)
  }

  #countReliable(record: QueueRecord, except: NodeId): number {
    return countOthers(record, except, (node) => !this.isLate(node) && this.#options.member(node)?.isDraining !== true)
  }

  /** Hot. The leader has just written `index` to its log at `position`, and sends it to its replicas. */
  sent(leader: TimedLeader, index: number, position: number, changes: { isAwaited(node: NodeId): boolean }): void {
    const { mirrors } = leader.record
    const isTimed = mirrors.length >= 2 && needsMajority(leader.record)
    const nowMs = this.#options.clock.nowMs()
    for (let i = 0; i < mirrors.length; i += 1) {
      const node = mirrors[i] as NodeId // i < length.
      if (this.isLate(node) && changes.isAwaited(node)) leader.dropLateReplicas()
      if (!isTimed) continue

      const peer = this.#peerOf(node)
      const isFree = peer.leader === undefined && nowMs - peer.sentAtMs >= SAMPLE_GAP_MS
      if (!isFree || !(peer.score.isExcluded || changes.isAwaited(node))) continue
      if (leader.answeredBy(node) === undefined) continue
      peer.leader = leader
      peer.index = index
      peer.position = position
      peer.sentAtMs = nowMs
      peer.majorityMs = NOT_YET
      peer.score.beginSample()
      this.#timed.push(peer)
      if (peer.score.isSuspected) this.#startWatch()
    }
  }

  /** Hot. */
  acknowledged(leader: TimedLeader, node: NodeId): void {
    const peer = this.#peers.get(node)
    if (peer !== undefined) peer.score.hasAnswered = true
    this.check(leader)
  }

  /** Hot. Evaluates the samples of one leader, or of all. */
  check(leader?: TimedLeader): void {
    for (let i = this.#timed.length - 1; i >= 0; i -= 1) {
      const peer = this.#timed[i] // An exclusion may have ended other samples.
      if (peer?.leader !== undefined && (leader === undefined || leader === peer.leader)) this.#check(peer, peer.leader)
    }
  }

  tick(): void {
    this.check()
    const nowMs = this.#options.clock.nowMs()
    for (const peer of this.#peers.values()) {
      const { node, score } = peer
      const member = this.#options.member(node)
      if (this.isLate(node)) peer.wasLateUntilMs = nowMs + REJOIN_MS
      if (score.isExcluded && member?.incarnation !== peer.incarnation) this.#readmit(peer, 'it has restarted or left')
      if (score.hasPassedProbation(nowMs)) this.#readmit(peer, 'it is no longer late')
      score.age(nowMs)
      if (member === undefined) this.#peers.delete(node)
    }
    this.#report()
  }

  /** The application stops. */
  stop(): void {
    this.#watch?.timer.cancel()
    this.#timed.length = 0
  }

  #peerOf(node: NodeId): Peer {
    let peer = this.#peers.get(node)
    if (peer === undefined) {
      peer = new Peer(node)
      this.#peers.set(node, peer)
    }
    return peer
  }

  #check(peer: Peer, leader: TimedLeader): void {
    const { node, score } = peer
    const nowMs = this.#options.clock.nowMs()
    const elapsedMs = nowMs - peer.sentAtMs
    if (peer.majorityMs === NOT_YET && hasMajorityWithout(peer, leader)) peer.majorityMs = elapsedMs
    const majorityMs = peer.majorityMs === NOT_YET ? elapsedMs : peer.majorityMs
    const latenessMs = elapsedMs - majorityMs
    if (latenessMs > TOLERATED_MS) {
      const isBehindCopy = !score.isExcluded && this.#options.isCopyingTo(node)
      score.observe(majorityMs, latenessMs, isBehindCopy ? TOLERATED_DURING_COPY_MS : TOLERATED_MS, nowMs)
      this.#excuseOwnPause(nowMs)
    }

    const answered = leader.answeredBy(node)
    const isComplete = (answered ?? 0) >= peer.index || elapsedMs >= SAMPLE_MS_MAX
    if (isComplete) score.endSample(majorityMs, latenessMs, nowMs)
    if (isComplete || answered === undefined) {
      peer.leader = undefined
      this.#timed.splice(this.#timed.indexOf(peer), 1)
    }
    if (score.deservesExclusion) this.#considerExclusion(peer, leader, latenessMs)
  }

  #startWatch(): void {
    if (this.#watch !== undefined) return
    const { clock, timers } = this.#options
    const timer = timers.after(WATCH_MS, () => {
      this.check()
      this.#excuseOwnPause(clock.nowMs())
      this.#watch = undefined
      if (this.#timed.some(({ score }) => score.isSuspected)) this.#startWatch()
    })
    this.#watch = { timer, dueMs: clock.nowMs() + WATCH_MS }
  }

  /** LATE-2. Acknowledgements may have waited unread during a pause, and probably did so in the first late sample too. */
  #excuseOwnPause(nowMs: number): void {
    const watch = this.#watch
    if (watch === undefined || nowMs - watch.dueMs <= WATCH_MS) return
    for (const { score } of this.#peers.values()) if (score.isSuspected) score.excuse(2 * (nowMs - watch.dueMs))
    watch.dueMs = nowMs
  }

  #considerExclusion(peer: Peer, leader: TimedLeader, latenessMs: number): void {
    const { clock, log, member, isBusy } = this.#options
    const { node, score } = peer
    const onTime = leader.record.mirrors.map((each) => this.#peerOf(each)).filter((each) => each.score.isOnTime)
    const neededCount = replicasMin(leader.record) - 1
    if (onTime.length < neededCount || (!score.isFarBehind && isBusy())) {
      score.excuse(RECONSIDER_MS) // A peer is late only in comparison with a majority that is on time.
      return
    }

    score.exclude(clock.nowMs())
    peer.incarnation = member(node)?.incarnation
    log.warn('node replicates slowly: quorum queues and streams confirm without it', {
      node: member(node)?.name ?? node,
      latenessMs: Math.round(latenessMs),
      probationMs: score.probationMs,
    })
    this.#report()

    const recovered = onTime.filter((each) => each.score.isExcluded)
    if (onTime.length - recovered.length < neededCount)
      for (const each of recovered) this.#readmit(each, 'another node is slower')
    leader.dropLateReplicas()
  }

  #readmit({ node, score }: Peer, reason: string): void {
    const { clock, log, member } = this.#options
    score.readmit(clock.nowMs())
    log.info('slow node readmitted: confirms wait for it again', { node: member(node)?.name ?? node, reason })
  }

  #report(): void {
    const nowMs = this.#options.clock.nowMs()
    const late = [...this.#peers.values()].filter(({ score }) => score.isStillLate(nowMs)).map(({ node }) => node)
    if (late.length === this.#reported.length && late.every((node) => this.#reported.includes(node))) return
    this.#reported = late
    this.#options.changed(late)
  }
}

function countOthers({ syncSet }: QueueRecord, except: NodeId, counts: (node: NodeId) => boolean): number {
  return syncSet.filter((node) => node !== except && counts(node)).length
}

/** Whether the leader's disk and enough other replicas have the peer's sample. */
function hasMajorityWithout({ node, index, position }: Peer, leader: TimedLeader): boolean {
  if (!leader.hasSynced(position)) return false
  const { mirrors } = leader.record
  let count = 1
  for (let i = 0; i < mirrors.length; i += 1) {
    const other = mirrors[i] as NodeId // i < length.
    if (other !== node && (leader.answeredBy(other) ?? 0) >= index) count += 1
  }
  return count > 1 && count >= replicasMin(leader.record)
}
