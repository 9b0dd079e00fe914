import { expect, test } from 'vitest'
import { hex, typed, written } from '../../test-support/messages.ts'
import { stringValue } from './value.ts'
import { writeValue } from './writer.ts'

test.each([
  ['the uint 0', typed('uint', 0), '43'],
  ['the uint 255', typed('uint', 255), '52 ff'],
  ['the ulong 255', typed('ulong', 255), '53 ff'],
  ['a string of 255 bytes', stringValue('a'.repeat(255)), 'a1 ff'],
  ['a list with 254 bytes of elements', typed('list', [stringValue('a'.repeat(252))]), 'c0 ff 01'],
  ['a list with 255 bytes of elements', typed('list', [stringValue('a'.repeat(253))]), 'd0 00000103 00000001'],
])('%s has the shortest encoding that holds it', (_, value, digits) => {
  const start = hex(digits)

  expect(written((writer) => writeValue(writer, value)).subarray(0, start.length)).toEqual(start)
})
