/** What a consumer sees while its queue passes to another leader. */
import type { Incarnation, NodeId, PolicyName, QueueName, QueueUid, VhostName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { passSlowly } from '../../../test-support/stalling-cluster.ts'
import { consumeOf, type Received, type TestClient } from '../../../test-support/test-client.ts'

const vhost = '/' as VhostName
const [a, b, c] = ['a' as NodeId, 'b' as NodeId, 'c' as NodeId]

interface Scene {
  readonly cluster: BrokerCluster
  readonly uid: QueueUid
}

/** Queue `q`, led by `a`. */
async function open(mirrors: readonly NodeId[], autoDelete = false): Promise<Scene> {
  const cluster = await BrokerCluster.open([a, b, c])
  await cluster.commit({
    kind: 'declareQueue',
    vhost,
    name: 'q' as QueueName,
    durable: true,
    autoDelete,
    exclusive: false,
    serverNamed: false,
    arguments: [],
    leader: a,
    mirrors,
  })
  const [queue] = cluster.node(a).metadata.current.queues(vhost)
  return { cluster, uid: queue?.uid as QueueUid } // Just declared.
}

async function clientOf(cluster: BrokerCluster, node: NodeId): Promise<TestClient> {
  const client = await cluster.open(node)
  await client.channel(1)
  return client
}

async function publish(cluster: BrokerCluster, count: number): Promise<string[]> {
  const client = await clientOf(cluster, b)
  const bodies = Array.from({ length: count }, (_, i) => `m${i}`)
  for (const body of bodies) client.publish(1, 'q', body)
  await client.all()
  return bodies
}

function shown(received: readonly Received[]): string[] {
  return received.map(({ method, body }) =>
    method.kind === 'basic.deliver' ? `${body}${method.redelivered ? '*' : ''}` : method.kind,
  )
}

const prefetch = (prefetchCount: number, global: boolean) =>
  ({ kind: 'basic.qos', prefetchSize: 0, prefetchCount, global }) as const

test.each([a, b, c])('a consumer at %s follows to a leader without mirrors', async (node) => {
  const { cluster } = await open([])
  const consumer = await clientOf(cluster, node)
  consumer.send(1, consumeOf('q', 't'))
  await consumer.all()
  await cluster.commit({
    kind: 'setPolicy',
    vhost,
    name: 'ha' as PolicyName,
    pattern: '',
    applyTo: 'queues',
    priority: 0,
    definition: '{"ha-mode":"nodes","ha-params":["rabbit@b"],"ha-sync-mode":"automatic"}',
  })
  await cluster.pass(10_000)
  expect([...cluster.node(a).metadata.current.queues(vhost)]).toMatchObject([{ leader: b, mirrors: [] }])
  const bodies = await publish(cluster, 1)
  expect(shown(await consumer.all())).toEqual(bodies)
})

test('a prefetch limit that is raised on the way holds at the next leader', async () => {
  const { cluster, uid } = await open([b])
  const consumer = await clientOf(cluster, c)
  consumer.send(1, prefetch(1, true), consumeOf('q', 't'))
  await consumer.all()
  cluster.network.port(b).hold(c)
  await cluster.commit({ kind: 'transferLeader', uid, to: b })
  await cluster.pass(1000)
  consumer.send(1, prefetch(10, true))
  expect(await consumer.kinds()).toEqual(['basic.qos-ok'])
  cluster.network.port(b).release(c)
  await cluster.pass(1000)
  const bodies = await publish(cluster, 4)
  expect(shown(await consumer.all())).toEqual(bodies)
})

/** What is under way to the leader then, and what becomes of it. */
const UNANSWERED = {
  'has passed the queue on': async ({ cluster, uid }: Scene) => {
    await cluster.commit({ kind: 'transferLeader', uid, to: b })
    await cluster.pass(1000)
    cluster.network.port(c).release(a)
  },
  'is declared down, and its lanes break later': async ({ cluster }: Scene) => {
    cluster.node(a).metadata.isLagging = true
    await cluster.commit({ kind: 'nodeDown', node: a, incarnation: 1 as Incarnation })
    await cluster.pass(1000)
    for (const other of [b, c]) cluster.network.break(other, a)
  },
}

test.each(Object.entries(UNANSWERED))('a consumer is taken once when the leader that was asked %s', async (_, pass) => {
  const scene = await open([b])
  const { cluster } = scene
  const consumer = await clientOf(cluster, c)
  cluster.network.port(c).hold(a)
  consumer.send(1, prefetch(2, false), consumeOf('q', 't'))
  expect(await consumer.kinds()).toEqual(['basic.qos-ok'])
  await pass(scene)
  await cluster.pass(1000)
  const bodies = await publish(cluster, 12)
  const seen: string[] = []
  for (let turn = 0; turn < 8; turn += 1) {
    seen.push(...shown(await consumer.all()))
    consumer.send(1, { kind: 'basic.ack', deliveryTag: 0, multiple: true })
  }
  expect(seen).toEqual(['basic.consume-ok', ...bodies])
})

test('an auto-delete queue outlives its consumers’ move, also if the old leader is the last to hear of it', async () => {
  const { cluster, uid } = await open([b], true)
  const consumer = await clientOf(cluster, c)
  consumer.send(1, consumeOf('q', 't'))
  await consumer.all()
  cluster.node(a).metadata.isLagging = true
  await cluster.commit({ kind: 'transferLeader', uid, to: b })
  await cluster.pass(100)
  cluster.node(a).metadata.isLagging = false
  await cluster.pass(1000)
  const bodies = await publish(cluster, 1)
  expect(shown(await consumer.all())).toEqual(bodies)
})

test('an auto-delete queue outlives a break of the lane to its consumers, and not the consumers', async () => {
  const { cluster } = await open([b], true)
  const consumer = await clientOf(cluster, c)
  consumer.send(1, consumeOf('q', 't'))
  await consumer.all()
  const queues = () => [...cluster.node(a).metadata.current.queues(vhost)]
  cluster.network.break(a, c)
  await cluster.pass(2_000)
  cluster.network.connect(a, c)
  await cluster.pass(20_000)
  expect(queues()).toHaveLength(1)
  const bodies = await publish(cluster, 1)
  expect(shown(await consumer.all())).toEqual(bodies)
  cluster.network.break(a, c)
  await passSlowly(cluster, 71_000)
  expect(queues()).toHaveLength(0)
})
