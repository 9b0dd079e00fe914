import { describe, expect, test } from 'vitest'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { allFlagsExcept } from '../metadata.arbitrary.ts'
import { ALL, exactly, placedQueue, placementChanges, QUORUM } from './placement.arbitrary.ts'
import { nextEpoch, place, placeGroup, placeNew, promote, respread } from './placement.ts'
import { bestMove, gain, hasLabels, pickSpread } from './spread.ts'

const INDEX = 1000
const requested = (from, to) => ({ from, to, isRequested: true })
const listed = (letters) => ({ policy: { 'ha-mode': 'nodes', 'ha-params': [...letters].map((id) => `rabbit@${id}`) } })

function changesBy(rule, given) {
  const { replica, queue } = placedQueue(given)
  return placementChanges(queue, rule(replica.state, queue, INDEX))
}

test.each([
  ['a queue that is down gets no new mirrors (PLACE-1)', { ...ALL, state: 'down', down: 'a', mirrors: 'b' }, {}],
  [
    'a mirror that is down stays while no other member is free (PLACE-3)',
    { ...exactly(3), members: 'abc', mirrors: 'bc', syncSet: 'ab', down: 'c' },
    {},
  ],
  ['a mirror that is no longer a member is removed', { ...exactly(3), members: 'ab', mirrors: 'bz' }, { mirrors: 'b' }],
  [
    'a replica that is moving away does not count in the spread of a replacement (PLACE-9)',
    { ...exactly(3), members: 'abcdef', zones: 'xywzxy', mirrors: 'bcd', down: 'c', move: { from: 'b', to: 'd' } },
    { mirrors: 'bdf' },
  ],
])('%s', (_, given, expected) => {
  expect(changesBy(place, given)).toEqual(expected)
})

describe('the move of a mirror (PLACE-10)', () => {
  const moving = { mirrors: 'bcd', move: { from: 'b', to: 'd' } }

  test.each([
    ['keeps both replicas if the policy now wants all nodes', { ...ALL, syncSet: 'abcd' }, { mirrors: 'bcde' }],
    ['is cancelled if the old replica is in sync and as well placed', { ...QUORUM, syncSet: 'abc' }, { mirrors: 'bc' }],
    [
      'ends if the old replica of a classic queue goes down',
      { ...exactly(3), members: 'abcd', syncSet: 'ac', down: 'b' },
      { mirrors: 'cd' },
    ],
    [
      'gives the new replica the place of the old one in the quorum',
      { ...QUORUM, syncSet: 'ad', quorum: 'ab' },
      { mirrors: 'cd', quorum: 'ad' },
    ],
    ['leaves a quorum without the old replica as it is', { ...QUORUM, syncSet: 'ad', quorum: 'ac' }, { mirrors: 'cd' }],
  ])('%s', (_, given, expected) => {
    expect(changesBy(place, { ...moving, ...given })).toEqual({ ...expected, move: 'none' })
  })

  test.each(['', 'b'])('continues while the old replica of a group is out of sync (down: %j)', (down) => {
    expect(changesBy(place, { ...moving, ...QUORUM, syncSet: 'ac', down })).toEqual({})
  })
})

describe('a requested move (PLACE-12)', () => {
  test.each([
    ['ends if its target has lost its replica', { ...QUORUM, mirrors: 'bc' }, { move: 'none' }],
    [
      'needs no new epoch if a failover has promoted its target',
      { ...QUORUM, leader: 'e', mirrors: 'bca', syncSet: 'ebc' },
      { mirrors: 'bc', move: 'none' },
    ],
    [
      'removes the old replica although its target was drained after that failover',
      { ...QUORUM, leader: 'e', mirrors: 'bca', syncSet: 'e', drained: 'e' },
      { mirrors: 'bc', move: 'none' },
    ],
    [
      'replaces no replica if the old one has been removed',
      { ...QUORUM, leader: 'b', mirrors: 'ce', syncSet: 'bc' },
      { move: requested('e', 'e') },
    ],
    ['replaces no replica if the policy wants all nodes', { ...ALL, mirrors: 'bcde' }, { move: requested('e', 'e') }],
    [
      'replaces no replica if the old one of a classic queue is down',
      { ...exactly(3), members: 'abce', leader: 'b', mirrors: 'cea', syncSet: 'bc', down: 'a' },
      { mirrors: 'ce', move: requested('e', 'e') },
    ],
    [
      'to an existing replica changes only the leader',
      { ...QUORUM, mirrors: 'bc', syncSet: 'abc', quorum: 'abc', move: requested('b', 'b') },
      { leader: 'b', epoch: 2, mirrors: 'ca', syncSet: 'bc', move: 'none' },
    ],
  ])('%s', (_, given, expected) => {
    expect(changesBy(place, { move: requested('a', 'e'), ...given })).toEqual(expected)
  })
})

