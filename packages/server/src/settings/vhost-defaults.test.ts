import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { vhostDefaultsFilter } from './vhost-defaults.ts'

const NOT_SUBMITTED = { kind: 'unavailable', text: 'this node is stopping', isNotSubmitted: true }

test.each([
  ['addVhost', NOT_SUBMITTED],
  ['addUser', { kind: 'unavailable', text: NOT_SUBMITTED.text }],
])('if %s is not submitted, the creation of a vhost with a default user fails as %j', (refusedKind, error) => {
  const defaults = { limits: [], policies: [], users: [{ vhostPattern: '.*', name: 'ann', tags: [] }] }
  const propose = ({ kind }, done) => done(kind === refusedKind ? fail(NOT_SUBMITTED) : ok({}))
  const outcomes = []
  const filter = vhostDefaultsFilter(defaults, (password) => password)
  filter({ kind: 'addVhost', name: 'shop' }, (outcome) => outcomes.push(outcome), {
    metadata: { vhost: () => undefined },
    propose,
  })

  expect(outcomes).toEqual([fail(error)])
})
