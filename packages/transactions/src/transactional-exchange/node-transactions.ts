/** The transactional exchanges whose internal queues this node leads. */
import type { ExchangeName, QueueUid } from '@warren/kernel'
import { COMMIT_QUEUE, DEFAULT_EXCHANGE, isTransactionQueue, servedResource, transactionSettings } from '@warren/model'
import { ExchangeTransactions } from './exchange-transactions.ts'
import type { TransactionCounts } from './releaser.ts'
import { type TransactionDependencies, TransactionMessages } from './transaction-messages.ts'

/**
 * A commit whose node has failed is rolled back after two minutes, which is enough to stage gigabytes. No client repeats
 * a decision, so none is remembered.
 */
const COMMIT_SETTINGS = { ...transactionSettings([]), checkAfterMs: 120_000, decisionTtlMs: 0 }

export interface TransactionTotals extends Readonly<TransactionCounts> {
  readonly pending: number
  readonly oldestAgeMs: number
  readonly backlog: number
}

export class NodeTransactions {
  readonly #dependencies: TransactionDependencies
  readonly #exchanges = new Map<QueueUid, ExchangeTransactions>()
  readonly #counts: TransactionCounts = { committed: 0, rolledBack: 0, deadLettered: 0, checks: 0, unroutable: 0 }

  constructor(dependencies: TransactionDependencies) {
    this.#dependencies = dependencies
  }

  get totals(): TransactionTotals {
    const wallMs = this.#dependencies.clock.wallMs()
    const totals = { ...this.#counts, pending: 0, oldestAgeMs: 0, backlog: 0 }
    for (const { summary, stored } of this.#exchanges.values()) {
      if (stored.holdsCommits) continue
      totals.pending += summary.pending
      totals.backlog += summary.backlog
      totals.oldestAgeMs = Math.max(totals.oldestAgeMs, wallMs - (summary.oldestSinceMs ?? wallMs))
    }
    return totals
  }

  /** Undefined unless this node leads the queue, and the queue belongs to a transactional exchange. */
  of(uid: QueueUid): ExchangeTransactions | undefined {
    const known = this.#exchanges.get(uid)
    if (known?.stored.isClosed === false) return known
    known?.close()
    this.#exchanges.delete(uid)
    const { directory, metadata } = this.#dependencies
    const handle = directory.localHandle(uid)
    const queue = handle?.queue // The queue of an exchange is never dormant.
    if (handle === undefined || queue === undefined || queue.isClosed || !isTransactionQueue(queue.record.name))
      return undefined
    const holdsCommits = queue.record.name === COMMIT_QUEUE
    const name = (servedResource(queue.record.name)?.name ?? DEFAULT_EXCHANGE) as ExchangeName // Only looked up.
    const exchange = metadata.current.exchange(queue.record.vhost, name)
    const settings = holdsCommits ? COMMIT_SETTINGS : exchange && transactionSettings(exchange.arguments)
    if (settings === undefined) return undefined
    const stored = new TransactionMessages(queue, handle, name, settings, this.#dependencies)
    // The counts are those of the exchanges, so the commit queue gets a copy.
    const transactions = new ExchangeTransactions(stored, holdsCommits ? { ...this.#counts } : this.#counts)
    this.#exchanges.set(uid, transactions)
    return transactions
  }

  /** Called every second. O(open queues). */
  tick(): void {
    const uids = new Set(this.#exchanges.keys())
    for (const { record } of this.#dependencies.directory.localQueues()) {
      if (isTransactionQueue(record.name)) uids.add(record.uid)
    }
    for (const uid of uids) this.of(uid)?.tick()
  }

  close(): void {
    for (const transactions of this.#exchanges.values()) transactions.close()
    this.#exchanges.clear()
  }
}
