/** Input that has not reached the protocol yet (FENCE-2, MQTTCONN-6, READ-3), with the real fence, listener and sockets. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import { Scheduler, SILENT_LOG } from '@warren/kernel'
import { BACKGROUND_TIMERS, CertificateReloader, NODE_TIMERS } from '@warren/platform'
import { NodeMemory } from '@warren/resources'
import { Authority } from '@warren/testkit/certificates'
import { afterAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import { Fence } from '../lifecycle/fence.ts'
import { PreLoginLimiter } from './pre-login-limiter.ts'
import { SocketTransport } from './socket-transport.ts'
import { TcpListener } from './tcp-listener.ts'
import { IoThreads } from './threads/io-threads.ts'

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

const LAYERS = {
  TLS: { tls: { keeper, handshakeMs: 20_000, userName: { from: 'distinguishedName', type: 'dns', index: 0 } } },
  WebSocket: {
    webSocket: {
      frameLength: (output, start) => output.length - start,
      path: '/',
      subprotocols: [],
      request: {},
      idleMs: 0,
      upgradeTimeoutMs: 20_000,
      loginBytesMax: 1024,
    },
  },
}

const until = (condition: () => unknown) => vi.waitUntil(condition, { timeout: 20_000, interval: 5 })

async function sendAndClose(layer: string, port: number) {
  if (layer === 'TLS') {
    const socket = connectTls({ host: '127.0.0.1', port, ca: readFileSync(authority.file('ca')) })
    await once(socket, 'secureConnect')
    socket.resume().end('disconnect')
    return
  }
  const webSocket = new WebSocket(`ws://127.0.0.1:${port}/`)
  await once(webSocket, 'open')
  webSocket.send('disconnect', () => webSocket.terminate())
}

let threads: IoThreads | undefined
const account = new NodeMemory(NODE_TIMERS).open()
const sharedThreads = new IoThreads({
  count: 1,
  movesAll: true,
  account,
  log: SILENT_LOG,
  mainBusyMs: () => 0,
  hasMemoryAlarm: () => false,
  onFailure: expect.unreachable,
})
afterAll(() => sharedThreads.stop())

/** Declares the tests twice: for sockets on the main thread, and on an I/O thread. */
function onEitherThread(declare: () => void) {
  describe('on the main thread', declare)
  describe('on an I/O thread', () => {
    beforeEach(() => {
      threads = sharedThreads
      return () => (threads = undefined)
    })
    declare()
  })
}

/** A plain socket moves after its first read. */
async function moveToThread(socket, events, transport) {
  if (threads === undefined) return
  socket.write('move')
  await until(() => events.length > 0 && transport.descriptor < 0)
  events.length = 0
}

async function listenBehindFence(layer: string, { logsIn = true, spec = LAYERS[layer] } = {}) {
  const scheduler = new Scheduler(NODE_TIMERS)
  const log = SILENT_LOG
  const fence = new Fence({
    clock: { nowMs: () => 0, wallMs: () => 0 },
    staleMs: () => 60_000,
    verify: async () => true,
    mayServe: () => true,
    scheduler,
    timers: BACKGROUND_TIMERS,
    log,
  })
  fence.isInputHeld = true

  const events: string[] = []
  const accept = vi.fn((transport) => {
    if (logsIn) transport.loggedIn(account)
    return {
      receive: (chunk, bytes) => events.push(chunk.toString('utf8', 0, bytes)),
      transportClosed: () => events.push('closed'),
    }
  })
  const connections = { max: 1, open: 0 }
  const shares = { input: { bytes: 0, limitBytes: 1 }, waitingInput: { bytes: 0, limitBytes: 1 } }
  const listener = await TcpListener.listen(
    { protocol: { accept }, address: { host: '127.0.0.1', port: 0 }, resets: true, connections, ...spec },
    {
      broker: { turn: { scheduler }, memory: { shares } },
      fence,
      log,
      threads,
      heldCloses: { count: 0 },
      preLoginLimiter: new PreLoginLimiter({ inAll: 1, perAddress: 1 }),
    },
  )
  onTestFinished(() => {
    listener.close()
    fence.stop()
  })
  return { events, fence, accept, connections, shares, port: listener.port }
}

/** Resolves when the node's socket has closed, while the fence still holds the client's last input. */
async function closeWithHeldInput(layer: string, options = {}) {
  const { events, fence, accept, connections, port } = await listenBehindFence(layer, options)
  await sendAndClose(layer, port)
  await until(() => connections.open === 0)
  await nextTurn()
  return { events, fence, transport: accept.mock.calls[0][0] }
}

