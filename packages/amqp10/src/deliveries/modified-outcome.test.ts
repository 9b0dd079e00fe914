/** The annotations of the outcome `modified`, as `requeue(annotations)` and `discard(annotations)` of RabbitMQ's clients send them. */
import { annotationsProblem, symbolValue, writeValue } from '@warren/amqp10-codec'
import { ByteWriter, plainToTable, tableLookup } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { bindOf, exchangeDeclare, queueDeclare } from '../../../amqp/test-support/test-client.ts'
import { declareMirrored, failNodeA } from '../../../session/test-support/test-channel.ts'
import { connect } from '../../test-support/connect.ts'
import { described, symbolMap, typed } from '../../test-support/test-client.ts'

const Q = '/queues/q'
const DECLARED = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }
const MESSAGE = {
  header: [true],
  annotations: { 'x-kept': 'k', 'x-opt-reason': 'none' },
  properties: ['id'],
  data: 'm',
  footer: symbolMap({ 'x-f': 1 }),
}
const modified = (annotations, isUndeliverable = false) =>
  described('modified', [true, isUndeliverable, symbolMap(annotations)])

async function start(node, names = ['a', 'b', 'c']) {
  const cluster = await BrokerCluster.open(names)
  const client = await connect(cluster, node)
  if (names.length > 1) await declareMirrored(cluster, 'q', DECLARED)
  else await client.manage('PUT', Q, { arguments: { ...DECLARED, 'x-queue-type': 'quorum' } })
  await client.manage('PUT', '/queues/dead', {})
  const sender = client.sender(Q)
  client.send(sender, MESSAGE)
  client.flow(client.receiver(Q), 10)
  await client.events()
  const dispose = (state) => {
    client.dispose(client.messages.at(-1).id, state)
    return client.events()
  }
  return { cluster, client, sender, dispose }
}

const notesOn = (cluster, node) => {
  const { broker, metadata } = cluster.node(node)
  return broker.directory.get(metadata.current.queue('/', 'q')).awake().notes.startingWith('annotations')
}

test.each(['a', 'c'])(
  'annotations from node %s accumulate, and reach both protocols after dead-lettering',
  async (node) => {
    const { cluster, client, dispose } = await start(node)
    const time = typed('timestamp', 1_234)
    expect(await dispose(modified({ 'x-opt-reason': 'first', 'x-opt-time': time }))).toEqual(['message m'])
    expect(await dispose('released')).toEqual(['message m'])
    expect(await dispose(modified({ 'x-opt-reason': 'second' }, true))).toEqual([])
    const dead = client.receiver('/queues/dead')
    client.flow(dead, 1)
    await client.events()
    expect(client.messages.map(({ annotations }) => annotations)).toMatchObject([
      { 'x-kept': 'k', 'x-opt-reason': 'none' },
      { 'x-kept': 'k', 'x-opt-reason': 'first', 'x-opt-time': 1_234 },
      { 'x-kept': 'k', 'x-opt-reason': 'first', 'x-opt-time': 1_234 },
      { 'x-kept': 'k', 'x-opt-reason': 'second', 'x-opt-time': 1_234, 'x-first-death-reason': 'rejected' },
    ])
    expect(new Set(client.messages.map(({ bare }) => bare.toString('hex'))).size).toBe(1)
    expect(notesOn(cluster, 'a')).toEqual([])
    client.detach(dead)
    const other = await cluster.open('b')
    await other.channel()
    const { properties } = await other.call(1, { kind: 'basic.get', queue: 'dead', noAck: true })
    expect(tableLookup(properties.headers, 'x-opt-reason')).toEqual({ type: 'longstr', value: 'second' })
  },
)

test('a message from AMQP 0-9-1 is annotated too', async () => {
  const { cluster, client, dispose } = await start('c')
  await dispose('accepted')
  const other = await cluster.open('b')
  await other.channel()
  other.publish(1, 'q', 'other')
  await client.events()
  expect(await dispose(modified({ 'x-opt-reason': 'first' }))).toEqual(['message other'])
  expect(client.messages.at(-1).annotations).toMatchObject({ 'x-opt-reason': 'first' })
})

