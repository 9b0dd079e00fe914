import { expect, test } from 'vitest'
import { isRepublishingBlocked } from './republish-alarms.ts'

test.each([
  [false, {}, true],
  [true, {}, false],
  [true, { alarms: ['disk'] }, true],
  [true, { alarms: ['memory'] }, true],
  [true, { vhostAlarms: [{ vhost: '/' }] }, true],
  [true, { vhostAlarms: [{ vhost: 'other' }] }, false],
])('a node with an alarm (standby: %s) and a primary node with %j is blocked: %s', (isStandby, vitals, isBlocked) => {
  const service = { isStandby, current: { members: () => [{ id: 'a' }] }, reachable: () => true, vitals: () => vitals }

  expect(isRepublishingBlocked(service, { isBlocked: () => true }, '/')).toBe(isBlocked)
})
