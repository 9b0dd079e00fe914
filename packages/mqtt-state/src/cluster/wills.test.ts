import { UNRESTRICTED } from '@warren/auth'
import { readMqttOrigin } from '@warren/codec'
import { Grants } from '@warren/session'
import { describe, expect, test, vi } from 'vitest'
import { FakeNode, GUEST, mqttContent, SPACE, UNAVAILABLE } from '../../test-support/fake-node.ts'
import { mqttClientKey, WillFences } from './will-fences.ts'
import { Wills } from './wills.ts'

const [KEY, OTHER] = [mqttClientKey('/', 'device'), mqttClientKey('/', 'other')]
const CONTENT = mqttContent('status')
const WILL = { space: SPACE, content: CONTENT, delayMs: 0, principal: GUEST, connectedMs: 7 }
const USER = { name: 'guest', isInternal: true }
const COPIED = { space: SPACE, content: CONTENT.toString('base64'), delayMs: 0, connectedMs: 7, user: USER }

function open(names = ['a', 'b', 'c'], node = new FakeNode(names)) {
  const fences = new WillFences(node.broker.account, node.time)
  const published = []
  const publish = (_space, content, end, { fence }) =>
    published.push({ origin: readMqttOrigin(content, content.length), end, fence })
  const wills = new Wills(node.broker, { publish }, fences, () => false)
  function connect(will = {}, key = KEY) {
    wills.connected(key, { ...WILL, ...will })
    node.settle()
  }
  function disconnect(key = KEY) {
    const done = vi.fn()
    wills.disconnected(key, Number.POSITIVE_INFINITY, done)
    node.settle()
    return done
  }
  function tick(ms = 0) {
    node.pass(ms)
    wills.tick()
    node.settle()
  }
  function verdict() {
    const verdicts = []
    published[0].fence((each) => verdicts.push(each))
    node.settle()
    return verdicts
  }
  const receive = (version, will, { id = 'b', incarnation = 1, key = KEY } = {}) =>
    node.receive('mqtt.will', { from: { id, incarnation }, version, key, will })
  const takeCopies = () => node.asked.splice(0).map(([to, , { will }]) => `${to} ${will ? 'keep' : 'discard'}`)
  return { node, wills, fences, published, connect, disconnect, tick, verdict, receive, takeCopies }
}

