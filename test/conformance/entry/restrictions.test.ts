// Settings that close parts of the HTTP API and the metrics.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { freePort, type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { SignJWT } from 'jose'
import { afterAll, beforeAll, expect, test } from 'vitest'

const SECRET = 'a shared secret for signing tokens'
const folder = new Authority() // Only its folder is used.
const ports = { http: 0, metrics: 0 }
let cluster: ProcessCluster
let bearer = ''

beforeAll(async () => {
  Object.assign(ports, { http: await freePort(), metrics: await freePort() })
  const lines = [
    'auth_backends.1 = internal',
    'auth_backends.2 = oauth2',
    'auth_oauth2.resource_server_id = rabbitmq',
    `auth_oauth2.signing_keys.k = {"kty":"MAC","value":"${SECRET}"}`,
    'management.disable_basic_auth = true',
    'management.restrictions.operator_policy_changes.disabled = true',
    'management.restrictions.quorum_queue_replica_operations.disabled = true',
    'prometheus.authentication.enabled = true',
  ]
  const file = join(folder.folder, 'node.conf')
  writeFileSync(file, lines.join('\n'))
  const listeners = Object.entries(ports).flatMap(([name, port]) => [
    `--${name}-port`,
    String(port),
    `--${name}-host`,
    '127.0.0.1',
  ])
  cluster = await startCluster(1, { joined: false, flags: ['--config', file, ...listeners] })
  const token = new SignJWT({ aud: 'rabbitmq', sub: 'ann', scope: 'rabbitmq.tag:administrator' })
  bearer = `Bearer ${await token.setProtectedHeader({ alg: 'HS256', kid: 'k' }).setExpirationTime('1h').sign(Buffer.from(SECRET))}`
})
afterAll(async () => {
  await cluster?.close()
  folder.remove()
})

const basic = (login: string): string => `Basic ${btoa(login)}`

/** Returns the status, followed by the reason of an error. */
async function api(method: string, path: string, body: string | null = null, authorization = bearer): Promise<string> {
  const headers = { 'x-warren-console': '1', ...(authorization === '' ? {} : { authorization }) }
  const response = await fetch(`http://127.0.0.1:${ports.http}/api${path}`, { method, headers, body })
  return response.ok ? String(response.status) : `${response.status} ${JSON.parse(await response.text()).reason}`
}

test('with basic auth disabled, every way of sending a password is refused and a token is accepted', async () => {
  const refusals = [
    await api('GET', '/overview', null, basic('guest:guest')),
    await api('GET', '/overview', null, ''),
    await api('GET', `/definitions?auth=${btoa('guest:guest')}`),
    await api('POST', '/session', '{"username":"guest","password":"guest"}', ''),
    await api('POST', '/login', 'username=guest&password=guest', ''),
  ]
  expect(new Set(refusals)).toEqual(new Set(['401 HTTP access denied: basic auth disabled']))
  expect(await api('GET', '/overview')).toBe('200')
})

test('operator policies and quorum queue replicas can be read but not changed', async () => {
  const policy = '{"pattern":".","definition":{"max-length":1}}'
  const policies = '405 Broker settings disallow editing of operator policies.'
  expect(await api('PUT', '/operator-policies/%2F/p', policy)).toBe(policies)
  expect(await api('PUT', '/%6Fperator-policies/%2F/p/', policy)).toBe(policies)
  expect(await api('DELETE', '/operator-policies/%2F/p')).toBe(policies)
  expect([await api('GET', '/operator-policies'), await api('PUT', '/policies/%2F/p', policy)]).toEqual(['200', '201'])
  for (const [method, path] of [
    ['POST', '%2F/q/replicas/add'],
    ['DELETE', '%2F/q/replicas/delete'],
    ['POST', 'replicas/on/n/grow'],
    ['DELETE', 'replicas/on/n/shrink'],
  ] as const) {
    expect(await api(method, `/queues/quorum/${path}`, '{}')).toBe(
      '405 Broker settings disallow quorum queue replica operations.',
    )
  }
})

test('a protected user cannot be changed or deleted', async () => {
  expect(await api('PUT', '/users/vip', '{"password":"x","tags":"protected"}')).toBe('201')
  const refusal = '400 Protected users cannot be modified via the HTTP API'
  expect(await api('PUT', '/users/vip', '{"password":"y","tags":""}')).toBe(refusal)
  expect(await api('DELETE', '/users/vip')).toBe(refusal)
  expect(await api('POST', '/users/bulk-delete', '{"users":["vip"]}')).toBe('204')
  expect(await api('GET', '/users/vip')).toBe('200')
})

test('an import changes neither a protected user nor an operator policy, but may repeat them', async () => {
  const value = { pattern: '.', definition: { 'max-length': 1 } }
  const policy = { vhost: '/', component: 'operator_policy', name: 'cap', value }
  const user = { name: 'keeper', password: 'x', tags: ['protected'] }
  const file = join(folder.folder, 'definitions.json')
  writeFileSync(file, JSON.stringify({ users: [user], parameters: [policy] }))
  await cluster.node(1).ctl('import_definitions', file)
  const vhosts = [{ name: '/' }, { name: 'untouched' }]
  const raised = { parameters: [{ ...policy, value: { ...value, definition: { 'max-length': 2 } } }] }
  for (const [change, reason] of [
    [{ users: [{ ...user, password: 'y' }] }, /^400 .*Protected users cannot be modified/],
    [{ users: [{ ...user, tags: [] }] }, /^400 .*Protected users cannot be modified/],
    [raised, /^400 .*disallow editing of operator policies/],
  ] as const) {
    const definitions = { vhosts, ...change }
    expect(await api('POST', '/definitions', JSON.stringify(definitions))).toMatch(reason)
    expect(await api('PUT', '/migration', JSON.stringify({ definitions }))).toMatch(reason)
  }
  expect(await api('POST', '/definitions/%2F', JSON.stringify(raised))).toContain('disallow editing')
  expect(await api('GET', '/vhosts/untouched')).toMatch(/^404/)
  expect(await api('POST', '/definitions', JSON.stringify({ users: [user], parameters: [policy] }))).toMatch(/^20/)
})

test('the metrics need a user with the monitoring tag', async () => {
  await api('PUT', '/users/prometheus', '{"password":"x","tags":"monitoring"}')
  await api('PUT', '/users/viewer', '{"password":"x","tags":"management"}')
  const scrape = (path: string, login?: string): Promise<Response> =>
    fetch(`http://127.0.0.1:${ports.metrics}${path}`, {
      headers: login === undefined ? {} : { authorization: basic(login) },
    })
  for (const path of ['/metrics', '/metrics/per-object', '/metrics/detailed']) {
    const logins = [undefined, 'prometheus:wrong', 'viewer:x', 'prometheus:x']
    const responses = await Promise.all(logins.map((login) => scrape(path, login)))
    expect(responses.map(({ status }) => status)).toEqual([401, 401, 401, 200])
    expect(responses[0]?.headers.get('www-authenticate')).toBe('Basic realm="RabbitMQ Prometheus"')
  }
})
