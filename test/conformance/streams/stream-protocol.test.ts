// The stream protocol on real nodes: the conversations recorded from RabbitMQ 4.2.5, and rabbitmq-stream-js-client.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect as connectSocket, createServer } from 'node:net'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { freePort, type ProcessCluster, queueFacts, startCluster, until } from '@warren/testkit/nodes'
import { StreamClient, sized, u8, u64 } from '@warren/testkit/streams'
import amqp from 'amqplib'
import { connect, Offset } from 'rabbitmq-stream-js-client'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { CONVERSATIONS, converse, LIMITED_USER, RECORDING } from './conversations.ts'

const recorded = JSON.parse(readFileSync(RECORDING, 'utf8'))
const [available, missing] = recorded.metadata.streams
/** Where Warren differs from RabbitMQ on purpose. */
const DEVIATIONS = {
  // RabbitMQ was recorded with one node, and this cluster has three.
  metadata: { streams: [{ ...available, replicas: Array(2).fill(available.leader) }, missing] },
}
const GZIP = 1

let cluster: ProcessCluster
beforeAll(async () => {
  cluster = await startCluster(3, { joined: true, protocols: ['stream'] })
  await cluster.node(1).control('add_user', [LIMITED_USER, LIMITED_USER])
  await cluster.node(1).control('set_permissions', [LIMITED_USER, '^open-', '^open-', '^open-'])
})
afterAll(() => cluster?.close())

const portOf = (node: number) => cluster.node(node).port('stream')
const numbered = (count: number, from = 0) => Array.from({ length: count }, (_, i) => `m${from + i}`)

async function open(port: number, more = {}) {
  const login = { username: 'guest', password: 'guest', vhost: '/' }
  const client = await connect({ hostname: '127.0.0.1', port, ...login, ...more })
  onTestFinished(() => client.close())
  return client
}

/** Resolves when all bodies are confirmed. */
async function publish(publisher, bodies: readonly string[], optionsOf = (_body: string) => ({})) {
  const outcomes = []
  publisher.on('publish_confirm', (error, ids) => outcomes.push(...ids.map(() => error)))
  for (const body of bodies) await publisher.send(Buffer.from(body), optionsOf(body))
  await publisher.flush()
  await until('all are confirmed', () => outcomes.length >= bodies.length, 40_000)
  expect(outcomes.filter((error) => error !== null)).toEqual([])
}

async function consume(client, stream: string, more = {}) {
  const messages = []
  const consumer = await client.declareConsumer(
    { stream, offset: Offset.first(), ...more },
    (one) => void messages.push(one),
  )
  const bodies = async (count: number) => {
    await until(`${count} messages arrive`, () => messages.length >= count, 40_000)
    return messages.map(({ content }) => content.toString())
  }
  return { consumer, messages, bodies }
}

async function roundTrip(client, stream: string, settings = {}) {
  await client.createStream({ stream, arguments: settings })
  await publish(await client.declarePublisher({ stream }), numbered(500))
  expect(await (await consume(client, stream)).bodies(500)).toEqual(numbered(500))
}

describe('as RabbitMQ 4.2.5', () => {
  test.each(Object.keys(CONVERSATIONS))('%s', async (title) => {
    const answers = await converse(title, () => StreamClient.connect(portOf(2)))
    expect(answers).toEqual({ ...recorded[title], ...DEVIATIONS[title] })
  })
})

