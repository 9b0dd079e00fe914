import { expect, test } from 'vitest'
import { isLinkProbe } from './link-probes.ts'

const LINK = 'Federation link (upstream: main, policy: p)'

test.each([
  ['Shovel orders', "NOT_FOUND - no queue 'q' in vhost '/'", true],
  [LINK, "NOT_FOUND - no exchange 'federation: x -> c A' in vhost '/'", true],
  [LINK, "COMMAND_INVALID - unknown exchange type 'x-federation-upstream'", true],
  ['Shovel orders', "NOT_FOUND - no exchange 'x' in vhost '/'", false],
  [LINK, "ACCESS_REFUSED - access to queue 'q' in vhost '/' refused for user 'u'", false],
  [LINK, "NOT_ALLOWED - attempt to reuse consumer tag 'type 'x-federation-upstream'", false],
  ['billing', "NOT_FOUND - no queue 'q' in vhost '/'", false],
])('whether it is a probe if %s gets “%s”', (name, detail, isProbe) => {
  expect(isLinkProbe({ cause: 'notFound', outcome: 'closeChannel', client: { name }, detail })).toBe(isProbe)
})
