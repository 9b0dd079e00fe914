import { expect, test } from 'vitest'
import { FailureHistory } from './failure-history.ts'

const LEADERS = { source: 'a', target: 'b' }
const PATH = { queues: ['source', 'target'], nodes: ['c'] }

/** `samples` has the conditions that hold from each time on. */
function historyOf(samples) {
  const clock = { nowMs: 0 }
  const history = new FailureHistory(
    clock,
    () => samples[clock.nowMs],
    (queue) => LEADERS[queue],
  )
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
  expect(history.mayRepeat(0, PATH)).toBe(false)
  expect(history.mayDelay(1_000)).toBe(true)
  expect(history.mayDelay(3_000)).toBe(false)
})

test.each(['leaderChange source', 'minority target', 'failed a', 'failed c', 'cut a b', 'cut b c'])(
  '"%s" may repeat the messages that were under way',
  (condition) => {
    const history = historyOf({ 10: [condition], 20: [] })
    expect(history.mayRepeat(0, PATH)).toBe(true)
    expect(history.mayRepeat(21, PATH)).toBe(false)
  },
)

test.each(['leaderChange other', 'minority source', 'failed d', 'cut b d', 'cut a c', 'clockJump'])(
  '"%s" is not on the path of a message, and does not repeat it',
  (condition) => expect(historyOf({ 10: [condition, 'failure'] }).mayRepeat(0, PATH)).toBe(false),
)

test("a former leader explains only its own queue's deliveries, and only until the change has ended", () => {
  const change = { 10: ['leaderChange source'], 20: [] }
  expect(historyOf(change).mayHaveFormerLeader('source', 15)).toBe(true)
  expect(historyOf(change).mayHaveFormerLeader('target', 15)).toBe(false)
  expect(historyOf({ ...change, 5000: ['leaderChange source'] }).mayHaveFormerLeader('source', 15)).toBe(false)
})
