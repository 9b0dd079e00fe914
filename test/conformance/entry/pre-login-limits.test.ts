// Connections without a login are bounded, and so is what they cost.
import { readFileSync, writeFileSync } from 'node:fs'
import { type Socket, connect as tcpConnect } from 'node:net'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { freePort, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'

const LIMIT = 50
const CROWD = 400
const SHORT_TIMEOUT_MS = 3_000
/** Longer than a test may take. */
const LONG_TIMEOUT_MS = 600_000

let authority: Authority

beforeAll(() => {
  authority = new Authority()
  authority.issue('server')
})
afterAll(() => authority?.remove())

/** Starts a node, and opens `CROWD` silent connections to it. `open` has those that the node has not closed. */
async function startCrowd(hasTls: boolean, timeoutMs: number) {
  const tlsPort = await freePort()
  const lines = [
    ...[`connections_without_login_per_address_max = ${LIMIT}`, `handshake_timeout = ${timeoutMs}`],
    ...[`listeners.ssl.default = 127.0.0.1:${tlsPort}`, `ssl_handshake_timeout = ${timeoutMs}`],
    ...[`ssl_options.certfile = ${authority.file('server')}`, `ssl_options.keyfile = ${authority.file('server-key')}`],
  ]
  writeFileSync(join(authority.folder, 'node.conf'), lines.join('\n'))
  const cluster = await startCluster(1, { joined: false, flags: ['--config', join(authority.folder, 'node.conf')] })
  onTestFinished(() => cluster.close())
  const node = cluster.node(1)

  const open = new Set<Socket>()
  for (let i = 0; i < CROWD; i += 1) {
    const socket = tcpConnect(hasTls ? tlsPort : node.options.amqpPort, '127.0.0.1')
    open.add(socket)
    socket
      .on('error', () => undefined)
      .on('close', () => open.delete(socket))
      .resume()
  }
  return { node, open }
}

describe.each([
  ['without TLS', false],
  ['with TLS', true],
])('a silent crowd %s', (_, hasTls) => {
  test('is closed beyond the limit, and keeps no other address out', async () => {
    const { node, open } = await startCrowd(hasTls, LONG_TIMEOUT_MS)
    await until('the connections beyond the limit are closed', () => open.size === LIMIT)
    await expect(connect(node.uri)).rejects.toThrow()
    const options: object = { localAddress: '127.0.0.9' }
    await (await connect(node.uri, options)).close()
    expect(open.size).toBe(LIMIT)

    const lines = readFileSync(node.logFile, 'utf8').split('\n')
    const refusals = lines.filter((line) => line.includes('too many unauthenticated connections'))
    expect(refusals, 'one line for each listener that has refused').toHaveLength(hasTls ? 2 : 1)
  })

  test('is closed at the handshake timeout, after which its address can log in', async () => {
    const { node, open } = await startCrowd(hasTls, SHORT_TIMEOUT_MS)
    await until('all connections are closed', () => open.size === 0)
    await (await connect(node.uri)).close()
  })
})
