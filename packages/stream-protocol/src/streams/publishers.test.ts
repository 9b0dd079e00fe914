import { LIMITS_NAME, VHOST_LIMITS } from '@warren/model'
import { publishFrame, sized, subBatch, u8, u32 } from '@warren/testkit/streams'
import { expect, test, vi } from 'vitest'
import { limitRate, SLOW_BATCH, SLOW_BATCH_MS } from '../../../amqp/test-support/limit-rate.ts'
import { entries, open, withStream } from '../../test-support/stream-cluster.ts'
import { Code } from '../wire/commands.ts'

const nodes = ['a', 'b', 'c']
const confirmedIds = (frames) => frames.flatMap(([command, { ids }]) => (command === 'confirm' ? ids : []))

test('nothing is confirmed or delivered before the replicas have it, and reading stops at the credit limit', async () => {
  const { cluster, client } = await withStream({ nodes, config: { initialCredits: 4 } })
  await client.subscribe(0, 's', 'first')
  for (const node of ['b', 'c']) cluster.network.break('a', node)
  for (const id of [1, 3, 5]) client.write(publishFrame(0, entries(id, id + 1)))
  expect([await client.drain(), client.transport.isPaused]).toEqual([[], true])
  expect(cluster.node().broker.listStreamClients()[0].publishers).toMatchObject([{ published: 4, confirmed: 0 }])
  for (const node of ['b', 'c']) cluster.network.connect('a', node)
  await cluster.pass(2_000)
  expect(await client.messages(0, 6)).toHaveLength(6)
  expect([confirmedIds(await client.drain()), client.transport.isPaused]).toEqual([[1, 2, 3, 4, 5, 6], false])
})

test('a publisher and a subscriber on other nodes continue at the new leader, without loss or duplicate', async () => {
  const { cluster } = await withStream({ nodes })
  const [publisher, subscriber] = [await open(cluster, 'b'), await open(cluster, 'c')]
  await publisher.request('declarePublisher', u8(0), 'p', 's')
  await subscriber.subscribe(0, 's', 'first')
  await publisher.publish(0, entries(1))
  for (const node of ['b', 'c']) cluster.network.break('a', node)
  publisher.write(publishFrame(0, entries(2)))
  await cluster.commit({ kind: 'nodeDown', node: 'a', incarnation: 1 })
  expect(await publisher.next('confirm')).toMatchObject({ ids: [2] })
  expect(await publisher.publish(0, entries(1, 2, 3))).toEqual([1, 2, 3])
  expect(await subscriber.messages(0, 3)).toEqual(['0:m1', '1:m2', '2:m3'])
  expect([await publisher.drain(), await subscriber.drain()]).toEqual([[], []])
})

test('a publisher whose stream stays unreachable is ended, and can be declared again', async () => {
  const { cluster } = await withStream({ nodes, settings: { 'initial-cluster-size': '1' } })
  const client = await open(cluster, 'b')
  await client.request('declarePublisher', u8(0), 'p', 's')
  cluster.network.break('a', 'b')
  expect(await client.publish(0, entries(1))).toEqual([[1, Code.streamNotAvailable]])
  expect(await client.next('metadataUpdate')).toEqual({ code: Code.streamNotAvailable, stream: 's' })
  cluster.network.connect('a', 'b')
  await cluster.pass(2_000)
  expect(await client.publish(0, entries(2))).toEqual([[2, Code.streamNotAvailable]])
  await client.request('declarePublisher', u8(0), 'p', 's')
  expect(await client.publish(0, entries(1, 2))).toEqual([1, 2])
})

test("a publisher's consecutive frames in one batch share a confirm, which has no id of another publisher", async () => {
  const { client } = await withStream()
  await client.request('declarePublisher', u8(1), '', 's')
  client.write(Buffer.concat([0, 0, 0, 1, 1, 0].map((publisher, id) => publishFrame(publisher, entries(id)))))
  expect((await client.drain()).map(([, { ids }]) => ids)).toEqual([[0, 1, 2], [3, 4], [5]])
})

test('a node with a full disk refuses publishes', async () => {
  const { cluster, client } = await withStream()
  cluster.node().broker.refuseConfirms(true)
  expect(await client.publish(0, entries(1))).toEqual([[1, Code.streamNotAvailable]])
})

test('a confirm for a deleted publisher does not reach the next one with its id', async () => {
  const { cluster, client } = await withStream({ nodes })
  for (const node of ['b', 'c']) cluster.network.break('a', node)
  client.write(publishFrame(0, entries(1)))
  await client.request('deletePublisher', u8(0))
  await client.request('declarePublisher', u8(0), '', 's')
  for (const node of ['b', 'c']) cluster.network.connect('a', node)
  expect([await client.publish(0, entries(2)), await client.drain()]).toEqual([[2], []])
})

