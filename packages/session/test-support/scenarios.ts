/** Behaviour that every client protocol must show. A protocol runs it by passing a driver to `runScenarios`. */

import { type PlainTable, plainToTable } from '@warren/codec'
import { type Incarnation, type NodeId, present, type QueueName, type UserName, type VhostName } from '@warren/kernel'
import { LIMITS_NAME, USER_LIMITS, VHOST_LIMITS } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { HOLDS_MS, openWithBackend } from '../../amqp/test-support/async-backend.ts'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { storeUnchecked } from '../../amqp/test-support/unchecked-message.ts'
import { memory, slowSubscribers } from './memory-scenarios.ts'
import { refusals } from './refusal-scenarios.ts'
import type { ScenarioClient, ScenarioDriver, ScenarioLogin } from './scenario-driver.ts'

const vhost = '/' as VhostName
const [a, b, c] = ['a' as NodeId, 'b' as NodeId, 'c' as NodeId]

const SUBJECTS = [
  permissions,
  limits,
  alarms,
  confirms,
  storedMessages,
  consumers,
  restart,
  failover,
  memory,
  slowSubscribers,
  refusals,
]

export function runScenarios(driver: ScenarioDriver): void {
  describe.each([
    ['internal permissions', BrokerCluster.open],
    ['an asynchronous backend', openWithBackend],
  ])('with %s', (_, open) => {
    for (const scenarios of SUBJECTS)
      if (driver.subjects?.includes(scenarios.name) !== false) scenarios({ ...driver, open })
  })
}

function visible({ hiddenEvents = [] }: ScenarioDriver, ...events: readonly string[]): readonly string[] {
  return events.filter((event) => !hiddenEvents.some((hidden) => hidden === event))
}

/** Three nodes with the queue `q`, led by `a` and mirrored on `b`. */
async function start(driver: ScenarioDriver, declared: PlainTable = {}, config = {}) {
  const cluster = await present(driver.open)([a, b, c], { messageBytesMax: 100, consumerTimeoutMs: 60_000, ...config })
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  const queue = {
    vhost,
    name: 'q' as QueueName,
    arguments: plainToTable({ ...driver.queueArguments, ...declared }),
    leader: a,
    mirrors: [b],
  }
  await cluster.commit({ kind: 'declareQueue', ...queue, ...flags })
  const connect = (node: NodeId, user = 'guest', more: Partial<ScenarioLogin> = {}) =>
    driver.connect(cluster, node, { user, password: user, vhost, ...more })
  return { cluster, connect }
}

