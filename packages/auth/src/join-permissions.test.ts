import { expect, test, vi } from 'vitest'
import { joinPermissions } from './join-permissions.ts'
import { UNRESTRICTED } from './principal.ts'

const joined = (...backends) => joinPermissions(backends.map((backend) => ({ ...UNRESTRICTED, ...backend })))

test('an empty list of backends is an error, so that it cannot allow everything', () => {
  expect(() => joinPermissions([])).toThrow('the list of backends is empty')
})

test.each([
  ['mayEnter', { kind: 'vhost' }],
  ['mayAccess', { kind: 'queue', name: 'q', access: 'read' }],
  ['mayAccessTopic', { kind: 'topic', name: 'amq.topic', access: 'read', routingKey: 'k' }],
])('a permission is revoked once %s of any backend denies it', (method, permission) => {
  expect(joined({}, {}).isRevoked('/', permission)).toBe(false)
  expect(joined({}, { [method]: () => false }).isRevoked('/', permission)).toBe(true)
})

test('a backend that tracks revocations does not revoke a permission for lack of a cached answer', () => {
  expect(joined({}, { mayEnter: () => false, isRevoked: () => false }).isRevoked('/', { kind: 'vhost' })).toBe(false)
})

test('a refresh reaches each backend that supports it', () => {
  const refresh = vi.fn()

  joined({}, { refresh }).refresh('/')

  expect(refresh).toHaveBeenCalledWith('/')
})

test('a renewal waits for all backends, and fails if any of them has failed', () => {
  const pending = []
  const problems = []
  const permissions = joined({ renew: (_, done) => done('expired') }, { renew: (_, done) => pending.push(done) })

  permissions.renew('token', (problem) => problems.push(problem))
  expect(problems).toEqual([])

  pending[0](undefined)
  expect(problems).toEqual(['expired'])
})
