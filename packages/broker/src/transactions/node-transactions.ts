/** The transactional exchanges whose internal queues this node leads. */
import type { ExchangeName, QueueUid } from '@warren/kernel'
import { isTransactionQueue, servedResource, transactionSettings } from '@warren/model'
import { ExchangeTransactions } from './exchange-transactions.ts'
import type { TransactionCounts } from './releaser.ts'
import { type TransactionDependencies, TransactionMessages } from './transaction-messages.ts'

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
    for (const { summary } of this.#exchanges.values()) {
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
    const queue = directory.localQueue(uid)
    if (queue === undefined || queue.isClosed || !isTransactionQueue(queue.record.name)) return undefined
    const name = servedResource(queue.record.name)?.name as ExchangeName // Only looked up.
    const exchange = metadata.metadata.exchange(queue.record.vhost, name)
    if (exchange === undefined) return undefined
    const stored = new TransactionMessages(queue, name, transactionSettings(exchange.arguments), this.#dependencies)
    const transactions = new ExchangeTransactions(stored, this.#counts)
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
