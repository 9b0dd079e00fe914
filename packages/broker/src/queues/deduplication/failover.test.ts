/** Ids outlive the leader of their queue, whichever node a client publishes at. */
import { plainToTable } from '@warren/codec'
import { type Incarnation, type NodeId, present, type QueueName, type VhostName } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../../amqp/test-support/broker-cluster.ts'
import { queueDeclare, type TestClient } from '../../../../amqp/test-support/test-client.ts'

const QUEUE = { vhost: '/' as VhostName, name: 'q' as QueueName, durable: true, autoDelete: false, exclusive: false }
const [a, b, c] = ['a' as NodeId, 'b' as NodeId, 'c' as NodeId]

async function clientOf(cluster: BrokerCluster, node: string): Promise<TestClient> {
  const client = await cluster.open(node)
  await client.channel(1)
  client.send(1, { kind: 'confirm.select', noWait: true })
  return client
}

/** What the broker answered to a publish with that id. */
async function publish(client: TestClient, id: string): Promise<string> {
  const headers = plainToTable({ 'x-deduplication-header': id })
  client.publish(1, 'q', id, { properties: { deliveryMode: 2, headers } })
  return (await client.all()).map(({ method }) => method.kind).join()
}

test.each([
  ['while its message waits', { 'x-message-deduplication': true }],
  ['for a time', { 'x-message-deduplication': true, 'x-cache-ttl': 600_000 }],
])('an id is taken once %s, from every node, after a failover', async (_name, declared) => {
  const cluster = await BrokerCluster.open([a, b, c])
  const declaration = { kind: 'declareQueue', ...QUEUE, serverNamed: false, leader: a, mirrors: [b] } as const
  await cluster.commit({ ...declaration, arguments: plainToTable(declared) })
  const [first, other] = [await clientOf(cluster, a), await clientOf(cluster, c)]
  expect(await publish(first, 'one')).toBe('basic.ack')
  expect(await publish(other, 'one')).toBe('basic.ack')
  expect(await publish(other, 'two')).toBe('basic.ack')
  for (const node of [b, c]) cluster.network.break(a, node)
  await cluster.quiet()
  cluster.node(a).metadata.isLagging = true
  // Nobody has answered yet: the client gives up waiting, and publishes again.
  other.publish(1, 'q', 'three', {
    properties: { deliveryMode: 2, headers: plainToTable({ 'x-deduplication-header': 'three' }) },
  })
  await cluster.commit({ kind: 'nodeDown', node: a, incarnation: 1 as Incarnation })
  await cluster.pass(1000)
  expect((await other.all()).map(({ method }) => method.kind)).toEqual(['basic.ack'])
  const late = await clientOf(cluster, b)
  for (const id of ['one', 'two', 'three', 'four']) expect(await publish(late, id)).toBe('basic.ack')
  expect((await late.call(1, queueDeclare('q', { passive: true }))).method).toMatchObject({ messageCount: 4 })
})

/** Queue `q` on `a` with a mirror on `b`. The lane breaks while `lost` is under way, and a new replication session begins. */
async function reopenedWithoutMessage(): Promise<BrokerCluster> {
  const cluster = await BrokerCluster.open([a, b, c])
  const declared = plainToTable({ 'x-message-deduplication': true, 'x-cache-ttl': 600_000 })
  await cluster.commit({
    kind: 'declareQueue',
    ...QUEUE,
    serverNamed: false,
    leader: a,
    mirrors: [b],
    arguments: declared,
  })
  const client = await clientOf(cluster, a)
  expect(await publish(client, 'earlier')).toBe('basic.ack')
  cluster.network.break(a, b)
  expect(await publish(client, 'lost')).toBe('')
  cluster.network.connect(a, b)
  const [record] = cluster.node(b).metadata.current.queues(QUEUE.vhost)
  const replica = record && cluster.node(b).broker.directory.replica(record.uid)
  vi.spyOn(present(replica), 'wouldGetGap').mockReturnValue(false) // As if the session could not be deferred (DEFERRED-2).
  const session = replica?.session
  while (replica?.session === session) await cluster.step()
  cluster.network.port(a).hold(b)
  expect(replica?.size).toBe(1)
  return cluster
}

