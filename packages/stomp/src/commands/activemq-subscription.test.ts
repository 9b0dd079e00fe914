import { describe, expect, test } from 'vitest'
import { headersOf, singleNode } from '../../test-support/single-node.ts'
import { activeMqSubscription } from './activemq-subscription.ts'

const NAMED = { 'activemq.subscriptionName': 's' }
const LIMITED = { 'activemq.maximumPendingMessageLimit': 5 }
const DURABLE = { durableQueue: expect.any(String) }

const read = (kind, headers) => activeMqSubscription(headersOf(headers), { kind }, { clientId: 'c', publisherId: 'c' })

test.each([
  ['existingQueue', { 'activemq.browser': 'TRUE' }, { isBrowser: true }],
  ['queue', { 'prefetch-count': 1, 'activemq.prefetchSize': 2 }, { prefetch: undefined }],
  ['queue', NAMED, { durableQueue: undefined }],
  ['topic', {}, { queueArguments: [] }],
  ['topic', { ...LIMITED, 'x-queue-name': 'q' }, { queueArguments: [] }],
  ['topic', { ...LIMITED, 'x-max-length': 9 }, { queueArguments: [] }],
  ['topic', { 'activemq.exclusive': true }, { isExclusive: false }],
  ['topic', { ...NAMED, 'x-queue-name': 'q' }, { durableQueue: undefined }],
  ['topic', { ...NAMED, 'activemq.noLocal': true }, DURABLE],
  ['topic', { ...NAMED, durable: true }, DURABLE],
  ['topic', { ...NAMED, durable: true, 'auto-delete': true }, DURABLE],
  ['topic', { ...NAMED, 'auto-delete': false }, DURABLE],
])('a subscription of the kind %s with %j has %o', (kind, headers, expected) => {
  expect(read(kind, headers)).toMatchObject(expected)
})

test.each([
  { transformation: 'jms-map-json' },
  { 'activemq.selector': 'a = 1' },
  { 'activemq.noLocal': true, 'x-queue-type': 'stream' },
])('ACTIVEMQ-2: a topic subscription with %j is refused', (headers) => {
  expect(() => read('topic', headers)).toThrow('is not supported')
})

describe('a durable subscription with a waiting message', () => {
  async function start() {
    const { client, queues } = await singleNode({ connect: { 'client-id': 'c' } })
    client.send('SUBSCRIBE', { ...NAMED, id: 1, destination: '/topic/t' }).send('UNSUBSCRIBE', { id: 1 })
    await client.send('SEND', { destination: '/topic/t' }, 'm').frames()
    return { client, queues }
  }

  test.each([
    [{ 'x-max-length': 5 }, ['MESSAGE m']],
    [{ destination: '/topic/other' }, []],
    [{ 'activemq.noLocal': true }, []],
  ])('that is resumed with %j delivers %j', async (change, frames) => {
    const { client } = await start()

    client.send('SUBSCRIBE', { ...NAMED, id: 1, destination: '/topic/t', ...change })

    expect(await client.summary()).toEqual(frames)
  })

  test('refuses a second subscriber without closing its connection', async () => {
    const { client } = await start()
    const subscribe = (id) => client.send('SUBSCRIBE', { ...NAMED, id, destination: '/topic/t' }).summary()
    await subscribe(1)

    expect(await subscribe(2)).toEqual(['ERROR Subscription in use'])
    expect(client.isClosed).toBe(false)
  })
})