test('rabbitmq-streams shows and changes a stream, its clients and its groups', async () => {
  const streams = async (...args: string[]) =>
    (await cluster.node(3).mustCtl('rabbitmq-streams', ...args, '--silent')).trim()
  const rows = async (command: string, ...args: string[]) => (await cluster.node(3).control(command, args))?.rows
  const options = ['--binding-keys', 'eu,us', '--max-age', 'PT1H30M', '--max-length-bytes', '2gb']
  expect(await streams('add_super_stream', 'sales', ...options)).toBe('Super stream sales has been created')
  expect((await queueFacts(cluster.node(3), 'sales-us', 'arguments')).arguments).toEqual(
    expect.arrayContaining([
      ['x-max-age', 'longstr', '5400s'],
      ['x-max-length-bytes', expect.any(String), 2e9],
    ]),
  )
  const client = StreamClient.connect(portOf(2))
  onTestFinished(() => client.destroy())
  await client.logIn()
  await client.request('declarePublisher', u8(1), 'p', 'sales-us')
  await client.publish(1, [...['a', 'b', 'c'].map(sized).entries()])
  await client.subscribe(7, 'sales-us', 'next', 1, {
    'single-active-consumer': 'true',
    name: 'g',
    'super-stream': 'sales',
  })
  await client.answerConsumerUpdate()
  client.send('storeOffset', 'g', 'sales-us', u64(2))
  await client.request('queryOffset', 'g', 'sales-us')
  const group = ['--stream', 'sales-us', '--reference', 'g']
  expect(await streams('list_stream_group_consumers', ...group)).toMatch(/^7\t127\.0\.0\.1:\d+ -> \S+\tactive/)
  expect(await streams('list_stream_publishers', 'stream', 'messages_confirmed')).toContain('sales-us\t3')
  expect(await rows('list_stream_consumer_groups')).toContainEqual({
    stream: 'sales-us',
    reference: 'g',
    partition_index: 1,
    consumers: 1,
  })
  await streams('activate_stream_consumer', ...group)
  expect(await client.answerConsumerUpdate()).toMatchObject({ isActive: false })
  expect(await client.answerConsumerUpdate()).toMatchObject({ isActive: true })
  await streams('restart_stream', 'sales-us')
  expect(await client.answerConsumerUpdate()).toMatchObject({ isActive: false })
  expect(await client.answerConsumerUpdate()).toMatchObject({ isActive: true })
  await client.request('unsubscribe', u8(7))
  await streams('reset_offset', ...group)
  expect(await rows('list_stream_lag', 'sales')).toMatchObject([{ stream: 'sales-us', offset: 0, lag: 2 }])
  const writer = async () => (await cluster.node(3).control('stream_status', ['sales-us'])).value[0]
  const before = await writer()
  await streams('restart_stream', 'sales-us')
  await cluster.node(3).control('delete_replica', ['sales-us', before.node])
  expect([before.role, (await writer()).committed_offset]).toEqual(['writer', 2])
  expect((await queueFacts(cluster.node(3), 'sales-us', 'members')).members).not.toContain(before.node)
})

