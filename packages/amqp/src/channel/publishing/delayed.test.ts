import { type FieldTable, type FieldValue, longstr, type Method, tableToPlain } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { bindOf, consumeOf, exchangeDeclare, queueDeclare, type TestClient } from '../../../test-support/test-client.ts'

const MS: FieldValue = { type: 'signedint', value: 1_000 }

/** A queue `q` that is bound to an exchange `later`, and reads from it. */
async function open(delayedType = 'topic', nodes = ['a']) {
  const cluster = await BrokerCluster.open(nodes)
  const client = await cluster.open()
  await client.channel(1)
  await client.call(1, delayed('later', delayedType))
  await client.call(1, queueDeclare('q', { durable: true }))
  await client.call(1, bindOf('q', 'later', delayedType === 'topic' ? 'orders.*' : ''))
  await client.call(1, { kind: 'confirm.select', noWait: false })
  const consumer = await cluster.open()
  await consumer.channel(1)
  await consumer.call(1, consumeOf('q'))
  return { cluster, client, consumer }
}

function delayed(name: string, type: string): Method {
  return exchangeDeclare(name, 'x-delayed-message', {
    durable: true,
    arguments: [{ name: 'x-delayed-type', value: longstr(type) }],
  })
}

function publish(client: TestClient, body: string, headers: FieldTable, exchange = 'later', expiration?: string): void {
  client.publish(1, 'orders.new', body, { exchange, mandatory: true, properties: { headers, expiration } })
}

const delay = (value: FieldValue): FieldTable => [{ name: 'x-delay', value }]

async function bodies(client: TestClient): Promise<readonly string[]> {
  return (await client.all()).map(({ body }) => body.toString())
}

test('a message comes when its time has come, and not before', async () => {
  const { cluster, client, consumer } = await open()
  publish(client, 'later', delay(MS))
  publish(client, 'sooner', delay({ type: 'long', value: 500 }))
  publish(client, 'now', [])
  expect((await client.all()).map(({ method }) => method.kind)).toEqual(['basic.ack', 'basic.ack', 'basic.ack'])
  expect(await bodies(consumer)).toEqual(['now'])
  await cluster.pass(499)
  expect(await bodies(consumer)).toEqual([])
  await cluster.pass(1)
  expect(await bodies(consumer)).toEqual(['sooner'])
  await cluster.pass(499)
  expect(await bodies(consumer)).toEqual([])
  await cluster.pass(1)
  const [message] = await consumer.all()
  expect(message?.method).toMatchObject({ exchange: 'later', routingKey: 'orders.new', redelivered: false })
  expect(tableToPlain(message?.properties?.headers ?? [])).toEqual({ 'x-delay': -1000 })
})

test('nor does one come early that is published late in a long turn', async () => {
  const { cluster, client, consumer } = await open()
  const { dispatcher } = cluster.node('a').broker.directory
  dispatcher.delayFor([]) // The turn looks at the clock.
  cluster.time.skip(300)
  expect([dispatcher.delayFor([]), dispatcher.delayFor(delay(MS))]).toEqual([0, 1_300])
  publish(client, 'later', delay(MS))
  await cluster.pass(999)
  expect(await bodies(consumer)).toEqual([])
  await cluster.pass(1)
  expect(await bodies(consumer)).toEqual(['later'])
})

test.each<[string, FieldTable, number]>([
  ['text', delay(longstr('700')), 700],
  ['a fraction', delay({ type: 'double', value: 699.5 }), 700],
  ['zero', delay({ type: 'byte', value: 0 }), 0],
  ['less than zero', delay({ type: 'long', value: -700 }), 0],
  ['no number', delay(longstr('soon')), 0],
  ['milliseconds since 1970', [{ name: 'x-deliver-at', value: { type: 'long', value: 1_700_000_002_000 } }], 1_000],
  ['a timestamp', [{ name: 'x-deliver-at', value: { type: 'timestamp', value: 1_700_000_002 } }], 1_000],
  ['ISO 8601 text', [{ name: 'x-deliver-at', value: longstr('2023-11-14T23:13:22+01:00') }], 1_000],
  ['a time that has passed', [{ name: 'x-deliver-at', value: { type: 'timestamp', value: 1_600_000_000 } }], 0],
])('a delay is given as %s', async (_name, headers, delayMs) => {
  const { cluster, client, consumer } = await open()
  publish(client, 'm', headers)
  await cluster.quiet()
  if (delayMs > 0) await cluster.pass(delayMs - 1)
  expect(await bodies(consumer)).toEqual(delayMs > 0 ? [] : ['m'])
  await cluster.pass(1)
  expect(await bodies(consumer)).toEqual(delayMs > 0 ? ['m'] : [])
})

test.each<FieldValue>([longstr('tomorrow'), longstr('2030-01-01T12:00:00'), { type: 'bool', value: true }])(
  'an unreadable x-deliver-at %j is refused by a delayed exchange, and is an ordinary header elsewhere',
  async (value) => {
    const { cluster, client, consumer } = await open()
    const headers = [{ name: 'x-deliver-at', value }]
    await client.call(1, bindOf('q', 'amq.fanout', ''))
    publish(client, 'plain', headers, 'amq.fanout')
    expect((await client.all()).map(({ method }) => method.kind)).toEqual(['basic.ack'])
    publish(client, 'unreadable', headers)
    expect((await client.all()).map(({ method }) => method)).toMatchObject([
      { kind: 'channel.close', replyCode: 406, replyText: expect.stringContaining('invalid x-deliver-at') },
    ])
    await cluster.pass(10)
    expect(await bodies(consumer)).toEqual(['plain'])
  },
)

