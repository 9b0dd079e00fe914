/** The permissions of every request of a channel, and their rechecks. All protocols share these. */
import type { Question } from '@warren/auth'
import { plainToTable } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { type BackendService, HOLDS_MS, openWithBackend } from '../../../amqp/test-support/async-backend.ts'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { TestChannel } from '../../test-support/test-channel.ts'

const ALL = { configure: '.*', write: '.*', read: '.*' }
const STREAM = { 'x-queue-type': 'stream' }
const GROUP = { 'x-stream-group': 'g' }
const nothing = () => {}

type Act = (client: TestChannel, done: () => void) => unknown

const textOf = (question: Question): string =>
  question.kind === 'vhost'
    ? 'vhost'
    : `${question.permission} ${question.resource} ${question.routingKey ?? question.name}`

const queue = (name: string, declared = {}) => ({
  queue: name,
  durable: true,
  exclusive: false,
  autoDelete: false,
  arguments: plainToTable(declared),
})
const exchange = (name: string, type = 'direct', declared = {}) => ({
  ...queue('', declared),
  exchange: name,
  type,
  internal: false,
})
const binding = (source: string, kind: string, name: string, declared = {}) => ({
  source,
  destination: { kind, name },
  routingKey: 'key',
  arguments: plainToTable(declared),
})
const superStream = (name: string, count: number) => {
  const bindingKeys = Array.from({ length: count }, (_, index) => String(index))
  return { name, partitions: bindingKeys.map((key) => `${name}-${key}`), bindingKeys, arguments: plainToTable(STREAM) }
}

/** The vhost has the queue `q`, the exchange `x`, and the super stream `s` with two partitions. */
async function open(hasBackend = true) {
  const service: BackendService = { questions: [] }
  const cluster = await (hasBackend ? openWithBackend(['a'], {}, service) : BrokerCluster.open())
  const admin = await TestChannel.open(cluster, 'a')
  const { channel } = admin
  channel.declareQueue(queue('q'), () =>
    channel.declareExchange(exchange('x'), () => channel.streams.createSuperStream(superStream('s', 2), nothing)),
  )
  await cluster.addUser('ann', ALL)
  await cluster.pass(500)
  const allowOnly = (texts: readonly string[]): void => {
    service.answer = (question) => texts.includes(textOf(question))
  }
  const deny = (text: string): void => {
    service.answer = (question) => textOf(question) !== text
  }
  return { cluster, service, admin, allowOnly, deny, connect: () => TestChannel.open(cluster, 'a', 'ann') }
}

const consume =
  (name: string, declared = {}): Act =>
  ({ channel }, done) => {
    const spec = { queue: name, consumerTag: 't', noAck: false, exclusive: false, arguments: plainToTable(declared) }
    channel.setPrefetch(10, false)
    channel.subscribe(spec, { deliver: nothing, cancelled: nothing }, done)
  }
const publish =
  (name: string, key: string, headers = {}): Act =>
  async (client, done) => {
    await client.publish(key, 'm', { exchange: name, properties: { headers: plainToTable(headers) } })
    if (client.errors.length === 0) done()
  }
const streamSink = ({ errors }: TestChannel) => ({ deliver: nothing, ended: (kind: string) => errors.push({ kind }) })
const openPublisher =
  (name = ''): Act =>
  (client, done) =>
    client.channel.streams.openPublisher({ id: 0, name, stream: 's-0' }, streamSink(client), done)
const subscribeToStream: Act = (client, done) => {
  const spec = { id: 0, stream: 's-0', from: { kind: 'first' }, credit: 1, properties: new Map() }
  client.channel.streams.subscribe(spec, streamSink(client), done)
}
const OFFSET = { name: 'o', stream: 's-0' }
const TRANSACTIONAL = { 'x-transactional-type': 'direct', 'x-check-queue': 'checks', 'x-dead-letter-exchange': 'x' }

