import { readFileSync, writeFileSync } from 'node:fs'
import { Authority } from '@warren/testkit/certificates'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { TlsConfig } from '../../../config/src/tls/tls-options.ts'
import { readRevocationLists } from './revocation-lists.ts'
import { readServerCertificate } from './server-certificate.ts'

let authority: Authority
beforeAll(() => {
  authority = new Authority()
  authority.issue('between', { isAuthority: true })
  authority.issue('server', { issuer: 'between', keyType: 'rsa:2048' })
  authority.issue('other')
})
afterAll(() => authority.remove())

const read = (name: string): string => readFileSync(authority.file(name), 'utf8')

/** Files with these contents. */
function problemsOf(cert: string, key: string, more: { password?: string; ca?: string } = {}): readonly string[] {
  writeFileSync(authority.file('c'), cert)
  writeFileSync(authority.file('k'), key)
  writeFileSync(authority.file('a'), more.ca ?? read('ca'))
  const certificate = readServerCertificate(config(more.password))
  if (!certificate.ok) return certificate.error.map((text) => text.replaceAll(`${authority.folder}/`, ''))
  const chain = String(certificate.value.options.cert).match(/BEGIN/g) ?? []
  return [`${certificate.value.subject}, ${chain.length} shown`]
}

function config(password: string | undefined): TlsConfig {
  return {
    certFile: authority.file('c'),
    keyFile: authority.file('k'),
    caCertFile: authority.file('a'),
    password,
    asksCertificate: false,
    needsCertificate: false,
    depth: 10,
    honorsCipherOrder: true,
    ciphers: undefined,
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
  }
}

test('lone carriage returns are line breaks, and a file that ends within a certificate is refused', () => {
  const [cert, key] = [read('server') + read('between'), read('server-key')]
  expect(problemsOf(cert.replaceAll('\n', '\r'), key.replaceAll('\n', '\r'))).toEqual(['CN=server, 2 shown'])
  expect(problemsOf(cert.slice(0, -100), key)).toEqual([expect.stringContaining('the file is truncated')])
})

test('a truncated revocation list is refused, also in UTF-16', () => {
  writeFileSync(authority.file('list'), '\ufeff-----BEGIN X509 CRL-----\rMIIB', 'utf16le')
  const lists = readRevocationLists([authority.file('list')])
  expect(lists).toEqual({ ok: false, error: expect.stringContaining('the file is truncated') })
})

test('keys are taken in each form that people have', () => {
  const [cert, key] = [read('server') + read('between'), read('server-key')]
  const good = ['CN=server, 2 shown']
  authority.openssl('rsa', '-in', 'server-key.pem', '-traditional', '-out', 'pkcs1.pem')
  authority.openssl(
    'rsa',
    '-in',
    'server-key.pem',
    '-traditional',
    '-aes128',
    '-passout',
    'pass:hush',
    '-out',
    'old.pem',
  )
  authority.openssl('pkcs8', '-topk8', '-in', 'server-key.pem', '-passout', 'pass:hush', '-out', 'locked.pem')
  expect(problemsOf(cert, key)).toEqual(good)
  expect(problemsOf(cert, read('pkcs1'))).toEqual(good)
  for (const locked of ['old', 'locked']) {
    expect(problemsOf(cert, read(locked), { password: 'hush' })).toEqual(good)
    expect(problemsOf(cert, read(locked))[0]).toContain('the key is encrypted')
  }
  expect(problemsOf(cert, `\ufeffBag Attributes\r\n${(cert + key).replaceAll('\n', '\r\n')}`)).toEqual(good)
  writeFileSync(authority.file('wide'), `\ufeff${cert}`, 'utf16le')
  expect(readServerCertificate({ ...config(undefined), certFile: authority.file('wide') }).ok).toBe(true)
})

test('the chain is put in order, also when parts of it are in the file of the authorities', () => {
  const chain = [read('server'), read('between'), read('ca')]
  const good = ['CN=server, 2 shown']
  expect(problemsOf(chain.join(''), read('server-key'))).toEqual(good)
  expect(problemsOf(chain.toReversed().join(''), read('server-key'))).toEqual(good)
  expect(problemsOf(read('server'), read('server-key'), { ca: read('ca') + read('between') })).toEqual(good)
  expect(problemsOf(read('server'), read('server-key'))).toEqual(['CN=server, 1 shown'])
})

