// The features of RabbitMQ 4.4 that involve real sockets or several protocols.
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type BrokerOptions, startBroker } from '@warren/server'
import { apiClient } from '@warren/testkit/http'
import { until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { connectAsync } from 'mqtt'
import { expect, onTestFinished, test } from 'vitest'
import { WebSocket } from 'ws'
import { StompSocket } from './stomp-socket.ts'

async function start(settings: BrokerOptions['settings'] = {}) {
  const broker = await startBroker({ http: true, protocols: ['mqtt', 'web-stomp', 'stream'], settings })
  onTestFinished(() => broker.stop())
  return { broker, api: apiClient(broker) }
}

async function openChannel(url: string, socketOptions = {}) {
  const connection = (await connect(url, socketOptions)).on('error', () => undefined)
  onTestFinished(() => connection.close().catch(() => undefined))
  return (await connection.createConfirmChannel()).on('error', () => undefined)
}

function socketPath(): string {
  const directory = mkdtempSync(join(tmpdir(), 'warren-unix-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return join(directory, 'amqp.sock')
}

test('a Unix domain socket replaces a stale one, accepts guest, and lists each of its connections', async () => {
  const path = socketPath()
  const killed = "require('net').createServer().listen(process.argv[1], () => process.kill(process.pid, 'SIGKILL'))"
  spawnSync(process.execPath, ['-e', killed, path])
  expect(existsSync(path), 'the stale socket').toBe(true)
  const settings = { 'listeners.tcp.local': `unix:${path}:0`, reverse_dns_lookups: true }
  const { broker, api } = await start(settings)
  await expect(startBroker({ settings })).rejects.toThrow('another process listens on it')

  const channel = await openChannel(broker.url, { path })
  await openChannel(broker.url, { path })
  await channel.assertQueue('q')
  channel.sendToQueue('q', Buffer.alloc(1_000_000))
  await channel.waitForConfirms()
  expect((await channel.get('q')).content.length).toBe(1_000_000)

  const connections = (await api('GET', '/connections')).json
  expect(connections).toMatchObject([0, 1].map(() => ({ peer_host: `unix:${path}`, peer_port: 0 })))
  const closed = once(channel, 'close')
  const { name } = (await api('GET', '/channels')).json.find(
    (one) => one.messages_unacknowledged === 1,
  ).connection_details
  expect((await api('DELETE', `/connections/${encodeURIComponent(name)}`)).status).toBe(204)
  await closed
  expect((await api('GET', '/overview')).json.listeners).toContainEqual(
    expect.objectContaining({ protocol: 'amqp', ip_address: `unix:${path}`, port: 0 }),
  )

  await broker.stop()
  expect(existsSync(path), 'after the stop').toBe(false)
})

test('a socket neither replaces a file nor creates a directory', async () => {
  const path = socketPath()
  const startAt = (at: string) => startBroker({ settings: { 'listeners.tcp.local': `unix:${at}:0` } })
  await expect(startAt(join(path, 'x'))).rejects.toThrow('no such file or directory')
  writeFileSync(path, 'data')
  await expect(startAt(path)).rejects.toThrow('is not a socket')
  expect(readFileSync(path, 'utf8')).toBe('data')
})

test('x-opt-delivery-time delays the messages of STOMP, MQTT and HTTP clients', async () => {
  const { broker, api } = await start()
  const channel = await openChannel(broker.url)
  await channel.assertQueue('reminders', { arguments: { 'x-queue-type': 'quorum' } })
  await channel.bindQueue('reminders', 'amq.topic', 'a.*')
  const arrivals = new Map<string, number>()
  await channel.consume('reminders', ({ fields }) => arrivals.set(fields.routingKey, Date.now()), { noAck: true })
  const socket = new WebSocket(broker.urls['web-stomp'])
  await once(socket, 'open')
  await new StompSocket(socket).logIn({ login: 'guest', passcode: 'guest' })
  const mqtt = await connectAsync(broker.urls.mqtt, { protocolVersion: 5, reconnectPeriod: 0 })
  onTestFinished(() => mqtt.endAsync(true))

  const dueMs = Date.now() + 2_000
  const headers = { 'x-opt-delivery-time': String(dueMs) }
  socket.send(`SEND\ndestination:/topic/a.stomp\nx-opt-delivery-time:${dueMs}\n\nm\0`)
  await mqtt.publishAsync('a/mqtt', 'm', { qos: 1, properties: { userProperties: headers } })
  const message = { routing_key: 'a.http', payload: 'm', payload_encoding: 'string', properties: { headers } }
  expect((await api('POST', '/exchanges/%2F/amq.topic/publish', message)).json).toEqual({ routed: true })

  await until('all messages have arrived', () => arrivals.size === 3)
  expect([...arrivals.keys()].sort()).toEqual(['a.http', 'a.mqtt', 'a.stomp'])
  for (const arrivedMs of arrivals.values()) expect(arrivedMs).toBeGreaterThan(dueMs - 50)
})

test('a password can be hashed without being part of a URL', async () => {
  const { broker, api } = await start()
  const { json } = await api('POST', '/auth/hash_password', { password: 'é/?' })
  await api('PUT', '/users/ann', { password_hash: json.ok, tags: '' })
  await api('PUT', '/permissions/%2F/ann', { configure: '', write: '', read: '' })
  const { hostname, port } = new URL(broker.url)
  await (await connect({ hostname, port, username: 'ann', password: 'é/?' })).close()
  for (const body of [{}, { password: 7 }]) expect((await api('POST', '/auth/hash_password', body)).status).toBe(400)
})

test('strict origin validation refuses a client without an origin', async () => {
  const origin = 'https://app.example'
  const { broker } = await start({ 'web_stomp.allow_origins.1': origin, 'web_stomp.strict_origin_validation': true })
  await expect(once(new WebSocket(broker.urls['web-stomp']), 'open')).rejects.toThrow('403')
  await once(new WebSocket(broker.urls['web-stomp'], { origin }), 'open')
})

test('a super stream can neither be created nor grown beyond the configured number of partitions', async () => {
  const { api } = await start({ 'stream.max_super_stream_partitions': 2 })
  const path = '/stream/super-streams/%2F/orders'
  expect((await api('PUT', path, { partitions: 3 })).json.reason).toContain('must not exceed 2')
  expect((await api('PUT', path, { partitions: 2 })).status).toBeLessThan(300)
  expect((await api('POST', `${path}/partitions`, { partitions: 4 })).json.reason).toContain('must not exceed 2')
})

test('a stream begins at its initial offset, and counts only its messages', async () => {
  const { broker, api } = await start()
  const channel = await openChannel(broker.url)
  const declare = (name: string, offset: number) =>
    channel.assertQueue(name, { arguments: { 'x-queue-type': 'stream', 'x-stream-initial-offset': offset } })
  await declare('ledger', 10 ** 15)
  await channel.prefetch(9)
  const offsets: number[] = []
  for (const start of ['first', 'next']) {
    const take = ({ properties }) => offsets.push(properties.headers['x-stream-offset'] - 10 ** 15)
    await channel.consume('ledger', take, { arguments: { 'x-stream-offset': start } })
  }
  for (const body of ['a', 'b']) channel.sendToQueue('ledger', Buffer.from(body))
  await until('both consumers have both messages', () => offsets.length === 4)
  expect(offsets.sort()).toEqual([0, 0, 1, 1])
  expect((await declare('ledger', 10 ** 15)).messageCount).toBe(2)
  expect((await api('GET', '/queues/%2F/ledger/stream')).json).toMatchObject({ first_offset: 10 ** 15 })
  await expect(declare('ledger', 5)).rejects.toThrow("inequivalent arg 'x-stream-initial-offset'")
})
