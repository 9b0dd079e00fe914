/**
 * Makes the concurrent two-phase commits of this node's clients on the same queues as one commit, a *group*, which needs
 * the notes, requests and syncs of one. The group is atomic, so each member is. Other nodes, backups,
 * salvage and the standby site see an ordinary commit, and no format changes.
 *
 *   a few commits start alone -> further ones wait for them -> the waiting ones start as a group -> its clients return
 *
 * GROUPED-1 A commit starts at once, unless more than `ALONE_MAX` clients are committing on its queues. So a lone client
 * never waits, and neither do a few.
 * GROUPED-2 The next group starts when the earlier commits have ended and their clients have committed again. It waits for
 * those clients for half of a commit's duration. No commit waits longer than `WAIT_MS_MAX`, and a stalled one delays one
 * group only.
 * GROUPED-3 A group that is rolled back has had no effect (COMMIT-2). Each member is then made alone, so that none fails
 * because of another. The wait and the group count against each member's deadline.
 * GROUPED-4 A group with an unknown outcome may still take effect, so its members receive that outcome and are not repeated.
 * GROUPED-5 No two members of a group remove the same message, or both could publish their result (COMMIT-4).
 * GROUPED-6 A group crosses no limit that each member respects. A queue that refuses the sum rolls the group back. For the
 * other limits, a commit is a member only if a full group of such commits would fit.
 * GROUPED-7 A waiting commit starts before its channel closes. The channel's messages would otherwise be requeued first,
 * and the commit could then remove a message that another worker holds. For the same reason, a member that removes
 * messages is not made alone after its channel has closed. It stays rolled back, which its client can no longer learn.
 * GROUPED-8 A member has its outcome only when the whole group has. Its channel waits for that, so the client's later
 * publishes and commits follow its commit (DECIDE-5).
 */
import { assert, type Clock, type LogIndex, present, type QueueUid, type Timer, type Timers } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Commit, CommitDone, CommitOutcome, Removals } from './commit.ts'
import type { CommitSize } from './commit-plan.ts'
import { DEADLINE_MS } from './commit-protocol.ts'
import { ALONE, type CommitTerms } from './two-phase-commit.ts'

/** Fewer concurrent commits would lose more time by waiting for each other than they would save. */
export const ALONE_MAX = 4
/** With more clients, several groups are under way, so that the nodes do not work in turns. */
export const MEMBERS_MAX = 64
/** The earlier commits may be waiting for a leader or a lock. */
export const WAIT_MS_MAX = 100
/** The part of a commit's duration for which the next group waits for the returning clients. */
const RETURN_PART = 1 / 2
/** While no commit waits, the clients are expected for this many such waits, because that delays nobody. */
const IDLE_RETURN_WAITS = 4
/** A full group has 4,096 messages and settlements, and 1 MiB. One turn handles that in about 10 ms (COMMIT-7). */
const MEMBER_ITEMS_MAX = 64
const MEMBER_BYTES_MAX = 16_384
/** With less time left, the deadline could interrupt a member's own attempt, and turn a rollback into an unknown outcome. */
const REPEAT_MS_MIN = 2 * WAIT_MS_MAX

export interface GrouperDependencies {
  readonly clock: Clock
  readonly timers: Timers
  /** Starts a `TwoPhaseCommit`. `done` may be called during this call. */
  start(commit: Commit, terms: CommitTerms, done: CommitDone): void
}

export interface GroupCounts {
  /** The groups that have started, and the commits in them. */
  commitGroups: number
  groupedCommits: number
  /** The groups whose members were then made alone (GROUPED-3). */
  dissolvedGroups: number
}

interface Member {
  readonly commit: Commit
  readonly done: CommitDone
  readonly deadlineMs: number
}

/** The commits that have started together on one set of queues, and those that wait for them. */
interface Round {
  readonly key: string
  /** The commits that are under way. A group counts as its members. */
  running: number
  readonly waiting: Member[]
  /** The clients that have their outcome, and may commit again at once. Any new commit counts as one of them. */
  returning: number
  /** GROUPED-2. Once the running commits have ended: the next group starts with this many members. Until then 0. */
  expected: number
  /** Once the running commits have ended: how long the first commit of the next group waits for the others. */
  returnMs: number
  timer: Timer | undefined
}

export class CommitGrouper {
  /** For the simulator, which checks that its workloads form groups. */
  readonly counts: GroupCounts = { commitGroups: 0, groupedCommits: 0, dissolvedGroups: 0 }
  readonly #dependencies: GrouperDependencies
  /** By `keyOf`, the latest round. The commits of an earlier one continue, but nothing waits for them. */
  readonly #rounds = new Map<string, Round>()
  /** The round in which each client's commit waits. A channel has one commit at a time. */
  readonly #waitingIn = new Map<Commit['client'], Round>()

