/** Dead-lettering on whole brokers: cycles, targets that are full, and targets that do not exist. */
import { type PlainTable, plainToTable, readContentHeaders, tableToPlain } from '@warren/codec'
import { type ExchangeName, type PolicyName, present, type VhostName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { bindOf, exchangeDeclare, type TestClient } from '../../../amqp/test-support/test-client.ts'

const vhost = '/' as VhostName

const to = (queue: string) => ({ 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': queue })

async function clientOf(cluster: BrokerCluster, node = 'a'): Promise<TestClient> {
  const client = await cluster.open(node)
  await client.channel(1)
  return client
}

function declare(client: TestClient, queue: string, declared: PlainTable = {}): Promise<string> {
  return client.declareQueue(1, queue, { durable: true, arguments: plainToTable(declared) })
}

function get(client: TestClient, queue: string): ReturnType<TestClient['call']> {
  return client.call(1, { kind: 'basic.get', queue, noAck: true })
}

async function drain(client: TestClient, queue: string): Promise<readonly string[]> {
  const bodies: string[] = []
  for (let got = await get(client, queue); got.method.kind === 'basic.get-ok'; got = await get(client, queue)) {
    bodies.push(String(got.body))
  }
  return bodies
}

test('a message that is published again with its headers passes the same wait queues again', async () => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const client = await clientOf(cluster)
  await declare(client, 'work')
  await declare(await clientOf(cluster, 'b'), 'wait.0', { 'x-message-ttl': 100, ...to('work') })
  await declare(client, 'wait.1', { 'x-message-ttl': 100, ...to('wait.0') })
  let properties = {}
  for (let retry = 0; retry < 3; retry += 1) {
    client.publish(1, 'wait.1', 'task', { properties })
    await cluster.pass(2_000)
    const got = await get(client, 'work')
    expect(String(got.body)).toBe('task')
    properties = got.properties
  }
})

test('a message that is moved back with its headers passes the same wait queue again', async () => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const client = await clientOf(cluster)
  await declare(client, 'work')
  const other = await clientOf(cluster, 'b')
  await declare(other, 'wait.0', { 'x-message-ttl': 100, ...to('work') })
  await declare(other, 'wait.1', { 'x-message-ttl': 100, ...to('wait.0') })
  client.publish(1, 'wait.1', 'task')
  await cluster.pass(2_000)
  const work = present([...cluster.node().broker.directory.localHandles()][0]).awake()
  const outcomes: string[] = []
  work.operator.mover.move({
    index: work.machine.firstIndex,
    isCopy: false,
    targetOf: ({ source, contentStart }) => {
      const headers = readContentHeaders(source, contentStart)
      if (!headers.ok) return undefined
      return { exchange: '' as ExchangeName, routingKey: 'wait.1', extraKeys: [], headers: headers.value }
    },
    done: (outcome) => outcomes.push(outcome),
  })
  await cluster.pass(2_000)
  const { body, properties } = await get(client, 'work')
  expect([outcomes, String(body), await drain(client, 'work')]).toEqual([['moved'], 'task', []])
  const deaths = tableToPlain(properties.headers ?? [])['x-death']
  expect(deaths).toMatchObject(['wait.0', 'wait.1'].map((queue) => ({ queue, count: 2 })))
})

test('a cycle across nodes is still detected, and retain-dropped keeps its message', async () => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const client = await clientOf(cluster)
  await declare(client, 'one', { 'x-message-ttl': 100, ...to('two') })
  await declare(await clientOf(cluster, 'b'), 'two', { 'x-message-ttl': 100, 'x-retain-dropped': 60_000, ...to('one') })
  client.publish(1, 'one', 'm')
  await cluster.pass(3_000)
  expect(await drain(client, 'amq.dropped.two')).toEqual(['m'])
})

test.each([
  ['the exchange does not exist', { 'x-dead-letter-exchange': 'missing' }],
  ['no queue is bound', { 'x-dead-letter-exchange': 'amq.direct' }],
  ['the target can never take it', to('tiny')],
])('retain-dropped keeps dead-lettered messages in order if %s', async (_name, target) => {
  const cluster = await BrokerCluster.open()
  const client = await clientOf(cluster)
  await declare(client, 'tiny', { 'x-max-length': 0, 'x-overflow': 'reject-publish' })
  await declare(client, 'q', { 'x-message-ttl': 0, 'x-retain-dropped': 60_000, ...target })
  for (const body of 'abc') client.publish(1, 'q', body)
  await cluster.pass(500)
  expect(await drain(client, 'amq.dropped.q')).toEqual(['a', 'b', 'c'])
})

