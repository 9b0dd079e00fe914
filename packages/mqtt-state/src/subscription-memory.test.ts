import { expect, test } from 'vitest'
import { FakeAccount } from '../test-support/fake-node.ts'
import { SubscriptionMemory, subscriptionBytes } from './subscription-memory.ts'

test.each(['a/b/c', 'a.b'])('the filter %s is charged more than a/b', (filter) => {
  expect(subscriptionBytes(filter)).toBeGreaterThan(subscriptionBytes('a/b'))
})

test.each([
  ["admits a connection's first 16 KiB", 16_000, 384, undefined],
  ['refuses more for a connection', 16_000, 385, 'memoryLimit'],
  ["admits the vhost's unused reserve", 100, undefined, undefined],
  ['refuses more for a persistent session', 101, undefined, 'memoryLimit'],
])('a full share %s', (_, bytes, heldBytes, refusal) => {
  const account = Object.assign(new FakeAccount(), { spareBytes: 0, vhost: { unusedReserveBytes: () => 100 } })

  expect(new SubscriptionMemory({ account }).check('/', bytes, heldBytes)?.kind).toBe(refusal)
})
