import { UNRESTRICTED } from '@warren/auth'
import { describe, expect, test, vi } from 'vitest'
import { fakeProtocol, OPTIONS, subscription } from '../test-support/fake-connection.ts'
import { FakeNode, GUEST, mqttContent, SPACE } from '../test-support/fake-node.ts'
import { mqttClientKey, WILL_FENCE_MS } from './cluster/will-fences.ts'
import { MqttService } from './mqtt-service.ts'
import { deduplicationArguments, sharedQueueName } from './rules/names.ts'

const KEY = mqttClientKey('/', 'device')
const WILL = { content: mqttContent('status'), delaySeconds: 0 }
const SETTLED = { isSettled: true, clusterMs: 0 }
const accept = (_node, name) => (name === 'mqtt.takeover' ? SETTLED : true)

function open(names = ['a']) {
  const node = new FakeNode(names)
  node.answer = accept
  const service = new MqttService(node.broker)
  function connect(options = {}, principal = GUEST) {
    const protocol = fakeProtocol(node, principal)
    const client = service.open(protocol.session, { ...OPTIONS, ...options }, protocol.sink)
    return { client, ...protocol, greeting: protocol.take() }
  }
  const askedFor = (request: string) => node.asked.filter(([, name]) => name === request).map(([to]) => to)
  return { node, service, fences: service.willFences, connect, askedFor }
}

test('the counts follow the latest connection of each client', () => {
  const { node, service, connect } = open()
  const [first, second] = [connect(), connect()]
  second.client.subscribe([subscription('a'), subscription('b')], () => {})
  const zero = { sessions: 0, subscriptions: 0, retained: 0, backlogBytes: 0, dropped: 0, slowClientsClosed: 0 }
  expect([first.take(), service.counts]).toEqual([['ended takenOver'], { ...zero, sessions: 1, subscriptions: 2 }])
  second.client.close(false)
  node.settle()
  expect(service.counts).toEqual(zero)
})

test('only an internal user gets its client id, and a route cache of its own if a topic permission names that', () => {
  const { node, connect } = open()
  const external = { ...GUEST, permissions: UNRESTRICTED }
  const plain = connect()
  const permission = { vhost: '/', user: 'guest', exchange: 'amq.topic', write: '{client_id}', read: '' }
  node.commit({ kind: 'setTopicPermissions', ...permission })
  const facts = [plain, connect(), connect({}, external)].map(({ session }) => [session.principal, 'routes' in session])
  const named = { ...GUEST, clientId: 'device' }
  expect(facts).toEqual([
    [named, false],
    [named, true],
    [external, false],
  ])
})