function permissions(driver: ScenarioDriver): void {
  const { shown } = driver

  test('a wrong password, an unknown vhost and a vhost without permissions are refused', async () => {
    const { cluster, connect } = await start(driver)
    await cluster.addUser('ann')
    const reason = "PLAIN login refused: user 'ann' - invalid credentials"
    expect(await (await connect(a, 'ann', { password: 'wrong' })).events()).toEqual([
      shown({ kind: 'loginRefused', mechanism: 'PLAIN', reason, delaysClose: false, isLoopbackOnly: false }),
    ])
    expect(await (await connect(a, 'ann', { vhost: 'v' })).events()).toEqual([
      shown({ kind: 'noSuchVhost', vhost: 'v' }),
    ])
    expect(await (await connect(a, 'ann')).events()).toEqual([
      shown({ kind: 'vhostAccessRefused', vhost, user: 'ann' }),
    ])
  })

  test.each([
    ['configure', 'queue', 'q', (client: ScenarioClient) => client.declare('q')],
    ['write', 'exchange', 'amq.default', (client: ScenarioClient) => client.publish('q', 'm')],
    ['read', 'queue', 'q', (client: ScenarioClient) => client.subscribe('q', 1)],
  ] as const)('the %s permission is enforced', async (missing, entity, name, act) => {
    const { cluster, connect } = await start(driver)
    await cluster.addUser('ann', { configure: '.*', write: '.*', read: '.*', [missing]: '^$' })
    const client = await connect(c, 'ann')
    act(client)
    expect(await client.events()).toEqual([
      shown({ kind: 'accessRefused', access: missing, entity, name, vhost, user: 'ann' }),
    ])
  })

  test('a subscription ends when its read permission is revoked, and others continue', async () => {
    const { cluster, connect } = await start(driver)
    const all = { configure: '.*', write: '.*', read: '.*' }
    await cluster.addUser('ann', all)
    const [publisher, subscriber] = [await connect(a), await connect(c, 'ann')]
    subscriber.subscribe('q', 0)
    await cluster.pass(2 * HOLDS_MS)
    publisher.publish('q', 'before')
    expect([await publisher.events(), await subscriber.events()]).toEqual([['confirmed 1'], ['delivered before']])
    await cluster.commit({ kind: 'setPermissions', user: 'ann' as UserName, vhost, ...all, read: '^$' })
    await cluster.pass(2 * HOLDS_MS)
    const permission = { access: 'read', kind: 'queue', name: 'q' } as const
    expect(await subscriber.events()).toEqual([shown({ kind: 'accessRevoked', permission, vhost, user: 'ann' })])
    publisher.publish('q', 'after')
    expect(await publisher.events()).toEqual(['confirmed 2'])
    expect(await subscriber.events()).not.toContain('delivered after')
  })

  test('a user and a queue from another node are found on a node that lags', async () => {
    const { cluster, connect } = await start(driver)
    cluster.node(c).metadata.isLagging = true
    await cluster.addUser('ann', { configure: '.*', write: '.*', read: '.*' })
    const late = await connect(c, 'ann')
    ;(await connect(a)).declare('new')
    await cluster.quiet()
    late.publish('new', 'm')
    expect(await late.events()).toEqual(['confirmed 1'])
  })

  // The drivers of MQTT and streams, and the direct one, have no transactions.
  if (driver.hasSessions || driver.queueArguments !== undefined || driver.isDirect) return
  test('a transaction cannot be committed after its write permission was revoked', async () => {
    const { cluster, connect } = await start(driver)
    const all = { configure: '.*', write: '.*', read: '.*' }
    await cluster.addUser('ann', all)
    const [publisher, subscriber] = [await connect(a, 'ann'), await connect(a)]
    const transaction = present(await publisher.beginTransaction?.())
    subscriber.subscribe('q', 0)
    transaction.publish('q', 'm')
    await publisher.events()
    await cluster.commit({ kind: 'setPermissions', user: 'ann' as UserName, vhost, ...all, write: '^$' })
    await cluster.pass(2 * HOLDS_MS)
    transaction.commit()
    expect(String(await publisher.events())).toMatch(/partial tx completion|exchange 'amq.default'/)
    expect(await subscriber.events()).toEqual([])
  })
}

function limits(driver: ScenarioDriver): void {
  test("a vhost's connection limit holds across nodes, and a closed connection frees its slot", async () => {
    const { cluster, connect } = await start(driver)
    const value = JSON.stringify({ 'max-connections': 1 })
    await cluster.commit({ kind: 'setParameter', component: VHOST_LIMITS, vhost, name: LIMITS_NAME, value })
    const first = await connect(a)
    const refusal = driver.shown({ kind: 'vhostConnectionLimit', vhost, user: 'guest', max: 1 })
    expect(await (await connect(b)).events()).toEqual([refusal])
    first.disconnect()
    await cluster.quiet()
    expect(await (await connect(b)).events()).toEqual([])
  })

  if (driver.isExemptFromChannelRules)
    test('the channel limits of the node and the user neither count nor refuse the client', async () => {
      const { cluster, connect } = await start(driver, {}, { channelsPerNodeMax: 1 })
      const value = JSON.stringify({ 'max-channels': 1 })
      await cluster.commit({ kind: 'setParameter', component: USER_LIMITS, vhost: '', name: 'guest', value })
      for (const client of [await connect(a), await connect(a)]) {
        client.publish('q', 'm')
        expect(await client.events()).toEqual(['confirmed 1'])
      }
      const other = await cluster.open(a)
      expect((await other.call(1, { kind: 'channel.open' })).method.kind).toBe('channel.open-ok')
    })

  test('a message above the size limit is refused', async () => {
    const client = await (await start(driver)).connect(a)
    client.publish('q', 'x'.repeat(101))
    expect(await client.events()).toEqual([driver.shown({ kind: 'messageTooLarge', bytes: 101, max: 100 })])
  })

  test("a message that can never fit the node's memory is refused with an error that says so", async () => {
    const { cluster, connect } = await start(driver)
    const client = await connect(a)
    cluster.node(a).broker.memory.messageBytesMax = 50

    client.publish('q', 'x'.repeat(51))

    const error = { kind: 'messageTooLarge', bytes: 51, max: 50, exceedsMemory: true } as const
    expect(await client.events()).toEqual([driver.shown(error)])
  })

  test('an operator sees the connection and can close it', async () => {
    const { cluster, connect } = await start(driver)
    const client = await connect(a)
    const { broker } = cluster.node(a)
    const channels = driver.hasSessions ? 0 : 1
    expect(broker.listConnections()).toMatchObject([{ user: 'guest', vhost, state: 'running', channels }])
    expect(broker.closeConnections('maintenance', 'maintenance')).toBe(1)
    expect(await client.events()).toEqual(['closed'])
  })
}

