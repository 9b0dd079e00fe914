import { fail, ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { topology } from '../test-support/permissions.ts'
import { Authenticator, loginErrorText } from './authenticator.ts'

const REMOTE = '192.0.2.1'
const CREDENTIALS = { user: 'al', password: 'secret' }
const authenticatorOf = (verify = () => true) => new Authenticator({ hash: { verify }, loopbackUsers: ['guest'] })

test.each([
  ['al', REMOTE, ok({ name: 'al' })],
  ['guest', '::1', ok({ name: 'guest' })],
  ['guest', REMOTE, fail({ kind: 'loopbackOnly' })],
  ['nobody', '::1', fail({ kind: 'unknownUser' })],
])('an externally authenticated user must exist and may be limited to loopback: %s from %s', (user, host, expected) => {
  expect(authenticatorOf().admit(topology(), user, host)).toMatchObject(expected)
})

test('a user without a password hash cannot log in with any password', () => {
  expect(authenticatorOf().login(topology(), CREDENTIALS, REMOTE)).toEqual(fail({ kind: 'wrongPassword', user: 'al' }))
})

test('a verified password is cached until the stored hash changes', () => {
  const verify = vi.fn((stored) => stored === 'old')
  const authenticator = authenticatorOf(verify)
  const logIn = (passwordHash) => authenticator.login({ user: (name) => ({ name, passwordHash }) }, CREDENTIALS, REMOTE)
  logIn('old')

  expect(logIn('old').ok).toBe(true)
  expect(verify).toHaveBeenCalledTimes(1)
  expect(logIn('new').ok).toBe(false)
})

test("the log text of a refusal has the backend's reason", () => {
  expect(loginErrorText('PLAIN', { kind: 'refusedOutside', user: 'al', reason: 'token expired' })).toBe(
    "PLAIN login refused: user 'al' - token expired",
  )
})
