import { expect, test } from 'vitest'
import { LastSizes } from './last-sizes.ts'

test('the sizes of deleted queues are removed, and the size of a queue that is no longer measured stays', () => {
  const DOWN = 1
  const sizes = new LastSizes((uid) => uid === DOWN)
  const uids = Array.from({ length: 5_000 }, (_, index) => index + 1)
  for (const uid of uids) sizes.record(uid, { messages: uid, bytes: 0, measured_at: 0 })

  expect(sizes.get(DOWN)).toMatchObject({ messages: 1 })
  expect(uids.filter((uid) => sizes.get(uid) !== undefined).length).toBeLessThan(100)
})
