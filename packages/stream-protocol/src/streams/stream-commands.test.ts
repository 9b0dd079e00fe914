import { publishFrame, sized, u8, u16, u32, u64 } from '@warren/testkit/streams'
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { entries, open, withStream } from '../../test-support/stream-cluster.ts'
import { Code, Key } from '../wire/commands.ts'

const groupOf = (name) => ({ 'single-active-consumer': 'true', name })

test.each([
  ['a publisher id in use', ['declarePublisher', u8(0), '', 's'], Code.preconditionFailed],
  ['a publisher name in use', ['declarePublisher', u8(1), 'p', 's'], Code.preconditionFailed],
  ['an unknown publisher', ['deletePublisher', u8(1)], Code.publisherDoesNotExist],
  ['an unknown subscription', ['unsubscribe', u8(1)], Code.subscriptionIdDoesNotExist],
  ['a missing stream', ['streamStats', 'missing'], Code.streamDoesNotExist],
  ['a missing super stream', ['route', 'key', 'missing'], Code.streamDoesNotExist],
])('a request with %s is refused and counted, and the connection continues', async (_, request, code) => {
  const { cluster, client } = await withStream({ name: 'p' })

  expect(await client.request(...request)).toMatchObject({ code })
  expect([...cluster.node().broker.counters.streamErrors]).toEqual([[code, 1]])
  expect(await client.publish(0, entries(1))).toEqual([1])
})

test('a refusal is logged with its reason, unless the stream is missing', async () => {
  const { cluster, client } = await withStream()

  await client.request('delete', 'missing')
  await client.request('create', 't', { 'max-length-bytes': 'many' })

  const lines = cluster.node().logLines.filter((line) => line.includes('stream request refused'))
  expect(lines).toEqual([expect.stringContaining('x-max-length-bytes')])
})

test('StoreOffset gets no response even if it is refused', async () => {
  const { client } = await withStream()

  client.send('storeOffset', 'name', 'missing', u64(1))

  expect(await client.drain()).toEqual([])
})

test('a missing stream has neither a leader nor replicas', async () => {
  const client = await open(await BrokerCluster.open(['a', 'b']))

  expect((await client.request('metadata', ['s'])).streams).toEqual([
    { name: 's', code: Code.streamDoesNotExist, leader: null, replicas: [] },
  ])
})

test('the statistics of a stream are -1 until it has chunks', async () => {
  const { client } = await withStream()
  const statistics = async () => (await client.request('streamStats', 's')).stats
  expect(await statistics()).toEqual({
    first_chunk_id: -1,
    last_chunk_id: -1,
    committed_chunk_id: -1,
    committed_offset: -1,
  })

  await client.publish(0, entries(1, 2))
  await client.publish(0, entries(3, 4))

  expect(await statistics()).toEqual({
    first_chunk_id: 0,
    last_chunk_id: 2,
    committed_chunk_id: 2,
    committed_offset: 3,
  })
})

test.each([
  ['deliver', 2, 1],
  ['deliver', 1, undefined],
  ['publish', 2, undefined],
])('a client that supports %s up to version %i gets the committed chunk %s', async (command, max, committedChunk) => {
  const { client } = await withStream()
  for (const id of [1, 2]) await client.publish(0, entries(id))

  await client.request('commandVersions', u32(1), u16(Key[command]), u16(1), u16(max))
  await client.subscribe(0, 's', 'first')

  expect((await client.next('deliver')).committedChunk).toBe(committedChunk)
})