test('annotations survive a failover', async () => {
  const { cluster, client, dispose } = await start('a')
  await dispose(modified({ 'x-opt-reason': 'first' }))
  client.disconnect()
  await failNodeA(cluster)
  const later = await connect(cluster, 'c')
  later.flow(later.receiver(Q), 1)
  await later.events()
  expect(later.messages).toMatchObject([{ annotations: { 'x-opt-reason': 'first' } }])
  later.dispose(0)
  await later.events()
  expect(notesOn(cluster, 'b')).toEqual([])
})

test('annotations survive a restart, beside the delivery count', async () => {
  const { cluster, dispose } = await start('a', ['a'])
  await dispose(modified({ 'x-opt-reason': 'first' }))
  await cluster.restart()
  const later = await connect(cluster)
  later.flow(later.receiver(Q), 1)
  await later.events()
  expect(later.messages[0].annotations['x-opt-reason']).toBe('first')
  expect(later.messages[0].header[4]).toBeGreaterThan(0)
})

test.each([
  [false, 'first'],
  [true, 'none'],
])('a transaction that is discharged with fail=%s leaves the annotation %s', async (fail, reason) => {
  const { client, dispose } = await start('c')
  const coordinator = client.sender(described('coordinator'))
  client.send(coordinator, { value: described('declare') })
  await client.events()
  const id = Buffer.from(client.frames.findLast(({ name }) => name === 'disposition').fields[4].declared[0], 'latin1')
  await dispose(described('transactionalState', [id, modified({ 'x-opt-reason': 'first' })]))
  client.send(coordinator, { value: described('discharge', [id, fail]) })
  await client.events()
  expect(client.messages[1].annotations['x-opt-reason']).toBe(reason)
})

test('a commit that fails adds no annotations', async () => {
  const { cluster, client, dispose } = await start('c')
  await declareMirrored(cluster, 'full', { 'x-max-length': 0, 'x-overflow': 'reject-publish' })
  const [coordinator, sender] = [client.sender(described('coordinator')), client.sender('/queues/full')]
  client.send(coordinator, { value: described('declare') })
  await client.events()
  const id = Buffer.from(client.frames.findLast(({ name }) => name === 'disposition').fields[4].declared[0], 'latin1')
  client.send(sender, MESSAGE, { 7: described('transactionalState', [id]) })
  await dispose(described('transactionalState', [id, modified({ 'x-opt-reason': 'first' })]))
  client.send(coordinator, { value: described('discharge', [id, false]) })
  expect(await client.events()).toEqual([expect.stringContaining('transaction:rollback'), 'message m'])
  expect(client.messages[1].annotations['x-opt-reason']).toBe('none')
})

test('a disposition whose last id precedes its first settles nothing', async () => {
  const { client } = await start('a', ['a'])
  client.dispose(0, 'rejected', { last: 2 ** 32 - 1 })
  await client.events()
  expect((await client.manage('GET', '/queues/dead'))[1].message_count).toBe(0)
})

test('a consumer cannot add its message to a transaction of the dead-letter exchange', async () => {
  const cluster = await BrokerCluster.open(['a'])
  const owner = await cluster.open('a')
  await owner.channel()
  const settings = plainToTable({ 'x-transactional-type': 'fanout', 'x-check-queue': 'checks' })
  await owner.call(1, exchangeDeclare('tx', 'x-transactional', { durable: true, arguments: settings }))
  await owner.call(1, queueDeclare('q', { arguments: plainToTable({ 'x-dead-letter-exchange': 'tx' }) }))
  await owner.call(1, queueDeclare('committed'))
  await owner.call(1, bindOf('committed', 'tx', ''))
  const publish = (body, headers) =>
    owner.publish(1, '', body, { exchange: 'tx', properties: { headers: plainToTable(headers) } })
  publish('own', { 'x-transaction-id': 'a' })
  publish('', { 'x-transaction-id': 'a', 'x-transaction-outcome': 'commit' })
  owner.publish(1, 'q', 'foreign')
  const client = await connect(cluster)
  client.flow(client.receiver(Q), 1)
  await client.events()
  client.dispose(0, modified({ 'x-transaction-id': 'a' }, true))
  await client.events()
  expect((await client.manage('GET', '/queues/committed'))[1].message_count).toBe(1)
})

