/**
 * One server of a Raft group as a pure state machine without clock, disk or network. The host calls `step`, `tick` and
 * `propose`, then performs the work that `ready` returns. It implements pre-vote, check-quorum, learners, snapshots in
 * pieces, single-server membership changes, ReadIndex and leadership transfer. "Raft §n" cites "In Search of an
 * Understandable Consensus Algorithm", and "dissertation" cites Ongaro's. Code and tests cite these invariants:
 *
 * RAFT-1 There is at most one leader per term. A server votes once per term and persists the vote before it counts,
 * even a vote for itself.
 * RAFT-2 A vote or an acceptance of entries is sent only after it is persisted. A leader may send entries before it has
 * persisted them, but only once its term is persisted, or it could lead the same term again after a restart.
 * RAFT-3 Two logs that have an entry with the same index and term are identical up to that entry.
 * RAFT-4 A leader counts replicas only for entries of its own term (figure 8), and counts itself only up to its stable
 * index. A follower that forms a majority with the leader applies the same rule to infer commits from the leader's
 * stable index and its own.
 * RAFT-5 Only persisted and committed entries are applied, in order and once.
 * RAFT-6 A configuration takes effect when it is appended. There is one change at a time, and none before an entry of
 * the leader's term is committed. The majorities of any two configurations in effect therefore overlap.
 * RAFT-7 A learner's acknowledgements do not count after its promotion, because learners may keep their log in memory.
 * RAFT-8 A server with a live leader grants no votes, except in a leadership transfer.
 * RAFT-9 A persisted commit index covers only entries persisted by earlier writes, because a crash may preserve any
 * part of one write.
 *
 * Flow: a proposal is appended to the log, then sent and persisted in parallel. Replies commit it, it appears in
 * `Ready.committed`, and empty appends notify the followers. With `setDiskFirst` the leader persists before it sends,
 * and in a group of three the followers need no notification.
 *
 * Crashes: before a persist, nothing has been promised. If the leader crashes, entries on a majority survive because of
 * the election restriction, and others may or may not. After a crash between persist and apply, the entries are applied
 * again from the snapshot.
 *
 * A learner grants votes when asked, because the candidate may have a newer configuration in which it is a voter.
 */
import { assert, fail, type Random, type Result } from '@warren/kernel'
import type { Leadership } from './leader/leadership.ts'
import { Member } from './member.ts'
import type { Configuration, ConfigurationChange, PeerId } from './protocol/configuration.ts'
import type { Entry, HardState, Message, Snapshot } from './protocol/message.ts'
import type {
  ConfigurationError,
  PeerProgress,
  Proposed,
  ProposeError,
  ReadIndexError,
  ReadState,
  Ready,
  Role,
  RoleChange,
  TransferError,
} from './protocol/ready.ts'
import { EntryLog } from './state/entry-log.ts'
import { DEFAULT_RAFT_LIMITS, type RaftLimits } from './state/raft-limits.ts'
import { type Candidacy, RaftState } from './state/raft-state.ts'

type RaftOptions = {
  readonly id: PeerId
  /** The configuration at `snapshotIndex`: the initial one for a new group, or empty for a server that will join. */
  readonly configuration: Configuration
  readonly hardState: HardState
  /** All persisted entries after `snapshotIndex`, without a gap. */
  readonly entries: readonly Entry[]
  readonly snapshotIndex: number
  readonly snapshotTerm: number
  /** The last index that the state machine has applied. At least `snapshotIndex`. */
  readonly appliedIndex: number
  readonly random: Random
  readonly limits?: Partial<RaftLimits>
  /** Supplies the data of the entry that this server is about to append as a newly elected leader. Default: none. */
  readonly firstEntryData?: (() => Uint8Array) | undefined
}

export class RaftNode {
  readonly #state: RaftState
  readonly #member: Member
  #inFlight: Ready | undefined = undefined
  #reported: RoleChange
  #reportedConfiguration: Configuration

