import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { declareMirrored, failNodeA, TestChannel } from '../../test-support/test-channel.ts'

async function start(node: string, bodies: Iterable<string>, options = {}) {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  await declareMirrored(cluster, 'q')
  const client = await TestChannel.open(cluster, node)
  for (const body of bodies) await client.publish('q', body)
  await client.subscribe('q', { usesCredit: true, ...options })
  const drain = (credit: number) =>
    client.channel.setCredit('q', credit, () => client.received.push({ body: 'drained' }))
  return { cluster, client, drain }
}

describe.each([
  ['the leader', 'a'],
  ['a mirror', 'b'],
  ['another node', 'c'],
])('link credit on %s', (_name, node) => {
  test.each([false, true])('limits deliveries and leaves the rest to others (no_ack %s)', async (noAck) => {
    const { cluster, client } = await start(node, '12345', { noAck })
    expect(await client.bodies()).toEqual([])
    client.channel.setCredit('q', 2)
    expect(await client.bodies()).toEqual(['1', '2'])
    if (!noAck) client.channel.settle(2, true, 'ack')
    client.channel.setCredit('q', 1)
    expect(await client.bodies()).toEqual(['3'])
    const other = await TestChannel.open(cluster, 'a')
    await other.subscribe('q')
    expect(await other.take()).toMatchObject(['4', '5'].map((body) => ({ body, redelivered: false })))
  })

  test('can be lowered while deliveries are in transit, and keeps the order', async () => {
    const { client } = await start(node, '12345')
    client.channel.setCredit('q', 4)
    client.channel.setCredit('q', 1)
    expect(await client.bodies()).toEqual(['1'])
    client.channel.setCredit('q', 10)
    expect(await client.bodies()).toEqual(['2', '3', '4', '5'])
  })

  test('a drain delivers what is available and removes the rest of the credit', async () => {
    const { client, drain } = await start(node, '12')
    drain(5)
    expect(await client.bodies()).toEqual(['1', '2', 'drained'])
    await client.publish('q', '3')
    expect(await client.bodies()).toEqual([])
    drain(1)
    expect(await client.bodies()).toEqual(['3', 'drained'])
  })

  test('a drain waits for a client that does not read', async () => {
    const { client, drain } = await start(node, '12')
    client.hasCapacity = false
    drain(5)
    expect(await client.bodies()).toEqual([])
    client.hasCapacity = true
    client.channel.outputDrained()
    expect(await client.bodies()).toEqual(['1', '2', 'drained'])
  })
})

test('a drain through another node covers more than the byte window', async () => {
  const { client, drain } = await start('c', Array(12).fill('x'.repeat(500_000)))
  drain(20)
  expect((await client.bodies()).map((body) => body.length)).toEqual([...Array(12).fill(500_000), 'drained'.length])
})

test.each(['b', 'c'])('credit and a pending drain on %s continue at the new leader', async (node) => {
  const { cluster, client, drain } = await start(node, '123')
  client.channel.setCredit('q', 1)
  expect(await client.bodies()).toEqual(['1'])
  drain(2)
  await failNodeA(cluster)
  expect(await client.bodies()).toEqual(['1', '2', 'drained'])
})
