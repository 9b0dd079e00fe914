import { FEATURE_FLAG_NAMES } from '@warren/model'
import { describe, expect, test } from 'vitest'
import {
  comparedQueues,
  decideQueue,
  decideYieldedQueue,
  mustCompareAgain,
  queuesThatRestart,
} from './queue-verdict.ts'

/** All three replicas were in sync when their nodes failed. */
const MIRRORED = {
  uid: 7,
  epoch: 5,
  durable: true,
  state: 'down',
  leader: 'a',
  mirrors: ['b', 'c'],
  syncSet: ['a', 'b', 'c'],
  quorum: [],
  parted: [],
  settings: { type: 'classic' },
}
const QUORUM = { ...MIRRORED, quorum: ['a', 'b', 'c'], settings: { type: 'quorum' } }
const C_OUTDATED = { syncSet: ['a', 'b'], parted: ['c'] }
const LED_BY_B = { state: 'running', leader: 'b', mirrors: ['a', 'c'] }

/** The view of node a. */
function viewOf({ reachable = 'bc', running = '', queues = [], roleOfC = 'disc', ...more } = {}) {
  const { featureFlags = FEATURE_FLAG_NAMES, isStandby = false } = more
  const members = () => ['a', 'b', 'c'].map((id) => ({ id, role: id === 'c' ? roleOfC : 'disc' }))
  const metadata = { featureFlags: new Set(featureFlags), queuesNotAlone: () => queues, members }
  return { metadata, self: 'a', isStandby, reachable: new Set(reachable), running: new Set(running) }
}

/** A log with the messages from 1 to `count`. */
const log = (count, more = {}) => ({ epoch: 5, lastIndex: count, newestIndex: count, count, isWhole: true, ...more })
const synchronising = (count, wholeCount) => log(count, { isWhole: false, lastWhole: log(wholeCount) })

function logsOf(own, answers) {
  const peers = ['b', 'c'].map((node) => ({ node, incarnation: 2 }))
  return { own, answers: Object.entries(answers).map(([node, position]) => ({ node, position })), peers }
}

test.each([
  ['a mirrored queue', true, {}],
  ['a queue of which it is an outdated replica', true, { ...LED_BY_B, syncSet: ['b'], parted: ['a'] }],
  ['a queue that it never had in sync', false, { ...LED_BY_B, syncSet: ['b', 'c'] }],
  ['a queue whose mirrors were never in sync', false, { syncSet: ['a'] }],
  ['a transient queue', false, { durable: false }],
  ['a stream', false, { settings: { type: 'stream', stream: {} } }],
  ['a queue as a standby member', false, {}, { isStandby: true }],
])('a node compares %s: %s', (_title, expected, record, view = {}) => {
  expect(comparedQueues(viewOf({ ...view, queues: [{ ...MIRRORED, ...record }] }))).toHaveLength(expected ? 1 : 0)
})

test.each([
  ['a disc node is absent', 1, { reachable: 'b' }],
  ['all nodes are reachable', 0, {}],
  ['only a ram node is absent', 0, { reachable: 'b', roleOfC: 'ram' }],
  ['another node leads', 0, { reachable: 'b', running: 'b' }],
])('POSITION-4: if %s, %i restarts are noted', (_title, count, view) => {
  expect(queuesThatRestart(viewOf({ ...view, queues: [{ ...MIRRORED, ...LED_BY_B }] }))).toHaveLength(count)
})

