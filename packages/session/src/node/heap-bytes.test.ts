import { expect, test } from 'vitest'
import { heapBytesOf } from './heap-bytes.ts'

test.each([
  ['a text of two-byte characters', 'λ'.repeat(1_000), 2_000],
  ['a buffer', Buffer.alloc(1_000), 1_000],
  ['an array of nulls', Array(1_000).fill(null), 8_000],
  ['a nested text', { value: ['λ'.repeat(1_000)] }, 2_000],
])('the estimate for %s is between one and three times its data', (_, value, bytes) => {
  expect(heapBytesOf(value)).toBeGreaterThanOrEqual(bytes)
  expect(heapBytesOf(value)).toBeLessThan(3 * bytes)
})
