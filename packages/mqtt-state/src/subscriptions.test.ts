import { plainToTable } from '@warren/codec'
import { MQTT_RETAINED_QUEUE, MQTT_SESSION_PREFIX, subscriptionBindingBytes } from '@warren/model'
import { memoryRefusalText, NodeMemory } from '@warren/resources'
import { describe, expect, test } from 'vitest'
import { bootstrapped, declareQueue } from '../../model/src/metadata.arbitrary.ts'
import { connect, PERSISTENT, SESSION, subscription } from '../test-support/fake-connection.ts'
import { FakeNode, mqttContent, SPACE, UNAVAILABLE } from '../test-support/fake-node.ts'
import { sharedQueueName } from './rules/names.ts'
import { subscriptionBytes } from './subscription-memory.ts'

const SHARED = '$share/g/t'
const CC = { properties: { headers: plainToTable({ CC: ['other'] }) }, routingKey: 'changed' }
const GROUP = sharedQueueName(SHARED)
const numbered = (count: number, prefix = 't/', length = 0) =>
  Array.from({ length: count }, (_, i) => `${prefix}${i}`.padEnd(length, 'x'))

/** A node with the queue of a session, and with bindings as another protocol creates them. */
function nodeWithSession(...routingKeys: string[]) {
  const node = new FakeNode()
  node.declare(SESSION)
  const binding = { vhost: '/', source: 'amq.topic', destination: { kind: 'queue', name: SESSION }, arguments: [] }
  for (const routingKey of routingKeys) node.commit({ kind: 'bind', ...binding, routingKey })
  return node
}

