import { once } from 'node:events'
import { copyFileSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect, createServer } from 'node:tls'
import { SILENT_LOG } from '@warren/kernel'
import { Authority } from '@warren/testkit/certificates'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { CertificateReloader } from './certificate-reloader.ts'
import { guardedOptions, guardTls } from './tls-guard.ts'

const authority = new Authority()
const [certFile, keyFile, listFile] = [authority.file('server'), authority.file('server-key'), authority.file('list')]
afterAll(() => authority.remove())
beforeAll(() => {
  const config = '[ca]\ndefault_ca = own\n[own]\ndatabase = index\ndefault_md = sha256\ndefault_crl_days = 1\n'
  writeFileSync(join(authority.folder, 'ca.cnf'), config)
  writeFileSync(join(authority.folder, 'index'), '')
})

function writeFiles(subject: string): void {
  for (const file of [certFile, listFile]) rmSync(file, { force: true })
  authority.issue('server', { subject })
  authority.openssl('ca', '-config', 'ca.cnf', '-gencrl', '-cert', 'ca.pem', '-keyfile', 'ca-key.pem', '-out', listFile)
}

function linkToItself(file: string): void {
  rmSync(file)
  symlinkSync(file, file)
}

const SMALL_KEY = ['-newkey', 'rsa:1024', '-nodes', '-subj', '/CN=weak', '-keyout', keyFile, '-out', certFile]

test.each<[string, () => void, string]>([
  ['a key that is too small', () => authority.openssl('req', '-x509', ...SMALL_KEY), 'key too small'],
  [
    'a damaged revocation list',
    () => writeFileSync(listFile, readFileSync(listFile, 'utf8').replace(/\n.*/, '')),
    'list.pem',
  ],
  ['a certificate that links to itself', () => linkToItself(certFile), 'ELOOP'],
  ['a revocation list that links to itself', () => linkToItself(listFile), 'ELOOP'],
])('after %s the previous certificate stays in use until the files are fixed', (_, damage, reason) => {
  writeFiles('/CN=first')
  const errors: unknown[] = []
  const reloader = new CertificateReloader({
    purpose: 'AMQP listener',
    log: { ...SILENT_LOG, error: (_text, fields) => void errors.push(fields?.['reason']) },
    config: {
      certFile,
      keyFile,
      password: undefined,
      caCertFile: authority.file('ca'),
      asksCertificate: true,
      needsCertificate: true,
      depth: 10,
      minVersion: 'TLSv1.2',
      maxVersion: 'TLSv1.3',
      ciphers: undefined,
      honorsCipherOrder: true,
      revocationLists: [listFile],
    },
  })
  onTestFinished(() => reloader.close())
  const server = createServer(reloader.current.options)
  reloader.onRenewed(({ options }) => server.setSecureContext(options))
  damage()
  for (let i = 0; i < 3; i += 1) reloader.poll()
  expect([reloader.current.subject, errors]).toEqual(['CN=first', [expect.stringContaining(reason)]])
  writeFiles('/CN=second')
  reloader.poll()
  expect(reloader.current.subject).toBe('CN=second')
})

test.each(['TLSv1.2', 'TLSv1.3'])(
  "a client's %s session is not resumed after its CA was removed",
  async (maxVersion) => {
    writeFiles('/CN=server')
    authority.issue('client')
    authority.issue('other-ca', { isAuthority: true, issuer: '' })
    const caCertFile = authority.file('trusted')
    copyFileSync(authority.file('ca'), caCertFile)
    const verified = { asksCertificate: true, needsCertificate: true, depth: 10 }
    const config = { certFile, keyFile, caCertFile, ...verified, minVersion: 'TLSv1.2', maxVersion }
    const reloader = new CertificateReloader({ purpose: 'AMQP listener', log: SILENT_LOG, config })
    const server = createServer(guardedOptions(reloader, 60_000), (socket) =>
      socket.on('error', () => {}).end('welcome'),
    )
    guardTls(server, reloader, SILENT_LOG)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => {
      reloader.close()
      server.close()
    })
    const [ca, cert, key] = ['ca', 'client', 'client-key'].map((name) => readFileSync(authority.file(name)))
    let session: Buffer | undefined
    const visit = (): Promise<string> => {
      const socket = connect({ host: '127.0.0.1', port: server.address().port, ca, cert, key, session })
      let outcome = 'refused'
      socket.on('error', () => {}).on('session', (given) => (session = given))
      socket.on('data', () => (outcome = socket.isSessionReused() ? 'resumed' : 'accepted'))
      return new Promise((resolve) => socket.on('close', () => resolve(outcome)))
    }
    expect(await visit()).toBe('accepted')
    expect(await visit()).toBe('resumed')

    copyFileSync(authority.file('other-ca'), caCertFile)
    reloader.poll()

    expect(await visit()).toBe('refused')
  },
)
