/**
 * The state shared by all roles: identity, term, vote, log, and two outboxes that enforce "persist, then send"
 * (RAFT-2). A message may be sent before the persist only if it promises nothing about an unsaved term, vote or entry.
 */
import { assert, type Random } from '@warren/kernel'
import type { PeerId } from '../protocol/configuration.ts'
import type { HardState, Message, Snapshot } from '../protocol/message.ts'
import type { ReadState } from '../protocol/ready.ts'
import type { EntryLog } from './entry-log.ts'
import type { RaftLimits } from './raft-limits.ts'

export class RaftState {
  readonly id: PeerId
  readonly limits: RaftLimits
  readonly random: Random
  readonly log: EntryLog
  /** A received snapshot that the next Ready will contain. */
  pendingSnapshot: Snapshot | undefined = undefined
  /** See `RaftNode.setPassive`. */
  isPassive = false
  /** See `RaftNode.setCandidacy`. */
  candidacy: Candidacy = 'asVoter'
  /** See `RaftNode.setWriteBehind`. */
  isWriteBehind = false
  /** See `RaftNode.setDiskFirst`. */
  isDiskFirst = false
  /** See `RaftOptions.firstEntryData`. */
  firstEntryData: (() => Uint8Array) | undefined = undefined
  readStates: ReadState[] = []
  readsLost: number[] = []
  #term: number
  #votedFor: PeerId | undefined
  #saved: HardState
  #now: Message[] = []
  #afterPersist: Message[] = []

  constructor(options: { id: PeerId; limits: RaftLimits; random: Random; log: EntryLog; hardState: HardState }) {
    this.id = options.id
    this.limits = options.limits
    this.random = options.random
    this.log = options.log
    const { term, votedFor, commitIndex } = options.hardState
    this.#saved = options.hardState
    if (options.log.lastTerm > term) {
      // A torn write preserved entries of a term but not the term itself. Nothing was promised in that term.
      this.#saved = { term: options.log.lastTerm, votedFor: undefined, commitIndex }
    }
    this.#term = this.#saved.term
    this.#votedFor = this.#saved.term === term ? votedFor : undefined
  }

  get term(): number {
    return this.#term
  }

  get votedFor(): PeerId | undefined {
    return this.#votedFor
  }

  /** Whether the current term and vote are persisted. */
  get isTermSaved(): boolean {
    return this.#saved.term === this.#term && this.#saved.votedFor === this.#votedFor
  }

  /** Enters a higher term, either without a vote or with a vote for this server. */
  enterTerm(term: number, votedFor: PeerId | undefined): void {
    assert(term > this.#term, 'a term never falls')
    this.#term = term
    this.#votedFor = votedFor
  }

  /** At most one vote per term (Raft §5.2). */
  vote(candidate: PeerId): void {
    assert(this.#votedFor === undefined || this.#votedFor === candidate, 'one vote a term')
    this.#votedFor = candidate
  }

  /** Queues a message in the outbox that RAFT-2 requires. */
  send(message: Message): void {
    if (this.isTermSaved && !promises(message)) this.#now.push(message)
    else this.#afterPersist.push(message)
  }

  get hasMessages(): boolean {
    return this.#now.length > 0 || this.#afterPersist.length > 0
  }

  takeNow(): readonly Message[] {
    if (this.#now.length === 0) return NO_MESSAGES
    const messages = this.#now
    this.#now = []
    return messages
  }

  takeAfterPersist(): readonly Message[] {
    if (this.#afterPersist.length === 0) return NO_MESSAGES
    const messages = this.#afterPersist
    this.#afterPersist = []
    return messages
  }

  /** Returns the hard state to persist, or undefined if it is unchanged. */
  changedHardState(): HardState | undefined {
    // A crash may preserve this record and lose the rest of the write, so commit only entries already on disk (RAFT-9).
    const durableIndex = this.pendingSnapshot === undefined ? this.log.stableIndex : this.#saved.commitIndex
    const commitIndex = Math.max(Math.min(this.log.commitIndex, durableIndex), this.#saved.commitIndex)
    if (this.isTermSaved && this.#saved.commitIndex === commitIndex) return undefined
    return { term: this.#term, votedFor: this.#votedFor, commitIndex }
  }

  hardStateSaved(saved: HardState): void {
    this.#saved = saved
  }
}

const NO_MESSAGES: readonly Message[] = []

/** Whether the message depends on state that the sender must persist first: a vote or accepted entries. */
function promises(message: Message): boolean {
  switch (message.kind) {
    case 'requestVote':
    case 'requestVoteReply':
      return !message.preVote
    case 'appendEntriesReply':
      return message.accepted
    case 'installSnapshotReply':
      return message.installed
    default:
      return false
  }
}

export type Candidacy = 'asVoter' | 'never' | 'always'