  constructor(dependencies: GrouperDependencies) {
    this.#dependencies = dependencies
  }

  /** Calls `done` once, possibly during this call. `targets` are the queues to which the commit publishes. */
  add(commit: Commit, targets: readonly QueueRecord[], size: CommitSize, done: CommitDone): void {
    const { clock } = this.#dependencies
    if (!mayBeMember(commit, targets, size)) {
      this.#dependencies.start(commit, ALONE, done)
      return
    }

    const key = keyOf(commit, targets)
    const round = this.#rounds.get(key) ?? this.#openRound(key)
    const member = { commit, done, deadlineMs: clock.nowMs() + DEADLINE_MS }
    round.returning = Math.max(0, round.returning - 1)
    const isCrowded = round.running >= ALONE_MAX || round.waiting.length > 0 || round.expected > 0
    if (!isCrowded) {
      this.#run(round, [member]) // A few clients never wait for a group.
      return
    }

    round.waiting.push(member)
    this.#waitingIn.set(commit.client, round)
    const isComplete = round.waiting.length === round.expected || round.waiting.length === MEMBERS_MAX
    if (isComplete) this.#startWaiting(round)
    else if (round.waiting.length === 1) this.#startAfter(round, round.expected > 0 ? round.returnMs : WAIT_MS_MAX)
  }

  /** GROUPED-7. If the client's commit is waiting, its group starts now. */
  startWaitingOf(client: Commit['client']): void {
    const round = this.#waitingIn.get(client)
    if (round !== undefined) this.#startWaiting(round)
  }

  #openRound(key: string): Round {
    const round = { key, running: 0, waiting: [], returning: 0, expected: 0, returnMs: 0, timer: undefined }
    this.#rounds.set(key, round)
    return round
  }

  /** The next group waits briefly for the clients of the earlier one to commit again. */
  #startAfter(round: Round, delayMs: number): void {
    round.timer?.cancel()
    round.timer = this.#dependencies.timers.after(delayMs, () => this.#startWaiting(round))
  }

  /** Ends the round. Its waiting commits, if any, begin the next one. */
  #startWaiting({ key, waiting, timer }: Round): void {
    timer?.cancel()
    this.#rounds.delete(key)
    if (waiting.length === 0) return

    for (const { commit } of waiting) this.#waitingIn.delete(commit.client)
    const next = this.#openRound(key)
    // Two members that remove the same message could both publish their result.
    const { members, conflicting } = withoutConflicts(waiting)
    this.#run(next, members)
    for (const member of conflicting) this.#startAlone(member)
  }

  /** Starts one commit for all `members`. The first of them has the earliest deadline. */
  #run(round: Round, members: readonly Member[]): void {
    const { clock } = this.#dependencies
    const first = present(members[0], 'a commit has a member')
    const isGroup = members.length > 1
    if (isGroup) {
      this.counts.commitGroups += 1
      this.counts.groupedCommits += members.length
    }

    const startMs = clock.nowMs()
    const commit = isGroup ? merged(first, members) : first.commit
    round.running += members.length
    this.#start(commit, { timeoutMs: this.#timeLeftMs(first), isGroup }, (outcome) => {
      const nowMs = clock.nowMs()
      this.#ended(round, members.length, nowMs - startMs)

      // A group with an unknown outcome may still take effect, so it is not repeated.
      const mayRepeat = isGroup && outcome.kind === 'rolledBack'
      if (mayRepeat && first.deadlineMs - nowMs >= REPEAT_MS_MIN) this.#dissolve(members, outcome)
      else for (const { done } of members) done(outcome)
    })
  }

  /** GROUPED-2. `count` commits of the round have ended, and their clients are about to receive the outcome. */
  #ended(round: Round, count: number, durationMs: number): void {
    round.running -= count
    round.returning += count
    if (round.running > 0 || this.#rounds.get(round.key) !== round) return

    round.expected = round.waiting.length + round.returning
    if (round.expected <= ALONE_MAX) {
      this.#startWaiting(round)
      return
    }

    round.returnMs = RETURN_PART * Math.min(durationMs, WAIT_MS_MAX)
    const oldest = round.waiting[0]
    if (oldest === undefined) {
      this.#startAfter(round, IDLE_RETURN_WAITS * round.returnMs)
      return
    }

    const waitedMs = this.#dependencies.clock.nowMs() - (oldest.deadlineMs - DEADLINE_MS)
    this.#startAfter(round, Math.min(round.returnMs, Math.max(0, WAIT_MS_MAX - waitedMs)))
  }

  /** GROUPED-3. The members start in the next turn, because a storage limit counts admitted bytes until then (QUOTA-1). */
  #dissolve(members: readonly Member[], rollback: CommitOutcome): void {
    this.counts.dissolvedGroups += 1
    this.#dependencies.timers.soon(() => {
      for (const member of members) {
        const { client, removals } = member.commit
        const isRequeued = !client.isOpen && removals.size > 0 // Another worker may now hold the messages.
        if (isRequeued) member.done(rollback)
        else this.#startAlone(member)
      }
    })
  }

  /** The member may be repeated until its deadline, so it belongs to no round. */
  #startAlone(member: Member): void {
    this.#start(member.commit, { timeoutMs: this.#timeLeftMs(member), isGroup: false }, member.done)
  }

  /** The deadline of a waiting member has passed if this node was stalled meanwhile. */
  #timeLeftMs({ deadlineMs }: Member): number {
    return Math.max(0, deadlineMs - this.#dependencies.clock.nowMs())
  }

  /** An immediate outcome is postponed, because the current call may belong to another client than the outcome. */
  #start(commit: Commit, terms: CommitTerms, done: CommitDone): void {
    let isStarting = true
    this.#dependencies.start(commit, terms, (outcome) => {
      if (isStarting) this.#dependencies.timers.soon(() => done(outcome))
      else done(outcome)
    })
    isStarting = false
  }
}

