import { fail } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { HEARTBEAT_SETTINGS, peerOf, ScriptedNode } from '../../test-support/scripted-node.ts'
import { YIELD } from '../protocol/partition-messages.ts'
import { PeerWatch } from './peer-watch.ts'

/** Two logs with different ids have diverged. */
const logOf = (id) => ({ starts: [{ term: 1, index: 1, id }], commitIndex: 1, term: 1, isWhole: true })

/** The watch of `a`, which has a heartbeat from `b` and none from `c`. */
function watching(overrides = {}) {
  const node = new ScriptedNode()
  const { self, time, log, vitals } = node
  const sent = []
  const lanes = { send: (to, message) => sent.push({ to, ...message }), setPeers: vi.fn() }
  const callbacks = { onRaftMessage: vi.fn(), onLoss: vi.fn(), onVitals: vi.fn() }
  const watch = new PeerWatch({
    self,
    contacts: [],
    metadata: () => node.metadata,
    lanes,
    clock: time,
    timers: time,
    log,
    heartbeatMs: 500,
    startsLineages: () => false,
    lineage: () => 5,
    history: () => undefined,
    ownVitals: () => vitals,
    ...callbacks,
    ...overrides,
  })
  const heartbeat = (id, fields) =>
    lanes.listener.onMessage(id, {
      kind: 'heartbeat',
      ...peerOf(id),
      ...vitals,
      ...HEARTBEAT_SETTINGS,
      incarnation: 1,
      ...fields,
    })
  watch.start()
  lanes.listener.onConnected('b')
  heartbeat('b')
  sent.length = 0

  const changes = []
  watch.onReachable((id, isReachable) => changes.push([id, isReachable]))
  const dialled = () =>
    lanes.setPeers.mock.calls
      .at(-1)[0]
      .map(({ id }) => id)
      .sort()
  return {
    ...callbacks,
    node,
    watch,
    lanes,
    listener: lanes.listener,
    sent,
    changes,
    heartbeat,
    dialled,
    tick: (ms) => watch.tick(node.after(ms)),
  }
}

test('numbered heartbeats are sent at their interval, and at once after a suspicion', () => {
  const { tick, sent, node } = watching()
  const sequences = () => sent.filter(({ to }) => to === 'b').map(({ sequence }) => sequence)
  for (const ms of [0, 499]) tick(ms)
  expect(sequences()).toEqual([1])

  for (const ms of [1, 500, 500, 500]) tick(ms)
  expect(sequences()).toEqual([1, 2, 3, 4, 5])

  tick(1) // The peers have now missed four heartbeats.
  expect(sequences()).toEqual([1, 2, 3, 4, 5, 6])
  expect(node.log.matching('node unreachable')).toMatchObject([{ node: 'rabbit@b' }, { node: 'rabbit@c' }])
})

test('a new connection gets a heartbeat at once, and a newly reachable peer is reported to all', () => {
  const { listener, heartbeat, sent, onLoss, onVitals } = watching()
  listener.onConnected('c')
  heartbeat('c', { connections: 7 })

  expect(sent.map(({ to }) => to).sort()).toEqual(['b', 'c', 'c'])
  expect(onVitals.mock.calls.at(-1)).toMatchObject([{ connections: 7 }])
  expect(onLoss).not.toHaveBeenCalled()
})

test('a peer is reachable only in its incarnation and in this lineage', () => {
  const { watch, heartbeat, changes } = watching()
  expect(watch.isReachable('b', 2)).toBe(false)

  heartbeat('b', { lineage: 6 })
  heartbeat('b')
  expect(changes).toEqual([
    ['b', false],
    ['b', true],
  ])
})

test.each([
  [{}, true],
  [{ host: '' }, false],
  [{ clusterPort: 0 }, false],
])('an unknown sender of a heartbeat with %j is dialled: %s', (fields, expected) => {
  const { heartbeat, dialled } = watching()
  heartbeat('x', fields)

  expect(dialled().includes('x')).toBe(expected)
})

test.each([
  [true, 'diverged'],
  [false, undefined],
])('a divergence outlasts a missing history, and a blank log only on a standby member: %s', (isStandby, ifBlank) => {
  const history = vi.fn(() => logOf(1))
  const { watch, heartbeat, node } = watching({ history })
  heartbeat('b', { history: logOf(2) })
  heartbeat('b')
  expect(watch.mismatch('b')).toBe('diverged')

  history.mockReturnValueOnce(undefined)
  heartbeat('b', { history: logOf(2) })
  expect(watch.mismatch('b')).toBe('diverged')

  vi.spyOn(node.metadata, 'member').mockReturnValueOnce({ isStandby })
  heartbeat('b', { history: { ...logOf(2), starts: [] } })
  expect(watch.mismatch('b')).toBe(ifBlank)

  heartbeat('b', { history: logOf(1) })
  expect(watch.isReachable('b')).toBe(true)
})