  constructor(options: RaftOptions) {
    const { id, random, hardState } = options
    const log = new EntryLog({
      baseIndex: options.snapshotIndex,
      baseTerm: options.snapshotTerm,
      configuration: options.configuration,
      entries: options.entries,
      commitIndex: hardState.commitIndex,
      appliedIndex: options.appliedIndex,
    })
    const limits = { ...DEFAULT_RAFT_LIMITS, ...options.limits }
    this.#state = new RaftState({ id, limits, random, log, hardState })
    this.#state.firstEntryData = options.firstEntryData
    this.#member = new Member(this.#state)
    this.#reported = { role: this.role, term: this.term, leader: undefined }
    this.#reportedConfiguration = log.configuration
  }

  get id(): PeerId {
    return this.#state.id
  }

  get role(): Role {
    return this.#member.roleName
  }

  get term(): number {
    return this.#state.term
  }

  /** The current leader, which may be this server. Undefined if none is known. */
  get leader(): PeerId | undefined {
    return this.#member.leader
  }

  get commitIndex(): number {
    return this.#state.log.commitIndex
  }

  /** See `setWriteBehind`. */
  get isWriteBehind(): boolean {
    return this.#state.isWriteBehind
  }

  /** Updated by `advance`. */
  get appliedIndex(): number {
    return this.#state.log.appliedIndex
  }

  get lastIndex(): number {
    return this.#state.log.lastIndex
  }

  /** The first entry in memory. Earlier entries are compacted. */
  get firstIndex(): number {
    return this.#state.log.firstIndex
  }

  /** The approximate size of the entries in memory, for deciding when to compact. */
  get logBytes(): number {
    return this.#state.log.bytes
  }

  /** The active configuration: the latest in the log, whether committed or not. */
  get configuration(): Configuration {
    return this.#state.log.configuration
  }

  /** The index of the active configuration. It is committed once `commitIndex` reaches this. */
  get configurationIndex(): number {
    return this.#state.log.configurationIndex
  }

  /** Defined from `firstIndex - 1` to `lastIndex`. */
  termAt(index: number): number | undefined {
    return this.#state.log.termAt(index)
  }

  /** All entries after `index`, which must be in the log or at its base. */
  entriesAfter(index: number): readonly Entry[] {
    const { log } = this.#state
    return index < log.lastIndex ? log.slice(index + 1, log.lastIndex, Number.POSITIVE_INFINITY) : []
  }

  /** The entries after `index` that begin a term. `index` must be in the log, or at its base. O(log n) for each term. */
  firstEntriesAfter(index: number): readonly Entry[] {
    const { log } = this.#state
    const firsts: Entry[] = []
    let last = index
    while (last < log.lastIndex && log.termAt(last) !== log.lastTerm) {
      // Terms never fall, so a binary search finds the next one.
      const term = log.termAt(last)
      let next = log.lastIndex
      while (next - last > 1) {
        const middle = Math.floor((last + next) / 2)
        if (log.termAt(middle) === term) last = middle
        else next = middle
      }
      firsts.push(...log.slice(next, next, Number.POSITIVE_INFINITY))
      last = next
    }
    return firsts
  }

  /** Undefined unless this server is the leader and `peer` is another member. */
  progress(peer: PeerId): PeerProgress | undefined {
    const progress = this.#leadership?.replication.peers.get(peer)
    if (progress === undefined) return undefined
    const { state, matchIndex, nextIndex, isActive } = progress
    return { state, matchIndex, nextIndex, isActive }
  }

  /**
   * Appends a command. It has succeeded when an entry with the returned index and term appears in `Ready.committed`,
   * and is lost if another entry appears at that index.
   */
  propose(command: Uint8Array): Result<Proposed, ProposeError> {
    const leadership = this.#leadership
    if (leadership === undefined) return fail({ kind: 'notLeader', leader: this.leader })
    return leadership.propose(command)
  }

