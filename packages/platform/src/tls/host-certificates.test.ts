// Over real handshakes: certificates by host, and certificates that their authority has taken back.
import { readFileSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { connect, createServer, type Server } from 'node:tls'
import { SILENT_LOG } from '@warren/kernel'
import { Authority } from '@warren/testkit/certificates'
import { until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { CertificateReloader } from './certificate-reloader.ts'
import { guardedOptions, guardTls } from './tls-guard.ts'

const AUTHORITY_CONF = `[ca]
default_ca = own
[own]
database = index.txt
crlnumber = number.txt
certificate = ca.pem
private_key = ca-key.pem
default_md = sha256
default_crl_days = 30
`
let authority: Authority
let reloader: CertificateReloader
let server: Server
const warnings: string[] = []

beforeAll(async () => {
  authority = new Authority()
  for (const name of ['server', 'other', 'good', 'lost', 'late']) authority.issue(name)
  writeFileSync(join(authority.folder, 'authority.conf'), AUTHORITY_CONF)
  writeFileSync(join(authority.folder, 'index.txt'), '')
  writeFileSync(join(authority.folder, 'number.txt'), '01\n')
  revoke('lost')
  const log = {
    ...SILENT_LOG,
    warn: (text: string, fields?: object) => void warnings.push(`${text} ${JSON.stringify(fields)}`),
  }
  reloader = new CertificateReloader({
    purpose: 'test',
    log,
    pollMs: 3_600_000,
    config: {
      certFile: authority.file('server'),
      keyFile: authority.file('server-key'),
      caCertFile: authority.file('ca'),
      asksCertificate: true,
      needsCertificate: false,
      depth: 10,
      honorsCipherOrder: true,
      refusesRenegotiation: true,
      ciphers: undefined,
      minVersion: 'TLSv1.2',
      maxVersion: 'TLSv1.3',
      password: undefined,
      revocationLists: [authority.file('list')],
      hosts: new Map([['mq.example.org', { certFile: authority.file('other'), keyFile: authority.file('other-key') }]]),
    },
  })
  server = createServer(guardedOptions(reloader, 5_000))
  guardTls(server, reloader, log)
  server.on('secureConnection', (socket) => {
    if (!socket.destroyed) socket.end('welcome')
  })
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening))
})
afterAll(() => {
  server?.close()
  reloader?.close()
  authority?.remove()
})

function revoke(name: string): void {
  authority.openssl('ca', '-config', 'authority.conf', '-revoke', `${name}.pem`)
  authority.openssl('ca', '-config', 'authority.conf', '-gencrl', '-out', 'list.pem')
}

/** What the server says, and the name in its certificate. */
function visit(name: string, servername = 'localhost'): Promise<{ readonly said: string; readonly shown: unknown }> {
  const read = (file: string): Buffer => readFileSync(authority.file(file))
  const { port } = server.address() as AddressInfo
  return new Promise((done) => {
    const own = { cert: read(name), key: read(`${name}-key`), ca: read('ca') }
    const socket = connect({ port, host: '127.0.0.1', servername, checkServerIdentity: () => undefined, ...own })
    let [said, shown]: [string, unknown] = ['', undefined]
    socket.on('secureConnect', () => {
      shown = socket.getPeerCertificate().subject.CN
    })
    socket
      .on('data', (text) => {
        said += String(text)
      })
      .on('error', () => undefined)
      .on('close', () => done({ said, shown }))
  })
}

test('who asks for a host with a certificate of its own is shown that one, everybody else that of the port', async () => {
  expect(await visit('good')).toEqual({ said: 'welcome', shown: 'server' })
  expect(await visit('good', 'MQ.example.org')).toEqual({ said: 'welcome', shown: 'other' })
  expect(await visit('good', 'unknown.example.org')).toEqual({ said: 'welcome', shown: 'server' })
})

test('a certificate that was taken back lets nobody in, under any name of the host, and the log says so', async () => {
  for (const host of ['localhost', 'mq.example.org']) expect((await visit('lost', host)).said).toBe('')
  await until('the log says so', () => warnings.some((line) => line.includes("client's certificate has been revoked")))
})

test('a new list counts without a restart', async () => {
  expect((await visit('late')).said).toBe('welcome')
  revoke('late')
  reloader.poll()
  expect((await visit('late')).said).toBe('')
  expect((await visit('good')).said).toBe('welcome')
})

test('with client_renegotiation = false a TLS 1.2 client cannot renegotiate', async () => {
  const listener = createServer(guardedOptions(reloader, 5_000), (socket) =>
    socket.on('error', () => undefined).resume(),
  )
  await new Promise<void>((listening) => listener.listen(0, '127.0.0.1', listening))
  const outcome = await new Promise((done) => {
    const address = { host: '127.0.0.1', port: (listener.address() as AddressInfo).port }
    const socket = connect({ ...address, rejectUnauthorized: false, maxVersion: 'TLSv1.2' }, () => {
      socket.renegotiate({}, (error) => {
        done(error?.message ?? 'renegotiated')
        socket.destroy()
      })
    })
    socket.on('error', (error) => done(error.message)).resume()
  })
  listener.close()
  expect(outcome).toContain('no renegotiation')
})
