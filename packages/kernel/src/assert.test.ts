import { expect, test } from 'vitest'
import { InvariantError, present } from './assert.ts'

test('present refuses undefined, but not other falsy values', () => {
  expect(() => present(undefined)).toThrow(InvariantError)
  expect(present(0)).toBe(0)
})
