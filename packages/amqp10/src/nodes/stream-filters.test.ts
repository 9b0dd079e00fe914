import { expect, test } from 'vitest'
import { described, symbol, symbolMap, symbols, typed } from '../../test-support/test-client.ts'
import { readFilters } from './stream-filters.ts'

const read = (filters, isStream = true) => readFilters(symbolMap(filters).value.value, isStream)
const selector = (text) => described('apache.org:selector-filter:string', text)

test.each([
  ['a string', 'a'],
  ['a list', ['a']],
  ['an array', symbols('a')],
])('filter values may be %s', (_, value) => {
  expect(read({ 'rabbitmq:stream-filter': value }).stream.arguments).toMatchObject([{ name: 'x-stream-filter' }])
})

test.each([
  { 'rabbitmq:stream-offset-spec': true },
  { 'rabbitmq:stream-match-unfiltered': 'yes' },
  { unknown: true },
  { sql: described(0x120, symbol('a = 1')) },
])('a stream ignores the filter %j', (filters) => {
  expect(read(filters).ignored).toHaveLength(1)
})

test('a timestamp offset keeps its milliseconds', () => {
  const { stream } = read({ 'rabbitmq:stream-offset-spec': typed('timestamp', 1_234) })

  expect(stream.streamOffset).toEqual({ kind: 'timestamp', timeMs: 1_234 })
})

test('a null filter and a blank selector exclude nothing', () => {
  expect(read({ a: null, b: selector(' ') }, false).selector).toBeUndefined()
})

test.each([
  ['only one selector', { a: selector('a = 1'), b: selector('b = 1') }],
  ["'unknown' is not supported", { unknown: true }],
])('a queue refuses filters with the error: %s', (error, filters) => {
  expect(() => read(filters, false)).toThrow(error)
})