/**
 * GROUPED-6. The settlements of a consumer group are valid only for their own member, and the rest of a staged commit is
 * admitted with its staged messages. A replacement must directly follow the removal of its deduplication id.
 */
function mayBeMember(commit: Commit, targets: readonly QueueRecord[], { copies, copiedBytes }: CommitSize): boolean {
  const { publishes, removals, groups, staged } = commit
  if (staged !== undefined || (groups !== undefined && groups.size > 0)) return false

  let [items, bytes] = [copies, copiedBytes]
  for (const { acks, discards } of removals.values()) {
    items += acks.length + discards.length
    for (const [, annotations] of discards) bytes += annotations.length
  }
  if (items > MEMBER_ITEMS_MAX || bytes > MEMBER_BYTES_MAX) return false
  if (publishes.some(({ isReplacement }) => isReplacement === true)) return false

  // A queue that drops its head would not refuse a group that exceeds its limit, but drop a part of it.
  return targets.every(({ settings: { overflow, messagesMax = Infinity, messageBytesMax = Infinity } }) => {
    const holdsFullGroup = messagesMax >= MEMBERS_MAX * copies && messageBytesMax >= MEMBERS_MAX * copiedBytes
    return overflow !== 'drop-head' || holdsFullGroup
  })
}

/**
 * Members have the same sources and the same targets. So they belong to one vhost, depend on the same leaders and
 * replicas, and either all publish or none does (COMMIT-4).
 */
function keyOf({ removals }: Commit, targets: readonly QueueRecord[]): string {
  const sorted = (uids: QueueUid[]): string => uids.sort((one, other) => one - other).join()
  return `${sorted([...removals.keys()])} ${sorted(targets.map(({ uid }) => uid))}`
}

/** GROUPED-5. A commit is `conflicting` if it removes a message that an earlier member removes. */
function withoutConflicts(waiting: readonly Member[]): { members: Member[]; conflicting: Member[] } {
  const [members, conflicting]: [Member[], Member[]] = [[], []]
  const removed = new Map<QueueUid, Set<LogIndex>>()
  const isRemoved = ([uid, { acks, discards }]: readonly [QueueUid, Removals]): boolean => {
    const indexes = removed.get(uid)
    if (indexes === undefined) return false
    return acks.some((index) => indexes.has(index)) || discards.some(([index]) => indexes.has(index))
  }

  for (const member of waiting) {
    const { removals } = member.commit
    if ([...removals].some(isRemoved)) {
      conflicting.push(member)
      continue
    }

    members.push(member)
    for (const [uid, { acks, discards }] of removals) {
      const indexes = removed.get(uid) ?? new Set()
      removed.set(uid, indexes)
      for (const index of acks) indexes.add(index)
      for (const [index] of discards) indexes.add(index)
    }
  }
  return { members, conflicting }
}

/** The members' messages keep the order of their commits. A `TwoPhaseCommit` does not use the client. */
function merged(first: Member, members: readonly Member[]): Commit {
  assert(members.length <= MEMBERS_MAX, 'GROUPED-6: a full group has started at once')
  const removals = new Map<QueueUid, Removals>()
  for (const { commit } of members) {
    for (const [uid, { acks, discards }] of commit.removals) {
      const all = removals.get(uid) ?? { acks: [], discards: [] }
      removals.set(uid, all)
      all.acks.push(...acks)
      all.discards.push(...discards)
    }
  }
  return { publishes: members.flatMap(({ commit }) => commit.publishes), removals, client: first.commit.client }
}