const REQUESTS: readonly (readonly [request: string, permissions: string, act: Act])[] = [
  ['declaring a queue', 'configure queue n', ({ channel }, done) => channel.declareQueue(queue('n'), done)],
  [
    'declaring a queue with a dead-letter exchange',
    'configure queue n, read queue n, write exchange x',
    ({ channel }, done) => channel.declareQueue(queue('n', { 'x-dead-letter-exchange': 'x' }), done),
  ],
  ['deleting a queue', 'configure queue q', ({ channel }, done) => channel.deleteQueue({ queue: 'q' }, done)],
  ['purging', 'read queue q', ({ channel }, done) => channel.purgeQueue('q', done)],
  ['getting', 'read queue q', ({ channel }, done) => channel.get('q', true, done)],
  ['browsing', 'read queue q', ({ channel }, done) => channel.browse('q', 0, 1, done)],
  ['consuming', 'read queue q', consume('q')],
  ['consuming in a group', 'read exchange s, read queue s-0, read queue s-1', consume('s', GROUP)],
  [
    'consuming in a group that dead-letters',
    'read queue s-0, write exchange x',
    consume('s-0', { ...GROUP, 'x-dead-letter-exchange': 'x' }),
  ],
  [
    'declaring an exchange',
    'configure exchange n',
    ({ channel }, done) => channel.declareExchange(exchange('n'), done),
  ],
  [
    'declaring an exchange with an alternate',
    'configure exchange n, read exchange n, write exchange x',
    ({ channel }, done) => channel.declareExchange(exchange('n', 'direct', { 'alternate-exchange': 'x' }), done),
  ],
  [
    'declaring a transactional exchange',
    'configure exchange n, read exchange n, write queue checks, write exchange x',
    ({ channel }, done) => channel.declareExchange(exchange('n', 'x-transactional', TRANSACTIONAL), done),
  ],
  [
    'deleting an exchange',
    'configure exchange x',
    ({ channel }, done) => channel.deleteExchange({ exchange: 'x', ifUnused: false }, done),
  ],
  [
    'binding',
    'write queue q, read exchange amq.topic, read topic key',
    ({ channel }, done) => channel.changeBinding('bind', binding('amq.topic', 'queue', 'q'), done),
  ],
  [
    'unbinding',
    'write exchange x, read exchange amq.direct',
    ({ channel }, done) => channel.changeBinding('unbind', binding('amq.direct', 'exchange', 'x'), done),
  ],
  [
    'listing bindings',
    'write queue q, read exchange x',
    ({ channel }, done) => channel.listBindings('x', { kind: 'queue', name: 'q' }, done),
  ],
  ['attaching to a target', 'write exchange x', ({ channel }, done) => channel.checkTarget('x', '', done)],
  ['publishing', 'write exchange amq.default', publish('', 'q')],
  [
    'publishing to topics',
    'write exchange amq.topic, write topic key, write topic copy, write topic hidden',
    publish('amq.topic', 'key', { CC: ['copy'], BCC: ['hidden'] }),
  ],
  ['deleting a stream', 'configure queue s-0', ({ channel }, done) => channel.streams.delete('s-0', done)],
  ['declaring a stream publisher', 'write queue s-0', openPublisher()],
  ['subscribing to a stream', 'read queue s-0', subscribeToStream],
  [
    'storing an offset',
    'read queue s-0',
    async (client, done) => {
      client.channel.streams.storeOffset(OFFSET, 1n)
      await client.take()
      if (client.errors.length === 0) done()
    },
  ],
  ['querying an offset', 'read queue s-0', ({ channel }, done) => channel.streams.tracked('offset', OFFSET, done)],
  ['stream statistics', 'read queue s-0', ({ channel }, done) => channel.streams.status('s-0', done)],
  [
    'creating a super stream',
    'configure exchange n, read exchange n, configure queue n-0, write queue n-0',
    ({ channel }, done) => channel.streams.createSuperStream(superStream('n', 1), done),
  ],
  [
    'deleting a super stream',
    'configure exchange s, configure queue s-0, configure queue s-1',
    ({ channel }, done) => channel.streams.deleteSuperStream('s', done),
  ],
  ['listing partitions', 'read exchange s', ({ channel }, done) => channel.streams.partitions('s', done)],
  ['routing in a super stream', 'write queue s-1', ({ channel }, done) => channel.streams.route('0', 's', done)],
]

test.each(REQUESTS)('%s needs: %s', async (_, permissions, act) => {
  const { cluster, allowOnly, connect } = await open()
  const needed = permissions.split(', ')
  const attempt = async (allowed: readonly string[]) => {
    allowOnly(['vhost', ...allowed])
    const client = await connect()
    let isDone = false
    await act(client, () => (isDone = true))
    await cluster.pass(500)
    return [isDone, ...client.errors.map(({ kind }) => kind)]
  }
  const { generation } = cluster.node().metadata.current
  for (const missing of needed) {
    const refusal = missing.includes(' topic ') ? 'topicAccessRefused' : 'accessRefused'
    expect(await attempt(needed.filter((one) => one !== missing)), `without ${missing}`).toEqual([false, refusal])
    expect(cluster.node().metadata.current.generation).toBe(generation)
  }
  expect(await attempt(needed)).toEqual([true])
})

