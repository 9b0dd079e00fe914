import { ok, SILENT_LOG } from '@warren/kernel'
import { NODE_CLOCK, NODE_TIMERS } from '@warren/platform'
import { expect, test, vi } from 'vitest'
import { givesWay, SeparateClusterGuard } from './separate-cluster.ts'

const OWN = { id: 'new', name: 'rabbit@a', contacts: [], formedAtMs: 20 }
const [FORMER, THIRD] = [
  { id: 'old', name: 'rabbit@a' },
  { id: 'c', name: 'rabbit@c' },
]
const SILENT = { kind: 'silent', reason: 'refused', responds: false }
const member = (contacts, { formedAtMs, founding, ...more } = {}) => ({
  kind: 'member',
  isRunning: true,
  hasDiscovery: true,
  membership: { contacts, formedAtMs, founding },
  ...more,
})

test.each([
  ['its former cluster, even while that starts', member([FORMER], { isRunning: false }), true],
  ['a larger cluster', member([THIRD]), true],
  ['an older single node', member([], { formedAtMs: 10 }), true],
  ['a younger single node', member([], { formedAtMs: 30 }), false],
  ['a single node of the same age whose name sorts later', member([], { formedAtMs: 20 }), false],
  ['a single node without peer discovery', member([], { hasDiscovery: false }), false],
  ['a stopped node of another cluster', member([THIRD], { isRunning: false }), false],
  ['a node that has just joined it', member([OWN]), false],
  ['an older version', { kind: 'member', isRunning: true }, false],
  ['an unreachable node', SILENT, false],
])('SEPARATE-1: a provisional cluster meets %s', (_, peer, expected) => {
  expect(givesWay(OWN, 'rabbit@b', peer)).toBe(expected)
})

test.each([{ contacts: [THIRD] }, { formedAtMs: undefined }])(
  'SEPARATE-1: a cluster with %j never gives way',
  (own) => {
    expect(givesWay({ ...OWN, ...own }, 'rabbit@b', member([FORMER]))).toBe(false)
  },
)

test('SEPARATE-2: a node that gave way to a caller waits until that cluster is gone, not only unreachable', async () => {
  const answers = [member([FORMER]), SILENT, member([THIRD], { isRunning: false }), { kind: 'blank' }]
  const callers = ['rabbit@b:25673']
  const host = {
    log: SILENT_LOG,
    clock: NODE_CLOCK,
    timers: NODE_TIMERS,
    resetIfEmpty: async () => false,
    own: () => OWN,
    discover: async () => ok({ nodes: [OWN.name] }),
    probe: async () => answers.shift(),
    takeCallers: () => callers.splice(0),
    missingPeers: () => [],
  }
  const guard = new SeparateClusterGuard(host, 1)
  const [onSeparate, onWait] = [vi.fn(), vi.fn()]
  await guard.watch(() => true, onSeparate, new AbortController().signal)
  expect(onSeparate).toHaveBeenCalledOnce()

  await guard.awaitClearance(onWait, new AbortController().signal)
  expect(onWait).toHaveBeenCalledTimes(2)
})

test.each([
  ['its running former cluster', 'rabbit@b', member([FORMER]), true],
  ['its former cluster without a majority', 'rabbit@b', member([FORMER], { isRunning: false }), true],
  ['an older cluster', 'rabbit@b', member([FORMER], { founding: { atMs: 10 } }), true],
  ['a younger cluster', 'rabbit@b', member([FORMER], { founding: { atMs: 30 } }), false],
  ['a node that has been its member', 'rabbit@d', member([FORMER]), false],
  ['a new member with an outdated list', 'rabbit@b', member([FORMER, THIRD]), false],
  ['a single node', 'rabbit@b', member([]), false],
])('SEPARATE-7: a cluster of two meets %s', (_, name, peer, expected) => {
  expect(givesWay({ ...OWN, contacts: [THIRD], founding: { atMs: 20, members: ['rabbit@d'] } }, name, peer)).toBe(
    expected,
  )
})

const PAIR = { ...OWN, contacts: [THIRD], founding: { atMs: 20, members: [] } }

test.each([true, false])('SEPARATE-7: an established cluster gives way only if the older one runs: %s', (isRunning) => {
  expect(givesWay({ ...PAIR, isEstablished: true }, 'rabbit@b', member([FORMER], { isRunning }))).toBe(isRunning)
})

test('SEPARATE-2: a node resumes if its rival has been reset, and has joined between two probes', async () => {
  const answers = [member([FORMER]), member([OWN, THIRD]), { kind: 'blank' }]
  const host = {
    log: SILENT_LOG,
    clock: NODE_CLOCK,
    timers: NODE_TIMERS,
    resetIfEmpty: async () => false,
    own: () => PAIR,
    discover: async () => ok({ nodes: ['rabbit@b'] }),
    probe: async () => answers.shift(),
    takeCallers: () => [],
  }
  const onWait = vi.fn()
  await new SeparateClusterGuard(host, 1).awaitClearance(onWait, new AbortController().signal)
  expect(onWait).toHaveBeenCalledOnce()
})

test.each([
  ['was reset and has joined its rival', { ...PAIR, id: 'reset', founding: { atMs: 10, members: ['rabbit@b'] } }],
  ['was reset and has joined a third cluster', { ...PAIR, id: 'reset', founding: { atMs: 5, members: [] } }],
  ['has gained its rival as a member', { ...PAIR, founding: { atMs: 20, members: ['rabbit@b'] } }],
])('SEPARATE-2: a node keeps serving after it %s', async (_, own) => {
  const host = {
    log: SILENT_LOG,
    timers: NODE_TIMERS,
    own: () => OWN,
    probe: async () => member([FORMER]),
    takeCallers: () => ['rabbit@b:25673'],
    missingPeers: () => [],
  }
  const guard = new SeparateClusterGuard(host, 1)
  const { signal } = new AbortController()
  await guard.watch(() => true, vi.fn(), signal)

  host.own = () => own
  host.probe = vi.fn(async () => SILENT)
  const onSeparate = vi.fn()
  let checks = 0
  await guard.watch(() => ++checks < 4, onSeparate, signal)
  expect(onSeparate).not.toHaveBeenCalled()
})
