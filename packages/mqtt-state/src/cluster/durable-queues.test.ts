import { tableToPlain } from '@warren/codec'
import { EXPIRY_MS_MAX } from '@warren/model'
import { expect, test } from 'vitest'
import { FakeNode } from '../../test-support/fake-node.ts'
import { deduplicationArguments } from '../rules/names.ts'
import { changeExpiry, declareQuorumQueue, expiryArguments } from './durable-queues.ts'

const TEN_YEARS = EXPIRY_MS_MAX / 1000

test('a queue records the user who declares it', () => {
  expect(declareQuorumQueue(new FakeNode().broker, { vhost: '/', name: 'q', user: 'ann' }, []).user).toBe('ann')
})

test('an expiry of ten years is still a limit', () => {
  expect(tableToPlain(expiryArguments(TEN_YEARS))).toHaveProperty('x-expires')
})

test('an expiry beyond ten years does not change a queue that never expires', () => {
  const queue = new FakeNode().declare('q', { arguments: deduplicationArguments(1) })

  expect(changeExpiry(queue, TEN_YEARS + 1)).toBeUndefined()
})

test('an imported queue gets deduplication even if its expiry stays the same', () => {
  const queue = new FakeNode().declare('q', { arguments: expiryArguments(60) })

  expect(tableToPlain(changeExpiry(queue, 60).arguments)).toMatchObject({
    'x-expires': 60_000,
    'x-message-deduplication': true,
  })
})
