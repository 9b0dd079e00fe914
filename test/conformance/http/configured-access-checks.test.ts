// The checks of access-checks.test.ts that need an identity provider, advanced.config or a cluster. Each has a planted
// fault, so no test here may need the built console.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ApiClient, apiClient } from '@warren/testkit/http'
import { freePort, type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { TestIdentityProvider } from '@warren/testkit/services'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

const ALL = { configure: '.*', write: '.*', read: '.*' }
const CONSOLE = { 'x-warren-console': '1' }
const SCOPE = 'rabbitmq.read:*/* rabbitmq.write:*/*'

let folder: string
let provider: TestIdentityProvider
let cluster: ProcessCluster
let httpUrl: string

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'warren-test-'))
  provider = await TestIdentityProvider.open({ clientId: 'console', clientSecret: 'hush' })
  const port = await freePort()
  httpUrl = `http://127.0.0.1:${port}`
  const lines = [
    ...['auth_backends.1 = oauth2', 'auth_backends.2 = internal', 'auth_oauth2.resource_server_id = rabbitmq'],
    ...[`auth_oauth2.issuer = ${provider.address}`, 'management.oauth_enabled = true'],
    ...['management.oauth_client_id = console', 'management.oauth_client_secret = hush'],
  ]
  writeFileSync(join(folder, 'rabbitmq.conf'), lines.join('\n'))
  writeFileSync(
    join(folder, 'advanced.config'),
    `[{rabbitmq_shovel, [{shovels, [{'static-shovel', [
      {source, [{uris, ["amqp://"]}, {queue, <<"orders">>}]}, {destination, [{uris, ["amqp://"]}]}]}]}]}].`,
  )
  const flags = ['--config', join(folder, 'rabbitmq.conf'), '--http-port', String(port), '--http-host', '127.0.0.1']
  cluster = await startCluster(1, { joined: false, flags })
})
afterAll(async () => {
  await cluster?.close()
  provider?.close()
  rmSync(folder, { recursive: true })
})

const cookieOf = ({ headers }: Response): string => headers.getSetCookie()[0]?.split(';')[0] ?? ''

/** Returns the node's response to the provider's callback. */
async function signIn(scope: string): Promise<Response> {
  provider.scope = scope
  const body = JSON.stringify({ page: `${httpUrl}/` })
  const begun = await fetch(`${httpUrl}/api/session/provider`, { method: 'POST', headers: CONSOLE, body })
  const { address } = (await begun.json()) as { address: string }
  const callback = (await fetch(address, { redirect: 'manual' })).headers.get('location') ?? ''
  return fetch(callback, { redirect: 'manual', headers: { cookie: cookieOf(begun) } })
}

/** Adds the vhost `secret` and the user `monitor`, who cannot access it. */
async function addSecretVhost(admin: ApiClient): Promise<void> {
  await admin('PUT', '/vhosts/secret')
  await admin('PUT', '/permissions/secret/guest', ALL)
  await admin('PUT', '/users/monitor', { password: 'monitor', tags: 'monitoring' })
}

test('single sign-on needs a tag', async () => {
  const response = await signIn(SCOPE)
  expect([response.headers.get('location'), cookieOf(response)]).toEqual(['../../?sign-in=rights', ''])
})

test.each([{ origin: true }, { exchange: 'amq.topic' }])('a backend user cannot move to %j', async (to) => {
  await apiClient({ httpUrl })('PUT', '/queues/%2F/q', { durable: true })
  const headers = { ...CONSOLE, cookie: cookieOf(await signIn(`${SCOPE} rabbitmq.tag:management`)) }
  const body = JSON.stringify({ select: 'all', to })
  const response = await fetch(`${httpUrl}/api/queues/%2F/q/messages/move`, { method: 'POST', headers, body })
  expect([response.status, await response.text()]).toEqual([400, expect.stringContaining('authentication backend')])
})

test('a monitoring user sees neither static shovels nor those of another vhost', async () => {
  const admin = apiClient({ httpUrl })
  await addSecretVhost(admin)
  const value = { 'src-uri': 'amqp:///secret', 'src-queue': 'a', 'dest-uri': 'amqp:///secret', 'dest-queue': 'b' }
  await admin('PUT', '/parameters/shovel/secret/secret-shovel', { value })
  for (const name of ['static-shovel', 'secret-shovel'])
    await expect.poll(async () => (await admin('GET', '/shovels')).text).toContain(name)
  expect((await apiClient({ httpUrl }, 'monitor')('GET', '/shovels')).json).toEqual([])
})

test('the failure domains of /cluster name no queue of a vhost that the user cannot access', async () => {
  const broker = await startBroker({ nodes: 2, http: true, settings: { 'node.machine': 'host' } })
  onTestFinished(() => broker.stop())
  const admin = apiClient(broker)
  await addSecretVhost(admin)
  await admin('PUT', '/queues/secret/secret-queue', { durable: true, arguments: { 'x-queue-type': 'quorum' } })
  await expect.poll(async () => (await admin('GET', '/cluster')).text).toContain('secret-queue')
  const { status, text } = await apiClient(broker, 'monitor')('GET', '/cluster')
  expect([status, text]).toEqual([200, expect.not.stringContaining('secret-queue')])
})