test('a root CA is given to OpenSSL only where OpenSSL would send it anyway', () => {
  const [cert, key] = [read('other'), read('other-key')]
  expect(problemsOf(cert, key), 'signed by the root in cacertfile').toEqual(['CN=other, 2 shown'])
  expect(problemsOf(cert + read('ca'), key, { ca: read('between') }), 'in certfile').toEqual(['CN=other, 1 shown'])
  expect(problemsOf(cert, key, { ca: read('ca') + read('between') }), 'several CAs').toEqual(['CN=other, 1 shown'])
  expect(problemsOf(read('ca'), read('ca-key')), 'self-signed').toEqual([expect.stringMatching(/, 1 shown$/)])
})

test('what does not belong together is named', () => {
  expect(problemsOf(read('server'), read('other-key'))).toEqual([
    'k.pem: the private key does not match any certificate in c.pem',
  ])
  expect(problemsOf(read('server-key'), read('server'), { ca: 'nothing' })).toHaveLength(3)
})

test('a file in DER or PKCS#12 format, or with indented PEM, is named as such', () => {
  authority.openssl('x509', '-in', 'server.pem', '-outform', 'DER', '-out', 'der.pem')
  authority.openssl('pkey', '-in', 'server-key.pem', '-outform', 'DER', '-out', 'der-key.pem')
  const bundle = ['-in', 'server.pem', '-inkey', 'server-key.pem', '-passout', 'pass:hush', '-out', 'p12.pem']
  authority.openssl('pkcs12', '-export', ...bundle)
  for (const name of ['server', 'server-key']) {
    writeFileSync(authority.file(`indented-${name}`), read(name).replace(/^/gm, '    '))
  }
  for (const [cert, key, format] of [
    ['der', 'der-key', 'DER format'],
    ['p12', 'p12', 'PKCS#12 format'],
    ['indented-server', 'indented-server-key', 'indented'],
  ] as const) {
    const files = { certFile: authority.file(cert), keyFile: authority.file(key), caCertFile: authority.file(cert) }
    const error = Array.from({ length: 3 }, () => expect.stringContaining(format))
    expect(readServerCertificate({ ...config(undefined), ...files })).toEqual({ ok: false, error })
  }
})

test('a certificate may have an empty subject', () => {
  authority.issue('nameless', { subject: '/' })
  expect(problemsOf(read('nameless'), read('nameless-key'))).toEqual([', 2 shown'])
})

test('an empty CA file is accepted unless clients are verified', () => {
  expect(problemsOf(read('server'), read('server-key'), { ca: '\n' })).toEqual(['CN=server, 1 shown'])
  const verifying = readServerCertificate({ ...config(undefined), asksCertificate: true })
  expect(verifying).toEqual({ ok: false, error: [expect.stringContaining('found no "-----BEGIN CERTIFICATE-----"')] })
})

test.each([
  ['server', 'TLSv1.2', 'AES128-GCM-SHA256', true],
  ['server', 'TLSv1.2', 'ECDHE-ECDSA-AES256-GCM-SHA384', false],
  ['server', 'TLSv1.2', 'TLS_AES_256_GCM_SHA384', false],
  ['other', 'TLSv1.2', 'ECDHE-ECDSA-AES256-GCM-SHA384', true],
  ['other', 'TLSv1.2', 'ECDHE-RSA-AES256-GCM-SHA384', false],
  ['other', 'TLSv1.3', 'ECDHE-RSA-AES256-GCM-SHA384', true],
])('the certificate %s up to %s with only %s can serve clients: %s', (name, maxVersion, suite, isUsable) => {
  const files = { certFile: authority.file(name), keyFile: authority.file(`${name}-key`), caCertFile: undefined }
  const { error } = readServerCertificate({ ...config(undefined), ...files, maxVersion, ciphers: [suite] })
  expect(error).toEqual(isUsable ? undefined : [expect.stringContaining('no suite in ciphers works')])
})

test('a default certificate gets no root CA that the certificates of server names would inherit', () => {
  problemsOf(read('other'), read('other-key'))
  const certificate = readServerCertificate({
    ...config(undefined),
    hosts: new Map([['a.example', config(undefined)]]),
  })

  expect(certificate.value.options.cert.match(/BEGIN/g)).toHaveLength(1)
})
