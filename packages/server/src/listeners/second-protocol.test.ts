/** A second protocol gets TLS, PROXY, pre-login limits, fencing, draining and listings from the listener table alone. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { AMQP_0_9_1 } from '@warren/amqp'
import { SILENT_LOG } from '@warren/kernel'
import { BACKGROUND_TIMERS, CertificateReloader } from '@warren/platform'
import type { Protocol } from '@warren/session'
import { Authority } from '@warren/testkit/certificates'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { Fence } from '../lifecycle/fence.ts'
import { ClientListeners } from './client-listeners.ts'
import { PreLoginLimiter } from './pre-login-limiter.ts'

const TRAFFIC = { receivedBytes: 0, receivedCount: 0, sentBytes: 0, sentCount: 0, sendPending: 0 }
const FACTS = {
  state: 'running',
  channelMax: 0,
  frameMax: 0,
  heartbeatSeconds: 0,
  clientProperties: [],
  ...TRAFFIC,
} as const

/** The client sends `USER PASSWORD`; the server greets, welcomes it, and gives a reason when it closes. */
const HELLO: Protocol = {
  name: 'hello',
  metricsLabel: 'hello1',
  title: 'Hello 1.0',
  accept(transport, broker) {
    const send = (text: string): void => transport.write(Buffer.from(`${text};`), () => {})
    const end = (reason: string): void => {
      send(reason)
      transport.end()
    }
    const connection = broker.connect(HELLO, transport, {
      output: { hasCapacity: () => true, isFull: () => false },
      refused: ({ kind }) => end(kind),
      holdInput() {},
      resumeInput() {},
      blocked() {},
      forceClose: end,
      tick: () => false,
      facts: () => FACTS,
    })
    send('hello')
    return {
      receive(chunk, length) {
        const [user = '', password = ''] = chunk.toString('utf8', 0, length).split(' ')
        connection.login.authenticate('PLAIN', { user, password }, () =>
          connection.openSession('/', () => send('welcome')),
        )
      },
      transportClosed: () => connection.release(),
    }
  },
}

const authority = new Authority()
authority.issue('server')
const keeper = new CertificateReloader({
  purpose: 'test listener',
  log: SILENT_LOG,
  config: {
    certFile: authority.file('server'),
    keyFile: authority.file('server-key'),
    password: undefined,
    caCertFile: undefined,
    asksCertificate: false,
    needsCertificate: false,
    depth: 10,
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
    ciphers: undefined,
    honorsCipherOrder: true,
    revocationLists: [],
  },
})
afterAll(() => {
  keeper.close()
  authority.remove()
})

/** Listens for AMQP, Hello, and Hello over TLS. One unauthenticated connection is allowed in all. */
async function start(proxyTimeoutMs?: number) {
  const cluster = await BrokerCluster.open()
  await cluster.addUser('ann', { configure: '', write: '', read: '' })
  const { broker } = cluster.node()
  const node = { mayServe: true }
  const mayServe = () => node.mayServe
  const fence = new Fence({
    clock: { nowMs: () => 0, wallMs: () => 0 },
    staleMs: () => 60_000,
    verify: async () => true,
    mayServe,
    scheduler: broker.turn.scheduler,
    timers: BACKGROUND_TIMERS,
    log: SILENT_LOG,
  })
  const row = { address: { host: '127.0.0.1', port: 0 }, setting: 'port' }
  const tls = { keeper, handshakeMs: 5_000, userName: { from: 'distinguishedName', type: 'dns', index: 0 } } as const
  const preLoginLimiter = new PreLoginLimiter({ inAll: 1, perAddress: 1 })
  const listeners = new ClientListeners(
    [
      { ...row, protocol: AMQP_0_9_1 },
      { ...row, protocol: HELLO },
      { ...row, protocol: HELLO, tls },
    ],
    { broker, fence, heldCloses: { count: 0 }, log: SILENT_LOG, preLoginLimiter, proxyTimeoutMs },
  )
  await listeners.open()
  onTestFinished(() => {
    listeners.close('stopped')
    fence.stop()
  })
  const [amqpPort = 0, port = 0, tlsPort = 0] = listeners.listeners.map((listener) => listener.port)
  return { cluster, broker, node, listeners, amqpPort, port, tlsPort }
}

