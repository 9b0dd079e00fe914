import { type FieldTable, longstr, plainToTable, tableLookup } from '@warren/codec'
import type { PolicyName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import {
  bindOf,
  consumeOf,
  exchangeDeclare,
  type Received,
  type TestClient,
} from '../../../test-support/test-client.ts'

const TRACE = '4bf92f3577b34da6a3ce929d0e0e4736'
const PARENT = '00f067aa0ba902b7'
const vhost = '/' as never

/** A queue `q` on node a, a fifth of whose messages is traced, or as many as `rate` says; the client is on node b. */
async function traced(rate = 0.2, facts: Readonly<Record<string, number | string>> = {}) {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  const owner = await cluster.open('a')
  await owner.channel()
  await owner.declareQueue(1, 'q', { arguments: plainToTable({ 'x-trace-sampling-rate': rate, ...facts }) })
  const client = await cluster.open('b')
  await client.channel()
  const told = () => cluster.spans.map(({ node, name, attributes }) => `${node} ${name}${outcome(attributes)}`)
  return { cluster, client, owner, told }
}

function outcome(attributes: Readonly<Record<string, unknown>>): string {
  const what = attributes['warren.outcome']
  return what === undefined ? '' : `: ${String(what)}`
}

function send(client: TestClient, headers: Readonly<Record<string, string>>, exchange = ''): void {
  const table: FieldTable = Object.entries(headers).map(([name, value]) => ({ name, value: longstr(value) }))
  client.publish(1, 'q', 'hello', { exchange, properties: { headers: table, messageId: 'm1' } })
}

const sampled = (flags = '01') => ({ traceparent: `00-${TRACE}-${PARENT}-${flags}`, tracestate: 'vendor=1' })

function header({ properties }: Received, name: string): string | undefined {
  const value = tableLookup(properties.headers ?? [], name)
  return value?.type === 'longstr' ? value.value : undefined
}

async function take(cluster: BrokerCluster, name: string): Promise<{ consumer: TestClient; got: Received }> {
  const consumer = await cluster.open(name)
  await consumer.channel()
  consumer.send(1, consumeOf('q', 'tag'))
  const got = (await consumer.all()).find(({ method }) => method.kind === 'basic.deliver')
  if (got === undefined) throw new Error('nothing was delivered')
  return { consumer, got }
}

test('what a client has sampled is told below its own span, on whichever nodes it goes, and stays as it was', async () => {
  const { cluster, client, told } = await traced(0)
  await client.call(1, { kind: 'confirm.select', noWait: false })
  send(client, sampled())
  await cluster.quiet()
  await cluster.pass(1_000)
  const { consumer, got } = await take(cluster, 'c')
  expect([header(got, 'traceparent'), header(got, 'tracestate')]).toEqual(Object.values(sampled()))
  cluster.time.advance(500)
  consumer.send(1, { kind: 'basic.ack', deliveryTag: 1, multiple: false })
  await cluster.quiet()
  expect(told()).toEqual(['b publish q', 'a wait q', 'a deliver q: acknowledged'])
  const [, wait, delivery] = cluster.spans
  for (const span of cluster.spans) {
    expect(span).toMatchObject({ traceId: TRACE, parentId: PARENT, traceState: 'vendor=1', kind: 'internal' })
  }
  expect(new Set(cluster.spans.map(({ spanId }) => spanId)).size).toBe(3)
  expect(Math.round((wait?.endMs ?? 0) - (wait?.startMs ?? 0))).toBe(999) // It arrived within a millisecond.
  expect(Math.round((delivery?.endMs ?? 0) - (delivery?.startMs ?? 0))).toBe(500)
  expect(delivery?.attributes).toMatchObject({
    'messaging.system': 'rabbitmq',
    'messaging.operation.name': 'deliver',
    'messaging.message.id': 'm1',
    'messaging.destination.name': 'q',
    'messaging.rabbitmq.destination.routing_key': 'q',
    'messaging.message.body.size': 5,
    'warren.consumer_tag': 'tag',
    'warren.redelivered': false,
  })
})

test('the broker begins a trace for a message without one, and the consumer finds it in the headers', async () => {
  const { cluster, client, told } = await traced(1)
  client.publish(1, 'q', 'hello')
  const { got } = await take(cluster, 'a')
  expect(told()).toEqual(['b publish q', 'a wait q'])
  const [publish, wait] = cluster.spans
  expect(publish).toMatchObject({ parentId: undefined, kind: 'producer' })
  expect(wait).toMatchObject({ parentId: publish?.spanId, traceId: publish?.traceId })
  expect(header(got, 'traceparent')).toBe(`00-${publish?.traceId}-${publish?.spanId}-01`)
  expect(got.body.toString()).toBe('hello')
})

test('what a client has not sampled is not traced, whatever the rate', async () => {
  const { cluster, client } = await traced(1)
  send(client, sampled('00'))
  const { got } = await take(cluster, 'a')
  expect([header(got, 'traceparent'), cluster.spans]).toEqual([sampled('00').traceparent, []])
})

test.each([
  ['no text', 'none'],
  ['zeros', `00-${'0'.repeat(32)}-${PARENT}-01`],
  ['a version that is none', `ff-${TRACE}-${PARENT}-01`],
  ['capitals', `00-${TRACE.toUpperCase()}-${PARENT}-01`],
  ['too long', `00-${TRACE}-${PARENT}-01-more`],
])('a traceparent that is %s counts as none', async (_, traceparent) => {
  const { cluster, client } = await traced(1)
  send(client, { traceparent, tracestate: 'vendor=1', other: 'kept' })
  const { got } = await take(cluster, 'a')
  expect(cluster.spans[0]).toMatchObject({ parentId: undefined, traceState: '' })
  expect(header(got, 'traceparent')).toContain(cluster.spans[0]?.traceId)
  expect([header(got, 'tracestate'), header(got, 'other')]).toEqual([undefined, 'kept'])
})

test('of messages without a trace as many are traced as the rate says, each from end to end or not at all', async () => {
  const { cluster, client, told } = await traced()
  for (let i = 0; i < 1_000; i += 1) client.publish(1, 'q', 'hello')
  await client.call(1, consumeOf('q', '', { noAck: true }))
  await cluster.quiet()
  const count = (text: string) => told().filter((one) => one === text).length
  expect(count('b publish q')).toBeGreaterThan(150)
  expect(count('b publish q')).toBeLessThan(250)
  expect([count('a wait q'), count('a deliver q: acknowledged')]).toEqual([count('b publish q'), count('b publish q')])
})

test('a message that comes back waits and is delivered once more, and its dead letter goes on in the same trace', async () => {
  const { cluster, client, owner, told } = await traced(0, { 'x-dead-letter-exchange': 'amq.fanout' })
  await owner.declareQueue(1, 'dead', { arguments: plainToTable({ 'x-trace-sampling-rate': 0 }) })
  await owner.call(1, bindOf('dead', 'amq.fanout', ''))
  send(client, sampled())
  const { consumer } = await take(cluster, 'c')
  consumer.send(1, { kind: 'basic.reject', deliveryTag: 1, requeue: true })
  await cluster.quiet()
  consumer.send(1, { kind: 'basic.reject', deliveryTag: 2, requeue: false })
  await cluster.quiet()
  await owner.call(1, { kind: 'basic.get', queue: 'dead', noAck: true })
  expect(told()).toEqual([
    ...['b publish q', 'a wait q', 'a deliver q: requeued', 'a wait q', 'a deliver q: rejected'],
    ...['a wait dead', 'a deliver dead: acknowledged'],
  ])
  expect(cluster.spans.every(({ traceId }) => traceId === TRACE)).toBe(true)
})

test('a message that expires has waited in vain', async () => {
  const { cluster, client, told } = await traced(0, { 'x-message-ttl': 100 })
  send(client, sampled())
  await cluster.pass(1_000)
  expect(told()).toEqual(['b publish q', 'a wait q: expired'])
})

test('a publish that is refused is told as a fault', async () => {
  const { cluster, client } = await traced(1, { 'x-max-length': 0, 'x-overflow': 'reject-publish' })
  await client.call(1, { kind: 'confirm.select', noWait: false })
  client.publish(1, 'q', 'hello')
  expect(await client.kinds()).toEqual(['basic.nack'])
  expect(cluster.spans).toMatchObject([{ name: 'publish q', problem: 'not every queue has taken the message' }])
})

test('a policy begins and ends it for queues in use, and others have none', async () => {
  const { cluster, client, owner, told } = await traced()
  await owner.declareQueue(1, 'plain')
  const publish = async () => {
    client.publish(1, 'plain', 'hello', { properties: { headers: [{ name: 'n', value: longstr('1') }] } })
    await cluster.quiet()
  }
  await owner.call(1, consumeOf('plain'))
  await publish()
  expect(told()).toEqual([])
  const policy = { vhost, name: 'traced' as PolicyName }
  await cluster.commit({
    kind: 'setPolicy',
    ...policy,
    pattern: '^plain$',
    applyTo: 'queues',
    priority: 0,
    definition: '{"trace-sampling-rate":1}',
  })
  await publish()
  expect(told()).toEqual(['b publish plain', 'a wait plain'])
  await cluster.commit({ kind: 'clearPolicy', ...policy })
  await publish()
  expect(told()).toEqual(['b publish plain', 'a wait plain', 'a deliver plain: not traced any more'])
})

test('a delayed message is sampled at the rate of the queue that it is bound for', async () => {
  const { cluster, client, told } = await traced(1)
  const declared = plainToTable({ 'x-delayed-type': 'fanout' })
  await client.call(1, exchangeDeclare('later', 'x-delayed-message', { durable: true, arguments: declared }))
  await client.call(1, bindOf('q', 'later', ''))
  send(client, { 'x-delay': '100' }, 'later')
  await cluster.quiet()
  expect(told()).toEqual([expect.stringContaining('b publish')])
  await cluster.pass(1_000)
  const { got } = await take(cluster, 'c')
  expect(header(got, 'traceparent')).toContain(cluster.spans[0]?.traceId)
})
