import { expect, test } from 'vitest'
import { hasSameOrder, inPlace } from './frozen-rows.ts'

test('frozen rows keep their order while values change, and deleted rows stay until released', () => {
  const before = ['a', 'b', 'c'].map((name) => ({ name, ready: 1 }))
  const fresh = [
    { name: 'new', ready: 9 },
    { name: 'c', ready: 5 },
    { name: 'a', ready: 2 },
  ]
  const shown = inPlace(before, fresh, ({ name }) => name)
  expect(shown.map(({ name, ready }) => `${name}${ready}`)).toEqual(['a2', 'b1', 'c5'])
})

test('row order is compared by key', () => {
  const keyOf = ({ name }: { readonly name: string }): string => name
  const twins = [{ name: 'shovel' }, { name: 'shovel' }, { name: 'shop' }]
  expect(hasSameOrder(twins, structuredClone(twins), keyOf)).toBe(true)
  expect(hasSameOrder(twins, twins.toReversed(), keyOf)).toBe(false)
  expect(hasSameOrder(twins, twins.slice(1), keyOf)).toBe(false)
})
