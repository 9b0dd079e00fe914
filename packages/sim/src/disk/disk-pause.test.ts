/** DISKPAUSE-1. A pause of one disk only delays publishes: none is nacked, none is stored twice, and no client is closed. */
import { ByteWriter, contentBodyBytes, EMPTY_TABLE, encodeContent, plainToTable } from '@warren/codec'
import { MessageRef, NO_TTL } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { TestTracker } from '../../../broker/test-support/queue-cluster.ts'
import { AmqpClient } from '../clients/amqp-client.ts'
import { degrade } from '../cluster/degraded/degraded-part.ts'
import { DEFAULT_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import { ProbeVhost } from '../rules/probe-vhost.ts'
import { World } from '../world/world.ts'

const QUORUM = { 'x-queue-type': 'quorum' }
const STREAM = { 'x-queue-type': 'stream' }
const DEDUPLICATING = { ...QUORUM, 'x-message-deduplication': true, 'x-cache-size': 100_000 }
/** A queue's policy follows from its name. */
const KINDS = { classic: {}, mirrored: {}, 'min-in-sync': {}, quorum: QUORUM, stream: STREAM }
const NO_FLAGS = { passive: false, exclusive: false, autoDelete: false, noWait: false }
/** The last Raft write of the set-up ends before the pause. Otherwise the node would read no publish until its demotion. */
const SETTLE_MS = 500

/** An AMQP 0-9-1 client with one channel, which does not reconnect. */
class Client {
  sentCount = 0
  readonly confirmed = new Set()
  readonly nacked = []
  /** The bodies that were delivered without the redelivered flag. */
  readonly firstDeliveries = []
  readonly delivered = new Set()
  isCommitted = false
  closedBecause = undefined
  #isOpen = false
  #answered = () => {}
  readonly #client

  constructor(node) {
    const listener = {
      opened: () => {
        this.#isOpen = true
      },
      received: (_channel, method, content) => this.#received(method, content),
      queueLost() {},
      closed: (reason) => {
        this.closedBecause = reason
      },
    }
    this.#client = new AmqpClient(node.application, listener, 'v', 'v')
  }

  static async open(cluster, node, mode = { kind: 'confirm.select', noWait: false }) {
    const client = new Client(node)
    await cluster.until('the client is connected', 10_000, () => client.#isOpen)
    client.send({ kind: 'channel.open' })
    client.send(mode)
    await cluster.pass(20)
    return client
  }

  send(method, answered = () => {}) {
    this.#answered = answered
    this.#client.send(1, method)
  }

  publish(exchange, routingKey, body, headers = {}) {
    const properties = { deliveryMode: 2, headers: plainToTable(headers) }
    const method = { kind: 'basic.publish', exchange, routingKey, mandatory: false, immediate: false }
    this.#client.send(1, method, { properties, body: Buffer.from(body) })
    this.sentCount += 1
  }

  consume(queue) {
    const flags = { noLocal: false, noAck: false, exclusive: false, noWait: false }
    const table = queue.startsWith('stream') ? plainToTable({ 'x-stream-offset': 'first' }) : EMPTY_TABLE
    this.send({ kind: 'basic.qos', prefetchSize: 0, prefetchCount: 500, global: false })
    this.send({ kind: 'basic.consume', queue, consumerTag: queue, ...flags, arguments: table })
  }

  #received(method, content) {
    const { kind, deliveryTag, multiple } = method
    if (kind === 'basic.nack') this.nacked.push(deliveryTag)
    else if (kind === 'basic.ack') {
      this.confirmed.add(deliveryTag)
      for (let tag = deliveryTag - 1; multiple && tag > 0; tag -= 1)
        if (!this.nacked.includes(tag)) this.confirmed.add(tag)
    } else if (kind === 'basic.deliver') {
      if (!method.redelivered) this.firstDeliveries.push(String(content.body))
      this.delivered.add(String(content.body))
      this.#client.send(1, { kind: 'basic.ack', deliveryTag, multiple: false })
    } else if (kind === 'tx.commit-ok') this.isCommitted = true
    else if (kind === 'queue.declare-ok') this.#answered()
  }
}

/** A cluster with the default `net_ticktime`. Its first node leads Raft. */
class Scenario {
  #isPublishing = true

  async start(size = 3) {
    this.world = new World(1)
    this.cluster = new SimCluster(this.world, { ...DEFAULT_SETTINGS, heartbeatMs: 1_250 })
    await this.cluster.form({ onServing() {} }, size)
    this.vhost = await ProbeVhost.create(this.world, this.cluster, 'v')
    this.nodes = this.vhost.nodes
    await this.#setPolicy('mirrored', { 'ha-mode': 'all' })
    await this.#setPolicy('min-in-sync', { 'ha-mode': 'all', 'min-in-sync': size })
    return this
  }

  #setPolicy(name, keys) {
    const definition = JSON.stringify({ ...keys, 'ha-sync-mode': 'automatic' })
    const policy = { vhost: 'v', name, pattern: `^${name}`, applyTo: 'queues', priority: 0, definition }
    return this.cluster.commit([{ kind: 'setPolicy', ...policy }])
  }

  declare(name, leader, table) {
    return this.cluster.commit([{ ...this.vhost.declaration(name, table), leader: leader.id }])
  }

  open(node) {
    return Client.open(this.cluster, node)
  }

  /** Returns the repair. */
  hang(node) {
    return degrade(this.world, this.cluster.network, [node], 'hungDisk')
  }

  repeat(gapMs, action) {
    if (!this.#isPublishing) return
    action()
    this.world.schedule(gapMs, () => this.repeat(gapMs, action))
  }

  /** Publishes through `node` to an exchange that routes to all `queues`. With `copies`, each id is sent that often. */
  async flow(name, node, queues, { gapMs = 200, copies = 1 } = {}) {
    const publisher = await this.open(node)
    const flags = { ...NO_FLAGS, durable: true, internal: false, arguments: EMPTY_TABLE }
    publisher.send({ kind: 'exchange.declare', exchange: name, type: 'fanout', ...flags })
    const consumers = []
    for (const queue of queues) {
      publisher.send({ kind: 'queue.bind', queue, exchange: name, routingKey: '', ...flags })
      consumers.push(await this.open(node))
      consumers.at(-1).consume(queue)
    }
    await this.cluster.pass(200)

    const bodies = []
    const publish = () => {
      const body = `${name} ${bodies.length}`
      bodies.push(body)
      for (let copy = 0; copy < copies; copy += 1) publisher.publish(name, '', body, { 'x-deduplication-header': body })
    }
    return { name, publisher, consumers, bodies, start: () => this.repeat(gapMs, publish) }
  }

  async pause(node, pauseMs) {
    await this.cluster.pass(SETTLE_MS)
    const repair = this.hang(node)
    await this.cluster.pass(pauseMs)
    repair()
    await this.cluster.pass(1_000)
    this.#isPublishing = false
    await this.cluster.pass(3_000)
  }
}

function expectOnlyDelays({ name, publisher, consumers, bodies }) {
  expect(publisher.closedBecause, name).toBeUndefined()
  expect(publisher.nacked, `nacks of ${name}`).toEqual([])
  expect(publisher.confirmed.size, `confirms of ${name}`).toBe(publisher.sentCount)
  for (const { closedBecause, firstDeliveries, delivered } of consumers) {
    expect(closedBecause, name).toBeUndefined()
    expect(delivered.size, `messages of ${name}`).toBe(bodies.length)
    expect(firstDeliveries.length, `duplicates of ${name}`).toBe(new Set(firstDeliveries).size)
  }
}

const PLACES = [
  ['the Raft leader', 3, 0],
  ['a follower', 3, 2],
  ['the first node of a pair', 2, 0],
  ['the second node of a pair', 2, 1],
  ['a single node', 1, 0],
]

describe.each(PLACES)('a pause of 10 s on %s', (_, size, position) => {
  test('only delays the publishes to every kind of queue, wherever its leader and its publisher are', async () => {
    const scenario = await new Scenario().start(size)
    const paused = scenario.nodes[position]
    const places = new Set([paused, scenario.nodes[(position + 1) % size]])
    const flows = []
    for (const leader of places)
      for (const node of places)
        for (const [kind, table] of Object.entries(KINDS)) {
          const name = `${kind} on ${leader.id} through ${node.id}`
          for (const queue of [name, `${name}, second`]) await scenario.declare(queue, leader, table)
          flows.push(await scenario.flow(name, node, [name, `${name}, second`], { gapMs: 500 }))
        }

    for (const flow of flows) flow.start()
    await scenario.pause(paused, 10_000)
    for (const flow of flows) expectOnlyDelays(flow)
  })

  test('only delays the publishes to queues that are declared meanwhile', async () => {
    const scenario = await new Scenario().start(size)
    const paused = scenario.nodes[position]
    const publishers = new Map()
    for (const node of new Set([paused, scenario.nodes[(position + 1) % size]]))
      for (const [kind, table] of Object.entries(KINDS))
        for (const delayMs of [10, 1_400, 4_000]) {
          const queue = `${kind} through ${node.id} after ${delayMs} ms`
          const client = await scenario.open(node)
          const declaration = {
            kind: 'queue.declare',
            queue,
            ...NO_FLAGS,
            durable: true,
            arguments: plainToTable(table),
          }
          const begin = () => client.send(declaration, () => client.publish('', queue, 'work'))
          publishers.set(queue, { client, delayMs, begin })
        }

    for (const { delayMs, begin } of publishers.values()) scenario.world.schedule(SETTLE_MS + delayMs, begin)
    await scenario.pause(paused, 10_000)
    for (const [queue, { client }] of publishers) {
      expect(client.closedBecause, queue).toBeUndefined()
      expect(client.nacked, queue).toEqual([])
      expect(client.confirmed.size, queue).toBe(1)
    }
  })

  test('only delays a declaration that arrives as the pause begins', async () => {
    const scenario = await new Scenario().start(size)
    const clients = []
    for (const node of scenario.nodes) clients.push(await scenario.open(node))
    await scenario.cluster.pass(SETTLE_MS)

    const repair = scenario.hang(scenario.nodes[position])
    for (const [at, client] of clients.entries()) {
      const declaration = { kind: 'queue.declare', queue: `${at}`, ...NO_FLAGS, durable: true, arguments: EMPTY_TABLE }
      client.send(declaration, () => client.publish('', `${at}`, 'work'))
    }
    // The deadlines are checked once per tick, and a real disk needs a moment for the writes that have waited.
    await scenario.cluster.pass(10_300)
    repair()
    await scenario.cluster.pass(3_000)
    for (const client of clients) {
      expect(client.closedBecause).toBeUndefined()
      expect(client.confirmed.size).toBe(1)
    }
  })
})

test.each([1, 2])('a declaration fails if a disk that a cluster of %i needs hangs for longer', async (size) => {
  const scenario = await new Scenario().start(size)
  const client = await scenario.open(scenario.nodes[0])
  await scenario.cluster.pass(SETTLE_MS)

  scenario.hang(scenario.nodes[size - 1])
  client.send({ kind: 'queue.declare', queue: 'new', ...NO_FLAGS, durable: true, arguments: EMPTY_TABLE })
  await scenario.cluster.pass(23_000)
  expect(client.closedBecause).toBeDefined()
})

test('a new queue confirms after a pause, although other changes keep the store behind (STOREPROGRESS-1)', async () => {
  const scenario = await new Scenario().start()
  const [other, , paused] = scenario.nodes
  const client = await scenario.open(paused)
  await scenario.cluster.pass(SETTLE_MS)

  const repair = scenario.hang(paused)
  const declaration = { kind: 'queue.declare', queue: 'new', ...NO_FLAGS, durable: true, arguments: EMPTY_TABLE }
  client.send(declaration, () => client.publish('', 'new', 'work'))
  await scenario.cluster.pass(9_900)
  const policy = { vhost: 'v', name: 'other', applyTo: 'queues', priority: 0, definition: '{"max-length":1}' }
  const change = () => ({ kind: 'setPolicy', ...policy, pattern: `^${scenario.world.nowMs}` })
  scenario.repeat(50, () => other.service.propose(change(), () => {}))
  await scenario.cluster.pass(100)
  expect(scenario.vhost.queue('new').leader).toBe(paused.id)
  expect(client.confirmed.size).toBe(0)

  repair()
  paused.disk.throttle = (operation, _bytes, proceed) =>
    operation === 'sync' ? scenario.world.schedule(150, proceed) : proceed()
  await scenario.cluster.pass(2_500)
  expect(paused.service.ownDisk.storeLag).toBe('brief')
  expect([[...client.confirmed], client.nacked]).toEqual([[1], []])
})

test('a handover nacks neither consumed messages with ids nor their duplicates (FORWARD-7)', async () => {
  const scenario = await new Scenario().start()
  const paused = scenario.nodes[2]
  await scenario.declare('ids', paused, DEDUPLICATING)
  await scenario.declare('first', paused, {})
  const flow = await scenario.flow('ids', paused, ['ids'], { gapMs: 15, copies: 2 })

  // The former leader takes publishes for a moment after its successor has taken over.
  scenario.cluster.network.slowLink = {
    processes: [paused.process.name],
    delayMs: 15,
    bytesPerMs: Number.POSITIVE_INFINITY,
  }
  // An earlier start would fill the log, which would stop the publisher before the handover.
  const firstMs = SETTLE_MS + 1_200
  scenario.world.schedule(SETTLE_MS, () => dispatch(scenario, paused, ['first']))
  scenario.world.schedule(firstMs, flow.start)
  await scenario.pause(paused, 2_200)
  expect(scenario.vhost.queue('ids').leader).not.toBe(paused.id)
  expectOnlyDelays(flow)
})

/** Publishes in one step, which a client's publish to several queues need not take. */
function dispatch({ vhost }, node, queues) {
  const writer = new ByteWriter()
  encodeContent({ exchange: '', routingKey: '', properties: { deliveryMode: 2 }, body: Buffer.from('m') }, writer)
  const [content, message, tracker] = [writer.toBuffer(), new MessageRef(), new TestTracker()]
  message.begin(content, 0, content.length, true, contentBodyBytes(content, 0), 0, NO_TTL)
  const { directory } = node.application
  const targets = queues.map((name) => directory.get(node.metadata.queue(vhost.name, name)))
  directory.dispatcher.publish(targets, targets.length, message, tracker, tracker.next())
  return tracker
}

test('a publish to several replicated queues is nacked only after a longer hang (LOGWAIT-2)', async () => {
  const scenario = await new Scenario().start()
  const hung = scenario.nodes[2]
  for (const queue of ['one', 'two']) await scenario.declare(queue, hung, QUORUM)
  await scenario.cluster.pass(SETTLE_MS)

  scenario.hang(hung)
  const [both, alone] = [dispatch(scenario, hung, ['one', 'two']), dispatch(scenario, hung, ['one'])]
  await scenario.cluster.pass(3_000)
  const afterMove = dispatch(scenario, hung, ['one', 'two'])
  await scenario.cluster.pass(500)
  expect(alone.state, 'one queue needs no local sync').toBe('a')
  expect(afterMove.state, 'a publish after the move does not wait').toBe('a')

  await scenario.cluster.pass(7_500)
  expect(both.state).toBe('w')
  await scenario.cluster.pass(2_500)
  expect(both.state).toBe('n')
})

test.each([
  ['one message', ['new']],
  ['two phases', ['new', 'quorum']],
])('a transaction of %s to a new queue waits for the definition, and then commits', async (_, queues) => {
  const scenario = await new Scenario().start()
  const [other, , paused] = scenario.nodes
  await scenario.declare('quorum', other, QUORUM)
  const client = await Client.open(scenario.cluster, paused, { kind: 'tx.select' })
  const resume = await hangRaftLog(scenario, paused)

  client.send({ kind: 'queue.declare', queue: 'new', ...NO_FLAGS, durable: true, arguments: EMPTY_TABLE }, () => {
    for (const queue of queues) client.publish('', queue, 'work')
    client.send({ kind: 'tx.commit' })
  })
  await scenario.cluster.pass(10_000)
  expect(client.sentCount).toBe(queues.length)
  expect(client.isCommitted).toBe(false)

  resume()
  await scenario.cluster.pass(2_000)
  expect(client.closedBecause).toBeUndefined()
  expect(client.isCommitted).toBe(true)
})

/**
 * Only the next write hangs, which is that of a declaration to the Raft log. The messages are still synced, so that only
 * the definition delays a confirm. Returns the repair.
 */
async function hangRaftLog({ cluster }, { disk }) {
  await cluster.pass(SETTLE_MS)
  const delayed = []
  disk.throttle = (_operation, _bytes, proceed) => (delayed.length === 0 ? delayed.push(proceed) : proceed())
  return () => {
    disk.throttle = undefined
    for (const proceed of delayed) proceed()
  }
}

test('a new queue confirms nothing before its definition is stored, and nacks after a longer hang (DRIVER-8)', async () => {
  const scenario = await new Scenario().start()
  const hung = scenario.nodes[2]
  const client = await scenario.open(hung)
  await hangRaftLog(scenario, hung)

  const declaration = { kind: 'queue.declare', queue: 'new', ...NO_FLAGS, durable: true, arguments: EMPTY_TABLE }
  client.send(declaration, () => client.publish('', 'new', 'work'))
  await scenario.cluster.pass(10_000)
  expect(scenario.vhost.queue('new').leader).toBe(hung.id)
  expect(client.sentCount).toBe(1)
  expect([...client.confirmed, ...client.nacked]).toEqual([])

  await scenario.cluster.pass(5_000)
  expect(client.nacked).toEqual([1])
  client.publish('', 'new', 'more')
  await scenario.cluster.pass(100)
  expect(client.nacked, 'later publishes are refused at once').toEqual([1, 2])
})

test("a duplicate in a new queue waits for the definition, and another node's publisher is released too (DRIVER-8)", async () => {
  const scenario = await new Scenario().start()
  const [other, , hung] = scenario.nodes
  const clients = [await scenario.open(hung), await scenario.open(other)]
  await hangRaftLog(scenario, hung)

  const table = plainToTable({ 'x-message-deduplication': true })
  clients[0].send({ kind: 'queue.declare', queue: 'new', ...NO_FLAGS, durable: true, arguments: table })
  await scenario.cluster.pass(3_000)
  for (const client of [...clients, ...clients]) client.publish('', 'new', 'work', { 'x-deduplication-header': 'id' })
  await scenario.cluster.pass(7_000)
  for (const { confirmed, nacked } of clients) expect([...confirmed, ...nacked]).toEqual([])

  await scenario.cluster.pass(5_000)
  for (const { nacked } of clients) expect(nacked).toEqual([1, 2])
})