describe('rabbitmq-stream-js-client', () => {
  test('publishes, consumes and stores offsets through a node without a replica', async () => {
    await (await open(portOf(1))).createStream({ stream: 'remote', arguments: { 'initial-cluster-size': 1 } })
    const client = await open(portOf(3))
    await roundTrip(client, 'remote', { 'initial-cluster-size': 1 })
    const members = [expect.stringMatching(/^rabbit1(-\d+)?@/)] // The first node may be a node group.
    expect(await queueFacts(cluster.node(3), 'remote', 'members')).toMatchObject({ members })
    const { consumer, bodies } = await consume(client, 'remote', { offset: Offset.offset(498n), consumerRef: 'r' })
    expect(await bodies(2)).toEqual(['m498', 'm499'])
    await consumer.storeOffset(499n)
    expect(await consumer.queryOffset()).toBe(499n)
  })

  test('works behind a load balancer on another port, without broker configuration', async () => {
    let connections = 0
    const balancer = createServer((socket) => {
      connections += 1
      const upstream = connectSocket(portOf(1 + (connections % 3)), '127.0.0.1')
      socket.on('error', () => upstream.destroy()).pipe(upstream)
      upstream.on('error', () => socket.destroy()).pipe(socket)
    })
    await once(balancer.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void balancer.close())
    await roundTrip(await open(balancer.address().port, { addressResolver: { enabled: true } }), 'balanced')
    expect(connections).toBeGreaterThanOrEqual(3)
    // Without the address resolver, only the first connection uses the balancer, and the others go to that node.
    const before = connections
    await roundTrip(await open(balancer.address().port), 'direct')
    expect(connections).toBe(before + 1)
  })

  test('deduplicates, filters and unpacks sub-batches', async () => {
    const client = await open(portOf(1))
    const stream = 'features'
    await client.createStream({ stream })
    const named = await client.declarePublisher({ stream, publisherRef: 'p' }, ({ content }) => content.toString())
    await publish(named, ['m1', 'm2', 'm2', 'm1', 'm3'], (body) => ({ publishingId: BigInt(body.slice(1)) }))
    expect(await named.getLastPublishingId()).toBe(3n)
    const plain = await client.declarePublisher({ stream })
    await plain.sendSubEntries(
      ['a', 'b'].map((body) => ({ content: Buffer.from(body) })),
      GZIP,
    )
    expect(await (await consume(client, stream)).bodies(5)).toEqual(['m1', 'm2', 'm3', 'a', 'b'])
    const filter = {
      values: ['m1', 'm3'],
      matchUnfiltered: false,
      postFilterFunc: ({ content }) => filter.values.includes(content.toString()),
    }
    expect(await (await consume(client, stream, { filter })).bodies(2)).toEqual(['m1', 'm3'])
  })

  test('exchanges messages with amqplib', async () => {
    const client = await open(portOf(1))
    const stream = 'mixed'
    await client.createStream({ stream })
    const connection = await amqp.connect(cluster.node(2).uri)
    onTestFinished(() => connection.close())
    const channel = await connection.createConfirmChannel()
    channel.sendToQueue(stream, Buffer.from('classic'), { headers: { region: 'eu' }, messageId: 'one' })
    await channel.waitForConfirms()
    await publish(await client.declarePublisher({ stream }), ['native'], () => ({
      applicationProperties: { region: 'us' },
    }))
    const { messages, bodies } = await consume(client, stream)
    expect(await bodies(2)).toEqual(['classic', 'native'])
    expect(messages[0]).toMatchObject({
      applicationProperties: { region: 'eu' },
      messageProperties: { messageId: 'one' },
    })
    await channel.prefetch(1)
    const received = await new Promise((take) => channel.consume(stream, take, { arguments: { 'x-stream-offset': 1 } }))
    expect([String(received.content), received.properties.headers.region]).toEqual(['native', 'us'])
  })

  test('shares the partitions of a super stream between single active consumers on two nodes', async () => {
    const clients = [await open(portOf(1)), await open(portOf(2))]
    await clients[0].createSuperStream({ streamName: 'orders' }, undefined, 2)
    const received = [[], []]
    for (const [i, client] of clients.entries()) {
      const group = { superStream: 'orders', consumerRef: 'billing' }
      await client.declareSuperStreamConsumer(group, ({ content }) => void received[i].push(content.toString()))
    }
    const isActive = ({ activity_status }) => activity_status === 'single_active'
    await until('each client has a partition', async () => {
      const { rows } = await cluster.node(1).list('list_stream_consumers', ['node', 'activity_status'])
      return new Set(rows.filter(isActive).map(({ node }) => node)).size === 2
    })
    const publisher = await clients[0].declareSuperStreamPublisher({ superStream: 'orders' }, (content) => content)
    for (const body of numbered(50)) await publisher.send(Buffer.from(body), {})
    await until('all arrive', () => received.flat().length >= 50)
    expect([received.flat().sort(), received.some(({ length }) => length === 0)]).toEqual([numbered(50).sort(), false])
  })

  test('connects with TLS, and is sent to the name that it used', async () => {
    const authority = new Authority()
    onTestFinished(() => authority.remove())
    authority.issue('server')
    const [port, file] = [await freePort(), join(authority.folder, 'node.conf')]
    const options = { cacertfile: 'ca', certfile: 'server', keyfile: 'server-key' }
    const lines = Object.entries(options).map(([key, name]) => `ssl_options.${key} = ${authority.file(name)}`)
    writeFileSync(file, [`stream.listeners.ssl.1 = 127.0.0.1:${port}`, ...lines, ''].join('\n'))
    const secure = await startCluster(1, { joined: false, flags: ['--config', file], protocols: ['stream'] })
    onTestFinished(() => secure.close())
    const client = await open(port, {
      ssl: { ca: readFileSync(authority.file('ca'), 'utf8'), servername: 'localhost' },
    })
    expect(client.getConnectionInfo()).toMatchObject({ host: 'localhost', port })
    await roundTrip(client, 'secure')
  })

  test('keeps its publisher and consumer when the leader is killed', async () => {
    const stream = 'failover'
    const creator = StreamClient.connect(portOf(1))
    await creator.logIn()
    await creator.request('create', stream, {})
    const publisher = await (await open(portOf(2))).declarePublisher({ stream, publisherRef: 'p' })
    const { bodies } = await consume(await open(portOf(3)), stream)
    await publish(publisher, numbered(300))
    await Promise.all([publish(publisher, numbered(300, 300)), cluster.node(1).kill()])
    await publish(publisher, numbered(300, 600))
    expect(await bodies(900)).toEqual(numbered(900))
  })
})
