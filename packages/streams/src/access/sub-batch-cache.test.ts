import { expect, test } from 'vitest'
import { fakeNode, simpleEntry, subBatch } from '../../test-support/stream-fakes.ts'
import { SubBatchCache } from './sub-batch-cache.ts'

function setUp() {
  const cache = new SubBatchCache(fakeNode().account, undefined)
  return () => cache.open(7, 0, subBatch(['x']), 0).value
}

test('consumers share a sub-batch until the last one leaves', () => {
  const open = setUp()
  const [first, second] = [open(), open()]
  expect(second.entries).toBe(first.entries)

  first.release()
  expect(second.entries).toEqual(simpleEntry('x'))
  second.release()
  expect(second.entries).toBeUndefined()
})

test('a reclaimed sub-batch is unpacked again, and its former consumer does not drop the new copy', () => {
  const open = setUp()
  const reclaimed = open()
  reclaimed.reclaim()
  const fresh = open()
  reclaimed.release()

  expect(fresh.entries).toEqual(simpleEntry('x'))
  expect(open().entries).toBe(fresh.entries)
})
