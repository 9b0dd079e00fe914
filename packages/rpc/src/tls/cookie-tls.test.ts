import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type Socket, connect as tcpConnect } from 'node:net'
import { type ConnectionOptions, createServer as createTlsServer, connect as tlsConnect } from 'node:tls'
import { pemFile, tlsFiles, WHEN_ALL_ARE_VALID_MS } from '@warren/testkit/certificates'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { batchOf, connect, openNode, type TestNode, until } from '../../test-support/endpoints.ts'
import { Cookie } from '../auth/cookie.ts'
import { executeControl } from '../client/control-client.ts'
import { cookieDialOptions } from './cookie-tls.ts'
import { isSameMachine } from './same-machine.ts'
import { readTlsFiles } from './tls-files.ts'

// Every connection of these tests counts as one between two machines.
vi.mock('./same-machine.ts', () => ({ isSameMachine: vi.fn() }))
beforeEach(() => void isSameMachine.mockReset().mockReturnValue(false))

const SECRET = 'a confidential message'
const cookieOf = (text: string): Cookie => new Cookie(Buffer.from(text))
const inMode = (mode) => readTlsFiles({ ...tlsFiles({}), mode }, { nowMs: WHEN_ALL_ARE_VALID_MS }).value

async function node(...options: Parameters<typeof openNode>): Promise<TestNode> {
  const created = await openNode(...options)
  onTestFinished(() => created.endpoint.close())
  return created
}

async function listen(server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return server.address().port
}

/** Puts a recording relay before `target`. With `refusesTls`, the two behave like a node of Warren 0.7. */
async function recorded(target: TestNode, relay = { refusesTls: false }): Promise<TestNode & { traffic(): string }> {
  const chunks: Buffer[] = []
  const forward = (from: Socket, first: Buffer): void => {
    const to = tcpConnect(target.endpoint.port, '127.0.0.1').on('error', () => from.destroy())
    to.on('data', (bytes) => chunks.push(bytes)).write(first)
    from.on('close', () => to.destroy())
    from.pipe(to).pipe(from)
  }
  const server = createServer((socket) => {
    socket.on('error', () => undefined).on('data', (bytes) => chunks.push(bytes))
    socket.once('data', (first) => {
      if (relay.refusesTls && first[0] === 0x16) socket.end(Buffer.from([0x15, 3, 1, 0, 2, 2, 70]))
      else forward(socket, first)
    })
  })
  const peer = { ...target.peer, clusterPort: await listen(server) }
  return { ...target, peer, traffic: () => Buffer.concat(chunks).toString('latin1') }
}

const oldNode = async (name: string) => recorded(await node(name, { encryption: 'off' }), { refusesTls: true })

async function exchange(a: TestNode, b: TestNode): Promise<void> {
  await connect(a, b)
  a.endpoint.data.send(b.peer.id, batchOf(SECRET))
  b.endpoint.data.send(a.peer.id, batchOf(SECRET))
  await until(() => a.data.batches.length > 0 && b.data.batches.length > 0, 'a batch in each direction')
}

async function failToDial(from: TestNode, to: TestNode): Promise<void> {
  from.endpoint.control.setPeers([to.peer])
  await until(() => from.control.events.length >= 3, 'several attempts')
  expect(new Set(from.control.events)).toEqual(new Set([`disconnected ${to.peer.id} unauthenticated`]))
}

function command(port: number, { cookie = 'SECRETCOOKIE', ...given } = {}) {
  return executeControl({
    address: { host: '127.0.0.1', port },
    cookie: Buffer.from(cookie),
    clientName: 'ctl-1@here',
    request: { command: 'status', arguments: [SECRET], options: {} },
    timeoutMs: 20_000,
    onRow: () => undefined,
    ...given,
  })
}

