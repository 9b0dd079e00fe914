import { expect, test } from 'vitest'
import { axisOf, frameOf, lineOf, ratesOf, timeTicks } from './scale.ts'

test('axes end at round numbers above the largest value', () => {
  for (const largest of [0.3, 1, 7, 99, 4_377, 1_234_567]) {
    const { end, step } = axisOf(largest)
    expect(end).toBeGreaterThanOrEqual(largest)
    expect(end / step).toBeLessThanOrEqual(5.01)
  }
  expect(axisOf(0)).toEqual({ end: 1, step: 1 })
})

test('no rate is drawn across a counter reset', () => {
  const points = [10, 60, 5, 15].map((value, index) => ({ atMs: index * 5_000, value }))
  expect(ratesOf(points).map(({ value }) => value)).toEqual([10, 2])
})

test('a line needs at least two points', () => {
  const points = [
    { atMs: 0, value: 0 },
    { atMs: 10, value: 4 },
  ]
  const frame = frameOf([{ name: 'x', colour: 1, points }], { width: 100, height: 50 })
  expect(lineOf(frame, points)).toBe('M0 50L100 0')
  expect(lineOf(frame, points.slice(1))).toBe('')
})

test('a late sample is not drawn as a gap', () => {
  const rates = (values: readonly number[]): readonly number[] =>
    ratesOf(values.map((value, index) => ({ atMs: index * 1_000, value }))).map(({ value }) => value)
  expect(rates([0, 10, 10, 30, 40, 40])).toEqual([10, 10, 10])
  expect(rates([0, 10, 10, 10, 20])).toEqual([10, 0, 0, 10]) // A real idle period.
})

test('the time axis has labels at round local times, as many as fit', () => {
  const labels = (seconds: number, offsetMs: number) =>
    timeTicks({ fromMs: 0, toMs: seconds * 1000, width: 400, height: 100, end: 1 }, offsetMs).map(({ label }) => label)
  expect(labels(60, 0)).toEqual(['00:00:15', '00:00:30', '00:00:45'])
  expect(labels(600, 0)).toEqual(['00:02', '00:04', '00:06', '00:08'])
  expect(labels(86_400, 5.5 * 3_600_000)).toEqual(['12:00', '18:00', '00:00'])
})
