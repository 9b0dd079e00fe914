/** What clients see while their node, or the node of their queue, is declared unreachable and returns. */
import { plainToTable } from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { consumeOf, type TestClient } from '../../../test-support/test-client.ts'

const [a, b, c] = ['a' as NodeId, 'b' as NodeId, 'c' as NodeId]
const FLAGS = { durable: false, exclusive: false, autoDelete: false }
const PERIOD = { node: a, incarnation: 1, returns: 0 }

const declareOf = (queue: string, passive = false) =>
  ({ kind: 'queue.declare', queue, ...FLAGS, passive, noWait: false, arguments: [] }) as const
const goAbsent = (cluster: BrokerCluster) => cluster.commit({ kind: 'nodeUnreachable', ...PERIOD } as never)
const comeBack = (cluster: BrokerCluster) => cluster.commit({ kind: 'nodeReturned', ...PERIOD } as never)

async function clientOf(cluster: BrokerCluster, node: NodeId): Promise<TestClient> {
  const client = await cluster.open(node)
  await client.channel(1)
  return client
}

async function withQueue(
  leader: NodeId,
  mirrors: readonly NodeId[] = [],
  table = {},
  flags = FLAGS,
): Promise<BrokerCluster> {
  const cluster = await BrokerCluster.open([a, b, c])
  const queue = { vhost: '/', name: 'q', ...flags, serverNamed: false, arguments: plainToTable(table) }
  await cluster.commit({ kind: 'declareQueue', ...queue, leader, mirrors } as never)
  return cluster
}

const SINGLE = { 'x-single-active-consumer': true }

test.each<[string, boolean, NodeId, readonly NodeId[], object]>([
  ['an unreplicated queue of its node', true, a, [], {}],
  ['an unreplicated queue of its node with a single active consumer', true, a, [], SINGLE],
  ['a replicated queue of another node', true, b, [a], {}],
  ['a replicated queue that its node has led', false, a, [b], {}],
  ['a queue of another node with a single active consumer', false, b, [], SINGLE],
  ['a queue of another node with message groups', false, b, [], { 'x-message-group-key': 'group' }],
])('a consumer of %s continues after an absence: %s (ABSENCE-6)', async (_title, continues, leader, mirrors, table) => {
  const cluster = await withQueue(leader, mirrors, table)
  const consumer = await clientOf(cluster, a)
  consumer.send(1, consumeOf('q', 't'))
  await consumer.all()
  await goAbsent(cluster)
  await comeBack(cluster)
  await cluster.pass(1000)

  const publisher = await clientOf(cluster, c)
  publisher.publish(1, 'q', 'after')
  await publisher.all()
  expect((await consumer.kinds()).includes('basic.deliver')).toBe(continues)
  expect(cluster.node(a).broker.connectionCount).toBe(continues ? 1 : 0)
})

test("a client with an unacknowledged delivery of another node's queue is closed (ABSENCE-6)", async () => {
  const cluster = await withQueue(b)
  const consumer = await clientOf(cluster, a)
  consumer.send(1, consumeOf('q', 't'))
  consumer.publish(1, 'q', 'before')
  await cluster.pass(1000)
  expect(await consumer.kinds()).toContain('basic.deliver')
  await goAbsent(cluster)
  expect(cluster.node(a).broker.connectionCount).toBe(0)
})

test('for clients of other nodes, an auto-delete queue of an unreachable node does not exist', async () => {
  const cluster = await withQueue(a, [], {}, { ...FLAGS, autoDelete: true })
  await goAbsent(cluster)
  const [asking, declaring] = [await clientOf(cluster, b), await clientOf(cluster, b)]
  asking.send(1, declareOf('q', true))
  expect(await asking.all()).toMatchObject([{ method: { replyText: "NOT_FOUND - no queue 'q' in vhost '/'" } }])
  declaring.send(1, declareOf('q'), consumeOf('q', 't'))
  expect(await declaring.kinds()).toEqual(['queue.declare-ok', 'basic.consume-ok'])
})

test('a transient queue that is deleted during an absence does not return with its node', async () => {
  const cluster = await withQueue(a)
  await goAbsent(cluster)
  const client = await clientOf(cluster, b)
  client.send(1, { kind: 'queue.delete', queue: 'q', ifUnused: false, ifEmpty: false, noWait: false })
  expect(await client.kinds()).toEqual(['queue.delete-ok'])
  await comeBack(cluster)
  expect([...cluster.node(a).metadata.current.queues()]).toEqual([])
})
