import { MemoryDisk } from '@warren/fakes'
import { REMOVING_POLICY_KEYS } from '@warren/model'
import { expect, test } from 'vitest'
import { DROP_LIMIT_KEYS, stricterLimit, withSummedLengths } from './drop-limits.ts'
import { readLostHistory, sumSharedLimits, writeHistory } from './lost-history.ts'

test('a lower length limit keeps the messages out only if it drops messages', () => {
  const reasonFor = (overflow: string) => stricterLimit({ 'max-length': 9 }, { overflow, messagesMax: 5 })

  expect(reasonFor('drop-head')).toMatch('max-length is 5, but was 9')
  expect(reasonFor('reject-publish')).toBeUndefined()
})

test('a sum of length limits is unlimited if one of them is', () => {
  const own = { 'max-length': 2, 'max-length-bytes': 50, expires: 7 }

  expect(withSummedLengths(own, [own, { 'max-length': 3 }])).toEqual({ 'max-length': 5, expires: 7 })
})

test('messages that reach a renamed queue by name need the length limits of both lost queues', async () => {
  const disk = new MemoryDisk()
  const queues = [1, 2].map((uid) => ({ uid, vhost: '/', name: `q${uid}`, limits: { 'max-length': 10 * uid } }))
  await writeHistory(disk, { queues, allQueues: queues })
  const renamed = { uid: 1, vhost: '/', name: 'q2' }

  await sumSharedLimits(disk, { queueByUid: (uid) => (uid === 1 ? renamed : undefined), queue: () => renamed })

  expect((await readLostHistory(disk)).queues.map(({ limits }) => limits['max-length'])).toEqual([10, 30])
})

test('every policy key that removes messages is a drop limit, or part of one', () => {
  expect(new Set([...DROP_LIMIT_KEYS, 'expires-strategy'])).toEqual(new Set(REMOVING_POLICY_KEYS))
})
