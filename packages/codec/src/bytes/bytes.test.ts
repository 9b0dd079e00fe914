import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ByteReader, bytesEqual } from './byte-reader.ts'
import { ByteWriter } from './byte-writer.ts'

test('numbers come back as they were written, while the buffer grows', async () => {
  await fc.assert(
    fc.property(
      fc.nat(255),
      fc.nat(65535),
      fc.nat(4294967295),
      fc.maxSafeNat(),
      fc.double(),
      fc.string(),
      (a, b, c, d, e, f) => {
        const writer = new ByteWriter(1)
        writer.u8(a)
        writer.u16(b)
        writer.u32(c)
        writer.u64(d)
        writer.double(e)
        writer.longstr(f)
        const reader = new ByteReader(writer.toBuffer())
        expect([reader.u8(), reader.u16(), reader.u32(), reader.u64(), reader.double(), reader.longstr()]).toEqual([
          a,
          b,
          c,
          d,
          e,
          f,
        ])
        reader.finish()
        expect(reader.error).toBeUndefined()
      },
    ),
  )
})

test('after the first failure everything reads as nothing, and the failure stays', () => {
  const reader = new ByteReader(Buffer.from([1, 2, 3]))
  expect(reader.u16()).toBe(258)
  expect(reader.u32()).toBe(0)
  expect(reader.u8()).toBe(0)
  expect(reader.shortstr()).toBe('')
  expect(reader.error).toEqual({ kind: 'truncated' })
})

test('a length beyond the end is a failure whatever its size', () => {
  const reader = new ByteReader(Buffer.from([0xff, 0xff, 0xff, 0xff, 1]))
  expect(reader.longBytes()).toHaveLength(0)
  expect(reader.error).toEqual({ kind: 'truncated' })
  expect(new ByteReader(Buffer.alloc(2), 1, 5).error).toEqual({ kind: 'truncated' })
})

test('64-bit numbers beyond the safe integers stay exact as bigint', () => {
  const writer = new ByteWriter()
  writer.exactU64(2n ** 64n - 1n)
  writer.exactI64(-(2n ** 63n))
  const reader = new ByteReader(writer.toBuffer())
  expect(reader.exactU64()).toBe(2n ** 64n - 1n)
  expect(reader.exactI64()).toBe(-(2n ** 63n))
})

test('a short string of wrong octets is refused when its replacement could not be written', () => {
  const shortstr = (bytes: number): ByteReader => {
    const reader = new ByteReader(Buffer.concat([Buffer.from([bytes]), Buffer.alloc(bytes, 0xff)]))
    const text = reader.lenientShortstr()
    if (reader.error === undefined) expect(text).toBe('\ufffd'.repeat(bytes))
    return reader
  }
  expect(shortstr(85).error).toBeUndefined()
  expect(shortstr(86).error).toEqual({ kind: 'invalidText' })
  expect(shortstr(255).error).toEqual({ kind: 'invalidText' })
  const longest = new ByteReader(Buffer.concat([Buffer.from([255]), Buffer.from(`${'\u00e4'.repeat(127)}x`)]))
  expect(longest.shortstr()).toHaveLength(128)
  expect(longest.error).toBeUndefined()
})

test('a short string over 255 octets is cut at a whole character', () => {
  const writer = new ByteWriter()
  writer.shortstr('\u00e4'.repeat(128))
  expect(new ByteReader(writer.toBuffer()).shortstr()).toBe('\u00e4'.repeat(127))
})

test('ranges are compared octet by octet', () => {
  const left = Buffer.from('xxabc')
  expect(bytesEqual(left, 2, 5, Buffer.from('abcd'), 0)).toBe(true)
  expect(bytesEqual(left, 2, 5, Buffer.from('abd'), 0)).toBe(false)
  expect(bytesEqual(left, 2, 5, Buffer.from('ab'), 0)).toBe(false)
})

test.each([
  ['an octet that begins nothing', [0xff]],
  ['an unfinished character', [0x61, 0xf0, 0x9f, 0x98]],
  ['a character that is too long', [0xc0, 0x80]],
])('%s makes a strict short string fail', (_name, bytes) => {
  const reader = new ByteReader(Buffer.from([bytes.length, ...bytes]))
  reader.shortstr()
  expect(reader.error).toEqual({ kind: 'invalidText' })
})

test('a strict short string may hold any character, U+FFFD too', () => {
  const writer = new ByteWriter()
  writer.shortstr('a\u0000\ufffd\u{1f600}')
  const reader = new ByteReader(writer.toBuffer())
  expect(reader.shortstr()).toBe('a\u0000\ufffd\u{1f600}')
  expect(reader.error).toBeUndefined()
})

test.each([
  ['u16', 0],
  ['exactU64', 0],
  ['exactI64', 0],
  ['float', 0],
  ['double', 0],
  ['lenientShortstr', ''],
  ['acceptedShortstr', ''],
])('%s returns an empty value for truncated input', (method, expected) => {
  const reader = new ByteReader(Buffer.of(9))

  expect(reader[method]()).toBe(expected)
  expect(reader.error).toEqual({ kind: 'truncated' })
})

test.each([
  ['exactI64', -2],
  ['float', 1.5],
  ['double', 0.1],
  ['bytes', Buffer.from('ab')],
])('%s reads a value at the start of a buffer', (method, value) => {
  const writer = new ByteWriter()
  writer[method](value)

  expect(new ByteReader(writer.view())[method](writer.length)).toEqual(value)
})

test('a range that ends before it starts is truncated', () => {
  expect(new ByteReader(Buffer.alloc(4), 3, 2).error).toEqual({ kind: 'truncated' })
})

test('trim empties a writer and keeps a small buffer', () => {
  const writer = new ByteWriter()
  writer.u32(1)
  const { buffer } = writer

  writer.trim()

  expect(writer.length).toBe(0)
  expect(writer.buffer).toBe(buffer)
})
