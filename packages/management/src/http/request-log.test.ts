import { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { loggedTarget, requestFact } from './request-log.ts'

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

test.each([
  ['/api/queues/%2F/....?escaped_dots=true', '/api/queues/%2F/..'],
  ['/api/queues/.../..../contents?a=b&escaped_dots=true', '/api/queues/./../contents'],
  ['/api/queues/%2F/...a?escaped_dots=true', '/api/queues/%2F/...a'],
  ['/api/queues/%2F/....', '/api/queues/%2F/....'],
])('the audit record of %s has the path %s', (url, path) => {
  const request = Object.assign(new IncomingMessage(new Socket()), { method: 'DELETE', url })
  expect(requestFact(request, new ServerResponse(request), 'anna')?.path).toBe(path)
})
