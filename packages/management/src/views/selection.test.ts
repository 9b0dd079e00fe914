import { expect, test } from 'vitest'
import { HttpError } from '../http/http-error.ts'
import type { Reply } from '../http/reply.ts'
import { selected } from './selection.ts'

const ITEMS = [
  { name: 'b', messages: 2, message_stats: { publish: 5 }, arguments: {} },
  { name: 'a', messages: 10, arguments: { 'x-max-length': 1 } },
  { name: 'C', messages: 1, message_stats: { publish: 7 }, arguments: {} },
]

function shown(query: string): unknown {
  const answer: Reply = selected([...ITEMS], new URLSearchParams(query), true)
  if (answer.kind !== 'list') throw new Error(answer.kind)
  return JSON.parse(`${answer.before ?? ''}${JSON.stringify([...answer.items])}${answer.after ?? ''}`)
}
const names = (query: string) => (shown(`${query}&columns=name`) as { name: string }[]).map(({ name }) => name)

test('a list is sorted by numbers as numbers; what lacks the field comes first', () => {
  expect(names('sort=messages')).toEqual(['C', 'b', 'a'])
  expect(names('sort=messages&sort_reverse=true')).toEqual(['a', 'b', 'C'])
  expect(names('sort=message_stats.publish')).toEqual(['a', 'b', 'C'])
})

test('columns keep what they name, also within objects', () => {
  expect(shown('columns=name,arguments.x-max-length,message_stats.publish')).toEqual([
    { name: 'b', arguments: {}, message_stats: { publish: 5 } },
    { name: 'a', arguments: { 'x-max-length': 1 } },
    { name: 'C', arguments: {}, message_stats: { publish: 7 } },
  ])
})

test('a page has its counts, and its filter knows no case', () => {
  expect(shown('page=2&page_size=2&columns=name')).toEqual({
    filtered_count: 3,
    item_count: 1,
    items: [{ name: 'C' }],
    page: 2,
    page_count: 2,
    page_size: 2,
    total_count: 3,
  })
  expect(shown('page=1&name=c&columns=name')).toMatchObject({
    items: [{ name: 'C' }],
    filtered_count: 1,
    total_count: 3,
  })
  expect(shown('page=1&name=%5E%5Bab%5D&use_regex=true&columns=name')).toMatchObject({ filtered_count: 2 })
})

test.each(['page=0', 'page=x', 'page=4', 'page=1&page_size=501', 'page=1&use_regex=true&name=('])(
  '%s is refused',
  (query) => {
    expect(() => shown(query)).toThrow(HttpError)
  },
)