describe('a persistent session', () => {
  test('has one binding for each filter, and receives on the terms of its latest subscription', () => {
    const { node, subscribe, unsubscribe, deliver, services } = connect(PERSISTENT)
    expect(subscribe(subscription('t', { qos: 2 }), 'other')).toEqual([2, 1])
    expect([subscribe(subscription('t', { qos: 0 })), node.bindingKeys]).toEqual([[0], ['other', 't']])
    expect(deliver(SESSION, 1, mqttContent('t', { from: 'device' }))).toEqual(['PUBLISH 0 at QoS 0', 'ack 1'])
    expect([unsubscribe('t', 'unknown'), node.bindingKeys]).toEqual([['removed', 'notSubscribed'], ['other']])
    expect([deliver(SESSION, 2), services.hub.add.mock.calls]).toEqual([['PUBLISH 3 at QoS 1'], []])
  })

  test('receives on the terms of a subscription before its SUBACK, and is charged for the binding until then', () => {
    const { node, session, subscribe, deliver } = connect(PERSISTENT)
    node.isStalled = true
    const outcomes = subscribe(subscription('t', { qos: 0 }))
    expect([outcomes, deliver(SESSION, 1)]).toEqual([[], ['PUBLISH 0 at QoS 0', 'ack 1']])
    expect(session.account.bytes).toBe(subscriptionBytes('t') + subscriptionBindingBytes('t'))
    node.resume()
    expect([outcomes, session.account.bytes]).toEqual([[0], subscriptionBytes('t')])
  })

  test('releases its memory if it closes during a SUBSCRIBE', () => {
    const { node, client, session, subscribe } = connect(PERSISTENT)
    node.isStalled = true
    subscribe('t')
    client.close(false)
    node.settle()
    expect(session.account.bytes).toBe(0)
  })

  test('matches an imported binding by its key, which an UNSUBSCRIBE may spell with dots', () => {
    const node = nodeWithSession()
    const imported = node.declare('mqtt-subscription-deviceqos0', { serverNamed: false })
    const destination = { kind: 'queue', name: imported.name }
    node.commit({ kind: 'bind', vhost: '/', source: 'amq.topic', destination, routingKey: 'a.b', arguments: [] })
    const { subscribe, unsubscribe, deliver } = connect({ node, ...PERSISTENT })
    subscribe('c/d')
    expect(deliver(SESSION, 1, mqttContent('a.b'))).toEqual(['PUBLISH 0 at QoS 0', 'ack 1'])
    node.refusal = { kind: 'notFound' }
    expect(unsubscribe('a.b')).toEqual(['failed'])
    node.refusal = undefined
    expect([unsubscribe('a.b', 'c.d'), node.bindingKeys]).toEqual([['removed', 'notSubscribed'], ['c.d']])
    subscribe(subscription('a/b', { qos: 0 }))
    expect(deliver(SESSION, 2, mqttContent('a.b'))).toEqual(['PUBLISH 3 at QoS 1'])
  })

  test.each([
    ['a binding of another protocol routed it', mqttContent('stray'), ['PUBLISH 2 at QoS 1']],
    ['it was routed by CC', mqttContent('stray', CC), ['PUBLISH 2 at QoS 1']],
    ['it came through another exchange', mqttContent('stray', { exchange: '' }), ['PUBLISH 2 at QoS 1']],
  ])('handles a message that matches no filter if %s', (_, content, events) => {
    const { node, subscribe, deliver } = connect(PERSISTENT)
    subscribe(SHARED)
    node.broker.directory.messageLog.positionOfLocated = () => undefined
    expect([deliver(SESSION, 1, content), deliver(GROUP, 1, content).length]).toEqual([events, 1])
  })

  test('is not resumed before a read barrier has succeeded', () => {
    const node = Object.assign(nodeWithSession('t'), { barrierError: UNAVAILABLE })
    const { greeting, take, client } = connect({ node, ...PERSISTENT })
    node.barrierError = undefined
    node.pass(100)
    expect([greeting, take(), client.subscriptionCount]).toEqual([[], ['resumed'], 1])
  })

  test('needs the permission to read its queue, from its read barrier on', () => {
    const { node } = connect(PERSISTENT)
    node.isStalled = true
    const refused = connect({ node, ...PERSISTENT })
    node.permit({ read: '' })
    node.resume()
    expect([refused.take(), node.consumers.length]).toEqual([['ended accessRefused'], 1])
    node.permit()
    const { session, take } = connect({ node, ...PERSISTENT })
    node.permit({ read: '' })
    session.grants.recheck()
    expect(take()).toEqual(['ended accessRevoked'])
  })

  test('has a SUBSCRIBE without a change answered only once all nodes have its binding', () => {
    const { node, subscribe } = connect(PERSISTENT)
    subscribe('t')
    expect(node.broker.metadata.whenVisible).not.toHaveBeenCalled()
    node.barrierError = UNAVAILABLE
    const outcomes = subscribe('t')
    expect(outcomes).toEqual([])
    node.barrierError = undefined
    node.pass(100)
    expect(outcomes).toEqual([1])
  })

  test('waits for all nodes if another connection has made the same change first', () => {
    const { node, subscribe } = connect(PERSISTENT)
    node.isStalled = true
    const outcomes = subscribe('t')
    node.commit(node.proposals.at(-1))
    node.resume()
    node.pass(100)
    expect([outcomes, node.broker.metadata.whenVisible.mock.calls.length]).toEqual([[1], 1])
  })

  test.each([
    ['queueLimitReached', 'quotaExceeded'],
    ['notFound', 'failed'],
  ])('answers the failure %s with %s, and keeps its earlier subscriptions', (kind, outcome) => {
    const { node, client, subscribe, unsubscribe } = connect(PERSISTENT)
    subscribe('old')
    node.permit({ write: 'qos1$' })
    node.refusal = { kind }
    expect([subscribe('new', SHARED), unsubscribe('old')]).toEqual([[outcome, 'notAuthorized'], ['failed']])
    expect([...client.subscriptions]).toMatchObject([{ filter: 'old' }])
    expect(node.broker.log.warn.mock.calls).toEqual([
      ['MQTT subscription failed', { connection: 'connection', reason: kind }],
    ])
  })
})

