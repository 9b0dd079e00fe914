// A shovel from a cluster of three to a broker beside it, whichever of them dies.

import { type LocalNode, type ProcessCluster, queueFacts, startCluster, until } from '@warren/testkit/nodes'
import { type ConfirmChannel, connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

let cluster: ProcessCluster
let other: LocalNode
beforeAll(async () => {
  cluster = await startCluster(4, { joined: false })
  for (const number of [2, 3]) await cluster.node(number).join(cluster.node(1))
  other = cluster.node(4)
})
afterAll(() => cluster.close())

type Row = Readonly<Record<string, string>>

async function shovels(via: LocalNode): Promise<readonly Row[]> {
  return ((await via.control('shovel_status', []))?.rows ?? []) as readonly Row[]
}

async function define(via: LocalNode, name: string, value: object): Promise<void> {
  expect(await via.control('set_parameter', ['shovel', name, JSON.stringify(value)])).toBeDefined()
}

async function runs(via: LocalNode, name: string): Promise<Row> {
  let found: Row | undefined
  await until(`shovel ${name} runs`, async () => {
    found = (await shovels(via)).find((row) => row['name'] === name)
    return found?.['state'] === 'running'
  })
  return found ?? {}
}

async function withChannel<Value>(node: LocalNode, work: (channel: ConfirmChannel) => Promise<Value>): Promise<Value> {
  const client = await connect(node.uri)
  client.on('error', () => undefined) // Nodes are killed here.
  try {
    return await work(await client.createConfirmChannel())
  } finally {
    await client.close().catch(() => undefined)
  }
}

test('nothing is lost when the broker that gets the messages dies, nor when the node that runs the shovel does', async () => {
  const [node, messages] = [cluster.node(1), 3000]
  await node.mustCtl('set_policy', 'safe', '^safe$', '{"ha-mode":"all","ha-sync-mode":"automatic"}')
  const publish = (from: number, to: number): Promise<void> =>
    withChannel(node, async (channel) => {
      await channel.assertQueue('safe')
      for (let i = from; i < to; i += 1) channel.sendToQueue('safe', Buffer.from(String(i)), { persistent: true })
      await channel.waitForConfirms()
    })
  await publish(0, messages / 2)
  // Few at a time, so that there is something left to carry.
  const pace = { 'src-prefetch-count': 5, 'reconnect-delay': 0.2 }
  await define(node, 'safe', {
    'src-uri': 'amqp://',
    'src-queue': 'safe',
    'dest-uri': other.uri,
    'dest-queue': 'arrived',
    ...pace,
  })
  const arrived = async (): Promise<number> => Number((await queueFacts(other, 'arrived', 'messages'))?.messages ?? 0)
  await until('some have arrived', async () => (await arrived()) > 200)
  await other.kill()
  other.start()
  await other.ready()
  const before = await arrived()
  await publish(messages / 2, messages) // The shovel may have moved the whole first half by now.
  await until('more have arrived', async () => (await arrived()) > before + 200)
  const { node: owner } = await runs(node, 'safe')
  const victim = cluster.nodes.find(({ name }) => name === owner) ?? node
  await victim.kill()
  const survivor = victim === node ? cluster.node(2) : node
  const left = async (): Promise<unknown> => (await queueFacts(survivor, 'safe', 'messages'))?.messages
  await until('nothing is left', async () => (await left()) === 0, 60_000)
  expect((await runs(survivor, 'safe'))['node']).not.toBe(owner)
  const seen = new Set<string>()
  await withChannel(other, async (channel) => {
    await channel.consume('arrived', (message) => seen.add(message?.content.toString() ?? ''), { noAck: true })
    await until('each message was carried', () => seen.size === messages)
  })
  victim.start()
  await victim.ready()
})

test('a shovel from an exchange loses nothing with its node, and its queue ends with it (SHOVEL-17)', async () => {
  const from = { 'src-uri': 'amqp://', 'src-exchange': 'amq.topic', 'src-exchange-key': 'event' }
  await define(cluster.node(1), 'events', { ...from, 'dest-uri': other.uri, 'dest-queue': 'events' })
  const { node: name } = await runs(cluster.node(1), 'events')
  const owner = cluster.nodes.find((node) => node.name === name) ?? other
  const via = cluster.node(owner === cluster.node(1) ? 2 : 1)
  const backlog = async () =>
    (await via.mustCtl('list_queues', 'name', 'type')).split('\n').find((line) => line.startsWith('shovel.events.'))
  expect(await backlog()).toContain('quorum')

  await owner.kill()
  await withChannel(via, async (channel) => {
    for (let i = 0; i < 100; i += 1) channel.publish('amq.topic', 'event', Buffer.from(String(i)), { persistent: true })
    await channel.waitForConfirms()
  })

  await withChannel(other, async (channel) => {
    const seen = new Set<string>()
    await channel.consume('events', (message) => seen.add(String(message?.content)), { noAck: true })
    await until('all messages have arrived', () => seen.size === 100, 60_000)
  })
  await via.mustCtl('delete_shovel', 'events')
  await until('the queue is deleted', async () => (await backlog()) === undefined)
  owner.start()
  await owner.ready()
})

test('the node that takes over from a killed one continues in a stream without a gap (SHOVEL-9)', async () => {
  const ends = { 'src-uri': other.uri, 'src-queue': 'log', 'dest-uri': other.uri, 'dest-queue': 'copy' }
  await withChannel(other, async (channel) => {
    const seen = new Set<number>()
    const publish = (from: number): Promise<void> => {
      for (let i = from; i < from + 500; i += 1) channel.sendToQueue('log', Buffer.from(String(i)))
      return channel.waitForConfirms()
    }
    await channel.assertQueue('log', { arguments: { 'x-queue-type': 'stream' } })
    await channel.assertQueue('copy')
    await channel.consume('copy', (message) => seen.add(Number(String(message?.content))), { noAck: true })
    await define(cluster.node(1), 'log', ends)
    const { node: name } = await runs(cluster.node(1), 'log')
    const owner = cluster.nodes.find((node) => node.name === name) ?? other
    await publish(0)
    await until('the first messages have arrived', () => seen.size === 500)
    await owner.mustCtl('add_vhost', 'after-the-position') // Commits after the shovel's proposal.
    await owner.kill()
    await publish(500)
    await until('all messages have arrived', () => seen.size === 1000, 60_000)
    owner.start()
    await owner.ready()
    await publish(1000)
    await until('the restarted node has continued', () => seen.size === 1500, 60_000)
    await owner.mustCtl('clear_parameter', 'shovel', 'log')
  })
})

test('the node that takes a shovel over continues its count for src-delete-after (SHOVEL-7)', async () => {
  const ends = { 'src-uri': other.uri, 'src-queue': 'counted', 'dest-uri': other.uri, 'dest-queue': 'four' }
  await withChannel(other, async (channel) => {
    await channel.assertQueue('counted')
    await channel.assertQueue('four', { arguments: { 'x-max-length': 4, 'x-overflow': 'reject-publish' } })
    for (let i = 0; i < 20; i += 1) channel.sendToQueue('counted', Buffer.from(String(i)))
    await channel.waitForConfirms()
    await define(cluster.node(1), 'counted', { ...ends, 'src-delete-after': 10 })
    await until('the destination is full', async () => (await channel.checkQueue('four')).messageCount === 4)
    const { node: name } = await runs(cluster.node(1), 'counted')
    const owner = cluster.nodes.find((node) => node.name === name) ?? other
    const via = cluster.node(owner === cluster.node(1) ? 2 : 1)
    await owner.mustCtl('stop_app')
    expect(await via.mustCtl('list_parameters')).not.toContain('progress')
    let moved = 0
    await until('the shovel has finished', async () => {
      const isFinished = !(await via.mustCtl('list_parameters')).includes('counted')
      moved += (await channel.purgeQueue('four')).messageCount
      return isFinished
    })
    expect(moved).toBe(10)
    await owner.mustCtl('start_app')
  })
})
