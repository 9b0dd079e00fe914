import { FEATURE_FLAG_NAMES } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { decideStream, mustUnverifyFollower } from './stream-verdict.ts'

/** Each log is a prefix of the longer ones, unless it has `commonIndex`. */
const verified = (endIndex: number, more = {}) => ({ epochs: [], endIndex, isUnverified: false, ...more })
const lost = (endIndex: number, more = {}) => verified(endIndex, { isUnverified: true, ...more })
const cut = (endIndex: number, more = {}) => lost(endIndex, { isOnlyCut: true, ...more })
const damagedTo = (damageEndIndex: number) => ({ damageEndIndex })
const inEpoch = (epoch: number, commonIndex?: number) => ({ epochs: [{ epoch, firstIndex: 0 }], commonIndex })

const LOST_EPOCH = 99
const RECORD = {
  uid: 7,
  epoch: 9,
  leader: 'a',
  mirrors: ['b', 'c'],
  syncSet: ['a', 'b', 'c'],
  quorum: [],
  parted: [],
  settings: { type: 'stream' },
}
/** Every majority has a alone among the complete replicas, because b and c have left the sync set earlier. */
const ALONE = { syncSet: ['a'], parted: ['b', 'c'] }

function metadataWith({ featureFlags = FEATURE_FLAG_NAMES, stopped = '' } = {}) {
  return {
    featureFlags: new Set(featureFlags),
    member: (node) => ({ running: !stopped.includes(node) }),
    includes: ({ index }) => index !== LOST_EPOCH,
  }
}

/** The verdict of node a. `stopped` has the names of the nodes that are neither running nor reachable. */
function decide(own, answers = {}, { record = {}, stopped = '', featureFlags = undefined, ...more } = {}) {
  const withCommonIndex = ([node, log]) => [
    node,
    { ...log, commonIndex: log.commonIndex ?? Math.min(log.endIndex, own.endIndex) },
  ]
  return decideStream({
    metadata: metadataWith({ featureFlags, stopped }),
    record: { ...RECORD, ...record },
    self: 'a',
    own,
    isCompared: true,
    isPromoted: false,
    reachable: new Set(['b', 'c'].filter((node) => !stopped.includes(node))),
    answers: new Map(Object.entries(answers).flatMap((entry) => (entry[1] ? [withCommonIndex(entry)] : []))),
    refusals: new Map(),
    waitedMs: 0,
    earlierRestores: 3,
    ...more,
  })
}

/** The node that will lead, or '' if the stream waits. */
function leaderOf({ kind, command }): string {
  return { lead: 'a', yield: command?.to, wait: '', restore: 'restore' }[kind]
}

test.each([
  ['a verified log leads without an answer', verified(5), {}, 'a'],
  ['an unverified log waits for an answer', cut(5), {}, ''],
  ['LEAD-1: one answer from a trusted log of the same length decides', cut(5), { b: verified(5) }, 'a'],
  ['LEAD-1: an unverified log does not decide', cut(5), { b: cut(9) }, ''],
  ['LEAD-1: a damaged log does not decide', cut(5), { b: verified(9, damagedTo(1)) }, ''],
  ['LEAD-2: a trusted extension takes over', cut(5), { b: verified(6) }, 'b'],
  ['LEAD-2: a log that has diverged is no extension', cut(5), { b: verified(9, { commonIndex: 4 }) }, 'a'],
  ['LEAD-2: the longest extension takes over if it answers last', cut(5), { b: cut(6), c: cut(7) }, 'c'],
  ['LEAD-2: the longest extension takes over if it answers first', cut(5), { b: cut(7), c: cut(6) }, 'b'],
  ['LEAD-2: a gap after the cut is a torn write', cut(5), { b: verified(9, { gapEndIndex: 6 }) }, 'a'],
  ['LEAD-2: a gap before the cut is not a torn write', cut(5), { b: verified(9, { gapEndIndex: 5 }) }, 'b'],
  ['LEAD-2: damage up to the cut may hide an epoch', cut(5), { b: verified(9, damagedTo(5)), c: cut(5) }, 'a'],
  ['LEAD-2: earlier damage hides no epoch', cut(5), { b: verified(9, damagedTo(4)), c: cut(5) }, 'b'],
  ['LEAD-3: a damaged log yields to a trusted one', verified(5, damagedTo(2)), { c: verified(4) }, 'c'],
  [
    'LEAD-3: a damaged log yields to an undamaged one',
    verified(5, damagedTo(2)),
    { b: verified(9, damagedTo(2)), c: cut(5) },
    'c',
  ],
  [
    'LEAD-3: a damaged log stays if the undamaged one would hand the stream back',
    verified(5, damagedTo(2)),
    { b: cut(5), c: cut(4) },
    'a',
  ],
  [
    'LEAD-3: a damaged log yields if the undamaged one cannot repair it',
    verified(5, damagedTo(4)),
    { b: cut(3), c: cut(4) },
    'c',
  ],
  [
    'LEAD-3: a damaged log stays among damaged logs',
    verified(5, damagedTo(2)),
    { b: cut(9, damagedTo(2)), c: cut(9, damagedTo(2)) },
    'a',
  ],
  ['LEAD-3: an undamaged log stays among equals', cut(5), { b: cut(5), c: cut(5) }, 'a'],
  ['LEAD-4: a lost log yields even to damage', lost(5), { b: verified(9, damagedTo(8)), c: lost(0) }, 'b'],
  ['LEAD-4: a damaged log does not yield to a lost prefix', verified(5, damagedTo(4)), { b: lost(0), c: lost(3) }, 'a'],
  [
    'LEAD-4: a lost prefix does not keep a damaged log from yielding',
    verified(5, damagedTo(4)),
    { b: lost(0), c: cut(5) },
    'c',
  ],
  [
    'LEAD-4: a damaged log yields to a lost log that is as long',
    verified(5, damagedTo(4)),
    { b: lost(5), c: lost(5) },
    'b',
  ],
  ['LEAD-4: an empty log of a later epoch may be lost', lost(0), {}, ''],
])('%s', (_, own, answers, leader) => {
  expect(leaderOf(decide(own, answers))).toBe(leader)
})

