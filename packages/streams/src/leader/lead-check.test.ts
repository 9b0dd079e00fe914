import { fail, ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { fakeNode, streamRecord } from '../../test-support/stream-fakes.ts'
import { LeadCheck } from './lead-check.ts'

/** Each log is a prefix of the longer ones, unless it has `commonIndex`. */
const verified = (endIndex: number, more = {}) => ({ endIndex, isUnverified: false, ...more })
const lost = (endIndex: number, more = {}) => ({ endIndex, isUnverified: true, ...more })
const cut = (endIndex: number, more = {}) => lost(endIndex, { isOnlyCut: true, ...more })
const damagedTo = (damageEndIndex: number) => ({ damageEndIndex })

function setUp(own, record = {}) {
  const node = fakeNode()
  const replica = { record: streamRecord(record) }
  const lead = vi.fn()
  const log = { commonIndex: (epochs, endIndex) => epochs.commonIndex ?? Math.min(endIndex, own.endIndex) }
  const check = new LeadCheck(node, replica, { log, own }, lead)
  const { questions } = node.network
  return {
    node,
    replica,
    check,
    lead,
    asked: () => questions.map((question) => question.node).join(''),
    answer(from: string, summary): void {
      const result = summary === undefined ? fail({ kind: 'timeout' }) : ok({ ...summary, epochs: summary })
      questions.findLast((question) => question.node === from)?.answer(result)
    },
  }
}

test.each([
  ['a verified log leads without asking', verified(5), {}, 'a'],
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
  const { node, check, lead, answer, asked } = setUp(own)
  check.run()
  for (const [from, summary] of Object.entries(answers)) answer(from, summary)
  const leaders = [...lead.mock.calls.map(() => 'a'), ...node.proposals.map(({ to }) => to)]
  expect(leaders.join('')).toEqual(leader)
  expect(asked()).toEqual(own.isUnverified || own.damageEndIndex ? 'bc' : '')
})

test.each([
  ['two cut logs of the same length decide', cut(5), cut(5), 'a'],
  ['the longer of two cut logs takes over', cut(5), cut(6), 'b'],
  ['a cut log does not decide with a lost one', cut(5), lost(5), ''],
  ['a lost log does not decide with a cut one', lost(5), cut(5), ''],
  ['a cut log does not decide with a damaged one', cut(5), cut(5, damagedTo(2)), ''],
  ['a single cut log waits', cut(5), undefined, ''],
])('while the third replica is unreachable, %s (LEAD-1)', (_, own, other, leader) => {
  const { node, check, lead, answer } = setUp(own)
  node.stopped.add('c')
  check.run()
  answer('b', other)
  const leaders = [...lead.mock.calls.map(() => 'a'), ...node.proposals.map(({ to }) => to)]
  expect(leaders.join('')).toEqual(leader)
})

test.each([
  ['another cut log decides', cut(5), 'a'],
  ['another trusted log decides', verified(5), 'a'],
  ['another trusted extension takes over', verified(6), 'c'],
  ['a lost log does not decide', lost(5), ''],
])('after the longest replica has answered and failed, %s (LEAD-1)', (_, other, leader) => {
  const { node, check, lead, answer } = setUp(cut(5))
  check.run()
  node.stopped.add('b')
  answer('b', verified(9))
  answer('c', other)
  const leaders = [...lead.mock.calls.map(() => 'a'), ...node.proposals.map(({ to }) => to)]
  expect(leaders.join('')).toEqual(leader)
})

test.each([
  [0, 1],
  [3, 0],
])('the first leader of a stream needs no comparison only while its log is empty: %i (LEAD-4)', (endIndex, leads) => {
  const { check, lead } = setUp(lost(endIndex), { epoch: 1 })
  check.run()
  expect(lead).toHaveBeenCalledTimes(leads)
})

test('only the answers of complete replicas count', () => {
  const { check, lead, answer } = setUp(cut(5), { syncSet: ['a', 'b'] })
  check.run()
  answer('c', verified(9))
  answer('b', cut(5))
  expect(lead).toHaveBeenCalledOnce()
})

test('a replica is asked when it is reachable, and again only after a failure', () => {
  const { node, check, answer, asked } = setUp(cut(5))
  node.network.unreachable.add('c')
  check.run()
  check.run()
  answer('b', undefined)
  check.run()
  answer('b', cut(5))
  node.network.unreachable.clear()
  check.run()
  expect(asked()).toBe('bbc')
})

test('the stream is handed over to a running node, with one proposal at a time', () => {
  const { node, check, answer } = setUp(cut(5))
  node.stopped.add('b')
  check.run()
  answer('b', verified(9))
  expect(node.proposals).toEqual([])
  node.stopped.clear()
  check.run()
  check.run()
  expect(node.proposals).toMatchObject([{ kind: 'transferLeader', uid: 7, to: 'b', isRescue: true }])
  node.proposals[0].done()
  check.run()
  expect(node.proposals.length).toBe(2)
})

test('a replica starts to lead once', () => {
  const { check, lead, answer } = setUp(cut(5))
  check.run()
  for (const from of 'bc') answer(from, verified(5))
  check.run()
  expect(lead).toHaveBeenCalledOnce()
})

test.each(['closed', 'deleted'])('nothing is decided once the check is %s', (end) => {
  const { check, replica, lead, answer } = setUp(cut(5))
  check.run()
  if (end === 'closed') check.close()
  else replica.record = undefined
  answer('b', verified(5))
  check.run()
  expect(lead).not.toHaveBeenCalled()
})

test.each([
  ['has lost its newest file', lost(5), ['restoreStream']],
  ['ends with a torn write', cut(5), []],
  ['may never have had a file', lost(0), []],
])('the only replica of a stream %s (RESORT-11)', (_, own, proposed) => {
  const { node, check, lead } = setUp(own, { epoch: 2, mirrors: [], syncSet: ['a'], quorum: ['a'] })
  node.metadata.current.featureFlags.add('warren_0.5.0')

  check.run()

  expect(node.proposals.map(({ kind }) => kind)).toEqual(proposed)
  expect(lead).toHaveBeenCalledTimes(1 - proposed.length)
})

test('LEAD-5: refusals and timeouts do not replace the comparison with a second complete replica', () => {
  const { node, check, lead, answer } = setUp(verified(5), {
    syncSet: ['a'],
    quorum: ['a', 'b', 'c'],
    parted: ['b', 'c'],
  })
  node.metadata.current.featureFlags.add('warren_0.6.0')
  node.network.unreachable.add('c')
  node.metadata.reachable = (id) => id !== 'c'

  for (let attempt = 0; attempt < 5; attempt += 1) {
    check.run()
    answer('b', undefined)
  }
  expect(lead, 'without an answer').not.toHaveBeenCalled()

  check.run()
  answer('b', verified(5))
  expect(lead).toHaveBeenCalledOnce()
})