function alarms(driver: ScenarioDriver): void {
  test('an alarm blocks publishers in order, and consumers continue', async () => {
    const { cluster, connect } = await start(driver)
    const [publisher, consumer] = [await connect(a), await connect(a)]
    publisher.publish('q', 'before')
    await publisher.events()
    cluster.node(a).broker.setAlarm('memory', true)
    publisher.publish('q', 'first')
    publisher.publish('q', 'second')
    consumer.subscribe('q', 0)
    expect([await publisher.events(), await consumer.events()]).toEqual([
      visible(driver, 'blocked'),
      ['delivered before'],
    ])
    cluster.node(a).broker.setAlarm('memory', false)
    expect(await publisher.events()).toEqual(visible(driver, 'unblocked', 'confirmed 2', 'confirmed 3'))
    expect(await consumer.events()).toEqual(['delivered first', 'delivered second'])
  })

  test("a vhost's alarm blocks its publishers but not its consumers, and another vhost's alarm blocks none", async () => {
    const { cluster, connect } = await start(driver)
    const { broker } = cluster.node(a)
    const [publisher, consumer] = [await connect(a), await connect(a)]
    const ofOtherVhost = { vhost: 'other', resource: 'memory' } as const
    broker.setVhostAlarms([ofOtherVhost])
    publisher.publish('q', 'before')
    expect(await publisher.events()).toEqual(['confirmed 1'])

    broker.setVhostAlarms([ofOtherVhost, { vhost: '/', resource: 'disk' }])
    publisher.publish('q', 'blocked')
    consumer.subscribe('q', 0)
    expect(await publisher.events()).toEqual(visible(driver, 'blocked'))
    expect(await consumer.events()).toEqual(['delivered before'])

    broker.setVhostAlarms([ofOtherVhost])
    expect(await publisher.events()).toEqual(visible(driver, 'unblocked', 'confirmed 2'))
    expect(await consumer.events()).toEqual(['delivered blocked'])
  })
}

function confirms(driver: ScenarioDriver): void {
  test('a publish is confirmed, returned or rejected', async () => {
    const { connect } = await start(driver, { 'x-max-length': 1, 'x-overflow': 'reject-publish' })
    const client = await connect(c)
    const outcomes = []
    for (const queue of ['q', 'nowhere', 'q']) {
      client.publish(queue, 'm')
      outcomes.push(await client.events())
    }
    expect(outcomes).toEqual([['confirmed 1'], visible(driver, 'returned', 'confirmed 2'), ['rejected 3']])
  })

  test('a publish is not confirmed while an in-sync mirror lacks it', async () => {
    const { cluster, connect } = await start(driver)
    const client = await connect(a)
    cluster.network.break(a, b)
    client.publish('q', 'm')
    expect(await client.events()).toEqual([])
    cluster.network.connect(a, b)
    await cluster.pass(1_000)
    expect(await client.events()).toEqual(['confirmed 1'])
  })

  test('a message is not confirmed as unroutable when the cluster cannot be asked', async () => {
    const { cluster, connect } = await start(driver)
    const client = await connect(a)
    cluster.node(a).metadata.doubt = 'no majority'
    client.publish('nowhere', 'm')
    expect(await client.events()).toEqual(visible(driver, 'returned', 'rejected 1'))
  })
}

