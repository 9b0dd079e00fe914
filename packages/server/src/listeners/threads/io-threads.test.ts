/** A listener with real I/O threads and sockets. `held-input.test.ts` has the cases about input that waits. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import { Scheduler, SILENT_LOG } from '@warren/kernel'
import { CertificateReloader, NODE_TIMERS } from '@warren/platform'
import { NodeMemory } from '@warren/resources'
import { Authority } from '@warren/testkit/certificates'
import { afterAll, afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import { PreLoginLimiter } from '../pre-login-limiter.ts'
import { TcpListener } from '../tcp-listener.ts'
import { IoThreads } from './io-threads.ts'
import { RingSocket } from './ring-socket.ts'

/** These faults reach only the main thread. */
const faults = vi.hoisted(() => ({ start: false, transfer: undefined }))
vi.mock('node:worker_threads', async (original) => {
  const module = await original()
  class Worker extends module.Worker {
    constructor(program, options) {
      super(faults.start ? 'throw new Error("EMFILE")' : program, { ...options, eval: faults.start })
    }
  }
  return { ...module, Worker }
})
vi.mock('../sockets/socket-internals.ts', async (original) => {
  const module = await original()
  return {
    ...module,
    transferSocket(port, message) {
      if (faults.transfer === 'refused') return 'refused by the test'
      // A lost socket leaves this thread as usual, and its message goes nowhere.
      return module.transferSocket(faults.transfer === 'lost' ? closedPort() : port, message)
    },
  }
})
afterEach(() => void Object.assign(faults, { start: false, transfer: undefined }))

function closedPort() {
  const { port1, port2 } = new MessageChannel()
  setImmediate(() => port2.close())
  return port1
}

const MIB = 1024 * 1024
const authority = new Authority()
for (const name of ['first', 'second', 'default', 'host']) authority.issue(name)
const ca = readFileSync(authority.file('ca'))
afterAll(() => authority.remove())

const WEB_SOCKET = {
  path: '/',
  subprotocols: [],
  request: {},
  idleMs: 0,
  upgradeTimeoutMs: 60_000,
  loginBytesMax: 1024,
  frameLength: (output, start) => output.readUInt32BE(start),
}

const until = (condition) => vi.waitUntil(condition, { timeout: 60_000, interval: 5 })

function install(source, target) {
  for (const suffix of ['', '-key']) copyFileSync(authority.file(source + suffix), authority.file(target + suffix))
}

function openTls(more = {}) {
  for (const target of ['default', 'host']) install('first', target)
  const filesOf = (name) => ({ certFile: authority.file(name), keyFile: authority.file(`${name}-key`) })
  const config = { ...filesOf('default'), minVersion: 'TLSv1.2', hosts: new Map([['mq.example.org', filesOf('host')]]) }
  const keeper = new CertificateReloader({
    purpose: 'test listener',
    log: SILENT_LOG,
    config: { ...config, ...more },
    pollMs: 20,
  })
  onTestFinished(() => keeper.close())
  return { keeper, handshakeMs: 60_000, userName: { from: 'distinguishedName', type: 'dns', index: 0 } }
}

/** The protocol echoes its input. */
async function listen(spec = {}, { count = 1, movesAll = true, limit = 100, clientSockets } = {}) {
  const memory = new NodeMemory(NODE_TIMERS)
  const main = { isBusy: false, busyMs: 0 }
  const onFailure = vi.fn()
  const mainBusyMs = () => (main.busyMs += main.isBusy ? 1e9 : 0)
  const warnings = []
  const log = { ...SILENT_LOG, warn: (text, { reason }) => warnings.push(`${text}: ${reason}`) }
  const options = { count, movesAll, account: memory.open(), log, hasClients: () => true }
  const threads = new IoThreads({ ...options, hasMemoryAlarm: () => false, mainBusyMs, onFailure })
  onTestFinished(() => threads.stop())
  const clients = []
  const accept = (transport) => {
    const client = { transport, closes: [], causes: [] }
    clients.push(client)
    transport.recordClosesIn({ recordClose: (cause) => client.causes.push(cause) })
    transport.loggedIn(memory.vhost('orders').account)
    return {
      receive: (chunk, bytes) => bytes > 0 && transport.write(Buffer.from(chunk.subarray(0, bytes)), () => {}),
      transportClosed: (error) => client.closes.push(error),
    }
  }
  const refusals = []
  const listener = await TcpListener.listen(
    { protocol: { accept }, address: { host: '127.0.0.1', port: 0 }, resets: true, ...spec },
    {
      broker: {
        turn: { scheduler: new Scheduler(NODE_TIMERS) },
        memory,
        refusals: { record: (one) => refusals.push(one) },
      },
      fence: { isShut: false, holdsInput: false },
      log: SILENT_LOG,
      heldCloses: { count: 0 },
      preLoginLimiter: new PreLoginLimiter({ inAll: limit, perAddress: limit }),
      clientSockets,
      threads,
    },
  )
  onTestFinished(() => listener.close())
  const onThreads = () => threads.facts().reduce((sum, { connections }) => sum + connections, 0)
  return { port: listener.port, threads, clients, refusals, main, memory, onFailure, onThreads, warnings }
}

