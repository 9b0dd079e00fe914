import { expect, test } from 'vitest'
import { typedTable } from './columns.ts'

test.each([
  [1.5, 1.5],
  [Infinity, 'Infinity'],
])('the double %d is listed as %j', (value, shown) => {
  expect(typedTable([{ name: 'x', value: { type: 'double', value } }])).toEqual([['x', 'double', shown]])
})
