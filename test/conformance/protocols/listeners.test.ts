// The transports that all protocols share: WebSocket, TLS, PROXY, their limits, and the plugins that open them.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { type BrokerOptions, startBroker } from '@warren/server'
import { Authority } from '@warren/testkit/certificates'
import { apiClient } from '@warren/testkit/http'
import { portTaken, startCluster, threadSettings, until } from '@warren/testkit/nodes'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { type ClientOptions, WebSocket } from 'ws'
import { StompSocket } from './stomp-socket.ts'

const authority = new Authority()
authority.issue('server')
authority.issue('ann')
afterAll(() => authority.remove())

async function start(settings: BrokerOptions['settings'] = {}) {
  const broker = await startBroker({
    http: true,
    protocols: ['stomp', 'web-stomp', 'web-mqtt'],
    settings: { ...threadSettings(), ...settings },
  })
  const sockets: Socket[] = []
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    return broker.stop()
  })
  const api = apiClient(broker)
  const { listeners } = (await api('GET', '/overview')).json
  const port = (name: string): number => listeners.find(({ protocol }) => protocol === name).port
  const dial = (name: string): Socket => {
    sockets.push(
      connect(port(name), '127.0.0.1')
        .on('error', () => undefined)
        .resume(),
    )
    return sockets.at(-1)
  }
  const connections = async () => (await api('GET', '/connections')).json
  const addAnn = async () => {
    await api('PUT', '/users/ann', { password: 'ann', tags: '' })
    await api('PUT', '/permissions/%2F/ann', { configure: '.*', write: '.*', read: '.*' })
  }
  return { urls: broker.urls, api, port, dial, connections, addAnn }
}

async function openWebSocket(url: string, protocols: string[] = [], options: ClientOptions = {}): Promise<WebSocket> {
  const socket = new WebSocket(url, protocols, options)
  await once(socket, 'open')
  return socket
}

function closing(socket: Socket): Promise<void> {
  return until('the socket is closed', () => socket.destroyed)
}

test('the upgrade checks the path, the subprotocol and the origin', async () => {
  const { urls } = await start({ 'web_stomp.ws_path': '/stomp', 'web_stomp.allow_origins.1': 'https://app.example' })
  const outcome = async (url: string, protocols: string[], origin?: string) => {
    const socket = await openWebSocket(url, protocols, { origin }).catch((error) => error)
    socket.terminate?.()
    return socket.protocol ?? socket.message.slice(-3)
  }
  const [stomp, mqtt] = [urls['web-stomp'], urls['web-mqtt']]
  expect(await outcome(`${stomp}?token=1`, ['v10.stomp', 'v12.stomp'], 'https://app.example')).toBe('v12.stomp')
  expect(await outcome(stomp, [])).toBe('')
  expect([await outcome(`${stomp}/?token=1`, []), await outcome(`${stomp}/other`, [])]).toEqual(['', '404'])
  expect(await outcome(stomp, [], 'https://other.example')).toBe('403')
  expect(await outcome(stomp.replace('/stomp', '/ws'), [])).toBe('404')
  expect([await outcome(mqtt, ['mqttv3.1']), await outcome(mqtt, [])]).toEqual(['mqttv3.1', '400'])
  expect((await fetch(stomp.replace('ws:', 'http:'))).status).toBe(426)
})

test('guest logs in only from a local or listed origin, and not through an HTTP proxy', async () => {
  const [open, listed] = [await start(), await start({ 'web_stomp.allow_origins.1': 'https://app.example' })]
  const logIn = async ({ urls }, options: ClientOptions, login = 'guest') => {
    const client = new StompSocket(await openWebSocket(urls['web-stomp'], [], options))
    return (await client.logIn({ login, passcode: login })).command
  }
  await open.addAnn()
  for (const origin of ['http://localhost:5173', 'http://127.0.0.1', 'https://[::1]:8443'])
    expect(await logIn(open, { origin })).toBe('CONNECTED')
  for (const origin of ['https://localhost.example', 'null']) expect(await logIn(open, { origin })).toBe('ERROR')
  expect(await logIn(open, { origin: 'https://app.example' }, 'ann')).toBe('CONNECTED')
  expect(await logIn(listed, { origin: 'https://app.example' })).toBe('CONNECTED')
  expect(await logIn(listed, { headers: { 'x-forwarded-for': '192.0.2.7' } })).toBe('ERROR')
})

test('STOMP output is text unless it is not UTF-8, and MQTT refuses text', async () => {
  const { urls } = await start()
  const client = new StompSocket(await openWebSocket(urls['web-stomp']))
  await client.logIn()
  client.send('SUBSCRIBE', { id: 1, destination: 'q' })
  for (const body of ['text', '\xff'])
    expect(await client.send('SEND', { destination: 'q' }, body).next()).toMatchObject({ body })
  expect(client.binary).toEqual([false, false, true])
  const mqtt = await openWebSocket(urls['web-mqtt'], ['mqtt'])
  mqtt.send('text')
  expect((await once(mqtt, 'close'))[0]).toBe(1003)
})

