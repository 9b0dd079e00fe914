// Signing in to the console by an identity provider, with a small one of the test's own.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startBroker } from '@warren/server'
import { chromiumPath, visit } from '@warren/testkit/browser'
import { Authority } from '@warren/testkit/certificates'
import { freePort, type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { hasHaproxy, startHttpProxy, TestIdentityProvider } from '@warren/testkit/services'
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest'

const OWN = { 'x-warren-console': '1' }
const SCOPE = 'rabbitmq.tag:administrator rabbitmq.read:*/* rabbitmq.write:*/* rabbitmq.configure:*/*'
const folder = new Authority() // For its folder alone.
let provider: TestIdentityProvider
let cluster: ProcessCluster
let base = ''

beforeAll(async () => {
  provider = await TestIdentityProvider.open({ clientId: 'console', clientSecret: 'hush' })
  const port = await freePort()
  base = `http://127.0.0.1:${port}/`
  const lines = [
    ...['auth_backends.1 = oauth2', 'auth_backends.2 = internal', 'auth_oauth2.resource_server_id = rabbitmq'],
    ...[`auth_oauth2.issuer = ${provider.address}`, 'management.oauth_enabled = true'],
    ...['management.oauth_client_id = console', 'management.oauth_client_secret = hush'],
  ]
  writeFileSync(join(folder.folder, 'node.conf'), lines.join('\n'))
  const http = ['--http-port', String(port), '--http-host', '127.0.0.1']
  cluster = await startCluster(1, { joined: false, flags: ['--config', join(folder.folder, 'node.conf'), ...http] })
})
afterEach(() => {
  Object.assign(provider, { scope: SCOPE, tokenSeconds: 600, refusal: undefined, registration: 'web' })
  provider.asked.splice(0)
})
afterAll(async () => {
  await cluster?.close()
  provider?.close()
  folder.remove()
})

/** Of an answer, as the browser sends it back. */
const cookieOf = ({ headers }: Response): string => headers.getSetCookie()[0]?.split(';')[0] ?? ''

async function begin(): Promise<{ readonly address: string; readonly cookie: string }> {
  const body = JSON.stringify({ page: `${base}#/queues` })
  const answer = await fetch(`${base}api/session/provider`, { method: 'POST', headers: OWN, body })
  return { ...((await answer.json()) as { address: string }), cookie: cookieOf(answer) }
}

/** The way of a browser, up to the answer that leads into the console. */
async function signIn({ keepsCookie = true } = {}): Promise<Response> {
  const { address, cookie } = await begin()
  expect(new URL(address).searchParams.get('audience')).toBe('rabbitmq')
  const back = (await fetch(address, { redirect: 'manual' })).headers.get('location') ?? ''
  expect(back).toMatch(`${base}js/oidc-oauth/login-callback.html?state=`)
  return fetch(back, { redirect: 'manual', headers: keepsCookie ? { cookie } : {} })
}

test('the console is told of the provider before anybody signs in, and never its secret', async () => {
  const text = await (await fetch(`${base}api/auth`)).text()
  expect(JSON.parse(text)).toMatchObject({ oauth_enabled: true, oauth_client_id: 'console' })
  expect(text).not.toContain('hush')
})

test('whom the provider signs in is in the console, with the rights of the token, where the way began', async () => {
  const answer = await signIn()
  expect([answer.status, answer.headers.get('location')]).toEqual([302, '../../#/queues'])
  const headers = { ...OWN, cookie: cookieOf(answer) }
  expect(await (await fetch(`${base}api/session`, { headers })).json()).toEqual({
    name: 'ann',
    tags: ['administrator'],
  })
  const put = await fetch(`${base}api/queues/%2F/by-token`, { method: 'PUT', headers, body: '{"durable":true}' })
  expect(put.status).toBe(201)
})

test('a portal can post a token only with idp_initiated, which needs no client id', async () => {
  const settings = {
    'auth_backends.1': 'oauth2',
    'auth_oauth2.resource_server_id': 'rabbitmq',
    'auth_oauth2.issuer': provider.address,
    'management.oauth_enabled': true,
    'management.oauth_initiated_logon_type': 'idp_initiated',
  }
  const broker = await startBroker({ http: true, settings })
  onTestFinished(() => broker.stop())
  const own = `${new URL(broker.httpUrl).origin}/`
  const post = (to: string, token: string) =>
    fetch(`${to}login`, { method: 'POST', body: new URLSearchParams({ access_token: token }), redirect: 'manual' })
  const token = await provider.accessToken()

  const headers = { ...OWN, cookie: cookieOf(await post(own, token)) }
  expect(await (await fetch(`${own}api/session`, { headers })).json()).toMatchObject({ name: 'ann' })
  expect((await post(own, 'invalid')).headers.get('location')).toBe('./?sign-in=refused')
  expect(cookieOf(await post(base, token)), 'without the setting').toBe('')

  const button = await fetch(`${own}api/session/provider`, { method: 'POST', headers, body: `{"page":"${own}"}` })
  expect((await button.json()).address).toBe(provider.address)
})

test('the Authorization header names the user of the console, if it is valid and grants a tag', async () => {
  const cookie = cookieOf(await signIn())
  const session = async (authorization: string) =>
    (await fetch(`${base}api/session`, { headers: { ...OWN, cookie, authorization } })).json()
  const tags = ['administrator']
  expect(await session(`Bearer ${await provider.accessToken()}`)).toEqual({ name: 'ann', tags, from_header: true })
  expect(await session(`Basic ${btoa('guest:guest')}`)).toEqual({ name: 'guest', tags, from_header: true })
  provider.scope = 'rabbitmq.read:*/*'
  for (const header of [`Bearer ${await provider.accessToken()}`, 'Bearer invalid', 'Negotiate abc'])
    expect(await session(header), header).toBeNull()
})

test('with disable_basic_auth, a password in the Authorization header does not open the console', async () => {
  const broker = await startBroker({ http: true, settings: { 'management.disable_basic_auth': true } })
  onTestFinished(() => broker.stop())
  const headers = { authorization: `Basic ${btoa('guest:guest')}` }
  expect(await (await fetch(`${new URL(broker.httpUrl).origin}/api/session`, { headers })).json()).toBeNull()
})

test.each([
  ['cross-site', 'https://other.example', 'text/plain', 403],
  ['same-site', 'https://other.example', 'multipart/form-data; boundary=x', 403],
  ['cross-site', 'https://app.example', 'text/plain', 200],
  ['cross-site', 'https://other.example', 'application/json', 200],
  ['same-origin', 'https://console.example', 'text/plain', 200],
])('a %s POST from %s with the type %s and an Authorization header gets %i', async (site, origin, type, status) => {
  const settings = { 'management.cors.allow_origins.1': 'https://app.example' }
  const broker = await startBroker({ http: true, settings })
  onTestFinished(() => broker.stop())
  const authorization = `Basic ${btoa('guest:guest')}`
  const response = await fetch(`${new URL(broker.httpUrl).origin}/api/exchanges/%2F/amq.direct/publish`, {
    method: 'POST',
    headers: { authorization, origin, 'sec-fetch-site': site, 'content-type': type },
    body: JSON.stringify({ properties: {}, routing_key: 'q', payload: 'x', payload_encoding: 'string' }),
  })
  expect(response.status).toBe(status)
})

test('without Sec-Fetch-Site, as over plain HTTP, the origin of a form decides', async () => {
  const broker = await startBroker({ http: true })
  onTestFinished(() => broker.stop())
  const own = new URL(broker.httpUrl).origin
  const statusOf = async (headers: Record<string, string>): Promise<number> => {
    const response = await fetch(`${own}/api/exchanges/%2F/amq.direct/publish`, {
      method: 'POST',
      headers: { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'text/plain', ...headers },
      body: JSON.stringify({ properties: {}, routing_key: 'q', payload: 'x', payload_encoding: 'string' }),
    })
    return response.status
  }

  expect(await statusOf({ origin: 'http://other.example' }), 'another site').toBe(403)
  expect(await statusOf({ origin: 'null' }), 'a sandboxed page').toBe(403)
  expect(await statusOf({ origin: own }), 'the same site').toBe(200)
  expect(await statusOf({}), 'a script').toBe(200)
  expect(await statusOf({ origin: 'http://proxy.example', ...OWN }), 'the console behind a proxy').toBe(200)
})

test.runIf(hasHaproxy && chromiumPath() !== undefined)(
  'the console opens behind a proxy that adds a token',
  async () => {
    const rule = `http-request set-header Authorization "Bearer ${await provider.accessToken()}"`
    const proxy = await startHttpProxy(Number(new URL(base).port), [rule])
    onTestFinished(proxy.stop)
    const visited = await visit(`http://127.0.0.1:${proxy.port}/`)
    onTestFinished(() => visited.close())
    await visited.page.goto(`http://127.0.0.1:${proxy.port}/`)
    await visited.page.locator('summary', { hasText: 'ann' }).click()
    await visited.page.getByText('Signed in by a proxy').waitFor()
    expect(await visited.page.getByRole('button', { name: 'Sign out' }).count()).toBe(0)
    expect(visited.complaints).toEqual([])
  },
)

test('a code without the cookie of its browser is worth nothing', async () => {
  const answer = await signIn({ keepsCookie: false })
  expect([answer.headers.get('location'), answer.headers.get('set-cookie')]).toEqual(['../../?sign-in=late', null])
  expect(provider.asked).toEqual(['GET /authorize'])
})

test('a session goes on with the next token, which is asked for once', async () => {
  provider.tokenSeconds = 20
  const cookie = cookieOf(await signIn())
  provider.tokenSeconds = 600
  const asked = Array.from({ length: 5 }, () => fetch(`${base}api/whoami`, { headers: { ...OWN, cookie } }))
  const answers = await Promise.all(asked)
  expect(answers.map(({ status }) => status)).toEqual([200, 200, 200, 200, 200])
  const next = await fetch(`${base}api/whoami`, { headers: { ...OWN, cookie: cookieOf(answers[0] as Response) } })
  expect([next.status, next.headers.get('set-cookie')]).toEqual([200, null])
  expect(provider.asked.filter((line) => line.endsWith('refresh_token'))).toHaveLength(1)
})

test.each(['single-page', 'web'])(
  'a %s application of Entra ID signs in and refreshes its token',
  async (registration) => {
    Object.assign(provider, { registration, tokenSeconds: 20 })
    await signIn()
    provider.asked.splice(0)
    const cookie = cookieOf(await signIn())
    provider.tokenSeconds = 600
    const answer = await fetch(`${base}api/whoami`, { headers: { ...OWN, cookie } })
    expect([answer.status, cookieOf(answer) !== '']).toEqual([200, true])
    expect(provider.asked).toEqual(['GET /authorize', 'POST /token authorization_code', 'POST /token refresh_token'])
  },
)

test.each<[string, Partial<TestIdentityProvider>, string]>([
  ['the provider refuses', { refusal: 'access_denied' }, 'denied'],
  ['whose token has no tag', { scope: 'rabbitmq.read:*/*' }, 'rights'],
  ['whose token has ended', { tokenSeconds: -5 }, 'refused'],
])('whom %s is told so, and has no session', async (_, wish, problem) => {
  Object.assign(provider, wish)
  const answer = await signIn()
  expect(answer.headers.get('location')).toBe(`../../?sign-in=${problem}#/queues`)
  expect(answer.headers.get('set-cookie')).toBeNull()
  await expect.poll(() => readFileSync(cluster.node(1).logFile, 'utf8')).toContain('single sign-on failed')
})

test.runIf(chromiumPath() !== undefined)('in a browser: one click in, and out again on both sides', async () => {
  const { page, close } = await visit(base)
  await page.goto(`${base}#/queues`)
  await page.getByRole('button', { name: 'Sign in with' }).click()
  await page.getByRole('heading', { name: 'Queues' }).waitFor()
  expect(page.url()).toBe(`${base}#/queues`)
  await page.getByText('ann', { exact: true }).first().click()
  await page.getByRole('button', { name: 'Sign out' }).click()
  await page.getByRole('button', { name: 'Sign in with' }).waitFor()
  expect(await page.getByLabel('Password').count()).toBe(0)
  expect(provider.asked).toEqual(['GET /authorize', 'POST /token authorization_code', 'GET /goodbye'])
  await close()
})
