/** Order and exclusive holding of messages when consumers leave, leaders change and lanes break. */
import { type Method, type PlainTable, plainToTable } from '@warren/codec'
import type { Incarnation, NodeId, QueueName, QueueUid, VhostName } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { consumeOf, queueDeclare, type TestClient } from '../../../test-support/test-client.ts'

const vhost = '/' as VhostName
const [a, b, c] = ['a' as NodeId, 'b' as NodeId, 'c' as NodeId]
const SINGLE = { 'x-single-active-consumer': true }
const GROUPS = { 'x-message-group-key': 'group' }
const QUORUM = { 'x-queue-type': 'quorum' }
const CLOSE: Method = { kind: 'channel.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 }

const ack = (deliveryTag: number): Method => ({ kind: 'basic.ack', deliveryTag, multiple: false })

/** Queue `q` is led by `a` and mirrored on `b`. */
async function open(declared: PlainTable, mirrorAheadMs = 0, durable = true) {
  const cluster = await BrokerCluster.open([a, b, c])
  cluster.clocksAheadMs.set(b, mirrorAheadMs)
  await cluster.commit({
    kind: 'declareQueue',
    vhost,
    name: 'q' as QueueName,
    durable,
    autoDelete: false,
    exclusive: false,
    serverNamed: false,
    arguments: plainToTable(declared),
    leader: a,
    mirrors: [b],
  })
  const uid = [...cluster.node(a).metadata.current.queues(vhost)][0]?.uid as QueueUid // Just declared.
  const publisher = await cluster.open(b)
  await publisher.channel(1)
  return {
    cluster,
    uid,
    /** The first letter of a body is its group; one with `!` has high priority. */
    async publish(...bodies: readonly string[]): Promise<void> {
      for (const body of bodies) {
        const headers = plainToTable({ group: body.slice(0, 1) })
        publisher.publish(1, 'q', body, { properties: { headers, priority: body.includes('!') ? 5 : 4 } })
      }
      await cluster.quiet()
    },
    async consumer(node: NodeId, prefetch: number, priority = 0): Promise<TestClient> {
      const client = await cluster.open(node)
      await subscribe(client, 1, prefetch, priority)
      return client
    },
  }
}

type Scene = Awaited<ReturnType<typeof open>>

async function subscribe(client: TestClient, channel: number, prefetchCount: number, priority = 0): Promise<void> {
  await client.channel(channel)
  await client.call(channel, { kind: 'basic.qos', prefetchSize: 0, prefetchCount, global: false })
  await client.call(channel, consumeOf('q', 't', { arguments: plainToTable({ 'x-priority': priority }) }))
}

/** The bodies that have arrived since the last call. */
async function received(client: TestClient): Promise<string> {
  const all = await client.all()
  return all.map(({ method, body }) => (method.kind === 'basic.deliver' ? String(body) : method.kind)).join(' ')
}

const DEPARTURES: Readonly<Record<string, (client: TestClient) => void>> = {
  'closes its channel': (client) => client.send(1, CLOSE),
  'closes its connection': (client) => client.send(0, { ...CLOSE, kind: 'connection.close' }),
  'loses its socket': (client) => client.vanish(),
  'causes a channel error': (client) => client.send(1, ack(99)),
}

test.each(Object.keys(DEPARTURES).flatMap((how) => [a, c].map((node) => [node, how] as const)))(
  'the successor receives requeued messages first when the active consumer on %s %s',
  async (node, how) => {
    const { publish, consumer } = await open(SINGLE)
    const [active, successor] = [await consumer(node, 3), await consumer(b, 0)]
    await publish(...'abcde')
    expect(await received(active)).toBe('a b c')
    DEPARTURES[how]?.(active)
    expect(await received(successor)).toBe('a b c d e')
  },
)

test('requeued messages come first if the queue gets a single active consumer while the cancel is in transit', async () => {
  const { cluster, uid, publish, consumer } = await open(GROUPS)
  const [leaving, successor] = [await consumer(c, 1), await consumer(a, 0)]
  cluster.network.port(c).hold(a)
  leaving.vanish()
  await cluster.quiet()
  await cluster.commit({
    kind: 'changeQueue',
    uid,
    name: 'q' as QueueName,
    arguments: plainToTable(SINGLE),
    forgets: false,
  })
  await publish('a1', 'a2', 'a3')
  cluster.network.port(c).release(a)
  await cluster.quiet()
  expect(await received(successor)).toBe('a1 a2 a3')
})

test('a successor does not wait for an unresponsive node from which the closed connection also consumed', async () => {
  const { cluster, publish, consumer } = await open(SINGLE)
  const [active, successor] = [await consumer(a, 1), await consumer(a, 0)]
  const declarer = await cluster.open(c)
  await declarer.channel(1)
  await declarer.declareQueue(1, 'other', { durable: true })
  await active.call(1, consumeOf('other', 'o'))
  await publish('a', 'b')
  cluster.network.port(c).hold(a)
  active.vanish()
  await cluster.pass(500)
  expect(await received(successor)).toBe('a b')
})

test.each([a, c])('a successor begins after basic.cancel on %s, while the messages stay held', async (node) => {
  const { publish, consumer } = await open(SINGLE)
  const [active, successor] = [await consumer(node, 1), await consumer(b, 0)]
  await publish('a', 'b')
  active.send(1, { kind: 'basic.cancel', consumerTag: 't', noWait: false })
  expect(await received(successor)).toBe('b')
})

test.each([a, c])('a closing connection on %s does not pass messages between its own channels', async (node) => {
  const { publish, consumer } = await open({ 'x-delivery-limit': 1 })
  const closing = await consumer(node, 2)
  await publish('a', 'b')
  await closing.all()
  for (const channel of [2, 3]) await subscribe(closing, channel, 0, 1)
  const other = await consumer(b, 0)
  closing.vanish()
  expect(await received(other)).toBe('a b')
})

const CHANGES: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  'a transfer': ({ cluster, uid }) => cluster.commit({ kind: 'transferLeader', uid, to: b }),
  'a transfer there and back': async ({ cluster, uid }) => {
    await cluster.commit({ kind: 'transferLeader', uid, to: b })
    await cluster.pass(3_000)
    await cluster.commit({ kind: 'transferLeader', uid, to: a })
  },
  'a failover': async ({ cluster }) => {
    for (const node of [b, c]) cluster.network.break(a, node)
    cluster.node(a).metadata.isLagging = true
    await cluster.commit({ kind: 'nodeDown', node: a, incarnation: 1 as Incarnation })
  },
  'a broken lane': async ({ cluster }) => {
    cluster.network.break(a, c)
    await cluster.pass(2_000)
    cluster.network.connect(a, c)
  },
}

