// Transactional messages on three real nodes: the manual's example with a killed producer, each protocol, and operators.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createConnection } from 'node:net'
import { join, resolve } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { open } from '@warren/testkit/clients'
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { until } from '@warren/testkit/nodes'
import type { ChannelModel, ConfirmChannel } from 'amqplib'
import rhea from 'rhea'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

const ROOT = resolve(import.meta.dirname, '../..')
const PAGE = readFileSync(join(ROOT, 'packages/docs/transactional-messages.md'), 'utf8')
const EXAMPLE = /```js\n(.*?)```/s.exec(PAGE)[1]

let cluster: ApiCluster
let connection: ChannelModel
let channel: ConfirmChannel

beforeAll(async () => {
  cluster = await startApiCluster(3, ['--metrics-port', '0'], ['stomp'])
  connection = await open(cluster.node(1).uri)
  channel = await connection.createConfirmChannel()
})
afterAll(async () => {
  await connection.close()
  await cluster.close()
})

async function api(number: number, method: string, path: string, body?: object) {
  const response = await fetch(`http://127.0.0.1:${cluster.httpPort(number)}/${path}`, {
    method,
    headers: { authorization: `Basic ${btoa('guest:guest')}` },
    body: body && JSON.stringify(body),
  })
  const text = await response.text()
  return { status: response.status, text, json: text.startsWith('{') ? JSON.parse(text) : undefined }
}

async function drain(exchange: string, queue: string): Promise<string[]> {
  await until('all transactions have ended', async () => {
    const { json } = await api(2, 'GET', `api/exchanges/%2F/${exchange}/transactions`)
    return json.pending === 0 && json.backlog === 0
  })
  const bodies = []
  for (;;) {
    const message = await channel.get(queue, { noAck: true })
    if (message === false) return bodies.sort()
    bodies.push(message.content.toString())
  }
}

async function declare(name: string, settings = {}): Promise<void> {
  const table = { 'x-transactional-type': 'fanout', 'x-check-queue': 'unread', ...settings }
  await channel.assertExchange(name, 'x-transactional', { arguments: table })
  await channel.assertQueue(name, { arguments: { 'x-queue-type': 'quorum' } })
  await channel.bindQueue(name, name, '')
}

test("the manual's example keeps database and queue in agreement wherever its producer is killed", async () => {
  const database = join(cluster.folder, 'shop.db')
  const start = (source: string, node: number, ...args: string[]) => {
    const env = { ...process.env, DATABASE: database, AMQP_URL: cluster.node(node).uri }
    return spawn(process.execPath, ['--input-type=module', '-e', source, 'orders.mjs', ...args], {
      cwd: ROOT,
      env,
      stdio: 'ignore',
    })
  }
  const body = /async function placeOrder\(item\) \{\n(.*?)\n\}/s.exec(EXAMPLE)[1]
  const steps = body.split('\n')
  const inserting = (at: number, line: string) => EXAMPLE.replace(body, steps.toSpliced(at, 0, line).join('\n'))
  expect(await once(start(EXAMPLE, 1, 'order', 'complete'), 'exit')).toEqual([0, null])
  for (let at = 1; at <= steps.length; at += 1) {
    const killed = start(inserting(at, "process.kill(process.pid, 'SIGKILL')"), 1 + (at % 3), 'order', `step ${at}`)
    expect(await once(killed, 'exit')).toEqual([null, 'SIGKILL'])
  }
  const checker = start(EXAMPLE, 3, 'check')
  onTestFinished(async () => {
    if (checker.kill()) await once(checker, 'exit')
  })
  const awaitCheck = `while (!db.prepare('SELECT 1 FROM outcomes WHERE id = ?').get(id)) await new Promise((go) => setTimeout(go, 50))`
  expect(await once(start(inserting(2, awaitCheck), 2, 'order', 'too slow'), 'exit')).toEqual([1, null])

  const shipped = await drain('orders', 'shipping')
  const db = new DatabaseSync(database, { timeout: 10_000 })
  const ordered = db
    .prepare('SELECT item FROM orders ORDER BY item')
    .all()
    .map(({ item }) => item)
  db.close()
  expect(shipped).toEqual(ordered)
  expect(ordered).toEqual(['complete', 'step 6', 'step 7'])
})

