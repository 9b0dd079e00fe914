import { describe, expect, test } from 'vitest'
import { limitRate, SLOW_BATCH, SLOW_BATCH_MS } from '../../amqp/test-support/limit-rate.ts'
import { singleNode } from '../test-support/single-node.ts'

describe('ALARM-2: behind a blocked SEND', () => {
  /** The client holds message 1, and gets message 2 when it has settled that. */
  async function start(headers = { receipt: 'blocked' }) {
    const node = await singleNode()
    node.client.send('SUBSCRIBE', { destination: 'q', ack: 'client', 'prefetch-count': 1 })
    const [first] = await node.fill('1', '2')
    node.broker.setAlarm('memory', true)
    await node.client.send('SEND', { destination: '/topic/t', ...headers }).frames()
    return { ...node, id: first.headers.ack }
  }

  test('a NACK is executed', async () => {
    const { client, id } = await start()

    expect(await client.send('NACK', { id, requeue: false }).summary()).toEqual(['MESSAGE 2'])
  })

  test('an ACK waits if the SEND has no receipt', async () => {
    const { client, id } = await start({})

    expect(await client.send('ACK', { id }).summary()).toEqual([])
  })

  test.each([
    ['an ACK with a receipt', 'ACK', (id) => ({ id, receipt: 1 })],
    ['an ACK in a transaction', 'ACK', (id) => ({ id, transaction: 't' })],
    ['an ACK of an unknown delivery', 'ACK', (id) => ({ id: `${id}0` })],
    ['an ACK without an id', 'ACK', () => ({})],
    ['another command', 'UNSUBSCRIBE', (id) => ({ id })],
  ])('%s waits, and so does a later ACK', async (_, command, headersWith) => {
    const { client, id } = await start()

    expect(await client.send(command, headersWith(id)).send('ACK', { id }).summary()).toEqual([])
  })

  test('a waiting frame is charged as input until it is executed', async () => {
    const { client, broker } = await start()
    const { input } = broker.memory.shares
    const text = 'x'.repeat(5_000)

    client.send('SEND', { destination: '/topic/t', receipt: 'next', text }, text)
    expect(input.bytes).toBeGreaterThan(10_000)

    broker.setAlarm('memory', false)
    expect(await client.summary()).toEqual(['RECEIPT blocked', 'RECEIPT next'])
    expect(input.bytes).toBe(0)
  })

  test('a lost connection is removed at once (STOMP-5)', async () => {
    const { client, broker } = await start()

    client.send('SEND', { destination: 'q', receipt: 'next' }).vanish()
    await client.frames()

    expect(broker.connectionCount).toBe(0)
  })
})

test.each([
  ['SEND', true],
  ['SUBSCRIBE', false],
])('during an alarm, an incomplete %s blocks the connection: %s', async (command, isBlocked) => {
  const { client, broker } = await singleNode()
  broker.setAlarm('memory', true)

  client.bytes(`${command}\ndestination:q\n\n`)

  expect(broker.listConnections()[0].state === 'blocked').toBe(isBlocked)
})

test('STOMP-4: an incomplete frame does not count as backlog, whatever its size', async () => {
  const { client } = await singleNode({ config: { channelBacklogBytesMax: 100 } })

  client.bytes(`SEND\ndestination:q\n\n${'x'.repeat(200)}`)

  expect(client.transport.isPaused).toBe(false)
})

test('STOMP-4: a backlog at the limit does not pause the socket', async () => {
  const { client } = await singleNode({ config: { channelBacklogBytesMax: 100 } })

  client.send('SEND', { destination: 'q' }).bytes('\n'.repeat(100))

  expect(client.transport.isPaused).toBe(false)
})

