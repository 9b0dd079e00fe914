import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect as tcpConnect } from 'node:net'
import { Duplex } from 'node:stream'
import { createServer, connect as tlsConnect } from 'node:tls'
import { Authority, pemFile, tlsFiles, tlsIdentity, WHEN_ALL_ARE_VALID_MS } from '@warren/testkit/certificates'
import { freePort } from '@warren/testkit/nodes'
import { afterEach, expect, onTestFinished, test } from 'vitest'
import { batchOf, connect, heartbeat, openNode, type TestNode, until } from '../../test-support/endpoints.ts'
import { executeControl } from '../client/control-client.ts'
import { readTlsFiles } from './tls-files.ts'

const ABANDONED = 'info inter-node connection closed during the TLS handshake'
const opened: TestNode[] = []

async function node(...options: Parameters<typeof openNode>): Promise<TestNode> {
  const created = await openNode(...options)
  opened.push(created)
  return created
}

/** Makes each the other's peer and waits for some attempts. */
async function attempt(a: TestNode, b: TestNode): Promise<void> {
  a.endpoint.control.setPeers([b.peer])
  b.endpoint.control.setPeers([a.peer])
  await until(() => a.control.events.length >= 3 && b.control.events.length >= 3, 'several attempts')
}

function rejections(of: TestNode, other: TestNode): readonly (string | undefined)[] {
  const seen = ['connection to node rejected', 'inter-node connection rejected'].map((text) => {
    const lines = of.log.lines.filter((line) => line.includes(text))
    expect(lines.length, `${text} on ${of.identity.name}, seen by ${other.identity.name}`).toBeLessThan(2)
    return /"reason":"([^"]*)"/.exec(lines[0] ?? '')?.[1]
  })
  expect(of.control.events.filter((event) => event.startsWith('connected'))).toEqual([])
  expect(of.endpoint.data.isUp(other.peer.id)).toBe(false)
  return seen
}

afterEach(async () => {
  await Promise.all(opened.splice(0).map(({ endpoint }) => endpoint.close()))
})

test('two nodes with certificates of one authority have their lanes over TLS', async () => {
  const a = await node('a', { tls: tlsIdentity() })
  const b = await node('b', { tls: tlsIdentity() })
  await connect(a, b)
  for (let sequence = 1; sequence <= 100; sequence++) a.endpoint.control.send(b.peer.id, heartbeat(sequence))
  a.endpoint.data.send(b.peer.id, batchOf('private'))
  for (let i = 0; i < 40; i++) b.endpoint.data.send(a.peer.id, batchOf(Buffer.alloc(512 * 1024, 'warren')))
  await until(() => b.control.messages.length === 100 && b.data.batches.length === 1, 'messages and a batch')
  await until(() => a.data.batches.length === 40, 'more than a window of batches')
  expect(b.data.batches[0]?.toString()).toContain('private')
  expect(a.log.lines.concat(b.log.lines).filter((line) => line.startsWith('error'))).toEqual([])
})

function inMode(mode) {
  return mode === 'none' ? {} : { tls: readTlsFiles({ ...tlsFiles({}), mode }, { nowMs: WHEN_ALL_ARE_VALID_MS }).value }
}

test.each([
  ['none', 'allow'],
  ['allow', 'prefer'],
  ['prefer', 'require'],
])('nodes in the modes %s and %s have their lanes', async (one, other) => {
  const [a, b] = [await node('a', inMode(one)), await node('b', inMode(other))]
  await connect(a, b)
  expect(a.log.lines.concat(b.log.lines).filter((line) => line.startsWith('error'))).toEqual([])
})

test.each([
  ['prefer', 'none'],
  ['allow', 'require'],
])('a node in the mode %s does not connect to one in the mode %s', async (one, other) => {
  const [a, b] = [await node('a', inMode(one)), await node('b', inMode(other))]
  a.endpoint.control.setPeers([b.peer])
  await until(() => a.control.events.length >= 2, 'two attempts')
  expect(a.control.events.filter((event) => event.startsWith('connected'))).toEqual([])
})

test('a session over TLS that breaks comes back', async () => {
  const a = await node('a', { tls: tlsIdentity() })
  const b = await node('b', { tls: tlsIdentity(), port: await freePort() })
  await connect(a, b)
  await b.endpoint.close()
  await until(() => a.control.events.includes('disconnected id-b refused'), 'a refused dial')
  const again = await node('b', { tls: tlsIdentity(), port: b.peer.clusterPort, incarnation: 2 })
  again.endpoint.control.setPeers([a.peer])
  await until(() => a.endpoint.data.isUp(b.peer.id), 'the data lane')
  expect(a.data.events).toEqual(['up id-b', 'down id-b', 'up id-b'])
})

test('a question and a command go over TLS', async () => {
  const a = await node('a', { tls: tlsIdentity() })
  const b = await node('b', { tls: tlsIdentity() })
  const asked = await new Promise<{ readonly ok: boolean }>((resolve) => {
    a.endpoint.control.ask(b.peer, { name: 'x', payload: Buffer.from('please'), timeoutMs: 3000 }, resolve)
  })
  expect(asked.ok).toBe(true)
  expect(await command(b, { tls: tlsIdentity() })).toEqual({ ok: true, value: undefined })
})

