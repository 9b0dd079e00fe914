import { expect, test } from 'vitest'
import { FilterIndex } from './filter-index.ts'

test('a routing key matches each filter once, with dots or slashes, until that filter is deleted', () => {
  const index = new FilterIndex<string>()
  const filters = ['a/b/c', 'a.b/c', 'a/b.c']
  for (const filter of filters) index.set(filter, filter)
  index.delete('a.b.c')
  for (const [i, filter] of filters.entries()) {
    expect(index.matching('a.b.c', undefined)).toEqual(filters.slice(i))
    expect(index.matching('a.b.c', filter)).toEqual([filter])
    index.delete(filter)
    expect(index.get(filter)).toBeUndefined()
  }
  expect([index.values(), index.matching('a.b.c', undefined)]).toEqual([[], []])
})