test('frames wait only behind too many unread receipts, and continue with the deliveries when the output has drained', async () => {
  const { client, broker, fill, queues } = await singleNode()
  await fill('x'.repeat(2_200_000), 'next')
  client.transport.isStuck = true
  await client.send('SUBSCRIBE', { destination: 'q' }).frames()
  broker.memory.setLimit('output', 0)

  await client.send('SEND', { destination: 'second' }).frames()
  expect(queues(), 'behind a large delivery').toHaveLength(2)

  for (let count = 0; count < 600; count += 1) {
    const receipt = 'r'.repeat(1_000)
    client.send('BEGIN', { transaction: 't', receipt }).send('ABORT', { transaction: 't', receipt })
  }
  await client.send('SEND', { destination: 'other', receipt: 1 }).frames()
  expect(queues(), 'behind 1.2 MB of receipts').toHaveLength(2)

  broker.memory.setLimit('output', 100_000_000)
  client.transport.isStuck = false
  client.transport.unstick()
  expect((await client.summary()).slice(1)).toEqual(expect.arrayContaining(['MESSAGE next', 'RECEIPT 1']))
})

test('empty transactions are refused when the memory for transactions is used up', async () => {
  const { client, broker } = await singleNode()
  broker.memory.setLimit('transaction', 0)

  for (let count = 0; count < 30; count += 1) client.send('BEGIN', { transaction: String(count).padEnd(50_000, 't') })

  expect(await client.frames()).toMatchObject([{ command: 'ERROR', body: expect.stringContaining('transaction') }])
})

test('a forced close discards the backlog and reads the socket again', async () => {
  const { client, broker } = await singleNode({ config: { channelBacklogBytesMax: 100 } })
  client.send('SEND', { destination: 'q' }).send('SEND', { destination: 'q' }, 'x'.repeat(200))
  expect(client.transport.isPaused).toBe(true)

  broker.closeConnections('maintenance', 'closedByOperator')
  expect(client.transport.isPaused).toBe(false)

  client.send('SEND', { destination: 'q' })
  expect(broker.memory.shares.input.bytes).toBe(0)
})

test.each([
  ['a rate limit (FINISH-1)', ({ cluster }) => limitRate(cluster)],
  ['an alarm (FINISH-3)', ({ broker }) => broker.setAlarm('disk', true)],
])('frames before DISCONNECT outlast the socket while they wait for %s', async (_, delay) => {
  const node = await singleNode()
  const { cluster, client, broker } = node
  await delay(node)

  for (let i = 0; i < SLOW_BATCH; i += 1) client.send('SEND', { destination: 'q' }, 'm')
  client.send('DISCONNECT', {}).vanish()
  await cluster.pass(SLOW_BATCH_MS)
  broker.setAlarm('disk', false)
  await cluster.pass(1_000)

  expect(broker.connectionCount).toBe(0)
  expect(await node.readyBodies()).toHaveLength(SLOW_BATCH)
})

test('a lost consumer returns its messages at the close timeout, although its frames still wait (FINISH-2)', async () => {
  const { cluster, client, broker, fill, readyBodies } = await singleNode()
  client.send('SUBSCRIBE', { destination: 'q', ack: 'client' })
  await fill('held')
  await limitRate(cluster)

  for (let i = 0; i < SLOW_BATCH; i += 1) client.send('SEND', { destination: '/topic/t' }, 'm')
  client.vanish()
  await cluster.pass(broker.services.config.closeTimeoutMs + 1_000)

  expect(await readyBodies()).toEqual(['held'])
})

test('a consumer that has sent DISCONNECT finishes despite an alarm, and returns its messages (FINISH-3)', async () => {
  const { cluster, client, broker, fill, readyBodies } = await singleNode()
  client.send('SUBSCRIBE', { destination: 'q', ack: 'client' })
  await fill('held')
  broker.setAlarm('memory', true)

  client.send('SEND', { destination: 'q' }, 'last')
  client.send('DISCONNECT', {}).vanish()
  await cluster.pass(1_000)

  expect(await readyBodies()).toEqual(['held', 'last'])
})
