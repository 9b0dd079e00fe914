import { expect, test } from 'vitest'
import { bytesText, countText, rateText, shortCount } from './amounts.ts'

test('an unknown value is a dash, never zero or NaN', () => {
  for (const text of [countText, bytesText, rateText]) {
    for (const value of [undefined, null, Number.NaN, 'x', '']) expect(text(value)).toBe('–')
  }
  expect(countText(0)).toBe('0')
})

test('numbers have separators, bytes and rates a unit', () => {
  expect(countText(1_234_567)).toBe('1,234,567')
  expect(bytesText(1023)).toBe('1,023 B')
  expect(bytesText(1536)).toBe('1.5 KiB')
  expect(bytesText(9.4 * 1024 ** 3)).toBe('9.4 GiB')
  expect(rateText(0.2)).toBe('0.2/s')
  expect(rateText(1234.6)).toBe('1,235/s')
  expect(shortCount(1_500_000)).toBe('1.5M')
})
