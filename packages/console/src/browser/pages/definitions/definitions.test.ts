import { expect, test } from 'vitest'
import { contentsOf, withoutPasswords } from './definitions.ts'

const FILE = {
  users: [{ name: 'a', password_hash: 'x', tags: [] }],
  queues: [{}, {}],
  policies: [{}, {}],
  bindings: [],
}

test('a definitions file is summarised by its contents', () => {
  expect(contentsOf(FILE)).toEqual(['1 user', '2 policies', '2 queues'])
})

test('redacting removes only the password hashes', () => {
  const { users, ...others } = withoutPasswords(FILE)
  expect(users).toEqual([{ name: 'a', tags: [], password_hash: '' }])
  expect(others).toEqual({ queues: FILE.queues, policies: FILE.policies, bindings: [] })
})