const HOLDERS = Object.keys(CHANGES).flatMap((change) =>
  (change === 'a failover' ? [b, c] : [a, b, c]).map((node) => [node, change] as const),
)

test.each(HOLDERS)('a group stays with its holder on %s across %s', async (node, change) => {
  const scene = await open(GROUPS)
  const holder = await scene.consumer(node, 1)
  await scene.publish('a1', 'a2')
  expect(await received(holder)).toBe('a1')
  const other = await scene.consumer(b, 0, 1)
  await CHANGES[change]?.(scene)
  await scene.cluster.pass(30_000)
  await scene.publish('b1')
  expect([await received(holder), await received(other)]).toEqual(['', 'b1'])
  holder.send(1, ack(1))
  expect(`${await received(holder)}${await received(other)}`).toBe('a2')
})

test.each(Object.keys(CHANGES))('no second single active consumer works beside the first after %s', async (change) => {
  const scene = await open(SINGLE)
  const [holder, other] = [await scene.consumer(c, 1), await scene.consumer(b, 0)]
  await scene.publish('a', 'b')
  expect(await received(holder)).toBe('a')
  await CHANGES[change]?.(scene)
  await scene.cluster.pass(1_000)
  expect([await received(holder), await received(other)]).toEqual(['', ''])
  holder.send(1, CLOSE)
  expect(await received(other)).toBe('a b')
})

test.each(HOLDERS.flatMap(([node, change]) => [SINGLE, GROUPS].map((declared) => [node, change, declared] as const)))(
  'a holder on %s that acknowledges in batches receives more after %s (%j)',
  async (node, change, declared) => {
    const scene = await open(declared)
    const holder = await scene.consumer(node, 10)
    await scene.publish('a1', 'a2')
    expect(await received(holder)).toBe('a1 a2')
    const other = await scene.consumer(b, 0)
    await CHANGES[change]?.(scene)
    await scene.cluster.pass(3_000)
    await scene.publish('a3')
    expect([await received(holder), await received(other)]).toEqual(['a3', ''])
  },
)

