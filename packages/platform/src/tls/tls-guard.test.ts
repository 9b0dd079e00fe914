// Over real handshakes: what a refused client and the log learn, and which certificate of a listener expires first.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect, createServer } from 'node:tls'
import { SILENT_LOG } from '@warren/kernel'
import { Authority, FIXED_CERTIFICATES } from '@warren/testkit/certificates'
import { until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { CertificateReloader } from './certificate-reloader.ts'
import { guardedOptions, guardTls } from './tls-guard.ts'

let authority: Authority
const read = (...names: string[]): string => names.map((name) => readFileSync(authority.file(name), 'utf8')).join('')
const identity = (name: string, ...chain: string[]) => ({ cert: read(name, ...chain), key: read(`${name}-key`) })

beforeAll(() => {
  authority = new Authority()
  authority.issue('server', { days: 50 })
  authority.issue('good', { days: 1 })
  authority.issue('short-key', { keyType: 'rsa:1024' })
  authority.issue('sha1', { options: ['-sha1'] })
  authority.issue('critical', { options: ['-addext', '1.3.6.1.4.1.32473.1=critical,ASN1:UTF8String:sensors'] })
  authority.issue('server-only', { options: ['-addext', 'extendedKeyUsage=serverAuth'] })
  authority.issue('root', { isAuthority: true, issuer: '', days: 5 })
  authority.issue('below-root', { issuer: 'root' })
  authority.issue('between', { isAuthority: true, days: 7 })
  authority.issue('below-between', { issuer: 'between' })
  authority.openssl('x509', '-in', 'root.pem', '-key', 'root-key.pem', '-days', '90', '-out', 'renewed-root.pem')
  for (const [name, fixed] of Object.entries({ 'fixed-ca': 'ca', expired: 'expired', 'expired-key': 'node-key' })) {
    writeFileSync(authority.file(name), readFileSync(join(FIXED_CERTIFICATES, `${fixed}.pem`)))
  }
})
afterAll(() => authority.remove())

async function listen(trusted: string[], config = {}, own = ['server']) {
  writeFileSync(authority.file('trusted'), read(...trusted))
  writeFileSync(authority.file('own'), read(...own, `${own[0]}-key`))
  const reloader = new CertificateReloader({
    purpose: 'test',
    log: SILENT_LOG,
    config: {
      ...{ certFile: authority.file('own'), keyFile: authority.file('own'), caCertFile: authority.file('trusted') },
      ...{ asksCertificate: true, needsCertificate: true, depth: 10, minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' },
      ...config,
    },
  })
  const reasons: string[] = []
  const server = createServer(guardedOptions(reloader, 60_000))
  guardTls(server, reloader, SILENT_LOG, undefined, (_, reason) => reasons.push(reason))
  server.on('secureConnection', (socket) => socket.destroyed || socket.on('error', () => undefined).end('served'))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    server.close()
    reloader.close()
  })
  /** Resolves with the server's greeting or the client's error. */
  const greet = (options): Promise<string> =>
    new Promise((done) => {
      const address = { host: '127.0.0.1', port: server.address().port }
      connect({ ...address, ca: read('ca'), ciphers: 'DEFAULT@SECLEVEL=0', ...options })
        .on('data', (data) => done(String(data)))
        .on('error', (error) => done(error.message))
        .on('close', () => done('closed'))
    })
  return { reloader, reasons, greet }
}

describe.each([
  ['TLSv1.3', true],
  ['TLSv1.3', false],
  ['TLSv1.2', true],
  ['TLSv1.2', false],
])('with %s and fail_if_no_peer_cert = %s', (maxVersion, needsCertificate) => {
  test.each([
    [['below-root'], 'unknown ca', 'not issued by a CA in cacertfile'],
    [['expired'], 'certificate expired', "the client's certificate has expired"],
    [['server-only'], 'unsupported certificate', 'does not allow clientAuth'],
    [['below-between', 'between'], 'unknown ca', 'but depth is 0'],
    [['critical'], 'bad certificate', 'not acceptable: unhandled critical extension'],
    [['sha1'], 'bad certificate', 'not acceptable: CA signature digest algorithm too weak'],
    [['short-key'], 'bad certificate', 'not acceptable: EE certificate key too weak'],
  ])('the certificate %j gets the alert "%s"', async (chain, alert, reason) => {
    const { greet, reasons } = await listen(['ca', 'fixed-ca'], { needsCertificate, depth: 0 })

    expect(await greet({ ...identity(...chain), maxVersion })).toContain(`alert ${alert}`)
    await until('the refusal is recorded', () => reasons.length > 0)
    expect(reasons).toEqual([expect.stringContaining(reason)])
  })

  test('a valid certificate is served, and a missing one as configured', async () => {
    const { greet } = await listen(['ca'], { needsCertificate })

    expect(await greet({ ...identity('good'), maxVersion })).toBe('served')
    expect(await greet({ maxVersion })).toMatch(needsCertificate ? 'alert' : 'served')
  })
})

test.each(['TLS_AES_128_GCM_SHA256', 'TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256'])(
  'the alert is encrypted with %s',
  async (ciphers) => {
    const { greet } = await listen(['ca'])

    expect(await greet({ ...identity('below-root'), ciphers })).toContain('alert unknown ca')
  },
)

test.each([
  ['its own certificate, beside an unrelated CA', ['server'], ['root', 'between', 'ca'], 'CN=server'],
  ['an intermediate CA in certfile', ['below-between', 'between'], ['ca'], 'CN=between'],
  ['an intermediate CA in cacertfile', ['below-between'], ['ca', 'between'], 'CN=between'],
  ['its root CA', ['below-root'], ['ca', 'root'], 'CN=root'],
  ['its own certificate, beside a root CA and its renewal', ['below-root'], ['root', 'renewed-root'], 'CN=below-root'],
])('the first expiry of a listener is that of %s', async (_, own, trusted, subject) => {
  expect((await listen(trusted, {}, own)).reloader.expiry.expiringSubject).toBe(subject)
})

test('the chain of another server name counts', async () => {
  const files = { certFile: authority.file('below-root'), keyFile: authority.file('below-root-key') }
  const { reloader } = await listen(['ca', 'root'], { hosts: new Map([['other.example', files]]) })

  expect(reloader.expiry.expiringSubject).toBe('CN=root')
})

test("a CA counts from its first client until it is renewed, but a client's own certificate does not", async () => {
  const { reloader, greet } = await listen(['ca', 'root'])
  const reload = (...trusted: string[]): string => {
    writeFileSync(authority.file('trusted'), read(...trusted))
    reloader.poll()
    return reloader.expiry.expiringSubject
  }
  expect(await greet(identity('good'))).toBe('served')
  expect(reloader.expiry.expiringSubject).toBe('CN=server')

  expect(await greet(identity('below-root'))).toBe('served')
  expect(reloader.expiry.expiringSubject).toBe('CN=root')
  expect(reload('ca', 'root', 'between'), 'after an unrelated change').toBe('CN=root')
  expect(reload('ca', 'root', 'renewed-root'), 'after its renewal').toBe('CN=server')
})
