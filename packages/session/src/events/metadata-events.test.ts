import { SHOVEL_PROGRESS, UNREACHABLE_MEMBER, VHOST_LIMITS } from '@warren/model'
import { expect, test } from 'vitest'
import { eventsOf } from './metadata-events.ts'

const keysOf = (event: object) => eventsOf(event).map(([key]) => key)

test.each([
  ['exchangeDeclared', 'exchange.created'],
  ['exchangeDeleted', 'exchange.deleted'],
])('%s is reported as %s', (kind, key) => {
  expect(keysOf({ kind, exchange: { name: 'x', arguments: [] } })).toEqual([key])
})

test.each([
  ['parameterSet', 'shovel', ['parameter.set']],
  ['parameterCleared', 'shovel', ['parameter.cleared']],
  ['parameterSet', VHOST_LIMITS, ['vhost.limits.set']],
  ['parameterSet', SHOVEL_PROGRESS, []],
  ['parameterCleared', UNREACHABLE_MEMBER, []],
])('%s of the component %s is reported as %j', (kind, component, keys) => {
  expect(keysOf({ kind, parameter: { component } })).toEqual(keys)
})

test.each([
  ['old', []],
  ['new', ['queue.policy.updated']],
  [undefined, ['queue.policy.cleared']],
])('a change of a queue from the policy old to %s is reported as %j', (policy, keys) => {
  expect(keysOf({ kind: 'queueChanged', queue: { policy }, before: { policy: 'old' } })).toEqual(keys)
})

test.each([
  ['old', 'user.tags.set'],
  ['new', 'user.password.changed'],
  ['', 'user.password.cleared'],
])('a change of a user from the password "old" to %j is reported as %s', (passwordHash, key) => {
  expect(keysOf({ kind: 'userChanged', user: { passwordHash }, before: { passwordHash: 'old' } })).toEqual([key])
})
