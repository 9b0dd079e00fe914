import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { errorCode, errorMessage } from './result.ts'

test('errorMessage describes errors, aggregates without a message, and other values', () => {
  expect(errorMessage(new Error('refused'))).toBe('refused')
  expect(errorMessage(new AggregateError([new Error('on IPv6'), new Error('on IPv4')]))).toBe('on IPv6, on IPv4')
  expect(errorMessage(42)).toBe('42')
})

test('errorMessage uses the own message of an aggregate, and accepts an error without one', () => {
  expect(errorMessage(new AggregateError([new Error('inner')], 'outer'))).toBe('outer')
  expect(errorMessage(new Error())).toBe('')
})

test('an error of another realm, as inside Jest, has its code and its message', () => {
  const error = runInNewContext('Object.assign(new Error("no such file"), { code: "ENOENT" })')
  expect(errorCode(error)).toBe('ENOENT')
  expect(errorMessage(error)).toBe('no such file')
  expect(errorMessage(runInNewContext('new AggregateError([new Error("a"), new Error("b")])'))).toBe('a, b')
})
