import { expect, test } from 'vitest'
import { isBoundToTopic } from './subscription-binding.ts'

test.each([
  ['prices.#', true],
  ['prices.>', true],
  ['topic://prices.>', true],
  ['topic://orders.>', false],
])('whether the stored binding key %s is a subscription to prices.>: %s', (bindingKey, expected) => {
  expect(isBoundToTopic(bindingKey, 'prices.>')).toBe(expected)
})