test('a grouped message is delivered only once the mirror has it, so that the next leader knows its group', async () => {
  const { cluster, uid, publish, consumer } = await open(GROUPS)
  const holder = await consumer(c, 1)
  await publish('a1')
  holder.send(1, ack(1))
  expect(await received(holder)).toBe('a1')
  cluster.network.port(a).hold(b)
  await publish('a2')
  expect(await received(holder)).toBe('')
  cluster.network.port(a).release(b)
  expect(await received(holder)).toBe('a2')
  const other = await consumer(b, 0, 1)
  await cluster.commit({ kind: 'transferLeader', uid, to: b })
  await publish('a3')
  await cluster.pass(3_000)
  expect(await received(other)).toBe('')
})

test('a single active consumer keeps its turn while it holds a message that the new leader never received', async () => {
  const scene = await open(SINGLE)
  const { cluster, consumer, publish } = scene
  const [holder, other] = [await consumer(c, 1), await consumer(b, 0)]
  cluster.network.port(a).hold(b)
  const publisher = await cluster.open(a)
  await publisher.channel(1)
  publisher.publish(1, 'q', 'unreplicated')
  expect(await received(holder)).toBe('unreplicated')
  await CHANGES['a failover']?.(scene)
  await cluster.pass(1_000)
  await publish('next')
  expect([await received(holder), await received(other)]).toEqual(['', ''])
  holder.send(1, CLOSE)
  expect(await received(other)).toBe('next')
})

test('the acknowledgement of a message that the new leader never received settles no other message', async () => {
  const scene = await open(SINGLE)
  const { cluster, consumer, publish } = scene
  const [holder, other] = [await consumer(c, 0), await consumer(b, 0)]
  cluster.network.port(a).hold(b)
  const publisher = await cluster.open(a)
  await publisher.channel(1)
  for (const body of '12345') publisher.publish(1, 'q', body)
  expect(await received(holder)).toBe('1 2 3 4 5')
  await CHANGES['a failover']?.(scene)
  await cluster.pass(1_000)
  await publish(...'abcde')
  expect(await received(holder)).toBe('a b c d e')
  holder.send(1, { kind: 'basic.ack', deliveryTag: 5, multiple: true })
  holder.send(1, CLOSE)
  expect(await received(other)).toBe('a b c d e')
})

test('a transient mirrored queue with groups delivers', async () => {
  const { publish, consumer } = await open(GROUPS, 0, false)
  const holder = await consumer(c, 0)
  await publish('a1')
  await publish('a2')
  expect(await received(holder)).toBe('a1 a2')
})

test('a single active consumer that leaves while it subscribes again returns its messages in order', async () => {
  const { cluster, publish, consumer } = await open(SINGLE)
  const leaving = await consumer(c, 2)
  cluster.network.break(a, c)
  await cluster.quiet()
  cluster.network.connect(a, c)
  await cluster.quiet()
  cluster.network.port(a).hold(c)
  await cluster.pass(200)
  const successor = await consumer(b, 0)
  leaving.vanish()
  await cluster.quiet()
  // The answer arrives, and the cancel that it causes crosses the first deliveries.
  cluster.network.port(c).hold(a)
  cluster.network.port(a).release(c)
  await cluster.quiet()
  cluster.network.port(a).hold(c)
  await publish(...'abcde')
  cluster.network.port(c).release(a)
  await cluster.quiet()
  cluster.network.port(a).release(c)
  expect(await received(successor)).toBe('a b c d e')
})

test('a single active consumer that resumes at a new leader waits for the messages of other holders (QUEUE-11)', async () => {
  const { cluster, uid, publish, consumer } = await open(SINGLE)
  const [cancelled, active] = [await consumer(c, 1), await consumer(b, 2)]
  await publish('a')
  await cancelled.all()
  await cancelled.call(1, { kind: 'basic.cancel', consumerTag: 't', noWait: false })
  await publish('b')
  expect(await received(active)).toBe('b')
  await cluster.commit({ kind: 'transferLeader', uid, to: b })
  await cluster.pass(1_000)
  await publish('c')
  expect(await received(active)).toBe('')
  cancelled.send(1, ack(1))
  expect(await received(active)).toBe('c')
})

test('a group continues with its holder when an earlier message of it is redelivered after a transfer (CLAIM-5)', async () => {
  const { cluster, uid, publish, consumer } = await open(GROUPS)
  const holder = await consumer(c, 10)
  await publish('a1', 'a2', 'a3')
  await holder.all()
  const other = await consumer(b, 0)
  cluster.network.port(c).hold(a)
  holder.send(1, ack(1))
  await cluster.commit({ kind: 'transferLeader', uid, to: b })
  await cluster.pass(3_000)
  await publish('a4')
  expect([await received(holder), await received(other)]).toEqual(['a1 a4', ''])
})

