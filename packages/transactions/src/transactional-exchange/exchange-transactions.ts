/**
 * The transactions of one exchange, on the leader of its internal queue (decision 0039). Each publish to that queue is
 * checked here before it is written, so the queue's own confirms answer it on every node and in every protocol.
 */

import type { PeekedMessage } from '@warren/broker'
import { SinglePublish } from '@warren/broker'
import type { Admittance, ReleaseDone, TransactionAdmission } from '@warren/broker/transactions'
import { contentBodyBytes, contentExchange } from '@warren/codec'
import type { LogIndex, MessageRef, QueueUid } from '@warren/kernel'
import {
  readTransactionHeaders,
  type TransactionHeaders,
  type TransactionOrigin,
  type TransactionOutcome,
  transactionOrigin,
} from '@warren/model'
import { Checker } from './checker.ts'
import { Releaser, type TransactionCounts } from './releaser.ts'
import { decisionEntry, entryMessage, isContinuation } from './staged-message.ts'
import { headerLookup, type TransactionMessages } from './transaction-messages.ts'
import { TransactionTable } from './transaction-table.ts'

/** About 20 ms of work. A shorter queue that is in memory is loaded at once, so that no publish waits. */
const LOADED_AT_ONCE = 8_192
/** Abandoned commits are rare, and the next tick finds the rest. */
const ABANDONED_AT_ONCE = 256
const COUNTERS = { commit: 'committed', rollback: 'rolledBack', 'dead-letter': 'deadLettered' } as const

export interface TransactionSummary {
  readonly pending: number
  /** When the oldest pending transaction began, in milliseconds since 1970. */
  readonly oldestSinceMs: number | undefined
  /** The messages of decided transactions that a target has yet to accept. */
  readonly backlog: number
  /** The oldest transaction has stayed undecided for a whole interval after its first check was due. */
  readonly isOverdue: boolean
  /** A target has refused a message of the backlog, or is unavailable. */
  readonly isBlocked: boolean
}

export class ExchangeTransactions implements TransactionAdmission {
  readonly stored: TransactionMessages
  readonly table: TransactionTable
  /** Until the table is complete, every publish waits. */
  isLoaded = false
  readonly #counts: TransactionCounts
  readonly #releaser: Releaser
  readonly #checker: Checker
  readonly #whenLoaded: (() => void)[] = []
  #admitted: TransactionHeaders | undefined = undefined
  #isOwnDecision = false

  constructor(stored: TransactionMessages, counts: TransactionCounts) {
    this.stored = stored
    this.table = new TransactionTable(stored.settings)
    this.#counts = counts
    this.#releaser = new Releaser(stored, this.table, counts)
    this.#checker = new Checker(stored, this.table, counts, (id) => stored.later(() => this.#deadLetter(id)))
    this.#load(0)
  }

  get summary(): TransactionSummary {
    const { pending } = this.table
    const oldestSinceMs = pending.values().next().value?.sinceMs
    const { settings, dependencies } = this.stored
    const ageMs = oldestSinceMs === undefined ? 0 : dependencies.clock.wallMs() - oldestSinceMs
    const isOverdue = ageMs > settings.checkAfterMs + settings.checkIntervalMs
    const { backlog, isBlocked } = this.#releaser
    return { pending: pending.size, oldestSinceMs, backlog, isOverdue, isBlocked }
  }

  /** The targets that are full or unavailable. */
  get blockingQueues(): readonly QueueUid[] {
    return this.#releaser.blockingQueues
  }

  whenLoaded(done: () => void): void {
    this.#whenLoaded.push(done)
  }

