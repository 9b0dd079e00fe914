import { expect, test } from 'vitest'
import { ANYTHING, DIGITS, ignoreCase, negate, union } from './character-set.ts'

test('a union sorts its ranges, and joins those that touch or overlap', () => {
  expect(
    union([
      [20, 30],
      [1, 5],
      [6, 9],
      [25, 40],
      [26, 27],
    ]),
  ).toEqual([1, 9, 20, 40])
})

test('a negation has no empty ranges at the ends of Unicode', () => {
  expect(negate(ANYTHING)).toEqual([])
  expect(negate([0, 0x10fffe])).toEqual([0x10ffff, 0x10ffff])
})

test('ignoring the case leaves a set without letters unchanged', () => {
  expect(ignoreCase(DIGITS)).toEqual(DIGITS)
})
