import { expect, test } from 'vitest'
import { connect } from '../../test-support/connect.ts'
import { attached, fieldList, Q, singleNode } from '../../test-support/single-node.ts'
import { described, symbol, symbolMap, symbols, typed } from '../../test-support/test-client.ts'

const NO_LOCAL = { 7: symbolMap({ local: described('apache.org:no-local-filter:list') }) }
const DURABLE = { 1: 2, 2: symbol('never') }
const SHARED = { 10: symbols('shared') }

const subscribe = (client, fields, name = 's') => client.receiver(fieldList({ 0: 'topic://t', ...fields }), { 0: name })

test.each([
  [
    'a durable terminus without a capability',
    { ...DURABLE, 0: '/topic/t' },
    { durable: false, exclusiveOwner: expect.anything() },
  ],
  ['a shared durable terminus', { ...DURABLE, ...SHARED, 0: '/topic/t' }, { durable: true, arguments: [] }],
  ['a shared terminus', SHARED, { autoDelete: true, arguments: [{ name: 'x-expires' }] }],
])('%s gets a queue of the matching lifetime', async (_, fields, queue) => {
  const { client, queues } = await singleNode()

  await attached(client, subscribe(client, fields))

  expect(queues().find(({ name }) => name !== 'q')).toMatchObject(queue)
})

test.each([
  ['topic://a.>', 1],
  ['/topic/a.>', 0],
])('a subscription to %s gets %i messages for a.b', async (address, count) => {
  const { client } = await singleNode()
  client.flow(client.receiver(address), 1)

  client.send(client.sender('topic://a.b'), 'm')
  await client.read()

  expect(client.messages).toHaveLength(count)
})

test('an unshared subscription is identified by its container and its whole link name', async () => {
  const { cluster, client } = await singleNode()
  const other = await connect(cluster, 'a', { open: { 0: 'other' } })
  const fields = { ...DURABLE, 10: symbols('global') }
  await attached(other, subscribe(other, fields, 's|1'))

  for (const name of ['s|1', 's|2', 's|1']) subscribe(client, fields, name)

  expect(await client.events()).toEqual(['attached', 'attached', 'refused', 'detached amqp:resource-locked'])
})

test.each([
  [SHARED, 'detached'],
  [{ ...SHARED, ...DURABLE }, 'detached amqp:resource-locked'],
])('closing one of two links leaves their shared subscription in place (%#)', async (fields, answer) => {
  const { client, queues } = await singleNode()
  for (const name of ['s|1', 's|2']) subscribe(client, fields, name)
  expect(await client.events()).toEqual(['attached', 'attached'])

  client.detach(0)

  expect(await client.events()).toEqual([answer])
  expect(queues()).toHaveLength(2)
})

test("a durable subscription survives the client's answer to a link error", async () => {
  const { client, queues } = await singleNode()
  client.flow(client.receiver(fieldList({ 0: 'topic://t', ...DURABLE }), { 10: typed('ulong', 1) }), 1)
  client.send(client.sender('topic://t'), 'too large')
  expect(await client.events()).toContain('detached amqp:link:message-size-exceeded')

  client.detach(0)
  await client.read()

  expect(queues()).toHaveLength(2)
})

test.each([
  [NO_LOCAL, ['other']],
  [{}, []],
])('a durable subscription with no-local is resumed only with no-local (%#)', async (filter, bodies) => {
  const login = { open: { 0: 'c'.repeat(100) } }
  const { cluster, client, admin } = await singleNode({ login })
  client.detach(await attached(client, subscribe(client, { ...DURABLE, ...NO_LOCAL })), false)
  const later = await connect(cluster, 'a', login)
  client.send(client.sender('/exchanges/amq.topic/t'), 'own')
  later.send(later.sender('topic://t'), 'own, from another connection')
  admin.send(admin.sender('topic://t'), 'other')
  await admin.read()

  client.flow(subscribe(client, { ...DURABLE, ...filter }), 5)
  await client.read()

  expect(client.messages.map(({ data }) => data)).toEqual(bodies)
})

test("a durable subscription uses an operator's queue of its name, with that queue's settings", async () => {
  const { client, admin, queues } = await singleNode()
  const first = await attached(client, subscribe(client, DURABLE))
  const path = `/queues/${encodeURIComponent(queues().find(({ name }) => name !== 'q').name)}`
  client.detach(first)
  await client.events()
  await admin.manage('PUT', path, { arguments: { 'x-max-length': 5 } })

  subscribe(client, DURABLE)

  expect(await client.events()).toEqual(['attached'])
  expect((await admin.manage('GET', path))[1].arguments).toMatchObject({ 'x-max-length': 5 })
})

test('a consumer of a JMS queue may ask for no-local', async () => {
  const { client } = await singleNode()

  subscribe(client, { ...NO_LOCAL, 0: 'q', 10: symbols('queue') })

  expect(await client.events()).toEqual(['attached'])
})

test('a stream delivers a republished message with its new offset, also to a source that asks for copies', async () => {
  const { client, fill } = await singleNode({ queueArguments: { 'x-queue-type': 'stream' } })
  const data = 'x'.repeat(70_000)
  client.flow(client.receiver(fieldList({ 0: Q, 6: symbol('copy') })), 1)
  await client.read()

  await fill({ header: [true], annotations: { 'x-stream-offset': 9 }, data })
  await client.read()

  expect(client.messages).toMatchObject([{ annotations: { 'x-stream-offset': 0 }, data }])
  expect(client.messages[0].header[0], 'durable').toBe(true)
})
