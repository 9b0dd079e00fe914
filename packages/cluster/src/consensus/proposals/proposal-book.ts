/**
 * The pending proposals of this node. A proposal is numbered once and may be sent many times; the state machine applies
 * each (proposer, sequence) once. Each proposal carries a floor, which lets the state machine forget older numbers.
 */
import { fail } from '@warren/kernel'
import type { Command, Origin, Proposal } from '@warren/model'
import type { ProposeDone } from '../../interfaces/metadata-access.ts'
import type { RequestId } from '../../peers/peer-requests.ts'

export interface PendingProposal {
  readonly sequence: number
  readonly command: Command
  deadlineMs: number
  readonly done: ProposeDone
  /** The leader appended the proposal with a configuration change. Such a proposal is never resent. */
  readonly isConfiguration: boolean
  /** As in `Proposal`. */
  countMax: number | undefined
  origin: Origin | undefined
  /** The term in which the proposal was sent to the leader, or 0 if unsent. A later leader may not have it. */
  sentInTerm: number
  /** The earliest time of the next send. */
  retryAtMs: number
  /** The batch in which the proposal was last forwarded to the leader. */
  batch: SentBatch | undefined
}

/** Proposals that were forwarded to the leader in one request. */
interface SentBatch {
  readonly request: RequestId
  unsettled: number
}

/** A node that keeps up has only a few Readys of unapplied entries. */
const BACKLOG_ENTRIES = 512

export class ProposalBook {
  readonly #proposer: string
  readonly #pendingMax: number
  readonly #pending = new Map<number, PendingProposal>() // In sequence order.
  #lastSequence = 0

  constructor(options: { readonly proposer: string; readonly pendingMax: number }) {
    this.#proposer = options.proposer
    this.#pendingMax = options.pendingMax
  }

  get size(): number {
    return this.#pending.size
  }

  /** Returns undefined if too many proposals are pending. The limit does not apply to configuration changes. */
  add(command: Command, deadlineMs: number, done: ProposeDone, isConfiguration = false): PendingProposal | undefined {
    if (!isConfiguration && this.#pending.size >= this.#pendingMax) return undefined
    this.#lastSequence += 1
    const pending: PendingProposal = {
      sequence: this.#lastSequence,
      command,
      deadlineMs,
      done,
      isConfiguration,
      countMax: undefined,
      origin: undefined,
      sentInTerm: 0,
      retryAtMs: 0,
      batch: undefined,
    }
    this.#pending.set(pending.sequence, pending)
    return pending
  }

  /** Builds the proposal to send, with the current floor. */
  proposalOf(pending: PendingProposal): Proposal {
    const { sequence, command, countMax, origin } = pending
    return { proposer: this.#proposer, sequence, floor: this.#floor(), command, countMax, origin }
  }

  /** The proposals that are due and have not been sent in `term`, oldest first. */
  *due(term: number, nowMs: number): Iterable<PendingProposal> {
    for (const pending of this.#pending.values()) {
      if (pending.isConfiguration || pending.sentInTerm >= term || pending.retryAtMs > nowMs) continue
      yield pending
    }
  }

  /** Removes and returns an applied proposal. Returns undefined if it has another proposer or has expired. */
  take(proposer: string, sequence: number): PendingProposal | undefined {
    if (proposer !== this.#proposer) return undefined
    const pending = this.#pending.get(sequence)
    if (pending !== undefined) this.#pending.delete(sequence)
    return pending
  }

  /** Drops a proposal that was never sent, without calling `done`. */
  forget(pending: PendingProposal): void {
    this.#pending.delete(pending.sequence)
  }

  /** Marks all proposals as unsent. */
  resendAll(): void {
    for (const pending of this.#pending.values()) pending.sentInTerm = 0
  }

  /** Fails the configuration changes of a deposed leader, which may not learn their outcome soon. Callers retry. */
  failConfigurations(text: string): void {
    for (const pending of this.#pending.values()) {
      if (pending.isConfiguration) this.fail(pending, text)
    }
  }

  postpone(delayMs: number): void {
    for (const pending of this.#pending.values()) pending.deadlineMs += delayMs
  }

  /**
   * A queue repeats a change of its sync set that has timed out. Behind many `unappliedEntries`, the repetitions of
   * thousands of queues would lengthen the log faster than it is applied, so those changes keep waiting.
   */
  tick(nowMs: number, unappliedEntries = 0): void {
    for (const pending of this.#pending.values()) {
      if (nowMs < pending.deadlineMs) continue
      const { kind } = pending.command
      if (unappliedEntries >= BACKLOG_ENTRIES && (kind === 'growSyncSet' || kind === 'shrinkSyncSet')) continue
      this.fail(pending, 'the cluster did not commit the change in time')
    }
  }

  fail(pending: PendingProposal, text: string): void {
    this.#pending.delete(pending.sequence)
    pending.done(fail({ kind: 'unavailable', text }))
  }

  failAll(text: string): void {
    for (const pending of this.#pending.values()) this.fail(pending, text)
  }

  /** The highest sequence number up to which every proposal is settled or expired. */
  #floor(): number {
    for (const sequence of this.#pending.keys()) return sequence - 1
    return this.#lastSequence
  }
}