function track(socket) {
  onTestFinished(() => void socket.destroy())
  return socket.on('error', () => {})
}

async function echo(socket, text = 'ping') {
  socket.write(text)
  expect(String(await once(socket, 'data'))).toBe(text)
}

async function connectSecurely(port, options = {}) {
  const socket = track(connectTls({ host: '127.0.0.1', port, ca, checkServerIdentity: () => undefined, ...options }))
  await once(socket, 'secureConnect')
  return socket
}

test('a plain connection moves only while the node is busy, returns when it is quiet, and loses no byte', async () => {
  const { port, main, clients, onThreads } = await listen({}, { movesAll: false })
  const [active, quiet] = [track(connect(port, '127.0.0.1')), track(connect(port, '127.0.0.1'))]
  let count = 0
  const echoUntil = async (condition) => {
    while (!condition()) await echo(active, `message ${count++}`)
  }
  await echoUntil(() => count > 200)
  expect(onThreads()).toBe(0)

  main.isBusy = true
  await echoUntil(() => onThreads() > 0)
  await echo(quiet)
  await echo(active)
  expect(onThreads(), 'a client that sends little stays').toBe(1)

  main.isBusy = false
  await echoUntil(() => onThreads() === 0)
  await echo(active)
  expect(clients.flatMap(({ closes }) => closes)).toEqual([])
  active.end()
  await until(() => clients.some(({ closes }) => closes.length === 1))
}, 120_000)

test('renewed certificates reach every thread, also those of server names', async () => {
  const { port } = await listen({ tls: openTls() }, { count: 2 })
  const subjects = async (options) => {
    const sockets = [await connectSecurely(port, options), await connectSecurely(port, options)]
    return sockets.map((socket) => socket.getPeerCertificate().subject.CN).join()
  }
  const host = { servername: 'mq.example.org' }
  expect(await subjects(host)).toBe('first,first')

  install('second', 'host')
  await until(async () => (await subjects(host)) === 'second,second')
  expect(await subjects()).toBe('first,first')
  install('second', 'default')
  await until(async () => (await subjects()) === 'second,second')
}, 120_000)

test('a TLS session resumes on another thread', async () => {
  const { port, threads } = await listen({ tls: openTls() }, { count: 2 })
  const first = await connectSecurely(port, { maxVersion: 'TLSv1.2' })
  const second = await connectSecurely(port, { maxVersion: 'TLSv1.2', session: first.getSession() })
  expect(threads.facts().map(({ connections }) => connections)).toEqual([1, 1])
  expect(second.isSessionReused()).toBe(true)
})

test('a crowd waits for the threads instead of being refused at the limit on unauthenticated connections', async () => {
  const { port, refusals } = await listen({ tls: openTls() }, { limit: 60 })
  await Promise.all(Array.from({ length: 150 }, async () => echo(await connectSecurely(port))))
  expect(refusals).toEqual([])
}, 120_000)

test('sockets that wait for a thread do not count towards max_connections, and time out', async () => {
  const connections = { max: 2, open: 0 }
  const { port, threads, refusals } = await listen({ tls: { ...openTls(), handshakeMs: 200 }, connections })
  vi.spyOn(threads, 'hasTime', 'get').mockReturnValue(false)
  const isFarBelowLimits = vi.spyOn(PreLoginLimiter.prototype, 'isFarBelowLimits', 'get').mockReturnValue(false)
  onTestFinished(() => isFarBelowLimits.mockRestore())

  for (let i = 0; i < 3; i += 1) track(connect(port, '127.0.0.1'))
  await until(() => refusals.length === 3)

  expect(refusals.map(({ cause }) => cause)).toEqual(Array(3).fill('handshakeTimeout'))
  expect(threads.waitingBudget.count).toBe(0)
})

