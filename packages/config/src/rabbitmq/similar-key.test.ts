import { expect, test } from 'vitest'
import { problems } from '../../test-support/config-fixture.ts'

test.each([
  ['stomp.max_prefetch_cout', 'stomp.max_prefetch_count'],
  ['managment.listeners.tcp.a', 'management.listeners.tcp.a'],
  ['ssl_options.verfy', 'ssl_options.verify'],
  ['ssl.options.verify', 'ssl_options.verify'],
  ['DEFAULT_USER', 'default_user'],
  ['management.tcp.prot', 'management.tcp.port'],
  ['stomp.max_header_count', undefined],
  ['auth_http.retry_count', undefined],
  ['quorum_queue.continuous_membership_reconciliation.jitter', undefined],
  ['management.tcp.foo', undefined],
])('the unknown key %s prevents the start, and the suggestion is %s', (key, suggestion) => {
  const [problem] = problems(`${key} = 1`)
  expect(problem).toContain('unknown key')
  expect(/Did you mean (.*)\?/.exec(problem)?.[1]).toBe(suggestion)
})