  /**
   * Adds or removes one server, or makes it a voter or a learner. `context` is applied with the change, like a command.
   */
  proposeConfiguration(change: ConfigurationChange, context: Uint8Array): Result<Proposed, ConfigurationError> {
    const leadership = this.#leadership
    if (leadership === undefined) return fail({ kind: 'notLeader', leader: this.leader })
    return leadership.proposeConfiguration(change, context)
  }

  /** Starts a read barrier, answered in `Ready.readStates` or `readsLost`. Pending reads need distinct contexts. */
  readIndex(context: number): Result<undefined, ReadIndexError> {
    return this.#member.readIndex(context)
  }

  /** Proposals are refused until the transfer has completed, for at most an election timeout. */
  transferLeadership(to: PeerId): Result<undefined, TransferError> {
    const leadership = this.#leadership
    if (leadership === undefined) return fail({ kind: 'notLeader', leader: this.leader })
    return leadership.transferTo(to)
  }

  /** Starts an election without waiting for the timeout. Used by the first server of a new group. */
  campaign(): void {
    this.#member.campaign()
  }

  /** `index` must be in the log, or at its base. */
  configurationAt(index: number): Configuration {
    return this.#state.log.configurationAt(index)
  }

  /** A hint that the leader's process has ended, so that an election need not wait for the timeout. */
  leaderGone(): void {
    this.#member.leaderGone()
  }

  /**
   * UNSAFE: makes this server the only voter, regardless of what the others have committed. `learners` follow it and
   * may be promoted. This forks the history and is meant for a partition policy or an operator who accepts that. The
   * host must keep the lineages apart: no message of one may reach a server of the other, and a server that has applied
   * entries beyond this log must start from scratch. The entries after `lastKept`, which must be uncommitted, are replaced.
   */
  forceConfiguration(learners: readonly PeerId[], context: Uint8Array, lastKept = this.lastIndex): Proposed {
    const configuration: Configuration = { voters: [this.id], learners }
    this.#member.forceLeadership({ kind: 'configuration', data: context, configuration }, lastKept)
    return { index: this.lastIndex, term: this.term }
  }

  /**
   * A passive server neither campaigns nor votes. This is for a server that replays the log of a group with a forced
   * configuration: until it reaches that entry, its configurations describe a group that no longer exists.
   */
  setPassive(isPassive: boolean): void {
    this.#state.isPassive = isPassive
  }

  /**
   * Says when this server campaigns, on which safety does not depend. With `always`, a learner does too. It needs a
   * majority of the voters, and steps down once they have its log.
   */
  setCandidacy(candidacy: Candidacy): void {
    this.#state.candidacy = candidacy
  }

  /**
   * For a follower whose host advances Readys that are not durable yet. The server then neither campaigns, votes nor
   * infers commits. The host must send no vote, and no acceptance beyond `commitIndex`, until those writes are durable.
   */
  setWriteBehind(isWriteBehind: boolean): void {
    this.#state.isWriteBehind = isWriteBehind
  }

  /**
   * For a leader whose disk is at least as fast as the network. A peer that forms a majority with the leader receives
   * entries only after the leader has persisted them. It can then commit them without a further notification.
   */
  setDiskFirst(isDiskFirst: boolean): void {
    this.#state.isDiskFirst = isDiskFirst
  }

  /** Advances the time by one tick. See `RaftLimits.electionTicks`. */
  tick(): void {
    this.#member.tick()
  }

  /** Handles a message from a peer. Stale, misaddressed and unexpected messages change no state. */
  step(message: Message): void {
    if (message.to === this.id) this.#member.step(message)
  }

