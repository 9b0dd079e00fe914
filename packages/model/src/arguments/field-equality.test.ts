import { type FieldValue, longstr } from '@warren/codec'
import { expect, test } from 'vitest'
import { table } from '../metadata.arbitrary.ts'
import { differentValue, equalFieldValues } from './field-equality.ts'

const ONE: FieldValue = { type: 'long', value: 1 }
const DISTINCT: FieldValue[] = [
  ONE,
  { type: 'void' },
  longstr(''),
  longstr('a'),
  { type: 'binary', value: Buffer.from('b') },
  { type: 'decimal', scale: 1, value: 1 },
  { type: 'decimal', scale: 1, value: 2 },
  { type: 'decimal', scale: 2, value: 1 },
  { type: 'array', value: [] },
  { type: 'array', value: [ONE] },
  { type: 'table', value: [] },
  { type: 'table', value: table({ a: ONE }) },
  { type: 'table', value: table({ b: ONE }) },
]

test.each(DISTINCT)('%j equals only its own copy', (value) => {
  expect(DISTINCT.filter((other) => equalFieldValues(structuredClone(value), other))).toEqual([value])
})

test('a string equals a byte array with the same bytes', () => {
  expect(equalFieldValues(longstr('a'), { type: 'binary', value: Buffer.from('a') })).toBe(true)
})

test('a redeclare cannot replace an integer with a float', () => {
  expect(differentValue('a', { type: 'float', value: 1 }, ONE)).toBeDefined()
})
