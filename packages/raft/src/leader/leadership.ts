/** The leader role: proposals, commits, reads and leadership transfer. */
import { assert, fail, ok, type Result } from '@warren/kernel'
import {
  type Configuration,
  type ConfigurationChange,
  changeConfiguration,
  isVoter,
  type PeerId,
} from '../protocol/configuration.ts'
import type { AppendEntriesReply, Entry, EntryKind, HeartbeatReply, InstallSnapshotReply } from '../protocol/message.ts'
import type { ConfigurationError, Proposed, ProposeError, ReadIndexError, TransferError } from '../protocol/ready.ts'
import { entryBytes } from '../state/entry-log.ts'
import type { RaftState } from '../state/raft-state.ts'
import { ReadQueue } from './read-queue.ts'
import { Replication } from './replication.ts'

const NO_BYTES = new Uint8Array(0)
const PROMOTION_GAP_MAX = 256 // The entries a learner may lack when it is promoted. They typically fit one append.

/** An entry without its index and term. */
export type NewEntry = { readonly kind: EntryKind; readonly data: Uint8Array; readonly configuration?: Configuration }

type Transfer = { readonly to: PeerId; ticks: number; isSent: boolean }

export class Leadership {
  readonly replication: Replication
  readonly #state: RaftState
  readonly #reads = new ReadQueue()
  /** The index of this term's first entry. Earlier entries never commit by counting replicas (Raft §5.4.2). */
  readonly #firstOfTerm: number
  #transfer: Transfer | undefined = undefined
  #pendingBytes: number
  #heartbeatTicks = 0
  #quorumTicks = 0

  /** `first` is the term's first entry when a configuration is forced. Otherwise an empty entry is appended. */
  constructor(state: RaftState, first: NewEntry | undefined) {
    const { log } = state
    this.#state = state
    this.replication = new Replication(state)
    this.#pendingBytes = log.bytesBetween(log.commitIndex, log.lastIndex)
    this.replication.reconfigure(log.configuration, undefined)
    this.#firstOfTerm = this.#append(first ?? { kind: 'empty', data: state.firstEntryData?.() ?? NO_BYTES }).index
    this.replication.broadcast()
  }

