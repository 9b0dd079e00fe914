/** Planned moves of a leader only delay publishes, whatever the mirrors are doing. Over whole brokers in memory. */
import type { NodeId } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../../amqp/test-support/broker-cluster.ts'
import { consumeOf } from '../../../../amqp/test-support/test-client.ts'

const [a, b, c] = ['a', 'b', 'c'] as NodeId[]
const QUORUM = [{ name: 'x-queue-type', value: { type: 'longstr', value: 'quorum' } }]

/** Queue `q` is led by `a`, and mirrored by `b` and `c`. A publisher with confirms is connected to `publisherNode`. */
async function open({ publisherNode = a, queueArguments = [], beforeDeclaring = (_: BrokerCluster) => {} } = {}) {
  const cluster = await BrokerCluster.open([a, b, c])
  beforeDeclaring(cluster)
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  const placement = { leader: a, mirrors: [b, c] }
  await cluster.commit({
    kind: 'declareQueue',
    vhost: '/',
    name: 'q',
    arguments: queueArguments,
    ...flags,
    ...placement,
  })
  const record = () => cluster.node(b).metadata.current.queue('/', 'q')
  const { uid } = record()
  const client = await cluster.open(publisherNode)
  await client.channel(1)
  client.send(1, { kind: 'confirm.select', noWait: true })
  await client.all()

  async function publish(body: string): Promise<void> {
    client.publish(1, 'q', body, { properties: { deliveryMode: 2 } })
    await cluster.quiet()
  }
  async function transfer(to: NodeId): Promise<void> {
    cluster.shared.commit({ kind: 'transferLeader', uid, to })
    await cluster.quiet()
    expect(cluster.node(to).metadata.current.queueByUid(uid).leader).toBe(to)
  }
  /** Releases every lane, and returns the publisher's answers since the last call. */
  async function answers(): Promise<string[]> {
    for (const from of [a, b, c]) for (const to of [a, b, c]) cluster.network.port(from).release(to)
    await cluster.pass(1000)
    return (await client.all()).map(({ method }) => `${method.kind} ${method.deliveryTag}`)
  }
  /** Consumes the messages of the queue. */
  async function bodies(): Promise<string[]> {
    const consumer = await cluster.open(b)
    await consumer.channel(1)
    await consumer.call(1, consumeOf('q', 'reader', { noAck: true }))
    return (await consumer.all()).map(({ body }) => String(body))
  }
  const hold = (from: NodeId, to: NodeId): void => cluster.network.port(from).hold(to)
  return { cluster, client, uid, record, publish, transfer, answers, bodies, hold }
}

test('two moves at once neither nack nor repeat a publish (FORWARD-1)', async () => {
  const { cluster, publish, transfer, answers, bodies, hold } = await open()
  hold(b, a)
  await publish('one')
  cluster.node(a).metadata.isLagging = true
  await transfer(b)
  await transfer(c)
  cluster.node(a).metadata.isLagging = false

  expect(await answers()).toEqual(['basic.ack 1'])
  expect(await bodies()).toEqual(['one'])
})