  admit(message: MessageRef, isAdmitted: boolean): Admittance {
    if (!this.isLoaded) return 'unsafe'
    const read = readTransactionHeaders(headerLookup(message), message.bodyBytes, this.#originOf(message))
    this.#admitted = read.ok ? read.value : undefined
    if (!read.ok) return 'refused'
    const isCutOff = this.stored.holdsCommits && isContinuation(message) && !this.table.pending.has(read.value.id)
    if (isCutOff && !message.isDeadLetter) return 'refused' // `StagedCommit`, STAGED-3
    const admittance = this.table.admit(read.value, isAdmitted)
    if (admittance !== 'refused' || !(message.isDeadLetter || message.isCommitted)) return admittance
    // Its source would retry a refusal indefinitely, so a void decision is discarded and a message follows its decision.
    if (read.value.outcome !== undefined) return 'duplicate'
    return this.table.decisions.has(read.value.id) ? 'taken' : 'refused'
  }

  acceptsAll(entries: readonly TransactionHeaders[]): boolean {
    const earlier = new Map<string, TransactionOutcome | undefined>()
    const accepts = (entry: TransactionHeaders): boolean => {
      const { id, outcome } = entry
      const first = earlier.get(id) ?? this.table.decisions.get(id)?.outcome
      const isOpen = earlier.has(id) || this.table.admit(entry) !== 'refused'
      earlier.set(id, first ?? outcome)
      return first === undefined ? isOpen : first === (outcome ?? 'commit')
    }
    return this.isLoaded && entries.every(accepts)
  }

  get decision(): TransactionHeaders | undefined {
    return this.#admitted?.outcome === undefined ? undefined : this.#admitted
  }

  pendingIndexes(): readonly LogIndex[] {
    return [...this.table.pending.values()].flatMap(({ first, more = [] }) => [first, ...more])
  }

  firstIndexFor(target: QueueUid): number | undefined {
    if (!this.isLoaded) return undefined
    const pending = [...this.table.pending.values()]
    return pending.reduce((index, { first }) => Math.min(index, first), this.#releaser.firstIndexFor(target))
  }

  written(index: LogIndex, wallMs: number): void {
    const admitted = this.#admitted
    if (admitted === undefined) return
    this.#admitted = undefined
    this.table.apply(admitted, index, wallMs)
    if (admitted.outcome !== undefined) this.#counts[COUNTERS[admitted.outcome]] += 1
    if (this.table.decided.length > 0) this.#releaser.wake()
  }

  whenReleased(id: string, done: ReleaseDone): void {
    const decision = this.table.decisions.get(id)
    if (!this.isLoaded || decision === undefined) done(this.isLoaded)
    else this.#releaser.whenReleased(decision, done)
  }

  /** Applies an entry of a backup that is about to be written. Returns false if it has no effect, and must not be. */
  restore(message: MessageRef, index: LogIndex): boolean {
    const read = readTransactionHeaders(headerLookup(message), message.bodyBytes, 'stored')
    const atMs = message.arrivalAt(this.stored.dependencies.clock.wallMs())
    if (!read.ok || !this.table.apply(read.value, index, atMs)) return false
    if (this.table.decided.length > 0) this.#releaser.wake()
    return true
  }

  /** Publishes a decision as a client would. `done` receives whether it was confirmed. */
  decide(id: string, outcome: TransactionOutcome, done: (isConfirmed: boolean) => void): void {
    const { target, exchange, dependencies } = this.stored
    const message = entryMessage(decisionEntry(id, outcome, exchange))
    this.#isOwnDecision = true
    dependencies.directory.dispatcher.publish([target], 1, message, new SinglePublish(done), 0)
    this.#isOwnDecision = false
  }

  tick(): void {
    if (!this.isLoaded) return
    this.#releaser.tick()
    if (this.stored.holdsCommits) this.#rollBackAbandoned()
    else this.#checker.checkDue()
  }

  #rollBackAbandoned(): void {
    const abandoned = this.table.takeDue(this.stored.dependencies.clock.wallMs(), ABANDONED_AT_ONCE)
    // A backup has only decided commits, so a restored one waits until the restore reaches its decision.
    for (const { id, first } of abandoned)
      if (!this.stored.hasRestoredTargets(first)) this.decide(id, 'rollback', () => {}) // A refused one is due again later.
  }

  close(): void {
    this.stored.stop()
    this.#checker.close()
    this.#releaser.close()
    const { pending, backlog } = this.summary
    const isDeleted = this.stored.queue.closedWith?.kind === 'notFound'
    if (isDeleted && pending + backlog > 0)
      this.stored.warn('exchange deleted with its transactions', { pending, backlog })
  }

  #originOf({ isDeadLetter, source, contentStart }: MessageRef): TransactionOrigin {
    if (this.#isOwnDecision || isDeadLetter) return 'stored' // `DeadLetterWriter` has validated a client's headers.
    return transactionOrigin(this.stored.queue.record.name, contentExchange(source, contentStart))
  }

  #deadLetter(id: string): void {
    this.decide(id, 'dead-letter', (isConfirmed) => {
      if (isConfirmed) this.stored.warn('transaction dead-lettered: its checks were not answered', { id })
    })
  }

  #load(from: number): void {
    const { stored } = this
    const indexes = stored.queue.peek().near(from, false, LOADED_AT_ONCE)
    const loadOne = (index: LogIndex, message: PeekedMessage | undefined): boolean => {
      if (message === undefined) return true
      const bodyBytes = contentBodyBytes(message.source, message.contentStart)
      const read = readTransactionHeaders(headerLookup(message), bodyBytes, 'stored')
      if (read.ok && !this.table.apply(read.value, index, message.arrivedMs))
        stored.later(() => stored.queue.remove(index))
      return true
    }
    const loaded = (): void => {
      this.isLoaded = indexes.length < LOADED_AT_ONCE
      if (!this.isLoaded) {
        stored.later(() => this.#load((indexes.at(-1) ?? 0) + 1))
        return
      }
      this.#releaser.resume()
      for (const done of this.#whenLoaded.splice(0)) done()
    }
    stored.readEntries(indexes, (index) => index, loadOne, loaded)
  }
}