describe('a subscription', () => {
  test.each([
    [1, '1:m2'],
    [new Date(0), '0:m1'],
  ])('from %j begins with %s', async (from, first) => {
    const { client } = await withStream()
    for (const id of [1, 2]) await client.publish(0, entries(id))

    await client.subscribe(0, 's', from)

    expect(await client.messages(0, 1)).toEqual([first])
  })

  test.each([30_000, 200_000])('receives a chunk of %i bytes intact', async (bytes) => {
    const { client } = await withStream()
    const body = ''.padEnd(bytes, 'abcdefg')
    await client.publish(0, [[1, sized(body)]])

    await client.subscribe(0, 's', 'first')

    expect(await client.messages(0, 1)).toEqual([`0:${body}`])
  })

  test('keeps its id until Unsubscribe', async () => {
    const { client } = await withStream()
    await client.subscribe(3, 's', 'first')

    expect(await client.subscribe(3, 's', 'first')).toEqual({ code: Code.subscriptionIdAlreadyExists })
    expect(await client.request('unsubscribe', u8(3))).toEqual({ code: Code.ok })
    expect(await client.subscribe(3, 's', 'first')).toEqual({ code: Code.ok })
  })

  test('gets a response to Credit only if it is inactive or unknown', async () => {
    const { cluster, client } = await withStream()
    for (const id of [0, 1]) await client.subscribe(id, 's', 'first', 1, groupOf('g'))
    await client.answerConsumerUpdate()
    await client.drain()

    for (const id of [0, 1, 2]) client.send('credit', u8(id), u16(1))

    expect(await client.drain()).toEqual([
      ['credit', { subscription: 1, code: Code.preconditionFailed }],
      ['credit', { subscription: 2, code: Code.subscriptionIdDoesNotExist }],
    ])
    expect(cluster.node().broker.counters.streamErrors.size).toBe(2)
  })

  test('has a minute to answer ConsumerUpdate, unless it ends', async () => {
    const { cluster, client } = await withStream()
    for (const id of [0, 1, 2, 3]) await client.subscribe(id, 's', 'first', 1, groupOf(`g${id}`))
    const { correlation } = await client.take(({ command }) => command === 'consumerUpdate')
    client.send(0x801a, u32(correlation), u16(Code.ok)) // The response to ConsumerUpdate for subscription 0.
    await client.request('unsubscribe', u8(1))

    await cluster.pass(59_000)
    expect(client.isClosed).toBe(false)

    expect((await client.next('close')).reason).toBe('no response to ConsumerUpdate for subscription 2')
  })
})

describe('a publisher', () => {
  test('continues when a stream is deleted that has another publisher of its name', async () => {
    const { cluster, client } = await withStream({ name: 'p' })
    expect(await client.request('create', 't', {})).toEqual({ code: Code.ok })
    await client.request('declarePublisher', u8(7), 'p', 't')
    await client.publish(0, entries(1))

    await client.request('delete', 's')
    client.write(publishFrame(7, entries(1)))

    expect(await client.next('confirm')).toEqual({ publisher: 7, ids: [1] })
    expect(await client.publish(0, entries(2))).toEqual([[2, Code.publisherDoesNotExist]])
    expect(cluster.node().broker.counters.streamErrors.get(Code.publisherDoesNotExist)).toBe(1)
  })

  test('pauses its connection each time it reaches the credit limit', async () => {
    const { client } = await withStream({ config: { initialCredits: 2 } })

    for (const id of [1, 3]) {
      client.write(publishFrame(0, entries(id, id + 1)))
      expect(client.transport.isPaused).toBe(true)

      await client.drain()
      expect(client.transport.isPaused).toBe(false)
    }
  })

  test('that is deleted returns the credit and memory of its unconfirmed messages', async () => {
    const { cluster, client } = await withStream({ config: { initialCredits: 3 } })
    const { subscription } = cluster.node().broker.memory.shares
    const { bytes } = subscription
    await client.request('declarePublisher', u8(1), '', 's')

    client.write(publishFrame(1, entries(1, 2)))
    expect(await client.request('deletePublisher', u8(1))).toEqual({ code: Code.ok })
    expect(subscription.bytes).toBe(bytes)

    client.write(publishFrame(0, entries(1, 2)))
    expect(client.transport.isPaused).toBe(false)
  })

  test('is charged for its publishing ids until it is idle', async () => {
    const { cluster, client } = await withStream()
    const { subscription } = cluster.node().broker.memory.shares
    const { bytes } = subscription

    client.write(publishFrame(0, entries(1, 2)))
    expect(subscription.bytes).toBeGreaterThan(bytes)

    await cluster.pass(1_000)
    expect(subscription.bytes).toBe(bytes)
  })
})