test('no retention queue is declared while the dead-letter target takes everything', async () => {
  const cluster = await BrokerCluster.open()
  const client = await clientOf(cluster)
  await declare(client, 'dead')
  await declare(client, 'q', { 'x-message-ttl': 0, 'x-retain-dropped': 60_000, ...to('dead') })
  client.publish(1, 'q', 'm')
  await cluster.pass(500)
  expect(await drain(client, 'dead')).toEqual(['m'])
  expect(Array.from(cluster.node().metadata.current.queues(vhost), ({ name }) => name)).toEqual(['dead', 'q'])
})

test.each([
  ['exchanges', '^later$'],
  ['queues', '^amq'],
] as const)('a policy for %s keeps delayed messages that are unroutable when due', async (applyTo, pattern) => {
  const cluster = await BrokerCluster.open()
  const client = await clientOf(cluster)
  const declared = plainToTable({ 'x-delayed-type': 'direct' })
  await client.call(1, exchangeDeclare('later', 'x-delayed-message', { durable: true, arguments: declared }))
  const definition = '{"retain-dropped":60000,"retain-dropped-bytes":2}'
  await cluster.commit({
    kind: 'setPolicy',
    vhost,
    name: 'keep' as PolicyName,
    pattern,
    applyTo,
    priority: 0,
    definition,
  })
  const properties = { headers: plainToTable({ 'x-delay': 100 }) }
  for (const body of 'abc') client.publish(1, 'key', body, { exchange: 'later', properties })
  await cluster.pass(1_000)
  expect(await drain(client, 'amq.dropped.amq.delayed.later')).toEqual(['b', 'c'])
})

/** `q` on node a dead-letters at once to `dead`, which holds 10 bytes, and to the unlimited queue `all` on node b. */
async function withFullTarget(node: string) {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const client = await clientOf(cluster)
  await declare(await clientOf(cluster, node), 'dead', { 'x-max-length-bytes': 10, 'x-overflow': 'reject-publish' })
  await declare(await clientOf(cluster, 'b'), 'all')
  for (const queue of ['dead', 'all']) await client.call(1, bindOf(queue, 'amq.fanout', ''))
  await declare(client, 'q', { 'x-message-ttl': 0, 'x-dead-letter-exchange': 'amq.fanout' })
  return { cluster, client }
}

test.each(['a', 'b'])('messages that wait for a full queue on node %s keep their order', async (node) => {
  const { cluster, client } = await withFullTarget(node)
  // Each short message would fit behind a long one that is refused.
  const bodies = Array.from({ length: 12 }, (_, at) => String(at).padEnd(at % 2 === 0 ? 7 : 1, '.'))
  for (const body of bodies) client.publish(1, 'q', body, { properties: { deliveryMode: 2 } })
  const seen: string[] = []
  for (let second = 0; second < bodies.length; second += 1) {
    await cluster.pass(1_000)
    seen.push(...(await drain(client, 'dead')))
  }
  expect(seen).toEqual(bodies)
  expect(await drain(client, 'all')).toEqual(bodies)
})

test('messages that wait for a full queue are counted, and their queue is not empty', async () => {
  const { cluster, client } = await withFullTarget('b')
  const waiting = () => [...cluster.node().broker.directory.localQueues()][0]?.numbers().messagesDeadLettered
  const deleteIfEmpty = { kind: 'queue.delete', queue: 'q', ifEmpty: true, ifUnused: false, noWait: false } as const
  for (const body of ['1234567', '1234567']) client.publish(1, 'q', body)
  await cluster.pass(500)
  expect(waiting()).toBe(1)
  expect(await (await clientOf(cluster, 'b')).refusal(1, deleteIfEmpty)).toContain('not empty')
  await drain(client, 'dead')
  await cluster.pass(1_000)
  expect(waiting()).toBeUndefined()
  expect((await client.call(1, deleteIfEmpty)).method.kind).toBe('queue.delete-ok')
})

test('no retention queue is requested for a queue that was deleted while its messages waited', async () => {
  const cluster = await BrokerCluster.open()
  const client = await clientOf(cluster)
  await declare(client, 'dead', { 'x-max-length': 1, 'x-overflow': 'reject-publish' })
  await declare(client, 'q', { 'x-message-ttl': 0, 'x-retain-dropped': 60_000, ...to('dead') })
  for (const body of 'ab') client.publish(1, 'q', body)
  await cluster.pass(500)
  for (const queue of ['q', 'dead']) {
    await client.call(1, { kind: 'queue.delete', queue, ifEmpty: false, ifUnused: false, noWait: false })
  }
  await cluster.pass(3_000)
  expect(cluster.node().logLines.filter((line) => line.includes('cannot declare'))).toEqual([])
})

