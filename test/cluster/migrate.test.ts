// Users of one broker move to another by its HTTP API, as RabbitMQ has it, and back.

import { freePort, type LocalNode, type ProcessCluster, queueFacts, startCluster, until } from '@warren/testkit/nodes'
import { StreamClient, sized, subBatch, u8, u64 } from '@warren/testkit/streams'
import { type ChannelModel, type ConsumeMessage, connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

const MESSAGES = 200
const STEP_MS = 60_000

const clusters: ProcessCluster[] = []
let old: LocalNode
let here: LocalNode
let api: string
beforeAll(async () => {
  const port = await freePort()
  api = `http://guest:guest@127.0.0.1:${port}`
  const started = [{ flags: ['--http-port', String(port)] }, {}].map((more) =>
    startCluster(1, { joined: false, protocols: ['stream'], ...more }),
  )
  clusters.push(...(await Promise.all(started)))
  const [first, second] = clusters.map((cluster) => cluster.node(1))
  if (first === undefined || second === undefined) throw new Error('there are no nodes')
  ;[old, here] = [first, second]
})
afterAll(() => Promise.all(clusters.map((cluster) => cluster.close())))

async function migrate(...args: readonly string[]): Promise<unknown> {
  return (await here.control('migrate', args, STEP_MS))?.value
}

async function has(node: LocalNode, queue: string, messages: number): Promise<void> {
  const isThere = async () => (await queueFacts(node, queue, 'messages'))?.messages === messages
  await until(`${queue} has ${messages} messages on ${node.uri}`, isThere, STEP_MS)
}

/** Acknowledgements, and the ends of connections, come after what the test has seen. */
async function finish(): Promise<unknown> {
  await until('nothing is left', async () => String(Object(await migrate('status'))['left']) === '', STEP_MS)
  return migrate('finish')
}

/** Of the queue `busy`: what has come, as `key body`. */
async function consumer(node: LocalNode): Promise<{ readonly seen: string[]; readonly client: ChannelModel }> {
  const client = await connect(node.uri)
  const channel = await client.createChannel()
  const seen: string[] = []
  const take = (message: ConsumeMessage | null) => {
    if (message === null) return
    seen.push(`${message.fields.routingKey} ${message.content}`)
    channel.ack(message)
  }
  await channel.consume('busy', take)
  return { seen, client }
}

async function publish(node: LocalNode, key: string, bodies: readonly string[]): Promise<void> {
  const client = await connect(node.uri)
  const channel = await client.createConfirmChannel()
  for (const body of bodies) channel.publish('events', key, Buffer.from(body), { persistent: true })
  await channel.waitForConfirms()
  await client.close()
}

test('messages follow their consumers from side to side, keep their keys, and all of them come back', async () => {
  const setup = await connect(old.uri)
  const channel = await setup.createChannel()
  await channel.assertExchange('events', 'topic')
  for (const queue of ['busy', 'waiting']) {
    await channel.assertQueue(queue)
    await channel.bindQueue(queue, 'events', `${queue}.#`)
  }
  await setup.close()
  const bodies = Array.from({ length: MESSAGES }, (_, number) => String(number))
  await publish(old, 'waiting.key', bodies)
  const there = await consumer(old)

  expect(await migrate('start', api)).toMatchObject({ queues: 2, plan: { obstacles: [] } })
  await has(here, 'waiting', MESSAGES)
  // Only then has the shovel had all confirms, and none comes again.
  await has(old, 'waiting', 0)
  expect(await migrate('verify')).toMatchObject({ missing: [], unknown: [], totals: { carried_here: MESSAGES } })
  // What a node has counted goes with it, which is no loss of messages.
  await here.kill()
  here.start()
  await here.ready()
  expect(await migrate('verify')).toMatchObject({ missing: [], totals: { messages_here: MESSAGES } })
  await publish(here, 'busy.one', ['published here'])
  await until('the consumer there has it', () => there.seen.includes('busy.one published here'), STEP_MS)
  await there.client.close()
  const moved = await consumer(here)
  await publish(old, 'busy.two', ['published there'])
  await until('the consumer here has it', () => moved.seen.includes('busy.two published there'), STEP_MS)
  expect(await finish()).toMatchObject({ goal: 'here', queues: 2, warnings: [] })
  await moved.client.close()

  expect(await migrate('back', api)).toMatchObject({ goal: 'there', plan: { obstacles: [] } })
  await has(old, 'waiting', MESSAGES)
  expect(await finish()).toMatchObject({ goal: 'there', warnings: [] })
  const client = await connect(old.uri)
  const reader = await client.createChannel()
  const back: string[] = []
  await reader.consume('waiting', (message) => back.push(`${message?.fields.routingKey} ${message?.content}`), {
    noAck: true,
  })
  await until('all are read', () => back.length === MESSAGES)
  expect(back).toEqual(bodies.map((body) => `waiting.key ${body}`))
  await client.close()
})

test('a stream is copied with its sub-batches, and its consumer and publisher continue where they were', async () => {
  const [there, moved] = [old, here].map((node) => StreamClient.connect(node.port('stream')))
  for (const client of [there, moved]) await client.logIn()
  await there.request('create', 'log', { 'max-age': '7D' })
  await there.request('declarePublisher', u8(0), 'p', 'log')
  await there.publish(0, [...[sized('gone'), sized('a'), subBatch(['b', 'c'], 'gzip'), sized('d')].entries()])
  await old.mustCtl('truncate_stream', 'log', '--offset', '1')
  expect(await migrate('start', api)).toMatchObject({
    plan: {
      obstacles: [],
      warnings: expect.arrayContaining([expect.objectContaining({ kind: 'stream', name: 'log' })]),
    },
  })
  await there.publish(0, [[9, sized('e')]])
  there.send('storeOffset', 'billing', 'log', u64(3))
  await there.request('queryOffset', 'billing', 'log')
  there.destroy()
  // Like the copier's connection before its handshake, one that has not logged in is not a client.
  const silent = StreamClient.connect(old.port('stream'))
  await until('the silent connection is listed', async () =>
    (await old.mustCtl('list_connections', 'state')).includes('starting'),
  )
  expect(await finish()).toMatchObject({ goal: 'here' })
  silent.destroy()
  expect(await moved.request('queryOffset', 'billing', 'log')).toEqual({ code: 1, offset: 2 })
  await moved.request('declarePublisher', u8(0), 'p', 'log')
  await moved.publish(0, [
    [9, sized('e')],
    [10, sized('f')],
  ])
  await moved.subscribe(0, 'log', 'first')
  expect(await moved.messages(0, 6)).toEqual(['0:a', '1:b', '2:c', '3:d', '4:e', '5:f'])
  moved.destroy()
})