test.each([
  ['before', false],
  ['after', true],
])('a retry is in the queue once if the mirror is promoted %s it has the message', async (_name, shouldSync) => {
  const cluster = await reopenedWithoutMessage()
  if (shouldSync) cluster.network.port(a).release(b)
  await cluster.quiet()
  for (const node of [b, c]) cluster.network.break(a, node)
  cluster.node(a).metadata.isLagging = true
  await cluster.commit({ kind: 'nodeDown', node: a, incarnation: 1 as Incarnation })
  const client = await clientOf(cluster, b)
  for (const id of ['earlier', 'lost']) expect(await publish(client, id)).toBe('basic.ack')
  expect((await client.call(1, queueDeclare('q', { passive: true }))).method).toMatchObject({ messageCount: 2 })
})

test('a consumed message is not stored again after two failovers, if the first new leader still had it', async () => {
  const cluster = await BrokerCluster.open([a, b, c])
  const declaration = { kind: 'declareQueue', ...QUEUE, serverNamed: false, leader: a, mirrors: [b, c] } as const
  const declared = plainToTable({ 'x-message-deduplication': true, 'x-cache-ttl': 600_000 })
  await cluster.commit({ ...declaration, arguments: declared })
  const [record] = cluster.node(c).metadata.current.queues(QUEUE.vhost)
  const replica = present(cluster.node(c).broker.directory.replica(present(record).uid))
  const first = await clientOf(cluster, a)
  expect(await publish(first, 'one')).toBe('basic.ack')
  await first.call(1, { kind: 'basic.get', queue: 'q', noAck: false })

  cluster.network.break(a, b)
  first.send(1, { kind: 'basic.ack', deliveryTag: 1, multiple: false })
  await cluster.pass(100)
  expect(replica.size, 'only c has received the acknowledgement').toBe(0)

  vi.spyOn(replica, 'wouldGetGap').mockReturnValue(false) // As if the session could not be deferred (DEFERRED-2).
  // `b` is promoted and starts a replication session, but fails before it has sent the message to `c`.
  cluster.network.break(a, c)
  cluster.network.port(c).hold(b)
  cluster.node(a).metadata.isLagging = true
  await cluster.commit({ kind: 'nodeDown', node: a, incarnation: 1 as Incarnation })
  await cluster.quiet()
  expect(replica.leader).toBe(b)
  expect(replica.size, 'c lacks the message').toBe(0)
  cluster.network.break(b, c)
  cluster.node(b).metadata.isLagging = true
  await cluster.commit({ kind: 'nodeDown', node: b, incarnation: 1 as Incarnation })

  const last = await clientOf(cluster, c)
  expect(await publish(last, 'one')).toBe('basic.ack')
  expect((await last.call(1, queueDeclare('q', { passive: true }))).method).toMatchObject({ messageCount: 0 })
})

test.each([a, b, c])('a transaction at %s replaces the message that it acknowledges', async (node) => {
  const cluster = await BrokerCluster.open([a, b, c])
  const declared = plainToTable({ 'x-message-deduplication': true })
  await cluster.commit({
    kind: 'declareQueue',
    ...QUEUE,
    serverNamed: false,
    leader: a,
    mirrors: [b],
    arguments: declared,
  })
  const publisher = await clientOf(cluster, a)
  for (const id of ['one', 'two']) await publish(publisher, id)
  const client = await cluster.open(node)
  await client.channel(1)
  const get = async () => String((await client.call(1, { kind: 'basic.get', queue: 'q', noAck: false })).body)
  expect(await get()).toBe('one')
  await client.call(1, { kind: 'tx.select' })
  client.send(1, { kind: 'basic.ack', deliveryTag: 1, multiple: false })
  for (const id of ['one', 'one', 'two']) {
    client.publish(1, 'q', `new ${id}`, { properties: { headers: plainToTable({ 'x-deduplication-header': id }) } })
  }
  expect((await client.call(1, { kind: 'tx.commit' })).method.kind).toBe('tx.commit-ok')
  expect([await get(), await get(), await get()]).toEqual(['two', 'new one', ''])
})
