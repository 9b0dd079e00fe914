import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { table } from '../../metadata.arbitrary.ts'
import { delayOf, deliverAtProblem } from './delay-headers.ts'

test.each([{}, { 'x-deliver-at': null }, { 'x-deliver-at': 'soon', 'x-delay': 5 }])(
  'the headers %j need no valid delivery time',
  (headers) => {
    expect(deliverAtProblem(plainToTable(headers))).toBeUndefined()
  },
)

test('an invalid delivery time is quoted in the error', () => {
  expect(deliverAtProblem(plainToTable({ 'x-deliver-at': 'soon' }))).toContain("invalid x-deliver-at 'soon'")
})

test.each([
  ['float', 1.5, 2],
  ['double', Number.NaN, 0],
  ['long', 5n, 5],
])('the %s %s delays a message by %i ms', (type, value, ms) => {
  expect(delayOf(table({ 'x-delay': { type, value } }), 0)).toBe(ms)
})
