import { expect, test } from 'vitest'
import { isReservedName, stripLineBreaks } from './names.ts'

test('line breaks are dropped', () => {
  expect(stripLineBreaks('a\r\nb\n')).toBe('ab')
})

test('amq. is reserved, amq is not', () => {
  expect(isReservedName('amq.x')).toBe(true)
  expect(isReservedName('amq')).toBe(false)
})
