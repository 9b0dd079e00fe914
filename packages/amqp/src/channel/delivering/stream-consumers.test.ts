import { gzipSync } from 'node:zlib'
import { plainToTable } from '@warren/codec'
import { beforeEach, describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import {
  declareStream,
  openClient,
  publishAll,
  StreamConsumer,
  streamOf,
} from '../../../test-support/stream-clients.ts'

import type { TestClient } from '../../../test-support/test-client.ts'

const FIRST = { 'x-stream-offset': 'first' }
let cluster: BrokerCluster
let publisher: TestClient
const consume = (given, options) => StreamConsumer.open(cluster, 's', given, options)
const bodiesOf = async (given) => (await consume(given)).bodies()

describe('on one node', () => {
  beforeEach(async () => {
    cluster = await BrokerCluster.open()
    publisher = await openClient(cluster)
    await declareStream(publisher, 's')
  })

  test('every form of x-stream-offset starts where it says', async () => {
    await publishAll(publisher, 's', 'a b')
    await cluster.pass(3_000)
    const second = Math.floor(cluster.time.wallMs() / 1000)
    await publishAll(publisher, 's', 'c d')
    const at = (offset) => ({ 'x-stream-offset': offset })
    const timestamp = (value) => [{ name: 'x-stream-offset', value: { type: 'timestamp', value } }]
    const starts = [
      {},
      at('next'),
      at('first'),
      at(-1),
      at('last'),
      at(1),
      at(5),
      at('2s'),
      at('1D'),
      timestamp(second),
      timestamp(2 ** 52),
    ]
    const consumers = []
    for (const start of starts) consumers.push(await consume(start))
    await publishAll(publisher, 's', 'e f')
    const received = []
    for (const consumer of consumers) received.push((await consumer.bodies()).replaceAll(' ', ''))
    expect(received).toEqual(['ef', 'ef', 'abcdef', 'abcdef', 'cdef', 'bcdef', 'f', 'cdef', 'abcdef', 'cdef', 'ef'])
  })

  test('prefetch is credit, which every settlement returns, and nothing is redelivered', async () => {
    await publishAll(publisher, 's', 'a b c d e', { 'x-stream-offset': 99 })
    const consumer = await consume(FIRST, { prefetch: 2 })
    expect((await consumer.take()).map(({ headers }) => headers)).toEqual([
      { 'x-stream-offset': 0 },
      { 'x-stream-offset': 1 },
    ])
    consumer.reject(1, true)
    expect(await consumer.bodies()).toBe('c')
    consumer.ackAll()
    expect(await consumer.bodies()).toBe('d e')
  })

  test('filters are exact within a chunk', async () => {
    const messages = { a: ['red', 1], b: ['blue', 200], c: [undefined, 300], d: ['red', 400], e: ['green', 500] }
    for (const [body, [colour, amount]] of Object.entries(messages)) {
      const headers = plainToTable({ amount, ...(colour && { 'x-stream-filter-value': colour }) })
      publisher.publish(1, 's', body, { properties: { headers } })
    }
    expect(await bodiesOf({ ...FIRST, 'x-stream-filter': 'red' })).toBe('a d')
    expect(await bodiesOf({ ...FIRST, 'x-stream-filter': ['blue', 'green'], 'x-stream-match-unfiltered': true })).toBe(
      'b c e',
    )
    expect(await bodiesOf({ ...FIRST, 'x-stream-filter-sql': 'amount > 250' })).toBe('c d e')
    expect(await bodiesOf({ ...FIRST, 'x-stream-filter': 'red', 'x-stream-filter-sql': 'amount > 250' })).toBe('d')
  })

  test('sub-batches are unpacked, and one that cannot be read is delivered as an error', async () => {
    const plain = Buffer.from('\0\0\0\x01a\0\0\0\x01b\0\0\0\x01c', 'latin1')
    const stream = streamOf(cluster, 's')
    for (const [type, data] of [
      [0x80, plain],
      [0x90, gzipSync(plain)],
      [0x90, Buffer.from('damaged')],
    ]) {
      const entry = Buffer.concat([Buffer.from([type, 0, 3, 0, 0, 0, plain.length, 0, 0, 0, data.length]), data])
      stream.append('', entry, 0, entry.length, 0, -1, -1)
    }
    await publishAll(publisher, 's', 'z')
    const received = await (await consume({ 'x-stream-offset': 2 })).take()
    expect(received.map(({ body, headers }) => `${headers['x-stream-offset']}${body}`).join(' ')).toBe(
      '2c 3a 4b 5c 6damaged 9z',
    )
    expect(received[4].headers).toMatchObject({
      'x-stream-error': expect.stringMatching(/^cannot decompress gzip/),
      'x-stream-records': 3,
    })
    expect(cluster.node().logLines.filter((line) => line.includes('cannot be unpacked'))).toHaveLength(1)
  })

  test('messages larger than the conversion cache reach every consumer intact', async () => {
    const consumers = [await consume({}), await consume({})]
    const bodies = ['a'.repeat(1_500_000), 'b'.repeat(1_500_000), 'c'].join(' ')
    await publishAll(publisher, 's', bodies)
    for (const consumer of consumers) expect((await consumer.bodies()) === bodies).toBe(true)
  })

  test('invalid arguments close the channel with a reason', async () => {
    await publisher.declareQueue(1, 'q')
    const refusals = [
      await consume({ 'x-stream-offset': true }),
      await consume({ 'x-stream-filter': [] }),
      await consume({ 'x-stream-filter': [1.5] }),
      await consume({ 'x-stream-filter-sql': 'a =' }),
      await consume({ 'x-stream-group': '' }),
      await consume({ 'x-dead-letter-exchange': 'amq.fanout' }),
      await StreamConsumer.open(cluster, 'q', { 'x-stream-group': 'g' }),
    ]
    expect(
      refusals.map(({ refusal }) =>
        refusal.replace(/^channel 60\/20: 406 PRECONDITION_FAILED - invalid arg | for queue '.' in vhost '\/'/g, ''),
      ),
    ).toEqual([
      "'x-stream-offset': {unacceptable_type,bool}",
      "'x-stream-filter': needs 1 to 10000 values",
      "'x-stream-filter': {unacceptable_type,double}",
      "'x-stream-filter-sql': expected a value, found the end of the expression",
      "'x-stream-group': the name must not be empty",
      "'x-dead-letter-exchange': needs x-stream-group",
      "'x-stream-group' of queue type rabbit_classic_queue",
    ])
  })

  test('a header that would exceed frame_max on delivery is omitted', async () => {
    const consumer = await consume({})
    await publishAll(publisher, 's', 'a', { large: 'x'.repeat(131_015), small: 1 })
    const [{ headers }] = await consumer.take()
    expect(Object.keys(headers)).toEqual(['x-stream-offset', 'small', 'x-stream-error'])
    expect(headers['x-stream-error']).toBe('1 header(s) omitted because they exceed frame_max: large')
  })

  test('deleting the stream cancels its consumers', async () => {
    const consumers = [await consume({}), await consume({ 'x-stream-group': 'g' })]
    await publisher.call(1, { kind: 'queue.delete', queue: 's', ifUnused: true, ifEmpty: true, noWait: false })
    for (const consumer of consumers) await consumer.take()
    expect(consumers.map(({ isCancelled }) => isCancelled)).toEqual([true, true])
  })
})

test('large headers are filtered, and a message that is too expensive to filter says so', async () => {
  cluster = await BrokerCluster.open(['a'], { frameMax: 1_000_000 })
  publisher = await openClient(cluster, 'a', { frameMax: 1_000_000 })
  await declareStream(publisher, 's')
  const simple = await consume({ 'x-stream-filter-sql': "text LIKE '%y'" })
  const expensive = await consume({ 'x-stream-filter-sql': `text LIKE '${'_'.repeat(2_000)}y'` })
  await publishAll(publisher, 's', 'a', { text: 'x'.repeat(200_000) })
  await publishAll(publisher, 's', 'b', { text: 'x'.repeat(300_000) })
  await publishAll(publisher, 's', 'c', { text: 'y' })
  expect(await simple.bodies()).toBe('c')
  expect((await expensive.take()).map(({ headers }) => headers)).toMatchObject([
    { 'x-stream-offset': 1, 'x-stream-error': expect.stringContaining('too large for the filter') },
  ])
})

test('a consumer that waits for acknowledgements gives up its chunk, and continues in the middle of it', async () => {
  cluster = await BrokerCluster.open()
  publisher = await openClient(cluster)
  await declareStream(publisher, 's')
  await publishAll(publisher, 's', 'a b c')
  const consumer = await consume(FIRST, { prefetch: 2 })
  expect(await consumer.bodies()).toBe('a b')
  await cluster.pass(10_000)
  consumer.ackAll()
  expect(await consumer.bodies()).toBe('c')
})

test('consumers with and without a replica continue after a leader change', async () => {
  cluster = await BrokerCluster.open(['a', 'b', 'c', 'd'])
  await declareStream(await openClient(cluster), 's', { 'x-initial-cluster-size': 3 })
  publisher = await openClient(cluster, 'b')
  const consumers = []
  for (const node of ['b', 'c', 'd']) consumers.push(await consume(FIRST, { node, prefetch: 2 }))
  await publishAll(publisher, 's', 'a b c')
  for (const consumer of consumers) expect(await consumer.bodies()).toBe('a b')
  for (const node of ['b', 'c', 'd']) cluster.network.break('a', node)
  await publishAll(publisher, 's', 'd')
  await cluster.commit({ kind: 'nodeDown', node: 'a', incarnation: 1 })
  for (const consumer of consumers) consumer.ackAll()
  await cluster.pass(2_000)
  for (const consumer of consumers) expect(await consumer.bodies()).toBe('c d')
})