test('lanes and commands show neither content nor names to an observer', async () => {
  const [a, b] = [await recorded(await node('a')), await recorded(await node('b'))]
  await exchange(a, b)
  expect(await command(b.peer.clusterPort)).toMatchObject({ ok: true })

  for (const text of [SECRET, 'rabbit@', 'ctl-1']) expect(a.traffic() + b.traffic()).not.toContain(text)
  expect([...a.log.lines, ...b.log.lines].filter((line) => !line.startsWith('info'))).toEqual([])
})

test.each([
  ['on one machine', true, 'required'],
  ['with encryption off on both sides', false, 'off'],
])('connections %s are unencrypted', async (_, isLocal, encryption) => {
  isSameMachine.mockReturnValue(isLocal)
  const options = { encryption }
  const [a, b] = [await node('a', options), await recorded(await node('b', options))]
  await exchange(a, b)
  expect(b.traffic()).toContain(SECRET)
})

test('the handshake is TLS 1.3 with an ephemeral key exchange', async () => {
  const a = await node('a')
  const socket = tlsConnect({
    ...cookieDialOptions(cookieOf('SECRETCOOKIE')),
    host: '127.0.0.1',
    port: a.endpoint.port,
  })
  await once(socket, 'secureConnect')
  expect(socket.getProtocol()).toBe('TLSv1.3')
  expect(socket.getEphemeralKeyInfo().name).toMatch(/X25519/)
  socket.destroy()
})

test.each([
  ['none', {}],
  ['allow', { tls: inMode('allow') }],
])('a wrong cookie is named on both sides, once (certificate mode: %s)', async (_, options) => {
  const [a, b] = [await node('a', { cookie: 'ANOTHER' }), await node('b', options)]
  await failToDial(a, b)
  expect(await command(b.endpoint.port, { cookie: 'ANOTHER' })).toMatchObject({ error: { kind: 'cookieMismatch' } })
  expect(a.log.count('connection to node rabbit@b rejected: cookie mismatch')).toBe(1)
  expect(b.log.count('"reason":"cookie mismatch"')).toBe(1)
})

test('both cookies of a rotation are accepted until it ends', async () => {
  const cookie = cookieOf('OLD')
  const a = await node('a', { cookie })
  const accepted = async (): Promise<boolean[]> =>
    Promise.all(['OLD', 'NEW'].map(async (each) => (await command(a.endpoint.port, { cookie: each })).ok))

  expect(await accepted()).toEqual([true, false])
  cookie.alsoTake(Buffer.from('NEW'))
  expect(await accepted()).toEqual([true, true])
  cookie.turnTo(Buffer.from('NEW'))
  expect(await accepted()).toEqual([true, true])
  cookie.alsoTake(undefined)
  expect(await accepted()).toEqual([false, true])
})

test('ENCRYPT-1: a refusal of TLS makes no dialer fall back, and the error names the cause', async () => {
  const [a, old] = [await node('a'), await oldNode('old')]
  await failToDial(a, old)
  const refused = await command(old.peer.clusterPort)

  expect(refused.error).toMatchObject({ kind: 'tlsMismatch', text: expect.stringContaining('an old release') })
  expect(a.log.count('an old release')).toBe(1)
  expect(old.traffic()).not.toContain('HTTP/2')
})

test.each([
  ['cannot encrypt', () => oldNode('b'), 'rabbit@b runs a release before 3.8.0'],
  ['names no release', () => node('b'), 'rabbit@b runs a release before 3.8.0'],
  ['names an old release', () => node('b', { releases: { own: '3.7.2', oldest: '3.6.0' } }), 'runs Warren 3.7.2'],
  ['runs the previous release', () => node('b', { releases: { own: '3.8.1', oldest: '3.7.0' } }), undefined],
  ['has another cookie', () => node('b', { cookie: 'OTHER' }), undefined],
])('VERSIONS-2: the check of a member that %s', async (_, open, reason) => {
  const [a, b] = [await node('a', { releases: { own: '3.9.0', oldest: '3.8.0' } }), await open()]
  expect(await a.endpoint.processes.releases.checkMember(b.peer)).toEqual(reason && expect.stringContaining(reason))
})

