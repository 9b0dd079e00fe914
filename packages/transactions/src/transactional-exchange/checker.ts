/**
 * Asks the application about undecided transactions, and has them dead-lettered after the last check. Only a check that
 * the check queue has accepted counts. A transaction that cannot be dead-lettered stays pending.
 */

import type { PeekedMessage } from '@warren/broker'
import { InternalPublisher } from '@warren/broker'
import { ByteWriter, rewriteContent } from '@warren/codec'
import type { QueueUid } from '@warren/kernel'
import { DEFAULT_EXCHANGE } from '@warren/model'
import type { PendingTransaction } from './pending-transactions.ts'
import type { TransactionCounts } from './releaser.ts'
import { headersOf, type TransactionMessages } from './transaction-messages.ts'
import type { TransactionTable } from './transaction-table.ts'

const CHECK_COUNT = 'x-check-count'
/** A few milliseconds of work. */
const CHECKS_AT_ONCE = 256

export class Checker {
  readonly #stored: TransactionMessages
  readonly #table: TransactionTable
  readonly #counts: TransactionCounts
  readonly #deadLetter: (id: string) => void
  readonly #publisher: InternalPublisher
  readonly #content = new ByteWriter()
  #isBusy = false
  #hasWarned = false

  constructor(
    stored: TransactionMessages,
    table: TransactionTable,
    counts: TransactionCounts,
    deadLetter: (id: string) => void,
  ) {
    this.#stored = stored
    this.#table = table
    this.#counts = counts
    this.#deadLetter = deadLetter
    this.#publisher = new InternalPublisher({
      ...stored.dependencies,
      onCapacity: () => stored.later(() => this.checkDue()),
    })
  }

  checkDue(): void {
    if (this.#isBusy || !this.#publisher.hasCapacity()) return
    const stored = this.#stored
    const due = this.#table.takeDue(stored.dependencies.clock.wallMs(), CHECKS_AT_ONCE)
    if (due.length === 0) return
    this.#isBusy = true
    const checkOne = (transaction: PendingTransaction, message: PeekedMessage | undefined): boolean => {
      if (message === undefined || !this.#table.pending.has(transaction.id)) return true
      if (transaction.checks < stored.settings.checksMax) this.#ask(transaction, message)
      else if (stored.route(message, 'dead-letter').length > 0) this.#deadLetter(transaction.id)
      return true
    }
    const goOn = (): void => {
      this.#isBusy = false
      this.checkDue()
    }
    stored.readEach(due, firstOf, checkOne, () => stored.later(goOn))
  }

  close(): void {
    this.#publisher.close()
  }

  /** The check is a copy of the transaction's first message, with its exchange and routing key. */
  #ask(transaction: PendingTransaction, message: PeekedMessage): void {
    const { queue, settings } = this.#stored
    const headers = headersOf(message).filter(({ name }) => name !== CHECK_COUNT)
    headers.push({ name: CHECK_COUNT, value: { type: 'long', value: transaction.checks + 1 } })
    const content = this.#content
    content.reset()
    const { source, contentStart, contentEnd } = message
    rewriteContent(source, contentStart, contentEnd, { headers, isWithoutExpiration: true }, content)
    const reached = new Set<QueueUid>()
    const check = {
      vhost: queue.record.vhost,
      exchange: DEFAULT_EXCHANGE,
      routingKey: settings.checkQueue,
      headers,
      reached,
      ended: () => this.#asked(transaction, reached.size > 0),
    }
    this.#publisher.publish(check, content.buffer, 0, content.length)
  }

  #asked(transaction: PendingTransaction, isAccepted: boolean): void {
    if (isAccepted) {
      transaction.checks += 1
      this.#counts.checks += 1
    } else if (!this.#hasWarned) {
      this.#stored.warn('check queue is missing, full or unavailable', { queue: this.#stored.settings.checkQueue })
    }
    this.#hasWarned = !isAccepted
  }
}

function firstOf({ first }: PendingTransaction): PendingTransaction['first'] {
  return first
}