test('STOMP, AMQP 1.0 and HTTP prepare and decide through any node', async () => {
  await declare('mixed')
  const socket = createConnection({ host: '127.0.0.1', port: cluster.node(2).port('stomp') })
  let received = ''
  socket.on('data', (data) => (received += data))
  socket.write('CONNECT\naccept-version:1.2\nhost:/\nlogin:guest\npasscode:guest\n\n\0')
  const stomp = async (headers: string, body: string) => {
    received = ''
    socket.write(`SEND\ndestination:/exchange/mixed/k\nreceipt:r\n${headers}\n\n${body}\0`)
    await until('the frame is answered', () => /RECEIPT|ERROR/.test(received))
    return received
  }
  const port = cluster.node(3).options.amqpPort
  const link = rhea
    .create_container()
    .connect({ host: '127.0.0.1', port, username: 'guest', password: 'guest', reconnect: false })
  const sender = link.open_sender('/exchanges/mixed/k')
  await once(sender, 'sendable')
  const amqp10 = async (properties: object, body: string) => {
    sender.send({ application_properties: properties, body: rhea.message.data_section(Buffer.from(body)) })
    await once(sender, 'accepted')
  }
  const http = (headers: object, payload: string) =>
    api(2, 'POST', 'api/exchanges/%2F/mixed/publish', {
      routing_key: 'k',
      payload,
      payload_encoding: 'string',
      properties: { headers },
    })

  expect(await stomp('x-transaction-id:s', 'stomp')).toContain('RECEIPT')
  await amqp10({ 'x-transaction-id': 'a' }, 'amqp10')
  await http({ 'x-transaction-id': 'h' }, 'http')
  expect((await channel.checkQueue('mixed')).messageCount).toBe(0)
  expect(await stomp('x-transaction-id:h\nx-transaction-outcome:commit', '')).toContain('RECEIPT')
  await amqp10({ 'x-transaction-id': 's', 'x-transaction-outcome': 'commit' }, '')
  await http({ 'x-transaction-id': 'a', 'x-transaction-outcome': 'commit' }, '')
  expect(await drain('mixed', 'mixed')).toEqual(['amqp10', 'http', 'stomp'])
  expect((await http({}, 'x')).text).toContain('x-transaction-id')
  expect(await stomp('priority:1', 'x')).toContain('x-transaction-id')
  socket.destroy()
  link.close()
  await once(link, 'connection_close')
})

test('operators list, inspect and decide transactions, and see an old one in metrics and findings', async () => {
  await declare('manual', { 'x-check-after': 1, 'x-check-interval': 1 })
  for (const id of ['a', 'a', 'b', 'c/d'])
    channel.publish('manual', '', Buffer.from(id), { headers: { 'x-transaction-id': id } })
  await channel.waitForConfirms()
  const path = 'api/exchanges/%2F/manual/transactions'
  expect(await cluster.node(2).mustCtl('list_transactions', 'manual', '--count', '2', 'id', 'messages')).toMatch(
    /a\t2\nb\t1/,
  )
  expect((await api(3, 'GET', `${path}/c%2Fd`)).json).toMatchObject({ state: 'pending', items: [{ payload: 'c/d' }] })
  await until('the finding appears', async () =>
    (await api(1, 'GET', 'api/attention')).text.includes('old_transaction'),
  )
  const { listeners } = (await api(1, 'GET', 'api/overview')).json
  const ports = listeners.filter(({ protocol }) => protocol === 'http/prometheus').map(({ port }) => port)
  const metrics = await Promise.all(ports.map(async (port) => (await fetch(`http://127.0.0.1:${port}/metrics`)).text()))
  expect(metrics.join('')).toMatch(/^rabbitmq_transactions_pending\S* 3$/m)
  const definitions = (await api(1, 'GET', 'api/definitions')).text
  expect([definitions.includes('x-transactional'), definitions.includes('amq.transactions.')]).toEqual([true, false])

  await cluster.node(3).mustCtl('commit_transaction', 'manual', 'a')
  expect((await api(1, 'POST', `${path}/b`, { outcome: 'rollback' })).status).toBe(204)
  expect((await api(2, 'POST', `${path}/c%2Fd`, { outcome: 'commit' })).status).toBe(204)
  for (const node of [1, 2]) {
    expect((await api(node, 'POST', `${path}/b`, { outcome: 'commit' })).text).toContain('already decided: rollback')
    expect((await api(node, 'POST', `${path}/unknown`, { outcome: 'commit' })).status).toBe(404)
  }
  expect(await cluster.node(1).mustCtl('show_transaction', 'manual', 'b')).toContain('rollback')
  expect(await drain('manual', 'manual')).toEqual(['a', 'a', 'c/d'])
})