test('a backend is asked once about a server-named queue (REQUEST-3)', async () => {
  const { cluster, service, connect } = await open()
  const client = await connect()
  const names: string[] = []
  service.questions.length = 0
  client.channel.declareQueue({ ...queue(''), exclusive: true }, (declared) => names.push(declared.queue))
  await cluster.quiet()
  expect(service.questions.map(textOf)).toEqual([`configure queue ${names[0]}`])
})

test.each(['amq.salvage.1', 'amq.transactions.x', 'warren-migration'])(
  'the publisher name %s is reserved',
  async (name) => {
    const client = await (await open(false)).connect()
    openPublisher(name)(client, nothing)
    expect(client.errors).toMatchObject([{ problem: 'is reserved' }])
  },
)

test("a direct reply with another user's user_id is refused before it is delivered", async () => {
  const { admin, connect } = await open(false)
  const client = await connect()
  let replies = 0
  const { name } = admin.channel.openReplyAddress(() => (replies += 1))
  await client.publish(name, 'm', { properties: { userId: 'guest' } })
  expect([replies, client.errors]).toMatchObject([0, [{ kind: 'userIdMismatch' }]])
  await client.publish(name, 'm', { properties: { userId: 'ann' } })
  expect(replies).toBe(1)
})

test('no user may publish to an internal exchange, read the queues of MQTT, or enter a vhost without permission', async () => {
  const { cluster, connect } = await open(false)
  const client = await connect()
  await client.publish('', 'm', { exchange: 'amq.rabbitmq.trace' })
  for (const name of ['amq.mqtt.retained', 'amq.delayed.warren.scheduled']) await client.subscribe(name)
  expect(client.errors.map(({ kind }) => kind)).toEqual(['internalExchange', 'accessRefused', 'accessRefused'])
  await cluster.addUser('bob')
  expect((await TestChannel.open(cluster, 'a', 'bob')).errors).toMatchObject([{ kind: 'vhostAccessRefused' }])
})

test('the internal database decides by resource and by topic, and an internal queue counts as its source', async () => {
  const { cluster, connect } = await open(false)
  await cluster.commit({ kind: 'setPermissions', user: 'ann', vhost: '/', ...ALL, read: '^amq' })
  await cluster.commit({
    kind: 'setTopicPermissions',
    user: 'ann',
    vhost: '/',
    exchange: 'amq.topic',
    write: '^a',
    read: '',
  })
  const client = await connect()
  await client.publish('b', 'm', { exchange: 'amq.topic' })
  for (const name of ['q', 'amq.dropped.q']) await client.subscribe(name)
  expect(client.errors.map(({ kind }) => kind)).toEqual(['topicAccessRefused', 'accessRefused', 'accessRefused'])
})

describe.each([
  ['the internal database', false],
  ['a backend', true],
])('a node that lags checks the permissions of %s again when it has caught up', (_, hasBackend) => {
  const bind: Act = ({ channel }, done) => channel.changeBinding('bind', binding('t', 'queue', 'q'), done)
  const declare: Act = ({ channel }, done) => channel.declareQueue(queue('q', { 'x-dead-letter-exchange': 'x' }), done)

  test.each<[string, Act, Act, string]>([
    [
      'a new topic exchange',
      ({ channel }, done) => channel.declareExchange(exchange('t', 'topic'), done),
      bind,
      'topicAccessRefused',
    ],
    ['a deleted queue', ({ channel }, done) => channel.deleteQueue({ queue: 'q' }, done), declare, 'accessRefused'],
  ])('%s', async (_, missed, act, refusal) => {
    const denied = ['read topic key', 'write exchange x']
    const service: BackendService = { questions: [] }
    const cluster = await (hasBackend ? openWithBackend(['a', 'b'], {}, service) : BrokerCluster.open(['a', 'b']))
    await cluster.addUser('ann', { ...ALL, write: '^q$' })
    await cluster.commit({ kind: 'setTopicPermissions', user: 'ann', vhost: '/', exchange: 't', write: '', read: '^a' })
    const admin = await TestChannel.open(cluster, 'a')
    const client = await TestChannel.open(cluster, 'b', 'ann')
    declare(admin, nothing)
    await cluster.quiet()
    cluster.node('b').metadata.isLagging = true
    missed(admin, nothing)
    await cluster.quiet()
    service.answer = (question) => !denied.includes(textOf(question))
    const { generation } = cluster.node('a').metadata.current
    act(client, nothing)
    await cluster.quiet()
    expect(cluster.node('a').metadata.current.generation).toBe(generation)
    expect([admin.errors, client.errors]).toMatchObject([[], [{ kind: refusal }]])
  })
})

