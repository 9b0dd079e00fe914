import { generateKeyPairSync, type KeyObject } from 'node:crypto'
import type { VhostName } from '@warren/kernel'
import { SignJWT } from 'jose'
import { expect, onTestFinished, test, vi } from 'vitest'
import { BackendHarness, configOf, serve } from '../../test-support/backend-harness.ts'

const newPair = () => generateKeyPairSync('ec', { namedCurve: 'P-256' })
const PAIRS = { k1: newPair(), k2: newPair() }
const BACKEND = ['auth_backends.1 = oauth2', 'auth_oauth2.resource_server_id = rabbitmq']
const VHOST = '/' as VhostName
const inSeconds = (seconds: number): number => Math.floor(Date.now() / 1_000) + seconds
const jwk = (kid: keyof typeof PAIRS): object => ({ ...PAIRS[kid].publicKey.export({ format: 'jwk' }), kid })

function sign(claims: object, kid = 'k1', key: KeyObject | Buffer = PAIRS[kid === 'k2' ? kid : 'k1'].privateKey) {
  return new SignJWT({ aud: 'rabbitmq', sub: 'app', exp: inSeconds(86_400), ...claims })
    .setProtectedHeader({ alg: Buffer.isBuffer(key) ? 'HS256' : 'ES256', kid })
    .sign(key)
}

async function withIssuer(...lines: readonly string[]) {
  const issuer = { keys: [jwk('k1')] as unknown, status: 200, keyRequests: 0 }
  const url: string = await serve((request, response) => {
    if (request.url === '/keys') issuer.keyRequests += 1
    const discovery = { issuer: 'https://public.example.org', jwks_uri: `${url}/keys` }
    response.writeHead(issuer.status).end(JSON.stringify(request.url === '/keys' ? { keys: issuer.keys } : discovery))
  })
  const harness = new BackendHarness([...BACKEND, `auth_oauth2.issuer = ${url}`, ...lines])
  const logIn = async (claims: object = {}, kid = 'k1'): Promise<string> => {
    harness.elapsedMs += 1_000 // Past the pause between two requests to the provider.
    return harness.outcome('', await sign({ iss: url, ...claims }, kid))
  }
  return { issuer, url, harness, logIn }
}

test('the issuer may be written in the forms that providers use, but not be another one', async () => {
  const { url, logIn } = await withIssuer()
  for (const iss of [url, `${url}/`, `${url}/oauth/token`, 'https://public.example.org']) {
    expect(await logIn({ iss })).toBe('app')
  }
  for (const iss of [`${url}/other`, undefined]) expect(await logIn({ iss })).toContain('its issuer is')
  expect(await (await withIssuer('auth_oauth2.verify_issuer = false')).logIn({ iss: 'any' })).toBe('app')
})

test('clock skew is tolerated for nbf, but not for exp', async () => {
  const { logIn } = await withIssuer()
  expect(await logIn({ nbf: inSeconds(60) })).toBe('app')
  expect(await logIn({ nbf: inSeconds(3_600) })).toContain('nbf')
  expect(await logIn({ exp: inSeconds(-1) })).toContain('it has expired')
  expect(await logIn({ exp: undefined })).toContain('no "exp" claim')
  expect(await (await withIssuer('auth_oauth2.require_exp = false')).logIn({ exp: undefined })).toBe('app')
})

test('the username falls back from the preferred claims to sub and client_id', async () => {
  const claims = 'auth_oauth2.preferred_username_claims'
  const { logIn } = await withIssuer(`${claims}.2 = email`, `${claims}.1 = user_name`)
  expect(await logIn({ user_name: 'ann', email: 'a@b.c' })).toBe('ann')
  expect(await logIn({})).toBe('app')
  expect(await logIn({ sub: undefined, client_id: 'billing' })).toBe('billing')
  expect(await logIn({ sub: undefined })).toBe('unknown')
})

test.each([{ status: 503 }, { keys: 'damaged' }])('the last good keys outlast an issuer with %j', async (fault) => {
  const { issuer, harness, logIn } = await withIssuer()
  expect(await logIn()).toBe('app')
  Object.assign(issuer, fault)
  expect(await logIn({}, 'unknown')).toContain('refused')
  expect(await logIn()).toBe('app')
  harness.elapsedMs += 3_600_000
  expect(await logIn()).toBe('app')
  expect(harness.logged.at(-1)).toContain('keeping its previous response')
})

