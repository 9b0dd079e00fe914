import { expect, test } from 'vitest'
import { contentsOf, withoutPasswords } from './definitions.ts'

const FILE = {
  users: [{ name: 'a', password_hash: 'x', tags: [] }],
  queues: [{}, {}],
  policies: [{}, {}],
  bindings: [],
}

test('a file of definitions is told by what is in it', () => {
  expect(contentsOf(FILE)).toEqual(['1 user', '2 policies', '2 queues'])
})

test('without passwords nothing but they is missing', () => {
  const { users, ...others } = withoutPasswords(FILE)
  expect(users).toEqual([{ name: 'a', tags: [], password_hash: '' }])
  expect(others).toEqual({ queues: FILE.queues, policies: FILE.policies, bindings: [] })
})
