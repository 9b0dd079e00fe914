import { readMqttOrigin } from '@warren/codec'
import { describe, expect, test, vi } from 'vitest'
import {
  attempt,
  connect,
  fakeProtocol,
  OPTIONS,
  PERSISTENT,
  SESSION,
  subscription,
} from '../test-support/fake-connection.ts'
import { FakeNode, mqttContent } from '../test-support/fake-node.ts'
import { expirySecondsOf } from './cluster/durable-queues.ts'
import { MqttService } from './mqtt-service.ts'
import { sharedQueueName } from './rules/names.ts'

const IMPORTED = 'mqtt-subscription-deviceqos0'
const WILL = { content: mqttContent('status'), delaySeconds: 0 }

const publish = (client, content: Buffer, packetId = 1) => client.publish(content, 0, content.length, packetId)

describe('a CONNECT', () => {
  test('takes its limits from the options, and counts as connected from its CONNACK on', () => {
    const { client, take } = attempt({ backlogBytesMax: 5, qos0BacklogMax: 6 })
    expect(client).toMatchObject({ backlogBytesMax: 5, qos0BacklogMax: 6, isConnected: false })
    expect([take(), client.isConnected]).toEqual([['opened'], true])
  })

  test.each([
    [true, ['opened'], 1],
    [false, ['ended accessRefused'], 0],
  ])('with clean start %s needs the permissions of the subscriptions that it resumes', (cleanStart, events, count) => {
    const node = new FakeNode()
    connect({ node, ...PERSISTENT }).subscribe('t')
    node.permit({ write: '' })
    const { greeting, services } = connect({ node, ...PERSISTENT, cleanStart })
    expect([greeting, services.takeOver.mock.calls.length]).toEqual([events, count])
  })

  test('is refused only after a read barrier, which may bring the permission', () => {
    const node = new FakeNode()
    node.declare(SESSION)
    node.permit({ read: '' })
    node.isStalled = true
    const { take } = connect({ node })
    node.permit()
    node.resume()
    expect(take()).toEqual(['opened'])
  })

  test.each([{}, PERSISTENT])('of a user who may not declare the queue gets no stored session (%j)', (options) => {
    const node = new FakeNode()
    node.permit({ configure: '' })
    const { greeting, client } = connect({ node, ...options })
    expect([greeting, client.lacksQueue, node.proposals]).toEqual([['opened'], false, []])
  })
})

test('a connection ends when its user loses the vhost', () => {
  const { node, session, take } = connect()
  node.commit({ kind: 'clearPermissions', user: 'guest', vhost: '/' })
  session.grants.recheck()
  expect(take()).toEqual(['ended accessRevoked'])
})

test.each([false, true])('a session continues its QoS 2 exchanges, also with a deferred queue (%s)', (defersQueue) => {
  const state = { incoming: [[7, 'routed']], outgoing: [[9, 0]] }
  const { client, greeting, take, routed } = connect({ ...PERSISTENT, state, defersQueue })
  publish(client, mqttContent('t', { qos: 2 }), 7)
  expect([[...greeting, ...take()], routed]).toEqual([['opened', 'PUBREL 9', 'accepted 7'], []])
})

test('a PUBREL with an unknown id counts as known only in a persistent session', () => {
  const { client, take } = connect(PERSISTENT)
  const known = []
  client.release(7, (wasKnown) => known.push(wasKnown))
  take()
  connect().client.release(7, (wasKnown) => known.push(wasKnown))
  expect(known).toEqual([true, false])
})

test.each([
  ['PUBACK', 1, (client, id) => client.acknowledged(id, false), 1],
  ['PUBREC with an error', 2, (client, id) => client.received(id, true), 0],
  ['PUBCOMP', 2, (client, id) => client.completed(id), 1],
])('the packet %s gives credit to all queues of the client', (packet, qos, answer, acknowledged) => {
  const node = new FakeNode()
  node.declare(IMPORTED)
  const { client, services, subscribe, deliver, consumerOf } = connect({ node, ...PERSISTENT, receiveMaximum: 1 })
  subscribe(subscription('t', { qos }), '$share/g/t')
  deliver(SESSION, 1, mqttContent('t', { qos }))
  const id = qos === 1 ? 2 : 32_769
  if (packet === 'PUBCOMP') client.received(id, false)
  node.settle()
  const consumers = [SESSION, IMPORTED, sharedQueueName('$share/g/t')].map(consumerOf)
  expect(consumers.map(({ sink }) => sink.hasCredit())).toEqual([false, false, false])
  answer(client, id)
  answer(client, id)
  expect(consumers.map(({ handle }) => handle.creditAvailable.mock.calls.length)).toEqual([1, 1, 1])
  expect(services.totals.counts.acknowledged).toBe(acknowledged)
})

