import { plainToTable } from '@warren/codec'
import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { failure, OperatorCluster, parserOf, QUORUM } from '../../test-support/operator-cluster.ts'
import { followRoute } from './follow-route.ts'

const MESSAGE = { vhost: '/', exchange: '', routingKey: 'q' }
const FULL = { 'x-max-length': 2 }
const DEAD_LETTERS = { 'x-dead-letter-exchange': 'dlx' }

test.each([
  [{ 'x-max-length': 3 }, {}, 'taken'],
  [FULL, {}, 'drops_first'],
  [{ 'x-max-length-bytes': 25 }, { bodyBytes: 5 }, 'taken'],
  [{ 'x-max-length-bytes': 25 }, { bodyBytes: 6 }, 'drops_first'],
  [{ ...FULL, ...DEAD_LETTERS, 'x-overflow': 'reject-publish' }, {}, 'refused'],
  [{ ...FULL, 'x-overflow': 'reject-publish-dlx' }, {}, 'refused'],
  [{ ...FULL, ...DEAD_LETTERS, 'x-overflow': 'reject-publish-dlx' }, {}, 'refused_dead_lettered'],
  [{ 'x-message-ttl': 0 }, {}, 'expires'],
  [{}, { expiration: '0' }, 'expires'],
])('in a queue with 2 messages, 20 bytes and %j, the outcome of %j is %s', async (table, message, outcome) => {
  const cluster = new OperatorCluster('a')
  cluster.declare('q', table)
  cluster.statistics.set('q', { messagesReady: 2, messageBytesReady: 20 })

  expect(await cluster.result(followRoute, { ...MESSAGE, ...message })).toMatchObject({
    queues: [{ name: 'q', outcome }],
    truncated: false,
  })
})

test.each([
  ['down', {}, (cluster) => cluster.stop('b')],
  ['unknown', {}, (cluster) => cluster.unreachable.add('b')],
  ['unsafe', QUORUM, (cluster) => cluster.stop('a')],
])('a failed node can make the outcome %s', async (outcome, table, arrange) => {
  const cluster = new OperatorCluster('ab')
  cluster.declare('q', table, { leader: 'b' })
  arrange(cluster)

  expect((await cluster.result(followRoute, MESSAGE)).queues).toEqual([{ name: 'q', outcome }])
})

test('a step shows its binding', async () => {
  const cluster = new OperatorCluster('a')
  cluster.declare('q')
  cluster.bind('amq.direct', 'q', 'q')

  const { steps } = await cluster.result(followRoute, { ...MESSAGE, exchange: 'amq.direct' })

  expect(steps).toMatchObject([{ matched: true, binding: { destination: 'q', routing_key: 'q' } }])
})

test('an unknown exchange is refused', async () => {
  expect(await new OperatorCluster('a').run(followRoute, { ...MESSAGE, exchange: 'x' })).toMatchObject(
    failure('missing'),
  )
})

test.each([
  ['colour=red', { colour: 'red' }],
  ['colour', {}],
])('--header %s gives the headers %j', (text, headers) => {
  expect(parserOf(followRoute, '--header')(text)).toEqual(ok(plainToTable(headers)))
})

test('a route to more than 500 queues is truncated', async () => {
  const cluster = new OperatorCluster('a')
  for (let at = 0; at < 501; at += 1) cluster.bind('amq.fanout', cluster.declare(`q${at}`).name)

  const { queues, truncated } = await cluster.result(followRoute, { ...MESSAGE, exchange: 'amq.fanout' })

  expect(queues).toHaveLength(500)
  expect(truncated).toBe(true)
})
