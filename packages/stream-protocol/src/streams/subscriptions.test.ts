import { publishFrame, sized, subBatch, u8, u16, u32, u64 } from '@warren/testkit/streams'
import { expect, test } from 'vitest'
import { entries, open, withStream } from '../../test-support/stream-cluster.ts'
import { Code } from '../wire/commands.ts'

const GROUP = { 'single-active-consumer': 'true', name: 'g' }

test('a node without a replica serves publishers, subscribers and offsets', async () => {
  const { cluster } = await withStream({ nodes: ['a', 'b'], settings: { 'initial-cluster-size': '1' } })
  const client = await open(cluster, 'b')
  await client.request('declarePublisher', u8(0), 'p', 's')
  await client.publish(0, entries(7, 8))
  client.send('storeOffset', 'r', 's', u64(2n ** 64n - 1n))
  await client.subscribe(0, 's', 'last')
  expect(await client.messages(0, 2)).toEqual(['0:m7', '1:m8'])
  expect(await client.request('querySequence', 'p', 's')).toMatchObject({ sequence: 8 })
  expect(await client.request('queryOffset', 'r', 's')).toMatchObject({ offset: 2n ** 64n - 1n })
})

test('stored offsets use up no offset and no credit', async () => {
  const { client } = await withStream()
  await client.subscribe(0, 's', 'first', 2)
  for (const id of [1, 2]) {
    client.send('storeOffset', 'r', 's', u64(id))
    await client.request('queryOffset', 'r', 's')
    await client.publish(0, entries(id))
  }
  expect(await client.messages(0, 2)).toEqual(['0:m1', '1:m2'])
})

test('a filter skips the chunks without a match, and the others cost one credit each', async () => {
  const { cluster, client } = await withStream()
  for (const values of [['eu', 'us', 'eu'], ['us'], [null], [''], ['eu']]) {
    await client.publish(
      0,
      values.map((value, id) => [id, sized(`${value}`), value]),
    )
  }
  await client.subscribe(0, 's', 'first', 1, { 'filter.0': 'eu' })
  await client.subscribe(1, 's', 'first', 9, { 'filter.0': 'asia', 'match-unfiltered': 'true' })
  expect(await client.messages(0, 3)).toEqual(['0:eu', '1:us', '2:eu'])
  expect(await client.messages(1, 2)).toEqual(['4:null', '5:'])
  expect(cluster.node().broker.listStreamClients()[0].consumers).toMatchObject([
    { consumed: 3, credits: 0, offsetLag: 4 },
    { consumed: 2, credits: 7, offsetLag: 0 },
  ])
  client.send('credit', u8(0), u16(1))
  expect(await client.messages(0, 1)).toEqual(['6:eu'])
})

test('stalled subscriptions hold a bounded amount of memory, and continue where they stopped', async () => {
  const { cluster, client } = await withStream()
  const padding = sized('x'.repeat(900_000))
  for (const [id, entry] of [sized('a'), padding, sized('b')].entries())
    await client.publish(0, [[id, entry, entry === padding ? 'us' : 'eu']])
  const heldMb = () => cluster.node().streams.store.memoryBytes / 1e6
  const before = heldMb()
  for (let id = 0; id < 60; id += 1) await client.subscribe(id, 's', 'first', 1, { 'filter.0': 'eu' })
  for (const id of [0, 59]) expect(await client.messages(id, 1)).toEqual(['0:a'])
  expect(heldMb() - before).toBeLessThan(36)
  await cluster.pass(10_000)
  expect(heldMb() - before).toBeLessThan(1)
  await client.publish(0, [[3, sized('c'), 'eu']])
  for (const id of [0, 59]) {
    client.send('credit', u8(id), u16(2))
    expect(await client.messages(id, 2)).toEqual(['2:b', '3:c'])
  }
})

test('each sub-batch has a chunk of its own, which the JavaScript client needs', async () => {
  const { client } = await withStream()
  await client.publish(0, [...[sized('a'), subBatch(['b', 'c']), subBatch(['d'], 'gzip'), sized('e')].entries()])
  await client.subscribe(0, 's', 'first')
  expect((await client.drain()).map(([, { messages }]) => messages)).toEqual([['a'], ['b', 'c'], ['d'], ['e']])
})

test('a client that does not read gets a bounded amount, and later everything', async () => {
  const { cluster, client } = await withStream()
  const bodies = Array.from({ length: 30 }, (_, i) => String(i % 10).repeat(100_000))
  for (const [id, body] of bodies.entries()) await client.publish(0, [[id, sized(body)]])
  const reader = await open(cluster)
  for (const id of [0, 1]) await reader.subscribe(id, 's', 'first', 0)
  reader.transport.isStuck = true
  for (const id of [0, 1]) reader.send('credit', u8(id), u16(1_000))
  await cluster.quiet()
  expect(cluster.node().broker.listConnections()[1].sendPending).toBeLessThan(1_300_000)
  reader.transport.isStuck = false
  reader.transport.unstick()
  for (const id of [0, 1]) expect(await reader.messages(id, 30)).toEqual(bodies.map((body, i) => `${i}:${body}`))
})

