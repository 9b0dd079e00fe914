/**
 * A worker on a transactional channel, which consumes some queues and perhaps joins the consumer group.
 *
 * - A `mixing` worker commits often. Each commit settles some of its deliveries and publishes to some queues.
 * - A `batching` worker publishes one result for each delivery and acknowledges it at once, but commits much later. A
 *   leader can therefore change, and deliver the same messages again, within one of its transactions.
 * - A `relaying` worker commits often. Each commit settles up to 30 deliveries, and publishes to other queues than theirs.
 * - A `crowding` worker commits at the same moment as others. It consumes its first queue, and each commit settles one
 *   delivery and publishes to all its queues, so that the commits form groups.
 */
import type { Method } from '@warren/codec'
import { AmqpClient, type Content } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { consumeMethod } from '../transactional/service-client.ts'
import type { World } from '../world/world.ts'
import type { CommitLedger, SimCommit, SimMessage } from './commit-ledger.ts'
import { GROUPED, QUEUES } from './commit-plan.ts'

export const FROM_FIRST = { 'x-stream-offset': 'first' }
export const IN_GROUP = { ...FROM_FIRST, 'x-stream-group': 'workers' }
/** Large enough for a commit to cross the end of a log segment. */
const BODY_BYTES_MAX = 3_000
const PREFETCH = { mixing: 2, batching: 8, relaying: 30, crowding: 2 } as const

export type WorkerStyle = keyof typeof PREFETCH

export interface WorkerOptions {
  readonly style: WorkerStyle
  /** The worker uses only these queues and streams. */
  readonly targets: readonly string[]
  /** How likely the worker is to consume each of them. */
  readonly consumeChance: number
}

export class CommitClient {
  isClosed = false
  readonly #world: World
  readonly #ledger: CommitLedger
  readonly #options: WorkerOptions
  readonly #client: AmqpClient
  readonly #held: (readonly [deliveryTag: number, message: SimMessage])[] = []
  /** The transaction that has begun, until its commit is sent. */
  #open: SimCommit | undefined = undefined
  #running: SimCommit | undefined = undefined
  #isSelected = false
  #subscribedAtMs = 0

  constructor(host: SimBroker, world: World, ledger: CommitLedger, options: WorkerOptions) {
    this.#world = world
    this.#ledger = ledger
    this.#options = options
    this.#client = new AmqpClient(host, {
      opened: () => this.#subscribe(),
      received: (_channel, method, content) => this.#received(method, content),
      closed: (reason) => {
        this.isClosed = true
        if (this.#running && reason.endsWith('partial tx completion')) ledger.ended(this.#running, 'rolledBack')
      },
    })
  }

  /** The worker waits for the outcome of a commit. */
  get isCommitting(): boolean {
    return this.#running !== undefined && !this.isClosed
  }

  crash(): void {
    this.#client.destroy()
  }

  commit(): void {
    if (!this.#isReady) return
    if (this.#options.style === 'mixing') this.#mix()
    if (this.#options.style === 'relaying') this.#relay()
    if (this.#options.style === 'crowding') this.#crowd()
    const commit = this.#open
    if (commit === undefined) return

    this.#open = undefined
    this.#running = commit
    this.#ledger.sent(commit)
    this.#client.send(1, { kind: 'tx.commit' })
  }

  /** Commits a transaction that has a part in every target. */
  commitToAll(): void {
    if (!this.#isReady) return
    for (const target of this.#options.targets) this.#publish(this.#begin(), [target])
    this.commit()
  }

  get #isReady(): boolean {
    return this.#isSelected && !this.isClosed && this.#running === undefined
  }

  #subscribe(): void {
    const { style, targets, consumeChance } = this.#options
    this.#subscribedAtMs = this.#world.nowMs
    this.#client.send(1, { kind: 'channel.open' })
    this.#client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: PREFETCH[style], global: false })
    const sources = style === 'crowding' ? targets.slice(0, 1) : targets
    for (const queue of QUEUES)
      if (sources.includes(queue) && this.#world.chance(consumeChance)) this.#client.send(1, consumeMethod(queue))
    if (targets.some((name) => name.startsWith(GROUPED)) && this.#world.chance(consumeChance))
      this.#client.send(1, consumeMethod(GROUPED, IN_GROUP))
    this.#client.send(1, { kind: 'tx.select' })
  }

  #mix(): void {
    const world = this.#world
    const commit = this.#begin()
    if (world.chance(0.3)) this.#held.reverse() // A group's messages are then settled out of order.
    for (const [deliveryTag, message] of this.#held.splice(0, world.random.below(4)))
      this.#settle(commit, deliveryTag, message)
    for (let left = world.random.below(4); left > 0; left -= 1) this.#publish(commit, this.#options.targets)
  }

  #relay(): void {
    const { random } = this.#world
    const commit = this.#begin()
    for (const [deliveryTag, message] of this.#held.splice(0, 1 + random.below(PREFETCH.relaying)))
      this.#settle(commit, deliveryTag, message)

    const isSource = (name: string): boolean => commit.acknowledged.some(({ id }) => id.endsWith(`.${name}`))
    const targets = this.#options.targets.filter((name) => !isSource(name))
    for (let left = 1 + random.below(5); left > 0; left -= 1) this.#publish(commit, targets)
  }

  #crowd(): void {
    const commit = this.#begin()
    for (const [deliveryTag, message] of this.#held.splice(0, 1)) this.#settle(commit, deliveryTag, message)
    for (const target of this.#options.targets) this.#publish(commit, [target])
  }

  #extendBatch(): void {
    // Most batches would be rolled back if they published to the queue that is often full.
    const targets = this.#options.targets.filter((name) => name !== 'limited')
    for (const [deliveryTag, message] of this.#held.splice(0)) {
      const commit = this.#begin()
      this.#publish(commit, targets)
      this.#settle(commit, deliveryTag, message)
    }
  }

  #begin(): SimCommit {
    this.#open ??= this.#ledger.begin()
    return this.#open
  }

  #settle(commit: SimCommit, deliveryTag: number, message: SimMessage): void {
    this.#ledger.acknowledge(commit, message)
    if (this.#world.chance(0.9)) this.#client.send(1, { kind: 'basic.ack', deliveryTag, multiple: false })
    else this.#client.send(1, { kind: 'basic.reject', deliveryTag, requeue: false })
  }

  #publish(commit: SimCommit, targets: readonly string[]): void {
    const routingKey = this.#world.pick(targets) ?? ''
    const { id } = this.#ledger.publish(commit, routingKey)
    const body = Buffer.from(id.padEnd(this.#world.random.below(BODY_BYTES_MAX)))
    const method = { kind: 'basic.publish', exchange: '', routingKey, mandatory: false, immediate: false } as const
    this.#client.send(1, method, { properties: { deliveryMode: 2 }, body })
  }

  #hold(deliveryTag: number, body: string): void {
    const message = this.#ledger.delivered(body)
    this.#ledger.checkDelivery(message, this.#subscribedAtMs)
    this.#held.push([deliveryTag, message])
  }

  #received(method: Method, content: Content | undefined): void {
    if (method.kind === 'tx.select-ok') this.#isSelected = true
    else if (method.kind === 'basic.deliver') this.#hold(method.deliveryTag, String(content?.body))
    else if (method.kind === 'tx.commit-ok' && this.#running !== undefined) {
      this.#ledger.ended(this.#running, 'committed')
      this.#running = undefined
    }
    if (this.#options.style === 'batching' && this.#isReady) this.#extendBatch()
  }
}
