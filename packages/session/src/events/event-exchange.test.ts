import { tableToPlain } from '@warren/codec'
import { EVENT_EXCHANGE, EVENT_EXCHANGE_PARAMETER } from '@warren/model'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { consumeOf } from '../../../amqp/test-support/test-client.ts'

const PARAMETER = { component: EVENT_EXCHANGE_PARAMETER, vhost: '/' as never, name: EVENT_EXCHANGE_PARAMETER }
const LOWEST_PRIORITY = [{ name: 'x-priority', value: { type: 'signedint', value: -1 } }] as const

/** Two nodes, and a consumer on node b of the events that match `pattern`. */
async function watch(pattern: string, config = {}) {
  const cluster = await BrokerCluster.open(['a', 'b'], config)
  await cluster.commit({ kind: 'enableFeatureFlag', name: 'rabbitmq_4_definitions' })
  await cluster.commit({ kind: 'setParameter', ...PARAMETER, value: 'true' })
  const watcher = await cluster.open('b')
  await watcher.channel()
  await watcher.declareQueue(1, 'events')
  await watcher.call(1, consumeOf('events', '', { noAck: true }))
  const binding = { queue: 'events', exchange: EVENT_EXCHANGE, routingKey: pattern, noWait: false, arguments: [] }
  await watcher.call(1, { kind: 'queue.bind', ...binding })
  await watcher.all()
  const events = async () =>
    (await watcher.all()).map(({ method, properties }) => ({
      key: 'routingKey' in method ? method.routingKey : method.kind,
      headers: tableToPlain(properties.headers ?? []),
    }))
  return { cluster, events }
}

test('a metadata change is reported once, although every node applies it', async () => {
  const { cluster, events } = await watch('queue.*')
  const client = await cluster.open('a')
  await client.channel()
  await client.declareQueue(1, 'orders')
  await client.call(1, { kind: 'queue.delete', queue: 'orders', ifUnused: false, ifEmpty: false, noWait: false })
  expect(await events()).toMatchObject([
    { key: 'queue.created', headers: { name: 'orders', vhost: '/', type: 'rabbit_classic_queue' } },
    { key: 'queue.deleted', headers: { name: 'orders', vhost: '/' } },
  ])
})

test('for AMQP 1.0, the fields of an event have the names of message annotations', async () => {
  const { cluster, events } = await watch('connection.created', { annotatesEvents: true })
  await cluster.open('a')
  expect(await events()).toMatchObject([{ headers: { 'x-opt-user': 'guest', 'x-opt-auth-mechanism': 'PLAIN' } }])
})

test('events carry no parameter value and always fit the smallest frame', async () => {
  const { cluster, events } = await watch('#')
  await cluster.commit({ kind: 'setParameter', component: 'shovel', vhost: '/' as never, name: 's', value: '"secret"' })
  const large = [{ name: 'x-note', value: { type: 'longstr', value: 'x'.repeat(10_000) } }] as const
  const exchange = { vhost: '/', name: 'large', type: 'direct', durable: true, autoDelete: false, internal: false }
  await cluster.commit({ kind: 'declareExchange', ...exchange, arguments: large } as never)
  const reported = await events()
  expect(reported.map(({ key, headers }) => [key, headers['name']])).toEqual([
    ['parameter.set', 's'],
    ['exchange.created', 'large'],
  ])
  expect(JSON.stringify(reported)).not.toMatch(/secret|xxx/)
})

test('nothing is reported after the exchange is disabled', async () => {
  const { cluster, events } = await watch('#')
  await cluster.commit({ kind: 'clearParameter', ...PARAMETER })
  await (await cluster.open('a')).channel()
  expect(await events()).toEqual([])
})

test('a client on another node is reported from its login to its end', async () => {
  const { cluster, events } = await watch('#')
  const client = await cluster.open('a')
  await client.channel()
  await client.call(1, consumeOf('events', 'second', { noAck: true, arguments: LOWEST_PRIORITY }))
  client.vanish()
  const keys = (await events()).map(({ key }) => key)
  expect(keys.slice(0, 4)).toEqual([
    'user.authentication.success',
    'connection.created',
    'channel.created',
    'consumer.created',
  ])
  expect(keys.slice(4).sort()).toEqual(['channel.closed', 'connection.closed', 'consumer.deleted'])
})

test('the events of the bindings of a deleted exchange are published in slices, before the later events', async () => {
  const { cluster, events } = await watch('*.deleted')
  const exchange = { vhost: '/', name: 'x', type: 'topic', durable: true, autoDelete: false, internal: false }
  await cluster.commit({ kind: 'declareExchange', ...exchange, arguments: [] } as never)
  const keys = Array.from({ length: 400 }, (_, number) => `key.${number}`)
  const binding = { vhost: '/', source: 'x', destination: { kind: 'queue', name: 'events' }, arguments: [] }
  for (const routingKey of keys) await cluster.commit({ kind: 'bind', ...binding, routingKey } as never)
  await events()

  const { scheduler } = cluster.node('a').broker.turn
  let mostUnits = 0
  scheduler.onTurnEnd = (units) => {
    mostUnits = Math.max(mostUnits, units)
  }
  await cluster.commit({ kind: 'deleteExchange', vhost: '/', name: 'x', ifUnused: false } as never)
  const reported = await events()

  expect(reported.map(({ key, headers }) => headers['routing_key'] ?? key)).toEqual([...keys, 'exchange.deleted'])
  expect(mostUnits).toBeGreaterThan(0)
  expect(mostUnits).toBeLessThan(3 * scheduler.sliceUnits)
})
