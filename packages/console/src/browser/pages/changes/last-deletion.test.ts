import { expect, test } from 'vitest'
import { lastDeletion } from './last-deletion.ts'

const merge = { cause: 'partition_merge', user: null, losing_side: false }
const byAnn = { cause: null, user: 'ann', losing_side: true }

test('a merged deletion is shown with its user', () => {
  expect(lastDeletion([merge, byAnn])).toBe(byAnn)
})

test('the deletion of an earlier queue of the same name is not shown', () => {
  expect(lastDeletion([merge, { ...byAnn, losing_side: false }])).toBe(merge)
  const expiry = { cause: 'expired', user: null, losing_side: false }
  expect(lastDeletion([expiry, byAnn])).toBe(expiry)
})
