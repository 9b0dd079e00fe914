import * as fc from 'fast-check'
import protobuf from 'protobufjs/minimal.js'
import { expect, test } from 'vitest'
import { wireReader } from './wire.ts'

function roundTrip(texts) {
  const writer = protobuf.Writer.create()
  for (const text of texts) writer.string(text)
  const reader = wireReader(writer.finish())
  return texts.map(() => reader.stringVerify())
}

test('strings of any length and alphabet are decoded unchanged, also when they are repeated', async () => {
  const text = fc.oneof(fc.string({ maxLength: 140, size: 'max' }), fc.string({ unit: 'binary' }))
  await fc.assert(
    fc.property(fc.array(text), (texts) => {
      expect(roundTrip([...texts, ...texts])).toEqual([...texts, ...texts])
    }),
  )
})

test('strings with the same hash and length are distinguished', () => {
  expect(roundTrip(['Aa', 'BB', 'Aa', 'Aa'])).toEqual(['Aa', 'BB', 'Aa', 'Aa'])
})

test('a string that is cut off or is not UTF-8 is refused', () => {
  expect(() => wireReader(Uint8Array.of(3, 0x61, 0x62)).stringVerify()).toThrow(RangeError)
  expect(() => wireReader(Uint8Array.of(2, 0x61, 0xff)).stringVerify()).toThrow()
})