test('the channel of a holder that is cut off from the leader is closed before its group is reassigned', async () => {
  const { cluster, publish, consumer } = await open(GROUPS)
  const holder = await consumer(c, 1)
  await publish('a1', 'a2')
  await holder.all()
  const other = await consumer(b, 0)
  cluster.network.break(a, c)
  await cluster.pass(16_000)
  expect([await received(holder), await received(other)]).toEqual(['channel.close connection.close', ''])
  await cluster.pass(5_000)
  expect(await received(other)).toBe('a1 a2')
})

/** Each returns a client on `c` that holds the first message and has no consumer. */
const UNSUBSCRIBED: Readonly<Record<string, (scene: Scene) => Promise<TestClient>>> = {
  'basic.cancel': async ({ consumer }) => {
    const holder = await consumer(c, 1)
    expect(await received(holder)).toBe('a1')
    await holder.call(1, { kind: 'basic.cancel', consumerTag: 't', noWait: false })
    return holder
  },
  'basic.get': async ({ cluster }) => {
    const holder = await cluster.open(c)
    await holder.channel(1)
    await holder.call(1, { kind: 'basic.get', queue: 'q', noAck: false })
    return holder
  },
}

describe.each(Object.entries(UNSUBSCRIBED))('a channel that holds a message after %s', (_how, hold) => {
  async function held(declared: PlainTable = GROUPS) {
    const scene = await open(declared)
    await scene.publish('a1', 'a2')
    return { ...scene, holder: await hold(scene), other: await scene.consumer(b, 0) }
  }

  test.each([a, b])('is closed before the unreachable leader %s reassigns its group', async (leader) => {
    const { cluster, uid, holder, other } = await held()
    await cluster.pass(3_000)
    cluster.network.break(leader, c)
    if (leader === b) await cluster.commit({ kind: 'transferLeader', uid, to: b })
    await cluster.pass(16_000)
    expect([await received(holder), await received(other)]).toEqual(['channel.close', ''])
    await cluster.pass(5_000)
    expect(await received(other)).toBe('a1 a2')
  })

  test.each(Object.keys(CHANGES))('keeps its group across %s (CLAIM-2, CLAIM-3)', async (change) => {
    const scene = await held()
    const { cluster, holder, other } = scene
    await CHANGES[change]?.(scene)
    await cluster.pass(30_000)
    expect([await received(holder), await received(other)]).toEqual(['', ''])
    holder.send(1, ack(1))
    expect(await received(other)).toBe('a2')
  })

  test('stays open across two outages that are each shorter than the limit', async () => {
    const { cluster, holder, other } = await held()
    for (let outage = 0; outage < 2; outage += 1) {
      cluster.network.break(a, c)
      await cluster.pass(10_000)
      cluster.network.connect(a, c)
      await cluster.pass(3_000)
    }
    expect([await received(holder), await received(other)]).toEqual(['', ''])
  })

  test('stays open if it settles the message during the outage', async () => {
    const { cluster, holder } = await held()
    cluster.network.break(a, c)
    await cluster.pass(10_000)
    holder.send(1, ack(1))
    await cluster.pass(20_000)
    expect(await received(holder)).toBe('')
  })

  test('stays open if the queue has no groups', async () => {
    const { cluster, holder } = await held({})
    cluster.network.break(a, c)
    await cluster.pass(30_000)
    expect(await received(holder)).toBe('')
  })
})

test.each([a, c])('isolated node %s closes the channels that hold a group, and no others', async (node) => {
  const { cluster, publish, consumer } = await open(GROUPS)
  const holder = await consumer(node, 1)
  await publish('a1', 'a2')
  await holder.all()
  const idle = await consumer(node, 1)
  const others = await cluster.open(node)
  await others.channel(1)
  for (const [name, declared] of [
    ['local', GROUPS],
    ['plain', QUORUM],
  ] as const) {
    await others.call(1, queueDeclare(name, { durable: true, arguments: plainToTable(declared) }))
    others.publish(1, name, 'm', { properties: { headers: plainToTable({ group: 'g' }) } })
    await others.call(1, consumeOf(name, name))
    expect(await received(others)).toBe('m')
  }
  await idle.call(1, { kind: 'basic.cancel', consumerTag: 't', noWait: false })
  for (const peer of [a, b, c]) if (peer !== node) cluster.network.break(node, peer)
  cluster.node(node).broker.abortGroupHolders()
  expect([await received(holder), await received(idle), await received(others)]).toEqual([
    'channel.close connection.close',
    '',
    '',
  ])
})

