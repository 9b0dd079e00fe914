import { expect, test } from 'vitest'
import { errorMessage } from './result.ts'

test('errorMessage describes errors, aggregates without a message, and other values', () => {
  expect(errorMessage(new Error('refused'))).toBe('refused')
  expect(errorMessage(new AggregateError([new Error('on IPv6'), new Error('on IPv4')]))).toBe('on IPv6, on IPv4')
  expect(errorMessage(42)).toBe('42')
})

test('errorMessage uses the own message of an aggregate, and accepts an error without one', () => {
  expect(errorMessage(new AggregateError([new Error('inner')], 'outer'))).toBe('outer')
  expect(errorMessage(new Error())).toBe('')
})