describe('a session that ends with its connection', () => {
  test('has its subscriptions in the hub, and an UNSUBSCRIBE waits for the hub', () => {
    const { client, services, subscribe, unsubscribe } = connect()
    const { add, remove, bindings } = services.hub
    subscribe('t')
    subscribe(SHARED)
    bindings.whenUnbound.mockImplementation(() => {})
    const outcomes = unsubscribe('t')
    expect([outcomes, remove.mock.calls]).toEqual([[], [[client, 't']]])
    bindings.whenUnbound.mock.calls[0][0]()
    const added = new Set(add.mock.calls.map(([, { filter }]) => filter))
    expect([outcomes, [...added], bindings.whenBound.mock.calls.length]).toEqual([['removed'], ['t'], 1])
  })

  test.each([
    [false, ['ended accessRevoked']],
    [true, []],
  ])('holds the permissions of a subscription until it is removed (%s)', (isRemoved, events) => {
    const { node, session, subscribe, unsubscribe, take } = connect()
    subscribe('t')
    if (isRemoved) unsubscribe('t')
    node.permit({ read: '' })
    session.grants.recheck()
    expect(take()).toEqual(events)
  })

  test.each([
    ['qos0$', {}, [0, 'notAuthorized']],
    ['qos0$', PERSISTENT, ['notAuthorized', 'notAuthorized']],
    ['qos1$', {}, ['notAuthorized', 1]],
  ])("needs the permissions of RabbitMQ's queue for the QoS: %s with %j", (configure, options, outcomes) => {
    const node = new FakeNode()
    node.permit({ configure })
    expect(connect({ node, ...options }).subscribe(subscription('a', { qos: 0 }), 'b')).toEqual(outcomes)
  })

  test.each(['permission check', 'binding'])('adds nothing if it closes during the %s of a SUBSCRIBE', (stage) => {
    const { node, client, services, session, subscribe } = connect()
    if (stage === 'binding') services.hub.bindings.whenBound.mockImplementation((_, done) => node.stalled.push(done))
    else node.permit({ configure: 'qos1$' })
    node.isStalled = true
    subscribe('t', subscription('u', { qos: 0 }))
    client.close(false)
    node.settle()
    node.resume()
    expect([client.subscriptionCount, session.account.bytes]).toEqual([0, 0])
  })
})

describe('the limits', () => {
  const refusedOf = (outcomes) => outcomes.flatMap((outcome, i) => (outcome === 1 ? [] : `${i} ${outcome}`))

  test.each([
    ['2,000 bindings', [...Array(1_999).fill('t'), 'u', 'v'], '2000 quotaExceeded'],
    ['256 KiB of long filters', ['short', ...numbered(8, 't/', 32_768), 'x'.repeat(256)], '9 quotaExceeded'],
  ])('allow one SUBSCRIBE of a persistent session %s', (_, filters, refused) => {
    expect(refusedOf(connect(PERSISTENT).subscribe(...filters))).toEqual([refused])
  })

  test('allow a million persistent sessions under a watermark of 8 GiB', () => {
    const memory = new NodeMemory({ soon: () => {} })
    memory.setWatermark(8 * 2 ** 30)
    const { node, subscribe } = connect(PERSISTENT)
    subscribe('devices/sensor-0123456789/commands')
    const [session] = node.metadata.queues()
    const commands = [
      declareQueue(`${MQTT_SESSION_PREFIX}sensor-0123456789qos1`, { arguments: session.arguments, user: 'devices' }),
      ...node.metadata.bindingsTo(session).map((binding) => ({ ...binding, kind: 'bind' })),
    ]
    const empty = bootstrapped().metadata
    const sessionBytes = commands.reduce((bytes, command) => bytes + empty.growthOf(command).bytes, 0)
    expect(commands).toHaveLength(2)
    expect(1_000_000 * sessionBytes).toBeLessThan(memory.shares.definition.limitBytes)
  })

  test('allow a connection 10,000 distinct filters', () => {
    const { client, subscribe } = connect()
    subscribe('old')
    expect(refusedOf(subscribe(...numbered(9_999), 'old', 't/0', 'new'))).toEqual(['10001 quotaExceeded'])
    expect(client.subscriptionCount).toBe(10_000)
  })

  test('allow a connection 100 shared subscriptions, besides others', () => {
    const { subscribe, unsubscribe } = connect()
    subscribe('a', SHARED)
    expect(refusedOf(subscribe('b', ...numbered(100, '$share/g/'), 'c'))).toEqual(['100 quotaExceeded'])
    unsubscribe(SHARED)
    expect(subscribe('$share/h/1', '$share/h/2')).toEqual([1, 'quotaExceeded'])
  })

  test('allow a shared filter that fits a queue name, and a long filter', () => {
    const { subscribe } = connect()
    const longest = SHARED + 'x'.repeat(255 - GROUP.length)
    expect(subscribe(longest, `${longest}x`, 'x'.repeat(256))).toEqual([1, 'failed', 1])
  })

  test.each([
    [PERSISTENT, [1, 'quotaExceeded', 'quotaExceeded']],
    [{}, [1, 1, 1]],
  ])('of memory spare only a few subscriptions that end with their connection (%j)', (options, outcomes) => {
    const { node, subscribe } = connect(options)
    node.account.spareBytes = subscriptionBytes('a') + subscriptionBindingBytes('a')
    expect(subscribe('a', 'b', 'c')).toEqual(outcomes)
    const reason = memoryRefusalText({ use: 'subscription', max: 1 })
    expect(node.broker.log.warn.mock.calls.map(([, fields]) => fields.reason)).toEqual(
      outcomes[1] === 1 ? [] : [reason],
    )
  })
})

