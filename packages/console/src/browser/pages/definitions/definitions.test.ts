import { expect, test } from 'vitest'
import { withoutPasswords } from './definitions.ts'

const FILE = {
  users: [{ name: 'a', password_hash: 'x', hashing_algorithm: 'rabbit_password_hashing_sha256', tags: [] }],
  queues: [{}, {}],
  policies: [{}, {}],
  bindings: [],
}

test('redacting removes only the password hashes', () => {
  const { users, ...others } = withoutPasswords(FILE)
  expect(users).toEqual([{ name: 'a', tags: [] }])
  expect(others).toEqual({ queues: FILE.queues, policies: FILE.policies, bindings: [] })
})