test('each STOMP frame is one WebSocket message, whatever its size', async () => {
  const { urls, port } = await start({ 'stomp.max_frame_size': 16_000_000 })
  const socket = await openWebSocket(urls['web-stomp'])
  onTestFinished(() => socket.terminate())
  const messages: string[] = []
  socket.on('message', (data, isBinary) => messages.push(isBinary ? 'binary' : String(data)))
  socket.send('CONNECT\n\n\0SUBSCRIBE\ndestination:/topic/prices\nreceipt:1\n\n\0')
  await until('the client has subscribed', () => messages.length === 2)
  const bodies = [0, 1, 2, 3, 5000, 4, 300_000, 9_000_000, 5].map((count) => 'é'.repeat(Math.ceil(count / 2)))
  const publisher = await StompSocket.open(port('stomp'))
  for (const body of bodies)
    publisher.send('SEND', { destination: '/topic/prices' }, Buffer.from(body).toString('latin1'))
  await until('every frame has arrived', () => messages.length === 2 + bodies.length)
  const isWhole = (text, index) => text.startsWith('MESSAGE\n') && text.endsWith(`\n\n${bodies[index]}\0\n`)
  expect(messages.slice(2).map(isWhole)).toEqual(bodies.map(() => true))
})

test('a WebSocket without traffic is closed at the idle timeout', async () => {
  const { urls } = await start({ 'web_stomp.ws_opts.idle_timeout': 1000, handshake_timeout: 600_000 })
  const client = new StompSocket(await openWebSocket(urls['web-stomp']))
  // The test does not wait for CONNECTED, because on a busy machine the timeout can precede it.
  await client.send('CONNECT', { 'accept-version': '1.2' }).closed()
  expect(client.closeCode).toBe(1006)
})

test('WebSocket pings count as STOMP heartbeats', async () => {
  const { urls } = await start()
  const outlivesSilentClient = async () => {
    const socket = await openWebSocket(urls['web-stomp'])
    const pinging = new StompSocket(socket)
    await pinging.logIn({ 'heart-beat': '1000,0' })
    const silent = new StompSocket(await openWebSocket(urls['web-stomp']))
    await silent.logIn({ 'heart-beat': '1000,0' })
    await until('the silent client is disconnected', () => {
      socket.ping()
      return silent.isClosed
    })
    pinging.send('BEGIN', { transaction: 't', receipt: 1 })
    await until('the broker answers', () => pinging.isClosed || pinging.binary.length > 1)
    return !pinging.isClosed && (await pinging.next()).command === 'RECEIPT'
  }
  // A stall of this process stops the pings too. If pings did not count, the older connection would always close first.
  await until('the pinging client has outlived a silent one', outlivesSilentClient, 60_000)
})

test('a WebSocket message has a size limit, and a smaller one before the login', async () => {
  const { urls } = await start({ 'web_stomp.ws_opts.max_frame_size': '2MiB' })
  const client = new StompSocket(await openWebSocket(urls['web-stomp']))
  await client.logIn()
  const send = (bytes: number) => client.send('SEND', { destination: 'q', receipt: 1 }, 'x'.repeat(bytes))
  expect(await send(1_000_000).next()).toMatchObject({ command: 'RECEIPT' })
  await send(3_000_000).closed()
  expect(client.closeCode).toBe(1009)
  const early = await openWebSocket(urls['web-stomp'])
  const unauthenticated = new StompSocket(early)
  early.send(Buffer.alloc(1_000_000), { fin: false })
  await unauthenticated.closed()
  expect(unauthenticated.closeCode).toBe(1006)
})

test('a WebSocket client that does not read stops its deliveries, and then receives them all', async () => {
  const { urls, api, port } = await start()
  const [count, body] = [100, 'x'.repeat(500_000)]
  const publisher = await StompSocket.open(port('stomp'))
  for (let sent = 0; sent < count; sent += 1) publisher.send('SEND', { destination: 'q' }, body)
  await publisher.send('DISCONNECT', { receipt: 1 }).next()
  const socket = await openWebSocket(urls['web-stomp'])
  onTestFinished(() => socket.terminate())
  let bytes = 0
  socket.on('message', (data: Buffer) => (bytes += data.length)).pause()
  socket.send('CONNECT\n\n\0SUBSCRIBE\ndestination:q\n\n\0')
  const pending = async () =>
    (await api('GET', '/connections')).json.find(({ protocol }) => protocol === 'Web STOMP 1.0')?.send_pend
  await until('output is pending', async () => (await pending()) > 1_000_000)
  expect(await pending()).toBeLessThan(3_000_000)
  socket.resume()
  await until('all messages have arrived', () => bytes > count * body.length)
})

