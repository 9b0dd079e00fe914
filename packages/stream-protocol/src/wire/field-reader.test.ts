import { encodeFields, u8, u16, u32 } from '@warren/testkit/streams'
import { expect, test } from 'vitest'
import { FieldReader } from './field-reader.ts'

function readerOf(...fields) {
  const bytes = encodeFields(...fields)
  return new FieldReader(bytes, 0, bytes.length)
}

test('the only negative length is that of a null string', () => {
  expect(readerOf(u16(-1)).string()).toBe('')
  expect(() => readerOf(u16(-2)).string()).toThrow('a length is negative')
})

test('a name may contain the replacement character itself', () => {
  expect(readerOf('\ufffd').string()).toBe('\ufffd')
})

test("of the properties, only a group's name must be valid UTF-8", () => {
  const withInvalid = (key) => readerOf(u32(1), key, u16(1), u8(0xff)).properties()

  expect(withInvalid('other').get('other')).toBe('\ufffd')
  expect(() => withInvalid('name')).toThrow('not valid UTF-8')
})