test('a single active consumer that does not answer is disconnected, and the next takes over', async () => {
  const { cluster, client } = await withStream({ nodes: ['a', 'b'] })
  const next = await open(cluster, 'b')
  await client.publish(0, entries(1))
  await client.subscribe(0, 's', 'first', 9, GROUP)
  await client.next('consumerUpdate')
  await next.subscribe(0, 's', 'first', 9, GROUP)
  await cluster.pass(59_000)
  expect([await client.drain(), await next.drain()]).toEqual([[], []])
  expect(await client.next('close')).toMatchObject({ code: Code.preconditionFailed })
  expect(await next.answerConsumerUpdate()).toMatchObject({ isActive: true })
  expect(await next.messages(0, 1)).toEqual(['0:m1'])
})

test('a waiting consumer learns that its stream was deleted', async () => {
  const { cluster, client } = await withStream()
  const waiting = await open(cluster)
  for (const each of [client, waiting]) await each.subscribe(0, 's', 'first', 9, GROUP)
  await client.request('delete', 's')
  expect(await waiting.drain()).toEqual([['metadataUpdate', { code: Code.streamNotAvailable, stream: 's' }]])
})

test('a queue is not a stream', async () => {
  const { cluster, client } = await withStream()
  const amqp = await cluster.open()
  await amqp.channel(1)
  await amqp.declareQueue(1, 'q')
  const answers = [
    await client.subscribe(0, 'q', 'first'),
    await client.request('delete', 'q'),
    await client.request('create', 'q', {}),
    await client.request('createSuperStream', 'x', ['x-0', 'q'], ['0', '1'], {}),
    await client.request('delete', 'x-0'),
  ]
  expect(answers.map(({ code }) => code)).toEqual([2, 2, 17, 5, 2])
})

test('a subscription with oversized properties is refused', async () => {
  const { client } = await withStream()
  const filters = (count) =>
    Object.fromEntries(Array.from({ length: count }, (_, i) => [`filter.${i}`, 'x'.repeat(30_000)]))
  expect(await client.subscribe(0, 's', 'first', 1, filters(5))).toEqual({ code: Code.preconditionFailed })
  expect(await client.subscribe(0, 's', 'first', 1, filters(4))).toEqual({ code: Code.ok })
})

test("an operator's activation makes the active consumer choose its offset again", async () => {
  const { cluster, client } = await withStream()
  await client.publish(0, entries(1))
  await client.subscribe(0, 's', 'next', 9, GROUP)
  await client.answerConsumerUpdate()
  const { broker, metadata } = cluster.node()
  const stream = broker.directory.streams.get(metadata.current.queue('/', 's'))
  broker.streamGroups.request(stream, { kind: 'activate', group: 'g' }, () => {})
  expect(await client.answerConsumerUpdate()).toMatchObject({ isActive: false })
  expect(await client.answerConsumerUpdate('first')).toMatchObject({ isActive: true })
  expect(await client.messages(0, 1)).toEqual(['0:m1'])
})

test('the response to a deletion precedes MetadataUpdate', async () => {
  const { client } = await withStream()
  await client.request('createSuperStream', 'x', ['x-0'], ['0'], {})
  for (const [id, stream] of ['s', 'x-0'].entries()) await client.subscribe(id, stream, 'first')
  client.send('delete', u32(1), 's')
  client.send('deleteSuperStream', u32(2), 'x')
  const commands = (await client.drain()).map(([command]) => command)
  expect(commands).toEqual(['delete', 'metadataUpdate', 'deleteSuperStream', 'metadataUpdate'])
})

test('a partition of a new super stream moves to its consumer as soon as that one subscribes', async () => {
  const { cluster, client } = await withStream()
  await client.request('createSuperStream', 'x', ['x-0', 'x-1'], ['0', '1'], {})
  const second = await open(cluster)
  await client.subscribe(0, 'x-1', 'first', 9, { ...GROUP, 'super-stream': 'x' })
  await client.answerConsumerUpdate()
  await second.subscribe(0, 'x-1', 'first', 9, { ...GROUP, 'super-stream': 'x' })
  expect(await client.drain()).toMatchObject([['consumerUpdate', { isActive: false }]])
})

test('a single active consumer needs a name, which may be empty', async () => {
  const { client } = await withStream()
  const subscribe = (more) => client.subscribe(0, 's', 'first', 1, { 'single-active-consumer': 'true', ...more })
  expect([await subscribe({}), await subscribe({ name: '' })]).toEqual([{ code: 17 }, { code: Code.ok }])
})

test('credit and offsets pass the Publish frames that an alarm blocks (ALARM-1)', async () => {
  const { cluster, client } = await withStream()
  for (const id of [1, 2]) await client.publish(0, entries(id))
  await client.subscribe(0, 's', 'first', 1)
  expect(await client.messages(0, 1)).toEqual(['0:m1'])

  cluster.node().broker.setAlarm('memory', true)
  client.write(publishFrame(0, entries(3)))
  client.send('credit', u8(0), u16(5))
  client.write(publishFrame(0, entries(4)))
  client.send('storeOffset', 'r', 's', u64(1))
  expect(await client.messages(0, 1)).toEqual(['1:m2'])
  expect(await (await open(cluster)).request('queryOffset', 'r', 's')).toMatchObject({ offset: 1 })
  cluster.node().broker.setAlarm('memory', false)
  expect(await client.messages(0, 2)).toEqual(['2:m3', '3:m4'])
})