test('silent TLS clients are still refused at that limit', async () => {
  const { port, refusals } = await listen({ tls: openTls() }, { limit: 20 })
  for (let i = 0; i < 25; i += 1) track(connect(port, '127.0.0.1'))
  await until(() => refusals.length === 5)
  expect(new Set(refusals.map(({ cause }) => cause))).toEqual(new Set(['countLimit']))
})

test('the send timeout keeps its cause, and releases the output', async () => {
  const { port, clients, memory } = await listen({ tls: openTls(), sendTimeoutMs: 400 })
  const socket = await connectSecurely(port)
  await echo(socket)
  socket.pause()
  const done = vi.fn()
  clients[0].transport.write(Buffer.alloc(64 * MIB), done)
  await until(() => clients[0].closes.length > 0)

  expect(clients[0].causes).toEqual(['stalledReader'])
  expect(clients[0].closes[0].message).toMatch(/^send_timeout/)
  expect(done).toHaveBeenCalledOnce()
  expect(memory.totalBytes).toBe(0)
})

test.each(['TCP', 'TLS'])(
  "THREADMEMORY-1: a stalled reader's output over %s counts towards its vhost",
  async (layer) => {
    const { port, clients, memory, onThreads } = await listen(layer === 'TLS' ? { tls: openTls() } : {})
    const socket = layer === 'TLS' ? await connectSecurely(port) : track(connect(port, '127.0.0.1'))
    do await echo(socket)
    while (onThreads() === 0)
    socket.pause()

    clients[0].transport.write(Buffer.alloc(64 * MIB), () => {})

    expect(memory.shares.output.bytes).toBeGreaterThan(0)
    expect(memory.vhost('orders').bytes.output).toBe(memory.shares.output.bytes)
  },
)

test('a client that has logged in gets a reset when the node destroys its connection', async () => {
  const { port, clients, onThreads } = await listen()
  const socket = track(connect(port, '127.0.0.1'))
  while (onThreads() === 0) await echo(socket)
  clients[0].transport.destroy('closedByOperator')
  expect((await once(socket, 'error'))[0].code).toBe('ECONNRESET')
})

test('the threads send the last output before they stop, and the stop is no failure', async () => {
  const { port, clients, threads, onFailure } = await listen({ tls: openTls() })
  const socket = await connectSecurely(port)
  await echo(socket)
  const received = buffer(socket)
  for (const text of ['good', 'bye']) clients[0].transport.write(Buffer.from(text), () => {})
  await threads.stop()

  expect(String(await received)).toBe('goodbye')
  await until(() => clients[0].closes.length === 1)
  expect(onFailure).not.toHaveBeenCalled()
})

test('a thread that fails is reported with its error, and its connections close', async () => {
  const { port, clients, threads, onFailure } = await listen({ tls: openTls() })
  await echo(await connectSecurely(port))
  const unknownListener = 99
  const other = track(connect(port, '127.0.0.1'))
  await once(other, 'connect')
  threads.move(unknownListener, other, { closed() {} })

  await until(() => onFailure.mock.calls.length > 0 && clients[0].closes.length === 1)
  expect(onFailure.mock.lastCall[0].message).toMatch(/^I\/O thread io-1 failed: .*LINK-1/)
})

test('a WebSocket message that is larger than the window stays whole, although the client pings meanwhile', async () => {
  const { port, onThreads } = await listen({ webSocket: WEB_SOCKET })
  const client = new WebSocket(`ws://127.0.0.1:${port}/`)
  onTestFinished(() => client.terminate())
  await once(client, 'open')
  const [small, large] = [8, 8 * MIB].map((bytes) => randomBytes(bytes))
  for (const message of [small, large]) message.writeUInt32BE(message.length)
  client.send(small)
  await once(client, 'message')

  const pings = setInterval(() => client.ping(), 1)
  onTestFinished(() => clearInterval(pings))
  client.send(large)
  const [received] = await once(client, 'message')
  await once(client, 'pong')

  expect(received.equals(large)).toBe(true)
  expect(onThreads()).toBe(1)
  client.close(4000)
  expect((await once(client, 'close'))[0], "the answer repeats the client's code").toBe(4000)
}, 120_000)

function frameOf(bytes) {
  const frame = Buffer.alloc(bytes)
  frame.writeUInt32BE(bytes)
  return frame
}

