/**
 * Runs at a stream's leader, and lets one member of each group hold the stream. The first partition of a super stream
 * also assigns the partitions to the members. An assignment is only advice: each partition is guarded by its own
 * coordinator.
 *
 * GROUP-1 A grant is sent only after it is committed in the stream. Every later leader therefore knows the holder, and
 * a leader change moves nothing.
 * GROUP-2 The stream is taken from its holder only when the holder's node reports that it has let go, or when the
 * cluster has declared that incarnation down. A broken connection is not enough.
 * GROUP-3 A holder delivers only while its node has a lease, and a node is declared down only after its lease has ended
 * (VISIBLE-5 in the cluster's `Visibility`). With GROUP-2, two members never deliver at the same time.
 * GROUP-4 Progress counts only from the holder of the current generation, and not after a rewind.
 * GROUP-5 A node keeps reporting a member that has left until the coordinator answers `forgotten`, which it does after
 * its writes are committed. No coordinator waits for a holder that its node has forgotten.
 * GROUP-6 A node that cannot reach the leader for a while lets its members give up the stream, and reports that through
 * another node. Such a report counts only if the node has not connected again since it was sent. A grant is sent only
 * on the connection for which it was decided, because such a report may have voided it before it was committed.
 * GROUP-7 The members of a node that was declared unreachable leave before the node returns (ABSENCE-6). The node
 * then sends `hello` again, because its reports were ignored meanwhile. Its later messages wait until the leader has
 * applied the return, so that the earlier absence takes nothing from a new member.
 * GROUP-8 A filtered message counts as finished for the whole group, so its members have equal filters. A consumer with
 * other filters is refused. One that has joined nevertheless gets neither the stream nor a share, and is cancelled.
 */

import type {
  CoordinatorHost,
  CoordinatorMessage,
  CoordinatorNotice,
  GroupFacts,
  GroupReply,
  GroupRequest,
  MemberId,
  MemberMessage,
  MemberReport,
  NodeReport,
  ShareReport,
  StreamCoordinator,
} from '@warren/broker'
import { countOffsets } from '@warren/broker'
import type { NodeId, Timer, Timers } from '@warren/kernel'
import { assignPartitions, avoidUnreachable } from './assign-partitions.ts'
import { type GroupState, GroupStore, isSame } from './group-store.ts'
import { type CommitCoordinators, PreparedSettlements } from './prepared-settlements.ts'

interface CoordinatorDependencies {
  readonly timers: Timers
  readonly commits: CommitCoordinators
  /** Whether the cluster has declared this incarnation of the node down. */
  isDown(node: NodeId, incarnation: number): boolean
  closed(coordinator: GroupCoordinator): void
}

/** A new coordinator does not rebalance the groups that it inherits for this long, so that the members of all nodes can report first. */
const SETTLING_MS = 1_000
/** The user whose allowance of names covers the dropped groups that operators rewind on a full stream. */
const OPERATORS = 'amq.operators'

interface Member extends MemberId {
  report: MemberReport
  /** The last generations for which a grant and a revocation were sent. */
  granted: number
  revoked: number
  assigned: readonly string[]
  /** An earlier coordinator has given the member partitions. */
  readonly isInherited: boolean
  /** The member has been told to leave (GROUP-8). */
  hasOtherFilter?: true
}

export class GroupCoordinator implements StreamCoordinator {
  readonly #host: CoordinatorHost
  readonly #dependencies: CoordinatorDependencies
  readonly #store: GroupStore
  readonly #prepared: PreparedSettlements
  /** The incarnation of each connected node. */
  readonly #nodes = new Map<NodeId, number>()
  /** The last `hello` of each node. */
  readonly #greetings = new Map<NodeId, Omit<NodeReport, 'members'>>()
  /** By group, oldest member first. */
  readonly #members = new Map<string, Member[]>()
  /** While settling, the groups that had a holder when this coordinator started. */
  readonly #inherited: Set<string>
  #settling: Timer | undefined

