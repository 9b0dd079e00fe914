/** One client's work is done in slices, and others are served in between (decision 0056). */
import { plainToTable } from '@warren/codec'
import { SLICE_UNITS } from '@warren/kernel'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../test-support/broker-cluster.ts'
import { bindOf, consumeOf, methodFrame, publishFrames, queueDeclare } from '../../test-support/test-client.ts'

/** An eighth of the real size, so that a few dozen queues are a wide fan-out. */
const SLICE = SLICE_UNITS / 8

/** `queueCount` queues on node `a` are bound to `amq.fanout`. The publisher is connected to the last node. */
async function start(queueCount: number, { nodes = ['a'], table = {} } = {}) {
  const cluster = await BrokerCluster.open(nodes)
  const owner = await cluster.open('a')
  await owner.channel()
  const names = Array.from({ length: queueCount }, (_, index) => `q${index}`)
  for (const name of names)
    owner.send(1, queueDeclare(name, { arguments: plainToTable(table) }), bindOf(name, 'amq.fanout', ''))
  await owner.all()
  const { directory } = cluster.node('a').broker
  for (const { uid } of cluster.node('a').metadata.current.queues()) directory.localQueue(uid) // Opens them.

  const publisher = await cluster.open(nodes.at(-1))
  await publisher.channel()
  await publisher.call(1, { kind: 'confirm.select', noWait: false })
  const publish = (count: number) => {
    const frames = numbers(count).map((body) => publishFrames(1, '', body, { exchange: 'amq.fanout' }))
    publisher.bytes(Buffer.concat(frames))
  }

  const turns: number[] = []
  const limitSlices = (node = 'a') => {
    const { scheduler } = cluster.node(node).broker.turn
    scheduler.sliceUnits = SLICE
    scheduler.onTurnEnd = (units) => turns.push(units)
  }
  const lengths = () => [...cluster.node('a').broker.directory.localHandles()].map((queue) => queue.readyCount)
  return { cluster, owner, publisher, names, publish, turns, limitSlices, lengths }
}

const numbers = (count: number) => Array.from({ length: count }, (_, index) => String(index))
const sum = (values: number[]) => values.reduce((total, value) => total + value, 0)

async function confirmedUpTo(publisher) {
  const confirms = await publisher.all()
  expect(new Set(confirms.map(({ method }) => method.kind))).toEqual(new Set(['basic.ack']))
  return confirms.at(-1).method.deliveryTag
}

test('a burst to many queues is routed in slices, while another client is served (REQUEST-4)', async () => {
  const { owner, publisher, publish, turns, limitSlices, lengths } = await start(20)
  limitSlices()
  publish(300)
  expect(publisher.transport.isPaused, 'the publisher is not read').toBe(true)

  owner.publish(1, 'q0', 'quiet')
  expect(lengths()[0] - lengths()[1], 'the quiet publish is enqueued at once').toBe(1)
  expect(lengths()[1], 'most of the burst still waits').toBeLessThan(60)

  expect(await confirmedUpTo(publisher)).toBe(300)
  expect(sum(lengths())).toBe(20 * 300 + 1)
  expect(publisher.transport.isPaused, 'the publisher is read again').toBe(false)
  expect(Math.max(...turns)).toBeLessThan(6 * SLICE)
})

test('the publishes that wait for their turn survive the close of their connection', async () => {
  const { cluster, publisher, publish, limitSlices, lengths } = await start(20)
  limitSlices()
  publish(100)
  publisher.vanish()
  await cluster.quiet()
  expect(sum(lengths())).toBe(20 * 100)
  expect(cluster.node().broker.memory.shares.input.bytes).toBe(0)
})

test('one publish to many selectors is done in pieces, and each queue keeps the order', async () => {
  const table = { 'x-jms-selector': 'missing IS NULL' }
  const { owner, publisher, names, publish, turns, limitSlices, lengths } = await start(120, { table })
  limitSlices()
  publish(3)
  expect(sum(lengths()), 'the first message has reached only some queues').toBeLessThan(120)

  expect(await confirmedUpTo(publisher)).toBe(3)
  expect(Math.max(...turns)).toBeLessThan(6 * SLICE)
  owner.send(1, consumeOf(names.at(-1), '', { noAck: true }))
  expect((await owner.all()).slice(1).map(({ body }) => String(body))).toEqual(numbers(3))
})

