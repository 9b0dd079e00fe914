import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { topology } from '../test-support/permissions.ts'
import { AuthChain } from './auth-chain.ts'
import { Authenticator } from './authenticator.ts'
import { UNRESTRICTED } from './principal.ts'

const ACCEPTING = {
  logIn: ({ user }, done) => done({ kind: 'accepted', name: user, tags: [], permissions: UNRESTRICTED }),
}
const refusing = (reason) => ({ logIn: (_, done) => done({ kind: 'refused', reason }) })
const step = (authn, ...authz) => ({ authn, authz })

/** The read barrier never completes, as on a node without a quorum. */
function outcomesOf(steps, attempt = {}) {
  const authenticator = new Authenticator({ hash: { verify: () => false }, loopbackUsers: ['guest'] })
  const chain = new AuthChain(authenticator, { current: topology(), barrier: () => {} }, steps)
  const outcomes = []
  chain.logIn({ user: 'al', password: 'secret', peerHost: '192.0.2.1', ...attempt }, (outcome) =>
    outcomes.push(outcome),
  )
  return outcomes
}

test('a refusal lists the reasons of all backends', () => {
  expect(outcomesOf([step(refusing('expired')), step(refusing('locked'))])).toEqual([
    fail({ kind: 'refusedOutside', user: 'al', reason: 'expired; locked' }),
  ])
})

test('a loopback user is refused from another address, although a backend accepts it', () => {
  expect(outcomesOf([step(ACCEPTING), step(ACCEPTING)], { user: 'guest' })).toEqual([
    fail({ kind: 'loopbackOnly', user: 'guest' }),
  ])
})

test.each([
  [refusing('no group'), 'no group'],
  ['internal', 'no such user in the internal database'],
])('an authenticated user is refused if an authorisation backend refuses it (%#)', (authz, reason) => {
  expect(outcomesOf([step(ACCEPTING, authz)], { user: 'bo' })).toEqual([
    fail({ kind: 'refusedOutside', user: 'bo', reason }),
  ])
})

test('a user who is already authenticated needs neither a password nor a read barrier', () => {
  expect(outcomesOf([step('internal')], { password: undefined })).toMatchObject([ok({ name: 'al' })])
})

test('an empty password is refused without a read barrier', () => {
  expect(outcomesOf([step('internal')], { password: '' })).toMatchObject([{ ok: false }])
})
