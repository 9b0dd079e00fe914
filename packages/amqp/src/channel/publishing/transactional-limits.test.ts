// A committed message waits until it is safe. The limits of its queue must not count that wait.
import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { bindOf, consumeOf, exchangeDeclare, queueDeclare } from '../../../test-support/test-client.ts'

const BODIES = ['1', '2', '3', '4', '5']

/** Commits `BODIES` to a queue with a consumer. Returns the deliveries, and the number of messages left ready. */
async function commitTo(limits, prefetchCount = 0) {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  const client = await cluster.open()
  await client.channel(1)
  const settings = plainToTable({ 'x-transactional-type': 'fanout', 'x-check-queue': 'checks' })
  await client.call(1, exchangeDeclare('tx', 'x-transactional', { durable: true, arguments: settings }))
  const declaration = queueDeclare('q', { durable: true, arguments: plainToTable(limits) })
  await client.call(1, declaration)
  await client.call(1, bindOf('q', 'tx', ''))
  await cluster.pass(1_000)
  await client.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount, global: false })
  await client.call(1, consumeOf('q', 'c'))
  const publish = (body, more = {}) =>
    client.publish(1, '', body, {
      exchange: 'tx',
      properties: { headers: plainToTable({ 'x-transaction-id': 'a', ...more }) },
    })
  for (const body of BODIES) publish(body)
  publish('', { 'x-transaction-outcome': 'commit' })
  const delivered = (await client.all()).map(({ body }) => String(body))
  return { delivered, ready: (await client.call(1, declaration)).method.messageCount }
}

test.each([
  { 'x-message-ttl': 0 },
  { 'x-message-ttl': 0, 'x-queue-type': 'quorum' },
  { 'x-max-length': 0 },
  { 'x-max-length': 1, 'x-overflow': 'reject-publish' },
  { 'x-max-length-bytes': 1, 'x-overflow': 'reject-publish' },
  { 'x-max-length': 1, 'x-overflow': 'reject-publish-dlx', 'x-dead-letter-exchange': 'amq.fanout' },
])('a waiting consumer gets all committed messages of a queue with %o', async (limits) => {
  expect(await commitTo(limits)).toEqual({ delivered: BODIES, ready: 0 })
})

test.each(['x-max-length', 'x-max-length-bytes'])("%s limits the messages beyond a consumer's credit", async (key) => {
  expect(await commitTo({ [key]: 1, 'x-overflow': 'reject-publish' }, 2)).toEqual({ delivered: ['1', '2'], ready: 1 })
})