test('an unfinished upgrade counts as unauthenticated, and times out', async () => {
  const { urls, dial } = await start({ connections_without_login_per_address_max: 1 })
  const sockets = [dial('http/web-stomp'), dial('http/web-stomp')]
  for (const socket of sockets) socket.write('GET /ws HTTP/1.1\r\n')
  await until('one is refused', () => sockets.some(({ destroyed }) => destroyed))
  await expect(openWebSocket(urls['web-mqtt'], ['mqtt'])).rejects.toThrow()
  const slow = (await start({ handshake_timeout: 100 })).dial('http/web-stomp')
  slow.write('GET /ws HTTP/1.1\r\n')
  await closing(slow)
})

test('a PROXY header precedes the upgrade, and keeps a remote client from being the anonymous guest', async () => {
  const { urls, dial, connections, addAnn } = await start({
    'web_stomp.proxy_protocol': true,
    'web_stomp.use_http_auth': true,
  })
  await addAnn()
  const logIn = async (auth?: string) => {
    const createConnection = () => {
      const socket = connect(Number(new URL(urls['web-stomp']).port), '127.0.0.1')
      socket.write('PROXY TCP4 192.0.2.7 192.0.2.1 1234 5678\r\n')
      return socket
    }
    const client = new StompSocket(await openWebSocket(urls['web-stomp'], [], { createConnection, auth }))
    return (await client.logIn()).command
  }
  expect([await logIn(), await logIn('ann:wrong'), await logIn('ann:ann')]).toEqual(['ERROR', 'ERROR', 'CONNECTED'])
  expect(await connections()).toContainEqual(expect.objectContaining({ user: 'ann', peer_host: '192.0.2.7' }))
  expect(await new StompSocket(dial('stomp')).logIn()).toMatchObject({ command: 'CONNECTED' })
})

test('a client certificate logs in over TLS and over WebSocket with TLS', async () => {
  const options = (group: string) => ({
    [`${group}.certfile`]: authority.file('server'),
    [`${group}.keyfile`]: authority.file('server-key'),
    [`${group}.cacertfile`]: authority.file('ca'),
    [`${group}.verify`]: 'verify_peer',
    [`${group}.fail_if_no_peer_cert`]: true,
  })
  const { port, connections, addAnn } = await start({
    ...options('ssl_options'),
    ...options('web_stomp.ssl'),
    'stomp.listeners.ssl.default': 0,
    'web_stomp.ssl.port': 0,
    'stomp.ssl_cert_login': true,
    ssl_cert_login_from: 'common_name',
  })
  await addAnn()
  const [ca, cert, key] = ['ca', 'ann', 'ann-key'].map((name) => readFileSync(authority.file(name)))
  const url = `wss://127.0.0.1:${port('https/web-stomp')}/ws`
  await new StompSocket(connectTls({ host: '127.0.0.1', port: port('stomp/ssl'), ca, cert, key })).logIn()
  await new StompSocket(await openWebSocket(url, [], { ca, cert, key })).logIn()
  const listed = { user: 'ann', ssl: true, auth_mechanism: 'EXTERNAL' }
  expect(await connections()).toMatchObject([
    { ...listed, protocol: 'STOMP 1.2' },
    { ...listed, protocol: 'Web STOMP 1.2' },
  ])
  await expect(openWebSocket(url, [], { ca })).rejects.toThrow()
})

test("a plugin's connection limit refuses further clients until one leaves", async () => {
  const { port, dial } = await start({ 'stomp.max_connections': 1 })
  const first = await StompSocket.open(port('stomp'))
  await closing(dial('stomp'))
  await first.send('DISCONNECT').closed()
  await until('the slot is free', async () => {
    const client = new StompSocket(dial('stomp')).send('CONNECT')
    await until('the broker answers', () => client.isClosed || client.binary.length > 0)
    return !client.isClosed
  })
})

test('rabbitmq-plugins closes and opens the listeners of a running node, and stores the change', async () => {
  const cluster = await startCluster(1, { joined: false, protocols: ['stomp', 'web-stomp', 'mqtt'] })
  onTestFinished(() => cluster.close())
  const node = cluster.node(1)
  const plugins = (...args: string[]) => node.mustCtl('rabbitmq-plugins', ...args)
  const open = () => Promise.all((['stomp', 'web-stomp', 'mqtt'] as const).map((name) => portTaken(node.port(name))))
  const client = await StompSocket.open(node.port('stomp'))
  expect(await plugins('disable', 'rabbitmq_stomp')).toMatch(
    /disabled:\n {2}rabbitmq_stomp\n {2}rabbitmq_web_stomp\n.*after a restart/,
  )
  expect([(await client.next()).body, await open()]).toEqual([
    'CONNECTION_FORCED - plugin disabled\n',
    [false, false, true],
  ])
  expect(await plugins('enable', 'rabbitmq_web_stomp')).toContain('enabled:\n  rabbitmq_stomp\n  rabbitmq_web_stomp')
  expect(await open()).toEqual([true, true, true])
  expect(readFileSync(join(node.options.folder, 'enabled_plugins'), 'utf8')).toBe('[rabbitmq_web_stomp].\n')
  expect(await node.control('check_protocol_listener', ['web-stomp'])).toBeDefined()
})