describe('a client that may hold ids from the other side of a partition (FLIGHT-3)', () => {
  const POOL = Array.from({ length: 512 }, (_, i) => 32_769 + i)
  const RELEASES = POOL.map((id) => `PUBREL ${id}`)
  function resume(qos, outgoing = [], hasUnknownIds = true) {
    const options = { node: new FakeNode(), ...PERSISTENT, receiveMaximum: 1 }
    const first = connect(options)
    first.subscribe(subscription('t', { qos }))
    first.client.close(false)
    return connect({ ...options, state: { outgoing, hasUnknownIds } })
  }

  test.each([
    ['a QoS 2 subscription', 2, [], RELEASES],
    ['an open exchange', 1, [[7, 0]], ['PUBREL 7', ...RELEASES]],
    ['neither', 1, [], []],
  ])('with %s gets its PUBREL packets after the CONNACK', (_, qos, outgoing, releases) => {
    expect(resume(qos, outgoing).greeting).toEqual(['resumed', ...releases])
  })

  test('also gets those for the ids of a node with the largest window', () => {
    const node = new FakeNode()
    const { subscribe, deliver } = connect({ node, ...PERSISTENT, receiveMaximum: 65_535 })
    subscribe(subscription('t', { qos: 2 }))
    const sent = Array.from({ length: 300 }, (_, i) => deliver(SESSION, i + 1, mqttContent('t', { qos: 2 }))).flat()
    expect(sent).toHaveLength(256)
    expect(resume(2).greeting).toEqual(expect.arrayContaining(sent.map((line) => `PUBREL ${line.split(' ')[1]}`)))
  })

  test('gets its first QoS 2 message only after it has answered', () => {
    const { client, subscribe, deliver, take } = resume(1)
    subscribe(subscription('t', { qos: 2 }))
    expect(deliver(SESSION, 1, mqttContent('t', { qos: 2 }))).toEqual(RELEASES)
    for (const id of POOL) client.completed(id)
    expect(take()).toEqual(['PUBLISH 32769 at QoS 2'])
  })

  test.each([
    ['first', [], true],
    ['next', POOL.map((id) => [id, 0]), false],
  ])('gets messages after a timeout if it ignores the PUBREL packets of its %s connection', (_, outgoing, isFirst) => {
    const { node, deliver, take } = resume(2, outgoing, isFirst)
    expect(deliver(SESSION, 1, mqttContent('t', { qos: 2 }))).toEqual([])
    node.time.advance(10_000)
    expect(take()).toEqual([expect.stringMatching(/^PUBLISH \d+ at QoS 2$/)])
  })

  test.each([
    ['PUBREC', 2, (client, id) => client.received(id, false)],
    ['PUBACK', 1, (client, id) => client.acknowledged(id, false)],
  ])('keeps its unanswered ids until a later %s shows that the PUBREL packets have arrived', (_, qos, answer) => {
    const { node, client, deliver, take } = resume(2)
    const unanswered = () => [...client.outbound.flights.awaited()].filter(([id]) => id === 32_769 || id === 32_770)
    deliver(SESSION, 1, mqttContent('t', { qos }))
    node.time.advance(10_000)
    const id = Number(take()[0].split(' ')[1])
    expect(unanswered().map(([, packet]) => packet)).toEqual(['PUBCOMP', 'PUBCOMP'])
    answer(client, id)
    expect([unanswered(), client.unacknowledgedCount]).toEqual([[], qos - 1])
  })
})