describe('the will of a connection', () => {
  test('is copied to the backup, and discarded there only after it has been published (WILL-2)', () => {
    const { node, wills, published, connect, disconnect } = open()
    connect()
    const done = disconnect()
    const period = { incarnation: 1, returns: 0 }
    const copy = { from: { id: 'a', ...period }, to: { id: 'b', ...period }, key: KEY }
    expect(node.asked.splice(0)).toEqual([['b', 'mqtt.will', { ...copy, version: 1, will: COPIED }]])
    expect(wills.isUnderWay(KEY)).toBe(true)
    expect(done.mock.calls).toEqual([])
    expect(node.account.bytes).toEqual(1_024 + CONTENT.length)
    published[0].end()
    node.settle()
    expect(node.asked).toEqual([['b', 'mqtt.will', { ...copy, version: 2 }]])
    expect(wills.isUnderWay(KEY)).toBe(false)
    expect(done.mock.calls).toEqual([[]])
    expect(node.account.bytes).toBe(0)
    expect(wills.of(KEY)).toBeUndefined()
    expect(disconnect().mock.calls).toEqual([[]])
    expect(published.length).toBe(1)
  })

  test.each([
    [7, { clientId: 'device', connectedMs: 7, isWill: true }],
    [undefined, undefined],
  ])('names its connection only with a time (%s) (WILL-6)', (connectedMs, origin) => {
    const { published, connect, disconnect } = open()
    connect({ connectedMs })
    disconnect()
    expect(published.map((each) => each.origin)).toEqual([origin])
  })

  test.each([
    ['delayed', 500, false, [0, false]],
    ['delayed', 500, true, [1, true]],
    ['of an open connection', undefined, true, [0, true]],
  ])(
    'that is %s (%s ms) is published for a new connection only if the session ends (%s)',
    (_, delayMs, ends, state) => {
      const { node, wills, published, connect, disconnect } = open()
      connect({ delayMs })
      if (delayMs) disconnect()
      wills.reconnected(KEY, ends, () => {})
      expect([published.length, wills.of(KEY) !== undefined, node.time.pendingTimers]).toEqual([...state, 0])
    },
  )

  test('that is under way is published once, and a new connection waits for it', () => {
    const { wills, published, connect, disconnect } = open()
    connect()
    const [first, second] = [disconnect(), vi.fn()]
    wills.reconnected(KEY, false, second)
    expect(second.mock.calls).toEqual([])
    expect(published.length).toBe(1)
    published[0].end()
    expect(first.mock.calls).toEqual([[]])
    expect(second.mock.calls).toEqual([[]])
  })

  test('that was replaced is obsolete, still counts as under way, and leaves its successor alone', () => {
    const { node, wills, published, connect, disconnect, verdict } = open(['a'])
    for (const connectedMs of [7, 8]) {
      connect({ connectedMs })
      disconnect()
    }
    expect(verdict()).toEqual(['obsolete'])
    published[0].end()
    expect(wills.isUnderWay(KEY)).toBe(true)
    expect(wills.of(KEY)?.connectedMs).toBe(8)
    published[1].end()
    node.settle()
    expect(wills.isUnderWay(KEY)).toBe(false)
    expect(node.account.bytes).toBe(0)
  })

  test('without permission is neither copied nor published, and is checked again every 30 s (WILL-4)', () => {
    const { node, published, connect, disconnect, tick, takeCopies } = open()
    tick()
    node.permit({ write: '' })
    connect()
    connect({}, OTHER)
    expect(disconnect(OTHER).mock.calls).toEqual([[]])
    expect(published).toEqual([])
    expect(takeCopies()).toEqual(['b discard'])
    node.permit()
    tick(29_999)
    expect(takeCopies()).toEqual([])
    tick(1)
    expect(takeCopies()).toEqual(['b keep'])
  })

  test('loses its copy when its connection finds the permission revoked, and is not polled until then (WILL-4)', () => {
    const { node, wills, tick, takeCopies } = open()
    const grants = new Grants(node.broker.metadata, { principal: GUEST, vhost: '/' })
    wills.connected(KEY, WILL, grants)
    tick()
    node.permit({ write: '' })
    tick(30_000)
    expect(takeCopies()).toEqual(['b keep'])
    expect(node.broker.metadata.barrier.mock.calls).toEqual([])
    grants.recheck()
    node.settle()
    expect(takeCopies()).toEqual(['b discard'])
  })

  test.each(['during', 'after'])('that is discarded %s its check is not checked again', (when) => {
    const { node, wills, tick } = open()
    node.permit({ write: '' })
    wills.connected(KEY, WILL)
    if (when === 'after') node.settle()
    wills.discard(KEY)
    tick(30_000)
    expect(node.broker.metadata.barrier).toHaveBeenCalledTimes(1)
  })
})

describe('the check before each attempt gives its verdict (WILL-5)', () => {
  const alone = (node) => Object.assign(node.broker.metadata, { servesAlone: true })
  const stalled = (node) => Object.assign(node, { isStalled: true })
  const failing = (node) => Object.assign(node, { barrierError: UNAVAILABLE })
  const atC = (node) => Object.assign(node, { answer: (to) => to === 'c' })
  const fenceAtC = (fenceMs) => (node) => Object.assign(node, { answer: (to) => (to === 'c' ? fenceMs : false) })
  const cutOffInBarrier = (node) =>
    node.broker.metadata.barrier.mockImplementation((done) => alone(node) && done(UNAVAILABLE))
  test.each([
    ['no node has the client', [], 'current'],
    ['another node has the client', [atC], 'obsolete'],
    ['another node has a fence of a later connection', [fenceAtC(8)], 'obsolete'],
    ['another node has a fence of the same connection', [fenceAtC(7)], 'current'],
    ['that node is unreachable', [atC, (node) => (node.broker.metadata.reachable = (id) => id !== 'c')], 'current'],
    ['this node was declared down', [(node) => (node.member('a').running = false)], 'obsolete'],
    ['the read barrier fails', [failing], 'unknown'],
    ['the node serves alone', [alone, stalled], 'current'],
    ['the node begins to serve alone', [cutOffInBarrier], 'current'],
    ['the cluster has one node', [(node) => node.members.splice(1), stalled], 'current'],
  ])('if %s', (_, changes, expected) => {
    const { node, connect, disconnect, verdict } = open()
    connect()
    disconnect()
    node.answer = () => false
    for (const change of changes) change(node)
    expect(verdict()).toEqual([expected])
  })

  test('from the fences of all nodes, because the leader of a queue forgets its own in a restart', () => {
    const { node, fences } = open()
    fences.raise(KEY, 8)
    fences.connecting(OTHER, 8)

    expect(node.receive('mqtt.connected', KEY)).toEqual([8])
    expect(node.receive('mqtt.connected', OTHER), 'a takeover alone raises no fence').toEqual([0])
  })
})

