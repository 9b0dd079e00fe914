import { expect, test } from 'vitest'
import { FailedLogins } from './failed-logins.ts'

const FAILURES_ALLOWED = 30

test('the failures of an address are forgotten one minute after the first', () => {
  const logins = new FailedLogins()
  for (let count = 0; count < FAILURES_ALLOWED; count += 1) logins.note('192.0.2.1', 0)

  expect(logins.note('192.0.2.1', 59_999)).toBe(true)
  expect(logins.note('192.0.2.1', 60_000)).toBe(false)
})