test('the group of a holder whose node is down is reassigned at once', async () => {
  const { cluster, publish, consumer } = await open(GROUPS)
  await consumer(c, 1)
  await publish('a1', 'a2')
  const other = await consumer(b, 0)
  for (const node of [a, b]) cluster.network.break(c, node)
  await cluster.commit({ kind: 'nodeDown', node: c, incarnation: 1 as Incarnation })
  await cluster.pass(100)
  expect(await received(other)).toBe('a1 a2')
})

test.each([a, b, c])('a prefetch limit on %s counts deliveries from the earlier leader', async (node) => {
  const { cluster, uid, publish, consumer } = await open({})
  const holder = await consumer(node, 2)
  await publish(...'abcd')
  expect(await received(holder)).toBe('a b')
  await cluster.commit({ kind: 'transferLeader', uid, to: b })
  await cluster.pass(1_000)
  expect(await received(holder)).toBe('')
  holder.send(1, ack(1))
  expect(await holder.all()).toHaveLength(1)
})

test.each([a, b, c])('a message that is rejected on %s after a transfer waits for its retry delay', async (node) => {
  const { cluster, uid, publish, consumer } = await open({
    'x-delayed-retry-type': 'all',
    'x-delayed-retry-min': 5_000,
  })
  const holder = await consumer(node, 0)
  await publish('a')
  await holder.all()
  await cluster.commit({ kind: 'transferLeader', uid, to: b })
  await cluster.pass(1_000)
  holder.send(1, { kind: 'basic.reject', deliveryTag: 1, requeue: true })
  await cluster.quiet()
  await cluster.pass(4_500)
  expect(await received(holder)).toBe('')
  await cluster.pass(500)
  expect(await received(holder)).toBe('a')
})

test.each([false, true])(
  'a quorum queue with two priorities delivers two high-priority messages for each normal one (transfer: %s)',
  async (isTransferred) => {
    const { cluster, uid, publish, consumer } = await open({ ...QUORUM, 'x-quorum-priorities': 2 })
    await publish('a', 'b', 'c', 'd', '1!', '2!', '3!', '4!', '5!')
    await cluster.pass(3_000)
    if (isTransferred) await cluster.commit({ kind: 'transferLeader', uid, to: b })
    await cluster.pass(3_000)
    expect(await received(await consumer(c, 0))).toBe('1! 2! a 3! 4! b 5! c d')
  },
)

test('a requeued message of a quorum queue with two priorities goes before all others', async () => {
  const { publish, consumer } = await open({ ...QUORUM, 'x-quorum-priorities': 2 })
  await publish('a', '1!', '2!')
  const first = await consumer(a, 2)
  expect(await received(first)).toBe('1! 2!')
  await publish('3!')
  first.vanish()
  expect(await received(await consumer(a, 0))).toBe('1! 2! a 3!')
})

test.each([
  ['quorum', ['', 'b c']],
  ['classic', ['b c', '']],
])('a single active consumer of higher priority joins a %s queue', async (type, expected) => {
  const { publish, consumer } = await open({ ...SINGLE, 'x-queue-type': type })
  const first = await consumer(c, 0, 1)
  await publish('a')
  expect(await received(first)).toBe('a')
  const preferred = await consumer(a, 0, 10)
  await publish('b')
  expect(await received(preferred)).toBe('')
  first.send(1, ack(1))
  await publish('c')
  expect([await received(first), await received(preferred)]).toEqual(expected)
})

test.each([-3_000, 3_000])('a retry delay ends on time at a new leader whose clock is %d ms ahead', async (aheadMs) => {
  const retry = { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 5_000 }
  const { cluster, uid, publish, consumer } = await open(retry, aheadMs)
  const holder = await consumer(c, 0)
  await publish('a')
  holder.send(1, { kind: 'basic.reject', deliveryTag: 1, requeue: true })
  await holder.all()
  await cluster.pass(1_000)
  await cluster.commit({ kind: 'transferLeader', uid, to: b })
  await cluster.pass(3_500)
  expect(await received(holder)).toBe('')
  await cluster.pass(500)
  expect(await received(holder)).toBe('a')
})
