/** The memory that a node holds for the queues that other nodes lead is charged to their vhost. */
import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../../amqp/test-support/broker-cluster.ts'
import { consumeOf, queueDeclare } from '../../../../amqp/test-support/test-client.ts'
import { OPEN_QUEUE_BYTES } from '../leader/local-queues.ts'
import { OPEN_REPLICA_BYTES } from '../mirror/replica/replica-table.ts'

const IDLE_MS = 2_000

/** Node `a` leads the quorum queue `q`, which is dormant. The client is on `b`. */
async function start() {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'], { dormantAfterMs: IDLE_MS })
  const [declarer, client] = [await cluster.open('a'), await cluster.open('b')]
  for (const each of [declarer, client]) await each.channel(1)
  await declarer.call(1, queueDeclare('q', { durable: true, arguments: plainToTable({ 'x-queue-type': 'quorum' }) }))
  await cluster.pass(IDLE_MS)

  const charges = (use, nodes = ['a', 'b', 'c']) =>
    nodes.map((node) => cluster.node(node).broker.memory.vhost('/').bytes[use])
  const deleteQueue = async () => {
    await client.call(1, { kind: 'queue.delete', queue: 'q', ifUnused: false, ifEmpty: false, noWait: false })
    await cluster.pass(6_000)
  }
  return { cluster, client, charges, deleteQueue }
}

test('a replica is charged until it falls asleep', async () => {
  const { cluster, client, charges } = await start()
  client.publish(1, 'q', 'm')
  await cluster.quiet()
  expect(charges('queue')).toEqual([OPEN_QUEUE_BYTES, 0, 0])
  expect(charges('replica')).toEqual([0, OPEN_REPLICA_BYTES, OPEN_REPLICA_BYTES])

  await cluster.pass(2 * IDLE_MS)
  expect(charges('queue')).toEqual([0, 0, 0])
  expect(charges('replica')).toEqual([0, 0, 0])
})

test('a replica opens beyond the share, and its charge ends with its promotion or deletion', async () => {
  const { cluster, client, charges, deleteQueue } = await start()
  for (const node of ['b', 'c']) cluster.node(node).broker.memory.setLimit('replica', 0)
  await client.call(1, consumeOf('q', 'worker'))
  await cluster.pass(IDLE_MS)
  cluster.halt('a')
  await cluster.commit({ kind: 'nodeDown', node: 'a', incarnation: cluster.node('a').incarnation })
  await cluster.quiet()
  expect(charges('queue', ['b', 'c'])).toEqual([OPEN_QUEUE_BYTES, 0])
  expect(charges('replica', ['b', 'c'])).toEqual([0, OPEN_REPLICA_BYTES])

  await deleteQueue()
  expect(charges('queue', ['b', 'c'])).toEqual([0, 0])
  expect(charges('replica', ['b', 'c'])).toEqual([0, 0])
  expect(charges('remote', ['b', 'c']), 'the handle and the resend buffer').toEqual([0, 0])
})

test('the handle and the resend buffer of a remote queue are charged until it is deleted', async () => {
  const { cluster, client, charges, deleteQueue } = await start()
  client.publish(1, 'q', 'm')
  await cluster.pass(2 * IDLE_MS)
  expect(charges('remote')).toEqual([0, 1_800, 0])
  expect(charges('definition'), 'a broadcast must not use up the share of the definitions').toEqual([0, 0, 0])

  await deleteQueue()
  expect(charges('remote')).toEqual([0, 0, 0])
})

test('a replica that opens during an overrun does not prolong it (OPENING-5)', async () => {
  const { cluster, client, charges } = await start()
  const declarer = await cluster.open('c')
  await declarer.channel(1)
  await declarer.call(1, queueDeclare('r', { durable: true, arguments: plainToTable({ 'x-queue-type': 'quorum' }) }))
  await cluster.pass(2 * IDLE_MS)
  const { memory } = cluster.node('a').broker
  memory.setLimit('queue', OPEN_REPLICA_BYTES)

  client.publish(1, 'q', 'm')
  await client.call(1, consumeOf('r', 'worker'))
  await cluster.quiet()
  expect(memory.reviewQueueOverruns(), 'while q is open').toEqual(['/'])

  await cluster.pass(2 * IDLE_MS)
  expect(charges('replica', ['a']), 'the replica of r is open').toEqual([OPEN_REPLICA_BYTES])
  expect(memory.reviewQueueOverruns()).toEqual([])
})

/** Node `c` has the open replica of `q`, and leads the dormant quorum queue `r`. The client is on `c`. */
async function startWithOpenReplica() {
  const { cluster, client: consumer } = await start()
  await consumer.call(1, consumeOf('q', 'worker'))
  const client = await cluster.open('c')
  await client.channel(1)
  await client.call(1, queueDeclare('r', { durable: true, arguments: plainToTable({ 'x-queue-type': 'quorum' }) }))
  await cluster.pass(2 * IDLE_MS)
  return { cluster, client, memory: cluster.node('c').broker.memory }
}

test('an open replica keeps no publisher blocked (OPENING-4, OPENING-6)', async () => {
  const { cluster, client, memory } = await startWithOpenReplica()
  for (const use of ['queue', 'replica']) memory.setLimit(use, OPEN_REPLICA_BYTES)

  client.publish(1, 'r', 'm')
  await cluster.pass(2 * IDLE_MS)
  expect(client.transport.isPaused).toBe(false)
})

test('a consumer cannot wake a replicated queue while the share of the replicas is used up (OPENING-6)', async () => {
  const { cluster, client, memory } = await startWithOpenReplica()
  await client.call(1, queueDeclare('unreplicated', { durable: true }))
  await cluster.pass(2 * IDLE_MS)
  memory.setLimit('replica', OPEN_REPLICA_BYTES)
  expect((await client.call(1, consumeOf('unreplicated', 'other'))).method.kind).toBe('basic.consume-ok')

  const reply = await client.call(1, consumeOf('r', 'worker'))
  expect(reply.method.replyText).toContain('memory for open replicas')
})
