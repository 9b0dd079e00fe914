import { expect, test } from 'vitest'
import { StartDeadline } from './start-deadline.ts'

/** The seconds until a deadline of a minute passes. `shareAt` is the share of each second in which nodes are runnable. */
function secondsUntilDeadline(shareAt, isOverloaded = false) {
  let seconds = 0
  let runnableMs = 0
  const deadline = new StartDeadline(60_000, {
    nowMs: () => seconds * 1_000,
    runnableMs: () => shareAt && runnableMs,
    isMachineOverloaded: () => isOverloaded,
  })
  while (!deadline.hasPassed) {
    runnableMs += 1_000 * (shareAt?.(seconds) ?? 0)
    seconds += 1
    deadline.sample()
  }
  return seconds
}

test('an idle node gets its timeout', () => {
  expect(secondsUntilDeadline(() => 0.05)).toBe(60)
})

test('the time in which nodes work or wait for a CPU does not count', () => {
  expect(secondsUntilDeadline((second) => (second >= 10 && second < 310 ? 0.9 : 0))).toBe(360)
})

test('a node that never stops working still fails', () => {
  expect(secondsUntilDeadline(() => 1)).toBe(900)
})

test("the machine's load decides on a system that reports no times", () => {
  expect(secondsUntilDeadline(undefined, false)).toBe(60)
  expect(secondsUntilDeadline(undefined, true)).toBe(900)
})
