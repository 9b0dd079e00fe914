// The record of logins and changes: who, from where, what.
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

let folder = ''
let cluster: ProcessCluster
let httpPort = 0

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'warren-audit-'))
  httpPort = await freePort()
  writeFileSync(join(folder, 'node.conf'), `log.audit.dir = ${join(folder, 'audit')}\n`)
  const flags = ['--config', join(folder, 'node.conf'), '--http-port', String(httpPort), '--http-host', '127.0.0.1']
  cluster = await startCluster(1, { joined: false, flags })
})
afterAll(async () => {
  await cluster?.close()
  rmSync(folder, { recursive: true, force: true })
})

const text = (): string => {
  const directory = join(folder, 'audit')
  if (!existsSync(directory)) return ''
  return readdirSync(directory)
    .map((name) => readFileSync(join(directory, name), 'utf8'))
    .join('')
}

test('logins and changes leave a line each, reading leaves none, and no secret is in them', async () => {
  const { uri, options } = cluster.node(1)
  await (await connect(uri)).close()
  await expect(connect(uri.replace('guest:guest', 'guest:wrongpass'))).rejects.toThrow('ACCESS_REFUSED')
  await cluster.node(1).mustCtl('add_user', 'ann', 'hushhush')
  await cluster.node(1).mustCtl('list_users')
  await cluster.node(1).ctl('delete_user', 'nobody')
  const ask = (path: string, method: string, login: string): Promise<Response> =>
    fetch(`http://127.0.0.1:${httpPort}/api${path}`, {
      method,
      headers: { authorization: `Basic ${Buffer.from(login).toString('base64')}` },
      ...(method === 'PUT' ? { body: '{"password":"hushhush","tags":""}' } : {}),
    })
  await ask('/users/bob', 'PUT', 'guest:guest')
  await ask('/overview', 'GET', 'guest:guest')
  await ask('/users/bob', 'DELETE', 'guest:wrongpass')
  await until('all are written', () => text().includes('"DELETE"'))
  const all = text()
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Record<string, unknown>)
  const lines = all.filter(({ event }) => event !== 'change')
  expect(all.filter(({ event }) => event === 'change')).toMatchObject([
    { action: 'create', kind: 'user', name: 'ann', outcome: 'ok', user: 'rmq-cli', client: 'add_user' },
    { action: 'delete', kind: 'user', name: 'nobody', outcome: 'refused', user: 'rmq-cli' },
    { action: 'create', kind: 'user', name: 'bob', outcome: 'ok', user: 'guest', address: '127.0.0.1' },
  ])
  const peer = expect.stringMatching(/^127\.0\.0\.1:\d+$/)
  const refused = { outcome: 'refused', reason: expect.stringContaining("user 'guest' - invalid credentials") }
  expect(lines.map(({ time: _, node: __, client: ___, ...fact }) => fact)).toEqual([
    { event: 'login', outcome: 'ok', user: 'guest', peer, protocol: 'amqp', mechanism: 'PLAIN' },
    { event: 'login', ...refused, user: 'guest', peer, protocol: 'amqp', mechanism: 'PLAIN' },
    { event: 'command', outcome: 'ok', command: 'add_user', arguments: ['ann'], vhost: '/' },
    {
      event: 'command',
      outcome: 'refused',
      reason: expect.any(String),
      command: 'delete_user',
      arguments: ['nobody'],
      vhost: '/',
    },
    {
      event: 'request',
      outcome: 'ok',
      user: 'guest',
      peer: '127.0.0.1',
      method: 'PUT',
      path: '/api/users/bob',
      status: 201,
    },
    { event: 'login', ...refused, user: 'guest', peer: '127.0.0.1', protocol: 'http', mechanism: 'Basic' },
    {
      event: 'request',
      outcome: 'refused',
      user: '',
      peer: '127.0.0.1',
      method: 'DELETE',
      path: '/api/users/bob',
      status: 401,
    },
  ])
  expect(lines[0]).toMatchObject({ node: options.name, time: expect.stringMatching(/^\d{4}-.*Z$/) })
  expect(text()).not.toMatch(/hush|wrongpass/)
  const [file = ''] = readdirSync(join(folder, 'audit'))
  expect(statSync(join(folder, 'audit', file)).mode & 0o777).toBe(0o600)
})

test('a mistyped command leaves no secret in the audit log, and SIGTERM loses no line', async () => {
  const node = cluster.node(1)
  await node.ctl('migrate', 'http://admin:hushhush@127.0.0.1:1')
  await node.ctl('migrate', 'admin:hushhush@127.0.0.1:1', 'plan')
  await node.ctl('set_parameter', 'shovel', '{"src-uri":"amqp://a:hushhush@127.0.0.1:1"}', 'name')
  const authorization = `Basic ${btoa('guest:guest')}`
  await fetch(`http://127.0.0.1:${httpPort}/api/queues/%2F/last`, {
    method: 'PUT',
    headers: { authorization },
    body: '{}',
  })
  await node.stop()
  expect(text()).toContain('/api/queues/%2F/last')
  expect(text()).toContain('"command":"set_parameter","arguments":["shovel","..."]')
  expect(text() + readFileSync(node.logFile, 'utf8')).not.toContain('hush')
})
