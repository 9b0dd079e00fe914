/** Open queues are charged to their vhost, and a broadcast to idle queues never opens more than fit (decision 0066). */
import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { connect } from '../../../amqp10/test-support/connect.ts'
import { OPEN_QUEUE_BYTES } from '../../../broker/src/queues/leader/local-queues.ts'
import { StompClient } from '../../../stomp/test-support/stomp-client.ts'
import { BrokerCluster } from '../../test-support/broker-cluster.ts'
import { bindOf, consumeOf, exchangeDeclare, queueDeclare } from '../../test-support/test-client.ts'

const QUEUES = 300
const PERSISTENT = { deliveryMode: 2 }

/** Node `a` leads the queues, which are bound to `amq.fanout`, and has memory for `openMax` open ones. */
async function start({ queues = QUEUES, openMax = 100, table = {}, nodes = ['a'] } = {}) {
  const cluster = await BrokerCluster.open(nodes)
  const { directory, turn } = cluster.node('a').broker
  const share = directory.account.node.shares.queue
  directory.account.node.setLimit('queue', openMax * OPEN_QUEUE_BYTES)

  const client = await cluster.open('a')
  await client.channel()
  const names = Array.from({ length: queues }, (_, number) => `device-${number}`)
  const declaration = { durable: true, arguments: plainToTable(table) }
  for (const name of names) client.send(1, queueDeclare(name, declaration), bindOf(name, 'amq.fanout', ''))
  await client.all()
  await client.call(1, { kind: 'confirm.select', noWait: false })

  /** Returns the answer to the publisher, and the most queues that were open at the end of a turn. */
  const broadcast = async (properties = {}) => {
    let openCount = 0
    turn.scheduler.onTurnEnd = () => {
      openCount = Math.max(openCount, share.bytes / OPEN_QUEUE_BYTES)
    }
    client.publish(1, '', 'firmware 2.1', { exchange: 'amq.fanout', properties: { ...PERSISTENT, ...properties } })
    // The checks for idleness are timers, which a real node runs between any two turns.
    do cluster.time.advance(1)
    while (await cluster.step())
    return { answers: await client.kinds(), openCount }
  }
  const total = () => directory.localHandles().reduce((sum, { readyCount }) => sum + readyCount, 0)
  return { cluster, client, directory, share, names, broadcast, total }
}

test('a broadcast reaches more idle queues than can be open, and opens none', async () => {
  const { directory, broadcast, total } = await start()
  expect(await broadcast()).toEqual({ answers: ['basic.ack'], openCount: 0 })
  expect(total()).toBe(QUEUES)
  expect(directory.dormant.counts.wakes).toBe(0)
})

test('OPENING-1: a broadcast that must wake its queues does so in turn', async () => {
  const { directory, broadcast, total } = await start({ table: { 'x-max-priority': 5 } })
  const { answers, openCount } = await broadcast({ priority: 3 })
  expect(answers).toEqual(['basic.ack'])
  expect(openCount).toBeLessThanOrEqual(100)
  expect(total()).toBe(QUEUES)
  expect(directory.dormant.counts.wakes).toBe(QUEUES)
})

test('OPENING-2: a broadcast is nacked once queues that cannot sleep have used the share up', async () => {
  const { cluster, broadcast, total } = await start({ queues: 30, openMax: 10, table: { 'x-message-group-key': 'k' } })
  expect(await broadcast()).toEqual({ answers: ['basic.nack'], openCount: 10 })
  expect(total()).toBe(10)
  await cluster.pass(1_000)
  const lines = cluster.node('a').logLines.filter((line) => line.includes('memory for open queues'))
  const isNack = (line) => line.includes('publish nacked')
  expect(lines.filter(isNack), 'the nack').toEqual([expect.stringContaining('memoryLimit')])
  expect(
    lines.filter((line) => !isNack(line)),
    'the used-up share',
  ).toHaveLength(1)
})

test('OPENING-4: a publisher without confirms is blocked instead, and loses no message', async () => {
  const { cluster, client, names, total } = await start({
    queues: 4,
    openMax: 3,
    table: { 'x-message-group-key': 'k' },
  })
  const publisher = await cluster.open('a')
  await publisher.channel()
  for (const name of names.slice(0, 3)) publisher.publish(1, name, 'm')
  await cluster.pass(1_000)
  expect(publisher.transport.isPaused).toBe(false)

  publisher.publish(1, names[3], 'm')
  await cluster.pass(5_000)
  expect([total(), publisher.transport.isPaused]).toEqual([4, true])

  for (const queue of names) await client.call(1, { kind: 'queue.purge', queue, noWait: false })
  await cluster.pass(60_000)
  expect(publisher.transport.isPaused).toBe(false)
})

test.each(['a', 'b'])('OPENING-2: consumers on node %s leave memory for publishes, and get it back', async (node) => {
  const options = { queues: 20, openMax: 18, table: { 'x-max-priority': 5 }, nodes: ['a', 'b'] }
  const { cluster, client, share, names } = await start(options)
  const consumer = await cluster.open(node)
  await consumer.channel()
  for (const name of names) consumer.send(1, consumeOf(name, name))
  const answers = (await consumer.all()).map(({ method }) => method)
  expect(answers.filter(({ kind }) => kind === 'basic.consume-ok')).toHaveLength(16)
  expect(answers.at(-1)).toMatchObject({ replyCode: 506, replyText: expect.stringContaining('memory for open queues') })

  client.publish(1, names.at(-1), 'm', { properties: { priority: 3 } })
  expect(await client.kinds()).toEqual(['basic.ack'])
  await cluster.pass(60_000)
  expect(share.bytes).toBe(0)
})

