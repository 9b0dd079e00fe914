/** The follower role under one leader in one term: accepts entries and snapshots, and forwards reads. */
import { fail, ok, type Result } from '@warren/kernel'
import { isVoter, type PeerId, quorumOf } from '../protocol/configuration.ts'
import type { AppendEntries, Heartbeat, InstallSnapshot, ReadIndexReply } from '../protocol/message.ts'
import type { ReadIndexError } from '../protocol/ready.ts'
import type { RaftState } from '../state/raft-state.ts'
import { SnapshotReceiver } from './snapshot-receiver.ts'

export class Follower {
  readonly #state: RaftState
  readonly #receiver = new SnapshotReceiver()
  /** The reads forwarded to the leader: context -> the tick at which the read times out. */
  readonly #forwarded = new Map<number, number>()
  #ticks = 0
  /** The highest index that the leader has persisted. `#matched` is the highest known to match the leader's log. */
  #leaderStable = 0
  #matched = 0
  /**
   * The match index of a deferred acceptance, or 0. The leader cannot commit entries before it has persisted them, so
   * the reply waits until the leader reports that. It then travels with the host's messages about the commit.
   */
  #deferredIndex = 0

  constructor(state: RaftState) {
    this.#state = state
  }

  /** Raft §5.3. The reply is sent after the entries are persisted. */
  appendEntries(message: AppendEntries): void {
    const { log } = this.#state
    const { previousIndex, entries } = message
    this.#leaderStable = Math.max(this.#leaderStable, message.stableIndex)
    if (previousIndex < log.commitIndex) {
      // A stale append. Committed entries are the same everywhere, so the reply can report the commit index.
      if (!message.isNews) this.#accept(message.from, log.commitIndex)
      return
    }
    if (log.termAt(previousIndex) !== message.previousTerm) {
      this.#reject(message)
      return
    }
    const wasDecider = this.#formsMajorityWith(message.from)
    log.merge(entries)
    const matchIndex = previousIndex + entries.length
    log.commitTo(Math.min(message.commitIndex, matchIndex))
    // The appended entries may have changed the configuration (RAFT-6).
    if (wasDecider && this.#formsMajorityWith(message.from)) this.#matched = Math.max(this.#matched, matchIndex)
    this.persisted()
    this.#sendDeferred(message.from, this.#leaderStable)
    if (message.isNews) return
    const isAwaited =
      !this.#formsMajorityWith(message.from) || message.stableIndex === 0 || message.stableIndex >= matchIndex
    if (isAwaited) this.#accept(message.from, matchIndex)
    else this.#deferredIndex = matchIndex
  }

  /** If this server and the leader form a majority, the entries that both have persisted are committed (RAFT-4). */
  persisted(): void {
    const { log, term, isWriteBehind } = this.#state
    if (isWriteBehind) return
    const index = Math.min(this.#leaderStable, this.#matched, log.stableIndex)
    if (index > log.commitIndex && log.termAt(index) === term) log.commitTo(index)
  }

  heartbeat(message: Heartbeat): void {
    const { id, term, log } = this.#state
    const isMatch = log.termAt(message.commitIndex) === message.commitTerm
    if (isMatch) log.commitTo(message.commitIndex)
    // A restart after `setWriteBehind` can bring back entries that were replaced. Only committed ones are certain then.
    const isReplaced = !isMatch && message.commitTerm > 0 && message.commitIndex > log.commitIndex
    const lastIndex = isReplaced && log.lastIndex >= message.commitIndex ? log.commitIndex : log.lastIndex
    const { readRound, from: to } = message
    this.#sendDeferred(to, Number.POSITIVE_INFINITY) // Do not defer indefinitely: the leader's disk may stay slow.
    this.#state.send({ kind: 'heartbeatReply', from: id, to, term, readRound, lastIndex })
  }

  /** Raft §7. If the log already contains the snapshot's last entry, the snapshot is ignored and the log is kept. */
  installSnapshot(message: InstallSnapshot): void {
    const { log } = this.#state
    const { snapshotIndex, snapshotTerm } = message
    if (snapshotIndex <= log.commitIndex || log.termAt(snapshotIndex) === snapshotTerm) {
      log.commitTo(snapshotIndex)
      this.#receiver.reset()
      this.#answerSnapshot(message, true)
      return
    }
    const snapshot = this.#receiver.receive(message)
    if (snapshot !== undefined) {
      log.restore(snapshot)
      this.#state.pendingSnapshot = snapshot
    }
    this.#answerSnapshot(message, snapshot !== undefined)
  }

  tick(): void {
    this.#ticks += 1
    for (const [context, expiresAt] of this.#forwarded) {
      if (expiresAt > this.#ticks) break // The map is ordered by expiry.
      this.#forwarded.delete(context)
      this.#state.readsLost.push(context)
    }
  }

  forwardRead(context: number, leader: PeerId | undefined): Result<undefined, ReadIndexError> {
    if (leader === undefined) return fail({ kind: 'notLeader', leader })
    const { id, term, limits } = this.#state
    if (this.#forwarded.size >= limits.pendingReadsMax) return fail({ kind: 'tooManyPending' })
    this.#forwarded.delete(context)
    this.#forwarded.set(context, this.#ticks + limits.electionTicks * 2)
    this.#state.send({ kind: 'readIndex', from: id, to: leader, term, context })
    return ok(undefined)
  }

  readAnswered(reply: ReadIndexReply): void {
    if (!this.#forwarded.delete(reply.context)) return
    if (reply.granted) this.#state.readStates.push({ context: reply.context, index: reply.index })
    else this.#state.readsLost.push(reply.context)
  }

  /** Ends the role: forwarded reads are reported lost, and a partly received snapshot is discarded. */
  end(): void {
    for (const context of this.#forwarded.keys()) this.#state.readsLost.push(context)
    this.#forwarded.clear()
    this.#receiver.reset()
  }

  /** Whether this server and the leader form a majority. A learner (RAFT-7) or a passive server does not count. */
  #formsMajorityWith(leader: PeerId): boolean {
    const { id, isPassive, log } = this.#state
    const { configuration } = log
    return !isPassive && quorumOf(configuration) === 2 && isVoter(configuration, id) && isVoter(configuration, leader)
  }

  #sendDeferred(leader: PeerId, leaderStable: number): void {
    if (this.#deferredIndex > 0 && this.#deferredIndex <= leaderStable) this.#accept(leader, this.#deferredIndex)
  }

  #accept(to: PeerId, matchIndex: number): void {
    this.#deferredIndex = 0
    const { id, term } = this.#state
    const nothing = { rejectedIndex: 0, hintIndex: 0, hintTerm: 0 }
    this.#state.send({ kind: 'appendEntriesReply', from: id, to, term, accepted: true, matchIndex, ...nothing })
  }

  #reject(message: AppendEntries): void {
    const { id, term, log } = this.#state
    const hintIndex = log.agreementHint(message.previousIndex, message.previousTerm)
    this.#state.send({
      kind: 'appendEntriesReply',
      from: id,
      to: message.from,
      term,
      accepted: false,
      matchIndex: 0,
      rejectedIndex: message.previousIndex,
      hintIndex,
      hintTerm: log.termAt(hintIndex) ?? 0,
    })
  }

  #answerSnapshot(message: InstallSnapshot, installed: boolean): void {
    const { id, term } = this.#state
    const { from: to, snapshotIndex } = message
    const receivedBytes = installed ? message.totalBytes : this.#receiver.receivedBytes
    this.#state.send({ kind: 'installSnapshotReply', from: id, to, term, snapshotIndex, receivedBytes, installed })
  }
}