test('a wrong cookie is refused inside TLS as outside', async () => {
  const a = await node('a', { tls: tlsIdentity() })
  const b = await node('b', { tls: tlsIdentity(), cookie: 'ANOTHER' })
  await attempt(a, b)
  expect(a.log.count('connection from node rabbit@b rejected: cookie mismatch')).toBe(1)
  expect(a.log.count('connection to node rabbit@b rejected: cookie mismatch')).toBe(1)
  expect(b.control.events.every((event) => event === 'disconnected id-a unauthenticated')).toBe(true)
  expect(await command(a, { tls: tlsIdentity(), cookie: 'ANOTHER' })).toMatchObject({
    error: { kind: 'cookieMismatch' },
  })
})

test('a node without a certificate and one that requires it refuse one another, and both say why, once', async () => {
  const plain = await node('plain')
  const secure = await node('secure', { tls: tlsIdentity() })
  await attempt(plain, secure)
  expect(rejections(plain, secure)).toEqual([
    'the node requires a certificate, and this side has none',
    expect.stringContaining('the other side may expect a certificate, and this node has none'),
  ])
  expect(secure.log.count('the node has no certificate, and this side requires one')).toBe(1)
  expect(secure.log.count('the other side has no certificate, and this node requires one')).toBe(1)
  expect(secure.control.events.every((event) => event === 'disconnected id-plain unauthenticated')).toBe(true)
  expect(plain.control.events.every((event) => event === 'disconnected id-secure unauthenticated')).toBe(true)
})

test('nodes of different authorities refuse one another, and the dialer says why', async () => {
  const a = await node('a', { tls: tlsIdentity() })
  const b = await node('b', { tls: tlsIdentity({ ca: 'other-ca', certificate: 'other', key: 'other-key' }) })
  await attempt(a, b)
  for (const [of, other] of [
    [a, b],
    [b, a],
  ] as const) {
    const [dialled, accepted] = rejections(of, other)
    expect(dialled).toMatch(/^the node's certificate is not from a trusted CA \(/)
    expect(accepted).toBeUndefined()
    expect(of.log.count(ABANDONED)).toBe(1)
  }
})

test.each(['end', 'resetAndDestroy'])(
  'an attempt that its dialer gave up is no certificate error: %s',
  async (close) => {
    const a = await node('a', { tls: tlsIdentity() })
    const socket = tcpConnect(a.endpoint.port, '127.0.0.1').on('error', () => undefined)
    // The ClientHello reaches the node, but the node's response does not reach the dialer.
    const oneWay = new Duplex({ read() {}, write: (chunk, _encoding, done) => socket.write(chunk, done) })
    const dialer = tlsConnect({ socket: oneWay, ALPNProtocols: ['h2'] }).on('error', () => undefined)
    socket.once('data', () => socket[close]())

    await until(() => a.log.lines.length > 0, 'a log line')
    dialer.destroy()
    expect(a.log.lines).toEqual([expect.stringContaining(ABANDONED)])
    expect(a.log.count('certificate')).toBe(0)
  },
)

test('a link that fails just after the TLS handshake makes the node unreachable, and is no certificate error', async () => {
  const [cert, key] = [readFileSync(pemFile('node')), readFileSync(pemFile('node-key'))]
  const sockets = []
  const silent = createServer({ cert, key, ALPNProtocols: ['h2'] }, (socket) => {
    sockets.push(socket.on('error', () => undefined))
  })
  await once(silent.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    silent.close()
  })

  const a = await node('a', { tls: tlsIdentity() })
  a.endpoint.control.setPeers([{ ...a.peer, id: 'id-b', name: 'rabbit@b', clusterPort: silent.address().port }])
  await until(() => a.control.events.length > 0, 'an attempt')
  expect(a.control.events[0]).toBe('disconnected id-b unreachable')
  expect(a.log.count('certificate')).toBe(0)
})

test('who dials with a certificate that expired is refused, and who dials such a node says so', async () => {
  const a = await node('a', { tls: tlsIdentity() })
  const b = await node('b', { tls: tlsIdentity({ certificate: 'expired' }) })
  await attempt(a, b)
  expect(rejections(a, b)).toEqual([
    "the node's certificate has expired",
    'its certificate has expired (CN=expired; CERT_HAS_EXPIRED)',
  ])
  expect(rejections(b, a)[0]).toBe("this side's certificate expired on 2001-01-01T00:00:00.000Z")
})

test('the certificate of a node that is dialled has to be for its host, unless hosts are not looked at', async () => {
  const a = await node('a', { tls: tlsIdentity() })
  const b = await node('b', { tls: tlsIdentity({ certificate: 'elsewhere' }) })
  a.endpoint.control.setPeers([b.peer])
  await until(() => a.control.events.length > 0, 'an attempt')
  expect(rejections(a, b)[0]).toBe("the node's certificate is for DNS:elsewhere.example.org, not for 127.0.0.1")
  expect(await command(b, { tls: tlsIdentity(), tlsHost: 'elsewhere.example.org' })).toMatchObject({ ok: true })
  expect(await command(b, { tls: tlsIdentity({ checksHost: false }) })).toMatchObject({ ok: true })
})