describe('a recheck', () => {
  test.each([
    ['a consumer', 'read queue q', consume('q')],
    ['a consumer', 'vhost', consume('q')],
    ['a group member', 'read queue s-1', consume('s', GROUP)],
    ['a group member', 'write exchange x', consume('s-0', { ...GROUP, 'x-dead-letter-exchange': 'x' })],
    ['a direct reply-to consumer', 'vhost', (client) => client.subscribe('amq.rabbitmq.reply-to', { noAck: true })],
    ['a stream subscription', 'read queue s-0', subscribeToStream],
    ['a stream publisher', 'write queue s-0', openPublisher()],
  ])('ends %s that has lost: %s', async (_, lost, act) => {
    const { cluster, deny, connect } = await open()
    const client = await connect()
    await act(client, nothing)
    await cluster.quiet()
    deny(lost)
    expect(client.errors).toEqual([])
    cluster.time.advance(HOLDS_MS)
    await cluster.pass(10_000)
    expect(client.errors).toMatchObject([{ kind: expect.stringMatching(/^access(Revoked|Refused)$/) }])
  })

  test('spares a channel whose consumer was cancelled', async () => {
    const { cluster, connect } = await open(false)
    const client = await connect()
    await client.subscribe('q')
    client.channel.cancel('q', nothing)
    await cluster.commit({ kind: 'setPermissions', user: 'ann', vhost: '/', ...ALL, read: '' })
    await cluster.pass(5_000)
    expect(client.errors).toEqual([])
  })

  test("follows at once when an internal user's client authenticates again", async () => {
    const { cluster, connect } = await open(false)
    const client = await connect()
    subscribeToStream(client, nothing)
    await cluster.pass(5_000)
    await cluster.commit({ kind: 'setPermissions', user: 'ann', vhost: '/', ...ALL, read: '' })
    client.connection.login.reauthenticate(Buffer.from('\0ann\0ann'), nothing)
    expect(client.errors).toEqual([{ kind: 'accessRefused' }])
  })

  test.each(['vhost', 'write exchange amq.default'])(
    'replaces the cached answer of an idle publisher: %s',
    async (lost) => {
      const { cluster, deny, connect } = await open()
      const client = await connect()
      await client.publish('q', 'm')
      deny(lost)
      await cluster.pass(HOLDS_MS + 5_000)
      await client.publish('q', 'm')
      expect(client.errors).toMatchObject([{ kind: 'accessRefused' }])
    },
  )
})

test("a stream publisher's permission is checked for each batch", async () => {
  const { cluster, connect } = await open(false)
  const client = await connect()
  const publisher = await new Promise((resolve) => openPublisher()(client, resolve))
  expect(publisher.admit()).toBe(true)
  await cluster.commit({ kind: 'setPermissions', user: 'ann', vhost: '/', ...ALL, write: '' })
  expect(publisher.admit()).toBe(false)
})

test('a group member is cancelled when its super stream gets a partition that it may not read', async () => {
  const { cluster, admin, deny, connect } = await open()
  const { channel } = await connect()
  let isCancelled = false
  const spec = { queue: 's', consumerTag: 't', noAck: false, exclusive: false, arguments: plainToTable(GROUP) }
  channel.setPrefetch(1, false)
  channel.subscribe(spec, { deliver: nothing, cancelled: () => (isCancelled = true) }, nothing)
  await cluster.quiet()
  deny('read queue s-2')
  const added = binding('s', 'queue', 's-2', { 'x-stream-partition-order': 2 })
  admin.channel.declareQueue(queue('s-2', STREAM), () => admin.channel.changeBinding('bind', added, nothing))
  await cluster.pass(2_000)
  expect(isCancelled).toBe(true)
})
