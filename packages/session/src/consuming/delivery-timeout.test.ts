import { expect, test } from 'vitest'
import { DeliveryTimeout, TIMEOUT_CHECK_MS } from './delivery-timeout.ts'

/** A channel that has received one delivery before each check, and has acknowledged none. */
function ageInChecks(tag: number, checks: number): number {
  const timeout = new DeliveryTimeout(undefined)
  for (let lastTag = 1; lastTag <= checks; lastTag += 1)
    timeout.check(lastTag * TIMEOUT_CHECK_MS, { oldestTag: 1, lastTag, findUnacked() {} })
  return timeout.unackedMs(tag, checks * TIMEOUT_CHECK_MS) / TIMEOUT_CHECK_MS
}

test('for two hours, the age of every delivery is exact to a minute', () => {
  expect(ageInChecks(2, 120)).toBe(118)
})

test.each([1, 119, 120])(
  'after more than two hours, the oldest and the recent deliveries keep their age: tag %i',
  (tag) => {
    expect(ageInChecks(tag, 130)).toBe(130 - tag)
  },
)
