import { expect, test } from 'vitest'
import { clockText, durationText, parseDuration, stampMs } from './times.ts'

test('durations use at most two units', () => {
  const texts = [400, 42_000, 300_000, 12_000_000, 86_400_000 * 12 + 3_600_000 * 4].map(durationText)
  expect(texts).toEqual(['0.4 s', '42 s', '5 min', '3 h 20 min', '12 d 4 h'])
})

test('a duration is typed with units, or as milliseconds', () => {
  expect(parseDuration('5 min')).toBe(300_000)
  expect(parseDuration('1h30m')).toBe(5_400_000)
  expect(parseDuration('1500')).toBe(1500)
  for (const wrong of ['', 'soon', '5 apples', '-1 s', '1h x']) expect(parseDuration(wrong)).toBeUndefined()
})

test('a time of another day has its date', () => {
  const atMs = Date.UTC(2026, 11, 21, 14, 3, 10)
  expect(clockText(atMs, { nowMs: atMs + 1000, isUtc: true })).toBe('14:03:10')
  expect(clockText(atMs, { nowMs: atMs + 86_400_000, isUtc: true })).toBe('2026-12-21 14:03:10')
})

test('timestamps of clients that count in milliseconds are understood', () => {
  expect(stampMs(1_766_325_790)).toBe(1_766_325_790_000)
  expect(stampMs(1_766_325_790_000)).toBe(1_766_325_790_000)
})

test('an inherited property name is not a unit', () => {
  expect(parseDuration('1 constructor')).toBeUndefined()
})