describe('the backup', () => {
  test.each([
    [['d', 'a', 'c', '0', 'b'], 'b'],
    [['2', '1', 'a', '3'], '1'],
  ])('among %j is the next node by id, %s', (names, backup) => {
    const { connect, takeCopies } = open(names)
    connect()
    expect(takeCopies()).toEqual([`${backup} keep`])
  })

  test('is replaced when it fails, and a failed request is repeated at the next tick', () => {
    const { node, connect, tick, takeCopies } = open()
    node.answer = () => undefined
    connect()
    node.answer = () => true
    tick()
    tick()
    node.member('b').running = false
    tick()
    expect(takeCopies()).toEqual(['b keep', 'b keep', 'c keep'])
  })

  test('gets at most 1,024 copies at once, and further ones when it has answered all', () => {
    const { node, wills } = open()
    const { metadata } = node.broker
    const { request } = metadata
    metadata.request = vi.fn()
    for (let i = 0; i < 1_025; i += 1) wills.connected(`${i}`, WILL)
    node.settle()
    const { calls } = metadata.request.mock
    request(...calls.shift())
    node.settle()
    expect(node.asked.length).toBe(256)
    expect(calls.length).toBe(3)
    for (const call of calls) request(...call)
    metadata.request = request
    node.settle()
    expect(node.asked.length).toBe(1_025)
  })
})

describe('a copy', () => {
  const at = (connectedMs: number) => ({ ...COPIED, connectedMs })
  test.each([
    ['is replaced by a later version', [3, at(8)], [8]],
    ['is not replaced by an earlier version', [1, at(8)], [7]],
    ['is not replaced by the same version', [2, at(8)], [7]],
    ['is replaced by the next start of its node', [1, at(8), { incarnation: 2 }], [8]],
    ['is discarded by its node', [3, undefined], []],
    ['is not discarded by another node', [3, undefined, { id: 'c' }], [7]],
  ])('%s', (_, next, times) => {
    const { node, published, receive, tick } = open()
    receive(2, COPIED)
    receive(...next)
    tick()
    expect(published).toEqual([])
    expect(node.asked).toEqual([])
    node.member('b').incarnation = 3
    tick()
    expect(published.map(({ origin }) => origin.connectedMs)).toEqual(times)
    published[0]?.end()
    expect(node.account.bytes).toBe(0)
  })

  test('of a start that this node does not know yet is not published', () => {
    const { node, published, receive, tick } = open()
    node.member('b').running = false
    receive(1, COPIED, { incarnation: 2 })
    tick()
    expect(published).toEqual([])
  })

  test.each(['before', 'after'])('that arrives %s a new connection of its client is not published (WILL-1)', (when) => {
    const { node, wills, published, connect, receive, tick } = open()
    if (when === 'after') connect()
    receive(1, COPIED)
    if (when === 'before') wills.reconnected(KEY, true, () => {})
    node.member('b').running = false
    tick()
    expect(published).toEqual([])
  })

  test.each([
    [
      { ...USER, clientId: 'device' },
      { ...GUEST, clientId: 'device' },
    ],
    [USER, GUEST],
    [
      { name: 'ldap', isInternal: false },
      { name: 'ldap', tags: [], permissions: UNRESTRICTED },
    ],
  ])('is published for its user %j', (user, principal) => {
    const { node, wills, receive, tick } = open()
    receive(1, { ...COPIED, user })
    node.member('b').running = false
    tick()
    expect(wills.of(KEY).principal).toStrictEqual(principal)
  })
})

