import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { BackendHarness, configOf, serve } from '../test-support/backend-harness.ts'

function backend(userPath: string): BackendHarness {
  return new BackendHarness([
    'auth_backends.1 = http',
    'auth_http.http_method = post',
    `auth_http.user_path = ${userPath}`,
  ])
}

test.each([
  [307, 'POST username=ann&password=secret'],
  [308, 'POST username=ann&password=secret'],
  [302, 'GET '],
])('a redirect with status %i is followed', async (status, expected) => {
  const requests: string[] = []
  const url = await serve((request, response) => {
    void text(request).then((body) => {
      if (request.url === '/old') response.writeHead(status, { location: '/new' })
      else requests.push(`${request.method} ${body}`)
      response.end('allow')
    })
  })
  expect([await backend(`${url}/old`).outcome('ann', 'secret'), requests]).toEqual(['ann', [expected]])
})

test('a redirect does not send the password to another host', async () => {
  const paths: (string | undefined)[] = []
  const url = await serve((request, response) => {
    paths.push(request.url)
    // The same server under another name.
    if (request.url === '/old') response.writeHead(307, { location: `${url.replace('127.0.0.1', 'localhost')}/new` })
    response.end('allow')
  })
  const harness = backend(`${url}/old`)
  expect([await harness.outcome('ann', 'secret'), paths]).toEqual([expect.stringContaining('refused'), ['/old']])
  expect(harness.logged).toEqual([expect.stringContaining('to another host')])
})

test.each([
  ['redirects in a loop', 307, { location: '/' }, '', 'more than 5 redirects'],
  ['redirects to a file', 307, { location: 'file:///allow' }, '', 'refused a redirect'],
  ['fails', 500, {}, 'allow', 'status 500'],
  ['switches protocols', 101, { connection: 'upgrade', upgrade: 'other' }, '', 'closed without a response'],
  ['sends too much', 200, {}, `allow ${'x'.repeat(70_000)}`, 'larger than 65536 bytes'],
])('a service that %s admits nobody, and the log has no credentials', async (_, status, headers, body, reason) => {
  const url = await serve((_request, response) => void response.writeHead(status, headers).end(body))
  const harness = backend(`${url.replace('//', '//node:hush1@')}/user?key=hush2`)
  expect(await harness.outcome('ann', 'hush3')).toContain('refused')
  expect(harness.logged).toEqual([expect.stringContaining(reason)])
  expect(harness.logged.join()).not.toContain('hush')
})

test('the cache backend keeps a separate authorization backend', () => {
  const cached = ['auth_cache.cached_backend.authn = http', 'auth_cache.cached_backend.authz = internal']
  expect(configOf(['auth_backends.1 = cache', ...cached]).backends).toMatchObject([
    { authn: { kind: 'http' }, authz: [{ kind: 'internal' }] },
  ])
})

test.each(['auth_http.user_path = node:hush@auth.example.org/user', 'auth_ldap.other_bind = {"cn=a", "hush"}'])(
  'the error for %s does not quote the value',
  (line) => expect(() => configOf([line])).toThrow('= <secret>'),
)

test("every request has an MQTT client's id, and a cached login does not hold for another id", async () => {
  const requests: (string | undefined)[] = []
  const url = await serve((request, response) => {
    requests.push(request.url)
    response.end(request.url?.includes('client_id=mine') ? 'allow' : 'deny')
  })
  const paths = ['user', 'vhost', 'resource', 'topic'].map((kind) => `auth_http.${kind}_path = ${url}/${kind}`)
  const harness = new BackendHarness(['auth_backends.1 = cache', 'auth_cache.cached_backend = http', ...paths])
  const { permissions } = await harness.logIn('ann', 'secret', { clientId: 'mine', vhost: 'v' })
  const allowed = () => [
    permissions.mayEnter('v'),
    permissions.mayAccess('v', 'write', 'exchange', 'x'),
    permissions.mayAccessTopic('v', 'x', 'write', 'key'),
  ]
  allowed()
  await new Promise((done) => permissions.settle(done))
  expect(allowed()).toEqual([true, true, true])
  expect(requests[0]).toBe('/user?username=ann&password=secret&vhost=v&client_id=mine')
  expect(requests.find((path) => path.startsWith('/topic'))).toContain('&variable_map.client_id=mine')
  expect(await harness.logIn('ann', 'secret', { clientId: 'other', vhost: 'v' })).toMatchObject({ kind: 'refused' })
})
