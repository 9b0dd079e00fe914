// Workers turn each order into one result in each of two queues, in AMQP 0-9-1 and STOMP transactions. Some
// transactions are rolled back by the worker, and some by the broker, because they also publish to a full queue.
import type { Session } from '../../chaos/chaos-clients.ts'
import { TransactionHistory } from '../histories/transaction-history.ts'
import { answered } from './timed-session.ts'
import { amqpWorker, type Order, stompWorker } from './transaction-workers.ts'
import { type Clients, declareQueue, type Workload, waitUntil } from './workload.ts'

const WORKERS = [
  ['amqp', amqpWorker],
  ['amqp', amqpWorker],
  ['stomp', stompWorker],
] as const
const ROLLBACK_ONE_IN = 10
/** Rarer, because the broker's rollback ends the connection. */
const FULL_ONE_IN = 25
const FULL = { 'x-max-length': 0, 'x-overflow': 'reject-publish' }

interface QueueSpec {
  readonly name: string
  /** The index of the first leader's node. */
  readonly node: number
  readonly settings?: object
}

interface Pipeline {
  readonly name: string
  readonly orders: QueueSpec
  readonly outputs: readonly QueueSpec[]
}

export class Transactions implements Workload {
  readonly name: string
  readonly history: TransactionHistory
  readonly #clients: Clients
  readonly #pipeline: Pipeline
  readonly #outputs: readonly string[]
  readonly #fullQueue: string

  constructor(clients: Clients, pipeline: Pipeline) {
    this.name = pipeline.name
    this.#clients = clients
    this.#pipeline = pipeline
    this.#outputs = pipeline.outputs.map(({ name }) => name)
    this.#fullQueue = `${pipeline.orders.name}.full`
    this.history = new TransactionHistory(this.#outputs)
  }

  async start(): Promise<void> {
    const clients = this.#clients
    const { orders, outputs } = this.#pipeline
    for (const { name, node, settings } of [orders, ...outputs, { name: this.#fullQueue, node: 0, settings: FULL }])
      await declareQueue(clients.node(node), name, settings)
    clients.publishAmqp('publisher', () => ({ exchange: '', routingKey: orders.name, message: this.history.publish() }))
    for (const [index, [protocol, worker]] of WORKERS.entries()) {
      const succeeded = clients.watch(`${protocol} worker ${index + 1}`)
      clients.repeat((node, isDue) =>
        worker(node, orders.name, (received, isClosed) =>
          this.#work(`${protocol} on ${node.name}`, received, () => isDue() || isClosed(), succeeded),
        ),
      )
    }
    for (const queue of this.#outputs) clients.repeatAmqp((session, isDue) => this.#consume(session, queue, isDue))
  }

  async #work(worker: string, orders: Order[], isDue: () => boolean, succeeded: () => void): Promise<void> {
    const { random } = this.#clients
    for (;;) {
      await waitUntil(() => orders.length > 0 || isDue())
      const [order] = orders
      if (order === undefined || isDue()) return
      const end = random.below(ROLLBACK_ONE_IN) === 0 ? 'rollback' : 'commit'
      const mustFail = random.below(FULL_ONE_IN) === 0
      const queues = mustFail ? [...this.#outputs, this.#fullQueue] : this.#outputs
      const transaction = this.history.begin(order.id, worker, mustFail)
      transaction.outcome = await order.transact(transaction.id, queues, end)
      // After its own rollback, the worker still has the order and tries again.
      if (end === 'rollback') continue
      if (transaction.outcome !== 'committed') return
      orders.shift()
      succeeded()
    }
  }

  async #consume(session: Session, queue: string, isDue: () => boolean): Promise<void> {
    const clients = this.#clients
    await waitUntil(() => !clients.isPiling || isDue())
    if (isDue()) return
    let isCancelled = false
    const consuming = session.channel.consume(queue, (message) => {
      isCancelled ||= message === null
      if (message === null) return
      this.history.resultDelivered(String(message.content), queue, message.fields.redelivered)
      session.try((channel) => channel.ack(message))
    })
    await answered('basic.consume', session, consuming)
    await waitUntil(() => isDue() || isCancelled || clients.isPiling)
  }
}
