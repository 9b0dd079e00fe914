// What browsers, proxies and logs need of the HTTP API: other origins, a path in front, pages, and a line for each request.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

const LOGIN = { authorization: `Basic ${Buffer.from('guest:guest').toString('base64')}` }
const CONSOLE = 'https://console.example:8443'

let cluster: ProcessCluster
let folder = ''
let port = 0
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'warren-browsers-'))
  port = await freePort()
  const settings = {
    path_prefix: '/rabbit',
    http_log_dir: join(folder, 'http'),
    'cors.allow_origins.1': CONSOLE,
    'cors.max_age': 600,
    disable_stats: true,
  }
  const lines = Object.entries(settings).map(([key, value]) => `management.${key} = ${value}\n`)
  writeFileSync(join(folder, 'node.conf'), lines.join(''))
  const flags = ['--http-host', '127.0.0.1', '--http-port', String(port)]
  cluster = await startCluster(1, { joined: false, flags: [...flags, '--config', join(folder, 'node.conf')] })
})
afterAll(async () => {
  await cluster.close()
  rmSync(folder, { recursive: true, force: true })
})

const ask = (
  path: string,
  { headers = {}, method = 'GET' }: { headers?: Record<string, string>; method?: string } = {},
) => fetch(`http://127.0.0.1:${port}${path}`, { method, redirect: 'manual', headers: { ...LOGIN, ...headers } })

test('pages of origins that are named may call the API, others may not', async () => {
  const named = await ask('/rabbit/api/whoami', { headers: { origin: CONSOLE } })
  expect(named.headers.get('access-control-allow-origin')).toBe(CONSOLE)
  expect(named.headers.get('access-control-allow-credentials')).toBe('true')
  const refused = await ask('/rabbit/api/nosuch', { headers: { origin: CONSOLE } })
  expect(refused.headers.get('access-control-allow-origin')).toBe(CONSOLE) // So that the page can read what is wrong.
  const other = await ask('/rabbit/api/whoami', { headers: { origin: 'https://other.example' } })
  expect(other.headers.get('access-control-allow-origin')).toBeNull()
})

test('a browser that asks first is told methods and headers, without a login', async () => {
  const wishes = { origin: CONSOLE, 'access-control-request-method': 'PUT', authorization: '' }
  const headers = { ...wishes, 'access-control-request-headers': 'authorization,x-reason' }
  const answer = await ask('/rabbit/api/queues/%2F/q', { method: 'OPTIONS', headers })
  expect(answer.status).toBe(200)
  expect(answer.headers.get('access-control-allow-methods')?.split(', ')).toContain('PUT')
  expect(answer.headers.get('access-control-allow-headers')).toBe('authorization,x-reason')
  expect(answer.headers.get('access-control-max-age')).toBe('600')
})

test('every path has the prefix in front', async () => {
  expect((await ask('/api/whoami')).status).toBe(404)
  expect((await ask('/rabbitapi/whoami')).status).toBe(404)
  expect((await ask('/')).headers.get('location')).toBe('/rabbit/')
  expect((await ask('/rabbit/api')).headers.get('location')).toBe('/rabbit/api/index.html')
  const page = await ask('/rabbit/api/index.html')
  expect(page.headers.get('content-type')).toContain('text/html')
  expect(await page.text()).toContain('/api/queues/:vhost/:name')
  expect(await (await ask('/rabbit/api/openapi.json')).json()).toMatchObject({ servers: [{ url: '/rabbit/api' }] })
  expect((await (await ask('/rabbit/cli/rabbitmqadmin')).text()).startsWith('#!/usr/bin/env python3')).toBe(true)
})

test('lists have no numbers where statistics are switched off, unless they are asked for', async () => {
  expect((await ask('/rabbit/api/queues/%2F/q', { method: 'PUT' })).status).toBe(201)
  const listed = async (query: string) => (await ask(`/rabbit/api/queues${query}`)).json()
  expect(await listed('')).toEqual([expect.not.objectContaining({ messages: 0 })])
  expect(await listed('?disable_stats=false')).toEqual([expect.objectContaining({ messages: 0 })])
  expect(await (await ask('/rabbit/api/overview')).json()).toMatchObject({ disable_stats: true })
})

test('each request is written down, without its password', async () => {
  const secret = Buffer.from('guest:guest').toString('base64')
  await ask(`/rabbit/api/definitions?auth=${secret}&download=a.json`, { headers: { 'user-agent': 'te"st\u00e9' } })
  const log = (): string => {
    const files = readdirSync(join(folder, 'http'))
    return files.map((file) => readFileSync(join(folder, 'http', file), 'utf8')).join('')
  }
  await until('it is there', () => log().includes('/definitions'))
  const line = log()
    .split('\n')
    .find((one) => one.includes('/definitions'))
  expect(line).toMatch(
    /^127\.0\.0\.1 - guest \[\d\d\/\w{3}\/\d{4}:[\d:]{8} \+0000\] "GET \/rabbit\/api\/definitions\?auth=\.\.\.&download=a\.json HTTP\/1\.1" 200 /,
  )
  expect(line).toContain(String.raw`"te\"st?"`)
})