/** The node has more output for the client than the socket buffers hold, and the client does not read it yet. */
async function openBackloggedWebSocket() {
  const { port, clients } = await listen({ webSocket: { ...WEB_SOCKET, messageBytesMax: 100 } })
  const client = new WebSocket(`ws://127.0.0.1:${port}/`)
  onTestFinished(() => client.terminate())
  await once(client, 'open')
  await until(() => clients.length > 0)
  const [served] = clients
  client.pause()
  served.transport.write(frameOf(32 * MIB), () => {})
  return { client, served }
}

test.each([
  ['its close', (client) => client.close(4000), 4000, undefined],
  ['a message that is too large', (client) => client.send(frameOf(200)), 1009, 'messageTooLarge'],
])('a WebSocket with a backlog gets the right close code after %s', async (_, act, code, cause) => {
  const { client, served } = await openBackloggedWebSocket()
  const end = vi.spyOn(RingSocket.prototype, 'end')
  onTestFinished(() => end.mockRestore())
  act(client)
  await until(() => end.mock.calls.length > 0)
  expect(served.causes[0]).toBe(cause)

  const done = vi.fn()
  served.transport.write(frameOf(8), done)
  client.resume()

  expect((await once(client, 'close'))[0]).toBe(code)
  await until(() => served.closes.length > 0)
  expect(done).toHaveBeenCalledOnce()
})

test('the input after the close frame of a paused WebSocket is not counted as an incomplete message', async () => {
  const { port, clients } = await listen({ webSocket: WEB_SOCKET })
  const client = new WebSocket(`ws://127.0.0.1:${port}/`)
  onTestFinished(() => client.terminate())
  const [[{ socket }]] = await Promise.all([once(client, 'upgrade'), once(client, 'open')])
  await until(() => clients.length > 0)
  const [{ transport }] = clients
  const end = vi.spyOn(RingSocket.prototype, 'end').mockImplementation(() => {})
  onTestFinished(() => end.mockRestore())

  client.close()
  await until(() => end.mock.calls.length > 0)
  await new Promise((resolve) => socket.write(Buffer.alloc(64 * MIB), resolve))

  expect(transport.pendingInputBytes).toBe(0)
})

test('THREADMEMORY-3: the bursts of blocked publishers stay with the operating system', async () => {
  const { port, clients, memory } = await listen({ tls: openTls() })
  const sockets = []
  for (let i = 0; i < 20; i += 1) sockets.push(await connectSecurely(port))
  await until(() => clients.length === 20)
  const stopReading = vi.spyOn(RingSocket.prototype, 'stopReading')
  onTestFinished(() => stopReading.mockRestore())
  const caughtUp = async () => {
    for (const { transport } of clients) await until(() => transport.hasCaughtUp())
  }
  for (const { transport } of clients) transport.pauseReading()
  await until(() => stopReading.mock.calls.length === 20)
  await caughtUp()

  const burst = randomBytes(MIB)
  for (const socket of sockets) socket.end(burst)
  for (let i = 0; i < 2; i += 1) await caughtUp()
  expect(memory.shares.waitingInput.bytes).toBe(0)

  for (const { transport } of clients) transport.resumeReading()
  for (const echoed of await Promise.all(sockets.map((socket) => buffer(socket))))
    expect(echoed.equals(burst)).toBe(true)
})

test('threads that cannot start leave a busy node its plain clients', async () => {
  const { port, main, warnings, onFailure, threads } = await listen({}, { movesAll: false, count: 2 })
  const socket = track(connect(port, '127.0.0.1'))
  faults.start = true
  main.isBusy = true
  await until(() => warnings.length > 0)

  expect(warnings).toEqual([expect.stringMatching(/^connections stay on the main thread: .*did not start \(EMFILE\)/)])
  expect(onFailure).not.toHaveBeenCalled()
  await echo(socket)

  faults.start = false
  await threads.start()
  await until(() => threads.usedBytes > 0)
})

test('a TLS listener does not open if the threads cannot start', async () => {
  faults.start = true
  await expect(listen({ tls: openTls() })).rejects.toThrow(/did not start \(EMFILE\).*io_threads = 0/)
})

test('a socket that cannot be moved stays on the main thread, and no further move is tried', async () => {
  const { port, warnings, onThreads } = await listen()
  faults.transfer = 'refused'
  const socket = track(connect(port, '127.0.0.1'))
  for (let i = 0; i < 20; i += 1) await echo(socket)
  expect(warnings).toEqual(['connections stay on their threads: refused by the test'])
  expect(onThreads()).toBe(0)
})

