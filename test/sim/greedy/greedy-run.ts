/**
 * One seed of the greedy workload. A publisher of each protocol sends a burst without waiting, and each message goes to
 * dozens of queues and subscriptions on all nodes. Some publishers close their sockets right after the last byte. No
 * node fails, so nothing may be lost; the other workloads combine small slices with faults.
 *
 * SIM-GREEDY-1 Every subscriber receives every message once, and each publisher's messages in order.
 * SIM-GREEDY-2 A quiet client's message arrives within a fixed number of turns, however large the bursts are.
 *
 * As in every workload, the nodes also check the budget of each turn (SCHEDULER-1).
 */
import { plainToTable } from '@warren/codec'
import { RawClient, type SimBroker, SimCluster, World, withServiceRules } from '@warren/sim'
import { publishFrames } from '../../../packages/amqp/test-support/test-client.ts'
import { AMQP, consumeFrame, DIALECTS, type Dialect, STREAM, TOPIC } from './dialects.ts'

const STEP_MS = 150
const DRAIN_MS_MAX = 20_000
/** A hundred turns of a simulated node. With the smallest slices, each of the other sources takes one of them. */
const QUIET_MS_MAX = 1
const QUIET_MESSAGES = 20
const QUEUE_KINDS = [{}, {}, {}, { 'x-jms-selector': 'missing IS NULL' }, { 'x-queue-type': 'quorum' }]

interface Subscriber {
  readonly name: string
  readonly client: RawClient
  /** The names of the publishers whose messages it must receive. */
  readonly publishers: readonly string[]
}

export class GreedyRun {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #burst: number

  constructor(seed: number) {
    this.#world = new World(seed)
    this.#cluster = new SimCluster(this.#world)
    this.#burst = Math.floor(this.#world.between(100, 200))
  }

  run(): Promise<{ readonly deliveries: number }> {
    return withServiceRules(this.#world, this.#cluster, async () => ({ deliveries: await this.#runWorkload() }))
  }

  /** Returns the number of deliveries. */
  async #runWorkload(): Promise<number> {
    const [world, cluster] = [this.#world, this.#cluster]
    await cluster.form({ onServing: () => {} }, world.pick([1, 2, 3]))
    const quietHost = this.#pickHost()
    const queues = this.#declare(quietHost)
    await cluster.settle('all nodes know the queues')

    const quiet = this.#connect(AMQP, 'quiet', consumeFrame('quiet'), quietHost)
    const subscribers = this.#subscribe(queues)
    const publishers = Object.entries(DIALECTS).map(([name, dialect]) => ({
      name,
      dialect,
      client: this.#connect(dialect, name),
    }))
    await cluster.pass(10 * STEP_MS)

    for (const { name, dialect, client } of publishers) {
      const messages = Array.from({ length: this.#burst }, (_, number) =>
        dialect.publish(`<${name}:${number}>`, number),
      )
      client.send(Buffer.concat(messages))
      // A stream client is expected to wait for its confirms.
      if (name !== 'stream' && world.chance(0.5)) client.closeWhenSent()
    }
    await this.#checkQuietClient(quiet)

    const lastOf = (name: string) => `<${name}:${this.#burst - 1}>`
    const isComplete = ({ client, publishers }: Subscriber) =>
      publishers.every((name) => client.received.includes(lastOf(name)))
    for (const subscriber of subscribers) {
      await cluster.poll(`SIM-GREEDY-1: ${subscriber.name} has all messages`, DRAIN_MS_MAX, () =>
        isComplete(subscriber),
      )
    }
    await cluster.pass(STEP_MS)
    return subscribers.reduce((count, subscriber) => count + this.#checkOrder(subscriber), 0)
  }

  #pickHost(): SimBroker {
    return this.#world.pick(this.#cluster.hosts)
  }

  /** Returns the names of the queues that are bound to the topic. */
  #declare(quietHost: SimBroker): string[] {
    const [world, { metadata }] = [this.#world, this.#cluster]
    const declare = (name: string, table: object, leader = this.#cluster.pickNode()) => {
      const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
      metadata.propose({
        kind: 'declareQueue',
        vhost: '/',
        name,
        ...flags,
        arguments: plainToTable(table),
        leader,
        mirrors: [],
      })
    }
    declare('quiet', {}, quietHost.id)
    declare(STREAM, { 'x-queue-type': 'stream' })

    const names = Array.from({ length: world.between(15, 40) }, (_, index) => `q${index}`)
    for (const name of names) declare(name, world.pick(QUEUE_KINDS))
    world.schedule(2 * STEP_MS, () => {
      for (const name of names) {
        const destination = { kind: 'queue', name }
        metadata.propose({
          kind: 'bind',
          vhost: '/',
          source: 'amq.topic',
          destination,
          routingKey: TOPIC,
          arguments: [],
        })
      }
    })
    return names
  }

  #subscribe(queues: readonly string[]): Subscriber[] {
    const publishers = Object.keys(DIALECTS).filter((name) => name !== 'stream')
    const subscribers = queues.map((name) => ({
      name,
      publishers,
      client: this.#connect(AMQP, name, consumeFrame(name)),
    }))
    for (const protocol of ['stomp', 'mqtt', 'mqtt', 'mqtt', 'mqtt']) {
      const name = `${protocol}-subscriber-${subscribers.length}`
      subscribers.push({
        name,
        publishers,
        client: this.#connect(DIALECTS[protocol], name, DIALECTS[protocol].subscribe),
      })
    }
    const fromFirst = consumeFrame(STREAM, plainToTable({ 'x-stream-offset': 'first' }))
    return [...subscribers, { name: STREAM, publishers: ['stream'], client: this.#connect(AMQP, STREAM, fromFirst) }]
  }

  /** Logs in over the next few steps, and then sends `request`. */
  #connect(dialect: Dialect, name: string, request?: Buffer, host = this.#pickHost()): RawClient {
    const client = new RawClient(host, dialect.protocol)
    const steps = [...dialect.logIn(name), ...(request === undefined ? [] : [request])]
    for (const [index, bytes] of steps.entries()) host.timers.after((index + 1) * STEP_MS, () => client.send(bytes))
    return client
  }

  async #checkQuietClient(client: RawClient): Promise<void> {
    for (let number = 0; number < QUIET_MESSAGES; number += 1) {
      const body = `<quiet:${number}>`
      client.send(publishFrames(1, 'quiet', body))
      await this.#cluster.until(`SIM-GREEDY-2: ${body} has arrived`, QUIET_MS_MAX, () => client.received.includes(body))
    }
  }

  #checkOrder({ name, client, publishers }: Subscriber): number {
    const next = new Map(publishers.map((publisher) => [publisher, 0]))
    for (const [, publisher, number] of client.received.matchAll(/<([a-z0-9]+):(\d+)>/g)) {
      if (Number(number) !== next.get(publisher))
        this.#world.fail(`SIM-GREEDY-1: ${name} received ${publisher}:${number} instead of ${next.get(publisher)}`)
      next.set(publisher, Number(number) + 1)
    }
    return publishers.length * this.#burst
  }
}