test('on the loopback a certificate for the own host will do as well', async () => {
  const a = await node('a', { tls: tlsIdentity({ certificate: 'elsewhere' }) })
  const own = readTlsFiles(tlsFiles({ certificate: 'elsewhere' }), {
    ownHost: 'elsewhere.example.org',
    nowMs: WHEN_ALL_ARE_VALID_MS,
  })
  expect(own.ok && (await command(a, { tls: own.value }))).toMatchObject({ ok: true })
})

test('a command tells which side lacks a certificate', async () => {
  const plain = await node('plain')
  const secure = await node('secure', { tls: tlsIdentity() })
  expect(await command(secure, {})).toMatchObject({
    error: { kind: 'tlsMismatch', port: secure.endpoint.port, text: expect.stringContaining('requires a certificate') },
  })
  expect(await command(plain, { tls: tlsIdentity() })).toMatchObject({
    error: { kind: 'tlsMismatch', text: 'the node has no certificate, and this side requires one' },
  })
})

test('a client without a certificate gets no further than the handshake', async () => {
  const a = await node('a', { tls: tlsIdentity() })
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    const ca = readFileSync(pemFile('ca'))
    const socket = tlsConnect({ port: a.endpoint.port, host: '127.0.0.1', ca, ALPNProtocols: ['h2'], maxVersion })
    socket.on('error', () => undefined)
    let bytes = 0
    socket.on('data', (chunk) => {
      bytes += chunk.length
    })
    await new Promise<void>((closed) => socket.once('close', () => closed()))
    expect(bytes, 'nothing of HTTP/2').toBe(0)
  }
  expect(a.log.count('"reason":"the other side sent no certificate"')).toBe(1)
})

test.each(['TLSv1.2', 'TLSv1.3'] as const)(
  'a %s session is not taken up again without its certificate',
  async (maxVersion) => {
    const a = await node('a', { tls: tlsIdentity() })
    const common = { port: a.endpoint.port, host: '127.0.0.1', ca: readFileSync(pemFile('ca')), ALPNProtocols: ['h2'] }
    const own = { cert: readFileSync(pemFile('node')), key: readFileSync(pemFile('node-key')) }
    const first = tlsConnect({ ...common, ...own, maxVersion })
    first.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
    await new Promise<void>((answered) => first.once('data', () => answered()))
    const session = first.getSession()
    first.destroy()
    const again = tlsConnect({ ...common, maxVersion, ...(session && { session }) })
    let bytes = 0
    again.on('error', () => undefined)
    again.on('data', (chunk) => {
      bytes += chunk.length
    })
    again.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
    await new Promise<void>((closed) => again.once('close', () => closed()))
    expect(bytes, 'nothing of HTTP/2').toBe(0)
    expect(a.log.count('the other side sent no certificate')).toBe(1)
  },
)

test('garbage and silence on a port with TLS are closed, and nodes still get through', async () => {
  const a = await node('a', { tls: tlsIdentity() })
  const b = await node('b', { tls: tlsIdentity() })
  let closed = 0
  const beginnings = ['PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'GET / HTTP/1.1\r\n\r\n', '\x16\x03\x01', '\x16garbage', '']
  for (const bytes of beginnings) {
    const socket = tcpConnect(b.peer.clusterPort, '127.0.0.1', () => socket.write(Buffer.from(bytes, 'latin1')))
    socket.resume()
    socket.on('error', () => undefined)
    socket.on('close', () => {
      closed += 1
    })
  }
  await connect(a, b)
  await until(() => closed === beginnings.length, 'all strangers are closed')
})

function command(
  of: TestNode,
  given: Partial<Pick<Parameters<typeof executeControl>[0], 'tls' | 'tlsHost'>> & { readonly cookie?: string },
) {
  return executeControl({
    address: { host: '127.0.0.1', port: of.endpoint.port },
    cookie: Buffer.from(given.cookie ?? 'SECRETCOOKIE'),
    tls: given.tls,
    tlsHost: given.tlsHost,
    clientName: 'ctl-1@here',
    request: { command: 'status', arguments: [], options: {} },
    timeoutMs: 5000,
    onRow: () => undefined,
  })
}

test('a stranger whose certificate has an empty subject is refused', async () => {
  const a = await node('a', { tls: tlsIdentity() })
  const authority = new Authority()
  authority.issue('nameless', { subject: '/' })
  const [cert, key] = [readFileSync(authority.file('nameless')), readFileSync(authority.file('nameless-key'))]
  authority.remove()
  const options = { port: a.endpoint.port, host: '127.0.0.1', ALPNProtocols: ['h2'], rejectUnauthorized: false }
  tlsConnect({ ...options, cert, key })
    .on('error', () => undefined)
    .resume()
  await until(() => a.log.count('UNABLE_TO_VERIFY_LEAF_SIGNATURE') === 1, 'the refusal')
})
