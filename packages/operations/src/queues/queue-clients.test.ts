import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { actingUser, namesOf, OperatorCluster, unwrap } from '../../test-support/operator-cluster.ts'
import { changeQueue } from '../topology/change-queue.ts'
import { listDeadLetterSources, listHolders, listPublishers } from './queue-clients.ts'

function boundQueue() {
  const cluster = new OperatorCluster('ab')
  cluster.declare('q')
  cluster.bind('amq.direct', 'q', 'key')
  cluster.bind('amq.headers', 'q', '', { colour: 'red' })
  cluster.declare('other')
  cluster.bind('amq.match', 'other', '', { colour: 'red' })
  return cluster
}

test('unacknowledged messages are counted by consumer, with the age of the oldest', async () => {
  const cluster = boundQueue()
  const deliveries = [
    ['one', 'x', 1],
    ['two', 'x', 9],
    ['two', 'y', 4],
    ['two', 'x', 2],
  ]
  cluster.at('b').app.clients.forEachUnacked = (_uid, visit) => {
    for (const [channelName, consumerTag, unackedMs] of deliveries)
      visit({ channelName, consumerTag, unackedMs, user: 'amy' })
  }

  expect(unwrap(await cluster.runOn('q', listHolders))).toMatchObject([
    { channel: 'two', consumer_tag: 'x', messages: 2, unacked_ms: 9 },
    { channel: 'one', consumer_tag: 'x', messages: 1, unacked_ms: 1 },
    { channel: 'two', consumer_tag: 'y', messages: 1, unacked_ms: 4 },
  ])
  expect(await cluster.runOn('q', listHolders, {}, actingUser('bob')), 'for another user').toEqual(ok([]))
})

test('the publishers are the channels whose last address can route to the queue, the busiest first', async () => {
  const cluster = boundQueue()
  const channels = [
    ['by name', '', 'q'],
    ['other name', '', 'other'],
    ['by key', 'amq.direct', 'key'],
    ['other key', 'amq.direct', 'other'],
    ['by headers', 'amq.headers', ''],
    ['other exchange', 'amq.match', ''],
    ['other vhost', '', 'q', 'v'],
  ]
  cluster.app.clients.eachChannel = () =>
    channels.map(([name, exchange, routingKey, vhost = '/'], published) => ({
      name,
      vhost,
      published,
      lastAddress: { exchange, routingKey },
    }))

  expect(namesOf(unwrap(await cluster.runOn('q', listPublishers)))).toEqual(['by headers', 'by key', 'by name'])
})

test('the dead-letter sources are the queues whose dead letter exchange has a route to the queue', async () => {
  const cluster = boundQueue()
  cluster.declare('by name', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q' })
  cluster.declare('other name', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'other' })
  cluster.declare('by binding', { 'x-dead-letter-exchange': 'amq.direct' })
  cluster.declare('other exchange', { 'x-dead-letter-exchange': 'amq.match' })

  expect(await cluster.runOn('q', listDeadLetterSources)).toEqual(ok(['by name', 'by binding']))
})

test('at most 500 dead-letter sources are listed', async () => {
  const cluster = boundQueue()
  for (let at = 0; at < 501; at += 1) cluster.declare(`q${at}`, { 'x-dead-letter-exchange': 'amq.direct' })

  expect(unwrap(await cluster.runOn('q', listDeadLetterSources))).toHaveLength(500)
})

test.each([listPublishers, listDeadLetterSources])('$name follows a former name', async (action) => {
  const cluster = new OperatorCluster('a')
  cluster.declare('old')
  cluster.declare('source', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'old' })
  cluster.app.clients.eachChannel = () => [{ name: 'c', vhost: '/', lastAddress: { exchange: '', routingKey: 'old' } }]

  await cluster.runOn('old', changeQueue, { name: 'new' })

  expect(unwrap(await cluster.runOn('new', action))).toHaveLength(1)
})
