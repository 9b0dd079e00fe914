import { expect, test } from 'vitest'
import { readerOf, reasonOf } from '../../test-support/packet-fields.ts'
import { isText } from './field-reader.ts'

test.each(['7f', 'c280', 'dfbf', 'e0a080', 'ed9fbf', 'ee8080', 'f0908080', 'f48fbfbf'])(
  'the bytes %s are well-formed UTF-8',
  (hex) => {
    expect(isText(Buffer.from(hex, 'hex'), 0, hex.length / 2)).toBe(true)
  },
)

test.each(['80', 'c1bf', 'e09fbf', 'eda080', 'f08fbfbf', 'f4908080', 'f5808080'])(
  'the bytes %s are ill-formed UTF-8',
  (hex) => {
    expect(isText(Buffer.from(hex, 'hex'), 0, hex.length / 2)).toBe(false)
  },
)

test('a character cannot continue beyond the end of its string', () => {
  expect(isText(Buffer.from('€'), 0, 2)).toBe(false)
})

test('a field cannot continue into the next packet', () => {
  expect(reasonOf(() => readerOf([7]).u16())).toBe(0x81)
})
