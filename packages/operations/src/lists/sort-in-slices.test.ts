import { expect, test } from 'vitest'
import { countSlices } from '../../test-support/operator-cluster.ts'
import { sortInSlices } from './sort-in-slices.ts'

test.each([0, 1, 2_000, 2_001, 45_000])('%i items get the order of the built-in stable sort', async (length) => {
  const items = Array.from({ length }, (_, at) => ({ key: (at * 7919) % 1009, at }))
  const byKey = (left, right) => left.key - right.key
  const positions = (sorted) => sorted.map(({ at }) => at).join()
  expect(positions(await sortInSlices(items, byKey))).toBe(positions(items.toSorted(byKey)))
})

test('a long descending list is sorted over several turns', async () => {
  const items = Array.from({ length: 5000 }, (_, at) => ({ key: -at }))

  const slices = await countSlices(() => sortInSlices(items, (left, right) => left.key - right.key))

  expect(slices).toBeGreaterThan(0)
  expect(slices).toBeLessThan(100)
})
