import { expect, test } from 'vitest'
import { asResult, listed } from './backup-error.ts'

test('a programming error is not turned into a message for the operator', async () => {
  await expect(asResult(Promise.reject(new TypeError('bug')))).rejects.toThrow(TypeError)
})

test.each([
  [20, ''],
  [23, '\n  and 3 more queues'],
])('a list of %i queues shows twenty and counts the rest', (count, rest) => {
  expect(listed('heading', Array(count).fill('q'))).toBe(`heading${'\n  q'.repeat(20)}${rest}`)
})
