/**
 * The transactions of one exchange. Messages and decisions are both entries of the exchange's internal queue, and this
 * table is a function of those entries in their order, so each new leader builds it again.
 *
 * TRANSACTION-1 The first decision of an id stands. Only a pending transaction can be decided.
 * TRANSACTION-2 A message that arrives after the decision follows it: it is released after a commit, and refused
 * otherwise.
 * TRANSACTION-3 A decision is forgotten only after the removal of all its messages is safe. Otherwise they would be
 * pending again.
 */
import type { LogIndex } from '@warren/kernel'
import type { TransactionHeaders, TransactionOutcome, TransactionSettings } from '@warren/model'
import { type PendingTransaction, PendingTransactions } from './pending-transactions.ts'

/** About 1 GB of memory. Further transactions are refused. */
const PENDING_MAX = 4_000_000
/** The most decisions that one call of `forget` visits. */
const FORGOTTEN_AT_ONCE = 32_768
/** A replicated time can be ahead by the delay of its lane. */
const CLOCK_TOLERANCE_MS = 60_000

export interface Decision {
  readonly outcome: TransactionOutcome
  readonly index: LogIndex
  readonly atMs: number
  /** The messages whose removal is not safe yet (TRANSACTION-3). */
  open: number
  /** The messages that a target has yet to confirm. */
  unreleased: number
}

/** A message of a decided transaction. */
export interface DecidedMessage {
  readonly index: LogIndex
  readonly decision: Decision
}

export class TransactionTable {
  readonly pending = new PendingTransactions()
  readonly decisions = new Map<string, Decision>()
  /** The messages that have yet to be released, in the order of their decisions. */
  decided: DecidedMessage[] = []
  readonly #settings: TransactionSettings
  /** The ids of the decisions in order. Iterating over the map would first skip all its deleted entries, each time. */
  readonly #order: string[] = []
  #oldest = 0

  constructor(settings: TransactionSettings) {
    this.#settings = settings
  }

  admit({ id, outcome }: TransactionHeaders, isAdmitted = false): 'taken' | 'duplicate' | 'refused' {
    const first = this.decisions.get(id)?.outcome
    // The first decision stands.
    if (first !== undefined && outcome !== undefined) return first === outcome ? 'duplicate' : 'refused'
    if (first !== undefined) return first === 'commit' ? 'taken' : 'refused' // A late message follows the decision.
    // An admitted decision may precede its messages (`StagedCommit`, STAGED-6).
    const isOpen = isAdmitted || this.pending.has(id)
    return isOpen || (outcome === undefined && this.pending.size < PENDING_MAX) ? 'taken' : 'refused'
  }

  /** Applies an entry of the queue. Returns false for a second decision, which has no effect. */
  apply({ id, outcome }: TransactionHeaders, index: LogIndex, atMs: number): boolean {
    const known = this.decisions.get(id)
    if (known !== undefined) {
      if (outcome === undefined) this.#release(index, known)
      return outcome === undefined
    }
    if (outcome === undefined) this.pending.add(id, index, atMs)
    else this.#decide(id, { outcome, index, atMs, open: 0, unreleased: 0 })
    return true
  }

  /** Returns up to `max` transactions whose check is due, and schedules their next one. */
  takeDue(wallMs: number, max: number): readonly PendingTransaction[] {
    return this.pending.takeDue(wallMs, max, this.#settings)
  }

  /** Forgets the decisions that are too old or too many, and passes their indexes to `remove`. */
  forget(wallMs: number, remove: (index: LogIndex) => void): void {
    const { decisionTtlMs, decisionsMax } = this.#settings
    for (let left = Math.min(FORGOTTEN_AT_ONCE, this.decisions.size); left > 0; left -= 1) {
      const id = this.#order[this.#oldest] as string // From `#oldest` on, `#order` has each key of `decisions` once.
      const decision = this.decisions.get(id) as Decision // Likewise.
      const isKept = this.decisions.size <= decisionsMax && decision.atMs + decisionTtlMs > wallMs
      // A decision from a clock that was ahead goes to the back, or it would keep all later ones.
      if (isKept && decision.atMs <= wallMs + CLOCK_TOLERANCE_MS) break
      this.#oldest += 1
      if (isKept || decision.open > 0) this.#order.push(id)
      else {
        this.decisions.delete(id)
        remove(decision.index)
      }
    }
    if (this.#oldest * 4 <= this.#order.length) return
    this.#order.splice(0, this.#oldest)
    this.#oldest = 0
  }

  #decide(id: string, decision: Decision): void {
    this.decisions.set(id, decision)
    this.#order.push(id)
    const transaction = this.pending.take(id)
    if (transaction === undefined) return
    this.#release(transaction.first, decision)
    for (const index of transaction.more ?? []) this.#release(index, decision)
  }

  #release(index: LogIndex, decision: Decision): void {
    decision.open += 1
    decision.unreleased += 1
    this.decided.push({ index, decision })
  }
}