  propose(command: Uint8Array): Result<Proposed, ProposeError> {
    const refusal = this.#refusal()
    if (refusal !== undefined) return fail(refusal)
    return ok(this.#append({ kind: 'command', data: command }))
  }

  /** Allows one change at a time, and none before an entry of this term is committed (RAFT-6). */
  proposeConfiguration(change: ConfigurationChange, context: Uint8Array): Result<Proposed, ConfigurationError> {
    const { log } = this.#state
    const refusal = this.#refusal()
    if (refusal !== undefined) return fail(refusal)
    if (log.commitIndex < this.#firstOfTerm) return fail({ kind: 'termNotCommitted' })
    if (log.configurationIndex > log.commitIndex) return fail({ kind: 'changeInProgress' })
    const changed = changeConfiguration(log.configuration, change)
    if (!changed.ok) return changed
    if (change.kind === 'promoteVoter' && change.isStopped !== true) {
      const entriesBehind = log.lastIndex - (this.replication.peers.get(change.peer)?.matchIndex ?? 0)
      if (entriesBehind > PROMOTION_GAP_MAX) return fail({ kind: 'learnerBehind', peer: change.peer, entriesBehind })
    }
    return ok(this.#append({ kind: 'configuration', data: context, configuration: changed.value }))
  }

  /** Queues a read barrier for this server or a follower. */
  read(context: number, requester: PeerId): Result<undefined, ReadIndexError> {
    if (this.#reads.size >= this.#state.limits.pendingReadsMax) return fail({ kind: 'tooManyPending' })
    this.#reads.add({ context, requester })
    return ok(undefined)
  }

  transferTo(to: PeerId): Result<undefined, TransferError> {
    const { log, id } = this.#state
    if (!isVoter(log.configuration, to)) return fail({ kind: 'notVoter', peer: to })
    if (to === id) return ok(undefined)
    this.#transfer = { to, ticks: 0, isSent: false }
    this.replication.nudge(to)
    this.#continueTransfer()
    return ok(undefined)
  }

  /** Returns false if a majority has not responded for an election timeout. The leader must then step down. */
  tick(): boolean {
    const { limits, log } = this.#state
    this.#quorumTicks += 1
    if (this.#quorumTicks >= limits.electionTicks) {
      this.#quorumTicks = 0
      if (!this.replication.hasActiveQuorum(log.configuration)) return false
    }
    if (this.#transfer !== undefined) {
      this.#transfer.ticks += 1
      if (this.#transfer.ticks >= limits.electionTicks) this.#transfer = undefined // The transfer timed out.
    }
    this.replication.tick()
    this.#heartbeatTicks += 1
    if (this.#heartbeatTicks >= limits.heartbeatTicks) this.#heartbeat()
    return true
  }

  appendAnswered(reply: AppendEntriesReply): void {
    if (!this.replication.appendAnswered(reply)) return
    this.advanceCommit()
    this.#continueTransfer()
  }

  snapshotAnswered(reply: InstallSnapshotReply): void {
    this.replication.snapshotAnswered(reply)
    this.advanceCommit()
    this.#continueTransfer()
  }

  heartbeatAnswered(reply: HeartbeatReply): void {
    this.replication.heartbeatAnswered(reply)
    this.#confirmReads()
  }

  /** Call when this server's stable index may have advanced. */
  persisted(): void {
    this.replication.persisted()
    this.advanceCommit()
  }

  /** Commits the highest index that a majority has persisted, if its entry is from this term (RAFT-4). */
  advanceCommit(): void {
    const { log, term } = this.#state
    const index = this.replication.quorumIndex(log.configuration, log.stableIndex)
    const before = log.commitIndex
    if (index <= before || log.termAt(index) !== term) return
    log.commitTo(index)
    this.#pendingBytes -= log.bytesBetween(before, index)
    assert(this.#pendingBytes >= 0, 'pending bytes below zero')
    this.replication.broadcast()
  }

  /** Whether a configuration in which this server is not a voter has been committed (dissertation §4.2.2). */
  get isRetired(): boolean {
    const { log, id } = this.#state
    return !isVoter(log.configuration, id) && Math.max(log.configurationIndex, this.#firstOfTerm) <= log.commitIndex
  }

  /** Sends the messages that became due in this turn. */
  flush(): void {
    if (this.#reads.hasWaiting && this.#state.log.commitIndex >= this.#firstOfTerm) {
      this.#reads.beginRound(this.replication.knownCommitMax)
      this.#heartbeat()
      this.#confirmReads()
    }
    this.replication.flush()
  }

  /** Ends the role and refuses all pending reads, so that they are retried with the next leader. */
  end(): void {
    for (const { context, requester } of this.#reads.drain()) this.#answerRead(requester, context, 0, false)
  }

  #refusal(): ProposeError | undefined {
    if (this.#transfer !== undefined) return { kind: 'transferring', to: this.#transfer.to }
    if (!isVoter(this.#state.log.configuration, this.#state.id)) return { kind: 'notLeader', leader: undefined }
    if (this.#pendingBytes >= this.#state.limits.pendingBytesMax) return { kind: 'tooManyPending' }
    return undefined
  }

  #append(what: NewEntry): Proposed {
    const { log, term } = this.#state
    const entry: Entry = { index: log.lastIndex + 1, term, ...what }
    const previous = log.configuration
    log.append([entry])
    this.#pendingBytes += entryBytes(entry)
    if (what.configuration !== undefined) this.replication.reconfigure(what.configuration, previous)
    return { index: entry.index, term }
  }

  #heartbeat(): void {
    this.#heartbeatTicks = 0
    this.replication.heartbeat(this.#reads.lastRound)
  }

  #confirmReads(): void {
    const { log } = this.#state
    if (this.#reads.size === 0) return
    const round = this.replication.quorumReadRound(log.configuration, this.#reads.lastRound)
    for (const { context, requester, index } of this.#reads.confirm(round))
      this.#answerRead(requester, context, index, true)
  }

  #answerRead(requester: PeerId, context: number, index: number, granted: boolean): void {
    const { id, term } = this.#state
    if (requester !== id)
      this.#state.send({ kind: 'readIndexReply', from: id, to: requester, term, context, index, granted })
    else if (granted) this.#state.readStates.push({ context, index })
    else this.#state.readsLost.push(context)
  }

  #continueTransfer(): void {
    const transfer = this.#transfer
    if (transfer === undefined || transfer.isSent) return
    const { id, term, log } = this.#state
    if (this.replication.peers.get(transfer.to)?.matchIndex !== log.lastIndex) return
    transfer.isSent = true
    this.#state.send({ kind: 'timeoutNow', from: id, to: transfer.to, term })
  }
}
