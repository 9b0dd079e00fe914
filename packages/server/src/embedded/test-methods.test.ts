// The options and methods of the embedded broker that tests use.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { connect } from 'amqplib'
import { connectAsync } from 'mqtt'
import { expect, onTestFinished, test, vi } from 'vitest'
import { startBroker } from '../index.ts'

const ALL = { configure: '.*', write: '.*', read: '.*' }
const queue = (name, type = 'classic') => ({ vhost: '/', name, arguments: { 'x-queue-type': type } })
const binding = (source, destination) => ({
  vhost: '/',
  source,
  destination,
  destination_type: 'queue',
  routing_key: '',
})
const SHOP = {
  users: [{ name: 'shop', password: 'secret', tags: [] }],
  vhosts: [{ name: 'other' }],
  permissions: [{ user: 'shop', vhost: '/', ...ALL }],
  topic_permissions: [{ user: 'shop', vhost: '/', exchange: 'amq.topic', write: 'a', read: 'b' }],
  policies: [{ vhost: '/', name: 'limit', pattern: '^classic$', definition: { 'max-length': 10 } }],
  global_parameters: [{ name: 'region', value: 'eu' }],
  queues: [queue('classic'), queue('quorum', 'quorum'), queue('stream', 'stream')],
  exchanges: [
    { vhost: '/', name: 'all', type: 'fanout' },
    { vhost: '/', name: 'later', type: 'x-delayed-message', arguments: { 'x-delayed-type': 'fanout' } },
  ],
  bindings: [
    binding('all', 'classic'),
    binding('all', 'quorum'),
    binding('all', 'stream'),
    binding('later', 'classic'),
  ],
}

function temporaryFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'warren-embedded-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

async function open(url) {
  const connection = await connect(url)
  connection.on('error', () => {})
  onTestFinished(() => connection.close().catch(() => {}))
  const channel = await connection.createConfirmChannel()
  channel.on('error', () => {})
  return Object.assign(channel, { closed: new Promise((resolve) => connection.once('close', resolve)) })
}

async function publish(channel, exchange, text, options = {}) {
  channel.publish(exchange, '', Buffer.from(text), { persistent: true, ...options })
  await channel.waitForConfirms()
}

async function http({ httpUrl, username, password }, method, path, body = undefined) {
  const headers = { authorization: `Basic ${btoa(`${username}:${password}`)}`, 'content-type': 'application/json' }
  const response = await fetch(`${httpUrl}/api/${path}`, { method, headers, body: JSON.stringify(body) })
  const text = await response.text()
  expect(response.ok, `${method} ${path}: ${text}`).toBe(true)
  return text === '' ? undefined : JSON.parse(text)
}

/** The export, in an order that does not depend on when an object was created. */
async function exported(broker) {
  const sections = Object.entries(await http(broker, 'GET', 'definitions')).filter(([, items]) => Array.isArray(items))
  return Object.fromEntries(sections.map(([name, items]) => [name, items.map((item) => JSON.stringify(item)).sort()]))
}

test('definitions are imported, and the default user can use their virtual hosts', async () => {
  await using broker = await startBroker({ definitions: SHOP })
  expect(broker.url).toBe(`amqp://guest:guest@127.0.0.1:${broker.port}`)
  await (await open(broker.url)).checkQueue('quorum')
  await (await open(`${broker.url}/other`)).assertQueue('mine')
})

test.each([
  ['another password', { users: [{ name: 'guest', password: 'other', tags: [] }] }, {}],
  ['another default virtual host', { vhosts: [{ name: 'a/b' }] }, { default_vhost: 'a/b' }],
])('the URL logs in with %s, also after a reset and a restart', async (_, definitions, settings) => {
  await using broker = await startBroker({ definitions, settings })
  await broker.reset()
  await broker.restart()
  await (await open(broker.url)).assertQueue('mine')
})

test('with a file of definitions at a relative path, the URL logs in although guest cannot', async () => {
  const directory = temporaryFolder()
  writeFileSync(join(directory, 'shop.json'), JSON.stringify(SHOP))
  const settings = { load_definitions: relative(process.cwd(), join(directory, 'shop.json')) }
  for (const _start of ['first', 'second']) {
    await using broker = await startBroker({ settings, directory })
    await broker.reset()
    await (await open(broker.url)).checkQueue('quorum')
    await expect(connect(`amqp://guest:guest@127.0.0.1:${broker.port}`)).rejects.toThrow('403')
  }
}, 60_000)

