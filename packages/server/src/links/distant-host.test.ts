// Every kind of outgoing connection reaches a host whose first address is slow, and whose second refuses.
import dns from 'node:dns'
import { once } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { connect, createServer, getDefaultAutoSelectFamilyAttemptTimeout } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { HttpClient } from '@warren/platform'
import { executeControl } from '@warren/rpc/client'
import { connect as connectAmqp } from 'amqplib'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { startBroker } from '../index.ts'

const HOST = 'far.test'
const SLOW = '127.0.0.2'
const ADDRESSES = [SLOW, '127.0.0.3'].map((address) => ({ address, family: 4 }))
let onLookup = () => {}

beforeAll(() => {
  const [lookup, promisedLookup] = [dns.lookup, dns.promises.lookup]
  vi.spyOn(dns, 'lookup').mockImplementation((host, options, done) => {
    if (host !== HOST) return lookup(host, options, done)
    void onLookup()
    setImmediate(done, null, ADDRESSES)
  })
  vi.spyOn(dns.promises, 'lookup').mockImplementation(async (host, options) => {
    if (host !== HOST) return promisedLookup(host, options)
    void onLookup()
    return ADDRESSES
  })
  syncBuiltinESMExports()
})
afterAll(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

/** A listener with a full backlog, which drops the first SYN. It reports the first bytes that a client sends. */
async function slowListener() {
  const gate = new Int32Array(new SharedArrayBuffer(4))
  const code = `
    const { parentPort, workerData: gate } = require('node:worker_threads')
    const onSocket = (socket) => socket.on('error', () => {}).once('data', (bytes) => parentPort.postMessage(bytes.toString('latin1')))
    const server = require('node:net').createServer(onSocket).listen({ host: '${SLOW}', port: 0, backlog: 1 }, () => {
      parentPort.postMessage(server.address().port)
      Atomics.wait(gate, 0, 0)
    })`
  const worker = new Worker(code, { eval: true, workerData: gate })
  const [port] = await once(worker, 'message')
  const fillers = [connect(port, SLOW), connect(port, SLOW)]
  await Promise.all(fillers.map((socket) => once(socket, 'connect')))
  onTestFinished(async () => {
    for (const socket of fillers) socket.destroy()
    await worker.terminate()
  })
  let lookups = 0
  onLookup = async () => {
    lookups += 1
    await sleep(getDefaultAutoSelectFamilyAttemptTimeout() + 200) // Node.js would have abandoned the address by then.
    Atomics.notify(gate, 0)
  }
  return { port, worker, firstBytes: once(worker, 'message').then(([text]) => ({ text, lookups })) }
}

async function logIn(settings) {
  const broker = await startBroker({ settings })
  void connectAmqp(broker.url).catch(() => {})
  return broker
}

const CLIENTS = {
  'a shovel': [
    /^AMQP/,
    (port) => {
      const value = { 'src-uri': `amqp://${HOST}:${port}`, 'src-queue': 'q', 'dest-uri': 'amqp://', 'dest-queue': 'q' }
      return startBroker({ definitions: { parameters: [{ vhost: '/', component: 'shovel', name: 's', value }] } })
    },
  ],
  'an LDAP login': [
    /^0/,
    (port) => logIn({ 'auth_backends.1': 'ldap', 'auth_ldap.servers.1': HOST, 'auth_ldap.port': port }),
  ],
  'the HTTP client': [
    /^GET/,
    (port) => {
      void new HttpClient(undefined, { timeoutMs: 20_000, bodyBytesMax: 1 })
        .request(`http://${HOST}:${port}`)
        .catch(() => {})
    },
  ],
  'the HTTPS client, with the name of the server': [
    /far\.test/,
    (port) => {
      void new HttpClient(undefined, { timeoutMs: 20_000, bodyBytesMax: 1 })
        .request(`https://${HOST}:${port}`)
        .catch(() => {})
    },
  ],
  'syslog over TCP': [
    /^\d+ <\d+>/,
    (port) => {
      const server = { 'log.syslog.transport': 'tcp', 'log.syslog.host': HOST, 'log.syslog.port': port }
      return startBroker({ settings: { 'log.syslog': true, 'log.syslog.level': 'info', ...server } })
    },
  ],
  ctl: [
    /./s,
    (port) => {
      const request = { command: 'status', args: [], options: {} }
      void executeControl({
        address: { host: HOST, port },
        cookie: Buffer.from('cookie'),
        clientName: 'ctl',
        request,
        timeoutMs: 20_000,
        onRow() {},
      })
    },
  ],
}

test.runIf(process.platform === 'linux').each(Object.keys(CLIENTS))(
  '%s connects at its first attempt',
  async (name) => {
    const [greeting, start] = CLIENTS[name]
    const { port, worker, firstBytes } = await slowListener()
    const broker = await start(port)
    onTestFinished(async () => {
      await worker.terminate()
      await broker?.stop()
    })
    expect(await firstBytes).toEqual({ text: expect.stringMatching(greeting), lookups: 1 })
  },
)

test('a broker that stops closes its connection to syslog', async () => {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const accepted = once(server, 'connection')
  const target = {
    'log.syslog.transport': 'tcp',
    'log.syslog.host': '127.0.0.1',
    'log.syslog.port': server.address().port,
  }
  const broker = await startBroker({ settings: { 'log.syslog': true, ...target } })
  const [socket] = await accepted
  socket.resume()
  await broker.stop()

  await expect
    .poll(() => socket.destroyed, { timeout: 5000 })
    .toBe(true)
    .finally(() => socket.destroy())
})
