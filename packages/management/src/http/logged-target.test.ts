import { expect, test } from 'vitest'
import { loggedTarget } from './logged-target.ts'

test.each([
  ['/api/definitions?download=a.json&auth=aHVzaA==', '/api/definitions?download=a.json&auth=...'],
  ['/api/definitions?%61uth=aHVzaA', '/api/definitions?%61uth=...'],
  ['http://hare:15672/first-administrator?key=hush', 'http://hare:15672/first-administrator?key=...'],
  ['/js/oidc-oauth/login-callback.html?state=a&code=hush', '/js/oidc-oauth/login-callback.html?state=...&code=...'],
  ['/api/auth/hash_password/hush', '/api/auth/hash_password/...'],
  ['/api/queues?columns=name&routing_key=a', '/api/queues?columns=name&routing_key=a'],
])('%s is logged as %s', (target, expected) => {
  expect(loggedTarget(target)).toBe(expected)
})
