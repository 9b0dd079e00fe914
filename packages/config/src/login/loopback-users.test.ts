import { expect, test } from 'vitest'
import { config } from '../../test-support/config-fixture.ts'

test('a user who is limited to private addresses has the other restrictions of a loopback user', () => {
  expect(config('loopback_users.guest = private\nloopback_users.app = true\nloopback_users.bob = false')).toMatchObject(
    {
      loopbackUsers: ['guest', 'app'],
      privateAddressUsers: ['guest'],
      warnings: [],
    },
  )
})

test.each([
  ['', false, true],
  ['management.tcp.port = none', false, false],
  ['loopback_users.guest = private', true, true],
  ['loopback_users.guest = false', false, false],
  ['loopback_users = none', false, false],
])('"%s" has the notice about private addresses: %s, and about proxies: %s', (file, isPrivate, refusesProxies) => {
  const notices = config(file).notices.join()
  expect(notices.includes('only from private addresses')).toBe(isPrivate)
  expect(notices.includes('refuse guest through a proxy')).toBe(refusesProxies)
})
