import { plainToTable } from '@warren/codec'
import { LIMITS_NAME, VHOST_LIMITS } from '@warren/model'
import { u32 } from '@warren/testkit/streams'
import { expect, test } from 'vitest'
import { declareStream, openClient, publishAll, StreamConsumer } from '../../../amqp/test-support/stream-clients.ts'
import { bindOf, exchangeDeclare } from '../../../amqp/test-support/test-client.ts'
import { open, withStream } from '../../test-support/stream-cluster.ts'
import { Code } from '../wire/commands.ts'

const create = (client, name, partitions) => client.request('createSuperStream', name, partitions, partitions, {})

/** An exchange without partitions makes a creation wait 3 s for a concurrent one. */
async function createAfterWait(cluster, client, name, partitions) {
  client.send('createSuperStream', u32(100), name, partitions, partitions, {})
  for (let waitedMs = 0; waitedMs < 3_000; waitedMs += 50) await cluster.pass(50)
  return client.next('createSuperStream')
}

function namesOf(cluster) {
  const metadata = cluster.node().metadata.current
  const names = [...metadata.queues(), ...metadata.exchanges('/')].map(({ name }) => name)
  return names.filter((name) => name !== '' && !name.startsWith('amq.')).sort()
}

test('the leaders of the partitions are spread', async () => {
  const { cluster, client } = await withStream({ nodes: ['a', 'b', 'c'] })
  const partitions = ['x-0', 'x-1', 'x-2']
  await create(client, 'x', partitions)
  const metadata = cluster.node().metadata.current
  expect(partitions.map((name) => metadata.queue('/', name).leader).sort()).toEqual(['a', 'b', 'c'])
})

test('SUPER-1: an existing stream does not become a partition', async () => {
  const { cluster, client } = await withStream()
  expect(await create(client, 'x', ['x-0', 's'])).toEqual({ code: Code.streamAlreadyExists })
  expect(namesOf(cluster)).toEqual(['s'])
})

test('SUPER-1: nor does a stream that is created at the same time', async () => {
  const { cluster, client } = await withStream()
  const other = await open(cluster)
  const settings = { 'queue-leader-locator': 'balanced' }
  const { metadata } = cluster.node()
  const propose = metadata.propose.bind(metadata)
  // The creation has checked the names by the time it proposes its exchange.
  metadata.propose = (command, done) => {
    if (command.kind === 'declareExchange') other.send('create', u32(1), 'x-1', settings)
    propose(command, done)
  }
  expect(await create(client, 'x', ['x-0', 'x-1'])).toEqual({ code: Code.streamAlreadyExists })
  expect(await other.next('create')).toEqual({ code: Code.ok })
  expect(namesOf(cluster)).toEqual(['s', 'x-1'])
})

test('SUPER-2: a creation that reaches the limit of queues leaves nothing', async () => {
  const { cluster, client } = await withStream()
  const value = JSON.stringify({ 'max-queues': 2 })
  await cluster.commit({ kind: 'setParameter', component: VHOST_LIMITS, vhost: '/', name: LIMITS_NAME, value })
  expect(await create(client, 'x', ['x-0', 'x-1'])).toEqual({ code: Code.preconditionFailed })
  expect(namesOf(cluster)).toEqual(['s'])
})

test('SUPER-3: clients that create the same super stream at once all find its partitions', async () => {
  const { cluster, client } = await withStream({ nodes: ['a', 'b'] })
  const streams = ['x-0', 'x-1']
  const clients = [client, await open(cluster, 'b')]
  for (const each of clients) {
    each.send('createSuperStream', u32(100), 'x', streams, streams, {})
    each.send('partitions', u32(101), 'x')
  }
  for (const [index, code] of [Code.ok, Code.streamAlreadyExists].entries()) {
    expect(await clients[index].next('createSuperStream')).toEqual({ code })
    expect(await clients[index].next('partitions')).toMatchObject({ streams })
  }
})

test.each([1, 2, 4, 5])('SUPER-4: repeating a creation that ended after %i commands completes it', async (count) => {
  const { cluster, client } = await withStream({ nodes: ['a', 'b', 'c'] })
  const streams = ['x-0', 'x-1', 'x-2']
  const { metadata } = cluster.node()
  const propose = metadata.propose.bind(metadata)
  let proposed = 0
  metadata.propose = (command, done) => {
    if (proposed++ < count) propose(command, done)
  }
  client.send('createSuperStream', u32(1), 'x', streams, streams, {})
  await cluster.quiet()
  metadata.propose = propose
  const other = await open(cluster, 'b')
  expect(await createAfterWait(cluster, other, 'x', streams)).toEqual({ code: Code.ok })
  expect(await other.request('partitions', 'x')).toMatchObject({ streams })
  expect(await create(other, 'x', streams)).toEqual({ code: Code.streamAlreadyExists })
})

test('SUPER-1: a longer list of partitions does not pass for an interrupted creation', async () => {
  const { cluster, client } = await withStream()
  const settings = { 'queue-leader-locator': 'balanced' }
  await client.request('create', 'older', settings)
  await create(client, 'empty', [])
  await create(client, 'x', ['x-0'])
  await client.request('create', 'x-1', settings)
  const refused = { code: Code.streamAlreadyExists }
  for (const name of ['x-1', 'x-2']) expect(await create(client, 'x', ['x-0', name])).toEqual(refused)
  for (const name of ['older', 'x-0']) expect(await createAfterWait(cluster, client, 'empty', [name])).toEqual(refused)
})

test('a creation continues after its client has disconnected', async () => {
  const { cluster, client } = await withStream()
  client.send('createSuperStream', u32(1), 'x', ['x-0', 'x-1'], ['0', '1'], {})
  client.destroy()
  await cluster.quiet()
  expect(await (await open(cluster)).request('partitions', 'x')).toMatchObject({ streams: ['x-0', 'x-1'] })
})

test('an exchange without x-super-stream is a super stream for stream clients, keys and groups', async () => {
  const { cluster, client } = await withStream()
  const amqp = await openClient(cluster)
  await amqp.call(1, exchangeDeclare('x', 'direct', { durable: true }))
  for (const [order, name] of ['z', 'a'].entries()) {
    await declareStream(amqp, name)
    await amqp.call(1, bindOf(name, 'x', name, plainToTable({ 'x-stream-partition-order': order })))
  }
  expect(await client.request('partitions', 'x')).toMatchObject({ streams: ['z', 'a'] })
  const member = await StreamConsumer.open(cluster, 'x', { 'x-stream-group': 'g' })
  await publishAll(amqp, '', 'm', { 'x-stream-key': 'hello' }, 'x')
  expect(await member.take()).toMatchObject([{ body: 'm', headers: { 'x-stream-partition': 'a' } }])
})

test('the streams of a built-in exchange are not deleted as a super stream', async () => {
  const { cluster, client } = await withStream()
  await (await openClient(cluster)).call(1, bindOf('s', 'amq.direct', 'key'))
  expect(await client.request('deleteSuperStream', 'amq.direct')).toEqual({ code: Code.preconditionFailed })
  expect(namesOf(cluster)).toEqual(['s'])
})

test('nor are those of an ordinary exchange', async () => {
  const { cluster, client } = await withStream()
  const amqp = await openClient(cluster)
  await amqp.call(1, exchangeDeclare('logs', 'topic'))
  await amqp.call(1, bindOf('s', 'logs', '#'))
  expect(await client.request('deleteSuperStream', 'logs')).toEqual({ code: Code.preconditionFailed })
  expect(namesOf(cluster)).toEqual(['logs', 's'])
})
