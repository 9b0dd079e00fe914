import { expect, test, vi } from 'vitest'
import { afterLongDelay } from './long-delay.ts'

const STEP_MS = 2 ** 31 - 1
const DAY_MS = 86_400_000

function start(delayMs: number) {
  const steps = []
  const callback = vi.fn()
  const startStep = (stepMs, fire) => {
    steps.push({ stepMs, fire, cancel: vi.fn() })
    return steps.at(-1)
  }
  return { steps, callback, timer: afterLongDelay(startStep, delayMs, callback) }
}

test.each([
  [0, [0]],
  [STEP_MS, [STEP_MS]],
  [STEP_MS + 1, [STEP_MS, 1]],
  [60 * DAY_MS, [STEP_MS, STEP_MS, 60 * DAY_MS - 2 * STEP_MS]],
])('a delay of %i ms calls back after its last step', (delayMs, expected) => {
  const { steps, callback } = start(delayMs)
  for (const { fire } of steps) {
    expect(callback).not.toHaveBeenCalled()
    fire()
  }

  expect(steps.map(({ stepMs }) => stepMs)).toEqual(expected)
  expect(callback).toHaveBeenCalledOnce()
})

test('an infinite delay is cancelled in a later step', () => {
  const { steps, callback, timer } = start(Number.POSITIVE_INFINITY)
  steps[0].fire()
  timer.cancel()

  expect(steps[1].stepMs).toBe(STEP_MS)
  expect(steps[1].cancel).toHaveBeenCalledOnce()
  expect(callback).not.toHaveBeenCalled()
})
