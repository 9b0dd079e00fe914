import { once } from 'node:events'
import { copyFileSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { SILENT_LOG } from '@warren/kernel'
import { PeerTlsAcceptor } from '@warren/rpc'
import { Authority } from '@warren/testkit/certificates'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { watchInterNodeCertificate } from './inter-node-certificate.ts'

const authorities = { old: new Authority('old CA'), new: new Authority('new CA') }
for (const [name, authority] of Object.entries(authorities)) authority.issue('node', { subject: `/CN=${name}` })
afterAll(() => {
  for (const authority of Object.values(authorities)) authority.remove()
})

type Name = keyof typeof authorities
const pemOf = (name: Name, file: string): string => readFileSync(authorities[name].file(file), 'utf8')

/** A node whose files are in a folder behind a link, like those of a Kubernetes secret. */
async function openNode(own: Name, ...trusted: Name[]) {
  const folder = mkdtempSync(join(authorities.old.folder, 'node-'))
  const swap = (certificate: Name, ...bundle: Name[]): void => {
    const data = mkdtempSync(join(folder, 'data-'))
    writeFileSync(join(data, 'ca'), bundle.map((name) => pemOf(name, 'ca')).join(''))
    writeFileSync(join(data, 'cert'), pemOf(certificate, 'node'))
    writeFileSync(join(data, 'key'), pemOf(certificate, 'node-key'))
    symlinkSync(data, join(folder, 'next'))
    renameSync(join(folder, 'next'), join(folder, '..data'))
  }
  swap(own, ...trusted)
  for (const file of ['ca', 'cert', 'key']) symlinkSync(join('..data', file), join(folder, file))
  const files = { caCertFile: join(folder, 'ca'), certFile: join(folder, 'cert'), keyFile: join(folder, 'key') }

  const errors: string[] = []
  const log = { ...SILENT_LOG, error: (_text, fields) => void errors.push(fields.reason) }
  const watch = watchInterNodeCertificate({ ...files, checksHost: true }, { ownHost: 'localhost', log }).value
  const onSecure = (socket) => socket.end('welcome')
  const acceptor = new PeerTlsAcceptor({ tls: watch.identity, onSecure, onRefused() {}, onAbandoned() {} })
  const server = createServer((socket) => acceptor.accept(socket.on('error', () => {})))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    watch.close()
    server.close()
  })
  return { ...watch, ...files, errors, swap, port: server.address().port }
}

/** `shown` is the name in the listener's certificate, or `refused`. */
function dial(from, to, more = {}): Promise<{ shown: string; session: Buffer | undefined }> {
  const options = { ...from.identity.dialOptions('localhost'), ALPNProtocols: ['h2'], ...more }
  const socket = connect({ ...options, host: '127.0.0.1', port: to.port })
  const result = { shown: 'refused', session: undefined }
  socket.on('error', () => {})
  socket.on('session', (session) => (result.session = session))
  socket.on('data', () => (result.shown = socket.getPeerCertificate().subject?.CN ?? 'resumed'))
  return new Promise((resolve) => socket.on('close', () => resolve(result)))
}

const shown = async (from, to): Promise<string> => (await dial(from, to)).shown

test('a swap of the link renews the certificate that a node shows as a listener and as a dialer', async () => {
  const node = await openNode('old', 'old')
  const newPeer = await openNode('new', 'new')
  expect(await shown(newPeer, node)).toBe('refused')
  expect(await shown(node, newPeer)).toBe('refused')

  node.swap('new', 'new')
  node.poll()

  expect(await shown(newPeer, node)).toBe('new')
  expect(await shown(node, newPeer)).toBe('new')
})

test('a node trusts exactly its current CA file, in both directions', async () => {
  const node = await openNode('new', 'old', 'new')
  const oldPeer = await openNode('old', 'old', 'new')
  expect(await shown(oldPeer, node)).toBe('new')
  expect(await shown(node, oldPeer)).toBe('old')

  node.swap('new', 'new')
  node.poll()

  expect(await shown(oldPeer, node)).toBe('refused')
  expect(await shown(node, oldPeer)).toBe('refused')
})

test.each(['TLSv1.2', 'TLSv1.3'])('a %s session is not resumed after its CA was removed', async (maxVersion) => {
  const node = await openNode('new', 'old', 'new')
  const oldPeer = await openNode('old', 'old', 'new')
  const secureContext = undefined // The version needs a context of its own.
  const ca = [pemOf('new', 'ca')]
  const client = { secureContext, maxVersion, ca, cert: pemOf('old', 'node'), key: pemOf('old', 'node-key') }
  const first = await dial(oldPeer, node, client)
  expect(first).toEqual({ shown: 'new', session: expect.any(Buffer) })

  node.swap('new', 'new')
  node.poll()

  expect((await dial(oldPeer, node, { ...client, session: first.session })).shown).toBe('refused')
})

test('files that are replaced one after the other are loaded together, without an error', async () => {
  const node = await openNode('old', 'old', 'new')

  copyFileSync(authorities.new.file('node'), node.certFile)
  node.poll()
  expect(await shown(node, node)).toBe('old')
  copyFileSync(authorities.new.file('node-key'), node.keyFile)
  node.poll()

  expect(await shown(node, node)).toBe('new')
  expect(node.errors).toEqual([])
})

function issueWeak({ certFile, keyFile }): void {
  authorities.old.issue('weak', { keyType: 'rsa:512' })
  copyFileSync(authorities.old.file('weak'), certFile)
  copyFileSync(authorities.old.file('weak-key'), keyFile)
}

test.each([
  ['another key', (node) => copyFileSync(authorities.new.file('node-key'), node.keyFile), 'not the key'],
  ['a missing certificate', (node) => rmSync(join(node.certFile, '../..data/cert')), 'cannot be read'],
  ['an empty CA file', (node) => writeFileSync(node.caCertFile, ''), 'BEGIN CERTIFICATE'],
  ['a truncated CA file', (node) => writeFileSync(node.caCertFile, pemOf('old', 'ca').slice(0, 99)), 'truncated'],
  ["a CA file without the node's own CA", (node) => node.swap('old', 'new'), 'not issued by a CA'],
  ['a key that is too small', issueWeak, 'key too small'],
])('%s is reported once, and the previous files stay in use until it is fixed', async (_, damage, reason) => {
  const node = await openNode('old', 'old')

  damage(node)
  for (let polls = 0; polls < 4; polls += 1) node.poll()

  expect(node.errors).toEqual([expect.stringContaining(reason)])
  expect(await shown(node, node)).toBe('old')

  node.swap('new', 'new')
  node.poll()
  expect(await shown(node, node)).toBe('new')
})

test("a certificate from an issuer whose clock is ahead is loaded once it is valid by the node's clock", async () => {
  const node = await openNode('old', 'old')
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() - 3_600_000)
  onTestFinished(() => clock.mockRestore())
  node.swap('new', 'new')
  for (let polls = 0; polls < 3; polls += 1) node.poll()
  expect(node.errors).toEqual([expect.stringContaining('is valid only from')])

  clock.mockRestore()
  node.poll()

  expect(node.identity.subject).toBe('CN=new')
})
