import { ByteWriter } from '@warren/codec'
import * as fc from 'fast-check'
import rhea from 'rhea'
import { expect, test } from 'vitest'
import { typed } from '../../test-support/messages.ts'
import { valueEnd } from './encoded.ts'
import { Reader } from './reader.ts'
import { VALUE } from './value.arbitrary.ts'
import { NULL_VALUE } from './value.ts'
import { writeValue } from './writer.ts'

function encode(value) {
  const writer = new ByteWriter(1)
  writeValue(writer, value)
  return writer.toBuffer()
}

const readerOf = (hex) => new Reader().reset(Buffer.from(hex.replaceAll(' ', ''), 'hex'))

test('a value keeps its type through encoding and decoding', async () => {
  await fc.assert(
    fc.property(VALUE, (value) => {
      const bytes = encode(value)
      const reader = new Reader().reset(bytes)
      expect(reader.value()).toEqual(value)
      expect([reader.position, valueEnd(bytes, 0, bytes.length)]).toEqual([bytes.length, bytes.length])
    }),
    { numRuns: 300 },
  )
})

test('a value is unchanged after rhea has decoded it and encoded it again', async () => {
  // rhea rounds 64-bit integers near 2^53 and cannot write some types that it reads.
  const isHandled = (value) =>
    !JSON.stringify(value, (_key, item) => (typeof item === 'bigint' ? 'big integer' : item)).match(
      /big integer|"decimal|"char"|"timestamp"|"uuid"/,
    )
  await fc.assert(
    fc.property(VALUE.filter(isHandled), (value) => {
      const writer = new rhea.types.Writer()
      writer.write(new rhea.types.Reader(encode(value)).read())
      expect(new Reader().reset(writer.toBuffer()).value()).toEqual(value)
    }),
    { numRuns: 200 },
  )
})

test('every truncation of a value is an error', async () => {
  await fc.assert(
    fc.property(VALUE, fc.nat(), (value, seed) => {
      const bytes = encode(value)
      const end = seed % bytes.length
      const reader = new Reader().reset(bytes, 0, end)
      reader.value()
      expect(reader.error).toBeDefined()
      expect(valueEnd(bytes, 0, end)).toBe(-1)
    }),
  )
})

test('a small input cannot announce a huge array or nest without limit', () => {
  const bomb = readerOf('f0 00000005 ffffffff 41')
  bomb.value()
  expect(bomb.error).toBe('too many values')
  const deep = readerOf('00'.repeat(100_000))
  deep.value()
  expect(deep.error).toBe('values are nested more than 32 levels deep')
  expect(valueEnd(deep.buffer, 0, 100_000)).toBe(-1)
})

test('fields are read with fallbacks, and a descriptor may be a symbol', () => {
  const reader = readerOf(`00 a3 0e ${Buffer.from('amqp:flow:list').toString('hex')} c0 09 04 52 07 40 41 a1 02 6869`)
  expect([
    reader.descriptor(),
    reader.list(),
    reader.number(0),
    reader.number(9),
    reader.boolean(false),
    reader.text(),
  ]).toEqual([0x13, 4, 7, 9, true, 'hi'])
  expect([reader.error, reader.position]).toEqual([undefined, reader.compoundEnd])
  const wrong = readerOf('a1 00')
  expect([wrong.number(3), wrong.error]).toEqual([3, 'expected an integer'])
})

test.each([
  ['skip', 'a1 05 61', 'truncated'],
  ['descriptor', '53 53 70', 'expected a described value'],
  ['list', 'c1 01 00', 'expected a list'],
  ['list', 'c0 02 02 40', 'fewer elements than it announces'],
  ['map', '45', 'expected a map'],
  ['map', 'c1 02 01 40', 'a key without a value'],
  ['boolean', '43', 'expected a boolean'],
  ['text', 'a0 01 61', 'expected a string or symbol'],
  ['binary', 'a1 01 61', 'expected a binary'],
  ['value', 'ff', 'unknown format code 0xff'],
  ['value', 'c0 03 01 40 40', 'does not match its elements'],
  ['value', 'c1 03 01 40 40', 'a key without a value'],
  ['value', 'e0 01 01', 'truncated'],
  ['value', '71 00', 'truncated'],
  ['value', 'd0 00000004 ffffffff', 'truncated'],
  ['value', 'd1 00000004 fffffffe', 'truncated'],
])('%s() refuses %s: %s', (method, digits, error) => {
  const reader = readerOf(digits)

  reader[method]()

  expect(reader.error).toContain(error)
})

test.each([
  ['list', '40', 0],
  ['map', '40', 0],
  ['text', '40', undefined],
  ['text', 'a1 01 61', 'a'],
  ['binary', '40', undefined],
  ['binary', 'a0 01 61', Buffer.from('a')],
  ['boolean', '41', true],
  ['boolean', '56 01', true],
  ['boolean', '56 00', false],
  ['value', '44', typed('ulong', 0)],
  ['value', 'e0 01 00', typed('array', [])],
  ['value', 'e0 02 00 a3', typed('array', [])],
  [
    'value',
    'e0 06 01 00 53 07 50 09',
    typed('array', [{ type: 'described', descriptor: typed('ulong', 7), value: typed('ubyte', 9) }]),
  ],
])('%s() reads %s', (method, digits, expected) => {
  const reader = readerOf(digits)

  expect(reader[method]()).toEqual(expected)
  expect(reader.error).toBeUndefined()
})

test('after a failure, every read returns its fallback', () => {
  const reader = readerOf('52 01 52 02')
  reader.text()

  expect(reader.number(7)).toBe(7)
  expect(reader.boolean(true)).toBe(true)
  expect(reader.value()).toEqual(NULL_VALUE)
})

test('a partly decoded list is not returned', () => {
  expect(readerOf('c0 03 02 41 ff').value()).toEqual(NULL_VALUE)
})

test('bytes after the end of the range are not consumed', () => {
  expect(new Reader().reset(Buffer.of(0x40), 0, 0).isNull()).toBe(false)

  const reader = new Reader().reset(Buffer.of(0x00, 0x44), 0, 0)
  reader.descriptor()
  expect(reader.error).toBe('expected a described value')
})

test.each([
  ['lists', (value) => typed('list', [value])],
  ['arrays', (value) => typed('array', [value])],
  ['described values', (value) => ({ type: 'described', descriptor: NULL_VALUE, value })],
  ['descriptors', (descriptor) => ({ type: 'described', descriptor, value: NULL_VALUE })],
])('%s may be nested up to the depth limit', (_, wrap) => {
  const deepest = wrap(wrap(NULL_VALUE))
  const reader = new Reader(3)
  expect(reader.reset(encode(deepest)).value()).toEqual(deepest)

  reader.reset(encode(wrap(deepest))).value()
  expect(reader.error).toBe('values are nested more than 3 levels deep')
})

test.each([
  [1024, undefined],
  [1025, 'too many values'],
])('a range may have 1,024 more values than bytes: %i', (excess, error) => {
  const array = encode(typed('array', Array(10 + excess - 1).fill(NULL_VALUE))) // Ten bytes, and itself a value.
  const reader = new Reader().reset(Buffer.concat([Buffer.alloc(100), array]), 100)

  reader.value()

  expect(reader.error).toBe(error)
})