test.each([
  ['is missing', undefined, 'reject-publish', ['1', '2']],
  ['forms a cycle', to('source'), 'reject-publish', ['1', '2']],
  ['is too small', { 'x-max-length': 0, 'x-overflow': 'reject-publish' }, 'reject-publish', ['1', '2']],
  ['is missing', undefined, 'drop-head', []],
])('at-least-once dead-lettering when the target %s, %j, with %s (DEADLETTER-3)', async (_, target, overflow, kept) => {
  const cluster = await BrokerCluster.open()
  const client = await clientOf(cluster)
  const strategy = { 'x-queue-type': 'quorum', 'x-dead-letter-strategy': 'at-least-once', 'x-overflow': overflow }
  const isCycle = target !== undefined && 'x-dead-letter-exchange' in target
  if (target !== undefined) await declare(client, 'target', isCycle ? { ...target, 'x-message-ttl': 10 } : target)
  await declare(client, 'source', { ...strategy, 'x-message-ttl': 10, 'x-dead-letter-exchange': 'dead' })
  await client.call(1, exchangeDeclare('dead', 'fanout', { durable: true }))
  if (target !== undefined) await client.call(1, bindOf('target', 'dead', ''))
  for (const body of ['1', '2']) client.publish(1, isCycle ? 'target' : 'source', body)
  await cluster.pass(3_000)
  await cluster.restart()
  const after = await clientOf(cluster)
  await declare(after, 'new')
  await after.call(1, bindOf('new', 'dead', ''))
  await cluster.pass(3_000)
  expect(await drain(after, 'new')).toEqual(kept)
})

const AT_LEAST_ONCE = {
  'x-queue-type': 'quorum',
  'x-dead-letter-strategy': 'at-least-once',
  'x-overflow': 'reject-publish',
  'x-message-ttl': 10,
}

test.each([2, 300])('%i messages that wait for a target fill their queue until it exists', async (count) => {
  const cluster = await BrokerCluster.open()
  const client = await clientOf(cluster)
  await declare(client, 'source', { ...AT_LEAST_ONCE, ...to('target'), 'x-max-length': count })
  const bodies = Array.from({ length: count }, (_, at) => String(at))
  for (const body of bodies) client.publish(1, 'source', body)
  await cluster.pass(3_000)
  client.publish(1, 'source', 'refused')
  await cluster.pass(3_000)
  await declare(client, 'target')
  await cluster.pass(3_000)
  client.publish(1, 'source', 'accepted')
  await cluster.pass(3_000)
  expect(await drain(client, 'target')).toEqual([...bodies, 'accepted'])
})

test('a message that its target can never take does not block at-least-once dead-lettering', async () => {
  const cluster = await BrokerCluster.open()
  const client = await clientOf(cluster)
  await declare(client, 'target', { 'x-max-length-bytes': 5, 'x-overflow': 'reject-publish' })
  await declare(client, 'source', { ...AT_LEAST_ONCE, ...to('target') })
  for (const body of ['too large', 'small']) client.publish(1, 'source', body)
  await cluster.pass(3_000)
  expect(await drain(client, 'target')).toEqual(['small'])
})

test.each([
  ['vhost', { component: 'vhost-limits', vhost: '/', name: 'limits' }, {}],
  ['user', { component: 'user-limits', vhost: '', name: 'guest' }, {}],
  ['vhost', { component: 'vhost-limits', vhost: '/', name: 'limits' }, { 'x-queue-type': 'stream' }],
])(
  'messages that wait for a target fill the limit of their %s, which still lets them go on',
  async (_, owner, target) => {
    const cluster = await BrokerCluster.open(['a', 'b'])
    const client = await clientOf(cluster)
    await cluster.commit({ kind: 'setParameter', ...owner, value: '{"max-length-bytes":10000}' })
    await declare(client, 'source', { ...AT_LEAST_ONCE, ...to('target') })
    for (let count = 0; count < 3; count += 1) {
      client.publish(1, 'source', 'x'.repeat(4_000))
      await cluster.pass(2_000)
    }
    const { broker, metadata } = cluster.node()
    const waiting = () => broker.queue(metadata.current.queue('/', 'source')).awake().machine.endings.table.size
    expect([waiting(), broker.listLimitUsage().map(({ lengthBytes }) => Math.floor(lengthBytes / 1_000))]).toEqual([
      2,
      [8, 8],
    ])
    await declare(client, 'target', target)
    await cluster.pass(5_000)
    expect(waiting()).toBe(0)
  },
)
