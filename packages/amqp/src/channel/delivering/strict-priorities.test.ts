/** The 32 strict priorities of a quorum queue, as a client of another node sees them. */
import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { consumeOf } from '../../../test-support/test-client.ts'

const QUORUM = { 'x-queue-type': 'quorum' }

async function open(declared = {}) {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  const owner = await cluster.open('a')
  await owner.channel(1)
  await owner.declareQueue(1, 'q', { durable: true, arguments: plainToTable({ ...QUORUM, ...declared }) })
  const { uid, name } = cluster.node('a').metadata.current.queue('/', 'q')
  const client = await cluster.open('c')
  await client.channel(1)
  return {
    client,
    /** A body begins with its priority, if it has one. */
    async publish(bodies: string, headers = {}) {
      for (const body of bodies.split(' ')) {
        const priority = /^\d/.test(body) ? Number.parseInt(body, 10) : undefined
        client.publish(1, 'q', body, { properties: { deliveryMode: 2, priority, headers: plainToTable(headers) } })
      }
      await cluster.pass(1_000)
    },
    async transfer() {
      await cluster.commit({ kind: 'transferLeader', uid, to: 'b' })
      await cluster.pass(3_000)
    },
    async change(table) {
      await cluster.commit({ kind: 'changeQueue', uid, name, arguments: plainToTable(table), forgets: false })
      await cluster.pass(3_000)
    },
    /** Receives up to `prefetchCount` messages and requeues them. A redelivered one has a star. */
    async peek(prefetchCount = 0, table = {}) {
      const consumer = await cluster.open('c')
      await consumer.channel(1)
      await consumer.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount, global: false })
      await consumer.call(1, consumeOf('q', 't', { arguments: plainToTable(table) }))
      await cluster.pass(1_000)
      const all = await consumer.all()
      consumer.vanish()
      await cluster.pass(1_000)
      return all.map(({ method, body }) => `${body}${method.redelivered ? '*' : ''}`).join(' ')
    },
  }
}

test.each([false, true])('no priority counts as 4, and one above 31 as 31 (leader change: %s)', async (isMoved) => {
  const queue = await open()
  await queue.publish('0a none1 4 3 31a 255 31b 5 none2 30 1')
  await queue.publish('0b', { BCC: ['other'] })
  if (isMoved) await queue.transfer()
  expect(await queue.peek()).toBe('31a 255 31b 30 5 none1 4 none2 3 1 0a 0b')
})

test('the next leader knows that a queue has had only low priorities', async () => {
  const queue = await open()
  await queue.publish('0 none')
  await queue.transfer()
  expect(await queue.peek()).toBe('none 0')
})

test('a leader change marks only the delivered messages, although they overtook others', async () => {
  const queue = await open()
  await queue.publish('0 none 9a 9b')
  expect(await queue.peek(1)).toBe('9a')
  await queue.transfer()
  expect(await queue.peek()).toBe('9a* 9b none 0')
})

test.each([{}, { 'x-jms-selector': 'JMSPriority > 0' }])(
  'requeued messages go first for the consumer %j',
  async (table) => {
    const queue = await open()
    await queue.publish('1a 2 1b')
    expect(await queue.peek(2, table)).toBe('2 1a')
    await queue.publish('9')
    expect(await queue.peek(0, table)).toBe('1a* 2* 9 1b')
  },
)

test('drop-head drops the message that would be delivered next', async () => {
  const queue = await open({ 'x-max-length': 2 })
  await queue.publish('1 9 2')
  expect(await queue.peek()).toBe('2 1')
})

test.each([
  ['a classic queue', { 'x-queue-type': 'classic' }],
  ['a quorum queue with two priorities', { 'x-quorum-priorities': 2 }],
])('the backlog of %s is sorted, also by the next leader', async (_, declared) => {
  const queue = await open(declared)
  await queue.publish('0 1 none 3')
  await queue.change(QUORUM)
  await queue.transfer()
  expect((await queue.peek()).replaceAll('*', '')).toBe('none 3 1 0')
})

test.each([
  [{ ...QUORUM, 'x-quorum-priorities': 2 }, '9 0 none 1'],
  [{ 'x-queue-type': 'classic', 'x-max-priority': 5 }, '9 1 0 none'],
  [{ 'x-queue-type': 'classic' }, '0 none 9 1'],
])('a queue that is changed to %j takes that order', async (table, expected) => {
  const queue = await open()
  await queue.publish('0 none 9 1')
  await queue.change(table)
  expect(await queue.peek()).toBe(expected)
})
