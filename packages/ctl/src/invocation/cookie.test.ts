import { expect, test } from 'vitest'
import { type CookieSources, findCookie } from './cookie.ts'

test('the cookie itself may be in the environment, and counts less than a file that is named', () => {
  const sources: CookieSources = {
    cookie: undefined,
    cookieFile: undefined,
    nodeCookieFile: '/no/cookie',
    homeDirectory: '/no/home',
    environment: { RABBITMQ_ERLANG_COOKIE: 'SHARED' },
  }
  expect(findCookie(sources)).toEqual({ ok: true, value: Buffer.from('SHARED') })
  expect(findCookie({ ...sources, cookieFile: '/no/other' })).toMatchObject({
    error: expect.stringContaining('/no/other does not exist'),
  })
})

test('without a home directory the cookie has to be given, and nothing else', () => {
  const homeless: CookieSources = {
    cookie: undefined,
    cookieFile: undefined,
    nodeCookieFile: undefined,
    environment: {},
    homeDirectory: undefined,
  }
  expect(findCookie({ ...homeless, cookie: 'GIVEN' })).toEqual({ ok: true, value: Buffer.from('GIVEN') })
  expect(findCookie(homeless)).toMatchObject({ ok: false, error: expect.stringMatching(/HOME.*--cookie-file/) })
  expect(findCookie({ ...homeless, nodeCookieFile: '/no/cookie' })).toMatchObject({
    error: expect.stringContaining('/no/cookie does not exist'),
  })
})