test('ENCRYPT-2: an unencrypted connection from another machine is refused before the node names itself', async () => {
  const [old, a] = [await node('old', { encryption: 'off' }), await recorded(await node('a'), { refusesTls: true })]
  await failToDial(old, a)
  expect(a.traffic()).not.toContain('rabbit@a')
  expect(a.log.count('the other side does not use TLS, and this node requires it')).toBe(1)
})

test('a dialer that begins without encryption uses it for a node that requires it', async () => {
  const [a, b] = [await node('a', { encryption: 'off' }), await recorded(await node('b'))]
  await exchange(a, b)
  for (let i = 0; i < 20; i += 1) {
    isSameMachine.mockImplementation((socket) => socket.remotePort === b.peer.clusterPort) // A published port.
    expect(await command(b.peer.clusterPort)).toMatchObject({ ok: true })
  }
  expect(b.traffic()).not.toContain(SECRET)
})

test.each([
  [undefined, 'allow'],
  ['allow', 'allow'],
  ['allow', 'prefer'],
  ['prefer', 'require'],
])('nodes in the certificate modes %s and %s have encrypted lanes', async (...modes) => {
  const [one, other] = modes.map((mode) => ({ tls: mode && inMode(mode) }))
  const [a, b] = [await recorded(await node('a', one)), await recorded(await node('b', other))]
  await exchange(a, b)
  expect(a.traffic() + b.traffic()).not.toContain(SECRET)
})

test.each(['required', 'off'])(
  'the cookie does not replace a required certificate (encryption: %s)',
  async (encryption) => {
    const a = await node('a', { tls: inMode('require'), encryption })
    const { error } = await command(a.endpoint.port, { encryption })
    expect(error).toMatchObject({
      kind: 'tlsMismatch',
      text: 'the node requires a certificate, and this side has none',
    })
    await until(() => a.log.count('has no certificate, and this node requires one') === 1, 'the reason in the log')
  },
)

test('a dialer trusts no certificate in place of the cookie, not even a valid one', async () => {
  const [cert, key, ca] = ['node', 'node-key', 'ca'].map((name) => readFileSync(pemFile(name)))
  const port = await listen(createTlsServer({ cert, key }))
  const socket = tlsConnect({ ...cookieDialOptions(cookieOf('SECRETCOOKIE')), ca, host: '127.0.0.1', port })
  await expect(once(socket, 'secureConnect')).rejects.toThrow('requires a certificate')
})

test.each<[string, ConnectionOptions]>([
  ['no key', { pskCallback: () => null }],
  ['another cipher suite, with which the key is ignored', { ciphers: 'TLS_AES_256_GCM_SHA384' }],
  ['only the identity', { pskCallback: () => ({ ...offer(), psk: Buffer.alloc(32) }) }],
  ['a longer identity', { pskCallback: () => ({ ...offer(), identity: `${offer().identity}é` }) }],
])('a client with %s gets no further than the handshake', async (_, changes) => {
  for (const tls of [undefined, inMode('allow')]) {
    const a = await node('a', { tls })
    const options = { ...cookieDialOptions(cookieOf('SECRETCOOKIE')), rejectUnauthorized: false, ...changes }
    const socket = tlsConnect({ ...options, host: '127.0.0.1', port: a.endpoint.port, ALPNProtocols: ['h2'] })
    socket.on('error', () => undefined).resume()
    await new Promise((closed) => socket.once('close', closed))
    expect(socket.bytesRead, 'nothing of HTTP/2').toBe(0)
  }
})

const offer = () => cookieDialOptions(cookieOf('SECRETCOOKIE')).pskCallback(null)

test('a port of another protocol is not taken for an old node', async () => {
  const port = await listen(createServer((socket) => socket.resume().end('AMQP\0\0\x09\x01')))
  expect(await command(port)).toMatchObject({ error: { kind: 'unreachable', reason: 'notWarren' } })
})
