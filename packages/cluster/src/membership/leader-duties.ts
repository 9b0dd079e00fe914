/**
 * The changes that only the Raft leader proposes, checked at each tick: that a member is down, and the promotion of a disc
 * node that has caught up. This puts one decision in the log instead of leaving an opinion to each node.
 *
 * A member that has only missed its heartbeats gets nodeUnreachable, and nodeDown when its absence is overdue. A member
 * that has exited, has restarted or follows another lineage gets nodeDown at once (decision 0058).
 *
 * A member whose process has exited is declared down without waiting for a tick or for its lease (decision 0043, EXIT-4).
 *
 * SPLIT-1 If a disc member may continue in another lineage, the leader records that before it declares the member down.
 */
import { assertNever, type Lineage, type NodeId } from '@warren/kernel'
import { type Command, type MemberRecord, memberState, possibleSplitRecord } from '@warren/model'
import { asReadableDeclaration, mayLackFlagAfterOutage } from '../formats/disabled-flags.ts'
import type { ClusterHost } from '../host/cluster-host.ts'
import { fullDisk } from '../host/full-disk.ts'
import { needsExitEvidence } from '../host/watched-peers.ts'
import { replacementRecord } from '../replicas/member-replacement.ts'
import { VoteHandover } from '../sites/vote-handover.ts'
import type { Absences } from './absences.ts'
import { isAboutToFollow } from './follow-lineage.ts'
import { voterToRestore } from './membership-rules.ts'

/** Nodes notice a partition at slightly different times, so a report that a node is reachable must last this long. */
const CLAIM_MS = 500

const HANDING_MS = 3000
/** A node follows the lineage of its first node within a few ticks, unless it is stalled (LINEAGE-3). */
const FOLLOW_MS = 5000

/** Changed definitions are settled at this interval, or as soon as there are `SETTLE_COUNT` of them. */
const SETTLE_MS = 10_000
const SETTLE_COUNT = 1000
/**
 * A node that joined the losing side of a partition is not a member yet, and may merge its changes after all members
 * have. No change is settled for this long after the last member has returned, which is enough for that node to restart.
 */
const LATE_MERGE_MS = 60_000

export class LeaderDuties {
  readonly #host: ClusterHost
  /** Whether a disc node without a majority continues in a new lineage. */
  readonly #startsLineages: () => boolean
  readonly #absences: Absences
  readonly #voteHandover: VoteHandover
  /** Members with a pending nodeDown or nodeUnreachable proposal. */
  readonly #proposed = new Set<NodeId>()
  /** Members that the leader cannot reach but another voter can, and since when. */
  readonly #reachableByOthers = new Map<NodeId, { readonly sinceMs: number; isHanding: boolean }>()

  /** When this node last began to transfer the leadership because its disk is full. */
  #yieldedAtMs = Number.NEGATIVE_INFINITY
  #following: { readonly lineage: Lineage; readonly untilMs: number } | undefined = undefined
  #settledAtMs = 0
  /** When a member was last in another lineage, or had yet to return from one. */
  #mergingAtMs = Number.NEGATIVE_INFINITY
  #isSettling = false
  /** The changes up to `upTo` were announced as shared by an entry at or before `index`, and are discarded next. */
  #announced: { readonly upTo: number; readonly index: number } | undefined = undefined

  constructor(host: ClusterHost, absences: Absences, startsLineages: () => boolean) {
    this.#host = host
    this.#absences = absences
    this.#voteHandover = new VoteHandover(host)
    this.#startsLineages = startsLineages
  }

