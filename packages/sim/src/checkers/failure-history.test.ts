import { expect, test } from 'vitest'
import { FailureHistory } from './failure-history.ts'

/** `samples` has the conditions that hold from each time on. */
function historyOf(samples) {
  const clock = { nowMs: 0 }
  const history = new FailureHistory(clock, () => samples[clock.nowMs])
  for (const atMs of Object.keys(samples)) {
    clock.nowMs = Number(atMs)
    history.observe()
  }
  return history
}

test.each([
  [0, 9, false],
  [0, 10, true],
  [12, 15, true],
  [21, 29, false],
  [40, 50, true],
])('a condition counts only for the intervals that it overlaps: %i to %i ms', (fromMs, toMs, expected) => {
  expect(historyOf({ 10: ['failure'], 20: [], 30: ['failure'] }).had('failure', fromMs, toMs)).toBe(expected)
})

test('a node that fails twice counts once', () => {
  const history = historyOf({ 10: ['down a'], 20: [], 30: ['down a'], 40: ['down b'] })
  expect(history.downCount(0, 35)).toBe(1)
  expect(history.downCount(0, 45)).toBe(2)
})

test('a slow node delays messages for a while, but repeats none', () => {
  const history = historyOf({ 10: ['delay'], 20: [] })
  expect(history.mayRepeat(0)).toBe(false)
  expect(history.mayDelay(1_000)).toBe(true)
  expect(history.mayDelay(3_000)).toBe(false)
})
