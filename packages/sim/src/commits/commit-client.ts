/** A worker on a transactional channel: each commit settles some of its deliveries and publishes to some queues. */
import type { Method } from '@warren/codec'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { AmqpClient, type Content } from '../combined/amqp-client.ts'
import { consumeMethod } from '../transactional/service-client.ts'
import type { World } from '../world/world.ts'
import type { CommitLedger, SimCommit, SimMessage } from './commit-ledger.ts'

export const QUEUES = ['classic', 'limited', 'mirrored', 'quorum']
/** The workers consume this stream as one group, so its messages follow the same rules as those of a queue. */
export const GROUPED = 'grouped'
/** No worker consumes `stream`. */
export const STREAMS = ['stream', GROUPED]
export const TARGETS = [...QUEUES, ...STREAMS]
export const FROM_FIRST = { 'x-stream-offset': 'first' }
export const IN_GROUP = { ...FROM_FIRST, 'x-stream-group': 'workers' }
/** Large enough for a commit to cross the end of a log segment. */
const BODY_BYTES_MAX = 3_000

export class CommitClient {
  isClosed = false
  readonly #world: World
  readonly #ledger: CommitLedger
  readonly #client: AmqpClient
  readonly #held: (readonly [deliveryTag: number, message: SimMessage])[] = []
  #running: SimCommit | undefined = undefined
  #isOpen = false

  constructor(host: SimBroker, world: World, ledger: CommitLedger) {
    this.#world = world
    this.#ledger = ledger
    this.#client = new AmqpClient(host, {
      opened: () => {
        this.#client.send(1, { kind: 'channel.open' })
        this.#client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 2, global: false })
        for (const queue of QUEUES) if (world.chance(0.5)) this.#client.send(1, consumeMethod(queue))
        if (world.chance(0.5)) this.#client.send(1, consumeMethod(GROUPED, IN_GROUP))
        this.#client.send(1, { kind: 'tx.select' })
      },
      received: (_channel, method, content) => this.#received(method, content),
      closed: (reason) => {
        this.isClosed = true
        if (this.#running && reason.endsWith('partial tx completion')) ledger.ended(this.#running, 'rolledBack')
      },
    })
  }

  crash(): void {
    this.#client.destroy()
  }

  commit(): void {
    if (!this.#isOpen || this.isClosed || this.#running !== undefined) return
    const world = this.#world
    const commit = this.#ledger.begin()
    this.#running = commit
    if (world.chance(0.3)) this.#held.reverse() // A group's messages are then settled out of order.
    for (const [deliveryTag, message] of this.#held.splice(0, world.random.below(4))) {
      this.#ledger.acknowledge(commit, message)
      if (world.chance(0.9)) this.#client.send(1, { kind: 'basic.ack', deliveryTag, multiple: false })
      else this.#client.send(1, { kind: 'basic.reject', deliveryTag, requeue: false })
    }
    for (let left = world.random.below(4); left > 0; left -= 1) {
      const routingKey = world.pick(TARGETS) ?? ''
      const body = Buffer.from(this.#ledger.publish(commit, routingKey).id.padEnd(world.random.below(BODY_BYTES_MAX)))
      const method = { kind: 'basic.publish', exchange: '', routingKey, mandatory: false, immediate: false } as const
      this.#client.send(1, method, { properties: { deliveryMode: 2 }, body })
    }
    const ids = (messages: readonly SimMessage[]): string => messages.map(({ id }) => id).join()
    world.note('commit', commit.id, ids(commit.published), 'acknowledges', ids(commit.acknowledged))
    this.#client.send(1, { kind: 'tx.commit' })
  }

  #received(method: Method, content: Content | undefined): void {
    if (method.kind === 'tx.select-ok') this.#isOpen = true
    else if (method.kind === 'basic.deliver')
      this.#held.push([method.deliveryTag, this.#ledger.delivered(String(content?.body))])
    else if (method.kind === 'tx.commit-ok' && this.#running !== undefined) {
      this.#ledger.ended(this.#running, 'committed')
      this.#running = undefined
    }
  }
}
