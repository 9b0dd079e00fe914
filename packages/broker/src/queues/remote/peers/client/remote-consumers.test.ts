import type { QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import { RemoteConsumers } from './remote-consumers.ts'

test('finds the consumers of one queue until they are removed', () => {
  const [one, other] = [1 as QueueUid, 2 as QueueUid]
  const consumers = new RemoteConsumers()
  const idsOf = (uid: QueueUid): number[] => consumers.of(uid).map(({ id }) => id)
  for (const [id, uid] of [one, other, one].entries()) consumers.add({ id, settles: { uid } })
  expect(idsOf(one)).toEqual([0, 2])
  consumers.delete(0)
  expect([idsOf(one), idsOf(other), consumers.has(0)]).toEqual([[2], [1], false])
  expect(consumers.takeAll().map(({ id }) => id)).toEqual([1, 2])
  expect([idsOf(one), consumers.size]).toEqual([[], 0])
})

test('ids wrap around within 32 bits, and skip the consumers that have stayed', () => {
  const consumers = new RemoteConsumers(2 ** 32 - 2)
  for (const id of [1, 2, 4]) consumers.add({ id, settles: { uid: 1 as QueueUid } })

  expect([1, 2, 3].map(() => consumers.nextId())).toEqual([2 ** 32 - 1, 3, 5])
})
