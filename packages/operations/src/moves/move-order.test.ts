import { expect, test } from 'vitest'
import { parseSelection, type SelectionCriteria } from './move-order.ts'

const filter = { contains: 'bob' }

test('first keeps the filter that it is combined with', () => {
  expect(parseSelection({ first: 1, filter })).toEqual({ ok: true, value: { kind: 'first', count: 1, filter } })
})

test('an index that is listed twice is selected once', () => {
  expect(parseSelection({ indexes: [3, 1, 3] })).toEqual({ ok: true, value: { kind: 'indexes', indexes: [3, 1] } })
})

test.each<[SelectionCriteria, string]>([
  [{}, 'select messages'],
  [{ all: false }, 'select messages'],
  [{ all: true, filter }, 'all cannot be combined'],
  [{ all: true, first: 1 }, 'all cannot be combined'],
  [{ all: true, indexes: [1] }, 'all cannot be combined'],
  [{ indexes: [1], filter }, 'indexes cannot be combined'],
  [{ indexes: [1], first: 1 }, 'indexes cannot be combined'],
  [{ indexes: [] }, '1 to 10000'],
  [{ indexes: Array.from({ length: 10_001 }, (_, index) => index) }, '1 to 10000'],
  [{ indexes: [1.5] }, 'non-negative integers'],
  [{ first: 0 }, 'positive integer'],
  [{ filter: {} }, 'filter is empty'],
  [{ first: 1, filter: { contains: '' } }, 'must not be empty'],
  [{ filter: { routingKey: 'key', headers: {} } }, 'must name a header'],
  [{ filter: { headers: { '': 'bob' } } }, 'must name a header'],
])('selection %# is refused', (criteria, text) => {
  expect(parseSelection(criteria)).toEqual({ ok: false, error: expect.stringContaining(text) })
})