describe('when a node starts (PLACE-11)', () => {
  const crowded = { zones: 'xxxyz', mirrors: 'bc', syncSet: 'abc' }

  test.each([
    [
      'an `exactly` queue moves its newest crowded mirror',
      exactly(3),
      { mirrors: 'bcd', move: { from: 'c', to: 'd' } },
    ],
    ['a quorum queue keeps its group', QUORUM, {}],
    ['a queue starts no second move', { ...exactly(3), mirrors: 'bcd', move: { from: 'c', to: 'd' } }, {}],
  ])('%s', (_, given, expected) => {
    expect(changesBy(respread, { ...crowded, ...given })).toEqual(expected)
  })
})

describe('a queue that becomes a quorum queue (PLACE-8)', () => {
  const down = { state: 'down', down: 'ab' }

  test.each([
    ['keeps its synchronised mirrors and drops the surplus', { mirrors: 'bcde', syncSet: 'ade' }, { mirrors: 'de' }],
    ['replaces a mirror that is down', { mirrors: 'bc', syncSet: 'ac', down: 'b' }, { mirrors: 'cd' }],
    ['keeps surplus mirrors while it is down', { ...down, mirrors: 'bcde' }, {}],
    ['keeps a mirror that is down while it is down', { ...down, mirrors: 'b' }, { mirrors: 'bc' }],
    ['prefers running members while it is down', down, { mirrors: 'cd' }],
    [
      'gets no group while it is down, if older versions may replay the log',
      { ...down, featureFlags: allFlagsExcept(oldFlag('portable_queue_changes')) },
      {},
    ],
  ])('%s', (_, given, expected) => {
    expect(changesBy(placeGroup, { ...QUORUM, ...given })).toEqual(expected)
  })
})

test.each([
  ['the suggested node if the policy lists it', listed('ba'), 'a'],
  ['the first listed node if the suggested one is drained', { ...listed('acb'), drained: 'a' }, 'c'],
  ['a free node if the suggested one is drained (PLACE-7)', { ...QUORUM, drained: 'a' }, 'b'],
  ['a drained node if no other is free', { ...QUORUM, members: 'ab', drained: 'ab' }, 'a'],
])('the leader of a new queue is %s', (_, given, leader) => {
  const { replica, queue } = placedQueue(given)
  expect(placeNew(replica.state, { ...queue, leader: 'a' }).leader).toBe(leader)
})

test.each([
  ['b', { mirrors: 'cda', syncSet: 'bc' }],
  ['d', { mirrors: 'bca', syncSet: 'd' }],
])('the other mirrors stay in sync only if the promoted mirror %s was', (successor, expected) => {
  const promoted = (state, queue, index) => promote(state, queue, { successor, index })
  const given = { ...ALL, mirrors: 'bcd', syncSet: 'abc' }
  expect(changesBy(promoted, given)).toEqual({ ...expected, leader: successor, epoch: 2 })
})

test.each([
  ['b', [6, 7, 8, 9, 10, 11, 12, 13]],
  ['', [13]],
])('a queue with the mirrors %j remembers the epochs %j', (mirrors, expected) => {
  const { replica, queue: first } = placedQueue({ mirrors })
  let queue = first
  for (let index = 102; index <= 113; index += 1) {
    queue = { ...queue, ...nextEpoch(replica.state, queue, { successor: 'a', index }) }
  }
  expect(queue.epochs).toEqual(expected.map((epoch) => ({ epoch, begunAt: 100 + epoch, leader: 'a' })))
})

describe('failure domains', () => {
  test.each([
    ['nodes without a zone share none', { zones: '  x' }, 'b'],
    ['a shared machine counts without zones', { machines: 'mmn' }, 'c'],
    ['nodes without a machine share none', { zones: 'xxx', machines: '  m' }, 'b'],
    ['machine names are local to their zone', { zones: 'xyz', machines: 'mmn' }, 'b'],
  ])('%s', (_, labels, expected) => {
    const { state } = placedQueue({ members: 'abc', ...labels }).replica
    expect(pickSpread(state, ['a'], ['b', 'c'], 1)).toEqual([expected])
  })

  test.each([0, -1])('no candidate is picked if %i replicas are missing', (count) => {
    expect(pickSpread(placedQueue({}).replica.state, ['a'], ['b', 'c'], count)).toEqual([])
  })

  test('a node that is no longer a member shares no domain', () => {
    const { replica, queue } = placedQueue({ zones: 'xxyyy', mirrors: 'bz' })
    expect(gain(replica.state, queue, { from: 'z', to: 'c' })).toBe(0)
    expect(bestMove(replica.state, queue)).toEqual({ from: 'b', to: 'c' })
  })

  test('of equally good moves, the best one gives up a mirror that is out of sync', () => {
    const { replica, queue } = placedQueue({ zones: 'xxxyy', mirrors: 'bc', syncSet: 'ac' })
    expect(bestMove(replica.state, queue)).toEqual({ from: 'b', to: 'd' })
  })

  test.each([
    [{}, false],
    [{ zones: ' x' }, true],
    [{ machines: ' m' }, true],
  ])('a cluster with %j has labels: %s', (labels, expected) => {
    expect(hasLabels(placedQueue(labels).replica.metadata.members())).toBe(expected)
  })
})
