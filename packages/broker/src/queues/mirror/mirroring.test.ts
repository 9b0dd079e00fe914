/** Mirrored queues over whole brokers in memory: what is confirmed is at every replica in sync, and outlives the leader. */
import { plainToTable } from '@warren/codec'
import type { Incarnation, NodeId, PolicyName, QueueName, QueueUid, VhostName } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../../amqp/test-support/broker-cluster.ts'
import { consumeOf, queueDeclare, type Received, type TestClient } from '../../../../amqp/test-support/test-client.ts'
import { DROPPED_MAX } from '../../turn.ts'

const vhost = '/' as VhostName
const PERSISTENT = { properties: { deliveryMode: 2 } } as const

const FLAGS = { durable: true, autoDelete: false, exclusive: false, serverNamed: false } as const
const QUEUE = { kind: 'declareQueue', vhost, name: 'q' as QueueName, ...FLAGS } as const
const LOOK = { ...queueDeclare('q'), passive: true } as const

/** Queue `q`, led by `a`, mirrored by the others named. */
async function open(names: readonly string[], mirrors: readonly string[]): Promise<BrokerCluster> {
  const cluster = await BrokerCluster.open(names)
  await cluster.commit({ ...QUEUE, arguments: [], leader: 'a' as NodeId, mirrors: mirrors as NodeId[] })
  return cluster
}

/** A client of that node, confirming. */
async function clientOf(cluster: BrokerCluster, node: string): Promise<TestClient> {
  const client = await cluster.open(node)
  await client.channel(1)
  client.send(1, { kind: 'confirm.select', noWait: true })
  return client
}

/** The node is gone for all others, who decide so. */
async function kill(cluster: BrokerCluster, node: string, others: readonly string[]): Promise<void> {
  for (const other of others) cluster.network.break(node as NodeId, other as NodeId)
  await cluster.quiet()
  cluster.node(node).metadata.isLagging = true
  await cluster.commit({ kind: 'nodeDown', node: node as NodeId, incarnation: 1 as Incarnation })
  await cluster.pass(1000)
}

function shown(received: readonly Received[]): string[] {
  return received.map(({ method, body }) => {
    if (method.kind === 'basic.deliver') return `${body}${method.redelivered ? '*' : ''}`
    return method.kind === 'basic.ack' ? `ack ${method.deliveryTag}` : method.kind
  })
}