test('the messages of an imported QoS 0 queue are sent at QoS 0, and No Local applies to them', () => {
  const node = new FakeNode()
  node.declare(IMPORTED)
  const { subscribe, deliver } = connect({ node, ...PERSISTENT })
  subscribe(subscription('t', { noLocal: true }))
  expect(deliver(IMPORTED, 1)).toEqual(['PUBLISH 0 at QoS 0', 'ack 1'])
  expect(deliver(IMPORTED, 2, mqttContent('t', { from: 'device' }))).toEqual(['ack 2'])
})

test('messages name their connection until the given time', () => {
  const { node, client, routed } = connect()
  Object.assign(client, { connectedMs: 7, namesOriginUntilMs: node.time.nowMs() + 10 })
  for (const ms of [10, 1]) {
    node.pass(ms)
    publish(client, mqttContent('t'))
  }
  const origins = routed.map((content) => readMqttOrigin(content, content.length))
  expect(origins).toEqual([{ clientId: 'device', connectedMs: 7, isWill: false }, undefined])
})

test('a SUBSCRIBE waits for the earlier publishes', () => {
  const { client, session, subscribe } = connect()
  session.admitChannel = () => {}
  publish(client, mqttContent('t'))
  expect(subscribe('t')).toEqual([])
})

test('an ended connection reports its first reason, and answers no further packet', () => {
  const { node, client, services, subscribe, unsubscribe, deliver, take, routed } = connect(PERSISTENT)
  subscribe(subscription('t', { qos: 2 }), 'u')
  deliver(SESSION, 1, mqttContent('t', { qos: 2 }))
  publish(client, mqttContent('t'))
  routed.length = 0
  node.isStalled = true
  const pending = unsubscribe('u')
  const [answered, proposals] = [vi.fn(), node.proposals.length]
  client.end({ kind: 'damagedMessage' })
  client.end({ kind: 'takenOver' })
  publish(client, mqttContent('t'))
  client.release(1, answered)
  client.unsubscribe(['t'], answered)
  expect([client.received(2, true), client.received(99, false), node.settled]).toEqual([true, true, []])
  node.resume()
  expect([take(), node.settled, services.forget.mock.calls.length]).toEqual([['ended damagedMessage'], ['return 1'], 1])
  expect([pending, routed, answered.mock.calls, node.proposals.length]).toEqual([[], [], [], proposals])
})

test('a closed connection answers no PUBREL, and asks its hub for no UNSUBSCRIBE', () => {
  const { client, services, subscribe, unsubscribe } = connect()
  const answered = vi.fn()
  subscribe('t')
  client.close(false)
  client.release(1, answered)
  unsubscribe('t')
  expect([answered.mock.calls, services.hub.bindings.whenUnbound.mock.calls]).toEqual([[], []])
})

test('only the disconnect of an accepted connection is recorded', () => {
  const { node, client, services, take } = attempt()
  client.disconnected('refused')
  take()
  client.disconnected('timeout')
  const facts = { vhost: '/', clientId: 'device', user: 'guest', connection: 'connection', atMs: node.time.wallMs() }
  expect(services.disconnects.record.mock.calls).toEqual([
    [client.key, { ...facts, reason: 'timeout', hasReconnected: false }],
  ])
})

