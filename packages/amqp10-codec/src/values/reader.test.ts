import { ByteWriter } from '@warren/codec'
import fc from 'fast-check'
import rhea from 'rhea'
import { expect, test } from 'vitest'
import { valueEnd } from './encoded.ts'
import { Reader } from './reader.ts'
import { VALUE } from './value.arbitrary.ts'
import { writeValue } from './writer.ts'

function encode(value) {
  const writer = new ByteWriter(1)
  writeValue(writer, value)
  return writer.toBuffer()
}

const readerOf = (hex) => new Reader().reset(Buffer.from(hex.replaceAll(' ', ''), 'hex'))

test('a value keeps its type through encoding and decoding', () => {
  fc.assert(
    fc.property(VALUE, (value) => {
      const bytes = encode(value)
      const reader = new Reader().reset(bytes)
      expect(reader.value()).toEqual(value)
      expect([reader.position, valueEnd(bytes, 0, bytes.length)]).toEqual([bytes.length, bytes.length])
    }),
    { numRuns: 300 },
  )
})

test('a value is unchanged after rhea has decoded it and encoded it again', () => {
  // rhea rounds 64-bit integers near 2^53 and cannot write some types that it reads.
  const isHandled = (value) =>
    !JSON.stringify(value, (_key, item) => (typeof item === 'bigint' ? 'big integer' : item)).match(
      /big integer|"decimal|"char"|"timestamp"|"uuid"/,
    )
  fc.assert(
    fc.property(VALUE.filter(isHandled), (value) => {
      const writer = new rhea.types.Writer()
      writer.write(new rhea.types.Reader(encode(value)).read())
      expect(new Reader().reset(writer.toBuffer()).value()).toEqual(value)
    }),
    { numRuns: 200 },
  )
})

test('every truncation of a value is an error', () => {
  fc.assert(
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
