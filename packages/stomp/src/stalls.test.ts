import { describe, expect, test } from 'vitest'
import { openStalling, passSlowly } from '../../amqp/test-support/stalling-cluster.ts'
import { StompClient } from '../test-support/stomp-client.ts'

test("a subscription, and messages without a receipt, wait for their queue's stalled node", async () => {
  const { cluster, stall, resume } = await openStalling()
  const client = await StompClient.open(cluster)
  const destination = '/amq/queue/q'
  await client.send('SUBSCRIBE', { id: 0, destination }).frames()

  cluster.node('a').lanes.hold('c')
  await client.send('SEND', { destination }, 'in transit').frames()
  await stall('c')
  client.send('SEND', { destination }, 'absent').send('SEND', { destination: '/queue/other', receipt: 'r' })
  expect(await client.summary()).toEqual(['RECEIPT r'])
  await resume('c')

  expect(await client.summary()).toEqual(['MESSAGE in transit', 'MESSAGE absent'])
})

describe('the receipt of DISCONNECT reports the outcome of the messages that have waited (STOMP-6, REPLAY-4)', () => {
  const STREAM = { table: { 'x-queue-type': 'stream', 'x-initial-cluster-size': 1 } }
  const REJECTED = [expect.stringContaining('Message rejected')]

  /** Sends two messages at one stage of a stall of node c, and then DISCONNECT. */
  async function disconnectInStall(stage, facts = {}) {
    const opened = await openStalling(facts)
    const { cluster, stall, declare } = opened
    const client = await StompClient.open(cluster)
    if (facts.mirrors !== undefined) await declare('nodeUnreachable', 'b')
    if (stage === 'unanswered') cluster.node('c').lanes.hold('a')
    if (stage === 'in transit') cluster.node('a').lanes.hold('c')
    if (stage === 'unsent') await stall('c')
    for (const body of ['1', '2'])
      await client.send('SEND', { destination: '/amq/queue/q', persistent: true }, body).frames()
    if (stage !== 'unsent') await stall('c')
    await cluster.pass(1000)

    expect(await client.send('DISCONNECT', { receipt: 'bye' }).summary()).toEqual([])
    return { ...opened, client }
  }

  test.each([
    ['unanswered', {}],
    ['in transit', {}],
    ['unsent', {}],
    ['in transit', { mirrors: ['b'] }],
    ['in transit', STREAM],
    ['unsent', STREAM],
  ])('messages that were %s are stored in a queue with %j', async (stage, facts) => {
    const { client, resume } = await disconnectInStall(stage, facts)

    await resume('c')

    expect(await client.summary()).toEqual(['RECEIPT bye'])
  })

  test.each(['unanswered', 'in transit', 'unsent'])('a full queue refuses a message that was %s', async (stage) => {
    const { client, resume } = await disconnectInStall(stage, {
      table: { 'x-max-length': 1, 'x-overflow': 'reject-publish' },
    })

    await resume('c')

    expect(await client.summary()).toEqual(REJECTED)
  })

  test.each([
    ['in transit', {}],
    ['unsent', {}],
    ['in transit', { mirrors: ['b'] }],
    ['in transit', STREAM],
  ])('messages that were %s outlast the node of a queue with %j', async (stage, facts) => {
    const { cluster, client, declare } = await disconnectInStall(stage, facts)

    await declare('nodeDown', 'c')
    await cluster.pass(2000)
    expect(await client.summary()).toEqual([])
    await cluster.reboot('c', cluster.node('c').disk, { peers: ['a', 'b'] })
    await cluster.pass(3000)

    expect(await client.summary()).toEqual(['RECEIPT bye'])
  })

  test('the wait for the receipt has a deadline', async () => {
    const { cluster, client } = await disconnectInStall('unsent')

    await passSlowly(cluster, 91_000)

    expect(await client.summary()).toEqual(['ERROR Message not stored yet bye'])
  })

  test.each(['in transit', 'unsent'])('messages that were %s are dropped with a transient queue', async (stage) => {
    const { cluster, client, declare } = await disconnectInStall(stage, { durable: false })

    await declare('nodeDown', 'c')
    await cluster.pass(2000)

    expect(await client.summary()).toEqual(REJECTED)
  })

  test.each([
    [{}, ['RECEIPT bye']],
    [{ table: { 'x-max-length': 1, 'x-overflow': 'reject-publish' } }, REJECTED],
  ])('messages that have waited on disk for a queue with %j cause %j', async (facts, expected) => {
    const { cluster, stall, resume } = await openStalling(facts)
    cluster.node('a').broker.memory.setLimit('stalled', 200_000)
    const client = await StompClient.open(cluster)
    await stall('c')
    for (let i = 0; i < 3; i += 1)
      await client.send('SEND', { destination: '/amq/queue/q' }, 'x'.repeat(70_000)).frames()
    expect(cluster.node('a').broker.memory.shares.stalled.bytes).toBe(0)
    expect(await client.send('DISCONNECT', { receipt: 'bye' }).summary()).toEqual([])

    await resume('c')

    expect(await client.summary()).toEqual(expected)
  })

  test('a node that has restarted confirms no transient copy (REPLAY-6)', async () => {
    const { cluster } = await openStalling()
    const client = await StompClient.open(cluster)
    cluster.node('a').lanes.hold('c')
    await client.send('SEND', { destination: '/amq/queue/q' }, 'lost').frames()

    await cluster.restart('c', true)

    expect(await client.send('DISCONNECT', { receipt: 'bye' }).summary()).toEqual(REJECTED)
  })
})

test('the receipt of DISCONNECT waits until an acknowledgement has reached its queue (CLOSE-1)', async () => {
  const { cluster, publish } = await openStalling()
  const client = await StompClient.open(cluster)
  await publish('task')
  const [message] = await client.send('SUBSCRIBE', { id: 0, destination: '/amq/queue/q', ack: 'client' }).frames()
  await client.send('UNSUBSCRIBE', { id: 0 }).frames()

  cluster.node('a').lanes.hold('c')
  client.send('ACK', { id: message.headers.ack }).send('DISCONNECT', { receipt: 'bye' })
  expect(await client.summary()).toEqual([])

  cluster.node('a').lanes.release('c')
  expect(await client.summary()).toEqual(['RECEIPT bye'])
})
