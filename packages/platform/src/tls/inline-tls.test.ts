import { createPrivateKey, getDiffieHellman, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, createServer } from 'node:tls'
import { Authority } from '@warren/testkit/certificates'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { advanced, config } from '../../../config/test-support/config-fixture.ts'
import { outgoingContext } from './outgoing-context.ts'
import { readServerCertificate } from './server-certificate.ts'

const authority = new Authority()
authority.issue('between', { isAuthority: true })
authority.issue('server', { issuer: 'between', alternativeNames: 'IP:127.0.0.1' })
authority.issue('ann')
afterAll(() => authority.remove())

const binary = (bytes: Buffer) => `<<${bytes.join()}>>`
const certificate = (name: string) => binary(new X509Certificate(readFileSync(authority.file(name))).raw)
const key = (name: string, type: string) =>
  binary(createPrivateKey(readFileSync(authority.file(`${name}-key`))).export({ format: 'der', type }))

async function handshake(serverOptions: string, clientOptions: string) {
  const common = `{verify, verify_peer}, {cacertfile, "${authority.file('ca')}"}`
  const listener = `{rabbit, [{ssl_listeners, [5671]}, {ssl_options, [${common}, ${serverOptions}]}]}`
  const given = config(advanced(`${listener}, {amqp_client, [{ssl_options, [${common}, ${clientOptions}]}]}`))
  expect(given.warnings).toEqual([])

  const { options } = readServerCertificate(given.clientTls).value
  const server = createServer({ ...options, requestCert: true, rejectUnauthorized: false })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const client = connect(server.address().port, '127.0.0.1', outgoingContext(given.linkTls.amqp091.value))
  onTestFinished(() => {
    client.end().resume()
    server.close()
  })
  const [[accepted]] = await Promise.all([once(server, 'secureConnection'), once(client, 'secureConnect')])
  return { client, accepted: accepted.resume() }
}

test('inline certificates and keys override the files of a listener and of a client', async () => {
  const chain = `[${certificate('server')}, ${certificate('between')}]`
  const { accepted } = await handshake(
    `{certfile, "/missing.pem"}, {cert, ${chain}}, {key, {'ECPrivateKey', ${key('server', 'sec1')}}}`,
    `{cert, ${certificate('ann')}}, {key, {'PrivateKeyInfo', ${key('ann', 'pkcs8')}}}`,
  )
  expect(accepted.authorized).toBe(true)
})

test('inline Diffie-Hellman parameters enable a DHE cipher suite', async () => {
  const files = ['-keyout', 'rsa-key.pem', '-out', 'rsa.pem', '-CA', 'ca.pem', '-CAkey', 'ca-key.pem']
  authority.openssl('req', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=rsa', ...files)
  const dh = Buffer.from(`308201080282010100${getDiffieHellman('modp14').getPrime('hex')}020102`, 'hex')
  const { client } = await handshake(
    `{cert, ${certificate('rsa')}}, {key, {'RSAPrivateKey', ${key('rsa', 'pkcs1')}}}, {dh, ${binary(dh)}}`,
    `{server_name_indication, "rsa"}, {versions, ['tlsv1.2']}, {ciphers, "DHE-RSA-AES128-GCM-SHA256"}`,
  )
  expect(client.getEphemeralKeyInfo()).toMatchObject({ type: 'DH', size: 2048 })
})
