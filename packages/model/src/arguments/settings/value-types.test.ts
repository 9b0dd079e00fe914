import { type FieldValue, longstr, type PlainTable, plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { mergedDefinition } from '../../policies/policy-definition.ts'
import {
  AGE,
  BOOLEAN,
  COUNT,
  DELIVERY_LIMIT,
  DELIVERY_RATE,
  DURATION_MS,
  FILTER_BYTES,
  GROUP_KEY,
  HEADER_NAME,
  POSITIVE_OR_DIGITS,
  QUEUE_TEXT,
  QUEUE_VERSION,
  SAMPLING_RATE,
  SELECTOR,
  TEXT,
} from './value-types.ts'

const long = (value: number): FieldValue => ({ type: 'long', value })

test.each([
  ['the longest timer', DURATION_MS, long(315_360_000_000), undefined],
  ['queue version 0', QUEUE_VERSION, long(0), 'unsupportedVersion'],
  ['queue version 1', QUEUE_VERSION, long(1), undefined],
  ['a cache size of 0', POSITIVE_OR_DIGITS, long(0), 'zero'],
  ['a cache size with an exponent', POSITIVE_OR_DIGITS, longstr('1e3'), 'expectedInteger'],
  ['a float as a cache size', POSITIVE_OR_DIGITS, { type: 'double', value: 5 }, 'expectedInteger'],
  ['a timestamp as a rate', DELIVERY_RATE, { type: 'timestamp', value: 5 }, 'invalidDeliveryRate'],
  ['a number as a selector', SELECTOR, long(1), 'unacceptableType'],
  ['a number as an age', AGE, long(1), 'unacceptableType'],
  ['a number as a header name', HEADER_NAME, long(1), 'unacceptableType'],
  ['a header name of 255 bytes', HEADER_NAME, longstr('x'.repeat(255)), undefined],
  ['a header name of 256 bytes', HEADER_NAME, longstr('é'.repeat(128)), 'invalidGroupKey'],
])('an argument with %s is checked by its type', (_, type, value, problem) => {
  expect(type.checkArgument(value, [])?.kind).toBe(problem)
})

test.each([
  ['queue version', QUEUE_VERSION, [1, 2], [0, 3]],
  ['filter size', FILTER_BYTES, [16, 255], [15, 256, 16.5]],
  ['delivery rate', DELIVERY_RATE, [0.00001, 10_000_000], [0, 10_000_001]],
  ['group key', GROUP_KEY, ['a'], ['', 1]],
  ['age', AGE, ['1s'], [1]],
  ['sampling rate', SAMPLING_RATE, [0, 1], ['0.5']],
])('a policy accepts only a valid %s', (_, type, accepted, refused) => {
  expect([...accepted, ...refused].filter((value) => type.isPolicyValue(value))).toEqual(accepted)
})

test('an invalid argument that an older node has accepted has no effect', () => {
  expect(TEXT.readArgument(long(1))).toBeUndefined()
  expect(BOOLEAN.readArgument(long(1))).toBe(false)
  expect(COUNT.readArgument(long(-1))).toBeUndefined()
  expect(COUNT.readArgument(longstr('1'))).toBeUndefined()
})

test('0 is a limit, not the absence of one', () => {
  expect(COUNT.readArgument(long(0))).toBe(0)
  expect(DELIVERY_LIMIT.merge(5, 0)).toBe(0)
  expect(mergedDefinition({ 'delivery-limit': 0 }, { 'delivery-limit': 5 })).toEqual({ 'delivery-limit': 0 })
  expect(mergedDefinition({ 'delivery-limit': 5 }, { 'delivery-limit': 0 })).toEqual({ 'delivery-limit': 0 })
})

test('a delivery rate can be a decimal', () => {
  expect(DELIVERY_RATE.readArgument({ type: 'decimal', scale: 1, value: 25 })).toBe(2.5)
})

test('only a stream refuses to filter publishes', () => {
  const check = (fields: PlainTable) => QUEUE_TEXT.checkArgument(longstr('a'), plainToTable(fields))

  expect(check({ 'x-queue-type': 'stream' })?.kind).toBe('invalidFilter')
  expect(check({ 'x-queue-type': 'quorum', note: 'stream' })).toBeUndefined()
})
