// RabbitMQ's options of the HTTP listeners, as clients see them.
import { once } from 'node:events'
import { apiClient } from '@warren/testkit/http'
import { freePort } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'
import { WebSocket } from 'ws'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

async function start(settings) {
  const broker = await startBroker({ http: true, settings })
  onTestFinished(() => broker.stop())
  const headers = { authorization: `Basic ${btoa('guest:guest')}` }
  const call = (method, path, body) => fetch(`${new URL(broker.httpUrl).origin}/api${path}`, { method, headers, body })
  return { call, api: apiClient(broker) }
}

test.each([
  ['tcp.compress', true, 'GET', 'content-encoding', 'gzip'],
  ['tcp.compress', false, 'GET', 'content-encoding', null],
  ['tcp.max_keepalive', 1, 'GET', 'connection', 'close'],
  ['tcp.request_timeout', 7000, 'GET', 'keep-alive', 'timeout=7'],
  ['http.hide_allow_header', false, 'OPTIONS', 'allow', expect.stringContaining('GET')],
  ['http.hide_allow_header', true, 'OPTIONS', 'allow', null],
  ['http.hide_allow_header', true, 'DELETE', 'allow', expect.stringContaining('GET')],
])('management.%s = %s decides, for %s, the header %s', async (key, value, method, header, expected) => {
  const { call } = await start({ [`management.${key}`]: value })
  expect((await call(method, '/overview')).headers.get(header)).toEqual(expected)
})

test('require_json_extension refuses the upload of a file with another extension', async () => {
  const { call } = await start({ 'management.definitions.require_json_extension': true })
  for (const [name, status] of Object.entries({ 'a.JSON': 204, 'a.json.txt': 400 })) {
    const form = new FormData()
    form.set('file', new Blob(['{"queues":[]}']), name)
    expect((await call('POST', '/definitions', form)).status, name).toBe(status)
  }
})

test('a WebSocket listener sends its HSTS policy, and takes a limit of 0 as no limit', async () => {
  const port = await freePort()
  await start({
    'web_stomp.tcp.port': port,
    'web_stomp.hsts.policy': 'max-age=9',
    'web_stomp.cowboy_opts.max_headers': 0,
  })
  const socket = new WebSocket(`ws://127.0.0.1:${port}/ws`)
  const [[{ headers }]] = await Promise.all([once(socket, 'upgrade'), once(socket, 'open')])
  socket.terminate()
  expect(headers['strict-transport-security']).toBe('max-age=9')
})

test('only a node in the standard operating mode runs shovels', async () => {
  const [off, on] = [await start({ 'shovel.operating_mode': 'library' }), await start({})]
  const value = { 'src-uri': 'amqp://', 'src-queue': 'from', 'dest-uri': 'amqp://', 'dest-queue': 'to' }
  for (const { api } of [off, on]) await api('PUT', '/parameters/shovel/%2F/mover', { value })
  await expect.poll(async () => (await on.api('GET', '/queues')).json, { timeout: 30_000 }).toHaveLength(2)
  expect((await off.api('GET', '/queues')).json).toEqual([])
})
