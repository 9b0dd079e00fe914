import { expect, test } from 'vitest'
import { headersOf } from '../../test-support/single-node.ts'
import { booleanHeader, quoted } from './frame.ts'

test("an error repeats at most 300 characters of a client's text", () => {
  const text = 'x'.repeat(300)

  expect(quoted(text)).toBe(`'${text}'`)
  expect(quoted(`${text}y`)).toBe(`'${text}...'`)
})

test.each([
  ['True', true],
  ['False', false],
])("Python's %s is a boolean", (flag, value) => {
  expect(booleanHeader(headersOf({ flag }), 'flag')).toBe(value)
})