test.each([1, 3])(
  'a reset of %i nodes removes all messages and cancels consumers, but keeps connections',
  async (nodes) => {
    await using broker = await startBroker({ definitions: SHOP, nodes, http: true })
    const channel = await open(broker.nodes.at(-1).url)
    const received = []
    await channel.consume('quorum', (message) => received.push(message?.content.toString() ?? 'cancelled'))
    await publish(channel, 'all', 'old')
    await publish(channel, 'later', 'old', { headers: { 'x-delay': 3_600_000 } })
    await vi.waitFor(() => expect(received).toEqual(['old']))

    await broker.reset()

    channel.nackAll() // The unacknowledged message must not return.
    await publish(channel, 'all', 'new')
    for (const name of ['classic', 'quorum']) {
      expect((await channel.checkQueue(name)).messageCount, name).toBe(1)
      expect(String((await channel.get(name, { noAck: true })).content), name).toBe('new')
    }
    expect((await http(broker, 'GET', 'queues/%2F/amq.delayed.later')).messages).toBe(0)
    expect((await http(broker, 'GET', 'queues/%2F/quorum')).members).toHaveLength(nodes)
    await channel.prefetch(10)
    const options = { arguments: { 'x-stream-offset': 'first' } }
    await channel.consume('stream', (message) => message && received.push(String(message.content)), options)
    await vi.waitFor(() => expect(received).toEqual(['old', 'cancelled', 'new']), 10_000)
  },
  60_000,
)

test.each([
  [
    'additions',
    [
      ['PUT', 'vhosts/extra', {}],
      ['POST', 'vhosts/extra/deletion/protection', {}],
      ['PUT', 'queues/extra/q', {}],
      ['PUT', 'users/extra', { password: 'p', tags: '' }],
      ['PUT', 'user-limits/shop/max-connections', { value: 1 }],
      ['PUT', 'vhost-limits/%2F/max-queues', { value: 0 }],
      ['PUT', 'permissions/other/shop', ALL],
      ['PUT', 'operator-policies/%2F/extra', { pattern: '', definition: { 'max-length': 1 } }],
      ['PUT', 'exchanges/%2F/extra', { type: 'topic' }],
      ['POST', 'bindings/%2F/e/amq.topic/e/amq.fanout', { routing_key: '#' }],
      ['POST', 'bindings/%2F/e/amq.topic/q/classic', { routing_key: '#' }],
    ],
  ],
  [
    'changes',
    [
      ['PUT', 'users/shop', { password: 'other', tags: 'monitoring' }],
      ['PUT', 'permissions/%2F/shop', { ...ALL, read: '' }],
      ['PUT', 'topic-permissions/%2F/shop', { exchange: 'amq.topic', write: '', read: '' }],
      ['PUT', 'policies/%2F/limit', { pattern: '', definition: { 'max-length': 1 } }],
      ['PUT', 'vhosts/other', { description: 'changed', default_queue_type: 'quorum' }],
      ['PUT', 'global-parameters/region', { value: 'us' }],
    ],
  ],
  [
    'deletions',
    [
      'users/shop',
      'vhosts/other',
      'policies/%2F/limit',
      'exchanges/%2F/all',
      'queues/%2F/stream',
      'global-parameters/region',
    ].map((path) => ['DELETE', path]),
  ],
])('a reset undoes %s', async (_, requests) => {
  await using broker = await startBroker({ definitions: SHOP, http: true })
  const before = await exported(broker)
  for (const request of requests) await http(broker, ...request)
  expect(await exported(broker)).not.toEqual(before)
  await broker.reset()
  expect(await exported(broker)).toEqual(before)
})

test('a reset forgets deduplication ids and a message that a client has fetched', async () => {
  const unique = { vhost: '/', name: 'unique', arguments: { 'x-message-deduplication': true } }
  await using broker = await startBroker({ definitions: { queues: [unique, queue('fetched')] } })
  const channel = await open(broker.url)
  for (const _round of ['first', 'second']) {
    for (const name of ['unique', 'unique', 'fetched'])
      channel.sendToQueue(name, Buffer.from('order'), { headers: { 'x-deduplication-header': '4711' } }, () => {})
    await channel.waitForConfirms().catch(() => {})
    expect((await channel.checkQueue('unique')).messageCount).toBe(1)
    expect((await channel.get('fetched')).fields.messageCount).toBe(0)
    await broker.reset()
    channel.nackAll()
  }
})

test('a reset removes what an earlier run has left in the directory', async () => {
  const options = { definitions: SHOP, directory: temporaryFolder(), http: true }
  {
    await using earlier = await startBroker(options)
    await http(earlier, 'PUT', 'queues/%2F/left', { durable: true })
  }
  await using broker = await startBroker(options)
  const names = async () => (await http(broker, 'GET', 'definitions')).queues.map(({ name }) => name).sort()
  expect(await names()).toContain('left')
  await broker.reset()
  expect(await names()).toEqual(['classic', 'quorum', 'stream'])
}, 60_000)