test('LINK-3: a socket that is lost in a move closes alone, with a cause', async () => {
  const { port, clients, warnings, onThreads, onFailure } = await listen()
  const other = track(connect(port, '127.0.0.1'))
  while (onThreads() === 0) await echo(other)

  faults.transfer = 'lost'
  const socket = track(connect(port, '127.0.0.1'))
  socket.resume().write('first')
  await once(socket, 'close')
  await until(() => clients[1].closes.length > 0)

  expect(clients[1].causes).toEqual(['countLimit'])
  expect(warnings).toEqual([expect.stringMatching(/the socket was lost/)])
  await echo(other)
  expect(onFailure).not.toHaveBeenCalled()
})

test.each(['refused', 'lost'])('LINK-3: new TLS sockets that are %s leave no count behind', async (fault) => {
  const clientSockets = { max: 100, open: 0 }
  const { port, refusals, threads, onThreads } = await listen({ tls: openTls() }, { clientSockets })
  faults.transfer = fault
  for (let i = 0; i < 10; i += 1) await once(track(connect(port, '127.0.0.1')).resume(), 'close')
  await until(() => refusals.length === 10)

  expect(refusals[0]).toMatchObject({ cause: 'countLimit', detail: expect.stringContaining(fault) })
  expect(threads.hasTime, 'the backlog is empty').toBe(true)
  expect(onThreads()).toBe(0)
  expect(clientSockets.open).toBe(0)
  faults.transfer = undefined
  await echo(await connectSecurely(port))
})

test('THREADMEMORY-1: the partial message of a paused WebSocket is charged before the protocol learns of it', async () => {
  const { port, clients, memory } = await listen({ webSocket: { ...WEB_SOCKET, messageBytesMax: 64 * MIB } })
  const client = new WebSocket(`ws://127.0.0.1:${port}/`)
  onTestFinished(() => client.terminate())
  await once(client, 'open')
  client.send(frameOf(8))
  await once(client, 'message')
  const [{ transport }] = clients
  const stopReading = vi.spyOn(RingSocket.prototype, 'stopReading').mockImplementation(() => {})
  onTestFinished(() => stopReading.mockRestore())

  transport.pauseReading()
  client.send(Buffer.alloc(100_000), { fin: false })
  await until(() => transport.pendingInputBytes >= 100_000)
  expect(memory.vhost('orders').bytes.waitingInput).toBeGreaterThanOrEqual(100_000)

  transport.resumeReading()
  await until(() => memory.shares.waitingInput.bytes === 0)
})

test("the threads' memory follows their buffers, and falls when the node asks for a collection", async () => {
  const { port, threads } = await listen({ webSocket: { ...WEB_SOCKET, messageBytesMax: 64 * MIB } })
  const idleBytes = threads.usedBytes
  const client = new WebSocket(`ws://127.0.0.1:${port}/`)
  await once(client, 'open')
  client.send(frameOf(8))
  await once(client, 'message')
  client.send(Buffer.alloc(48 * MIB), { fin: false })
  await until(() => threads.usedBytes > idleBytes + 48 * MIB)

  const peakBytes = threads.usedBytes
  client.terminate()
  await until(() => {
    threads.collectGarbage()
    return threads.usedBytes < peakBytes - 40 * MIB
  })
}, 120_000)

test('a thread refuses a client certificate once it has been revoked', async () => {
  const settings = ['[ca]', 'default_ca = own', '[own]', 'database = index.txt', 'default_md = sha256']
  writeFileSync(join(authority.folder, 'authority.conf'), settings.join('\n'))
  writeFileSync(join(authority.folder, 'index.txt'), '')
  const runCa = (...args) =>
    authority.openssl('ca', '-config', 'authority.conf', '-cert', 'ca.pem', '-keyfile', 'ca-key.pem', ...args)
  const writeList = () => runCa('-gencrl', '-crldays', '30', '-out', 'list.pem')
  writeList()
  const rules = { asksCertificate: true, needsCertificate: true, depth: 10, caCertFile: authority.file('ca') }
  const { port, refusals } = await listen({ tls: openTls({ ...rules, revocationLists: [authority.file('list')] }) })
  const connectAs = (name) =>
    connectSecurely(port, {
      cert: readFileSync(authority.file(name)),
      key: readFileSync(authority.file(`${name}-key`)),
      maxVersion: 'TLSv1.2',
    })
  await echo(await connectAs('second'))

  runCa('-revoke', 'second.pem')
  writeList()
  await until(() => connectAs('second').then((socket) => !socket.destroy(), Boolean))

  await until(() => refusals.some(({ cause, detail }) => cause === 'authenticationFailed' && /revoked/.test(detail)))
  await echo(await connectAs('first'))
})
