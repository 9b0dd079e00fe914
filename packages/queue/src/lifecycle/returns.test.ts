import { expect, test, vi } from 'vitest'
import { NO_RULES, retryDelayMs } from './queue-rules.ts'
import { Returns, TOO_OFTEN } from './returns.ts'

const LINEAR = { type: 'all', firstMs: 100, longestMs: 10_000, multiplier: undefined } as const

function open(rules = {}) {
  const returned = vi.fn()
  const returns = new Returns({ returned })
  returns.applyRules({ ...NO_RULES, ...rules })
  return { returns, returned }
}

test('a queue without a delivery limit stores nothing about a requeued message', () => {
  const { returns, returned } = open()
  returns.recall(2, 1)

  returns.add(1, 'requeue')
  returns.redeliver(1)
  returns.undelivered(1)
  returns.forget(1)

  expect(returned).not.toHaveBeenCalled()
})

test('a message that was only released has no failed attempt (RETURNS-1)', () => {
  const { returns } = open()

  for (const releases of [1, 2]) {
    returns.add(1, 'unprocessed')
    returns.redeliver(1)
    expect(returns.releasesOf(1)).toBe(releases)
    expect(returns.failuresOf(1)).toBe(0)
  }
})

test('a release does not end a message that is above a lowered delivery limit (RETURNS-1)', () => {
  const { returns } = open({ returnsMax: 1 })
  returns.recall(1, 5)

  expect(returns.add(1, 'unprocessed')).toBe(0)
})

test('a delivery with an unknown outcome is stored as a failed attempt, and stays one (RETURNS-2)', () => {
  const { returns, returned } = open()
  returns.markDelivered(1, true)
  returned.mockClear()

  returns.redeliver(1)
  expect(returned).toHaveBeenCalledWith(1, 0)

  returns.add(1, 'unprocessed')
  expect(returns.failuresOf(1)).toBe(1)
})

test('a delivery that was taken back is no failed attempt', () => {
  const { returns } = open()
  returns.markDelivered(1, true)

  returns.undelivered(1)
  returns.redeliver(1)

  expect(returns.failuresOf(1)).toBe(0)
})

test('the counts of a message stay until it is forgotten', () => {
  const { returns } = open()
  returns.recall(1, 3, 2)

  returns.markDelivered(1, true)
  expect(returns.of(1)).toBe(3)

  returns.forget(1)
  expect(returns.releasesOf(1)).toBe(0)
})

test('releases lengthen the delay of a release, but not that of a failure', () => {
  const { returns } = open({ returnsMax: 9, retryDelays: LINEAR })
  returns.recall(1, 1, 2)

  expect(returns.add(1, 'unprocessed')).toBe(400)
  expect(returns.add(1, 'requeue')).toBe(200)
})

test('no delay is stored for a message that exceeds the delivery limit', () => {
  const { returns, returned } = open({ returnsMax: 0, retryDelays: LINEAR })

  expect(returns.add(1, 'requeue')).toBe(TOO_OFTEN)
  expect(returned).toHaveBeenCalledWith(1, 0)
})

test('an exponential backoff starts at the first delay', () => {
  expect([1, 2, 3].map((count) => retryDelayMs({ ...LINEAR, multiplier: 3 }, count, true))).toEqual([100, 300, 900])
})

test('the failed attempts of a message stop at the largest number that a delivery can report', () => {
  const { returns } = open()
  returns.recall(1, 2 ** 32)

  expect(returns.failuresOf(1)).toBe(2 ** 32 - 1)
})
