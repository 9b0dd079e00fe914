import { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { requestFact } from './request-fact.ts'

test.each([
  ['/api/queues/%2F/....?escaped_dots=true', '/api/queues/%2F/..'],
  ['/api/queues/.../..../contents?a=b&escaped_dots=true', '/api/queues/./../contents'],
  ['/api/queues/%2F/...a?escaped_dots=true', '/api/queues/%2F/...a'],
  ['/api/queues/%2F/....', '/api/queues/%2F/....'],
])('the audit record of %s has the path %s', (url, path) => {
  const request = Object.assign(new IncomingMessage(new Socket()), { method: 'DELETE', url })
  expect(requestFact(request, new ServerResponse(request), 'anna')?.path).toBe(path)
})