test.each([
  ['two cut logs of the same length decide', cut(5), cut(5), 'a'],
  ['the longer of two cut logs takes over', cut(5), cut(6), 'b'],
  ['a cut log does not decide with a lost one', cut(5), lost(5), ''],
  ['a lost log does not decide with a cut one', lost(5), cut(5), ''],
  ['a cut log does not decide with a damaged one', cut(5), cut(5, damagedTo(2)), ''],
  ['a single cut log waits', cut(5), undefined, ''],
])('while the third replica is unreachable, %s (LEAD-1)', (_, own, other, leader) => {
  expect(leaderOf(decide(own, { b: other }, { stopped: 'c' }))).toBe(leader)
})

test.each([
  ['another cut log decides', cut(5), 'a'],
  ['another trusted log decides', verified(5), 'a'],
  ['another trusted extension takes over', verified(6), 'c'],
  ['a lost log does not decide', lost(5), ''],
])('after the longest replica has answered and failed, %s (LEAD-1)', (_, other, leader) => {
  expect(leaderOf(decide(cut(5), { b: verified(9), c: other }, { stopped: 'b' }))).toBe(leader)
})

test('LEAD-1: the answer of a replica that has failed since counts if no other one decides', () => {
  expect(leaderOf(decide(cut(5), { b: verified(5) }, { stopped: 'b' }))).toBe('a')
})

test('LEAD-1: only the answers of complete replicas count', () => {
  const record = { syncSet: ['a', 'b'], parted: ['c'] }
  expect(leaderOf(decide(cut(5), { b: cut(5), c: verified(9) }, { record }))).toBe('a')
})

test('LEAD-2: a verified log with damage does not yield to a damaged extension', () => {
  const longer = verified(9, damagedTo(1))
  expect(leaderOf(decide(verified(5, damagedTo(2)), { b: longer, c: longer }))).toBe('a')
})

test('LEAD-3: a damaged log yields to a shorter one that is trusted or has parted from it', () => {
  const own = verified(5, damagedTo(2))
  expect(leaderOf(decide(own, { b: cut(4, { commonIndex: 3 }), c: own }))).toBe('b')
})

test.each([
  [0, 'a'],
  [3, ''],
])('LEAD-4: the first leader of a stream needs no answer only while its log is empty: %i', (endIndex, leader) => {
  expect(leaderOf(decide(lost(endIndex), {}, { record: { epoch: 1 } }))).toBe(leader)
})

