import { expect, test } from 'vitest'
import { PreLoginLimiter } from './pre-login-limiter.ts'

test('an address that is full keeps out nobody else, and who has logged in makes room', () => {
  const preLoginLimiter = new PreLoginLimiter({ inAll: 5, perAddress: 2 })
  const first = preLoginLimiter.admit('a')
  expect([first, preLoginLimiter.admit('a')].map((each) => each !== undefined)).toEqual([true, true])
  expect(preLoginLimiter.admit('a')).toBeUndefined()
  expect(preLoginLimiter.admit('b')).toBeDefined()
  first?.()
  first?.()
  expect(preLoginLimiter.admit('a')).toBeDefined()
  expect(preLoginLimiter.admit('a')).toBeUndefined()
  expect(
    [preLoginLimiter.admit(undefined), preLoginLimiter.admit(undefined)].map((each) => each !== undefined),
  ).toEqual([true, true])
  expect(preLoginLimiter.admit('c')).toBeUndefined()
  expect(preLoginLimiter.count).toBe(5)
})

test('clients are accepted in crowds only up to a quarter of the lower limit', () => {
  const limiter = new PreLoginLimiter({ inAll: 100, perAddress: 8 })
  const loggedIn = limiter.admit('a')
  limiter.admit('b')
  expect(limiter.isFarBelowLimits).toBe(false)
  loggedIn()
  expect(limiter.isFarBelowLimits).toBe(true)
})
