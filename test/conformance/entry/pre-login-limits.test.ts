// Connections without a login are bounded, and so is what they cost.
import { readFileSync, writeFileSync } from 'node:fs'
import { type Socket, connect as tcpConnect } from 'node:net'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { freePort, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

const LIMIT = 50
const CROWD = 400

let authority: Authority
let cluster: ProcessCluster
let tlsPort = 0

beforeAll(async () => {
  authority = new Authority()
  authority.issue('server')
  tlsPort = await freePort()
  const lines = [
    ...[`connections_without_login_per_address_max = ${LIMIT}`, 'handshake_timeout = 3000'],
    ...[`listeners.ssl.default = 127.0.0.1:${tlsPort}`, 'ssl_handshake_timeout = 3000'],
    ...[`ssl_options.certfile = ${authority.file('server')}`, `ssl_options.keyfile = ${authority.file('server-key')}`],
  ]
  writeFileSync(join(authority.folder, 'node.conf'), lines.join('\n'))
  cluster = await startCluster(1, { joined: false, flags: ['--config', join(authority.folder, 'node.conf')] })
})
afterAll(async () => {
  await cluster?.close()
  authority?.remove()
})

test.each(['without TLS', 'with TLS'])(
  'a silent crowd %s is closed beyond the limit, and keeps nobody else out',
  async (how) => {
    const port = how === 'with TLS' ? tlsPort : cluster.node(1).options.amqpPort
    const open = new Set<Socket>()
    for (let i = 0; i < CROWD; i += 1) {
      const socket = tcpConnect(port, '127.0.0.1')
      open.add(socket)
      socket
        .on('error', () => undefined)
        .on('close', () => open.delete(socket))
        .resume()
    }
    await until('who came beyond the limit is closed', () => open.size === LIMIT)
    await expect(connect(cluster.node(1).uri)).rejects.toThrow()
    const options: object = { localAddress: '127.0.0.9' }
    const elsewhere = await connect(cluster.node(1).uri, options)
    await elsewhere.close()
    await until('the others had time to log in', () => open.size === 0)
    await (await connect(cluster.node(1).uri)).close()
    const lines = readFileSync(cluster.node(1).logFile, 'utf8').split('\n')
    expect(lines.filter((line) => line.includes('too many unauthenticated connections'))).toHaveLength(
      how === 'with TLS' ? 2 : 1,
    )
  },
)
