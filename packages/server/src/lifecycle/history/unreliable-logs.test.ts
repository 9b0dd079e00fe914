import { flagFor } from '@warren/model'
import { expect, test } from 'vitest'
import { markUnreliableLogs } from './unreliable-logs.ts'

test.each([
  ['an ordinary restart', undefined, {}],
  ['a run of an older version', '3', { featureFlags: [] }],
  ['a run of an older version, without other copies', undefined, { featureFlags: [], parted: [] }],
  ['a lost history that had the same epoch', '3', { isOfOtherRun: true }],
  ['a lost history that had a later epoch, without other copies', '5', { lastEpoch: 5, parted: [] }],
])('POSITION-6: after %s, the mark is %s', (_title, mark, facts) => {
  const { featureFlags = [flagFor('comparesLogs')], isOfOtherRun = false, lastEpoch = 3, parted = ['a'] } = facts
  const record = { durable: true, epoch: 3, syncSet: ['b'], parted }
  const metadata = { member: () => ({ featureFlags }), queueByUid: () => record }
  const queues = new Map([[7, { lastEpoch, notes: new Map() }]])

  const hasMarked = markUnreliableLogs({ metadata, self: 'a', isOfOtherRun }, { appendNote: () => {} }, queues)
  expect(queues.get(7).notes.get('partial')).toBe(mark)
  expect(hasMarked).toBe(mark !== undefined)
})
