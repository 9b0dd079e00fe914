import { expect, test } from 'vitest'
import { namesOf } from '../../test-support/operator-cluster.ts'
import { listPolicies } from './parameter-lists.ts'

test('ctl lists policies by priority, and then by name', () => {
  const policies = [
    ['a', 1],
    ['c', 0],
    ['b', 0],
    ['d', 0],
  ].map(([name, priority]) => ({ name, priority, definition: {} }))

  expect(namesOf(listPolicies.commands[0].output.rows(policies).rows)).toEqual(['b', 'c', 'd', 'a'])
})
