import { expect, test } from 'vitest'
import { isAtRisk, stateFindings } from './state-findings.ts'

const QUORUM = { type: 'quorum', mirroring: { mode: 'group', size: 3, target: 0 } }
const MIRRORED = { type: 'classic', mirroring: { mode: 'all', minInSync: 0 } }
const REPAIR = 'ctl rebalance all --repair'

/** Each letter is a node. The first replica is the leader, and an upper-case member is down. */
function queueIn(members, settings, replicas, inSync = replicas) {
  const [leader, ...mirrors] = replicas
  const parted = mirrors.filter((node) => !inSync.includes(node))
  const record = { vhost: '/', name: 'q', state: 'running', leader, mirrors, syncSet: [...inSync], parted, settings }
  const nodes = [...members].map((id) => [id.toLowerCase(), { name: id.toLowerCase(), running: id >= 'a' }])
  return [record, new Map(nodes)]
}

test.each([
  ['quorum queue', QUORUM],
  ['stream', { ...QUORUM, type: 'stream', stream: {} }],
])('a %s on two of three nodes is under-replicated, and the finding names the repair', (_, settings) => {
  expect(stateFindings(...queueIn('abc', settings, 'ab'))).toMatchObject([
    { type: 'under_replicated', facts: { replicas: 2, replicas_wanted: 3, at_risk: true, repair: REPAIR } },
  ])
  expect(stateFindings(...queueIn('abc', settings, 'abc'))).toEqual([])
})

test('a replica that is out of sync names the repair only if its node is running', () => {
  const factsIn = (members) => stateFindings(...queueIn(members, MIRRORED, 'abc', 'ab'))[0].facts
  const counts = { mirrors_in_sync: 1, mirrors_in_step: 1, mirrors_wanted: 2, at_risk: false }
  expect(factsIn('abc')).toEqual({ ...counts, missing: [], repair: REPAIR })
  expect(factsIn('abC')).toEqual({ ...counts, missing: ['c'] })
})

test.each([
  ['a complete quorum queue', false, 'abc', QUORUM, 'abc', 'abc'],
  ['a quorum queue with a node down', true, 'abC', QUORUM, 'abc', 'ab'],
  ['a quorum queue after the removal of a node', true, 'ab', QUORUM, 'ab', 'ab'],
  ['a quorum queue on a single node', false, 'a', QUORUM, 'a', 'a'],
  ['a quorum queue that has already stopped', false, 'aBC', QUORUM, 'abc', 'a'],
  [
    'a queue declared with one replica',
    false,
    'abc',
    { ...QUORUM, mirroring: { mode: 'group', size: 1, target: 0 } },
    'a',
    'a',
  ],
  ['a mirrored queue with one mirror left', false, 'abC', MIRRORED, 'abc', 'ab'],
  ['a mirrored queue with no mirror left', true, 'aBC', MIRRORED, 'abc', 'a'],
  ['an unreplicated queue', false, 'abc', { type: 'classic' }, 'a', 'a'],
])('%s is at risk: %s', (_, isExpected, ...queue) => {
  expect(isAtRisk(...queueIn(...queue))).toBe(isExpected)
})

test('a paused queue is reported with the time of the pause', () => {
  const [record, members] = queueIn('a', { type: 'classic' }, 'a')
  expect(stateFindings({ ...record, pausedAtMs: 7 }, members)).toMatchObject([{ type: 'paused', since: 7 }])
})

test('a converted queue is not served while too few of its new replicas are running', () => {
  const findingIn = (nodes) => {
    const [record, members] = queueIn(nodes, QUORUM, 'abc', 'a')
    return stateFindings({ ...record, parted: [], isForming: true }, members)[0]
  }
  expect(findingIn('abC').type).toBe('replicas_out_of_sync')
  expect(findingIn('aBC')).toMatchObject({
    type: 'queue_unavailable',
    facts: { state: 'minority', in_sync: 1, in_step: 1, needed: 2 },
  })
})
