import { fail, ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { topology } from '../test-support/permissions.ts'
import { Authenticator, loginErrorText } from './authenticator.ts'
import { usesOldPassword } from './principal.ts'

const REMOTE = '192.0.2.1'
const CREDENTIALS = { user: 'al', password: 'secret' }
const authenticatorOf = (verify = () => true, clock = { wallMs: () => 0 }) =>
  new Authenticator({ hash: { verify }, clock, loopbackUsers: ['guest'] })

test.each([
  ['al', REMOTE, ok({ name: 'al' })],
  ['guest', '::1', ok({ name: 'guest' })],
  ['guest', REMOTE, fail({ kind: 'loopbackOnly' })],
  ['nobody', '::1', fail({ kind: 'unknownUser' })],
])('an externally authenticated user must exist and may be limited to loopback: %s from %s', (user, host, expected) => {
  expect(authenticatorOf().admit(topology(), user, host)).toMatchObject(expected)
})

const PRIVATE =
  `127.0.0.1 10.0.0.1 ::ffff:172.17.0.1 172.16.0.0 172.31.255.255 192.168.65.1 100.64.0.1 100.127.0.1 169.254.1.2
  fc00::1 fd12:3456::1 fe80::1%eth0`.split(/\s+/)
const PUBLIC =
  `${REMOTE} ::ffff:${REMOTE} 110.0.0.1 172.15.0.1 172.32.0.1 192.169.0.1 100.63.0.1 100.128.0.1 2001:db8::1 fd::1
  fec0::1 64:ff9b::10.0.0.1 10.0.0.1.example.org unknown`.split(/\s+/)

test('a user who is limited to private addresses is admitted from exactly those, and never through a proxy', () => {
  const authenticator = new Authenticator({ loopbackUsers: ['guest', 'al'], privateAddressUsers: ['guest'] })
  const admit = (user, host) => authenticator.admit(topology(), user, host)

  expect([...PRIVATE, ...PUBLIC, ''].filter((host) => admit('guest', host).ok)).toEqual(PRIVATE)
  expect(admit('al', '10.0.0.1').ok, 'another loopback user').toBe(false)
  expect(authenticator.refuseIfProxied(admit('guest', '10.0.0.1'), true).ok, 'through a proxy').toBe(false)
  expect(loginErrorText('PLAIN', admit('guest', REMOTE).error)).toContain('via localhost or from a private address')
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

/** A hash is the password followed by a salt. */
const verify = (stored, password) => stored.startsWith(password)
const metadataWith = (record) => ({ user: (name) => ({ name, ...record }) })
const ROTATED = metadataWith({ passwordHash: 'new 1', oldPassword: { hash: 'old 1', expiresAtMs: 100 } })

test('a cached old password is refused once it has expired or been cleared', () => {
  let wallMs = 99
  const authenticator = authenticatorOf(verify, { wallMs: () => wallMs })
  const accepted = (metadata) =>
    ['old', 'new', 'other'].filter((password) => authenticator.login(metadata, { user: 'al', password }, REMOTE).ok)

  expect(accepted(ROTATED)).toEqual(['old', 'new'])
  expect(accepted(metadataWith({ passwordHash: 'new 1' })), 'cleared').toEqual(['new'])
  wallMs = 100
  expect(accepted(ROTATED), 'expired').toEqual(['new'])
})

test.each([
  ['old', 'new 1', true],
  ['new', 'new 1', false],
  ['new', 'new 2', false],
  ['new', 'third 1', true],
  ['new', '', true],
])('a login with the %s password is outdated by the hash "%s": %s', (password, passwordHash, expected) => {
  const principal = authenticatorOf(verify).login(ROTATED, { user: 'al', password }, REMOTE).value

  expect(usesOldPassword(metadataWith({ passwordHash }), principal)).toBe(expected)
  expect(JSON.stringify(principal)).toBe('{"name":"al","password":{}}')
})

test("the log text of a refusal has the backend's reason", () => {
  expect(loginErrorText('PLAIN', { kind: 'refusedOutside', user: 'al', reason: 'token expired' })).toBe(
    "PLAIN login refused: user 'al' - token expired",
  )
})
