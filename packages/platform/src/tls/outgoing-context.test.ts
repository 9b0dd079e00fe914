import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Authority } from '@warren/testkit/certificates'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { configOf } from '../../../auth-backends/test-support/backend-harness.ts'
import type { OutgoingTls } from '../../../config/src/tls/outgoing-tls.ts'
import { HttpClient } from '../http/http-client.ts'

const LIMITS = { timeoutMs: 20_000, bodyBytesMax: 100 }
const authority = new Authority()
authority.issue('between', { isAuthority: true })
authority.issue('server', {
  issuer: 'between',
  alternativeNames: 'DNS:auth.example.org,DNS:*.any.example.org,IP:127.0.0.1',
})
const read = (name: string): string => readFileSync(authority.file(name), 'utf8')
const server = createServer(
  {
    cert: read('server') + read('between'),
    key: read('server-key'),
    maxVersion: 'TLSv1.2',
    ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256',
  },
  (request, response) => {
    if (request.url === '/down') response.writeHead(307, { location: url.replace('https:', 'http:') })
    response.shouldKeepAlive = false
    response.end('allow')
  },
)
let url = ''

beforeAll(async () => {
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening))
  url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
})
afterAll(() => {
  server.close().closeAllConnections()
  authority.remove()
})

const tlsOf = (...lines: readonly string[]): OutgoingTls =>
  configOf(lines.map((line) => `auth_http.ssl_options.${line}`)).httpBackend.tls

test.each([
  ['depth = 1', '/', 'allow'],
  ['depth = 0', '/', '1 intermediate CAs, but depth is 0'],
  ['sni = auth.example.org', '/', 'allow'],
  ['sni = other.example.org', '/', 'does not match'],
  ['versions.1 = tlsv1.2', '/', 'allow'],
  ['versions.1 = tlsv1.3', '/', 'protocol version'],
  ['ciphers.1 = ECDHE-ECDSA-AES128-GCM-SHA256', '/', 'allow'],
  ['ciphers.1 = ECDHE-ECDSA-AES256-GCM-SHA384', '/', 'handshake failure'],
  ['verify = verify_peer', '/down', 'from HTTPS to HTTP'],
])('with %s a request for %s ends with: %s', async (line, path, expected) => {
  const client = new HttpClient(tlsOf(`cacertfile = ${authority.file('ca')}`, line), LIMITS)
  expect(await client.request(url + path).then(({ text }) => text, String)).toContain(expected)
  client.close()
})

test.each([
  ['wildcard', 'a.any.example.org', 'allow'],
  ['none', 'a.any.example.org', 'allow'],
  ['none', 'auth.example.org', 'allow'],
  ['none', 'other.example.org', 'does not match'],
])('with hostname_verification = %s, the name %s ends with: %s', async (mode, name, expected) => {
  const tls = tlsOf(`cacertfile = ${authority.file('ca')}`, `hostname_verification = ${mode}`, `sni = ${name}`)
  const client = new HttpClient(tls, LIMITS)
  expect(await client.request(url).then(({ text }) => text, String)).toContain(expected)
  client.close()
})

test('with crl_check a server is refused as soon as the lists revoke its certificate', async () => {
  const settings = '[ca]\ndefault_ca = own\n[own]\ndatabase = index.txt\ndefault_md = sha256\ndefault_crl_days = 30\n'
  writeFileSync(join(authority.folder, 'authority.conf'), settings)
  writeFileSync(join(authority.folder, 'index.txt'), '')
  const act = (ca: string, ...action: string[]) =>
    authority.openssl('ca', '-config', 'authority.conf', '-cert', `${ca}.pem`, '-keyfile', `${ca}-key.pem`, ...action)
  for (const ca of ['ca', 'between']) act(ca, '-gencrl', '-out', `${ca}-list.pem`)
  const sources = ['ca', 'between'].map((ca, at) => `crl_sources.${at + 1}.path = ${authority.file(`${ca}-list`)}`)
  const client = new HttpClient(tlsOf(`cacertfile = ${authority.file('ca')}`, 'crl_check = true', ...sources), LIMITS)
  expect((await client.request(url)).text).toBe('allow')
  act('between', '-revoke', 'server.pem')
  act('between', '-gencrl', '-out', 'between-list.pem')
  await expect(client.request(url)).rejects.toThrow('revoked')
  writeFileSync(authority.file('between-list'), 'damaged')
  await expect(client.request(url)).rejects.toThrow('no revocation list')
  client.close()
})

test.runIf(process.platform === 'linux')('without cacertfile the CAs of the operating system are trusted', async () => {
  await expect(new HttpClient(tlsOf(), LIMITS).request(url)).rejects.toThrow('issuer certificate')
  // OpenSSL reads the system's CAs once per process, from SSL_CERT_FILE if that is set.
  const script = `
    const { HttpClient } = await import(${JSON.stringify(new URL('../http/http-client.ts', import.meta.url).href)})
    const client = new HttpClient(${JSON.stringify(tlsOf())}, ${JSON.stringify(LIMITS)})
    console.log((await client.request('${url}')).text)
    client.close()`
  const env = { SSL_CERT_FILE: authority.file('ca') }
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], { env })
  expect(stdout).toBe('allow\n')
})

test('a request succeeds if the server answers the TLS handshake before the request has its socket', async () => {
  // The client needs its own process, because the server must run while the client is blocked.
  const script = `
    const { subscribe } = await import('node:diagnostics_channel')
    const block = () => console.log(Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500))
    subscribe('net.client.socket', ({ socket }) => socket.once('connect', () => process.nextTick(block)))
    const { HttpClient } = await import(${JSON.stringify(new URL('../http/http-client.ts', import.meta.url).href)})
    const client = new HttpClient(${JSON.stringify(tlsOf(`cacertfile = ${authority.file('ca')}`))}, ${JSON.stringify(LIMITS)})
    console.log((await client.request('${url}')).text)
    client.close()`
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script])
  expect(stdout).toBe('timed-out\nallow\n')
})
