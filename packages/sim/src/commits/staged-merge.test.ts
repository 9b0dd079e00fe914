/** A partition ends while a decided commit of one side still has staged messages, because their stream refuses them. */
import { type Method, plainToTable } from '@warren/codec'
import { COMMIT_QUEUE } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { AmqpClient } from '../clients/amqp-client.ts'
import { AUTOHEAL_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import { consumeMethod } from '../transactional/service-client.ts'
import { World } from '../world/world.ts'

const STREAM = { 'x-queue-type': 'stream', 'x-initial-cluster-size': 1 }

/** Two nodes, of which a wins the merge. */
class Scenario {
  readonly cluster = new SimCluster(new World(1), AUTOHEAL_SETTINGS)

  node(id) {
    return this.cluster.nodes.get(id)
  }

  until(what, isDone) {
    return this.cluster.poll(what, 60_000, isDone)
  }

  /** Opens a channel, and returns the list to which the received methods and bodies are added. */
  connect(id, send: (client: AmqpClient) => void) {
    const received: { kind: Method['kind']; body: string }[] = []
    const client = new AmqpClient(this.node(id).application, {
      opened: () => {
        client.send(1, { kind: 'channel.open' })
        send(client)
      },
      received: (_channel, { kind }, content) => received.push({ kind, body: String(content?.body) }),
      closed: () => {},
    })
    return received
  }

  async declare(id) {
    const flags = { passive: false, durable: true, exclusive: false, autoDelete: false, noWait: false }
    const received = this.connect(id, (client) => {
      for (const [queue, table] of Object.entries({ s: STREAM, out: {} }))
        client.send(1, { kind: 'queue.declare', queue, ...flags, arguments: plainToTable(table) })
    })
    await this.until('declared', () => received.filter(({ kind }) => kind === 'queue.declare-ok').length === 2)
  }

  /** Returns whether the commit has been confirmed. */
  commit(id, name): () => boolean {
    const received = this.connect(id, (client) => {
      client.send(1, { kind: 'tx.select' })
      for (const [ordinal, routingKey] of ['s', 's', 'out'].entries()) {
        const content = { properties: { deliveryMode: 2 }, body: Buffer.from(`${name} ${ordinal}`) }
        client.send(1, { kind: 'basic.publish', exchange: '', routingKey, mandatory: false, immediate: false }, content)
      }
      client.send(1, { kind: 'tx.commit' })
    })
    return () => received.some(({ kind }) => kind === 'tx.commit-ok')
  }

  async part() {
    this.cluster.isolate(['b'])
    const isAlone = (id, other) => this.node(id).isServing && this.node(id).metadata.member(other).running === false
    await this.until('both sides continue', () => isAlone('a', 'b') && isAlone('b', 'a'))
  }

  async merge() {
    const { cluster } = this
    this.node('a').idleConnections = 99
    const { lineage } = this.node('a').metadata
    await cluster.pass(2 * AUTOHEAL_SETTINGS.heartbeatMs)
    cluster.network.healAll()
    await cluster.settle('merged', () => cluster.hosts.every(({ salvager }) => salvager.facts().length === 0))
    expect(this.node('b').metadata.lineage).toBe(lineage)
  }

  async read(queue): Promise<string[]> {
    const received = this.connect('a', (client) => {
      client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 100, global: false })
      client.send(1, consumeMethod(queue, queue === 's' ? { 'x-stream-offset': 'first' } : {}))
    })
    await this.cluster.pass(5_000)
    return received.flatMap(({ kind, body }) => (kind === 'basic.deliver' ? [body] : [])).sort()
  }
}

test.each([
  ['winning', 'before', 'a'],
  ['winning', 'during', 'a'],
  ['losing', 'before', 'b'],
  ['losing', 'during', 'b'],
])('a staged commit of the %s side is completed, if its queues were declared %s the partition', async (_, when, id) => {
  const scenario = new Scenario()
  const { cluster } = scenario
  await cluster.form({ onServing: () => {} }, 2)
  if (when === 'during') await scenario.part()
  await scenario.declare(id)
  await scenario.until('the first commit is confirmed', scenario.commit(id, 'first'))
  if (when === 'before') {
    await cluster.settle('the commit queue is in sync')
    await scenario.part()
  }
  await scenario.until('the second commit is confirmed', scenario.commit(id, 'second'))
  const { application, metadata } = scenario.node(id)
  const refusing = vi
    .spyOn(application.directory.streams.get(metadata.queue('/', 's')), 'publishAs')
    .mockImplementation((_name, _id, _message, tracker, seqNo = 0) =>
      tracker.partFailed(seqNo, { cause: 'leaderUnreachable' }),
    )
  const isConfirmed = scenario.commit(id, 'third')
  await cluster.pass(3_000)
  const staged = application.directory.localQueue(metadata.queue('/', COMMIT_QUEUE).uid).readyCount
  expect([isConfirmed(), staged]).toEqual([false, 3])
  await scenario.merge()
  refusing.mockRestore()
  const bodies = (ordinals) =>
    ['first', 'second', 'third'].flatMap((name) => ordinals.map((ordinal) => `${name} ${ordinal}`))
  expect([await scenario.read('s'), await scenario.read('out')]).toEqual([bodies([0, 1]), bodies([2])])
})
