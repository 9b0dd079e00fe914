import { expect, test } from 'vitest'
import { breakable, visibleParts, visibleText } from './visible-text.ts'

test('invisible and bidirectional control characters are shown as marks', () => {
  expect(visibleText('invoice\u202Efdp.exe')).toBe('invoice[U+202E]fdp.exe')
  expect(visibleParts('a\u0000b').map(({ kind }) => kind)).toEqual(['text', 'mark', 'text'])
  expect(visibleText('<b>x</b> ünï/%2F 🐇')).toBe('<b>x</b> ünï/%2F 🐇')
})

test('long names can break at separators without losing characters', () => {
  expect(breakable('orders.eu.paid')).toEqual(['orders.', 'eu.', 'paid'])
  expect(breakable('...').join('')).toBe('...')
})