test('behind another exchange it waits as well; who gets it at once gets it with its own time to live', async () => {
  const { cluster, client, consumer } = await open('fanout')
  await client.call(1, exchangeDeclare('all', 'fanout'))
  await client.call(1, { kind: 'exchange.bind', destination: 'later', source: 'all', routingKey: '', ...REST })
  await client.call(1, queueDeclare('now'))
  await client.call(1, bindOf('now', 'all', ''))
  publish(client, 'm', delay(MS), 'all', '400')
  expect((await client.all()).map(({ method }) => method.kind)).toEqual(['basic.ack'])
  expect((await client.call(1, queueDeclare('now'))).method).toMatchObject({ messageCount: 1 })
  await cluster.pass(500)
  expect((await client.call(1, queueDeclare('now'))).method).toMatchObject({ messageCount: 0 })
  expect(await bodies(consumer)).toEqual([])
  await cluster.pass(500)
  expect(await bodies(consumer)).toEqual(['m'])
})

const REST = { arguments: [], noWait: false }

test.each(['a', 'b', 'c'])('in a transaction on node %s the delay begins at the commit', async (name) => {
  const { cluster, consumer } = await open('topic', ['a', 'b', 'c'])
  const client = await cluster.open(name)
  await client.channel(1)
  await client.call(1, { kind: 'tx.select' })
  publish(client, 'm', delay(MS))
  await cluster.pass(2_000)
  await client.call(1, { kind: 'tx.commit' })
  await cluster.pass(999)
  expect(await bodies(consumer)).toEqual([])
  await cluster.pass(1)
  expect(await bodies(consumer)).toEqual(['m'])
})

test('dead letters are delayed too, as often as they come: a retry with a pause', async () => {
  const { cluster, client } = await open('fanout')
  const reader = await cluster.open()
  await reader.channel(1)
  const deadLettering = { durable: true, arguments: [{ name: 'x-dead-letter-exchange', value: longstr('retry') }] }
  await reader.call(1, delayed('retry', 'fanout'))
  await reader.call(1, queueDeclare('jobs', deadLettering))
  await reader.call(1, bindOf('jobs', 'retry', ''))
  const get: Method = { kind: 'basic.get', queue: 'jobs', noAck: false }
  client.publish(1, 'jobs', 'job', { properties: { headers: delay(MS) } })
  await cluster.quiet()
  const first = await reader.call(1, get)
  expect(first.body.toString()).toBe('job')
  reader.send(1, { kind: 'basic.reject', deliveryTag: 1, requeue: false })
  await cluster.pass(999)
  expect((await reader.call(1, get)).method.kind).toBe('basic.get-empty')
  await cluster.pass(1)
  const again = await reader.call(1, get)
  expect(tableToPlain(again.properties?.headers ?? [])).toMatchObject({
    'x-death': [{ queue: 'jobs', reason: 'rejected', count: 1 }],
  })
  for (const deliveryTag of [2, 3]) {
    reader.send(1, { kind: 'basic.reject', deliveryTag, requeue: false })
    await cluster.quiet()
    await cluster.pass(999)
    expect((await reader.call(1, get)).method.kind).toBe('basic.get-empty')
    await cluster.pass(1)
    expect(tableToPlain((await reader.call(1, get)).properties.headers ?? [])['x-delay']).toBe(-1_000)
  }
})

test('what waits is replicated, and nobody deletes its queue but with the exchange', async () => {
  const { cluster, client, consumer } = await open('topic', ['a', 'b', 'c'])
  publish(client, 'm', delay(MS))
  await cluster.quiet()
  const own = cluster.node('b').metadata.current.queue('/' as never, 'amq.delayed.later' as never)
  expect(own).toMatchObject({ settings: { type: 'quorum' } })
  expect(own?.syncSet).toHaveLength(3)
  const other = await cluster.open()
  await other.channel(1)
  const remove: Method = {
    kind: 'queue.delete',
    queue: 'amq.delayed.later',
    ifUnused: false,
    ifEmpty: false,
    noWait: false,
  }
  expect(await other.refusal(1, remove)).toContain('403 ACCESS_REFUSED')
  await cluster.pass(1_000)
  expect(await bodies(consumer)).toEqual(['m'])
  await client.call(1, { kind: 'exchange.delete', exchange: 'later', ifUnused: false, noWait: false })
  expect(cluster.node('b').metadata.current.queue('/' as never, 'amq.delayed.later' as never)).toBeUndefined()
})

test.each<[FieldTable, string]>([
  [[], "406 PRECONDITION_FAILED - Invalid argument, 'x-delayed-type' must be an existing exchange type"],
  [
    [{ name: 'x-delayed-type', value: longstr('x-delayed-message') }],
    "406 PRECONDITION_FAILED - Invalid argument, 'x-delayed-message' can't be used for 'x-delayed-type'",
  ],
  [[{ name: 'x-delayed-type', value: longstr('huh') }], "406 PRECONDITION_FAILED - unknown exchange type 'huh'"],
])('without a type of its own it is refused: %j', async (declared, text) => {
  const cluster = await BrokerCluster.open()
  const client = await cluster.open()
  await client.channel(1)
  expect(await client.refusal(1, exchangeDeclare('x', 'x-delayed-message', { arguments: declared }))).toContain(text)
})