describe('a shared subscription', () => {
  test('has one consumer, which ends with the subscription and returns with the next', () => {
    const { node, subscribe, unsubscribe, consumerOf, deliver } = connect()
    expect([subscribe(subscription(SHARED, { qos: 2 })), subscribe(SHARED)]).toEqual([[1], [1]])
    unsubscribe(SHARED)
    expect([node.consumers.length, consumerOf(GROUP).handle.handOver.mock.calls.length]).toEqual([1, 1])
    subscribe(SHARED)
    expect([node.consumers.length, deliver(GROUP, 1)]).toEqual([2, ['PUBLISH 1 at QoS 1']])
  })

  test('fails if the queue of its group cannot be declared', () => {
    const { node, subscribe, take } = connect()
    node.refusal = { kind: 'queueLimitReached' }
    expect([subscribe(SHARED), take()]).toEqual([['quotaExceeded'], []])
  })

  test('ends the connection if the queue of its group is deleted before it joins', () => {
    const { node, services, subscribe, take } = connect()
    services.hub.bindings.whenBound.mockImplementation((_filters, done) => {
      node.commit({ kind: 'deleteQueue', vhost: '/', name: GROUP, force: true })
      done(undefined)
    })
    subscribe(SHARED, 't')
    expect(take()).toEqual(['ended sessionDeleted'])
  })

  test.each([
    [undefined, ['resumed'], [SESSION, GROUP]],
    [{ kind: 'queueLimitReached' }, ['resumed', 'ended queueLimitReached'], [SESSION]],
  ])('of a resumed session joins its group, or ends with the failure %j', (refusal, events, queues) => {
    const node = new FakeNode()
    connect({ node, ...PERSISTENT }).subscribe(SHARED)
    node.commit({ kind: 'deleteQueue', vhost: '/', name: GROUP, force: true })
    Object.assign(node, { refusal, consumers: [] })
    expect([connect({ node, ...PERSISTENT }).greeting, node.consumers.map(({ name }) => name)]).toEqual([
      events,
      queues,
    ])
  })

  test('of a resumed session does not join its group after an UNSUBSCRIBE', () => {
    const node = new FakeNode()
    connect({ node, ...PERSISTENT }).subscribe(SHARED)
    node.broker.metadata.whenVisible.mockImplementationOnce((done) => node.stalled.push(done))
    node.consumers.length = 0
    connect({ node, ...PERSISTENT }).unsubscribe(SHARED)
    node.resume()
    expect(node.consumers.map(({ name }) => name)).toEqual([SESSION])
  })

  test('claims its unacknowledged deliveries from a queue with message groups, until the connection closes', () => {
    const { node, client, subscribe, deliver } = connect()
    const { holders } = node.broker.directory.claims
    subscribe(SHARED)
    const { uid } = node.metadata.queue('/', GROUP)
    function claims(settings) {
      const all = []
      for (const holder of holders) holder.claim({ record: { uid, settings }, settle: () => {} }, all)
      return all
    }
    expect(claims({ groupKey: 'key' })).toEqual([])
    deliver(GROUP, 5)
    const claim = { connectionId: 'owner', channelName: 'connection', consumerTag: 'mqtt', indexes: [5] }
    expect([claims({}), claims({ groupKey: 'key' })]).toEqual([[], [claim]])
    client.close(false)
    node.settle()
    expect(holders.size).toBe(0)
  })
})

describe('retained messages', () => {
  function lookups(options, ...packets) {
    const { node, services, subscribe } = connect(options)
    node.declare(MQTT_RETAINED_QUEUE)
    for (const packet of packets) subscribe(...packet)
    return services.retained.match.askLeader.mock.calls.map(([{ filter }]) => filter)
  }

  test('are looked up at each SUBSCRIBE, and not for a shared subscription', () => {
    expect(lookups({}, [SHARED], ['a', SHARED], ['b'])).toEqual(['a', 'b'])
  })

  test('are not looked up in a vhost that discards them', () => {
    expect(lookups({ space: { ...SPACE, discardsRetained: true } }, ['a'])).toEqual([])
  })
})

