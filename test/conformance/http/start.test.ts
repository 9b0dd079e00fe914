// What a node does about HTTP when it starts, and what it does not let clients do to it.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort, type LocalNode, localNodes, until } from '@warren/testkit/nodes'
import { beforeEach, expect, onTestFinished, test } from 'vitest'

const LIMIT = 2_000_000
const READERS = 2
/** Several times the idle timeout of that node: it counts from the last octet that the system took. */
const STALLED_MS = 10_000
/** Asked for by each slow reader, 2.8 MB each: more than the system holds for one that reads nothing. */
const ANSWERS = 10
let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'warren-start-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  return () => rmSync(folder, { recursive: true, force: true })
})

/** Started, and perhaps ended already; `lines` are its configuration. */
async function startNode(port: number, ...lines: readonly string[]): Promise<LocalNode> {
  writeFileSync(join(folder, 'node.conf'), lines.map((line) => `${line}\n`).join(''))
  const flags = ['--http-host', '127.0.0.1', '--http-port', String(port), '--config', join(folder, 'node.conf')]
  const [node] = await localNodes(1, folder, flags)
  if (node === undefined) throw new Error('one node was asked for')
  onTestFinished(() => node.kill())
  node.start()
  return node
}

const ask = (port: number, path: string, login = 'guest:guest', init: RequestInit = {}) =>
  fetch(`http://127.0.0.1:${port}/api${path}`, {
    ...init,
    headers: { authorization: `Basic ${Buffer.from(login).toString('base64')}` },
  })

test('definitions that the configuration names are there from the first start, and guest is not', async () => {
  const file = join(folder, 'definitions.json')
  // RabbitMQ, Passwords: test12 with the salt 908D C60A.
  const ann = { name: 'ann', password_hash: 'kI3GCqW5JLMJa4iX1lo7X4D6XbYqlLgxIs30+P6tENUV2POR', tags: 'administrator' }
  const queues = [{ name: 'q', vhost: 'v', durable: true, auto_delete: false, arguments: {} }]
  const permissions = [{ user: 'ann', vhost: 'v', configure: '.*', write: '.*', read: '.*' }]
  writeFileSync(file, JSON.stringify({ users: [ann], vhosts: [{ name: 'v' }], permissions, queues }))
  const port = await freePort()
  const node = await startNode(port, `load_definitions = ${file}`)
  await node.ready()
  await until('the definitions are there', async () => (await ask(port, '/queues/v/q', 'ann:test12')).status === 200)
  await until('guest is gone', async () => (await ask(port, '/whoami')).status === 401)
  await node.stop()
  node.start()
  await node.ready()
  expect((await ask(port, '/queues/v/q', 'ann:test12')).status).toBe(200)
})

test('a port that was named and is in use refuses the start, with the way out', async () => {
  const port = await freePort()
  const other = createServer().listen(port, '127.0.0.1')
  onTestFinished(() => void other.close())
  const node = await startNode(port)
  expect(await node.exited()).not.toBe(0)
  expect(node.logTail()).toMatch(/port \d+ of the HTTP API cannot be opened: .*EADDRINUSE.*--http-port/)
})

test('neither a body without end nor a reader that reads nothing holds anybody up', async () => {
  const port = await freePort()
  const node = await startNode(port, `management.http.max_body_size = ${LIMIT}`, 'management.tcp.idle_timeout = 2000')
  await node.ready()
  const bindings = Array.from({ length: 8_000 }, (_, i) => ({
    source: 'amq.topic',
    vhost: '/',
    destination: 'q',
    destination_type: 'queue',
    arguments: {},
    routing_key: `key.${i}.${'x'.repeat(100)}`,
  }))
  const queues = [{ name: 'q', vhost: '/', durable: true, auto_delete: false, arguments: {} }]
  const definitions = JSON.stringify({ queues, bindings })
  expect((await ask(port, '/definitions', undefined, { method: 'POST', body: definitions })).status).toBe(204)
  expect((await fetch(`http://127.0.0.1:${port}//`)).status).toBe(400) // No address at all.
  const tooLarge = { method: 'POST', body: 'x'.repeat(LIMIT + 1) }
  const refused = await ask(port, '/definitions', undefined, tooLarge).then(
    ({ status }) => status,
    () => 'closed',
  )
  expect([413, 'closed']).toContain(refused)

  const authorization = `Basic ${Buffer.from('guest:guest').toString('base64')}`
  const answerBytes = (await (await ask(port, '/bindings')).text()).length
  const readers = Array.from({ length: READERS }, () => connect({ port, host: '127.0.0.1' }))
  const gone = new Set<unknown>()
  let bytes = 0
  const wish = `GET /api/bindings HTTP/1.1\r\nhost: x\r\nauthorization: ${authorization}\r\n\r\n`
  for (const reader of readers) {
    reader.on('error', () => undefined)
    reader.on('close', () => gone.add(reader))
    reader.pause()
    reader.write(wish.repeat(ANSWERS))
  }
  for (let i = 0; i < 10; i += 1) expect((await ask(port, '/queues?page=1')).status).toBe(200)
  await sleep(STALLED_MS)
  for (const reader of readers) {
    reader.on('data', (part) => {
      bytes += part.length
    })
    reader.resume()
  }
  await until('they have noticed', () => gone.size === readers.length)
  expect(bytes).toBeGreaterThan(answerBytes) // They were served until then.
  expect(bytes).toBeLessThan(answerBytes * ANSWERS * readers.length)
})
