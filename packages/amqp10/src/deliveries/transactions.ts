/** The local transactions of one session (AMQP 1.0 §4). */
import type { Value } from '@warren/amqp10-codec'
import type { SessionChannel, Transaction } from '@warren/session'
import { type Failure, failureOf, LinkError } from '../frames/errors.ts'
import type { UnsettledDeliveries } from './unsettled-deliveries.ts'

/** JMS has one transaction per session. */
const TRANSACTIONS_MAX = 64

export class Transactions {
  /** The session has had a transaction. */
  hasDeclared = false
  readonly #channel: SessionChannel
  readonly #unsettled: UnsettledDeliveries
  readonly #open = new Map<number, Transaction>()
  /** Why a transaction can only be rolled back. */
  readonly #failures = new Map<number, Failure>()
  readonly #nextId: () => number

  /** `nextId` is shared by the sessions of a connection, so that none mistakes another's transaction for its own. */
  constructor(channel: SessionChannel, unsettled: UnsettledDeliveries, nextId: () => number) {
    this.#channel = channel
    this.#unsettled = unsettled
    this.#nextId = nextId
  }

  declare(): number {
    if (this.#open.size >= TRANSACTIONS_MAX)
      throw new LinkError('resource-limit-exceeded', `a session may have at most ${TRANSACTIONS_MAX} open transactions`)
    let id = this.#nextId()
    while (this.#open.has(id)) id = this.#nextId() // The ids wrap around, and a transaction may stay open that long.
    this.hasDeclared = true
    this.#open.set(id, this.#channel.createTransaction())
    return id
  }

  has(id: number): boolean {
    return this.#open.has(id)
  }

  get(id: number): Transaction {
    const transaction = this.#open.get(id)
    if (transaction === undefined)
      throw new LinkError('transaction:unknown-id', 'the transaction is not open on this session')
    return transaction
  }

  /** A message of the transaction was refused. */
  fail(id: number, failure: Failure): void {
    if (this.#open.has(id)) this.#failures.set(id, failure)
  }

  /** Returns false if the node has no memory for them. The transaction can then only be rolled back. */
  holdAnnotations(id: number, count: number, annotations: Buffer): boolean {
    const error = this.get(id).holdAnnotations(count, annotations)
    if (error !== undefined) this.fail(id, failureOf(error))
    return error === undefined
  }

  /** If the channel refuses the commit, the caller must call `rollBack`. */
  commit(id: number, done: () => void): void {
    const { publisher } = this.#channel
    const transaction = this.get(id)
    const failure = this.#failures.get(id)
    if (failure !== undefined) {
      this.rollBack(id)
      throw new LinkError('transaction:rollback', `a message of the transaction was refused: ${failure.description}`)
    }
    publisher.transaction = transaction
    this.#unsettled.prepare(id)
    this.#channel.endTransaction('commit', () => {
      publisher.transaction = undefined
      this.#open.delete(id)
      this.#unsettled.committed(id)
      done()
    })
  }

  /** `isRequested`: the client has asked for the rollback, which is how a transacted JMS session requeues a message. */
  rollBack(id: number, isRequested = false): void {
    this.#channel.publisher.transaction = undefined
    this.#open.get(id)?.rollback()
    this.#open.delete(id)
    this.#failures.delete(id)
    this.#unsettled.rolledBack(id, isRequested ? 'explicitRequeue' : 'requeue')
  }

  /** The channel is closing, and requeues the deliveries itself. */
  close(): void {
    for (const transaction of this.#open.values()) transaction.rollback()
    this.#open.clear()
  }
}

export function transactionIdValue(id: number): Value {
  const value = Buffer.allocUnsafe(4)
  value.writeUInt32BE(id)
  return { type: 'binary', value }
}