test.each([
  ...['x-transaction-outcome', 'x-transaction-sequence', 'x-check-count', 'x-deduplication-header', 'x-cache-ttl'],
  ...['x-moved', 'x-original-exchange', 'x-deliver-at', 'x-stream-key', 'x-stream-filter-value', 'x-received-from'],
  ...['x-bound-from', 'x-shovelled', 'x-recent-history-no-store', 'x-mqtt-expires-at', 'x-reply-to-topic'],
])('%s is reserved, because the broker acts on it', (name) => {
  const encoded = new ByteWriter()
  writeValue(encoded, { type: 'map', value: [[symbolValue(name), symbolValue('value')]] })
  expect(annotationsProblem(encoded.toBuffer())).toBe(`the key '${name}' is reserved`)
})

test.each([
  ['a key without x-', { key: 1 }],
  ['more routing keys', { 'x-cc': ['secret'] }],
  ['a death record', { 'x-death': [] }],
  ['too many bytes', { 'x-a': 'x'.repeat(8_192) }],
])('an outcome with %s is applied without its annotations, and ends the link', async (_name, annotations) => {
  const { client, dispose } = await start('a', ['a'])
  expect(await dispose(modified(annotations, true))).toEqual(['detached amqp:invalid-field'])
  expect((await client.manage('GET', '/queues/dead'))[1].message_count).toBe(1)
})

/** Delivers further messages, so that the client has `count` unsettled ones. */
async function deliverMore({ client, sender }, count) {
  for (let sent = 1; sent < count; sent += 1) client.send(sender, MESSAGE)
  await client.events()
  client.flow(client.receiver(Q), count)
  await client.events()
}

test('the outcomes in a transaction are charged, and annotations beyond the share fail its commit', async () => {
  const started = await start('a', ['a'])
  const { cluster, client } = started
  const { memory } = cluster.node('a').broker
  memory.setLimit('transaction', 100_000)
  await deliverMore(started, 40)
  const coordinator = client.sender(described('coordinator'))
  client.send(coordinator, { value: described('declare') })
  await client.events()
  const id = Buffer.from(client.frames.findLast(({ name }) => name === 'disposition').fields[4].declared[0], 'latin1')
  client.dispose(client.messages[0].id, described('transactionalState', [id, described('accepted')]))
  await client.events()
  expect(memory.shares.transaction.bytes).toBeGreaterThan(0)
  const state = described('transactionalState', [id, modified({ 'x-a': 'x'.repeat(8_000) })])
  for (const delivery of client.messages.slice(1)) client.dispose(delivery.id, state)
  await client.events()
  expect(memory.shares.transaction.bytes).toBeGreaterThan(100_000)
  expect(memory.shares.transaction.bytes).toBeLessThan(120_000)
  client.send(coordinator, { value: described('discharge', [id, false]) })
  expect((await client.events()).join()).toContain('transaction:rollback')
  expect([memory.shares.transaction.bytes, notesOn(cluster, 'a')]).toEqual([0, []])
})

test('the annotations of all queues share a part of the memory, until their messages or queues are gone', async () => {
  const started = await start('a', ['a'])
  const { cluster, client } = started
  const { memory } = cluster.node('a').broker
  memory.setLimit('annotations', 25_000)
  await deliverMore(started, 4)
  client.dispose(client.messages[0].id, modified({ 'x-a': 'x'.repeat(8_000) }), { last: client.messages[3].id })
  await client.events()
  const { bytes } = memory.shares.annotations
  expect(notesOn(cluster, 'a')).toHaveLength(2)
  client.dispose(client.messages.find(({ annotations }) => 'x-a' in annotations).id)
  await client.events()
  expect(memory.shares.annotations.bytes).toBe(bytes / 2)
  await cluster.restart()
  const later = await connect(cluster)
  const { annotations } = cluster.node('a').broker.memory.shares
  expect(annotations.bytes).toBe(bytes / 2)
  await later.manage('DELETE', Q)
  expect(annotations.bytes).toBe(0)
})

test('annotations that wait for another node are bounded, and their outcomes still apply', async () => {
  const started = await start('c')
  const { cluster, client } = started
  await deliverMore(started, 4_400)
  const first = client.messages[0].id
  for (let id = first; id < first + 4_400; id += 1_100)
    client.dispose(id, modified({ 'x-a': 'x'.repeat(8_000) }, true), { last: id + 1_099 })
  await cluster.quiet()
  expect(cluster.node('c').logLines.filter((line) => line.includes('too many annotations are waiting'))).toHaveLength(1)
  expect((await client.manage('GET', '/queues/dead'))[1].message_count).toBe(4_400)
})