describe('before the announcement', () => {
  test.each([
    ['the queue is restoring', 'restore', { ...MIRRORED, isRestoring: true }, ''],
    ['the replica is outdated, and another leads', 'follow', { ...MIRRORED, ...LED_BY_B, syncSet: ['b'] }, 'b'],
    ['the replica is outdated, and none leads', 'wait', { ...MIRRORED, ...LED_BY_B, syncSet: ['b'] }, 'c'],
    ['a mirrored queue has a replica in sync', 'follow', { ...MIRRORED, ...LED_BY_B }, 'b'],
    ['a quorum queue has a majority in sync', 'follow', { ...QUORUM, ...LED_BY_B }, 'bc'],
  ])('no logs are compared if %s: %s (COMPARE-1)', (_title, kind, queue, running) => {
    expect(decideQueue(viewOf({ running }), queue)).toEqual({ kind })
  })

  test.each([
    ['a queue that is down', 'bc', MIRRORED, { running: 'bc' }],
    ['a queue whose leader has restarted', 'bc', { ...MIRRORED, ...LED_BY_B }, {}],
    ['a queue with an unreachable replica', 'c', MIRRORED, { reachable: 'c' }],
    ['a queue with an outdated replica', 'bc', { ...MIRRORED, ...C_OUTDATED }, {}],
    ['a queue with a replica that was never in sync', 'b', { ...MIRRORED, syncSet: ['a', 'b'] }, {}],
    [
      'a quorum queue that is led without a majority (COMPARE-3, YIELD-2)',
      'b',
      { ...QUORUM, ...LED_BY_B, syncSet: ['b'], quorum: ['a', 'b'], parted: ['a', 'c'] },
      { running: 'b' },
    ],
  ])('for %s, the node asks "%s"', (_title, replicas, queue, view) => {
    expect(decideQueue(viewOf(view), queue)).toEqual({ kind: 'compare', replicas: [...replicas] })
  })

  test.each([
    ['no replica answers', 'a', log(3), {}],
    ['the logs are equal', 'a', log(3), { b: log(3), c: log(3) }],
    ['its log is the longest', 'a', log(3), { b: log(2) }],
    ['the longest log answers first', 'b', log(3), { b: log(5), c: log(4) }],
    ['the longest log answers last', 'c', log(3), { b: log(4), c: log(5) }],
    ['a longer log may have holes', 'a', log(3), { b: log(5, { isWhole: false }) }],
    ['a longer log is from a lost history', 'a', log(3), { b: log(5, { epoch: 6 }) }],
    ['a longer log was whole while it was ahead', 'b', log(3), { b: synchronising(9, 4) }],
    ['a complete log is ahead of its whole part', 'b', synchronising(9, 3), { b: log(4) }],
    ['an outdated log is only ahead of its whole part', 'a', synchronising(9, 3), { c: log(4) }],
    ['a former mirror may have missed a conversion', 'a', log(3), { c: log(3, { count: 2 }) }, { former: {} }],
    ['a former mirror has settled more', 'c', log(3), { c: log(3, { count: 2 }) }],
  ])('if %s, the queue goes to %s (COMPARE-1)', (_title, leader, own, answers, record = {}) => {
    const queue = { ...QUORUM, ...C_OUTDATED, quorum: [], ...record }
    const { kind, command } = decideQueue(viewOf(), queue, logsOf(own, answers))
    expect({ kind, to: command?.to }).toEqual(leader === 'a' ? { kind: 'lead' } : { kind: 'yield', to: leader })
  })

  test('a replica that is not behind a running leader follows it', () => {
    const queue = { ...QUORUM, ...LED_BY_B }
    expect(decideQueue(viewOf({ running: 'b' }), queue, logsOf(log(3), { b: log(3) }))).toEqual({ kind: 'follow' })
  })

  test.each([
    [log(3), ['b', 'c']],
    [synchronising(4, 3), ['b', 'c']],
    [log(2), ['b']],
    [log(3, { epoch: 6 }), ['b']],
  ])('the command names the restarted members, and the logs that are not behind (YIELD-5): %#', (c, notBehind) => {
    const { command } = decideQueue(viewOf(), { ...MIRRORED, ...C_OUTDATED }, logsOf(log(3), { b: log(5), c }))
    const reachableNodes = [{ node: 'b', incarnation: 2 }]
    expect(command).toEqual({ kind: 'yieldReplica', uid: 7, epoch: 5, node: 'a', to: 'b', reachableNodes, notBehind })
  })
})

describe('COMPARE-4: after a and b have yielded to c', () => {
  const YIELDED = { ...QUORUM, leader: 'c', syncSet: ['c'], quorum: ['c'], parted: ['a', 'b'], yielded: ['a', 'b'] }

  test.each([
    ['c has failed', { kind: 'compare', replicas: ['b'] }, {}, 'b'],
    ['the queue can confirm again', { kind: 'follow' }, { yielded: undefined }, 'b'],
    ['only b is still listed', { kind: 'follow' }, { yielded: ['b'] }, 'b'],
    ['the queue is restoring', { kind: 'restore' }, { isRestoring: true }, 'b'],
    ['the failure of c is not applied yet', { kind: 'wait' }, { state: 'running' }, 'b'],
    ['c is starting', { kind: 'wait' }, {}, 'bc'],
    ['b has failed too', { kind: 'wait' }, {}, ''],
    ['only a is listed', { kind: 'wait' }, { yielded: ['a'] }, 'b'],
  ])('if %s, the verdict is %j', (_title, verdict, record, reachable) => {
    expect(decideYieldedQueue(viewOf({ reachable }), { ...YIELDED, ...record })).toEqual(verdict)
  })

  test.each([
    ['is as long as the other', 'lead', log(3), { b: log(3) }],
    ['is longer', 'lead', log(4), { b: log(3) }],
    ['was as long while it was whole', 'lead', synchronising(9, 3), { b: synchronising(8, 3) }],
    ['is shorter', 'wait', log(2), { b: log(3) }],
    ['is shorter than a third one', 'wait', log(3), { b: log(3), d: synchronising(9, 4) }],
    ['may have holes', 'wait', log(3, { isWhole: false }), { b: log(3) }],
    ['has no answer', 'wait', log(3), {}],
  ])('a log that %s gets the verdict %s', (_title, kind, own, answers) => {
    const command = kind === 'lead' ? { kind: 'yieldReplica', uid: 7, epoch: 5, node: 'b', to: 'a' } : undefined
    expect(decideYieldedQueue(viewOf({ reachable: 'b' }), YIELDED, logsOf(own, answers))).toEqual({ kind, command })
  })
})

test.each([
  ['the same node', false, [{ node: 'b', incarnation: 2 }]],
  ['no node', false, []],
  ['another node', true, [{ node: 'c', incarnation: 2 }]],
  ['that node after a restart', true, [{ node: 'b', incarnation: 3 }]],
])('COMPARE-5: a node that has compared with b, and then reaches %s, compares again: %s', (_title, expected, now) => {
  expect(mustCompareAgain([{ node: 'b', incarnation: 2 }], now)).toBe(expected)
})