describe('a close', () => {
  test.each([
    ['before the CONNACK', attempt, {}, true, 0],
    ['without a will', connect, {}, true, 0],
    ['that publishes the will', connect, { will: WILL }, true, 1],
    ['that discards the will', connect, { will: WILL }, false, 0],
  ])('%s ends once, and answers earlier and later callers', (_, open, options, publishesWill, published) => {
    const { node, client, services } = open(options)
    const closed = vi.fn()
    client.close(publishesWill)
    client.close(true)
    client.whenClosed(closed)
    expect([client.isOpen, closed.mock.calls.length]).toEqual([false, 0])
    node.settle()
    client.whenClosed(closed)
    const counts = [closed, services.forget, services.wills.disconnected].map(({ mock }) => mock.calls.length)
    expect(counts).toEqual([2, 1, published])
  })

  test('leaves the will of a later connection alone', () => {
    const { node, client, services } = connect({ will: WILL })
    services.wills.connected(client.key, 'later')
    client.close(false)
    node.settle()
    expect(services.wills.of(client.key)).toBe('later')
  })

  test.each([
    [undefined, undefined, 60],
    [undefined, 90, 90],
    [undefined, 0, undefined],
    ['damagedMessage', 0, undefined],
    ['takenOver', 0, 60],
  ])('after the end %s with the expiry interval %s leaves a session of %s s', (kind, seconds, expected) => {
    const { node, client } = connect(PERSISTENT)
    if (kind) client.end({ kind })
    client.close(false, seconds)
    node.settle()
    const queue = node.metadata.queue('/', SESSION)
    expect(queue && expirySecondsOf(queue)).toBe(expected)
  })

  test('without a new expiry interval keeps that of a later connection', () => {
    const { node, client } = connect(PERSISTENT)
    connect({ node, ...PERSISTENT, expirySeconds: 90 })
    client.close(false)
    node.settle()
    expect(expirySecondsOf(node.metadata.queue('/', SESSION))).toBe(90)
  })

  test.each([{}, PERSISTENT])('with a new expiry interval changes nothing without a queue (%j)', (options) => {
    const { node, client } = connect(options)
    node.commit({ kind: 'deleteQueue', vhost: '/', name: SESSION, force: true })
    node.proposals.length = 0
    client.close(false, 90)
    node.settle()
    expect(node.proposals).toEqual([])
  })
})

test('a connection cannot discard the will of its successor', () => {
  const { client, services } = connect({ will: WILL })
  const later = { ...WILL }
  services.wills.connected(client.key, later)

  client.discardWill()

  expect(services.wills.of(client.key)).toBe(later)
})

test("a client's backlog is subject to the quota of its user", () => {
  const { node, client } = connect()
  const { directory } = node.broker
  const counted = vi.spyOn(directory.stored, 'addOutsideQueues')
  directory.lengthLimits = { isOn: true, exhaustedLimitOf: (user) => ({ guest: 500 })[user] }

  client.countBacklog(10)

  expect(counted).toHaveBeenCalledWith('/', 'guest', 10)
  expect(client.exhaustedUserLimit).toBe(500)
})

test('the first SUBSCRIBE declares a deferred queue, and the input resumes afterwards', () => {
  const { node, session, subscribe } = connect({ ...PERSISTENT, defersQueue: true })
  const resume = vi.fn()
  session.holdInput = (start) => start(resume)
  expect(node.metadata.queue('/', SESSION)).toBeUndefined()

  subscribe('t')

  expect(node.metadata.queue('/', SESSION)).toBeDefined()
  expect(resume).toHaveBeenCalled()
})

test('the input is held from CONNECT until the session is open', () => {
  const node = new FakeNode()
  const { session, sink, take } = fakeProtocol(node)
  const resume = vi.fn()
  session.holdInput = (start) => start(resume)

  new MqttService(node.broker).open(session, OPTIONS, sink)
  expect(resume).not.toHaveBeenCalled()

  expect(take()).toEqual(['opened'])
  expect(resume).toHaveBeenCalledTimes(1)
})

test("a clean session that closes does not delete the queue of its client's next session", () => {
  const { node, client } = connect()
  node.declare(SESSION)

  client.close(false)
  node.settle()

  expect(node.metadata.queue('/', SESSION)).toBeDefined()
})

test("a connection that closes does not undo the expiry of its client's next connection", () => {
  const { node, client } = connect(PERSISTENT)
  connect({ node, ...PERSISTENT, expirySeconds: 600 })

  client.close(false)
  node.settle()

  expect(expirySecondsOf(node.metadata.queue('/', SESSION))).toBe(600)
})

test('a closed connection releases its subscriptions, and sends no waiting message', () => {
  const { client, session, subscribe, deliver, take } = connect(PERSISTENT)
  subscribe('t')
  session.output.hasCapacity = () => false
  deliver(SESSION, 1)

  client.close(false)
  session.output.hasCapacity = () => true
  client.outputDrained()

  expect(take()).toEqual([])
  expect(client.subscriptionCount).toBe(0)
})

test('a classic session queue has one queue type in its arguments', () => {
  const { node } = connect(PERSISTENT)

  const types = node.proposals[0].arguments.filter(({ name }) => name === 'x-queue-type')

  expect(types).toMatchObject([{ value: { value: 'classic' } }])
})
