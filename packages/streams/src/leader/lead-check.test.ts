import { fail, ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { fakeNode, streamRecord } from '../../test-support/stream-fakes.ts'
import { LeadCheck } from './lead-check.ts'

/** Each log is a prefix of the longer ones. The package `recovery` has the tables of verdicts. */
const verified = (endIndex: number, more = {}) => ({ epochs: [], endIndex, isUnverified: false, ...more })
const lost = (endIndex: number, more = {}) => ({ epochs: [], endIndex, isUnverified: true, ...more })
const cut = (endIndex: number, more = {}) => lost(endIndex, { isOnlyCut: true, ...more })

function setUp(own, record = {}) {
  const node = fakeNode()
  const replica = { record: streamRecord(record) }
  const lead = vi.fn()
  const log = { commonIndex: (_epochs, endIndex) => Math.min(endIndex, own.endIndex) }
  const check = new LeadCheck(node, replica, { log, own }, lead)
  const { questions } = node.network
  return {
    node,
    replica,
    check,
    lead,
    asked: () => questions.map((question) => question.node).join(''),
    answer(from: string, summary): void {
      const result = summary === undefined ? fail({ kind: 'timeout' }) : ok(summary)
      questions.findLast((question) => question.node === from)?.answer(result)
    },
  }
}

test.each([
  ['a verified', verified(5)],
  ['an unverified', cut(5)],
])('%s log asks the other replicas before it leads', (_, own) => {
  const { check, lead, asked } = setUp(own)
  check.run()
  expect(asked()).toBe('bc')
  expect(lead).not.toHaveBeenCalled()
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
  Object.assign(node.metadata.current, { includes: () => true })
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