describe('a mirrored queue', () => {
  test.each([
    ['persistent', PERSISTENT],
    ['transient', {}],
  ])('confirms a %s message only when its mirrors have it', async (_name, options) => {
    const cluster = await open(['a', 'b', 'c'], ['b', 'c'])
    const client = await clientOf(cluster, 'a')
    cluster.network.port('c' as NodeId).hold('a' as NodeId)
    client.publish(1, 'q', 'one', options)
    expect(await client.all()).toEqual([])
    cluster.network.port('c' as NodeId).release('a' as NodeId)
    expect(shown(await client.all())).toEqual(['ack 1'])
  })

  test('confirms to a client of another node just so', async () => {
    const cluster = await open(['a', 'b', 'c'], ['b'])
    const client = await clientOf(cluster, 'c')
    cluster.network.port('b' as NodeId).hold('a' as NodeId)
    client.publish(1, 'q', 'one', PERSISTENT)
    expect(await client.all()).toEqual([])
    cluster.network.port('b' as NodeId).release('a' as NodeId)
    expect(shown(await client.all())).toEqual(['ack 1'])
  })

  test.each(['a', 'c'])('confirms to a client of %s what it waits for when the queue is deleted', async (node) => {
    const cluster = await open(['a', 'b', 'c'], ['b'])
    const client = await clientOf(cluster, node)
    cluster.network.port('b' as NodeId).hold('a' as NodeId)
    client.publish(1, 'q', 'one', PERSISTENT)
    expect(await client.all()).toEqual([])
    const other = await clientOf(cluster, 'a')
    await other.call(1, { kind: 'queue.delete', queue: 'q', ifUnused: false, ifEmpty: false, noWait: false })
    expect(shown(await client.all())).toEqual(['ack 1'])
  })

  test('leaves nothing at its mirror when it is deleted with more than goes in one turn', async () => {
    const cluster = await open(['a', 'b'], ['b'])
    const client = await cluster.open('a')
    await client.channel(1)
    for (let i = 0; i <= DROPPED_MAX; i += 1) client.publish(1, 'q', 'm', i % 1000 === 0 ? PERSISTENT : {})
    await client.all()
    const live = (): number[] => ['a', 'b'].map((node) => cluster.node(node).messageLog.liveMessages)
    expect(live()).toEqual([DROPPED_MAX + 1, DROPPED_MAX + 1])
    await client.call(1, { kind: 'queue.delete', queue: 'q', ifUnused: false, ifEmpty: false, noWait: false })
    await cluster.quiet()
    expect(live()).toEqual([0, 0])
  })

  test('loses its leader and nothing else: order, transient ones, what was acknowledged', async () => {
    const cluster = await open(['a', 'b', 'c'], ['b'])
    const client = await clientOf(cluster, 'a')
    for (let i = 0; i < 6; i += 1) client.publish(1, 'q', `m${i}`, i % 2 === 0 ? PERSISTENT : {})
    const consumer = await clientOf(cluster, 'c')
    consumer.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 2, global: false }, consumeOf('q', 't'))
    expect(shown(await consumer.all())).toEqual(['basic.qos-ok', 'basic.consume-ok', 'm0', 'm1'])
    consumer.send(1, { kind: 'basic.ack', deliveryTag: 1, multiple: false })
    expect(shown(await consumer.all())).toEqual(['m2'])
    await cluster.pass(100) // An acknowledgement goes to the mirrors when it has waited a little.
    await kill(cluster, 'a', ['b', 'c'])
    // The consumer still holds two messages, which is its prefetch limit.
    expect(shown(await consumer.all())).toEqual([])
    consumer.send(1, { kind: 'basic.nack', deliveryTag: 3, multiple: true, requeue: true })
    // Subscribed at the new leader without a word: what was unacknowledged comes again, marked, then what nobody has had.
    expect(shown(await consumer.all())).toEqual(['m1*', 'm2*'])
    consumer.send(1, { kind: 'basic.ack', deliveryTag: 5, multiple: true })
    expect(shown(await consumer.all())).toEqual(['m3', 'm4'])
    const other = await clientOf(cluster, 'c')
    other.publish(1, 'q', 'after', PERSISTENT)
    expect(shown(await other.all())).toEqual(['ack 1'])
  })

  test.each([0, 600_000, -600_000])(
    'a time to live goes on after a failover, to a node whose clock is %i ms ahead',
    async (aheadMs) => {
      const cluster = await BrokerCluster.open(['a', 'b', 'c'])
      cluster.clocksAheadMs.set('b', aheadMs)
      const ttl = plainToTable({ 'x-message-ttl': 10_000 })
      await cluster.commit({ ...QUEUE, arguments: ttl, leader: 'a' as NodeId, mirrors: ['b' as NodeId] })
      const client = await clientOf(cluster, 'c')
      client.publish(1, 'q', 'early', PERSISTENT)
      expect(shown(await client.all())).toEqual(['ack 1'])
      await cluster.pass(5000)
      client.publish(1, 'q', 'late', { properties: { expiration: '8000' } })
      expect(shown(await client.all())).toEqual(['ack 2'])
      await kill(cluster, 'a', ['b', 'c']) // One second passes.
      await cluster.pass(3500)
      expect((await client.call(1, LOOK)).method).toMatchObject({ messageCount: 2 })
      await cluster.pass(500)
      expect((await client.call(1, LOOK)).method).toMatchObject({ messageCount: 1 })
      await cluster.pass(2500)
      expect((await client.call(1, LOOK)).method).toMatchObject({ messageCount: 1 })
      await cluster.pass(500)
      expect((await client.call(1, LOOK)).method).toMatchObject({ messageCount: 0 })
    },
  )

  test.each([
    ['a', 7_200_000],
    ['a', -7_200_000],
    ['b', 7_200_000],
    ['b', -7_200_000],
  ])(
    'CLOCK-2: a TTL is exact after a failover, although the clock of %s was %i ms ahead earlier',
    async (node, aheadMs) => {
      const cluster = await BrokerCluster.open(['a', 'b', 'c'])
      cluster.clocksAheadMs.set(node, aheadMs)
      const ttl = plainToTable({ 'x-message-ttl': 10_000 })
      await cluster.commit({ ...QUEUE, arguments: ttl, leader: 'a' as NodeId, mirrors: ['b' as NodeId] })
      const client = await clientOf(cluster, 'c')
      cluster.clocksAheadMs.clear()
      client.publish(1, 'q', 'later', PERSISTENT)
      expect(shown(await client.all())).toEqual(['ack 1'])
      await kill(cluster, 'a', ['b', 'c']) // One second passes.
      await cluster.pass(8500)
      expect((await client.call(1, LOOK)).method).toMatchObject({ messageCount: 1 })
      await cluster.pass(500)
      expect((await client.call(1, LOOK)).method).toMatchObject({ messageCount: 0 })
    },
  )

  test('a dead letter goes by the keys of BCC after a failover', async () => {
    const cluster = await BrokerCluster.open(['a', 'b', 'c'])
    const deadLettering = plainToTable({ 'x-dead-letter-exchange': '' })
    await cluster.commit({ ...QUEUE, arguments: deadLettering, leader: 'a' as NodeId, mirrors: ['b' as NodeId] })
    await cluster.commit({ ...QUEUE, name: 'd' as QueueName, arguments: [], leader: 'c' as NodeId, mirrors: [] })
    const client = await clientOf(cluster, 'c')
    const headers = plainToTable({ BCC: ['d'] })
    client.publish(1, 'q', 'one', { properties: { headers } })
    expect(shown(await client.all())).toEqual(['ack 1'])
    // It went there at once, too.
    expect((await client.call(1, { kind: 'queue.purge', queue: 'd', noWait: false })).method).toMatchObject({
      messageCount: 1,
    })
    await kill(cluster, 'a', ['b', 'c'])
    client.send(1, { kind: 'basic.get', queue: 'q', noAck: false })
    await client.all()
    client.send(1, { kind: 'basic.reject', deliveryTag: 1, requeue: false })
    await client.all()
    expect(String((await client.call(1, { kind: 'basic.get', queue: 'd', noAck: true })).body)).toBe('one')
  })

  test('a consumer that asked for it is cancelled at a failover', async () => {
    const cluster = await open(['a', 'b', 'c'], ['b'])
    const consumer = await clientOf(cluster, 'c')
    const cancels = [{ name: 'x-cancel-on-ha-failover', value: { type: 'bool' as const, value: true } }]
    consumer.send(1, consumeOf('q', 't', { arguments: cancels }))
    await consumer.all()
    await kill(cluster, 'a', ['b', 'c'])
    expect(shown(await consumer.all())).toEqual(['basic.cancel'])
  })

  test('a leader that learns of several successors at once keeps nothing that they lack', async () => {
    const cluster = await BrokerCluster.open(['a', 'b'])
    const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false, arguments: [] }
    for (const name of ['q', 'q2'] as QueueName[]) {
      await cluster.commit({ kind: 'declareQueue', vhost, name, ...flags, leader: 'a' as NodeId, mirrors: [] })
    }
    await cluster.commit({
      kind: 'setPolicy',
      vhost,
      name: 'ha' as PolicyName,
      pattern: '',
      applyTo: 'queues',
      priority: 0,
      definition: '{"ha-mode":"all","ha-sync-mode":"automatic"}',
    })
    await cluster.pass(1000)
    cluster.node('a').metadata.isLagging = true
    await cluster.commit({
      kind: 'setDraining',
      node: 'a' as NodeId,
      incarnation: 1 as Incarnation,
      isDraining: true,
    })
    // It does not know that b leads both, and that b has asked already what it holds.
    const client = await clientOf(cluster, 'a')
    for (const queue of ['q', 'q2']) client.publish(1, queue, 'late')
    await cluster.pass(100)
    cluster.node('a').metadata.isLagging = false
    await cluster.pass(1000)
    for (const { uid, leader } of cluster.node('b').metadata.current.queues(vhost)) {
      expect(leader).toBe('b')
      const { directory } = cluster.node('a').broker
      const held = cluster.node('b').broker.directory.localQueue(uid)?.storedRuns()
      expect(directory.replica(uid)?.size).toBe(held?.total)
    }
  })

  test('a consumer whose node is no mirror any more notices nothing, whoever hears of it first', async () => {
    const cluster = await open(['a', 'b'], ['b'])
    const consumer = await clientOf(cluster, 'b')
    consumer.send(1, consumeOf('q', 't'))
    await consumer.all()
    cluster.node('a').metadata.isLagging = true
    await cluster.commit({
      kind: 'setPolicy',
      vhost,
      name: 'ha' as PolicyName,
      pattern: '',
      applyTo: 'queues',
      priority: 0,
      definition: '{"ha-mode":"exactly","ha-params":1}',
    })
    const client = await clientOf(cluster, 'a')
    cluster.network.port('b' as NodeId).hold('a' as NodeId)
    for (const body of ['m0', 'm1']) client.publish(1, 'q', body)
    await cluster.quiet()
    cluster.node('a').metadata.isLagging = false
    await cluster.quiet()
    client.publish(1, 'q', 'm2')
    await cluster.quiet()
    cluster.network.port('b' as NodeId).release('a' as NodeId)
    expect(shown(await consumer.all())).toEqual(['m0', 'm1', 'm2'])
    await cluster.pass(10_000)
    const [queue] = cluster.node('b').metadata.current.queues(vhost)
    expect(cluster.node('b').broker.directory.replica(queue?.uid as QueueUid)).toBeUndefined()
  })

  test('fills by itself a mirror that returns, and a new one only when the policy says so, then or later', async () => {
    const cluster = await open(['a', 'b', 'c'], ['b'])
    const client = await clientOf(cluster, 'a')
    const queue = () => [...cluster.node('a').metadata.current.queues(vhost)][0]
    client.publish(1, 'q', 'one', PERSISTENT)
    await client.all()
    cluster.network.break('a' as NodeId, 'b' as NodeId)
    await cluster.pass(5_000)
    client.publish(1, 'q', 'two', PERSISTENT)
    expect(shown(await client.all())).toEqual(['ack 2'])
    expect(queue()?.syncSet).toEqual(['a'])
    cluster.network.connect('a' as NodeId, 'b' as NodeId)
    const policy = { vhost, name: 'ha' as PolicyName, pattern: '', applyTo: 'queues', priority: 0 } as const
    await cluster.commit({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all","ha-sync-mode":"manual"}' })
    await cluster.pass(5_000)
    expect(queue()).toMatchObject({ mirrors: ['b', 'c'], syncSet: ['a', 'b'] })
    await cluster.commit({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all","ha-sync-mode":"automatic"}' })
    await cluster.pass(5_000)
    expect(queue()?.syncSet).toEqual(['a', 'b', 'c'])
  })

  test('a consumer stays subscribed when its queue comes to its own node', async () => {
    const cluster = await open(['a', 'b', 'c'], ['b'])
    const consumer = await clientOf(cluster, 'b')
    consumer.send(1, consumeOf('q', 't'))
    await consumer.all()
    const [queue] = cluster.node('a').metadata.current.queues(vhost)
    await cluster.commit({ kind: 'transferLeader', uid: queue?.uid as QueueUid, to: 'b' as NodeId })
    await cluster.pass(1000)
    const client = await clientOf(cluster, 'c')
    client.publish(1, 'q', 'm0')
    await client.all()
    expect(shown(await consumer.all())).toEqual(['m0'])
  })

  test('a consumer that hears of a failover twice is subscribed once', async () => {
    const cluster = await open(['a', 'b', 'c'], ['b'])
    const consumer = await clientOf(cluster, 'c')
    consumer.send(1, consumeOf('q', 't'))
    await consumer.all()
    // The old leader says that it is none any more, before this node knows who is.
    cluster.node('c').metadata.isLagging = true
    cluster.network.port('c' as NodeId).hold('a' as NodeId)
    const [queue] = cluster.node('a').metadata.current.queues(vhost)
    await cluster.commit({ kind: 'transferLeader', uid: queue?.uid as QueueUid, to: 'b' as NodeId })
    await cluster.pass(1000)
    cluster.node('c').metadata.isLagging = false
    await cluster.quiet()
    cluster.network.port('c' as NodeId).release('a' as NodeId)
    await cluster.pass(1000)
    const client = await clientOf(cluster, 'b')
    for (let i = 0; i < 4; i += 1) client.publish(1, 'q', `m${i}`)
    await client.all()
    expect(shown(await consumer.all()).slice(-4)).toEqual(['m0', 'm1', 'm2', 'm3'])
    const counted = await client.call(1, queueDeclare('q', { passive: true }))
    expect(counted.method).toMatchObject({ kind: 'queue.declare-ok', consumerCount: 1 })
  })

  test('a leader that was replaced without knowing it confirms nothing before the next one has it', async () => {
    const cluster = await open(['a', 'b', 'c'], ['b'])
    const client = await clientOf(cluster, 'a')
    cluster.node('a').metadata.isLagging = true
    await cluster.commit({ kind: 'nodeDown', node: 'a' as NodeId, incarnation: 1 as Incarnation })
    client.publish(1, 'q', 'too late', PERSISTENT)
    expect(await client.all()).toEqual([])
    cluster.node('a').metadata.isLagging = false
    await cluster.quiet()
    expect(shown(await client.all())).toEqual(['ack 1'])
    const other = await clientOf(cluster, 'b')
    other.send(1, consumeOf('q', 't'))
    expect(shown(await other.all())).toContain('too late')
  })
})
