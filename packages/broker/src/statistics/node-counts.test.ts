import { expect, test } from 'vitest'
import { NodeCounts } from './node-counts.ts'

const NONE = { rejected: 0, expired: 0, overflow: 0, deliveryLimit: 0 }

test('deaths count as dead-lettered or dropped, and purges, deletions and damage as neither', () => {
  const counts = new NodeCounts()

  counts.ended('classic', 'expired', true)
  for (const ending of ['rejected', 'purged', 'deleted', 'damaged']) counts.ended('classic', ending, false)

  expect(counts.deadLettered.classic).toEqual({ ...NONE, expired: 1 })
  expect(counts.dropped.classic).toEqual({ ...NONE, rejected: 1 })
  expect(counts.damaged).toBe(1)
})
