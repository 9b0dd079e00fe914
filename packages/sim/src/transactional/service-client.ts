/** One instance of the application: it runs transactions and answers checks, until it or its node crashes. */
import { type Method, type PlainTable, plainToTable, tableToPlain } from '@warren/codec'
import { AmqpClient, type Content } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { World } from '../world/world.ts'
import type { Outcome, SimTransaction, TransactionLedger } from './transaction-ledger.ts'

export const EXCHANGE = 'transactional'
export const CHECK_QUEUE = 'checks'
const RUNNING_MAX = 8

export function consumeMethod(queue: string, consumerArguments: PlainTable = {}): Method {
  const flags = { noLocal: false, noAck: false, exclusive: false, noWait: false }
  return { kind: 'basic.consume', queue, consumerTag: queue, ...flags, arguments: plainToTable(consumerArguments) }
}

export class ServiceClient {
  isClosed = false
  readonly #world: World
  readonly #ledger: TransactionLedger
  readonly #client: AmqpClient
  readonly #unconfirmed = new Map<number, (isConfirmed: boolean) => void>()
  readonly #running = new Set<SimTransaction>()
  #published = 0
  #isOpen = false

  constructor(host: SimBroker, world: World, ledger: TransactionLedger) {
    this.#world = world
    this.#ledger = ledger
    this.#client = new AmqpClient(host, {
      opened: () => {
        this.#client.send(1, { kind: 'channel.open' })
        this.#client.send(1, { kind: 'confirm.select', noWait: false })
        this.#client.send(2, { kind: 'channel.open' })
        this.#client.send(2, consumeMethod(CHECK_QUEUE))
      },
      received: (_channel, method, content) => this.#received(method, content),
      queueLost: () => this.crash(),
      closed: () => this.ended(),
    })
  }

  crash(): void {
    this.#client.destroy()
  }

  /** The database rolls back the open transactions of a client that is gone. */
  ended(): void {
    this.isClosed = true
    for (const transaction of this.#running) transaction.outcome = 'rollback'
    this.#running.clear()
  }

  runTransaction(): void {
    if (!this.#isOpen || this.isClosed || this.#running.size >= RUNNING_MAX) return
    const transaction = this.#ledger.begin()
    this.#running.add(transaction)
    let left = this.#ledger.isForgetful ? 1 : 1 + this.#world.random.below(3)
    for (let count = left; count > 0; count -= 1) {
      this.#prepare(transaction, () => {
        left -= 1
        if (left === 0) this.#finish(transaction)
      })
    }
  }

  #finish(transaction: SimTransaction): void {
    const world = this.#world
    const isPrepared = transaction.messages.every(({ isConfirmed }) => isConfirmed)
    const outcome = isPrepared && world.chance(0.75) ? 'commit' : 'rollback'
    transaction.outcome = outcome
    this.#running.delete(transaction)
    if (transaction.isForgotten || world.chance(0.15)) return
    this.#decide(transaction, outcome, (isConfirmed) => {
      if (this.#ledger.isForgetful) return
      if (isConfirmed && world.chance(0.2)) this.#decide(transaction, outcome === 'commit' ? 'rollback' : 'commit')
      if (isConfirmed && world.chance(0.2)) this.#prepare(transaction, () => {})
    })
  }

  #prepare(transaction: SimTransaction, done: () => void): void {
    const message = this.#ledger.addMessage(transaction)
    this.#publish({ 'x-transaction-id': transaction.id }, message.body, (isConfirmed) => {
      message.isConfirmed = isConfirmed
      done()
    })
  }

  #decide(transaction: SimTransaction, outcome: Outcome, done?: (isConfirmed: boolean) => void): void {
    this.#publish({ 'x-transaction-id': transaction.id, 'x-transaction-outcome': outcome }, '', (isConfirmed) => {
      if (isConfirmed) this.#ledger.decisionConfirmed(transaction, outcome)
      done?.(isConfirmed)
    })
  }

  #publish(headers: Record<string, string>, body: string, done: (isConfirmed: boolean) => void): void {
    this.#published += 1
    this.#unconfirmed.set(this.#published, done)
    this.#world.note('publish', body, headers)
    const method = {
      kind: 'basic.publish',
      exchange: EXCHANGE,
      routingKey: '',
      mandatory: false,
      immediate: false,
    } as const
    this.#client.send(1, method, { properties: { headers: plainToTable(headers) }, body: Buffer.from(body) })
  }

  #received(method: Method, content: Content | undefined): void {
    if (method.kind === 'confirm.select-ok') this.#isOpen = true
    else if (method.kind === 'basic.deliver') {
      this.#answer(String(tableToPlain(content?.properties.headers ?? [])['x-transaction-id']))
      this.#client.send(2, { kind: 'basic.ack', deliveryTag: method.deliveryTag, multiple: false })
    } else if (method.kind === 'basic.ack' || method.kind === 'basic.nack') {
      for (const [tag, done] of [...this.#unconfirmed]) {
        if (method.multiple ? tag > method.deliveryTag : tag !== method.deliveryTag) continue
        this.#unconfirmed.delete(tag)
        if (method.kind === 'basic.nack') this.#ledger.counts.refused += 1
        done(method.kind === 'basic.ack')
      }
    }
  }

  #answer(id: string): void {
    const transaction = this.#ledger.transactions.get(id) ?? this.#world.fail(`a check names the unknown id '${id}'`)
    this.#ledger.counts.checks += 1
    if (this.#ledger.isForgetful && transaction.confirmedOutcome !== undefined) return
    if (transaction.outcome !== undefined && !transaction.isForgotten) this.#decide(transaction, transaction.outcome)
  }
}