test("the messages of a sub-batch count against the vhost's rate limit", async () => {
  const { cluster, client } = await withStream()
  const value = JSON.stringify({ 'max-messages-per-second': 100 })
  await cluster.commit({ kind: 'setParameter', component: VHOST_LIMITS, vhost: '/', name: LIMITS_NAME, value })
  await client.publish(0, [[1, subBatch(Array(500).fill('m'), 'gzip')]])
  client.write(publishFrame(0, [[2, subBatch(['next'])]]))
  await cluster.pass(1_000)
  expect(client.transport.isPaused).toBe(true)
  await cluster.pass(6_000)
  expect(client.transport.isPaused).toBe(false)
})

test('no frame is stored after a refused one, which would then pass for a duplicate', async () => {
  const { cluster, client } = await withStream({ nodes, name: 'p' })
  const limit = (limits) =>
    cluster.commit({
      kind: 'setParameter',
      component: VHOST_LIMITS,
      vhost: '/',
      name: LIMITS_NAME,
      value: JSON.stringify(limits),
    })
  await limit({ 'max-length-bytes': 10_000 })
  for (const node of ['b', 'c']) cluster.network.break('a', node)
  client.write(publishFrame(0, entries(1)))
  client.write(publishFrame(0, [[2, sized('x'.repeat(20_000))]]))
  await limit({})
  client.write(publishFrame(0, entries(3)))
  for (const node of ['b', 'c']) cluster.network.connect('a', node)
  expect((await client.next('publishError')).errors.map(([id]) => id)).toEqual([2, 3])
  expect(confirmedIds(await client.drain())).toEqual([1])
  await client.request('declarePublisher', u8(0), 'p', 's')
  expect(await client.request('querySequence', 'p', 's')).toMatchObject({ sequence: 1 })
  await client.publish(0, entries(2, 3))
  await client.subscribe(0, 's', 'first')
  expect(await client.messages(0, 3)).toEqual(['0:m1', '1:m2', '2:m3'])
})

test('small sub-batches that follow a large frame do not get a large buffer each', async () => {
  const { client } = await withStream()
  await client.publish(0, [[0, sized('x'.repeat(100_000))]])
  const allocate = vi.spyOn(Buffer, 'allocUnsafeSlow')
  await client.publish(
    0,
    Array.from({ length: 200 }, (_, id) => [id, subBatch(['m'])]),
  )
  const bytes = allocate.mock.calls.reduce((sum, [size]) => sum + size, 0)
  allocate.mockRestore()
  expect(bytes).toBeLessThan(5_000_000)
})

test.each(['x'.repeat(256), 'amq.rabbitmq.reply-to'])('Create refuses the name %j', async (name) => {
  const { client } = await withStream()
  expect(await client.request('create', name, {})).toEqual({ code: Code.preconditionFailed })
})

test.each([70_001, 10_000_000])(
  'a frame of any size is stored whole, when it arrives in reads of %i bytes',
  async (readBytes) => {
    const { client } = await withStream({ name: 'p' })
    const sizes = [...Array(3_000).fill(700), 2_500_000, 1, 1_048_560, 2]
    const bodies = sizes.map((size, id) => String(id % 10).repeat(size))
    const frame = publishFrame(
      0,
      bodies.map((body, id) => [id, sized(body), id % 2 === 0 ? 'eu' : null]),
    )
    for (let at = 0; at < frame.length; at += readBytes) client.write(frame.subarray(at, at + readBytes))
    expect(await client.request('querySequence', 'p', 's')).toMatchObject({ sequence: bodies.length - 1 })
    expect(confirmedIds(await client.drain())).toEqual([...bodies.keys()])
    await client.subscribe(0, 's', 'first')
    const stored = await client.messages(0, bodies.length)
    expect(stored.findIndex((message, id) => message !== `${id}:${bodies[id]}`)).toBe(-1)
  },
)

test('a frame whose sub-batches unpack to more than one turn allows is stored in several', async () => {
  const { client } = await withStream()
  const batch = subBatch([Buffer.alloc(3_000_000)], 'gzip')
  client.write(
    publishFrame(
      0,
      Array.from({ length: 5 }, (_, id) => [id, batch]),
    ),
  )
  expect((await client.drain()).map(([, { ids }]) => ids)).toEqual([[0, 1], [2, 3], [4]])
})

test.each([
  ['a rate limit (FINISH-1)', limitRate],
  ['an alarm (FINISH-3)', (cluster) => cluster.node().broker.setAlarm('disk', true)],
])('frames before Close outlast the socket while they wait for %s', async (_, delay) => {
  const { cluster, client } = await withStream({ name: 'p' })
  const { broker } = cluster.node()
  await delay(cluster)

  for (let id = 1; id <= SLOW_BATCH; id += 1) client.write(publishFrame(0, entries(id)))
  client.send('close', u32(1))
  client.transport.destroy()
  await cluster.pass(SLOW_BATCH_MS)
  broker.setAlarm('disk', false)
  await cluster.pass(1_000)

  expect(broker.connectionCount).toBe(0)
  expect(await (await open(cluster)).request('querySequence', 'p', 's')).toMatchObject({ sequence: SLOW_BATCH })
})
