// The history of workers that acknowledge an order and publish one result to each output queue, in one transaction.
// Every attempt has its own id, so the results show which transactions took effect. A transaction that handles several
// orders is recorded once for each of them, and these records form a batch.
import { Ledger, type LedgerState } from '@warren/fakes/ledger'
import { type Anomaly, always, type History, unlessMerged } from './history.ts'

export type Outcome = 'committed' | 'rolled back' | 'unknown'

export interface Transaction {
  /** The body of its results. */
  readonly id: string
  /** It also publishes to a full queue. */
  readonly mustFail: boolean
  outcome: Outcome
  /** All records of the same commit, including this one. */
  readonly batch: readonly Transaction[]
  readonly results: { readonly queue: string; readonly isRedelivered: boolean }[]
}

interface OrderFacts {
  readonly id: string
  readonly transactions: Transaction[]
}

export class TransactionHistory implements History {
  readonly #outputs: readonly string[]
  readonly #orders = new Ledger<OrderFacts>()
  readonly #transactions = new Map<string, Transaction>()
  readonly #unexpected: Anomaly[] = []

  constructor(outputs: readonly string[]) {
    this.#outputs = outputs
  }

  get confirmed(): number {
    const committed = [...this.#transactions.values()].filter(({ outcome }) => outcome === 'committed')
    return new Set(committed.map(({ batch }) => batch)).size
  }

  /** The order's `id` is its body. */
  publish(): OrderFacts & LedgerState {
    const id = `order-${this.#orders.size + 1}`
    return this.#orders.add(id, { id, transactions: [] })
  }

  /** The caller sets the outcome once the broker has reported it. The new record is appended to `batch`. */
  begin(orderId: string, worker: string, mustFail = false, batch: Transaction[] = []): Transaction {
    const id = `${orderId}/${worker}/${this.#transactions.size + 1}`
    const transaction: Transaction = { id, mustFail, outcome: 'unknown', batch, results: [] }
    batch.push(transaction)
    this.#transactions.set(id, transaction)
    const order = this.#orders.find(orderId)
    if (order === undefined) this.#unexpected.push(always('unexpected', orderId))
    else order.transactions.push(transaction)
    return transaction
  }

  resultDelivered(id: string, queue: string, isRedelivered: boolean): void {
    const transaction = this.#transactions.get(id)
    if (transaction === undefined) this.#unexpected.push(always('unexpected', `${id} in ${queue}`))
    else transaction.results.push({ queue, isRedelivered })
  }

  anomalies(): Anomaly[] {
    const anomalies = [...this.#unexpected]
    for (const { id, isConfirmed, transactions } of this.#orders.values()) {
      const applied = transactions.filter(({ results }) => results.length > 0)
      // An order without results was lost, or acknowledged without its transaction's publishes.
      // Only a commit with an unknown outcome may do the latter, and only if both sides of a partition have served.
      const isInDoubt = transactions.some(({ outcome }) => outcome === 'unknown')
      if (isConfirmed && applied.length === 0) anomalies.push((isInDoubt ? unlessMerged : always)('lost', id))
      // A second set of results shows that the first was published without the acknowledgement, or that one commit
      // has handled two deliveries of the order.
      const commits = new Set(applied.map(({ batch }) => batch)).size
      if (commits > 1) anomalies.push(unlessMerged('duplicate', `the results of ${id}`))
      if (commits < applied.length) anomalies.push(unlessMerged('duplicate', `the results of ${id} in one commit`))
      for (const transaction of transactions) anomalies.push(...this.#anomaliesOf(transaction))
    }
    return anomalies
  }

  *#anomaliesOf({ id, mustFail, outcome, batch, results }: Transaction): Iterable<Anomaly> {
    const hasEffect = batch.some((each) => each.results.length > 0)
    if (mustFail && (outcome === 'committed' || (outcome === 'unknown' && results.length > 0)))
      yield always('partial commit', `${id} took effect although a queue was full`)
    for (const output of this.#outputs) {
      const copies = results.filter(({ queue }) => queue === output)
      const text = `${id} in ${output}`
      if (copies.filter(({ isRedelivered }) => !isRedelivered).length > 1) yield unlessMerged('duplicate', text)
      if (copies.length > 0) {
        if (outcome === 'rolled back') yield always('visible rollback', text)
      } else if (outcome === 'committed') yield always('lost', text)
      else if (outcome === 'unknown' && hasEffect) yield unlessMerged('partial commit', `${text} is missing`)
    }
  }
}