test('a new key is found at once, and a withdrawn key ends within ten minutes', async () => {
  const { issuer, url, harness, logIn } = await withIssuer()
  expect(await logIn()).toBe('app')
  issuer.keys = [jwk('k1'), jwk('k2')]
  harness.elapsedMs += 1_000
  const token = await sign({ iss: url }, 'k2')
  const outcomes = await Promise.all(Array.from({ length: 20 }, () => harness.outcome('', token)))
  expect([new Set(outcomes), issuer.keyRequests]).toEqual([new Set(['app']), 2])
  issuer.keys = [jwk('k2')]
  harness.elapsedMs += 600_000
  expect(await harness.outcome('', await sign({ iss: url }))).toContain('no applicable key')
})

test('cached routes are invalidated when a publisher’s token expires', async () => {
  const harness = new BackendHarness([...BACKEND, `auth_oauth2.signing_keys.k1 = ${JSON.stringify(jwk('k1'))}`])
  const exp = inSeconds(3_600)
  const permissions = await harness.permissions('', await sign({ exp, scope: 'rabbitmq.write:*/*' }))
  vi.useFakeTimers({ now: exp * 1_000 - 5_000 })
  onTestFinished(() => void vi.useRealTimers())
  const mayPublish = (): boolean => permissions.mayAccess(VHOST, 'write', 'exchange', 'x')
  harness.changes = 0
  expect([mayPublish(), mayPublish(), vi.getTimerCount()]).toEqual([true, true, 1])
  vi.advanceTimersByTime(5_000)
  expect([harness.changes, mayPublish()]).toEqual([1, false])
})

test('a shared secret verifies HS256, and a public key is never used as one', async () => {
  const harness = new BackendHarness([
    ...BACKEND,
    `auth_oauth2.signing_keys.k1 = ${JSON.stringify(jwk('k1'))}`,
    'auth_oauth2.signing_keys.uaa = {"kty":"MAC","alg":"HS256","value":"tokenKey"}',
  ])
  expect(await harness.outcome('', await sign({}, 'uaa', Buffer.from('tokenKey')))).toBe('app')
  const publicKey = Buffer.from(PAIRS.k1.publicKey.export({ type: 'spki', format: 'pem' }))
  expect(await harness.outcome('', await sign({}, 'k1', publicKey))).toContain('refused')
  const unsigned = `${Buffer.from('{"alg":"none","kid":"k1"}').toString('base64url')}.${(await sign({})).split('.')[1]}.`
  expect(await harness.outcome('', unsigned)).toContain('refused')
})

test('each resource server trusts only its own provider and has its own scope prefix', async () => {
  const harness = new BackendHarness([
    ...BACKEND,
    `auth_oauth2.signing_keys.k1 = ${JSON.stringify(jwk('k1'))}`,
    'auth_oauth2.resource_servers.1.id = staging',
    'auth_oauth2.resource_servers.1.oauth_provider_id = second',
    `auth_oauth2.oauth_providers.second.signing_keys.k2 = ${JSON.stringify(jwk('k2'))}`,
  ])
  const scope = 'staging.tag:monitoring rabbitmq.tag:administrator'
  expect(await harness.logIn('', await sign({ aud: 'staging', scope }, 'k2'))).toMatchObject({ tags: ['monitoring'] })
  expect(await harness.outcome('', await sign({ aud: 'staging' }, 'k1'))).toContain('unknown key')
  expect(await harness.outcome('', await sign({ aud: 'rabbitmq' }, 'k2'))).toContain('unknown key')
  expect(await harness.outcome('', await sign({ aud: ['rabbitmq', 'staging'] }))).toContain('more than one')
})

test.each([
  'auth_oauth2.default_oauth_provider = missing',
  'auth_oauth2.resource_servers.1.verify_aud = maybe',
  'auth_oauth2.resource_servers.1.oauth_provider = misspelt',
  'auth_oauth2.oauth_providers.1.https.crl_check = true',
  'auth_oauth2.oauth_providers.1.https.cacerts.1 = inline',
  'auth_oauth2.https.crl_check = peer',
  'auth_oauth2.scope_pattern_syntax = regexpr',
])('the node does not start with %s', (line) => {
  expect(() => configOf([...BACKEND, 'auth_oauth2.issuer = https://login.example.org', line])).toThrow('auth_oauth2.')
})
