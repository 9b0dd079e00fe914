import { describe, expect, test, vi } from 'vitest'
import {
  DOWN,
  FOLLOWER,
  ISOLATED,
  LEADERLESS,
  OUTRANKED,
  ScriptedNode,
  STANDBY,
  voters,
} from '../../test-support/scripted-node.ts'
import { POSITION } from '../protocol/partition-messages.ts'
import { PartitionMonitor } from './partition-monitor.ts'

/** Long enough for a node to conclude that it is cut off. */
const ELAPSED_MS = 300

/** The node has been in the given situation for `ELAPSED_MS`. */
function monitored(handling, ...changes) {
  const node = new ScriptedNode(...changes)
  const events = { paused: vi.fn(), resumed: vi.fn(), refusing: vi.fn() }
  const monitor = new PartitionMonitor(node.host, { kind: handling }, events)
  const tick = (ms) => monitor.tick(node.after(ms), node.vitals.isRunning)
  tick(0)
  tick(ELAPSED_MS)
  return { node, events, monitor, tick }
}

test.each([
  ['is isolated', true, ISOLATED],
  ['is starting', false, { ...ISOLATED, vitals: { isRunning: false } }],
  ['is starting but outranked', true, { ...OUTRANKED, vitals: { isRunning: false } }],
  ['reaches one of two other voters', false, { ...LEADERLESS, peers: { c: DOWN } }],
])('a node that %s is paused: %s', (_, isPaused, change) => {
  expect(monitored('pauseMinority', change).monitor.isPaused).toBe(isPaused)
})

test.each([
  [['a', 'c'], false],
  [['a'], true],
])('one of five voters whose leader reaches %j is cut off: %s', (reachableNodes, expected) => {
  const { monitor } = monitored('ignore', FOLLOWER, voters('abcde'), { peers: { b: { reachableNodes }, c: DOWN } })

  expect(monitor.isCutOff).toBe(expected)
})

test('a leader with a majority is never cut off', () => {
  const { node, monitor, tick } = monitored('ignore')
  tick(60_000)

  expect(monitor.isCutOff).toBe(false)
  expect(node.log.lines).toEqual([])
})

test.each([
  ['ignore', 'isolated', true, ISOLATED],
  ['ignore', 'connected', false, {}],
  ['pauseMinority', 'isolated', false, ISOLATED],
  ['ignore', 'in contact with another side', false, { ...LEADERLESS, peers: { b: DOWN, c: { lineage: 3 } } }],
])('with %s, a node that is %s serves alone: %s', (handling, _, expected, change) => {
  expect(monitored(handling, change).monitor.servesAlone).toBe(expected)
})

test('changes are refused from two seconds after the loss of the majority until it is back', () => {
  const { node, events, tick } = monitored('ignore', LEADERLESS, voters('abcde'), { peers: { c: DOWN } })
  tick(1999)
  expect(events.refusing).not.toHaveBeenCalled()
  expect(node.log.matching('no majority')).toEqual([{ reachable: ['rabbit@a', 'rabbit@b'] }])

  tick(1)
  node.set({ peers: { c: { isUp: true } } })
  tick(100)
  expect(events.refusing.mock.calls).toEqual([[true], [false]])
  expect(node.log.matching('reachable again')).toHaveLength(1)
})

test.each([
  ['disc', true],
  ['ram', false],
])('a %s node that reaches only a ram node reaches a disc: %s', (role, expected) => {
  const { monitor, events } = monitored('ignore', {
    self: { role },
    members: { b: { role: 'ram' } },
    peers: { c: DOWN },
  })

  expect(monitor.reachesDisc).toBe(expected)
  expect(events.refusing).not.toHaveBeenCalled()
})

test.each([
  ['autoheal', { role: 'ram' }],
  ['autoheal', { running: false }],
])('with %s, a new lineage does not expect a member with %j on another side', (handling, c) => {
  const { node } = monitored(handling, ISOLATED, { members: { c } })

  expect(node.host.startOwnLineage).toHaveBeenCalledWith(expect.any(Number), { apart: [{ node: 'b', incarnation: 1 }] })
})