test('a reset removes retained MQTT messages and sessions, and MQTT works afterwards', async () => {
  await using broker = await startBroker({ protocols: ['mqtt'] })
  const session = { clientId: 'device', clean: false, reconnectPeriod: 0 }
  const first = await connectAsync(broker.urls.mqtt, session)
  await first.subscribeAsync('kept/#', { qos: 1 })
  await first.subscribeAsync('state/#', { qos: 0 })
  await first.publishAsync('state/old', 'old', { qos: 1, retain: true })
  await first.endAsync()

  await broker.reset()

  const second = await connectAsync(broker.urls.mqtt, session)
  onTestFinished(() => second.endAsync(true))
  const topics = []
  second.on('message', (topic) => topics.push(topic))
  await second.publishAsync('kept/a', 'unwanted', { qos: 1 })
  await second.publishAsync('state/retained', 'new', { qos: 1, retain: true })
  await second.subscribeAsync('state/#', { qos: 0 })
  await second.publishAsync('state/live', 'new', { qos: 1 })
  await vi.waitFor(() => expect(topics.toSorted()).toEqual(['state/live', 'state/retained']), 10_000)
})

test('dropConnections cuts the clients of one node or of all, and releases what they held', async () => {
  await using broker = await startBroker({ definitions: SHOP, nodes: 2 })
  const [first, second] = [await open(broker.nodes[0].url), await open(broker.nodes[1].url)]
  await publish(first, 'all', 'unacknowledged')
  await first.assertQueue('private', { exclusive: true })
  await first.get('classic')

  await broker.nodes[0].dropConnections()
  expect((await first.closed).message).not.toContain('320')
  await second.assertQueue('private', { exclusive: true })
  expect((await second.get('classic')).fields.redelivered).toBe(true)

  await broker.dropConnections()
  await second.closed
}, 60_000)

test.each([1, 2, 3])(
  'a restart of %i nodes keeps the ports and the durable data',
  async (nodes) => {
    await using broker = await startBroker({ definitions: SHOP, nodes, http: true, protocols: ['mqtt', 'web-stomp'] })
    const before = await open(broker.url)
    await publish(before, 'all', 'persistent')
    before.sendToQueue('classic', Buffer.from('transient'))
    await before.waitForConfirms()

    await broker.restart()

    await before.closed
    const after = await open(broker.nodes.at(-1).url)
    expect((await after.checkQueue('classic')).messageCount).toBe(1)
    expect(String((await after.get('quorum')).content)).toBe('persistent')
    expect(await http(broker, 'GET', 'nodes')).toHaveLength(nodes)
    await (await connectAsync(broker.urls.mqtt, { reconnectPeriod: 0 })).endAsync()
    expect((await fetch(broker.urls['web-stomp'].replace('ws:', 'http:'))).status).toBe(426)
  },
  60_000,
)

test('a quorum queue survives the stop of each node in turn, and a reset starts a stopped node', async () => {
  await using broker = await startBroker({ definitions: SHOP, nodes: 3 })
  for (const [index, node] of broker.nodes.entries()) {
    await node.stop()
    await expect(connect(node.url)).rejects.toThrow('ECONNREFUSED')
    const channel = await open(broker.nodes[(index + 1) % 3].url)
    channel.sendToQueue('quorum', Buffer.from('order'))
    await channel.waitForConfirms()
    await node.start()
    expect((await (await open(node.url)).checkQueue('quorum')).messageCount).toBe(index + 1)
  }
  await broker.nodes[0].stop()
  await broker.reset()
  expect((await (await open(broker.url)).checkQueue('quorum')).messageCount).toBe(0)
}, 120_000)

test('a stop ends the start of a node that waits for the others', async () => {
  await using broker = await startBroker({ nodes: 3, http: true })
  await broker.stop()
  const starting = expect(broker.nodes[2].start()).rejects.toThrow('has not started: it was stopped')
  await vi.waitFor(() => fetch(broker.nodes[2].httpUrl), 10_000)
  await broker.stop()
  await starting
  await Promise.all([broker.start(), broker.start()])
  await open(broker.nodes[2].url)
}, 60_000)

test('`await using` stops the broker', async () => {
  let url = ''
  {
    await using broker = await startBroker()
    url = broker.url
  }
  await expect(connect(url)).rejects.toThrow('ECONNREFUSED')
})

test.each([
  [{ node: 3 }, 'unknown option node'],
  [{ toString: 1 }, 'unknown option toString'],
  [null, 'must be an object'],
  [{ port: '5672' }, 'port must be a whole number'],
  [{ protocols: 'mqtt' }, 'protocols must be among'],
  [{ log: 'verbose' }, 'log must be one of'],
  [{ definitions: 'shop.json' }, 'load_definitions names a file'],
  [{ definitions: { queus: [] } }, 'definitions: '],
  [{ definitions: { bindings: [binding('missing', 'q')] } }, 'missing'],
])('%j is refused', async (options, text) => {
  await expect(startBroker(options)).rejects.toThrow(text)
})
