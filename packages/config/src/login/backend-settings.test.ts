import { expect, test } from 'vitest'
import { advanced, config, type Given, problems } from '../../test-support/config-fixture.ts'

const SERVER = 'auth_ldap.servers.1 = localhost'
const LDAP = [{ authn: { kind: 'ldap', isCached: false }, authz: [] }]

test.each<[Given | string, unknown, unknown]>([
  [`${SERVER}\nauth_backends.1 = ldap`, LDAP, LDAP],
  [`${SERVER}\nhttp_dispatch.auth_backends.1 = ldap`, undefined, LDAP],
  [`${SERVER}\nauth_backends.1 = ldap\nhttp_dispatch.auth_backends.1 = internal`, LDAP, undefined],
  [advanced('{rabbitmq_web_dispatch, [{auth_backends, [rabbit_auth_backend_ldap]}]}', SERVER), undefined, LDAP],
])('the HTTP API has the backends of the protocols unless it has its own (%#)', (given, backends, apiBackends) => {
  expect(config(given)).toMatchObject({ backends, apiBackends })
})

test.each([
  ['1 = ldap', 'ldap needs auth_ldap.servers.1'],
  ['1 = cache', 'http_dispatch.auth_backends: cache needs auth_cache.cached_backend'],
  ['1.authz = internal', 'http_dispatch.auth_backends.1.authz needs http_dispatch.auth_backends.1.authn'],
])('http_dispatch.auth_backends.%s is incomplete', (line, problem) => {
  expect(problems(`http_dispatch.auth_backends.${line}`)).toEqual([expect.stringContaining(problem)])
})