describe('a move to a mirror that is catching up (DEFERRED-1)', () => {
  /** The session ends without its lane, as after a missed reference. `c` misses `one`, and starts to catch up. */
  async function restartSession({ cluster, uid, publish, hold }: Awaited<ReturnType<typeof open>>): Promise<void> {
    const { mirrors } = cluster.node(a).broker.directory.localQueue(uid)
    mirrors.closed(c)
    await publish('one')
    hold(c, a)
    mirrors.ensureSession(c)
    await cluster.quiet()
  }

  test('after a broken session', async () => {
    const queue = await open()
    await restartSession(queue)
    await queue.publish('two')
    await queue.transfer(c)

    expect(await queue.answers()).toEqual(['basic.ack 2'])
    expect(await queue.bodies()).toEqual(['one', 'two'])
  })

  /** `c` has deferred `count` messages, and lacks an earlier one. */
  async function openWithDeferred(count: number) {
    const queue = await open()
    await restartSession(queue)
    const texts = Array.from({ length: count }, (_, at) => String(at))
    for (const text of texts) queue.client.publish(1, 'q', text, { properties: { deliveryMode: 2 } })
    await queue.cluster.quiet()

    async function expectOnlyDelayed(): Promise<void> {
      const answers = await queue.answers()
      expect(answers.filter((answer) => !answer.startsWith('basic.ack'))).toEqual([])
      expect(answers.at(-1)).toBe(`basic.ack ${count + 1}`)
      expect((await queue.bodies()).join()).toBe(['one', ...texts].join())
    }
    return { ...queue, expectOnlyDelayed }
  }

  test('behind more messages than one turn can apply', async () => {
    const { transfer, expectOnlyDelayed } = await openWithDeferred(17_000)
    await transfer(c)

    await expectOnlyDelayed()
  })

  test.each([[[c]], [[b, c]]])('while the mirror applies its session, by moves to %j (DEFERRED-5)', async (targets) => {
    const { cluster, uid, expectOnlyDelayed } = await openWithDeferred(50)
    const { directory, turn } = cluster.node(c).broker
    // Only the first record of the session is applied before the moves.
    vi.spyOn(turn, 'inSlices').mockImplementationOnce((step) => void step(1))
    cluster.network.port(c).release(a)
    await cluster.quiet()
    expect(directory.replicaSize(uid)).toBeLessThan(2)
    cluster.network.port(b).hold(c)
    for (const to of targets) {
      cluster.shared.commit({ kind: 'transferLeader', uid, to })
      await cluster.quiet()
    }

    await expectOnlyDelayed()
  })

  /** `c` is in the sync set again, but has applied only its removal. Its session is deferred, and contains `two`. */
  async function openWithJoiningMirror() {
    const queue = await open()
    const { cluster, uid, record, hold } = queue
    hold(c, a)
    await cluster.commit({ kind: 'shrinkSyncSet', uid, epoch: 1, node: c })
    cluster.node(c).metadata.isLagging = true
    await queue.answers()
    expect(record().syncSet).toContain(c)
    await restartSession(queue)
    await queue.publish('two')
    return queue
  }

  test.each([0, 1000])('%i ms before the mirror knows that it has joined the sync set', async (lagMs) => {
    const queue = await openWithJoiningMirror()
    await queue.cluster.pass(lagMs)
    queue.cluster.node(c).metadata.isLagging = false
    await queue.transfer(c)

    expect(await queue.answers()).toEqual(['basic.ack 2'])
    expect(await queue.bodies()).toEqual(['one', 'two'])
  })

  test('a mirror that does not learn that it has joined applies its session (DEFERRED-2)', async () => {
    const { cluster, uid } = await openWithJoiningMirror()
    await cluster.pass(4000)

    expect(cluster.node(c).broker.directory.replicaSize(uid)).toBe(1)
  })

  test('while its node has a consumer (DEFERRED-3)', async () => {
    const queue = await open()
    const consumer = await queue.cluster.open(c)
    await consumer.channel(1)
    await consumer.call(1, consumeOf('q', 'worker'))
    await restartSession(queue)
    await queue.publish('two')
    expect((await consumer.all()).map(({ body }) => String(body))).toEqual(['one', 'two'])
    await queue.transfer(c)

    expect(await queue.answers()).toEqual(['basic.ack 2'])
  })

  test('while its node publishes, the mirror gets no reference that it could miss (DEFERRED-3)', async () => {
    const { cluster, uid, publish, answers, hold } = await open({ publisherNode: c })
    await publish('one')
    const { counts } = cluster.node(c).broker.directory.references
    expect(counts.resolved).toBe(1)
    hold(a, c)
    cluster.node(a).broker.directory.localQueue(uid).mirrors.restartSession(c)
    await publish('two')

    expect(await answers()).toEqual(['basic.ack 1', 'basic.ack 2'])
    expect(counts.resolved).toBe(1)
  })

  test('a mirror outside the sync set gets no reference that it could miss either (DEFERRED-3)', async () => {
    const queue = await open({ publisherNode: c })
    const { cluster, uid, record, publish, answers } = queue
    const { mirrors } = cluster.node(a).broker.directory.localQueue(uid)
    await publish('one')
    queue.hold(a, c)
    await cluster.commit({ kind: 'shrinkSyncSet', uid, epoch: 1, node: c })
    mirrors.closed(c)
    await publish('two')
    mirrors.ensureSession(c)
    await publish('three')

    expect((await answers()).at(-1)).toBe('basic.ack 3')
    expect(cluster.node(c).broker.directory.references.counts.missed).toBe(0)
    expect(record().syncSet).toContain(c)
  })

  test('in the first session of a new queue (DEFERRED-4)', async () => {
    const queue = await open({ beforeDeclaring: (cluster) => cluster.network.port(a).hold(c) })
    await queue.publish('one')
    queue.hold(c, b)
    await queue.transfer(b)
    await queue.publish('two')
    await queue.transfer(c)

    expect(await queue.answers()).toEqual(['basic.ack 2'])
    expect(await queue.bodies()).toEqual(['one', 'two'])
  })
})

describe('a mirror stops before the former leader is back in the sync set (MIRROR-6)', () => {
  test.each(['quorum', 'mirrored'])('a %s queue delays its publishes', async (type) => {
    const queue = await open({ publisherNode: b, queueArguments: type === 'quorum' ? QUORUM : [] })
    const { cluster, record } = queue
    const definition = JSON.stringify({ 'ha-mode': 'all', 'min-in-sync': 2 })
    const policy = { vhost: '/', name: 'p', pattern: '', applyTo: 'queues', priority: 0, definition }
    if (type === 'mirrored') await cluster.commit({ kind: 'setPolicy', ...policy })
    queue.hold(a, b)
    await queue.transfer(b)
    await cluster.commit({ kind: 'nodeDown', node: c, incarnation: 1, planned: true })
    expect(record().syncSet).toEqual([b])
    await queue.publish('one')

    expect(await queue.answers()).toEqual(['basic.ack 1'])
  })
})