  /**
   * Returns undefined if there is no work, or if the previous Ready has not been advanced. `scale` multiplies
   * `applyEntriesMax`.
   */
  ready(scale = 1): Ready | undefined {
    if (this.#inFlight !== undefined) return undefined
    this.#member.flush()
    const { log, pendingSnapshot } = this.#state
    const hardState = this.#state.changedHardState()
    const committed = pendingSnapshot === undefined ? log.applicable(scale * this.#state.limits.applyEntriesMax) : []
    const roleChange = this.#changedRole()
    const configuration = this.#changedConfiguration()
    const snapshotNeeded = this.#leadership?.replication.snapshotNeeded ?? false
    const isIdle =
      hardState === undefined &&
      pendingSnapshot === undefined &&
      committed.length === 0 &&
      roleChange === undefined &&
      configuration === undefined &&
      !snapshotNeeded &&
      !log.hasUnstable &&
      !this.#state.hasMessages &&
      this.#state.readStates.length === 0 &&
      this.#state.readsLost.length === 0
    if (isIdle) return undefined
    const messagesNow = this.#state.takeNow()
    const entries = log.takeUnstable()
    const ready: Ready = {
      messagesNow,
      hardState,
      snapshot: pendingSnapshot,
      entries,
      mustSync: entries.length > 0 || pendingSnapshot !== undefined || !this.#state.isTermSaved,
      messages: this.#state.takeAfterPersist(),
      committed,
      readStates: this.#state.readStates,
      readsLost: this.#state.readsLost,
      roleChange,
      configuration,
      snapshotNeeded,
    }
    this.#state.pendingSnapshot = undefined
    this.#state.readStates = []
    this.#state.readsLost = []
    if (this.#leadership !== undefined) this.#leadership.replication.snapshotNeeded = false
    this.#inFlight = ready
    return ready
  }

  /** Returns the messages that may be sent while a Ready is still being persisted. */
  takeMessagesNow(): readonly Message[] {
    this.#member.flush()
    return this.#state.takeNow()
  }

  /** Returns the reads that were confirmed while a Ready is in flight. No later Ready repeats them. */
  takeReadStates(): readonly ReadState[] {
    return this.#state.readStates.splice(0)
  }

  /** Call after all the work in `ready` is done. */
  advance(ready: Ready): void {
    assert(ready === this.#inFlight, 'only the Ready in flight can be advanced')
    this.#inFlight = undefined
    const { log } = this.#state
    if (ready.hardState !== undefined) this.#state.hardStateSaved(ready.hardState)
    log.persisted()
    const applied = ready.snapshot?.index ?? ready.committed.at(-1)?.index
    if (applied !== undefined) log.applied(applied)
    this.#member.persisted()
  }

  /** Makes a snapshot from the state machine's `state` at the applied `index`. Undefined if `index` is compacted. */
  snapshotAt(index: number, state: Uint8Array): Snapshot | undefined {
    const { log } = this.#state
    assert(index <= log.appliedIndex, 'a snapshot holds what is applied')
    const term = log.termAt(index)
    if (term === undefined) return undefined // A snapshot from the leader is about to replace this one.
    return { index, term, configuration: log.configurationAt(index), state }
  }

  /** Drops the applied entries up to `index`. The host must have persisted a snapshot at `index` or later. */
  compact(index: number): void {
    this.#state.log.compact(index)
  }

  /** Answers `Ready.snapshotNeeded` with a snapshot at `firstIndex - 1` or later. Its state must not be modified. */
  supplySnapshot(snapshot: Snapshot): void {
    this.#leadership?.replication.supplySnapshot(snapshot)
  }

  get #leadership(): Leadership | undefined {
    return this.#member.role.kind === 'leader' ? this.#member.role.leadership : undefined
  }

  #changedRole(): RoleChange | undefined {
    const { role, term, leader } = this
    const { role: oldRole, term: oldTerm, leader: oldLeader } = this.#reported
    if (role === oldRole && term === oldTerm && leader === oldLeader) return undefined
    this.#reported = { role, term, leader }
    return this.#reported
  }

  #changedConfiguration(): Configuration | undefined {
    if (this.configuration === this.#reportedConfiguration) return undefined
    this.#reportedConfiguration = this.configuration
    return this.#reportedConfiguration
  }
}
