import { IndexRuns } from '@warren/queue'
import { expect, test } from 'vitest'
import { StaleIndexes } from './replica-messages.ts'

test('an index is stale until it has been passed (REPLICA-7)', () => {
  const stale = new StaleIndexes(IndexRuns.of([1, 2, 4]), () => {})
  stale.pass(1, () => {})

  expect([1, 2, 3, 4].filter((index) => stale.has(index))).toEqual([2, 4])
})