test('a queue that is deleted between two pieces does not fail the publish', async () => {
  const table = { 'x-jms-selector': 'missing IS NULL' }
  const { owner, publisher, names, publish, limitSlices, lengths } = await start(120, { table })
  limitSlices()
  publish(1)
  owner.send(1, { kind: 'queue.delete', queue: names.at(-1), ifUnused: false, ifEmpty: false, noWait: false })
  expect(await confirmedUpTo(publisher)).toBe(1)
  expect(sum(lengths())).toBe(119)
})

test('a publish opens idle queues in slices', async () => {
  const { cluster, publisher, publish, lengths } = await start(0)
  const flags = { durable: false, autoDelete: false, exclusive: false, serverNamed: false }
  for (const name of numbers(100)) {
    await cluster.commit({ kind: 'declareQueue', vhost: '/', name, ...flags, arguments: [], leader: 'a', mirrors: [] })
    const destination = { kind: 'queue', name }
    await cluster.commit({ kind: 'bind', vhost: '/', source: 'amq.fanout', destination, routingKey: '', arguments: [] })
  }
  publish(2)
  expect(lengths().length, 'open queues').toBeLessThan(50)

  expect(await confirmedUpTo(publisher)).toBe(2)
  expect(sum(lengths())).toBe(200)
})

test("another node's publishes are enqueued in slices", async () => {
  const { publisher, publish, turns, limitSlices, lengths } = await start(40, { nodes: ['a', 'b'] })
  limitSlices('a')
  publish(100)
  expect(await confirmedUpTo(publisher)).toBe(100)
  expect(sum(lengths())).toBe(40 * 100)
  expect(Math.max(...turns)).toBeLessThan(6 * SLICE)
})

test('messages with a TTL of 0 reach a consumer whose deliveries take many slices', async () => {
  const { owner, publish, limitSlices } = await start(10, { table: { 'x-message-ttl': 0 } })
  for (let index = 0; index < 10; index += 1) owner.send(1, consumeOf(`q${index}`, '', { noAck: true }))
  await owner.all()
  limitSlices()
  publish(300)
  expect((await owner.all()).length).toBe(10 * 300)
})

test('dead-lettering to many queues is done in slices', async () => {
  const { cluster, owner, turns, limitSlices, lengths } = await start(20)
  const table = { 'x-dead-letter-exchange': 'amq.fanout', 'x-message-ttl': 1_000 }
  await owner.declareQueue(1, 'expiring', { arguments: plainToTable(table) })
  for (const body of numbers(100)) owner.publish(1, 'expiring', body)
  await cluster.quiet()
  limitSlices()
  await cluster.pass(2_000)
  expect(sum(lengths())).toBe(20 * 100)
  expect(Math.max(...turns)).toBeLessThan(6 * SLICE)
})

test('a consumer that cancels first receives what was published before, although that takes many slices', async () => {
  const { owner } = await start(1)
  await owner.call(1, consumeOf('q0', 'tag', { noAck: true }))
  const { turn } = owner.cluster.node().broker
  turn.scheduler.sliceUnits = Number.MAX_SAFE_INTEGER // The publishes do not wait, so the cancel finds them undelivered.
  const charge = turn.scheduler.charge.bind(turn.scheduler)
  turn.scheduler.charge = (units) => charge(50 * units) // As on a node whose process is preempted.
  const publishes = numbers(2_000).map((body) => publishFrames(1, 'q0', body))
  owner.bytes(
    Buffer.concat([...publishes, methodFrame(1, { kind: 'basic.cancel', consumerTag: 'tag', noWait: false })]),
  )
  turn.scheduler.sliceUnits = SLICE_UNITS
  expect((await owner.kinds()).indexOf('basic.cancel-ok')).toBe(2_000)
})
