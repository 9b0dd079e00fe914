/** The clients of the backup workload: a publisher on each node, and a reader that lists all queues at the end. */
import { type BasicProperties, type Method, plainToTable, tableToPlain } from '@warren/codec'
import { AmqpClient } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { consumeMethod } from '../transactional/service-client.ts'
import type { World } from '../world/world.ts'
import {
  type BackupLedger,
  COMMIT_QUEUES,
  type Contents,
  DEAD_QUEUE,
  DIRECT_QUEUES,
  EXCHANGE,
  WAITING_QUEUE,
} from './backup-ledger.ts'

const NAME_BYTES = 8
/** Three such messages fill a page of the backup. */
const LARGE_BYTES = 100_000
const READ_PAUSE_MS = 1_000

export class BackupPublisher {
  isClosed = false
  readonly #world: World
  readonly #ledger: BackupLedger
  readonly #client: AmqpClient
  readonly #unconfirmed = new Map<number, () => void>()
  #published = 0
  #isOpen = false

  constructor(host: SimBroker, world: World, ledger: BackupLedger) {
    this.#world = world
    this.#ledger = ledger
    this.#client = new AmqpClient(host, {
      opened: () => {
        this.#client.send(1, { kind: 'channel.open' })
        this.#client.send(1, { kind: 'confirm.select', noWait: false })
      },
      received: (_channel, method) => this.#received(method),
      closed: () => {
        this.isClosed = true
      },
    })
  }

  publishAny(): void {
    if (!this.#isOpen) return
    const [world, ledger] = [this.#world, this.#ledger]
    const name = ledger.nextName()
    const body = name.padEnd(world.chance(0.08) ? LARGE_BYTES : NAME_BYTES)
    const queue = world.pick([...DIRECT_QUEUES, WAITING_QUEUE, WAITING_QUEUE, EXCHANGE, EXCHANGE]) ?? EXCHANGE
    if (queue === EXCHANGE) {
      const headers = { 'x-transaction-id': name }
      const commit = { headers: plainToTable({ ...headers, 'x-transaction-outcome': 'commit' }) }
      this.#publish(EXCHANGE, '', { headers: plainToTable(headers) }, body, () =>
        this.#publish(EXCHANGE, '', commit, '', () => ledger.confirmed(name, COMMIT_QUEUES)),
      )
    } else if (queue === WAITING_QUEUE) {
      const expiration = String(world.random.below(400))
      this.#publish('', queue, { expiration }, body, () => ledger.confirmed(name, [DEAD_QUEUE]))
    } else this.#publish('', queue, {}, body, () => ledger.confirmed(name, [queue]))
  }

  #publish(
    exchange: string,
    routingKey: string,
    properties: BasicProperties,
    body: string,
    confirmed: () => void,
  ): void {
    this.#published += 1
    this.#unconfirmed.set(this.#published, confirmed)
    this.#world.note('publish', exchange + routingKey, body.slice(0, NAME_BYTES))
    const method = { kind: 'basic.publish', exchange, routingKey, mandatory: false, immediate: false } as const
    this.#client.send(1, method, { properties: { ...properties, deliveryMode: 2 }, body: Buffer.from(body) })
  }

  #received(method: Method): void {
    if (method.kind === 'confirm.select-ok') this.#isOpen = true
    if (method.kind !== 'basic.ack' && method.kind !== 'basic.nack') return
    for (const [tag, confirmed] of [...this.#unconfirmed]) {
      if (method.multiple ? tag > method.deliveryTag : tag !== method.deliveryTag) continue
      this.#unconfirmed.delete(tag)
      if (method.kind === 'basic.ack') confirmed()
    }
  }
}

/** Receives all messages, and acknowledges none. */
export async function readContents(
  host: SimBroker,
  cluster: SimCluster,
  world: World,
  others: readonly string[],
): Promise<Contents> {
  const contents = new Map(
    [...DIRECT_QUEUES, DEAD_QUEUE, ...COMMIT_QUEUES, ...others].map((name): [string, string[]] => [name, []]),
  )
  let [count, isDone] = [0, false]
  const client: AmqpClient = new AmqpClient(host, {
    opened: () => {
      client.send(1, { kind: 'channel.open' })
      client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 10_000, global: false })
      for (const name of contents.keys()) {
        client.send(1, consumeMethod(name, name.endsWith('stream') ? { 'x-stream-offset': 'first' } : {}))
      }
    },
    received: (_channel, method, content) => {
      if (method.kind !== 'basic.deliver' || content === undefined) return
      const offset = tableToPlain(content.properties.headers ?? [])['x-stream-offset']
      const name = content.body.toString('latin1', 0, NAME_BYTES).trim()
      contents.get(method.consumerTag)?.push(offset === undefined ? name : `${name}@${offset}`)
      count += 1
    },
    closed: (reason) => isDone || world.fail(`the queues cannot be read: ${reason}`),
  })
  for (let before = -1; before < count;) {
    before = count
    await cluster.pass(READ_PAUSE_MS)
  }
  isDone = true
  client.destroy()
  return contents
}