test('OPENING-3: messages expire although no queue may wake for a client', async () => {
  const { cluster, broadcast, total } = await start({ queues: 5, openMax: 0 })
  await broadcast({ expiration: '1000' })
  expect(total()).toBe(5)
  await cluster.pass(1_000)
  expect(total()).toBe(0)
})

const GROUPED = { 'x-message-group-key': 'k' }

test.each(['a', 'b'])(
  'OPENING-2: AMQP 1.0 and STOMP on node %s name the limit that refuses a broadcast',
  async (node) => {
    const { cluster } = await start({ queues: 20, openMax: 0, table: GROUPED, nodes: ['a', 'b'] })
    const limit = "the node's memory for open queues (0 bytes) is used up"

    const stomp = await StompClient.open(cluster, {}, { node })
    stomp.send('SEND', { destination: '/exchange/amq.fanout', receipt: 'r' }, 'm')
    expect(await stomp.frames()).toMatchObject([{ command: 'ERROR', body: expect.stringContaining(limit) }])

    const client = await connect(cluster, node)
    const sender = client.sender('/exchanges/amq.fanout')
    await client.read()
    client.send(sender, 'm')
    await client.read()
    expect(JSON.stringify(client.frames.at(-1))).toContain(limit)
  },
)

test('OPENING-5: a publish without confirms from another node is accepted, and its vhost overruns the share', async () => {
  const { cluster, client, directory, names, total } = await start({
    queues: 4,
    openMax: 3,
    table: GROUPED,
    nodes: ['a', 'b'],
  })
  const memory = directory.account.node
  const publisher = await cluster.open('b')
  await publisher.channel()
  for (const name of names.slice(0, 3)) publisher.publish(1, name, 'm')
  await cluster.pass(1_000)
  expect(memory.reviewQueueOverruns()).toEqual([])

  publisher.publish(1, names[3], 'm')
  await cluster.pass(5_000)
  expect([total(), memory.reviewQueueOverruns()]).toEqual([4, ['/']])

  await client.call(1, { kind: 'queue.purge', queue: names[3], noWait: false })
  await cluster.pass(60_000)
  expect(memory.reviewQueueOverruns()).toEqual([])
})

test.each(['a', 'b'])('OPENING-3: a message that is dead-lettered on node %s wakes its target', async (node) => {
  const { cluster, directory, names } = await start({ queues: 1, openMax: 0, table: GROUPED, nodes: ['a', 'b'] })
  const publisher = await cluster.open(node)
  await publisher.channel()
  const table = plainToTable({ 'x-message-ttl': 100, 'x-dead-letter-exchange': 'amq.fanout' })
  await publisher.call(1, queueDeclare('source', { durable: true, arguments: table }))
  publisher.publish(1, 'source', 'm')
  await cluster.pass(500)
  expect(directory.localHandles().find(({ record }) => record.name === names[0]).readyCount).toBe(1)
  expect(directory.account.node.reviewQueueOverruns()).toEqual(['/'])
})

test('OPENING-3: a delayed message wakes its target when it is due', async () => {
  const { cluster, client, directory, names } = await start({ queues: 1, openMax: 0, table: GROUPED })
  const table = plainToTable({ 'x-delayed-type': 'fanout' })
  await client.call(1, exchangeDeclare('later', 'x-delayed-message', { arguments: table }))
  await client.call(1, bindOf(names[0], 'later', ''))
  client.publish(1, '', 'm', { exchange: 'later', properties: { headers: plainToTable({ 'x-delay': 1_000 }) } })
  const target = directory.localHandles().find(({ record }) => record.name === names[0])
  await cluster.pass(500)
  expect(target.readyCount).toBe(0)
  await cluster.pass(1_000)
  expect(target.readyCount).toBe(1)
})

test('OPENING-3: a moved message stays in its queue if the target cannot wake', async () => {
  const { cluster, client, directory, names } = await start({ queues: 1, openMax: 0, table: GROUPED })
  await client.call(1, queueDeclare('source', { durable: true }))
  client.publish(1, 'source', 'm')
  await cluster.pass(100)
  const handleOf = (name) => directory.localHandles().find(({ record }) => record.name === name)
  const source = handleOf('source')
  const move = async () => {
    const outcomes = []
    const targetOf = () => ({ exchange: '', routingKey: names[0], extraKeys: [], headers: plainToTable({}) })
    source.mover.move({ index: source.awake().lastIndex, isCopy: false, targetOf, done: (one) => outcomes.push(one) })
    await cluster.pass(100)
    return [...outcomes, source.readyCount, handleOf(names[0]).readyCount]
  }
  expect(await move()).toEqual(['refused', 1, 0])

  directory.account.node.setLimit('queue', 10 * OPEN_QUEUE_BYTES)
  expect(await move()).toEqual(['moved', 0, 1])
})