function clientOf(socket: Socket) {
  let text = ''
  socket.on('data', (chunk) => (text += chunk))
  onTestFinished(() => void socket.destroy())
  const receives = (expected: string) => vi.waitFor(() => expect(text).toBe(expected), { timeout: 5_000, interval: 5 })
  return { socket, receives }
}

async function logIn(socket: Socket) {
  const client = clientOf(socket)
  socket.write('ann ann')
  await client.receives('hello;welcome;')
  return client
}

test('the listings name each listener by its protocol', async () => {
  const { listeners, amqpPort, port, tlsPort } = await start()
  const { expiry } = keeper
  expect(listeners.listeners.map((listener) => listener.snapshot())).toEqual([
    { interface: '127.0.0.1', port: amqpPort, protocol: 'amqp', purpose: 'AMQP 0-9-1' },
    { interface: '127.0.0.1', port, protocol: 'hello', purpose: 'Hello 1.0' },
    { interface: '127.0.0.1', port: tlsPort, protocol: 'hello/ssl', purpose: 'Hello 1.0 over TLS', ...expiry },
  ])
})

test('a client logs in over TLS, and is listed and counted', async () => {
  const { cluster, broker, tlsPort } = await start()
  const socket = connectTls({ host: '127.0.0.1', port: tlsPort, ca: readFileSync(authority.file('ca')) })
  const isSecured = async () => {
    await cluster.quiet() // The handshake waits for the scheduler, which runs on virtual time.
    return socket.authorized
  }
  await vi.waitUntil(isSecured, { timeout: 20_000, interval: 5 })
  await logIn(socket)
  expect(broker.listConnections()).toMatchObject([{ user: 'ann', transport: { tls: { protocol: 'tlsv1.3' } } }])
  expect(broker.counters.logins['hello1']).toEqual({ succeeded: 1, failed: 0 })
})

test("a PROXY header gives the client's address, which loopback users are checked against", async () => {
  const { broker, port } = await start(5_000)
  const header = 'PROXY TCP4 192.0.2.7 192.0.2.1 1234 5678\r\n'
  const ann = clientOf(connect(port, '127.0.0.1'))
  ann.socket.write(`${header}ann ann`)
  await ann.receives('hello;welcome;')
  expect(broker.listConnections()).toMatchObject([{ name: '192.0.2.7:1234 -> 192.0.2.1:5678' }])
  const guest = clientOf(connect(port, '127.0.0.1'))
  guest.socket.write(`${header}guest guest`)
  await guest.receives('hello;loginRefused;')
})

test('the limit on unauthenticated connections is shared by all protocols, and a login frees its slot', async () => {
  const { amqpPort, port } = await start()
  const first = clientOf(connect(port, '127.0.0.1'))
  await first.receives('hello;')
  for (const refusedPort of [port, amqpPort]) {
    const refused = clientOf(connect(refusedPort, '127.0.0.1'))
    await once(refused.socket, 'close')
    await refused.receives('')
  }
  first.socket.write('ann ann')
  await first.receives('hello;welcome;')
  await logIn(connect(port, '127.0.0.1'))
})

test('input waits while the node may not serve', async () => {
  const { broker, node, port } = await start()
  const client = clientOf(connect(port, '127.0.0.1'))
  const held = vi.spyOn(Fence.prototype, 'waitWithInput')
  onTestFinished(() => held.mockRestore())
  node.mayServe = false
  client.socket.write('ann ann')
  await vi.waitFor(() => expect(held).toHaveBeenCalled(), 20_000)
  expect(broker.listConnections()).toMatchObject([{ user: '' }])
  node.mayServe = true
  await client.receives('hello;welcome;')
})

test('draining closes the connections and the listeners', async () => {
  const { broker, listeners, port } = await start()
  const client = await logIn(connect(port, '127.0.0.1'))
  listeners.close('drained')
  expect(broker.closeConnections('maintenance', 'closedByOperator')).toBe(1)
  await client.receives('hello;welcome;maintenance;')
  await vi.waitFor(() => expect(broker.connectionCount).toBe(0), 20_000)
  expect(await once(connect(port, '127.0.0.1'), 'error')).toMatchObject([{ code: 'ECONNREFUSED' }])
  await listeners.open('drained')
  await logIn(connect(listeners.listeners[1]?.port ?? 0, '127.0.0.1'))
})
