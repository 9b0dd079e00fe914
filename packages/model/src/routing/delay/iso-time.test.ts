import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseIsoTime } from './iso-time.ts'

test('every time that JavaScript writes is read back exactly', async () => {
  const times = fc.integer({ min: -62_000_000_000_000, max: 253_000_000_000_000 })
  await fc.assert(
    fc.property(times, (ms) => parseIsoTime(new Date(ms).toISOString()) === ms),
    { seed: 1, numRuns: 2000 },
  )
})

test.each([
  ['2028-02-29T13:30:00+01:30', 0],
  ['2028-02-29 07:00-05', 0],
  ['20280229T120000Z', 0],
  ['2028-02-29t12:00:00,25z', 250],
  ['2028-02-29T12:00:00.000001+0000', 1],
])('%s is read', (text, extraMs) => {
  expect(parseIsoTime(text)).toBe(Date.UTC(2028, 1, 29, 12) + extraMs)
})

test.each([
  '',
  'tomorrow',
  '2027-01-01',
  '2027-01-01T12:00:00',
  '2027-02-29T12:00:00Z',
  '2100-02-29T12:00:00Z',
  '2027-13-01T12:00:00Z',
  '2027-01-00T12:00:00Z',
  '2027-01-01T25:00:00Z',
  '2027-01-01T12:00:00+24:00',
])('"%s" is refused', (text) => {
  expect(parseIsoTime(text)).toBeUndefined()
})

test.each([
  ['00:00:60Z', 60_000],
  ['23:59+23:59', 0],
  ['00:00:61Z', undefined],
  ['00:60Z', undefined],
  ['00:00+00:60', undefined],
])('the time %s on the first day of 1970 is parsed as %s', (time, ms) => {
  expect(parseIsoTime(`1970-01-01T${time}`)).toBe(ms)
})