test('a socket that has failed does not wait for its held input', () => {
  const transport = new SocketTransport({ pause: () => {} }, { heldCloses: { count: 0 } }, {}, () => {})
  const report = vi.fn()
  transport.loggedIn()
  transport.holdReading()
  transport.socketClosed(new Error('write EPIPE'), report)
  expect(report).toHaveBeenCalledOnce()
})

test('a connection that the node has ended does not wait for its held input', () => {
  const transport = new SocketTransport(
    { pause: () => {}, end: () => {} },
    { fence: {}, heldCloses: { count: 0 } },
    {},
    () => {},
  )
  const report = vi.fn()
  transport.loggedIn()
  transport.holdReading()
  transport.end()
  transport.socketClosed(undefined, report)
  expect(report).toHaveBeenCalledOnce()
})

test('the close of a paused TLS socket is reported when reading resumes', async () => {
  const transport = new SocketTransport(
    { pause: () => {}, destroyed: true },
    { heldCloses: { count: 0 } },
    { tls: {} },
    () => {},
  )
  const report = vi.fn()
  transport.loggedIn()
  transport.pauseReading()
  transport.socketClosed(undefined, report)
  await nextTurn()
  expect(report).not.toHaveBeenCalled()

  transport.resumeReading()
  await nextTurn()
  expect(report).toHaveBeenCalledOnce()
})

onEitherThread(() => {
  test('a WebSocket that is reset does not wait for its held input', async () => {
    const { events, accept, port } = await listenBehindFence('WebSocket')
    const webSocket = new WebSocket(`ws://127.0.0.1:${port}/`)
    const [[{ socket }]] = await Promise.all([once(webSocket, 'upgrade'), once(webSocket, 'open')])
    webSocket.send('ack')
    await until(() => accept.mock.calls[0]?.[0].hasHeldInput)

    socket.resetAndDestroy()
    await expect.poll(() => events).toEqual(['closed'])
  })

  test.runIf(process.platform === 'linux')('FINISH-1: a failed write does not discard unread input', async () => {
    const { events, fence, accept, port } = await listenBehindFence('TCP')
    fence.isInputHeld = false
    const socket = connect(port, '127.0.0.1')
    const transport = await until(() => accept.mock.calls[0]?.[0])
    await moveToThread(socket, events, transport)
    transport.pauseReading()

    socket.end('disconnect', () => socket.destroy())
    await once(socket, 'close')
    await until(() => {
      transport.write(Buffer.from('heartbeat'), () => {})
      return events.includes('closed')
    })

    expect(events).toEqual(['disconnect', 'closed'])
  })
})

describe.each(['TLS', 'WebSocket'])('over %s', (layer) => {
  test('FENCE-2: a close does not overtake held input', async () => {
    const { events, fence } = await closeWithHeldInput(layer)
    fence.isInputHeld = false
    await until(() => events.length === 2)
    expect(events).toEqual(['disconnect', 'closed'])
  })

  test.each([
    ['write', [Buffer.from('delivery')]],
    ['writeAll', [[Buffer.from('delivery')], 8]],
    ['end', []],
  ])('%s ends the wait, so deliveries to the closed socket stop', async (method, output) => {
    const { events, transport } = await closeWithHeldInput(layer)
    transport[method](...output, () => {})
    await nextTurn()
    expect(events).toEqual(['closed'])
  })

  test('the close is reported when the held input is dropped', async () => {
    const { events, fence } = await closeWithHeldInput(layer)
    fence.dropAll()
    await nextTurn()
    expect(events).toEqual(['closed'])
  })

  test('a connection that the node destroys does not wait for the fence, and closes once', async () => {
    const { events, fence, transport } = await closeWithHeldInput(layer)
    transport.destroy()
    await nextTurn()
    expect(events).toEqual(['closed'])
    fence.dropAll()
    await nextTurn()
    expect(events).toEqual(['closed'])
  })

  test('an unauthenticated connection does not wait for the fence', async () => {
    const { events } = await closeWithHeldInput(layer, { logsIn: false })
    expect(events).toEqual(['closed'])
  })
})

/** A TCP connection that keeps back the end of its output. */
function slowLink(port: number) {
  const socket = connect({ host: '127.0.0.1', port, noDelay: true })
  onTestFinished(() => void socket.destroy())
  let unsent = Buffer.alloc(0)
  let unsentBytes = 0
  function keepBack(bytes: number) {
    unsentBytes = bytes
    socket.write(unsent.subarray(0, unsent.length - bytes))
    unsent = unsent.subarray(unsent.length - bytes)
  }
  const stream = new Duplex({
    read() {},
    writev(writes, done) {
      unsent = Buffer.concat([unsent, ...writes.map(({ chunk }) => chunk)])
      keepBack(unsentBytes)
      done()
    },
  })
  socket.on('data', (chunk) => stream.push(chunk))
  return { stream, keepBack }
}

