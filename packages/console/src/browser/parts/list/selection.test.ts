import { expect, test } from 'vitest'
import { pageLocally, selectionInAddress, selectionQuery } from './selection.ts'

const rows = [{ name: 'Orders.paid', ready: 5 }, { name: 'emails', ready: 40 }, { name: 'orders.dead' }]
const found = (query: Readonly<Record<string, string>>) =>
  pageLocally(rows, selectionInAddress(query), ({ name }) => name).items.map(({ name }) => name)

test('a filter is a case-insensitive substring or a pattern', () => {
  expect(found({ name: 'ORDERS' })).toEqual(['Orders.paid', 'orders.dead'])
  expect(found({ name: '/^orders.*d$/' })).toEqual(['Orders.paid', 'orders.dead'])
  expect(() => found({ name: '/(/' })).toThrow(SyntaxError)
})

test('rows without a value sort last in both directions', () => {
  expect(found({ sort: '-ready' })).toEqual(['emails', 'Orders.paid', 'orders.dead'])
  expect(found({ sort: 'ready' })).toEqual(['Orders.paid', 'emails', 'orders.dead'])
})

test('the selection is converted to API parameters', () => {
  const query = selectionQuery(selectionInAddress({ name: '/^a/', sort: '-messages', page: '3' }))
  expect(query).toEqual({
    page: '3',
    page_size: '100',
    name: '^a',
    use_regex: 'true',
    sort: 'messages',
    sort_reverse: 'true',
  })
  expect(selectionInAddress({ page: 'x' }).page).toBe(1)
})
