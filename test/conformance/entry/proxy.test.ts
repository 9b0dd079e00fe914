// Behind HAProxy with the PROXY protocol: the addresses are the clients', over TLS and without.
import { spawn, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect as tcpConnect } from 'node:net'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { freePort, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

const CLIENT = '127.0.0.77'
const isInstalled = spawnSync('haproxy', ['-v'], { stdio: 'ignore' }).status === 0

let authority: Authority
let cluster: ProcessCluster
let stop = (): void => undefined
const ports = { amqps: 0, first: 0, second: 0 }

beforeAll(async () => {
  authority = new Authority()
  authority.issue('server')
  for (const name of ['amqps', 'first', 'second'] as const) ports[name] = await freePort()
  const lines = [
    ...['proxy_protocol = true', `listeners.ssl.default = 127.0.0.1:${ports.amqps}`],
    ...[`ssl_options.certfile = ${authority.file('server')}`, `ssl_options.keyfile = ${authority.file('server-key')}`],
  ]
  writeFileSync(join(authority.folder, 'node.conf'), lines.join('\n'))
  cluster = await startCluster(1, { joined: false, flags: ['--config', join(authority.folder, 'node.conf')] })
  if (isInstalled) await startProxy()
})
afterAll(async () => {
  stop()
  await cluster?.close()
  authority?.remove()
})

async function startProxy(): Promise<void> {
  const file = join(authority.folder, 'haproxy.cfg')
  const plain = cluster.node(1).options.amqpPort
  const listen = (name: string, port: number, to: number, how: string): string =>
    `listen ${name}\n  bind 127.0.0.1:${port}\n  server node 127.0.0.1:${to} ${how} check inter 200\n`
  const times = 'defaults\n  mode tcp\n  timeout connect 5s\n  timeout client 60s\n  timeout server 60s\n'
  const sections = [
    listen('v1', ports.first, plain, 'send-proxy'),
    listen('v2', ports.second, ports.amqps, 'send-proxy-v2'),
  ]
  writeFileSync(file, times + sections.join(''))
  const child = spawn('haproxy', ['-db', '-f', file], { stdio: 'ignore' })
  stop = () => void child.kill('SIGKILL')
  await until('HAProxy listens', () => reaches(ports.second))
}

function reaches(port: number): Promise<boolean> {
  return new Promise((done) => {
    const socket = tcpConnect(port, '127.0.0.1', () => socket.destroy())
    socket.on('error', () => done(false)).on('close', () => done(true))
  })
}

test.runIf(isInstalled)('version 1 without TLS, and version 2 in front of TLS', async () => {
  const socketOptions = { localAddress: CLIENT, ca: [readFileSync(authority.file('ca'))] }
  // Not guest: who comes from elsewhere is no guest.
  const connections = [
    await connect(`amqp://guest:guest@127.0.0.1:${ports.first}`, socketOptions),
    await connect(`amqps://guest:guest@localhost:${ports.second}`, socketOptions),
  ]
  const rows = (await cluster.node(1).list('list_connections', ['peer_host', 'port', 'ssl', 'name']))?.rows
  const name = (port: number) => expect.stringMatching(new RegExp(`^${CLIENT}:\\d+ -> 127.0.0.1:${port}$`))
  expect(rows).toEqual([
    { peer_host: CLIENT, port: ports.first, ssl: false, name: name(ports.first) },
    { peer_host: CLIENT, port: ports.second, ssl: true, name: name(ports.second) },
  ])
  for (const connection of connections) {
    const channel = await connection.createChannel()
    await channel.assertQueue('', { exclusive: true })
    await connection.close()
  }
  expect(readFileSync(cluster.node(1).logFile, 'utf8')).not.toContain('TLS handshake failed')
})

test('a client that comes by itself is turned away, and the log says why', async () => {
  await expect(connect(cluster.node(1).uri)).rejects.toThrow()
  await until('the log says so', () => readFileSync(cluster.node(1).logFile, 'utf8').includes('no PROXY protocol'))
})