onEitherThread(() => {
  test.each([
    ['TLS 1.3', {}, false],
    ['TLS 1.2 with AES-GCM', { maxVersion: 'TLSv1.2', ciphers: 'AESGCM' }, false],
    ['TLS 1.2 with ChaCha20', { maxVersion: 'TLSv1.2', ciphers: 'CHACHA20' }, false],
    ['WebSocket', undefined, true],
    ['WebSocket with TLS', {}, true],
  ])('a transport with %s reports incomplete input until its last byte arrives', async (layer, tls, isWebSocket) => {
    const spec = { ...(tls && LAYERS.TLS), ...(isWebSocket && LAYERS.WebSocket) }
    const { events, fence, accept, port } = await listenBehindFence(layer, { spec })
    fence.isInputHeld = false
    const { stream, keepBack } = slowLink(port)
    const ca = readFileSync(authority.file('ca'))
    const socket = tls ? connectTls({ socket: stream, host: '127.0.0.1', ca, ...tls }) : stream
    const webSocket = isWebSocket && new WebSocket(`ws://127.0.0.1:${port}/`, { createConnection: () => socket })
    await (webSocket ? once(webSocket, 'open') : once(socket, 'secureConnect'))
    const send = (text: string) =>
      new Promise((sent) => (webSocket ? webSocket.send(text, sent) : socket.write(text, sent)))

    await send('connect')
    await until(() => events.includes('connect'))
    const [transport] = accept.mock.lastCall
    expect(transport.hasIncompleteInput()).toBe(false)

    keepBack(1)
    await send(`${'x'.repeat(40_000)}first`)
    await send('second')
    await until(() => events.join('').endsWith('first') && transport.hasIncompleteInput())

    keepBack(0)
    await until(() => events.includes('second'))
    expect(transport.hasIncompleteInput()).toBe(false)
  })

  describe.each(['TCP', 'TLS'])('slowly read input over %s', (layer) => {
    const TEXT = Array.from({ length: 100_000 }, (_, number) => number).join()

    /** Resolves when the node has read all of `TEXT` from a paused socket. */
    async function sendWhilePaused() {
      const { events, fence, accept, connections, shares, port } = await listenBehindFence(layer)
      fence.isInputHeld = false
      const tcp = connect({ host: '127.0.0.1', port }).on('error', () => {})
      const socket =
        layer === 'TCP' ? tcp : connectTls({ socket: tcp, host: '127.0.0.1', ca: readFileSync(authority.file('ca')) })
      socket.on('error', () => {}).resume()
      onTestFinished(() => void socket.destroy())
      await until(() => accept.mock.calls.length > 0)
      const [[transport]] = accept.mock.calls
      if (layer === 'TCP') await moveToThread(socket, events, transport)
      const reader = {
        readBytes: 0,
        heldBytes: 0,
        slowInputAdded: (bytes, heldBytes) => Object.assign(reader, { readBytes: reader.readBytes + bytes, heldBytes }),
        slowInputRemoved: (heldBytes) => Object.assign(reader, { heldBytes }),
      }
      transport.pauseReading()
      transport.readSlowly(reader, true)
      socket.write(TEXT)
      await until(() => reader.readBytes === TEXT.length)
      return { events, connections, shares, tcp, socket, transport, reader }
    }

    test('waits for the end of the pause, and precedes the input that is still in the socket', async () => {
      const { events, socket, transport, reader } = await sendWhilePaused()
      transport.readSlowly(reader, false)
      await new Promise((resolve) => socket.end('last', resolve))
      expect(events).toEqual([])
      expect(reader.heldBytes).toBeGreaterThanOrEqual(TEXT.length)

      transport.resumeReading()
      await until(() => events.includes('closed'))

      expect(events.join('')).toBe(`${TEXT}lastclosed`)
      expect(reader.heldBytes).toBe(0)
    })

    test("keeps the socket open after the client's end, until the protocol has it all", async () => {
      const { events, connections, socket, transport } = await sendWhilePaused()
      await new Promise((resolve) => socket.end(resolve))
      for (let turn = 0; turn < 20; turn += 1) await nextTurn()
      transport.write(Buffer.from('response'), () => {})
      expect(String((await once(socket, 'data'))[0])).toBe('response')
      expect(connections.open).toBe(1)

      transport.resumeReading()
      await until(() => events.includes('closed'))

      expect(events.join('')).toBe(`${TEXT}closed`)
    })

    test('reaches the protocol before the failure of the socket, and stays charged', async () => {
      const { events, tcp, reader } = await sendWhilePaused()

      tcp.resetAndDestroy()
      await until(() => events.includes('closed'))

      expect(events.join('')).toBe(`${TEXT}closed`)
      expect(reader.heldBytes).toBeGreaterThanOrEqual(TEXT.length)
    })

    test('reaches the protocol one read in each turn after the failure of the socket', async () => {
      const { events, tcp, transport } = await sendWhilePaused()

      tcp.resetAndDestroy()
      let turnBytesMax = 0
      while (!events.includes('closed')) {
        const count = events.length
        await nextTurn()
        turnBytesMax = Math.max(turnBytesMax, events.slice(count).join('').replace('closed', '').length)
      }

      expect([turnBytesMax, transport.isSocketClosed]).toEqual([262_144, true])
    })

    if (layer !== 'TCP') return
    test.each([
      ['has', 0],
      ['lacks', 2],
    ])('precedes the unread input of a failed socket, while the node %s memory to keep that', async (_, bytes) => {
      const { events, shares, tcp, transport, reader } = await sendWhilePaused()
      shares.waitingInput.bytes = bytes
      transport.readSlowly(reader, false)
      await new Promise((resolve) => tcp.write('last', resolve))
      await once(tcp.resetAndDestroy(), 'close')

      transport.write(Buffer.from('heartbeat'), () => {})
      await until(() => events.includes('closed'))

      expect(events.join('')).toBe(`${TEXT}lastclosed`)
      expect(reader.readBytes - TEXT.length).toBe(bytes === 0 ? 'last'.length : 0)
    })
  })

  describe('slowly read input over WebSocket', () => {
    const TEXT = 'x'.repeat(300_000)

    /** Resolves when the node has read `TEXT` from a paused socket. */
    async function sendWhilePaused() {
      const { events, fence, accept, port } = await listenBehindFence('WebSocket')
      fence.isInputHeld = false
      const webSocket = new WebSocket(`ws://127.0.0.1:${port}/`).on('error', () => {})
      onTestFinished(() => webSocket.terminate())
      await once(webSocket, 'open')
      const transport = await until(() => accept.mock.calls[0]?.[0])
      const reader = {
        readBytes: 0,
        heldBytes: 0,
        slowInputAdded: (bytes, heldBytes) => Object.assign(reader, { readBytes: reader.readBytes + bytes, heldBytes }),
        slowInputRemoved: (heldBytes) => Object.assign(reader, { heldBytes }),
      }
      transport.pauseReading()
      transport.readSlowly(reader, true)
      webSocket.send(TEXT)
      // On an I/O thread, `readBytes` counts a message twice: as it grows there, and as its parts arrive here.
      await until(() => (threads === undefined ? reader.readBytes : reader.heldBytes) > TEXT.length)
      return { events, webSocket, transport, reader }
    }

    test("waits for the end of the pause, and so does the answer to the client's close", async () => {
      const { events, webSocket, transport, reader } = await sendWhilePaused()
      const { readBytes } = reader
      webSocket.close()
      // An I/O thread parses the close, and reports it as the end of the socket.
      await until(() => reader.readBytes > readBytes || threads !== undefined)
      for (let turn = 0; turn < 20; turn += 1) await nextTurn()
      expect(events).toEqual([])
      expect(webSocket.readyState).toBe(WebSocket.CLOSING)
      expect(reader.heldBytes).toBeGreaterThan(TEXT.length)

      transport.resumeReading()
      await until(() => events.includes('closed'))

      expect(events.join('')).toBe(`${TEXT}closed`)
      expect(reader.heldBytes).toBe(0)
    })

    test('precedes the input that is still in the socket', async () => {
      const { events, webSocket, transport, reader } = await sendWhilePaused()
      transport.readSlowly(reader, false)
      webSocket.send('last')

      transport.resumeReading()
      await until(() => events.includes('last'))

      expect(events.join('')).toBe(`${TEXT}last`)
    })

    test.each([
      ['end', (socket) => socket.end()],
      ['failure', (socket) => socket.resetAndDestroy()],
    ])('reaches the protocol before the %s of the socket', async (_, close) => {
      const { events, webSocket, transport } = await sendWhilePaused()
      close(webSocket._socket)
      for (let turn = 0; turn < 20; turn += 1) await nextTurn()

      transport.resumeReading()
      await until(() => events.includes('closed'))

      expect(events.join('')).toBe(`${TEXT}closed`)
    })
  })
})