function storedMessages(driver: ScenarioDriver): void {
  test('a stored message with a malformed header does not stop its readers', async () => {
    const { cluster, connect } = await start(driver)
    const client = await connect(c)
    client.subscribe('q', 0)
    await cluster.quiet()
    const properties = { deliveryMode: 2, headers: plainToTable({ nested: 'not a table' }) }
    const queue = driver.hasSessions ? 'mqtt-subscription-qqos1' : 'q'
    await storeUnchecked(cluster, queue, { exchange: 'amq.topic', routingKey: 'q', properties })
    // A stream client shows the whole AMQP 1.0 message.
    expect(await client.events()).toEqual([expect.stringMatching(/^delivered .*body$/s)])
  })
}

function consumers(driver: ScenarioDriver): void {
  test('prefetch limits deliveries, and a disconnect requeues them', async () => {
    const { connect } = await start(driver)
    const [publisher, first, second] = [await connect(a), await connect(c), await connect(b)]
    for (const body of ['1', '2']) publisher.publish('q', body)
    first.subscribe('q', 1)
    expect(await first.events()).toEqual(['delivered 1'])
    first.ack(1)
    expect(await first.events()).toEqual(['delivered 2'])
    first.disconnect()
    second.subscribe('q', 0)
    expect(await second.events()).toEqual(['redelivered 2'])
  })

  if (driver.isExemptFromChannelRules) return
  test('a delivery timeout ends the channel and requeues the message', async () => {
    const { cluster, connect } = await start(driver)
    const slow = await connect(a)
    ;(await connect(a)).publish('q', 'm')
    slow.subscribe('q', 0)
    await slow.events()
    await cluster.pass(181_000)
    expect(await slow.events()).toEqual([
      driver.shown({
        kind: 'deliveryTimedOut',
        channel: 1,
        timeoutMs: 60_000,
        setting: 'configuration key consumer_timeout',
      }),
    ])
    const next = await connect(b)
    next.subscribe('q', 0)
    expect(await next.events()).toEqual(['redelivered m'])
  })
}

function restart(driver: ScenarioDriver): void {
  test('a restart closes the connection, and keeps the confirmed messages that were not acknowledged', async () => {
    const cluster = await present(driver.open)([a])
    const connect = () => driver.connect(cluster, a, { user: 'guest', password: 'guest', vhost })
    const client = await connect()
    client.declare('q')
    await cluster.quiet()
    for (const body of ['1', '2', '3']) client.publish('q', body)
    expect(await client.events()).toEqual(['confirmed 1', 'confirmed 2', 'confirmed 3'])
    client.subscribe('q', 1)
    expect(await client.events()).toEqual(['delivered 1'])
    client.ack(1)
    expect(await client.events()).toEqual(['delivered 2'])
    await cluster.restart(a)
    expect(await client.events()).toEqual(['closed'])
    const next = await connect()
    next.subscribe('q', 0)
    expect(await next.events()).toEqual(['redelivered 2', expect.stringMatching(/delivered 3$/)])
  })
}

function failover(driver: ScenarioDriver): void {
  test('publishers and consumers continue at the new leader without losing a confirmed message', async () => {
    const { cluster, connect } = await start(driver)
    const [publisher, consumer] = [await connect(c), await connect(c)]
    consumer.subscribe('q', 0)
    publisher.publish('q', 'before')
    expect([await publisher.events(), await consumer.events()]).toEqual([['confirmed 1'], ['delivered before']])
    for (const node of [b, c]) cluster.network.break(a, node)
    publisher.publish('q', 'during')
    await cluster.commit({ kind: 'nodeDown', node: a, incarnation: 1 as Incarnation })
    await cluster.pass(2_000)
    expect(await publisher.events()).toEqual(['confirmed 2'])
    const repeated = driver.hasSessions ? [] : ['redelivered before']
    expect(await consumer.events()).toEqual([...repeated, expect.stringMatching(/delivered during$/)])
  })

  if (driver.hasSessions) return
  test('a consumer is cancelled when its queue has no node left', async () => {
    const { cluster, connect } = await start(driver)
    ;(await connect(a)).declare('single')
    const consumer = await connect(c)
    consumer.subscribe('single', 0)
    await cluster.quiet()
    for (const node of [b, c]) cluster.network.break(a, node)
    await cluster.commit({ kind: 'nodeDown', node: a, incarnation: 1 as Incarnation })
    await cluster.pass(100) // The broken lane has suspended the consumer, which checks its queue periodically.
    expect(await consumer.events()).toEqual(['cancelled'])
  })
}