describe('a takeover', () => {
  const NODES = ['a', 'b', 'c']
  const stopC = (node) => (node.member('c').running = false)
  test.each([
    ['all nodes confirm', SETTLED, true, () => {}, [], false],
    ['a will is under way', { ...SETTLED, isSettled: false }, true, () => {}, ['b', 'c'], false],
    ['a node misses the fence', { ...SETTLED, isSettled: false }, undefined, () => {}, ['b', 'c'], true],
    ['a node does not answer', undefined, true, () => {}, ['b'], true],
    ['a node is stopped', SETTLED, true, stopC, ['b'], false],
  ])('raises the fence of wills only as far as necessary if %s', (_, eviction, fenced, change, nodes, namesOrigin) => {
    const { node, connect, askedFor } = open(NODES)
    const atC = { 'mqtt.takeover': eviction, 'mqtt.fence': fenced }
    node.answer = (to, name) => (to === 'c' ? atC[name] : accept(to, name))
    change(node)
    const { greeting, client } = connect()
    const untilMs = namesOrigin ? node.time.nowMs() + WILL_FENCE_MS : 0
    expect([greeting, askedFor('mqtt.fence'), client.namesOriginUntilMs]).toEqual([['opened'], nodes, untilMs])
  })

  test.each([
    ['withdraws its fence if the connection ends before CONNACK', false],
    ['keeps its fence if the connection ends after CONNACK', true],
  ])('%s', (_, isAccepted) => {
    const { node, fences, connect, askedFor } = open(NODES)
    node.answer = (to, name) => (to === 'c' ? undefined : accept(to, name))
    node.broker.metadata.propose = () => {} // A stored session is never opened.
    const { client, greeting } = connect(isAccepted ? {} : { cleanStart: false, expirySeconds: 60 })
    expect(greeting).toEqual(isAccepted ? ['opened'] : [])
    expect(fences.fenceMs(KEY)).toBe(client.connectedMs)

    client.close(false)
    node.settle()

    expect(fences.fenceMs(KEY)).toBe(isAccepted ? client.connectedMs : 0)
    expect(askedFor('mqtt.fence')).toEqual(isAccepted ? ['b'] : ['b', 'b'])
  })

  test('whose fence is withdrawn leaves the fence of an earlier or a later connection', () => {
    const { node, fences } = open(NODES)
    for (const connectedMs of [5, 7]) node.receive('mqtt.fence', { key: KEY, connectedMs })

    node.receive('mqtt.fence', { key: KEY, connectedMs: 6, isWithdrawn: true })
    expect(fences.fenceMs(KEY)).toBe(7)
    node.receive('mqtt.fence', { key: KEY, connectedMs: 7, isWithdrawn: true })
    expect(fences.fenceMs(KEY)).toBe(5)
  })

  test('repeats its fence until a running node has answered', () => {
    const { node, connect, askedFor } = open(NODES)
    node.answer = (to) => (to === 'c' ? undefined : true)
    connect()
    node.pass(1_000)
    node.answer = () => true
    node.pass(5_000)
    expect(askedFor('mqtt.fence')).toEqual(['b', 'c', 'c'])
  })

  test.each([
    ['ends an earlier', 1, ['ended takenOver']],
    ['keeps a later', -1, []],
  ])('that arrives only as a fence %s connection', (_, laterMs, events) => {
    const { node, connect } = open(NODES)
    const { client, take } = connect()
    node.receive('mqtt.fence', { key: KEY, connectedMs: client.connectedMs + laterMs })
    expect(take()).toEqual(events)
  })

  test.each([
    ['ends an earlier connection', [50], 0, ['ended takenOver']],
    ['ends an earlier connection although an older fence follows', [50, -1], 0, ['ended takenOver']],
    ['keeps a later connection', [-1], 0, ['opened']],
    ['keeps a connection with the same time', [0], 0, ['opened']],
    ['keeps a later connection on a node whose clock is behind', [50], 500, ['opened']],
  ])('that arrives as a fence during another takeover %s', (_, fencesLaterMs, behindMs, events) => {
    const { node, fences, connect } = open(NODES)
    const { request } = node.broker.metadata
    const delayed = vi.spyOn(node.broker.metadata, 'request').mockImplementation(() => {})
    const { client, greeting, take } = connect()
    const { connectedMs } = client
    node.pass(100)
    const clusterMs = fences.clusterMs() + behindMs

    for (const laterMs of fencesLaterMs) node.receive('mqtt.fence', { key: KEY, connectedMs: connectedMs + laterMs })
    expect([greeting, take()]).toEqual([[], []])
    node.answer = (to, name) => (to === 'b' ? undefined : name === 'mqtt.fence' || { ...SETTLED, clusterMs })
    const requests = [...delayed.mock.calls]
    delayed.mockRestore()
    for (const parameters of requests) request(...parameters)
    node.settle()

    expect(take()).toEqual(events)
  })

  test('gives each connection a later time than the last, and than that of any node that answers', () => {
    const { node, fences, connect } = open(NODES)
    const nowMs = fences.clusterMs()
    const times = [connect(), connect()].map(({ client }) => client.connectedMs - nowMs)
    expect(node.asked.map(([, , { connectedMs }]) => connectedMs - nowMs)).toEqual([0, 0, 1, 1])
    node.answer = () => ({ ...SETTLED, clusterMs: nowMs + 500 })
    expect([...times, connect().client.connectedMs - nowMs]).toEqual([0, 1, 500])
  })

  test('in a cluster of one node leaves neither a record nor a timer', () => {
    const { node, fences, connect } = open()
    connect()
    connect()
    expect([fences.latestMs(KEY), node.time.pendingTimers]).toEqual([0, 1])
  })

  test.each([
    [undefined, 'ended takenOver', true],
    [true, 'ended sessionDeleted', false],
  ])('from another node (deletion: %s) ends the connection with %s', (isDeletion, event, hasReconnected) => {
    const { node, service, fences, connect } = open()
    const last = { hasReconnected: false }
    vi.spyOn(service.disconnects, 'of').mockReturnValue(last)
    const { take } = connect()
    last.hasReconnected = false
    const answers = node.receive('mqtt.takeover', { key: KEY, endsSession: true, isDeletion })
    expect([answers, take(), last]).toEqual([
      [{ isSettled: true, clusterMs: fences.clusterMs() }],
      [event],
      { hasReconnected },
    ])
  })

  test.each([false, true])('gives up a will after 2 s, unless it was replaced (%s), and answers once', (isReplaced) => {
    const { node, service, connect } = open()
    const publish = vi.spyOn(service.publisher, 'publish').mockImplementation(() => {})
    connect({ will: WILL })
    const done = vi.fn()
    service.takeOver({ key: KEY }, false, done)
    node.pass(1_999)
    if (isReplaced) service.wills.connected(KEY, { ...service.wills.of(KEY) })
    expect(done).not.toHaveBeenCalled()
    node.pass(1)
    expect([done.mock.calls.length, service.wills.of(KEY) !== undefined]).toEqual([1, isReplaced])
    publish.mock.calls[0][2]()
    expect(done).toHaveBeenCalledTimes(1)
  })
})

