// The console's files and its sign-in, as a browser sees them on the nodes of one cluster.

import { type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

const OWN = { 'x-warren-console': '1' }
let cluster: ProcessCluster
const ports: number[] = []
beforeAll(async () => {
  cluster = await startCluster(2, { joined: true, flags: ['--http-host', '127.0.0.1', '--http-port', '0'] })
  for (const node of cluster.nodes) {
    const status = await node.mustCtl('status', '--formatter', 'json')
    const { listeners } = JSON.parse(status) as { listeners: readonly { protocol: string; port: number }[] }
    ports.push(listeners.find(({ protocol }) => protocol === 'http')?.port ?? 0)
  }
})
afterAll(() => cluster.close())

type Asked = {
  readonly method?: string
  readonly headers?: Record<string, string>
  readonly body?: unknown
  readonly node?: number
}
const ask = (path: string, { method = 'GET', headers = {}, body, node = 0 }: Asked = {}) =>
  fetch(`http://127.0.0.1:${ports[node]}${path}`, {
    method,
    headers,
    redirect: 'manual',
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })

async function signIn(username: string, password: string): Promise<string> {
  const answer = await ask('/api/session', { method: 'POST', headers: OWN, body: { username, password } })
  expect(answer.status).toBe(200)
  return answer.headers.get('set-cookie') ?? ''
}

test('the page allows nothing from elsewhere, and its parts may be kept for ever', async () => {
  const page = await ask('/')
  const policy = page.headers.get('content-security-policy') ?? ''
  expect(policy).toContain("default-src 'none'")
  expect(policy).not.toContain('unsafe')
  expect(page.headers.get('cache-control')).toBe('no-cache')
  const html = await page.text()
  const parts = [...html.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, name]) => name ?? '')
  expect(parts.length).toBeGreaterThan(3)
  for (const part of parts.filter((name) => !name.startsWith('api/'))) {
    const file = await ask(`/${part}`)
    expect([part, file.status]).toEqual([part, 200])
    expect(file.headers.get('cache-control')).toContain('immutable')
    expect(file.headers.get('x-content-type-options')).toBe('nosniff')
  }
})

test('a session holds on every node, and no script can read it', async () => {
  const cookie = await signIn('guest', 'guest')
  expect(cookie).toMatch(/^warren-[0-9a-f]{12}=[^;]+; Path=\/; Max-Age=28[78]\d\d; HttpOnly; SameSite=Strict$/)
  const pair = cookie.split(';')[0] ?? ''
  expect(Buffer.from(pair.split('=')[1]?.split('.')[0] ?? '', 'base64url').toString()).toBe('guest')
  for (const node of [0, 1]) {
    const answer = await ask('/api/whoami', { node, headers: { ...OWN, cookie: pair } })
    expect(await answer.json()).toEqual({ name: 'guest', tags: ['administrator'] })
  }
  const changed = await ask('/api/whoami', { headers: { ...OWN, cookie: pair.replace('.', '.9') } })
  expect(changed.status).toBe(401)
})

test('who is signed in changes things with the rights of any client, and only from the console', async () => {
  const cookie = (await signIn('guest', 'guest')).split(';')[0] ?? ''
  const declare = (headers: Record<string, string>) =>
    ask('/api/queues/%2F/by-session', { method: 'PUT', headers: { cookie, ...headers }, body: { durable: true } })
  expect((await declare({})).status).toBe(403)
  expect((await declare(OWN)).status).toBe(201)
  expect((await ask('/api/queues/%2F/amq.own', { method: 'PUT', headers: { cookie, ...OWN } })).status).toBe(401)
})

test('the console is refused without a challenge, programs with one', async () => {
  const refused = await ask('/api/whoami', { headers: OWN })
  expect([refused.status, refused.headers.get('www-authenticate')]).toEqual([401, null])
  expect((await ask('/api/whoami')).headers.get('www-authenticate')).toContain('Basic')
  expect(await (await ask('/api/session', { headers: OWN })).json()).toBeNull()
})

test('a session ends with another password, and with the user', async () => {
  const node = cluster.node(1)
  await node.mustCtl('add_user', 'anna', 'first')
  await node.mustCtl('set_user_tags', 'anna', 'management')
  const status = async (cookie: string) => (await ask('/api/whoami', { headers: { ...OWN, cookie } })).status
  const cookie = (await signIn('anna', 'first')).split(';')[0] ?? ''
  expect(await status(cookie)).toBe(200)
  await node.mustCtl('change_password', 'anna', 'second')
  expect(await status(cookie)).toBe(401)
  const next = (await signIn('anna', 'second')).split(';')[0] ?? ''
  await node.mustCtl('delete_user', 'anna')
  expect(await status(next)).toBe(401)
})

test('a rotation keeps the old password and its sessions valid until the overlap ends', async () => {
  const basic = (login: string) => ({ authorization: `Basic ${btoa(login)}` })
  const api = (method: string, path: string, body?: unknown) =>
    ask(`/api${path}`, { method, body, headers: basic('guest:guest') })
  const session = async (password: string) => ({ ...OWN, cookie: (await signIn('rota', password)).split(';')[0] })
  const statuses = (callers) =>
    Promise.all(callers.map(async (headers) => (await ask('/api/whoami', { headers, node: 1 })).status))
  await api('PUT', '/users/rota', { password: 'first', tags: 'management' })
  const earlier = await session('first')
  const rotation = { password: 'second', tags: 'management', keep_old_for: '1h' }
  expect((await api('PUT', '/users/rota', { ...rotation, keep_old_for: 60 })).status).toBe(400)
  expect((await api('PUT', '/users/rota', rotation)).status).toBe(204)
  const withOld = [earlier, await session('first'), basic('rota:first')]
  const withNew = [await session('second'), basic('rota:second')]

  const definitions = await (await api('GET', '/definitions')).json()
  const exported = definitions.users.find(({ name }) => name === 'rota')
  expect(Object.keys(exported)).toEqual(['name', 'password_hash', 'hashing_algorithm', 'tags', 'limits'])
  expect((await api('POST', '/definitions', definitions)).ok).toBe(true)
  const { old_password_expires_at: expiresAtMs } = await (await api('GET', '/users/rota')).json()
  expect(expiresAtMs, 'the import has kept the overlap').toBeGreaterThan(Date.now())
  const plain = await api('PUT', '/dry-run/users/rota', { password: 'second', tags: 'management' })
  expect((await plain.json()).access).toMatchObject([{ user: 'rota', loses: 'the old password' }])
  expect(await statuses([...withOld, ...withNew])).toEqual([200, 200, 200, 200, 200])

  expect((await api('DELETE', '/users/nobody/old-password')).status).toBe(404)
  expect((await api('DELETE', '/users/rota/old-password')).status).toBe(204)
  expect(await statuses(withOld)).toEqual([401, 401, 401])
  expect(await statuses(withNew)).toEqual([200, 200])
})

test('a page of another version finds a script that loads it again, and answers tell which version the node has', async () => {
  const missing = await ask('/console-0123456789.js')
  expect([missing.status, missing.headers.get('cache-control')]).toEqual([200, 'no-cache'])
  expect(await missing.text()).toContain('location.reload()')
  const script = /src="([^"]+)"/.exec(await (await ask('/')).text())?.[1]
  expect((await ask('/api/session', { headers: OWN })).headers.get('x-warren-console')).toBe(script)
  expect((await ask('/api/overview')).headers.get('x-warren-console')).toBeNull()
})
