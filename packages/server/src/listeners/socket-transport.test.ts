import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { SocketTransport } from './socket-transport.ts'

const MIB = 1024 * 1024

function openRecorded(fence) {
  const events: string[] = []
  const unsent: (() => void)[] = []
  const socket = {
    write: (buffer, done) => {
      events.push(String(buffer))
      unsent.push(done)
    },
    end: () => events.push('end'),
  }
  return { events, unsent, transport: new SocketTransport(socket, { fence, heldCloses: { count: 0 } }, {}, () => {}) }
}

test('a socket gets a large message a few MiB at a time, and later output and the end follow it', async () => {
  const { events, unsent, transport } = openRecorded({ isShut: false })
  const done: number[] = []
  for (let i = 0; i < 6; i += 1)
    transport.writeAll([Buffer.from(`${i}a`), Buffer.from(`${i}b`)], MIB, () => done.push(i))
  transport.write(Buffer.from('small'), () => done.push(6))
  transport.end()
  expect(events.splice(0).join()).toBe('0a,0b,1a,1b,2a,2b,3a,3b')
  for (const sent of unsent.splice(0)) sent()
  await new Promise((resolve) => setImmediate(resolve))
  expect(events.join()).toBe('4a,4b,5a,5b,small,end')
  for (const sent of unsent.splice(0)) sent()
  expect(done).toEqual([0, 1, 2, 3, 4, 5, 6])
})

test('output that the fence releases keeps its place behind a large message', async () => {
  const fenced = []
  const fence = { isShut: false, wait: (_connection, go) => fenced.push(go) }
  const { events, unsent, transport } = openRecorded(fence)
  for (const part of ['first', 'second']) transport.writeAll([Buffer.from(part)], 4 * MIB, () => {})
  fence.isShut = true
  transport.write(Buffer.from('after the stall'), () => {})
  for (const go of fenced) go()
  fence.isShut = false
  transport.write(Buffer.from('close'), () => {})
  for (const sent of unsent.splice(0)) sent()
  await new Promise((resolve) => setImmediate(resolve))
  expect(events.join()).toBe('first,second,after the stall,close')
})

async function openPair() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect(server.address().port, '127.0.0.1')
  const [socket] = await once(server, 'connection')
  onTestFinished(() => {
    for (const each of [client, socket]) each.destroy()
    server.close()
  })
  const fence = { isShut: false }
  const transport = new SocketTransport(socket, { fence, heldCloses: { count: 0 } }, {}, () => {})
  transport.descriptor = socket._handle.fd
  return { client, fence, transport }
}

test.each([
  ['writeNow', Buffer.alloc(MIB)],
  ['writeAllNow', Array(2048).fill(Buffer.alloc(512))], // More parts than one system call takes.
])(
  '%s reports the bytes that a full socket accepted, and the client receives exactly those',
  async (method, output) => {
    const { client, transport } = await openPair()
    let accepted = 0
    for (let written = -1; written !== 0; accepted += written) written = transport[method](output, MIB)
    transport.end()
    let received = 0
    for await (const chunk of client) received += chunk.length
    expect(accepted).toBeGreaterThan(0)
    expect(received).toBe(accepted)
    expect(transport.directBytes).toBe(accepted)
  },
)

test.each(['fence', 'end', 'destroy'])('nothing is written directly after: %s', async (cause) => {
  const { fence, transport } = await openPair()
  expect(transport.writeNow(Buffer.from('ab'), 1)).toBe(1)
  if (cause === 'fence') fence.isShut = true
  else transport[cause]()
  expect(transport.writeNow(Buffer.from('ab'), 1)).toBe(0)
  expect(transport.writeAllNow([Buffer.from('ab')])).toBe(0)
})

test('reading continues only when the fence has released every chunk of the connection', async () => {
  const { transport } = await openPair()
  transport.holdReading()
  transport.holdReading()
  transport.releaseReading()
  expect(transport.hasHeldInput).toBe(true)
  transport.releaseReading()
  expect(transport.hasHeldInput).toBe(false)
})

test('only a limited number of paused TLS sockets delay the report of their close', () => {
  const shared = { heldCloses: { count: 0 } }
  const closeMany = () => {
    let reported = 0
    const transports = Array.from({ length: 200 }, () => {
      const transport = new SocketTransport({ pause: () => {}, destroyed: true }, shared, { tls: {} }, () => {})
      transport.loggedIn()
      transport.pauseReading()
      transport.socketClosed(undefined, () => {
        reported += 1
      })
      return transport
    })
    for (const transport of transports) transport.resumeReading()
    return transports.length - reported
  }

  const held = closeMany()
  expect(held).toBeGreaterThan(0)
  expect(held).toBeLessThanOrEqual(128)
  expect(closeMany(), 'released closes no longer count').toBe(held)
})