test('an operator who deletes a session ends its connection', () => {
  const { service, connect } = open()
  const { take } = connect()
  service.operations.deleteSession('/', 'device', () => {})
  expect(take()).toEqual(['ended sessionDeleted'])
})

test('the clients of a vhost share one hub, which is closed after 30 s without use', () => {
  const { node, service, connect } = open()
  const [first, second] = [connect(), connect({ clientId: 'other' })]
  const hub = service.hubOf(first.client.space)
  node.pass(29_000)
  expect(service.hubOf(second.client.space)).toBe(hub)
  node.pass(1_000)
  expect([hub.isOpen, service.hubOf(first.client.space).isOpen]).toEqual([false, true])
})

test('a sweep keeps the hub of a subscriber, and forgets a deleted vhost', () => {
  const { node, service, connect } = open()
  const { client } = connect()
  client.subscribe([subscription('t')], () => {})
  const hub = service.hubOf(client.space)
  node.pass(30_000)
  expect(service.hubOf(connect({ clientId: 'other' }).client.space)).toBe(hub)
  node.commit({ kind: 'deleteVhost', name: '/' })
  node.pass(30_000)
  expect(connect({ clientId: 'third' }).client.space).not.toBe(client.space)
})

test('a shared subscription without members loses its queue after a few seconds', () => {
  const node = new FakeNode()
  const queue = { kind: 'local', numbers: () => ({ consumers: 0 }), delete: vi.fn() }
  node.broker.directory.get = () => queue
  node.declare(sharedQueueName('$share/g/t'), { arguments: deduplicationArguments(1) })
  new MqttService(node.broker)
  node.pass(10_000)
  expect(queue.delete).toHaveBeenCalledTimes(1)
})

test('the periodic work runs every second until a stop, which also stores the last wills', () => {
  const { node, service } = open()
  const parts = [
    [service.retained, 'tick'],
    [service.wills, 'tick'],
    [service.bodies, 'sweep'],
  ]
  const spies = parts.map(([part, method]) => vi.spyOn(part, method))
  node.pass(30_000)
  service.wills.connected(KEY, { space: SPACE, content: WILL.content, delayMs: 0, principal: GUEST })
  service.stop()
  expect([node.notes.size, node.time.pendingTimers]).toEqual([1, 0])
  expect(spies.map(({ mock }) => mock.calls.length)).toEqual([30, 30, 1])
  service.publisher.prepareRetained('/', () => {})
  expect(node.proposals).toEqual([])
})

test('a node that closes all connections closes its hubs', () => {
  const { service } = open()
  const hub = service.hubOf(SPACE)

  service.closingAllConnections()

  expect(hub.isOpen).toBe(false)
})

test('a node that is declared unreachable forgets the wills of its clients (WILL-7)', () => {
  const { service, connect } = open()
  connect({ will: WILL })

  service.declaredUnreachable()

  expect(service.wills.of(KEY)).toBeUndefined()
})

test('a completed takeover leaves no timer', () => {
  const { node, connect } = open()
  const { pendingTimers } = node.time

  connect()
  connect()

  expect(node.time.pendingTimers).toBe(pendingTimers)
})

test.each([
  ['is published if its client has only an earlier connection', 6, 1],
  ['is not published if its client has connected again since', 8, 0],
])('the copy of a will %s (WILL-1)', (_, connectedMs, count) => {
  const { node, service } = open(['a', 'b', 'c'])
  const published = vi.spyOn(service.publisher, 'publish').mockImplementation(() => {})
  const will = { space: SPACE, content: WILL.content.toString('base64'), delayMs: 0, connectedMs: 7 }
  node.receive('mqtt.fence', { key: KEY, connectedMs })
  node.receive('mqtt.will', { from: { id: 'b', incarnation: 1 }, version: 1, key: KEY, will })

  node.member('b').running = false
  node.pass(2_000)

  expect(published).toHaveBeenCalledTimes(count)
})