  tick(): void {
    const { node, self, metadata } = this.#host
    this.#watchMerge()
    if (node.role !== 'leader') {
      this.#reachableByOthers.clear()
      return
    }
    this.checkMembers()
    for (const member of metadata.members()) if (member.id !== self.id) this.#promote(member)
    if (this.#host.standbyVoters().length > 0) this.#voteHandover.tick()
    else this.#restoreVote() // No stopped node gains a vote while a standby member has one.
    this.#removeOrphan()
    this.#settleDefinitions()
    this.#yieldIfDiskFull()
  }

  /** A leader must store an entry before it applies it, whereas a follower can do without (DRIVER-7). */
  #yieldIfDiskFull(): void {
    const { node, self, clock, log, isDiskFull } = this.#host
    if (!isDiskFull(self.id) || clock.nowMs() - this.#yieldedAtMs < HANDING_MS) return
    // A successor would need this node's vote, which may not fit on the disk.
    if (fullDisk(this.#host) !== undefined) return
    const successor = this.#host.successor()
    if (successor === undefined || this.#host.isStoreBehind(successor)) return
    this.#yieldedAtMs = clock.nowMs()
    log.warn('the disk is full: transferring raft leadership', { to: successor })
    node.transferLeadership(successor)
    this.#host.wake()
  }

  /** Proposes nodeDown or nodeUnreachable where it is due. Also called between ticks: after an election, and when a peer is lost. */
  checkMembers(): void {
    const { node, self, metadata } = this.#host
    if (node.role !== 'leader') return
    // A node that starts lineages cannot wait: SPLIT-1 needs the members that the entry of a new lineage takes down.
    // In a pair, that entry also lets the ram nodes return without a restart, which an earlier nodeDown would prevent.
    const mustWait = mayLackFlagAfterOutage(this.#host) || metadata.lineage !== this.#host.lineage
    if (mustWait && !this.#startsLineages()) return
    for (const member of metadata.members()) {
      if (member.id === self.id || this.#proposed.has(member.id)) continue
      const state = memberState(member)
      switch (state) {
        case 'running':
          this.#check(member)
          break
        case 'unreachable':
          this.#checkAbsent(member)
          break
        case 'joined':
        case 'down':
        case 'standby':
        case 'missedPromotion':
        case 'removed':
          break // The member has no incarnation that could end.
        default:
          assertNever(state)
      }
    }
  }

  /**
   * Discards the recent changes that every member has, because no merge after a partition can need them. A partition
   * may keep any entry from some members, so the changes are first announced as shared, and discarded only when every
   * member has that announcement.
   */
  #settleDefinitions(): void {
    const { metadata, clock } = this.#host
    const { count, since } = metadata.recentChanges
    if (count === 0 || this.#isSettling) return
    const nowMs = clock.nowMs()
    if (nowMs - this.#mergingAtMs < LATE_MERGE_MS) return
    const announced = this.#announced
    if (announced === undefined && count < SETTLE_COUNT && nowMs - this.#settledAtMs < SETTLE_MS) return
    const sharedUpTo = this.#sharedIndex()
    if (sharedUpTo < (announced?.index ?? since)) return
    this.#settledAtMs = nowMs
    this.#isSettling = true
    const step = announced === undefined ? { upTo: 0, sharedUpTo } : { upTo: announced.upTo }
    this.#host.propose({ kind: 'settleDefinitions', ...step }, (outcome) => {
      const isAnnounced = outcome.ok && announced === undefined
      this.#announced = isAnnounced ? { upTo: sharedUpTo, index: this.#host.metadata.appliedIndex } : undefined
      this.#isSettling = false
    })
  }

  /** Runs on a follower too, because it may become the leader. */
  #watchMerge(): void {
    const { metadata, clock, isInOtherLineage } = this.#host
    const nowMs = clock.nowMs()
    const isMerging = nowMs < this.#mergingAtMs + LATE_MERGE_MS
    for (const { id, running } of metadata.members()) {
      if (isInOtherLineage(id) || (isMerging && !running)) this.#mergingAtMs = nowMs
    }
    for (const { id } of metadata.standbyMembers()) if (isInOtherLineage(id)) this.#mergingAtMs = nowMs
  }

  /**
   * The last index that all disc members have stored and applied, or 0 while any is down, unreachable or full. A member
   * that starts a lineage may discard what it has only stored (LINEAGE-1).
   */
  #sharedIndex(): number {
    const { node, metadata, self, detector } = this.#host
    let index = node.commitIndex
    for (const { id, incarnation, running, role, firstNode } of metadata.members()) {
      if (id === self.id) continue
      if (!running || !this.#host.canReach(id) || this.#host.isStoreBehind(id)) return 0
      // A restart loses the entries that the member has acknowledged while its disk was full (DRIVER-7).
      if (detector.incarnation(id) > incarnation) return 0
      const storesLog = role === 'disc' || firstNode !== undefined
      if (storesLog) index = Math.min(index, node.progress(id)?.matchIndex ?? 0, this.#host.appliedBy(id))
    }
    for (const member of metadata.standbyMembers()) index = Math.min(index, this.#sharedWithStandby(member))
    return index
  }

  /** MERGE-4. A promotion keeps all stored entries (PROMOTE-4), so the member need not have applied them. */
  #sharedWithStandby({ id, incarnation }: MemberRecord): number {
    const { node, detector, canReach, isStoreBehind } = this.#host
    // A member records its start only after it has merged its definitions.
    const hasMerged = detector.incarnation(id) === incarnation
    return canReach(id) && hasMerged && !isStoreBehind(id) ? (node.progress(id)?.matchIndex ?? 0) : 0
  }

  #restoreVote(): void {
    const { node, metadata, log, isStopping } = this.#host
    const peer = voterToRestore(node.configuration, metadata.members(), isStopping)
    if (peer === undefined || !this.#host.changeVoters({ kind: 'promoteVoter', peer, isStopped: true })) return
    log.info('stopped disc node restored as a voter', { node: metadata.member(peer)?.name })
  }

  #check(member: MemberRecord): void {
    const { detector, log } = this.#host
    const { id, incarnation } = member
    const hasRestarted = detector.incarnation(id) > incarnation
    const isElsewhere = this.#host.isInOtherLineage(id)
    if (isElsewhere && !hasRestarted && this.#awaitsFollower(id)) return
    const isOnlyUnreachable = !hasRestarted && !isElsewhere
    if (isOnlyUnreachable && !detector.isSuspected(id)) {
      this.#reachableByOthers.delete(id)
      return
    }
    const hasExited = this.#hasExited(member)
    if (isOnlyUnreachable && !hasExited && (this.#host.isLeased(id) || this.#handOver(id))) return
    if (isOnlyUnreachable && !hasExited && this.#isCutOff()) return
    if (isOnlyUnreachable && hasExited && this.#mayServeBehindFirewall(member)) return
    log.warn('node is down', { node: member.name, incarnation, reason: reasonOf(hasRestarted, isElsewhere, hasExited) })
    if (isElsewhere || !(hasRestarted || hasExited)) this.#recordPossibleSplit(member)
    const mayReturn = isOnlyUnreachable && !hasExited
    this.#declare(mayReturn ? 'nodeUnreachable' : 'nodeDown', member)
  }

  /**
   * A leader that suspects half of the voters or more may be the one that is cut off. Its entries could be committed
   * only once some of them are reachable again, and would then disconnect the clients of healthy nodes.
   */
  #isCutOff(): boolean {
    if (this.#startsLineages()) return false // SPLIT-1 needs these entries.
    const { node, detector } = this.#host
    const voters = node.configuration.voters as readonly NodeId[]
    return voters.filter((voter) => detector.isSuspected(voter)).length * 2 >= voters.length
  }

  /** Whether the member belongs to a node group that is about to follow its first node into this lineage. */
  #awaitsFollower(id: NodeId): boolean {
    const { lineage, clock, metadata } = this.#host
    if (!isAboutToFollow(this.#host, id)) return false
    // No node can follow before this one has applied the start of the lineage.
    if (this.#following?.lineage !== lineage || metadata.lineage !== lineage || metadata.unfinished)
      this.#following = { lineage, untilMs: clock.nowMs() + FOLLOW_MS }
    return clock.nowMs() < this.#following.untilMs
  }

  /** `forget_cluster_node --offline` removes only the first node of a group. A first node that is being replaced returns. */
  #removeOrphan(): void {
    const { metadata, node, log } = this.#host
    if (metadata.appliedIndex < node.configurationIndex) return
    const members = [...metadata.allMembers()]
    for (const { id, name, firstNode, running } of members) {
      if (firstNode === undefined || running || members.some((member) => member.name === firstNode)) continue
      if (metadata.parameter(replacementRecord(firstNode)) !== undefined) continue
      this.#host.proposeConfiguration({ kind: 'remove', peer: id }, { kind: 'removeMember', id }, (outcome) => {
        if (outcome.ok) log.info('node removed with the first node of its group', { node: name, firstNode })
      })
      return
    }
  }

  /** Ends the absence of a member that cannot return any more, or has not returned in time. */
  #checkAbsent(member: MemberRecord): void {
    const { detector, log } = this.#host
    const { id, name, incarnation } = member
    const hasRestarted = detector.incarnation(id) > incarnation
    const hasExited = detector.isRefusing(id) && this.#isLostToMajority(id)
    if (!hasRestarted && !hasExited && !this.#absences.isOverdue(member)) return

    const reason = hasRestarted || hasExited ? reasonOf(hasRestarted, false, hasExited) : 'unreachable_node_timeout'
    log.warn('unreachable node has not returned: deleting its transient queues', { node: name, incarnation, reason })
    this.#declare('nodeDown', member)
  }

  #declare(kind: 'nodeDown' | 'nodeUnreachable', { id, incarnation, returns }: MemberRecord): void {
    const done = (): void => void this.#proposed.delete(id)
    this.#proposed.add(id)
    const restarted = kind === 'nodeDown' ? this.#restartedMembers().filter(({ node }) => node !== id) : []
    const member = { node: id, incarnation, returns }
    const command = restarted.length > 0 ? ({ kind: 'nodeDown', ...member, restarted } as const) : { kind, ...member }
    this.#host.propose(asReadableDeclaration(this.#host.metadata, command), done)
  }

  /** OUTAGE-1. The members that are listed as running in an earlier incarnation than their present one, this node included. */
  #restartedMembers(): NonNullable<Extract<Command, { kind: 'nodeDown' }>['restarted']> {
    const { metadata, detector, self } = this.#host
    return metadata
      .members()
      .filter(
        ({ id, running, incarnation }) =>
          running && (id === self.id ? self.incarnation : detector.incarnation(id)) > incarnation,
      )
      .map(({ id, incarnation }) => ({ node: id, incarnation }))
  }

  /** Records that a disc member may continue in another lineage, before it is declared down. */
  #recordPossibleSplit(member: MemberRecord): void {
    if (member.role !== 'disc' || !this.#startsLineages()) return
    this.#host.propose(possibleSplitRecord(member), (outcome) => {
      if (outcome.ok) return
      const fields = { node: member.name, reason: outcome.error.kind }
      this.#host.log.warn(
        'cannot record a possible partition: MQTT QoS 2 clients that change sides may lose messages',
        fields,
      )
    })
  }

  /**
   * Whether the member's port refuses this node, and a majority of the voters cannot reach the member. A firewall
   * between two nodes looks like an exit to both of them, but not to the others.
   */
  #hasExited({ id, incarnation }: MemberRecord): boolean {
    return this.#host.detector.isGone(id, incarnation) && this.#isLostToMajority(id)
  }

  /** EXIT-4. A firewall around one node refuses the connections of all voters, but cannot end an idle one in order. */
  #mayServeBehindFirewall(member: MemberRecord): boolean {
    const { exits, isLeased } = this.#host
    const { id, incarnation } = member
    return isLeased(id) && needsExitEvidence(this.#host, member) && !exits.hasEnded(id, incarnation)
  }

  #isLostToMajority(id: NodeId): boolean {
    const { node, self, canReach, reachableFrom } = this.#host
    const voters = node.configuration.voters as readonly NodeId[]
    const witnesses = voters.filter(
      (voter) => voter === self.id || (canReach(voter) && !reachableFrom(voter).includes(id)),
    )
    return witnesses.length * 2 > voters.length
  }

  /**
   * Handles a partial partition: the leader cannot reach `id`, but another voter can, and that voter reaches more
   * members. Transfers the leadership to it and returns true while nodeDown should wait, which is for a limited time.
   * The voter must reach strictly more members, so that the leadership does not move back.
   */
  #handOver(id: NodeId): boolean {
    const { node, metadata, clock, log } = this.#host
    let reachableCount = 0
    for (const member of metadata.members()) if (this.#host.canReach(member.id)) reachableCount += 1
    const successor = node.configuration.voters.find((voter) => {
      if (voter === node.id || !this.#host.canReach(voter as NodeId) || this.#host.isStoreBehind(voter as NodeId))
        return false
      const reachableNodes = this.#host.reachableFrom(voter as NodeId).filter((peer) => !this.#host.isStandby(peer))
      return reachableNodes.includes(id) && reachableNodes.length > reachableCount
    })
    const nowMs = clock.nowMs()
    if (successor === undefined) {
      this.#reachableByOthers.delete(id)
      return false
    }
    const claim = this.#reachableByOthers.get(id) ?? { sinceMs: nowMs, isHanding: false }
    this.#reachableByOthers.set(id, claim)
    const claimedMs = nowMs - claim.sinceMs
    if (claimedMs >= CLAIM_MS && !claim.isHanding) {
      claim.isHanding = true
      log.info('partial partition: transferring raft leadership', { to: successor, unreachable: id })
      node.transferLeadership(successor)
      this.#host.wake()
    }
    return claimedMs < CLAIM_MS + HANDING_MS
  }

  #promote(member: MemberRecord): void {
    const { node, log } = this.#host
    // A node that has joined but never started would not help a majority, so it must have announced itself.
    if (member.role !== 'disc' || !member.running || !node.configuration.learners.includes(member.id)) return
    if (this.#host.isStopping(member.id, member.incarnation) || this.#host.isStoreBehind(member.id)) return
    const progress = node.progress(member.id)
    if (progress === undefined || !progress.isActive || !this.#host.canReach(member.id)) return
    if (progress.matchIndex === 0 || progress.matchIndex < node.commitIndex) return
    if (this.#host.changeVoters({ kind: 'promoteVoter', peer: member.id })) {
      log.info('disc node becomes a voter', { node: member.name })
    }
  }
}

function reasonOf(hasRestarted: boolean, isElsewhere: boolean, hasExited: boolean): string {
  if (hasRestarted) return 'restarted'
  if (hasExited) return 'connection refused'
  return isElsewhere ? 'on another side of a partition' : 'missed heartbeats'
}
