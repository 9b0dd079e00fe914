import { expect, test } from 'vitest'
import { nextFreeId } from './next-free-id.ts'

test.each([
  [0, [], 1],
  [8, [], 9],
  [9, [], 1],
  [7, [8, 9, 1], 2],
])('after %i, with %j in use, the next of nine ids is %i', (last, used, expected) => {
  expect(nextFreeId(last, 9, new Set(used))).toBe(expected)
})