test.each([
  ['guest', 0],
  ['ann', 2],
])('after the user %s is deleted, %i wills of guest remain', (name, count) => {
  const { node, wills, published, connect, disconnect, receive, tick } = open()
  connect()
  receive(1, COPIED, { key: OTHER })
  wills.userDeleted(name)
  disconnect()
  node.member('b').running = false
  tick()
  expect(published.length).toBe(count)
})

describe('in a cluster of one node (WILL-3)', () => {
  const stored = (node) => [...node.notes.values()].map((text) => JSON.parse(text).key)

  test('each will is written once, also after the log has had no capacity', () => {
    const { node, connect, tick } = open(['a'])
    const { messageLog } = node.broker.directory
    connect()
    messageLog.isDiskFull = true
    connect({}, OTHER)
    tick()
    expect(stored(node)).toEqual([KEY])
    messageLog.isDiskFull = false
    tick()
    tick()
    expect(stored(node)).toEqual([KEY, OTHER])
    expect(messageLog.appendNodeNote.mock.calls.length).toBe(2)
  })

  test('a stop stores the last changes, and nothing is published or written afterwards', () => {
    const { node, wills, published, connect, disconnect } = open(['a'])
    connect({ delayMs: 500 })
    disconnect()
    wills.connected(OTHER, WILL)
    wills.stop()
    wills.discard(OTHER)
    node.pass(1_000)
    node.members.push({ id: 'b', running: true, incarnation: 1, returns: 0 })
    wills.tick()
    expect(stored(node)).toEqual([KEY, OTHER])
    expect(published).toEqual([])
  })

  test('a drain waits for the stored wills that are under way', () => {
    const { wills, published, connect, disconnect } = open(['a'])
    connect()
    disconnect()
    const drained = vi.fn()
    wills.afterPublishing(drained)
    expect(drained).not.toHaveBeenCalled()
    published[0].end()
    expect(drained).toHaveBeenCalledTimes(1)
  })

  test('a stored will moves to the backup when a node joins', () => {
    const { node, connect, tick, takeCopies } = open(['a'])
    connect()
    node.members.push({ id: 'b', running: true, incarnation: 1, returns: 0 })
    tick()
    expect(stored(node)).toEqual([])
    expect(takeCopies()).toEqual(['b keep'])
  })
})

test('a node that was declared unreachable forgets all wills, and its backup keeps its copies (WILL-7)', () => {
  const { node, wills, connect, receive, tick, takeCopies } = open()
  connect()
  receive(1, COPIED, { key: OTHER })
  takeCopies()

  wills.abandon()
  tick()

  expect(wills.of(KEY)).toBeUndefined()
  expect(node.account.bytes).toBe(0)
  expect(takeCopies()).toEqual([])
})

test('a will with a delay of 40 days waits for its full time', () => {
  const { node, published, connect, disconnect } = open()
  const delayMs = 40 * 86_400_000
  connect({ delayMs })
  disconnect()

  node.time.advance(delayMs - 1)
  node.settle()
  expect(published).toHaveLength(0)
  node.pass(1)
  expect(published).toHaveLength(1)
})

test('the will of a new connection is not published at the end of the delay of the will that it replaces', () => {
  const { published, connect, disconnect, tick } = open()
  connect({ delayMs: 1_000 })
  disconnect()

  connect()
  tick(2_000)

  expect(published).toEqual([])
})

test("the publish rate counts the will of a connection, but not that of a failed node's client (METER-3)", () => {
  const { node, wills, published, disconnect, receive, tick } = open()
  node.broker.meters = { isOn: true, countForced: vi.fn() }
  wills.connected(KEY, WILL, new Grants(node.broker.metadata, { principal: GUEST, vhost: '/' }))
  receive(1, COPIED, { key: OTHER })

  disconnect()
  node.member('b').running = false
  tick()

  expect(published).toHaveLength(2)
  expect(node.broker.meters.countForced.mock.calls).toEqual([['/', 'guest', CONTENT.length]])
})

test('the backup loses its copy as soon as the permission for the will is revoked (WILL-4)', () => {
  const { node, wills, takeCopies } = open()
  const grants = new Grants(node.broker.metadata, { principal: GUEST, vhost: '/' })
  wills.connected(KEY, WILL, grants)
  node.settle()

  node.permit({ write: '' })
  grants.recheck()
  node.settle()

  expect(takeCopies()).toEqual(['b keep', 'b discard'])
})
