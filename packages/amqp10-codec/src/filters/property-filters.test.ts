import { expect, test } from 'vitest'
import { application, scanned, typed } from '../../test-support/messages.ts'
import { NULL_VALUE, stringValue, symbolValue } from '../values/value.ts'
import { parseApplicationPropertiesFilter } from './property-filters.ts'

const filterOf = (reference) => typed('map', [[stringValue('a'), reference]])
const described = (value) => ({ type: 'described', descriptor: typed('ulong', 0x174), value })
const withFields = (count) =>
  typed(
    'map',
    Array.from({ length: count }, (_, index) => [stringValue(`f${index}`), NULL_VALUE]),
  )

test.each([
  ['16 fields', true, withFields(16)],
  ['a descriptor', true, described(withFields(1))],
  ['17 fields', false, withFields(17)],
  ['no fields', false, withFields(0)],
  ['null in place of its map', false, NULL_VALUE],
  ['a key that is not text', false, typed('map', [[NULL_VALUE, NULL_VALUE]])],
  ['a list as a value', false, filterOf(typed('list', []))],
])('a filter with %s is accepted: %s', (_, expected, filter) => {
  expect(parseApplicationPropertiesFilter(filter).ok).toBe(expected)
})

test.each([
  [stringValue('&p:b'), 'ab', false],
  [stringValue('&s:a'), 'ab', false],
  [stringValue('&p:1'), typed('int', 1), false],
  [stringValue('&s:1'), typed('int', 1), false],
  [symbolValue('&p:a'), 'ab', false],
  [stringValue('Köln'), 'Köln', true],
  [described(stringValue('ab')), 'ab', true],
])('the reference %j matches %j: %s', (reference, value, expected) => {
  const filter = parseApplicationPropertiesFilter(filterOf(reference)).value

  expect(filter.matches(scanned(application({ a: value })), 0)).toBe(expected)
})