  constructor(host: CoordinatorHost, dependencies: CoordinatorDependencies) {
    this.#host = host
    this.#dependencies = dependencies
    this.#store = new GroupStore(host)
    this.#prepared = new PreparedSettlements(this.#store, host.tracking.states, {
      timers: dependencies.timers,
      commits: dependencies.commits,
      ended: (group) => this.#reconcile(group),
    })
    this.#inherited = new Set([...this.#store.coordinated()].filter((group) => this.#store.state(group).holder))
    this.#settling = dependencies.timers.after(SETTLING_MS, () => {
      this.#settling = undefined
      this.#inherited.clear()
      this.reconcileAll()
    })
  }

  received(from: NodeId, received: unknown): void {
    const message = received as MemberMessage // Only `GroupLink` sends these.
    if (message.kind === 'detached') {
      this.#detach(from, message)
      return
    }
    if (message.kind === 'hello') {
      this.#greetings.set(from, { incarnation: message.incarnation, sequence: message.sequence })
      this.#removeMembers((member) => member.node === from)
      this.#nodes.set(from, message.incarnation)
      for (const report of message.members)
        this.#record({ node: from, incarnation: message.incarnation, id: report.id }, report)
      this.reconcileAll()
      return
    }
    const incarnation = this.#nodes.get(from)
    if (incarnation === undefined || this.#dependencies.isDown(from, incarnation)) return
    if (message.kind === 'report') {
      this.#record({ node: from, incarnation, id: message.member.id }, message.member)
      this.#reconcile(message.member.group)
    } else {
      const reply = this.#answer(message.request)
      this.#store.afterCommit(() => this.#send({ node: from, incarnation, id: message.id }, { kind: 'reply', reply }))
    }
  }

  disconnected(node: NodeId): void {
    this.#nodes.delete(node)
    this.#removeMembers((member) => member.node === node)
    this.reconcileAll()
  }

  hasMembers(group: string): boolean {
    return this.#members.has(group)
  }

  close(): void {
    this.#settling?.cancel()
    this.#prepared.close()
    this.#dependencies.closed(this)
  }

  /** Also called when a node has gone down or come up. */
  reconcileAll(): void {
    this.#removeMembers(({ node, incarnation }) => this.#dependencies.isDown(node, incarnation))
    for (const group of new Set([...this.#store.coordinated(), ...this.#members.keys()])) this.#reconcile(group)
  }

  /** The members of a node that cannot reach the leader give up the stream, unless that node has connected again. */
  #detach(node: NodeId, { incarnation, sequence, members }: NodeReport): void {
    const greeting = this.#greetings.get(node) ?? { incarnation, sequence }
    if (greeting.incarnation > incarnation || (greeting.incarnation === incarnation && greeting.sequence > sequence))
      return
    for (const report of members) {
      const id = { node, incarnation, id: report.id }
      this.#recordProgress(id, report)
      const state = this.#store.state(report.group)
      // The member has never received its grant.
      if (isSame(state.holder, id) && !report.isHolding) this.#free(report.group, state, 0)
    }
    this.disconnected(node)
  }

  #removeMembers(isRemoved: (member: Member) => boolean): void {
    for (const [group, members] of this.#members)
      this.#setMembers(
        group,
        members.filter((member) => !isRemoved(member)),
      )
  }

  #setMembers(group: string, members: Member[]): void {
    if (members.length === 0) this.#members.delete(group)
    else this.#members.set(group, members)
  }

  #record(id: MemberId, report: MemberReport): void {
    const members = this.#members.get(report.group) ?? []
    this.#recordProgress(id, report)
    const known = members.find((member) => isSame(member, id))
    if (report.isLeaving && !report.isHolding) {
      this.#setMembers(
        report.group,
        members.filter((member) => member !== known),
      )
      this.#store.afterCommit(() => this.#send(id, { kind: 'forgotten' }))
    } else if (known !== undefined) known.report = report
    else {
      const assigned = report.share?.assigned ?? []
      members.push({ ...id, report, granted: 0, revoked: 0, assigned, isInherited: assigned.length > 0 })
      this.#setMembers(report.group, members.sort(byAge))
    }
  }

  #recordProgress(id: MemberId, { group, generation, progress, isHolding, isLeaving }: MemberReport): void {
    const state = this.#store.state(group)
    if (!isSame(state.holder, id)) return
    const isCurrent = generation === state.generation
    const counts = isCurrent && state.isRewound !== true && progress !== undefined
    if (counts && progress.position > (this.#store.position(group) ?? -1)) {
      this.#store.write(group, { missed: progress.missed }, progress.position)
    }
    if (isHolding || !(isCurrent || isLeaving)) return
    this.#free(group, state, (isCurrent ? progress?.deliveredEnd : undefined) ?? 0)
  }

  #free(group: string, state: GroupState, deliveredEnd: number): void {
    this.#store.write(group, {
      holder: undefined,
      isRewound: undefined,
      deliveredEnd: Math.max(state.deliveredEnd, deliveredEnd),
    })
  }

  #reconcile(group: string, isForced = false): void {
    const members = this.#members.get(group) ?? []
    this.#cancelOtherFilters(group, members)
    const admitted = members.filter(({ hasOtherFilter }) => hasOtherFilter !== true)
    // A partition's coordinator would cancel the successor of a member that still reads it with other filters.
    if (!members.some(({ hasOtherFilter, assigned }) => hasOtherFilter && assigned.length > 0)) this.#assign(admitted)
    const state = this.#store.state(group)
    if (state.holder !== undefined && this.#isGone(state.holder, members)) {
      this.#free(group, state, this.#host.committed.endOffset)
    }
    const candidates = admitted.filter(({ report }) => report.share === undefined && !report.isLeaving)
    const index = candidates[0]?.report.partitionIndex
    const chosen = candidates[(index ?? 0) % candidates.length]
    const isFree = this.#store.state(group).holder === undefined && !this.#prepared.isPending(group)
    if (isFree && chosen !== undefined && this.#store.admit(group, chosen.report.user)) {
      const holder = { node: chosen.node, incarnation: chosen.incarnation, id: chosen.id }
      this.#store.write(group, { holder, generation: Math.max(state.generation, chosen.report.generation) + 1 })
    }
    const { holder, generation, isRewound } = this.#store.state(group)
    const member = members.find((candidate) => isSame(candidate, holder))
    if (member === undefined) return
    if (member.report.generation !== generation && member.granted !== generation) this.#grant(member, group)
    const isReplaced = index !== undefined && member !== chosen && !this.#inherited.has(group)
    if ((isForced || isReplaced || isRewound === true) && member.revoked !== generation) {
      member.revoked = generation
      this.#store.afterCommit(() => this.#send(member, { kind: 'revoke', generation }))
    }
  }

  /** GROUP-8. The filters are those of the holder, or else of a member with partitions, or else of the oldest member. */
  #filterOf(group: string): string | undefined {
    const { holder } = this.#store.state(group)
    const reading = (this.#members.get(group) ?? []).filter(isFiltering)
    const first =
      reading.find((member) => isSame(member, holder)) ??
      reading.find(({ assigned }) => assigned.length > 0) ??
      reading[0]
    return first?.report.filterDigest
  }

  #cancelOtherFilters(group: string, members: readonly Member[]): void {
    const digest = this.#filterOf(group)
    if (digest === undefined) return
    for (const member of members) {
      if (!isFiltering(member) || member.report.filterDigest === digest) continue
      member.hasOtherFilter = true
      this.#send(member, { kind: 'otherFilter' })
    }
  }

  /** GROUP-2. A connected node has reported all its members. */
  #isGone(holder: MemberId, members: readonly Member[]): boolean {
    if (this.#dependencies.isDown(holder.node, holder.incarnation)) return true
    return this.#nodes.get(holder.node) === holder.incarnation && !members.some((member) => isSame(member, holder))
  }

  /** A member cannot tell the gaps that retention leaves in a compacted stream from those that compaction leaves. */
  #countMissedIfCompacted(group: string): void {
    const { firstOffset, record, committed } = this.#host
    const position = this.#store.position(group) ?? firstOffset
    if (position >= firstOffset || record.settings.stream?.compactionKey === undefined) return
    const removed = countOffsets(position, firstOffset, committed.gaps)
    this.#store.write(group, { missed: this.#store.state(group).missed + removed }, firstOffset)
  }

  #grant(member: Member, group: string): void {
    this.#countMissedIfCompacted(group)
    const { generation, missed, deliveredEnd, finished, rejected } = this.#store.state(group)
    const position = this.#store.position(group) ?? this.#host.firstOffset
    member.granted = generation
    const sendGrant = (): void => {
      // A report may have voided the grant before it was committed.
      if (this.#members.get(group)?.includes(member) !== true) return
      this.#send(member, { kind: 'grant', generation, position, missed, deliveredEnd, finished, rejected })
    }
    this.#store.afterCommit(sendGrant)
  }

  #assign(members: readonly Member[]): void {
    const sharing = members.filter(({ report }) => report.share !== undefined)
    if (this.#settling !== undefined && sharing.some(({ isInherited }) => isInherited)) return
    for (const superStream of new Set(sharing.map(({ report }) => report.share?.superStream))) {
      const peers = sharing.filter(({ report }) => report.share?.superStream === superStream)
      // A node may not know of added partitions yet.
      const lists = peers.map(({ report }) => (report.share as ShareReport).partitions)
      const partitions = lists.reduce((longest, list) => (list.length > longest.length ? list : longest))
      const shares = assignPartitions(
        partitions,
        peers.map(({ assigned }) => assigned),
      )
      avoidUnreachable(
        shares,
        peers.map(({ report }) => report.share?.unreachable ?? []),
      )
      for (const [index, member] of peers.entries()) {
        const share = shares[index] ?? []
        if (share.join('\0') === member.assigned.join('\0')) continue
        member.assigned = share
        this.#send(member, { kind: 'assign', partitions: share })
      }
    }
  }

  #answer(request: GroupRequest): GroupReply {
    const store = this.#store
    if (request.kind === 'describe') {
      const names = new Set([...store.coordinated(), ...this.#host.tracking.offsets.keys()])
      return { groups: Array.from(names, (name) => this.#describe(name)) }
    }
    if ('attempt' in request) return this.#prepared.answer(request)
    const { group } = request
    if (request.kind === 'activate') {
      this.#reconcile(group, true)
      return {}
    }
    const hasHolder = store.state(group).holder !== undefined
    if (request.kind === 'delete') {
      if (hasHolder || this.#members.has(group)) return { refusal: 'inUse' }
      this.#prepared.cancel(group)
      store.delete(group)
      return {}
    }
    if (request.kind === 'position' && request.filterDigest !== undefined) {
      if (request.filterDigest !== (this.#filterOf(group) ?? request.filterDigest)) return { refusal: 'otherFilter' }
    }
    if (request.kind === 'rewind') {
      if (!store.admit(group, store.isForgotten(group) ? OPERATORS : undefined)) return { refusal: 'tooManyGroups' }
      this.#prepared.cancel(group)
      store.write(
        group,
        { isRewound: hasHolder || undefined, finished: undefined, rejected: undefined },
        request.position,
      )
      this.#reconcile(group)
    } else if (request.start !== undefined && store.position(group) === undefined) {
      if (!store.admit(group, request.user)) return { refusal: 'tooManyGroups' }
      // A consumer whose position was dropped continues at the first message.
      const start = store.isForgotten(group) ? this.#host.firstOffset : request.start
      store.write(group, this.#host.record.standby === undefined ? {} : { start }, start)
    }
    const position = store.position(group)
    const isForgotten = store.isForgotten(group)
    const isKnown = position !== undefined || isForgotten || store.state(group).generation > 0
    return { position, firstOffset: this.#host.firstOffset, isKnown, isForgotten: isForgotten || undefined }
  }

  #describe(name: string): GroupFacts {
    const { firstOffset, committed } = this.#host
    const { holder, missed } = this.#store.state(name)
    const position = this.#store.position(name)
    const members = (this.#members.get(name) ?? []).filter(({ report }) => report.share === undefined)
    return {
      name,
      position,
      lag: countOffsets(Math.max(firstOffset, position ?? 0), committed.endOffset, committed.gaps),
      missed: missed + countOffsets(position ?? firstOffset, firstOffset, committed.gaps),
      members: members.map((member) => ({
        label: member.report.label,
        node: member.node,
        isActive: isSame(member, holder),
      })),
    }
  }

  #send({ node, incarnation, id }: MemberId, notice: CoordinatorNotice): void {
    this.#host.send(node, { ...notice, incarnation, id } satisfies CoordinatorMessage)
  }
}

function isFiltering({ report, hasOtherFilter }: Member): boolean {
  return report.filterDigest !== undefined && !report.isLeaving && hasOtherFilter !== true
}

function byAge(one: Member, other: Member): number {
  if (one.report.joinedAtMs !== other.report.joinedAtMs) return one.report.joinedAtMs - other.report.joinedAtMs
  return one.node === other.node ? one.id - other.id : one.node < other.node ? -1 : 1
}
