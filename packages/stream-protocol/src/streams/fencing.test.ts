/** An application restarts, and continues after the stored sequence, while messages of its earlier run are delayed. */
import { DiskFullError } from '@warren/kernel'
import { publishFrame, sized, u8, u32 } from '@warren/testkit/streams'
import { expect, test } from 'vitest'
import { entries, open, withStream } from '../../test-support/stream-cluster.ts'
import { Code } from '../wire/commands.ts'

const nodes = ['a', 'b', 'c']
const stale = (...ids: number[]) =>
  publishFrame(
    0,
    ids.map((id) => [id, sized('stale')]),
  )

async function declare(cluster, node: string, name = 'p') {
  const client = await open(cluster, node)
  expect(await client.request('declarePublisher', u8(0), name, 's')).toEqual({ code: Code.ok })
  return client
}

async function expectContinuation(later): Promise<void> {
  expect(await later.publish(0, entries(2, 3))).toEqual([2, 3])
  await later.subscribe(0, 's', 'first')
  expect(await later.messages(0, 3)).toEqual(['0:m1', '1:m2', '2:m3'])
}

test.each(nodes)('messages that an alarm has held take no ids of a later publisher on node %s', async (node) => {
  const { cluster } = await withStream({ nodes })
  const earlier = await declare(cluster, 'b')
  await earlier.publish(0, entries(1))
  cluster.node('b').broker.setAlarm('memory', true)
  earlier.write(stale(2, 3))
  const later = await declare(cluster, node)
  expect(await later.request('querySequence', 'p', 's')).toMatchObject({ sequence: 1 })

  cluster.node('b').broker.setAlarm('memory', false)
  expect((await earlier.next('publishError')).errors).toEqual([2, 3].map((id) => [id, Code.streamNotAvailable]))
  expect(await earlier.next('metadataUpdate')).toEqual({ code: Code.streamNotAvailable, stream: 's' })
  await expectContinuation(later)
})

test.each([
  ['the same leader', false],
  ['the next leader', true],
])('the messages of a node that was cut off are refused by %s (PUBLISHER-1)', async (_, failsOver) => {
  const { cluster } = await withStream({ nodes: [...nodes, 'd'] })
  const [earlier, other] = [await declare(cluster, 'd'), await declare(cluster, 'd', 'other')]
  await earlier.publish(0, entries(1))
  cluster.network.break('a', 'd')
  earlier.write(stale(2, 3))
  const later = await declare(cluster, 'b')
  expect(await later.request('querySequence', 'p', 's')).toMatchObject({ sequence: 1 })

  if (failsOver) {
    for (const node of ['b', 'c']) cluster.network.break('a', node)
    await cluster.commit({ kind: 'nodeDown', node: 'a', incarnation: 1 })
  } else cluster.network.connect('a', 'd')
  expect((await earlier.next('publishError')).errors.map(([id]) => id)).toEqual([2, 3])
  await expectContinuation(later)
  expect(await other.publish(0, entries(1)), 'another publisher of that node').toEqual([1])
})

test('a fenced publisher can be declared again', async () => {
  const { cluster, client } = await withStream({ name: 'p' })
  await declare(cluster, 'a')
  await client.next('metadataUpdate')
  await client.request('declarePublisher', u8(0), 'p', 's')
  expect(await client.publish(0, entries(1))).toEqual([1])
})

test('of two concurrent declarations on one node, the later succeeds', async () => {
  const { cluster } = await withStream({ nodes })
  const [first, second] = [await open(cluster, 'b'), await open(cluster, 'b')]
  const declared = [first, second].map((client) => client.request('declarePublisher', u8(0), 'p', 's'))
  expect(await Promise.all(declared)).toEqual([{ code: Code.streamNotAvailable }, { code: Code.ok }])
  expect(await second.publish(0, entries(1))).toEqual([1])
})

test('the messages of a publisher that was deleted before its confirms are stored', async () => {
  const { client } = await withStream({ name: 'p' })
  client.write(publishFrame(0, entries(1)))
  await client.request('deletePublisher', u8(0))
  await client.request('declarePublisher', u8(0), 'p', 's')
  await expectContinuation(client)
})

test('every declaration is answered, although a fenced client declares the name again at once', async () => {
  const { cluster } = await withStream({ nodes })
  const [first, second] = [await open(cluster, 'b'), await open(cluster, 'b')]
  const clients = [first, first, second]
  for (const client of clients) client.send('declarePublisher', u32(0), u8(0), 'p', 's')
  for (const client of clients) expect(await client.next('declarePublisher')).toHaveProperty('code')
})

test('a declaration that a full disk delays is refused in the end, and succeeds once there is space', async () => {
  const { cluster, client } = await withStream()
  const streams = await cluster.node().dataDisk.subdirectory('streams')
  const directory = await streams.subdirectory((await streams.listDirectories())[0])
  directory.failNext = { kind: 'write', error: new DiskFullError('full') }
  client.send('declarePublisher', u32(0), u8(1), 'p', 's')
  await cluster.pass(35_000)
  expect(await client.drain()).toEqual([['declarePublisher', { code: Code.streamNotAvailable }]])

  for (const disk of [streams, directory]) disk.bytesMax = Number.POSITIVE_INFINITY
  expect(await client.request('declarePublisher', u8(1), 'p', 's')).toEqual({ code: Code.ok })
})

test('a client that queries its sequence first is refused if the stream stores more before its declaration', async () => {
  const { cluster, client: earlier } = await withStream({ nodes, name: 'p' })
  const later = await open(cluster, 'b')
  expect(await later.request('querySequence', 'p', 's')).toMatchObject({ sequence: 0 })
  await earlier.publish(0, entries(1))
  expect(await later.request('declarePublisher', u8(0), 'p', 's')).toEqual({ code: Code.preconditionFailed })

  expect(await later.request('querySequence', 'p', 's')).toMatchObject({ sequence: 1 })
  expect(await later.request('declarePublisher', u8(0), 'p', 's')).toEqual({ code: Code.ok })
  await expectContinuation(later)
})

test("a publisher's own messages after its query do not prevent its next declaration", async () => {
  const { client } = await withStream({ name: 'p' })
  await client.request('querySequence', 'p', 's')
  await client.publish(0, entries(1))
  await client.request('deletePublisher', u8(0))
  expect(await client.request('declarePublisher', u8(0), 'p', 's')).toEqual({ code: Code.ok })
})