test('no lineage is started while a standby member votes (VOTES-2)', () => {
  const { node } = monitored('autoheal', ISOLATED, { members: { c: STANDBY } })

  expect(node.host.startOwnLineage).not.toHaveBeenCalled()
})

describe('the advice on a lost quorum', () => {
  const EQUAL = { lineage: 5, isCutOff: true, term: 2, index: 10, voters: ['a', 'b', 'c', 'd'] }
  const TWO_OF_FOUR = [LEADERLESS, voters('abcd'), { peers: { c: DOWN } }]
  const OTHER_VERSION = { isOfOtherVersion: true }

  test('appears after five seconds without a leader, and is logged once', () => {
    const { node, monitor, tick } = monitored('ignore', ISOLATED)
    tick(4999 - ELAPSED_MS)
    expect(monitor.quorumAdvice).toBeUndefined()

    tick(1)
    expect(monitor.quorumAdvice).toContain('start 1 of rabbit@b, rabbit@c')

    tick(5000)
    node.set(voters('a'))
    tick(5000)
    expect(monitor.quorumAdvice).toBeUndefined()
    expect(node.log.matching('no metadata quorum')).toHaveLength(1)
  })

  test.each([
    ['an outranked node', OUTRANKED],
    ['a standby member', { members: { a: STANDBY } }],
  ])('is not given by %s', (_, change) => {
    const { monitor, tick } = monitored('ignore', ISOLATED, change)
    tick(5000)

    expect(monitor.quorumAdvice).toBeUndefined()
  })

  test.each([
    ['no disc node is reachable', { self: { role: 'ram' } }, /^start 1 of rabbit@b, rabbit@c$/],
    ['one node has another version', { peers: { b: OTHER_VERSION } }, /^rabbit@b runs with another version/],
    ['two nodes have another version', { peers: { b: OTHER_VERSION, c: OTHER_VERSION } }, /rabbit@c run with another/],
  ])('suggests no forced start if %s', (_, change, text) => {
    const { monitor, tick } = monitored('ignore', ISOLATED, change)
    tick(5000)

    expect(monitor.quorumAdvice).toMatch(text)
  })

  test.each([
    ['rabbit@a', 'rabbit@b', {}],
    ['hare@b', 'hare@b', {}],
    ['rabbit@b', 'rabbit@b', { index: 11 }],
    ['rabbit@b', 'rabbit@b', { term: 3, index: 9 }],
    ['rabbit@a', 'rabbit@b', { lineage: 6, index: 11 }],
  ])('names %s if the log of %s differs by %j', (survivor, name, position) => {
    const { node, monitor, tick } = monitored('ignore', ...TWO_OF_FOUR, { members: { b: { name } } })
    tick(5000)
    expect(monitor.quorumAdvice).toBeUndefined()

    node.answer(POSITION, { ...EQUAL, ...position })
    expect(monitor.quorumAdvice).toContain(`ctl -n ${survivor} force_boot`)
    expect(monitor.quorumAdvice).toContain('start 1 of rabbit@c, d')
  })

  test.each([
    [4999, ['b']],
    [5000, ['b', 'b']],
  ])('within %i ms polls the disc nodes %j', (ms, asked) => {
    const { node, tick } = monitored('ignore', LEADERLESS, { members: { c: { role: 'ram' } } })
    tick(5000)
    tick(ms)

    expect(node.asked(POSITION)).toEqual(asked)
  })

  test('is dropped if a leader appears during the poll', () => {
    const { node, monitor, tick } = monitored('ignore', ...TWO_OF_FOUR)
    tick(5000)
    node.set(FOLLOWER)
    tick(100)
    node.answer(POSITION, EQUAL)

    expect(monitor.quorumAdvice).toBeUndefined()
  })
})
