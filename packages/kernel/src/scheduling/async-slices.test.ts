import { expect, test } from 'vitest'
import { ASYNC_SLICE_US, AsyncSlices } from './async-slices.ts'

test('the loops of an operation share its slices, and wait once for each', async () => {
  const events = []
  const slices = new AsyncSlices(async () => void events.push('|'))

  await slices.each('abc', ASYNC_SLICE_US / 2, (item) => events.push(item))
  await slices.each('defg', ASYNC_SLICE_US / 4, (item) => events.push(item))

  expect(events.join('')).toBe('ab|cde|fg')
})

test('an item that is removed during a wait is not visited', async () => {
  const items = new Set('abc')
  const slices = new AsyncSlices(async () => void items.delete('b'))

  expect(await slices.map(items, ASYNC_SLICE_US, (item) => item.toUpperCase())).toEqual(['A', 'C'])
})