test('the Raft messages of a diverged peer are dropped until its log matches again (DIVERGENCE-3)', () => {
  const { listener, heartbeat, onRaftMessage } = watching({ history: () => logOf(1) })
  const raft = { kind: 'raft', lineage: 5, message: { from: 'b' } }
  heartbeat('b', { history: logOf(2) })
  listener.onMessage('b', raft)
  expect(onRaftMessage).not.toHaveBeenCalled()

  heartbeat('b', { history: logOf(1) })
  listener.onMessage('b', raft)
  expect(onRaftMessage).toHaveBeenCalledOnce()
})

test('a learned contact is dialled until it expires', () => {
  const { watch, tick, dialled } = watching()
  watch.learned([peerOf('x')])
  expect(dialled()).toEqual(['b', 'c', 'x'])

  watch.settled()
  tick(60_000)
  expect(dialled()).toEqual(['b', 'c'])
})

test('a removed member is forgotten, and an empty list of members is never reported', () => {
  const { node, watch } = watching()
  const lists = []
  watch.onMembers((members) => lists.push(members))
  for (const members of [{ b: null }, { a: null, c: null }]) {
    node.set({ members })
    watch.membersChanged()
  }

  expect(lists).toEqual([[peerOf('a'), peerOf('c')]])
  expect(watch.detector.isUp('b')).toBe(false)
})

test('a Raft message that names another sender is dropped', () => {
  const { listener, onRaftMessage } = watching()
  listener.onMessage('b', { kind: 'raft', lineage: 5, message: { from: 'c' } })

  expect(onRaftMessage).not.toHaveBeenCalled()
})

test('a non-member cannot send the requests of members', () => {
  const { listener } = watching()
  const answer = vi.fn()
  listener.onAsk(peerOf('x'), YIELD.name, new Uint8Array(0), answer)

  expect(answer).toHaveBeenCalledWith(fail('cluster.yield is accepted only from cluster members'))
})

test('only a connected peer counts as exited when its port refuses, and is reported once', () => {
  const { node, listener, onLoss, changes } = watching()
  node.after(30)
  for (const id of ['b', 'b', 'c', 'x']) listener.onDisconnected(id, 'refused')

  expect(changes).toEqual([['b', false]])
  expect(onLoss).toHaveBeenCalledTimes(1)
  expect(node.log.lines.map(({ fields }) => fields)).toMatchObject([{ incarnation: 1 }, { silentMs: 30 }])
})

test.each([
  ['a connection', ({ listener }) => listener.onConnected('b')],
  ['a heartbeat', ({ heartbeat }) => heartbeat('b')],
])('a peer counts as refusing until %s', (_, contact) => {
  const setup = watching()
  setup.listener.onDisconnected('b', 'refused')
  expect(setup.watch.detector.isRefusing('b')).toBe(true)

  contact(setup)
  expect(setup.watch.detector.isRefusing('b')).toBe(false)
})

test('a peer that restarts and then misses its heartbeats has not exited', () => {
  const { watch, listener, heartbeat, tick } = watching()
  listener.onDisconnected('b', 'refused')
  heartbeat('b', { incarnation: 2 })
  tick(3000)

  expect(watch.detector.isSuspected('b')).toBe(true)
  expect(watch.detector.isGone('b', 2)).toBe(false)
})

test('a node counts as incompatible until it connects', () => {
  const { watch, listener } = watching()
  listener.onDisconnected('x', 'otherVersion')
  expect(watch.isOfOtherVersion('x')).toBe(true)

  listener.onConnected('x')
  expect(watch.isOfOtherVersion('x')).toBe(false)
})

test.each([
  ['a closed stream', ({ listener }) => listener.onDisconnected('b', 'closed')],
  ['a stop', ({ watch }) => watch.stop()],
])('%s fails the pending requests', (_, end) => {
  const setup = watching()
  const done = vi.fn()
  setup.watch.requests.request('b', 'echo', new Uint8Array(0), done)
  end(setup)

  expect(done.mock.calls).toMatchObject([[fail({ kind: 'unavailable' })]])
})

test('a stop releases the lanes', () => {
  const { watch, lanes, dialled } = watching()
  watch.stop()

  expect(lanes.listener).toBeUndefined()
  expect(dialled()).toEqual([])
})
