// What a port with TLS turns away, what the log says of it, and how a renewed certificate comes into use.
import { copyFileSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { connect as tcpConnect } from 'node:net'
import { join } from 'node:path'
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls'
import { Authority, FIXED_CERTIFICATES } from '@warren/testkit/certificates'
import { freePort, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { connect as connectAmqp } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

/** Made by hand with dates of the past. */
const EXPIRED = FIXED_CERTIFICATES
const PROTOCOL_HEADER = Buffer.from('AMQP\0\0\x09\x01', 'latin1')

let authority: Authority
let foreign: Authority
let cluster: ProcessCluster
const ports = { amqps: 0, https: 0, metrics: 0 }

beforeAll(async () => {
  authority = new Authority()
  foreign = new Authority('somebody else')
  foreign.issue('client')
  for (const name of ['first', 'second', 'client', 'near']) authority.issue(name)
  authority.issue('between', { isAuthority: true })
  authority.issue('far', { issuer: 'between' })
  takeCertificate('first')
  const trusted = ['ca.pem', EXPIRED].map((name) => (name === EXPIRED ? join(EXPIRED, 'ca.pem') : authority.file('ca')))
  writeFileSync(authority.file('trusted'), trusted.map((file) => readFileSync(file, 'utf8')).join('\r\n'))
  for (const name of ['amqps', 'https', 'metrics'] as const) ports[name] = await freePort()
  const options = (group: string): string[] => [
    `${group}.cacertfile = ${authority.file('trusted')}`,
    `${group}.certfile = ${authority.file('server')}`, // With its key.
  ]
  const lines = [
    ...[`listeners.ssl.default = 127.0.0.1:${ports.amqps}`, ...options('ssl_options')],
    ...['ssl_options.verify = verify_peer', 'ssl_options.depth = 0'],
    ...['ssl_options.versions.1 = tlsv1.2', 'ssl_options.versions.2 = tlsv1.3'],
    ...[`management.ssl.port = ${ports.https}`, 'management.ssl.ip = 127.0.0.1', ...options('management.ssl')],
    ...[`prometheus.ssl.port = ${ports.metrics}`, 'prometheus.ssl.ip = 127.0.0.1', ...options('prometheus.ssl')],
  ]
  writeFileSync(join(authority.folder, 'node.conf'), lines.join('\n'))
  cluster = await startCluster(1, { joined: false, flags: ['--config', join(authority.folder, 'node.conf')] })
})
afterAll(async () => {
  await cluster?.close()
  authority?.remove()
  foreign?.remove()
})

/** The server's from now on, in one step, as tools that renew certificates do it. */
function takeCertificate(name: string): void {
  const both = [`${name}-key`, name].map((part) => readFileSync(authority.file(part), 'utf8').replaceAll('\n', '\r\n'))
  writeFileSync(authority.file('next'), `\ufeff${both.join('')}`)
  renameSync(authority.file('next'), authority.file('server'))
}

function shown(of: Authority | undefined, name: string, folder = of?.folder): ConnectionOptions {
  if (folder === undefined) return {}
  const file = (part: string): Buffer => readFileSync(join(folder, `${part}.pem`))
  const chain = name === 'far' ? [file('far'), file('between')] : [file(name)]
  return { cert: Buffer.concat(chain), key: file(name === 'expired' ? 'node-key' : `${name}-key`) }
}

function dial(options: ConnectionOptions, port = ports.amqps): TLSSocket {
  const ca = readFileSync(authority.file('ca'))
  const socket = connect({ port, host: '127.0.0.1', servername: 'localhost', ca, ...options })
  socket.on('error', () => undefined)
  return socket
}

/** The beginning of connection.start, or undefined when the connection ended before. */
function greeting(socket: TLSSocket): Promise<Buffer | undefined> {
  socket.write(PROTOCOL_HEADER)
  return new Promise((done) => {
    socket.once('data', done)
    socket.once('close', () => done(undefined))
  })
}

const log = (): string => readFileSync(cluster.node(1).logFile, 'utf8')
const refusals = (): readonly string[] =>
  log()
    .split('\n')
    .filter((line) => line.includes('TLS handshake failed'))

test('a client certificate with an empty subject is accepted', async () => {
  authority.issue('nameless', { subject: '/' })
  const socket = dial(shown(authority, 'nameless'))
  expect(await greeting(socket)).toBeDefined()
  socket.destroy()
})

const REFUSED_CLIENTS: readonly (readonly [string, RegExp, () => ConnectionOptions])[] = [
  ['shows no certificate', /the client sent no certificate/, () => ({})],
  ['shows one of another authority', /not issued by a CA in cacertfile/, () => shown(foreign, 'client')],
  ['shows one that expired', /client's certificate has expired/, () => shown(undefined, 'expired', EXPIRED)],
  ['has an authority too many between', /1 intermediate CAs, but depth is 0: CN=far/, () => shown(authority, 'far')],
  [
    'speaks only old versions',
    /no TLS version in common/,
    () => ({ minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'ALL@SECLEVEL=0' }),
  ],
  [
    'has no cipher suite in common',
    /no cipher suite in common/,
    () => ({ maxVersion: 'TLSv1.2', ciphers: 'ECDHE-RSA-AES128-SHA' }),
  ],
  [
    'does not trust the server',
    /may not trust the server certificate|does not trust the CA/,
    () => ({ ...shown(authority, 'client'), ca: readFileSync(foreign.file('ca')) }),
  ],
]

test.each(REFUSED_CLIENTS)('a client that %s is turned away, and a line says why', async (_, line, options) => {
  const before = refusals().length
  expect(await greeting(dial(options()))).toBeUndefined()
  await until('the log says so', () => refusals().length > before)
  expect(refusals().at(-1)).toMatch(line)
})

test('the client of a refused certificate gets the reason as a TLS alert', async () => {
  const options = { ...shown(foreign, 'client'), ca: readFileSync(authority.file('ca')) }
  await expect(connectAmqp(`amqps://localhost:${ports.amqps}`, options)).rejects.toThrow('alert unknown ca')
})

test('ctl names the certificate that expires first', async () => {
  expect(await cluster.node(1).mustCtl('certificates')).toMatch(/protocol: amqp\/ssl, expires on \S+ \(CN=.+\)/)
  const check = cluster.node(1).mustCtl('check_certificate_expiration', '--within', '1', '--unit', 'years')
  await expect(check).rejects.toThrow(`port: ${ports.https}: CN=`)
})

test('failed handshakes are listed with their causes', async () => {
  const listed = await cluster.node(1).mustCtl('-s', 'list_refusals', 'cause', 'detail')
  expect(listed).toMatch(/^authenticationFailed\t.*sent no certificate/m)
  expect(listed).toMatch(/^authenticationFailed\t.*certificate has expired/m)
  expect(listed).toMatch(/^protocolError\tno TLS version in common/m)
})

test.each([
  ['AMQP without TLS', PROTOCOL_HEADER, /is not using TLS/],
  ['HTTP', Buffer.from('GET / HTTP/1.1\r\n\r\n'), /sent plain HTTP/],
  ['half a handshake', Buffer.from('\x16\x03\x01', 'latin1'), /timed out/],
])('%s is closed, and a line says what it was', async (_, bytes, line) => {
  const before = refusals().length
  const socket = tcpConnect(ports.amqps, '127.0.0.1', () => socket.write(bytes))
  socket.on('error', () => undefined).resume()
  await new Promise((closed) => socket.once('close', closed))
  await until('the log says so', () => refusals().length > before)
  expect(refusals().at(-1)).toMatch(line)
})

test('who only looks whether the port is open leaves no line', async () => {
  const before = log()
  const socket = tcpConnect(ports.amqps, '127.0.0.1', () => socket.end())
  await new Promise((closed) => socket.resume().once('close', closed))
  expect(await greeting(dial(shown(authority, 'near')))).toBeDefined()
  expect(log().slice(before.length)).not.toContain('warn')
})

test.each(['TLSv1.2', 'TLSv1.3'] as const)(
  'a session of %s is taken up again, and nobody gets in by one of somebody refused',
  async (maxVersion) => {
    const session = async (socket: TLSSocket): Promise<Buffer | undefined> => {
      const kept = new Promise<Buffer | undefined>((done) => {
        socket.on('session', done)
        socket.once('close', () => done(undefined))
      })
      await greeting(socket)
      return kept
    }
    const first = dial({ ...shown(authority, 'client'), maxVersion })
    const again = dial({ ...shown(authority, 'client'), maxVersion, session: await session(first) })
    expect(await greeting(again)).toBeDefined()
    expect(again.isSessionReused()).toBe(true)
    const refused = await session(dial({ ...shown(foreign, 'client'), maxVersion }))
    expect(await greeting(dial({ maxVersion, ...(refused && { session: refused }) }))).toBeUndefined()
    for (const socket of [first, again]) socket.destroy()
  },
)

test('a renewed certificate is shown from then on, on each port, and nobody is sent away', async () => {
  const read = (name: string): Buffer => readFileSync(authority.file(name))
  const own = { cert: read('client'), key: read('client-key'), ca: read('ca') }
  const old = await connectAmqp(`amqps://guest:guest@localhost:${ports.amqps}`, own)
  const names = async (): Promise<readonly unknown[]> => {
    const sockets = Object.values(ports).map((port) => dial(shown(authority, 'client'), port))
    await Promise.all(sockets.map((socket) => new Promise((ready) => socket.once('secureConnect', ready))))
    const found = sockets.map((socket) => socket.getPeerCertificate().subject.CN)
    for (const socket of sockets) socket.destroy()
    return found
  }
  expect(await names()).toEqual(['first', 'first', 'first'])
  copyFileSync(authority.file('ca'), authority.file('server')) // No key in it: the old one stays.
  await until('it is told', () => log().includes('new certificate files are unusable'))
  expect(await names()).toEqual(['first', 'first', 'first'])
  takeCertificate('second')
  await until('all ports have it', async () => (await names()).every((name) => name === 'second'))
  expect((await (await old.createChannel()).assertQueue('', { exclusive: true })).messageCount).toBe(0)
  await old.close()
})

test('ctl and the HTTP API list the ports with TLS', async () => {
  const listeners = await cluster.node(1).mustCtl('listeners')
  expect(listeners).toContain(`port: ${ports.amqps}, protocol: amqp/ssl, purpose: AMQP 0-9-1 over TLS`)
  expect(listeners).toContain(`port: ${ports.https}, protocol: https, purpose: HTTP API over TLS (HTTPS)`)
  expect(listeners).toContain(`protocol: https/prometheus, purpose: Prometheus exporter API over TLS (HTTPS)`)
  expect(await cluster.node(1).mustCtl('check_protocol_listener', 'amqp/ssl')).toContain('active')
  const { listeners: shownListeners, contexts } = JSON.parse(await get('/api/overview'))
  expect(shownListeners).toContainEqual(expect.objectContaining({ protocol: 'amqp/ssl', port: ports.amqps }))
  expect(contexts).toContainEqual(expect.objectContaining({ port: String(ports.https), ssl: 'true' }))
  expect(JSON.parse(await get('/api/nodes'))[0].contexts).toEqual(contexts)
  expect(await get('/metrics', ports.metrics)).toContain('rabbitmq_build_info')
})

function get(path: string, port = ports.https): Promise<string> {
  return new Promise((done, failed) => {
    const ca = readFileSync(authority.file('ca'))
    const options = { host: '127.0.0.1', port, path, auth: 'guest:guest', ca, servername: 'localhost', agent: false }
    const asked = request(options, (response) => {
      let body = ''
      response.on('data', (part: Buffer) => {
        body += part.toString()
      })
      response.on('end', () => done(body))
    })
    asked.on('error', failed).end()
  })
}