describe('LEAD-5: a verified log that has not been compared since the start', () => {
  const afterStart = (own, answers, more = {}) => decide(own, answers, { isCompared: false, ...more })
  const own = verified(5, inEpoch(4))

  test.each([
    ['is as long', 'a', verified(5, inEpoch(4))],
    ['is shorter', 'a', verified(4, inEpoch(4))],
    ['extends it', 'b', verified(6, inEpoch(4))],
    ['extends it, and was cut', 'b', cut(6, inEpoch(4))],
    ['extends it, but has not begun its empty last epoch', 'b', verified(6, inEpoch(3))],
    ['is shorter, with chunks of a later epoch', 'b', verified(4, inEpoch(5, 3))],
    ['is longer, with the tail of an earlier epoch', 'a', verified(9, inEpoch(3, 3))],
    ['has parted from it within an epoch', 'a', verified(9, inEpoch(4, 3))],
    ['extends it in a lost history', 'a', verified(6, inEpoch(LOST_EPOCH))],
    ['extends it, but was lost', 'a', lost(6, inEpoch(4))],
    ['extends it with damage', 'a', verified(6, { ...inEpoch(4), ...damagedTo(1) })],
    ['extends it with a gap', 'a', verified(6, { ...inEpoch(4), gapEndIndex: 1 })],
  ])('beside a log that %s leaves the stream to %s', (_title, leader, other) => {
    expect(leaderOf(afterStart(own, { b: other, c: own }))).toBe(leader)
  })

  test('yields to the latest epoch, and within it to the longest log', () => {
    expect(leaderOf(afterStart(own, { b: verified(9, inEpoch(4)), c: verified(6, inEpoch(5)) }))).toBe('c')
    expect(leaderOf(afterStart(own, { b: verified(6, inEpoch(5)), c: verified(9, inEpoch(4)) }))).toBe('b')
    expect(leaderOf(afterStart(own, { b: verified(6, inEpoch(4)), c: verified(7, inEpoch(4)) }))).toBe('c')
    expect(leaderOf(afterStart(own, { b: verified(7, inEpoch(4)), c: verified(6, inEpoch(4)) }))).toBe('b')
  })

  test('hands a complete replica the leadership, and an outdated one its place', () => {
    const answers = { b: verified(6, inEpoch(4)), c: own }
    expect(afterStart(own, answers).command).toEqual({ kind: 'transferLeader', uid: 7, to: 'b', isRescue: true })
    const { command } = afterStart(own, answers, { record: ALONE })
    expect(command).toEqual({ kind: 'yieldReplica', uid: 7, epoch: 9, node: 'a', to: 'b' })
  })

  test.each([
    ['a reachable replica has not answered', '', {}],
    ['that replica has refused twice', '', { refusals: new Map([['c', 2]]) }],
    ['that replica has refused three times', 'a', { refusals: new Map([['c', 3]]) }],
    ['it has waited for almost a minute', '', { waitedMs: 59_999 }],
    ['it has waited for a minute', 'a', { waitedMs: 60_000 }],
    ['that replica is unreachable', 'a', { stopped: 'c' }],
    ['that replica was never in sync', 'a', { record: { syncSet: ['a', 'b'] } }],
    ['the stream is new', 'a', { record: { epoch: 1 } }],
    ['its site was promoted', 'a', { isPromoted: true }],
  ])('if %s, the leader is "%s"', (_title, leader, more) => {
    expect(leaderOf(afterStart(own, { b: own }, more))).toBe(leader)
  })

  test('waits for a second complete replica only if every majority has two', () => {
    expect(leaderOf(afterStart(own, {}, { stopped: 'bc' }))).toBe('')
    expect(leaderOf(afterStart(own, {}, { stopped: 'bc', record: { syncSet: ['a', 'b'], parted: ['c'] } }))).toBe('a')
  })

  test('keeps the stream if it is damaged itself, or if the longer log has become unreachable', () => {
    const longer = verified(6, inEpoch(4))
    expect(leaderOf(afterStart({ ...own, ...damagedTo(1) }, { b: longer, c: own }, { record: ALONE }))).toBe('a')
    expect(leaderOf(afterStart(own, { b: longer, c: own }, { stopped: 'b' }))).toBe('a')
  })

  test('yields to a lost log if it was lost itself', () => {
    expect(leaderOf(afterStart(lost(5), { b: lost(6), c: lost(5) }, { record: ALONE }))).toBe('b')
  })
})

describe('RESORT-11', () => {
  const ONLY = { mirrors: [], syncSet: ['a'] }
  const STANDBY = { standby: 'w' }

  test.each([
    ['the only replica has lost its newest file', 'restore', lost(5), {}, { record: ONLY }],
    ['the only replica ends with a torn write', 'a', cut(5), {}, { record: ONLY }],
    ['the only replica may never have had a file', 'a', lost(0), {}, { record: ONLY }],
    ['the only replica is in its first epoch', 'a', lost(5), {}, { record: { ...ONLY, epoch: 1 } }],
    ['the only replica was promoted', 'a', lost(5), {}, { record: ONLY, isPromoted: true }],
    ['all replicas have lost files', 'a', lost(5), { b: lost(5), c: lost(5) }, {}],
    [
      'all but the standby replica have lost files',
      'restore',
      lost(0),
      { b: lost(0), c: lost(0) },
      { record: STANDBY },
    ],
    ['one replica was only cut', 'a', lost(5), { b: lost(5), c: cut(5) }, { record: STANDBY }],
  ])('if %s, the verdict is %s', (_title, leader, own, answers, more) => {
    expect(leaderOf(decide(own, answers, more))).toBe(leader)
  })

  test('the command names the restores that came before', () => {
    const { command } = decide(lost(5), {}, { record: ONLY })
    expect(command).toEqual({ kind: 'restoreStream', uid: 7, epoch: 9, earlierRestores: 3 })
  })
})

test.each([
  ['is behind, and could lead alone', true, {}],
  ['has all that may be confirmed', false, { endIndex: 6 }],
  ['has caught up since its start', false, { isCompared: true }],
  ['is one of three complete replicas', false, { record: RECORD }],
  ['is outdated', false, { record: { ...RECORD, syncSet: ['a', 'c'], parted: ['b'] } }],
])('LEAD-6: a follower that %s becomes unverified: %s', (_title, expected, more) => {
  const record = { ...RECORD, syncSet: ['a', 'b'], parted: ['c'] }
  const evidence = { metadata: metadataWith(), record, self: 'b', isCompared: false, endIndex: 5, confirmableIndex: 6 }
  expect(mustUnverifyFollower({ ...evidence, ...more })).toBe(expected)
})
