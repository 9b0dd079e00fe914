// The HTTP API with TLS, as RabbitMQ's keys management.ssl.* ask for it.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FIXED_CERTIFICATES } from '@warren/testkit/certificates'
import { freePort, type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

const file = (name: string): string => join(FIXED_CERTIFICATES, name)

let cluster: ProcessCluster
let folder = ''
let port = 0
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'warren-https-'))
  port = await freePort()
  const settings = { port, ip: '127.0.0.1', certfile: file('node.pem'), keyfile: file('node-key.pem') }
  const lines = Object.entries({
    ...settings,
    cacertfile: file('ca.pem'),
    verify: 'verify_peer',
    fail_if_no_peer_cert: false,
  })
  writeFileSync(join(folder, 'node.conf'), lines.map(([key, value]) => `management.ssl.${key} = ${value}\n`).join(''))
  cluster = await startCluster(1, { joined: false, flags: ['--config', join(folder, 'node.conf')] })
})
afterAll(async () => {
  await cluster.close()
  rmSync(folder, { recursive: true, force: true })
})

function get(
  path: string,
  certificate: object = {},
): Promise<{ readonly status: number | undefined; readonly body: string }> {
  return new Promise((done, failed) => {
    const ca = readFileSync(file('ca.pem'))
    const options = { host: '127.0.0.1', port, path: `/api${path}`, auth: 'guest:guest', ca, servername: 'localhost' }
    const asked = request({ ...options, agent: false, ...certificate }, (response) => {
      let body = ''
      response.on('data', (part: Buffer) => {
        body += part.toString()
      })
      response.on('end', () => done({ status: response.statusCode, body }))
    })
    asked.on('error', failed)
    asked.end()
  })
}

test('clients without a certificate and with a right one are answered', async () => {
  expect(await get('/whoami')).toEqual({ status: 200, body: '{"name":"guest","tags":["administrator"]}' })
  const own = { cert: readFileSync(file('node.pem')), key: readFileSync(file('node-key.pem')) }
  expect((await get('/whoami', own)).status).toBe(200)
})

test('one whose certificate is of another authority is turned away', async () => {
  const foreign = { cert: readFileSync(file('other.pem')), key: readFileSync(file('other-key.pem')) }
  await expect(get('/whoami', foreign)).rejects.toThrow()
})

test('the health check knows when the certificate ends', async () => {
  expect((await get('/health/checks/certificate-expiration/1/days')).status).toBe(200)
  const { status, body } = await get('/health/checks/certificate-expiration/200/years')
  expect([status, JSON.parse(body)]).toMatchObject([503, { status: 'failed', expired: [{ port, protocol: 'https' }] }])
})