test.each([
  [0, true, 1],
  [1, false, 1],
  [1, true, 0],
  [2, false, 0],
])(
  'Retain Handling %i, for a filter that exists (%s), causes %i lookups (MQTT-3.3.1-9 to 11)',
  (retainHandling, exists, count) => {
    const { node, services, subscribe } = connect()
    if (exists) subscribe('t')
    node.declare(MQTT_RETAINED_QUEUE)

    subscribe(subscription('t', { retainHandling }))

    expect(services.retained.match.askLeader).toHaveBeenCalledTimes(count)
  },
)

test.each([
  [0, 0],
  [2, 1],
])('a shared subscription of QoS %i is granted QoS %i', (qos, granted) => {
  expect(connect().subscribe(subscription(SHARED, { qos }))).toEqual([granted])
})

test('a filter that is repeated or renewed needs no further memory', () => {
  const { node, session, subscribe, deliver } = connect(PERSISTENT)
  node.account.spareBytes = subscriptionBytes('t') + subscriptionBindingBytes('t')
  expect(subscribe('t', 't')).toEqual([1, 1])

  node.account.spareBytes = 0
  expect(subscribe(subscription('t', { qos: 0 }), 'u')).toEqual([0, 'quotaExceeded'])

  expect(session.account.bytes).toBe(subscriptionBytes('t'))
  expect(deliver(SESSION, 1)).toEqual(['PUBLISH 0 at QoS 0', 'ack 1'])
})

test.each([
  [PERSISTENT, 'quotaExceeded'],
  [{}, 1],
])('only a persistent session is limited to 256 KiB of long filters in one SUBSCRIBE (%j)', (options, last) => {
  const outcomes = connect(options).subscribe('short', ...numbered(9, 't/', 32_768))

  expect(outcomes).toEqual([...Array(9).fill(1), last])
})

test('the limit of shared subscriptions counts earlier and requested ones, even if their queues cannot be declared', () => {
  const { node, subscribe } = connect()
  subscribe(SHARED, 'a')
  node.refusal = { kind: 'notFound' }

  const outcomes = subscribe('b', ...numbered(100, '$share/g/'), 'c')

  expect(outcomes.slice(-3)).toEqual(['failed', 'quotaExceeded', 'failed'])
})

test('a subscription that the configuration refuses is logged with the reason', () => {
  const { node, subscribe } = connect(PERSISTENT)
  node.refusal = { kind: 'refusedByConfiguration', text: 'too many bindings' }

  subscribe('t')

  expect(node.broker.log.warn.mock.lastCall[1]).toMatchObject({ reason: 'too many bindings' })
})

test('an UNSUBSCRIBE removes the binding of a failed SUBSCRIBE that was committed after all', () => {
  const { node, subscribe, unsubscribe } = connect(PERSISTENT)
  node.refusal = { kind: 'outcomeUnknown' }
  subscribe('t')
  node.pass(21_000)
  node.refusal = undefined
  node.commit(node.proposals.at(-1))
  expect(node.bindingKeys).toHaveLength(1)

  unsubscribe('t')

  expect(node.bindingKeys).toEqual([])
})

test('a resumed subscription is not removed by a filter with dots in place of its slashes', () => {
  const { node, subscribe } = connect(PERSISTENT)
  subscribe('a/b')

  expect(connect({ node, ...PERSISTENT }).unsubscribe('a.b')).toEqual(['notSubscribed'])
})

test('a binding is charged to the connection only until the hub reports its failure', () => {
  const { services, session, subscribe } = connect()
  const { whenBound } = services.hub.bindings
  whenBound.mockImplementation(() => {})

  subscribe('t')
  expect(session.account.bytes).toBe(subscriptionBytes('t') + subscriptionBindingBytes('t'))

  whenBound.mock.lastCall[1]({ kind: 'timedOut' })
  expect(session.account.bytes).toBe(0)
})

test('a resumed shared subscription is served until its user may no longer read the exchange', () => {
  const { node, subscribe } = connect(PERSISTENT)
  subscribe(SHARED)
  const { session, deliver, take } = connect({ node, ...PERSISTENT })
  expect(deliver(GROUP, 1, mqttContent('t', { qos: 0 }))).toEqual(['PUBLISH 0 at QoS 0', 'ack 1'])

  node.permit({ read: 'mqtt' })
  session.grants.recheck()

  expect(take()).toEqual(['ended accessRevoked'])
})
